#include "server/memory/governor.h"

#include <algorithm>
#include <utility>

#include "server/memory/settings.h"

namespace conclave::server {
namespace {

constexpr size_t kProgramBytes = 16 << 20;  // what an empty server takes, with the buffers of its journal
constexpr size_t kKernelBytes = 12 << 20;   // for it: the code that runs, page tables, sockets
constexpr size_t kReturnedBytesMin = 32 << 20;
constexpr Duration kPauseMax = Duration::seconds(600);

size_t minus(size_t a, size_t b) {
  return a - std::min(a, b);
}

}  // namespace

// The allocator returns free memory only while it is in use, so an idle server would keep what a burst has taken.
bool Governor::has_lasting_surplus(const Sample& now, size_t waste) {
  least_waste_ = std::min(least_waste_, waste);
  if (waste - least_waste_ < std::max(size_t{64} << 20, now.resident / 8)) surplus_since_.reset();
  if (!surplus_since_) surplus_since_ = now.at;
  if (now.at - *surplus_since_ < Duration::seconds(60)) return false;
  least_waste_ = waste;
  return true;
}

// It holds once after each large compaction or deletion, when the state has stopped shrinking.
bool Governor::has_freed_much(const Sample& now) {
  state_peak_ = std::max(state_peak_, now.state);
  const bool is_shrinking = now.state < std::exchange(last_state_, now.state);
  if (is_shrinking || state_peak_ - now.state < std::max(kReturnedBytesMin, state_peak_ / 16)) return false;
  state_peak_ = now.state;
  return true;
}

Governor::Decision Governor::decide(const Sample& now) {
  const size_t unknown = minus(now.resident, now.state + now.buffers);
  const size_t waste = minus(unknown, kProgramBytes);
  const bool wastes_much = waste > now.memory / 8;
  const bool was_thrifty = is_thrifty_;
  const size_t ample = std::max(now.memory / 2, tree_share_of(now.memory)) + (is_thrifty_ ? 0 : now.memory / 10);
  is_thrifty_ = wastes_much || now.resident > ample;

  // A pass is worth its work after deletions. Otherwise passes become rare while they do not help.
  if (now.is_defragmenting) last_pass_ = now.at;
  state_before_ = std::max(state_before_, now.state);
  const bool has_changed = now.state + now.memory / 32 < state_before_ || waste > waste_before_ + now.memory / 32;
  const bool has_freed = has_freed_much(now);
  const bool has_left_gaps = has_freed && !now.is_defragmenting && waste > std::max(kReturnedBytesMin, now.state / 8);
  const bool defragments = has_left_gaps || (wastes_much && now.at - last_pass_ >= (has_changed ? kPauseMin : pause_));
  const bool has_defragmented = std::exchange(was_defragmenting_, now.is_defragmenting) && !now.is_defragmenting;
  if (defragments) {
    pause_ = has_changed ? kPauseMin * 2 : std::min(pause_ * 2, kPauseMax);
    last_pass_ = now.at;
    state_before_ = now.state;
    waste_before_ = waste;
  }
  waste_before_ = std::min(waste_before_, waste);

  const size_t lasting_max = std::max(now.memory / 4 * 3, now.tree_bytes_max + kProgramBytes + now.memory / 16);
  const size_t tree_bytes_max = std::clamp<size_t>(minus(lasting_max, unknown), 1, now.tree_bytes_max);
  return {.limits = {.total = now.memory,
                     .state = tree_bytes_max,
                     .unaccounted = std::max(unknown, kProgramBytes) + kKernelBytes + now.memory / 16},
          .tree_bytes_max = tree_bytes_max,
          .is_thrifty = is_thrifty_,
          .defragments = defragments,
          .trims = has_lasting_surplus(now, waste) || has_freed || defragments || has_defragmented ||
                   (is_thrifty_ && !was_thrifty)};
}

}  // namespace conclave::server
