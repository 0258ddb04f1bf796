# SPDX-License-Identifier: Apache-2.0
# Layer 5: the public contract, served.
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
souk_library(souk_service
  SOURCES allot_service.c answer_desk.c answer_memory.c answer_record.c answer_ring.c
          batch.c catalog_service.c
          catalog_stream.c check.c cluster_change.c cluster_service.c cluster_verify.c
          confirm.c count_service.c customer_export.c customer_service.c edge.c edge_many.c erasures.c
          event_batch.c event_list.c event_service.c generate.c hold_batch.c hold_run.c hold_service.c hold_stream.c hold_substitutes.c
          import_message.c import_names.c import_row.c import_service.c intake_catalog.c
          intake_customer.c intake_stock.c location_copy.c location_service.c log_limit.c ordered_stream.c outcome_service.c product.c
          recommend_batch.c recommend_explain.c recommend_hedge.c recommend_intake.c recommend_reply.c
          recommend_run.c recommend_service.c refusal.c reply.c resolve.c service.c
          sku_write.c slow_log.c source_message.c source_names.c
          source_open.c source_run.c stock_check.c stock_read.c
          stock_service.c time_zone.c watch_holds.c watch_run.c watch_stock.c
  PUBLIC souk_base souk_coordinator souk_host souk_runtime souk_replica souk_rpc
         souk_stubs
  PRIVATE OpenSSL::Crypto)
# Generated headers are not held to our warnings.
target_include_directories(souk_service SYSTEM PRIVATE ${CMAKE_BINARY_DIR})
# Their __INIT macros cast a constant; clang sees the cast where the macro is used. An option
# of the file, because those stand behind the target's.
set_source_files_properties(
  allot_service.c answer_desk.c catalog_service.c catalog_stream.c cluster_change.c cluster_service.c cluster_verify.c
  count_service.c event_list.c generate.c hold_batch.c hold_service.c hold_stream.c hold_substitutes.c location_service.c outcome_service.c product.c
  recommend_batch.c recommend_explain.c recommend_service.c resolve.c stock_check.c
  stock_read.c watch_holds.c watch_stock.c
  PROPERTIES COMPILE_OPTIONS $<$<C_COMPILER_ID:Clang>:-Wno-cast-qual>)
