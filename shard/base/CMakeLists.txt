# SPDX-License-Identifier: Apache-2.0
# Layer 0: libc, pthread and xxhash only.
souk_library(souk_base
  SOURCES arena.c assert.c attribute_name.c base64.c block_cache.c buffer.c calendar.c currency.c deferred.c encode.c epoch.c journal_page.c
          digest_part.c exposition.c flat_map.c gtin.c hash.c hash_index.c hash_table.c heap.c histogram.c
          identifier.c import_lane.c log.c map.c memory.c metric.c mutant.c role.c sale.c setting.c status.c
          peer_clock.c steady_clock.c timeline.c uuid.c wake.c
          working_memory.c
  PRIVATE PkgConfig::XXHASH)

souk_library(souk_build_info SOURCES build_info.c)
target_compile_definitions(souk_build_info PRIVATE SOUK_VERSION="${PROJECT_VERSION}")
# Looked up by each build; compiled only when it is another one.
add_custom_command(OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/commit_looked_up
                   BYPRODUCTS ${CMAKE_CURRENT_BINARY_DIR}/commit.h
                   COMMAND ${CMAKE_COMMAND} -D TOP=${CMAKE_SOURCE_DIR}
                           -D HEADER=${CMAKE_CURRENT_BINARY_DIR}/commit.h
                           -P ${CMAKE_CURRENT_SOURCE_DIR}/commit.cmake
                   COMMENT "Looking up the commit")
add_custom_target(souk_commit DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/commit_looked_up)
add_dependencies(souk_build_info souk_commit)
