#include "replica/requests/forwarder.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "replica/queue/line.h"
#include "wire/peer/frame.h"

namespace conclave::replica {

using wire::peer::Forward;
using wire::peer::ForwardKind;

namespace {
// A Forward message ends with the request that reaches this size, so that it stays in the processor's cache.
constexpr size_t kForwardBytesMax = 64 << 10;
// A longer request is refused here. The rest is for those that go with it.
constexpr size_t kRequestBytesMax = wire::peer::kFrameBytesMax - (2 << 20);
constexpr int64_t kRetriesSkippedMax = 10;
}  // namespace

Forwarder::Forwarder(ReplicaId self, uint64_t incarnation, ForwarderPorts& ports)
    : self_(self), incarnation_(incarnation), ports_(ports) {}

void Forwarder::submit(state::Request request, Completion done, Instant now, Duration master_timeout) {
  add(ForwardKind::request, std::move(request), std::move(done), now, master_timeout);
}

void Forwarder::submit_sync(Completion done, Instant now, Duration master_timeout) {
  add(ForwardKind::sync, {}, std::move(done), now, master_timeout);
}

void Forwarder::add(ForwardKind kind, state::Request&& request, Completion&& done, Instant now,
                    Duration master_timeout) {
  if (live_ == 0) oldest_since_ = now;
  pending_.push_back(std::make_shared<Pending>(kind, std::move(request), std::move(done), master_timeout));
  if (master_timeout > Duration{0}) least_timeout_ = std::min(least_timeout_, master_timeout);
  ++live_;
}

Forwarder::Pending* Forwarder::find(uint64_t number) {
  if (number < first_number_ || number - first_number_ >= pending_.size()) return nullptr;
  return pending_[number - first_number_].get();
}

void Forwarder::on_master(ReplicaId master, Epoch epoch) {
  if (master == master_ && epoch == master_epoch_) return;
  master_ = master;
  master_epoch_ = epoch;
  open_epoch_ = Epoch();
}

void Forwarder::try_open(Epoch applied_epoch, Instant now) {
  if (applied_epoch != applied_epoch_) {
    // A new epoch has begun: nothing of an older one can apply any more, so answers that wait for that never come true.
    applied_epoch_ = applied_epoch;
    refusals_.clear();
    syncs_.clear();
  }
  if (open() || master_ == ReplicaId()) return;
  if (master_epoch_ != applied_epoch_ && !CONCLAVE_PLANT(resubmitted_too_early)) return;
  open_epoch_ = master_epoch_;
  oldest_since_ = now;
  next_unsent_ = first_number_;  // everything unanswered goes (again)
  if (numbered_epoch_ != open_epoch_) {
    numbered_epoch_ = open_epoch_;
    base_number_ = first_number_;
  }
}

void Forwarder::on_applied(state::Applied& applied, Index index, Instant now) {
  if (applied.skipped) return;
  if (applied.zxid.epoch() != applied_epoch_) try_open(applied.zxid.epoch(), now);
  if (applied.origin.replica == self_ && applied.origin.incarnation == incarnation_) {
    const uint64_t number = applied.origin.number;
    if (const Pending* pending = find(number)) {
      give_up_before(number, pending->request, applied.outcome.code);
      finish(number, {.outcome = std::exchange(applied.outcome, {}), .zxid = applied.zxid});
    }
  }
  complete_ready(applied.zxid, index);
}

void Forwarder::on_answers(wire::peer::Answers answers) {
  if (answers.incarnation != incarnation_ || !open() || answers.epoch != open_epoch_) return;
  for (wire::peer::Answers::Item& item : answers.items) {
    if (find(item.number) == nullptr) continue;
    const bool is_committed = item.after_index != Index();
    Answer answer{.number = item.number,
                  .outcome = std::move(item.outcome),
                  .committed = is_committed ? item.after_zxid : Zxid()};
    if (is_committed) {
      syncs_.emplace(item.after_index, std::move(answer));
    } else {
      refusals_.emplace(item.after_zxid, std::move(answer));
    }
  }
}

void Forwarder::finish(uint64_t number, Reply reply) {
  const std::shared_ptr<Pending> done = std::move(pending_[number - first_number_]);
  if (!overtaken_.empty()) overtaken_.erase({session_in_order(done->request, number), number});
  --live_;
  drop_front();
  std::exchange(done->complete, nullptr)(std::move(reply));  // The proposer may still share the request.
}

void Forwarder::finish_answer(const Answer& answer, Reply reply) {
  const Pending* const pending = find(answer.number);
  if (pending == nullptr) return;  // completed by an earlier copy of this answer
  if (pending->kind == ForwardKind::request) {
    auto outcome = state::decode_outcome(answer.outcome);
    if (outcome) {
      reply.outcome = std::move(*outcome);
    } else {
      log::error("replica", "cannot decode a response from the master", {{"reason", outcome.error().message}});
      reply.outcome.code = state::Code::system_error;
    }
    give_up_before(answer.number, pending->request, reply.outcome.code);
  }
  finish(answer.number, std::move(reply));
}

// One that waits for none may overtake, and be overtaken by, what is held (M5): neither tells of the other.
SessionId Forwarder::session_in_order(const state::Request& request, uint64_t number) const {
  const auto line = line_of(request, {.replica = self_, .incarnation = incarnation_, .number = number});
  return line ? line->session : SessionId();
}

void Forwarder::give_up_before(uint64_t number, const state::Request& request, state::Code outcome) {
  const SessionId returned = back_in(request, outcome);
  const SessionId session = returned != SessionId() ? returned : session_in_order(request, number);
  if (session == SessionId() || (returned != SessionId() && CONCLAVE_PLANT(left_behind_and_done))) return;
  for (looked_below_ = std::max(looked_below_, first_number_); looked_below_ < number; ++looked_below_) {
    const Pending* const earlier = find(looked_below_);
    if (earlier == nullptr || earlier->kind != ForwardKind::request) continue;
    const SessionId its = session_in_order(earlier->request, looked_below_);
    if (its != SessionId()) overtaken_.emplace(its, looked_below_);
  }
  if (overtaken_.empty()) return;
  const std::vector<std::pair<SessionId, uint64_t>> lost(overtaken_.lower_bound({session, 0}),
                                                         overtaken_.lower_bound({session, number}));
  for (const auto& [its_session, earlier] : lost) {
    const Pending* const pending = find(earlier);
    if (pending == nullptr) continue;
    if (returned != SessionId()) {
      // The master may be at a change of the members, and says so if it is not.
      const bool stays =
          !is_left_behind(pending->request) || std::holds_alternative<state::ReconfigRequest>(pending->request.body);
      if (stays) continue;
      CONCLAVE_PROBE("replica.left-behind-here");
    } else {
      if (CONCLAVE_PLANT(lost_refusal_asked_again)) continue;
      CONCLAVE_PROBE("replica.lost-refusal");
      log::info("replica", "a response from the master was lost: the client must retry",
                {{"session", to_string(session)}});
    }
    finish(earlier, {.outcome = {.code = state::Code::connection_loss, .ops = {}}, .zxid = Zxid()});
  }
}

void Forwarder::drop_front() {
  while (!pending_.empty() && pending_.front() == nullptr) {
    pending_.pop_front();
    ++first_number_;
  }
}

void Forwarder::on_connected(ReplicaId peer, Instant now) {
  if (peer == master_ && open()) send_from(first_number_, now);
}

void Forwarder::on_tick(Instant now, Duration retry) {
  // By the oldest one alone: others may go on for ever around one whose answer was lost.
  if (oldest_ != first_number_) oldest_since_ = now;
  oldest_ = first_number_;
  const Duration timeout = now - receiving_at_ < retry ? retry * kRetriesSkippedMax : retry;
  if (open() && master_ != self_ && live_ > 0 && now - oldest_since_ > timeout) send_from(first_number_, now);
}

void Forwarder::on_state_replaced(Zxid zxid, Instant now) {
  fail_all();
  try_open(zxid.epoch(), now);
}

void Forwarder::flush(Zxid applied_zxid, Index applied_index, Instant now) {
  try_open(applied_zxid.epoch(), now);
  if (open()) {
    if (master_ == self_) {
      while (next_unsent_ < first_number_ + pending_.size()) {
        const uint64_t number = std::max(next_unsent_, first_number_);
        next_unsent_ = number + 1;
        const Pending* pending = find(number);
        if (pending == nullptr) continue;
        ports_.take_own(pending->kind, number, {pending_[number - first_number_], &pending->request});
      }
    } else if (next_unsent_ < first_number_ + pending_.size()) {
      send_from(next_unsent_, now);
    }
  }
  complete_ready(applied_zxid, applied_index);
}

void Forwarder::complete_ready(Zxid applied_zxid, Index applied_index) {
  const auto complete = [&](auto& answers, auto applied) {
    while (!answers.empty() && answers.begin()->first <= applied) {
      finish_answer(answers.extract(answers.begin()).mapped(), {.outcome = {}, .zxid = applied_zxid});
    }
  };
  complete(refusals_, applied_zxid);
  complete(syncs_, applied_index);
  if (!too_long_.empty()) refuse_too_long(applied_zxid);
}

void Forwarder::refuse_too_long(Zxid applied_zxid) {
  for (const uint64_t number : std::exchange(too_long_, {})) {
    const Pending* const pending = find(number);
    if (pending == nullptr) continue;
    log::warning("replica", "refused a request that is too large to forward to the master",
                 {{"session", to_string(pending->request.session)}, {"bytes_max", kRequestBytesMax}});
    finish(number, {.outcome = {.code = state::Code::bad_arguments, .ops = {}}, .zxid = applied_zxid});
  }
}

void Forwarder::complete_last() {
  for (auto answer = syncs_.begin(); answer != syncs_.end();) {
    const auto next = std::next(answer);
    if (const Zxid zxid = answer->second.committed; zxid != Zxid()) {
      finish_answer(syncs_.extract(answer).mapped(), {.outcome = {}, .zxid = zxid, .last = true});
    }
    answer = next;
  }
}

void Forwarder::send_from(uint64_t number, Instant now) {
  const uint64_t end = first_number_ + pending_.size();
  if (number == first_number_) oldest_since_ = now;
  while (number < end) {
    Forward forward{.epoch = open_epoch_,
                    .incarnation = incarnation_,
                    .first_sequence = number - base_number_ + 1,
                    .answered_below = first_number_ - base_number_ + 1,
                    .items = {}};
    std::vector<size_t> ends;  // of the bodies
    for (bodies_.clear(); number < end && bodies_.size() + 16 * ends.size() < kForwardBytesMax; ++number) {
      const Pending* const pending = find(number);
      // What is done keeps its place, as a sync that nobody waits for: this master may not have taken it.
      ForwardKind kind = pending == nullptr ? ForwardKind::sync : pending->kind;
      const size_t start = bodies_.size();
      if (kind == ForwardKind::request) encode(pending->request, &bodies_);
      if (bodies_.size() - start > kRequestBytesMax) {
        too_long_.push_back(number);
        kind = ForwardKind::sync;
        bodies_.resize(start);
      }
      ends.push_back(bodies_.size());
      forward.items.push_back({.kind = kind, .number = number, .body = {}});
    }
    for (size_t i = 0, start = 0; i < ends.size(); start = ends[i++]) {
      forward.items[i].body = BytesView(bodies_).substr(start, ends[i] - start);
    }
    ports_.forward(master_, std::move(forward));
  }
  if (bodies_.capacity() > 4 * kForwardBytesMax) Bytes().swap(bodies_);
  next_unsent_ = end;
}

void Forwarder::fail_timed_out(Duration waited, bool spares_default) {
  if (live_ == 0 || (spares_default && waited < least_timeout_)) return;
  least_timeout_ = Duration{INT64_MAX};
  std::vector<uint64_t> timed_out;
  for (uint64_t number = first_number_; number <= last_number(); ++number) {
    const Pending* const pending = find(number);
    if (pending == nullptr || (spares_default && pending->master_timeout == Duration{0})) continue;
    if (pending->master_timeout <= waited) {
      timed_out.push_back(number);
    } else {
      least_timeout_ = std::min(least_timeout_, pending->master_timeout);
    }
  }
  if (timed_out.size() == live_) return fail_all();
  for (const uint64_t number : timed_out) {
    if (find(number) == nullptr) continue;
    // The master may not have taken this one yet, and takes none behind a gap. So a sync keeps its place.
    auto place = std::make_shared<Pending>(ForwardKind::sync, state::Request(), [](const Reply& /*reply*/) {}, waited);
    const std::shared_ptr<Pending> failed = std::exchange(pending_[number - first_number_], std::move(place));
    overtaken_.erase({session_in_order(failed->request, number), number});
    std::exchange(failed->complete,
                  nullptr)({.outcome = {.code = state::Code::connection_loss, .ops = {}}, .zxid = Zxid()});
  }
}

void Forwarder::fail_all() {
  refusals_.clear();
  syncs_.clear();
  std::deque<std::shared_ptr<Pending>> failed;
  failed.swap(pending_);
  first_number_ += failed.size();
  live_ = 0;
  overtaken_.clear();
  // The master may have taken some of them and not others: begin a new stream, so that neither side waits for the rest.
  ++incarnation_;
  base_number_ = first_number_;
  next_unsent_ = first_number_;
  for (const std::shared_ptr<Pending>& pending : failed) {
    if (pending == nullptr) continue;
    std::exchange(pending->complete,
                  nullptr)({.outcome = {.code = state::Code::connection_loss, .ops = {}}, .zxid = Zxid()});
  }
}

}  // namespace conclave::replica
