/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders over several shards: every change happens at all of its lines or at none, once.
 *
 * Each MULTI_ORDER call is about one unit of every line, so the ledgers must show the same
 * number of units at each line: at least as many as were acknowledged, and at most as many as
 * may have happened. No line gives up more than it sold or takes back more than it shipped. A
 * FulfilHold that was refused ships nothing, and a merged cart keeps nothing.
 */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "tests/sim/check/check_private.h"

enum {
    REASON_RETURN = 3,
    REASON_HOLD = 10,
    REASON_COMMIT = 11,
    REASON_FULFIL = 14,
    REASON_CANCEL = 15,
    ORDER_LEVELS_MAX = 12,
    /* After the actions of MULTI_ORDER. */
    ORDER_FULFIL_ALL = HISTORY_ORDER_ADD + 1,
    ORDER_CANCEL_ALL,
    ORDER_GIVE, /* be the donor of a merge */
    ORDER_TAKE,
    ORDER_ACTIONS,
};

struct order_level {
    uint32_t sku, location;
    int64_t held, committed;      /* at the end */
    int64_t units[ORDER_ACTIONS]; /* by the action that moves them */
    int64_t
        unclear; /* of those under CLOSE: fulfilled at on_hand 0, so perhaps shipped */
    int64_t commits; /* rows */
};

struct order_hold {
    struct order_level levels[ORDER_LEVELS_MAX];
    uint32_t level_count;
    bool too_many;
    struct history_hold_line lines[HISTORY_LINES_MAX]; /* as clients know them */
    uint32_t line_count;
    int64_t least[ORDER_ACTIONS], most[ORDER_ACTIONS]; /* requests that took effect */
};

struct order_request {
    bool counted_least, counted_most;
};

struct check_orders {
    struct check_report *report;
    struct check_facts holds;    /* hold id -> struct order_hold */
    struct check_facts requests; /* (0, request) -> struct order_request */
    bool rows;
};

struct check_orders *check_orders_new(struct check_report *report)
{
    struct check_orders *orders = memory_zalloc(sizeof *orders);
    orders->report = report;
    check_facts_init(&orders->holds, sizeof(struct order_hold), CHECK_HOLDS_MAX,
                     &report->forgotten);
    check_facts_init(&orders->requests, sizeof(struct order_request), CHECK_REQUESTS_MAX,
                     &report->forgotten);
    return orders;
}

void check_orders_free(struct check_orders *orders)
{
    check_facts_close(&orders->holds);
    check_facts_close(&orders->requests);
    free(orders);
}

static struct order_hold *order_hold_of(struct check_orders *orders,
                                        struct history_hold_id id)
{
    bool is_new;
    return check_facts_put(&orders->holds, id.anchor, id.unique, &is_new);
}

/* 0: the call is of no interest here. */
static int order_action_of(const struct history_call *asked)
{
    if (asked->op == HISTORY_OP_MULTI_ORDER) {
        return asked->quantity > 0 && asked->quantity <= HISTORY_ORDER_ADD
                   ? (int)asked->quantity
                   : 0;
    }
    return asked->op == HISTORY_OP_MULTI_FULFIL   ? ORDER_FULFIL_ALL
           : asked->op == HISTORY_OP_MULTI_CANCEL ? ORDER_CANCEL_ALL
           : asked->op == HISTORY_OP_MULTI_MERGE  ? ORDER_TAKE
                                                  : 0;
}

void check_orders_call(struct check_orders *orders, const struct check_call *call)
{
    const int action = order_action_of(&call->asked);
    bool unknown =
        call->open || call->failed || call->told.status == STATUS_REQUEST_ID_EXPIRED;
    bool done = !unknown && call->told.status == STATUS_OK, is_new;
    if (action == 0) {
        return;
    }
    struct order_request *request =
        check_facts_put(&orders->requests, 0, call->asked.request, &is_new);
    bool least = done && !request->counted_least,
         most = (done || unknown) && !request->counted_most;
    request->counted_least = request->counted_least || least;
    request->counted_most = request->counted_most || most;
    struct order_hold *hold = order_hold_of(orders, call->asked.hold);
    hold->least[action] += least;
    hold->most[action] += most;
    hold->line_count = call->asked.line_count;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        hold->lines[i] = call->asked.lines[i];
    }
    if (action == ORDER_TAKE) {
        order_hold_of(orders, call->asked.donor)->least[ORDER_GIVE] += least;
    }
}

/* NULL: the hold has too many. */
static struct order_level *order_level_of(struct order_hold *hold, uint32_t sku,
                                          uint32_t location)
{
    for (uint32_t i = 0; i < hold->level_count; i++) {
        if (hold->levels[i].sku == sku && hold->levels[i].location == location) {
            return &hold->levels[i];
        }
    }
    if (hold->level_count == ORDER_LEVELS_MAX) {
        hold->too_many = true;
        return NULL;
    }
    hold->levels[hold->level_count] =
        (struct order_level){.sku = sku, .location = location};
    return &hold->levels[hold->level_count++];
}

void check_orders_movement(struct check_orders *orders, const struct history_row *row)
{
    const int64_t on_hand = row->after[HISTORY_ON_HAND] - row->before[HISTORY_ON_HAND];
    const int64_t committed =
        row->after[HISTORY_COMMITTED] - row->before[HISTORY_COMMITTED];
    struct order_hold *hold =
        check_facts_find(&orders->holds, row->hold.anchor, row->hold.unique);
    struct order_level *level =
        hold != NULL ? order_level_of(hold, row->sku, row->location) : NULL;
    orders->rows = true;
    if (level == NULL) {
        return;
    }
    level->held += row->after[HISTORY_HELD] - row->before[HISTORY_HELD];
    level->committed += committed;
    level->commits += row->reason == REASON_COMMIT;
    if (row->reason == REASON_FULFIL) {
        level->units[on_hand != 0 ? HISTORY_ORDER_SHIP : HISTORY_ORDER_CLOSE] -=
            committed;
        level->unclear -= row->before[HISTORY_ON_HAND] == 0 ? committed : 0;
    } else if (row->reason == REASON_CANCEL) {
        level->units[HISTORY_ORDER_CANCEL] -= committed;
    } else if (row->reason == REASON_RETURN) {
        bool damaged = row->after[HISTORY_DAMAGED] != row->before[HISTORY_DAMAGED];
        /* At an empty level the unit may pay off a deficit, which check_ledger.c follows. */
        level->units[damaged ? HISTORY_ORDER_RETURN_DAMAGED : HISTORY_ORDER_RETURN] +=
            row->after[HISTORY_ON_HAND] == 0 ? 1 : on_hand;
    }
}

/* --- At the end --------------------------------------------------------------------------- */

static void order_fail(struct check_orders *orders, const struct order_hold *hold,
                       const char *what)
{
    const struct check_fact *fact = check_fact_of(hold);
    check_fail(orders->report, CHECK_MULTI, "order %lx-%lx: %s", fact->high, fact->low,
               what);
}

static void order_judge_levels(struct check_orders *orders, const struct order_hold *hold)
{
    bool ended = hold->least[ORDER_FULFIL_ALL] + hold->least[ORDER_CANCEL_ALL] > 0;
    bool sold = false, held = false;
    for (uint32_t i = 0; i < hold->level_count; i++) {
        const struct order_level *level = &hold->levels[i];
        const int64_t *units = level->units;
        sold = sold || level->commits > 0;
        held = held || level->held > 0;
        if (level->held < 0 || level->committed < 0 || (ended && level->committed != 0)) {
            order_fail(orders, hold, "a line gave up other units than it had");
        }
        if (units[HISTORY_ORDER_RETURN] + units[HISTORY_ORDER_RETURN_DAMAGED] >
            units[HISTORY_ORDER_SHIP] + units[HISTORY_ORDER_CLOSE]) {
            order_fail(orders, hold, "more came back than was shipped");
        }
    }
    if (sold && held) {
        order_fail(orders, hold, "it was sold, and a line still holds units");
    }
    if (hold->least[ORDER_GIVE] > 0 && (sold || held)) {
        order_fail(orders, hold, "it was merged into another hold and kept units");
    }
}

/* A count may empty a level between the check of a shipment and its last step. on_hand stops at
 * 0, and the row looks like that of a CLOSE. Then only the sum of both can be judged. */
static void order_join_unclear(struct order_hold *hold)
{
    bool unclear = false;
    for (uint32_t i = 0; i < hold->level_count; i++) {
        unclear = unclear || hold->levels[i].unclear > 0;
    }
    if (!unclear) {
        return;
    }
    for (uint32_t i = 0; i < hold->level_count; i++) {
        int64_t *units = hold->levels[i].units;
        units[HISTORY_ORDER_SHIP] += units[HISTORY_ORDER_CLOSE];
        units[HISTORY_ORDER_CLOSE] = 0;
    }
    hold->least[HISTORY_ORDER_SHIP] += hold->least[HISTORY_ORDER_CLOSE];
    hold->most[HISTORY_ORDER_SHIP] += hold->most[HISTORY_ORDER_CLOSE];
    hold->least[HISTORY_ORDER_CLOSE] = hold->most[HISTORY_ORDER_CLOSE] = 0;
}

static void order_judge_action(struct check_orders *orders, struct order_hold *hold,
                               int action)
{
    bool whole = (action == HISTORY_ORDER_SHIP && hold->most[ORDER_FULFIL_ALL] > 0) ||
                 (action == HISTORY_ORDER_CANCEL && hold->most[ORDER_CANCEL_ALL] > 0);
    int64_t first = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct order_level *level =
            order_level_of(hold, hold->lines[i].sku, hold->lines[i].location);
        if (level == NULL) {
            return;
        }
        int64_t units = action != HISTORY_ORDER_ADD ? level->units[action]
                        : level->commits > 0        ? level->commits - 1
                                                    : 0;
        first = i == 0 ? units : first;
        if (units < hold->least[action]) {
            order_fail(orders, hold, "an acknowledged change is missing at a line");
        } else if (!whole && (units > hold->most[action] || units != first)) {
            order_fail(orders, hold,
                       "a change was refused, or happened twice or at some lines only");
        }
    }
}

void check_orders_finish(struct check_orders *orders)
{
    struct order_hold *hold = NULL;
    if (!orders->rows || orders->report->forgotten > 0) {
        return;
    }
    while ((hold = check_facts_next(&orders->holds, hold)) != NULL) {
        /* After a merge, one commit may have several rows at a level. */
        int last =
            hold->most[ORDER_TAKE] > 0 ? HISTORY_ORDER_RETURN_DAMAGED : HISTORY_ORDER_ADD;
        if (hold->too_many) {
            continue;
        }
        order_join_unclear(hold);
        order_judge_levels(orders, hold);
        for (int action = HISTORY_ORDER_SHIP; action <= last; action++) {
            order_judge_action(orders, hold, action);
        }
    }
}
