// Apache ZooKeeper's fast leader election, for one server of an ensemble: which leader do we follow? Every server sends
// its vote to the others and adopts a better one, until a majority has the same. Pure.
//
//   pause     our history is not known yet: we do not vote, since a server that lacks our history might be
//   elected look a voter proposes itself, or, if it cannot lead, waits for a candidate that has its whole
//   history. A server without a vote listens for a leader that a majority follows on a notification of another
//   server
//   tick      time has passed
//   leader    the outcome. From then on the server answers those that are still looking
//
// A voter that lost its disk neither gives nor counts votes (kLostHistory): it may have made promises that it has
// forgotten, so it can only join a leader that others elected.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "services/ensemble/core/election/vote.h"

namespace conclave::ensemble {

struct ElectionSettings {
  int64_t self = 0;
  Voters voters;
  std::string config;  // the list of servers, as we tell it to the others
  bool leads = false;  // we can

  bool is_voter(int64_t server) const { return voters.contains(server); }
};

class Election {
 public:
  static constexpr int64_t kLostHistory = -1;
  static constexpr Instant kNever{INT64_MAX};
  // How long nobody may object before a vote is final.
  static constexpr Duration kSilence = Duration::millis(200);
  static constexpr Duration kResendMin = Duration::millis(200);
  static constexpr Duration kResendMax = Duration::seconds(2);

  struct Message {
    int64_t to = 0;
    Notification said;  // its `config` is that of the settings
  };

  explicit Election(ElectionSettings settings) : settings_(std::move(settings)) {}

  // Another list of servers is in force.
  void know(Voters voters, std::string config) {
    settings_.voters = std::move(voters);
    settings_.config = std::move(config);
  }
  // No part in elections until look(), as at first. What others say by then is kept.
  void pause() {
    paused_ = true;
    leader_.reset();
  }
  bool is_paused() const { return paused_; }
  // There is no leader. `zxid`: the last one of our log, `epoch`: the last one whose leader we were in step with.
  void look(int64_t zxid, int64_t epoch, Instant now);
  void on(int64_t sender, const Notification& said, Instant now);
  void tick(Instant now);
  Instant next_tick() const { return std::min(resend_at_, final_at_); }

  std::optional<int64_t> leader() const { return leader_; }
  // We are in step with the leader's epoch, which newcomers have to hear from all of us.
  void in_step(int64_t epoch) { vote_.epoch = epoch; }

  std::vector<Message> take_messages() { return std::exchange(messages_, {}); }

 private:
  void on_candidate(int64_t sender, const Notification& said, Instant now);
  void on_leader(int64_t sender, const Notification& said);
  void propose(const Vote& vote);
  void count(Instant now);
  void follow(const Vote& vote);
  void tell(int64_t server);
  void tell_all();
  ServerState state() const;
  // Is the candidate to lead, rather than that one?
  bool is_better(const Vote& candidate, const Vote& than) const;

  ElectionSettings settings_;
  std::optional<int64_t> leader_;
  Vote own_;   // for ourselves, with our history
  Vote vote_;  // the present one; of the leader, once there is one
  int64_t round_ = 0;
  bool paused_ = true;
  std::map<int64_t, Notification> missed_;  // the last of each server, while paused; without its `config`
  Votes of_round_;                          // all that was said in this round
  Votes settled_;                           // by servers that have a leader, in any round
  Duration resend_ = kResendMin;
  Instant resend_at_ = kNever;
  Instant final_at_ = kNever;
  std::vector<Message> messages_;
};

}  // namespace conclave::ensemble
