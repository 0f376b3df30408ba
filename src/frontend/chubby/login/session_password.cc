#include "frontend/chubby/login/session_password.h"

#include "base/codec/codec.h"
#include "base/crypto/hmac.h"
#include "base/crypto/secret.h"

namespace conclave::frontend::chubby {
namespace {

constexpr size_t kNonceBytes = Password::kBytes / 2;

}  // namespace

Bytes session_password_of(BytesView cell_secret, SessionId session, std::string_view user, BytesView random) {
  if (cell_secret.empty()) return Bytes(random);
  const BytesView nonce = random.substr(0, kNonceBytes);
  Bytes text;
  Encoder out(&text);
  out.bytes("session of a user");  // the secret has other uses
  out.fixed(session.value);
  out.bytes(user);
  out.bytes(nonce);
  const auto digest = hmac_sha1(cell_secret, text);
  return Bytes(nonce).append(reinterpret_cast<const char*>(digest.data()), Password::kBytes - kNonceBytes);
}

bool is_session_password_of(BytesView cell_secret, SessionId session, std::string_view user, BytesView password) {
  if (cell_secret.empty() || password.size() != Password::kBytes) return false;
  return same_secret(session_password_of(cell_secret, session, user, password), password);
}

Bytes with_no_cache_mark(BytesView cell_secret, SessionId session, BytesView random) {
  if (cell_secret.empty()) return Bytes(random);
  Bytes text;
  Encoder out(&text);
  out.bytes("session without a cache");
  out.fixed(session.value);
  const auto digest = hmac_sha1(cell_secret, text);
  return Bytes(reinterpret_cast<const char*>(digest.data()), kNonceBytes).append(random.substr(kNonceBytes));
}

bool has_no_cache_mark(BytesView cell_secret, SessionId session, BytesView password) {
  if (cell_secret.empty() || password.size() != Password::kBytes) return false;
  return same_secret(with_no_cache_mark(cell_secret, session, password), password);
}

}  // namespace conclave::frontend::chubby
