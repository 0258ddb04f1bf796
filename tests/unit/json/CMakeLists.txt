# SPDX-License-Identifier: Apache-2.0
souk_proto_generate(SAMPLE_MESSAGES - ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}
  tests/unit/json/sample.proto)
souk_proto_library(souk_json_sample SOURCES ${SAMPLE_MESSAGES} LINKS souk_proto)
souk_test(test_json SOURCES test_message_json.c LINKS souk_json souk_json_sample)
