// A member's persistent data. Loop thread only; the work is done on other threads, in the order of the calls.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "services/ensemble/core/quorum/learner.h"

namespace conclave::ensemble {

struct Stored {
  std::shared_ptr<const migrate::ApacheState> state;  // null: nothing is there, or it is damaged
  std::string damage;
  Recent recent;  // of it
  Epoch accepted;
  Epoch current;
  std::optional<Record> plan;  // follows the state: the transaction that ends the ensemble, if it is committed
};

class Disk {
 public:
  using Loaded = std::move_only_function<void(Result<Stored>)>;
  using Written = std::move_only_function<void(Result<>)>;
  using State = std::shared_ptr<const migrate::ApacheState>;

  virtual ~Disk() = default;
  virtual void load(Loaded done) = 0;
  // `done` when all of it is durable. After an error nothing more may be asked: what is on the disk is not known.
  virtual void write(std::vector<DiskStep> steps, Written done) = 0;
  // The state after this transaction, which was written before. Goes on beside later writes.
  virtual void read(Zxid until, std::move_only_function<void(Result<State>)> done) = 0;
};

}  // namespace conclave::ensemble
