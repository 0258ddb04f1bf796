# SPDX-License-Identifier: Apache-2.0
#
# Each folder is one library; its PUBLIC and PRIVATE links repeat the layer table of the
# README, and tests/check refuses an include that the table does not allow.
cmake_minimum_required(VERSION 3.22)
project(souk VERSION 0.5.0 LANGUAGES C
        DESCRIPTION "Distributed inventory and recommendation cluster over gRPC")

option(SOUK_WERROR "Treat warnings as errors" OFF)
option(SOUK_UNITY "Compile files in batches, which shortens a cold build" OFF)
option(SOUK_FUZZ "Build the libFuzzer targets (needs clang)" OFF)
option(SOUK_MUTANTS "Compile planted faults in; never for a release" OFF)
option(SOUK_TESTS "Build the tests" ON)
option(SOUK_BENCH "Build the benchmarks" ON)
set(SOUK_SANITIZE "" CACHE STRING "address (with undefined), thread, or empty")

set(CMAKE_C_STANDARD 17)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

include(GNUInstallDirs)
include(deploy/cmake/dependencies.cmake)
include(deploy/cmake/hardening.cmake)
include(deploy/cmake/unity.cmake)

# In depend mode, ccache does not run the preprocessor a second time on a miss.
find_program(CCACHE ccache)
if(CCACHE AND NOT DEFINED CMAKE_C_COMPILER_LAUNCHER)
  set(CMAKE_C_COMPILER_LAUNCHER env CCACHE_DEPEND=1 ${CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_C_COMPILER_LAUNCHER})
endif()

# Some sixty programs link gRPC: a fifth of the time with this linker, where it is there.
include(CheckLinkerFlag)
check_linker_flag(C -fuse-ld=mold SOUK_HAS_MOLD)
if(SOUK_HAS_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# --- How everything of ours is compiled ------------------------------------------------
add_library(souk_options INTERFACE)
target_include_directories(souk_options INTERFACE ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
target_compile_definitions(souk_options INTERFACE _GNU_SOURCE)
target_compile_options(souk_options INTERFACE
  -fno-common -fvisibility=hidden -fno-omit-frame-pointer -fstack-protector-strong)
if(SOUK_MUTANTS)
  target_compile_definitions(souk_options INTERFACE SOUK_MUTANTS=1)
endif()
if(SOUK_SANITIZE STREQUAL "address")
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=undefined)
  add_link_options(-fsanitize=address,undefined)
elseif(SOUK_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread)
  add_link_options(-fsanitize=thread)
elseif(SOUK_SANITIZE)
  message(FATAL_ERROR "SOUK_SANITIZE is 'address', 'thread' or empty")
endif()
if(SOUK_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined)
  add_link_options(-fsanitize=address,undefined)
endif()

add_library(souk_warnings INTERFACE)
target_compile_options(souk_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wdouble-promotion
  -Wformat=2 -Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition
  -Wnested-externs -Wredundant-decls -Wcast-align -Wwrite-strings
  -Wpointer-arith -Wundef -Wvla -Wswitch-enum -Wimplicit-fallthrough -Wnull-dereference
  -Wdate-time
  $<$<C_COMPILER_ID:GNU>:-Wduplicated-cond;-Wduplicated-branches;-Wlogical-op;-Wjump-misses-init;-Wrestrict>
  # clang reports the casts in protobuf-c's __INIT macros wherever they are used.
  $<$<C_COMPILER_ID:GNU>:-Wcast-qual>
  $<$<BOOL:${SOUK_WERROR}>:-Werror>)
# Warnings take a fifth of a sanitizer build's time, and the other builds show them.
if(SOUK_SANITIZE)
  set_property(TARGET souk_warnings PROPERTY INTERFACE_COMPILE_OPTIONS "")
endif()

# souk_library(NAME SOURCES ... [PUBLIC ...] [PRIVATE ...]): one folder, one library.
function(souk_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;PUBLIC;PRIVATE" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC souk_options ${ARG_PUBLIC}
                                PRIVATE souk_warnings ${ARG_PRIVATE})
  souk_unity(${name})
endfunction()

# souk_sources(VARIABLE): the C files of this directory and its modules, less main.c.
function(souk_sources variable)
  file(GLOB_RECURSE found CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.c)
  list(REMOVE_ITEM found main.c)
  set(${variable} ${found} PARENT_SCOPE)
endfunction()

# souk_program(NAME SOURCES ... LINKS ...): an executable in <build>/bin.
function(souk_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE souk_options souk_warnings ${ARG_LINKS})
endfunction()

add_subdirectory(shard)
add_subdirectory(proto)
add_subdirectory(server)
add_subdirectory(client)
add_subdirectory(bench)
if(SOUK_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(SOUK_TESTS OR SOUK_MUTANTS)
  add_subdirectory(tests/sim)
endif()

# --- cmake --install --------------------------------------------------------------------
# libsouk.so carries all that it needs of ours; only what SOUK_API marks can be seen.
add_library(souk_shared SHARED $<TARGET_OBJECTS:souk_client>)
target_link_libraries(souk_shared PRIVATE souk_client souk_json souk_stubs souk_rpc souk_base)
set_target_properties(souk_shared PROPERTIES OUTPUT_NAME souk VERSION ${PROJECT_VERSION}
                                             SOVERSION ${PROJECT_VERSION_MAJOR})
# Relative, so that the file stays true under another --prefix.
file(RELATIVE_PATH SOUK_PC_TO_PREFIX /p/${CMAKE_INSTALL_LIBDIR}/pkgconfig /p)
configure_file(deploy/souk.pc.in ${CMAKE_BINARY_DIR}/souk.pc @ONLY)
install(TARGETS souk_shared LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}
        COMPONENT library NAMELINK_COMPONENT development)
install(TARGETS soukd RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT server)
install(DIRECTORY client/include/souk DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT development)
install(FILES ${CMAKE_BINARY_DIR}/souk.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
        COMPONENT development)
if(SOUK_BENCH)
  install(TARGETS souk-load RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT cli)
endif()
include(deploy/packaging/packages.cmake)

# --- What test scripts run --------------------------------------------------------------
# `programs` is `all` without the unit tests and the C++ peer of the RPC benchmark.
add_custom_target(programs)
function(souk_collect_programs directory)
  get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
  list(FILTER targets EXCLUDE REGEX "^(test_|fuzz_|bench_rpc_cpp$)")
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    get_target_property(excluded ${target} EXCLUDE_FROM_ALL)
    if(NOT excluded AND type MATCHES "EXECUTABLE|SHARED|MODULE|UTILITY")
      add_dependencies(programs ${target})
    endif()
  endforeach()
  get_directory_property(children DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(child ${children})
    souk_collect_programs(${child})
  endforeach()
endfunction()
souk_collect_programs(${CMAKE_SOURCE_DIR})
