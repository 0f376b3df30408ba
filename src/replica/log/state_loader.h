// Replaces the state with that of a snapshot while the loop keeps running: frees the old one, and then reads the new
// one, a slice at a time. So the two are never in memory together. Loop thread only.
#pragma once

#include <functional>
#include <memory>

#include "env/jobs.h"
#include "state/service/service.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::replica {

class StateLoader {
 public:
  StateLoader(env::Executor& executor, state::Service& service, storage::SnapshotStore& store);
  ~StateLoader();

  // `done` gets the result of load_snapshot(). If both states are small, it is called from inside. Otherwise `waits`
  // is, before anything changes, and nobody may read the state or apply to it until `done`. REQUIRES: it is not active;
  // as Service::begin_load().
  void load(const storage::SnapshotFile& file, const std::function<void()>& waits,
            std::move_only_function<void(Result<>)> done);
  bool active() const { return load_ != nullptr; }

 private:
  struct Load;

  env::Progress step(Budget& budget);
  void read_next();
  env::Progress finish(Result<> result);

  env::Executor& executor_;
  state::Service& service_;
  storage::SnapshotStore& store_;
  std::shared_ptr<Load> load_;
  env::Job job_;
};

}  // namespace conclave::replica
