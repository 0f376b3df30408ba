#include "frontend/etcd/watches/watches.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/plant.h"
#include "base/probe.h"

namespace conclave::frontend::etcd {
namespace {

constexpr Duration kPinTime = Duration::seconds(10);

// As etcd words an error in a reason, which clients compare.
std::string reason_of(keys::Code code) {
  const api::Status status = api::status_of(code);
  const std::string_view name = status.code == api::StatusCode::permission_denied  ? "PermissionDenied"
                                : status.code == api::StatusCode::unauthenticated  ? "Unauthenticated"
                                : status.code == api::StatusCode::invalid_argument ? "InvalidArgument"
                                                                                   : "";
  return name.empty() ? status.text : fmt::format("rpc error: code = {} desc = {}", name, status.text);
}

}  // namespace

template <class Visit>
bool Watches::visit_all(uint64_t* next, Budget& budget, Visit visit) {
  for (auto one = all_.lower_bound(*next); one != all_.end(); budget.spend(cost::kUpdate)) {
    *next = one->first;
    if (budget.is_spent()) return false;
    visit(*(one++)->second);
  }
  *next = 0;
  return true;
}

Watches::Watches(Cell& cell)
    : cell_(cell),
      distribution_(cell.keyspace(), *this),
      compacted_(cell.keyspace().compacted()),
      users_revision_(cell.keyspace().users().revision()),
      next_progress_(cell.context().clock.now() + cell.settings().progress_interval),
      distribute_(
          cell.context().executor, "etcd watch events", [this](Budget& budget) { return distribute(budget); },
          env::Lane::events),
      check_permissions_(
          cell.context().executor, "etcd watch permissions",
          [this](Budget& budget) {
            if (!all_.empty() && !is_readable()) return env::Progress::blocked;
            return env::done_if(visit_all(&next_to_check_, budget, [this](Watch& watch) { is_permitted(watch); }));
          }),
      report_progress_(cell.context().executor, "etcd watch progress", [this](Budget& budget) {
        return env::done_if(visit_all(&next_to_report_, budget, [this](Watch& watch) { report_progress(watch); }));
      }) {}

Watches::Stream::Stream(Watches& all, CallPtr its_call)
    : call(std::move(its_call)),
      number(++all.last_number_),
      job(
          all.cell_.context().executor, "etcd watch stream",
          [&all, this](Budget& budget) { return all.serve(*this, budget); }, env::Lane::events) {}

// --- requests

void Watches::on_request(const CallPtr& call, api::WatchRequest request) {
  if (!is_readable()) {
    // Clients open the next stream at once, maybe here again.
    api::Status status = call->start().needs_leader ? cell_.why_unavailable() : status_of(api::Trouble::timed_out);
    if (cell_.why_absent().ok()) status = cell_.why_unreadable();  // It is closed for an import.
    call->has_all_requests = true;
    cell_.context().executor.schedule(Duration::millis(200), [call, status] { call->finish(status); });
    return;
  }
  Stream& stream = streams_.try_emplace(call.get(), *this, call).first->second;
  stream.progress_min = cell_.keyspace().revision();
  distribute_.run_now();
  if (auto* const asked = std::get_if<api::WatchCreate>(&request.request)) {
    create(stream, std::move(*asked));
  } else if (const auto* const unwanted = std::get_if<api::WatchCancel>(&request.request)) {
    const auto watch = stream.watches.find(unwanted->watch_id);
    if (watch != stream.watches.end()) cancel(*watch->second, {.header = cell_.header()});
  } else if (std::holds_alternative<api::WatchProgress>(request.request) && !stream.wants_progress) {
    stream.wants_progress = true;
    answer_progress(stream);
    if (stream.wants_progress) stream.job.wake();
  }
}

keys::Code Watches::check_right(const keys::Caller& caller, keys::Span span) const {
  const keys::Users& users = cell_.keyspace().users();
  if (const keys::Code code = users.admit(caller); code != keys::Code::ok) return code;
  return users.permits(caller, keys::Access::read, span) ? keys::Code::ok : keys::Code::permission_denied;
}

std::string Watches::why_refused(const Stream& stream, const api::WatchCreate& request) const {
  const keys::Span span = keys::span_of(request);
  if (request.start_revision < 0) return reason_of(keys::Code::compacted);
  const Call& call = *stream.call;
  const keys::Code code = check_right(call.start().is_certified ? cell_.lasting_caller(call) : call.caller(), span);
  if (code != keys::Code::ok) return reason_of(code);
  if (span.is_empty()) return "mvcc: watcher range is empty";
  if (request.watch_id != 0 && stream.watches.contains(request.watch_id)) {
    return "mvcc: duplicate watch ID provided on the WatchStream";
  }
  if (tenants::Tenant* const tenant = cell_.tenant_of(call, request.key, keys::Access::read);
      tenant != nullptr && !tenant->has_room_for_watch()) {
    ++tenant->usage.refused;
    return fmt::format("conclave: the tenant {} has reached its limit of {} watches", tenant->definition.name,
                       tenant->definition.limits.watches);
  }
  const Limits& limits = cell_.settings().limits;
  const bool is_full = all_.size() >= limits.watches_max || memory_.bytes() >= limits.watch_bytes_max ||
                       !memory_.may_keep(sizeof(Watch));
  return is_full ? "conclave: this replica has too many watches" : "";
}

void Watches::create(Stream& stream, api::WatchCreate request) {
  if (request.key.empty()) request.key = keys::Span::kToTheEnd;  // the lowest key
  api::WatchResponse response{.header = cell_.header(), .created = true, .cancel_reason = why_refused(stream, request)};
  response.canceled = !response.cancel_reason.empty();
  cell_.record_keys(
      *stream.call, audit::Operation::watch_keys, {request.key, request.range_end},
      {response.canceled ? api::StatusCode::invalid_argument : api::StatusCode::ok, response.cancel_reason});
  if (response.canceled) {
    response.watch_id = api::WatchResponse::kNoWatch;
    return stream.call->send(response);
  }
  if (request.watch_id == 0) {
    while (stream.watches.contains(stream.next_id)) ++stream.next_id;
    request.watch_id = stream.next_id++;
  }
  response.watch_id = request.watch_id;
  stream.call->send(response);

  std::erase_if(request.filters, [seen = 0U](api::WatchFilter filter) mutable {  // each at most once
    const unsigned bit = filter == api::WatchFilter::no_put ? 1 : filter == api::WatchFilter::no_delete ? 2 : 0;
    return (std::exchange(seen, seen | bit) & bit) == bit;
  });
  request.filters.shrink_to_fit();
  auto made = std::make_shared<Watch>(*stream.call, std::move(request), ++last_number_);
  Watch& watch = *(stream.watches[response.watch_id] = std::move(made));
  all_.emplace(watch.number, &watch);
  memory_.add(watch.bytes());
  watch.tenant = watch.call.start().is_internal ? watch.call.start().tenant_of_events
                                                : cell_.tenant_of(watch.call, watch.asked.key, keys::Access::read);
  if (watch.tenant != nullptr) ++watch.tenant->usage.watches;
  watch.users_changes = users_changes_;
  const int64_t start = watch.asked.start_revision;
  if (start != 0) stream.starts.insert(start);
  watch.next = start == 0 ? cell_.keyspace().revision() + 1 : start;
  watch.next >= std::max(distribution_.next(), compacted_) ? distribution_.add(watch) : put_behind(watch);
}

void Watches::cancel(Watch& watch, api::WatchResponse response) {
  response.watch_id = watch.asked.watch_id;
  response.canceled = true;
  watch.call.send(response);
  remove(watch);
}

void Watches::remove(Watch& watch) {
  Stream& stream = streams_.at(&watch.call);
  distribution_.remove(watch);
  behind_ -= stream.behind.erase(watch.number);
  stream.starts.extract(watch.asked.start_revision);
  all_.erase(watch.number);
  memory_.remove(watch.bytes());
  if (watch.tenant != nullptr) --watch.tenant->usage.watches;
  stream.watches.erase(stream.watches.find(watch.asked.watch_id));
}

void Watches::forget(const Call& call) {
  if (const auto stream = streams_.find(&call); stream != streams_.end()) stream->second.job.wake();
}

bool Watches::is_permitted(Watch& watch) {
  if (std::exchange(watch.users_changes, users_changes_) == users_changes_) return true;
  if (CONCLAVE_PLANT(watch_outlives_permission)) return true;
  const keys::Code code = check_right(cell_.lasting_caller(watch.call), watch.span);
  if (code == keys::Code::ok) return true;
  Call& call = watch.call;
  cancel(watch, {.header = cell_.header(), .cancel_reason = reason_of(code)});
  // Such a stream can never deliver anything again. Patroni 4.0 ignores the cancellation, and would wait on it forever.
  if (call.has_all_requests && streams_.at(&call).watches.empty()) call.finish(code);
  return false;
}

// --- changes

void Watches::on_applied() {
  const keys::Keyspace& keyspace = cell_.keyspace();
  if (std::exchange(compacted_, keyspace.compacted()) != keyspace.compacted()) {
    if (compacted_ > keyspace.revision()) return on_state_replaced();  // an import
    distribution_.keep_history();
    distribute_.run_now();
  }
  if (std::exchange(users_revision_, keyspace.users().revision()) != keyspace.users().revision()) {
    distribute_.run_now();  // under the former permissions
    return recheck_permissions();
  }
  if (keyspace.revision() < distribution_.next()) return;
  if (all_.empty()) return distribution_.skip();
  if (std::exchange(distributes_soon_, true)) return;
  cell_.context().executor.post(alive_.guard([this] {
    distributes_soon_ = false;
    distribute_.run_now();
  }));
}

void Watches::on_state_replaced() {
  const keys::Keyspace& keyspace = cell_.keyspace();
  reset_to_ = std::min(reset_to_.value_or(distribution_.delivered() + 1), keyspace.revision() + 1);
  next_to_reset_ = 0;
  encoder_.forget();
  distribution_.skip();
  distribute_.wake();
  compacted_ = keyspace.compacted();
  users_revision_ = keyspace.users().revision();
  recheck_permissions();
}

void Watches::recheck_permissions() {
  ++users_changes_;
  next_to_check_ = 0;
  check_permissions_.run_now();
}

env::Progress Watches::distribute(Budget& budget) {
  const auto reset = [this](Watch& watch) {
    if (watch.is_level) fall_behind(watch, *reset_to_);
  };
  if (!is_readable()) return all_.empty() ? env::Progress::done : env::Progress::blocked;
  if (reset_to_ && !visit_all(&next_to_reset_, budget, reset)) return env::Progress::more;
  reset_to_.reset();
  return env::done_if(distribution_.advance(budget));
}

bool Watches::deliver(Watch& watch, std::span<const uint64_t> changes, int64_t through, Budget& budget) {
  if (!watch.call.is_open() || !is_permitted(watch)) return true;
  const auto slice = static_cast<size_t>(cell_.context().executor.jobs().slice());
  if (changes.size() * cost::kItem > slice || watch.is_throttled(cell_.context().clock)) return false;
  size_t bytes = 0;
  for (const uint64_t position : changes) bytes += watch.bytes_of(cell_.keyspace().change(position));
  budget.spend(changes.size() * cost::kItem);
  if (bytes > std::min(watch.message_bytes(), slice) || watch.call.congested(bytes)) return false;
  budget.spend(bytes * cost::kByte);
  if (watch.tenant != nullptr) watch.tenant->count_events(bytes, cell_.context().clock.now());
  watch.call.send_encoded(encoder_.encode(cell_, watch, changes, through));
  watch.has_heard = true;
  watch.next = through + 1;
  int64_t& progress_min = streams_.at(&watch.call).progress_min;
  progress_min = std::max(progress_min, through);
  return true;
}

// --- watches that are behind

void Watches::fall_behind(Watch& watch, int64_t next) {
  CONCLAVE_PROBE("etcd.watch-falls-behind");
  distribution_.remove(watch);
  watch.next = std::max(watch.next, next) - (CONCLAVE_PLANT(watch_resumes_at_last) ? 1 : 0);
  watch.is_pinned = !reset_to_ && !watch.call.is_blocked();
  if (Stream& stream = streams_.at(&watch.call); watch.is_pinned && !stream.pin.holds()) {
    stream.pin = cell_.keyspace().pin(cell_.keyspace().first_change_after({.revision = next - 1}));
    stream.pinned_from = next;
    stream.pinned_at = cell_.context().clock.now();
  }
  put_behind(watch);
}

void Watches::put_behind(Watch& watch) {
  Stream& stream = streams_.at(&watch.call);
  stream.behind.emplace(watch.number, &watch);
  ++behind_;
  stream.job.wake();
}

env::Progress Watches::serve(Stream& stream, Budget& budget) {
  Call& call = *stream.call;
  if (stream.catch_up && !cell_.may_keep(stream.catch_up->pin(), call)) call.finish(api::Trouble::timed_out);
  if (stream.pin.holds() &&
      (cell_.context().clock.now() - stream.pinned_at > kPinTime || cell_.is_in_the_way(stream.pin))) {
    stream.pin = {};
  }
  if (!call.is_open()) {
    stream.catch_up.reset();
    for (; !stream.watches.empty(); budget.spend(cost::kUpdate)) {
      if (budget.is_spent()) return env::Progress::more;
      remove(*stream.watches.begin()->second);
    }
    streams_.erase(&call);
    return env::Progress::done;
  }
  for (; stream.catch_up || !stream.behind.empty(); budget.spend(2 * cost::kUpdate)) {
    if (budget.is_spent()) return env::Progress::more;
    if (!stream.catch_up && (reset_to_ || call.is_blocked() || !is_readable())) return env::Progress::blocked;
    if (!stream.catch_up && !begin_catch_up(stream)) return env::Progress::blocked;
    if (!stream.catch_up) continue;
    const auto progress = stream.catch_up->step(budget);
    if (progress && *progress != env::Progress::done) return *progress;
    end_catch_up(stream, progress ? keys::Code::ok : progress.error());
  }
  stream.pin = {};
  if (stream.wants_progress) answer_progress(stream);
  return stream.wants_progress ? env::Progress::blocked : env::Progress::done;
}

bool Watches::begin_catch_up(Stream& stream) {
  auto next = stream.behind.lower_bound(stream.turn);
  if (next == stream.behind.end()) next = stream.behind.begin();
  stream.turn = next->first + 1;
  Watch& watch = *next->second;
  if (!is_permitted(watch)) return true;
  if (watch.is_throttled(cell_.context().clock)) {
    if (++stream.throttled_in_a_row < stream.behind.size()) return true;
    stream.throttled_in_a_row = 0;
    return false;
  }
  stream.throttled_in_a_row = 0;
  const bool is_pinned = watch.is_pinned && stream.pin.holds() && watch.next >= stream.pinned_from;
  if (watch.next < compacted_ && !is_pinned && cell_.compactions().misses_nothing(watch.span, watch.next)) {
    watch.next = compacted_;
  }
  if (watch.next < compacted_ && !is_pinned) {  // W3
    CONCLAVE_PROBE("etcd.watch-compacted");
    cancel(watch, {.header = cell_.header(0), .compact_revision = compacted_});
    return true;
  }
  stream.catch_up =
      std::make_unique<CatchUp>(cell_, watch.shared_from_this(), distribution_.next() - 1, is_pinned ? 0 : compacted_);
  stream.progress_min = std::max(stream.progress_min, distribution_.next() - 1);
  stream.call->defer_messages();
  return true;
}

void Watches::end_catch_up(Stream& stream, keys::Code code) {
  const std::unique_ptr<CatchUp> done = std::move(stream.catch_up);
  stream.call->send_deferred();
  Watch& watch = done->watch();
  if (!stream.behind.contains(watch.number)) return;  // it was canceled meanwhile
  if (code != keys::Code::ok) return cancel(watch, {.header = cell_.header(), .cancel_reason = reason_of(code)});
  watch.next = done->through() + 1;
  if (watch.next < distribution_.next()) return;
  behind_ -= stream.behind.erase(watch.number);
  watch.missed.reset();
  distribution_.add(watch);
}

// --- progress. Clients resume behind its revision, so a watch that starts later gets none.

void Watches::answer_progress(Stream& stream) {
  const int64_t revision = distribution_.delivered();
  const bool is_level = (stream.behind.empty() && !reset_to_) || CONCLAVE_PLANT(progress_overtakes_events);
  if (!is_level || revision < stream.progress_min || stream.starts.upper_bound(revision + 1) != stream.starts.end()) {
    return;
  }
  stream.wants_progress = false;
  stream.call->send(api::WatchResponse{.header = cell_.header(revision), .watch_id = api::WatchResponse::kNoWatch});
}

void Watches::report_progress(Watch& watch) {
  if (std::exchange(watch.has_heard, false) || !watch.asked.progress_notify) return;
  const int64_t revision = distribution_.delivered();
  if (!watch.is_level || reset_to_ || watch.next > revision + 1 || watch.call.congested(0)) return;
  watch.call.send(api::WatchResponse{.header = cell_.header(revision), .watch_id = watch.asked.watch_id});
}

void Watches::on_tick() {
  const Instant now = cell_.context().clock.now();
  if (now < next_progress_) return;
  next_progress_ = now + cell_.settings().progress_interval;
  if (!all_.empty()) report_progress_.wake();
}

}  // namespace conclave::frontend::etcd
