// The opcode `transfer`, which asks the master to hand over to another voter (docs/internals/protocols/zookeeper.md).
#pragma once

#include "base/log.h"
#include "base/server_number.h"
#include "frontend/zookeeper/hub.h"
#include "state/tree/path.h"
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

}  // namespace conclave::frontend::zookeeper
