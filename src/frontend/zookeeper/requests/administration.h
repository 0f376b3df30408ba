// The opcodes `transfer`, which asks the master to hand over to another voter, and `finish`, which turns a ZooKeeper
// ensemble into a cell (docs/internals/protocols/zookeeper.md).
#pragma once

#include "base/log.h"
#include "base/server_number.h"
#include "frontend/zookeeper/hub.h"
#include "state/tree/path.h"
#include "wire/zookeeper/finish.h"
#include "wire/zookeeper/requests.h"

namespace conclave::frontend::zookeeper {

inline wire::ErrorCode transfer_mastership(const Hub& hub, const state::Identities& who, BytesView body) {
  const state::Service& state = hub.replica.state();
  const auto acl = state.acl(state::kConfigPath, state::super_identities());
  if (!acl || !state.permitted(*acl, state::kWrite, hub.rights_of(who))) return wire::ErrorCode::no_auth;
  wire::Reader in(body);
  const auto request = in.get<wire::TransferRequest>();
  if (!in.done()) return wire::ErrorCode::marshalling_error;
  if (request.to < 0 || !hub.settings.hand_over) return wire::ErrorCode::bad_arguments;
  const Result<> begun = hub.settings.hand_over(replica_id_of(request.to));
  log::info("zookeeper", "a client requested a leadership transfer",
            {{"to", request.to}, {"result", begun ? "begun" : begun.error().message}});
  if (begun) return wire::ErrorCode::ok;
  return begun.error().kind == ErrorKind::unavailable ? wire::ErrorCode::new_config_no_quorum
                                                      : wire::ErrorCode::bad_arguments;
}

// It needs the admin permission on the root, because many ensembles have no super user.
inline wire::ErrorCode answer_finish(const Hub& hub, const state::Identities& who, BytesView body, Bytes* reply) {
  const state::Service& state = hub.replica.state();
  const auto acl = state.acl(state::kRootPath, state::super_identities());
  if (!acl || !state.permitted(*acl, state::kAdmin, hub.rights_of(who))) return wire::ErrorCode::no_auth;
  wire::Reader in(body);
  const auto action = static_cast<wire::FinishAction>(in.get<int32_t>());
  if (!in.done()) return wire::ErrorCode::marshalling_error;
  if (action < wire::FinishAction::status || action > wire::FinishAction::finish) return wire::ErrorCode::bad_arguments;

  const replica::Status own = hub.replica.status();
  wire::FinishStatus status{.stage = wire::FinishStage::cell};
  if (hub.settings.finish_migration) status = hub.settings.finish_migration(action);
  status.server = number_of(own.self);
  for (const replica::PeerStatus& peer : own.peers) status.servers.push_back(number_of(peer.id));
  wire::Writer writer(reply);
  encode(status, &writer);
  return wire::ErrorCode::ok;
}

}  // namespace conclave::frontend::zookeeper
