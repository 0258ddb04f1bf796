/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/check/linear_search.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/hash.h"
#include "shard/base/memory.h"

enum {
    LINEAR_CACHE_SLOTS = 4096,
};

struct linear_search {
    const struct linear_piece *piece;
    struct linear_config *cache[LINEAR_CACHE_SLOTS];
    struct linear_config *ends;
    uint32_t states;
    bool ran_out;
};

struct linear_config *linear_config_new(const struct sku_state *state,
                                        const struct linear_bits *open)
{
    struct linear_config *config = memory_zalloc(sizeof *config);
    size_t size = sku_state_bytes(state->hold_count);
    config->open = *open;
    config->state = memory_alloc(size + sizeof(struct sku_hold)); /* room for one more */
    memcpy(config->state, state, size);
    return config;
}

static void linear_config_free(struct linear_config *config)
{
    free(config->state);
    free(config);
}

void linear_configs_free(struct linear_config *configs)
{
    while (configs != NULL) {
        struct linear_config *next = configs->next;
        linear_config_free(configs);
        configs = next;
    }
}

static struct linear_config *config_copy(const struct linear_config *config)
{
    struct linear_config *copy = linear_config_new(config->state, &config->open);
    copy->done = config->done;
    return copy;
}

static bool config_same(const struct linear_config *a, const struct linear_config *b)
{
    return a->hash == b->hash && a->state->hold_count == b->state->hold_count &&
           memcmp(&a->done, &b->done, sizeof a->done) == 0 &&
           memcmp(a->state, b->state, sku_state_bytes(a->state->hold_count)) == 0;
}

/* Can `a` do all that `b` can? */
static bool config_covers(const struct linear_config *a, const struct linear_config *b)
{
    for (unsigned i = 0; i < LINEAR_WORDS; i++) {
        if (b->open.words[i] & ~a->open.words[i]) {
            return false;
        }
    }
    return config_same(a, b);
}

static void config_hash(struct linear_config *config)
{
    struct slice state =
        slice_of(config->state, sku_state_bytes(config->state->hold_count));
    config->hash = hash64(slice_of(&config->done, sizeof config->done), hash64(state, 3));
}

/* True when a state that covers it was there; else it is kept, and the list's. */
static bool config_known(struct linear_config **list, struct linear_config *config)
{
    for (const struct linear_config *known = *list; known != NULL; known = known->next) {
        if (config_covers(known, config)) {
            return true;
        }
    }
    config->next = *list;
    *list = config;
    return false;
}

static void search_from(struct linear_search *search, const struct linear_config *config);

/* Takes the config over. */
static void search_go_on(struct linear_search *search, struct linear_config *config)
{
    if (search->states >= search->piece->states_max) {
        search->ran_out = true;
        linear_config_free(config);
        return;
    }
    config_hash(config);
    if (config_known(&search->cache[config->hash % LINEAR_CACHE_SLOTS], config)) {
        linear_config_free(config);
        return;
    }
    search->states++;
    search_from(search, config);
}

/* When nothing undone ended before `begin`, it may come next. */
static uint64_t search_first_end(const struct linear_search *search,
                                 const struct linear_config *config, uint64_t *out_index)
{
    uint64_t first = UINT64_MAX;
    *out_index = UINT64_MAX;
    for (uint32_t i = 0; i < search->piece->op_count; i++) {
        const struct linear_op *op = &search->piece->ops[i];
        if (linear_bit(&config->done, i)) {
            continue;
        }
        if (op->begin > first) {
            break; /* in the order of begin */
        }
        first = op->end < first ? op->end : first;
        if (op->told.index != 0 && !op->told.replayed && op->told.index < *out_index) {
            *out_index = op->told.index;
        }
    }
    return first;
}

/* Bits of locations. */
static uint64_t search_lines(const struct history_call *asked)
{
    uint64_t places = 0;
    for (uint32_t i = 0; i < asked->line_count; i++) {
        uint32_t location = asked->lines[i].location;
        places |= location == HISTORY_NOWHERE ? UINT64_MAX : UINT64_C(1) << location;
    }
    return places;
}

static uint64_t search_granted(const struct sku_hold *hold)
{
    uint64_t places = 0;
    for (unsigned i = 0; i < CHECK_LOCATIONS_MAX; i++) {
        places |= (uint64_t)(hold->granted[i] > 0) << i;
    }
    return places;
}

/* Where an open operation may change something. */
static uint64_t search_touches(const struct linear_config *config,
                               const struct history_call *open)
{
    const struct sku_hold *hold;
    if (open->op == HISTORY_OP_ADJUST || open->op == HISTORY_OP_SET ||
        open->op == HISTORY_OP_ALLOT) {
        return UINT64_C(1) << open->location;
    }
    if (open->op == HISTORY_OP_MOVE) {
        return UINT64_C(1) << open->location | UINT64_C(1) << open->to_location;
    }
    if (open->op == HISTORY_OP_HOLD_CREATE) {
        return search_lines(open);
    }
    hold = sku_model_hold(config->state, open->hold);
    return hold == NULL ? UINT64_MAX : search_granted(hold);
}

/* Lets an unanswered operation happen here, at any time that makes a difference. */
static void search_open(struct linear_search *search, const struct linear_config *config,
                        unsigned slot)
{
    const struct linear_op *op = search->piece->open[slot];
    struct linear_config *copy = config_copy(config);
    size_t bytes = sku_state_bytes(copy->state->hold_count);
    linear_bit_clear(&copy->open, slot);
    if (sku_model_open(copy->state, search->piece->sku, &op->asked, op->since_ms) &&
        (copy->state->hold_count != config->state->hold_count ||
         memcmp(copy->state, config->state, bytes) != 0)) {
        search_go_on(search, copy);
    } else {
        linear_config_free(copy);
    }
}

static bool search_same_hold(const struct history_call *a, const struct history_call *b)
{
    return (a->hold.anchor | a->hold.unique) != 0 && a->hold.anchor == b->hold.anchor &&
           a->hold.unique == b->hold.unique;
}

/* Where the levels decide whether `next` is possible. */
static uint64_t search_asks(const struct linear_config *config,
                            const struct linear_op *next)
{
    const struct history_call *asked = &next->asked;
    const struct sku_hold *hold;
    if (next->told.has_level || asked->op == HISTORY_OP_ADJUST ||
        asked->op == HISTORY_OP_SET || asked->op == HISTORY_OP_MOVE) {
        return UINT64_C(1) << asked->location;
    }
    if (asked->op == HISTORY_OP_HOLD_CREATE) {
        return search_lines(asked);
    }
    hold = sku_model_hold(config->state, asked->hold);
    return asked->op == HISTORY_OP_HOLD_FULFIL && hold != NULL ? search_granted(hold) : 0;
}

/* The next open operation from `slot` on that may happen before `first_end`. */
static const struct linear_op *search_next_open(const struct linear_search *search,
                                                const struct linear_config *config,
                                                uint64_t first_end, unsigned *slot)
{
    for (; *slot < LINEAR_OPEN_MAX; ++*slot) {
        uint64_t rest = config->open.words[*slot / 64] >> *slot % 64;
        const struct linear_op *op = search->piece->open[*slot];
        if (rest == 0) {
            *slot |= 63;
        } else if ((rest & 1) && op != NULL && op->begin <= first_end) {
            return op;
        }
    }
    return NULL;
}

/* With the places that open moves may bring units from, or take them to. */
static uint64_t search_moves(const struct linear_search *search,
                             const struct linear_config *config, uint64_t first_end,
                             uint64_t places)
{
    const struct linear_op *op;
    uint64_t before;
    do {
        before = places;
        for (unsigned i = 0;
             (op = search_next_open(search, config, first_end, &i)) != NULL; i++) {
            uint64_t touched = search_touches(config, &op->asked);
            if (op->asked.op == HISTORY_OP_MOVE && (touched & places)) {
                places |= touched;
            }
        }
    } while (places != before);
    return places;
}

static bool search_ends_a_hold(const struct linear_config *config, int64_t log_ms)
{
    for (uint64_t i = 0; i < config->state->hold_count; i++) {
        const struct sku_hold *hold = &config->state->holds[i];
        if (!hold->committed && hold->low_ms <= log_ms) {
            return true;
        }
    }
    return false;
}

static bool search_takes_overdrawn(const struct linear_config *config,
                                   const struct history_call *asked)
{
    return asked->op == HISTORY_OP_HOLD_CREATE && asked->channel &&
           sku_model_overdrawn(config->state);
}

/* `next` is possible here. Will the state behind it be another one if the open operation
 * happened first, and would its answer not have told? */
static bool search_place_matters(const struct linear_search *search,
                                 const struct linear_config *config,
                                 const struct history_call *open,
                                 const struct linear_op *next, uint64_t places)
{
    const struct history_call *asked = &next->asked;
    bool timed = next->told.index != 0 && !next->told.replayed;
    const struct sku_hold *hold;
    if (asked->op == HISTORY_OP_ADJUST && !next->told.has_level &&
        (search_touches(config, open) >> asked->location & 1)) {
        return true; /* of a count: it does not tell, and there may be too little behind it */
    }
    switch ((unsigned)open->op) {
    case HISTORY_OP_ALLOT: /* what the channel takes behind it is taken of it */
        return asked->op == HISTORY_OP_HOLD_CREATE && asked->channel &&
               (search_lines(asked) >> open->location & 1);
    case HISTORY_OP_ADJUST: /* before a move that has to be before a set */
        return places >> open->location & 1;
    case HISTORY_OP_SET: /* what leaves or comes before it is overwritten */
        return (places >> open->location & 1) || asked->op == HISTORY_OP_HOLD_FULFIL ||
               (asked->op == HISTORY_OP_MOVE && asked->to_location == open->location);
    case HISTORY_OP_MOVE:
        return asked->op == HISTORY_OP_SET &&
               (search_touches(config, open) >> asked->location & 1);
    case HISTORY_OP_HOLD_CREATE: /* it took what there was, and now there will be more */
        return (search_takes_overdrawn(config, open) ||
                (open->best_effort &&
                 sku_model_short(config->state, search->piece->sku, open))) &&
               (asked->op == HISTORY_OP_HOLD_RELEASE ||
                asked->op == HISTORY_OP_HOLD_CANCEL || asked->op == HISTORY_OP_MOVE ||
                search_ends_a_hold(config, timed ? next->told.log_ms : INT64_MAX));
    case HISTORY_OP_HOLD_RELEASE:
    case HISTORY_OP_HOLD_CANCEL:
        return search_takes_overdrawn(config, asked);
    case HISTORY_OP_HOLD_EXTEND:
    case HISTORY_OP_HOLD_COMMIT: /* or else the hold expires */
        hold = sku_model_hold(config->state, open->hold);
        return hold != NULL && !hold->committed &&
               (next->told.log_ms == 0 || hold->low_ms <= next->told.log_ms);
    default:
        return false;
    }
}

/* The answer was not possible: can the open operation make a difference? */
static bool search_matters(const struct linear_config *config,
                           const struct history_call *open, const struct linear_op *next,
                           uint64_t places)
{
    return (search_touches(config, open) & places) != 0 ||
           (open->request != 0 && open->request == next->asked.request) ||
           search_same_hold(open, &next->asked);
}

/* Tries those of `among` before `next`. */
static void search_opens(struct linear_search *search, const struct linear_config *config,
                         const struct linear_bits *among, const struct linear_op *next,
                         uint64_t first_end, bool could)
{
    uint64_t own = search_asks(config, next);
    uint64_t places = 0;
    if (!could || next->asked.op == HISTORY_OP_SET) {
        places = search_moves(search, config, first_end, own);
        places = could && places == own ? 0 : places;
    }
    const struct linear_op *op;
    for (unsigned i = 0; !search->ran_out &&
                         (op = search_next_open(search, config, first_end, &i)) != NULL;
         i++) {
        if (linear_bit(among, i) &&
            (could ? search_place_matters(search, config, &op->asked, next, places)
                   : search_matters(config, &op->asked, next, places))) {
            search_open(search, config, i);
        }
    }
}

/* Those that would get less here than they ask for, or nothing; or count otherwise later. */
static bool search_short(const struct linear_search *search,
                         const struct linear_config *config, uint64_t first_end,
                         struct linear_bits *out_short)
{
    const struct linear_op *op;
    bool any = false;
    memset(out_short, 0, sizeof *out_short);
    for (unsigned i = 0; (op = search_next_open(search, config, first_end, &i)) != NULL;
         i++) {
        if (sku_model_short(config->state, search->piece->sku, &op->asked) ||
            search_takes_overdrawn(config, &op->asked)) {
            linear_bit_set(out_short, i);
            any = true;
        }
    }
    return any;
}

/* Log time goes on to the next end of a hold; false when that is not before `until_ms`. */
static bool search_expire(struct linear_config *config, int64_t until_ms)
{
    struct sku_state *state = config->state;
    struct sku_hold *first = NULL;
    size_t unsure;
    for (uint64_t i = 0; i < state->hold_count; i++) {
        if (!state->holds[i].committed &&
            (first == NULL || state->holds[i].low_ms < first->low_ms)) {
            first = &state->holds[i];
        }
    }
    if (first == NULL || first->low_ms > until_ms) {
        return false;
    }
    first->high_ms = first->low_ms > state->log_ms ? first->low_ms : state->log_ms;
    first->ttl_ms = 0;
    return sku_model_time(state, first->high_ms, &unsure);
}

/* What lacks units may have waited until holds ended that are over when `next` comes; of
 * one that is answered again, that is no later than the answer. */
static void search_opens_later(struct linear_search *search,
                               const struct linear_config *config,
                               const struct linear_op *next, uint64_t first_end,
                               bool could)
{
    struct linear_config *later = config_copy(config);
    struct linear_bits waiting;
    while (search_short(search, later, first_end, &waiting) &&
           search_expire(later, next->told.log_ms)) {
        search_opens(search, later, &waiting, next, first_end, could);
    }
    linear_config_free(later);
}

/* The operation asks again what was open, and is told what was decided then. Or decides
 * it itself. False: neither can be. */
static bool search_again(struct linear_config *config, const struct linear_op *op,
                         bool *out_nothing)
{
    bool open = op->slot >= 0 && linear_bit(&config->open, (unsigned)op->slot);
    *out_nothing = op->told.replayed;
    if (open && op->told.replayed && op->told.status == STATUS_OK) {
        return false; /* it has to happen first */
    }
    if (open) {
        linear_bit_clear(&config->open, (unsigned)op->slot);
    } else if (op->told.replayed) {
        sku_model_bind(config->state, op->asked.request, &op->told);
    } else {
        return op->told.status != STATUS_OK;
    }
    return true;
}

/* Does `op` at this log time; the config is taken over. True when it could. */
static bool search_do(struct linear_search *search, struct linear_config *config,
                      uint32_t i)
{
    const struct linear_op *op = &search->piece->ops[i];
    bool nothing = false;
    if ((op->slot != LINEAR_NO_SLOT && !search_again(config, op, &nothing)) ||
        (!nothing &&
         !sku_model_told(config->state, search->piece->sku, &op->asked, &op->told))) {
        linear_config_free(config);
        return false;
    }
    if (!op->told.replayed && op->told.index != 0) {
        config->state->index = op->told.index;
    }
    linear_bit_set(&config->done, i);
    search_go_on(search, config);
    return true;
}

/* A copy in which a hold, which may or may not have ended by then, has or has not. */
static struct linear_config *search_decide(const struct linear_config *config,
                                           const struct sku_hold *which, int64_t log_ms,
                                           bool ended)
{
    struct linear_config *copy = config_copy(config);
    struct sku_hold *hold = copy->state->holds;
    /* The holds of a request that is open twice have one name: pass the one decided. */
    while (hold->id.anchor != which->id.anchor || hold->id.unique != which->id.unique ||
           hold->source != which->source || hold->low_ms > log_ms ||
           (hold->ttl_ms == 0 && hold->high_ms <= log_ms)) {
        hold++;
    }
    if (ended) {
        hold->high_ms = log_ms;
        hold->ttl_ms = 0;
    } else {
        hold->low_ms = log_ms + 1;
    }
    return copy;
}

/* At this log time, with every hold that may or may not have ended by then either way. */
static bool search_do_then(struct linear_search *search,
                           const struct linear_config *config, uint32_t i, int64_t at_ms)
{
    struct linear_config *copy = config_copy(config);
    bool could = false;
    size_t unsure;
    if (sku_model_time(copy->state, at_ms, &unsure)) {
        return search_do(search, copy, i);
    }
    const struct sku_hold which = copy->state->holds[unsure];
    linear_config_free(copy);
    for (int ended = 0; ended < 2; ended++) {
        struct linear_config *decided = search_decide(config, &which, at_ms, ended);
        could = search_do_then(search, decided, i, at_ms) || could;
        linear_config_free(decided);
    }
    return could;
}

/* Log time may be anything from now to what was told: looks at each side of each hold's
 * end. True when the operation could be done at one of them. */
static bool search_any_time(struct linear_search *search,
                            const struct linear_config *config, uint32_t i)
{
    const struct history_call *told = &search->piece->ops[i].told;
    bool could = search_do(search, config_copy(config), i);
    for (uint64_t j = 0; j < config->state->hold_count; j++) {
        const struct sku_hold *hold = &config->state->holds[j];
        int64_t at_ms =
            hold->low_ms > config->state->log_ms ? hold->low_ms : config->state->log_ms;
        if (hold->committed || (told->log_ms != 0 && at_ms > told->log_ms)) {
            continue;
        }
        struct linear_config *copy = config_copy(config);
        copy->state->holds[j].high_ms = at_ms;
        copy->state->holds[j].ttl_ms = 0;
        could = search_do_then(search, copy, i, at_ms) || could;
        linear_config_free(copy);
    }
    return could;
}

/* As above, where log time is known. What is possible only if a hold has ended, or only if
 * it has not, may still be so the other way, with an open operation before it. */
static bool search_at(struct linear_search *search, const struct linear_config *config,
                      uint32_t i, uint64_t first_end)
{
    const struct linear_op *op = &search->piece->ops[i];
    int64_t log_ms = op->told.log_ms;
    struct linear_config *copy = config_copy(config);
    bool could[2];
    size_t unsure;
    if (log_ms == 0 || sku_model_time(copy->state, log_ms, &unsure)) {
        return search_do(search, copy, i);
    }
    const struct sku_hold which = copy->state->holds[unsure];
    linear_config_free(copy);
    struct linear_config *ways[] = {search_decide(config, &which, log_ms, false),
                                    search_decide(config, &which, log_ms, true)};
    for (int way = 0; way < 2; way++) {
        could[way] = search_at(search, ways[way], i, first_end);
    }
    if (could[0] != could[1]) {
        const struct linear_config *other = ways[could[0]];
        search_opens(search, other, &other->open, op, first_end, false);
    }
    linear_config_free(ways[0]);
    linear_config_free(ways[1]);
    return could[0] || could[1];
}

static void search_try(struct linear_search *search, const struct linear_config *config,
                       uint32_t i, uint64_t first_end)
{
    const struct linear_op *op = &search->piece->ops[i];
    bool timed = op->told.index != 0 && !op->told.replayed;
    bool could;
    if (timed && op->told.index < config->state->index) {
        return;
    }
    could = timed ? search_at(search, config, i, first_end)
                  : search_any_time(search, config, i);
    search_opens(search, config, &config->open, op, first_end, could);
    search_opens_later(search, config, op, first_end, could);
}

static void search_end(struct linear_search *search, const struct linear_config *config)
{
    struct linear_config *copy = linear_config_new(config->state, &config->open);
    config_hash(copy);
    if (config_known(&search->ends, copy)) {
        linear_config_free(copy);
    }
}

static void search_from(struct linear_search *search, const struct linear_config *config)
{
    uint64_t least_index;
    uint64_t first_end = search_first_end(search, config, &least_index);
    bool all_done = true;
    for (uint32_t i = 0; i < search->piece->op_count && !search->ran_out; i++) {
        const struct linear_op *op = &search->piece->ops[i];
        if (linear_bit(&config->done, i)) {
            continue;
        }
        all_done = false;
        if (op->begin > first_end) {
            break;
        }
        if (op->told.index == 0 || op->told.replayed || op->told.index <= least_index) {
            search_try(search, config, i, first_end);
        }
    }
    if (all_done) {
        search_end(search, config);
    }
}

enum linear_result linear_search(const struct linear_piece *piece,
                                 struct linear_config **out_configs,
                                 uint64_t *states_seen)
{
    struct linear_search *search = memory_zalloc(sizeof *search);
    enum linear_result result;
    search->piece = piece;
    for (const struct linear_config *from = piece->from; from != NULL;
         from = from->next) {
        struct linear_config *copy = config_copy(from);
        memset(&copy->done, 0, sizeof copy->done);
        search_go_on(search, copy);
    }
    for (size_t i = 0; i < LINEAR_CACHE_SLOTS; i++) {
        linear_configs_free(search->cache[i]);
    }
    *states_seen += search->states;
    result = search->ran_out        ? LINEAR_UNKNOWN
             : search->ends != NULL ? LINEAR_YES
                                    : LINEAR_NO;
    if (result != LINEAR_YES) {
        linear_configs_free(search->ends);
        search->ends = NULL;
    }
    *out_configs = search->ends;
    free(search);
    return result;
}
