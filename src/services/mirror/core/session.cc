#include "services/mirror/core/session.h"

namespace conclave::mirror {

std::unique_ptr<client::Client> make_client(const World& world, env::Network& network, const Cell& cell,
                                            Duration session_timeout) {
  client::Options options{.servers = cell.servers, .session_timeout = session_timeout, .seed = world.entropy.u64()};
  auto client = std::make_unique<client::Client>(world.clock, world.executor, network, std::move(options));
  for (const std::string_view identity : cell.auth) {
    const size_t colon = identity.find(':');
    // A refusal ends the session, with the state auth_failed.
    client->add_auth(identity.substr(0, colon), identity.substr(colon + 1), [](const client::Outcome<void>&) {});
  }
  return client;
}

}  // namespace conclave::mirror
