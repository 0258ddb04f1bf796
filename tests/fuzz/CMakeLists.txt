# SPDX-License-Identifier: Apache-2.0
# One libFuzzer target for each decoder; its seeds lie in corpus/<name of the target>. Where
# the library is large and the decoder a few files of it, only those are built.
set(CLI ${CMAKE_SOURCE_DIR}/client/cli)
set(COORDINATOR ${CMAKE_SOURCE_DIR}/server/coordinator)
set(SERVICE ${CMAKE_SOURCE_DIR}/server/service)
souk_fuzz(fuzz_encode SOURCES fuzz_encode.c LINKS souk_base)
souk_fuzz(fuzz_import_lane SOURCES fuzz_import_lane.c LINKS souk_base)
souk_fuzz(fuzz_customer_row SOURCES fuzz_customer_row.c LINKS souk_customer)
souk_fuzz(fuzz_placement SOURCES fuzz_placement.c LINKS souk_recommend)
souk_fuzz(fuzz_recommend SOURCES fuzz_recommend.c LINKS souk_recommend)
souk_fuzz(fuzz_rpc_message SOURCES fuzz_rpc_message.c LINKS souk_rpc souk_echo_stubs)
souk_fuzz(fuzz_rpc_status SOURCES fuzz_rpc_status.c LINKS souk_rpc)
souk_fuzz(fuzz_decode SOURCES fuzz_decode.c LINKS souk_decode souk_json_sample)
souk_fuzz(fuzz_message_json SOURCES fuzz_message_json.c LINKS souk_json souk_json_sample)
souk_fuzz(fuzz_connect SOURCES fuzz_connect.c LINKS souk_http souk_json souk_json_sample)
souk_fuzz(fuzz_keys SOURCES fuzz_keys.c LINKS souk_access)
souk_fuzz(fuzz_inventory_rows SOURCES fuzz_inventory_rows.c LINKS souk_inventory)
souk_fuzz(fuzz_inventory_load SOURCES fuzz_inventory_load.c LINKS souk_inventory souk_test_storage)
souk_fuzz(fuzz_prices SOURCES fuzz_prices.c LINKS souk_inventory)
souk_fuzz(fuzz_order_reports SOURCES fuzz_order_reports.c LINKS souk_inventory)
souk_fuzz(fuzz_filter SOURCES fuzz_filter.c LINKS souk_inventory)
souk_fuzz(fuzz_command_sku SOURCES fuzz_command_sku.c LINKS souk_replica)
souk_fuzz(fuzz_command_customer SOURCES fuzz_command_customer.c LINKS souk_replica)
souk_fuzz(fuzz_command_entry SOURCES fuzz_command_entry.c LINKS souk_replica)
souk_fuzz(fuzz_log SOURCES fuzz_log.c LINKS souk_storage souk_test_storage)
souk_fuzz(fuzz_log_format SOURCES fuzz_log_format.c LINKS souk_storage)
souk_fuzz(fuzz_peer SOURCES fuzz_peer.c LINKS souk_replica)
souk_fuzz(fuzz_directory SOURCES fuzz_directory.c LINKS souk_replica)
souk_fuzz(fuzz_call SOURCES fuzz_call.c LINKS souk_host)
souk_fuzz(fuzz_frame SOURCES fuzz_frame.c LINKS souk_peer)
souk_fuzz(fuzz_roster SOURCES fuzz_roster.c LINKS souk_node)
souk_fuzz(fuzz_snapshot SOURCES fuzz_snapshot.c LINKS souk_storage)
souk_fuzz(fuzz_archive SOURCES fuzz_archive.c LINKS souk_backup)
souk_fuzz(fuzz_raft_message SOURCES fuzz_raft_message.c LINKS souk_raft)
souk_fuzz(fuzz_raft_step SOURCES fuzz_raft_step.c LINKS souk_raft)
souk_fuzz(fuzz_tokens
  SOURCES fuzz_tokens.c ${COORDINATOR}/page_token.c ${COORDINATOR}/session_token.c
          ${COORDINATOR}/watch_token.c
  LINKS souk_base)
souk_fuzz(fuzz_config SOURCES fuzz_config.c LINKS souk_config)
souk_fuzz(fuzz_intake SOURCES fuzz_intake.c ${SERVICE}/convert/intake_catalog.c ${SERVICE}/convert/intake_stock.c
          ${SERVICE}/convert/intake_price.c ${SERVICE}/convert/check.c ${SERVICE}/convert/refusal.c ${SERVICE}/convert/time_zone.c
          LINKS souk_replica souk_rpc souk_stubs)
souk_fuzz(fuzz_csv
  SOURCES fuzz_csv.c ${CLI}/formats/csv_reader.c
  LINKS souk_base ${CSV_LIBRARY})
souk_fuzz(fuzz_reader SOURCES fuzz_reader.c LINKS souk_cli)
souk_fuzz(fuzz_manifest SOURCES fuzz_manifest.c LINKS souk_cli)
souk_fuzz(fuzz_sets
  SOURCES fuzz_sets.c ${CLI}/formats/json_members.c ${CLI}/formats/line_reader.c ${CLI}/datasets/set_plan.c
          ${CLI}/datasets/set_reader.c ${CLI}/core/text.c
  LINKS souk_base PkgConfig::JANSSON)
if(TARGET fuzz_csv)
  target_include_directories(fuzz_csv PRIVATE ${CMAKE_SOURCE_DIR}/client/include)
  target_include_directories(fuzz_sets PRIVATE ${CMAKE_SOURCE_DIR}/client/include)
  target_include_directories(fuzz_intake SYSTEM PRIVATE ${CMAKE_BINARY_DIR})
endif()
