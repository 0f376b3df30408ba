#include "wire/peer/introduction.h"

#include <algorithm>

#include "wire/peer/frame.h"

namespace conclave::wire::peer {

using MemberMessages = Vocabulary<env::Channel::members, 2, Introduction, Rank, Credentials, Healthy, Suspicion>;

static void put(Encoder& out, const Introduction& introduction) {
  out.fixed(introduction.call);
  out.fixed(introduction.heard);
  out.fixed(introduction.disk.value);
  out.boolean(introduction.founded);
  out.varint(introduction.founders.size());
  for (const consensus::Member& founder : introduction.founders) {
    out.u8(founder.id.value);
    out.boolean(founder.voter);
    out.fixed(founder.disk.value);
  }
  FrontEnds others = introduction.front_ends;
  const HostPort lock_service = others[kLockService];
  others.erase(kLockService);
  put(out, lock_service);
  std::vector<ReplicaId> witnesses;
  for (const consensus::Member& founder : introduction.founders) {
    if (founder.witness) witnesses.push_back(founder.id);
  }
  const bool tells_of_witnesses = introduction.witness || !witnesses.empty();
  if (others.empty() && !tells_of_witnesses) return;
  out.varint(others.size());
  for (const auto& [name, at] : others) {
    out.bytes(name);
    put(out, at);
  }
  if (!tells_of_witnesses) return;
  out.boolean(introduction.witness);
  out.varint(witnesses.size());
  for (const ReplicaId id : witnesses) out.u8(id.value);
}
static void get_witnesses(Decoder& in, Introduction& introduction) {
  introduction.witness = in.boolean();
  const size_t count = in.count();
  if (count == 0 && !introduction.witness) in.fault();  // they are left out then
  for (size_t i = 0; i < count && in.ok(); ++i) {
    const auto founder = std::ranges::find(introduction.founders, ReplicaId(in.u8()), &consensus::Member::id);
    if (founder == introduction.founders.end()) return in.fault();
    founder->witness = true;
  }
}
static void get(Decoder& in, Introduction& introduction) {
  introduction.call = in.fixed<uint64_t>();
  introduction.heard = in.fixed<uint64_t>();
  introduction.disk = consensus::DiskId(in.fixed<uint64_t>());
  introduction.founded = in.boolean();
  const size_t count = in.count(10);
  for (size_t i = 0; i < count && in.ok(); ++i) {
    const ReplicaId id(in.u8());
    const bool voter = in.boolean();
    introduction.founders.push_back({.id = id, .voter = voter, .disk = consensus::DiskId(in.fixed<uint64_t>())});
  }
  HostPort lock_service = get_host_port(in);
  if (lock_service.port != 0) introduction.front_ends[kLockService] = std::move(lock_service);
  if (in.rest().empty()) return;
  const size_t others = in.count(1 + kHostPortBytesMin);
  for (size_t i = 0; i < others && in.ok(); ++i) {
    const std::string name = in.string();
    if (name == kLockService) return in.fault();  // It has its own field.
    introduction.front_ends[name] = get_host_port(in);
  }
  if (others == 0 || !in.rest().empty()) get_witnesses(in, introduction);
}

static void put(Encoder& out, const Rank& rank) {
  out.fixed(rank.rank);
}
static void get(Decoder& in, Rank& rank) {
  rank.rank = in.fixed<uint32_t>();
}

static void put(Encoder& out, const Credentials& credentials) {
  out.fixed(credentials.cell.value);
  out.fixed(credentials.founders);
  out.fixed(credentials.disk.value);
  out.fixed(credentials.holds.value);
  out.fixed(credentials.receiver_disk.value);
  out.fixed(credentials.receiver_held.value);
  out.fixed(credentials.address);
}
static void get(Decoder& in, Credentials& credentials) {
  credentials.cell = CellUid(in.fixed<uint64_t>());
  credentials.founders = in.fixed<uint64_t>();
  credentials.disk = consensus::DiskId(in.fixed<uint64_t>());
  credentials.holds = Index(in.fixed<uint64_t>());
  credentials.receiver_disk = consensus::DiskId(in.fixed<uint64_t>());
  credentials.receiver_held = Index(in.fixed<uint64_t>());
  credentials.address = in.fixed<uint64_t>();
}

static void put(Encoder& out, const Healthy& healthy) {
  out.bytes(healthy.zone);
}
static void get(Decoder& in, Healthy& healthy) {
  healthy.zone = in.string();
  if (healthy.zone.size() > Healthy::kZoneBytesMax) in.fault();
}

static void put(Encoder& out, const Suspicion& suspicion) {
  out.u8(suspicion.member.value);
}
static void get(Decoder& in, Suspicion& suspicion) {
  suspicion.member = ReplicaId(in.u8());
}

Bytes encode(const Suspicion& message) {
  return MemberMessages::encode(message);
}
Bytes encode(const Healthy& message) {
  return MemberMessages::encode(message);
}
Bytes encode(const Credentials& message) {
  return MemberMessages::encode(message);
}
Bytes encode(const Rank& message) {
  return MemberMessages::encode(message);
}
Bytes encode(const Introduction& message) {
  return MemberMessages::encode(message);
}
Result<MemberMessage> decode_member_message(BytesView frame) {
  return MemberMessages::decode(frame);
}

}  // namespace conclave::wire::peer
