#include "replica/members/member_change.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/server_number.h"

namespace conclave::replica {

using consensus::DiskId;
using consensus::Member;
using consensus::Membership;

namespace {

// The limit for all members with their addresses, which have to fit into one entry with those that leave.
constexpr size_t kMembersBytesMax = 512 << 10;

// The members to be, with the disks and addresses that are known.
CellMembers merged(const CellMembers& now, const WantedMembers& wanted) {
  CellMembers next{.membership = {}, .addresses = {}};
  for (Member member : wanted.members) {
    const Member* known = now.membership.find(member.id);
    if (known != nullptr && member.disk == DiskId()) member.disk = known->disk;
    next.membership.members.push_back(member);
    if (const auto address = wanted.addresses.find(member.id); address != wanted.addresses.end()) {
      next.addresses[member.id] = address->second;
    }
    if (const auto address = now.addresses.find(member.id); address != now.addresses.end()) {
      state::MemberAddress& to_be = next.addresses.emplace(member.id, address->second).first->second;
      state::add_front_ends(address->second.front_ends, &to_be);
    }
  }
  return next;
}

// What members have said of themselves since, added to what is known. Disks of voters were known before they voted.
CellMembers with_what_they_said(CellMembers now, const Founding& met) {
  for (Member& member : now.membership.members) {
    if (!member.voter && member.disk == DiskId() && !met.has_other_role(member)) member.disk = met.disk_of(member.id);
    const auto address = now.addresses.find(member.id);
    if (address != now.addresses.end()) state::add_front_ends(met.front_ends_of(member.id), &address->second);
  }
  return now;
}

// One that is to vote and has another disk than it is listed with would never acknowledge anything. It has no vote yet,
// so it can be removed, and the next steps add it again.
bool is_listed_with_former_disk(const Member& listed, const WantedMembers& wanted, const Founding& met) {
  const auto to_be = std::ranges::find(wanted.members, listed.id, &Member::id);
  const bool is_to_vote = to_be != wanted.members.end() && to_be->voter && to_be->disk == DiskId();
  const DiskId disk = met.disk_of(listed.id);
  return is_to_vote && !listed.voter && listed.disk != DiskId() && disk != DiskId() && disk != listed.disk;
}

// Empty: nothing is wrong with the witnesses among these.
std::string fault_of_witnesses(const Membership& now, const WantedMembers& wanted) {
  if (consensus::witnesses_decide_alone(wanted.members))
    return "witnesses alone would be a majority of the voters, but every quorum must include a full replica";
  for (const Member& member : wanted.members) {
    const Member* known = now.find(member.id);
    if (known != nullptr && known->witness != member.witness) {
      return "replica " + name_of(member.id) + " would change between witness and full replica";
    }
    // One that is left over from a change that failed may stay.
    if (member.witness && !member.voter && (known == nullptr ? !wanted.promotes_later : known->voter)) {
      return "witness " + name_of(member.id) + " would not vote";
    }
  }
  return {};
}

}  // namespace

bool MemberChange::fulfilled(const CellMembers& now, const WantedMembers& wanted) {
  const CellMembers target = merged(now, wanted);
  return !now.membership.joint() && now.membership.members == target.membership.members &&
         now.addresses == target.addresses;
}

Result<> MemberChange::want(const CellMembers& now, WantedMembers wanted) {
  if (under_way(now.membership)) return fail(ErrorKind::already_exists, "a membership change is already in progress");
  const auto voters = static_cast<size_t>(std::ranges::count_if(wanted.members, &Member::voter));
  if (voters == 0) return fail(ErrorKind::invalid_argument, "the membership change would leave no voters");
  if (voters + now.membership.voters().size() > Membership::kVotersMax) {
    return fail(ErrorKind::invalid_argument, std::to_string(voters) + " voters exceed the limit");
  }
  if (std::string fault = fault_of_witnesses(now.membership, wanted); !fault.empty()) {
    return fail(ErrorKind::invalid_argument, std::move(fault));
  }
  if (encode_members(merged(now, wanted)).size() > kMembersBytesMax) {
    return fail(ErrorKind::invalid_argument, "the addresses of the members are too long");
  }
  wanted_ = std::move(wanted);
  return {};
}

std::optional<CellMembers> MemberChange::next_step(const CellMembers& now, const Founding& met) {
  const auto with_addresses = [&](Membership next, MemberAddresses addresses) {
    addresses.insert(now.addresses.begin(), now.addresses.end());
    std::erase_if(addresses, [&](const auto& address) { return !next.concerns(address.first); });
    return CellMembers{std::move(next), std::move(addresses)};
  };
  if (now.membership.joint()) return with_addresses(consensus::settled(now.membership), {});
  const auto step_to = [&](CellMembers next) {
    return with_addresses(consensus::changed(now.membership, std::move(next.membership.members)),
                          std::move(next.addresses));
  };
  if (CellMembers told = with_what_they_said(now, met); told != now) return step_to(std::move(told));
  if (!wanted_) return std::nullopt;
  if (fulfilled(now, *wanted_)) {
    wanted_.reset();
    return std::nullopt;
  }
  CellMembers without = now;
  const auto has_moved_on = [&](const Member& member) { return is_listed_with_former_disk(member, *wanted_, met); };
  if (std::erase_if(without.membership.members, has_moved_on) > 0) {
    wanted_->addresses = merged(now, *wanted_).addresses;
    return step_to(std::move(without));
  }
  CellMembers target = merged(now, *wanted_);
  CellMembers with_newcomers = now;
  bool waits = false;
  for (const Member& member : target.membership.members) {
    if (!now.membership.find(member.id)) {
      with_newcomers.membership.members.push_back(
          {.id = member.id, .voter = false, .disk = member.disk, .witness = member.witness});
      if (const auto address = target.addresses.find(member.id); address != target.addresses.end()) {
        with_newcomers.addresses[member.id] = address->second;
      }
    }
    waits = waits || (member.voter && !now.membership.is_voter(member.id) && member.disk == DiskId());
  }
  if (with_newcomers.membership.members.size() > now.membership.members.size()) {
    std::ranges::sort(with_newcomers.membership.members, {}, &Member::id);
    return step_to(std::move(with_newcomers));
  }
  if (waits) return std::nullopt;  // who is to vote has not been met
  return step_to(std::move(target));
}

std::vector<ReplicaId> MemberChange::newcomers(const Membership& now) const {
  std::vector<ReplicaId> ids;
  if (!wanted_) return ids;
  for (const Member& member : wanted_->members) {
    const Member* known = now.find(member.id);
    if (known == nullptr || (member.voter && !known->voter)) ids.push_back(member.id);
  }
  return ids;
}

}  // namespace conclave::replica
