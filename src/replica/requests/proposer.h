// The master's part of a replica. It takes the next request from its queue, evaluates it against the speculative view,
// and offers the resulting fact to the engine, or answers the request if it needs no fact. It serves one mastership at
// a time, from begin() to end(). Loop thread only.
//
// Its parts have these invariants: Streams M1, Offers M2, Confirmations M4, Holds M5 to M7, RequestQueue M8.
//
//   M3  The first fact of a mastership is the EpochStart of its epoch.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <variant>

#include "env/clock.h"
#include "replica/leases/deadlines.h"
#include "replica/options.h"
#include "replica/queue/request_queue.h"
#include "replica/requests/config_node.h"
#include "replica/requests/confirmations.h"
#include "replica/requests/master_ports.h"
#include "replica/requests/offers.h"
#include "replica/requests/streams.h"
#include "state/service/evaluate/evaluator.h"

namespace conclave::replica {

struct ProposerFigures {
  size_t in_flight = 0;  // transactions evaluated and not yet applied
  size_t backlog = 0;    // requests taken that wait for room in flight
  size_t sessions = 0;
  size_t unconfirmed = 0;   // answers that wait for a barrier
  size_t unanswered = 0;    // requests of other replicas, taken and without an outcome
  size_t held = 0;          // by the gate, and behind what it holds; and of sessions that are ending
  size_t answers_kept = 0;  // for other replicas, until these say that they have them
};

class Proposer final : private state::Admission {
 public:
  Proposer(const env::Clock& clock, const Options& options, const state::Service& service, Deadlines& deadlines,
           ConfigNode& config, MasterPorts& ports)
      : clock_(clock), options_(options), service_(service), deadlines_(deadlines), config_(config), ports_(ports) {}

  // A mastership begins on top of everything applied; `secret` becomes the cell's if it has none, and `record` its
  // record if that is not empty. REQUIRES: every earlier choice is applied (E4).
  void begin(Epoch epoch, Bytes secret, Bytes record = {});
  void end();
  bool active() const { return evaluator_ != nullptr; }
  // Requests wait while a new master reads the transactions that earlier ones have prepared.
  bool is_catching_up() const { return is_catching_up_; }
  // The epoch of this mastership, or of the last one.
  Epoch epoch() const { return epoch_; }

  // REQUIRES of these three: active().
  bool is_epoch_ending() const { return evaluator_->epoch_nearly_exhausted(); }
  Zxid last_proposed() const { return evaluator_->last_proposed(); }
  // Whether the evaluation of another request can begin in this turn.
  bool has_capacity() const;

  // Requests of another replica. Ignored when they are not for this mastership.
  void take(ReplicaId from, const wire::peer::Forward& forward);
  // A request of our own clients, already decoded. REQUIRES: active().
  void take_own(wire::peer::ForwardKind kind, const state::RequestTag& tag,
                std::shared_ptr<const state::Request> request);
  // A request of the master itself. REQUIRES: active().
  void submit(Priority priority, state::RequestBody body, SessionId session = SessionId());
  const RequestQueue& queue() const { return queue_; }

  // As state::Evaluator::renew_settled_lease. REQUIRES: active().
  int64_t renew_settled_lease(int64_t lease) { return evaluator_->renew_settled_lease(lease, deadlines_.key_leases()); }

  // Evaluates what was held under this ticket, and what came behind it. `evaluated`: as in ReplicaPort::release().
  void release(uint64_t ticket, std::function<void()> evaluated = [] {});

  // Evaluates what waits, as far as there is room in flight and time in this turn.
  void drain_backlog();

  void on_applied(const state::Applied& applied, size_t payload_bytes);
  // What the engine refused it may take now: a change of members is over.
  void offer_again();
  void on_read_granted(uint64_t token, Index index);
  void on_read_refused(uint64_t token) { confirmations_.refused(token); }

  // Whether what was evaluated should wait for what is under way. REQUIRES: the caller sees to it that this ends.
  bool gathers() const { return offers_.gathers() && !confirmations_.any_gathered(); }
  // Proposes what was evaluated, in one batch, and asks for the barrier of what needs no fact.
  void flush();
  // Offers a refused batch again, and refuses requests that have timed out. Call it every few tens of milliseconds.
  void on_tick();

  size_t bytes_in_flight() const { return offers_.bytes_in_flight(); }
  ProposerFigures figures() const;

 private:
  using Evaluated = std::variant<state::Transaction, state::Refusal, state::NotAdmitted>;

  void catch_up();
  void handle(TakenRequest&& taken);
  // Evaluates a new request if it is next and there is capacity, and queues it otherwise.
  void admit(TakenRequest&& taken, Priority priority);
  // `continues`: as in state::EvaluateContext.
  void evaluate(TakenRequest&& taken, bool continues = false);
  // Returns true when the operations of a forwarded multi are decoded. Otherwise it has taken the request.
  bool decode_slice(TakenRequest& taken);
  // Returns false if the request is unfinished. Otherwise it may have taken the request.
  bool evaluate_slice(TakenRequest& taken, bool continues);
  // The request is evaluated as the writing of the node that shows the members: who may write it may change them.
  // `*with_members`: the request as it is evaluated.
  Evaluated evaluate_reconfig(const TakenRequest& taken, std::optional<state::Request>* with_members);
  bool admits(const state::Transaction& txn) override { return ports_.admit(txn, queue_.next_ticket()); }
  void hold(TakenRequest&& taken, const state::NotAdmitted& why);
  void offer(TakenRequest& taken, const state::Transaction& txn, Bytes encoded);
  void refuse(const TakenRequest& taken, const state::Refusal& refusal);
  void refuse(const TakenRequest& taken, state::Code code);
  void refuse_late(const TakenRequest& taken);
  // A request was evaluated: if it was the return of a client, that is granted from here on (M7).
  void note_return(const state::Request& request, const Evaluated& evaluated);
  void answer(Confirmations::Answer answer);

  const env::Clock& clock_;
  const Options& options_;
  const state::Service& service_;
  Deadlines& deadlines_;
  ConfigNode& config_;
  MasterPorts& ports_;

  Epoch epoch_;
  std::unique_ptr<state::Evaluator> evaluator_;
  bool is_catching_up_ = false;
  Streams streams_;
  RequestQueue queue_{clock_};
  Offers offers_;
  Confirmations confirmations_;
};

}  // namespace conclave::replica
