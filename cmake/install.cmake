# What `cmake --install build/release --prefix DIR` installs: the programs, and the CMake package `conclave` with
#
#   conclave::client      the lock service for programs with threads (src/client/blocking); C++23
#   conclave::txn         transactions over several databases, with it
#   conclave::txn_postgres, conclave::txn_mariadb   their databases; with libpq, with libmariadb
#   conclave::tls         TLS for it; with OpenSSL
#   conclave::group       process groups (src/client/blocking/group); with OpenSSL
#   conclave::flow        programs that survive kill -9 (src/client/blocking/flow); with OpenSSL and zstd
#   conclave::sequencer   header only, no dependency: servers verify sequencers with it; C++17
#
# Of all but `conclave` what was built: after `./dev run` that is neither the gateway, nor the commands that are programs of
# their own, nor conclave::client.
#
# Headers are below include/conclave. They include each other by their path in src/, hence two include directories.
# docs/client.md tells users.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

install(TARGETS conclave RUNTIME)
install(TARGETS conclave-gateway RUNTIME OPTIONAL)
install(TARGETS conclave-sim conclave-explore conclave-scenario conclave-lab conclave-bench conclave-txn conclave-flow
  conclave-mirror
  conclave-cells
  conclave-site
  conclave-etcd
  RUNTIME DESTINATION libexec/conclave OPTIONAL)  # where src/cli/programs/programs.cc looks
install(TARGETS conclave-rollout RUNTIME DESTINATION libexec/conclave OPTIONAL)
install(TARGETS conclave-pod RUNTIME DESTINATION libexec/conclave OPTIONAL)
install(TARGETS conclave-swarm RUNTIME OPTIONAL)  # users call it by this name, too
install(TARGETS conclave-proxy RUNTIME DESTINATION libexec/conclave OPTIONAL)
# Man pages and completion, which the programs have written when they were built (src/cli/manual).
install(DIRECTORY ${CMAKE_BINARY_DIR}/share/ DESTINATION ${CMAKE_INSTALL_DATADIR} OPTIONAL)
install(FILES LICENSE TYPE DOC)
install(DIRECTORY docs/ TYPE DOC FILES_MATCHING PATTERN "*.md" PATTERN "*.png" PATTERN "requirements" EXCLUDE PATTERN "adr" EXCLUDE PATTERN "plots" EXCLUDE)

include(cmake/client_headers.cmake)
foreach(header ${public_headers})
  get_filename_component(folder ${header} DIRECTORY)
  install(FILES src/${header} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/conclave/${folder})
endforeach()

install(DIRECTORY ${former_headers}/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/conclave)

add_library(conclave_sequencer INTERFACE)
target_compile_features(conclave_sequencer INTERFACE cxx_std_17)
set_target_properties(conclave_sequencer PROPERTIES EXPORT_NAME sequencer)
install(TARGETS conclave_sequencer EXPORT conclaveSequencer INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})

set(libraries base env os wire_chubby chubby_messages client_chubby client_recipes client_blocking commit client_blocking_txn)
list(TRANSFORM libraries PREPEND conclave_)
target_compile_features(conclave_base PUBLIC cxx_std_23)
set_target_properties(conclave_client_blocking PROPERTIES EXPORT_NAME client)
install(TARGETS ${libraries} EXPORT conclaveClient
  ARCHIVE OPTIONAL
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)
set_target_properties(conclave_client_blocking_txn PROPERTIES EXPORT_NAME txn)
foreach(database postgres mariadb)
  set_target_properties(conclave_client_blocking_txn_${database} PROPERTIES EXPORT_NAME txn_${database})
  install(TARGETS conclave_client_blocking_txn_${database} EXPORT conclaveTxn_${database}
    ARCHIVE OPTIONAL
    INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)
endforeach()
set_target_properties(conclave_client_blocking_tls PROPERTIES EXPORT_NAME tls)
install(TARGETS conclave_tls conclave_client_blocking_tls EXPORT conclaveTls
  ARCHIVE OPTIONAL
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)
set_target_properties(conclave_client_blocking_group PROPERTIES EXPORT_NAME group)
set(libraries gossip group wire_seal wire_group client_group client_blocking_group)
list(TRANSFORM libraries PREPEND conclave_)
install(TARGETS ${libraries} EXPORT conclaveGroup
  ARCHIVE OPTIONAL
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)
set_target_properties(conclave_client_blocking_flow PROPERTIES EXPORT_NAME flow)
set(libraries consensus_api storage flow wire_flow client_flow client_blocking_flow)
list(TRANSFORM libraries PREPEND conclave_)
install(TARGETS ${libraries} EXPORT conclaveFlow  # needs conclaveGroup, too
  ARCHIVE OPTIONAL
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/conclave)
install(EXPORT conclaveSequencer NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveClient NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveTls NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveGroup NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveFlow NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveTxn_postgres NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveTxn_mariadb NAMESPACE conclave:: DESTINATION ${package})
configure_package_config_file(cmake/conclaveConfig.cmake.in ${CMAKE_BINARY_DIR}/conclaveConfig.cmake
  INSTALL_DESTINATION ${package} NO_SET_AND_CHECK_MACRO)
write_basic_package_version_file(${CMAKE_BINARY_DIR}/conclaveConfigVersion.cmake COMPATIBILITY SameMinorVersion)
install(FILES ${CMAKE_BINARY_DIR}/conclaveConfig.cmake ${CMAKE_BINARY_DIR}/conclaveConfigVersion.cmake
  cmake/client_needs.cmake cmake/databases.cmake
  DESTINATION ${package})
