// The words of the messages of roll-outs. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "client/rollout/core/controller.h"

namespace conclave::rollout {

std::string time_text(Duration time);
std::string size_text(uint64_t bytes);
// "1 machine", "2 machines"
std::string machines_text(size_t count);
// "a, b, c, d, e and 7 more"
std::string names_text(const std::vector<std::string>& names);
// Why a roll-out of `version` waits or is rolled back. REQUIRES: `verdict` is such a reason, and is not `blind`.
std::string reason_text(Verdict verdict, const Decision& decision, const std::string& version);
// "confirmed by 7 machines; not confirmed by a (ERROR); no report from b"
std::string confirmation_text(const Decision& decision);

}  // namespace conclave::rollout
