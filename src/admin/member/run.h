// `conclave member`: what its commands do at a real cell. They print, and return the exit code: 0 done, 1 failed.
#pragma once

#include <functional>
#include <string>

#include "admin/member/plan.h"
#include "admin/member/session.h"

namespace conclave::cli {

int list_members(const MemberOptions& options, bool json);

// `plan`: what to do, from the list of members that the cell has.
int change_members(const MemberOptions& options, bool json,
                   const std::function<Result<MemberPlan>(const MemberConfig&)>& plan);

}  // namespace conclave::cli
