# Programs that use Conclave from outside: they show how, and the snippets of docs/develop/recipes/ are parts of them.
#
#   cmake -S examples -B build/examples && cmake --build build/examples
#
# An installed Conclave is used if there is one (-DCMAKE_PREFIX_PATH=/opt/conclave), else the client is compiled, too.
cmake_minimum_required(VERSION 4.4)
project(conclave_examples LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(conclave SOURCE_DIR ${CMAKE_CURRENT_SOURCE_DIR}/.. FIND_PACKAGE_ARGS 0.1)
FetchContent_MakeAvailable(conclave)

# A service with a primary, and the server whose resource it uses. The latter needs no client library, only C++17.
add_executable(primary elect/primary.cc)
target_link_libraries(primary PRIVATE conclave::client)
add_executable(resource_server elect/resource_server.cc)
target_link_libraries(resource_server PRIVATE conclave::sequencer)
set_target_properties(resource_server PROPERTIES CXX_STANDARD 17 CXX_STANDARD_REQUIRED ON CXX_EXTENSIONS OFF)

add_executable(orders recipes/orders.cc)
target_link_libraries(orders PRIVATE conclave::txn)
# Two databases: needs libpq (libpq-dev).
if(TARGET conclave::txn_postgres)
  add_executable(bank bank/bank.cc)
  target_link_libraries(bank PRIVATE conclave::txn_postgres)
endif()

# Processes that keep one state together: needs OpenSSL (libssl-dev).
if(TARGET conclave::group)
  add_executable(map group/map.cc)
  target_link_libraries(map PRIVATE conclave::group)
endif()

# Processes that survive kill -9: needs zstd, too (libzstd-dev).
if(TARGET conclave::flow)
  add_executable(words flow/words.cc)
  target_link_libraries(words PRIVATE conclave::flow)
endif()

foreach(recipe first lock reader_writer config_set presence numbers barrier semaphore acl_group fake)
  add_executable(${recipe} recipes/${recipe}.cc)
  target_link_libraries(${recipe} PRIVATE conclave::client)
endforeach()
