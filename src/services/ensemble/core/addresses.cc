#include "services/ensemble/core/addresses.h"

#include <utility>

#include "base/log.h"

namespace conclave::ensemble {

Result<Listeners> listen_at(env::Network& network, const Addresses& addresses,
                            const std::function<void(std::unique_ptr<env::Stream>)>& accept) {
  Listeners listeners;
  Error last{.message = "this server has no quorum or election address to listen on"};
  for (const env::Address& address : addresses) {
    auto listener = network.listen(address, accept);
    if (listener) {
      listeners.push_back(*std::move(listener));
      continue;
    }
    last = listener.error();
    if (addresses.size() > 1) {
      log::warning("ensemble", "cannot listen on one of this server's addresses",
                   {{"address", to_string(address)}, {"reason", last.message}});
    }
  }
  if (listeners.empty()) return std::unexpected(last);
  return listeners;
}

void connect_to_any(env::Network& network, const Addresses& addresses, Duration timeout, env::Network::Connected done) {
  struct Attempts {
    size_t left;
    env::Network::Connected done;
  };
  const auto attempts = std::make_shared<Attempts>(Attempts{.left = addresses.size(), .done = std::move(done)});
  for (const env::Address& address : addresses) {
    network.connect(address, timeout, [attempts](auto stream) {
      --attempts->left;
      if (!attempts->done || (!stream && attempts->left > 0)) return;
      std::exchange(attempts->done, {})(std::move(stream));
    });
  }
}

}  // namespace conclave::ensemble
