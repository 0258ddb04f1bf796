# SPDX-License-Identifier: Apache-2.0
# The storage that can crash: for these tests, and for whoever simulates a node.
add_library(souk_test_storage STATIC ../../lib/crash_files.c ../../lib/memory_store.c)
target_link_libraries(souk_test_storage PUBLIC souk_storage PRIVATE souk_warnings)

add_library(souk_test_log_world STATIC log_world.c)
target_link_libraries(souk_test_log_world PUBLIC souk_test_storage PRIVATE souk_warnings)

souk_test(test_storage_log_crash SOURCES test_log_crash.c LINKS souk_test_log_world)
souk_test(test_storage_log SOURCES test_segment_log.c test_log_damage.c
          LINKS souk_test_log_world)
souk_test(test_storage SOURCES test_files.c test_folder.c test_golden.c test_key.c
          LINKS souk_test_storage)
souk_test(test_storage_snapshot SOURCES test_snapshot.c LINKS souk_test_storage)
souk_test(test_storage_store SOURCES test_store.c test_store_rocks.c
          LINKS souk_test_storage)
souk_program(storage_kill_child SOURCES kill_child.c LINKS souk_storage)
target_compile_definitions(test_storage_store PRIVATE
  STORAGE_KILL_CHILD="$<TARGET_FILE:storage_kill_child>")
add_dependencies(test_storage_store storage_kill_child)
souk_test(test_storage_purge SOURCES test_purge.c LINKS souk_test_log_world)
souk_test(test_storage_scrub SOURCES test_scrub.c LINKS souk_test_log_world)
