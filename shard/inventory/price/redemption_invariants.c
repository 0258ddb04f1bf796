/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The invariants of redemptions, and of the counts that promotion limits are compared with. A count may exceed its
 * limit: the limit can be lowered, and none refuses a recorded order.
 */
#include "shard/inventory/invariants.h"

static const char *redemption_violation(const struct redemption_row *row)
{
    const bool ended = row->view.state == HOLD_STATE_FULFILLED ||
                       row->view.state == HOLD_STATE_CANCELLED;
    struct redemption_claim claim;
    /* A redemption's prices name a promotion, because its limits and its code are read from there. */
    REQUIRE(redemption_claim_of(row->view.prices, &claim))
    /* A hold that was never sold frees its use when it ends, or abandoned carts would exhaust the promotion. */
    REQUIRE(hold_state_open(row->view.state) || ended || row->view.given_back)
    /* A use counts its discounted units until it is given back, so that unit limits are exact. */
    REQUIRE(row->units == (row->view.given_back ? 0 : claim.units))
    /* A single-use code is indexed, or a second order could redeem it. */
    REQUIRE((row->groups[REDEMPTIONS_OF_CODE] != NULL) == (claim.use.code_id != 0))
    /* Exactly the uses of ended orders wait to be archived, because those of open orders can still change. */
    REQUIRE((row->ended.place != 0) == ended)
    return NULL;
}

static const char *redemption_group_violation(const struct redemption_group *group,
                                              enum redemption_index index)
{
    uint64_t decided = group->archived, decided_units = group->archived_units;
    uint64_t tentative = 0, tentative_units = 0;
    for (const struct list *link = group->rows.next; link != &group->rows;
         link = link->next) {
        const struct redemption_row *row = redemption_of_link(link, index);
        const bool is_tentative = row->view.state == HOLD_STATE_TENTATIVE;
        *(is_tentative ? &tentative : &decided) += !row->view.given_back;
        *(is_tentative ? &tentative_units : &decided_units) += row->units;
    }
    /* Only tentative holds and prepared edits are undecided, or checkouts would be told to retry for ever. */
    REQUIRE(group->undecided == tentative + group->pins)
    REQUIRE(IMPLIES(group->pins == 0, group->undecided_units == tentative_units))
    /* Each use and unit counts once, in memory or in the archive, because limits are compared with these sums. */
    REQUIRE(group->used == decided + group->undecided)
    REQUIRE(group->units == decided_units + group->undecided_units)
    return NULL;
}

static const char *redemption_pins_violation(const struct inventory *inventory)
{
    const struct map *promotions =
        &inventory->redemptions.groups[REDEMPTIONS_OF_PROMOTION];
    uint64_t pins = 0, prepared_edits = 0;
    for (const struct map_node *node = NULL;
         (node = map_next(promotions, node)) != NULL;) {
        pins += CONTAINER_OF(node, const struct redemption_group, node)->pins;
    }
    for (const struct map_node *node = NULL;
         (node = map_next(&inventory->prepared, node)) != NULL;) {
        prepared_edits +=
            CONTAINER_OF(node, const struct order_step, node)->prices.size > 0;
    }
    /* Each pin belongs to a prepared edit, because only that edit's decision releases it. */
    REQUIRE(pins == prepared_edits)
    return NULL;
}

const char *redemptions_violation(const struct inventory *inventory)
{
    const struct redemptions *table = &inventory->redemptions;
    const char *broken = redemption_pins_violation(inventory);
    for (const struct map_node *node = NULL;
         broken == NULL && (node = map_next(&table->rows, node)) != NULL;) {
        broken =
            redemption_violation(CONTAINER_OF(node, const struct redemption_row, node));
    }
    for (enum redemption_index index = 0; index < REDEMPTION_INDEXES; index++) {
        for (const struct map_node *node = NULL;
             broken == NULL && (node = map_next(&table->groups[index], node)) != NULL;) {
            broken = redemption_group_violation(
                CONTAINER_OF(node, const struct redemption_group, node), index);
        }
    }
    return broken;
}
