# SPDX-License-Identifier: Apache-2.0
souk_program(repack SOURCES repack.c LINKS souk_rpc souk_proto souk_json_sample)
set_target_properties(repack PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/tests)
