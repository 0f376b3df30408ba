#include "replica/cell_members.h"

#include <utility>

#include "base/codec/codec.h"

namespace conclave::replica {
namespace {

constexpr size_t kAddressBytesMin = 6;

}  // namespace

Bytes encode_members(const CellMembers& members) {
  Bytes addresses;
  Encoder out(&addresses);
  out.varint(members.addresses.size());
  for (const auto& [id, address] : members.addresses) {
    out.u8(id.value);
    put(out, address);
  }
  return consensus::encode_membership(members.membership, addresses);
}

Result<CellMembers> decode_members(BytesView payload) {
  auto decoded = consensus::decode_membership(payload);
  if (!decoded) return std::unexpected(decoded.error());
  CellMembers members{.membership = std::move(decoded->membership), .addresses = {}};
  if (decoded->extra.empty()) return members;
  Decoder in(decoded->extra);
  for (size_t n = in.count(kAddressBytesMin); n > 0 && in.ok(); --n) {
    const ReplicaId id(in.u8());
    get(in, &members.addresses[id]);
  }
  if (!in.done()) return fail(ErrorKind::corrupt, "the membership record has malformed addresses");
  return members;
}

}  // namespace conclave::replica
