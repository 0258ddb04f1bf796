/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A page of the journal between backups (feature level 4): consecutive changes of one feed of one shard.
 * Pages are stored beside the backups, so later releases must read this form.
 */
#ifndef SOUK_SHARD_BASE_JOURNAL_PAGE_H
#define SOUK_SHARD_BASE_JOURNAL_PAGE_H

#include "shard/base/arena.h"
#include "shard/base/hash.h"
#include "shard/base/status.h"

/* Numbered as souk.v1.JournalFeed. */
enum journal_feed {
    JOURNAL_PRIVACY = 1,
    JOURNAL_ORDERS = 2,
    JOURNAL_STOCK = 3,
};

enum journal_kind {
    /* The body is a statement (shard/inventory/order_statement.h). `number` ranks it if it has backorders. */
    JOURNAL_ORDER = 1,
    JOURNAL_RELEASE = 2, /* of a cart that was created at `number` */
    JOURNAL_MOVEMENT =
        3, /* this body and the next are those of shard/inventory/stock/stock_journal.c */
    JOURNAL_SOURCE = 4,
    JOURNAL_ERASURE = 5, /* at the time `number` */
    /* `number` has the purposes, and the body is the actor's id, which the RPC handler encrypts. */
    JOURNAL_WITHDRAWAL = 6,
    JOURNAL_VISITOR_WITHDRAWAL = 7,
    JOURNAL_PROFILE_DELETION = 8, /* of the sub-profile `other`, at `number` */
    JOURNAL_UNLINK = 9,           /* of the visitor `other` */
    JOURNAL_REVERSAL = 10, /* of a movement, whose body it has; only a replay makes one */
};

/* The units of a SKU that an order has shipped and got back, or what a movement adds to those. */
struct journal_tally {
    uint64_t sku_hash;
    int64_t shipped;
    int64_t returned;
};

struct journal_change {
    enum journal_kind kind;
    uint64_t index; /* of its log entry */
    uint32_t sub;
    struct hash128 id; /* of the hold or actor, or the SKU's hash; the high half routes */
    struct hash128 other;
    uint64_t number;
    struct slice body;
    /* If a movement has one, `other` is its hold and `number` its log time. */
    struct journal_tally *tallies;
    uint32_t tally_count;
};

/* A request for a page has only the feed and the position. */
struct journal_page {
    enum journal_feed feed;
    uint64_t next_index; /* 0: the end of the feed */
    uint32_t next_sub;
    uint64_t last_hash; /* of the shard */
    int64_t waiting_ms; /* the time of the next change, if that cannot be read yet */
    bool needs_renewal; /* shard/customer/privacy_feed.h */
    struct journal_change *changes;
    uint32_t change_count;
    struct slice *sku_ids; /* that the changes name; not in a stored page */
    uint32_t sku_count;
};

/* The arenas must have no limit. A decoded page borrows from the bytes. */
struct slice journal_page_pack(const struct journal_page *page, struct arena *arena);
/* CHECKSUM, VERSION. */
MUST_USE enum status journal_page_decode(struct slice bytes, struct arena *arena,
                                         struct journal_page *out);

#endif
