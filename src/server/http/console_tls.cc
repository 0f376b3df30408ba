#include "server/http/console_tls.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "server/tls/pem.h"

namespace conclave::server {
namespace {

constexpr std::pair<int, std::string_view> kConsoleCiphers[] = {
    {NID_aes_128_gcm, "AES-128-GCM"}, {NID_aes_256_gcm, "AES-256-GCM"}, {NID_chacha20_poly1305, "CHACHA20-POLY1305"}};

std::vector<std::string> ciphers_of_version(const tls::Context& context, bool is_tls13) {
  const bool is_rsa = EVP_PKEY_is_a(SSL_CTX_get0_privatekey(context.get()), "RSA") == 1;
  const STACK_OF(SSL_CIPHER)* const suites = SSL_CTX_get_ciphers(context.get());
  std::vector<std::string> names;
  for (const auto& [cipher, name] : kConsoleCiphers) {
    bool is_allowed = false;
    for (int i = 0; i < sk_SSL_CIPHER_num(suites); ++i) {
      const SSL_CIPHER* const suite = sk_SSL_CIPHER_value(suites, i);
      is_allowed |= SSL_CIPHER_get_cipher_nid(suite) == cipher &&
                    SSL_CIPHER_get_kx_nid(suite) == (is_tls13 ? NID_kx_any : NID_kx_ecdhe) &&
                    (is_tls13 || SSL_CIPHER_get_auth_nid(suite) == (is_rsa ? NID_auth_rsa : NID_auth_ecdsa));
    }
    if (is_allowed) names.emplace_back(name);
  }
  return names;
}

}  // namespace

// GnuTLS has one list of ciphers for all versions.
Result<HttpTls> console_tls(const tls::Context& context, const TlsSettings& settings) {
  HttpTls console{certificate_pem(context), key_pem(context), settings.versions};
  if (settings.ciphers.empty()) return console;
  const bool has_tls13 = std::ranges::count(settings.versions, "TLSv1.3") > 0;
  console.ciphers = ciphers_of_version(context, has_tls13);
  if (has_tls13 && settings.versions.size() > 1) {
    std::vector<std::string> common = ciphers_of_version(context, /*is_tls13=*/false);
    std::erase_if(common, [&](const std::string& name) { return std::ranges::count(console.ciphers, name) == 0; });
    if (common.empty()) console.versions = {"TLSv1.3"};
    if (!common.empty()) console.ciphers = std::move(common);
  }
  if (!console.ciphers.empty()) return console;
  return fail(ErrorKind::invalid_argument,
              "http.tls_port: the console needs a cipher suite in tls.ciphers with AES-GCM or ChaCha20, and with ECDHE "
              "for TLS 1.2");
}

}  // namespace conclave::server
