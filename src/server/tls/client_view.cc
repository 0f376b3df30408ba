#include "server/tls/client_view.h"

#include <algorithm>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <utility>

#include "security/tls/host_check.h"
#include "security/tls/words.h"

namespace conclave::server {
namespace {

constexpr std::pair<int, std::string_view> kVersions[] = {{TLS1_2_VERSION, "TLS 1.2"}, {TLS1_3_VERSION, "TLS 1.3"}};

constexpr int kTurnsMax = 100;  // long chains of certificates come in pieces

// Clients that note what is wrong with a server.
class Trial {
 public:
  Trial(const tls::Context& server, int64_t now_s, std::vector<std::string>* reasons)
      : server_(server), reasons_(*reasons), client_(SSL_CTX_new(TLS_client_method())) {
    X509_STORE* const trusted = SSL_CTX_get_cert_store(client_.get());
    const STACK_OF(X509_OBJECT)* const known = X509_STORE_get0_objects(SSL_CTX_get_cert_store(server.get()));
    for (int i = 0; i < sk_X509_OBJECT_num(known); ++i) {
      X509* const one = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(known, i));
      if (one != nullptr) X509_STORE_add_cert(trusted, one);
    }
    SSL_CTX_set_default_verify_paths(client_.get());
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(client_.get()), X509_V_FLAG_PARTIAL_CHAIN);
    X509_VERIFY_PARAM_set_time(SSL_CTX_get0_param(client_.get()), static_cast<time_t>(now_s));
  }

  void run(int version, std::string_view name) {
    const tls::SslPtr client(SSL_new(client_.get())), server(SSL_new(server_.get()));
    BIO *here = nullptr, *there = nullptr;
    if (client == nullptr || server == nullptr || BIO_new_bio_pair(&here, 0, &there, 0) != 1) return;
    SSL_set_bio(client.get(), here, here);
    SSL_set_bio(server.get(), there, there);
    SSL_set_min_proto_version(client.get(), version);
    SSL_set_max_proto_version(client.get(), version);
    SSL_set_app_data(client.get(), this);
    SSL_set_verify(client.get(), SSL_VERIFY_PEER, on_verified);
    SSL_set_verify(server.get(), SSL_VERIFY_NONE, nullptr);
    SSL_set_connect_state(client.get());
    SSL_set_accept_state(server.get());
    const auto complete = [&] { return SSL_is_init_finished(client.get()) && SSL_is_init_finished(server.get()); };
    for (int turn = 0; turn < kTurnsMax && !complete(); ++turn) {
      SSL* const side = turn % 2 == 0 ? client.get() : server.get();
      ERR_clear_error();
      const int done = SSL_do_handshake(side);
      const int outcome = SSL_get_error(side, done);
      if (done == 1 || outcome == SSL_ERROR_WANT_READ || outcome == SSL_ERROR_WANT_WRITE) continue;
      const unsigned long error = ERR_peek_error();
      add(fmt::format("{} clients cannot connect: {}", name,
                      ERR_GET_REASON(error) == SSL_R_NO_SHARED_CIPHER
                          ? "none of the allowed ciphers is compatible with the certificate's key"
                          : tls::why_failed(error)));
      break;
    }
    ERR_clear_error();
  }

 private:
  // Notes what is wrong, and lets the client go on to find more.
  static int on_verified(int good, X509_STORE_CTX* check) {
    if (good == 1) return good;
    const auto* const ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    static_cast<Trial*>(SSL_get_app_data(ssl))->judge(check);
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return 1;
  }

  void judge(X509_STORE_CTX* check) {
    const X509* const certificate = X509_STORE_CTX_get_current_cert(check);
    switch (X509_STORE_CTX_get_error(check)) {
      case X509_V_ERR_CERT_HAS_EXPIRED:
        if (X509_STORE_CTX_get_error_depth(check) > 0) break;
        return;
      case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:  // comes behind the next one
      case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:      // clients that name it trust it
      case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        return;
      case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
      case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
        return add(
            fmt::format("the certificate of {} is signed by {}, whose certificate is not in the file: clients that "
                        "trust only the root CA will refuse it. Add the intermediate certificates to the same file",
                        tls::subject_of(certificate), tls::issuer_of(certificate)));
      default:
        break;
    }
    add(tls::why_untrusted(check, server_.authorities_name(), ""));
  }

  void add(std::string reason) {
    if (std::ranges::find(reasons_, reason) == reasons_.end()) reasons_.push_back(std::move(reason));
  }

  const tls::Context& server_;
  std::vector<std::string>& reasons_;
  const tls::SslContextPtr client_;
};

}  // namespace

std::vector<std::string> what_clients_refuse(const tls::Context& server, const std::vector<std::string>& hosts,
                                             int64_t now_s) {
  std::vector<std::string> reasons;
  X509* const certificate = SSL_CTX_get0_certificate(server.get());
  if (certificate == nullptr) return reasons;
  Trial trial(server, now_s, &reasons);
  for (const auto& [version, name] : kVersions) {
    const bool offered = SSL_CTX_get_min_proto_version(server.get()) <= version &&
                         version <= SSL_CTX_get_max_proto_version(server.get());
    if (offered) trial.run(version, name);
  }
  for (const std::string& host : hosts) {
    if (tls::is_for(certificate, host)) continue;
    reasons.push_back(fmt::format("the certificate is valid only for {}: clients that connect to {} will refuse it",
                                  tls::hosts_of(certificate), host));
  }
  return reasons;
}

}  // namespace conclave::server
