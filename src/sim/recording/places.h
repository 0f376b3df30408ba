// The lines of the drawing: replicas and programs, as they run, stand still or are down, whatever else they are. A
// place that stands still or is down shows that, and afterwards what it has become meanwhile. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"
#include "page/recording/recording.h"

namespace conclave::sim {

class Places {
 public:
  explicit Places(recording::Recording& out) : out_(out) {}

  // These hosts of the world are drawn from now on, programs above replicas.
  void add_replica(ReplicaId replica);
  void add_program(uint32_t host, recording::Place place);
  // Null: it is not drawn.
  const std::string* name(uint32_t host) const;

  // What it is while it runs.
  void becomes(Instant now, uint32_t host, recording::State state);
  void starts(Instant now, uint32_t host, bool again);
  void ends(Instant now, uint32_t host, const std::string& how);
  void stands_still(Instant now, uint32_t host, bool still);

 private:
  struct One {
    std::string name;
    std::string at_first;  // when it starts
    recording::State state;
    recording::State shown;
    bool down = true;
    bool still = false;
  };
  void add(uint32_t host, const std::string& name, const std::string& at_first);
  void show(Instant now, One& place);

  recording::Recording& out_;
  std::map<uint32_t, One> places_;
  size_t programs_ = 0;
};

}  // namespace conclave::sim
