// The gateway: clients' sessions, each with its own session at the cell (CH-95). gRPC and its threads are elsewhere:
// the program brings calls and streams to the loop. Loop thread only, on env/ alone.
//
// Invariants, which guarantee that a client holds the locks that it believes to hold
// (docs/internals/design/gateway.md has the
// proof):
//   G1  A client's lease ends before the cell's lease of its session does (S1 of session.h), and counts from when the
//       client asked.
//   G2  The gateway closes a session only when its client asked for that. It drops one, without a message to the
//       cell, when the cell has ended it, when its client was not heard from for `client_timeout` (so after every lease
//       that it was granted), or when the gateway stops. A dropped session loses its locks abnormally: their lock-delay
//       protects against messages that are still in flight (CH-39).
//   G3  Time in which the gateway was stopped does not count as silence of a client.
//   G4  A session is identified only by its token, which has 128 unpredictable bits. It has one stream at a time, the
//       newest.
//   G5  The Settings limit everything; requests beyond a limit are refused.
//   G6  A client in a process group has another session with the cell for that, which holds none of its locks. So the
//       group continues when the client's session expires because the cell is unreachable.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "env/network.h"
#include "services/gateway/core/calls.h"
#include "services/gateway/core/group_client.h"
#include "services/gateway/core/session.h"

namespace conclave::gateway {

// A call that waits for its answer.
struct CallRef {
  uint64_t session = 0;
  WaiterId waiter;
};

class Gateway {
 public:
  Gateway(const env::Clock& clock, env::Executor& executor, env::Entropy& entropy, OpenCellSession open_cell,
          const Settings& settings);
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  // `done` is called once, also from inside, unless the call is abandoned.
  template <class Request>
  CallRef call(const Request& request, Done done) {
    return begin(
        request.call(), {.method = method_of<Request>(), .kind = kind_of(request)},
        [&request](Session& session, CallTable::Finish finish) { return start(session, request, std::move(finish)); },
        std::move(done));
  }
  void abandon(const CallRef& call);

  void on_request(ClientStream& stream, const api::SessionRequest& request);
  // It is gone; the session waits for another one.
  void on_stream_lost(ClientStream& stream);

  // --- process groups (docs/addons/groups.md)
  // Clients can take part in them. Other members reach them at this host. `machine`: os::network_namespace_id().
  void offer_groups(env::Network& network, std::string host, uint64_t machine);
  void on_group_request(GroupStream& stream, const api::GroupRequest& request);
  // It is about to be destroyed.
  void on_group_done(GroupStream& stream);

  // Tells every client that its session is over here, and lets all of them go.
  void stop();
  // Whether members are still leaving their groups for clients that are gone.
  bool is_leaving_groups() const { return !leaving_.empty(); }

  size_t sessions() const { return sessions_.size(); }

 private:
  using StartOnSession = std::move_only_function<chubby::CallId(Session&, CallTable::Finish)>;

  template <class Request>
  static std::string_view method_of() {
    std::string_view name = Request::descriptor()->name();
    return name.substr(0, name.size() - std::string_view("Request").size());
  }
  CallRef begin(const api::Call& header, CallOptions options, StartOnSession start_call, Done done);
  // Null: there is none, or the token is wrong.
  Session* find(const std::string& token);

  void on_begin(ClientStream& stream, const api::Begin& begin);
  void open_session(ClientStream& stream, const api::Begin& begin);
  void resume(ClientStream& stream, Session& session);
  void on_keep_alive(ClientStream& stream, Session& session, const api::KeepAlive& request);
  void on_end(Session& session);
  // Its process groups are not affected.
  void let_go(uint64_t number, const Failure& why);
  void join_group(GroupStream& stream, const api::GroupJoin& join);
  // Of one session, or of all.
  void end_groups(std::optional<uint64_t> session, const Failure& why);
  void leave_group(GroupStream& stream);
  void sweep_groups(Instant now);
  void sweep();
  void arm_sweep();

  const env::Clock& clock_;
  env::Executor& executor_;
  env::Entropy& entropy_;
  const OpenCellSession open_cell_;
  const Settings settings_;
  bool stopping_ = false;
  uint64_t last_session_ = 0;
  std::map<uint64_t, std::unique_ptr<Session>> sessions_;
  // Sessions that clients ended, until the cell knows.
  std::map<uint64_t, std::unique_ptr<Session>> ending_;
  env::Network* group_network_ = nullptr;  // null: there are no groups here
  std::string group_host_;
  uint64_t machine_ = 0;
  struct Membership {
    std::unique_ptr<CellSession> cell;    // G6
    std::unique_ptr<GroupClient> client;  // null: it has left, and the session with the cell is being ended
    Instant until;                        // while it leaves
  };
  std::map<GroupStream*, Membership> groups_;
  std::list<Membership> leaving_;  // whose clients are gone
  Instant swept_{0};
  env::TimerId sweep_timer_ = 0;
};

}  // namespace conclave::gateway
