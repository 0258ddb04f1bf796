/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/encode.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/impressions.h"
#include "shard/storage/key.h"
#include "shard/storage/store.h"

struct customer_shard *customer_new(const struct customer_options *options,
                                    const struct customer_sink *sink)
{
    struct customer_shard *shard = memory_zalloc(sizeof *shard);
    ASSERT(options->session_gap_ms > 0 && options->session_items_max > 0);
    ASSERT(options->range.first <= options->range.last);
    shard->options = *options;
    shard->sink = *sink;
    if (shard->options.event_ids_max == 0) {
        shard->options.event_ids_max = CUSTOMER_EVENT_IDS_DEFAULT;
    }
    if (shard->options.requests_max == 0) {
        shard->options.requests_max = CUSTOMER_REQUESTS_DEFAULT;
    }
    if (shard->options.memory_events_max == 0) {
        shard->options.memory_events_max = CUSTOMER_MEMORY_EVENTS_DEFAULT;
    }
    if (shard->options.idle_rows_max == 0) {
        shard->options.idle_rows_max = CUSTOMER_IDLE_ROWS_DEFAULT;
    }
    list_init(&shard->request_order);
    list_init(&shard->request_gone);
    list_init(&shard->touched);
    list_init(&shard->dirty);
    list_init(&shard->erased);
    list_init(&shard->erasing);
    eviction_init(&shard->eviction);
    import_lanes_init(&shard->lanes);
    list_init(&shard->dirty_requests);
    list_init(&shard->flying);
    personas_init(&shard->personas, options->store);
    event_ids_init(&shard->ids);
    shard->outbox = outbox_new();
    shard->orders = orders_new(options->store);
    shard->markers = erased_new();
    shard->privacy = privacy_feed_new();
    session_cut_init(&shard->cut);
    return shard;
}

void customer_free(struct customer_shard *shard)
{
    if (shard != NULL) {
        customer_memory_close(shard);
        outbox_free(shard->outbox);
        orders_free(shard->orders);
        erased_free(shard->markers);
        privacy_feed_free(shard->privacy);
        free(shard);
    }
}

/* --- Load -------------------------------------------------------------------------------- */

/* Event ids and requests come in key order and must be remembered in log order. */
struct load {
    struct customer_shard *shard;
    struct customer_row *run; /* whose events were read last; NULL: nobody's */
    struct hash128 cold;      /* the last actor with evicted events */
    struct hash128 counted;   /* the last of `actors` */
    uint64_t actors;          /* with events of their own */
    struct load_mark {
        struct hash128 actor;
        struct row_mark mark;
    } * marks; /* of one hash */
    size_t mark_count;
    size_t mark_next;
    size_t mark_capacity;
    struct load_id {
        struct hash128 id;
        int64_t log_ms;
        struct customer_row *row;
    } * ids;
    size_t id_count;
    size_t id_capacity;
    struct request_row *requests;
    size_t request_count;
    size_t request_capacity;
};

static enum status load_profile(struct load *load, struct hash128 customer,
                                struct slice value)
{
    struct customer_profile profile;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = row_profile_decode(value, &arena, &profile);
    if (status == STATUS_OK) {
        struct customer_row *row = customer_find_or_add(load->shard, customer);
        row->profile = memory_copy(value.data, value.size);
        row->profile_size = value.size;
        row->stored = true;
        row->etag = profile.etag;
        row->profile_withdrawn = customer_profile_withdrawn(&profile);
        persona_refresh_row(load->shard, row);
        load->shard->profiles++;
        load->shard->profile_bytes += value.size;
    }
    arena_close(&arena);
    return status;
}

/* A run that ended before the horizon had left memory. */
static void load_end_run(struct load *load)
{
    struct customer_shard *shard = load->shard;
    struct customer_row *row = load->run;
    load->run = NULL;
    if (row != NULL && row->last_ms < shard->trimmed.evidence_before_ms) {
        customer_run_clear(shard, row);
        load->cold = row->id;
        if (customer_row_empty(row)) {
            customer_row_drop(shard, row);
        }
    }
}

/* CHECKSUM when a block of the customer is missing. */
static enum status load_join_run(struct load *load, struct hash128 customer,
                                 uint64_t ordinal)
{
    struct customer_row *row = load->run;
    if (row != NULL && row->id.high == customer.high && row->id.low == customer.low &&
        ordinal == customer_run_end(row)) {
        return STATUS_OK;
    }
    load_end_run(load);
    row = customer_find_or_add(load->shard, customer);
    if (row->event_count > 0 || ordinal > load->shard->trimmed.ordinal_base) {
        return STATUS_CHECKSUM;
    }
    load->run = row;
    return STATUS_OK;
}

/* Marks come before the events of their hash, in the same order. */
static enum status load_mark(struct load *load, struct hash128 customer,
                             struct slice value)
{
    if (load->mark_count > 0 && load->marks[0].actor.high != customer.high) {
        load->mark_count = load->mark_next = 0;
    }
    memory_reserve((void **)&load->marks, &load->mark_capacity, load->mark_count + 1,
                   sizeof *load->marks);
    load->marks[load->mark_count].actor = customer;
    return row_mark_decode(value, &load->marks[load->mark_count++].mark);
}

static const struct row_mark *load_mark_of(struct load *load, struct hash128 customer)
{
    while (load->mark_next < load->mark_count &&
           customer_below(load->marks[load->mark_next].actor, customer)) {
        load->mark_next++;
    }
    return load->mark_next < load->mark_count &&
                   persona_same(load->marks[load->mark_next].actor, customer)
               ? &load->marks[load->mark_next].mark
               : NULL;
}

/* Without a mark, the row's run has been joined. */
static enum status load_event(struct load *load, struct customer_row *row,
                              const struct row_mark *mark, const struct row_event *event,
                              uint64_t ordinal)
{
    struct customer_shard *shard = load->shard;
    const uint64_t new_ordinal = mark != NULL ? mark->new_ordinal : 0;
    if (row->event_count == 0) {
        row->from_ordinal = ordinal;
        row->first_ordinal = ordinal > new_ordinal ? ordinal : new_ordinal;
        row->whole = !persona_same(load->cold, row->id);
        row->stored = true;
    }
    if (ordinal < new_ordinal) {
        row->restored_count++;
    } else if (ordinal != customer_run_end(row)) {
        return STATUS_CHECKSUM;
    } else if (event->event.origin != CUSTOMER_ORIGIN_COPY && event->event.line == 0 &&
               event->log_ms >= customer_ids_from_ms(shard)) {
        MEMORY_APPEND(
            load->ids, load->id_count, load->id_capacity,
            (struct load_id){customer_event_identity(row->id, event->event.event_id),
                             event->log_ms, row});
    }
    customer_run_load(shard, row, event, ordinal);
    return STATUS_OK;
}

static void load_count(struct load *load, struct hash128 customer)
{
    load->shard->events++;
    if (!persona_same(load->counted, customer)) {
        struct customer_row *row = customer_find(load->shard, customer);
        if (row != NULL) {
            row->has_events = true;
        }
        load->counted = customer;
        load->actors++;
    }
}

static enum status load_events(struct load *load, struct hash128 customer,
                               uint64_t ordinal, struct slice value)
{
    const struct row_mark *mark = load_mark_of(load, customer);
    struct customer_row *row = NULL;
    struct row_events_reader reader;
    struct row_event event;
    enum status status;
    TRY(mark == NULL ? load_join_run(load, customer, ordinal) : STATUS_OK);
    TRY(row_events_open(&reader, value));
    for (; (status = row_events_next(&reader, &event)) == STATUS_OK; ordinal++) {
        if (event.event.origin != CUSTOMER_ORIGIN_COPY) {
            load_count(load, customer);
        }
        if (mark != NULL && ordinal < mark->from_ordinal) {
            load->cold = customer;
            continue;
        }
        row = row != NULL ? row : customer_find_or_add(load->shard, customer);
        TRY(load_event(load, row, mark, &event, ordinal));
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status load_request(struct load *load, uint64_t anchor, struct slice id,
                                struct slice value)
{
    struct request_row request = {.anchor = anchor, .stored = true};
    request.id.high = load_be64(id.data);
    request.id.low = load_be64(id.data + 8);
    TRY(row_request_decode(value, &request.row));
    MEMORY_APPEND(load->requests, load->request_count, load->request_capacity, request);
    return STATUS_OK;
}

static enum status load_shard_row(struct load *load, struct slice value)
{
    struct row_shard row;
    TRY(row_shard_decode(value, &row));
    load->shard->log_ms = row.log_ms;
    load->shard->event_floor_ms = row.event_floor_ms;
    load->shard->request_floor_ms = row.request_floor_ms;
    load->shard->trimmed = row.trimmed;
    load->shard->limits = row.limits;
    load->shard->cache = row.cache;
    customer_limits_tell(load->shard);
    return STATUS_OK;
}

/* It says which of the other rows belong in memory. */
static enum status load_shard_row_first(struct load *load)
{
    const struct customer_options *options = &load->shard->options;
    struct buffer key = {0}, value = {0};
    row_key_shard(&key, options->range.first);
    enum status status = store_get(options->store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = load_shard_row(load, buffer_slice(&value));
    }
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status load_lane(struct load *load, struct slice id, struct slice value)
{
    struct hash128 import_id = {load_be64(id.data), load_be64(id.data + 8)};
    struct import_lanes *lanes = &load->shard->lanes;
    return id.size == 16 ? import_lanes_load(lanes, import_id, value)
                         : import_lanes_load_block(lanes, import_id,
                                                   load_be64(id.data + 16), value);
}

static enum status load_row(struct load *load, struct slice key, struct slice value)
{
    struct key_state parts;
    struct hash128 customer;
    if (!key_parse_state(key, &parts)) {
        return STATUS_CHECKSUM;
    }
    customer.high = parts.hash;
    customer.low = parts.id.size >= 8 ? load_be64(parts.id.data) : 0;
    switch (parts.kind) {
    case ROW_MARK:
        return parts.id.size == 8 ? load_mark(load, customer, value) : STATUS_CHECKSUM;
    case ROW_PROFILE:
        return parts.id.size == 8 ? load_profile(load, customer, value) : STATUS_CHECKSUM;
    case ROW_EVENTS:
        return parts.id.size == 16
                   ? load_events(load, customer, load_be64(parts.id.data + 8), value)
                   : STATUS_CHECKSUM;
    case ROW_PERSONA:
        return parts.id.size == 8 ? personas_load(load->shard, customer, value)
                                  : STATUS_CHECKSUM;
    case ROW_TRIGGERS:
        return parts.id.size == 8 ? outbox_load(load->shard->outbox, customer, value)
                                  : STATUS_CHECKSUM;
    case ROW_ORDER:
        return orders_load(load->shard->orders, &parts, value);
    case ROW_PRIVACY:
        return privacy_feed_load(load->shard->privacy, &parts, value);
    case ROW_ERASED:
        return parts.id.size == 0 ? erased_load(load->shard->markers, parts.hash, value)
                                  : STATUS_CHECKSUM;
    case ROW_REQUEST:
        return parts.id.size == 16 ? load_request(load, parts.hash, parts.id, value)
                                   : STATUS_CHECKSUM;
    case ROW_LANE:
        return parts.id.size == 16 ? load_lane(load, parts.id, value) : STATUS_CHECKSUM;
    case ROW_REFUSED:
        return parts.id.size == IMPORT_BLOCK_ID_BYTES ? load_lane(load, parts.id, value)
                                                      : STATUS_CHECKSUM;
    case ROW_SHARD:
        return parts.id.size == 0 ? load_shard_row(load, value) : STATUS_CHECKSUM;
    default:
        return STATUS_VERSION; /* a kind from the future */
    }
}

void customer_key_bounds(const struct customer_shard *shard, struct buffer *start,
                         struct buffer *end)
{
    const struct customer_options *options = &shard->options;
    struct key_range range = {
        .start = options->range.first,
        .end = options->range.last == UINT64_MAX ? 0 : options->range.last + 1};
    key_bounds_range(KEY_TABLE_CUSTOMER, range, start, end);
}

static enum status load_rows(struct load *load)
{
    const struct customer_options *options = &load->shard->options;
    struct buffer start, end;
    struct store_cursor *cursor = NULL;
    buffer_init(&start);
    buffer_init(&end);
    customer_key_bounds(load->shard, &start, &end);
    struct store_scan scan = {
        .start = buffer_slice(&start), .end = buffer_slice(&end), .uncached = true};
    enum status status = store_cursor_open(options->store, &scan, &cursor);
    while (status == STATUS_OK && cursor->valid) {
        status = load_row(load, cursor->key, cursor->value);
        customer_evict_idle(load->shard);
        if (status == STATUS_OK) {
            store_cursor_next(cursor);
        }
    }
    if (status == STATUS_OK) {
        status = cursor->status;
    }
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

static int id_compare(const void *left, const void *right)
{
    const struct load_id *a = left, *b = right;
    return a->log_ms < b->log_ms ? -1 : a->log_ms > b->log_ms;
}

static int request_compare(const void *left, const void *right)
{
    const struct request_row *a = left, *b = right;
    return a->row.log_ms < b->row.log_ms ? -1 : a->row.log_ms > b->row.log_ms;
}

static void load_remember(struct load *load)
{
    struct customer_shard *shard = load->shard;
    if (load->id_count > 0) {
        qsort(load->ids, load->id_count, sizeof *load->ids, id_compare);
    }
    for (size_t i = 0; i < load->id_count; i++) {
        const struct load_id *entry = &load->ids[i];
        if (!event_ids_has(&shard->ids, entry->id)) {
            customer_remember_event(shard, entry->row, entry->id, entry->log_ms);
        }
    }
    if (load->request_count > 0) {
        qsort(load->requests, load->request_count, sizeof *load->requests,
              request_compare);
    }
    for (size_t i = 0; i < load->request_count; i++) {
        const struct request_row *request = &load->requests[i];
        customer_request_add(shard, request->id, request->anchor, &request->row)->stored =
            true;
    }
}

enum status customer_load(struct customer_shard *shard)
{
    struct load load = {.shard = shard};
    ASSERT(shard->customers.count == 0);
    TRY(load_shard_row_first(&load));
    enum status status = load_rows(&load);
    if (status == STATUS_OK) {
        load_end_run(&load);
        outbox_loaded(shard->outbox);
        load_remember(&load);
        /* The order of this walk does not matter: the sink's content is a set. */
        for (struct map_node *node = map_next(&shard->customers, NULL); node != NULL;) {
            struct customer_row *row = CONTAINER_OF(node, struct customer_row, node);
            node = map_next(&shard->customers, node);
            customer_derive(shard, row);
            if (customer_row_empty(row)) {
                customer_row_drop(shard,
                                  row); /* of a customer whose copies had left memory */
            } else {
                load.actors -= row->has_events;
            }
        }
        shard->census = (struct census){.absent = load.actors};
    }
    free(load.ids);
    free(load.marks);
    free(load.requests);
    return status != STATUS_OK ? status : customer_take_failure(shard);
}

/* --- Counters and digest ------------------------------------------------------------------- */

struct customer_counters customer_counters(const struct customer_shard *shard)
{
    return (struct customer_counters){
        .customers = shard->customers.count - shard->copy_rows + shard->census.absent,
        .profiles = shard->profiles,
        .events = shard->events,
        .events_erased = shard->events_erased,
        .memory_events = shard->memory_events,
        .sessions = shard->sessions,
        .memory_bytes =
            (shard->customers.count + shard->persons) * sizeof(struct customer_row) +
            shard->memory_events * sizeof(struct session_event) +
            shard->places * sizeof(uint64_t) +
            shard->left_out * sizeof(struct customer_left_out) +
            shard->impression_slots * sizeof(struct customer_impression) +
            shard->imported_ids * 2 * sizeof(uint64_t) +
            shard->sessions * sizeof(struct told_session) + pooling_bytes(shard) +
            shard->ids.capacity *
                (sizeof *shard->ids.ring + 2 * sizeof *shard->ids.index) +
            shard->requests.count * sizeof(struct request_row) +
            outbox_bytes(shard->outbox) + orders_bytes(shard->orders) +
            erased_bytes(shard->markers) + privacy_feed_bytes(shard->privacy) +
            shard->personas.bytes + shard->personas.cold.bytes + shard->dirty_bytes,
    };
}

int64_t customer_log_ms(const struct customer_shard *shard)
{
    return shard->log_ms;
}

static uint64_t digest_event(uint64_t digest, const struct session_event *event)
{
    digest = hash_mix(digest ^ (uint64_t)event->occurred_ms);
    digest = hash_mix(digest ^ event->ordinal);
    digest = hash_mix(digest ^ event->sku_hash);
    digest = hash_mix(digest ^ event->explicit_hash);
    return hash_mix(digest ^ ((uint64_t)event->quantity << 8 | event->kind));
}

static uint64_t digest_customer(const struct customer_row *row)
{
    uint64_t digest = hash_mix(row->id.high ^ hash_mix(row->id.low)), imported = 0;
    digest ^= hash64(slice_of(row->profile, row->profile_size), row->event_count);
    for (uint32_t i = 0; i < row->event_kept; i++) {
        digest = digest_event(digest, &row->events[i]);
        if (row->places != NULL && row->places[i] != 0) {
            digest = hash_mix(digest ^ row->places[i]);
        }
    }
    for (uint32_t i = 0; i < row->told.count; i++) {
        digest = hash_mix(digest ^ row->told.sessions[i].session_hash ^
                          hash_mix(row->told.sessions[i].content));
    }
    for (uint32_t i = 0; i < row->imported.capacity; i++) {
        imported +=
            ((const uint64_t *)row->imported.slots)[i]; /* in whatever order they came */
    }
    return hash_mix(digest ^ imported);
}

static uint64_t digest_request(const struct request_row *request)
{
    uint64_t digest = hash_mix(request->id.high ^ hash_mix(request->id.low));
    digest = hash_mix(digest ^ request->row.fingerprint);
    digest = hash_mix(digest ^ (uint64_t)request->row.log_ms);
    if (request->row.erased.log_index != 0) {
        digest = hash_mix(digest ^ request->row.erased.log_index);
        digest = hash_mix(digest ^ request->row.erased.events);
        digest = hash_mix(digest ^ (request->row.erased.sessions << 1 ^
                                    customer_erasure_flags(&request->row.erased)));
    }
    return hash_mix(digest ^ request->row.etag ^ (uint64_t)request->row.status << 1 ^
                    request->row.created);
}

static uint64_t digest_cache(const struct row_cache *cache)
{
    struct buffer bytes = {0};
    row_cache_encode(&bytes, cache);
    uint64_t digest = cache->version > 0 ? hash64(buffer_slice(&bytes), 0) : 0;
    buffer_close(&bytes);
    return digest;
}

/* Sums, so that the order of the maps does not matter. */
static uint64_t digest_undivided(const struct customer_shard *shard)
{
    uint64_t digest = 0;
    if (shard->trimmed.ids_before_ms != 0) {
        digest += hash64(slice_of(&shard->trimmed, sizeof shard->trimmed), 0);
    }
    digest += customer_limits_digest(shard) + digest_cache(&shard->cache);
    digest += shard->personas.digest;
    digest += import_lanes_digest(&shard->lanes);
    digest += outbox_digest(shard->outbox);
    digest += orders_digest(shard->orders) + erased_digest(shard->markers);
    digest += privacy_feed_digest(shard->privacy);
    digest += hash_mix((uint64_t)shard->log_ms);
    digest += hash_mix((uint64_t)shard->event_floor_ms + 1);
    return digest + hash_mix((uint64_t)shard->request_floor_ms + 2);
}

uint64_t customer_digest_part(const struct customer_shard *shard, struct digest_part part)
{
    uint64_t digest = part.index == 0 ? digest_undivided(shard) : 0;
    digest += event_ids_digest(&shard->ids, part);
    for (struct map_node *node = digest_part_next(part, &shard->customers, NULL);
         node != NULL; node = digest_part_next(part, &shard->customers, node)) {
        const struct customer_row *row = CONTAINER_OF(node, struct customer_row, node);
        digest += customer_row_empty(row) ? 0 : digest_customer(row);
    }
    for (struct map_node *node = digest_part_next(part, &shard->requests, NULL);
         node != NULL; node = digest_part_next(part, &shard->requests, node)) {
        digest += digest_request(CONTAINER_OF(node, struct request_row, node));
    }
    return digest;
}

uint64_t customer_digest(const struct customer_shard *shard)
{
    return customer_digest_part(shard, DIGEST_WHOLE);
}
