#include "replica/requests/proposer.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "state/keys/keyspace.h"
#include "state/keys/request.h"

namespace conclave::replica {

using wire::peer::Answers;
using wire::peer::ForwardKind;

namespace {
constexpr size_t kFactsOfferedAtOnce = 20'000;
constexpr size_t kShrunkBytesMax = 2 << 20;
constexpr Duration kDecisionTimeout = Duration::seconds(60);  // for requests that wait for a prepared transaction

template <class Evaluated>
int64_t cost_of(const state::Service& service, const Evaluated& evaluated) {
  const auto* const txn = std::get_if<state::Transaction>(&evaluated);
  const size_t changes = txn != nullptr ? service.count_changes(*txn) : 1;
  return static_cast<int64_t>(changes * 3 * cost::kUpdate / 2);
}

}  // namespace

void Proposer::begin(Epoch epoch, Bytes secret, Bytes record) {
  end();
  epoch_ = epoch;
  evaluator_ = std::make_unique<state::Evaluator>(service_, epoch, options_.evaluator);
  deadlines_.begin();
  submit(Priority::immediate, state::EpochStartRequest{std::move(secret), std::move(record)});
  catch_up();
}

void Proposer::catch_up() {
  const int64_t granted = ports_.time_left();
  Budget budget(granted);
  is_catching_up_ = !evaluator_->catch_up(budget);
  ports_.spend(granted - budget.left());
  if (is_catching_up_) ports_.continue_later();
}

void Proposer::end() {
  evaluator_.reset();
  is_catching_up_ = false;
  deadlines_.end();
  config_.clear();
  streams_.clear();
  queue_.clear();
  offers_.clear();
  confirmations_.clear();
}

void Proposer::take(ReplicaId from, const wire::peer::Forward& forward) {
  if (!active() || forward.epoch != epoch_) return;
  for (const wire::peer::Forward::Item& item : forward.items) {
    const BytesView request = state::keys_request_in(item.body);
    if (!request.empty()) service_.keyspace().prefetch(keys::first_key_of_request(request));
  }
  const auto answer_again = [this, from](Answers answers) { ports_.answer(from, std::move(answers)); };
  streams_.take(from, forward, answer_again, [this](TakenRequest&& taken) { handle(std::move(taken)); });
}

void Proposer::take_own(ForwardKind kind, const state::RequestTag& tag, std::shared_ptr<const state::Request> request) {
  CONCLAVE_ASSERT(active());
  handle({.kind = kind, .tag = tag, .shared = std::move(request)});
}

void Proposer::handle(TakenRequest&& taken) {
  // A sync only waits for what is committed. It overtakes the backlog, since reads and keep-alives depend on it.
  if (taken.kind == ForwardKind::sync) {
    return confirmations_.add({.tag = taken.tag, .item = {.number = taken.tag.number}, .sync = true});
  }
  admit(std::move(taken), Priority::client);
}

void Proposer::submit(Priority priority, state::RequestBody body, SessionId session) {
  CONCLAVE_ASSERT(active() && priority != Priority::client);
  admit({.request = {.session = session, .identities = state::super_identities(), .body = std::move(body)}}, priority);
}

void Proposer::admit(TakenRequest&& taken, Priority priority) {
  CONCLAVE_ASSERT((priority == Priority::client) == (taken.tag.number != 0));
  queue_.admit(taken);
  if (!queue_.is_next(priority) || (priority != Priority::immediate && !has_capacity())) {
    if (priority == Priority::client) deadlines_.on_waiting(taken.get());
    return queue_.push(std::move(taken));
  }
  evaluate(std::move(taken));
  // A decision makes the requests ready that have waited for it.
  if (priority == Priority::client && queue_.any_ready()) drain_backlog();
}

bool Proposer::has_capacity() const {
  const bool has_room = !offers_.refused() && !is_epoch_ending() &&
                        offers_.in_flight() < options_.transactions_in_flight_max &&
                        offers_.bytes_in_flight() < options_.transaction_bytes_in_flight_max;
  return !queue_.has_unfinished() && !is_catching_up_ && has_room && ports_.time_left() > 0;
}

void Proposer::drain_backlog() {
  if (!active()) return;
  if (is_catching_up_) catch_up();
  while (queue_.has_unfinished() && ports_.time_left() > 0) evaluate(queue_.resume(), /*continues=*/true);
  while (queue_.any_ready() && has_capacity()) evaluate(queue_.pop());
}

void Proposer::evaluate(TakenRequest&& taken, bool continues) {
  if (taken.unread != nullptr && !decode_slice(taken)) return;
  std::function<void()> evaluated = std::exchange(taken.evaluated, nullptr);
  if (!evaluate_slice(taken, continues)) {
    CONCLAVE_PROBE("replica.evaluated-in-slices");
    taken.evaluated = std::move(evaluated);
    queue_.suspend(std::move(taken));
    return ports_.continue_later();
  }
  if (evaluated) evaluated();
}

bool Proposer::decode_slice(TakenRequest& taken) {
  const int64_t granted = std::max<int64_t>(ports_.time_left(), 1);
  Budget budget(granted);
  const auto is_decoded = taken.unread->read_into(std::get<state::MultiRequest>(taken.request.body), budget);
  ports_.spend(granted - budget.left());
  if (!is_decoded) {
    log::warning("replica", "refused a malformed request forwarded by a peer",
                 {{"reason", is_decoded.error().message}});
    refuse(taken, state::Code::bad_arguments);
    return false;
  }
  if (*is_decoded) {
    taken.unread.reset();
    return true;
  }
  queue_.push(std::move(taken));  // It is not unfinished: a held request that is released meanwhile goes first (M5).
  ports_.continue_later();
  return false;
}

bool Proposer::evaluate_slice(TakenRequest& taken, bool continues) {
  CONCLAVE_ASSERT(active() && taken.arrival != 0 && taken.unread == nullptr);
  if (queue_.keep_behind(taken)) return true;
  const state::Request& request = taken.get();
  const int64_t granted = std::max<int64_t>(ports_.time_left(), 1);
  Budget budget(granted);
  const bool is_multi = std::holds_alternative<state::MultiRequest>(request.body) ||
                        std::holds_alternative<state::PrepareRequest>(request.body) ||
                        std::holds_alternative<state::DecideRequest>(request.body);
  std::optional<state::Request> with_members;  // the transaction points into it
  Bytes encoded;
  auto evaluated = std::holds_alternative<state::ReconfigRequest>(request.body)
                       ? evaluate_reconfig(taken, &with_members)
                       : evaluator_->evaluate(request, {.time_ms = clock_.wall_ms(),
                                                        .origin = taken.tag,
                                                        .admission = this,
                                                        .lease_clock = &deadlines_.key_leases(),
                                                        .budget = &budget,
                                                        .continues = continues,
                                                        .encoded = &encoded});
  ports_.spend(granted - budget.left() + (is_multi ? int64_t{cost::kStep} : cost_of(service_, evaluated)));
  if (const auto* const held = std::get_if<state::NotAdmitted>(&evaluated)) {
    if (!held->is_unfinished) hold(std::move(taken), *held);
    return !held->is_unfinished;
  }
  note_return(request, evaluated);
  if (auto* const txn = std::get_if<state::Transaction>(&evaluated)) {
    offer(taken, *txn, std::move(encoded));
    if (continues) service_.discarded().take(txn->facts);
  } else {
    refuse(taken, std::get<state::Refusal>(evaluated));
  }
  auto* const multi = std::get_if<state::MultiRequest>(&taken.request.body);
  if (continues && multi != nullptr) service_.discarded().take(multi->ops);
  return true;
}

void Proposer::hold(TakenRequest&& taken, const state::NotAdmitted& why) {
  CONCLAVE_PROBE("replica.change-held");
  deadlines_.on_request(taken.get());
  const bool is_late = taken.waits_since != Instant() && clock_.now() - taken.waits_since >= kDecisionTimeout;
  if (is_late && !why.until_gone.empty()) return refuse_late(taken);
  queue_.hold(std::move(taken), why.until_gone);
}

void Proposer::offer(TakenRequest& taken, const state::Transaction& txn, Bytes encoded) {
  CONCLAVE_ASSERT(txn.zxid == last_proposed());
  deadlines_.on_transaction(taken.get());
  const size_t per_entry_max = service_.data_format() >= DataFormat::v3 ? options_.transactions_per_entry_max : 1;
  if (encoded.empty()) {
    ports_.spend(static_cast<int64_t>(offers_.add(txn, per_entry_max)));  // about a nanosecond for each byte
  } else {
    if (encoded.size() < kShrunkBytesMax) encoded.shrink_to_fit();  // Only the size of an entry is accounted for.
    offers_.add_encoded(std::move(encoded));
  }
  if (txn.facts.size() > kFactsOfferedAtOnce) offers_.set_paused(true);
  if (std::holds_alternative<state::CloseSessionRequest>(taken.get().body) && txn.multi) {
    CONCLAVE_PROBE("replica.session-ends-in-parts");
    queue_.hold_session({.tag = taken.tag, .request = taken.get(), .arrival = taken.arrival}, txn.zxid);
  }
  queue_.on_proposed(txn);
}

// Those who asked are told before the client is let in, or with what takes its session elsewhere.
void Proposer::note_return(const state::Request& request, const Evaluated& evaluated) {
  const auto* const refusal = std::get_if<state::Refusal>(&evaluated);
  const SessionId session = back_in(request, refusal == nullptr ? state::Code::ok : refusal->outcome.code);
  if (session == SessionId() || CONCLAVE_PLANT(left_behind_and_done)) return;
  for (const TakenRequest& left : queue_.leave_behind(session)) {
    CONCLAVE_PROBE("replica.left-behind");
    refuse(left, state::Code::connection_loss);
  }
}

void Proposer::refuse(const TakenRequest& taken, const state::Refusal& refusal) {
  if (taken.tag.number == 0) return;
  if (refusal.outcome.code != state::Code::session_moved) deadlines_.on_request(taken.get());
  Confirmations::Answer refused{.tag = taken.tag, .item = {.number = taken.tag.number, .after_zxid = refusal.after}};
  encode(refusal.outcome, &refused.item.outcome);
  ports_.spend(static_cast<int64_t>(refused.item.outcome.size()));  // The answer to a read can be long.
  if (CONCLAVE_PLANT(refusal_not_confirmed)) return answer(std::move(refused));
  confirmations_.add(std::move(refused));
}

void Proposer::refuse(const TakenRequest& taken, state::Code code) {
  refuse(taken, {.outcome = {.code = code, .ops = {}}, .after = last_proposed()});
}

// The decision may never come, and a forwarder keeps all later requests until this one has an outcome.
void Proposer::refuse_late(const TakenRequest& taken) {
  CONCLAVE_PROBE("replica.decision-not-waited-for");
  refuse(taken, state::Code::request_timeout);
}

Proposer::Evaluated Proposer::evaluate_reconfig(const TakenRequest& taken,
                                                std::optional<state::Request>* with_members) {
  class WhenDone final : public state::Admission {
   public:
    WhenDone(Proposer& proposer, const state::ReconfigRequest& wanted, const state::RequestTag& origin)
        : proposer_(proposer), wanted_(wanted), tag_(origin) {}
    bool admits(const state::Transaction& txn) override {
      verdict = proposer_.ports_.reconfigured(wanted_, tag_, proposer_.queue_.next_ticket());
      return verdict.value_or(false) && proposer_.admits(txn);
    }
    std::expected<bool, state::Code> verdict = false;

   private:
    Proposer& proposer_;
    const state::ReconfigRequest& wanted_;
    const state::RequestTag& tag_;
  };
  const state::Request& request = taken.get();
  const state::RequestTag& tag = taken.tag;
  WhenDone admission(*this, std::get<state::ReconfigRequest>(request.body), tag);
  const state::Request& filled = with_members->emplace(request);
  std::string& config = std::get<state::ReconfigRequest>((*with_members)->body).config;
  config = config_.text_after(last_proposed());
  auto evaluated = evaluator_->evaluate(filled, {.time_ms = clock_.wall_ms(), .origin = tag, .admission = &admission});
  if (admission.verdict) {
    if (std::holds_alternative<state::Transaction>(evaluated)) config_.on_proposed(config);
    return evaluated;
  }
  const state::Code code = admission.verdict.error();
  return state::Refusal{{code, {{.kind = state::OpKind::set_data, .code = code}}}, evaluator_->last_proposed()};
}

void Proposer::release(uint64_t ticket, std::function<void()> evaluated) {
  if (!queue_.release(ticket, evaluated)) return evaluated();
  drain_backlog();
}

void Proposer::answer(Confirmations::Answer answer) {
  const state::RequestTag& tag = answer.tag;
  if (tag.replica != options_.consensus.self && !streams_.answered(tag, answer.item)) return;
  ports_.answer(tag.replica, {.epoch = epoch_, .incarnation = tag.incarnation, .items = {std::move(answer.item)}});
}

void Proposer::on_applied(const state::Applied& applied, size_t payload_bytes) {
  if (!active() || applied.skipped || applied.zxid.epoch() != epoch_) return;
  evaluator_->on_applied(applied.zxid);
  for (const state::LockClaim& lost : applied.lost_locks) deadlines_.on_lock_lost(lost);
  offers_.applied(payload_bytes);
  if (applied.origin.number != 0) streams_.applied(applied.origin);
  queue_.on_applied(applied.zxid, [this](TakenRequest&& close) { evaluate(std::move(close)); });
  if (queue_.any_ready()) drain_backlog();
}

void Proposer::flush() {
  if (!active()) return;
  if (const auto token = confirmations_.begin_barrier()) ports_.ask_read_barrier(*token);
  if (offers_.is_paused()) return;
  offers_.gather();
  while (offers_.any_to_offer() && confirmations_.refusals() == 0) {
    // As much as an idle engine takes at once.
    offers_.offer(options_.consensus.slots_in_flight_max, [this](std::vector<Blob> facts) {
      const bool taken = ports_.propose(std::move(facts));
      if (!taken) CONCLAVE_PROBE("replica.batch-refused");
      return taken;
    });
  }
}

void Proposer::offer_again() {
  if (!active() || !offers_.refused()) return;
  offers_.try_again();
  drain_backlog();
}

void Proposer::on_read_granted(uint64_t token, Index index) {
  for (Confirmations::Answer& confirmed : confirmations_.granted(token, index)) answer(std::move(confirmed));
}

void Proposer::on_tick() {
  if (!active()) return;
  offers_.set_paused(false);
  offers_.try_again();
  if (is_epoch_ending()) {
    // What is under way would be lost with the epoch, and an expired session have its whole timeout once more.
    if (offers_.in_flight() > 0) return flush();
    CONCLAVE_PROBE("replica.epoch-used-up");
    log::info("replica", "the zxids of this epoch are nearly exhausted; starting the next epoch",
              {{"epoch", to_string(epoch_)}});
    return ports_.take_next_ballot();
  }
  // Requests behind these that have waited as long for the same decision are refused in hold().
  while (const auto overdue = queue_.pop_overdue(clock_.now() - kDecisionTimeout)) refuse_late(*overdue);
  const int64_t granted = std::max<int64_t>(ports_.time_left() / 3, 1);
  Budget budget(granted);
  evaluator_->tidy(budget);
  ports_.spend(granted - budget.left());
  drain_backlog();
  flush();
}

ProposerFigures Proposer::figures() const {
  return {.in_flight = offers_.in_flight(),
          .backlog = queue_.backlog(),
          .sessions = deadlines_.sessions(),
          .unconfirmed = confirmations_.size(),
          .unanswered = streams_.unanswered(),
          .held = queue_.held(),
          .answers_kept = streams_.answers_kept()};
}

}  // namespace conclave::replica
