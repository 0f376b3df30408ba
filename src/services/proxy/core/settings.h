// Settings and figures of a proxy. Plain data.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"
#include "client/chubby/encryption.h"
#include "env/clients/client_limits.h"
#include "env/network.h"

namespace conclave::proxy {

struct Settings {
  std::vector<env::Address> listen;
  std::vector<env::Address> replicas;                    // at least one
  std::string cell;                                      // that it must be; empty: whichever answers
  std::shared_ptr<const chubby::Encryption> encryption;  // to the cell; null: none
  size_t connections_max = 100'000;
  size_t cache_bytes_max = 256 << 20;
  size_t unsent_bytes_max = 128 << 20;  // to a client, or to the master; beyond it the client is disconnected
  Duration hello_timeout = Duration::seconds(5);
  env::ClientLimits buffers = {};  // of all clients together
};

// Since the start.
struct Figures {
  uint64_t links = 0;        // connections to a master that were welcomed
  uint64_t sessions = 0;     // connections of clients that were welcomed
  uint64_t turned_away = 0;  // clients that were sent elsewhere before that
  uint64_t leases = 0;       // granted to clients
  uint64_t renewals = 0;     // messages that asked the master for them
  uint64_t calls_relayed = 0;
  uint64_t cache_hits = 0;
  uint64_t drops = 0;  // names that the master invalidated
};

}  // namespace conclave::proxy
