// The master's part of a replica: takes requests in order from every replica, evaluates them against the speculative
// view, proposes the facts, and answers requests that need none. One mastership at a time: begin .. end. Loop thread
// only.
//
// Its parts have these invariants: Streams M1, Offers M2, Confirmations M4, Holds M5 to M7.
//
//   M3  The first fact of a mastership is the EpochStart of its epoch.
#pragma once

#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "env/clock.h"
#include "replica/leases/deadlines.h"
#include "replica/options.h"
#include "replica/requests/confirmations.h"
#include "replica/requests/holds.h"
#include "replica/requests/offers.h"
#include "replica/requests/streams.h"
#include "state/service/evaluate/evaluator.h"

namespace conclave::replica {

// What the proposer asks of the rest of the replica.
class ProposerPorts {
 public:
  virtual ~ProposerPorts() = default;
  // False: the engine did not take them.
  virtual bool propose(std::vector<Blob> facts) = 0;
  virtual void ask_read_barrier(uint64_t token) = 0;
  // The zxids of this epoch are nearly used up: end this mastership and begin the next one at once.
  virtual void take_next_ballot() = 0;
  // Checkpoints of leases are enabled, and the cell is finalized.
  virtual bool may_checkpoint_leases() const = 0;
  // To the origin's forwarder, which may be our own.
  virtual void answer(ReplicaId origin, wire::peer::Answers answers) = 0;
  // Does the cell have the members that `request` wants? False: it waits until Proposer::release(ticket). Or why not.
  virtual std::expected<bool, state::Code> reconfigured(const state::ReconfigRequest& request,
                                                        const state::RequestTag& tag, uint64_t ticket) = 0;
  // What /zookeeper/config is to say of the members in force instead of `shown`, in transaction `at`; empty: nothing.
  virtual std::string member_config(std::string_view shown, Zxid at) const = 0;
  // May this be proposed now? False: hold it until Proposer::release(ticket).
  virtual bool admit(const state::Transaction& txn, uint64_t ticket) = 0;
  // How much evaluating this turn still allows, in nanoseconds. If that is nothing, Proposer::drain_backlog() is due.
  virtual int64_t time_left() { return INT64_MAX; }
  virtual void spend(int64_t /*nanoseconds*/) {}
  // A request is unfinished, so Proposer::drain_backlog() is due even if there is time left.
  virtual void continue_later() {}
};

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
           ProposerPorts& ports)
      : clock_(clock), options_(options), service_(service), deadlines_(deadlines), ports_(ports) {}

  // A mastership begins on top of everything applied; `secret` becomes the cell's if it has none, and `record` its
  // record if that is not empty. REQUIRES: every earlier choice is applied (E4).
  void begin(Epoch epoch, Bytes secret, Bytes record = {});
  void end();
  bool active() const { return evaluator_ != nullptr; }
  // Requests wait while a new master reads the transactions that earlier ones have prepared.
  bool is_catching_up() const { return is_catching_up_; }
  Epoch epoch() const { return epoch_; }

  // Requests of another replica. Ignored when they are not for this mastership.
  void take(ReplicaId from, const wire::peer::Forward& forward);
  // A request of our own clients, already decoded. REQUIRES: active().
  void take_own(wire::peer::ForwardKind kind, const state::RequestTag& tag,
                std::shared_ptr<const state::Request> request);

  // Writes /zookeeper/config if it does not say what it should. REQUIRES: active().
  void publish_members();

  // Proposes a change of the cell record that no client has requested. REQUIRES: active().
  void change_cell(state::CellRequest request) { own_request_first(std::move(request), SessionId()); }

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
  // Makes facts of what is due, offers a refused batch again. Call it every few tens of milliseconds.
  void on_tick();

  size_t bytes_in_flight() const { return offers_.bytes_in_flight(); }
  ProposerFigures figures() const;

 private:
  using Evaluated = std::variant<state::Transaction, state::Refusal, state::NotAdmitted>;

  void catch_up();
  void handle(TakenRequest&& taken);
  void evaluate(TakenRequest&& taken, bool continues = false);
  void decode_slice(TakenRequest&& taken);
  // Returns false if the request is unfinished. `since`: as in TakenRequest.
  bool evaluate_slice(const state::Request& request, const state::RequestTag& tag, Instant since, bool continues);
  void hold(const state::Request& request, const state::RequestTag& tag, Instant since, const state::NotAdmitted& why);
  void offer(const state::Request& request, const state::RequestTag& tag, const state::Transaction& txn, Bytes encoded);
  void refuse(const state::Request& request, const state::RequestTag& tag, const state::Refusal& refusal);
  // A request was evaluated: if it was the return of a client, that is granted from here on (M7).
  void note_return(const state::Request& request, const Evaluated& evaluated);
  // The request is evaluated as the writing of the node that shows the members: who may write it may change them.
  // `*with_members`: the request as it is evaluated.
  Evaluated evaluate_reconfig(const state::Request& request, const state::RequestTag& tag,
                              std::optional<state::Request>* with_members);
  // More of the session whose part `zxid` closed, if it is one.
  void go_on_ending(Zxid zxid);
  bool admits(const state::Transaction& txn) override { return ports_.admit(txn, holds_.next_ticket()); }
  void answer(Confirmations::Answer answer);
  void handle_first(std::deque<TakenRequest> earlier);
  bool has_room() const;
  bool is_occupied() const { return unfinished_ || is_catching_up_; }
  bool has_capacity() const { return !is_occupied() && has_room() && ports_.time_left() > 0; }
  void close_ending_sessions();
  void refuse_late(const state::Request& request, const state::RequestTag& tag);
  void refuse_who_waited_long();
  void end_key_leases();
  void expire(SessionId session);
  void own_request_first(state::RequestBody body, SessionId session);
  void own_request(state::RequestBody body, SessionId session);
  std::string members_to_show() const;

  const env::Clock& clock_;
  const Options& options_;
  const state::Service& service_;
  Deadlines& deadlines_;
  ProposerPorts& ports_;

  Epoch epoch_;
  std::unique_ptr<state::Evaluator> evaluator_;
  Streams streams_;
  std::deque<TakenRequest> backlog_;        // waiting for room in flight
  std::optional<TakenRequest> unfinished_;  // its evaluation continues, and the backlog waits for it
  bool is_catching_up_ = false;
  bool offers_wait_for_tick_ = false;
  Holds holds_{clock_};
  Offers offers_;
  Confirmations confirmations_;
  std::string published_;  // of the configuration, by this mastership
};

}  // namespace conclave::replica
