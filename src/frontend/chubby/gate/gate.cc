#include "frontend/chubby/gate/gate.h"

#include <algorithm>
#include <array>
#include <variant>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "commit/names.h"
#include "commit/record.h"
#include "frontend/chubby/costs.h"
#include "frontend/chubby/memory_limits.h"
#include "frontend/chubby/translate.h"
#include "state/tree/path.h"

namespace conclave::frontend::chubby {
namespace {

constexpr std::string_view kAclDirectory = "/acl";
constexpr Duration kComeBackSoon = Duration::seconds(2);
constexpr size_t kSessionsNamedMax = 5;
constexpr size_t kUnusedListsMax = 100;

// Of process groups (src/group), and of flows and the locks of their processes (src/flow).
constexpr std::array<std::string_view, 2> kOfPrograms = {"/groups", "/flows"};

bool is_of_programs(std::string_view path) {
  return std::ranges::any_of(kOfPrograms, [&](std::string_view directory) { return state::within(path, directory); });
}

// The record of a transaction over several databases, a promise, the mark of recovery and the records of groups and
// flows have to change while clients are lost, too. So nobody caches them, and no change of them waits. `contents`: of
// the file, or of the one to be made.
bool is_never_cached(std::string_view path, std::string_view contents) {
  return commit::is_record(path, contents) || commit::is_mark(path) || state::within(path, commit::kHeldDirectory) ||
         is_of_programs(path);
}

// The node that a fact changes; empty: none that anybody could have cached.
std::string_view changed_name(const state::FactBody& fact) {
  if (const auto* create = std::get_if<state::CreateTxn>(&fact)) return create->path;
  if (const auto* remove = std::get_if<state::DeleteTxn>(&fact)) return remove->path;
  if (const auto* set_data = std::get_if<state::SetDataTxn>(&fact)) return set_data->path;
  if (const auto* set_acl = std::get_if<state::SetAclTxn>(&fact)) return set_acl->path;
  if (const auto* acquire = std::get_if<state::AcquireLockTxn>(&fact)) return acquire->path;
  return {};
}

// The name of the list of principals that the file is, if it is one.
std::optional<std::string_view> acl_file(std::string_view path) {
  if (path == kAclDirectory || !state::within(path, kAclDirectory)) return std::nullopt;
  return path.substr(kAclDirectory.size() + 1);
}

}  // namespace

Gate::Gate(env::Executor& executor, replica::ReplicaPort& replica, const Sessions& sessions, FailOverSteps& steps,
           size_t cached_max, Invalidate invalidate)
    : executor_(executor),
      replica_(replica),
      sessions_(sessions),
      steps_(steps),
      cached_max_(cached_max),
      invalidate_(std::move(invalidate)),
      cache_(executor.memory()),
      job_(
          executor, "invalidating the caches of lock clients", [this](Budget& budget) { return work(budget); },
          env::Lane::events) {}

// --- a fail-over (CH-77)

void Gate::begin() {
  has_begun_ = true;
  if (unaware_.empty() || CONCLAVE_PLANT(fail_over_not_waited_for)) return open();
  executor_.schedule(kComeBackSoon, alive_.guard([this] {
    if (open_) return;
    std::string sessions;
    size_t named = 0;
    for (const SessionId id : unaware_) {
      if (++named > kSessionsNamedMax) break;
      sessions += (sessions.empty() ? "" : ", ") + to_string(id);
    }
    log::warning("chubby", "writes are delayed until clients of the previous master reconnect or their leases expire",
                 {{"clients", unaware_.size()}, {"sessions", sessions}, {"changes", cache_.held()}});
  }));
}

void Gate::open() {
  open_ = true;
  steps_.reach(FailOverStep::open);
  if (!sessions_.empty())
    log::info("chubby", "all sessions have acknowledged the failover", {{"sessions", sessions_.size()}});
  cache_.open();
  job_.wake();
}

void Gate::acted_on(SessionId id, const std::vector<std::string>& dropped, bool fail_over) {
  for (const std::string& name : dropped) cache_.acknowledged(id, name);
  if (fail_over && unaware_.erase(id) > 0) {
    if (unaware_.empty()) {
      open();
    } else {
      steps_.reach(FailOverStep::waiting);
    }
  }
  if (cache_.held() > 0) job_.wake();
}

void Gate::ended(SessionId id) {
  ended_.push_back(id);
  if (unaware_.erase(id) > 0 && unaware_.empty() && has_begun_) open();
  job_.wake();
}

// --- what may be cached

bool Gate::is_ours(std::string_view path) const {
  const auto node = state().get(path, state::super_identities());
  return node && is_chubby(node->kind);
}

std::string_view Gate::record_at(std::string_view path) const {
  if (!commit::may_be_record(path)) return {};
  const auto node = state().get(path, state::super_identities());
  return node ? node->data : std::string_view();
}

// A list of principals that is about to change: whoever may read by it now may not be told later.
bool Gate::is_list_closed(std::string_view path) const {
  if (cache_.closed() == 0) return false;
  const auto acl = state().acl(path, state::super_identities());
  return acl && std::ranges::any_of(*acl, [&](const state::AclEntry& entry) {
           return entry.scheme == "aclfile" && !cache_.may_cache(std::string(kAclDirectory) + '/' + entry.id);
         });
}

bool Gate::let_cache(SessionId id, std::string_view path, state::NodeKind kind) {
  if (!is_chubby(kind) || is_never_cached(path, record_at(path)) || !cache_.may_cache(path) || is_list_closed(path))
    return false;
  const size_t names = cache_.cached_by(id);
  if (names >= cached_max_ || !has_room_to_cache(executor_.memory(), names)) return false;
  cache_.cached(path, id);
  if (unused_lists_.empty()) return true;
  for (const state::AclEntry& entry : state().acl(path, state::super_identities()).value_or(state::Acl())) {
    if (entry.scheme == "aclfile") unused_lists_.erase(entry.id);
  }
  return true;
}

bool Gate::let_cache_absence(SessionId id, std::string_view path) {
  if (commit::may_be_record(path) || is_of_programs(path)) return false;  // one that is made does not wait
  const auto parent = state().get(state::parent_path(path), state::super_identities());
  return parent && let_cache(id, path, parent->kind);
}

// --- changes

// While it is not known what clients of the former master have cached.
bool Gate::concerns_cachers(const state::FactBody& fact) const {
  const std::string_view name = changed_name(fact);
  const auto* const create = std::get_if<state::CreateTxn>(&fact);
  if (name.empty() || is_never_cached(name, create != nullptr ? create->data : record_at(name))) return false;
  if (acl_file(name)) return true;
  return is_ours(create != nullptr ? state::parent_path(name) : name);
}

bool Gate::admit(const state::Transaction& txn, uint64_t ticket) {
  if (open_ && sessions_.empty() && cache_.names() == 0) {  // a proxy keeps its cache without clients
    cache_.passed(txn.zxid);                                // one that is being opened may read before this is applied
    return true;
  }
  std::vector<std::string_view> names;
  Search search{.ticket = ticket, .lists = {}};
  bool must_search = false;
  for (const state::FactBody& fact : txn.facts) {
    const std::string_view name = changed_name(fact);
    if (name.empty() || (!open_ && !concerns_cachers(fact))) continue;
    names.push_back(name);
    // Clients that may read a node by this list may have it cached, and may lose that permission now (AP-04).
    if (const auto list = acl_file(name)) {
      search.lists.emplace(*list);
      must_search |= !unused_lists_.contains(*list) && cache_.next_name("") != nullptr;
    }
  }
  if (names.empty()) {
    if (!open_) cache_.passed(txn.zxid);
    return true;
  }
  if (open_ && ((!must_search && cache_.admit(names, txn.zxid)) || CONCLAVE_PLANT(caches_not_waited_for))) {
    for (const std::string& list : search.lists) unused_lists_.erase(list);
    return true;
  }
  CONCLAVE_PROBE("chubby.change-waits-for-caches");
  cache_.hold(names, ticket);
  if (!search.lists.empty()) {
    cache_.suspend(ticket);
    searches_.push_back(std::move(search));
  }
  if (!open_) {
    CONCLAVE_PROBE("chubby.change-waits-for-fail-over");
    cache_.hold_until_open(ticket);
  }
  job_.wake();
  return false;
}

// Each round of the loop does one step of every kind, so that a long task of one kind does not hold up the others.
env::Progress Gate::work(Budget& budget) {
  const auto life = alive_.watch();
  while (!budget.is_spent()) {
    const int64_t before = budget.left();
    if (auto invalidation = cache_.take_invalidation()) {
      budget.spend(2 * cost::kUpdate);
      invalidate_(invalidation->session, std::move(invalidation->path));
    }
    if (!ended_.empty()) {
      Budget one_name(1);
      if (cache_.session_ended(ended_.front(), one_name)) ended_.pop_front();
      budget.spend(cost::kUpdate);
    }
    if (!searches_.empty()) {
      search_next();
      budget.spend(2 * cost::kUpdate);
    }
    for (const uint64_t ticket : cache_.take_ready()) ready_.push_back(ticket);
    if (!ready_.empty()) {
      release(ready_.front());
      if (life.expired()) return env::Progress::done;
      ready_.pop_front();
      budget.spend(kSubmitCost);
    }
    if (budget.left() == before) return env::Progress::done;
  }
  return env::Progress::more;
}

// No node that names one of the lists can be cached meanwhile, since the lists are closed.
void Gate::search_next() {
  Search& search = searches_.front();
  if (const std::string* const name = cache_.next_name(search.last_name)) {
    search.last_name = *name;
    const auto acl = state().acl(search.last_name, state::super_identities());
    const bool governed = acl && std::ranges::any_of(*acl, [&](const state::AclEntry& entry) {
                            return entry.scheme == "aclfile" && search.lists.contains(entry.id);
                          });
    if (governed) cache_.wait_also_for(search.last_name, search.ticket);
    return;
  }
  cache_.resume(search.ticket);
  searched_.emplace(search.ticket, std::move(search));
  searches_.pop_front();
}

void Gate::release(uint64_t ticket) {
  if (auto search = searched_.extract(ticket); !search.empty()) {
    if (unused_lists_.size() > kUnusedListsMax) unused_lists_.clear();  // their changes were refused
    unused_lists_.merge(search.mapped().lists);
  }
  // If its names could be cached again before it is evaluated, a busy reader would hold the change back for ever.
  replica_.release(ticket, alive_.guard([this, ticket] { cache_.forget(ticket); }));
}

}  // namespace conclave::frontend::chubby
