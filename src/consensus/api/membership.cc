#include "consensus/api/membership.h"

#include <utility>

#include "base/assert.h"
#include "base/codec/codec.h"
#include "base/server_number.h"

namespace conclave::consensus {
namespace {

constexpr uint8_t kFormat = 1;
constexpr uint8_t kFormatWithWitnesses = 2;  // only if there are any

bool increasing(const auto& range, auto id_of) {
  return std::ranges::adjacent_find(range, std::ranges::greater_equal(), id_of) == std::ranges::end(range);
}

std::vector<ReplicaId> leaving_witnesses(const Membership& now, const Membership& next) {
  std::vector<ReplicaId> out;
  for (const ReplicaId id : next.outgoing) {
    if (now.is_witness(id) && !next.find(id)) out.push_back(id);
  }
  return out;
}

// False: they are out of order, or one is not concerned.
bool mark_witnesses(const std::vector<ReplicaId>& witnesses, Membership* membership) {
  for (const ReplicaId id : witnesses) {
    if (!membership->concerns(id)) return false;
    const auto member = std::ranges::find(membership->members, id, &Member::id);
    if (member == membership->members.end()) {
      membership->leaving_witnesses.push_back(id);
    } else {
      member->witness = true;
    }
  }
  return increasing(witnesses, std::identity());
}

}  // namespace

std::vector<ReplicaId> Membership::voters() const {
  std::vector<ReplicaId> out;
  for (const Member& member : members) {
    if (member.voter) out.push_back(member.id);
  }
  return out;
}

std::vector<ReplicaId> Membership::witnesses() const {
  std::vector<ReplicaId> out = leaving_witnesses;
  for (const Member& member : members) {
    if (member.witness) out.push_back(member.id);
  }
  std::ranges::sort(out);
  return out;
}

bool witnesses_decide_alone(const std::vector<Member>& members) {
  const auto witnesses = std::ranges::count_if(members, [](const Member& m) { return m.voter && m.witness; });
  return witnesses > std::ranges::count_if(members, &Member::voter) / 2;
}

Membership changed(const Membership& now, std::vector<Member> members) {
  CONCLAVE_ASSERT(!now.joint());
  Membership next{.version = now.version + 1, .members = std::move(members), .outgoing = {}};
  std::vector<ReplicaId> before = now.voters();
  if (next.voters() != before) next.outgoing = std::move(before);
  next.leaving_witnesses = leaving_witnesses(now, next);
  return next;
}

Membership settled(const Membership& joint) {
  CONCLAVE_ASSERT(joint.joint());
  return {.version = joint.version + 1, .members = joint.members, .outgoing = {}};
}

std::string_view why_not(const Membership& now, const Membership& next) {
  if (now.version == 0) return "";
  if (next.version != now.version + 1)
    return "the version of the new membership does not directly follow the current version";
  const std::vector<ReplicaId> before = now.voters();
  const std::vector<ReplicaId> after = next.voters();
  if (after.empty()) return "the membership change would leave no voters";
  if (after.size() + before.size() > Membership::kVotersMax) return "too many voters";
  if (now.joint()) return next == settled(now) ? "" : "another change of the voting members is still in progress";
  if (next.outgoing != (before == after ? std::vector<ReplicaId>() : before))
    return "the old voters listed in the membership change do not match the current voters";
  if (next.leaving_witnesses != leaving_witnesses(now, next))
    return "the membership change does not correctly list the witnesses that it removes";
  if (witnesses_decide_alone(next.members))
    return "witnesses alone would be a majority of the voters, but every quorum must include a full replica";
  for (const Member& member : next.members) {
    const Member* known = now.find(member.id);
    if (!known && member.voter) return "a new member must join as an observer before it can become a voter";
    if (known && known->disk != DiskId() && known->disk != member.disk) return "a member's disk ID cannot change";
    if (known && known->witness != member.witness) {
      return "a member cannot change between witness and full replica";
    }
  }
  return "";
}

Bytes encode_membership(const Membership& membership, BytesView extra) {
  Bytes body;
  Encoder out(&body);
  const std::vector<ReplicaId> witnesses = membership.witnesses();
  out.u8(witnesses.empty() ? kFormat : kFormatWithWitnesses);
  out.varint(membership.version);
  out.varint(membership.members.size());
  for (const Member& member : membership.members) {
    out.u8(member.id.value);
    out.boolean(member.voter);
    out.fixed(member.disk.value);
  }
  out.varint(membership.outgoing.size());
  for (const ReplicaId id : membership.outgoing) out.u8(id.value);
  if (!witnesses.empty()) out.varint(witnesses.size());
  for (const ReplicaId id : witnesses) out.u8(id.value);
  Bytes payload;
  Encoder(&payload).bytes(body);
  payload.append(extra);
  return payload;
}

Result<MembershipPayload> decode_membership(BytesView payload) {
  Decoder whole(payload);
  Decoder in(whole.bytes());
  MembershipPayload out;
  const uint8_t format = in.u8();
  if (format != kFormat && format != kFormatWithWitnesses)
    return fail(ErrorKind::corrupt, "the membership record has an unknown format");
  Membership& membership = out.membership;
  membership.version = in.varint();
  constexpr size_t kMemberBytes = 10;
  for (size_t n = in.count(kMemberBytes); n > 0; --n) {
    Member member{.id = ReplicaId(in.u8()), .voter = in.boolean(), .disk = DiskId(in.fixed<uint64_t>())};
    membership.members.push_back(member);
  }
  for (size_t n = in.count(); n > 0; --n) membership.outgoing.emplace_back(in.u8());
  std::vector<ReplicaId> witnesses;
  for (size_t n = format == kFormat ? 0 : in.count(); n > 0; --n) witnesses.emplace_back(in.u8());
  if (!in.done() || !whole.ok()) return fail(ErrorKind::corrupt, "the membership record has the wrong length");
  const bool sorted = increasing(membership.members, &Member::id) && increasing(membership.outgoing, std::identity());
  const bool numbered = (membership.members.empty() || membership.members.front().id != ReplicaId()) &&
                        (membership.outgoing.empty() || membership.outgoing.front() != ReplicaId());
  if (!sorted || !numbered)
    return fail(ErrorKind::corrupt, "the member IDs in the membership record are invalid or out of order");
  if (witnesses.empty() != (format == kFormat) || !mark_witnesses(witnesses, &membership)) {
    return fail(ErrorKind::corrupt, "the membership record has a malformed list of witnesses");
  }
  const size_t voters = membership.voters().size();
  if (membership.version == 0 || voters == 0 || voters + membership.outgoing.size() > Membership::kVotersMax) {
    return fail(ErrorKind::corrupt, "the membership record has an invalid version or an invalid number of voters");
  }
  out.extra = whole.rest();
  return out;
}

std::string to_string(const Membership& membership) {
  std::string voters, observers, outgoing, witnesses;
  for (const ReplicaId id : membership.witnesses()) witnesses += " " + name_of(id);
  for (const Member& member : membership.members) (member.voter ? voters : observers) += " " + name_of(member.id);
  for (const ReplicaId id : membership.outgoing) outgoing += " " + name_of(id);
  std::string out = "version " + std::to_string(membership.version) + ":" + voters;
  if (!observers.empty()) out += ", observers" + observers;
  if (!outgoing.empty()) out += ", leaving" + outgoing;
  if (!witnesses.empty()) out += ", of these witnesses" + witnesses;
  return out;
}

}  // namespace conclave::consensus
