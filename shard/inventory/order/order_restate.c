/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/order_restate.h"

#include "shard/inventory/inventory_private.h"

static int64_t restate_at_most(int64_t units, wide most)
{
    return most >= 0 && units > most ? (int64_t)most : units;
}

void order_restate_kit(struct line_details *kit, int64_t cancelled, int64_t returned)
{
    kit->lost = restate_at_most(kit->lost, returned);
    kit->damaged = restate_at_most(kit->damaged, (wide)returned - kit->lost);
    kit->exchanged = restate_at_most(kit->exchanged, (wide)cancelled + returned);
}

static void restate_kit_line(struct stated_line *line)
{
    struct line_details kit = {.lost = line->units[STATED_LOST],
                               .damaged = line->units[STATED_DAMAGED],
                               .exchanged = line->exchanged};
    order_restate_kit(&kit, line->units[STATED_CANCELLED], line->units[STATED_RETURNED]);
    line->units[STATED_LOST] = kit.lost;
    line->units[STATED_DAMAGED] = kit.damaged;
    line->exchanged = kit.exchanged;
}

/* An export states the ids in its lines, and a journal in its details. 0: the line has none. */
static uint32_t restate_line_id(const struct order_statement *statement,
                                const struct order_details *details, uint32_t index)
{
    return statement->restored ? details->lines[index].id : statement->lines[index].id;
}

/* Moves the money of a line without units to the line that has its units now, which has kept its id. */
static void restate_emptied_line(struct order_statement *statement,
                                 const struct order_details *details, uint32_t index)
{
    struct stated_line *from = &statement->lines[index];
    const uint32_t id = restate_line_id(statement, details, index);
    for (uint32_t i = index + 1; id != 0 && i < statement->line_count; i++) {
        struct stated_line *to = &statement->lines[i];
        if (restate_line_id(statement, details, i) == id && to->priced &&
            to->units[STATED_QUANTITY] > 0 && slice_equal(to->sku_id, from->sku_id)) {
            to->paid = level_clip((wide)to->paid + from->paid);
            to->refunded = level_clip((wide)to->refunded + from->refunded);
            to->has_refund = to->has_refund || from->has_refund;
            from->paid = from->refunded = 0;
            return;
        }
    }
}

void order_restate(struct order_statement *statement, struct arena *arena)
{
    struct order_details details = {0};
    for (uint32_t i = 0; i < statement->line_count; i++) {
        const struct stated_line *line = &statement->lines[i];
        if (line->kit_role >= KIT_ROLE_PART) {
            restate_kit_line(&statement->lines[line->kit_role - KIT_ROLE_PART]);
        }
        if (line->units[STATED_QUANTITY] != 0 || line->paid <= 0 ||
            stated_is_money(line)) {
            continue;
        }
        if (details.lines == NULL) {
            (void)order_details_load(statement->details, statement->line_count, arena,
                                     &details);
        }
        restate_emptied_line(statement, &details, i);
    }
}
