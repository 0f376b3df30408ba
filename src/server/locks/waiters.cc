#include "server/locks/waiters.h"

#include <nlohmann/json.hpp>
#include <ranges>

#include "base/codec/text.h"

namespace conclave::server {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr Duration kFreshWaiters = Duration::seconds(5);
constexpr size_t kToldAtOnce = 2'000;  // holders and waiters
constexpr size_t kToldOfOne = 100;     // of each kind, of one lock
constexpr size_t kWantedClientsMax = 3'000;
constexpr std::string_view kAskWaiters = "waiters";
constexpr std::string_view kAskClients = "lock-clients ";  // Session IDs follow, separated by spaces.

bool is_session_pair(const OrderedJson& one) {
  return one.is_array() && one.size() == 2 && one[0].is_number_integer();
}

}  // namespace

const Waiters::Lines* Waiters::look() {
  if (const auto* const master = locks_.master()) return &master->lock_queue().lines();
  if (ask_) ask_(kAskWaiters);
  const bool is_fresh = heard_at_ != Instant() && clock_.now() - heard_at_ <= kFreshWaiters;
  return is_fresh ? &heard_ : nullptr;
}

std::string Waiters::client_of(SessionId session) const {
  if (locks_.master() != nullptr) return locks_.client_of(session);
  const auto wanted = wanted_.find(session);
  if (wanted != wanted_.end() && !wanted->second.address.empty()) return wanted->second.address;
  const auto client = clients_.find(session);
  return client == clients_.end() ? "" : client->second;
}

void Waiters::want_client(SessionId session) {
  if (locks_.master() != nullptr) return;
  if (wanted_.size() < kWantedClientsMax || wanted_.contains(session)) wanted_[session].at = clock_.now();
}

void Waiters::ask_for_clients() {
  std::erase_if(wanted_, [now = clock_.now()](const auto& one) { return now - one.second.at > kFreshWaiters; });
  if (wanted_.empty() || !ask_ || locks_.master() != nullptr) return;
  std::string question(kAskClients);
  for (const auto& [session, wanted] : wanted_) question.append(std::to_string(session.value)).push_back(' ');
  ask_(question);
}

// Returns {"addresses": [[session, address], ...]} for those sessions whose clients are connected.
OrderedJson Waiters::tell_clients(std::string_view sessions) const {
  OrderedJson addresses = OrderedJson::array();
  for (size_t count = 0; count < kWantedClientsMax && !sessions.empty(); ++count) {
    const auto id = parse_number<int64_t>(take_until(' ', &sessions));
    if (!id) break;
    const std::string address = locks_.client_of(SessionId(*id));
    if (!address.empty()) addresses.push_back({*id, address});
  }
  return {{"addresses", std::move(addresses)}};
}

void Waiters::hear_clients(const OrderedJson& addresses) {
  for (auto& [session, wanted] : wanted_) {
    wanted.address.clear();
    clients_.erase(session);
  }
  for (const OrderedJson& one : addresses) {
    if (!is_session_pair(one) || !one[1].is_string()) continue;
    const auto wanted = wanted_.find(SessionId(one[0].get<int64_t>()));
    if (wanted != wanted_.end()) wanted->second.address = one[1].get<std::string>();
  }
}

// {"lines": {"/a": [[session, is it shared], ...]}, "clients": [[session, address], ...]}, with those that have the
// lock. A candidate in an election has null as its second element.
OrderedJson Waiters::tell(std::string_view question) const {
  const auto* const master = locks_.master();
  if (master == nullptr) return nullptr;
  if (question.starts_with(kAskClients)) return tell_clients(question.substr(kAskClients.size()));
  if (question != kAskWaiters) return nullptr;
  OrderedJson lines = OrderedJson::object(), clients = OrderedJson::array();
  const auto add_client = [&](SessionId session) { clients.push_back({session.value, locks_.client_of(session)}); };
  size_t path_bytes = 0;
  for (const auto& [path, line] : master->lock_queue().lines()) {
    if (clients.size() + path_bytes / 128 >= kToldAtOnce) break;
    path_bytes += path.size();
    OrderedJson& waiters = lines[path] = OrderedJson::array();
    for (const frontend::chubby::Waiter& waiter : line | std::views::take(kToldOfOne)) {
      const OrderedJson is_shared = waiter.mode == state::LockMode::shared;
      waiters.push_back({waiter.holder.session.value, waiter.stands_by ? OrderedJson() : is_shared});
      add_client(waiter.holder.session);
    }
    const state::Lock* const lock = replica_.state().lock(path);
    if (lock == nullptr) continue;
    for (const state::LockPlace& place : lock->places() | std::views::take(kToldOfOne)) {
      add_client(place.holder.session);
    }
  }
  return {{"lines", std::move(lines)}, {"clients", std::move(clients)}};
}

void Waiters::hear(const OrderedJson& told) {
  if (const auto addresses = told.find("addresses"); addresses != told.end()) return hear_clients(*addresses);
  heard_.clear();
  clients_.clear();
  const auto lines = told.find("lines"), clients = told.find("clients");
  if (lines == told.end() || !lines->is_object() || clients == told.end()) return;
  for (const auto& [path, waiters] : lines->items()) {
    for (const OrderedJson& one : waiters) {
      if (!is_session_pair(one) || (!one[1].is_boolean() && !one[1].is_null())) return;
      frontend::chubby::Waiter waiter;
      waiter.holder.session = SessionId(one[0].get<int64_t>());
      waiter.stands_by = one[1].is_null();
      waiter.mode = one[1] == true ? state::LockMode::shared : state::LockMode::exclusive;
      heard_[path].push_back(waiter);
    }
  }
  for (const OrderedJson& one : *clients) {
    if (is_session_pair(one) && one[1].is_string())
      clients_[SessionId(one[0].get<int64_t>())] = one[1].get<std::string>();
  }
  heard_at_ = clock_.now();
}

}  // namespace conclave::server
