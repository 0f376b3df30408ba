// What a replica does in addition when it runs in place of etcd: it answers members that are starting, keeps the member
// list in its fence current, and carries out a rollback. Loop thread only.
#pragma once

#include "os/world.h"
#include "server/replica/part.h"
#include "services/etcd/directory.h"
#include "services/etcd/peer_connections.h"
#include "services/etcd/rollback.h"

namespace conclave::takeover {

class MemberPart final : public server::Part {
 public:
  // References outlive *this.
  MemberPart(os::World& world, server::ReplicaPart& replica, const Directory& directory, Record record,
             bool peers_use_tls, uint64_t quota_bytes);
  ~MemberPart() override { world_.loop().cancel(timer_); }

  Result<> start() override;
  void describe(wire::admin::ReplicaStatus* status) const override;

 private:
  Members members() const;
  void tick();

  os::World& world_;
  server::ReplicaPart& replica_;
  const Directory& directory_;
  Record record_;
  const bool peers_use_tls_;
  const uint64_t quota_bytes_;
  os::Worker worker_{world_.loop(), "etcd-files"};
  std::optional<PeerConnections> network_;
  std::unique_ptr<Rollback> rollback_;
  bool has_retired_database_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace conclave::takeover
