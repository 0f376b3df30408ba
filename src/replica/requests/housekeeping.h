// Submits the requests that the master makes by itself. It expires sessions and etcd leases, ends lock-delays, deletes
// empty containers and nodes whose TTL has passed, writes lease checkpoints, compacts the keyspace and publishes the
// members. Deadlines says what is due, and RequestQueue says when a request is evaluated. Loop thread only.
//
//   M9  Housekeeping does not keep clients from being served: it looks for expired etcd leases only when its earlier
//       requests have been evaluated, and for checkpoints only when there is capacity.
#pragma once

#include "replica/leases/deadlines.h"
#include "replica/requests/config_node.h"
#include "replica/requests/master_ports.h"
#include "replica/requests/proposer.h"

namespace conclave::replica {

class Housekeeping {
 public:
  Housekeeping(Deadlines& deadlines, ConfigNode& config, Proposer& proposer, MasterPorts& ports)
      : deadlines_(deadlines), config_(config), proposer_(proposer), ports_(ports) {}

  // Continues to close the sessions that an earlier master had begun to close. REQUIRES: the proposer is active.
  void close_ending_sessions();
  // Writes /zookeeper/config if it is out of date. REQUIRES: the proposer is active.
  void publish_members();
  // Call it before every Proposer::on_tick(), also at a replica that is not the master.
  void on_tick();

 private:
  void expire_sessions();
  void end_lock_delays();
  void expire_key_leases();
  void checkpoint_key_leases();
  void reap_nodes();

  Deadlines& deadlines_;
  ConfigNode& config_;
  Proposer& proposer_;
  MasterPorts& ports_;
};

}  // namespace conclave::replica
