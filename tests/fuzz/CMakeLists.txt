# One program per fuzz_X.cc, linked with libFuzzer; `fuzzers` builds them all and nothing else. tests/fuzz/README.md.
add_custom_target(fuzzers)

# fuzz_program(NAME SOURCE module...): the program fuzz_NAME over these modules.
function(fuzz_program name source)
  add_executable(fuzz_${name} ${source})
  target_include_directories(fuzz_${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  foreach(module ${ARGN})
    string(REPLACE "/" "_" module ${module})
    target_link_libraries(fuzz_${name} PRIVATE conclave_${module})
  endforeach()
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  conclave_precompiled(fuzz_${name})
  add_dependencies(fuzzers fuzz_${name})
endfunction()

# fuzzer(NAME module...): the same of fuzz_NAME.cc.
function(fuzzer name)
  fuzz_program(${name} fuzz_${name}.cc ${ARGN})
endfunction()

fuzzer(client_frames frontend/zookeeper)
fuzzer(client_session frontend/zookeeper)
fuzzer(client_replies client/zookeeper)
fuzzer(chubby_messages frontend/chubby)
fuzzer(proxy services/proxy/core frontend/chubby)
fuzzer(peer_messages wire/peer consensus/paxos)
fuzzer(apache_messages wire/apache admin/migrate/core)
fuzzer(engine consensus/factory consensus/paxos)
fuzzer(raft consensus/factory consensus/raft)
fuzzer(zab consensus/factory consensus/zab)
fuzzer(requests state/service)
fuzzer(journal storage)
fuzzer(snapshot storage state/service)
fuzzer(configuration settings wire/http security/audit security/login security/tenants state/service os base/printing)
fuzzer(dns frontend/dns)
fuzzer(gossip wire/gossip gossip)
fuzzer(group wire/group group)
fuzzer(flow wire/flow flow)
fuzzer(cells client/chubby)
fuzzer(rollout client/rollout/core services/swarm/tracker)
fuzzer(swarm os)  # with the two sources that parse, not all of the command
target_sources(fuzz_swarm PRIVATE ${CMAKE_SOURCE_DIR}/src/services/swarm/manifest.cc ${CMAKE_SOURCE_DIR}/src/client/rollout/answers.cc)
target_link_libraries(fuzz_swarm PRIVATE conclave::torrent)
fuzzer(http wire/http)
fuzzer(etcd frontend/etcd)
fuzzer(keys state/keys)
fuzzer(relay wire/http2)
fuzzer(tls security/tls)
fuzzer(sasl security/sasl)
fuzzer(file_nodes admin/subtree/nodes)
fuzzer(mirror services/mirror/core)

# The test of the test: the same sources with a bug planted behind the decoder, which a run must find.
fuzz_program(canary fuzz_peer_messages.cc wire/peer consensus/paxos)
target_compile_definitions(fuzz_canary PRIVATE CONCLAVE_FUZZ_CANARY)

# What reads the settings of a server, and nothing else of it: clang needs three minutes of a core for the whole module.
set(settings configuration.cc across.cc addresses.cc literal_names.cc memory/available.cc network/cores.cc
  process/cgroup.cc replica/sections.cc tenants/file.cc)
list(TRANSFORM settings PREPEND ${CMAKE_SOURCE_DIR}/src/server/)
file(GLOB parts CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/server/*/settings.cc)
conclave_unite(settings fuzz_configuration SOURCES ${settings} ${parts})
target_sources(fuzz_configuration PRIVATE ${settings})
