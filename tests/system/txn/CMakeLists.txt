# Transfers between databases, for txn_test.py.
add_executable(txn_transfers transfers.cc bank.cc steps.cc manager.cc log_manager.cc)
target_link_libraries(txn_transfers PRIVATE
  conclave_client_blocking_txn_postgres conclave_client_blocking_txn_mariadb)
conclave_optimize(txn_transfers cold)
set_target_properties(txn_transfers PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
