#include "frontend/etcd/core/tokens.h"

#include "base/codec/base64.h"
#include "base/codec/codec.h"
#include "base/crypto/hmac.h"
#include "base/crypto/secret.h"

namespace conclave::frontend::etcd {
namespace {

// The secret signs other things too.
Bytes signature_of(BytesView secret, BytesView claim) {
  const auto signature = hmac_sha1(secret, Bytes("token of the keyspace\n").append(claim));
  return {signature.begin(), signature.end()};
}

}  // namespace

std::string make_token(BytesView secret, const keys::Caller& caller, int64_t expires_ms) {
  Bytes claim;
  Encoder out(&claim);
  out.bytes(caller.user);
  out.fixed(caller.mark);
  out.zigzag(expires_ms);
  return base64_encode(claim + signature_of(secret, claim));
}

keys::Caller caller_of_token(BytesView secret, std::string_view token, int64_t now_ms) {
  if (constexpr std::string_view kScheme = "Bearer "; token.starts_with(kScheme)) token.remove_prefix(kScheme.size());
  if (token.empty()) return {};
  const Bytes bytes = base64_decode(token).value_or(Bytes());
  Decoder in(bytes);
  keys::Caller caller{.user = in.string(), .mark = in.fixed<uint64_t>()};
  const bool has_expired = in.zigzag() < now_ms;
  const BytesView claim = BytesView(bytes).substr(0, bytes.size() - in.rest().size());
  const bool is_ours = in.ok() && !secret.empty() && same_secret(in.rest(), signature_of(secret, claim));
  return is_ours && !has_expired ? caller : keys::Caller{.user = "unknown", .mark = 0};
}

}  // namespace conclave::frontend::etcd
