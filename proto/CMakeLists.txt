# SPDX-License-Identifier: Apache-2.0
# Code generation. Every .proto becomes, below ${CMAKE_BINARY_DIR}/proto,
#     <file>.pb-c.[ch]    messages (protoc-gen-c)              -> souk_proto
#     <file>.grpc-c.[ch]  typed stubs (protoc-gen-grpc-c)      -> souk_rpc, souk_stubs

set(SOUK_PROTO_OUT ${CMAKE_BINARY_DIR}/proto)
file(MAKE_DIRECTORY ${SOUK_PROTO_OUT})

# souk_proto_generate(MESSAGES_VAR STUBS_VAR ROOT OUT FILES...): rules for the files (named
# relative to ROOT); sets the lists of generated .c files. With STUBS_VAR "-", messages only.
function(souk_proto_generate messages_var stubs_var root out)
  set(messages)
  set(stubs)
  set(paths -I ${root})
  foreach(path ${CMAKE_SOURCE_DIR}/proto ${PROTOBUF_PROTO_ROOT})
    if(NOT path STREQUAL root)
      list(APPEND paths -I ${path})
    endif()
  endforeach()
  foreach(file ${ARGN})
    string(REGEX REPLACE "\\.proto$" "" stem ${file})
    add_custom_command(
      OUTPUT ${out}/${stem}.pb-c.c ${out}/${stem}.pb-c.h
      COMMAND ${PROTOC} ${paths}
              --plugin=protoc-gen-c=${PROJECT_SOURCE_DIR}/proto/protoc-gen-c-optional
              --c_out=${out} ${file}
      DEPENDS ${root}/${file} ${PROJECT_SOURCE_DIR}/proto/protoc-gen-c-optional
      COMMENT "messages of ${file}" VERBATIM)
    list(APPEND messages ${out}/${stem}.pb-c.c)
    if(NOT stubs_var STREQUAL "-")
      add_custom_command(
        OUTPUT ${out}/${stem}.grpc-c.c ${out}/${stem}.grpc-c.h
        COMMAND ${PROTOC} ${paths}
                --plugin=protoc-gen-grpc-c=$<TARGET_FILE:protoc-gen-grpc-c>
                --grpc-c_out=${out} ${file}
        DEPENDS ${root}/${file} protoc-gen-grpc-c
        COMMENT "stubs of ${file}" VERBATIM)
      list(APPEND stubs ${out}/${stem}.grpc-c.c)
    endif()
  endforeach()
  set_source_files_properties(${messages} ${stubs} PROPERTIES GENERATED TRUE)
  set(${messages_var} ${messages} PARENT_SCOPE)
  if(NOT stubs_var STREQUAL "-")
    set(${stubs_var} ${stubs} PARENT_SCOPE)
  endif()
endfunction()

# souk_proto_library(NAME SOURCES... LINKS...): generated code, compiled without our warnings.
# It consists of tables and one-line wrappers, which gain nothing from optimization.
function(souk_proto_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC souk_options PkgConfig::PROTOBUF_C ${ARG_LINKS})
  # SYSTEM: the generated __INIT macros cast const away. Without the last, every enum has
  # one more value, _..._IS_INT_SIZE, that no switch names; here enums are ints anyway.
  target_include_directories(${name} SYSTEM PUBLIC ${SOUK_PROTO_OUT} ${CMAKE_BINARY_DIR})
  target_compile_options(${name}
    PUBLIC "-DPROTOBUF_C__FORCE_ENUM_TO_BE_INT_SIZE(enum_name)=" PRIVATE -w -Og)
  souk_unity(${name})
endfunction()

file(GLOB_RECURSE SOUK_PROTO_FILES CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
     ${CMAKE_CURRENT_SOURCE_DIR}/souk/*.proto)
set(STANDARD_PROTO_FILES
  google/protobuf/any.proto google/protobuf/descriptor.proto google/protobuf/duration.proto
  google/protobuf/empty.proto google/protobuf/field_mask.proto google/protobuf/struct.proto
  google/protobuf/timestamp.proto google/protobuf/wrappers.proto)

souk_proto_generate(PLUGIN_MESSAGES - ${PROTOBUF_PROTO_ROOT} ${SOUK_PROTO_OUT}
  google/protobuf/compiler/plugin.proto)
souk_proto_generate(STANDARD_MESSAGES STANDARD_STUBS ${PROTOBUF_PROTO_ROOT}
  ${SOUK_PROTO_OUT} ${STANDARD_PROTO_FILES})
souk_proto_generate(GRPC_MESSAGES GRPC_STUBS ${CMAKE_CURRENT_SOURCE_DIR} ${SOUK_PROTO_OUT}
  grpc/health/v1/health.proto grpc/reflection/v1/reflection.proto
  grpc/reflection/v1alpha/reflection.proto)
souk_proto_generate(RPC_MESSAGES RPC_STUBS ${CMAKE_CURRENT_SOURCE_DIR} ${SOUK_PROTO_OUT}
  google/rpc/status.proto google/rpc/error_details.proto)
souk_proto_generate(SOUK_MESSAGES SOUK_STUBS ${CMAKE_CURRENT_SOURCE_DIR} ${SOUK_PROTO_OUT}
  ${SOUK_PROTO_FILES})

# The generator itself is built from generated messages, so these come first.
add_custom_target(souk_proto_sources DEPENDS ${STANDARD_MESSAGES} ${PLUGIN_MESSAGES})
add_subdirectory(protoc-gen-grpc-c)

souk_proto_library(souk_proto
  SOURCES ${STANDARD_MESSAGES} ${GRPC_MESSAGES} ${RPC_MESSAGES} ${SOUK_MESSAGES})
add_dependencies(souk_proto souk_proto_sources)

# Every server serves health and reflection, and reflection hands out what others import:
# the stubs of the standard files are part of the runtime.
add_library(souk_standard_stubs OBJECT ${STANDARD_STUBS} ${GRPC_STUBS} ${RPC_STUBS})
target_link_libraries(souk_standard_stubs PRIVATE souk_options souk_proto)
target_compile_options(souk_standard_stubs PRIVATE -w)
add_subdirectory(decode)
add_subdirectory(pack)
add_subdirectory(rpc)
add_subdirectory(json)

souk_proto_library(souk_stubs SOURCES ${SOUK_STUBS} LINKS souk_proto souk_rpc)
