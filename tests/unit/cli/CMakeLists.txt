# SPDX-License-Identifier: Apache-2.0
souk_test(test_cli
  SOURCES test_command.c test_confirm.c test_csv_reader.c test_export.c test_ledger_audit.c test_next_step.c
          test_manifest.c test_output.c test_progress.c test_rec_words.c test_rejects.c test_retail.c test_row_file.c
          test_set_plan.c test_set_reader.c test_source.c test_store.c test_stream_rows.c
          test_text.c test_top_view.c read_rows.c test_file_reader.c test_notation.c test_repeats.c test_vendor.c
          test_can_stop.c test_views.c test_kafka.c test_json_flat.c test_order_rows.c test_backup_name.c
          test_unmatched_movements.c test_transform.c test_holdings.c
  LINKS souk_cli souk_rpc ${CSV_LIBRARY})
