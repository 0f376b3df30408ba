// The data of a server in either role: the state, and the history on its disk. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/alive.h"
#include "replica/replica_port.h"
#include "services/ensemble/core/disk.h"
#include "services/ensemble/core/facts/tree_sum.h"

namespace conclave::ensemble {

class OwnState {
 public:
  // `disk`: null for one that keeps nothing. `failed`: the disk did; this process must end.
  OwnState(ReplicaId self, Disk* disk) : self_(self), disk_(disk) {}
  void on_failure(std::function<void(const Error&)> failed) { failed_ = std::move(failed); }
  void give_up(const Error& error) { failed_(error); }

  const state::Service& tree() const { return *tree_; }
  state::Service& tree() { return *tree_; }
  // Nothing may be called afterwards.
  std::unique_ptr<state::Service> take_tree() { return std::move(tree_); }
  std::vector<replica::ReplicaObserver*>& observers() { return observers_; }

  // Error: the change does not fit the tree, which is not the leader's any more.
  Result<> replace(const migrate::ApacheState& by, BytesView config);
  struct Done {
    SessionId session;
    int32_t number = 0;  // of the request that it answers, at the server where that came in
    replica::Reply reply;
  };
  Result<Done> apply(const Record& record);
  // By which servers compare their trees, if it is known, and has been that of the leaders so far.
  std::optional<uint64_t> sum() const { return differs_ ? std::nullopt : sum_.get(); }
  // The list of servers in the tree.
  std::string servers() const;
  // The digests after those transactions for which ZooKeeper's servers record theirs, too.
  std::vector<replica::StateDigest> digests() const { return {digests_.begin(), digests_.end()}; }

  // --- the disk
  bool has_disk() const { return disk_ != nullptr; }
  // For the next leader.
  History history;
  // From now on steps are counted anew. `durable` gets how many of them are on the disk.
  void begin_steps(std::function<void(uint64_t steps)> durable);
  // What comes while others are written goes with the next ones, in one sync.
  void write(std::vector<DiskStep> steps);
  // Calls `done` in a later turn, when no step is left to write. REQUIRES: has_disk().
  void when_written(std::function<void()> done);
  // All after this transaction, which was written before.
  void read_tree(Zxid until, std::move_only_function<void(Result<Disk::State>)> done) {
    disk_->read(until, std::move(done));
  }
  // The tree and the history are those of the disk again. `config`: what /zookeeper/config is to have; `done` gets what
  // it had.
  void load(const std::string& config, std::function<void(const std::string& known)> done);

 private:
  void compare(const wire::apache::Transaction& transaction);
  void remember(const DiskStep& step);
  void write_gathered();

  ReplicaId self_;
  Disk* disk_;
  std::function<void(const Error&)> failed_;
  std::unique_ptr<state::Service> tree_ = std::make_unique<state::Service>();
  TreeSum sum_;
  bool differs_ = false;
  std::deque<replica::StateDigest> digests_;
  std::vector<replica::ReplicaObserver*> observers_;
  std::function<void(uint64_t steps)> durable_;
  uint64_t writer_ = 0, steps_ = 0;  // whose steps count, and how many there were
  std::vector<DiskStep> gathered_;
  size_t writing_ = 0;  // how many times the disk was asked and has not answered
  Alive alive_;
};

}  // namespace conclave::ensemble
