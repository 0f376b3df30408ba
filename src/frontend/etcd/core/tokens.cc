#include "frontend/etcd/core/tokens.h"

#include <utility>

#include "base/checksum.h"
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

keys::Caller TokenRenewals::use(BytesView secret, std::string_view token, int64_t now_ms) {
  const uint64_t hash = xxh3_64(token);
  const auto is_renewed = [&](const Expiries& expiries) {
    const auto found = expiries.find(hash);
    return found != expiries.end() && found->second >= now_ms;
  };
  keys::Caller caller =
      caller_of_token(secret, token, is_renewed(recent_) || is_renewed(earlier_) ? INT64_MIN : now_ms);
  if (caller.mark == 0) return caller;
  if (recent_.size() == kRememberedMin) earlier_ = std::exchange(recent_, {});
  recent_[hash] = now_ms + lifetime_.ms();
  return caller;
}

}  // namespace conclave::frontend::etcd
