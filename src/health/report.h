// What is known after asking replicas for their status. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/network.h"
#include "wire/admin/status.h"

namespace conclave::health {

namespace admin = wire::admin;

enum class Reach : uint8_t {
  answered,
  unreachable,
  foreign,  // Something listens there that does not speak ZooKeeper's protocol with us.
};

struct ReplicaReport {
  env::Address address = {};
  Reach reach = Reach::answered;
  std::string error = {};  // It explains any other reach than `answered`.
  admin::ReplicaStatus status = {};
  // The lines of `mntr` and `cell`, without their prefixes. They are only for display.
  std::map<std::string, std::string, std::less<>> figures = {};
  // Its clock is ahead of the asker's by a time in this range, whose width is the duration of the request.
  struct ClockOffset {
    int64_t min_ms = 0;
    int64_t max_ms = 0;
  };
  std::optional<ClockOffset> clock = {};
  bool is_relayed = false;  // Another replica has passed it on, and `address` is its peer address.

  void compare_clocks(int64_t asked_ms, int64_t answered_ms) {
    constexpr int64_t kPlausibleMs = int64_t{1} << 60;
    if (status.clock_ms > -kPlausibleMs && status.clock_ms < kPlausibleMs)
      clock = ClockOffset{*status.clock_ms - answered_ms, *status.clock_ms - asked_ms};
  }

  bool is_foreign() const { return reach == Reach::foreign; }
  bool serves() const { return status.serves; }
  bool is_witness() const { return status.role == admin::Role::witness; }
  // It serves, or it is a witness that follows a master.
  bool works() const { return serves() || (is_witness() && !status.waiting && status.master); }
  bool leads() const { return status.role == admin::Role::master || status.role == admin::Role::standalone; }
  // Returns ZooKeeper's name of the role, or an empty text.
  std::string_view mode() const;
  // Explains why it does not serve, or returns an empty text.
  std::string problem() const;
  // Returns a text such as "replica 2 (10.0.0.2:2181)".
  std::string name() const;
  std::string_view figure(std::string_view key) const;
};

struct CellReport {
  std::vector<ReplicaReport> replicas;
  bool master_elsewhere = false;  // the cell has one, which is none of them
  bool named_are_out = false;     // none of the replicas that the user named works, whatever the others report

  struct Voters {
    int64_t up = 0;
    int64_t all = 0;
  };
  // Both are 0 unless exactly one replica is master and permits the status request.
  Voters voters() const;

  std::vector<const ReplicaReport*> leaders() const;
  // Returns null unless there is exactly one.
  const ReplicaReport* master() const;
  // Returns null if that replica has not answered.
  const ReplicaReport* find(int64_t id) const;
  bool has_answer() const;
  // Returns true if the replicas with a role report more than one cell identity.
  bool spans_cells() const;
  // One master, and it or we see a majority of the cell.
  bool healthy() const;
  bool is_rolled_back() const;
  // One sentence: who is master, or what is wrong.
  std::string verdict() const;
  // Adds the reason for each replica that does not work.
  std::string verdict_with_causes() const;

  // Returns the addresses of the replicas that run each build.
  std::map<std::string, std::string, std::less<>> builds() const;
  // Returns the report with the newest backup, or null if no replica takes backups.
  const admin::Backups* newest_backups() const;
};

// Returns a phrase such as "has a stalled disk". Without an ailment, a failed replica is catching up.
std::string_view failure_text(admin::Ailment ailment);

// Returns "40 s", "12 min", "3 h" or "5 days".
std::string age_text(int64_t seconds);

}  // namespace conclave::health
