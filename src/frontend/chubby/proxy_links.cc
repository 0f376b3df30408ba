#include "frontend/chubby/proxy_links.h"

#include <utility>

#include "base/log.h"
#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {

void ProxyLinks::add(Connection* link, std::unique_ptr<Relay> relay) {
  link->relay_to(relay.get());
  open_[link->number()] = {.link = link, .relay = std::move(relay)};
  log::info("chubby", "a proxy has connected", {{"proxy", link->peer()}});
}

void ProxyLinks::gone(std::unique_ptr<Connection> link) {
  log::info("chubby", "a proxy has disconnected", {{"proxy", link->peer()}, {"reason", link->why_closed()}});
  std::unique_ptr<Relay> relay = std::move(open_.extract(link->number()).mapped().relay);
  gone_.push_back({.link = std::move(link), .relay = std::move(relay)});
}

bool ProxyLinks::disconnect_clients(Proxies* proxies, Budget& budget) {
  for (; !gone_.empty(); gone_.pop_front()) {
    if (!gone_.front().relay->close(budget)) return false;
    if (proxies != nullptr) proxies->closed(gone_.front().link->number());
  }
  return true;
}

void ProxyLinks::finish_all() {
  for (const auto& [number, proxy] : open_) proxy.link->finish();
}

void ProxyLinks::update_members(MemberList& members) {
  for (const auto& [number, proxy] : open_) {
    const auto update = members.update_for(*proxy.link);
    if (!update) continue;
    wire::FromMaster message;
    message.mutable_relayed()->set_frame(wire::frame_of(*update));
    proxy.link->send(wire::frame_of(message));
  }
}

// Silence is counted in ticks: a pause of this process is no fault of the proxy.
void ProxyLinks::on_tick(Duration tick, const Settings& settings) {
  constexpr size_t kUnsentClientsOfProxy = 8;  // a proxy may leave as much unread as so many clients
  for (auto next = open_.begin(); next != open_.end();) {
    const Open& proxy = (next++)->second;
    if (tick * proxy.relay->tick() > settings.lease / 2) {
      proxy.link->fail("the proxy sent no heartbeat for half of the session lease time");
    } else if (proxy.link->unsent_bytes() / kUnsentClientsOfProxy > settings.limits.unsent_bytes_max) {
      proxy.link->fail("the proxy is not reading the responses for its clients");
    }
  }
}

}  // namespace conclave::frontend::chubby
