// The cell of a trial: three replicas on hosts 1 to 3, and an operator who publishes and deletes files.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/chubby/options.h"
#include "consensus/factory/engine_kind.h"
#include "sim/rollout/record.h"

namespace conclave::sim::rollout {

inline constexpr uint32_t kReplicas = 3;
inline constexpr Duration kLease = Duration::seconds(4);

// How every process of a trial connects to the cell.
chubby::Options client_options();

class Cell {
 public:
  // `on_target` is called for each write of `current`, before Record::target changes.
  Cell(Record& record, consensus::EngineKind engine, std::function<void(const shipped::Target&)> on_target);
  ~Cell();

  uint32_t master() const { return master_; }
  // Writes a file of the directory of releases, or deletes it. Runs the world until that has succeeded.
  void put(const std::string& name, const std::optional<Bytes>& contents);

 private:
  class Watcher;
  void start(uint32_t host, consensus::EngineKind engine);

  Record& record_;
  const std::function<void(const shipped::Target&)> on_target_;
  std::vector<std::unique_ptr<Watcher>> watchers_;
  Zxid applied_;         // by any replica
  uint32_t master_ = 1;  // the last one
};

}  // namespace conclave::sim::rollout
