// A seed: it has every content, and runs the shipped tracker, whose answers are checked here.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/rollout/record.h"
#include "tracker/tracker.h"

namespace conclave::sim::rollout {

class Seed {
 public:
  Seed(Record& record, std::string name) : record_(record), name_(std::move(name)), tracker_(record.random.u64()) {}

  const std::string& name() const { return name_; }
  bool is_up() const { return record_.second >= down_until_; }
  void add(const std::string& content);
  // Its tracker forgets all peers.
  void crash(int64_t until);
  // Each second.
  void step();

  // REQUIRES, for both: is_up().
  tracker::Answer announce(const tracker::Announce& announce);
  tracker::Counts count(const std::string& content) { return tracker_.count(record_.now(), content); }

 private:
  struct Heard {
    tracker::Announce announce;
    Instant at;
  };
  void check_answer(const tracker::Announce& announce, const tracker::Answer& answer);

  Record& record_;
  const std::string name_;
  tracker::Tracker tracker_;
  std::set<std::string> contents_;
  std::map<std::string, std::map<tracker::Endpoint, Heard>> heard_;  // by content
  int64_t down_until_ = 0;
  int64_t announce_at_ = 0;
};

}  // namespace conclave::sim::rollout
