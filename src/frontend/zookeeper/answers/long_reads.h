// What the reads of all connections share when they take several turns (requests/long_read.h). Loop thread only.
#pragma once

#include <list>

#include "base/work/discarded.h"
#include "env/jobs.h"
#include "env/memory.h"
#include "state/service/service.h"

namespace conclave::frontend::zookeeper {

class LongReads {
 public:
  // Is told of each transaction while it listens.
  class Listener {
   public:
    virtual ~Listener() { stop_listening(); }
    virtual void on_applied(const state::Applied& applied) = 0;

   protected:
    explicit Listener(LongReads& all) : all_(&all), place_(all.listeners_.insert(all.listeners_.end(), this)) {}
    void stop_listening() {
      if (all_ != nullptr) std::exchange(all_, nullptr)->listeners_.erase(place_);
    }

   private:
    LongReads* all_;
    const std::list<Listener*>::iterator place_;
  };

  explicit LongReads(env::Executor& executor)
      : memory(executor.memory(), env::Use::responses),
        freeing_(
            executor, "freeing unfinished reads",
            [this](Budget& budget) { return env::done_if(discarded_.free_some(budget)); }, env::Lane::events) {}

  void on_applied(const state::Applied& applied) {
    for (Listener* const listener : listeners_) listener->on_applied(applied);
  }
  // Empties the container, and frees its items in slices.
  template <class Container>
  void discard(Container& container) {
    if (!container.empty()) freeing_.wake();
    discarded_.take(container);
  }

  env::Reservation memory;          // of multi-reads
  Instant wanted_until{INT64_MIN};  // until then a multi-read is taken to wait for that memory

 private:
  std::list<Listener*> listeners_;
  Discarded discarded_;
  env::Job freeing_;
};

}  // namespace conclave::frontend::zookeeper
