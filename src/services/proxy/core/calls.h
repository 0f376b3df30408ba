// The clients' calls, for one link to the master. GetContents and GetStat are answered from the shared cache where the
// master would answer the same; all other calls are relayed. Of the reads that miss a node at the same time one is
// relayed, and the others wait for its answer. Loop thread only.
//
// Invariants:
//   C1  A client is answered from the cache only by an identity of its own that the master has let read the node since
//       the node, or a list that governs it, last changed.
//   C2  Calls that are no reads are relayed in their order, and behind the client's earlier reads.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "env/jobs.h"
#include "services/proxy/core/cachers.h"
#include "services/proxy/core/ports.h"
#include "services/proxy/core/settings.h"
#include "services/proxy/core/shared_cache.h"

namespace conclave::proxy {

class Calls {
 public:
  Calls(env::Executor& executor, Ports& ports, SharedCache& cache, Cachers& cachers, Figures& figures, uint64_t epoch)
      : ports_(ports),
        cache_(cache),
        cachers_(cachers),
        figures_(figures),
        epoch_(epoch),
        job_(
            executor, "reads of a proxy", [this](Budget& budget) { return wake_readers(budget); }, env::Lane::events) {}

  void welcomed(ClientId client, const wire::Hello& hello);
  // Also of a client that is not known.
  void forget(ClientId client);

  // REQUIRES: its client is welcomed, and `message` is a call.
  void on_call(ClientId client, wire::ClientMessage message);

  // Call it ten times a second. Reads wait for another client's for a second at most: that client decides how long its
  // call takes, if it gives it the number of one that waits for a lock.
  void on_tick();

  // --- the master speaks, of a client that may not be known any more
  void on_identified(const wire::Identified& identified);
  void on_cacheable(wire::Cacheable cacheable);
  // The client has been sent it.
  void on_reply(ClientId client, const wire::Reply& reply);

 private:
  // A handle that is open for reading.
  struct Handle {
    std::string path;
    uint64_t instance = 0;
    bool may_lock = false;
  };
  // A call that the master has not answered.
  struct Relayed {
    bool is_read = false;
    std::vector<wire::Handle> handles;  // that its answer may tell of; number 0: closed since
    std::string fetches;                // the path that other reads wait for; empty: none
  };
  struct Caller {
    uint64_t frame_bytes_max = 0;
    bool may_cache = true;
    std::vector<std::string> identities;
    absl::btree_map<uint64_t, Handle> handles;
    absl::btree_map<uint64_t, Relayed> relayed;  // but for those that wait for a lock
    size_t others = 0;                           // of them, those that are no reads
    std::vector<wire::ClientMessage> waiting;    // reads, for the answer to another one
  };
  struct Fetch {
    std::vector<ClientId> waiting;
    int ticks = 0;
  };

  const Handle* handle_to_read(const Caller& caller, const wire::Call& call) const;
  bool answer_from_cache(ClientId client, const Caller& caller, const wire::Call& call);
  void relay(ClientId client, Caller& caller, const wire::ClientMessage& message, std::string fetches = {});
  void end_fetch(const std::string& path);
  env::Progress wake_readers(Budget& budget);
  void end_waiting(ClientId client, Caller& caller);
  static void close(Caller& caller, uint64_t handle);
  static void learn(Caller& caller, const Relayed& call, const wire::Reply& reply, const wire::Cacheable* cacheable);

  Ports& ports_;
  SharedCache& cache_;
  Cachers& cachers_;
  Figures& figures_;
  const uint64_t epoch_;
  std::map<ClientId, Caller> callers_;
  absl::btree_map<std::string, Fetch> fetches_;
  std::optional<wire::Cacheable> cacheable_;  // of the next reply
  std::deque<ClientId> woken_;                // their reads have waited for a fetch that has ended
  uint64_t bytes_from_cache_ = 0;
  env::Job job_;
};

}  // namespace conclave::proxy
