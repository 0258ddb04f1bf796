/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What can be asked of a SKU shard through its log: one struct per command, filled by the
 * service edge, carried by the replica's codec, decided by inventory_apply.
 *
 * A command is borrowed: its slices and arrays live until the call returns. Every limit
 * that decides something is in the command itself (never in a replica's settings), so all
 * replicas decide alike. Apply checks everything again that the edge has checked: an old
 * log may hold anything.
 */
#ifndef SOUK_SHARD_INVENTORY_COMMAND_H
#define SOUK_SHARD_INVENTORY_COMMAND_H

#include "shard/base/hash.h"
#include "shard/inventory/command_table.h"
#include "shard/inventory/geo.h"
#include "shard/inventory/imported_code.h"
#include "shard/inventory/types.h"
#include "shard/storage/key.h"

enum inventory_command_kind {
#define COMMAND_KIND(kind, number, ...) kind = (number),
    INVENTORY_COMMANDS(COMMAND_KIND)
#undef COMMAND_KIND
};

/* What makes a command exactly-once. */
enum inventory_identity_kind {
    INVENTORY_IDENTITY_NONE = 0, /* TICK, LOCATION_COPY and ALIAS_* only */
    INVENTORY_IDENTITY_REQUEST =
        1, /* a request id, remembered until the floor passes it */
    INVENTORY_IDENTITY_IMPORT = 2, /* a line of an import, remembered without expiry */
};

struct inventory_identity {
    enum inventory_identity_kind kind;
    /* REQUEST */
    uint64_t anchor; /* inventory_command_anchor; must lie in the shard's range */
    struct hash128 request_id; /* hash128(request id, 0) */
    uint64_t fingerprint;      /* inventory_command_fingerprint */
    int64_t request_ms;        /* from the UUIDv7, or request_time */
    uint32_t
        attempt; /* 0 first; a higher one replaces what inventory_outcome_again says */
    /* Level 3. The caller's own key space, if it has one (requests_key); else 0. */
    uint64_t scope;
    /* IMPORT: line > prev_line >= 0 are the place of this item, and of the import's item
     * before it that went to the same key range (0: none) */
    struct hash128 import_id;
    uint64_t line;
    uint64_t prev_line;
    /* Lanes of this shard, and refused lines in them, from the settings of these names;
     * see import_lane.h. */
    uint32_t imports_max;
    uint32_t imports_refused_max;
    /* Level 4, with IMPORT: the sender's id of a catalogue update, or 0. A batch of stock updates
     * has one of its items' ids here, so that it is admitted like a request. */
    uint64_t update_id;
};

struct inventory_sku_upsert {
    struct inventory_sku sku; /* its etag and times are ignored */
    uint32_t update_mask; /* SKU_FIELD_*, or SKU_FIELDS_NONE; 0: no mask, so all fields */
    uint64_t etag;        /* 0: unconditional; else the SKU must exist with this etag */
    uint32_t attributes_max;
    /* An alias or GTIN of it that is another SKU's, as its own shard said: refused with
     * ALREADY_EXISTS, so that this, too, is remembered. No part of what was asked. */
    struct slice taken;
    /* Binds its GTINs and aliases in the same step: those in this shard's range by itself,
     * those in `reserved` (canonical) were reserved at their own. One that is neither is of
     * a range that has moved: EPOCH_CHANGED. Logs from before it list them unbound. */
    bool claim;
    /* A SKU that is there already is left as it is: OK when it is this variant (its product
     * and options are these), else ALREADY_EXISTS. */
    bool if_absent;
    /* Refused with SKU_IN_USE: a DRAFT again of which units are held or committed. Logs from
     * before it took that. */
    bool keeps_promises;
    /* With `claim`: its own id, too, when that is a GTIN written short, so that no other SKU is
     * found under another form of it. Logs from before it left those open. */
    bool claims_id;
    /* Level 2. NOT_FOUND instead of creating the SKU. */
    bool must_exist;
    /* Level 2. With SKU_FIELD_ATTRIBUTES, only the attributes of these names are written, or
     * removed if `sku` lacks them. None: all are replaced. */
    const struct slice *merged_names;
    uint32_t merged_count;
    const struct slice *reserved;
    uint32_t reserved_count;
};

struct inventory_alias_reserve {
    struct slice identifier; /* canonical */
    struct slice sku_id;
    uint64_t by; /* see inventory_alias_by */
    /* The SKU's for ever, at once: a row of an import, which brings back what was so. Such a
     * one alone has an identity. */
    bool bound;
};

struct inventory_alias_settle {
    struct slice identifier;
    struct slice sku_id;
    uint64_t by;
    bool bound; /* the SKU was written with it; false: the request was refused, so what it
                   alone has reserved is free again */
};

struct inventory_sku_delete {
    struct slice sku_id;
    uint64_t etag;
};

struct inventory_product_upsert {
    struct inventory_product product; /* its etag and times are ignored */
    uint32_t update_mask;
    uint64_t etag;
};

struct inventory_product_delete {
    struct slice product_id;
    uint64_t etag;
};

struct inventory_product_generate {
    struct slice product_id;
    uint64_t payload; /* a hash of all else that was asked, for the fingerprint */
};

struct inventory_location_upsert {
    struct inventory_location
        location; /* LOCATION_COPY: its version, etag, times count */
    uint64_t etag;
    uint32_t update_mask; /* LOCATION_FIELD_*, or LOCATION_FIELDS_NONE; 0: all. A copy
                             is whole. */
};

struct inventory_stock_adjust {
    struct slice sku_id;
    struct slice location_id;
    enum stock_bucket bucket; /* all but HELD and COMMITTED */
    int64_t delta;            /* not 0 */
    enum stock_reason reason; /* below HOLD */
    struct slice reference;
    uint64_t etag;       /* of the level; 0: unconditional */
    int64_t occurred_ms; /* 0: undated (level_history.h) */
    struct inventory_trace trace;
    int64_t expire_ms; /* level 3; of the lot; 0: not said */
};

/* Absolute values of the buckets named in `mask` (1u << bucket). */
struct inventory_stock_set {
    struct slice sku_id;
    struct slice location_id;
    uint32_t mask;                       /* not 0; never HELD or COMMITTED */
    int64_t buckets[STOCK_BUCKET_COUNT]; /* >= 0 where masked */
    bool has_expected_on_hand;           /* an absent level has 0 */
    int64_t expected_on_hand;
    uint64_t etag;
    enum stock_reason reason;
    struct slice reference;
    int64_t occurred_ms;
    struct slice lots; /* level 4; lot_snapshot.h; with an undated on_hand */
};

/*
 * Units change their place, none is made or lost: on_hand + incoming, summed over the
 * SKU's locations, stays. What a bucket names here are the units in that condition:
 * ON_HAND the sound ones, DAMAGED and QUALITY_CONTROL those set apart of the units on hand
 * (so both buckets change when such units come or go), INCOMING those on their way.
 *
 * Sound units that are promised do not leave, except into DAMAGED and QUALITY_CONTROL of
 * their own level: things break whether or not they are promised.
 */
struct inventory_stock_move {
    struct slice sku_id;
    struct slice location_id;
    enum stock_bucket bucket; /* of the four above */
    struct slice to_location_id;
    enum stock_bucket to_bucket; /* another place than the source */
    int64_t quantity;            /* above 0 */
    enum stock_reason reason;    /* below HOLD; none is recorded as MOVE */
    struct slice reference;
    int64_t occurred_ms;
    struct inventory_trace trace; /* level 3, as is the next */
    int64_t expire_ms;            /* of a lot that incoming units get */
};

/* Channels that are not named keep what they have. */
struct inventory_stock_allot {
    struct slice sku_id;
    struct slice location_id;
    const struct inventory_allotment *allotments; /* neither units nor share: none more */
    uint32_t allotment_count;                     /* 1 to INVENTORY_ALLOTMENTS_MAX */
    uint64_t etag;                                /* of the level; 0: unconditional */
};

/* DELIVERY_*, level 3. For a whole reference there is no SKU, and the location is optional. */
struct inventory_delivery_change {
    struct slice sku_id;
    struct slice location_id;
    struct slice reference;
    int64_t quantity;             /* PUT: 0 keeps it; RECEIVE: 0 is all that is open */
    int64_t expected_ms;          /* PUT: 0 keeps it */
    int64_t received;             /* PUT of an import: 0 keeps it */
    bool already_incoming;        /* PUT */
    bool allow_excess;            /* RECEIVE, level 4 */
    bool imported;                /* PUT: it is a transfer only if the next says so */
    bool transfer;                /* PUT of an import; `trace.lot` is its packing list */
    int64_t occurred_ms;          /* receipts */
    struct inventory_trace trace; /* the units that are received, added or removed */
    int64_t expire_ms;            /* receipts */
};

/* Level 3. The SKU's present public offers and days of cover (price_book.h). Its etag stays. */
struct inventory_price_sample {
    struct slice sku_id;
    struct slice entries;
};

/* Level 4. A mistaken price that leaves the SKU's history. */
struct inventory_price_strike {
    struct slice sku_id;
    struct inventory_money price;
    int64_t at_ms; /* a time at which it applied; 0: any */
};

/* Level 3. How many of a level's units are in a lot, or which one has a serial number. */
struct inventory_lot_label {
    struct slice sku_id;
    struct slice location_id;
    struct inventory_trace trace; /* with at most one serial number */
    int64_t expire_ms;            /* 0: not said */
    int64_t on_hand;              /* includes the next two */
    int64_t damaged;
    int64_t quality_control;
    int64_t incoming;
};

/* Level 4. */
struct inventory_lot_block {
    struct slice sku_id;
    struct slice lot;
    struct slice reason; /* empty: the block is lifted */
    bool release;        /* then: the lot's units leave quality_control */
};

struct inventory_count_start {
    struct slice count_id;
    struct slice location_id;
    bool at_submit; /* freeze a level when it is counted, not when the count begins */
};

struct inventory_count_line {
    struct slice sku_id;
    int64_t counted;   /* >= 0 */
    struct slice lots; /* level 4; lot_snapshot.h */
};

/* All lines or none; what is submitted again replaces what was. */
struct inventory_count_submit {
    struct slice count_id;
    const struct inventory_count_line *lines; /* all of the shard's range */
    uint32_t line_count;                      /* 1 to INVENTORY_COUNT_SUBMIT_MAX */
    /* Level 3. If not empty, a count of another location is NOT_FOUND. No part of what was
     * asked. */
    struct slice location_id;
};

struct inventory_count_close {
    struct slice count_id;
    bool discard;             /* post nothing */
    struct slice location_id; /* as of a submission */
};

enum hold_ttl_kind {
    HOLD_TTL_DEFAULT = 0,  /* the caller named none: ttl_ms is the edge's default */
    HOLD_TTL_DURATION = 1, /* ttl_ms from the log time of apply */
    HOLD_TTL_TIME = 2,     /* expire_ms */
};

struct inventory_hold_create {
    const struct inventory_hold_line *lines;
    uint32_t line_count;
    enum hold_mode mode;
    struct slice owner;
    struct slice reference;
    struct slice channel;  /* that it sells through; empty: none */
    struct geo_point near; /* lines without a location come from nearby; not known: from
                            * where most is */
    bool allow_backorder;
    bool allow_split; /* a line without a location may become several, appended */
    enum hold_ttl_kind ttl_kind;
    int64_t ttl_ms;
    int64_t expire_ms;
    int64_t life_max_ms; /* setting hold_ttl_max_s */
    uint32_t owner_holds_max;
    uint32_t
        unowned_holds_max; /* of the empty owner; 0, as in logs from before it: any */
    uint32_t lines_max;
    uint64_t nonce; /* random, from the edge, so that hold ids cannot be guessed */
    /* How long lines of other shards may take to answer; 0: no line may lie on another
     * (commands of earlier releases). */
    int64_t prepare_ms;
    /* So may one that is BEST_EFFORT; logs from before it say false. */
    bool best_effort_spans;
    /* Units past what a bucket can count are short; logs from before it say false, and had them
     * contended, though no other hold's end would help. */
    bool uncountable_is_short;
    /* HELD ones of this owner and channel whose place it takes, in one decision. All have
     * one anchor, which is the new hold's, too. */
    const struct inventory_hold_id *replaces;
    uint32_t replace_count; /* to INVENTORY_REPLACES_MAX */
    /* Level 2. The quote to freeze (prices.h), verified by the handler; empty: none. */
    struct slice prices;
    int64_t quote_expire_ms; /* or INVENTORY_QUOTE_UNVERIFIED */
    struct slice buyer;      /* level 3; shard/base/sale.h; empty: none */
    bool fewest_parcels;     /* level 3 */
    bool parallel_commit;    /* level 3: it is staged if it can be (staging.h) */
    bool allow_preorder; /* level 3, with allow_backorder: deliveries add to the limit */
    /* The handler's plan for that, and no part of what was asked: ids of locations, each followed
     * by a NUL. A line without a location uses the first that has enough in stock. */
    struct slice preferred;
    /* Level 4, BEST_EFFORT: a byte for each line, which is 1 if its shard is down and is not to be asked. */
    struct slice unavailable;
    struct slice
        details; /* level 4: the lines' references and the quote's context (order_details.h) */
    /* Not in the log. */
    struct slice quote_accounts; /* for the handler to compare (quote_accounts.h) */
    int64_t expire_by_ms;        /* in place of `prices`, as in a PREPARE */
    struct slice expiries;       /* likewise */
};

enum {
    /* Level 3. The prices only identify a retry. A new request is BAD_TOKEN, and not remembered. */
    INVENTORY_QUOTE_UNVERIFIED = -1,
};

/* EXTEND, COMMIT, RELEASE, FULFIL, CANCEL. */
struct inventory_hold_change {
    struct inventory_hold_id hold_id;
    struct slice owner; /* when not empty: another owner's hold is NOT_FOUND */
    /* EXTEND only: never shortens, cut at create + life_max, QUANTITY_LIMIT once there */
    enum hold_ttl_kind ttl_kind;
    int64_t ttl_ms;
    int64_t expire_ms;
    int64_t life_max_ms;
    /* COMMIT only: what is sold, by SKU and, if named, location; the rest goes back. None:
     * all of it. */
    const struct inventory_hold_line *lines;
    uint32_t line_count;
    /* COMMIT of an EXPIRED hold: its units are taken again if they are there; else it is
     * refused as ever. */
    bool retake;
    int64_t prepare_ms; /* then: as of hold_create */
    /* COMMIT without lines: refused when a part of the hold alone was committed before. Logs
     * from before it took that for done. */
    bool whole;
    bool require_stock; /* COMMIT: refused if units have vanished */
    struct slice buyer; /* COMMIT: as of hold_create, and in place of that one */
    /* COMMIT, level 4: if the hold has a price that is limited per customer and was quoted under another id than the buyer's, it is
     * refused with STOCK_CONTENDED and INVENTORY_FIELD_BUYER. The handler tries again without this if they are one person. */
    bool compares_buyer;
};

enum order_action {
    ORDER_SHIP = 1,
    ORDER_CLOSE = 2, /* shipped, and deducted from on_hand by another system */
    ORDER_CANCEL = 3,
    ORDER_RETURN = 4,
    ORDER_RETURN_DAMAGED = 5,
    ORDER_ADD = 6,
    /* Between shards only. */
    ORDER_CONFIRM = 7, /* commit, if the units are there */
    ORDER_ADOPT = 8,   /* take the line over from the donor */
    /* Level 3. */
    ORDER_RETURN_INSPECTED = 9,
    ORDER_RETURN_LOST = 10, /* it counts as returned, and no stock comes back */
    /* These two take units off their line. In a step, another item puts them on a new one. */
    ORDER_MOVE = 11,   /* open units; with an ADD */
    ORDER_UNSHIP = 12, /* shipped units; with a RESTORE */
    ORDER_RESTORE =
        13, /* between shards only: the units are on hand and committed again */
    /* Level 4, only for facts. The first two give a line more open units, in stock or not. */
    ORDER_SELL = 14,
    ORDER_REOPEN = 15, /* they had not shipped after all */
    ORDER_UNRETURN = 16,
    ORDER_UNRETURN_DAMAGED = 17,
    ORDER_UNRETURN_INSPECTED = 18, /* level 5 */
    ORDER_ACTION_LAST = ORDER_UNRETURN_INSPECTED,
};

/* Something to do with units of an order. In a command it names a SKU and perhaps a location;
 * between shards it is about one line. */
struct inventory_order_item {
    enum order_action action;
    struct slice sku_id;
    struct slice location_id;
    struct slice to_location_id; /* returns and MOVE; may be empty */
    int64_t quantity;
    struct inventory_trace trace;
    /* Between shards only. */
    int64_t occurred_ms; /* the command's, as is the next */
    bool on_hand_stays;
    uint32_t line; /* of the hold */
    uint32_t
        origin; /* with the location, names the line at its shard; ADOPT: the donor's */
    uint32_t asked; /* the line that a refusal names */
    /* Level 3; of the new line. A part counts the lines of the command, or in a step of the hold. */
    uint16_t kit_role;
    /* Level 4. */
    uint32_t line_id;       /* in a command: only this line is meant; 0: any */
    struct slice reference; /* of the new line; at level 5 also the id of a fact */
    bool fact; /* between shards only: of a recorded order (order_statement.h) */
};

/* ORDER_CHANGE, ORDER_RECORD and HOLD_MERGE. */
struct inventory_order {
    struct inventory_hold_id hold_id;
    const struct inventory_order_item *items; /* all or none of them happen */
    uint32_t item_count;
    bool close_all; /* instead of items: CLOSE every open unit */
    /* Level 3, likewise: SHIP or UNSHIP all that can be, or MOVE the open units that are not at
     * `to_location_id`; without one, those that are backordered. 0: neither. */
    enum order_action all;
    struct slice to_location_id;
    int64_t occurred_ms; /* level 3; of shipments, returns and UNSHIP; 0: undated */
    bool on_hand_stays;  /* level 3; of UNSHIP */
    /* Level 3. The quote for the ADD items, as in inventory_hold_create; empty: none. */
    struct slice prices;
    int64_t quote_expire_ms;
    struct slice quote_accounts;
    struct inventory_hold_id donor; /* HOLD_MERGE */
    struct geo_point near;          /* for ADD without a location */
    uint32_t lines_max;
    int64_t prepare_ms;
    /* From INVENTORY_QUERY_ORDER: brings an ended order back into memory for a return. No part
     * of what was asked. */
    struct slice copy;
    /* Level 4. */
    bool
        even_exchange; /* the added units carry the value of the cancelled and returned ones */
    /* ORDER_RECORD; order_statement.h. It fails with ETAG_MISMATCH if the order must be read again. */
    struct slice statement;
    struct slice fact_id; /* level 5; of its shipment or return */
};

/* Level 4. ALREADY_EXISTS: the key has been bound to another hold since it was read. */
struct inventory_order_bind {
    struct inventory_hold_id key;
    struct inventory_hold_id hold_id;
    int64_t read_ms; /* a time before order_key_find found no binding */
};

/* Level 4. Movements and stream positions of a journal, all for the shard of `key`. */
struct inventory_stock_replay {
    uint64_t key;
    struct slice page; /* shard/base/journal_page.h */
    bool skips_failures;
};

enum order_phase {
    ORDER_PHASE_PREPARE = 1,
    ORDER_PHASE_APPLY = 2,
    ORDER_PHASE_ABORT = 3,
    ORDER_PHASE_RELEASE = 4, /* a merge: the donor's lines have all been adopted */
};

enum hold_report {
    HOLD_REPORT_NONE = 0,
    HOLD_REPORT_FULFILLED = 1,
    HOLD_REPORT_SHORT = 2,
    HOLD_REPORT_BYPASSED =
        3, /* level 4, never in a message: the shard was not asked, and has no part */
};

struct inventory_message_line {
    uint32_t place;           /* of the line in the request */
    struct slice location_id; /* empty in PREPARE: the shard picks; VOTE: where it is */
    int64_t quantity;
    int64_t backordered; /* with `reported` */
    int64_t missing;
};

/* Level 3. The steps that bring an archived redemption back (redemption.h). Do not renumber. */
enum recall_step {
    RECALL_NONE,
    RECALL_SEARCH, /* to a shard whose archive may have it */
    RECALL_FOUND,  /* to the redemption's key */
    RECALL_DROP,   /* to the shard that found it */
    RECALL_ABSENT, /* to the redemption's key: no archive has it, or none any more */
};

struct inventory_recall {
    enum recall_step step;
    uint64_t key;
    uint64_t archive;    /* the first hash of a shard. SEARCH: the lowest to look under */
    int64_t create_ms;   /* FOUND, DROP */
    struct slice prices; /* FOUND */
};

/* HOLD_PREPARE and so on: the home of a hold and one SKU of it on another shard. */
struct inventory_hold_message {
    struct inventory_hold_id hold_id;
    uint64_t sku_hash;
    uint64_t version;      /* PREPARE, STATE: the home's; ACK: the line's */
    enum hold_state state; /* STATE */
    int64_t expire_ms;     /* PREPARE, STATE */
    bool fulfil;           /* STATE: fulfil it and report */
    /* VOTE: 1 it is TENTATIVE; else as in a remembered outcome. ACK of a commit, level 3:
     * NOT_FOUND if lines of the hold may be lost here; `lines` has those that are not. */
    uint32_t code;
    uint32_t field;          /* VOTE: enum inventory_field of a refusal */
    uint32_t line;           /* VOTE: place of the line refused */
    enum hold_report report; /* ACK; VOTE: SHORT if only undecided units are there */
    const struct inventory_shortage *shortages; /* VOTE, ACK; lines are places */
    uint32_t shortage_count;
    /* PREPARE, VOTE; STATE: what a partial commit left of each line; none: all of it */
    const struct inventory_message_line *lines;
    uint32_t line_count;
    /* PREPARE */
    struct slice sku_id;
    struct slice reference;
    struct slice channel;
    struct geo_point near;
    bool allow_backorder;
    bool
        best_effort; /* what is there will do, and the lines of the VOTE say what it is */
    struct hash128 request_id;
    int64_t request_ms;
    uint32_t attempt;
    /* The holds whose place it takes, if any, by what their ids have beside the anchor. */
    const uint64_t *replaces;
    uint32_t replace_count;
    uint64_t sequence; /* among all holds of the home; with `replaces` */
    /* From feature level 2 on. */
    bool allow_split; /* PREPARE */
    bool untracked;   /* VOTE: all is granted, at no location */
    /* To the home: `lines` report backorders as of this movement of the SKU. STATE: the home has
     * that report. 0: neither. */
    uint64_t reported;
    /* ORDER_STEP, ORDER_REPLY; `sku_hash` is the participant's key. */
    uint64_t step;
    enum order_phase phase;
    struct inventory_hold_id donor;
    const struct inventory_order_item *items;
    uint32_t item_count;
    /* PREPARE, STATE and ORDER_STEP to the shard of a promotion (redemption.h): its discounted units. */
    struct slice prices;
    /* Level 3. ACK, ORDER_REPLY: of the SKU, for the purchase of a buyer. */
    struct inventory_money list_price;
    struct inventory_money cost; /* level 4; likewise */
    struct slice other_costs;    /* level 4; as in struct sku_prices */
    /* Level 3. ORDER_REPLY to the PREPARE of a merge: the donor's, as in struct sale_report. */
    struct slice buyer;
    int64_t named_ms;
    bool kit;               /* level 3; PREPARE: the hold has the parts of this SKU */
    struct slice preferred; /* level 3; PREPARE; as of inventory_hold_create */
    bool allow_preorder;    /* level 3; PREPARE, ORDER_STEP */
    bool striped;           /* level 3; VOTE of a promotion: its stripes may be used */
    bool fact;              /* level 4; step of a promotion: no limit refuses the use */
    bool staged;            /* level 3; PREPARE: a refusal is final (staging.h) */
    struct inventory_recall recall; /* level 3; STATE with `prices` */
    int64_t ready_ms, lapse_ms; /* level 3; VOTE of a preorder: its struct kit_window */
    int64_t
        expire_by_ms; /* level 3; PREPARE, ORDER_STEP: of the SKU's struct price_terms */
    struct slice expiries; /* level 4; likewise */
};

/* What waiting reads touch, and what the shard's memory needs. Due holds on the SKUs and
 * the due holds named are expired first, then at most 1,000 others. */
struct inventory_tick {
    const uint64_t *sku_hashes;
    uint32_t sku_count;
    const struct inventory_hold_id *holds;
    uint32_t hold_count;
    int64_t floor_ms; /* 0, or forget request ids up to here if the rules allow it */
    /* Level 2. So many of the oldest ended holds leave memory early, and the ledger below this
     * log index is deleted. */
    uint32_t forget_ended;
    uint32_t forget_expired;
    uint64_t ledger_floor;
};

/* A stream of a warehouse system, as all its commands name it. */
struct inventory_source {
    struct hash128 id; /* hash128(source_id, 0) */
    uint64_t epoch;    /* above 0; a higher one starts the sequences anew */
    uint64_t
        incarnation; /* counts the openings; 0 in OPEN: the home gives the next one */
};

struct inventory_source_open {
    struct inventory_source source;
    uint64_t home_hash; /* key_hash(source_id): whoever owns it is the home */
    uint32_t
        sources_max; /* lanes of one shard; from level 3 on, of one warehouse there */
    /* Level 3. */
    uint64_t acked;         /* the sender's acked_sequence */
    struct slice name;      /* source_id */
    struct slice warehouse; /* the bound warehouse that opens it; empty: another caller */
};

struct inventory_source_delete {
    struct hash128 id;
};

/* What becomes of an update whose SKU is not there. */
enum inventory_missing {
    INVENTORY_MISSING_REFUSE = 1,
    INVENTORY_MISSING_SKIP = 2,   /* taken and counted, nothing is done */
    INVENTORY_MISSING_CREATE = 3, /* the SKU is made, as a DRAFT */
};

struct inventory_source_item {
    uint64_t sequence; /* above 0, growing within the command */
    struct slice sku_id;
    struct slice location_id;
    bool absolute; /* `quantity` is the bucket's new value, else a difference */
    enum stock_bucket bucket;
    int64_t quantity;
    enum stock_reason reason;
    struct slice reference;
    int64_t occurred_ms; /* 0: not said */
    struct inventory_trace trace;
    int64_t expire_ms;  /* as of an adjustment */
    uint64_t update_id; /* level 4; 0: none */
    uint64_t group_id;  /* level 4, as is the next; update_id.h */
    uint32_t group_size;
};

/*
 * The items of a stream that lie in one key range, in order. `prev` is the item before the
 * first of them that the stream has cut for this range, 0 for none above what was through
 * as it opened. The shard takes them only behind that one.
 */
struct inventory_source_update {
    struct inventory_source source;
    struct key_range range; /* it was cut for; contains the shard's own */
    uint64_t prev;
    uint64_t through; /* what the home has logged: refusals up to here may be forgotten */
    enum inventory_missing on_missing;
    bool stop; /* at the first refusal, which is not settled: it may come again */
    /* Late is what is older than the newest of its own bucket; logs from before it compared
     * with the newest of the level. */
    bool by_bucket;
    /* No SKU is made whose id is a GTIN written short: whose that is, its own shard cannot
     * know. Logs from before it made them. */
    bool makes_no_gtin;
    uint32_t attributes_max; /* of a SKU made */
    uint64_t mark; /* the caller's, of all of the source up to the last item; 0: none */
    const struct inventory_source_item *items;
    uint32_t item_count;
};

struct inventory_source_through {
    struct inventory_source source;
    uint64_t home_hash;
    uint64_t through;
    uint64_t mark;      /* the caller's, of all up to `through`; 0: none */
    uint64_t confirmed; /* level 3: source_lane.h */
};

enum claim_kind {
    CLAIM_UNITS = 1,     /* a part: held, committed or backordered units of one SKU */
    CLAIM_STEP = 2,      /* a prepared step */
    CLAIM_PROMOTION = 3, /* a use of a promotion */
    CLAIM_LINES =
        4, /* the reverse: lines of a hold that another shard should reserve; no command */
    CLAIM_LAST = CLAIM_LINES,
};

struct inventory_claim_line {
    uint32_t place; /* with the location, names the line in its hold */
    struct slice location_id;
    int64_t quantity;
    int64_t shipped; /* of `quantity`, what the hold's shard knows to have shipped */
};

/* What a shard keeps for a hold that another shard coordinates (orphan.h). */
struct inventory_claim {
    enum claim_kind kind;
    struct inventory_hold_id hold_id;
    uint64_t key; /* the hash that it is stored under */
    uint64_t step;
    uint64_t fingerprint; /* changes whenever the claim does */
    enum hold_state state;
    enum hold_state hold_state; /* at the hold's shard; 0: it has no such hold */
    struct slice name;          /* of the SKU or the promotion */
    struct slice reference;
    const struct inventory_claim_line *lines;
    uint32_t line_count;
};

struct inventory_orphan_release {
    struct inventory_claim claim;
    bool shipped; /* all its units have left the shelf */
};

struct inventory_command {
    enum inventory_command_kind kind;
    struct inventory_identity identity;
    union {
        struct inventory_sku_upsert sku_upsert;
        struct inventory_sku_delete sku_delete;
        struct inventory_location_upsert location_upsert; /* and LOCATION_COPY */
        struct inventory_stock_adjust stock_adjust;
        struct inventory_stock_set stock_set;
        struct inventory_stock_move stock_move;
        struct inventory_stock_allot stock_allot;
        struct inventory_delivery_change delivery_change; /* all five */
        struct inventory_lot_label lot_label;
        struct inventory_lot_block lot_block;
        struct inventory_price_sample price_sample;
        struct inventory_price_strike price_strike;
        struct imported_code stored_code;
        struct inventory_count_start count_start;
        struct inventory_count_submit count_submit;
        struct inventory_count_close count_close;
        struct inventory_hold_create hold_create;
        struct inventory_hold_change hold_change; /* all five */
        struct inventory_order order;
        struct inventory_order_bind order_bind;
        struct inventory_stock_replay stock_replay;
        struct inventory_tick tick;
        uint8_t request_seal; /* unused: the identity is all that it has */
        struct inventory_source_open source_open;
        struct inventory_source_update source_update;
        struct inventory_source_through source_through;
        struct inventory_source_delete source_delete;
        struct inventory_orphan_release orphan_release;
        struct inventory_hold_message hold_message; /* all five */
        struct inventory_alias_reserve alias_reserve;
        struct inventory_alias_settle alias_settle;
        struct inventory_product_upsert product_upsert;
        struct inventory_product_delete product_delete;
        struct inventory_product_generate product_generate;
    };
};

/* Is this the number of a kind that apply decides? */
bool inventory_command_known(uint32_t kind);

/* SOURCE_OPEN, _UPDATE, _THROUGH. */
static inline bool inventory_command_of_source(enum inventory_command_kind kind)
{
    return kind >= INVENTORY_SOURCE_OPEN && kind <= INVENTORY_SOURCE_THROUGH;
}
enum {
    INVENTORY_CATALOG_SOURCE_SEED = 1, /* of the id of a catalogue source; stock: 0 */
    INVENTORY_WAREHOUSE_BYTES_MAX = 256,
};
/* The import whose lines are the updates of a catalogue source in one epoch. */
struct hash128 inventory_source_import(const struct inventory_source *source);
/* The id under which a request is remembered in a key space. */
struct hash128 inventory_request_scoped(struct hash128 request_id, uint64_t scope);
/* What the movements of an item carry in place of a request id. */
struct hash128 inventory_source_request(const struct inventory_source *source,
                                        uint64_t sequence);

/* The part of that check which concerns the lot and serial numbers of `units` units. */
MUST_USE enum status inventory_trace_check(const struct inventory_trace *trace,
                                           int64_t units, struct problem *problem);
/* Is it one of those that shards tell each other? */
static inline bool inventory_command_is_message(enum inventory_command_kind kind)
{
    return kind >= INVENTORY_HOLD_PREPARE && kind <= INVENTORY_ORDER_REPLY;
}

/* The hash that routes the command and under which its request id is remembered: of the
 * SKU, of the location, of the first line's SKU, or the hold's anchor. `seed` is the
 * cluster's hash seed. Not for TICK, REQUEST_SEAL,
 * COUNT_START and COUNT_CLOSE (identity.anchor is given). */
uint64_t inventory_command_anchor(const struct inventory_command *command, uint64_t seed);

/* 64 bits over what the caller asked for, in canonical form: kind and payload, but
 * neither limits, nor defaults filled in, nor the nonce, nor the identity. */
uint64_t inventory_command_fingerprint(const struct inventory_command *command);

/* What stands for a request among reservations: its id and its payload. Not 0. */
uint64_t inventory_alias_by(const struct inventory_command *upsert);

/* OK, or INVALID (QUANTITY_LIMIT for numbers above a setting) with field and message:
 * what apply refuses without looking at its state. For the edge, before append; apply
 * runs it again. `problem` may be NULL. */
MUST_USE enum status inventory_command_check(const struct inventory_command *command,
                                             struct problem *problem);
/* inventory_command_check under the rules of a given feature level. */
MUST_USE enum status inventory_command_check_at(const struct inventory_command *command,
                                                uint32_t feature_level,
                                                struct problem *problem);

#endif
