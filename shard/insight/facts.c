/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/facts.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/customer/persona.h"
#include "shard/insight/facts_cache.h"
#include "shard/insight/sku_places.h"

#define FACTS_OF_EVENTS                                                                  \
    (FACTS_ACTIVITY | FACTS_EXPECTED | FACTS_SKUS | FACTS_VIEWED | FACTS_WISHLIST |      \
     FACTS_CART | FACTS_YEAR)

enum {
    WALK_EVENTS_MIN = 48,
    WALK_GROWTH = 7,
    WALK_EVENTS_MANY = 1024,
    DIGEST_CACHED_EVENTS_MAX = 1024, /* a longer one is too slow to send from a loop */
};

/* --- From events to facts -------------------------------------------------------------- */

/* Each class has its own limit, so that page views cannot displace orders. */
enum event_class {
    CLASS_ORDER,
    CLASS_INTENTION,
    CLASS_OTHER,
    CLASSES,
};

static enum event_class event_class_of(enum customer_event_kind kind)
{
    if (customer_event_is_of_order(kind)) {
        return CLASS_ORDER;
    }
    return kind == CUSTOMER_EVENT_CART_ADD || kind == CUSTOMER_EVENT_CART_REMOVE ||
                   kind == CUSTOMER_EVENT_WISHLIST || kind == CUSTOMER_EVENT_DISMISS ||
                   kind == CUSTOMER_EVENT_RATING
               ? CLASS_INTENTION
               : CLASS_OTHER;
}

static bool event_browses(const struct activity_event *event)
{
    return activity_advance(ACTIVITY_INACTIVE, event) == ACTIVITY_BROWSING;
}

struct facts_walk {
    const struct facts_query *query;
    struct arena *arena; /* has no limit */
    struct activity_event *events;
    size_t count;
    size_t capacity;
    uint32_t read;
    uint32_t taken[CLASSES];
    int64_t newest_ms[2]; /* of CLASS_OTHER, by event_browses */
    bool truncated;
};

/* Of the other events only the newest can change a summary, so beyond their limit only those count. */
static bool facts_walk_wants(struct facts_walk *walk, const struct activity_event *event)
{
    enum event_class class = event_class_of(event->kind);
    uint32_t most = FACTS_EVENTS_MAX;
    if (class == CLASS_OTHER && event->at_ms > walk->newest_ms[event_browses(event)]) {
        walk->newest_ms[event_browses(event)] = event->at_ms;
        most *= 2;
    }
    bool wanted = walk->taken[class] < most;
    walk->taken[class] += wanted;
    walk->truncated |= !wanted && class != CLASS_OTHER;
    return wanted;
}

static bool facts_visit(void *context, const struct customer_event *event,
                        int64_t recorded_ms)
{
    struct facts_walk *walk = context;
    struct activity_event taken = activity_event_of(event, FACTS_WALK_MAX - walk->read);
    taken.recorded_s = (uint32_t)(recorded_ms / 1000);
    if (walk->read++ == FACTS_WALK_MAX) {
        walk->truncated = true;
        return false;
    }
    if ((walk->query->as_of && event->occurred_ms > walk->query->now_ms) ||
        !facts_walk_wants(walk, &taken)) {
        return true;
    }
    if (walk->count == walk->capacity) {
        walk->capacity = walk->count + (walk->count < WALK_EVENTS_MANY
                                            ? walk->count * WALK_GROWTH + WALK_EVENTS_MIN
                                            : FACTS_EVENTS_MAX);
        struct activity_event *grown =
            arena_alloc(walk->arena, walk->capacity * sizeof *grown);
        walk->events = walk->count > 0
                           ? memcpy(grown, walk->events, walk->count * sizeof *grown)
                           : grown;
    }
    taken.sku_id = arena_slice(walk->arena, taken.sku_id);
    walk->events[walk->count++] = taken;
    return true;
}

/* The events of the reading's history, not settled. */
static enum status facts_history(struct facts_reading *reading,
                                 struct facts_walk *out_walk)
{
    *out_walk = (struct facts_walk){.query = &reading->query, .arena = &reading->scratch};
    TRY(history_copy_walk(&reading->history, facts_visit, out_walk));
    reading->facts.events_read = out_walk->read;
    reading->facts.known |= out_walk->read > 0;
    reading->facts.truncated = out_walk->truncated;
    return STATUS_OK;
}

enum status facts_events(struct history_copy *history, const struct facts_query *query,
                         struct arena *arena, struct activity_event **out_events,
                         size_t *out_count)
{
    struct facts_walk walk = {.query = query, .arena = arena};
    TRY(history_copy_walk(history, facts_visit, &walk));
    *out_events = walk.events;
    *out_count = walk.count;
    if (*out_count > 0) {
        activity_settle(*out_events, *out_count);
    }
    return STATUS_OK;
}

static void facts_summarize_skus(const struct activity_event *events, size_t count,
                                 struct arena *arena, struct facts *facts)
{
    struct favourite *skus = arena_alloc(arena, count * sizeof *skus);
    struct sku_places places;
    sku_places_init(&places, count);
    for (size_t i = 0; i < count; i++) {
        if (activity_is_purchase(&events[i]) &&
            customer_origin_has_taste(events[i].origin)) {
            uint32_t known = places.count,
                     place = sku_places_add(&places, events[i].sku_hash);
            uint32_t before = place < known ? skus[place].purchases : 0;
            skus[place] = (struct favourite){events[i].sku_id, before + 1};
        }
    }
    facts->skus = skus;
    facts->sku_count = (uint32_t)favourite_best(skus, places.count, FACTS_SKUS_MAX);
    sku_places_close(&places);
}

static bool facts_wants_list(uint32_t wants, enum interest list)
{
    return (wants >> list & FACTS_VIEWED) != 0;
}

static void facts_summarize_lists(const struct activity_event *events, size_t count,
                                  uint32_t wants, struct arena *arena,
                                  struct facts *facts)
{
    for (enum interest list = 0; list <= INTEREST_CART; list++) {
        const struct activity_event *found[FACTS_SKUS_MAX];
        size_t size =
            facts_wants_list(wants, list)
                ? interest_find(list, events, count, facts->now_ms, found, FACTS_SKUS_MAX)
                : 0;
        struct slice *ids = size > 0 ? arena_alloc(arena, size * sizeof *ids) : NULL;
        for (size_t i = 0; i < size; i++) {
            ids[i] = found[i]->sku_id;
        }
        facts->lists[list] = (struct facts_list){ids, (uint32_t)size};
    }
}

static const struct customer_money *facts_sum_spend(const struct activity_event *events,
                                                    size_t count, struct arena *arena,
                                                    uint32_t *out_count)
{
    struct customer_money *spend =
        arena_alloc(arena, FACTS_CURRENCIES_MAX * sizeof *spend);
    struct customer_money total = {0};
    for (*out_count = 0; *out_count < FACTS_CURRENCIES_MAX &&
                         activity_next_spend(events, count, &total);) {
        spend[(*out_count)++] = total;
    }
    return spend;
}

/* The year consists of local days, so a cached summary holds until midnight. */
static void facts_summarize_year(const struct activity_event *events, size_t count,
                                 struct slice calendar, struct arena *arena,
                                 struct facts *facts)
{
    const int64_t before = calendar_day(calendar, facts->now_ms) - FACTS_YEAR_DAYS;
    size_t first = 0;
    while (first < count && calendar_day(calendar, events[first].at_ms) <= before) {
        first++;
    }
    facts->year_orders = activity_count_orders(events, count, first);
    facts->year_spend =
        facts_sum_spend(events + first, count - first, arena, &facts->year_spend_count);
}

void facts_summarize(const struct activity_event *events, size_t count,
                     const struct facts_query *query, struct arena *arena,
                     struct facts *facts)
{
    int64_t newest_ms = count > 0 ? events[count - 1].at_ms : 0;
    *facts = (struct facts){.profile = facts->profile,
                            .variant_key = facts->variant_key,
                            .truncated = facts->truncated,
                            .events_read = (uint32_t)count};
    facts->now_ms = newest_ms > query->now_ms ? newest_ms : query->now_ms;
    facts->activity = activity_summarize(events, count, facts->now_ms, query->calendar);
    facts_summarize_lists(events, count, query->wants, arena, facts);
    if (facts->activity.purchase_days == 0) {
        return;
    }
    const struct lifetime_history *history = &facts->activity.history;
    facts->spend = facts_sum_spend(events, count, arena, &facts->spend_count);
    if (query->wants & FACTS_YEAR) {
        facts_summarize_year(events, count, query->calendar, arena, facts);
    }
    facts->churn_risk = lifetime_churn_risk(history, FACTS_HORIZON_DAYS);
    if (query->wants & FACTS_EXPECTED) {
        facts->expected_purchase_days = lifetime_purchases(history, FACTS_HORIZON_DAYS);
        facts->lifetime_purchase_days = lifetime_purchases(history, FACTS_LIFETIME_DAYS);
    }
    if (query->wants & FACTS_SKUS) {
        facts_summarize_skus(events, count, arena, facts);
    }
}

/* --- Cached summaries ------------------------------------------------------------------ */

/* A summary changes at midnight, and when an event leaves the funnel's window. */
static int64_t facts_until_ms(const struct activity_event *events, size_t count,
                              int64_t now_ms, struct slice calendar)
{
    int64_t midnight_ms = calendar_day_holds_ms(calendar, now_ms);
    for (size_t i = 0; i < count; i++) {
        int64_t leaves_ms = events[i].at_ms + ACTIVITY_FUNNEL_WINDOW_MS + 1;
        if (leaves_ms > now_ms) {
            return leaves_ms < midnight_ms ? leaves_ms : midnight_ms;
        }
    }
    return midnight_ms;
}

/* False if the event can change more than the funnel stage. */
static bool facts_entry_add(struct facts_entry *entry, const struct activity_event *event)
{
    if (customer_event_is_of_order(event->kind) ||
        event->kind == CUSTOMER_EVENT_CART_REMOVE || event->at_ms < entry->newest_ms ||
        event->at_ms + ACTIVITY_FUNNEL_WINDOW_MS < entry->until_ms) {
        return false;
    }
    for (enum interest list = 0; list <= INTEREST_CART; list++) {
        if (facts_wants_list(entry->wants, list) &&
            interest_depends_on(list, event->kind)) {
            return false;
        }
    }
    entry->newest_ms = event->at_ms;
    entry->facts.activity.stage = activity_advance(entry->facts.activity.stage, event);
    return true;
}

/* Most events are views and impressions between two requests: only those are read. */
static bool facts_entry_catch_up(const struct customer_shard *shard,
                                 struct facts_entry *entry, uint64_t end)
{
    struct customer_history page;
    struct arena scratch;
    uint64_t count = end - entry->mark.end;
    arena_init(&scratch, NULL, 0, 0);
    bool ok = count <= CUSTOMER_HISTORY_MAX &&
              customer_history(shard, entry->customer, end, (uint32_t)count, &scratch,
                               &page) == STATUS_OK &&
              page.event_count == count;
    for (uint64_t i = count; ok && i-- > 0;) {
        const struct activity_event event = activity_event_of(&page.events[i], 0);
        ok = facts_entry_add(entry, &event);
    }
    arena_close(&scratch);
    entry->mark.end = end;

    return ok;
}

/* Borrows from the cache. */
static bool facts_cache_get(const struct customer_shard *shard, struct facts_cache *cache,
                            const struct facts_query *query,
                            struct customer_history_mark mark, struct facts *out)
{
    struct facts_entry *entry =
        facts_cache_find(cache, query->customer, query->wants & FACTS_OF_EVENTS, mark);
    if (entry == NULL || entry->calendar != hash64(query->calendar, 0)) {
        return false;
    }
    uint64_t added = mark.end - entry->mark.end;
    if (added > 0 && !facts_entry_catch_up(shard, entry, mark.end)) {
        facts_cache_drop(cache, query->customer);
        return false;
    }
    int64_t now_ms = entry->newest_ms > query->now_ms ? entry->newest_ms : query->now_ms;
    *out = entry->facts;
    out->now_ms = now_ms;
    out->events_read = (uint32_t)added;
    return now_ms >= entry->from_ms && now_ms < entry->until_ms;
}

/* --- Digests --------------------------------------------------------------------------- */

static bool digest_keeps_all(enum customer_event_kind kind)
{
    return customer_event_is_of_order(kind) || kind == CUSTOMER_EVENT_CART_ADD ||
           kind == CUSTOMER_EVENT_CART_REMOVE;
}

/* Keeps what concerns carts and purchases. Of the rest only the newest browsing can change the
 * funnel stage, and only the newest of the others the clock. */
static size_t digest_thin(struct activity_event *events, size_t count)
{
    size_t newest[2] = {count, count}, kept = 0;
    for (size_t i = 0; i < count; i++) {
        size_t *best = &newest[event_browses(&events[i])];
        if (!digest_keeps_all(events[i].kind) &&
            (*best == count || events[i].at_ms > events[*best].at_ms)) {
            *best = i;
        }
    }
    size_t orders = 0;
    for (size_t i = 0; i < count; i++) {
        orders += event_class_of(events[i].kind) == CLASS_ORDER;
    }
    for (size_t i = 0; i < count && kept < FACTS_EVENTS_MAX; i++) {
        bool order = event_class_of(events[i].kind) == CLASS_ORDER;
        orders -= order;
        if (order ||
            (kept + orders < FACTS_EVENTS_MAX &&
             (digest_keeps_all(events[i].kind) || i == newest[0] || i == newest[1]))) {
            events[kept++] = events[i];
        }
    }
    return kept;
}

/* Thins the events into the reading's digest. */
static void digest_keep(struct facts_reading *reading, struct activity_event *events,
                        size_t count)
{
    count = digest_thin(events, count);
    for (size_t i = 0; i < count; i++) {
        events[i].sku_id = arena_slice(reading->arena, events[i].sku_id);
    }
    reading->digest->events = arena_copy(reading->arena, events, count * sizeof *events);
    reading->digest->event_count = (uint32_t)count;
    if (reading->cache != NULL && reading->facts.events_read > 0 && count > 0 &&
        count <= DIGEST_CACHED_EVENTS_MAX) {
        reading->entry = facts_entry_new(
            &(const struct facts_entry){.customer = reading->query.customer,
                                        .mark = reading->mark,
                                        .wants = FACTS_DIGEST,

                                        .events = events,
                                        .event_count = (uint32_t)count});
    }
}

/* Takes the digest's events from the cache, with those recorded since in front. */
static bool digest_catch_up(const struct customer_shard *shard,
                            struct facts_reading *reading)
{
    const struct facts_entry *entry = facts_cache_find(
        reading->cache, reading->query.customer, FACTS_DIGEST, reading->mark);
    if (entry == NULL) {
        return false;
    }
    uint64_t end = reading->mark.end, added = end - entry->mark.end;
    struct customer_history page = {0};
    if (added > 0 && (added > CUSTOMER_HISTORY_MAX ||
                      customer_history(shard, entry->customer, end, (uint32_t)added,
                                       &reading->scratch, &page) != STATUS_OK ||
                      page.event_count != added)) {
        return false;
    }
    size_t count = added + entry->event_count;
    struct activity_event *events =
        arena_alloc(&reading->scratch, count * sizeof *events);
    for (uint32_t i = 0; i < page.event_count; i++) {
        events[i] = activity_event_of(&page.events[i], 0);
    }
    memcpy(events + added, entry->events, entry->event_count * sizeof *events);
    reading->facts.events_read = (uint32_t)added;
    reading->facts.known = true;
    digest_keep(reading, events, count);
    return true;
}

/* Sets all of the digest but its events. */
static enum status digest_links(const struct customer_shard *shard, struct hash128 actor,
                                struct arena *arena, struct facts_digest *digest)
{
    struct persona persona;
    persona_get_uncopied(shard, actor, &persona);
    struct hash128 *links = arena_alloc(arena, (persona.link_count + 1) * sizeof *links);
    for (uint32_t i = persona.link_count; i-- > 0;) {
        links[digest->link_count++] = persona.links[i].visitor;
    }
    digest->links = links;
    digest->owner = persona.owned ? persona.owner : (struct hash128){0};
    return STATUS_OK;
}

/* Sets reading->digest, as yet without events, if the query calls for one. */
static enum status digest_begin(const struct customer_shard *shard,
                                struct facts_reading *reading)
{
    const struct facts_query *query = &reading->query;
    struct facts_digest digest = {0};
    bool always = (query->wants & FACTS_DIGEST) != 0;
    if (always || ((query->wants & FACTS_LINKED) && (query->wants & FACTS_OF_EVENTS))) {
        reading->facts.known = persona_row(shard, query->customer).size > 0;
        TRY(reading->facts.known
                ? digest_links(shard, query->customer, reading->arena, &digest)
                : STATUS_OK);
    }
    if (always || digest.link_count > 0) {
        reading->digest = arena_copy(reading->arena, &digest, sizeof digest);
        reading->facts.digest = reading->digest;
    }
    return STATUS_OK;
}

/* --- Reading --------------------------------------------------------------------------- */

static enum status facts_keep_list(struct facts_list *list, struct arena *arena)
{
    struct slice *ids = arena_alloc(arena, list->count * sizeof *ids);
    TRY(ids != NULL ? STATUS_OK : STATUS_TOO_LARGE);
    for (uint32_t i = 0; i < list->count; i++) {
        ids[i] = arena_slice(arena, list->sku_ids[i]);
        TRY(ids[i].size > 0 ? STATUS_OK : STATUS_TOO_LARGE);
    }
    list->sku_ids = ids;
    return STATUS_OK;
}

/* Moves what is wanted into the arena. */
static enum status facts_keep(struct facts *facts, uint32_t wants, struct arena *arena)
{
    if ((wants & FACTS_EXPECTED) == 0) {
        facts->expected_purchase_days = facts->lifetime_purchase_days = 0;
    }
    for (enum interest list = 0; list <= INTEREST_CART; list++) {
        if (facts_wants_list(wants, list) && facts->lists[list].count > 0) {
            TRY(facts_keep_list(&facts->lists[list], arena));
        } else {
            facts->lists[list] = (struct facts_list){0};
        }
    }
    if ((wants & FACTS_YEAR) == 0) {
        facts->year_orders = facts->year_spend_count = 0;
    }
    facts->year_spend =
        facts->year_spend_count == 0
            ? NULL
            : arena_copy(arena, facts->year_spend,
                         facts->year_spend_count * sizeof *facts->year_spend);
    facts->sku_count = wants & FACTS_SKUS ? facts->sku_count : 0;
    facts->spend =
        facts->spend_count == 0
            ? NULL
            : arena_copy(arena, facts->spend, facts->spend_count * sizeof *facts->spend);
    facts->skus =
        facts->sku_count == 0
            ? NULL
            : arena_copy(arena, facts->skus, facts->sku_count * sizeof *facts->skus);
    return (facts->spend_count > 0 && facts->spend == NULL) ||
                   (facts->year_spend_count > 0 && facts->year_spend == NULL) ||
                   (facts->sku_count > 0 && facts->skus == NULL)
               ? STATUS_TOO_LARGE
               : STATUS_OK;
}

static enum status facts_compute(struct facts_reading *reading)
{
    const struct facts_query *query = &reading->query;
    struct facts *facts = &reading->facts;
    struct facts_walk walk;
    TRY(facts_history(reading, &walk));
    struct activity_event *events = walk.events;
    size_t count = walk.count;
    if (count > 0) {
        activity_settle(events, count);
    }
    facts_summarize(events, count, query, &reading->scratch, facts);
    if (reading->cache != NULL && count > 0) {
        reading->entry = facts_entry_new(&(const struct facts_entry){
            .customer = query->customer,
            .mark = reading->mark,
            .wants = query->wants | FACTS_ACTIVITY,
            .calendar = hash64(query->calendar, 0),
            .newest_ms = events[count - 1].at_ms,
            .from_ms = facts->now_ms,
            .until_ms = facts_until_ms(events, count, facts->now_ms, query->calendar),
            .facts = *facts});
    }
    struct favourite *skus =
        arena_alloc(&reading->scratch, facts->sku_count * sizeof *skus);
    for (uint32_t i = 0; i < facts->sku_count; i++) {
        skus[i] = facts->skus[i];
        skus[i].name = arena_slice(reading->arena, skus[i].name);
    }
    facts->skus = skus;
    return facts_keep(facts, query->wants, reading->arena);
}

/* Whether the cache has completed what is wanted of the events. */
static bool facts_from_cache(const struct customer_shard *shard,
                             struct facts_reading *reading)
{
    if (reading->cache == NULL) {
        return false;
    }
    if (reading->digest != NULL) {
        return digest_catch_up(shard, reading);
    }
    return facts_cache_get(shard, reading->cache, &reading->query, reading->mark,
                           &reading->facts) &&
           facts_keep(&reading->facts, reading->query.wants, reading->arena) == STATUS_OK;
}

static enum status facts_read_profile(const struct customer_shard *shard,
                                      uint32_t if_wanted, struct facts_reading *reading)
{
    enum status status = reading->query.wants & if_wanted
                             ? customer_get(shard, reading->query.customer,
                                            reading->arena, &reading->facts.profile)
                             : STATUS_OK;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status facts_begin(const struct customer_shard *shard, struct facts_cache *cache,
                        const struct facts_query *query, struct arena *arena,
                        struct facts_reading *out_reading)
{
    const struct customer_peek peek = customer_peek(shard, query->customer);
    struct facts_reading *reading = out_reading;
    *reading =
        (struct facts_reading){.facts.now_ms = query->now_ms,
                               .query = *query,
                               .arena = arena,
                               .mark = {peek.mark.base + peek.members, peek.mark.end}};
    arena_init_scratch(&reading->scratch, arena, NULL, 0);
    if (peek.personalization_withdrawn) {
        reading->facts = (struct facts){.withdrawn = true};
        return facts_read_profile(shard, FACTS_CONTRACT, reading);
    }
    if (cache != NULL && !query->as_of) {
        reading->cache = cache;
        reading->erasures = facts_cache_ref(cache);
    }
    TRY(digest_begin(shard, reading));
    reading->walks = (reading->digest != NULL || (query->wants & FACTS_OF_EVENTS)) &&
                     !facts_from_cache(shard, reading);
    reading->facts.variant_key = peek.variant_key;
    if (reading->walks && peek.has_events) {
        TRY(history_copy_open_person(shard, query->customer, &reading->scratch,
                                     &reading->history));
    }
    return facts_read_profile(shard, FACTS_PROFILE, reading);
}

enum status facts_finish(struct facts_reading *reading)
{
    struct facts_walk walk;
    if (!reading->walks || reading->digest == NULL) {
        return reading->walks ? facts_compute(reading) : STATUS_OK;
    }
    TRY(facts_history(reading, &walk));
    digest_keep(reading, walk.events, walk.count);
    return STATUS_OK;
}

void facts_end(struct facts_reading *reading)
{
    if (reading->entry != NULL) {
        facts_cache_put(reading->cache, &reading->entry, reading->erasures);
    }
    facts_cache_free(reading->cache);
    reading->cache = NULL;
    history_copy_close(&reading->history);
    arena_close(&reading->scratch);
}

enum status facts_merge(const struct facts_query *query,
                        const struct facts *const *linked, struct arena *arena,
                        struct facts *facts)
{
    const struct facts_digest *parts[1 + PERSONA_LINKS_MAX] = {facts->digest};
    size_t part_count = 1, count = facts->digest->event_count, at = 0;
    for (uint32_t i = 0; i < facts->digest->link_count; i++) {
        const struct facts_digest *part = linked[i]->digest;
        if (part != NULL && persona_same(part->owner, query->customer)) {
            parts[part_count++] = part;
            count += part->event_count;
        }
    }
    struct arena scratch;
    arena_init(&scratch, NULL, 0, 0);
    struct activity_event *events = arena_alloc(&scratch, (count + 1) * sizeof *events);
    /* At equal times the customer's own events count as the later ones, as in GetInsights. */
    for (size_t part = 0; part < part_count; part++) {
        for (uint32_t i = 0; i < parts[part]->event_count; i++, at++) {
            events[at] = parts[part]->events[i];
            events[at].order = (uint32_t)(count - at);
            events[at].actor += (uint32_t)(2 * part);
        }
    }
    activity_settle(events, count);
    facts_summarize(events, count, query, &scratch, facts);
    enum status status = facts_keep(facts, query->wants, arena);
    arena_close(&scratch);
    return status;
}
