// A client of the etcd v3 API as a process of a virtual host. It reads, writes, compacts, holds leases and watches, and
// shows every answer to the checker. At times it stops reading, pauses its watches, or moves to another replica and
// resumes them there. If the plan has users, every second client logs in as the guest until the faults end. Loop thread
// of its host only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "sim/check/keys/checker.h"
#include "sim/cluster/keys/administrator.h"
#include "sim/cluster/keys/figures.h"
#include "sim/cluster/keys/link.h"
#include "sim/cluster/keys/requests.h"
#include "sim/world/scheduler.h"

namespace conclave::sim::etcd {

class Client {
 public:
  enum class Mood : uint8_t {
    restless,  // under faults
    steady,    // it reads all that comes, and stays with a replica that answers
    reading,   // and changes nothing any more
  };
  // What all clients share. It outlives them.
  struct Stage {
    const Plan& plan;
    const Scheduler& scheduler;
    check::etcd::Checker& checker;
    check::etcd::Checker::Complain complain;
    std::vector<env::Address> servers;
    Mood mood = Mood::restless;
    KeyFigures figures = {};
    Administrator administrator{plan};  // the first client makes its calls
  };

  Client(const env::World& env, Stage& stage, uint32_t number);

  // When the last put that was answered had been asked for.
  Instant last_progress() const { return last_progress_; }
  bool lacks_events() const;
  // Answers that are on their way are lost. `forgets`: its watches too.
  void reconnect(bool forgets);
  void leave() { link_.close(); }

 private:
  using Asked = check::etcd::Asked;
  using Refusal = check::etcd::Refusal;
  struct Watch {
    check::etcd::Watched seen;
    bool is_created = false;  // on this stream
    bool is_unwanted = false;
  };

  bool one_in(uint64_t n) { return random_.chance(1, n); }
  Duration up_to(Duration most) { return {static_cast<int64_t>(random_.below(static_cast<uint64_t>(most.us) + 1))}; }
  Instant now() const { return stage_.scheduler.now(); }
  void after(Duration time, Task task) { env_.executor.schedule(time, alive_.guard(std::move(task))); }
  bool is_ready() const { return link_.is_connected() && has_logged_in_; }
  void on_connected();
  void on_logged_in();
  void administer();
  bool is_denial(const api::Status& status) const;
  void step();
  void act();
  void misbehave();

  // --- calls with one answer. Neither function is called if the outcome stays unknown.
  template <class Response, class Request>
  void call(api::Method method, const Request& request, std::function<void(const Asked&, Response)> answered,
            std::function<void(const Asked&, Refusal)> refused);
  // Nothing: it may have been carried out or not.
  std::optional<Refusal> refusal_of(const api::Status& status) const;
  template <class Response, class Request>
  void ask_alone(api::Method method, const Request& request, std::function<void(const Asked&, const Response&)> then);
  void put();
  void read(const keys::RangeRequest& range);
  void transact();
  void compact();

  // --- leases
  void grant();
  void keep_alive(int64_t lease);
  void renewed(const Asked& asked, const api::LeaseResponse& response);
  void ask_about_lease();
  void lose(int64_t lease);

  // --- watches
  void add_watch(check::etcd::Watched watched);
  void create(int64_t id);
  void tend_watches();
  void on_watch(const api::WatchResponse& response);
  void on_watch_denied(int64_t id);
  void on_canceled(int64_t id, int64_t compact_revision);

  const env::World env_;
  Stage& stage_;
  const uint32_t number_;
  check::etcd::Checker& checker_;
  Random random_;
  Requests requests_;
  Link link_;
  std::map<uint64_t, Instant> under_way_;  // by their order
  uint64_t last_ticket_ = 0;
  Instant last_progress_;
  std::vector<int64_t> leases_;
  std::map<int64_t, Watch> watches_;
  uint64_t watch_call_ = 0;
  bool has_logged_in_ = false;  // or needs no login
  bool is_guest_ = false;       // on this connection
  Instant next_administration_{0};
  Alive alive_;
};

}  // namespace conclave::sim::etcd
