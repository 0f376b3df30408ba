// The parts of a mastership (master.h) that the classes for calls share. Each of them derives from this and gets them
// at once. A new kind of call needs a class in calls/, a member of Calls, and a case in calls.cc.
#pragma once

#include "env/clock.h"
#include "env/executor.h"
#include "frontend/chubby/gate/fail_over.h"
#include "frontend/chubby/gate/gate.h"
#include "frontend/chubby/handles/events.h"
#include "frontend/chubby/handles/reaper.h"
#include "frontend/chubby/handles/served_handles.h"
#include "frontend/chubby/leases/leases.h"
#include "frontend/chubby/proxies/proxies.h"
#include "frontend/chubby/requests/listings.h"
#include "frontend/chubby/requests/replies.h"
#include "frontend/chubby/requests/requests.h"
#include "frontend/chubby/session.h"
#include "frontend/chubby/settings.h"
#include "replica/replica_port.h"
#include "security/tenants/tenancy.h"

namespace conclave::frontend::chubby {

struct Parts {
  const env::Clock& clock_;
  env::Executor& executor_;
  replica::ReplicaPort& replica_;
  const Settings& settings_;
  const Epoch epoch_;
  FailOverSteps& steps_;
  const Sessions& sessions_;
  ServedHandles& handles_;
  Leases& leases_;
  Gate& gate_;
  Proxies& proxies_;
  Events& events_;
  Reaper& reaper_;
  Replies& replies_;
  Listings& listings_;
  Requests& requests_;

  const state::Service& state() const { return replica_.state(); }
  // Of what the session does at `path`; null: none.
  tenants::Tenant* tenant_of(SessionId id, std::string_view path) const {
    const auto session = sessions_.find(id);
    if (session == sessions_.end() || session->second.tenancy == nullptr) return nullptr;
    return session->second.tenancy->tenant_of(session->second.identities, path);
  }
};

}  // namespace conclave::frontend::chubby
