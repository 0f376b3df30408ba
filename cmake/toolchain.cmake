# Compiler launcher, linker, warnings, sanitizers. Everything that is true of every target.

# Paths below the checkout count as relative, so that a fresh clone finds what another one compiled; the two sloppiness
# settings are what precompiled headers need.
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    set(compiler_type gcc)
    add_compile_options(-fpch-preprocess)
  else()
    set(compiler_type clang)
    add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
  endif()
  # `c++` may be a wrapper script, whose name and date say nothing about the compiler. Unless ccache knows the type, it
  # rebuilds the precompiled headers in each clone, and with them everything else.
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} --version OUTPUT_VARIABLE compiler_version)
  string(SHA1 compiler_version "${compiler_version}")
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
      CCACHE_COMPILERTYPE=${compiler_type} CCACHE_COMPILERCHECK=string:${compiler_version}
      CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE_PROGRAM})
endif()

include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold CONCLAVE_MOLD)
if(CONCLAVE_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# Warnings are errors only with the system and the compilers of CI. Any other compiler or version of a library may have new
# warnings, which must not stop a user's build.
cmake_host_system_information(RESULT system QUERY DISTRIB_ID)
cmake_host_system_information(RESULT release QUERY DISTRIB_VERSION_ID)
set(tested OFF)
if("${system} ${release} ${CMAKE_SYSTEM_PROCESSOR} ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}"
   MATCHES "^debian 12 x86_64 (GNU 16|Clang 22)[.]")
  set(tested ON)
endif()
option(CONCLAVE_WERROR "Treat warnings as errors" ${tested})
add_compile_options(-Wall -Wextra -Wconversion -Wshadow $<$<BOOL:${CONCLAVE_WERROR}>:-Werror>
  -Wno-missing-field-initializers)
add_compile_options(-Wno-cpp)  # Debian's Abseil includes <ciso646>, for which libstdc++ has a #warning.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC reports these wrongly in inlined code of std::string, std::optional and std::variant (GCC bugs 105651, 105562).
  # clang-tidy and the address sanitizer look for the real ones.
  add_compile_options(-Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread -Wno-maybe-uninitialized)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Unlike that of g++, the -Wconversion of clang covers signs; both are to take the same code.
  add_compile_options(-Wno-sign-conversion)
endif()
add_compile_options(-fno-omit-frame-pointer -fstack-protector-strong)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # A fused multiply-add rounds differently, and a seed must give the same simulation as on x86-64.
  add_compile_options(-mbranch-protection=standard -ffp-contract=off)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-Wno-psabi)  # notes about how g++ 9 passed arguments
  endif()
endif()
if(CMAKE_BUILD_TYPE MATCHES "Release|RelWithDebInfo")
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif()
# Everything ends in executables, libraries too: one flag for all, so that they can share precompiled headers.
add_compile_options(-fPIE)
add_link_options(-pie -Wl,-z,relro -Wl,-z,now)

if(CONCLAVE_SANITIZE STREQUAL "address+undefined")
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=undefined)
  add_link_options(-fsanitize=address,undefined)
elseif(CONCLAVE_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread)
  add_link_options(-fsanitize=thread)
elseif(CONCLAVE_SANITIZE)
  message(FATAL_ERROR "CONCLAVE_SANITIZE=${CONCLAVE_SANITIZE}: use address+undefined or thread")
endif()

if(CONCLAVE_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
  # They cost a quarter of the time to compile state/service/evaluate/overlay.cc. AddressSanitizer sees most of what null and
  # object-size would, not what vptr would; the preset asan has all three.
  add_compile_options(-fno-sanitize=null,object-size,vptr)
endif()

if(CONCLAVE_COVERAGE)
  add_compile_options(--coverage -O0)
  add_link_options(--coverage)
endif()
