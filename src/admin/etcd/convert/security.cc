// TLS and authentication.
#include <algorithm>

#include "admin/etcd/convert/parts.h"
#include "base/printing/json.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli::etcd_convert {
namespace {

void require_file(Conversion& c, std::string_view key, std::string_view name, std::string_view why) {
  if (c.peek(name).empty()) c.error(name, why);
  c.set_path(key, c.text(name), name);
}

void convert_revocation(Conversion& c, std::string_view key, std::string_view name) {
  if (c.peek(name).empty()) return;
  c.set_path(key, c.text(name), name);
  c.warn(name, "unlike etcd, the cell refuses every certificate once this list has expired: renew it in time");
}

void convert_versions_and_ciphers(Conversion& c) {
  std::vector<std::string> versions;
  for (const auto& [name, otherwise] : {std::pair("tls-min-version", "TLS1.2"), {"tls-max-version", "TLS1.3"}}) {
    const std::string version = c.text(name, otherwise);
    if (version != "TLS1.2" && version != "TLS1.3") return c.error(name, "expected TLS1.2 or TLS1.3");
    versions.push_back("TLSv" + version.substr(3));
  }
  if (versions[0] > versions[1]) c.error("tls-min-version", "it is higher than tls-max-version");
  if (versions[0] == versions[1]) c.set_toml("tls.versions", json_strings({versions[0]}));

  std::vector<std::string> ciphers = settings::parse_list(c.text("cipher-suites"));
  if (ciphers.empty()) return;
  std::erase_if(ciphers, [&](const std::string& cipher) {
    const bool is_obsolete = cipher.contains("_3DES_") || cipher.contains("_RC4_");
    if (is_obsolete) c.warn("cipher-suites", cipher + " is not converted: the cell has neither 3DES nor RC4");
    return is_obsolete;
  });
  if (ciphers.empty())
    return c.error("cipher-suites", "the cell has none of these suites, because they use 3DES or RC4");
  for (std::string& cipher : ciphers) {
    if (cipher.ends_with("_CHACHA20_POLY1305")) cipher += "_SHA256";  // Go also accepts this older name.
  }
  c.set_toml("tls.ciphers", json_strings(ciphers));
  // A list without a suite of TLS 1.2 disables that version in Go, but leaves OpenSSL with its default suites.
  if (std::ranges::any_of(ciphers, [](const std::string& cipher) { return cipher.contains("_WITH_"); })) return;
  if (versions[1] == "TLSv1.2") return c.error("cipher-suites", "none of the suites works with TLS 1.2");
  if (versions[0] == "TLSv1.2") c.set_toml("tls.versions", json_strings({versions[1]}));
}

// Returns whether clients need certificates.
bool convert_client_tls(Conversion& c) {
  c.set_toml("etcd.tls", "true");
  const std::string_view why = c.boolean("auto-tls")
                                   ? "it is required, because the cell does not generate certificates (auto-tls)"
                                   : "it is required for an https:// client URL";
  require_file(c, "tls.certificate", "cert-file", why);
  require_file(c, "tls.key", "key-file", why);
  convert_versions_and_ciphers(c);
  // With a CA file, etcd requires client certificates even if client-cert-auth is false.
  const bool names_users = c.boolean("client-cert-auth");
  const bool needs_certificates = names_users || !c.peek("trusted-ca-file").empty();
  c.set_text("tls.client_certificates", needs_certificates ? "need" : "none");
  convert_revocation(c, "tls.revocation", "client-crl-file");
  if (!needs_certificates) return false;
  require_file(c, "tls.authorities", "trusted-ca-file",
               "client-cert-auth requires it, because the cell does not use the system's CAs");
  if (names_users) c.set_toml("etcd.certificate_users", "true");
  return true;
}

void convert_peer_tls(Conversion& c) {
  if (c.boolean("peer-auto-tls") && c.peek("peer-cert-file").empty()) {
    return c.require_consent(
        "peer-auto-tls",
        "the cell does not generate certificates, so traffic between replicas is unencrypted unless you provide them");
  }
  constexpr std::string_view kWhy = "an https:// peer URL requires it, because replicas always verify each other";
  c.boolean("peer-client-cert-auth");
  c.set_toml("tls.peers", "true");
  require_file(c, "tls.peer_certificate", "peer-cert-file", kWhy);
  require_file(c, "tls.peer_key", "peer-key-file", kWhy);
  require_file(c, "tls.peer_authorities", "peer-trusted-ca-file", kWhy);
  convert_revocation(c, "tls.peer_revocation", "peer-crl-file");
  constexpr std::string_view kFixed = "not converted for peers: replicas always use TLS 1.3 with AES-GCM";
  if (!c.peek("cipher-suites").empty()) c.warn("cipher-suites", kFixed);
  if (c.peek("tls-max-version") == "TLS1.2") c.warn("tls-max-version", kFixed);
}

void convert_tokens(Conversion& c) {
  constexpr int64_t kDefaultSeconds = 300;
  const std::vector<std::string> options = settings::parse_list(c.text("auth-token"));
  if (options.empty() || options[0] == "simple") {
    const int64_t seconds = c.number("auth-token-ttl");
    return c.set_in_range("etcd.token_ms", (seconds == 0 ? kDefaultSeconds : seconds) * 1'000, "auth-token-ttl");
  }
  if (options[0] != "jwt") return c.error("auth-token", "expected simple or jwt");
  c.require_consent("auth-token", "the cell accepts no JWT; it signs its own tokens, and each use renews them");
  int64_t ms = kDefaultSeconds * 1'000;
  for (const std::string& option : options) {
    if (option.starts_with("ttl=")) ms = c.parse_duration_ms("auth-token", option.substr(4));
  }
  c.set_in_range("etcd.token_ms", ms, "auth-token");
}

}  // namespace

void convert_security(Conversion& c, bool clients_use_tls, const OwnMember& self) {
  const bool needs_certificates = clients_use_tls && convert_client_tls(c);
  if (needs_certificates || self.placement != nullptr) {
    c.set_toml("login.required", "true  # Local users cannot store data through the ZooKeeper port.");
    c.set_toml("login.schemes", self.placement != nullptr ? R"(["super"])" : R"(["x509"])");
  }
  if (self.peers_use_tls) convert_peer_tls(c);
  convert_tokens(c);
  // As in etcd, a cost that bcrypt does not have means the default.
  const int64_t cost = c.number("bcrypt-cost");
  c.set_in_range("etcd.bcrypt_cost", cost < 4 || cost > 31 ? 10 : cost, "bcrypt-cost");
  c.set_toml("etcd.member_changes", "true");
  if (c.peek("host-whitelist") == "*") c.text("host-whitelist");
  if (!c.boolean("enable-grpc-gateway", true)) {
    c.require_consent("enable-grpc-gateway", "the client port always serves JSON too, with the same authentication");
  }
}

}  // namespace conclave::cli::etcd_convert
