// Timeouts, limits, history and the log.
#include <algorithm>

#include "admin/etcd/convert/parts.h"
#include "base/codec/text.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli::etcd_convert {
namespace {

// A converted file has etcd's defaults written out, because the network and the disks are known to work with them. The
// server has no file from which an operator could remove them, so it keeps Conclave's unless a flag is given.
void convert_timeouts(Conversion& c) {
  if (c.is_for_server() && c.peek("heartbeat-interval").empty() && c.peek("election-timeout").empty()) return;
  const int64_t heartbeat = c.number("heartbeat-interval", 100), election = c.number("election-timeout", 1'000);
  if (heartbeat <= 0) return c.error("heartbeat-interval", "the value must be positive");
  if (election < 5 * heartbeat || election > 50'000) {
    return c.error("election-timeout", "etcd requires at least five times heartbeat-interval, and at most 50000");
  }
  if (heartbeat < 10) c.set_number("consensus.tick_ms", heartbeat);
  c.set_in_range("consensus.heartbeat_ms", heartbeat, "heartbeat-interval");
  c.set_in_range("consensus.election_timeout_min_ms", election, "election-timeout");
  c.set_in_range("consensus.election_timeout_max_ms", 2 * election, "election-timeout");
  if (election <= 1'000) return;
  // Requests and sessions have to outlast an election.
  c.set_in_range("etcd.request_timeout_ms", 5'000 + 2 * election, "election-timeout");
  c.set_in_range("replica.patience_ms", 2 * election, "election-timeout");
  c.set_in_range("sessions.tick_ms", 2 * election, "election-timeout");
}

void convert_limits(Conversion& c) {
  for (const auto& [name, key] : {std::pair("max-request-bytes", "etcd.request_bytes_max"),
                                  {"max-txn-ops", "etcd.txn_operations_max"},
                                  {"max-learners", "etcd.learners_max"},
                                  {"snapshot-count", "storage.snapshot_every"}}) {
    if (const int64_t value = c.number(name); value != 0) c.set_in_range(key, value, name);
  }
  const int64_t quota = c.number("quota-backend-bytes");
  if (quota < 0) c.warn("quota-backend-bytes", "not converted: the keys are always limited by the memory");
  if (quota > 0) c.set_in_range("memory.tree_bytes_max", quota, "quota-backend-bytes");
  if (const int64_t ms = c.duration_ms("watch-progress-notify-interval"); ms != 0) {
    c.set_in_range("etcd.progress_ms", ms, "watch-progress-notify-interval");
  }
}

void convert_compaction(Conversion& c) {
  constexpr std::string_view kName = "auto-compaction-retention";
  const std::string mode = c.text("auto-compaction-mode", "periodic"), retention = c.text(kName, "0");
  if (mode != "periodic" && mode != "revision") return c.error("auto-compaction-mode", "expected periodic or revision");
  if (retention == "0") {
    if (!c.peek(kName).empty()) c.warn(kName, "the cell still compacts history that exceeds etcd.history_bytes");
    return;
  }
  if (mode == "revision") {
    return c.warn(kName, "not converted: the cell limits its history by size or age, not by a number of revisions");
  }
  c.set_in_range("etcd.history_ms",
                 c.parse_duration_ms(kName, parse_number<int64_t>(retention) ? retention + "h" : retention), kName);
}

void convert_features(Conversion& c) {
  constexpr int64_t kCheckpointMs = 300'000;  // etcd's fixed interval
  bool checkpoints = c.boolean("enable-lease-checkpoint");
  c.boolean("enable-lease-checkpoint-persist");  // The cell's checkpoints are always persistent.
  for (std::string_view value : settings::parse_list(c.text("feature-gates"))) {
    const std::string gate(trimmed(take_until('=', &value)));
    if (gate == "LeaseCheckpoint") {
      checkpoints = std::set<std::string>{"true", "t", "1"}.contains(lower_case(trimmed(value)));
    } else if (gate != "LeaseCheckpointPersist") {
      c.warn("feature-gates", gate + " is not converted: the cell has no such feature gate");
    }
  }
  if (checkpoints) c.set_number("etcd.lease_checkpoint_ms", kCheckpointMs);
}

void convert_log(Conversion& c) {
  std::string level = c.boolean("debug") ? "debug" : lower_case(c.text("log-level", "info"));
  if (level == "dpanic" || level == "panic" || level == "fatal") {
    c.warn("log-level", "the cell's highest log level is error");
    level = "error";
  }
  if (level != "info") c.set_text("log.level", level == "warn" ? "warning" : level);
  for (const char* const name : {"log-outputs", "log-output"}) {
    for (const std::string& output : settings::parse_list(c.text(name))) {
      if (output == "default" || output == "stderr") continue;
      c.warn(name, output + " is not converted: the server logs to standard error unless you set log.file");
    }
  }
}

}  // namespace

void convert_tuning(Conversion& c) {
  convert_timeouts(c);
  convert_limits(c);
  convert_compaction(c);
  convert_features(c);
  convert_log(c);
}

}  // namespace conclave::cli::etcd_convert
