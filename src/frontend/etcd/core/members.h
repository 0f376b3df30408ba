// The members of the cell as etcd's clients see them.
//
// A member's ID is the number of its replica, unless it has one from etcd. That ID is part of the membership, as the
// front end kEtcdMember. The member announces its name and client URLs in the keyspace, together with the ID, because
// replica numbers are used again. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/codec/front_ends.h"
#include "replica/replica_port.h"

namespace conclave::frontend::etcd {

inline constexpr char kEtcdMember[] = "etcd-member";

struct Member {
  replica::PeerStatus replica;
  uint64_t id = 0;
  bool has_etcd_id = false;
  // It was added as a voter. It is an observer until it has caught up, and then promotes itself.
  bool awaits_vote = false;
  std::string name = {};  // It is empty until the member has started.
  std::vector<std::string> client_urls = {};

  bool is_learner() const { return !replica.voter && !awaits_vote; }
  bool has_started() const { return !name.empty(); }
};

// Returns the value of kEtcdMember.
HostPort member_label(uint64_t id, bool awaits_vote = false);
// `urls` are separated by commas.
std::string member_announcement(uint64_t id, std::string_view name, std::string_view urls);

// They are in the order of their IDs.
std::vector<Member> members_of(const replica::ReplicaPort& replica);

}  // namespace conclave::frontend::etcd
