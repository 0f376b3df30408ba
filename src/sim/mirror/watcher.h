// Shows a function each state that a replica of a cell has: after every transaction, a restart or a snapshot from a
// peer.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "sim/cluster/cell.h"

namespace conclave::sim::mirror {

class Watcher final : public CellObserver, private replica::EngineObserver {
 public:
  // `applied` is null if the state has not come from one transaction.
  using See = std::function<void(const state::Service& state, const state::Applied* applied)>;

  explicit Watcher(See see) : see_(std::move(see)) {}

  void watch(Cell& cell) override { cell.set_observer(*this); }
  void finish() override {}
  replica::EngineObserver& begin_life(ReplicaId /*replica*/) override { return *this; }
  replica::ReplicaObserver& recovered(ReplicaId /*replica*/, const replica::ReplicaPort& port) override {
    see_(port.state(), nullptr);
    return *lives_.emplace_back(std::make_unique<Life>(port, see_));
  }

 private:
  class Life final : public replica::ReplicaObserver {
   public:
    Life(const replica::ReplicaPort& port, const See& see) : port_(port), see_(see) {}
    void on_applied(const state::Applied& applied) override { see_(port_.state(), &applied); }
    void on_state_replaced() override { see_(port_.state(), nullptr); }
    void on_serving_changed(bool /*serving*/) override {}

   private:
    const replica::ReplicaPort& port_;
    const See& see_;
  };

  void on_replayed(const consensus::Entry& /*entry*/) override {}
  void on_recovered(const consensus::Recovered& /*log*/, Index /*snapshot*/) override {}
  void on_step(const consensus::Event& /*event*/, const consensus::Output& /*output*/) override {}
  void on_snapshot(Index /*index*/) override {}

  const See see_;
  std::vector<std::unique_ptr<Life>> lives_;
};

}  // namespace conclave::sim::mirror
