/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kinds of inventory command, one row each. Every dispatch on the kind is generated from
 * this table, so a new kind is a row here, a payload struct in command.h, a message in
 * command.proto and the functions that the row names.
 *
 *   kind, number  the enum constant; field 10 + number of SkuCommand carries it
 *   payload       its member of struct inventory_command, and the name of its mapping in
 *                 shard/replica/codec_sku.c
 *   field         its member of SkuCommand
 *   identity      CLIENT: needs a request id or an import line. NONE: repeating it changes
 *                 nothing. MESSAGE: sent between shards, to the key in identity.anchor
 *   routing key   ID(member) hashes an id, HASH(member) is a hash already, CALL(function)
 *                 computes one, GIVEN is identity.anchor                  (command/command.c)
 *   check         validation that needs no state                          (command/check*.c)
 *   fingerprint   the canonical form of what the caller asked for         (command/command.c)
 *   apply         the decision                                            (command/apply.c)
 */
#ifndef SOUK_SHARD_INVENTORY_COMMAND_TABLE_H
#define SOUK_SHARD_INVENTORY_COMMAND_TABLE_H

/* clang-format off */
#define INVENTORY_COMMANDS(X) \
    X(INVENTORY_SKU_UPSERT, 1, sku_upsert, sku_upsert, CLIENT, ID(sku.sku_id), \
      check_sku, sku_fingerprint, catalog_sku_upsert) \
    X(INVENTORY_SKU_DELETE, 2, sku_delete, sku_delete, CLIENT, ID(sku_id), \
      check_sku_delete, command_put_sku_delete, apply_sku_delete) \
    X(INVENTORY_LOCATION_UPSERT, 3, location_upsert, location_upsert, CLIENT, \
      ID(location.location_id), check_location, location_fingerprint, location_upsert) \
    /* At every shard but the location's own; only a higher version is accepted. */ \
    X(INVENTORY_LOCATION_COPY, 4, location_upsert, location_copy, NONE, \
      ID(location.location_id), check_location, location_fingerprint, location_copy) \
    X(INVENTORY_STOCK_ADJUST, 5, stock_adjust, stock_adjust, CLIENT, ID(sku_id), \
      check_adjust, command_put_adjust, stock_adjust) \
    X(INVENTORY_STOCK_SET, 6, stock_set, stock_set, CLIENT, ID(sku_id), \
      check_set, command_put_set, stock_set) \
    X(INVENTORY_HOLD_CREATE, 7, hold_create, hold_create, CLIENT, CALL(command_key_create), \
      check_create, command_put_create, hold_create) \
    X(INVENTORY_HOLD_EXTEND, 8, hold_change, hold_extend, CLIENT, HASH(hold_id.anchor), \
      check_extend, command_put_change, apply_hold_change) \
    X(INVENTORY_HOLD_COMMIT, 9, hold_change, hold_commit, CLIENT, HASH(hold_id.anchor), \
      check_commit, command_put_change, apply_hold_change) \
    X(INVENTORY_HOLD_RELEASE, 10, hold_change, hold_release, CLIENT, HASH(hold_id.anchor), \
      check_nothing, command_put_change, apply_hold_change) \
    X(INVENTORY_HOLD_FULFIL, 11, hold_change, hold_fulfil, CLIENT, HASH(hold_id.anchor), \
      check_nothing, command_put_change, apply_hold_change) \
    X(INVENTORY_HOLD_CANCEL, 12, hold_change, hold_cancel, CLIENT, HASH(hold_id.anchor), \
      check_nothing, command_put_change, apply_hold_change) \
    /* Proposed by the leader, to expire holds and forget request ids. */ \
    X(INVENTORY_TICK, 13, tick, tick, NONE, GIVEN, \
      check_tick, command_put_nothing, apply_tick) \
    /* GetOutcome: an unknown request becomes CANCELLED. */ \
    X(INVENTORY_REQUEST_SEAL, 14, request_seal, request_seal, CLIENT, GIVEN, \
      check_nothing, command_put_nothing, apply_request_seal) \
    X(INVENTORY_STOCK_MOVE, 40, stock_move, stock_move, CLIENT, ID(sku_id), \
      check_move, command_put_move, stock_move) \
    /* A count starts and closes at every shard; lines go to the shards of their SKUs. */ \
    X(INVENTORY_COUNT_START, 41, count_start, count_start, CLIENT, GIVEN, \
      check_count_start, command_put_count_start, count_start) \
    X(INVENTORY_COUNT_SUBMIT, 42, count_submit, count_submit, CLIENT, \
      CALL(command_key_counted), check_count_submit, command_put_counted, count_submit) \
    X(INVENTORY_COUNT_CLOSE, 43, count_close, count_close, CLIENT, GIVEN, \
      check_count_close, command_put_count_close, count_close) \
    X(INVENTORY_STOCK_ALLOT, 44, stock_allot, stock_allot, CLIENT, ID(sku_id), \
      check_allot, command_put_allot, stock_allot) \
    /* Ships, cancels, adds or returns units of a committed hold. */ \
    X(INVENTORY_ORDER_CHANGE, 45, order, order_change, CLIENT, HASH(hold_id.anchor), \
      check_order, command_put_order, order_change) \
    X(INVENTORY_HOLD_MERGE, 46, order, hold_merge, CLIENT, HASH(hold_id.anchor), \
      check_merge, command_put_order, order_merge) \
    /* Level 4. An order of another system, and its number (order_statement.h). */ \
    X(INVENTORY_ORDER_RECORD, 47, order, order_record, CLIENT, HASH(hold_id.anchor), \
      check_record, command_put_order, order_record) \
    X(INVENTORY_ORDER_BIND, 48, order_bind, order_bind, NONE, HASH(key.anchor), \
      check_bind, command_put_nothing, order_bind) \
    X(INVENTORY_STOCK_REPLAY, 49, stock_replay, stock_replay, CLIENT, HASH(key), \
      check_stock_replay, command_put_nothing, stock_replay) \
    /* Level 3. Expected deliveries; those about a whole reference go to every shard. */ \
    X(INVENTORY_DELIVERY_PUT, 110, delivery_change, delivery_put, CLIENT, ID(sku_id), \
      check_delivery_put, command_put_delivery, delivery_put) \
    X(INVENTORY_DELIVERY_RECEIVE, 111, delivery_change, delivery_receive, CLIENT, ID(sku_id), \
      check_delivery, command_put_delivery, delivery_end) \
    X(INVENTORY_DELIVERY_CANCEL, 112, delivery_change, delivery_cancel, CLIENT, ID(sku_id), \
      check_delivery, command_put_delivery, delivery_end) \
    X(INVENTORY_DELIVERY_RECEIVE_ALL, 113, delivery_change, delivery_receive_all, CLIENT, GIVEN, \
      check_delivery_all, command_put_delivery, delivery_end_all) \
    X(INVENTORY_DELIVERY_CANCEL_ALL, 114, delivery_change, delivery_cancel_all, CLIENT, GIVEN, \
      check_delivery_all, command_put_delivery, delivery_end_all) \
    /* Level 3. A row of an import of lots. */ \
    X(INVENTORY_LOT_LABEL, 120, lot_label, lot_label, CLIENT, ID(sku_id), \
      check_lot_label, command_put_lot_label, lots_label) \
    /* Level 3. What the price sampler has seen. */ \
    X(INVENTORY_PRICE_SAMPLE, 130, price_sample, price_sample, NONE, ID(sku_id), \
      check_price_sample, command_put_nothing, catalog_price_sample) \
    /* Level 4. */ \
    X(INVENTORY_PRICE_STRIKE, 131, price_strike, price_strike, CLIENT, ID(sku_id), \
      check_price_strike, command_put_price_strike, catalog_price_strike) \
    X(INVENTORY_CODE_IMPORT, 132, stored_code, code_import, NONE, HASH(id.high), \
      check_code_import, command_put_nothing, imported_code_apply) \
    X(INVENTORY_LOT_BLOCK, 121, lot_block, lot_block, CLIENT, ID(sku_id), \
      check_lot_block, command_put_lot_block, lots_block) \
    /* A hold over several shards. The coordinating shard sends PREPARE and STATE; the \
     * shards of its lines send VOTE, ACK and QUESTION. */ \
    X(INVENTORY_HOLD_PREPARE, 60, hold_message, hold_prepare, MESSAGE, GIVEN, \
      check_prepare, command_put_nothing, apply_to_part) \
    X(INVENTORY_HOLD_VOTE, 61, hold_message, hold_vote, MESSAGE, GIVEN, \
      check_report, command_put_nothing, apply_to_home) \
    X(INVENTORY_HOLD_STATE, 62, hold_message, hold_state, MESSAGE, GIVEN, \
      check_state, command_put_nothing, apply_to_part) \
    X(INVENTORY_HOLD_ACK, 63, hold_message, hold_ack, MESSAGE, GIVEN, \
      check_report, command_put_nothing, apply_to_home) \
    X(INVENTORY_HOLD_QUESTION, 64, hold_message, hold_question, MESSAGE, GIVEN, \
      check_report, command_put_nothing, apply_to_home) \
    /* One phase of a step (order.h), and its reply. */ \
    X(INVENTORY_ORDER_STEP, 65, hold_message, order_step, MESSAGE, GIVEN, \
      check_step, command_put_nothing, order_peer_take) \
    X(INVENTORY_ORDER_REPLY, 66, hold_message, order_reply, MESSAGE, GIVEN, \
      check_step, command_put_nothing, order_step_take) \
    /* Level 3. A buyer's shard has the lines of a sale up to `version` (sales.h). */ \
    X(INVENTORY_SALE_ACK, 67, hold_message, sale_ack, MESSAGE, GIVEN, \
      check_sale_ack, command_put_nothing, sale_acknowledged) \
    /* Before and after a SKU is written with an alias that another shard owns. */ \
    X(INVENTORY_ALIAS_RESERVE, 70, alias_reserve, alias_reserve, NONE, ID(identifier), \
      check_alias_reserve, command_put_nothing, alias_reserve) \
    X(INVENTORY_ALIAS_SETTLE, 71, alias_settle, alias_settle, NONE, ID(identifier), \
      check_alias_settle, command_put_nothing, apply_alias_settle) \
    X(INVENTORY_PRODUCT_UPSERT, 72, product_upsert, product_upsert, CLIENT, \
      ID(product.product_id), check_product, product_fingerprint, product_upsert) \
    X(INVENTORY_PRODUCT_DELETE, 73, product_delete, product_delete, CLIENT, ID(product_id), \
      check_product_delete, command_put_product_delete, apply_product_delete) \
    /* Records that variants are generated; each SKU is a command of its own. */ \
    X(INVENTORY_PRODUCT_GENERATE, 74, product_generate, product_generate, CLIENT, \
      ID(product_id), check_generate, command_put_generate, product_generate) \
    /* Warehouse streams; their sequence cursors make them exactly-once. */ \
    X(INVENTORY_SOURCE_OPEN, 80, source_open, source_open, NONE, HASH(home_hash), \
      check_source_open, command_put_nothing, apply_source_open) \
    X(INVENTORY_SOURCE_UPDATE, 81, source_update, source_update, NONE, HASH(range.start), \
      check_source_update, command_put_nothing, source_update) \
    X(INVENTORY_SOURCE_THROUGH, 82, source_through, source_through, NONE, HASH(home_hash), \
      check_nothing, command_put_nothing, apply_source_through) \
    /* Level 3. Sent to every shard. */ \
    X(INVENTORY_SOURCE_DELETE, 83, source_delete, source_delete, NONE, GIVEN, \
      check_source_delete, command_put_nothing, source_delete) \
    /* Level 3. Ends a claim that no hold accounts for (orphan.h). */ \
    X(INVENTORY_ORPHAN_RELEASE, 90, orphan_release, orphan_release, NONE, HASH(claim.key), \
      check_orphan_release, command_put_nothing, orphan_release)
/* clang-format on */

#endif
