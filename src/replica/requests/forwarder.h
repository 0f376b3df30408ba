// The origin's part of a replica: holds every request of our clients until its outcome is known here, sends it to the
// master (go-back-N), and sends it again to the next master when it is certain that the former one's fact can never
// apply. Loop thread only; no I/O of its own.
//
// Invariants:
//   F1  Requests reach the master of an epoch in the order submitted, each taken once (Proposer M1).
//   F2  Forwarding to the master of epoch E opens when the first transaction of E has been applied here. From then on
//       no fact of an older epoch can apply (primary order), so unanswered requests may be submitted again.
//   F3  Every request completes exactly once.
//   F4  Requests of one session complete as if done in the order submitted. The master takes them in order (F1), so if
//       a later one has its outcome and an earlier one has not, the earlier one was refused, and the answer was lost.
//       Resent, it would be done after the later one: it completes with connection_loss instead. (Unless one of the two
//       never waits, line.h: the earlier one may be held, and still be done.) Likewise when a client's return is
//       granted: what it left behind is done by then, or given up (Proposer M7), and never resent.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "replica/options.h"
#include "replica/replica_port.h"
#include "wire/peer/request_messages.h"

namespace conclave::replica {

class ForwarderPorts {
 public:
  virtual ~ForwarderPorts() = default;
  // The bodies are valid during the call.
  virtual void forward(ReplicaId master, wire::peer::Forward forward) = 0;
  // To our own proposer, which is active in the open epoch. A sync has an empty request.
  virtual void take_own(wire::peer::ForwardKind kind, uint64_t number,
                        std::shared_ptr<const state::Request> request) = 0;
};

struct ForwarderFigures {
  size_t requests = 0;         // held: without an outcome, or behind one that is
  size_t outstanding = 0;      // of them, without an outcome
  size_t answers_waiting = 0;  // until what they depend on is applied
};

class Forwarder {
 public:
  Forwarder(ReplicaId self, uint64_t incarnation, ForwarderPorts& ports);

  // `master_timeout` is for fail_timed_out().
  void submit(state::Request request, Completion done, Instant now, Duration master_timeout = {});
  void submit_sync(Completion done, Instant now, Duration master_timeout = {});

  // The present master and its epoch; 0 when unknown. Closes forwarding until that epoch has begun here.
  void on_master(ReplicaId master, Epoch epoch);
  // Completes the request of `applied`, if it is ours, and opens the epoch if this is its first transaction. The
  // outcome moves into the reply.
  void on_applied(state::Applied& applied, Index index, Instant now);
  void on_answers(wire::peer::Answers answers);
  // The connection to the master broke and is back, or the oldest request was not answered for `retry`: go back.
  void on_connected(ReplicaId peer, Instant now);
  void on_tick(Instant now, Duration retry);
  // A retry would only add to the load of a slow link. So it waits while requests are still being sent, and for a
  // limited time while a long message from the master, which may hold the outcome, is arriving.
  void on_still_sending(Instant now) { oldest_since_ = now; }
  void on_still_receiving(Instant now) { receiving_at_ = now; }
  ReplicaId master() const { return master_; }
  // The state came from a snapshot: what happened to requests under way can no longer be told.
  void on_state_replaced(Zxid zxid, Instant now);

  // Completes the answered requests whose answer holds now. Call it when answers arrive, before anything else is
  // applied: a read that waits behind a refused write must not see what its session wrote later.
  void complete_ready(Zxid applied_zxid, Index applied_index);

  // This replica has left the cell, and applies nothing more: completes what the master says has been done.
  void complete_last();

  // End of a turn: sends what was submitted, completes what can be.
  void flush(Zxid applied_zxid, Index applied_index, Instant now);

  // Completes everything with connection_loss; used when stopping and when the cell was away for too long.
  void fail_all();
  // Does the same for the requests whose timeout is no longer than `waited`. With `spares_default`, those that have no
  // timeout of their own keep waiting: their callers submitted them although the replica does not serve.
  void fail_timed_out(Duration waited, bool spares_default);
  size_t outstanding() const { return live_; }
  uint64_t last_number() const { return first_number_ + pending_.size() - 1; }
  ForwarderFigures figures() const {
    return {.requests = pending_.size(), .outstanding = live_, .answers_waiting = refusals_.size() + syncs_.size()};
  }
  uint64_t incarnation() const { return incarnation_; }

 private:
  struct Pending {
    wire::peer::ForwardKind kind = wire::peer::ForwardKind::request;
    state::Request request;
    Completion complete;
    Duration master_timeout;
  };
  struct Answer {
    uint64_t number;
    Bytes outcome;
    Zxid committed;  // by this transaction, whose index it waits for; 0: there is none, or it may yet be lost
  };

  void refuse_too_long(Zxid applied_zxid);
  void add(wire::peer::ForwardKind kind, state::Request&& request, Completion&& done, Instant now,
           Duration master_timeout);
  Pending* find(uint64_t number);
  // REQUIRES: it is not done.
  void finish(uint64_t number, Reply reply);
  void finish_answer(const Answer& answer, Reply reply);
  void drop_front();
  // `number` has its outcome: gives up requests of its session that are earlier and have none (F4).
  void give_up_before(uint64_t number, const state::Request& request, state::Code outcome);
  // The session in whose order the request has to stay; 0: none.
  SessionId session_in_order(const state::Request& request, uint64_t number) const;
  void try_open(Epoch applied_epoch, Instant now);
  void send_from(uint64_t number, Instant now);
  bool open() const { return open_epoch_ != Epoch(); }

  const ReplicaId self_;
  uint64_t incarnation_;  // of the stream of requests: a new one begins when requests were given up
  ForwarderPorts& ports_;

  // Null: it is done, and keeps its place behind one that is not.
  std::deque<std::shared_ptr<Pending>> pending_;
  uint64_t first_number_ = 1;  // of pending_.front()
  size_t live_ = 0;            // pending and not done
  // Requests that are not done although one behind them is: of all below looked_below_ that F4 is about. They may wait
  // for long, and much else be done meanwhile.
  std::set<std::pair<SessionId, uint64_t>> overtaken_;
  uint64_t looked_below_ = 1;

  ReplicaId master_;
  Epoch master_epoch_;
  Epoch applied_epoch_;
  Epoch open_epoch_;                // 0: closed
  Epoch numbered_epoch_;            // the epoch that base_number_ belongs to
  uint64_t base_number_ = 1;        // sequence of number n in the open epoch: n - base_number_ + 1
  uint64_t next_unsent_ = 1;        // number
  Bytes bodies_;                    // of the message that is being made
  std::vector<uint64_t> too_long_;  // numbers of requests that no message holds
  uint64_t oldest_ = 1;             // first_number_ when last looked at
  Instant oldest_since_{0};         // when it became that, or was last sent
  Instant receiving_at_{INT64_MIN / 2};
  Duration least_timeout_{0};  // No pending request has less, unless it has none.
  // Waiting until what they depend on is applied. They may come in another order.
  std::multimap<Zxid, Answer> refusals_;
  std::multimap<Index, Answer> syncs_;
};

}  // namespace conclave::replica
