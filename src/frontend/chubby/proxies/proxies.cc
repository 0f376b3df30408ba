#include "frontend/chubby/proxies/proxies.h"

#include <algorithm>

#include "base/probe.h"
#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {
namespace {

// The gate knows a proxy by an id that no session has: theirs begin with the number of a replica, which is never 0.
constexpr uint64_t kProxyMark = uint64_t{1} << 55;

SessionId cacher_of(uint64_t proxy) {
  return SessionId(static_cast<int64_t>(kProxyMark | proxy));
}

void tell_proxy(ClientLink* link, const wire::FromMaster& message) {
  if (link != nullptr) link->send(wire::frame_of(message));
}

std::string principal_of(const state::Identity& identity) {
  return identity.scheme + ':' + identity.id;
}

}  // namespace

// --- proxies

void Proxies::closed(uint64_t proxy) {
  const auto found = proxies_.find(proxy);
  if (found == proxies_.end()) return;
  found->second.link = nullptr;
  end_if_unused(proxy);
}

void Proxies::end_if_unused(uint64_t proxy) {
  if (const Proxy& known = proxies_.at(proxy); known.link != nullptr || known.bound > 0) return;
  proxies_.erase(proxy);
  gate_.ended(cacher_of(proxy));
}

void Proxies::renew(uint64_t proxy, uint64_t number, std::vector<uint64_t> clients) {
  barrier_.after([this, proxy, number, clients = std::move(clients)](Instant, Budget& budget) {
    budget.spend(clients.size() * cost::kItem);
    confirm(proxy, number, clients);
  });
}

void Proxies::confirm(uint64_t proxy, uint64_t number, const std::vector<uint64_t>& clients) {
  const auto found = proxies_.find(proxy);
  if (found == proxies_.end()) return;
  wire::FromMaster message;
  message.mutable_renewed()->set_number(number);
  for (const uint64_t client : clients) {
    const auto session = clients_.find({proxy, client});
    if (session == clients_.end() || !replica_.renew(session->second)) message.mutable_renewed()->add_refused(client);
  }
  tell_proxy(found->second.link, message);
}

void Proxies::dropped(uint64_t proxy, const std::string& path) {
  gate_.acted_on(cacher_of(proxy), {path}, /*fail_over=*/false);
}

size_t Proxies::connected() const {
  return static_cast<size_t>(
      std::ranges::count_if(proxies_, [](const auto& one) { return one.second.link != nullptr; }));
}

// --- sessions

void Proxies::attached(SessionId id, Route route) {
  if (route.direct()) return;
  Proxy& proxy = proxies_.at(route.proxy);
  clients_[route] = id;
  bound_.emplace(id, route);
  ++proxy.bound;
  wire::FromMaster message;
  message.mutable_identified()->set_client(route.client);
  for (const state::Identity& identity : sessions_.at(id).identities) {
    message.mutable_identified()->add_identities(principal_of(identity));
  }
  tell_proxy(proxy.link, message);
}

void Proxies::detached(Route route) {
  clients_.erase(route);
}

void Proxies::release(SessionId id, Route route) {
  for (auto at = bound_.lower_bound({id, Route()}); at != bound_.end() && at->first == id;) {
    const Route former = at->second;
    if (former == route) {
      ++at;
      continue;
    }
    at = bound_.erase(at);
    Proxy& proxy = proxies_.at(former.proxy);
    wire::FromMaster message;
    message.mutable_released()->set_client(former.client);
    tell_proxy(proxy.link, message);
    --proxy.bound;
    end_if_unused(former.proxy);
  }
}

// --- caches

bool Proxies::let_cache(const Asked& asked, std::string_view path, std::optional<state::NodeKind> kind) {
  const auto let = [&](SessionId cacher) {
    return kind ? gate_.let_cache(cacher, path, *kind) : gate_.let_cache_absence(cacher, path);
  };
  const Session& session = sessions_.at(asked.session);
  if (!session.may_cache) return false;
  if (session.route.direct() || !let(cacher_of(session.route.proxy))) return let(asked.session);
  wire::FromMaster message;
  wire::Cacheable& cacheable = *message.mutable_cacheable();
  cacheable.set_client(session.route.client);
  cacheable.set_call(asked.call.number());
  cacheable.set_path(std::string(path));
  if (kind) cacheable.set_reader(reader_of(path, session.identities));
  tell_proxy(proxies_.at(session.route.proxy).link, message);
  return true;
}

// A list permits a set of identities only if it permits one of them, and the client has just been permitted.
std::string Proxies::reader_of(std::string_view path, const state::Identities& who) const {
  const state::Service& state = replica_.state();
  if (state.get(path, {})) return {};
  const auto enough =
      std::ranges::find_if(who, [&](const state::Identity& one) { return state.get(path, {one}).has_value(); });
  return principal_of(enough != who.end() ? *enough : state::super_identities().front());
}

bool Proxies::invalidate(SessionId cacher, const std::string& path) {
  const auto id = static_cast<uint64_t>(cacher.value);
  const auto found = proxies_.find(id ^ kProxyMark);
  if (found == proxies_.end()) return false;
  if (found->second.link == nullptr) CONCLAVE_PROBE("chubby.change-waits-for-a-lost-proxy");
  wire::FromMaster message;
  message.mutable_drop()->set_path(path);
  tell_proxy(found->second.link, message);
  return true;
}

}  // namespace conclave::frontend::chubby
