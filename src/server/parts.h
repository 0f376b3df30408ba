// All parts of a server, in the order in which they start. parts.cc lists them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "os/world.h"
#include "server/configuration.h"
#include "server/exposure.h"
#include "server/inheritance.h"
#include "server/part.h"
#include "server/process/service_manager.h"

namespace conclave::server {

class CellPart;
class MemoryPart;
class RegistryPart;

class Parts {
 public:
  // `failed`: the disk does, and the server has to stop. `superseded`: the cell goes on elsewhere, with the same
  // effect. References outlive *this.
  Parts(const Configuration& configuration, os::World& world, ServiceManager& manager, Inheritance inheritance,
        std::function<void(const Error&)> failed, std::function<void(const std::string& why)> superseded);
  // Backwards: each may use those before it.
  ~Parts();
  Parts(const Parts&) = delete;
  Parts& operator=(const Parts&) = delete;

  auto begin() const { return parts_.begin(); }
  auto end() const { return parts_.end(); }
  size_t size() const { return parts_.size(); }

  // Tells the log what runs where, and what others can reach. REQUIRES: all have started.
  void introduce() const { introduce_(); }
  // Returns an empty string if ZooKeeper clients should use this replica. REQUIRES: all have started.
  std::string why_not_ready() const { return why_not_ready_(); }
  // Calls `done` when the service registry knows that this replica has left. REQUIRES: all parts have left.
  void await_farewell(Task done);

 private:
  template <class P, class... Arguments>
  P& add(Arguments&&... arguments) {
    auto part = std::make_unique<P>(std::forward<Arguments>(arguments)...);
    P& added = *part;
    parts_.push_back(std::move(part));
    return added;
  }
  std::vector<PartFigures> figures() const;
  std::vector<process::Metric> exported_metrics() const;

  std::vector<std::unique_ptr<Part>> parts_;
  CellPart* cell_ = nullptr;
  const MemoryPart* memory_ = nullptr;
  RegistryPart* registry_ = nullptr;
  const Part* zookeeper_api_ = nullptr;
  std::function<OpenPorts()> open_ports_;
  std::function<bool()> serves_locks_;
  std::function<void()> introduce_;
  std::function<std::string()> why_not_ready_;
};

}  // namespace conclave::server
