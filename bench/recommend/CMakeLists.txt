# SPDX-License-Identifier: Apache-2.0
souk_program(http_load SOURCES http_load.c LINKS bench_load_plan souk_base)

add_library(souk_allocated MODULE allocated.c)
target_link_libraries(souk_allocated PRIVATE souk_options souk_warnings)
set_target_properties(souk_allocated PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY
                                                          ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
