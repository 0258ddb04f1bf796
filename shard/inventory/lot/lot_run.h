/* SPDX-License-Identifier: Apache-2.0 */
/* One write of a level, while the lots follow it (lot_follow.c). */
#ifndef SOUK_SHARD_INVENTORY_LOT_LOT_RUN_H
#define SOUK_SHARD_INVENTORY_LOT_LOT_RUN_H

#include "shard/inventory/lot/lot_private.h"
#include "shard/inventory/packing_list.h"

/* Without a place, units come from outside or vanish. */
struct lot_end {
    struct lot_place *place;
    enum stock_bucket condition;
    int64_t units; /* that it has still to give or take */
};

struct lot_flow {
    struct lot_end from, to;
    int64_t units; /* still to move */
};

struct lot_run {
    struct inventory *inventory;
    struct lot_book *book;
    const struct level_change *change;
    struct inventory_movement whole;
    struct lot_place *guessed;     /* if it gets units */
    struct lot_place *written_off; /* likewise */
    struct lot_place *places[2];   /* of the movement's levels; the second may be NULL */
    /* Which of the change's serial numbers are in a piece. */
    bool told[INVENTORY_SERIALS_MAX];
    /* The next movement. Its `after` is where the pieces so far have led. */
    struct inventory_movement piece;
    int64_t piece_units;
    struct slice piece_lot; /* of a lot that stays until the run ends */
    struct buffer piece_serials;
    struct packing_reader list; /* the change's */
    struct packing_item listed; /* what is left of its present item */
    bool correcting; /* the pieces make or undo a guess, and are no part of the change */
};

static inline bool run_has_serials(const struct lot_run *run)
{
    return run->book->sku->lots == SKU_LOTS_SERIALS;
}

/* Level 5. A reported fact is not checked against the lots first, so it may name what Souk does not expect. */
static inline bool lots_follow_report(const struct inventory *inventory)
{
    return inventory->apply.cover != COVER_DATED &&
           rule_applies(inventory, RULE_ORDER_REPORTS);
}

/* --- lot_piece.c ------------------------------------------------------------------------------ */
/* Adds up to `count` of the change's serial numbers that no piece has. */
void lot_piece_add_untold(struct lot_run *run, int64_t count);
void lot_piece_write(struct lot_run *run);
void lot_piece_add(struct lot_run *run, const struct lot_flow *flow, struct slice lot,
                   int64_t units, struct slice serial);

/* --- lot_flow.c ------------------------------------------------------------------------------- */
/* Moves units that are all anonymous, or one with `serial`. Without `from` they come from outside. Those
 * that were in no named lot join the change's if `label`. */
void lot_flow_move(struct lot_run *run, struct lot_flow *flow, struct lot *from,
                   int64_t units, struct slice serial, bool label);
/* Takes up to `most` units of one lot: anonymous ones, then by serial number. */
void lot_flow_take_lot(struct lot_run *run, struct lot_flow *flow, struct lot *lot,
                       int64_t most, bool spare_pinned);
/* First expired, first out. The first pass spares what steps have named, and makes no expired unit sound. */
void lot_flow_take_any(struct lot_run *run, struct lot_flow *flow, bool first_pass);
void lot_flow_run(struct lot_run *run, struct lot_flow flow);

/* --- lot_early.c ------------------------------------------------------------------------------ */
/* Incoming units of `lot`, at any level, replace as many stand-ins at the level that is written. */
struct lot_swap {
    struct lot *lot;
    struct lot *stand_ins;
    enum stock_bucket condition; /* of those */
    int64_t units;
};
void lot_early_swap(struct lot_run *run, const struct lot_swap *swap);

/* --- lot_replace.c ---------------------------------------------------------------------------- */
/* Gives the level the lots of the change's targets. */
void lot_replace(struct lot_run *run);

/* --- lot_guess.c ------------------------------------------------------------------------------ */
/* Gives the level back what values took: the units that the change names, then the last that they took. */
void lot_guess_undo(struct lot_run *run, struct lot_place *guessed, int64_t units);
/* Level 4. If a value raises on_hand, brings back what recent values took. Returns the units that `to` still needs. */
int64_t lot_guess_restore(struct lot_run *run, struct lot_end to);
/* A value has counted these units already: it gives up the unnamed ones that it added, or else guesses. */
void lot_guess_give_up(struct lot_run *run, struct lot_place *place, int64_t units);

#endif
