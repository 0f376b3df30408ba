// Saves an agent's local state whenever it has changed, off the event loop and one write at a time. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "base/alive.h"
#include "env/executor.h"
#include "env/files.h"
#include "registry/local_services.h"

namespace conclave::server {

class ServiceSaver {
 public:
  static constexpr Duration kRetryAfter = Duration::seconds(1);

  ServiceSaver(env::Executor& executor, env::Worker& worker, std::shared_ptr<env::Files> files,
               std::function<registry::LocalState()> state)
      : executor_(executor), worker_(worker), files_(std::move(files)), state_(std::move(state)) {}

  void changed();
  // The number of changes so far.
  uint64_t changes() const { return changes_; }
  // Returns nothing until a write that includes this many changes has ended.
  std::optional<Result<>> saved(uint64_t changes) const;

 private:
  void write();

  env::Executor& executor_;
  env::Worker& worker_;
  const std::shared_ptr<env::Files> files_;  // shared with the write in flight
  const std::function<registry::LocalState()> state_;
  uint64_t changes_ = 0;
  uint64_t written_ = 0;
  uint64_t attempted_ = 0;
  Result<> last_;
  bool is_busy_ = false;
  Alive alive_;
};

}  // namespace conclave::server
