# SPDX-License-Identifier: Apache-2.0
# Loaded before a node's own libraries by faults_begin of cluster.bash.
add_library(souk_faults MODULE faults.c)
target_link_libraries(souk_faults PRIVATE souk_options souk_warnings ${CMAKE_DL_LIBS})
# A sanitizer's runtime calls it before that runtime is ready.
target_compile_options(souk_faults PRIVATE -fno-sanitize=all)
target_link_options(souk_faults PRIVATE -fno-sanitize=all)
set_target_properties(souk_faults PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY
                                                       ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

souk_program(sessions SOURCES sessions.c LINKS souk_client)
souk_program(shoppers SOURCES shop.c shoppers.c LINKS souk_client souk_sim_check)
