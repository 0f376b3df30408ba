#include "frontend/chubby/member_list.h"

#include <utility>

namespace conclave::frontend::chubby {

// Reading the replica's status for every KeepAlive would cost too much.
const wire::Members& MemberList::current() {
  constexpr Duration kAgeMax = Duration::millis(200);
  const Instant now = clock_.now();
  if (read_at_ && now - *read_at_ < kAgeMax) return members_;
  const replica::Status status = replica_.status();
  // The status of a new cell shows the identity a tick after the first clients can be served.
  const CellUid uid = status.cell_uid != CellUid()
                          ? status.cell_uid
                          : conclave::cell_uid(replica_.cell(), replica_.state().cell_secret());
  if (uid != CellUid()) read_at_ = now;
  wire::Members members;
  members.set_cell_uid(uid.value);
  for (const replica::PeerStatus& peer : status.peers) {
    const auto at = peer.front_ends.find(kLockService);
    if (peer.witness || at == peer.front_ends.end() || at->second.port == 0) continue;
    wire::Members::Address& address = *members.add_addresses();
    address.set_host(at->second.host);
    address.set_port(at->second.port);
  }
  if (members.SerializeAsString() != members_.SerializeAsString()) ++version_;
  members_ = std::move(members);
  return members_;
}

wire::Members MemberList::tell(Connection& connection) {
  wire::Members members = current();
  members.set_relayed(!connection.route().direct());
  connection.set_members_version(version_);
  return members;
}

std::optional<wire::ServerMessage> MemberList::update_for(Connection& connection) {
  if (!connection.learns_members() || !connection.route().direct()) return std::nullopt;
  current();
  if (connection.members_version() == version_) return std::nullopt;
  wire::ServerMessage message;
  *message.mutable_members() = tell(connection);
  return message;
}

}  // namespace conclave::frontend::chubby
