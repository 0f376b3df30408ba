// The cell of a trial: real replicas with the lock service, on the hosts from 1 on.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/world/world.h"

namespace conclave::sim::flow {

inline constexpr Duration kLease = Duration::seconds(3);

class Replicas {
 public:
  struct Listener {
    std::function<void(BytesView)> on_record;  // once for each write to the record of the flow
    std::function<void(const std::string&)> on_exit;
  };

  // Starts all replicas.
  Replicas(World& world, uint32_t count, Listener listener);
  ~Replicas();
  Replicas(const Replicas&) = delete;
  Replicas& operator=(const Replicas&) = delete;

  const std::vector<uint32_t>& hosts() const { return hosts_; }
  std::vector<env::Address> addresses() const;

 private:
  class Observer;
  void start(uint32_t host);

  World& world_;
  const Listener listener_;
  std::vector<uint32_t> hosts_;
  Zxid applied_;  // by any replica
  std::vector<std::unique_ptr<Observer>> observers_;
};

}  // namespace conclave::sim::flow
