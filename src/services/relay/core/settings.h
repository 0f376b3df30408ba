// Settings and limits of a relay. docs/internals/design/etcd.md explains them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/time.h"
#include "env/network.h"

namespace conclave::relay {

struct Limits {
  size_t connections_max = 9'000;
  uint32_t calls_max = 20'000;                // on one connection; the server takes no more either
  size_t partial_bytes_max = 64 << 20;        // of requests that have arrived in part, on one connection
  size_t congested_bytes = 1 << 20;           // unsent to one side, above which the other is not read
  size_t pause_bytes = 2 << 20;               // of a call's answers that wait, above which the server holds it back
  size_t buffer_bytes_max = size_t{1} << 30;  // in all: the connection with the most is dropped
  Duration patience = Duration::seconds(10);  // until the first bytes of a client have told its protocol
};

struct Settings {
  std::vector<env::Address> listen;
  env::Address server;  // its etcd.port
  Limits limits;
};

}  // namespace conclave::relay
