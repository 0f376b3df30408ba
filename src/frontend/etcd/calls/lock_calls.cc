#include "frontend/etcd/calls/lock_calls.h"

#include <fmt/format.h>
#include <utility>

namespace conclave::frontend::etcd {
namespace {

constexpr int64_t kDefaultLeaseSeconds = 60;  // as in etcd, for a request without a lease
constexpr Duration kRetryPause = Duration::millis(200);

// Clients compare these texts.
api::Status recipe_error(std::string text) {
  return {api::StatusCode::unknown, std::move(text)};
}

api::Status not_leader() {
  return recipe_error("election: not leader");
}

bool is_transient(const api::Status& status) {
  return status.code == api::StatusCode::unavailable || status == status_of(api::Trouble::too_many_requests);
}

api::Status key_is_gone(const Call& call) {
  return call.method() == api::Method::lock ? recipe_error("mutex: session is expired") : not_leader();
}

keys::RangeRequest oldest_key(const Bytes& name) {
  return {.key = name + '/',
          .range_end = name + '0',
          .limit = 1,
          .sort_order = keys::SortOrder::ascend,
          .sort_target = keys::SortTarget::create};
}

keys::Compare created_in(const Bytes& key, int64_t revision) {
  return {.target = keys::CompareTarget::create, .key = key, .create_revision = revision};
}

// Returns the key that the range at this distance from the end of the transaction has found, or null.
const keys::KeyValue* found_by(const keys::TxnResponse& response, size_t from_end) {
  const auto& range =
      std::get<keys::RangeResponse>(response.responses.at(response.responses.size() - 1 - from_end).response);
  return range.kvs.empty() ? nullptr : &range.kvs.front();
}

}  // namespace

struct LockCalls::Recipe {
  Recipe(const Agent::Services& services, CallPtr call, Bytes name)
      : agent(services, std::move(call)),
        own{.name = std::move(name)},
        memory(services.cell.context().executor.memory(), env::Use::watches) {
    set_value({});
  }

  void set_value(Bytes bytes) {
    value = std::move(bytes);
    memory.set(2 * (sizeof(Recipe) + own.name.size()) + value.size());
  }

  Call& call() const { return agent.client(); }

  // Appends a read of the own key, and one of its predecessor. Before the key exists, the second read is of the
  // oldest key. `instead` replaces that search.
  void read_queue(std::vector<keys::Operation>* operations,
                  const std::optional<keys::RangeRequest>& instead = {}) const {
    keys::RangeRequest other = instead.value_or(oldest_key(own.name));
    other.keys_only = true;
    if (own.rev != 0 && !instead) {
      other.sort_order = keys::SortOrder::descend;
      other.max_create_revision = own.rev - 1;
    }
    operations->emplace_back().request.emplace<keys::RangeRequest>(
        keys::RangeRequest{.key = own.key, .keys_only = true});
    operations->emplace_back().request.emplace<keys::RangeRequest>(std::move(other));
  }

  Agent agent;
  api::LeaderKey own;  // `rev` is 0 until the key exists
  std::optional<Contenders::iterator> place;
  Bytes value;
  bool has_inherited_key = false;  // from an earlier call with the same lease
  env::Reservation memory;
};

LockCalls::LockCalls(Agent::Services services) : services_(services) {}
LockCalls::~LockCalls() = default;

LockCalls::Recipe& LockCalls::begin(const CallPtr& call, const Bytes& name) {
  return *(recipes_[call.get()] = std::make_unique<Recipe>(services_, call, name));
}

void LockCalls::end(Recipe& recipe, const api::Status& status) {
  recipe.call().finish(status);
  leave_place(recipe);
  recipes_.erase(&recipe.call());
}

// A call that waits survives an outage, as a watch does.
void LockCalls::retry_or_end(Recipe& recipe, const api::Status& status, void (LockCalls::*step)(Recipe&)) {
  if (!is_transient(status) || !recipe.call().has_outcome || !recipe.call().is_open()) return withdraw(recipe, status);
  recipe.agent.pause(kRetryPause, [this, &recipe, step] { (this->*step)(recipe); });
}

void LockCalls::on_ended(const Call& call) {
  const auto found = recipes_.find(&call);
  if (found == recipes_.end() || !found->second->agent.is_waiting()) return;
  Recipe& recipe = *found->second;
  leave_place(recipe);
  recipe.agent.pause({}, [this, &recipe] { withdraw(recipe, {}); });
}

// --- contenders

void LockCalls::set_place(Recipe& recipe, int64_t revision) {
  leave_place(recipe);
  recipe.own.rev = revision;
  recipe.place = contenders_.emplace(std::pair(BytesView(recipe.own.name), revision), &recipe);
}

void LockCalls::leave_place(Recipe& recipe) {
  if (recipe.place) contenders_.erase(*std::exchange(recipe.place, std::nullopt));
}

void LockCalls::acquire(const CallPtr& call, api::CampaignRequest request) {
  Recipe& recipe = begin(call, request.name);
  recipe.own.lease = request.lease;
  if (call->method() == api::Method::campaign) recipe.set_value(std::move(request.value));
  if (request.lease != 0) return enqueue(recipe);
  recipe.agent.grant(kDefaultLeaseSeconds, [this, &recipe](const auto& lease) {
    if (!lease || !recipe.call().is_open()) return end(recipe, lease ? api::Status() : lease.error());
    recipe.own.lease = lease->id;
    enqueue(recipe);
  });
}

// A contender that asks again keeps its place. A candidate may bring another value.
void LockCalls::enqueue(Recipe& recipe) {
  api::LeaderKey& own = recipe.own;
  own.key = fmt::format("{}/{:x}", own.name, own.lease);
  leave_place(recipe);
  const auto rival = contenders_.lower_bound({own.name, 0});
  const bool is_alone = rival == contenders_.end() || rival->first.first != own.name;
  set_place(recipe, 0);
  // With rivals, the oldest key is hardly its own. A count of the queue needs the same permission, and no search.
  std::optional<keys::RangeRequest> instead;
  if (!is_alone) instead = {.key = own.name + '/', .range_end = own.name + '0', .count_only = true};
  keys::TxnRequest txn{.compare = {created_in(own.key, 0)},
                       .success = {{keys::PutRequest{.key = own.key, .value = recipe.value, .lease = own.lease}}},
                       .failure = {{keys::RangeRequest{.key = own.key}}}};
  recipe.read_queue(&txn.success, instead);
  recipe.read_queue(&txn.failure, instead);
  recipe.agent.txn(std::move(txn), [this, &recipe](const Txn& response) {
    Call& call = recipe.call();
    if (!response) {
      const bool has_expired = call.has_outcome && response.error().code == api::StatusCode::not_found;
      return end(recipe, has_expired ? key_is_gone(call) : response.error());
    }
    set_place(recipe, found_by(*response, 1)->create_revision);
    recipe.has_inherited_key = !response->succeeded;
    call.has_outcome = true;
    if (response->succeeded) recipe.set_value({});
    if (!response->succeeded && call.method() == api::Method::campaign && found_by(*response, 2)->value != recipe.value)
      return replace_value(recipe);
    const keys::KeyValue* const oldest = found_by(*response, 0);
    oldest != nullptr && oldest->create_revision == recipe.own.rev ? on_queue(recipe, *response) : check_queue(recipe);
  });
}

void LockCalls::replace_value(Recipe& recipe) {
  const api::LeaderKey& own = recipe.own;
  recipe.agent.txn({.compare = {created_in(own.key, own.rev)},
                    .success = {{keys::PutRequest{.key = own.key, .value = recipe.value, .ignore_lease = true}}}},
                   [this, &recipe](const Txn& response) {
                     response ? check_queue(recipe) : retry_or_end(recipe, response.error(), &LockCalls::replace_value);
                   });
}

// L4
void LockCalls::check_queue(Recipe& recipe) {
  const auto place = contenders_.lower_bound({recipe.own.name, recipe.own.rev});
  if (!recipe.call().is_open() || place == contenders_.begin()) return search_queue(recipe);
  const api::LeaderKey& nearest = std::prev(place)->second->own;
  if (nearest.name != recipe.own.name || nearest.rev == 0) return search_queue(recipe);
  keys::TxnRequest txn;
  recipe.read_queue(&txn.success, keys::RangeRequest{.key = nearest.key});
  recipe.agent.txn(std::move(txn), [this, &recipe](const Txn& response) {
    if (!response) return retry_or_end(recipe, response.error(), &LockCalls::check_queue);
    const keys::KeyValue* const other = found_by(*response, 0);
    const bool must_wait = other != nullptr && other->create_revision < recipe.own.rev;
    must_wait || found_by(*response, 1) == nullptr ? on_queue(recipe, *response) : search_queue(recipe);
  });
}

void LockCalls::search_queue(Recipe& recipe) {
  if (!recipe.call().is_open()) return withdraw(recipe, {});
  keys::TxnRequest txn;
  recipe.read_queue(&txn.success);
  recipe.agent.txn(std::move(txn), [this, &recipe](const Txn& response) {
    response ? on_queue(recipe, *response) : retry_or_end(recipe, response.error(), &LockCalls::check_queue);
  });
}

void LockCalls::on_queue(Recipe& recipe, const keys::TxnResponse& response) {
  Call& call = recipe.call();
  const api::LeaderKey& own = recipe.own;
  const bool is_lock = call.method() == api::Method::lock;
  const keys::KeyValue* const mine = found_by(response, 1);
  if (mine == nullptr || mine->create_revision != own.rev) {
    return recipe.has_inherited_key && call.is_open() ? enqueue(recipe) : end(recipe, key_is_gone(call));  // L3
  }
  const keys::KeyValue* const other = found_by(response, 0);
  if (other == nullptr || other->create_revision == own.rev) {  // L1
    is_lock ? call.send(api::LockResponse{response.header, own.key})
            : call.send(api::CampaignResponse{response.header, own});
    return end(recipe);
  }
  if (!call.is_open()) return withdraw(recipe, {});
  const auto deletion_of = [from = response.header.revision + 1](const Bytes& key) {
    return api::WatchCreate{.key = key, .start_revision = from, .filters = {api::WatchFilter::no_put}};
  };
  recipe.agent.watch({deletion_of(other->key), deletion_of(own.key)}, [this, &recipe](const auto& events) {
    events ? check_queue(recipe) : retry_or_end(recipe, events.error(), &LockCalls::check_queue);
  });
}

// The key would block the lock for as long as its lease is renewed, so the deletion is repeated during an outage.
void LockCalls::withdraw(Recipe& recipe, const api::Status& status) {
  const api::LeaderKey& own = recipe.own;
  if (own.rev == 0) return end(recipe, status);
  leave_place(recipe);
  recipe.call().finish(status);
  const keys::RangeRequest all = oldest_key(own.name);
  keys::Compare none_is_older = created_in(all.key, own.rev - 1);
  none_is_older.range_end = all.range_end;
  none_is_older.result = keys::CompareResult::greater;
  const keys::TxnRequest unless_oldest{.compare = {none_is_older},
                                       .failure = {{keys::DeleteRequest{.key = own.key}}}};  // L2
  recipe.agent.txn({.compare = {created_in(own.key, own.rev)}, .success = {{unless_oldest}}},
                   [this, &recipe](const Txn& response) {
                     if (response || !is_transient(response.error())) return end(recipe);
                     recipe.agent.pause(kRetryPause, [this, &recipe] { withdraw(recipe, {}); });
                   });
}

// --- holders

void LockCalls::unlock(const CallPtr& call, api::UnlockRequest request) {
  Bytes& key = request.key;
  Recipe& recipe = begin(call, {});
  recipe.agent.txn({.success = {{keys::DeleteRequest{.key = std::move(key)}}}}, [this, &recipe](const Txn& response) {
    if (response) recipe.call().send(api::HeaderResponse{response->header});
    end(recipe, response ? api::Status() : response.error());
  });
}

void LockCalls::change_as_leader(const CallPtr& call, api::ProclaimRequest request) {
  if (!request.leader) return call->finish(recipe_error(R"("leader" field must be provided)"));
  const api::LeaderKey& leader = *request.leader;
  const bool resigns = call->method() == api::Method::resign;
  if (!resigns && leader.rev <= 0) return call->finish(not_leader());
  // The key keeps its lease, whichever one the request names.
  keys::Operation change{keys::PutRequest{.key = leader.key, .value = std::move(request.value), .ignore_lease = true}};
  if (resigns) change.request = keys::DeleteRequest{.key = leader.key};
  Recipe& recipe = begin(call, {});
  recipe.agent.txn({.compare = {created_in(leader.key, leader.rev)}, .success = {std::move(change)}},
                   [this, &recipe, resigns](const Txn& response) {
                     if (!response) return end(recipe, response.error());
                     if (!response->succeeded && !resigns) return end(recipe, not_leader());
                     recipe.call().send(api::HeaderResponse{response->header});
                     end(recipe);
                   });
}

// --- observers

void LockCalls::show_leader(const CallPtr& call, const api::LeaderRequest& request) {
  call->has_outcome = call->method() == api::Method::observe;
  Recipe& recipe = begin(call, request.name);
  if (call->method() == api::Method::observe) recipe.agent.tenant_of_events = std::exchange(call->tenant, nullptr);
  find_leader(recipe);
}

void LockCalls::find_leader(Recipe& recipe) {
  if (!recipe.call().is_open()) return end(recipe);
  recipe.agent.txn({.success = {{oldest_key(recipe.own.name)}}}, [this, &recipe](const Txn& response) {
    if (!response) return retry_or_end(recipe, response.error(), &LockCalls::find_leader);
    const keys::KeyValue* const leader = found_by(*response, 0);
    const int64_t revision = response->header.revision;
    if (recipe.call().method() == api::Method::observe && recipe.call().is_open()) {
      if (leader == nullptr) return await_leader(recipe, revision + 1);
      if (tenants::Tenant* const tenant = recipe.agent.tenant_of_events) {
        tenant->count_events(leader->key.size() + leader->value.size(), services_.cell.context().clock.now());
      }
      return follow_leader(recipe, *leader, revision);
    }
    if (leader != nullptr) recipe.call().send(api::LeaderResponse{response->header, *leader});
    end(recipe, leader != nullptr ? api::Status() : recipe_error("election: no leader"));
  });
}

void LockCalls::await_leader(Recipe& recipe, int64_t from) {
  const keys::RangeRequest all = oldest_key(recipe.own.name);
  recipe.agent.watch({{.key = all.key, .range_end = all.range_end, .start_revision = from}},
                     [this, &recipe](const auto& response) {
                       if (!response) return retry_or_end(recipe, response.error(), &LockCalls::find_leader);
                       const keys::KeyValue& first = response->events.front().kv;
                       follow_leader(recipe, first, first.mod_revision);
                     });
}

void LockCalls::follow_leader(Recipe& recipe, const keys::KeyValue& leader, int64_t revision) {
  recipe.call().send(api::LeaderResponse{services_.cell.header(revision), leader});
  recipe.agent.watch({{.key = leader.key, .start_revision = revision + 1}}, [this, &recipe](const auto& response) {
    if (!response) return retry_or_end(recipe, response.error(), &LockCalls::find_leader);
    for (const api::Event& event : response->events) {
      if (event.type == api::EventType::deletion) return find_leader(recipe);
      recipe.call().send(api::LeaderResponse{response->header, event.kv});
    }
  });
}

}  // namespace conclave::frontend::etcd
