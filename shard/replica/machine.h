/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a replica asks of the state machine behind its log, whichever kind of shard it is:
 * machine_sku.c wraps shard/inventory, machine_customer.c wraps shard/customer, and both
 * feed shard/recommend with what their shard tells. Stays in this folder; owner: the
 * replica.
 */
#ifndef SOUK_SHARD_REPLICA_MACHINE_H
#define SOUK_SHARD_REPLICA_MACHINE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "shard/base/priority.h"
#include "shard/inventory/inventory.h"
#include "shard/recommend/degrees.h"
#include "shard/replica/command.h"
#include "shard/replica/document_row.h"
#include "shard/replica/entry.h"
#include "shard/replica/replica.h"

struct machine;

enum machine_due {
    MACHINE_DUE_NOTHING, /* answer at once */
    MACHINE_DUE_TICK,
    MACHINE_DUE_FULL, /* as TICK, but of a later one */
};

/* For commands that have no room among the request ids. */
struct machine_pace {
    uint64_t
        window_bytes; /* that they may add in ten minutes; 0: they are refused at once */
    uint64_t added_bytes; /* so far, by all commands that count against that */
};

/* What a leader makes of a command before it is in the log. */
struct machine_receipt {
    bool ends_wait; /* a query may have to wait no longer */
    bool can_wait;  /* it needs no entry of its own */
};

struct machine_ops {
    void (*free)(struct machine *machine);
    /* From the store, whose state is that of this log index. */
    enum status (*load)(struct machine *machine, uint64_t index);

    /* Apply: as of inventory_entry_begin, _apply, _entry_end. `decode` is reset by the
     * caller between commands, `answers` outlives the call. VERSION: the bytes cannot be
     * read here, and IO or CHECKSUM: a stored row cannot. The replica must then stop; every other refusal is an outcome. */
    void (*entry_begin)(struct machine *machine, const struct apply_position *position);
    enum status (*apply)(struct machine *machine, struct slice command,
                         struct arena *decode, struct arena *answers,
                         struct replica_outcome *out);
    /* What is about to be applied: so that what it reads is on its way from the memory.
     * Answers how many commands it has looked at. NULL where that gains nothing. */
    uint32_t (*expect)(const struct machine *machine, struct entry_reader commands);
    void (*entry_end)(struct machine *machine);

    /* Bytes of an entry, 0: log_entry_max_bytes. One command may have more. Nobody reads
     * between the commands of an entry, so where they cost much an entry has few. */
    size_t entry_bytes_max;

    /* Before append. OK, OVERLOADED, DISK_FULL, MEMORY_FULL, VERSION, or REQUEST_MEMORY_FULL for
     * a command that has to be paced. */
    enum status (*admit)(const struct machine *machine, const struct command_peek *peek,
                         bool disk_full);
    struct machine_pace (*pace)(const struct machine *machine, enum priority priority);
    /* The limits for `admit` and for its TICKs from now on; NULL where none apply. */
    void (*allow)(struct machine *machine, const struct shard_allowance *allowance);
    /* When something is due by itself (Unix ms), INT64_MAX if never. */
    int64_t (*next_due)(const struct machine *machine);
    bool (*tick_wanted)(const struct machine *machine, int64_t bounded_ms);
    /* Does the query have to wait for a TICK? With `names` it is also told what that TICK
     * has to expire: FULL when there is no room for it, which the first always finds. */
    enum machine_due (*query_due)(struct machine *machine,
                                  const struct replica_query *query, int64_t bounded_ms,
                                  bool names, struct arena *scratch);
    /* Encodes the TICK with the names so far, and forgets them. */
    enum status (*tick_make)(struct machine *machine, int64_t bounded_ms,
                             struct arena *scratch, struct slice *out_command);

    /* What the replica that leads tells other shards (inventory_take_parcel); NULL in
     * tables that tell nothing. */
    void (*set_leads)(struct machine *machine, bool leads);
    /* A new leader may send before it has applied an entry, and so before it knows the level. May be NULL. */
    void (*raise_level)(struct machine *machine, uint32_t feature_level);
    bool (*take_parcel)(struct machine *machine, struct moment now, int64_t bounded_ms,
                        struct arena *scratch, struct replica_parcel *out_parcel);
    uint64_t (*parcel_due_us)(const struct machine *machine, struct moment now,
                              int64_t bounded_ms);
    /* The leader has admitted this command. May be NULL. */
    struct machine_receipt (*receive)(struct machine *machine, struct slice command,
                                      struct arena *scratch);
    /* Does the query wait for what other shards decide, and is that not known yet? It began to wait
     * when `since_index` was applied. */
    bool (*query_waits)(const struct machine *machine, const struct replica_query *query,
                        uint64_t since_index);

    void (*read)(const struct machine *machine, struct replica_read *read,
                 int64_t bounded_ms);
    /* Customer shards; else NULL. Whose evidence, which buckets? */
    struct evidence *(*evidence)(const struct machine *machine, bool by_product,
                                 struct recommend_query *search);
    bool (*take_degrees)(struct machine *machine, enum recommend_degrees kind,
                         struct degree_delta *out_delta);
    /* SKU shards; else NULL. */
    struct product_records (*take_products)(struct machine *machine);
    /* Customer shards; else NULL. As replica_pool. */
    uint64_t (*pool)(struct machine *machine, uint64_t now_us, bool *out_worked);
    /* Customer shards; else NULL. */
    enum replica_erased (*take_erased)(struct machine *machine,
                                       struct hash128 *out_customer);

    void (*collect)(struct machine *machine, struct store_batch *batch);
    void (*flushed)(struct machine *machine, uint64_t index);
    uint64_t (*dirty_bytes)(const struct machine *machine);
    uint64_t (*digest)(const struct machine *machine, struct digest_part part);
    /* The counters of its kind, and of evidence. */
    void (*counters)(const struct machine *machine, struct replica_status *out_status);
};

struct machine {
    const struct machine_ops *ops;
    enum status
        failure; /* an entry was not applied whole, so the state is neither read nor stored */
    _Atomic(uint32_t) readers; /* searches and digests on other threads */
    uint32_t digests;          /* of those; meanwhile nothing is applied or flushed */
    bool sends_envelopes;      /* set before each take_parcel */
    bool applied_checkout;     /* until replica_take_checkout */
};

/* Serves a MESSAGE read from the state that the machine has put into the context. */
MUST_USE enum status machine_serve_query(struct query_context *context,
                                         struct replica_read *read, int64_t bounded_ms);

struct machine *machine_sku_new(const struct replica_options *options);
struct machine *machine_customer_new(const struct replica_options *options);
struct machine *machine_directory_new(const struct replica_options *options);
const struct directory *machine_directory_state(const struct machine *machine);
const struct document_row *machine_directory_document(const struct machine *machine,
                                                      enum document document);
const struct token_keys *machine_directory_token_keys(const struct machine *machine);

/* The steps of shard/inventory/split.h. A divided machine can only be freed. */
void machine_sku_copy_activity(struct machine *parent, struct store_batch *out_activity);
void machine_sku_divide(struct machine *machine, uint64_t cut,
                        struct machine *const halves[2]);
MUST_USE enum status machine_sku_load_half(struct machine *half, uint64_t index,
                                           const struct store_batch *activity);

#endif
