# Lists the modules that are compiled together. docs/internals/design/building.md explains why.
#
# The sources of a merged library must not use one name for two things in their unnamed namespaces. A program that needs
# one of its modules gets all of them, so merge only modules that end up in the same programs. The installed client
# libraries are not merged, because they keep their released names. Without CONCLAVE_UNITE, nothing is merged.

macro(conclave_merge kind name)
  if(CONCLAVE_UNITE)
    foreach(member ${ARGN})
      set(CONCLAVE_${kind}_OF_${member} ${name})
    endforeach()
  endif()
endmacro()

conclave_merge(LIBRARY consensus consensus/parts consensus/paxos consensus/raft consensus/zab consensus/factory)
conclave_merge(LIBRARY state state/keys state/tree state/session state/lock state/txn state/service)
conclave_merge(LIBRARY wire wire/zookeeper wire/peer wire/etcd wire/bolt wire/http2 wire/gossip)
conclave_merge(LIBRARY security security/audit security/login security/sasl security/tenants)
conclave_merge(LIBRARY processes settings process registry page/recording wire/http)
conclave_merge(LIBRARY command_line cli/command cli/manual cli/options)
conclave_merge(LIBRARY client_commands admin/session admin/chubby)
conclave_merge(LIBRARY cell_commands admin/shell admin/member admin/status admin/doctor admin/dev admin/why
  admin/backup admin/backup/source cli/server)
conclave_merge(LIBRARY other_commands admin/maintenance admin/user admin/inspect admin/migrate admin/group)
conclave_merge(LIBRARY subtrees admin/subtree admin/subtree/nodes)
conclave_merge(LIBRARY main_services services/agent services/dns services/ensemble)
conclave_merge(LIBRARY apache wire/apache admin/migrate/core services/ensemble/core)
conclave_merge(LIBRARY sim_parts sim/check sim/gossip sim/lessons)
conclave_merge(LIBRARY sim_trials sim/flow sim/group sim/mirror sim/rollout sim/spread sim/campaign)

# The unit tests of these modules are one program, NAME_test. Any other module has a program of its own.
conclave_merge(TESTS base base base/printing base/version env)
conclave_merge(TESTS os os os/log)
conclave_merge(TESTS consensus consensus/api consensus/parts consensus/paxos consensus/raft consensus/zab consensus/factory)
conclave_merge(TESTS state state/keys state/tree state/session state/lock state/txn)
conclave_merge(TESTS wire wire/admin wire/apache wire/bolt wire/chubby wire/etcd wire/flow wire/gossip wire/group wire/http
  wire/http2 wire/peer wire/seal wire/zookeeper)
conclave_merge(TESTS security security/audit security/login security/sasl security/tenants security/tls)
conclave_merge(TESTS algorithms commit commit/testing flow gossip group group/testing)
conclave_merge(TESTS client_recipes client/flow client/recipes client/rollout client/rollout/core client/subtree)
conclave_merge(TESTS client_blocking client/blocking client/blocking/flow client/blocking/group client/blocking/tls
  client/blocking/txn)
conclave_merge(TESTS programs cli/command cli/manual page page/recording process registry settings)
conclave_merge(TESTS admin_data admin/backup admin/backup/core admin/backup/source admin/inspect admin/migrate/core
  admin/site)
conclave_merge(TESTS admin admin/chubby admin/dev health admin/etcd admin/flow admin/group admin/member
  admin/rollout admin/session admin/shell admin/status admin/subtree admin/subtree/nodes admin/why)
conclave_merge(TESTS services services/agent services/ensemble services/pod)
conclave_merge(TESTS services_core services/etcd/core services/gateway/core services/mirror/core services/proxy/core
  services/relay/core services/swarm/tracker)
conclave_merge(TESTS sim_parts sim/check sim/check/keys sim/lessons)
conclave_merge(TESTS sim_trials sim/flow sim/gossip sim/group sim/mirror sim/rollout sim/spread)
conclave_merge(TESTS sim sim/campaign sim/cluster sim/compare sim/recording measure/engines measure/gossip)
conclave_merge(TESTS sim_scenario sim/scenario sim/scenario/runner)
conclave_merge(TESTS measure measure/bench measure/groups measure/keys_load measure/roofline)
