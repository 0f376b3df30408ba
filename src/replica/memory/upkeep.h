// Looks after the memory of the state: keeps it in the account, frees what compactions have dropped, compresses cold
// values, and moves the rest together when it is asked to. Loop thread only.
#pragma once

#include <functional>
#include <optional>

#include "env/jobs.h"
#include "env/memory.h"
#include "env/world.h"
#include "replica/options.h"
#include "state/service/service.h"

namespace conclave::replica {

class Upkeep {
 public:
  // `is_replaced` tells whether the state is being replaced.
  Upkeep(env::World& world, const Options& options, state::Service& service, std::function<bool()> is_replaced)
      : clock_(world.clock),
        options_(options),
        service_(service),
        is_replaced_(std::move(is_replaced)),
        state_memory_(world.executor.memory(), env::Use::state),
        backlog_memory_(world.executor.memory(), env::Use::log),
        sweep_(world.executor, "freeing compacted keys",
               [this](Budget& budget) { return env::done_if(service_.sweep_keys(budget)); }),
        pack_(world.executor, "compressing values", [this](Budget& budget) { return pack_some(budget); }),
        defragment_(world.executor, "defragmenting", [this](Budget& budget) { return defragment_some(budget); }) {}

  // `backlog_bytes`: of the entries on their way to the log, the disk and the state.
  void on_tick(size_t backlog_bytes) {
    sweep_.run_now();
    pack_.run_now();
    state_memory_.set(service_.memory_bytes());
    backlog_memory_.set(backlog_bytes);
  }
  // Begins a pass of state::Service::defragment(), unless one is running.
  void defragment() {
    if (!position_) position_.emplace();
    defragment_.wake();
  }
  bool is_defragmenting() const { return position_.has_value(); }

 private:
  env::Progress pack_some(Budget& budget) {
    if (is_replaced_()) return env::Progress::done;
    return env::done_if(
        service_.pack_keys(clock_.wall_ms(), options_.evaluator.state_limit(), options_.packing, budget));
  }
  env::Progress defragment_some(Budget& budget) {
    if (position_ && !is_replaced_() && !service_.defragment(&*position_, budget)) return env::Progress::more;
    position_.reset();
    return env::Progress::done;
  }

  const env::Clock& clock_;
  const Options& options_;
  state::Service& service_;
  const std::function<bool()> is_replaced_;
  env::Reservation state_memory_;
  env::Reservation backlog_memory_;
  std::optional<state::Service::DefragmentPosition> position_;
  env::Job sweep_;
  env::Job pack_;
  env::Job defragment_;
};

}  // namespace conclave::replica
