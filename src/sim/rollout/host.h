// A machine: the shipped follower on a simulated disk, and a service that loads the linked content when the follower's
// command succeeds or the machine boots.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "client/rollout/follow.h"
#include "sim/rollout/peer.h"
#include "sim/rollout/record.h"

namespace conclave::sim::rollout {

enum class Quality { good, fails_its_check, kills_the_agent, fails_to_load };
using Qualities = std::map<std::string, Quality>;  // by version

class Host {
 public:
  Host(Record& record, Swarm& swarm, const Qualities& qualities, sim::Host& host, std::string name, std::string site);

  const std::string& name() const { return name_; }
  sim::Host& machine() const { return host_; }
  bool has_power() const { return record_.now() >= power_at_; }
  // What its service runs, and since when; empty: nothing.
  const std::string& running() const { return running_; }
  Instant running_since() const { return running_since_; }
  // Whether the link names this version, and the service runs it or will when it starts.
  bool uses(const std::string& version) const;

  void lose_power(Instant until);
  // The follower is killed, or gets SIGTERM; the service goes on.
  void stop_follower(Instant until, bool kill);
  // Deletes one of the contents, or changes a byte of it.
  void damage_content();
  // Called each second: restarts the follower and the service, and checks the link.
  void step();

 private:
  struct Running;
  class Loading;

  std::string linked() const;
  bool is_whole(const std::string& version, bool durable) const;
  void on_switch();
  int load();
  void require_verified(std::string_view doing);

  Record& record_;
  const Qualities& qualities_;
  sim::Host& host_;
  const std::string name_;
  std::string last_linked_;
  std::set<std::string> damaged_;  // versions, by a fault, and not yet repaired
  std::string running_;
  Instant running_since_;
  Instant power_at_;
  Instant restart_at_;
  uint64_t command_life_ = 0;  // the life of the process whose command runs; 0: none
};

}  // namespace conclave::sim::rollout
