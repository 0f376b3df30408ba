#include "server/tls/certificates.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "base/log.h"
#include "os/files/secret_file.h"
#include "os/read_file.h"
#include "security/tls/alpn.h"
#include "server/tls/client_view.h"
#include "settings/load.h"
#include "settings/spelling/text_encoding.h"

namespace conclave::server {
namespace {

std::unexpected<Error> wrong(const std::string& path, std::string_view reason) {
  return fail(ErrorKind::invalid_argument, fmt::format("{} {}", path, reason));
}

// Text with a mark of its encoding is text; all else may be binary.
Result<std::string> read_store(const std::string& path) {
  auto content = os::read_whole_file(path);
  if (!content) return wrong(path, content.error().message);
  const bool marked =
      content->starts_with("\xEF\xBB\xBF") || content->starts_with("\xFF\xFE") || content->starts_with("\xFE\xFF");
  if (!marked) return content;
  auto text = settings::decode_text(*content);
  if (!text) return wrong(path, text.error().message);
  return text;
}

Result<std::string> read_password(const std::string& given, const std::string& path) {
  if (path.empty()) return given;
  if (auto safe = os::check_secret(path); !safe) return std::unexpected(safe.error());
  const auto text = settings::read_text(os::read_whole_file, path);
  if (!text) return wrong(path, text.error().message);
  return text->substr(0, text->find('\n'));
}

Result<tls::StoreFile> read_file(const std::string& path, const std::string& password,
                                 const std::string& password_file) {
  auto secret = read_password(password, password_file);
  if (!secret) return std::unexpected(secret.error());
  auto content = read_store(path);
  if (!content) return std::unexpected(content.error());
  return tls::StoreFile{.name = path, .content = *std::move(content), .password = *std::move(secret)};
}

Result<std::shared_ptr<const tls::Context>> make_context(const TlsSettings& settings,
                                                         const std::vector<std::string>& hosts, int64_t now_s) {
  const auto credentials = read_credentials(settings);
  if (!credentials) return std::unexpected(credentials.error());
  auto context = tls::Context::make(*credentials);
  if (!context) return context;
  if (settings.for_etcd) tls::accept_http_protocols(**context);
  for (const std::string& reason : what_clients_refuse(**context, hosts, now_s)) {
    log::warning("tls", "clients will reject this server's certificate or TLS settings", {{"reason", reason}});
  }
  return context;
}

}  // namespace

std::vector<std::string> client_hosts(const TlsSettings& tls, const settings::MemberSetting& self) {
  std::vector<std::string> hosts;
  const auto add = [&hosts](const std::string& host) {
    const bool is_one = !host.empty() && host != "0.0.0.0" && host != "::";
    if (is_one && std::ranges::find(hosts, host) == hosts.end()) hosts.push_back(host);
    return is_one;
  };
  if (tls.port != 0 || tls.on_client_port) {
    const bool known = add(tls.address) || (self.client_listed && add(self.client_address->host));
    if (!known && !self.peer_addresses.empty()) add(self.peer_addresses.front().host);
  }
  if (tls.lock_service != "none" && self.chubby_address) add(self.chubby_address->host);
  return hosts;
}

std::vector<std::string> paths_of(const TlsSettings& settings) {
  return {settings.certificate,
          settings.key,
          settings.password_file,
          settings.authorities,
          settings.authorities_password_file,
          settings.revocation};
}

Result<tls::Credentials> read_credentials(const TlsSettings& settings) {
  tls::Credentials credentials;
  auto certificate = read_file(settings.certificate, settings.password, settings.password_file);
  if (!certificate) return std::unexpected(certificate.error());
  if (settings.key.empty() && !tls::may_hold_key(certificate->content)) {
    return wrong(settings.certificate,
                 "has no private key, and no separate key file is configured (tls.key, tls.peer_key, --tls-key)");
  }
  const std::string& with_key = settings.key.empty() ? settings.certificate : settings.key;
  if (auto safe = os::check_secret(with_key); !safe) return std::unexpected(safe.error());
  credentials.certificate = *std::move(certificate);
  if (!settings.key.empty()) {
    auto key = read_file(settings.key, settings.password, settings.password_file);
    if (!key) return std::unexpected(key.error());
    credentials.key = *std::move(key);
  }
  if (!settings.authorities.empty()) {
    auto authorities =
        read_file(settings.authorities, settings.authorities_password, settings.authorities_password_file);
    if (!authorities) return std::unexpected(authorities.error());
    credentials.authorities = *std::move(authorities);
  }
  if (!settings.revocation.empty()) {
    auto revocation = read_file(settings.revocation, "", "");
    if (!revocation) return std::unexpected(revocation.error());
    credentials.revocation = *std::move(revocation);
  }
  credentials.client_certificates = settings.client_certificates == "none"   ? tls::ClientCertificates::none
                                    : settings.client_certificates == "want" ? tls::ClientCertificates::want
                                                                             : tls::ClientCertificates::need;
  credentials.client_addresses = settings.client_hosts;
  credentials.versions = settings.versions;
  credentials.ciphers = settings.ciphers;
  return credentials;
}

std::unique_ptr<process::Certificates> make_certificates(const TlsSettings& settings, std::vector<std::string> hosts,
                                                         Duration handshake_timeout, env::World world) {
  auto read = [settings, hosts = std::move(hosts), &clock = world.clock] {
    return make_context(settings, hosts, clock.wall_ms() / 1'000);
  };
  return std::make_unique<process::Certificates>(
      process::Certificates::Source{"clients", paths_of(settings), std::move(read), handshake_timeout}, world);
}

}  // namespace conclave::server
