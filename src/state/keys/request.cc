#include "state/keys/request.h"

#include "state/keys/codec_parts.h"

namespace conclave::keys {

Bytes encode(const Request& request) {
  Bytes bytes;
  codec::encode_into(request, &bytes);
  return bytes;
}

Bytes encode(const Verdict& verdict) {
  return codec::encoded(verdict);
}

Result<Request> decode_request(BytesView in) {
  return codec::decoded<Request>(in, "malformed request to the etcd keyspace");
}

BytesView first_key_of_request(BytesView encoded) {
  static_assert(std::is_same_v<std::variant_alternative_t<0, Request::Body>, TxnRequest>);
  Decoder in(encoded);
  Caller caller;
  codec::get(in, &caller);
  if (in.varint() != 0) return {};
  // Three numbers precede it in either case: the count, result and target of the compares, or their count of 0 and then
  // the count and kind of the operations.
  for (int number = 0; number < 3; ++number) in.varint();
  return in.bytes();
}

Result<Verdict> decode_verdict(BytesView in) {
  auto verdict = codec::decoded<Verdict>(in, "malformed result of an etcd request");
  if (verdict && verdict->code > kLastCode) return fail(ErrorKind::corrupt, "unknown result code of an etcd request");
  return verdict;
}

}  // namespace conclave::keys
