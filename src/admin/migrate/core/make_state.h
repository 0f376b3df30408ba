// The state of a cell from that of an Apache ZooKeeper server: the same nodes with the same numbers, and its sessions.
#pragma once

#include <cstdint>
#include <functional>

#include "admin/migrate/core/apache_files.h"
#include "base/result.h"
#include "state/service/service.h"

namespace conclave::migrate {

struct MadeState {
  // Ephemeral nodes of sessions that are no more, which were left out: that server would remove them, too, when it
  // leads.
  uint64_t abandoned = 0;
};

// `owner`: of the sessions. `config_data`: what /zookeeper/config is to have; a cell writes its members there itself.
// `copied` is called when the tree of `from` is not needed any more, and before `service` gets its own: all three may
// be large. Error: invalid_argument, with the node that no cell can have.
Result<MadeState> make_state(const ApacheState& from, ReplicaId owner, state::Service& service,
                             BytesView config_data = {}, const std::function<void()>& copied = {});

}  // namespace conclave::migrate
