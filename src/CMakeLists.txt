# Modules, lowest layer first (docs/layers.toml). A module whose folder is still empty is skipped.
conclave_make_precompiled()

conclave_module(base LIBS fmt::fmt conclave::xxhash)
add_subdirectory(base/plant)
add_subdirectory(base/printing)
add_subdirectory(base/version)
conclave_module(env DEPS base TEST_DEPS sim/world)
conclave_module(consensus/api DEPS base)

foreach(folder page/recording page state/keys commit commit/testing sim/lessons consensus/parts consensus/testing consensus/paxos consensus/raft consensus/zab state/tree state/session state/lock state/txn
               wire/zookeeper wire/chubby wire/etcd wire/peer wire/seal gossip group flow wire/flow wire/gossip wire/group wire/http registry security/tls security/sasl security/login os os/log sim/world sim/check sim/check/keys sim/gossip
               client/rollout/core services/swarm/tracker
               group/testing state/service security/tenants security/audit wire/apache storage consensus/factory admin/backup/core admin/migrate/core sim/explore replica frontend/zookeeper services/ensemble/core frontend/chubby frontend/etcd
               client/zookeeper client/chubby services/proxy/core client/group client/recipes client/flow client/blocking client/blocking/txn client/blocking/group client/blocking/flow
               client/subtree services/mirror/core sim/mirror services/relay/core client/rollout sim/rollout
               frontend/dns services/gateway/core sim/cluster sim/flow sim/group sim/spread sim/recording sim/scenario sim/compare measure settings server cli)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
