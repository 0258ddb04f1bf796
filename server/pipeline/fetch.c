/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/fetch.h"

enum {
    REQUEST_BYTES_MAX = 16 << 10, /* of the conditions of one slice */
};

_Static_assert(3 * RECOMMEND_COUNT_MAX + DEMAND_TABLE_PLENTY_MAX <=
                   ELIGIBILITY_LOOKUP_MAX,
               "the likely SKUs fit into one request");

enum status fetch_is_due(struct stage_fetch *fetch, const struct stage_env *env,
                         bool *out_due)
{
    const struct stage_verdicts *verdicts = fetch->pins->verdicts;
    struct shortfalls *list = &fetch->shortfalls;
    *out_due = false;
    if (!reach_applies(env->plan) || !verdicts->targeting->reorders ||
        verdicts->stock->batch_count > 1 || verdicts->upsell->impossible ||
        fetch->candidates->tier->end == 0 || fetch->passes == FETCH_PASSES_MAX) {
        return STATUS_OK;
    }
    TRY((fetch->passes == 0 ? shortfalls_list : shortfalls_update)(list, fetch->pins,
                                                                   env));
    for (uint32_t i = 0; i < list->count; i++) {
        *out_due |= list->items[i].missing > 0;
    }
    return STATUS_OK;
}

/* --- Requests -------------------------------------------------------------------------- */

static bool cursor_is_open(const struct stage_fetch *self,
                           const struct fetch_cursor *cursor)
{
    return !cursor->failed && cursor->next < self->listed_count &&
           cursor->groups < self->groups_max;
}

static struct hash_list likely_in_shard(struct hash_list all, const struct shard_map *map,
                                        unsigned shard)
{
    const struct shard_range *range = shard_map_range(map, SHARD_MAP_SKU, shard);
    while (all.count > 0 && all.hashes[0] < range->start) {
        all = (struct hash_list){all.hashes + 1, all.count - 1};
    }
    while (all.count > 0 && all.hashes[all.count - 1] > range->end - 1) {
        all.count--;
    }
    return all;
}

static enum status fetch_ask_shard(const struct stage_fetch *self, struct stage_env *env,
                                   unsigned shard)
{
    const struct fetch_cursor *cursor = &self->cursors[shard];
    const struct hash_list among = likely_in_shard(self->likely, env->plan->map, shard);
    struct eligibility_query query = {
        .from = cursor->from,
        .limit = ELIGIBILITY_SLICE_MAX,
        .conditions = self->conditions + cursor->next,
        .group_limit = self->among_likely ? ELIGIBILITY_SLICE_MAX : FETCH_MATCHES_MAX,
        .groups_max = self->groups_max - cursor->groups,
        .among = among.hashes,
        .among_count = among.count};
    if (self->demands != NULL) {
        query.demands = self->demands + (among.hashes - self->likely.hashes);
        query.demand_count = among.count;
    }
    uint32_t most =
        stage_min(self->listed_count - cursor->next, ELIGIBILITY_CONDITIONS_MAX);
    for (size_t bytes = 0; query.condition_count < most && bytes < REQUEST_BYTES_MAX;) {
        bytes += query.conditions[query.condition_count++].size;
    }
    struct recommend_ask *ask = stage_ask(env, RECOMMEND_ELIGIBLE, SHARD_MAP_SKU, shard);
    ask->scans = self->rounds > 0;
    return pushdown_ask(self->pushdown, env, ask, query);
}

/* Opens no round if the listing is over. */
static enum status fetch_ask(struct stage_fetch *self, struct stage_env *env)
{
    unsigned shards = shard_map_count(env->plan->map, SHARD_MAP_SKU);
    for (unsigned i = 0;
         i < shards && self->rounds < FETCH_SLICES_MAX && !env->scan_spent; i++) {
        if (cursor_is_open(self, &self->cursors[i])) {
            TRY(env->round.opened ? STATUS_OK : stage_round_open(env, shards));
            TRY(fetch_ask_shard(self, env, i));
        }
    }
    self->rounds++;
    return STATUS_OK;
}

/* For conditions on days of cover, the first listing only named SKUs that may match. Those join the
 * likely SKUs, and so do the SKUs with the most cover. */
static enum status fetch_add_demands(struct stage_fetch *self, struct stage_env *env)
{
    struct demand_source *demand = env->plan->merchandising->demand;
    uint32_t count = self->likely.count;
    uint64_t *hashes = NULL;
    TRY(STAGE_NEW(env, hashes, ELIGIBILITY_LOOKUP_MAX));
    memcpy(hashes, self->likely.hashes, count * sizeof *hashes);
    count += demand != NULL ? demand->plenty(demand, hashes + count) : 0;
    for (uint32_t i = 0; i < self->listed_count; i++) {
        struct shortfall *each = self->listed[i];
        for (; each->reads_cover && each->count > 0; each->count--) {
            if (count < ELIGIBILITY_LOOKUP_MAX) {
                hashes[count++] = each->hashes[each->count - 1];
            }
        }
    }
    self->likely = hash_list_sort(hashes, count);
    TRY(STAGE_NEW(env, self->demands, self->likely.count));
    for (uint32_t i = 0; i < self->likely.count; i++) {
        self->demands[i] =
            demand != NULL
                ? demand->daily(demand, hashes[i], self->pins->targeting->visit.places)
                : ITEM_DEMAND_UNKNOWN;
    }
    return STATUS_OK;
}

/* The second listing is of the conditions that the first left incomplete. */
static enum status fetch_begin_listing(struct stage_fetch *self, struct stage_env *env)
{
    const struct shard_map *map = env->plan->map;
    unsigned shards = shard_map_count(map, SHARD_MAP_SKU);
    TRY(stage_allocated(self->listed = (struct shortfall **)arena_alloc(
                            env->arena, self->shortfalls.count * sizeof(void *))));
    TRY(STAGE_NEW(env, self->conditions, self->shortfalls.count));
    bool reads_cover = false;
    self->listed_count = self->rounds = 0;
    for (uint32_t i = 0; i < self->shortfalls.count; i++) {
        struct shortfall *each = &self->shortfalls.items[i];
        if (each->incomplete == self->among_likely) {
            self->conditions[self->listed_count] = each->condition;
            self->listed[self->listed_count++] = each;
            reads_cover |= each->reads_cover;
        }
    }
    if (self->among_likely && self->listed_count > 0) {
        TRY(fetch_likely(self->candidates, env, &self->likely));
        TRY(reads_cover ? fetch_add_demands(self, env) : STATUS_OK);
    }
    TRY(self->cursors == NULL ? STAGE_NEW_ZEROED(env, self->cursors, shards) : STATUS_OK);
    for (unsigned i = 0; i < shards; i++) {
        self->cursors[i] =
            (struct fetch_cursor){.failed = self->cursors[i].failed ||
                                            stage_shard_failed(env, SHARD_MAP_SKU, i)};
        if (self->among_likely && likely_in_shard(self->likely, map, i).count == 0) {
            self->cursors[i].next = self->listed_count;
        }
    }
    return fetch_ask(self, env);
}

/* --- Replies --------------------------------------------------------------------------- */

/* Keeps the lowest hashes, which are the same however the SKUs are sharded. */
static void shortfall_trim(struct shortfall *shortfall)
{
    uint32_t count = hash_list_sort(shortfall->hashes, shortfall->count).count;
    shortfall->incomplete |= count >= FETCH_MATCHES_MAX;
    shortfall->count = stage_min(count, FETCH_MATCHES_MAX);
}

static enum status fetch_keep(const struct stage_fetch *self, struct shortfall *shortfall,
                              struct hash_list found, struct arena *arena)
{
    for (uint32_t i = 0; i < found.count; i++) {
        if (!self->among_likely && shortfall->count == 4 * FETCH_MATCHES_MAX) {
            shortfall_trim(shortfall);
        }
        shortfall->hashes = stage_grow(arena, shortfall->hashes, shortfall->count,
                                       &shortfall->capacity, sizeof *shortfall->hashes);
        TRY(stage_allocated(shortfall->hashes));
        shortfall->hashes[shortfall->count++] = found.hashes[i];
    }
    return STATUS_OK;
}

static bool slice_is_usable(const struct eligibility_slice *slice,
                            const struct eligibility_query *query)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < slice->group_count; i++) {
        if (slice->groups[i].condition >= query->condition_count) {
            return false;
        }
        count += slice->groups[i].count;
    }
    return count == slice->count &&
           slice->conditions_read + (uint64_t)slice->more <= query->condition_count;
}

/* A condition that the bitmaps do not narrow is given up after a few slices. */
static void cursor_advance(struct stage_fetch *self, struct fetch_cursor *cursor,
                           const struct eligibility_slice *slice)
{
    uint32_t groups = slice->group_count;
    bool first = groups > 0 && slice->groups[0].condition == 0;
    bool open =
        groups > 0 && slice->groups[groups - 1].condition == slice->conditions_read;
    if (slice->conditions_read > 0) {
        cursor->groups += groups - open + (cursor->has_matches && !first);
        cursor->next += slice->conditions_read;
        cursor->slices = 0;
        cursor->has_matches = false;
    }
    cursor->has_matches |= open;
    cursor->from = slice->next;
    if (slice->more && ++cursor->slices == FETCH_CONDITION_SLICES_MAX) {
        self->listed[cursor->next]->incomplete = true;
        *cursor = (struct fetch_cursor){.next = cursor->next + 1,
                                        .groups = cursor->groups + cursor->has_matches};
    }
}

/* A shard that fails here is still asked for stock. */
static enum status fetch_reply(void *stage, struct stage_env *env,
                               const struct recommend_ask *ask,
                               const struct recommend_reply *reply,
                               struct coverage_range *effect)
{
    struct stage_fetch *self = stage;
    struct fetch_cursor *cursor = &self->cursors[ask->shard];
    const struct eligibility_slice *slice = reply->eligible;
    if (reply->status != STATUS_OK || slice == NULL ||
        !slice_is_usable(slice, ask->eligibility)) {
        effect->outcome = COVERAGE_PARTIAL;
        cursor->failed = true;
        return STATUS_OK;
    }
    for (uint32_t i = 0, at = 0; i < slice->group_count; at += slice->groups[i++].count) {
        TRY(fetch_keep(self, self->listed[cursor->next + slice->groups[i].condition],
                       (struct hash_list){slice->hashes + at, slice->groups[i].count},
                       env->arena));
    }
    cursor_advance(self, cursor, slice);
    return STATUS_OK;
}

/* --- The stage ------------------------------------------------------------------------- */

/* Drops the conditions without matches, and those beyond the limit. */
static void fetch_end_first_listing(struct stage_fetch *self, const struct stage_env *env)
{
    struct shortfalls *list = &self->shortfalls;
    uint32_t kept = 0, unread = self->listed_count;
    for (unsigned i = 0; i < shard_map_count(env->plan->map, SHARD_MAP_SKU); i++) {
        if (cursor_is_open(self, &self->cursors[i])) {
            unread = stage_min(unread, self->cursors[i].next);
        }
    }
    for (uint32_t i = unread; i < self->listed_count; i++) {
        self->listed[i]->incomplete = true;
    }
    for (uint32_t i = 0; i < list->count && kept < self->groups_max; i++) {
        struct shortfall *each = &list->items[i];
        if (each->count > 0) {
            shortfall_trim(each);
            each->incomplete |= each->reads_cover;
        }
        if (each->count > 0 || each->incomplete) {
            list->items[kept++] = *each;
        }
    }
    list->count = kept;
}

static enum status fetch_go_on(struct stage_fetch *self, struct stage_env *env)
{
    if (!env->round.opened && !self->among_likely) {
        fetch_end_first_listing(self, env);
        self->among_likely = true;
        TRY(fetch_begin_listing(self, env));
    }
    if (env->round.opened) {
        return STATUS_OK;
    }
    for (uint32_t i = 0; i < self->listed_count && self->passes == 0; i++) {
        struct shortfall *each = self->listed[i];
        each->count =
            each->count > 0 ? hash_list_sort(each->hashes, each->count).count : 0;
    }
    return fetch_choose(&self->shortfalls, self->pins->stock, self->passes++, env,
                        &self->chosen);
}

static enum status fetch_start(void *stage, struct stage_env *env)
{
    struct stage_fetch *self = stage;
    const struct shortfalls *list = &self->shortfalls;
    if (self->passes == 0) {
        self->groups_max = stage_min(list->count - list->boost_count + FETCH_BOOSTS_MAX,
                                     FETCH_GROUPS_MAX);
        TRY(fetch_begin_listing(self, env));
    }
    return fetch_go_on(self, env);
}

static enum status fetch_resume(void *stage, struct stage_env *env)
{
    TRY(fetch_ask(stage, env));
    return fetch_go_on(stage, env);
}

const struct stage_ops stage_fetch_ops = {
    .start = fetch_start, .reply = fetch_reply, .resume = fetch_resume};
