// The TLS configuration of a connection: own certificate, trusted CAs, versions and ciphers. Made from the contents of
// files, and immutable: a connection keeps the context that it began with, and new connections get one from the current
// files. Pure except for OpenSSL; may be made on one thread and used on another.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "security/tls/key_store.h"
#include "security/tls/openssl.h"

namespace conclave::tls {

// Does the server request a client certificate? The client always checks the server's.
enum class ClientCertificates : uint8_t {
  none,
  want,  // one that is shown must be good
  need,
};

struct Credentials {
  std::optional<StoreFile> certificate;  // with authorities in between; always needed to accept
  std::optional<StoreFile> key;          // nothing: it is in the same file
  std::optional<StoreFile> authorities;  // nothing: who connects trusts those of the system
  // Revocation lists of all CAs between a peer's certificate and a trusted one. Nothing: revocation is not checked.
  std::optional<StoreFile> revocation;
  ClientCertificates client_certificates = ClientCertificates::need;
  bool client_addresses = false;  // a client's certificate must be for the address that it comes from
  std::vector<std::string> versions = {"TLSv1.2", "TLSv1.3"};
  std::vector<std::string> ciphers;  // names of OpenSSL or of the standard; empty: what OpenSSL finds good
};

class Context {
 public:
  static Result<std::shared_ptr<const Context>> make(const Credentials& credentials);

  SSL_CTX* get() const { return context_.get(); }
  ClientCertificates client_certificates() const { return client_certificates_; }
  bool client_addresses() const { return client_addresses_; }
  const std::string& authorities_name() const { return authorities_name_; }
  // Subject and expiry of our own certificate. Empty: we have none.
  const std::string& subject() const { return subject_; }
  const std::string& expires() const { return expires_; }
  int64_t expires_s() const { return expires_s_; }  // since 1970
  // When the first of the revocation lists ends. From then on nobody with a certificate of its authority is let in.
  std::optional<int64_t> revocation_expires_s() const { return revocation_expires_s_; }

 private:
  Context() = default;

  SslContextPtr context_;
  ClientCertificates client_certificates_ = ClientCertificates::need;
  bool client_addresses_ = false;
  std::string authorities_name_ = "the system's trust store";
  std::string subject_, expires_;
  int64_t expires_s_ = 0;
  std::optional<int64_t> revocation_expires_s_;
};

}  // namespace conclave::tls
