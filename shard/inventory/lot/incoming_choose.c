/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the incoming units that a delivery gets, or that leave. */
#include <stdlib.h>

#include "shard/inventory/lot/incoming_private.h"
#include "shard/inventory/packing_list.h"

/* A search for units, and where they go. */
struct choice {
    struct incoming *incoming;
    struct incoming_share *to; /* NULL: they are taken */
    int64_t units;             /* still to find */
    bool named_first;          /* among spare units */
    /* Which units will do. */
    const struct slice *lot; /* NULL: of any */
    bool anonymous;          /* only those without a serial number */
};

static const struct slice UNNAMED = {0};

static bool choice_wants(const struct choice *choice, const struct lot *lot)
{
    return choice->units > 0 &&
           (choice->lot == NULL || slice_equal(lot->name, *choice->lot));
}

/* Of units that no claim has: one with a serial number, or up to so many without. */
static void choose(struct choice *choice, struct lot *lot, struct lot_serial *serial,
                   int64_t units)
{
    units = incoming_least(units, choice->units);
    if (units <= 0) {
        return;
    }
    choice->units -= units;
    incoming_claim(choice->incoming,
                   (struct incoming_claim){choice->to, lot, serial, units});
    if (choice->to == NULL) {
        packing_append(choice->incoming->taken,
                       &(struct packing_item){
                           lot->name, serial != NULL ? serial->node.id : UNNAMED, units});
    }
}

static int serial_order(const void *left, const void *right)
{
    return slice_compare((*(struct lot_serial *const *)left)->node.id,
                         (*(struct lot_serial *const *)right)->node.id);
}

/* Up to `most` of the lot's unclaimed serial numbers, after the `skip` lowest. */
static void choose_serials(struct choice *choice, struct lot *lot, int64_t skip,
                           int64_t most)
{
    if (lot->serials == NULL || most <= 0 || choice->units == 0) {
        return;
    }
    const struct heap *heap = &lot->serials[STOCK_BUCKET_INCOMING];
    struct lot_serial **serials =
        (struct lot_serial **)memory_alloc((heap->count + 1) * sizeof(void *));
    int64_t count = 0;
    for (size_t i = 0; i < heap->count; i++) {
        serials[count] = CONTAINER_OF(heap->nodes[i], struct lot_serial, in_lot);
        count += serials[count]->claim == 0;
    }
    qsort((void *)serials, (size_t)count, sizeof(void *), serial_order);
    for (int64_t i = skip; i < count && i - skip < most; i++) {
        choose(choice, lot, serials[i], 1);
    }
    free((void *)serials);
}

/* Spare units that have a lot or a serial number, or those that have neither. */
static void choose_spare_of(struct choice *choice, bool named)
{
    for (size_t i = 0; i < choice->incoming->lot_count; i++) {
        struct lot *lot = choice->incoming->lots[i];
        int64_t blanks = incoming_spare_blanks(lot);
        if (choice_wants(choice, lot) && named == (lot->name.size > 0)) {
            choose(choice, lot, NULL, blanks);
        }
        if (choice_wants(choice, lot) && named && !choice->anonymous) {
            choose_serials(choice, lot, blanks < 0 ? -blanks : 0, incoming_spare(lot));
        }
    }
}

static void choose_spare(struct choice *choice)
{
    choose_spare_of(choice, choice->named_first);
    choose_spare_of(choice, !choice->named_first);
}

static void choose_claimed(struct choice *choice, size_t index)
{
    struct incoming_claim *claim = &choice->incoming->claims[index];
    struct lot *lot = claim->lot;
    int64_t units = incoming_least(claim->units, choice->units);
    if (claim->serial != NULL) {
        if (!choice->anonymous) {
            incoming_release(claim, units);
            choose(choice, lot, claim->serial, units);
        }
        return;
    }
    /* The blanks that stand for serial numbers are those of transfers. */
    int64_t numbered = claim->share->transfer && incoming_spare_blanks(lot) < 0
                           ? incoming_least(claim->units, -incoming_spare_blanks(lot))
                           : 0;
    if (choice->anonymous) {
        units = incoming_least(units, claim->units - numbered);
        numbered = 0;
    }
    numbered = incoming_least(numbered, units);
    incoming_release(claim, units);
    choose_serials(choice, lot, 0, numbered);
    choose(choice, lot, NULL, units - numbered);
}

/* `share` may be NULL. */
static void choose_from(struct choice *choice, const struct incoming_share *share)
{
    for (size_t i = 0;
         share != NULL && choice->units > 0 && i < choice->incoming->claim_count; i++) {
        const struct incoming_claim *claim = &choice->incoming->claims[i];
        if (claim->share == share && choice_wants(choice, claim->lot)) {
            choose_claimed(choice, i);
        }
    }
}

static void choose_anywhere(struct choice *choice)
{
    choose_spare(choice);
    for (size_t i = 0; i < choice->incoming->share_count; i++) {
        choose_from(choice, &choice->incoming->shares[i]);
    }
}

/* --- Named units ----------------------------------------------------------------------------- */

/* For other SKUs, a lot or a serial number is only a note. */
static struct inventory_trace ask_trace(const struct incoming *incoming,
                                        const struct incoming_ask *ask)
{
    return (struct inventory_trace){incoming->plain == NULL ? ask->trace.lot : UNNAMED,
                                    incoming->book != NULL ? ask->trace.serials
                                                           : UNNAMED};
}

/* The blanks of a transfer, or of any if NULL, that may stand for a serial number of the lot. */
static struct incoming_claim *blanks_of(const struct incoming *incoming,
                                        const struct incoming_share *share,
                                        const struct lot *lot)
{
    for (size_t i = 0; incoming_spare_blanks(lot) < 0 && i < incoming->claim_count; i++) {
        struct incoming_claim *claim = &incoming->claims[i];
        if (claim->lot == lot && claim->serial == NULL && claim->units > 0 &&
            claim->share != NULL && claim->share->transfer &&
            (share == NULL || claim->share == share)) {
            return claim;
        }
    }
    return NULL;
}

/* The claim that has an incoming serial number, if in doubt one of `share`; NULL: it is spare. */
static struct incoming_claim *claim_of(const struct incoming *incoming,
                                       const struct incoming_share *share,
                                       const struct lot_serial *serial)
{
    if (serial->claim != 0) {
        return &incoming->claims[serial->claim - 1];
    }
    const struct lot *lot = serial->lot;
    struct incoming_claim *own = share != NULL ? blanks_of(incoming, share, lot) : NULL;
    int64_t blanks = incoming_spare_blanks(lot);
    bool spare = incoming_spare(lot) > (blanks > 0 ? blanks : 0);
    return own != NULL || spare ? own : blanks_of(incoming, NULL, lot);
}

/* Chooses the named serial numbers that are incoming, and leaves as many units to find as are new. Unless
 * `anywhere`, false if one is not in `from`, where NULL stands for the spare units. */
static bool choose_named_serials(struct choice *choice, const struct incoming_ask *ask,
                                 const struct incoming_share *from, bool anywhere)
{
    const struct incoming *incoming = choice->incoming;
    const struct inventory_trace trace = ask_trace(incoming, ask);
    for (struct slice names = trace.serials; names.size > 0 && choice->units > 0;) {
        struct lot_serial *serial = lot_serial_find(incoming->inventory, incoming->book,
                                                    inventory_serial_next(&names));
        bool here =
            incoming_has(incoming, serial) && (ask->labels || trace.lot.size == 0 ||
                                               slice_equal(serial->lot->name, trace.lot));
        struct incoming_claim *claim = here ? claim_of(incoming, from, serial) : NULL;
        if (here && (anywhere || (claim != NULL ? claim->share : NULL) == from)) {
            if (claim != NULL) {
                incoming_release(claim, 1);
            }
            choose(choice, serial->lot, serial, 1);
        } else if (!anywhere && (serial != NULL || !ask->labels)) {
            return false;
        }
    }
    choice->anonymous = trace.serials.size > 0;
    return true;
}

/* The share's units of the named lot, and then those that can get its name. */
static void choose_own(struct choice *choice, const struct incoming_ask *ask)
{
    const struct slice lot = ask_trace(choice->incoming, ask).lot;
    choice->lot = lot.size > 0 ? &lot : NULL;
    choose_from(choice, ask->share);
    if (ask->labels) {
        choice->lot = &UNNAMED;
        choose_from(choice, ask->share);
    }
    choice->lot = NULL;
}

bool incoming_give(struct incoming *incoming, const struct incoming_ask *ask,
                   bool named_first)
{
    const struct inventory_trace trace = ask_trace(incoming, ask);
    struct choice choice = {.incoming = incoming,
                            .to = ask->share,
                            .units = ask->units,
                            .named_first = named_first,
                            .lot = trace.lot.size > 0 ? &trace.lot : NULL};
    if (ask->units == 0 || !choose_named_serials(&choice, ask, NULL, false)) {
        return ask->units == 0;
    }
    choose_spare(&choice);
    return choice.units == 0 || !inventory_trace_given(&trace);
}

bool incoming_take_own(struct incoming *incoming, const struct incoming_ask *ask)
{
    struct choice choice = {.incoming = incoming, .units = ask->units};
    if (!choose_named_serials(&choice, ask, ask->share, false)) {
        return false;
    }
    /* A quantity that was put too high has added units without names. */
    if (!ask->labels && !inventory_trace_given(&ask->trace)) {
        choice.lot = &UNNAMED;
        choice.anonymous = true;
        choose_from(&choice, ask->share);
        choice.anonymous = false;
    }
    choose_own(&choice, ask);
    return choice.units == 0;
}

void incoming_take(struct incoming *incoming, const struct incoming_ask *ask,
                   bool named_first)
{
    const struct inventory_trace trace = ask_trace(incoming, ask);
    struct choice choice = {
        .incoming = incoming, .units = ask->units, .named_first = named_first};
    (void)choose_named_serials(&choice, ask, ask->share, true);
    choose_own(&choice, ask);
    if (trace.lot.size > 0) {
        choice.lot = &trace.lot;
        choose_anywhere(&choice);
    }
    if (inventory_trace_given(&trace)) {
        choice.lot = &UNNAMED;
        choose_anywhere(&choice);
    }
    choice.lot = NULL;
    if (choice.anonymous) {
        choose_anywhere(&choice);
    }
    /* What names nothing, or has happened although the named units are not there. */
    choice.anonymous = false;
    choose_from(&choice, ask->share);
    choose_anywhere(&choice);
}
