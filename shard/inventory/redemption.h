/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Promotion limits, as a part of the cross-shard hold protocol. Private to this directory.
 *
 * Each promotion in a hold's prices is one more share of the hold (hold_home.c), without lines.
 * The shard that owns the promotion's key votes on it and follows the hold's state, so that one
 * log counts all uses of a promotion, in total and per customer:
 *
 *     PREPARE -> TENTATIVE -> HELD -> COMMITTED -> FULFILLED | CANCELLED     kept for support
 *                    +----------+---------+--> gone, when no discounted unit is left
 *
 * The hold's shard resends its state until it is acknowledged, so a row never has to ask. An end
 * leaves a tombstone even where there was no row, which stops a PREPARE that arrives late.
 *
 * From feature level 3 on, a use without limits goes to a stripe near the hold (promotion_stripe), but
 * only once the promotion's shard has recorded that there are stripes, and has said so in a vote. If
 * the promotion gets a limit later, quotes therefore know to add up the stripes, and they sign what
 * is left of the limit. An edit that adds units under such a limit moves the order's use to the
 * promotion's own key. The stripe lets go of it only afterwards, so that no quote misses it.
 *
 * From feature level 3 on, a promotion may also limit units, and a single-use code is counted like a
 * buyer. An edit that needs either pins them in a prepared step (order.h) until it is decided.
 * A recorded order whose uses are not counted takes them in the same way, but no limit refuses it.
 *
 * An order may be reopened after its use has been archived. The archive is on disk, and after a split
 * it may be another shard's, so the state is not acknowledged until the row is back (redemption_recall.c):
 *
 *     STATE -> SEARCH, shard by shard --> FOUND -> DROP -> ABSENT -> ACK
 *                 +-----------------------------------------^
 */
#ifndef SOUK_SHARD_INVENTORY_REDEMPTION_H
#define SOUK_SHARD_INVENTORY_REDEMPTION_H

#include "shard/base/digest_part.h"
#include "shard/inventory/hold.h"
#include "shard/inventory/prices.h"

/* Stored: do not renumber. */
enum redemption_index {
    REDEMPTIONS_OF_PROMOTION,
    REDEMPTIONS_OF_BUYER,
    REDEMPTIONS_OF_REFERENCE,
    REDEMPTIONS_OF_CODE, /* level 3; only rows with a single-use code are in it */
    REDEMPTION_INDEXES,
};

/* The redemptions under one key that have one value in an index. */
struct redemption_group {
    struct map_node node;
    uint64_t key;
    struct hash128 value;
    struct list rows; /* newest first */
    uint64_t used;
    uint64_t undecided; /* of `used`, TENTATIVE ones */
    uint64_t units;     /* likewise, of the discounted units */
    uint64_t undecided_units;
    uint32_t pins; /* prepared edits; what they would add is undecided */
    /* Stored, in ROW_REDEMPTION_COUNT. */
    uint64_t archived; /* of `used`; by buyer only under the promotion's own key */
    uint64_t archived_units;
    bool striped;
    uint64_t
        archive; /* none of those is archived under a lower hash; by promotion only */
};

struct redemption_row {
    struct map_node node;
    struct heap_node aging;
    struct heap_node ended;
    struct list links[REDEMPTION_INDEXES];
    struct redemption_group *groups[REDEMPTION_INDEXES];
    uint64_t version; /* of the hold; 0: recalled. While archiving, the entry's index */
    int64_t end_ms;   /* of its order; 0: open, or it ended before level 3 */
    uint64_t units;   /* that count against limits; 0 once it is given back */
    struct redemption view; /* its slices follow the struct */
};

struct redemptions {
    struct map rows;
    struct map groups[REDEMPTION_INDEXES];
    struct heap aging;     /* those that level 2 deletes, by creation */
    struct heap ended;     /* those that level 3 archives, by their end */
    struct list archiving; /* not of the state */
    struct map codes;      /* imported ones */
};

/* --- redemption_table.c: rows in memory and in the store --------------------------------- */
void redemptions_init(struct redemptions *table);
void redemptions_close(struct inventory *inventory);
struct redemption_row *redemption_find(const struct inventory *inventory, uint64_t key,
                                       struct inventory_hold_id hold_id);
/* `value` is 0, the buyer, the hash of the reference or the code's id. NULL: it has no rows. */
struct redemption_group *redemption_group_find(const struct inventory *inventory,
                                               enum redemption_index index, uint64_t key,
                                               struct hash128 value);
struct redemption_row *redemption_of_link(const struct list *link,
                                          enum redemption_index index);
/* Copies the view, which may borrow from the row that it replaces. */
void redemption_put(struct inventory *inventory, const struct redemption *view,
                    uint64_t version);
void redemption_delete(struct inventory *inventory, struct redemption_row *row);
/* Puts an archived use back. It then counts as a row, and no longer as archived. */
void redemption_unarchive(struct inventory *inventory, const struct redemption *view);
/* A row that is in no table. */
struct redemption_row *redemption_new(struct inventory *inventory,
                                      const struct redemption *view);
void redemption_free(struct inventory *inventory, struct redemption_row *row);
struct hash128 redemption_buyer(const struct redemption *view);
/* What the prices of a message or a row ask of their promotion. */
struct redemption_claim {
    struct hash128 buyer;
    struct price_item use; /* the first */
    uint64_t units;
};
/* False: they have no use. */
bool redemption_claim_of(struct slice prices, struct redemption_claim *out);
/* Counts a prepared edit's claim as undecided (sign 1), or ends that (-1). */
void redemption_pin(struct inventory *inventory, uint64_t key, struct slice prices,
                    int sign);
/* Records that the promotion, which has a row, may have uses in its stripes. */
void redemption_mark_striped(struct inventory *inventory, uint64_t key);
void redemptions_forget_old(struct inventory *inventory);
/* A ROW_REDEMPTION or a ROW_REDEMPTION_COUNT. */
MUST_USE enum status redemption_load(struct inventory *inventory,
                                     const struct key_state *key, struct slice value);
uint64_t redemptions_digest(const struct inventory *inventory, struct digest_part part);

/* --- imported_code.c ----------------------------------------------------------------------- */
/* `out->created`: it has changed something. */
void imported_code_apply(struct inventory *inventory, const struct imported_code *command,
                         struct arena *arena, struct inventory_outcome *out);
MUST_USE enum status imported_code_load(struct inventory *inventory,
                                        const struct key_state *key, struct slice value);
uint64_t imported_codes_digest(const struct inventory *inventory,
                               struct digest_part part);
void imported_codes_close(struct inventory *inventory);

/* --- redemption_archive.c: rows that are only in the store --------------------------------- */
/* Takes a row that is in no table. */
void redemption_archive(struct inventory *inventory, struct redemption_row *row);
void redemption_archive_drop(struct inventory *inventory, const struct redemption *view);
void redemption_archive_flushed(struct inventory *inventory, uint64_t index);
/* The redemption is borrowed. Returning false ends the walk. */
typedef bool redemption_visitor(void *context, const struct redemption *found);
/* Visits stored rows that may match, in the order of lists, from `query->after` on. */
MUST_USE enum status redemption_archive_list(const struct inventory *inventory,
                                             const struct redemption_query *query,
                                             redemption_visitor *visit, void *context);
/* Adds the buyer's archived uses and units in the other stripes of a promotion. */
MUST_USE enum status redemption_archive_count(const struct inventory *inventory,
                                              uint64_t key, struct hash128 buyer,
                                              struct promotion_uses *uses);

/* --- redemption_recall.c ------------------------------------------------------------------- */
/* `row` is the hold's, or NULL. True: the message has to wait for a search, which has begun. */
bool redemption_recall_begin(struct inventory *inventory,
                             const struct redemption_row *row,
                             const struct inventory_hold_message *message);
/* Applies any step but RECALL_ABSENT. */
void redemption_recall_take(struct inventory *inventory,
                            const struct inventory_hold_message *message);
/* Not in apply. Searches this shard's archive, and turns the parcel into the next step. */
MUST_USE enum status redemption_recall_search(const struct inventory *inventory,
                                              struct arena *arena,
                                              struct inventory_command *parcel);

/* --- redemption.c: the promotion's shard --------------------------------------------------- */
/* The hold's version up to which the use is over; 0 if it never ended. */
uint64_t redemption_buried(const struct inventory *inventory,
                           struct inventory_hold_id hold_id, uint64_t key);
/* A PREPARE or STATE message that has prices. */
void redemption_take(struct inventory *inventory, enum inventory_command_kind kind,
                     const struct inventory_hold_message *message);
/* The vote on the PREPARE of an edit, which has the added uses. */
MUST_USE enum status
redemption_edit_verdict(const struct inventory *inventory,
                        const struct inventory_hold_message *message);
/* Its APPLY, which has all uses of the order. */
void redemption_edit_apply(struct inventory *inventory,
                           const struct inventory_hold_message *message);

/* --- hold_price.c: the hold's shard --------------------------------------------------------- */
/* Appends a share for each promotion; the arrays have room for prices_count of them. */
uint32_t hold_price_shares(const struct inventory *inventory, const struct hold_row *hold,
                           uint64_t *hashes, uint32_t *first_lines);
/* Level 3. The shard of a promotion has voted, and knows of its stripes. */
void hold_price_allow_stripes(struct inventory *inventory, const struct hold_row *hold,
                              uint64_t key);
/* Level 3. An order that is back from the ledger gets those shares again. */
void hold_price_revive(struct inventory *inventory, struct hold_row *hold);
/* Tells the promotions of an order that is COMMITTED again, or whose discounted units have changed. */
void hold_price_changed(struct inventory *inventory, struct hold_row *hold);
/* Whether the use is recorded under this key. */
bool hold_price_belongs(const struct inventory *inventory, const struct price_item *use,
                        uint64_t key);
/* Whether the hold has a use of the promotion with a limit, so that its own key has all the hold's uses. */
bool hold_price_limited(const struct hold_row *hold, struct slice promotion);
/* The units of the use that the hold has, or has shipped. */
int64_t hold_price_units(const struct inventory *inventory, const struct hold_row *hold,
                         const struct price_item *item);
/* The uses under a key, for the units that the hold has or, without one, for all. Empty: the key is no
 * promotion's. */
struct slice hold_price_uses_of(const struct inventory *inventory, struct slice prices,
                                const struct hold_row *hold, uint64_t key,
                                struct arena *arena);
bool hold_price_promoted(const struct hold_row *hold);
/* Whether the share is a promotion's, and the hold has units that it discounts. */
bool hold_price_uses(const struct inventory *inventory, const struct hold_row *hold,
                     const struct hold_share *share);
/* Completes a PREPARE or STATE message. False: the share is not a promotion's. */
bool hold_price_message(const struct inventory *inventory, const struct hold_row *hold,
                        const struct hold_share *share, struct arena *arena,
                        struct inventory_hold_message *message);

/* --- price_terms.c: whether units earn their quoted price, level 3 -------------------------- */
/* Adds by when the units of the SKU's line must expire, if they must. `prices` may be empty. */
void price_terms_tell_expiry(struct slice prices, struct slice sku_id,
                             struct inventory_hold_message *message);
/* Before the placed units are taken. False: refused in `out`, as is the next. */
bool price_terms_check_lots(const struct inventory_hold_create *command,
                            const struct hold_placed *placed,
                            struct inventory_outcome *out);
/* Of a commit, once each line has its `back`. */
bool price_terms_check_sold(const struct hold_row *hold, struct inventory_outcome *out);

/* --- edit_price.c: steps of a hold, level 3 ------------------------------------------------- */
/* The quote as a step of this hold takes it. */
struct slice edit_price_adopt(const struct inventory *inventory,
                              const struct hold_row *hold, struct slice prices,
                              struct arena *arena);
/* A statement is decided: the prices of its step become the hold's, with a share for each promotion. */
void edit_price_restate(struct inventory *inventory, const struct order_step *step);
/* Once every participant has the decision, and before the step is freed. */
void edit_price_finish(struct inventory *inventory, const struct order_step *step);
/* False: refused in `out`. */
bool edit_price_check(const struct inventory *inventory, const struct order_step *step,
                      int64_t quote_expire_ms, struct inventory_outcome *out);
/* `peers` has room for prices_count more. */
void edit_price_add_peers(const struct inventory *inventory, struct order_step *step);
/* Completes the message of a step, if it is for a promotion. */
void edit_price_message(const struct inventory *inventory, const struct order_step *step,
                        struct arena *arena, struct inventory_hold_message *message);
/* Before a return is applied: what the order's units cost. No currency for other steps, or if a
 * returned unit has no price. */
struct inventory_money edit_price_value(const struct order_step *step);
/* After the lines have changed, with their number and that value from before. Sets the refund. */
void edit_price_apply(struct inventory *inventory, const struct order_step *step,
                      uint32_t line_count, const struct inventory_money *value,
                      struct inventory_outcome *out);

/* Stages every row again, for inventory_copy_activity. */
void imported_codes_stage_all(struct inventory *inventory);

/* Stages every row again, for inventory_copy_activity. */
void redemptions_stage_all(struct inventory *inventory);

#endif
