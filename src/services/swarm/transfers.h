// This process as a peer of BitTorrent (BT-02, BT-03), by libtorrent: it fetches contents, verifies each piece, and
// serves what it has. Loop thread only.
//
// It talks only to the trackers and web servers that it is given, and to the peers that they name or that call it:
// there is no DHT, no local discovery, no peer exchange and no port mapping.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "client/rollout/contents/transfers.h"
#include "env/executor.h"
#include "env/network.h"

namespace conclave::cli {

struct PeerOptions {
  env::Address listen = {.host = "0.0.0.0"};  // a literal address; port 0: a free one
  std::string site;                           // empty: trackers go by the network
  uint64_t upload_limit = 0;                  // bytes a second; 0: none
  uint64_t download_limit = 0;
};

// `changed` and the errors: as for rollout::Transfers::Start.
Result<std::unique_ptr<rollout::Transfers>> start_transfers(env::Executor& executor, const PeerOptions& options,
                                                            std::function<void()> changed);

}  // namespace conclave::cli
