#include "os/network/multicast.h"

#include <cerrno>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <utility>

#include "os/error.h"
#include "os/network/datagrams.h"
#include "os/network/socket.h"

namespace conclave::os {
namespace {

bool is_multicast(const SocketAddress& address) {
  if (address.storage.ss_family == AF_INET6) {
    return IN6_IS_ADDR_MULTICAST(&reinterpret_cast<const sockaddr_in6&>(address.storage).sin6_addr);
  }
  return IN_MULTICAST(ntohl(reinterpret_cast<const sockaddr_in&>(address.storage).sin_addr.s_addr));
}

// The number of the interface that has this address. 0: none has.
unsigned interface_of(const std::string& host) {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return 0;
  unsigned found = 0;
  for (const ifaddrs* it = first; it != nullptr && found == 0; it = it->ifa_next) {
    if (it->ifa_addr == nullptr) continue;
    const int family = it->ifa_addr->sa_family;
    SocketAddress address;
    if (family == AF_INET) {
      reinterpret_cast<sockaddr_in&>(address.storage) = *reinterpret_cast<const sockaddr_in*>(it->ifa_addr);
      address.size = sizeof(sockaddr_in);
    } else if (family == AF_INET6) {
      reinterpret_cast<sockaddr_in6&>(address.storage) = *reinterpret_cast<const sockaddr_in6*>(it->ifa_addr);
      address.size = sizeof(sockaddr_in6);
    } else {
      continue;
    }
    if (address.numeric().host == host) found = if_nametoindex(it->ifa_name);
  }
  freeifaddrs(first);
  return found;
}

}  // namespace

Result<std::unique_ptr<env::DatagramSocket>> Multicast::join(const env::Address& group, const std::string& host,
                                                             env::Network::Receive receive) {
  const std::string doing = "listen to " + to_string(group);
  const auto found = resolve_literal(group);
  if (found.empty() || !is_multicast(found.front())) {
    return fail(ErrorKind::invalid_argument, doing + ": not a multicast address");
  }
  SocketAddress address = found.front();
  const unsigned interface = interface_of(host);
  if (interface == 0) {
    return fail(ErrorKind::invalid_argument, doing + ": no interface of this machine has the address " + host);
  }

  const int family = address.storage.ss_family;
  // A link-local group such as ff02::77 exists once per interface, and bind() has to be told which one is meant.
  if (family == AF_INET6) reinterpret_cast<sockaddr_in6&>(address.storage).sin6_scope_id = interface;
  const int level = family == AF_INET6 ? IPPROTO_IPV6 : IPPROTO_IP;
  Fd fd(socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  group_req request{.gr_interface = interface, .gr_group = address.storage};
  const ip_mreqn way{.imr_multiaddr = {}, .imr_address = {}, .imr_ifindex = static_cast<int>(interface)};
  const bool is_open =
      fd && setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
      bind(fd.get(), address.get(), address.size) == 0 &&
      setsockopt(fd.get(), level, MCAST_JOIN_GROUP, &request, sizeof(request)) == 0 &&
      (family == AF_INET6 ? setsockopt(fd.get(), level, IPV6_MULTICAST_IF, &interface, sizeof(interface))
                          : setsockopt(fd.get(), level, IP_MULTICAST_IF, &way, sizeof(way))) == 0;
  if (!is_open) return std::unexpected(errno_error(errno, "listen to", to_string(group)));
  return std::make_unique<UdpSocket>(loop_, std::move(fd), std::move(receive));
}

}  // namespace conclave::os
