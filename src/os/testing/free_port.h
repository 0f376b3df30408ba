// For tests whose program must be told a port before it listens.
#pragma once

#include <cstdint>
#include <sys/socket.h>
#include <vector>

#include "base/assert.h"
#include "os/network/socket.h"

namespace conclave::os {

// Reserves a TCP or UDP port of 127.0.0.1 until the process exits. Nothing listens on it and the kernel assigns it to
// no other socket, but a socket with SO_REUSEADDR can bind it.
inline uint16_t free_port(int type = SOCK_STREAM) {
  static std::vector<Fd> reservations;
  const int fd = reservations.emplace_back(socket(AF_INET, type | SOCK_CLOEXEC, 0)).get();
  const SocketAddress any = resolve_literal({.host = "127.0.0.1", .port = 0}).front();
  const int on = 1;
  const bool reserved =
      bind(fd, any.get(), any.size) == 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0;
  CONCLAVE_ASSERT(reserved);
  return local_address(fd).port;
}

}  // namespace conclave::os
