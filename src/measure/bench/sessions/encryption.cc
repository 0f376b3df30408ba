#include "measure/bench/sessions/encryption.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <utility>

#include "base/assert.h"
#include "security/tls/words.h"

namespace conclave::measure::bench {
namespace {

constexpr size_t kRecordBytes = 16 << 10;  // the most that one can say

}  // namespace

Encryption::Encryption(const tls::Context& context, std::string host)
    : context_(context),
      host_(std::move(host)),
      ssl_(SSL_new(context.get())),
      came_(BIO_new(BIO_s_mem())),
      written_(BIO_new(BIO_s_mem())) {
  CONCLAVE_ASSERT(ssl_ != nullptr);
  CONCLAVE_ASSERT(came_ != nullptr);
  CONCLAVE_ASSERT(written_ != nullptr);
  SSL* const ssl = ssl_.get();
  SSL_set_bio(ssl, came_, written_);
  SSL_set_app_data(ssl, this);
  SSL_set_verify(ssl, SSL_VERIFY_PEER, on_verified);
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host_.c_str()) != 1) {
    SSL_set1_host(ssl, host_.c_str());
    SSL_set_tlsext_host_name(ssl, host_.c_str());
  }
  SSL_set_connect_state(ssl);
}

// Says in our words what OpenSSL finds wrong, and leaves the verdict to it.
int Encryption::on_verified(int good, X509_STORE_CTX* check) {
  if (good == 1) return good;
  auto* const ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto& one = *static_cast<Encryption*>(SSL_get_app_data(ssl));
  one.untrusted_ = tls::why_untrusted(check, one.context_.authorities_name(), one.host_);
  return good;
}

void Encryption::begin(Bytes* out) {
  SSL_do_handshake(ssl_.get());  // waits for an answer
  take_written(out);
}

Result<> Encryption::decrypt(BytesView came, Bytes* plain, Bytes* out) {
  BIO_write(came_, came.data(), static_cast<int>(came.size()));
  ERR_clear_error();
  size_t got = 0;
  do {
    const size_t before = plain->size();
    plain->resize_and_overwrite(before + kRecordBytes, [&](char* text, size_t) {
      if (SSL_read_ex(ssl_.get(), text + before, kRecordBytes, &got) != 1) got = 0;
      return before + got;
    });
  } while (got > 0);
  const int outcome = SSL_get_error(ssl_.get(), 0);
  const unsigned long error = ERR_peek_error();
  take_written(out);
  // After a farewell the socket ends too.
  if (outcome == SSL_ERROR_WANT_READ || outcome == SSL_ERROR_ZERO_RETURN) return {};
  return fail(ErrorKind::closed, "TLS: " + (untrusted_.empty() ? tls::why_failed(error) : untrusted_));
}

void Encryption::encrypt(BytesView plain, Bytes* out) {
  size_t written = 0;
  ERR_clear_error();
  const bool taken = SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &written) == 1;
  CONCLAVE_ASSERT(taken);  // memory takes it all
  CONCLAVE_ASSERT(written == plain.size());
  take_written(out);
}

void Encryption::take_written(Bytes* out) {
  const size_t before = out->size();
  const size_t more = BIO_ctrl_pending(written_);
  if (more == 0) return;
  out->resize_and_overwrite(before + more, [&](char* bytes, size_t) {  // libstdc++ 12 may name a larger size
    BIO_read(written_, bytes + before, static_cast<int>(more));
    return before + more;
  });
}

}  // namespace conclave::measure::bench
