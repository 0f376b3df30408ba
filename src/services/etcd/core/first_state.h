// The state and the log position with which the cell begins. All founders compute the same ones. Pure.
#pragma once

#include "admin/backup/core/new_cell.h"
#include "services/etcd/core/report.h"
#include "state/service/service.h"

namespace conclave::takeover {

// The founders, and the position of the first state. The log index and the term continue above those of etcd, because
// some clients, such as Patroni, refuse a server of the same cluster with a lower term.
backup::NewCell new_cell(const Plan& plan);

// Adds what the cell knows besides etcd's data. `announce` returns the announcement of a member. REQUIRES: the keyspace
// has the digest of the plan.
void complete_first_state(const Plan& plan, const std::function<std::string(const Member&)>& announce,
                          state::Service& service);

}  // namespace conclave::takeover
