# Finds the libraries and tools that the build needs, and decides which optional parts are built (docs/start/building.md).
# A message names everything that is missing at once, with Debian's package in brackets.
include(cmake/client_needs.cmake)  # starts the list conclave_missing
include(cmake/databases.cmake)

# conclave_find(MISSING PACKAGE HEADER [VARIABLE LIBRARY]...): sets each VARIABLE to the file of its library. If one of
# them or the header is absent, PACKAGE is added to the list MISSING.
function(conclave_find missing package header)
  string(MAKE_C_IDENTIFIER ${header} folder)
  string(TOUPPER ${folder}_DIR folder)
  find_path(${folder} ${header})
  set(found ${${folder}})
  while(ARGN)
    list(POP_FRONT ARGN variable library)
    find_library(${variable} ${library})
    if(NOT ${variable})
      set(found FALSE)
    endif()
  endwhile()
  if(found)
    include_directories(SYSTEM ${${folder}})
  else()
    set(${missing} ${${missing}} "${header} (${package})" PARENT_SCOPE)
  endif()
endfunction()

# conclave_require(MISSING CONDITION TEXT): adds TEXT to the list MISSING unless the variable CONDITION is true.
function(conclave_require missing condition text)
  if(NOT ${condition})
    set(${missing} ${${missing}} "${text}" PARENT_SCOPE)
  endif()
endfunction()

# conclave_optional(PART TEXT MISSING...): the option CONCLAVE_<PART> is AUTO, ON or OFF. Sets HAS_<PART>.
function(conclave_optional part text)
  set(option CONCLAVE_${part})
  set(${option} AUTO CACHE STRING "Build ${text}: ON, OFF, or AUTO if its libraries are installed")
  string(TOUPPER "${${option}}" choice)
  list(JOIN ARGN ", " missing)
  set(HAS_${part} FALSE PARENT_SCOPE)
  if(NOT choice MATCHES "^(AUTO|ON|OFF|TRUE|FALSE|YES|NO|1|0)$")
    message(FATAL_ERROR "${option}=${${option}}: use AUTO, ON or OFF")
  elseif(NOT choice)
    message(STATUS "Not building ${text}: ${option} is OFF")
  elseif(NOT missing)
    set(HAS_${part} TRUE PARENT_SCOPE)
  elseif(choice STREQUAL "AUTO")
    message(STATUS "Not building ${text}: missing ${missing}")
  else()
    message(FATAL_ERROR "${option} is ON, but these are missing: ${missing}")
  endif()
endfunction()

find_package(absl QUIET)
conclave_require(conclave_missing absl_FOUND "Abseil (libabsl-dev)")
find_package(OpenSSL 3 QUIET)
conclave_require(conclave_missing OPENSSL_FOUND "OpenSSL 3 (libssl-dev)")
if(NOT TARGET protobuf::protoc)
  list(APPEND conclave_missing "protoc (protobuf-compiler)")
endif()
conclave_find(conclave_missing libzstd-dev zstd.h ZSTD_LIBRARY zstd)
conclave_find(conclave_missing zlib1g-dev zlib.h Z_LIBRARY z)
conclave_find(conclave_missing libsnappy-dev snappy-c.h SNAPPY_LIBRARY snappy)
conclave_find(conclave_missing libmimalloc-dev mimalloc.h MIMALLOC_LIBRARY mimalloc)
conclave_find(conclave_missing libedit-dev editline/readline.h EDIT_LIBRARY edit)
conclave_find(conclave_missing libmicrohttpd-dev microhttpd.h MICROHTTPD_LIBRARY microhttpd)
conclave_find(conclave_missing libldns-dev ldns/ldns.h LDNS_LIBRARY ldns)
conclave_find(conclave_missing libnghttp2-dev nghttp2/nghttp2.h NGHTTP2_LIBRARY nghttp2)
conclave_find(conclave_missing libcrypt-dev crypt.h CRYPT_LIBRARY crypt)
conclave_find(conclave_missing libyaml-dev yaml.h YAML_LIBRARY yaml)
conclave_find(conclave_missing libcli11-dev CLI/CLI.hpp)
conclave_find(conclave_missing libtomlplusplus-dev toml++/toml.h)
conclave_find(conclave_missing nlohmann-json3-dev nlohmann/json.hpp)

# The console is bundled at build time (tools/page.py).
find_program(CONCLAVE_PYTHON NAMES python3 HINTS /usr/bin)
conclave_require(conclave_missing CONCLAVE_PYTHON "Python (python3)")
find_program(CONCLAVE_ESBUILD esbuild HINTS ${CMAKE_SOURCE_DIR}/node_modules/.bin)
conclave_require(conclave_missing CONCLAVE_ESBUILD "esbuild (esbuild)")
find_file(CONCLAVE_PREACT preact.js PATHS ${CMAKE_SOURCE_DIR}/node_modules /usr/share/nodejs PATH_SUFFIXES preact/src
  NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH)
conclave_require(conclave_missing CONCLAVE_PREACT "Preact 8 (node-preact)")

if(conclave_missing)
  list(JOIN conclave_missing "\n  " conclave_missing)
  message(FATAL_ERROR "Conclave cannot be built without the following. Debian's packages are in brackets, and "
    "docs/start/building.md lists the versions.\n  ${conclave_missing}")
endif()

conclave_find(no_kerberos libkrb5-dev gssapi/gssapi_ext.h GSSAPI_LIBRARY gssapi_krb5)
conclave_optional(KERBEROS "logins with Kerberos" ${no_kerberos})

conclave_optional(DATABASES "transactions over PostgreSQL and MariaDB" ${conclave_no_database})

conclave_find(no_gateway libgrpc++-dev grpcpp/grpcpp.h GRPCPP_LIBRARY grpc++ GRPC_LIBRARY grpc GPR_LIBRARY gpr)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin)
conclave_require(no_gateway GRPC_CPP_PLUGIN "grpc_cpp_plugin (protobuf-compiler-grpc)")
conclave_optional(GATEWAY "conclave-gateway" ${no_gateway})

conclave_find(no_swarm libtorrent-rasterbar-dev libtorrent/posix_disk_io.hpp TORRENT_LIBRARY torrent-rasterbar)
conclave_optional(SWARM "conclave-swarm" ${no_swarm})

find_package(GTest QUIET)
if(NOT TARGET GTest::gmock)
  list(APPEND no_tests "GoogleTest with GoogleMock (libgtest-dev, libgmock-dev)")
endif()
conclave_optional(TESTS "the tests" ${no_tests})
foreach(library gtest gtest_main gmock)  # without GoogleTest the test programs are still defined, but never built
  if(NOT TARGET GTest::${library})
    add_library(GTest::${library} INTERFACE IMPORTED)
  endif()
endforeach()

# mimalloc replaces malloc in the programs that link it, unless a sanitizer brings its own. They use none of its symbols,
# so the linker has to be told to keep it.
#
# mimalloc 3.0 is a prerelease, and Debian 13 ships it. With 3.0.1, one simulation in ten crashes or finds corrupted data;
# the same program passes with 2.0.9, 3.1.5, 3.4.1 and glibc's malloc.
add_library(conclave::allocator INTERFACE IMPORTED GLOBAL)
file(STRINGS ${MIMALLOC_H_DIR}/mimalloc.h is_prerelease REGEX "^#define MI_MALLOC_VERSION 30[0-9]( |$)")
if(is_prerelease)
  message(STATUS "Not building with mimalloc: version 3.0 can corrupt memory, so the C library's allocator is used")
  set(HAS_MIMALLOC FALSE)
else()
  target_link_libraries(conclave::allocator INTERFACE -Wl,--push-state,--no-as-needed ${MIMALLOC_LIBRARY} -Wl,--pop-state)
  set(HAS_MIMALLOC TRUE)
endif()

# Under AddressSanitizer, the headers of newer Abseil add fields to its hash tables and poison their empty slots. The
# installed library knows of neither, so both are turned off.
if(CONCLAVE_SANITIZE STREQUAL "address+undefined" AND absl_VERSION VERSION_GREATER 20220623)
  add_compile_definitions(NDEBUG_SANITIZER)
  file(CONFIGURE OUTPUT asan_options.cc
    CONTENT [[extern "C" const char* __asan_default_options() { return "allow_user_poisoning=0"; }]])
  add_link_options(${CMAKE_BINARY_DIR}/asan_options.cc)
endif()

# The system tests read this to skip what was not built.
set(parts "")
foreach(part KERBEROS DATABASES GATEWAY SWARM)
  if(HAS_${part})
    string(APPEND parts "${part}\n")
  endif()
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/optional_parts CONTENT "${parts}")
