#include "process/systemd.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <iterator>
#include <sys/socket.h>
#include <sys/un.h>

#include "os/fd.h"

namespace conclave::process {

std::string notify_socket() {
  const char* const socket = std::getenv("NOTIFY_SOCKET");
  return socket == nullptr ? "" : socket;
}

bool notify(const std::string& socket, Transition transition, std::string_view status) {
  std::string assignments = transition == Transition::ready      ? "READY=1\n"
                            : transition == Transition::stopping ? "STOPPING=1\n"
                                                                 : "";
  assignments += "STATUS=";
  std::ranges::replace_copy(status, std::back_inserter(assignments), '\n',
                            ' ');  // a line break would start another one
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if (socket.empty() || socket.size() >= sizeof(address.sun_path)) return false;
  std::ranges::copy(socket, address.sun_path);
  if (address.sun_path[0] == '@') address.sun_path[0] = '\0';  // an abstract one
  const os::Fd fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket.size());
  return fd && ::sendto(fd.get(), assignments.data(), assignments.size(), MSG_DONTWAIT | MSG_NOSIGNAL,
                        reinterpret_cast<const sockaddr*>(&address), size) >= 0;
}

}  // namespace conclave::process
