// The cell as calls use it: the local keyspace, requests to the master, and the barrier before a linearizable read.
// Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/alive.h"
#include "env/clients/client_buffers.h"
#include "env/jobs.h"
#include "frontend/etcd/core/call.h"
#include "frontend/etcd/core/compaction_origin.h"
#include "frontend/etcd/core/context.h"
#include "frontend/etcd/settings.h"
#include "state/keys/keyspace.h"
#include "state/keys/planner/closure.h"

namespace conclave::frontend::etcd {

class Cell {
 public:
  // The verdict, which may be a refusal; or why there is none.
  using Answer = std::expected<keys::Verdict, api::Status>;
  using Done = std::move_only_function<void(Answer)>;
  // The limit on keys that this replica's in-flight transactions make the master scan, which takes about 20 ms.
  static constexpr size_t kSearchedKeysMax = 200'000;

  Cell(const Context& context, const Settings& settings)
      : context_(context),
        settings_(settings),
        buffers_(context.clock, context.executor,
                 {settings.limits.request_bytes_max, settings.limits.unsent_bytes_max, settings.limits.stall_timeout}),
        job_(
            context.executor, "answering etcd calls", [this](Budget& budget) { return run_due(budget); },
            env::Lane::events) {}

  const Context& context() const { return context_; }
  const Settings& settings() const { return settings_; }
  CallMetrics& call_metrics() { return call_metrics_; }
  env::ClientBuffers& buffers() { return buffers_; }
  const keys::Keyspace& keyspace() const { return context_.replica.state().keyspace(); }
  CompactionOrigin& compactions() { return compactions_; }
  keys::Header header(int64_t revision) const;
  keys::Header header() const { return header(keyspace().revision()); }
  // Why the local keyspace must not be read, however old it may be; ok: it may.
  api::Status why_unreadable() const;
  // The same for one call. During an import, the importing command and the management of the cluster are served.
  api::Status why_refused(const Call& call) const;
  // This leaves out the reasons that an import gives.
  api::Status why_absent() const;
  keys::Closure closure() const { return keys::closure_of(keyspace().urls()); }
  // Likewise for what needs the master.
  api::Status why_unavailable() const;
  // The answer to health checks. It also fails if the replica serves, but should get no new clients.
  api::Status why_unhealthy() const;

  // False while this replica starts. Calls wait until then, because clients take a refusal as final.
  bool is_ready() const { return is_ready_; }
  void set_ready() { is_ready_ = true; }

  // `request`: the bytes of a keys::Request. `done` is called when this replica has applied what the answer depends on,
  // and after a change before it applies anything else; maybe from inside.
  void ask(Bytes request, Done done);
  // The same for a transaction that makes the master look at about `keys` keys. All clients share the master's queue,
  // so it waits here while those in flight scan kSearchedKeysMax keys. It is not sent if its call ends meanwhile.
  void ask_in_turn(CallPtr call, size_t keys, Bytes request, Done done);
  // `then` runs when this replica has all that was acknowledged anywhere before now, unless the call has ended by then,
  // or is ended for the lack of that. Those of one turn of the loop share a barrier.
  void after_sync(CallPtr call, size_t request_bytes, Task then);
  // Runs the task now, or in a later turn if many are due at once. They keep their order.
  void run_soon(size_t request_bytes, Task task);

  // Returns the caller of a call that continues. If it has been logged in, a new password does not affect it.
  keys::Caller lasting_caller(const Call& call) const;
  // Returns null if the request has no tenant. `key` is empty for a request without one.
  tenants::Tenant* tenant_of(const Call& call, BytesView key, keys::Access access) const;
  // Ends the call unless the local users admit its caller; `as_root`: with that role.
  bool admits(Call& call, bool as_root = false) const;

  // To the audit log, if that wants it. `status`: with which it has ended. `about` is a user, a lease or the like.
  void record(const Call& call, audit::Operation operation, std::string_view about, const api::Status& status) const;
  // The same, if the keys overlap an audited subtree.
  void record_keys(const Call& call, audit::Operation operation, keys::Span span, const api::Status& status) const;
  bool records() const { return context_.audit_log != nullptr; }

  // The pin holds back more memory than writes have left.
  bool is_in_the_way(const keys::Pin& pin) const;
  // False: a long message must be given up. The state was replaced or is wrong, or writes need the pinned memory.
  bool may_keep(const keys::Pin& pin, const Call& call);
  // Logs that a long message was given up for its memory.
  void note_slow_reader(const Call& call);

  size_t under_way() const { return under_way_; }

 private:
  struct Waiting {
    CallPtr call;
    size_t bytes;
    Task then;
  };

  struct Search {
    CallPtr call;
    size_t keys;
    Bytes request;
    Done done;
  };

  bool has_room_for(size_t bytes) const;
  // Counts a request as in flight, or returns why it is refused.
  api::Status take(size_t bytes);
  void release(size_t bytes);
  void submit(Bytes request, Done done);
  void submit_searches();
  env::Progress run_due(Budget& budget);
  void sync_gathered();

  const Context& context_;
  const Settings& settings_;
  CallMetrics call_metrics_{context_.clock};
  env::ClientBuffers buffers_;
  std::vector<Waiting> gathered_;
  std::deque<Search> searches_;              // not sent yet
  size_t searched_keys_ = 0;                 // of those that are sent
  std::deque<std::pair<size_t, Task>> due_;  // with their costs
  env::Job job_;
  size_t under_way_ = 0;
  bool is_ready_ = false;
  CompactionOrigin compactions_{keyspace()};
  Instant next_warning_{0};
  Alive alive_;
};

// What a call ends with for this answer.
inline api::Status status_of(const Cell::Answer& answer) {
  return answer ? api::status_of(answer->code) : answer.error();
}

}  // namespace conclave::frontend::etcd
