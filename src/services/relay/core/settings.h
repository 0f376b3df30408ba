// Settings and limits of a relay. docs/internals/design/etcd.md explains them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/time.h"
#include "env/network.h"
#include "wire/etcd/status.h"
#include "wire/http2/limits.h"

namespace conclave::relay {

namespace api = wire::etcd;

struct Limits : http2::Limits {
  size_t connections_max = 9'000;
  size_t buffer_bytes_max = size_t{1} << 30;  // in all: the connection with the most is dropped
  Duration patience = Duration::seconds(10);  // until the first bytes of a client have told its protocol
};

struct Settings {
  std::vector<env::Address> listen;
  env::Address server;  // its etcd.port
  Limits limits;
};

}  // namespace conclave::relay
