#include "security/tls/context.h"

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string_view>
#include <utility>

#include "security/tls/words.h"

namespace conclave::tls {
namespace {

constexpr std::pair<std::string_view, int> kVersions[] = {{"TLSv1.2", TLS1_2_VERSION}, {"TLSv1.3", TLS1_3_VERSION}};

// Ciphers of TLS 1.3 are set apart from those before; the standard's names of the latter are not OpenSSL's.
bool is_of_tls13(std::string_view name) {
  return name.starts_with("TLS_") && !name.contains("_WITH_");
}

std::string openssl_name(const std::string& name) {
  const char* own = OPENSSL_cipher_name(name.c_str());
  return own == nullptr || std::string_view(own) == "(NONE)" ? name : own;
}

Result<> refused(std::string_view what) {
  const std::string reason = words_of(ERR_peek_error());
  ERR_clear_error();
  return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", what, reason));
}

Result<> set_versions(SSL_CTX* context, const std::vector<std::string>& names) {
  int least = 0, most = 0;
  for (const auto& [name, number] : kVersions) {
    if (std::ranges::find(names, name) == names.end()) continue;
    if (least == 0) least = number;
    most = number;
  }
  if (least == 0)
    return fail(ErrorKind::invalid_argument, "no supported TLS version is enabled: use TLSv1.2 or TLSv1.3");
  SSL_CTX_set_min_proto_version(context, least);
  SSL_CTX_set_max_proto_version(context, most);
  return {};
}

Result<> set_ciphers(SSL_CTX* context, const std::vector<std::string>& names) {
  std::string before, of_tls13;
  for (const std::string& name : names) {
    const bool tls13 = is_of_tls13(name);
    const std::string own = tls13 ? name : openssl_name(name);
    const int known =
        tls13 ? SSL_CTX_set_ciphersuites(context, own.c_str()) : SSL_CTX_set_cipher_list(context, own.c_str());
    ERR_clear_error();
    if (known != 1) return fail(ErrorKind::invalid_argument, fmt::format("unknown cipher {}", name));
    std::string& list = tls13 ? of_tls13 : before;
    list += (list.empty() ? "" : ":") + own;
  }
  if (!before.empty()) {
    SSL_CTX_set_cipher_list(context, before.c_str());
    SSL_CTX_set_dh_auto(context, 1);  // or those with DHE, which nobody has unasked, serve nobody
  }
  if (!of_tls13.empty()) SSL_CTX_set_ciphersuites(context, of_tls13.c_str());
  return {};
}

Result<> show(SSL_CTX* context, const Identity& identity, const std::string& name) {
  bool taken = SSL_CTX_use_certificate(context, identity.certificate.get()) == 1 &&
               SSL_CTX_use_PrivateKey(context, identity.key.get()) == 1;
  for (const CertificatePtr& one : identity.chain) taken = taken && SSL_CTX_add1_chain_cert(context, one.get()) == 1;
  return taken ? Result<>() : refused(name);
}

// A certificate also ends with the intermediate CA that has issued it. Above that, clients may know another path.
const ASN1_TIME* end_of(const Identity& identity) {
  const ASN1_TIME* of_issuer = nullptr;
  for (const CertificatePtr& one : identity.chain) {
    if (X509_check_issued(one.get(), identity.certificate.get()) != X509_V_OK) continue;
    const ASN1_TIME* const end = X509_get0_notAfter(one.get());
    if (of_issuer == nullptr || ASN1_TIME_compare(end, of_issuer) > 0) of_issuer = end;
  }
  const ASN1_TIME* const own = X509_get0_notAfter(identity.certificate.get());
  return of_issuer != nullptr && ASN1_TIME_compare(of_issuer, own) < 0 ? of_issuer : own;
}

Result<> trust(SSL_CTX* context, const StoreFile& file) {
  const auto authorities = read_authorities(file);
  if (!authorities) return std::unexpected(authorities.error());
  for (const CertificatePtr& one : *authorities) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), one.get()) != 1) return refused(file.name);
    SSL_CTX_add_client_CA(context, one.get());  // so that a client with several certificates knows which to show
  }
  // As with Java, each certificate of the file is trusted for itself, whoever signed it.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  return {};
}

// When the first of the lists ends, if one does.
Result<std::optional<int64_t>> refuse_revoked(SSL_CTX* context, const StoreFile& file) {
  const auto lists = read_revocation_lists(file);
  if (!lists) return std::unexpected(lists.error());
  std::optional<int64_t> first_end;
  for (const RevocationListPtr& one : *lists) {
    if (X509_STORE_add_crl(SSL_CTX_get_cert_store(context), one.get()) != 1) {
      return std::unexpected(refused(file.name).error());
    }
    const ASN1_TIME* const end = X509_CRL_get0_nextUpdate(one.get());
    if (end != nullptr) first_end = std::min(seconds_of(end), first_end.value_or(INT64_MAX));
  }
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
  return first_end;
}

}  // namespace

Result<std::shared_ptr<const Context>> Context::make(const Credentials& credentials) {
  std::shared_ptr<Context> made(new Context);
  made->context_.reset(SSL_CTX_new(TLS_method()));
  SSL_CTX* const context = made->context_.get();
  if (context == nullptr) return fail(ErrorKind::unavailable, "OpenSSL: " + words_of(ERR_get_error()));
  // Every connection proves anew who it is: nothing is resumed that files of today would refuse.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_options(
      context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);  // idle connections are many
  if (auto set = set_versions(context, credentials.versions); !set) return std::unexpected(set.error());
  if (auto set = set_ciphers(context, credentials.ciphers); !set) return std::unexpected(set.error());

  if (credentials.certificate) {
    const auto identity = read_identity(*credentials.certificate, credentials.key.value_or(*credentials.certificate));
    if (!identity) return std::unexpected(identity.error());
    if (auto shown = show(context, *identity, credentials.certificate->name); !shown) {
      return std::unexpected(shown.error());
    }
    made->subject_ = subject_of(identity->certificate.get());
    made->expires_ = text_of(end_of(*identity));
    made->expires_s_ = seconds_of(end_of(*identity));
  }
  made->client_certificates_ = credentials.client_certificates;
  made->client_addresses_ = credentials.client_addresses;
  if (credentials.authorities) {
    if (auto trusted = trust(context, *credentials.authorities); !trusted) return std::unexpected(trusted.error());
    made->authorities_name_ = credentials.authorities->name;
  } else if (SSL_CTX_set_default_verify_paths(context) != 1) {
    return std::unexpected(refused("the system's trusted CA certificates").error());
  }
  if (credentials.revocation) {
    const auto first_end = refuse_revoked(context, *credentials.revocation);
    if (!first_end) return std::unexpected(first_end.error());
    made->revocation_expires_s_ = *first_end;
  }
  return made;
}

}  // namespace conclave::tls
