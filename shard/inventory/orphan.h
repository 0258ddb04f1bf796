/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim is what a shard keeps for a hold that another shard coordinates: units, a prepared
 * step or a use of a promotion. An orphan is a claim that its hold does not account for, because
 * a recovery lost writes of one of the two shards. Nothing in the protocol would ever end it.
 *
 * Orphans are found under live traffic by three reads, in this order:
 *
 *     scan     the claim's shard lists its claims
 *     judge    the hold's shard keeps those that it does not account for, and skips holds with
 *              anything still to tell
 *     stands   the claim's shard keeps those that have not changed since the scan
 *
 * So the claim was as scanned while its hold was as judged. INVENTORY_ORPHAN_RELEASE repeats
 * the last test, which also makes it idempotent. The reads work at every feature level.
 *
 * The same reads find the reverse, CLAIM_LINES: units of an open hold that the shard of their SKU
 * no longer reserves. There the two shards swap roles, and nothing is released.
 */
#ifndef SOUK_SHARD_INVENTORY_ORPHAN_H
#define SOUK_SHARD_INVENTORY_ORPHAN_H

#include "shard/inventory/inventory.h"

enum {
    CLAIMS_PAGE = 256,       /* a page ends with the chain that reaches so many claims */
    CLAIMS_LOOK_MAX = 16384, /* or with so many chains */
};

struct claim_cursor {
    enum claim_kind kind; /* above CLAIM_LAST: the end */
    uint64_t rank;        /* map.h */
};

/* A hash of the shard that scans a claim and says whether it stands, and of the one that judges. */
static inline uint64_t claim_scan_hash(const struct inventory_claim *claim)
{
    return claim->kind == CLAIM_LINES ? claim->hold_id.anchor : claim->key;
}

static inline uint64_t claim_judge_hash(const struct inventory_claim *claim)
{
    return claim->kind == CLAIM_LINES ? claim->key : claim->hold_id.anchor;
}

/* The claim borrows until the call returns. */
typedef void claim_visit(void *context, const struct inventory_claim *claim);

/* Visits one page of claims, and advances the cursor. */
void claims_scan(const struct inventory *inventory, struct claim_cursor *cursor,
                 claim_visit *visit, void *context);
/* Visits the claim if it is an orphan, with hold_state set and its lines cut to the units that
 * the hold does not account for. May read the store. */
MUST_USE enum status claim_judge(const struct inventory *inventory,
                                 const struct inventory_claim *claim, claim_visit *visit,
                                 void *context);
bool claim_stands(const struct inventory *inventory, const struct inventory_claim *claim);

#endif
