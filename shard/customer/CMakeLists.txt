# SPDX-License-Identifier: Apache-2.0
# Layer 1: profiles, events and sessions over shard/storage's seams.
souk_library(souk_customer
  SOURCES apply.c census.c cold_rows.c command.c derive.c erase.c erased.c event_ids.c eviction.c flush.c history_walk.c impressions.c
          lasting.c left_out.c limits.c link_owner.c link_sender.c link_visitor.c memory.c orders.c
          order_notes.c orders_cold.c orders_table.c outbox.c peek.c person.c pooling.c persona_apply.c persona_context.c
          persona_cold.c persona_records.c persona_row.c persona_summary.c privacy_feed.c profile.c
          persona_store.c purge.c read.c read_all.c read_like.c rebuild.c rebuild_plan.c
          rebuild_scan.c recall.c redact.c rewind.c replay.c row.c session.c shard.c tally.c
          trigger.c trim.c
  PUBLIC souk_base souk_storage)
