#include "frontend/etcd/core/cell.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace conclave::frontend::etcd {
namespace {

// A request can name a key in every ten bytes. Longer ones mostly consist of values.
size_t cost_of_answer(size_t request_bytes) {
  return 4 * cost::kUpdate + std::min<size_t>(request_bytes, 2000) * cost::kUpdate / 10;
}

// A replica that has left the cell learns of a fact that it will never apply, and cannot read the response.
Cell::Answer answer_of(const replica::Reply& reply) {
  const state::Outcome& outcome = reply.outcome;
  if (outcome.code == state::Code::connection_loss || reply.last)
    return std::unexpected(status_of(api::Trouble::timed_out));
  if (outcome.code == state::Code::unimplemented) return keys::Verdict{.code = keys::Code::not_open};
  if (outcome.code == state::Code::ok && outcome.ops.size() == 1) {
    if (auto verdict = keys::decode_verdict(outcome.ops.front().path)) return *std::move(verdict);
  }
  return keys::Verdict{.code = keys::Code::malformed};
}

}  // namespace

keys::Header Cell::header(int64_t revision) const {
  const replica::ReplicaPort& replica = context_.replica;
  return {.cluster_id = replica.cell().value,
          .member_id = settings_.member_id != 0 ? settings_.member_id : replica.id().value,
          .revision = revision,
          .raft_term = replica.state().last_zxid().epoch().value};
}

api::Status Cell::why_absent() const {
  const bool is_open = keyspace().is_open();
  if (context_.replica.healing() || (!is_open && !context_.replica.serving()))
    return status_of(api::Trouble::no_leader);
  if (closure() == keys::Closure::rollback) return status_of(api::Trouble::stopped);
  return is_open ? api::Status() : api::status_of(keys::Code::not_open);
}

api::Status Cell::why_unreadable() const {
  if (api::Status why = why_absent(); !why.ok()) return why;
  if (closure() == keys::Closure::import) return status_of(api::Trouble::importing);
  // An import always leaves a higher revision.
  return settings_.awaits_import && keyspace().revision() == 1 ? status_of(api::Trouble::awaits_import) : api::Status();
}

api::Status Cell::why_refused(const Call& call) const {
  const api::Service service = row_of(call.method()).service;
  const bool is_management =
      service == api::Service::auth || service == api::Service::members || call.method() == api::Method::import_step;
  return is_management || call.start().is_import ? why_absent() : why_unreadable();
}

api::Status Cell::why_unavailable() const {
  return context_.replica.serving() ? why_unreadable() : status_of(api::Trouble::no_leader);
}

api::Status Cell::why_unhealthy() const {
  if (api::Status why = why_unavailable(); !why.ok()) return why;
  const std::string why = context_.why_not_ready();
  return why.empty() ? api::Status() : api::Status{api::StatusCode::unavailable, "conclave: " + why};
}

bool Cell::has_room_for(size_t bytes) const {
  constexpr size_t kShortBytes = 100;  // keep-alives are not refused for the long requests of others
  const Limits& limits = settings_.limits;
  // Large requests wait at request_bytes_max (env/clients/intake.h), but those that are being read still arrive.
  const bool fits = bytes <= kShortBytes || buffers_.in_flight() + bytes <= 3 * limits.request_bytes_max;
  return under_way_ == 0 || (under_way_ < limits.calls_max && fits);
}

bool Cell::is_in_the_way(const keys::Pin& pin) const {
  const uint64_t held = keyspace().bytes_held_by(pin);
  return held > 0 && context_.replica.state().memory_bytes() + held > context_.state_bytes_max();
}

bool Cell::may_keep(const keys::Pin& pin, const Call& call) {
  if (!pin.holds() || context_.replica.healing()) return false;
  if (!is_in_the_way(pin) || !call.is_blocked()) return true;
  note_slow_reader(call);
  return false;
}

void Cell::note_slow_reader(const Call& call) {
  const Instant now = context_.clock.now();
  if (now < next_warning_) return;
  next_warning_ = now + Duration::seconds(10);
  log::warning("etcd", "aborted a large response to free memory, because the client reads too slowly",
               {{"client", call.start().address}});
}

api::Status Cell::take(size_t bytes) {
  if (!context_.replica.serving()) return status_of(api::Trouble::no_leader);
  if (!has_room_for(bytes)) return status_of(api::Trouble::too_many_requests);
  ++under_way_;
  buffers_.add_in_flight(bytes);
  return {};
}

void Cell::release(size_t bytes) {
  --under_way_;
  buffers_.remove_in_flight(bytes);
}

void Cell::ask(Bytes request, Done done) {
  if (api::Status refusal = take(request.size()); !refusal.ok()) return done(std::unexpected(std::move(refusal)));
  submit(std::move(request), std::move(done));
}

// Answers that change nothing pile up while a large change before them is applied, and then come all at once.
void Cell::submit(Bytes request, Done done) {
  auto complete = [this, bytes = request.size(), done = std::move(done)](const replica::Reply& reply) mutable {
    Answer answer = answer_of(reply);
    if (answer && answer->changed) return release(bytes), done(std::move(answer));
    run_soon(bytes, [this, bytes, done = std::move(done), answer = std::move(answer)]() mutable {
      release(bytes);
      done(context_.replica.healing() ? std::unexpected(status_of(api::Trouble::timed_out)) : std::move(answer));
    });
  };
  context_.replica.submit({.body = state::KeysRequest{std::move(request)}}, alive_.guard(std::move(complete)));
}

void Cell::ask_in_turn(CallPtr call, size_t keys, Bytes request, Done done) {
  if (api::Status refusal = take(request.size()); !refusal.ok()) return done(std::unexpected(std::move(refusal)));
  searches_.push_back({std::move(call), keys, std::move(request), std::move(done)});
  submit_searches();
}

void Cell::submit_searches() {
  while (!searches_.empty() && (searched_keys_ == 0 || searched_keys_ + searches_.front().keys <= kSearchedKeysMax)) {
    Search search = std::move(searches_.front());
    searches_.pop_front();
    searched_keys_ += search.keys;
    Done done = [this, keys = search.keys, done = std::move(search.done)](Answer answer) mutable {
      searched_keys_ -= keys;
      done(std::move(answer));
      if (!searches_.empty()) context_.executor.post(alive_.guard([this] { submit_searches(); }));
    };
    if (search.call->is_open() && context_.replica.serving()) {
      submit(std::move(search.request), std::move(done));
      continue;
    }
    due_.emplace_back(cost_of_answer(0), [this, bytes = search.request.size(), done = std::move(done)]() mutable {
      release(bytes);
      done(std::unexpected(status_of(api::Trouble::timed_out)));
    });
    job_.wake();
  }
}

void Cell::after_sync(CallPtr call, size_t request_bytes, Task then) {
  if (const api::Status refusal = take(request_bytes); !refusal.ok()) return call->finish(refusal);
  if (gathered_.empty()) context_.executor.post(alive_.guard([this] { sync_gathered(); }));
  gathered_.push_back({std::move(call), request_bytes, std::move(then)});
}

void Cell::sync_gathered() {
  context_.replica.sync(alive_.guard([this, all = std::exchange(gathered_, {})](const replica::Reply& reply) mutable {
    for (Waiting& waiting : all) {
      const size_t bytes = waiting.bytes;
      run_soon(bytes, [this, one = std::move(waiting), holds = reply.outcome.code == state::Code::ok]() mutable {
        release(one.bytes);
        const api::Status status = holds ? why_refused(*one.call) : status_of(api::Trouble::timed_out);
        if (!status.ok()) one.call->finish(status);
        if (one.call->is_open()) one.then();
      });
    }
  }));
}

void Cell::run_soon(size_t request_bytes, Task task) {
  env::Jobs& jobs = context_.executor.jobs();
  if (due_.empty() && jobs.left_in(env::Lane::events) > 0) {
    jobs.within_lane(env::Lane::events,
                     [&](Budget& budget) { return budget.spend(cost_of_answer(request_bytes)), task(), true; });
    return;
  }
  due_.emplace_back(cost_of_answer(request_bytes), std::move(task));
  job_.wake();
}

env::Progress Cell::run_due(Budget& budget) {
  while (!due_.empty() && !budget.is_spent()) {
    auto [work, task] = std::move(due_.front());
    due_.pop_front();
    budget.spend(work);
    task();
  }
  return env::done_if(due_.empty());
}

keys::Caller Cell::lasting_caller(const Call& call) const {
  keys::Caller caller = call.caller();
  const keys::Users::User* const user = call.was_logged_in ? keyspace().users().find(caller.user) : nullptr;
  if (user != nullptr) caller.mark = user->mark();
  return caller;
}

tenants::Tenant* Cell::tenant_of(const Call& call, BytesView key, keys::Access access) const {
  if (context_.tenants == nullptr || call.start().is_internal) return nullptr;
  const std::string_view user = call.caller().mark != 0 ? std::string_view(call.caller().user) : std::string_view();
  const keys::Users& users = keyspace().users();
  if (user == keys::kRoot || users.admit(call.caller()) != keys::Code::ok) return nullptr;
  if (tenants::Tenant* const own = context_.tenants->of_etcd_user(user)) return own;
  // A client must not use up the limits of keys that it may not access.
  return key.empty() || users.permits(call.caller(), access, {key, {}}) ? context_.tenants->of_key(key) : nullptr;
}

bool Cell::admits(Call& call, bool as_root) const {
  const keys::Users& users = keyspace().users();
  keys::Code code = users.admit(call.caller());
  if (code == keys::Code::ok && as_root && !users.is_root(call.caller())) code = keys::Code::permission_denied;
  if (code != keys::Code::ok) call.finish(code);
  return code == keys::Code::ok;
}

void Cell::record_keys(const Call& call, audit::Operation operation, keys::Span span, const api::Status& status) const {
  const audit::Log* const log = context_.audit_log;
  if (log == nullptr) return;
  const bool is_wanted = span.is_one_key() ? log->wants(operation, span.key)
                                           : log->wants_range(operation, span.key, span.is_open() ? "" : span.end);
  if (is_wanted) record(call, operation, span.key, status);
}

void Cell::record(const Call& call, audit::Operation operation, std::string_view about,
                  const api::Status& status) const {
  audit::Log* const log = context_.audit_log;
  if (log == nullptr || !log->wants(operation, "")) return;
  state::Identities who{{.scheme = "ip", .id = call.start().address}};
  if (call.caller().mark != 0) who.push_back({.scheme = "etcd", .id = call.caller().user});
  const bool in_doubt = status == status_of(api::Trouble::timed_out);
  log->add({.operation = operation,
            .result = status.ok() ? audit::Result::success
                      : in_doubt  ? audit::Result::invoked
                                  : audit::Result::failure,
            .who = std::move(who),
            .node = std::string(about),
            .reason = status.text});
}

}  // namespace conclave::frontend::etcd
