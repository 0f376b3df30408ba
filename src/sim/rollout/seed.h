// A seed: it has every content, registers in the cell, answers the controller, and runs the shipped tracker, whose
// answers are checked here.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "services/swarm/tracker/tracker.h"
#include "sim/rollout/record.h"
#include "wire/http/message.h"

namespace conclave::sim::rollout {

class Seed {
 public:
  Seed(Record& record, sim::Host& host);

  uint32_t host() const { return host_.id().value; }
  // Of its tracker, as followers learn it from the cell.
  const std::string& url() const { return url_; }
  void add(const std::string& version, const std::string& id);
  // Its tracker forgets all peers.
  void crash(Instant until);
  // Called each second.
  void step();

  // REQUIRES: its host runs.
  tracker::Answer announce(const tracker::Announce& announce);

 private:
  struct Running;
  struct Heard {
    tracker::Announce announce;
    Instant at;
  };
  void check_answer(const tracker::Announce& announce, const tracker::Answer& answer);

  http::Response answer(const http::Request& request);

  Record& record_;
  sim::Host& host_;
  const std::string name_;  // its address
  const std::string url_;
  tracker::Tracker tracker_;
  std::map<std::string, std::string> ids_;  // by version
  std::set<std::string> contents_;
  std::map<std::string, std::map<tracker::Endpoint, Heard>> heard_;  // by content
  Instant restart_at_;
  Instant announce_at_;
};

}  // namespace conclave::sim::rollout
