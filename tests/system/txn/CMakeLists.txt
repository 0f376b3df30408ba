# Transfers between databases, and checks of their connections, for txn_test.py.
add_executable(txn_transfers transfers.cc bank.cc steps.cc manager.cc log_manager.cc)
add_executable(txn_connections connections.cc)
foreach(program txn_transfers txn_connections)
  target_link_libraries(${program} PRIVATE conclave_client_blocking_txn_postgres conclave_client_blocking_txn_mariadb)
  conclave_optimize(${program} cold)
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endforeach()
