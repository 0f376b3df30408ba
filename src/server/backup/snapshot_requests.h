// Takes a snapshot when a backup command on this machine asks for one, by creating a file in the data directory. The
// file is deleted when the snapshot is complete or has failed. Loop thread only; all disk calls run on the worker.
#pragma once

#include <memory>

#include "base/alive.h"
#include "env/world.h"
#include "replica/replica.h"
#include "storage/snapshots/snapshot_format.h"

namespace conclave::server {

class SnapshotRequests {
 public:
  SnapshotRequests(const env::World& world, replica::Replica& replica) : world_(world), replica_(replica) {
    look_later();
  }

 private:
  void look_later() {
    world_.executor.schedule(Duration::millis(500), alive_.guard([this] { look(); }));
  }

  void look() {
    const auto is_wanted = std::make_shared<bool>(false);
    world_.snapshot_worker.submit(
        [&files = world_.files, is_wanted] {
          *is_wanted = files.exists(storage::kSnapshotRequestName).value_or(false);
        },
        alive_.guard([this, is_wanted] {
          if (!*is_wanted) return look_later();
          replica_.take_snapshot(alive_.guard([this](const auto& /*file*/) { finish(); }));
        }));
  }

  // A request that cannot be deleted must not cause one snapshot after another.
  void finish() {
    const auto is_gone = std::make_shared<bool>(false);
    world_.snapshot_worker.submit(
        [&files = world_.files, is_gone] {
          const Result<> removed = files.remove(storage::kSnapshotRequestName);
          *is_gone = removed || removed.error().kind == ErrorKind::not_found;
        },
        alive_.guard([this, is_gone] {
          if (*is_gone) return look_later();
          world_.executor.schedule(Duration::seconds(1), alive_.guard([this] { finish(); }));
        }));
  }

  const env::World world_;
  replica::Replica& replica_;
  Alive alive_;
};

}  // namespace conclave::server
