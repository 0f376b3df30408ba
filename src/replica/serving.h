// Whether this replica serves clients: while the cell has a master that hears it, and for Options::serving_grace
// without one. It begins only when it has caught up. The grace period excludes pauses of this process. After it, the
// replica accepts no new clients, but requests with a timeout of their own continue to wait. Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "env/clock.h"
#include "replica/leases/signs.h"
#include "replica/members/roster.h"
#include "replica/mode.h"
#include "replica/options.h"
#include "replica/requests/requests.h"

namespace conclave::replica {

class Serving {
 public:
  // `tell` is called with every change, and when a replica that does not serve leaves the cell.
  Serving(const env::Clock& clock, const Options& options, const Mode& mode, const Roster& roster, const Signs& signs,
          Requests& requests, std::function<bool()> is_catching_up, std::function<void(bool serving)> tell)
      : clock_(clock),
        options_(options),
        mode_(mode),
        roster_(roster),
        signs_(signs),
        requests_(requests),
        is_catching_up_(std::move(is_catching_up)),
        tell_(std::move(tell)) {}

  bool serves() const { return serves_; }
  bool has_master() const { return has_master_; }
  // As ReplicaPort::waiting_for_master.
  std::optional<Duration> waiting_for_master() const;
  void on_master(bool known);
  // Call it when the replacement of the state begins or ends. No client is served in between.
  void on_mode();
  // A replica that has failed serves nobody either.
  void on_withdrawn(bool is_withdrawn);
  bool is_withdrawn() const { return is_withdrawn_; }
  // Call it regularly, and when the members have changed.
  void review();

 private:
  void change(bool serves, std::string_view why);
  void dismiss_remaining_clients();
  void lose_master(std::string_view why);
  bool is_long_ago(Instant time) const;

  const env::Clock& clock_;
  const Options& options_;
  const Mode& mode_;
  const Roster& roster_;
  const Signs& signs_;
  Requests& requests_;
  const std::function<bool()> is_catching_up_;
  const std::function<void(bool)> tell_;
  bool serves_ = false;
  bool has_master_ = false;
  bool is_withdrawn_ = false;
  Instant master_lost_at_{0};           // valid while it serves without one
  std::optional<Instant> left_at_;      // it has left the cell
  std::optional<Instant> waits_since_;  // It has stopped serving for lack of a master.
  Instant reviewed_at_ = clock_.now();
  Instant paused_at_, resumed_at_;  // the last pause of this process
};

}  // namespace conclave::replica
