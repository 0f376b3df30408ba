# The client alone, for another project that has this one in it by FetchContent or add_subdirectory (docs/develop/cpp.md):
#
#   conclave::client, conclave::sequencer   as find_package(conclave) gives them, with the same headers
#   conclave::txn                           transactions over several databases
#   conclave::txn_postgres, conclave::txn_mariadb   their databases, where libpq and libmariadb are
#   conclave::tls, conclave::group          where OpenSSL is
#   conclave::flow                          where OpenSSL and zstd are
#
# Nothing is installed, tested, or changed for the project around, and only what it links is compiled.
include(cmake/sources.cmake)
set(CONCLAVE_UNITED_MAX 12)  # it is compiled once, and as a whole
include(cmake/client_headers.cmake)
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)  # programs that link the client stand outside of this directory
include(cmake/client_needs.cmake)
if(NOT TARGET protobuf::protoc)
  list(APPEND conclave_missing "protoc (protobuf-compiler)")
endif()
if(conclave_missing)
  list(JOIN conclave_missing ", " conclave_missing)
  message(FATAL_ERROR "conclave::client needs what is not here, in brackets Debian's packages: ${conclave_missing}")
endif()

# The headers as they would be installed.
set(include ${PROJECT_BINARY_DIR}/include)
foreach(header ${public_headers})
  get_filename_component(folder ${include}/conclave/${header} DIRECTORY)
  file(MAKE_DIRECTORY ${folder})
  file(CREATE_LINK ${PROJECT_SOURCE_DIR}/src/${header} ${include}/conclave/${header} COPY_ON_ERROR SYMBOLIC)
endforeach()
file(COPY ${former_headers}/ DESTINATION ${include}/conclave)

add_library(conclave_sequencer INTERFACE)
add_library(conclave::sequencer ALIAS conclave_sequencer)
target_compile_features(conclave_sequencer INTERFACE cxx_std_17)
target_include_directories(conclave_sequencer SYSTEM INTERFACE ${include})

file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/generated)
set(messages)
foreach(name chubby relay)
  set(generated ${PROJECT_BINARY_DIR}/generated/wire/chubby/${name}.pb)
  add_custom_command(
    OUTPUT ${generated}.cc ${generated}.h
    COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR}/src --cpp_out=${PROJECT_BINARY_DIR}/generated wire/chubby/${name}.proto
    DEPENDS ${PROJECT_SOURCE_DIR}/src/wire/chubby/${name}.proto
    VERBATIM)
  list(APPEND messages ${generated}.cc ${generated}.h)
endforeach()

# conclave_part(NAME MODULES <modules> [SOURCES <others>]): the library conclave::NAME.
function(conclave_part part)
  cmake_parse_arguments(ARG "" "" "MODULES;SOURCES" ${ARGN})
  set(all ${ARG_SOURCES})
  foreach(module ${ARG_MODULES})
    string(REPLACE "/" "_" name ${module})
    conclave_sources(sources ${module})
    list(FILTER sources EXCLUDE REGEX "_(test|benchmark)\\.cc$")
    conclave_unite(sources ${name} SOURCES ${sources})
    list(APPEND all ${sources})
  endforeach()
  add_library(conclave_${part} STATIC EXCLUDE_FROM_ALL ${all})
  add_library(conclave::${part} ALIAS conclave_${part})
  target_compile_features(conclave_${part} PUBLIC cxx_std_23)
  target_compile_options(conclave_${part} PRIVATE -w)  # the project around has warnings of its own
  set_target_properties(conclave_${part} PROPERTIES
    UNITY_BUILD OFF CXX_CLANG_TIDY "" CXX_CPPCHECK "" CXX_INCLUDE_WHAT_YOU_USE "")
  target_include_directories(conclave_${part} PRIVATE ${PROJECT_SOURCE_DIR}/src ${PROJECT_BINARY_DIR}/generated)
  target_include_directories(conclave_${part} SYSTEM INTERFACE ${include} ${include}/conclave)
endfunction()

conclave_part(client
  MODULES base env os wire/chubby commit client/chubby client/recipes client/blocking SOURCES ${messages})
target_link_libraries(conclave_client
  PUBLIC fmt::fmt Threads::Threads
  PRIVATE protobuf::libprotobuf conclave::xxhash conclave::uring)

conclave_part(txn MODULES client/blocking/txn)
target_link_libraries(conclave_txn PUBLIC conclave_client)
include(cmake/databases.cmake)
foreach(database "postgres;libpq" "mariadb;libmariadb")
  list(POP_FRONT database name library)
  if(TARGET conclave::${library})
    conclave_part(txn_${name} MODULES client/blocking/txn/${name})
    target_link_libraries(conclave_txn_${name} PUBLIC conclave_txn conclave::${library})
  endif()
endforeach()

find_package(OpenSSL 3 QUIET)
if(OPENSSL_FOUND)
  conclave_part(tls MODULES security/tls client/blocking/tls)
  target_link_libraries(conclave_tls PUBLIC conclave_client PRIVATE OpenSSL::SSL OpenSSL::Crypto)
  conclave_part(group MODULES gossip group wire/seal wire/group client/group client/blocking/group)
  target_link_libraries(conclave_group PUBLIC conclave_client PRIVATE OpenSSL::Crypto)
  find_library(conclave_zstd_LIBRARY zstd)
  if(conclave_zstd_LIBRARY)
    conclave_part(flow MODULES consensus/api storage flow wire/flow client/flow client/blocking/flow)
    target_link_libraries(conclave_flow PUBLIC conclave_group PRIVATE conclave::xxhash ${conclave_zstd_LIBRARY})
  endif()
endif()
