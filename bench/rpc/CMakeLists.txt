# SPDX-License-Identifier: Apache-2.0
# The peer is C++ gRPC; without its packages the benchmark says so and runs ours alone.
souk_proto_generate(BENCH_MESSAGES BENCH_STUBS ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}
  bench/rpc/bench.proto)
souk_proto_library(souk_bench_stubs SOURCES ${BENCH_MESSAGES} ${BENCH_STUBS}
                   LINKS souk_proto souk_rpc)
souk_library(bench_rpc_common SOURCES bench_rpc.c PUBLIC souk_base)
souk_program(bench_rpc SOURCES echo_c.c LINKS bench_rpc_common souk_bench_stubs)

include(CheckLanguage)
check_language(CXX)
if(CMAKE_CXX_COMPILER AND TARGET gRPC::grpc++ AND GRPC_CPP_PLUGIN)
  enable_language(CXX)
  find_library(ABSL_SYNCHRONIZATION absl_synchronization)
  set(out ${CMAKE_BINARY_DIR}/bench/rpc)
  add_custom_command(
    OUTPUT ${out}/bench.pb.cc ${out}/bench.pb.h ${out}/bench.grpc.pb.cc
           ${out}/bench.grpc.pb.h
    COMMAND ${PROTOC} -I ${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR}
            --grpc_out=${CMAKE_BINARY_DIR}
            --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} bench/rpc/bench.proto
    DEPENDS bench.proto
    COMMENT "C++ stubs of bench/rpc/bench.proto" VERBATIM)
  add_executable(bench_rpc_cpp echo_cpp.cc ${out}/bench.pb.cc ${out}/bench.grpc.pb.cc)
  set_target_properties(bench_rpc_cpp PROPERTIES CXX_STANDARD 17)
  target_link_libraries(bench_rpc_cpp PRIVATE souk_options bench_rpc_common gRPC::grpc++
                        protobuf::libprotobuf)
  if(ABSL_SYNCHRONIZATION)
    target_link_libraries(bench_rpc_cpp PRIVATE ${ABSL_SYNCHRONIZATION})
  endif()
endif()
