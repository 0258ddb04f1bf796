# SPDX-License-Identifier: Apache-2.0
# Layer 1: the state machine of a SKU shard.
souk_library(souk_inventory
  SOURCES alias.c allot.c apply.c catalog.c check.c check_catalog.c command.c count.c
          digest.c due.c expect.c feed.c filter.c
          flush.c geo.c hold_change.c hold_create.c hold_feed.c hold_home.c hold_outbox.c hold_part.c
          hold_replace.c hold_retake.c hold_rows.c ledger.c level.c load.c location.c move.c
          outcome.c product.c read.c read_check.c read_ledger.c read_level.c requests.c result.c rows.c
          source.c source_lane.c state.c stock.c table.c token.c types.c view.c
  PUBLIC souk_base souk_storage)
