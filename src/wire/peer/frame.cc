#include "wire/peer/frame.h"

namespace conclave::wire::peer {

void put_ballot(Encoder& out, const consensus::Ballot& ballot) {
  out.varint(ballot.round);
  out.u8(ballot.replica.value);
}

consensus::Ballot get_ballot(Decoder& in) {
  consensus::Ballot ballot;
  ballot.round = in.varint();
  ballot.replica = ReplicaId(in.u8());
  return ballot;
}

Result<uint8_t> read_head(Decoder& in, BytesView frame, uint8_t version) {
  const uint8_t spoken = in.u8();
  const uint8_t type = in.u8();
  if (!in.ok()) return fail(ErrorKind::corrupt, "truncated peer message of " + std::to_string(frame.size()) + " bytes");
  if (spoken != version) {
    return fail(ErrorKind::unsupported,
                "peer message version " + std::to_string(spoken) + ", this build speaks " + std::to_string(version));
  }
  return type;
}

}  // namespace conclave::wire::peer
