#include "frontend/etcd/core/members.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/codec/text.h"
#include "base/server_number.h"
#include "state/keys/keyspace.h"

namespace conclave::frontend::etcd {
namespace {

Member member_of(const replica::PeerStatus& peer, std::string_view announced) {
  Member member{.replica = peer, .id = peer.id.value};
  if (const auto label = peer.front_ends.find(kEtcdMember); label != peer.front_ends.end()) {
    member.id = parse_hex<uint64_t>(label->second.host).value_or(member.id);
    member.has_etcd_id = member.id != peer.id.value;
    member.awaits_vote = label->second.port != 0 && !peer.voter;
  }
  std::string_view urls = take_until(' ', &announced);
  const bool is_its_own =
      member.has_etcd_id ? parse_hex<uint64_t>(take_until(' ', &announced)) == member.id : peer.has_joined;
  if (!is_its_own) return member;
  member.name = member.has_etcd_id ? std::string(announced) : name_of(peer.id);
  while (!urls.empty() && !peer.witness) member.client_urls.emplace_back(take_until(',', &urls));
  return member;
}

}  // namespace

HostPort member_label(uint64_t id, bool awaits_vote) {
  return {.host = fmt::format("{:x}", id), .port = awaits_vote};
}

std::string member_announcement(uint64_t id, std::string_view name, std::string_view urls) {
  return fmt::format("{} {:x} {}", urls, id, name);
}

std::vector<Member> members_of(const replica::ReplicaPort& replica) {
  const auto& announcements = replica.state().keyspace().urls();
  std::vector<Member> members;
  for (const replica::PeerStatus& peer : replica.status().peers) {
    const auto announced = announcements.find(peer.id.value);
    members.push_back(member_of(peer, announced == announcements.end() ? std::string_view() : announced->second));
  }
  std::ranges::sort(members, {}, &Member::id);
  return members;
}

}  // namespace conclave::frontend::etcd
