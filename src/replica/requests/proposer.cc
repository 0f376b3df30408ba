#include "replica/requests/proposer.h"

#include <algorithm>
#include <iterator>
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
constexpr Duration kDecisionPatience = Duration::seconds(60);  // of who waits for one about promised changes

// A keep-alive that has come in time counts, although it has to wait for its answer.
void renew_early(const state::Request& request, keys::LeaseClock& clock) {
  constexpr size_t kRenewalBytesMax = 300;
  const auto* const asked = std::get_if<state::KeysRequest>(&request.body);
  if (asked == nullptr || asked->encoded.size() > kRenewalBytesMax) return;
  const auto decoded = keys::decode_request(asked->encoded);
  if (const auto* const renewal = decoded ? std::get_if<keys::RenewRequest>(&decoded->body) : nullptr)
    clock.renew(renewal->lease);
}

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
  own_request(state::EpochStartRequest{std::move(secret), std::move(record)}, SessionId());
  catch_up();
  close_ending_sessions();
}

void Proposer::catch_up() {
  const int64_t granted = ports_.time_left();
  Budget budget(granted);
  is_catching_up_ = !evaluator_->catch_up(budget);
  ports_.spend(granted - budget.left());
  if (is_catching_up_) ports_.continue_later();
}

void Proposer::close_ending_sessions() {
  for (const SessionId session : deadlines_.take_ending()) {
    CONCLAVE_PROBE("replica.ending-goes-on");
    own_request_first(state::CloseSessionRequest{.expired = true}, session);
  }
}

void Proposer::end() {
  evaluator_.reset();
  deadlines_.end();
  streams_.clear();
  backlog_.clear();
  unfinished_.reset();
  is_catching_up_ = false;
  holds_.clear();
  offers_.clear();
  offers_wait_for_tick_ = false;
  confirmations_.clear();
  published_.clear();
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
  if (backlog_.empty() && has_capacity()) return evaluate(std::move(taken));
  renew_early(taken.get(), deadlines_.key_leases());
  backlog_.push_back(std::move(taken));
}

void Proposer::decode_slice(TakenRequest&& taken) {
  const int64_t granted = std::max<int64_t>(ports_.time_left(), 1);
  Budget budget(granted);
  const auto is_decoded = taken.unread->read_into(std::get<state::MultiRequest>(taken.request.body), budget);
  ports_.spend(granted - budget.left());
  if (!is_decoded) {
    log::warning("replica", "refused a malformed request forwarded by a peer",
                 {{"reason", is_decoded.error().message}});
    return refuse(taken.request, taken.tag,
                  {.outcome = {.code = state::Code::bad_arguments, .ops = {}}, .after = evaluator_->last_proposed()});
  }
  if (*is_decoded) return taken.unread.reset(), evaluate(std::move(taken));
  backlog_.push_front(std::move(taken));  // Held requests that are released meanwhile must still go before it (M5).
  ports_.continue_later();
}

void Proposer::evaluate(TakenRequest&& taken, bool continues) {
  if (taken.unread != nullptr) return decode_slice(std::move(taken));
  if (!evaluate_slice(taken.get(), taken.tag, taken.waits_since, continues)) {
    CONCLAVE_PROBE("replica.evaluated-in-slices");
    unfinished_ = std::move(taken);  // The evaluator points to its operations, which a move leaves in place.
    return ports_.continue_later();
  }
  auto* const multi = std::get_if<state::MultiRequest>(&taken.request.body);
  if (continues && multi != nullptr) service_.discarded().take(multi->ops);
  if (taken.evaluated) taken.evaluated();
}

bool Proposer::evaluate_slice(const state::Request& request, const state::RequestTag& tag, Instant since,
                              bool continues) {
  if (holds_.keep_behind(request, tag, since)) return true;
  const int64_t granted = std::max<int64_t>(ports_.time_left(), 1);
  Budget budget(granted);
  const bool is_multi = std::holds_alternative<state::MultiRequest>(request.body) ||
                        std::holds_alternative<state::PrepareRequest>(request.body) ||
                        std::holds_alternative<state::DecideRequest>(request.body);
  std::optional<state::Request> with_members;  // the transaction points into it
  Bytes encoded;
  auto evaluated = std::holds_alternative<state::ReconfigRequest>(request.body)
                       ? evaluate_reconfig(request, tag, &with_members)
                       : evaluator_->evaluate(request, {.time_ms = clock_.wall_ms(),
                                                        .origin = tag,
                                                        .admission = this,
                                                        .lease_clock = &deadlines_.key_leases(),
                                                        .budget = &budget,
                                                        .continues = continues,
                                                        .encoded = &encoded});
  ports_.spend(granted - budget.left() + (is_multi ? int64_t{cost::kStep} : cost_of(service_, evaluated)));
  if (const auto* const held = std::get_if<state::NotAdmitted>(&evaluated)) {
    if (!held->is_unfinished) hold(request, tag, since, *held);
    return !held->is_unfinished;
  }
  note_return(request, evaluated);
  if (auto* const txn = std::get_if<state::Transaction>(&evaluated)) {
    offer(request, tag, *txn, std::move(encoded));
    if (continues) service_.discarded().take(txn->facts);
  } else {
    refuse(request, tag, std::get<state::Refusal>(evaluated));
  }
  return true;
}

void Proposer::hold(const state::Request& request, const state::RequestTag& tag, Instant since,
                    const state::NotAdmitted& why) {
  CONCLAVE_PROBE("replica.change-held");
  deadlines_.on_request(request);
  if (why.until_gone.empty()) return holds_.hold(request, tag, since);
  if (since != Instant() && clock_.now() - since >= kDecisionPatience) return refuse_late(request, tag);
  holds_.hold_until_gone(request, tag, since, why.until_gone);
}

void Proposer::offer(const state::Request& request, const state::RequestTag& tag, const state::Transaction& txn,
                     Bytes encoded) {
  deadlines_.on_transaction(request);
  if (std::holds_alternative<state::CloseSessionRequest>(request.body) && txn.multi) {
    CONCLAVE_PROBE("replica.session-ends-in-parts");
    holds_.session_ends(request, tag, txn.zxid);
  }
  const size_t per_entry_max = service_.data_format() >= DataFormat::v3 ? options_.transactions_per_entry_max : 1;
  if (encoded.empty()) {
    ports_.spend(static_cast<int64_t>(offers_.add(txn, per_entry_max)));  // about a nanosecond for each byte
  } else {
    if (encoded.size() < kShrunkBytesMax) encoded.shrink_to_fit();  // Only the size of an entry is accounted for.
    offers_.add_encoded(std::move(encoded));
  }
  // Writing and sending so much needs a turn of its own.
  if (txn.facts.size() > kFactsOfferedAtOnce) offers_wait_for_tick_ = true;
  if (!holds_.any_until_gone()) return;
  // They go before the backlog, where somebody else may ask to be promised what they wait for.
  std::deque<TakenRequest> waited = holds_.deleted_by(txn);
  for (; !waited.empty() && !unfinished_; waited.pop_front()) evaluate(std::move(waited.front()));
  handle_first(std::move(waited));
}

// Those who asked are told before the client is let in, or with what takes its session elsewhere.
void Proposer::note_return(const state::Request& request, const Evaluated& evaluated) {
  const auto* const refusal = std::get_if<state::Refusal>(&evaluated);
  const SessionId session = back_in(request, refusal == nullptr ? state::Code::ok : refusal->outcome.code);
  if (session == SessionId() || CONCLAVE_PLANT(left_behind_and_done)) return;
  for (const TakenRequest& left : holds_.leave_behind(session)) {
    CONCLAVE_PROBE("replica.left-behind");
    refuse(left.request, left.tag,
           {.outcome = {.code = state::Code::connection_loss, .ops = {}}, .after = evaluator_->last_proposed()});
  }
}

void Proposer::refuse(const state::Request& request, const state::RequestTag& tag, const state::Refusal& refusal) {
  if (tag.number == 0) return;
  if (refusal.outcome.code != state::Code::session_moved) deadlines_.on_request(request);
  Confirmations::Answer refused{.tag = tag, .item = {.number = tag.number, .after_zxid = refusal.after}};
  encode(refusal.outcome, &refused.item.outcome);
  if (CONCLAVE_PLANT(refusal_not_confirmed)) return answer(std::move(refused));
  confirmations_.add(std::move(refused));
}

Proposer::Evaluated Proposer::evaluate_reconfig(const state::Request& request, const state::RequestTag& tag,
                                                std::optional<state::Request>* with_members) {
  class WhenDone final : public state::Admission {
   public:
    WhenDone(Proposer& proposer, const state::ReconfigRequest& wanted, const state::RequestTag& origin)
        : proposer_(proposer), wanted_(wanted), tag_(origin) {}
    bool admits(const state::Transaction& txn) override {
      verdict = proposer_.ports_.reconfigured(wanted_, tag_, proposer_.holds_.next_ticket());
      return verdict.value_or(false) && proposer_.admits(txn);
    }
    std::expected<bool, state::Code> verdict = false;

   private:
    Proposer& proposer_;
    const state::ReconfigRequest& wanted_;
    const state::RequestTag& tag_;
  };
  WhenDone admission(*this, std::get<state::ReconfigRequest>(request.body), tag);
  const state::Request& filled = with_members->emplace(request);
  std::string& config = std::get<state::ReconfigRequest>((*with_members)->body).config;
  config = members_to_show();
  auto evaluated = evaluator_->evaluate(filled, {.time_ms = clock_.wall_ms(), .origin = tag, .admission = &admission});
  if (admission.verdict) {
    if (std::holds_alternative<state::Transaction>(evaluated)) published_ = config;
    return evaluated;
  }
  const state::Code code = admission.verdict.error();
  return state::Refusal{{code, {{.kind = state::OpKind::set_data, .code = code}}}, evaluator_->last_proposed()};
}

void Proposer::release(uint64_t ticket, std::function<void()> evaluated) {
  std::deque<TakenRequest> released = holds_.release(ticket);
  if (released.empty()) return evaluated();
  released.front().evaluated = std::move(evaluated);
  handle_first(std::move(released));
  drain_backlog();
}

// They came before anything in the backlog, where more of their line may be.
void Proposer::handle_first(std::deque<TakenRequest> earlier) {
  backlog_.insert(backlog_.begin(), std::make_move_iterator(earlier.begin()), std::make_move_iterator(earlier.end()));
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
  go_on_ending(applied.zxid);
  if (!backlog_.empty()) drain_backlog();
}

void Proposer::go_on_ending(Zxid zxid) {
  auto ending = holds_.part_applied(zxid);
  if (!ending) return;
  evaluate({.tag = ending->close.tag, .request = ending->close.request});
  if (!holds_.wait_on(ending->close.request.session, ending->behind)) handle_first(std::move(ending->behind));
}

void Proposer::drain_backlog() {
  if (!active()) return;
  if (is_catching_up_) catch_up();
  while (unfinished_ && ports_.time_left() > 0) evaluate(*std::exchange(unfinished_, std::nullopt), /*continues=*/true);
  while (!backlog_.empty() && has_capacity()) {
    TakenRequest first = std::move(backlog_.front());
    backlog_.pop_front();
    evaluate(std::move(first));
  }
}

bool Proposer::has_room() const {
  return !offers_.refused() && !evaluator_->epoch_nearly_exhausted() &&
         offers_.in_flight() < options_.transactions_in_flight_max &&
         offers_.bytes_in_flight() < options_.transaction_bytes_in_flight_max;
}

void Proposer::flush() {
  if (!active()) return;
  if (const auto token = confirmations_.begin_barrier()) ports_.ask_read_barrier(*token);
  if (offers_wait_for_tick_) return;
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
  offers_wait_for_tick_ = false;
  std::optional<state::KeysRequest> compaction = deadlines_.look_at_history();
  if (!active()) return;
  offers_.try_again();
  if (evaluator_->epoch_nearly_exhausted()) {
    // What is under way would be lost with the epoch, and an expired session have its whole timeout once more.
    if (offers_.in_flight() > 0) return flush();
    CONCLAVE_PROBE("replica.epoch-used-up");
    log::info("replica", "the zxids of this epoch are nearly exhausted; starting the next epoch",
              {{"epoch", to_string(epoch_)}});
    return ports_.take_next_ballot();
  }
  close_ending_sessions();
  if (!is_catching_up_) {  // Until then, clients cannot resume their sessions.
    for (const SessionId session : deadlines_.expired_sessions()) expire(session);
  }
  for (state::LockClaim& lost : deadlines_.past_lock_delays()) {
    log::info("replica", "the lock-delay has ended: the lock of an expired session is being released",
              {{"path", lost.path}, {"session", to_string(lost.holder.session)}});
    own_request(state::EndLockDelayRequest{std::move(lost.path), lost.holder.session, lost.holder.handle}, SessionId());
  }
  end_key_leases();
  if (has_capacity() && ports_.may_checkpoint_leases()) {
    if (auto checkpoints = deadlines_.lease_checkpoints()) own_request(*std::move(checkpoints), SessionId());
  }
  if (compaction) own_request(*std::move(compaction), SessionId());
  refuse_who_waited_long();
  const int64_t granted = std::max<int64_t>(ports_.time_left() / 3, 1);
  Budget budget(granted);
  for (std::string& path : deadlines_.nodes_to_reap(budget))
    own_request(state::ReapRequest{std::move(path)}, SessionId());
  evaluator_->tidy(budget);
  ports_.spend(granted - budget.left());
  drain_backlog();
  flush();
}

// Nobody may ever decide, and whoever forwarded a request keeps all that came behind it until it has an outcome.
void Proposer::refuse_late(const state::Request& request, const state::RequestTag& tag) {
  CONCLAVE_PROBE("replica.decision-not-waited-for");
  refuse(request, tag,
         {.outcome = {.code = state::Code::request_timeout, .ops = {}}, .after = evaluator_->last_proposed()});
}

// Those behind them that have waited as long and need the same are refused when it is their turn, at once.
void Proposer::refuse_who_waited_long() {
  const Instant then = clock_.now() - kDecisionPatience;
  while (holds_.any_until_gone()) {
    std::deque<TakenRequest> waited = holds_.waited_since(then);
    if (waited.empty()) return;
    refuse_late(waited.front().request, waited.front().tag);
    waited.pop_front();
    handle_first(std::move(waited));
  }
}

// Their ends go before all else. If more were added while some still wait, clients would never get a turn.
void Proposer::end_key_leases() {
  const bool are_waiting = !backlog_.empty() && backlog_.front().tag.number == 0 &&
                           std::holds_alternative<state::KeysRequest>(backlog_.front().request.body);
  if (are_waiting) return;
  for (state::KeysRequest& end : deadlines_.ends_of_key_leases()) {
    CONCLAVE_PROBE("replica.key-lease-expired");
    own_request_first(std::move(end), SessionId());
  }
}

void Proposer::expire(SessionId session) {
  CONCLAVE_PROBE("replica.session-expired");
  log::info("replica", "session expired", {{"session", to_string(session)}});
  own_request_first(state::CloseSessionRequest{.expired = true}, session);
}

// Many sessions or leases may end at once, and own much; before all else, so that no client comes back meanwhile.
void Proposer::own_request_first(state::RequestBody body, SessionId session) {
  if (has_capacity()) return own_request(std::move(body), session);
  backlog_.push_front(
      {.request = {.session = session, .identities = state::super_identities(), .body = std::move(body)}});
}

void Proposer::own_request(state::RequestBody body, SessionId session) {
  state::Request request{.session = session, .identities = state::super_identities(), .body = std::move(body)};
  // These are frequent, and each would make an unfinished multi start over.
  if (is_occupied() && (std::holds_alternative<state::KeysRequest>(request.body) ||
                        std::holds_alternative<state::ReapRequest>(request.body) ||
                        std::holds_alternative<state::EndLockDelayRequest>(request.body))) {
    return backlog_.push_front({.request = std::move(request)});
  }
  evaluate({.request = std::move(request)});
}

std::string Proposer::members_to_show() const {
  const auto current = service_.get("/zookeeper/config", state::super_identities());
  const BytesView shown = !published_.empty() ? BytesView(published_)
                          : current           ? BytesView(current->data)
                                              : BytesView();
  const Zxid last = evaluator_->last_proposed();
  return ports_.member_config(shown, Zxid(last.epoch(), last.counter() + 1));
}

void Proposer::publish_members() {
  const std::string text = members_to_show();
  if (text.empty() || text == published_) return;
  published_ = text;
  const auto current = service_.get("/zookeeper/config", state::super_identities());
  if (current && current->data == text) return;
  own_request(state::SetDataRequest{.path = "/zookeeper/config", .data = text}, SessionId());
}

ProposerFigures Proposer::figures() const {
  return {.in_flight = offers_.in_flight(),
          .backlog = backlog_.size() + (unfinished_ ? 1 : 0),
          .sessions = deadlines_.sessions(),
          .unconfirmed = confirmations_.size(),
          .unanswered = streams_.unanswered(),
          .held = holds_.size(),
          .answers_kept = streams_.answers_kept()};
}

}  // namespace conclave::replica
