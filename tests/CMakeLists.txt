# SPDX-License-Identifier: Apache-2.0

# Compiled with the program that uses it: Criterion or the plain runner, see test.h.
add_library(souk_test_lib STATIC lib/test.c)
target_compile_definitions(souk_test_lib PRIVATE SOUK_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
target_link_libraries(souk_test_lib PUBLIC souk_options souk_base PRIVATE souk_warnings)
if(NOT SOUK_SANITIZE)
  target_link_libraries(souk_test_lib PUBLIC PkgConfig::CRITERION)
endif()

# souk_test(NAME [OPTIMIZED] SOURCES ... LINKS ...): one test program <build>/bin/tests/NAME, run
# by ctest and by tests/run. Its own sources take longer to optimize than to run, unless they
# hold a model or a reference implementation: mark those OPTIMIZED.
add_custom_target(test_programs)
function(souk_test name)
  cmake_parse_arguments(ARG "OPTIMIZED" "" "SOURCES;LINKS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_compile_options(${name} PRIVATE $<IF:$<BOOL:${ARG_OPTIMIZED}>,-O1,-O0> -U_FORTIFY_SOURCE)
  target_link_libraries(${name} PRIVATE souk_warnings souk_test_lib ${ARG_LINKS})
  # Criterion's Test() macro declares what -Wpedantic and -Wmissing-prototypes dislike.
  target_compile_options(${name} PRIVATE -Wno-pedantic -Wno-missing-prototypes)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY
                                           ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/tests)
  add_dependencies(test_programs ${name})
  add_test(NAME ${name} COMMAND ${name})
endfunction()

# souk_fuzz(NAME SOURCES ... LINKS ...): one libFuzzer target <build>/bin/fuzz/NAME; its
# seeds lie in tests/fuzz/corpus/NAME. In the asan preset, it only replays files.
add_custom_target(fuzz_targets)
function(souk_fuzz name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS" ${ARGN})
  if(SOUK_FUZZ)
    add_executable(${name} ${ARG_SOURCES})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  elseif(SOUK_SANITIZE STREQUAL "address")
    add_executable(${name} ${ARG_SOURCES} replay.c)
    target_compile_options(${name} PRIVATE -O0)
  else()
    return()
  endif()
  target_link_libraries(${name} PRIVATE souk_options souk_warnings ${ARG_LINKS})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY
                                           ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/fuzz)
  add_dependencies(fuzz_targets ${name})
endfunction()

add_subdirectory(sim/check)
add_subdirectory(unit)
add_subdirectory(model)
add_subdirectory(fuzz)
add_subdirectory(crash)
add_subdirectory(integration)
add_subdirectory(interop/echo)
add_subdirectory(interop/merge)
