# Profile-guided and link-time optimization with g++, as `./dev release` uses them. The preset training builds an
# instrumented server, tools/release/train.py runs it, and the preset archive compiles with its profile.
set(CONCLAVE_PROFILE "" CACHE STRING "Profile-guided optimization: empty, generate or use")
if(NOT CONCLAVE_PROFILE)
  return()
elseif(NOT CONCLAVE_PROFILE MATCHES "^(generate|use)$" OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  message(FATAL_ERROR "CONCLAVE_PROFILE=${CONCLAVE_PROFILE}: use generate or use, with g++")
endif()

# Each object's counts are in a file that is named after its path in the build directory.
add_compile_options(-fprofile-${CONCLAVE_PROFILE}=${CMAKE_SOURCE_DIR}/build/profile -fprofile-prefix-path=${CMAKE_BINARY_DIR})
if(CONCLAVE_PROFILE STREQUAL "generate")
  add_link_options(-fprofile-generate)
else()
  # Code that the training does not reach, such as recovery from damage, is optimized as usual, not for size. Threads count
  # without locks, so their counts need correction.
  add_compile_options(-fprofile-partial-training -fprofile-correction -Wno-missing-profile -flto=auto)
  # g++ generates the code when it links, and then sees the same false positives that cmake/toolchain.cmake turns off.
  add_link_options(-flto=auto -Wno-stringop-overflow -Wno-stringop-overread -Wno-array-bounds)
  add_link_options(-Wno-free-nonheap-object)  # a false positive in the destructor of a temporary vector
  # The linker would list the optimizer's temporary files as dependencies, so every build would link again.
  set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)
  add_link_options(-Werror=odr)  # two types with one name, which only a link-time optimizer can see
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    # Where the profile shows copies of about 1 KiB, g++ would inline them as `rep movs`, which is slower than glibc's code.
    add_link_options(-mmemcpy-strategy=libcall:-1:noalign -mmemset-strategy=libcall:-1:noalign)
  endif()
  set(CMAKE_AR ${CMAKE_CXX_COMPILER_AR})
  set(CMAKE_RANLIB ${CMAKE_CXX_COMPILER_RANLIB})
endif()
