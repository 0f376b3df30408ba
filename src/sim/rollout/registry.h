// Takes the place of the registry's agents: it answers the controller over HTTP with the health of a second ago.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "sim/rollout/host.h"
#include "sim/rollout/record.h"
#include "wire/http/server.h"

namespace conclave::sim::rollout {

class Registry {
 public:
  struct View {
    std::map<std::string, bool> health;  // by machine; one without power or without an agent is missing
    std::set<std::string> struck;        // machines that a bad release has made ill
  };

  Registry(Record& record, const Qualities& qualities);

  env::Address address() const { return server_->address(); }
  const View& view() const { return views_.front(); }
  // The last answer to the present controller, and all machines in its answers.
  const View& answered() const { return answered_; }
  bool has_listed(const std::string& machine) const { return listed_.contains(machine); }

  // Called each second.
  void step(const std::deque<Host>& hosts);
  void fail_until(Instant until) { away_until_ = until; }
  void forget_controller() { listed_.clear(); }

 private:
  http::Response answer();

  Record& record_;
  const Qualities& qualities_;
  std::deque<View> views_ = {{}};
  View answered_;
  std::set<std::string> listed_;
  Instant away_until_;
  std::unique_ptr<http::Server> server_;
};

}  // namespace conclave::sim::rollout
