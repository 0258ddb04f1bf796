/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state behind inventory.h, as its own files see it. Rows point at each other; rows of
 * SKUs, levels and holds are stable in memory until they are freed. Lists called `dirty`
 * hold what the next flush batch writes. Holds: hold.h; stored forms: rows.h.
 */
#ifndef SOUK_SHARD_INVENTORY_INVENTORY_PRIVATE_H
#define SOUK_SHARD_INVENTORY_INVENTORY_PRIVATE_H

#include "shard/base/assert.h"
#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/base/feature_level.h"
#include "shard/base/heap.h"
#include "shard/base/import_lane.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/base/memory.h"
#include "shard/inventory/allot.h"
#include "shard/inventory/delivery_private.h"
#include "shard/inventory/heritage.h"
#include "shard/inventory/hold.h"
#include "shard/inventory/inventory.h"
#include "shard/inventory/ledger_index.h"
#include "shard/inventory/level_history.h"
#include "shard/inventory/lots.h"
#include "shard/inventory/order.h"
#include "shard/inventory/order_index.h"
#include "shard/inventory/redemption.h"
#include "shard/inventory/refusals.h"
#include "shard/inventory/retention.h"
#include "shard/inventory/sales.h"
#include "shard/inventory/sku_index.h"
#include "shard/inventory/source_lane.h"
#include "shard/inventory/table.h"
#include "shard/storage/ancestry.h"
#include "shard/storage/store.h"

/* Kinds of rows under KEY_TABLE_SKU; the hash they lie under stands behind each. Rows of
 * the shard as a whole lie under the first hash of its range. */
enum row_kind {
    ROW_SKU = 1,           /* the SKU; id = sku_id */
    ROW_LEVEL = 2,         /* the SKU; id = sku_id NUL location_id */
    ROW_HOLD = 3,          /* the anchor; id = be64(unique) */
    ROW_LOCATION = 4,      /* the location at its home; id = location_id */
    ROW_LOCATION_COPY = 5, /* the shard; id = location_id */
    ROW_LANE = 6,          /* the shard; id = import id, 16 bytes */
    ROW_REQUESTS = 7,      /* the shard; id = be64(chunk) be32(part) */
    ROW_SHARD = 8,         /* the shard; no id: log time, floor, counters */
    ROW_REFUSED = 9,       /* the shard; id = import id, be64(base): refused lines */
    ROW_COUNT = 12,        /* the shard; id = count_id: an open count */
    ROW_COUNT_LINE = 13, /* the SKU; id = count_id NUL sku_id: what a count knows of it */
    ROW_DELIVERY = 20,   /* the SKU; delivery/delivery_table.c */
    ROW_HOLD_PART = 60,  /* the SKU; id = be64(anchor) be64(unique) of the hold */
    ROW_ORDER_STEP = 61, /* the participant's key; id = be64(step): a prepared step */
    ROW_REDEMPTION = 65, /* the promotion; price/redemption_table.c */
    ROW_REDEMPTION_COUNT = 64,   /* likewise */
    ROW_REDEMPTION_ARCHIVE = 67, /* the shard; price/redemption_archive.c */
    ROW_SALE = 66,               /* the anchor; id = be64(unique) of the hold; sales.h */
    ROW_REFUSAL = 68,            /* the SKU; hold/refusals.c */
    ROW_ALIAS = 70,              /* the identifier; id = it */
    ROW_PRODUCT = 71,            /* the product; id = product_id */
    ROW_SOURCE = 80,             /* the shard; id = source id, 16 bytes: its lane */
    ROW_LEDGER_FLOOR = 90,       /* the shard; no id: retention.h */
    ROW_HERITAGE = 91,           /* the shard; no id: heritage.h */
    ROW_LOTS = 110,              /* the SKU; lot/lot_rows.c, as is the next */
    ROW_SERIAL = 111,
};

enum {
    ROW_VERSION = 1,
    /* Beside the version of a hold or a part: its channel stands behind the reference. */
    ROW_HAS_CHANNEL = 0x80,
    ROW_VERSION_HOME = 2,     /* of a hold: with what its home knows of other shards */
    LEDGER_SUB_MOVEMENTS = 0, /* key_order.sub of the block of movements */
    LEDGER_SUB_HOLDS = 1,     /* of what became of holds, in the same entry */
    LEDGER_FIRST_INDEX = 1,   /* log-order rows below it are not of the ledger */
    REQUEST_MATCHES_ANY =
        0, /* as a fingerprint: the outcome is replayed to any command */
    REQUEST_CHUNK_RECORDS_MAX = 16384,
    REQUEST_CHUNK_SPAN_MS = 10 * 60 * 1000,
    REQUEST_SLAB_BYTES = 1008, /* fits the gaps that eviction leaves in the heap */
};

struct location_row {
    struct table_node node;
    struct list dirty;
    struct inventory_location
        *view; /* one block of memory with everything it points at */
    bool copy;
    const struct inventory *inventory;
    struct count_row *count; /* the open count of this location; NULL: none */
};

static inline struct geo_point location_point(const struct location_row *location)
{
    return (struct geo_point){location->view->latitude_e7, location->view->longitude_e7};
}

/* An open count, as far as this shard's SKUs go. */
struct count_row {
    struct table_node node;
    struct list dirty;
    struct location_row *location;
    bool at_submit;
    int64_t start_ms;
    uint32_t submitted; /* lines that were counted */
    struct table lines; /* of levels that were counted, or changed since the start */
};

struct count_line {
    struct table_node node; /* the SKU's hash and id */
    struct list dirty;
    struct count_row *count;
    int64_t baseline; /* on_hand that `counted` is compared with */
    int64_t counted;
    bool submitted;
    /* Level 3, where the baseline follows late updates and may be below 0. */
    bool superseded;     /* a later value is in the level */
    int64_t baseline_ms; /* 0: the baseline was taken below that level */
};

/* When what a source told of a level last had happened. */
struct level_stamp {
    uint64_t source; /* the high half of its id */
    int64_t occurred_ms;
};
enum {
    /* Sources and their buckets of one level; beyond, the one longest ago goes. */
    LEVEL_STAMPS_MAX = 4,
};
struct level_stamps {
    uint32_t count;
    struct level_stamp stamps[LEVEL_STAMPS_MAX];
};

struct alias_row {
    struct table_node node; /* its identifier */
    struct list dirty;
    struct slice sku_id; /* behind the struct */
    enum inventory_alias_state state;
    uint64_t by;
};

struct product_row {
    struct table_node node; /* its id, behind the struct */
    struct list dirty;
    uint8_t *document; /* as stored */
    size_t document_size;
    uint64_t etag;
};

struct level_row {
    struct list dirty;
    struct sku_row *sku;
    struct location_row *location;
    int64_t buckets[STOCK_BUCKET_COUNT];
    uint64_t etag;
    int64_t update_ms;
    uint64_t movement_sequence; /* of its last movement; 0: none yet */
    struct ledger_position movement;
    int64_t tentative;             /* of held: in holds that are not decided yet */
    int64_t claim;                 /* scratch of one command; 0 between commands */
    int64_t lent;                  /* likewise: units of the holds being replaced */
    struct level_history *history; /* NULL: nothing has changed since feature level 2 */
    struct level_orders *orders;   /* NULL: nothing was ever backordered or reserved */
    struct level_stamps *stamps;   /* NULL: no source has told of it with a time */
    struct level_allotments *allotments; /* NULL: none */
    bool indexed[SKU_STOCK_TERMS];       /* the stock terms that the index has of it */
    uint16_t stock_bound; /* the index's, in SKU_STOCK_BAND_UNITS: 0 or a power of two */
};

/* No hold of a heap is due later, or has a higher sequence. Most new holds exceed both. */
struct due_bound {
    int64_t due_ms;
    uint64_t sequence;
};

struct sku_due {
    struct heap lines;
    struct due_bound bound;
};

struct sku_row {
    struct table_node node;
    struct sku_index_entry indexed;
    struct list dirty;
    uint8_t *document; /* as stored */
    size_t document_size;
    enum sku_state state;
    uint64_t etag;
    struct level_row **levels; /* by location id */
    uint32_t level_count;
    uint32_t level_capacity;
    uint32_t hold_refs; /* lines of remembered holds; a deleted row waits for 0 */
    int32_t step_pins;  /* items of prepared steps */
    bool deleted;
    bool untracked; /* or a kit */
    bool kit;
    uint8_t lots;        /* enum sku_lots */
    struct sku_due *due; /* lines of HELD holds; NULL while there are none */
    struct heap *parts;  /* HELD ones of holds whose home is another shard, by expiry */
    uint64_t movement_sequence;
    struct ledger_position movement; /* its last */
};

/* A remembered outcome; lives in a slab of its chunk. */
struct request_record {
    struct map_node node; /* hash = low half of the id */
    struct request_record *next_in_chunk;
    uint64_t id_high;
    uint64_t anchor;
    uint64_t fingerprint;
    int64_t request_ms;
    uint32_t attempt;
    uint32_t result_size;
    bool replaced; /* by a higher attempt: no longer in the map */
    uint8_t share; /* 1 + its place in inventory->shares; 0: none. Not stored. */
    uint8_t result[];
};

/* The memory that one bound warehouse's records take, of those applied since the shard was loaded. */
struct request_share {
    uint64_t scope;
    uint64_t bytes; /* 0: the place is free */
};

struct request_slab {
    struct request_slab *next;
    size_t size;
    size_t used;
    uint8_t bytes[];
};

struct request_chunk {
    struct list chunks;
    uint64_t sequence;
    int64_t start_ms; /* log time of its first record */
    int64_t due_ms;   /* highest request time inside; start_ms for one behind its span */
    uint32_t count;
    uint32_t part_next; /* row of the next flush */
    struct request_record *first;
    struct request_record *last;
    struct request_record *unwritten; /* first not yet collected */
    struct request_slab *slabs;
};

/* The movements of one entry, and what became of holds in it, encoded as their rows. */
struct ledger_block {
    struct map_node node; /* hash_mix(index) */
    struct list blocks;
    uint64_t index;
    bool collected;
    struct buffer bytes; /* empty: nothing moved */
    struct buffer holds; /* empty: nothing became of any */
    uint64_t *terms;     /* for the index */
    size_t term_count;
    size_t term_capacity;
};

/* What the command being applied is, for movements and etags. */
struct apply_context {
    struct apply_position position;
    bool open;             /* between entry_begin and entry_end */
    uint32_t movement_sub; /* of the next movement */
    uint32_t etag_count;   /* etags minted in this entry */
    enum inventory_command_kind kind;
    struct hash128 request_id;
    const struct inventory_identity *identity; /* of the request; NULL: none */
    struct ledger_block *block;                /* NULL until there is something for it */
};

struct inventory {
    struct inventory_options options;
    struct table skus;
    struct sku_index *index;
    struct order_index order_index;
    struct table locations;
    struct table aliases;
    struct table products;
    struct map holds;
    struct map owners;
    struct table counts;
    struct heap due; /* HELD holds by expire_ms */
    struct due_bound due_bound;
    struct map parts;
    struct map part_requests;
    uint64_t parts_undecided; /* TENTATIVE */
    struct map prepared;      /* steps, as a participant */
    struct redemptions redemptions;
    struct refusals refusals;
    struct sales sales;
    struct deliveries deliveries;
    struct lots lots;
    struct list refills; /* level_orders; empty between commands */
    /* What to tell other shards; not of the state, and empty unless it leads. */
    struct heap outbox; /* homes by send_us */
    struct heap asks;   /* parts by ask_ms */
    struct heap steps;  /* as their coordinator, by send_us */
    struct list mail;
    uint32_t mail_count;
    bool leads;
    struct list ended;
    uint64_t ended_count; /* with retention.expired */
    struct retention retention;
    struct import_lanes lanes;
    struct source_lanes sources;
    struct heritage heritage;
    struct map requests;
    struct list chunks; /* oldest first */
    uint64_t chunk_next;
    uint64_t request_bytes;
    struct request_share shares[UINT8_MAX]; /* for admission; not of the state */
    uint8_t share_count;
    int64_t floor_ms;
    int64_t log_ms;
    uint64_t hold_sequence;
    uint64_t end_sequence;
    uint64_t indexed_from; /* the ledger's index covers entries from here; 0: none */
    struct ancestry ancestry;
    /* counters */
    uint64_t level_count;
    uint64_t holds_open;
    uint64_t holds_expired;
    uint64_t movement_count;
    uint64_t row_bytes;
    wide units_on_hand;
    /* flush */
    struct list dirty_skus;
    struct list dirty_levels;
    struct list deferred_levels; /* dirty, and too large to stage with every entry */
    struct list dirty_holds;
    struct list dirty_parts;
    struct list dirty_locations;
    struct list dirty_counts;
    struct list dirty_count_lines;
    struct list dirty_aliases;
    struct list dirty_products;
    struct store_batch
        staged; /* what the next batch begins with: flush_stage, deletions */
    struct flush_scratch {
        struct buffer key;
        struct buffer value;
    } scratch;
    uint64_t dirty_bytes; /* of all that is not staged, about */
    bool dirty_shard;
    bool dirty_heritage;
    struct list blocks; /* not yet known to be in the store */
    struct map block_map;
    struct apply_context apply;
};

/* Do the rules of feature level 2 hold? */
static inline bool state_level_2(const struct inventory *inventory)
{
    return inventory->apply.position.feature_level >= FEATURE_LEVEL_2;
}

static inline bool state_level_3(const struct inventory *inventory)
{
    return inventory->apply.position.feature_level >= FEATURE_LEVEL_3;
}

/* A dated decrease reports what has happened, so it is not refused for lack of units. */
static inline bool state_takes_as_fact(const struct inventory *inventory,
                                       int64_t occurred_ms)
{
    return occurred_ms > 0 && state_level_3(inventory);
}

static inline bool level_rules_3(const struct level_row *level)
{
    return state_level_3(level->location->inventory);
}

/* --- state.c ------------------------------------------------------------------------ */
uint64_t state_hash(const struct inventory *inventory, struct slice id);
bool state_owns(const struct inventory *inventory, uint64_t hash);
struct sku_row *state_sku_find(const struct inventory *inventory, struct slice sku_id);
struct location_row *state_location_find(const struct inventory *inventory,
                                         struct slice location_id);
struct level_row *state_level_find(const struct sku_row *sku, struct slice location_id);
/* All zero, in the SKU's array, not dirty. */
struct level_row *state_level_add(struct inventory *inventory, struct sku_row *sku,
                                  struct location_row *location);
struct sku_row *state_sku_add(struct inventory *inventory, uint64_t hash,
                              struct slice sku_id);
/* A row that only remembered holds still point at. */
struct sku_row *state_sku_ghost(struct slice sku_id);
void state_sku_free(struct inventory *inventory, struct sku_row *sku);
void state_sku_unref(struct inventory *inventory, struct sku_row *sku);
struct location_row *state_location_add(struct inventory *inventory,
                                        struct slice location_id);
void state_location_set(struct location_row *row, const struct inventory_location *value);
struct owner_row *state_owner_find(const struct inventory *inventory, struct slice id);
struct owner_row *state_owner_get(struct inventory *inventory, struct slice id);
/* Tells the sink, if there is one. */
void state_tell_put(const struct inventory *inventory, const struct sku_row *row,
                    const struct inventory_sku *sku);
void state_tell_remove(const struct inventory *inventory, const struct sku_row *row);
void state_dirty(struct inventory *inventory, struct list *list, struct list *node,
                 size_t bytes);
/* The same for a level, a hold or a part: its bytes count once it is staged. */
void state_changed(struct list *list, struct list *node);
/* A new etag: a hash of where the write stands in the log. */
uint64_t state_etag_mint(struct inventory *inventory);
/* The one that state_etag_mint would return now. */
uint64_t state_etag_next(const struct inventory *inventory);

/* --- level.c -------------------------------------------------------------------------- */
int64_t level_clip(wide value);

/* Where units come from if nobody says. Of the locations that have enough in stock: the first that is
 * preferred, else by priority, then the nearest or the one with most. Else of those that have enough
 * with backorders: by priority, then the one with most in stock; a preorder
 * takes the earliest promise before that. Else the one with most room. Ties go to
 * the first that is offered. */
struct level_source {
    struct geo_point near;  /* not known: where most is */
    struct slice preferred; /* as of inventory_hold_create */
    struct slice channel;
    int64_t preorder_ms; /* the present time; 0: no preorder */
    wide requested;
    struct level_row *level; /* NULL: nothing is anywhere */
    wide room;
    wide stock; /* the part of the room that needs no backorder */
};
void level_source_offer(struct level_source *source, struct level_row *level, wide room,
                        wide stock);
wide level_available(const int64_t buckets[STOCK_BUCKET_COUNT]);
/* Units on hand that are neither damaged nor being inspected. */
wide level_sound(const int64_t buckets[STOCK_BUCKET_COUNT]);
/* What a hold through the channel could take; below 0 if the level is oversold. */
wide level_supply(const struct level_row *level, struct slice channel,
                  bool allow_backorder);
/* The same with backorders, and with the deliveries that are not overdue at `now_ms`. */
wide level_preorder_supply(const struct level_row *level, struct slice channel,
                           int64_t now_ms);
/* Units that may still be granted through the channel (none: empty), claims of this command
 * taken off. */
wide level_room(const struct level_row *level, struct slice channel,
                bool allow_backorder);
struct level_change {
    enum stock_reason reason;
    struct slice reference;
    struct inventory_hold_id hold_id;
    struct slice channel;  /* of the hold */
    bool keeps_allotments; /* although it names a hold */
    bool always;           /* a movement is written even if no bucket changes */
    int64_t occurred_ms;   /* 0: undated */
    uint32_t values; /* buckets (1u << bucket) that level_history_value has recorded */
    struct inventory_trace trace;
    int64_t expire_ms; /* of the lot, if it is new */
    /* lots_included, at the level and at the destination of a move. */
    int64_t included[2];
    bool writes_off;           /* an adjustment that lowers on_hand, and is included */
    bool on_hand_stays;        /* as of inventory_order */
    bool transfer;             /* what leaves `incoming` has its lots already */
    struct slice transfer_lot; /* this one, if it is known */
};
/* Appends the movement to the ledger, as the SKU's next. */
void level_note(struct inventory *inventory, struct sku_row *sku,
                const struct inventory_movement *movement);
/* Sets the buckets, writes the movement, marks dirty; nothing if they are as before. They may be
 * below 0 where state_takes_as_fact. */
void level_write(struct inventory *inventory, struct level_row *level,
                 const int64_t buckets[STOCK_BUCKET_COUNT],
                 const struct level_change *change);
/* The same for two levels of one SKU in one movement. Both must change. */
struct level_target {
    struct level_row *level;
    int64_t buckets[STOCK_BUCKET_COUNT];
};
void level_write_pair(struct inventory *inventory, const struct level_target *from,
                      const struct level_target *to, const struct level_change *change);

/* --- level_dated.c -------------------------------------------------------------------- */
/* The bucket less its deficit. */
wide level_balance(const struct level_row *level, enum stock_bucket bucket);
/* Keeps what is below 0 as the deficit, and returns what the bucket is to show. */
int64_t level_settle(struct inventory *inventory, struct level_row *level,
                     enum stock_bucket bucket, wide balance);
/* Takes shipped units off on_hand, which stops at 0 unless state_takes_as_fact. */
void level_ship(const struct inventory *inventory, int64_t buckets[STOCK_BUCKET_COUNT],
                int64_t units, int64_t occurred_ms);
/* Records how `buckets` differ from the level's, and turns them into what the level is to show.
 * False: there was nothing to record. */
bool level_date_changes(struct inventory *inventory, struct level_row *level,
                        int64_t buckets[STOCK_BUCKET_COUNT],
                        const struct level_change *change);
/* The same for an absolute value. False: it is superseded. */
bool level_date_value(struct inventory *inventory, struct level_row *level,
                      enum stock_bucket bucket, int64_t occurred_ms, int64_t *value);

/* --- count.c -------------------------------------------------------------------------- */
struct count_row *count_find(const struct inventory *inventory, struct slice count_id);
struct count_row *count_add(struct inventory *inventory, struct slice count_id,
                            struct location_row *location);
struct count_line *count_line_add(struct inventory *inventory, struct count_row *count,
                                  struct slice sku_id);
void count_capture(struct inventory *inventory, const struct level_row *level);
/* Before on_hand changes by `delta`. True: that occurred before the baseline, which follows. */
bool count_correct(struct inventory *inventory, const struct level_row *level,
                   int64_t occurred_ms, wide delta);
/* After count_correct: on_hand gets a value that is newer than the count. */
void count_supersede(struct inventory *inventory, const struct level_row *level);
void count_free_all(struct inventory *inventory);
MUST_USE enum status count_read(const struct inventory *inventory,
                                const struct inventory_query *query, struct arena *arena,
                                struct inventory_answer *out);
void count_start(struct inventory *inventory, const struct inventory_count_start *command,
                 struct arena *arena, struct inventory_outcome *out);
void count_submit(struct inventory *inventory,
                  const struct inventory_count_submit *command, struct arena *arena,
                  struct inventory_outcome *out);
void count_close(struct inventory *inventory, const struct inventory_count_close *command,
                 struct arena *arena, struct inventory_outcome *out);

/* What this source told of last had happened then; 0: it never said. */
int64_t level_occurred_ms(const struct level_row *level, uint64_t source);
/* Remembers the later of both; the level is marked dirty by its own write. */
void level_occurred(struct inventory *inventory, struct level_row *level, uint64_t source,
                    int64_t occurred_ms);

/* --- ledger.c ------------------------------------------------------------------------- */
void ledger_append(struct inventory *inventory,
                   const struct inventory_movement *movement);
/* Of the entry being applied; made if it is the first to be told of. */
struct ledger_block *ledger_block_open(struct inventory *inventory);
void ledger_block_close(struct inventory *inventory);
void ledger_block_free(struct ledger_block *block);
struct ledger_reader {
    struct reader reader;
    uint64_t shard_id;
    uint64_t index;
    int64_t log_ms;
    uint32_t count;
    uint32_t next_sub;
};
MUST_USE enum status ledger_reader_init(struct ledger_reader *reader,
                                        const struct key_order *key, struct slice block);
/* NOT_FOUND behind the last; the movement borrows from the block. */
MUST_USE enum status ledger_reader_next(struct ledger_reader *reader,
                                        struct inventory_movement *out_movement);

/* The ledger is the ancestors' rows, oldest first, and then the shard's own. */
struct ledger_segment {
    uint64_t shard_id;
    uint64_t from; /* log indexes in [from, to) */
    uint64_t to;
};
/* Segment 0 to ancestry.count, cut to [from, to); empty if `from` is not below `to`. */
struct ledger_segment ledger_segment(const struct inventory *inventory, uint32_t number,
                                     uint64_t from, uint64_t to);
/* The shard under whose id the entry is stored. */
uint64_t ledger_shard_at(const struct inventory *inventory, uint64_t index);
/* An ancestor's rows also have the movements of the other half. */
bool ledger_owns(const struct inventory *inventory,
                 const struct inventory_movement *movement);

/* --- requests.c ----------------------------------------------------------------------- */
struct request_record *requests_find(const struct inventory *inventory,
                                     struct hash128 id);
/* The id under which the command's request is remembered, or will be. */
struct hash128 requests_key(const struct inventory *inventory,
                            const struct inventory_command *command);
/* Before a request is applied: notes, once, which requests predate key spaces. */
void requests_begin_scopes(struct inventory *inventory);
/* For request_record.share; 0 if there is no scope, or no place for one more. */
uint8_t requests_share(struct inventory *inventory, uint64_t scope);
/* Is its outcome remembered, and for good? Nothing is written when it is asked for again. */
bool requests_stands(const struct inventory *inventory, struct hash128 id);
/* Sets out->next_attempt for the outcome of this attempt. */
void requests_offer_retry(const struct inventory *inventory, uint32_t attempt,
                          struct inventory_outcome *out);
void requests_remember(struct inventory *inventory, const struct inventory_identity *id,
                       struct slice result);
/* Forgets every chunk that is older than the aim. */
void requests_advance(struct inventory *inventory);
/* Forgets chunks that are due at or below `floor_ms`, never too young ones. */
void requests_drop(struct inventory *inventory, int64_t floor_ms);
bool requests_droppable(const struct inventory *inventory, int64_t log_ms,
                        int64_t *out_floor_ms);
void requests_free(struct inventory *inventory);
/* A record in a row. */
struct stored_request {
    struct hash128 id;
    uint64_t anchor;
    uint64_t fingerprint;
    int64_t request_ms;
    uint32_t attempt;
    struct slice result; /* borrowed */
};
void requests_encode_stored(struct buffer *out, const struct stored_request *record);
MUST_USE enum status requests_decode(struct reader *reader, struct stored_request *out);
void requests_encode(struct buffer *out, const struct request_record *record);
MUST_USE enum status requests_part_load(struct inventory *inventory, uint64_t chunk,
                                        uint32_t part, struct slice value);
/* Encodes what a chunk has not yet written; false when there is nothing. */
bool requests_part_take(struct request_chunk *chunk, struct buffer *out);

/* --- result.c: the small remembered form of an outcome --------------------------------- */
/* Numbers of statuses in stored rows; one without a number is told as INTERNAL. */
uint8_t result_code(enum status status);
bool result_status(uint8_t code, enum status *out_status);
bool result_has_count(struct slice result);
void result_encode(struct buffer *out, const struct inventory_command *command,
                   const struct inventory_outcome *outcome);
MUST_USE enum status result_decode(const struct inventory *inventory, struct slice result,
                                   const struct inventory_command *command,
                                   struct arena *arena, struct inventory_outcome *out);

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

/* --- alias.c ---------------------------------------------------------------------------- */
struct alias_row *alias_find(const struct inventory *inventory, struct slice identifier);
struct alias_row *alias_add(struct inventory *inventory, struct slice identifier,
                            struct slice sku_id);
/* May the SKU list what the command names? Refuses what is another's. */
bool alias_claimable(const struct inventory *inventory,
                     const struct inventory_sku_upsert *command, struct arena *arena,
                     struct inventory_outcome *out);
/* After alias_claimable: all that lie in this range are its own for ever. */
void alias_claim(struct inventory *inventory, const struct inventory_sku_upsert *command,
                 struct arena *arena);
void alias_reserve(struct inventory *inventory,
                   const struct inventory_alias_reserve *command, struct arena *arena,
                   struct inventory_outcome *out);
void alias_settle(struct inventory *inventory,
                  const struct inventory_alias_settle *command,
                  struct inventory_outcome *out);

/* --- product.c -------------------------------------------------------------------------- */
struct product_row *product_find(const struct inventory *inventory,
                                 struct slice product_id);
/* The product that a PRODUCT_* command is about; empty for others. */
struct slice product_named(const struct inventory_command *command);
/* Makes the row, or replaces its document. */
struct product_row *product_store(struct inventory *inventory, struct slice product_id,
                                  struct slice document, uint64_t etag);
void product_free(struct inventory *inventory, struct product_row *row);
void product_upsert(struct inventory *inventory,
                    const struct inventory_product_upsert *command, struct arena *arena,
                    struct inventory_outcome *out);
void product_delete(struct inventory *inventory,
                    const struct inventory_product_delete *command,
                    struct inventory_outcome *out);
void product_generate(struct inventory *inventory,
                      const struct inventory_product_generate *command,
                      struct arena *arena, struct inventory_outcome *out);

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
void hold_event_copy(const struct inventory_hold_event *event, struct arena *arena,
                     struct inventory_hold_event *out);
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

/* --- read_check.c ---------------------------------------------------------------------------- */
enum status read_check(const struct inventory *inventory,
                       const struct inventory_query *query, struct arena *arena,
                       struct inventory_answer *out);

/* --- the commands --------------------------------------------------------------------------- */
void catalog_sku_upsert(struct inventory *inventory,
                        const struct inventory_sku_upsert *command, struct arena *arena,
                        struct inventory_outcome *out);
void catalog_sku_delete(struct inventory *inventory,
                        const struct inventory_sku_delete *command,
                        struct inventory_outcome *out);
/* A level that a command names; stock.c finds, writes and shows it. */
struct stock_target {
    struct sku_row *sku;
    struct location_row *location;
    struct level_row *level; /* NULL: never written, so all 0 */
};
/* False: refused. Expires what is due on the SKU. */
bool stock_find(struct inventory *inventory, struct slice sku_id,
                struct slice location_id, struct stock_target *target,
                struct inventory_outcome *out);
/* Makes the row if it was never written. */
void stock_level_make(struct inventory *inventory, struct stock_target *target);
void stock_view(const struct stock_target *target, struct arena *arena,
                struct inventory_level *out);
/* The level with its etag, as what the outcome shows. */
void stock_show(const struct stock_target *target, struct arena *arena,
                struct inventory_outcome *out);
bool stock_etag_matches(const struct stock_target *target, uint64_t etag);
/* May new holds through the channel take its units? `named`: the request names the location. */
bool location_sells(const struct location_row *location, struct slice channel,
                    bool named);
void location_upsert(struct inventory *inventory,
                     const struct inventory_location_upsert *command, struct arena *arena,
                     struct inventory_outcome *out);
void location_copy(struct inventory *inventory,
                   const struct inventory_location_upsert *command, struct arena *arena,
                   struct inventory_outcome *out);
void stock_adjust(struct inventory *inventory,
                  const struct inventory_stock_adjust *command, struct arena *arena,
                  struct inventory_outcome *out);
void stock_set(struct inventory *inventory, const struct inventory_stock_set *command,
               struct arena *arena, struct inventory_outcome *out);
void stock_move(struct inventory *inventory, const struct inventory_stock_move *command,
                struct arena *arena, struct inventory_outcome *out);
void stock_allot(struct inventory *inventory, const struct inventory_stock_allot *command,
                 struct arena *arena, struct inventory_outcome *out);
void source_open(struct inventory *inventory, const struct inventory_source_open *command,
                 struct inventory_outcome *out);
void source_update(struct inventory *inventory,
                   const struct inventory_source_update *command, struct arena *arena,
                   struct inventory_outcome *out);
void source_through(struct inventory *inventory,
                    const struct inventory_source_through *command,
                    struct inventory_outcome *out);
void source_delete(struct inventory *inventory,
                   const struct inventory_source_delete *command, struct arena *arena,
                   struct inventory_outcome *out);
void orphan_release(struct inventory *inventory,
                    const struct inventory_orphan_release *command, struct arena *arena,
                    struct inventory_outcome *out);
/* Refuses: status, field, line. */
static inline void outcome_refuse(struct inventory_outcome *out, enum status status,
                                  enum inventory_field field)
{
    out->status = status;
    out->field = field;
}

/* For commands whose first fault is found without state; the field's path is a literal. */
struct check_fault {
    uint32_t feature_level; /* whose rules apply */
    enum status status;
    enum inventory_field field;
    uint32_t line;
    const char *path;
    const char *message;
};
/* --- check.c ---------------------------------------------------------------------------------- */
bool check_command(const struct inventory_command *command, uint32_t feature_level,
                   struct check_fault *out_fault);
const char *check_field_path(enum inventory_field field);

#endif
