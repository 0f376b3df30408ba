// The connections of proxies at one replica, from their Welcome until the last of their clients is disconnected. Loop
// thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "frontend/chubby/connection.h"
#include "frontend/chubby/member_list.h"
#include "frontend/chubby/proxies/relay.h"
#include "frontend/chubby/settings.h"

namespace conclave::frontend::chubby {

class ProxyLinks {
 public:
  void add(Connection* link, std::unique_ptr<Relay> relay);
  bool contains(uint64_t number) const { return open_.contains(number); }
  // The connection has ended. It is kept until disconnect_clients() is done with it. REQUIRES: it is one of these.
  void gone(std::unique_ptr<Connection> link);
  // Disconnects the clients of proxies that have gone, and then notifies `proxies`, unless that is null. Returns false
  // if the budget was not enough.
  bool disconnect_clients(Proxies* proxies, Budget& budget);
  // Closes all connections; the proxies tell their clients.
  void finish_all();
  // Closes the connections of proxies that are silent or do not read. Call it once in every `tick`.
  void on_tick(Duration tick, const Settings& settings);
  // Sends the members to the proxies whose list is outdated.
  void update_members(MemberList& members);

 private:
  struct Open {
    Connection* link = nullptr;
    std::unique_ptr<Relay> relay;
  };
  struct Gone {
    std::unique_ptr<Connection> link;
    std::unique_ptr<Relay> relay;
  };

  std::map<uint64_t, Open> open_;  // by connection
  std::deque<Gone> gone_;
};

}  // namespace conclave::frontend::chubby
