#include "services/ensemble/ensemble_network.h"

#include <utility>

#include "base/codec/base64.h"
#include "base/log.h"

namespace conclave::cli {
namespace {

constexpr Duration kLogInterval = Duration::seconds(1);  // others can cause these lines at will
constexpr size_t kNonceBytes = 30;

// Java speaks TLS 1.2 unless it is told otherwise, and has ciphers of its own.
server::TlsSettings files_of(const server::Configuration& configuration) {
  server::TlsSettings files = server::peer_files(configuration.peer_tls, configuration.tls);
  files.versions = server::TlsSettings().versions;
  files.ciphers.clear();
  return files;
}

}  // namespace

EnsembleNetwork::EnsembleNetwork(const server::Configuration& configuration, std::shared_ptr<const ServerLogins> logins,
                                 env::World world, Hosts hosts)
    : world_(world), logins_(std::move(logins)), hosts_(std::move(hosts)) {
  if (configuration.peer_tls.offered()) {
    tls_.emplace(configuration.peer_tls, files_of(configuration),
                 server::peer_hosts(configuration.cell.members, configuration.replica.id), world);
  }
}

Result<std::unique_ptr<env::Listener>> EnsembleNetwork::listen(const env::Address& address, Accept accept) {
  return world_.network.listen(address, [this, accept = std::move(accept)](auto stream) mutable {
    if (tls_) {
      std::vector<std::string> hosts = hosts_();
      hosts.push_back(stream->peer().host);  // an observer may be listed nowhere: ZooKeeper asks for no more than this
      stream = tls_->accepted(std::move(stream), std::move(hosts), log_refusal());
    }
    accept(log_in(std::move(stream), LoginSide::accepts));
  });
}

void EnsembleNetwork::connect(const env::Address& address, Duration timeout, Connected done) {
  world_.network.connect(address, timeout, [this, host = address.host, done = std::move(done)](auto stream) mutable {
    if (!stream) return done(std::unexpected(stream.error()));
    if (tls_) stream = tls_->connected(*std::move(stream), host, log_refusal());
    done(log_in(*std::move(stream), LoginSide::connects));
  });
}

std::unique_ptr<env::Stream> EnsembleNetwork::log_in(std::unique_ptr<env::Stream> stream, LoginSide side) {
  if (logins_ == nullptr) return stream;
  return behind_login(std::move(stream), side, logins_, base64_encode(world_.entropy.bytes(kNonceBytes)),
                      log_refusal());
}

os::PeerGuard::Refused EnsembleNetwork::log_refusal() {
  return [this](const env::Address& other, const Error& reason) {
    const Instant now = world_.clock.now();
    if (logged_ && now - *logged_ < kLogInterval) return;
    logged_ = now;
    log::warning("ensemble", "a connection with another server failed",
                 {{"address", to_string(other)}, {"reason", reason.message}});
  };
}

}  // namespace conclave::cli
