#include "server/tls/peer_tls.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <span>
#include <utility>

#include "base/log.h"
#include "security/tls/stream.h"
#include "server/tls/certificates.h"
#include "server/tls/client_view.h"
#include "server/tls/peer_trust.h"

namespace conclave::server {
namespace {

Result<std::shared_ptr<const tls::Context>> make_replica_context(const TlsSettings& files,
                                                                 const std::shared_ptr<const tls::ReplicaCheck>& check,
                                                                 int64_t now_s) {
  const auto credentials = read_credentials(files);
  if (!credentials) return std::unexpected(credentials.error());
  auto context = tls::make_replica_context(*credentials, check);
  if (!context) return context;
  for (const std::string& reason : what_clients_refuse(**context, {}, now_s)) {
    log::warning("tls", "other replicas will reject this replica's certificate or TLS settings", {{"reason", reason}});
  }
  return context;
}

bool is_good_for(const std::vector<std::string>& hosts, const PeerTlsSettings& settings, const tls::Context& context) {
  const tls::ReplicaCheck others{.hosts_count = settings.check_hosts, .hosts = hosts};
  return tls::judge_replica(SSL_CTX_get0_certificate(context.get()), others) == X509_V_OK;
}

}  // namespace

PeerHosts peer_hosts(const std::vector<settings::MemberSetting>& members, int64_t self) {
  PeerHosts hosts;
  for (const settings::MemberSetting& member : members) {
    for (const env::Address& address : member.peer_addresses) {
      hosts.all.push_back(address.host);
      if (member.id == self) hosts.own.push_back(address.host);
    }
  }
  return hosts;
}

bool is_for_this_replica(const PeerTlsSettings& settings, const PeerHosts& hosts, const tls::Context& context) {
  return is_good_for(hosts.own, settings, context);
}

TlsSettings peer_files(const PeerTlsSettings& peers, const TlsSettings& clients) {
  TlsSettings files = clients;
  if (!peers.certificate.empty()) {
    files.certificate = peers.certificate;
    files.key = peers.key;
    files.password = peers.password;
    files.password_file = peers.password_file;
  }
  if (!peers.authorities.empty()) {
    files.authorities = peers.authorities;
    files.authorities_password = peers.authorities_password;
    files.authorities_password_file = peers.authorities_password_file;
  }
  files.revocation = revocation_of(peers, clients);
  files.client_certificates = "need";
  files.client_hosts = false;
  // Both ends are ours, and take what is fast.
  files.versions = {"TLSv1.3"};
  files.ciphers = {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"};
  return files;
}

PeerTls::PeerTls(const PeerTlsSettings& settings, const TlsSettings& files, PeerHosts hosts, env::World world)
    : settings_(settings),
      hosts_(std::move(hosts)),
      world_(world),
      check_(std::make_shared<tls::ReplicaCheck>()),
      turnstile_(std::make_shared<tls::Turnstile>(world.clock, world.executor)),
      files_(world.executor, world.snapshot_worker, paths_of(files),
             [files, check = std::shared_ptr<const tls::ReplicaCheck>(check_), &clock = world.clock] {
               return make_replica_context(files, check, clock.wall_ms() / 1'000);
             }) {
  check_->hosts_count = settings_.check_hosts;
}

Result<> PeerTls::load() {
  auto context = files_.read();
  if (!context) return fail(context.error().kind, "TLS between replicas: " + context.error().message);
  newest_ = *std::move(context);
  take(newest_, "loaded the certificate for connections between replicas");
  review();
  files_.watch([this](std::optional<Result<Context>> read) {
    read ? renew(*std::move(read)) : review();
    expiry_.look(*context_, world_.clock.wall_ms() / 1'000);
  });
  return {};
}

std::unique_ptr<env::Stream> PeerTls::accepted(std::unique_ptr<env::Stream> stream, std::vector<std::string> hosts,
                                               Refused refused) {
  // Also those that only the configuration names: of members that came while this replica was away.
  hosts.insert(hosts.end(), hosts_.all.begin(), hosts_.all.end());
  check_->hosts = std::move(hosts);
  return std::make_unique<tls::TlsStream>(world_.clock, world_.executor, std::move(stream), tls::Side::accept,
                                          tls::Terms{.context = context_,
                                                     .plain_too = settings_.plain_too,
                                                     .host = "a replica of this cell",  // in the words of a refusal
                                                     .on_refused = std::move(refused),
                                                     .turnstile = turnstile_});
}

std::unique_ptr<env::Stream> PeerTls::connected(std::unique_ptr<env::Stream> stream, const std::string& host,
                                                Refused refused) {
  if (!settings_.connect) return stream;
  return std::make_unique<tls::TlsStream>(
      world_.clock, world_.executor, std::move(stream), tls::Side::connect,
      tls::Terms{
          .context = context_, .host = settings_.check_hosts ? host : std::string(), .on_refused = std::move(refused)});
}

void PeerTls::take(Context context, std::string_view what) {
  context_ = std::move(context);
  expiry_ = process::Expiry("replicas");
  log::info("tls", what,
            {{"subject", context_->subject()},
             {"expires", context_->expires()},
             {"connects", settings_.connect ? "with TLS" : "without TLS"},
             {"takes", settings_.plain_too ? "connections with and without TLS" : "only connections with TLS"}});
  if (is_good_for(hosts_.own, settings_, *context_)) return;
  log::warning("tls", kNotForUs,
               {{"subject", context_->subject()}, {"host", fmt::format("{}", fmt::join(hosts_.own, " "))}});
}

void PeerTls::renew(Result<Context> read) {
  if (read) newest_ = *read;
  review();
  if (read && newest_ == context_) return;
  log::error("tls", "cannot load the new certificate files for connections between replicas; keeping the old ones",
             {{"reason", !read                    ? read.error().message
                         : trust_.refusal.empty() ? "the certificate was not issued by a trusted CA"
                                                  : trust_.refusal}});
}

// A certificate that works is not replaced with one that would be refused. Either can change with time.
void PeerTls::review() {
  const auto is_good = [](const wire::admin::PeerTrust& trust) {
    return trust.refusal.empty() && !trust.has_unknown_issuer;
  };
  trust_ = trust_of(*newest_);
  if (newest_ == context_ || (!is_good(trust_) && is_good(trust_of(*context_)))) return;
  take(newest_, "the certificate files have changed: new connections between replicas use the new certificates");
}

wire::admin::PeerTrust PeerTls::trust_of(const tls::Context& context) const {
  wire::admin::PeerTrust trust = peer_trust_of(context, world_.clock.wall_ms() / 1'000);
  // The others know a replica that lists itself under a wildcard address by another name.
  const bool knows_own_name = std::ranges::none_of(
      hosts_.own, [](const std::string& host) { return host.empty() || host == "0.0.0.0" || host == "::"; });
  if (trust.refusal.empty() && knows_own_name && !is_good_for(hosts_.own, settings_, context))
    trust.refusal = kNotForUs;
  return trust;
}

}  // namespace conclave::server
