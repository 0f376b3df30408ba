// TLS between the frames of one connection and its socket, which is its owner's: bytes go in, and bytes come out. As
// cheap as it gets: what is sent together becomes records of 16 KiB, however many requests it is.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "security/tls/context.h"

namespace conclave::measure::bench {

class Encryption {
 public:
  // `host`: whom the server's certificate must be for, a name or an address. `context` outlives it.
  Encryption(const tls::Context& context, std::string host);

  // All append to `out` what the socket has to send.
  void begin(Bytes* out);
  // Takes what came from the socket, and appends to `plain` what it says. An error tells why there is no TLS, or none
  // any more.
  Result<> decrypt(BytesView came, Bytes* plain, Bytes* out);
  // REQUIRES: is_open().
  void encrypt(BytesView plain, Bytes* out);

  bool is_open() const { return SSL_is_init_finished(ssl_.get()) == 1; }

 private:
  static int on_verified(int good, X509_STORE_CTX* check);
  void take_written(Bytes* out);

  const tls::Context& context_;
  std::string host_;
  tls::SslPtr ssl_;
  BIO* came_;  // ssl_'s, as the next one
  BIO* written_;
  std::string untrusted_;  // why the server's certificate does not count
};

}  // namespace conclave::measure::bench
