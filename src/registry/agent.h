// One member of a gossiping group as a process has it: datagrams, timers, how it finds the others, and what it knows
// (roster.h). Loop thread only; runs on env/ alone, so in the simulator too.
//
// Invariants:
//   A1  It looks for the group as long as it is alone, and now and then afterwards. Names are looked up anew each time,
//       so a group finds itself again when all of its addresses have changed.
//   A2  With keys nothing is taken that is not sealed with one of them, and nothing leaves unsealed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/alive.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "env/network.h"
#include "gossip/gossip.h"
#include "registry/joining.h"
#include "registry/roster.h"
#include "wire/gossip/seal.h"

namespace conclave::registry {

struct AgentOptions {
  std::string name;        // check_name()
  gossip::MemberId id;     // 0: it is a new member, with an id at random
  std::string group;       // members of another one are not listened to
  env::Address listen;     // UDP
  env::Address advertise;  // where others reach it; no host, or port 0: as in `listen`
  std::vector<env::Address> join;
  std::vector<std::pair<std::string, std::string>> tags;
  std::vector<wire::gossip::Key> keys;  // none: nothing is sealed
  gossip::Config gossip;                // but for self, address, version and seed
  bool meets = false;                   // The agent has not joined before look_at() was called or it has met others.
};

struct AgentFigures {
  uint64_t sent = 0;
  uint64_t sent_bytes = 0;
  uint64_t received = 0;
  uint64_t refused = 0;  // of these: sealed with another key, of another group, no gossip at all
};

class Agent {
 public:
  static constexpr Duration kLookAlone = Duration::seconds(2);  // how often it looks for others
  static constexpr Duration kLookAgain = Duration::seconds(30);

  struct Outside {
    const env::Clock& clock;
    env::Executor& executor;
    env::Network& network;
    env::Entropy& entropy;
  };

  // Errors: the address cannot be bound, or others could not reach it: it stands for all addresses.
  static Result<std::unique_ptr<Agent>> start(const Outside& outside, AgentOptions options);
  ~Agent();
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  void use_keys(std::vector<wire::gossip::Key> keys) { seal_.use(std::move(keys)); }
  // Addresses that are known by other ways, to be asked as those of the options are, beside those of before.
  void look_at(std::vector<env::Address> addresses);
  // Like look_at(), for the addresses from the last run.
  void remember(std::vector<env::Address> addresses);

  // Returns an error (limit) unless these services, and no others, can be announced together.
  Result<> check_room(const std::vector<Service>& services) const;
  // Tells the group of a service, or that it has changed. False: there is no room before another one makes way.
  bool announce(const Service& service);
  void withdraw(const std::string& service_key);
  // Takes all services of this member out of use. An empty reason ends the maintenance.
  void set_maintenance(std::string_view reason);
  const std::string& maintenance() const { return maintenance_; }
  // The group is not to wait for a member that is gone, named by its name or id. Errors: it is there (busy), or nobody
  // is called so (not_found).
  Result<> forget(const std::string& name);
  // Says good-bye; `done` is called when the group has heard, or after a few seconds.
  void leave(Task done);

  gossip::MemberId id() const { return options_.id; }
  const std::string& name() const { return options_.name; }
  const std::string& address() const { return address_; }
  // Of this process: events are counted anew in each.
  uint64_t run() const { return run_; }
  const Roster& roster() const { return roster_; }
  const std::string& group() const { return options_.group; }
  // Whether the agent has learned the registry's contents since it started (joining.h).
  bool joined() const { return joining_.done(outside_.clock.now()); }
  // Rises whenever the roster, joined() or Roster::cut_off() changes.
  uint64_t changes() const { return changes_; }
  // The records of the healthy services (zone.h).
  std::string zone() const;
  // The mark of zone(). It is computed only after a change, so that many requests may wait for one.
  const std::string& zone_mark();
  // Whether it knows of anybody else who is there.
  bool alone() const;
  // Whether it has known other members, and all of them were removed with forget().
  bool is_last_member() const;
  // Of others that are there, at most `max`.
  std::vector<std::string> addresses(size_t max) const;
  const AgentFigures& figures() const { return figures_; }

 private:
  Agent(const Outside& outside, AgentOptions options, std::string address);
  static gossip::Config config_of(const Outside& outside, const AgentOptions& options, const std::string& address);

  void tick();
  void on_datagram(const env::Address& from, BytesView bytes);
  void refuse(const env::Address& from, const Error& why);
  void look_for_rivals();
  void take(const gossip::Output& output);
  void send(const gossip::Packet& packet);
  void note_change();
  void note_own_change();
  void note_contact();
  std::string address_host() const;
  // Sets or withdraws one of this member's values. Returns false if there is no room.
  bool set(const std::string& name, BytesView value);
  bool publish(const Service& service);
  void publish_pending();
  void look_for_others();
  void recall_join_addresses();
  void tell_whether_alone();
  void look_for_namesakes();
  void ask(const std::vector<env::Address>& addresses);

  const Outside outside_;
  const AgentOptions options_;
  const std::string address_;
  const uint64_t group_;
  const uint64_t run_;
  gossip::Gossip gossip_;
  Roster roster_;
  Joining joining_;
  std::string zone_mark_;  // empty: something has changed since
  uint64_t changes_ = 0;
  std::pair<bool, bool> contact_;            // joined() and Gossip::hears_anybody(), when they were last noted
  std::map<std::string, Service> services_;  // of this member, by key
  std::set<std::string> pending_;            // the keys of those that are not published as they are now
  std::string maintenance_;
  wire::gossip::Seal seal_;
  std::unique_ptr<env::DatagramSocket> socket_;
  std::vector<env::Address> others_;                               // look_at()
  std::map<std::string, std::vector<std::string>> join_literals_;  // what each join address last resolved to
  AgentFigures figures_;
  env::TimerId tick_timer_ = 0;
  Instant look_at_;
  Instant recall_at_;
  Instant tell_refused_at_;
  Instant tell_alone_at_;
  std::string look_up_failure_;  // since it was told last
  uint64_t rivals_ = 0;          // told so far
  Task left_;
  Instant leave_until_;
  Alive alive_;
};

}  // namespace conclave::registry
