// The warning about data that has reached its memory limit, in the same words wherever it is shown. Pure.
#pragma once

#include <cstdint>
#include <fmt/format.h>
#include <string>
#include <string_view>

namespace conclave {

struct TreeUse {
  uint64_t bytes = 0;  // all data, including etcd keys and their history
  uint64_t limit = 0;  // 0: there is no limit
  bool has_keys = false;
  uint64_t history_bytes = 0;      // old versions of etcd keys
  uint64_t overwritten_bytes = 0;  // the same without deleted keys; it is limited to half of `limit` (keys::room_in)
  bool has_refused = false;        // a write was refused for memory in the last minute
  // The etcd keys with their history: in memory, and what they would take without compression.
  uint64_t keyspace_bytes = 0, keyspace_plain_bytes = 0;

  // A full tree stays a little below its limit.
  bool is_full() const { return limit != 0 && bytes >= limit - limit / 20; }
  bool is_history_full() const { return limit != 0 && overwritten_bytes >= limit / 5 * 2; }
  // Compaction, not deletion, would free most of the memory.
  bool is_mostly_history() const { return is_history_full() || history_bytes > bytes / 2; }
};

inline constexpr std::string_view kHistoryAdvice =
    "Compact the history with `etcdctl compact`, lower etcd.history_min_ms, or raise the memory limit";

// Returns an empty text if the data has room, or no limit.
inline std::string tree_limit_problem(const TreeUse& use) {
  if (!use.is_full() && !use.is_history_full() && !use.has_refused) return {};
  const auto mebibytes = [](uint64_t count) { return static_cast<double>(count) / (1 << 20); };
  if (use.is_mostly_history()) {
    return fmt::format(
        "old versions of etcd keys take {:.1f} MiB of the {:.1f} MiB for data, and overwritten values may take only "
        "half of that limit: {}",
        mebibytes(use.history_bytes), mebibytes(use.limit),
        use.has_refused ? "writes were refused in the last minute" : "writes beyond these limits are refused");
  }
  return fmt::format(
      "the tree{} takes {:.1f} MiB, {} this replica's memory limit of {:.1f} MiB for it: {}",
      use.has_keys ? " (with the etcd keys)" : "", mebibytes(use.bytes),
      use.bytes > use.limit ? "more than"
      : use.is_full()       ? "close to"
                            : "below",
      mebibytes(use.limit),
      use.has_refused
          ? "writes that did not fit, or new sessions beyond a quarter of the limit, were refused in the last minute"
          : "while this replica is master, writes beyond the limit are refused");
}

// The problem and its remedy.
inline std::string tree_limit_warning(const TreeUse& use) {
  const std::string problem = tree_limit_problem(use);
  if (problem.empty()) return {};
  return fmt::format("{}. {}", problem,
                     use.is_mostly_history() ? kHistoryAdvice : "Give it more memory, or delete data");
}

}  // namespace conclave
