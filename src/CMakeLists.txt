# Modules, lowest layer first (docs/layers.toml). A module whose folder is still empty is skipped.
conclave_make_precompiled()

conclave_module(base LIBS fmt::fmt conclave::xxhash)
add_subdirectory(base/plant)
add_subdirectory(base/printing)
add_subdirectory(base/version)
conclave_module(env DEPS base TEST_DEPS sim/world)
conclave_module(consensus/api DEPS base)

foreach(folder recording page state/keys commit commit/testing lessons consensus/parts consensus/testing consensus/paxos consensus/raft consensus/zab state/tree state/session state/lock state/txn
               wire/zookeeper wire/chubby wire/etcd wire/peer wire/seal gossip group flow wire/flow wire/gossip wire/group http registry tls sasl login os os/log sim/world sim/check sim/check/keys sim/gossip
               rollout tracker
               group/testing state/service tenants audit wire/apache storage consensus/factory backup migrate sim/explore replica frontend/zookeeper ensemble frontend/chubby frontend/etcd
               client/zookeeper client/chubby proxy client/group client/recipes client/flow client/blocking client/blocking/txn client/blocking/group client/blocking/flow
               subtree mirror sim/mirror relay client/rollout sim/rollout
               frontend/dns gateway sim/cluster sim/flow sim/group sim/spread sim/recording sim/scenario sim/compare measure settings server cli)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
