/* SPDX-License-Identifier: Apache-2.0 */
/* Views of rows, page tokens, feeds and reads (query/). */
#ifndef SOUK_SHARD_INVENTORY_QUERY_PRIVATE_H
#define SOUK_SHARD_INVENTORY_QUERY_PRIVATE_H

#include "shard/inventory/state_private.h"

/* --- view.c: rows as answers, copied into an arena --------------------------------------- */
enum status view_sku(const struct sku_row *sku, struct arena *arena,
                     struct inventory_sku *out);
void view_location(const struct location_row *row, struct arena *arena,
                   struct inventory_location *out);
wide view_shortfall(const int64_t buckets[STOCK_BUCKET_COUNT]);
void view_level(const struct level_row *level, struct arena *arena,
                struct inventory_level *out);
/* As callers are told. */
void view_hold(const struct hold_row *hold, struct arena *arena,
               struct inventory_hold *out);
/* As it stands, while it is undecided, too. */
void view_hold_row(const struct hold_row *hold, struct arena *arena,
                   struct inventory_hold *out);

enum status view_product(const struct product_row *row, struct arena *arena,
                         struct inventory_product *out);
/* Borrows from the row. */
struct inventory_alias view_alias(const struct alias_row *row);

/* --- token.c: page tokens ----------------------------------------------------------------- */
struct page_token {
    enum inventory_query_kind kind;
    uint64_t first;
    uint64_t second;
    struct slice id;
    struct slice sub_id;
};
struct slice token_encode(const struct inventory *inventory, struct arena *arena,
                          const struct page_token *token);
/* Borrows from the bytes. BAD_TOKEN unless it was made here for this kind of query. */
MUST_USE enum status token_decode(const struct inventory *inventory, struct slice bytes,
                                  enum inventory_query_kind kind,
                                  struct page_token *out_token);

/* --- feed.c ------------------------------------------------------------------------------------- */
struct feed_block {
    bool found;
    uint64_t index;
    int64_t log_ms;
};
/* The first block at or behind an index. */
enum status feed_first(const struct inventory *inventory, uint64_t index,
                       struct feed_block *out);
/* RESUME_POINT_COMPACTED, with the oldest place, if the query begins in the deleted ledger. */
enum status feed_check_floor(const struct inventory *inventory,
                             const struct inventory_query *query,
                             struct inventory_answer *out);
/* The oldest place that is not older than the cutoff; `low` is. */
enum status feed_oldest(const struct inventory *inventory, uint64_t low,
                        int64_t cutoff_ms, struct ledger_position *out);
enum status read_feed(const struct inventory *inventory,
                      const struct inventory_query *query, struct arena *arena,
                      struct inventory_answer *out);

/* --- hold_feed.c ---------------------------------------------------------------------------- */
/* To be called when the hold is as it is to be told; of lines that go back, `back` is off. */
void hold_tell(struct inventory *inventory, const struct hold_row *hold,
               enum inventory_hold_event_kind kind);
/* The head of a row, and one event with all that feature level 2 knows of a hold. */
void hold_events_begin(struct buffer *out, int64_t log_ms);
void hold_event_encode(struct buffer *out, const struct inventory_hold *hold,
                       enum inventory_hold_event_kind kind);
/* The events of one row, for hold_events_next. */
struct hold_events {
    struct reader reader;
    struct ledger_position next;
    int64_t log_ms;
};
MUST_USE enum status hold_events_init(struct hold_events *events,
                                      const struct key_order *key, struct slice row);
/* NOT_FOUND behind the last. It borrows from the row, and its lines lie in the arena. */
MUST_USE enum status hold_events_next(struct hold_events *events, struct arena *arena,
                                      struct inventory_hold_event *out_event);
enum status read_hold_feed(const struct inventory *inventory,
                           const struct inventory_query *query, struct arena *arena,
                           struct inventory_answer *out);
/* Holds of which the feed tells something else than their rows, or in a wrong order. */
enum status hold_audit(const struct inventory *inventory, uint64_t *out_wrong);
/* Whether a hold passes the query's `owner` and `hold_ids`. */
bool hold_feed_wants(const struct inventory_query *query, struct inventory_hold_id id,
                     struct slice owner);
enum status read_hold_open(const struct inventory *inventory,
                           const struct inventory_query *query, struct arena *arena,
                           struct inventory_answer *out);

/* --- read_ledger.c -------------------------------------------------------------------------- */
/* Called for every row in order, whatever it tells of; anything but OK ends the scan. */
typedef enum status ledger_visit_row(void *context, const struct key_order *key,
                                     struct slice row);
enum status ledger_scan(const struct inventory *inventory, uint64_t from,
                        ledger_visit_row *visit, void *context);
/* One block, decoded. */
struct ledger_page {
    bool loaded;
    uint64_t shard_id;
    uint64_t index;
    struct buffer bytes;
    struct inventory_movement *movements;
    size_t count;
    size_t capacity;
};
/* Called for every block in order; anything but OK ends the walk. */
typedef enum status ledger_visit(void *context, struct ledger_page *page);
enum status ledger_walk(const struct inventory *inventory, uint64_t from,
                        ledger_visit *visit, void *context);
void ledger_copy(const struct inventory_movement *movement, struct arena *arena,
                 struct inventory_movement *out);
enum status read_movements(const struct inventory *inventory,
                           const struct inventory_query *query, struct arena *arena,
                           struct inventory_answer *out);
enum status read_ledger(const struct inventory *inventory,
                        const struct inventory_query *query, struct arena *arena,
                        struct inventory_answer *out);

/* --- read.c ---------------------------------------------------------------------------------- */
enum {
    READ_SLICE_LEVELS = 4096,        /* that one slice of a read looks at */
    READ_ANSWER_BYTES_MAX = 3 << 20, /* a page ends here; below message_max_bytes */
};
uint32_t read_page_size(const struct inventory_query *query);
/* One list being filled. */
struct read_page {
    const struct inventory *inventory;
    const struct inventory_query *query;
    struct arena *arena;
    struct inventory_answer *out;
    struct page_token token; /* where this page begins */
    uint32_t size;
    size_t bytes_before;
};
bool read_page_full(const struct read_page *page, uint32_t count);
/* Room for a page, or for all `held` rows: a list asks many shards, and most may have few. */
void *read_page_items(const struct read_page *page, size_t held, size_t item_size);
void read_page_end(struct read_page *page, const struct page_token *next);
/* The node where a list by hash begins: behind the token's. */
struct table_node *read_page_start(const struct read_page *page,
                                   const struct table *table);

/* --- read_level.c ---------------------------------------------------------------------------- */
enum status read_level(const struct inventory *inventory,
                       const struct inventory_query *query, struct arena *arena,
                       struct inventory_answer *out);
enum status read_level_batch(const struct inventory *inventory,
                             const struct inventory_query *query, struct arena *arena,
                             struct inventory_answer *out);
enum status read_level_list(struct read_page *page);
enum status read_availability(const struct inventory *inventory,
                              const struct inventory_query *query, struct arena *arena,
                              struct inventory_answer *out);
/* Does the query's list of locations name the level's, or none? */
bool read_location_wanted(const struct inventory_query *query,
                          const struct level_row *level);
/* That, and may the query's holds take its units? */
bool read_location_sells(const struct inventory_query *query,
                         const struct level_row *level);
bool read_channel_served(const struct inventory_location *location, struct slice channel);
/* By when the first units of a line expire, whichever location supplies it. */
int64_t read_expiry(const struct sku_row *sku, const struct inventory_query *query,
                    int64_t quantity, int64_t units);

/* --- read_check.c ---------------------------------------------------------------------------- */
enum status read_check(const struct inventory *inventory,
                       const struct inventory_query *query, struct arena *arena,
                       struct inventory_answer *out);

/* What the query's locations can sell of the SKU. Adds the levels that it visits to `levels_read`. */
struct stock_total read_total(const struct sku_row *sku,
                              const struct inventory_query *query, uint64_t *levels_read);

#endif
