#include "frontend/etcd/watches/watches.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "base/plant.h"
#include "base/probe.h"

namespace conclave::frontend::etcd {
namespace {

constexpr size_t kDueMax = 1000;             // changes for a level watch in one turn; with more it catches up
constexpr size_t kDueInAllMax = 400'000;     // likewise for all of them
constexpr size_t kMessageBytes = 256 << 10;  // at which the next revision goes into the next message
constexpr size_t kPassedOverBytes = 16;      // the work of looking at a change that is not wanted
constexpr size_t kCatchUpBytes = 4 << 20;    // in one turn of the loop
constexpr Duration kCongestedPause = Duration::millis(5);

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

Watches::Watches(Cell& cell)
    : cell_(cell),
      next_(cell.keyspace().revision() + 1),
      users_revision_(cell.keyspace().users().revision()),
      next_progress_(cell.context().clock.now() + cell.settings().progress_interval) {}

// --- requests

void Watches::on_request(const CallPtr& call, api::WatchRequest request) {
  if (const api::Status why = cell_.why_unavailable(); !why.ok()) {
    // Clients open the next stream at once, maybe here again.
    const api::Status status = call->start().needs_leader ? why : status_of(api::Trouble::timed_out);
    call->has_all_requests = true;
    cell_.context().executor.schedule(Duration::millis(200), [call, status] { call->finish(status); });
    return;
  }
  Stream& stream = streams_[call.get()];
  stream.call = call;
  distribute();
  if (auto* const asked = std::get_if<api::WatchCreate>(&request.request)) {
    create(stream, std::move(*asked));
  } else if (const auto* const unwanted = std::get_if<api::WatchCancel>(&request.request)) {
    const auto watch = stream.watches.find(unwanted->watch_id);
    if (watch != stream.watches.end()) cancel(*watch->second, {.header = cell_.header()});
  } else if (std::holds_alternative<api::WatchProgress>(request.request) && !stream.wants_progress) {
    stream.wants_progress = true;
    answer_progress(stream);
    if (stream.wants_progress) wanting_progress_.emplace(++last_number_, call.get());
  }
}

keys::Code Watches::check_right(const Call& call, keys::Span span) const {
  const keys::Users& users = cell_.keyspace().users();
  if (const keys::Code code = users.admit(call.caller()); code != keys::Code::ok) return code;
  return users.permits(call.caller(), keys::Access::read, span) ? keys::Code::ok : keys::Code::permission_denied;
}

std::string Watches::why_refused(const Stream& stream, const api::WatchCreate& request) const {
  const keys::Span span = keys::span_of(request);
  if (request.start_revision < 0) return reason_of(keys::Code::compacted);
  if (const keys::Code code = check_right(*stream.call, span); code != keys::Code::ok) return reason_of(code);
  if (span.is_empty()) return "mvcc: watcher range is empty";
  if (request.watch_id != 0 && stream.watches.contains(request.watch_id)) {
    return "mvcc: duplicate watch ID provided on the WatchStream";
  }
  const Limits& limits = cell_.settings().limits;
  const bool is_full = all_.size() >= limits.watches_max || bytes_ >= limits.watch_bytes_max;
  return is_full ? "conclave: this replica has too many watches" : "";
}

void Watches::create(Stream& stream, api::WatchCreate request) {
  if (request.key.empty()) request.key = keys::Span::kToTheEnd;  // the lowest key
  api::WatchResponse response{.header = cell_.header(), .created = true, .cancel_reason = why_refused(stream, request)};
  response.canceled = !response.cancel_reason.empty();
  cell_.record(*stream.call, audit::Operation::watch_keys, request.key,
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
  auto made = std::make_unique<Watch>(*stream.call, std::move(request), ++last_number_);
  Watch& watch = *(stream.watches[response.watch_id] = std::move(made));
  all_.emplace(watch.number, &watch);
  bytes_ += watch.bytes();
  watch.next = watch.asked.start_revision == 0 ? next_ : watch.asked.start_revision;
  watch.is_level = watch.next >= next_;
  if (watch.next != next_) stream.has_all_before = 0;
  if (watch.is_level) return level_.insert(&watch);
  behind_.emplace(watch.number, &watch);
  catch_up_after({});
}

void Watches::cancel(Watch& watch, api::WatchResponse response) {
  response.watch_id = watch.asked.watch_id;
  response.canceled = true;
  watch.call.send(response);
  remove(watch);
  streams_.at(&watch.call).watches.erase(response.watch_id);
}

void Watches::remove(Watch& watch) {
  if (watch.is_level) level_.erase(&watch);
  behind_.erase(watch.number);
  all_.erase(watch.number);
  bytes_ -= watch.bytes();
}

void Watches::forget(const Call& call) {
  const auto stream = streams_.extract(&call);
  if (stream.empty()) return;
  for (const auto& [id, watch] : stream.mapped().watches) remove(*watch);
  if (stream.mapped().wants_progress)
    std::erase_if(wanting_progress_, [&](const auto& one) { return one.second == &call; });
}

// Clients of etcd give up a stream that ends with "no leader", and resume one that ends otherwise.
void Watches::end_all() {
  while (!all_.empty()) {
    const CallPtr call = streams_.at(&all_.begin()->second->call).call;
    call->finish(call->start().needs_leader ? api::Trouble::no_leader : api::Trouble::timed_out);
    forget(*call);
  }
}

// --- changes

void Watches::on_applied() {
  const keys::Keyspace& keyspace = cell_.keyspace();
  if (keyspace.compacted() > keyspace.revision() && keyspace.revision() >= next_) return on_state_replaced();  // import
  if (keyspace.users().revision() != users_revision_) {
    distribute();
    return cancel_forbidden();
  }
  if (keyspace.revision() < next_) return;
  if (keyspace.compacted() >= next_ || all_.empty()) return distribute();  // before anything is swept
  if (std::exchange(distributes_soon_, true)) return;
  cell_.context().executor.post(alive_.guard([this] {
    distributes_soon_ = false;
    distribute();
  }));
}

void Watches::on_state_replaced() {
  all_fall_behind();
  next_ = cell_.keyspace().revision() + 1;
  cancel_forbidden();
}

void Watches::cancel_forbidden() {
  users_revision_ = cell_.keyspace().users().revision();
  for (auto one = all_.begin(); one != all_.end();) {
    Watch& watch = *(one++)->second;
    const keys::Code code = check_right(watch.call, watch.span);
    if (code != keys::Code::ok) cancel(watch, {.header = cell_.header(), .cancel_reason = reason_of(code)});
  }
}

void Watches::distribute() {
  const keys::Keyspace& keyspace = cell_.keyspace();
  const int64_t first = std::exchange(next_, keyspace.revision() + 1);
  if (first == next_ || all_.size() == behind_.size()) return;
  std::vector<Watch*> told, flooded;
  size_t due_in_all = 0;
  for (uint64_t position = keyspace.first_change_of(first); position < keyspace.end_of_changes(); ++position) {
    const keys::Version& change = keyspace.change(position);
    level_.for_each(change.key->name(), [&](SpanIndex::Node& node) {
      auto& watch = static_cast<Watch&>(node);
      if (change.mod_revision < watch.next || !watch.wants(change)) return;
      if (watch.due.empty()) told.push_back(&watch);
      watch.due.push_back(position);
      if (++due_in_all > kDueInAllMax || watch.due.size() > kDueMax) flooded.push_back(&watch);
    });
    for (; !flooded.empty(); flooded.pop_back()) fall_behind(*flooded.back(), first);
  }
  for (Watch* const watch : told) {
    const std::vector<uint64_t> due = std::exchange(watch->due, {});
    if (!watch->is_level) continue;
    size_t bytes = 0;
    for (const uint64_t position : due) bytes += watch->bytes_of(keyspace.change(position));
    const bool is_one_revision = keyspace.change(due.front()).mod_revision == keyspace.change(due.back()).mod_revision;
    const bool fits = (bytes <= kMessageBytes || is_one_revision) && !watch->call.congested();
    if (!fits || !watch->send(cell_, due, keyspace.revision())) fall_behind(*watch, first);
  }
}

// --- watches that are behind

void Watches::fall_behind(Watch& watch, int64_t next) {
  CONCLAVE_PROBE("etcd.watch-falls-behind");
  level_.erase(&watch);
  watch.is_level = false;
  watch.next = std::max(watch.next, CONCLAVE_PLANT(watch_resumes_at_last) ? next - 1 : next);
  behind_.emplace(watch.number, &watch);
  catch_up_after({});
}

void Watches::all_fall_behind() {
  for (const auto& [number, watch] : all_) {
    if (watch->is_level) fall_behind(*watch, next_);
  }
}

void Watches::catch_up_after(Duration pause) {
  if (std::exchange(catches_up_soon_, true)) return;
  cell_.context().executor.schedule(pause, alive_.guard([this] {
    catches_up_soon_ = false;
    catch_up();
  }));
}

void Watches::catch_up() {
  distribute();
  size_t work = 0;
  for (size_t turns = behind_.size(); turns > 0 && work < kCatchUpBytes; --turns) {
    auto next = behind_.lower_bound(turn_);
    if (next == behind_.end()) next = behind_.begin();
    turn_ = next->first + 1;
    if (!next->second->call.congested()) work += catch_up(*next->second);
  }
  std::erase_if(wanting_progress_, [this](const auto& one) {
    Stream& stream = streams_.at(one.second);
    answer_progress(stream);
    return !stream.wants_progress;
  });
  if (!behind_.empty()) catch_up_after(work > 0 ? Duration() : kCongestedPause);
}

size_t Watches::catch_up(Watch& watch) {
  const keys::Keyspace& keyspace = cell_.keyspace();
  if (watch.next < keyspace.compacted()) {  // W3
    CONCLAVE_PROBE("etcd.watch-compacted");
    cancel(watch, {.header = cell_.header(0), .compact_revision = keyspace.compacted()});
    return kPassedOverBytes;
  }
  std::vector<uint64_t> changes;
  size_t work = kPassedOverBytes;
  int64_t through = watch.next - 1;
  uint64_t position = keyspace.first_change_of(watch.next);
  for (; position < keyspace.end_of_changes(); ++position) {
    const keys::Version& change = keyspace.change(position);
    if (change.mod_revision > through ? work > kMessageBytes
                                      : !changes.empty() && CONCLAVE_PLANT(batch_cut_in_revision)) {
      break;
    }
    through = change.mod_revision;
    const bool is_wanted = watch.span.contains(change.key->name()) && watch.wants(change);
    if (is_wanted) changes.push_back(position);
    work += is_wanted ? watch.bytes_of(change) : kPassedOverBytes;
  }
  const bool is_level = position == keyspace.end_of_changes();
  if (is_level) through = std::max(through, keyspace.revision());
  if (!changes.empty() && !watch.send(cell_, changes, through)) {
    cancel(watch, {.header = cell_.header(), .cancel_reason = reason_of(keys::Code::answer_too_large)});
    return work;
  }
  watch.next = through + 1;
  if (is_level) {
    behind_.erase(watch.number);
    watch.is_level = true;
    level_.insert(&watch);
  }
  return work;
}

// --- progress. Clients resume behind its revision, so a watch that starts later gets none.

// REQUIRES: all is distributed.
void Watches::answer_progress(Stream& stream) {
  const auto has_all = [this](const auto& one) {
    return (one.second->is_level || CONCLAVE_PLANT(progress_overtakes_events)) && one.second->next <= next_;
  };
  if (stream.has_all_before != next_ && !std::ranges::all_of(stream.watches, has_all)) return;
  stream.has_all_before = next_;
  stream.wants_progress = false;
  stream.call->send(api::WatchResponse{.header = cell_.header(), .watch_id = api::WatchResponse::kNoWatch});
}

void Watches::report_progress() {
  distribute();
  for (const auto& [number, watch] : all_) {
    if (std::exchange(watch->has_heard, false) || !watch->asked.progress_notify) continue;
    if (!watch->is_level || watch->next > next_ || watch->call.congested()) continue;
    watch->call.send(api::WatchResponse{.header = cell_.header(), .watch_id = watch->asked.watch_id});
  }
}

void Watches::on_tick() {
  if (!wanting_progress_.empty()) catch_up_after({});
  const Instant now = cell_.context().clock.now();
  if (now < next_progress_) return;
  next_progress_ = now + cell_.settings().progress_interval;
  report_progress();
}

}  // namespace conclave::frontend::etcd
