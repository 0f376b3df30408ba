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
# All of it or nothing: the target conclave_installed builds what is needed, and so does `./dev build`.
#
# Headers are below include/conclave. They include each other by their path in src/, hence two include directories.
# docs/develop/cpp.md tells users.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# Runs before anything is copied. The script is written at the end of this file, when all targets are known.
install(SCRIPT ${CMAKE_BINARY_DIR}/check_built.cmake)

# install_built(TARGET... OPTIONS): install(TARGETS ...), and remembers the targets.
macro(install_built)
  install(TARGETS ${ARGN})
  foreach(word ${ARGN})
    if(NOT TARGET ${word})
      break()
    endif()
    list(APPEND installed_targets ${word})
  endforeach()
endmacro()

install_built(conclave RUNTIME)
get_property(programs GLOBAL PROPERTY CONCLAVE_COMMAND_PROGRAMS)
foreach(program ${programs})
  if(program MATCHES "^conclave-(swarm|gateway)$")  # users call them by these names, too
    install_built(${program} RUNTIME)
  else()
    install_built(${program} RUNTIME DESTINATION libexec/conclave)  # where src/cli/programs.cc looks
  endif()
endforeach()
configure_file(packaging/prometheus/alerts.yml share/conclave/alerts.yml COPYONLY)
# Man pages and completion, which the programs have written when they were built (src/cli/manual).
install(DIRECTORY ${CMAKE_BINARY_DIR}/share/ DESTINATION ${CMAKE_INSTALL_DATADIR} OPTIONAL)
install(FILES CHANGELOG.md LICENSE TYPE DOC)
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
install_built(${libraries} EXPORT conclaveClient
  ARCHIVE
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)
set_target_properties(conclave_client_blocking_txn PROPERTIES EXPORT_NAME txn)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/conclave)
if(HAS_DATABASES)
  set(databases postgres mariadb)
endif()
foreach(database ${databases})
  set_target_properties(conclave_client_blocking_txn_${database} PROPERTIES EXPORT_NAME txn_${database})
  install_built(conclave_client_blocking_txn_${database} EXPORT conclaveTxn_${database}
    ARCHIVE
    INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)
  install(EXPORT conclaveTxn_${database} NAMESPACE conclave:: DESTINATION ${package})
endforeach()
set_target_properties(conclave_client_blocking_tls PROPERTIES EXPORT_NAME tls)
install_built(conclave_security_tls conclave_client_blocking_tls EXPORT conclaveTls
  ARCHIVE
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)
set_target_properties(conclave_client_blocking_group PROPERTIES EXPORT_NAME group)
set(libraries gossip group wire_seal wire_group client_group client_blocking_group)
list(TRANSFORM libraries PREPEND conclave_)
install_built(${libraries} EXPORT conclaveGroup
  ARCHIVE
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)
set_target_properties(conclave_client_blocking_flow PROPERTIES EXPORT_NAME flow)
set(libraries consensus_api storage flow wire_flow client_flow client_blocking_flow)
list(TRANSFORM libraries PREPEND conclave_)
install_built(${libraries} EXPORT conclaveFlow  # needs conclaveGroup, too
  ARCHIVE
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/conclave)

install(EXPORT conclaveSequencer NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveClient NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveTls NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveGroup NAMESPACE conclave:: DESTINATION ${package})
install(EXPORT conclaveFlow NAMESPACE conclave:: DESTINATION ${package})
configure_package_config_file(cmake/conclaveConfig.cmake.in ${CMAKE_BINARY_DIR}/conclaveConfig.cmake
  INSTALL_DESTINATION ${package} NO_SET_AND_CHECK_MACRO)
# Programs that were written for an older release compile with every later one.
write_basic_package_version_file(${CMAKE_BINARY_DIR}/conclaveConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_BINARY_DIR}/conclaveConfig.cmake ${CMAKE_BINARY_DIR}/conclaveConfigVersion.cmake
  cmake/client_needs.cmake cmake/databases.cmake
  DESTINATION ${package})

add_custom_target(conclave_installed ALL)
set(built_files)
foreach(target ${installed_targets})
  add_dependencies(conclave_installed ${target})
  get_target_property(type ${target} TYPE)
  if(NOT type STREQUAL "INTERFACE_LIBRARY")
    string(APPEND built_files " \"$<TARGET_FILE:${target}>\"")
  endif()
endforeach()
file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/check_built.cmake CONTENT "foreach(built ${built_files})
  if(NOT EXISTS \"\${built}\")
    message(FATAL_ERROR \"Nothing was installed, because \${built} has not been built. Run ./dev build first.\")
  endif()
endforeach()
")
