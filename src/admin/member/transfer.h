// `conclave member transfer`.
#pragma once

#include "admin/member/session.h"

namespace conclave::cli {

// Asks the master to hand over to the voter `id`. Succeeds only when the cell reports that voter as its master.
Result<> transfer_mastership(const MemberOptions& options, int64_t id);

}  // namespace conclave::cli
