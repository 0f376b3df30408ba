#include "state/keys/request.h"

#include "state/keys/codec_parts.h"

namespace conclave::keys {

Bytes encode(const Request& request) {
  return codec::encoded(request);
}

Bytes encode(const Verdict& verdict) {
  return codec::encoded(verdict);
}

Result<Request> decode_request(BytesView in) {
  return codec::decoded<Request>(in, "malformed request to the etcd keyspace");
}

Result<Verdict> decode_verdict(BytesView in) {
  auto verdict = codec::decoded<Verdict>(in, "malformed result of an etcd request");
  if (verdict && verdict->code > kLastCode) return fail(ErrorKind::corrupt, "unknown result code of an etcd request");
  return verdict;
}

}  // namespace conclave::keys
