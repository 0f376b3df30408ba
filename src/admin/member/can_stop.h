// `conclave member can-stop`. It needs no session, and changes nothing. Blocks.
#pragma once

#include <cstdint>

#include "admin/member/session.h"

namespace conclave::cli {

Result<> check_can_stop(const MemberOptions& options, int64_t id);

}  // namespace conclave::cli
