// `conclave migrate finish`: turns an ensemble whose servers all run `conclave migrate join` into a cell.
#pragma once

#include "admin/member/session.h"

namespace conclave::cli {

struct FinishOptions {
  MemberOptions servers;
  bool only_checks = false;
  bool asks = false;  // for confirmation, after the check
};
// The leader does the work, so an interrupted command leaves nothing half done, and can be repeated.
Result<> finish_migration(const FinishOptions& options);

}  // namespace conclave::cli
