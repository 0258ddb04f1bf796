/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored forms of rows: what flush.c writes, load.c reads back and digest.c compares.
 */
#ifndef SOUK_SHARD_INVENTORY_ROWS_H
#define SOUK_SHARD_INVENTORY_ROWS_H

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/row_parts.h"

/* --- rows.c, hold/hold_rows.c and the forms in catalog/ ---------------------------------- */
void rows_sku_encode(struct buffer *out, const struct inventory_sku *sku);
/* Arrays live in the arena, slices borrow from `value`. sku_id comes from the key. */
MUST_USE enum status rows_sku_decode(struct slice value, struct arena *arena,
                                     struct inventory_sku *out_sku);
/* product_id comes from the key. */
void rows_product_encode(struct buffer *out, const struct inventory_product *product);
MUST_USE enum status rows_product_decode(struct slice value, struct arena *arena,
                                         struct inventory_product *out_product);
/* identifier comes from the key; the SKU's id borrows from `value`. */
void rows_alias_encode(struct buffer *out, const struct inventory_alias *alias);
MUST_USE enum status rows_alias_decode(struct slice value,
                                       struct inventory_alias *out_alias);
void rows_location_encode(struct buffer *out, const struct inventory_location *location);
MUST_USE enum status rows_location_decode(struct slice value, struct arena *arena,
                                          struct inventory_location *out_location);
/* A level without ids and derived numbers, and its last movement. */
struct stored_level {
    int64_t buckets[STOCK_BUCKET_COUNT];
    uint64_t etag;
    int64_t update_ms;
    uint64_t movement_sequence;
    struct ledger_position movement;
    struct level_stamps stamps;
    struct level_allotments *allotments; /* NULL: none; decoded ones are the caller's */
    struct slice history;                /* empty: none; borrowed */
};
void rows_level_encode(struct buffer *out, const struct stored_level *level);
MUST_USE enum status rows_level_decode(struct slice value,
                                       struct stored_level *out_level);
/* The hold with its place in the orders; hold_id comes from the key. */
struct stored_hold {
    struct inventory_hold hold;
    uint64_t sequence;
    uint64_t end_sequence;
    struct hold_home *home; /* NULL: none; decoded, it is the caller's to free */
    const bool *remote;     /* with a home: for each line */
    bool partly;
    struct slice order; /* order_hold_encode; borrowed */
};
void rows_hold_encode(struct buffer *out, const struct stored_hold *hold);
MUST_USE enum status rows_hold_decode(struct slice value, struct arena *arena,
                                      struct stored_hold *out_hold);
/* A part and where its lines are. */
struct stored_part {
    struct part_row *part; /* the caller's to free; its lines have no levels yet */
    const struct inventory_message_line *lines;
    uint32_t line_count;
    struct slice order; /* order_part_encode; borrowed */
};
void rows_part_encode(struct buffer *out, const struct part_row *part);
MUST_USE enum status rows_part_decode(struct slice value, struct arena *arena,
                                      struct stored_part *out_part);
struct stored_shard {
    int64_t log_ms;
    int64_t floor_ms;
    uint64_t hold_sequence;
    uint64_t end_sequence;
    uint64_t holds_expired;
    uint64_t movement_count;
    uint64_t chunk_next;
    uint64_t indexed_from;
    uint64_t folded_from;
};
struct stored_count {
    struct slice location_id;
    bool at_submit;
    int64_t start_ms;
};
void rows_count_encode(struct buffer *out, const struct stored_count *count);
MUST_USE enum status rows_count_decode(struct slice value,
                                       struct stored_count *out_count);
struct stored_count_line {
    int64_t baseline;
    int64_t counted; /* 0 unless submitted */
    bool submitted;
    bool superseded;     /* only with the next */
    int64_t baseline_ms; /* 0: in the format of feature level 1 */
    struct slice lots;   /* level 4, as is the next */
    struct slice changes;
};
void rows_count_line_encode(struct buffer *out, const struct stored_count_line *line);
MUST_USE enum status rows_count_line_decode(struct slice value,
                                            struct stored_count_line *out_line);
void rows_shard_encode(struct buffer *out, const struct stored_shard *shard);
MUST_USE enum status rows_shard_decode(struct slice value,
                                       struct stored_shard *out_shard);

/* --- load.c ------------------------------------------------------------------------------- */
/* One ROW_HOLD into an inventory that serves only to rewrite rows. It gets stand-ins for the
 * levels that the lines name. The caller forgets the hold. */
MUST_USE enum status load_hold_alone(struct inventory *scratch,
                                     const struct key_state *key, struct slice value,
                                     const struct inventory_hold *decoded,
                                     struct hold_row **out_hold);

/* --- flush.c ------------------------------------------------------------------------------ */
/* Encodes the levels and holds that an entry has changed, at its end: they are still in the
 * processor's cache, and a collect, during which nobody is answered, only has to copy them. */
void flush_stage(struct inventory *inventory);
/* The same, except for holds and parts that wait for another shard. */
void flush_stage_settled(struct inventory *inventory);
void flush_delete_sku(struct inventory *inventory, const struct sku_row *sku);
void flush_delete_alias(struct inventory *inventory, const struct alias_row *row);
void flush_delete_product(struct inventory *inventory, const struct product_row *row);
void flush_delete_hold(struct inventory *inventory, const struct hold_row *hold);
void flush_delete_count(struct inventory *inventory, const struct count_row *count);
void flush_count_stored(const struct count_row *count, struct stored_count *out);
void flush_count_line_stored(const struct count_line *line,
                             struct stored_count_line *out);
void flush_delete_part(struct inventory *inventory, const struct part_row *part);
/* A prepared step never changes, so it is staged once. */
void flush_put_prepared(struct inventory *inventory, const struct order_step *step);
void flush_delete_prepared(struct inventory *inventory, const struct order_step *step);
void flush_delete_source(struct inventory *inventory, const struct source_lane *lane);
void flush_delete_chunk(struct inventory *inventory, const struct request_chunk *chunk);
void flush_sku_stored(const struct sku_row *sku, struct buffer *out);
void flush_hold_stored(const struct hold_row *hold, struct buffer *out);
void flush_shard_stored(const struct inventory *inventory, struct stored_shard *out);
void flush_level_stored(const struct level_row *level, struct stored_level *out);

/* Stages every hold, part, prepared step, location and count line again, for inventory_copy_activity. */
void flush_stage_all(struct inventory *inventory);

#endif
