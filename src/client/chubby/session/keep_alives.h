// How a session keeps its lease: one KeepAlive after the other over the connection (CH-67 ... CH-70), and datagrams
// while that is late (CH-98). The answers carry the master's notices. Loop thread only.
//
// Invariants:
//   K1  A notice is acted on once, in order, before it is acknowledged (CH-69).
//   K2  One KeepAlive is pending at the master at any time (CH-68); one that is not answered in time ends the
//       connection. Before the lease ends, a new one is also requested in datagrams, which need no connection (CH-98).
#pragma once

#include <string>

#include "client/chubby/options.h"
#include "client/chubby/session/datagram_lease.h"
#include "client/chubby/session/lease.h"
#include "client/chubby/session/link.h"
#include "client/chubby/session/timer.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"

namespace conclave::chubby {

class KeepAlivesUser {
 public:
  // Asked before anything is done: the session may be over.
  virtual void check_time() = 0;
  // The lease runs, for longer than before.
  virtual void on_lease() = 0;
  virtual void on_notice(const wire::Notice& notice) = 0;
  // A lease came in a datagram, and what waited for one may be sent.
  virtual void pump() = 0;
  // The master has not answered a KeepAlive in time.
  virtual void on_overdue() { on_lost("no answer to a KeepAlive", false); }
  // The connection is good for nothing any more; as in LinkUser.
  virtual void on_lost(const std::string& reason, bool broken_protocol) = 0;

 protected:
  ~KeepAlivesUser() = default;
};

class KeepAlives {
 public:
  KeepAlives(const env::Clock& clock, env::Executor& executor, env::Network& network, const Options& options,
             KeepAlivesUser& user, Figures& figures);

  // Hello is sent. A session that it opens begins with a lease.
  void on_hello() { sent_ = clock_.now(); }
  // Hello was answered: asks the master for leases of the session from now on, over this link.
  void start(Link& link, SessionId session, BytesView password, uint64_t epoch, Duration lease, bool strict = false);
  // The link is lost. Datagrams go on.
  void stop();
  // No datagram is sent until the next lease is granted.
  void stop_datagrams() { datagram_timer_.cancel(); }
  // The session is over.
  void reset();
  // REQUIRES: running(). False: the link was lost over it.
  bool on_answer(const wire::KeepAliveReply& answer);

  // A KeepAlive waits at the master.
  bool running() const { return link_ != nullptr; }
  const LocalLease& lease() const { return lease_; }
  Duration length() const { return length_; }

 private:
  void ask();
  void on_datagram(Instant sent, const wire::LeaseAnswer& answer);
  void grant(Instant sent, Duration held, Duration lease);
  void arm_datagram_timer(Duration pause);

  const env::Clock& clock_;
  KeepAlivesUser& user_;
  Figures& figures_;
  LocalLease lease_;
  Duration length_;        // of the lease granted last
  uint64_t epoch_ = 0;     // of the master
  uint64_t acted_on_ = 0;  // highest notice, in this epoch

  Link* link_ = nullptr;
  bool strict_ = false;  // until an answer shows that a proxy of an earlier release is in between
  uint64_t number_ = 0;  // on the link
  Instant sent_{0};      // what is to be answered next: Hello, or the KeepAlive
  Timer overdue_;

  DatagramLease datagrams_;
  Timer datagram_timer_;
};

}  // namespace conclave::chubby
