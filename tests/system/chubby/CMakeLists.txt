# Programs that use the lock service through the client library: for chubby_test.py and for chubby_measure.py.
foreach(name holder measure)
  add_executable(chubby_${name} ${name}.cc)
  target_link_libraries(chubby_${name} PRIVATE conclave_client_chubby conclave_os)
  conclave_optimize(chubby_${name} cold)
  set_target_properties(chubby_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endforeach()

# The same for programs with threads: for client_test.py, lock_tls_test.py and conformance_test.py.
foreach(name contend driver)
  add_executable(chubby_${name} ${name}.cc)
  target_link_libraries(chubby_${name} PRIVATE conclave_client_blocking conclave_client_blocking_tls)
  conclave_optimize(chubby_${name} cold)
  set_target_properties(chubby_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endforeach()

# Over several cells: for cells_test.py.
add_executable(chubby_spread spread.cc)
target_link_libraries(chubby_spread PRIVATE conclave_client_blocking_txn)
conclave_optimize(chubby_spread cold)
set_target_properties(chubby_spread PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
