# Sets the optimization level of a target, and gives it the precompiled headers of that level.
#
#   hot    -O2   the path of a request, the client libraries and the simulator
#   cold   -O1   the rest of the server, the services, and commands and tests that process much data
#   slow   -Og   commands that mostly wait for a cell, the replay of fuzzers, and planted twins
#   test   -Og   other unit tests; their precompiled headers include GoogleTest
#
# The levels apply to the build type RelWithDebInfo, which the preset `release` has. Each has precompiled headers of its
# own, because GCC refuses a header that was precompiled at another level.
#
# A source still includes what it uses: the preset `debug` builds without precompiled headers. So does the preset `clang`,
# whose precompiled headers would contain the checkout's path and keep two clones from sharing the compiler cache.
option(CONCLAVE_PCH "Share precompiled headers" ON)
set(CONCLAVE_PCH_HEADERS
    <algorithm> <array> <cstdint> <cstring> <deque> <expected> <functional> <map> <memory> <optional> <ranges> <set>
    <span> <string> <string_view> <unordered_map> <utility> <variant> <vector> <fmt/format.h>)

set(CONCLAVE_OPTIONS_cold -O1)
set(CONCLAVE_OPTIONS_test -Og -g0)
if(CONCLAVE_MOLD AND NOT CONCLAVE_PROFILE)  # See conclave_link_fastest_first().
  set(CONCLAVE_OPTIONS_slow ${CONCLAVE_OPTIONS_test})
else()
  set(CONCLAVE_OPTIONS_slow ${CONCLAVE_OPTIONS_cold})
endif()

function(conclave_optimize target level)
  set_target_properties(${target} PROPERTIES CONCLAVE_LEVEL ${level})
  target_compile_options(${target} PRIVATE "$<$<CONFIG:RelWithDebInfo>:${CONCLAVE_OPTIONS_${level}}>")
  # g++ stops inlining when a unit has grown by 40 %. These merged units reach that limit before the small functions of
  # a request are inlined, and would exceed the instruction budgets. A precompiled header would reset the limit.
  if(target MATCHES "^conclave_(frontend_zookeeper|wire|state|replica)$")
    target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:--param=inline-unit-growth=70>)
  elseif(CONCLAVE_PCH AND NOT target STREQUAL "conclave_${level}_pch")
    target_precompile_headers(${target} REUSE_FROM conclave_${level}_pch)
  endif()
endfunction()

function(conclave_make_precompiled)
  if(NOT CONCLAVE_PCH)
    return()
  endif()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/empty.cc CONTENT "")
  foreach(level hot cold slow test)
    add_library(conclave_${level}_pch STATIC ${CMAKE_BINARY_DIR}/pch/empty.cc)
    target_link_libraries(conclave_${level}_pch PRIVATE fmt::fmt)
    target_precompile_headers(conclave_${level}_pch PRIVATE ${CONCLAVE_PCH_HEADERS})
    conclave_optimize(conclave_${level}_pch ${level})
  endforeach()
  target_link_libraries(conclave_test_pch PRIVATE GTest::gmock)
  target_precompile_headers(conclave_test_pch PRIVATE <gmock/gmock.h> <gtest/gtest.h>)
endfunction()

# Moves the optimized libraries of a program to the front of its link command.
#
# Every object has its own copy of the templates and inline functions that it uses, and the linker keeps the first one.
# In the usual order that would be a command's copy, which the server would then run. Only mold can link a library before
# its users; with other linkers, and with link-time optimization, the level `slow` is therefore the same as `cold`.
function(conclave_link_fastest_first program)
  get_target_property(direct ${program} LINK_LIBRARIES)
  set(pending ${direct})
  while(pending)
    list(POP_FRONT pending library)
    if(TARGET ${library} AND NOT library IN_LIST visited)
      list(APPEND visited ${library})
      get_property(level TARGET ${library} PROPERTY CONCLAVE_LEVEL)
      list(APPEND at_${level} ${library})
      get_property(needed TARGET ${library} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(APPEND pending ${needed})
    endif()
  endwhile()
  set_property(TARGET ${program} PROPERTY LINK_LIBRARIES ${at_hot} ${at_cold} ${direct})
endfunction()
