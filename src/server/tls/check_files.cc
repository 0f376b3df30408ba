#include "server/tls/check_files.h"

#include <fmt/format.h>
#include <string>
#include <string_view>
#include <vector>

#include "server/tls/certificates.h"
#include "server/tls/client_view.h"

namespace conclave::server {
namespace {

constexpr int64_t kSoon = int64_t{14} * 86'400;

// Null, after an error: the files cannot be used.
std::shared_ptr<const tls::Context> read(const TlsSettings& settings, std::string_view purpose,
                                         const settings::SourceLine& where, settings::Problems* problems) {
  const auto credentials = read_credentials(settings);
  auto made = credentials ? tls::Context::make(*credentials) : std::unexpected(credentials.error());
  if (!made) problems->error(where, fmt::format("{}: {}", purpose, made.error().message));
  return made.value_or(nullptr);
}

void warn_of_end(const tls::Context& shown, std::string_view what, const settings::SourceLine& where, int64_t now_s,
                 settings::Problems* problems) {
  if (shown.expires_s() - now_s > kSoon) return;
  problems->warn(
      where, fmt::format("{} {} on {}", what, shown.expires_s() > now_s ? "expires" : "has expired", shown.expires()));
}

void warn_of_refusal(const tls::Context& shown, std::string_view setting, const std::vector<std::string>& hosts,
                     const settings::SourceLine& where, int64_t now_s, settings::Problems* problems) {
  for (const std::string& reason : what_clients_refuse(shown, hosts, now_s)) {
    problems->warn(where, fmt::format("{}: {}", setting, reason));
  }
}

}  // namespace

void check_files(const TlsSettings& tls, const settings::MemberSetting& self, const settings::SourceLine& where,
                 int64_t now_s, settings::Problems* problems) {
  if (!tls.offered()) return;
  const auto shown = read(tls, "TLS for clients", where, problems);
  if (shown == nullptr) return;
  warn_of_end(*shown, "tls.certificate:", where, now_s, problems);
  warn_of_refusal(*shown, "tls.certificate", client_hosts(tls, self), where, now_s, problems);
}

void check_files(const PeerTlsSettings& peers, const TlsSettings& tls, const PeerHosts& hosts,
                 const settings::SourceLine& where, int64_t now_s, settings::Problems* problems) {
  if (!peers.offered() || hosts.own.empty()) return;
  const auto shown = read(peer_files(peers, tls), "TLS between replicas", where, problems);
  if (shown == nullptr) return;
  warn_of_end(*shown, "tls.peers: this replica's peer certificate", where, now_s, problems);
  warn_of_refusal(*shown, "tls.peers", {}, where, now_s, problems);
  if (!is_for_this_replica(peers, hosts, *shown)) problems->warn(where, fmt::format("tls.peers: {}", kNotForUs));
}

}  // namespace conclave::server
