#include "server/locks/waiters.h"

#include <nlohmann/json.hpp>
#include <ranges>

namespace conclave::server {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr Duration kFreshWaiters = Duration::seconds(5);
constexpr size_t kToldAtOnce = 2'000;  // holders and waiters
constexpr size_t kToldOfOne = 100;     // of each kind, of one lock

}  // namespace

const Waiters::Lines* Waiters::look() {
  if (const auto* const master = locks_.master()) return &master->lock_queue().lines();
  if (ask_) ask_();
  const bool is_fresh = heard_at_ != Instant() && clock_.now() - heard_at_ <= kFreshWaiters;
  return is_fresh ? &heard_ : nullptr;
}

std::string Waiters::client_of(SessionId session) const {
  if (locks_.master() != nullptr) return locks_.client_of(session);
  const auto client = clients_.find(session);
  return client == clients_.end() ? "" : client->second;
}

// {"lines": {"/a": [[session, is it shared], ...]}, "clients": [[session, address], ...]}, with those that have the
// lock.
OrderedJson Waiters::tell() const {
  const auto* const master = locks_.master();
  if (master == nullptr) return nullptr;
  OrderedJson lines = OrderedJson::object(), clients = OrderedJson::array();
  const auto add_client = [&](SessionId session) { clients.push_back({session.value, locks_.client_of(session)}); };
  size_t path_bytes = 0;
  for (const auto& [path, line] : master->lock_queue().lines()) {
    if (clients.size() + path_bytes / 128 >= kToldAtOnce) break;
    path_bytes += path.size();
    OrderedJson& waiters = lines[path] = OrderedJson::array();
    for (const frontend::chubby::Waiter& waiter : line | std::views::take(kToldOfOne)) {
      waiters.push_back({waiter.holder.session.value, waiter.mode == state::LockMode::shared});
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
  heard_.clear();
  clients_.clear();
  const auto lines = told.find("lines"), clients = told.find("clients");
  if (lines == told.end() || !lines->is_object() || clients == told.end()) return;
  const auto is_pair = [](const OrderedJson& one) {
    return one.is_array() && one.size() == 2 && one[0].is_number_integer();
  };
  for (const auto& [path, waiters] : lines->items()) {
    for (const OrderedJson& one : waiters) {
      if (!is_pair(one) || !one[1].is_boolean()) return;
      frontend::chubby::Waiter waiter;
      waiter.holder.session = SessionId(one[0].get<int64_t>());
      waiter.mode = one[1].get<bool>() ? state::LockMode::shared : state::LockMode::exclusive;
      heard_[path].push_back(waiter);
    }
  }
  for (const OrderedJson& one : *clients) {
    if (is_pair(one) && one[1].is_string()) clients_[SessionId(one[0].get<int64_t>())] = one[1].get<std::string>();
  }
  heard_at_ = clock_.now();
}

}  // namespace conclave::server
