# SPDX-License-Identifier: Apache-2.0
# message_types.h lists every message of the API and between nodes, as TYPE(descriptor).
file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}
     ${CMAKE_SOURCE_DIR}/proto/souk/*.proto)
list(TRANSFORM headers REPLACE "^(.*)\\.proto$" "${CMAKE_BINARY_DIR}/\\1.pb-c.h")
add_custom_command(
  OUTPUT message_types.h
  COMMAND sed -n "s/^extern const ProtobufCMessageDescriptor \\(.*\\);/TYPE(\\1)/w message_types.h"
          ${headers}
  DEPENDS souk_proto VERBATIM)
souk_test(test_pack SOURCES test_pack.c ${CMAKE_CURRENT_BINARY_DIR}/message_types.h
  LINKS souk_pack souk_decode souk_json_sample)
