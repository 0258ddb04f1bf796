/* SPDX-License-Identifier: Apache-2.0 */
/* A customer shard: the profiles, events and sessions of shard/customer, and their indexes. */
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/customer/orders.h"
#include "shard/customer/persona_context.h"
#include "shard/query/customer_types.h"
#include "shard/replica/customer_indexes.h"
#include "shard/replica/machine.h"
#include "shard/replica/pooled_indexes.h"
#include "shard/replica/recall_job.h"

struct machine_customer {
    struct machine machine;
    struct customer_shard *shard;
    struct customer_indexes indexes;
    struct pooled_indexes pooled;
    struct facts_cache *facts; /* no part of the state */
    uint64_t buckets;          /* virtual buckets that the range holds */
    uint64_t index;            /* of the newest entry begun, or loaded */
    uint64_t loaded_index;
    uint64_t shard_id;
    struct shard_allowance allowance;
    uint64_t trimmed_from_bytes; /* of evidence, when the last trim was planned */
    size_t step_bytes;           /* of one eviction or step of a rebuild */
    bool in_entry;               /* stays set if the replica stops at a command */
    bool capped;                 /* level 1 */
    /* For replica_take_erased; no part of the state. */
    struct hash128 erased[REPLICA_ERASED_MAX];
    uint32_t erased_count;
    bool erased_known; /* these are all */
};

enum {
    MILLISECONDS = 1000,
    /* Some ten events. Each makes its session anew in the evidence, which costs some 10 us,
     * where a stock command costs one. */
    ENTRY_BYTES_MAX = 512,
    /* What the indexes take per thing, with the allocator's share and room to grow. */
    INDEX_SESSION_BYTES = 80,
    INDEX_POSTING_BYTES = 16,
    INDEX_HISTORY_BYTES = 256,
    INDEX_HISTORY_POSTING_BYTES = 48,
    STEP_BYTES_MAX = 64 * 1024,
    LIMIT_STEP_SESSIONS = 64, /* per bucket, that one entry lists or unlists */
};

_Static_assert(SESSION_PERIOD_MS == DEGREE_PERIOD_MS, "an actor counts once per period");

static struct machine_customer *customer_of(struct machine *machine)
{
    return CONTAINER_OF(machine, struct machine_customer, machine);
}

static const struct machine_customer *customer_of_const(const struct machine *machine)
{
    return (const struct machine_customer *)(const void *)machine; /* first member */
}

/* NULL while those by product are incomplete. */
static const struct customer_indexes *
customer_machine_indexes(const struct machine_customer *customer, bool by_product)
{
    return !by_product                 ? &customer->indexes
           : customer->pooled.complete ? &customer->pooled.indexes
                                       : NULL;
}

static void customer_machine_free(struct machine *machine)
{
    struct machine_customer *customer = customer_of(machine);
    customer_free(customer->shard);
    customer_indexes_close(&customer->indexes);
    pooled_indexes_close(&customer->pooled);
    facts_cache_free(customer->facts);
    free(customer);
}

static enum status customer_machine_load(struct machine *machine, uint64_t index)
{
    customer_of(machine)->index = customer_of(machine)->loaded_index = index;
    TRY(customer_load(customer_of(machine)->shard));
    pooled_indexes_load(&customer_of(machine)->pooled, index);
    return STATUS_OK;
}

/* The leader's messages and waits look up personas too, but need none that can be cold. */
static void customer_machine_forget_failure(const struct machine_customer *customer)
{
    const enum status ignored = customer_take_failure(customer->shard);
    (void)ignored;
}

static void customer_machine_begin(struct machine *machine,
                                   const struct apply_position *position)
{
    customer_machine_forget_failure(customer_of(machine));
    customer_of(machine)->index = position->index;
    customer_of(machine)->in_entry = true;
    histories_set_index(customer_of(machine)->indexes.histories, position->index);
    if (customer_of(machine)->pooled.started) {
        histories_set_index(customer_of(machine)->pooled.indexes.histories,
                            position->index);
    }
    customer_of(machine)->capped = position->feature_level < FEATURE_LEVEL_2;
    customer_set_feature_level(customer_of(machine)->shard, position->feature_level);
    customer_entry_begin(customer_of(machine)->shard, position->index, position->log_ms);
}

static void customer_machine_note_erased(struct machine_customer *customer,
                                         struct hash128 who)
{
    facts_cache_forget(customer->facts, who);
    if (customer->erased_count == REPLICA_ERASED_MAX) {
        customer->erased_known = false;
    } else {
        customer->erased[customer->erased_count++] = who;
    }
}

static enum replica_erased customer_machine_take_erased(struct machine *machine,
                                                        struct hash128 *out_customer)
{
    struct machine_customer *customer = customer_of(machine);
    if (!customer->erased_known) {
        memset(customer->erased, 0, sizeof customer->erased);
        customer->erased_count = 0;
        customer->erased_known = true;
        return REPLICA_ERASED_ANYBODY;
    }
    if (customer->erased_count == 0) {
        return REPLICA_ERASED_NOBODY;
    }
    *out_customer = customer->erased[--customer->erased_count];
    customer->erased[customer->erased_count] = (struct hash128){0};
    return REPLICA_ERASED_ONE;
}

/* It names the harmless kinds, so that a new kind counts as a withdrawal. */
static bool customer_may_withdraw(enum customer_command_kind kind)
{
    return kind != CUSTOMER_RECORD && kind != CUSTOMER_SALE && kind != CUSTOMER_TICK &&
           kind != CUSTOMER_TRIGGERS;
}

static enum status customer_machine_apply(struct machine *machine, struct slice bytes,
                                          struct arena *decode, struct arena *answers,
                                          struct replica_outcome *out)
{
    out->kind = REPLICA_CUSTOMER;
    struct customer_command command;
    enum status status = command_decode_customer(bytes, decode, &command);
    if (status == STATUS_VERSION) {
        return status;
    }
    if (status == STATUS_OK) {
        if (customer_may_withdraw(command.kind)) {
            histories_note_withdrawal(customer_of(machine)->indexes.histories);
            if (customer_of(machine)->pooled.started) {
                histories_note_withdrawal(customer_of(machine)->pooled.indexes.histories);
            }
        }
        machine->applied_checkout |= command.kind == CUSTOMER_SALE;
        customer_apply(customer_of(machine)->shard, &command, answers, &out->customer);
        TRY(customer_take_failure(customer_of(machine)->shard));
    } else {
        memset(&out->customer, 0, sizeof out->customer);
        out->customer.status = STATUS_INVALID;
    }
    out->status = out->customer.status;
    if (out->status == STATUS_OK && out->customer.erased.log_index != 0 &&
        !out->customer.replayed) {
        customer_machine_note_erased(customer_of(machine), command.kind == CUSTOMER_ERASE
                                                               ? command.erase.customer
                                                               : command.persona.actor);
    }
    return STATUS_OK;
}

static void customer_machine_end(struct machine *machine)
{
    customer_entry_end(customer_of(machine)->shard);
    customer_of(machine)->in_entry = false;
    machine->failure = customer_take_failure(customer_of(machine)->shard);
    const struct customer_turnover turnover =
        customer_take_turnover(customer_of(machine)->shard);
    if (turnover.evicted + turnover.restored > 0) {
        metric_add(METRIC_ACTORS_EVICTED, turnover.evicted);
        metric_add(METRIC_BUYERS_EVICTED, turnover.evicted_buyers);
        metric_add(METRIC_ACTORS_RESTORED, turnover.restored);
    }
}

/* What of the indexes leaves with their actors. */
static uint64_t indexes_actor_bytes(const struct customer_indexes *indexes)
{
    const struct evidence_counters sessions = evidence_counters(indexes->evidence);
    const struct histories_counters histories = histories_counters(indexes->histories);
    return (sessions.sessions + sessions.waiting) * INDEX_SESSION_BYTES +
           sessions.postings * INDEX_POSTING_BYTES +
           histories.customers * INDEX_HISTORY_BYTES +
           histories.postings * INDEX_HISTORY_POSTING_BYTES;
}

static uint64_t customer_machine_index_bytes(const struct machine_customer *customer)
{
    return indexes_actor_bytes(&customer->indexes) +
           (customer->pooled.started ? indexes_actor_bytes(&customer->pooled.indexes)
                                     : 0);
}

static uint64_t customer_machine_evidence_bytes(const struct machine_customer *customer)
{
    return customer_usage(customer->shard).evidence_bytes +
           customer_machine_index_bytes(customer);
}

static void customer_machine_allow(struct machine *machine,
                                   const struct shard_allowance *allowance)
{
    customer_of(machine)->allowance = *allowance;
}

static bool customer_machine_plan_limits(const struct machine_customer *customer,
                                         struct customer_trim *trim)
{
    if (!customer_limits_plan(customer->shard, &customer->allowance.sessions, trim)) {
        return false;
    }
    trim->limits.sessions_max = evidence_limit_step(
        customer->indexes.evidence, trim->limits.sessions_max, LIMIT_STEP_SESSIONS);
    return true;
}

static struct customer_allowance
customer_machine_allowance(const struct machine_customer *customer)
{
    const struct shard_allowance *given = &customer->allowance;
    return (struct customer_allowance){
        .evidence_bytes = given->evidence_bytes,
        .index_bytes = customer_machine_index_bytes(customer),
        .request_bytes = given->request_bytes,
        .retention_ms = given->event_retention_ms,
        /* With one byte, a rebuild ends for lack of room. */
        .rebuild_bytes = given->full ? given->rebuild_bytes > 0 : given->rebuild_bytes,
        .unanimous = given->unanimous && !given->full,
        .step_bytes = customer->step_bytes};
}

static int64_t customer_machine_rebuild_due(const struct machine_customer *customer)
{
    const struct customer_allowance allowance = customer_machine_allowance(customer);
    return customer_rebuild_due_ms(customer->shard, &allowance);
}

static bool customer_machine_plan(const struct machine_customer *customer,
                                  int64_t bounded_ms, struct customer_trim *out_trim)
{
    const struct customer_allowance allowance = customer_machine_allowance(customer);
    if (!customer_trim_plan(customer->shard, &allowance, bounded_ms, out_trim)) {
        *out_trim = (struct customer_trim){0};
        return customer_machine_plan_limits(customer, out_trim);
    }
    (void)customer_machine_plan_limits(customer, out_trim);
    return true;
}

static bool customer_machine_over(const struct machine_customer *customer)
{
    return !customer->capped && customer_usage(customer->shard).actors > 0 &&
           customer_machine_evidence_bytes(customer) > customer->allowance.evidence_bytes;
}

/* Events wait only while they come faster than trims make room. */
static enum status customer_machine_room(const struct machine_customer *customer,
                                         const struct command_peek *peek)
{
    const struct shard_allowance *allowance = &customer->allowance;
    if (allowance->full &&
        (peek->kind == CUSTOMER_RECORD || peek->kind == CUSTOMER_UPSERT ||
         peek->kind == CUSTOMER_PERSONA_ADD)) {
        return STATUS_MEMORY_FULL;
    }
    if (peek->kind == CUSTOMER_RECORD && customer_machine_over(customer)) {
        uint64_t used = customer_machine_evidence_bytes(customer);
        return used - used / 8 > allowance->evidence_bytes &&
                       used > customer->trimmed_from_bytes
                   ? STATUS_OVERLOADED
                   : STATUS_OK;
    }
    /* Above the three quarters from which old ids are evicted. Erasures have room beyond all others. */
    uint64_t room = peek->kind == CUSTOMER_ERASE ? allowance->request_bytes / 2 * 3
                                                 : allowance->request_bytes / 5 * 4;
    return !customer->capped && peek->has_request &&
                   customer_usage(customer->shard).request_bytes >= room &&
                   !customer_request_known(customer->shard, peek->request_id)
               ? STATUS_REQUEST_MEMORY_FULL
               : STATUS_OK;
}

static struct machine_pace customer_machine_pace(const struct machine *machine,
                                                 enum priority priority)
{
    const struct machine_customer *customer = customer_of_const(machine);
    const uint64_t limit = customer->allowance.request_bytes;
    (void)priority;
    return (struct machine_pace){
        .window_bytes = customer_usage(customer->shard).request_bytes < limit / 4 * 5
                            ? limit / 5
                            : 0};
}

static enum status customer_machine_admit(const struct machine *machine,
                                          const struct command_peek *peek, bool disk_full)
{
    if ((peek->kind == CUSTOMER_TRIGGERS || peek->kind == CUSTOMER_SALE) &&
        customer_of_const(machine)->allowance.full) {
        return STATUS_MEMORY_FULL;
    }
    if (peek->kind > CUSTOMER_REBUILD || peek->kind == CUSTOMER_TRIM) {
        return STATUS_VERSION;
    }
    if (disk_full && peek->kind != CUSTOMER_TICK && peek->kind != CUSTOMER_ERASE &&
        peek->kind != CUSTOMER_PERSONA) {
        return STATUS_DISK_FULL;
    }
    uint32_t events =
        peek->kind == CUSTOMER_RECORD ? command_peek_events(peek->payload) : 0;
    TRY(customer_machine_room(customer_of_const(machine), peek));
    return customer_room(customer_of_const(machine)->shard, events);
}

static int64_t customer_machine_next_due(const struct machine *machine)
{
    const struct machine_customer *customer = customer_of_const(machine);
    struct customer_trim trim;
    return customer_machine_over(customer) ||
                   customer_limits_plan(customer->shard, &customer->allowance.sessions,
                                        &trim)
               ? customer_log_ms(customer->shard) + 1
               : customer_machine_rebuild_due(customer);
}

static bool customer_machine_tick_wanted(const struct machine *machine,
                                         int64_t bounded_ms)
{
    const struct machine_customer *customer = customer_of_const(machine);
    struct customer_trim trim;
    /* While a cap refuses every write, nothing else would let log time pass. */
    return customer_machine_plan(customer, bounded_ms, &trim) ||
           customer_machine_rebuild_due(customer) <= bounded_ms ||
           (customer_usage(customer->shard).caps_percent >= 99 &&
            bounded_ms >= customer_log_ms(customer->shard) + MILLISECONDS);
}

static enum machine_due customer_machine_query_due(struct machine *machine,
                                                   const struct replica_query *query,
                                                   int64_t bounded_ms, bool names,
                                                   struct arena *scratch)
{
    (void)machine;
    (void)query;
    (void)bounded_ms;
    (void)names;
    (void)scratch;
    return MACHINE_DUE_NOTHING;
}

static enum status customer_machine_tick_make(struct machine *machine, int64_t bounded_ms,
                                              struct arena *scratch,
                                              struct slice *out_command)
{
    struct machine_customer *customer = customer_of(machine);
    struct customer_command command = {.kind = CUSTOMER_TICK};
    const struct customer_allowance allowance = customer_machine_allowance(customer);
    if (customer_machine_plan(customer, bounded_ms, &command.trim)) {
        command.kind = CUSTOMER_TRIM;
        customer_eviction_plan(customer->shard, &allowance, scratch, &command.trim);
        customer->trimmed_from_bytes = customer_machine_evidence_bytes(customer);
    } else if (customer_rebuild_plan(customer->shard, &allowance, bounded_ms, scratch,
                                     &command.restore)) {
        command.kind = CUSTOMER_RESTORE;
    }
    return command_encode_customer(&command, scratch, out_command);
}

static struct evidence *customer_machine_evidence(const struct machine *machine,
                                                  bool by_product,
                                                  struct recommend_query *search)
{
    const struct machine_customer *customer = customer_of_const(machine);
    search->buckets &= customer->buckets;
    const struct customer_indexes *indexes =
        customer_machine_indexes(customer, by_product);
    return indexes != NULL ? indexes->evidence : NULL;
}

static enum status customer_machine_context(const struct machine_customer *customer,
                                            const struct replica_customer_query *about,
                                            int64_t bounded_ms, struct arena *arena,
                                            struct replica_answer *out)
{
    const struct customer_context_query query = {.customer = about->customer,
                                                 .session_id = about->session_id,
                                                 .now_ms = bounded_ms,
                                                 .clicks_max = about->clicks_max};
    customer_read_context(customer->shard, &query, arena, &out->context);
    TRY(persona_context_attach(customer->shard, &query, about->count > 0, arena,
                               &out->context));
    if (about->actions_max == 0 ||
        (about->actions_without_clicks && out->context.click_count > 0)) {
        return STATUS_OK;
    }
    struct customer_actions *actions = &out->actions;
    TRY(customer_actions(customer->shard, about->customer, arena, actions));
    if (about->actions_max > CUSTOMER_EVIDENCE_EVENTS_MAX) {
        TRY(customer_actions_add_older(customer->shard, about->customer, arena, actions));
    }
    if (actions->action_count > about->actions_max) {
        actions->actions += actions->action_count - about->actions_max;
        actions->action_count = about->actions_max;
    }
    return STATUS_OK;
}

static enum status customer_machine_together(const struct machine_customer *customer,
                                             struct replica_read *read)
{
    const struct together_query *query = read->query->together;
    if (query->pair_count > TOGETHER_PAIRS_MAX) {
        return STATUS_INVALID;
    }
    const struct customer_indexes *indexes =
        customer_machine_indexes(customer, query->by_product);
    if (indexes == NULL) {
        return STATUS_OVERLOADED;
    }
    TRY(together_count(indexes->evidence, indexes->histories, query,
                       replica_read_slicing(read), read->arena, &read->answer->counts));
    read->answer->count_count = query->pair_count;
    return STATUS_OK;
}

static enum status customer_machine_search(const struct machine_customer *customer,
                                           struct replica_read *read)
{
    const struct recommend_customer_search *search = read->query->customer_search;
    struct recommend_customer_found *found = arena_zalloc(read->arena, sizeof *found);
    read->answer->customer_found = found;
    if (found == NULL) {
        return STATUS_TOO_LARGE;
    }
    const struct customer_indexes *indexes =
        customer_machine_indexes(customer, search->by_product);
    if (indexes == NULL) {
        return STATUS_OK; /* the missing sources lower the coverage */
    }
    if ((search->sources & LIST_CHECK_BIT) != 0) {
        const struct list_origin origin = {.shard_id = customer->shard_id,
                                           .loaded_index = customer->loaded_index,
                                           .applied_index = customer->index,
                                           .histories = indexes->histories};
        TRY(list_check_serve(&origin, &search->check, read->arena, &found->reports));
        found->sources |= LIST_CHECK_BIT;
    }
    return customer_indexes_search(indexes, search, customer->buckets, customer->index,
                                   read->arena, found);
}

static void customer_machine_read(const struct machine *machine,
                                  struct replica_read *read, int64_t bounded_ms)
{
    const struct machine_customer *customer = customer_of_const(machine);
    const struct replica_query *query = read->query;
    const struct replica_customer_query *about = &query->customer;
    struct replica_answer *out = read->answer;
    struct arena *arena = read->arena;
    customer_machine_forget_failure(customer);
    customer_evict_idle(customer->shard);
    switch (query->kind) {
    case REPLICA_QUERY_PROFILE:
        out->status =
            customer_get(customer->shard, about->customer, arena, &out->profile);
        if (out->status == STATUS_OK) {
            out->status = customer_event_count(customer->shard, about->customer,
                                               &out->profile.event_count);
        }
        break;
    case REPLICA_QUERY_CONTEXT:
        out->status = customer_machine_context(customer, about, bounded_ms, arena, out);
        if (read->feature_level < FEATURE_LEVEL_5) {
            out->context.returned_count = 0; /* older nodes cannot read it */
        }
        break;
    case REPLICA_QUERY_HISTORY:
        out->status = customer_history(customer->shard, about->customer, about->before,
                                       about->count, arena, &out->history);
        break;
    case REPLICA_QUERY_EVENTS:
        out->status = customer_events(
            customer->shard,
            &(const struct customer_place){about->customer, about->before}, about->count,
            arena, &out->events);
        break;
    case REPLICA_QUERY_SEARCH:
        out->status = customer_machine_search(customer, read);
        break;
    case REPLICA_QUERY_TOGETHER:
        out->status = customer_machine_together(customer, read);
        break;
    case REPLICA_QUERY_MESSAGE:
        out->status = machine_serve_query(
            &(struct query_context){.customers = customer->shard,
                                    .facts = customer->facts,
                                    .loaded_index = customer->loaded_index},
            read, bounded_ms);
        break;
    case REPLICA_QUERY_STATUS:
    case REPLICA_QUERY_DIRECTORY:
    case REPLICA_QUERY_DIGEST:
    case REPLICA_QUERY_MEMBERS:
    case REPLICA_QUERY_INVENTORY:
    case REPLICA_QUERY_SKU_SEARCH:
    case REPLICA_QUERY_TOKENS:
    default:
        out->status = STATUS_INVALID;
        break;
    }
    recall_job_begin(machine, customer->shard, read, bounded_ms);
    const enum status failure = customer_take_failure(customer->shard);
    out->status = failure != STATUS_OK ? failure : out->status;
}

static bool customer_machine_take_degrees(struct machine *machine,
                                          enum recommend_degrees kind,
                                          struct degree_delta *out_delta)
{
    struct machine_customer *customer = customer_of(machine);
    if (recommend_degrees_by_sku(kind) != kind) {
        return customer->pooled.complete &&
               customer_indexes_take_degrees(&customer->pooled.indexes,
                                             recommend_degrees_by_sku(kind),
                                             customer->index, out_delta);
    }
    return customer_indexes_take_degrees(&customer->indexes, kind, customer->index,
                                         out_delta);
}

static uint64_t customer_machine_pool(struct machine *machine, uint64_t now_us,
                                      bool *out_worked)
{
    return customer_of(machine)->in_entry
               ? UINT64_MAX
               : pooled_indexes_advance(&customer_of(machine)->pooled,
                                        customer_of(machine)->index, now_us, out_worked);
}

static void customer_machine_collect(struct machine *machine, struct store_batch *batch)
{
    customer_collect(customer_of(machine)->shard, batch);
}

static void customer_machine_flushed(struct machine *machine, uint64_t index)
{
    customer_flushed(customer_of(machine)->shard, index);
}

static uint64_t customer_machine_dirty_bytes(const struct machine *machine)
{
    return customer_dirty_bytes(customer_of_const(machine)->shard);
}

static uint64_t customer_machine_digest(const struct machine *machine,
                                        struct digest_part part)
{
    const struct machine_customer *customer = customer_of_const(machine);
    uint64_t digest = customer_digest_part(customer->shard, part);
    digest = hash_mix(digest) ^ evidence_digest_part(customer->indexes.evidence, part);
    return hash_mix(digest) ^ histories_digest_part(customer->indexes.histories, part);
}

static void customer_machine_counters(const struct machine *machine,
                                      struct replica_status *out_status)
{
    const struct machine_customer *customer = customer_of_const(machine);
    out_status->customer = customer_counters(customer->shard);
    out_status->evidence = evidence_counters(customer->indexes.evidence);
    out_status->evidence_bytes =
        out_status->evidence.memory_bytes +
        histories_counters(customer->indexes.histories).memory_bytes;
    if (customer->pooled.started) {
        out_status->evidence_bytes +=
            evidence_counters(customer->pooled.indexes.evidence).memory_bytes +
            histories_counters(customer->pooled.indexes.histories).memory_bytes;
    }
    out_status->customer.memory_bytes += out_status->evidence_bytes;
    const struct customer_usage usage = customer_usage(customer->shard);
    uint64_t index_bytes = customer_machine_index_bytes(customer);
    uint64_t lasting_bytes = /* of items, and blocks that wait for reuse */
        out_status->evidence_bytes > index_bytes
            ? out_status->evidence_bytes - index_bytes
            : 0;
    out_status->usage =
        (struct shard_usage){.fixed_bytes = usage.fixed_bytes + lasting_bytes +
                                            facts_cache_bytes(customer->facts),
                             .evidence_bytes = usage.evidence_bytes + index_bytes,
                             .request_bytes = usage.request_bytes,
                             .evidence_from_ms = usage.evidence_from_ms,
                             .event_ids_from_ms = usage.ids_from_ms,
                             .requests_from_ms = usage.requests_from_ms,
                             .imports = usage.imports,
                             .imports_refused = usage.imports_refused,
                             .level_1_caps_percent = (uint32_t)usage.caps_percent,
                             .evicted = usage.evicted};
}

static void customer_machine_set_leads(struct machine *machine, bool leads)
{
    persona_set_leads(customer_of(machine)->shard, leads);
}

static bool order_take_ack(struct customer_shard *shard, struct arena *scratch,
                           struct replica_parcel *out_parcel)
{
    struct order_ack ack;
    if (!orders_take_ack(shard, &ack)) {
        return false;
    }
    const struct inventory_command command = {
        .kind = INVENTORY_SALE_ACK,
        .identity.anchor = ack.hold_id.high,
        .hold_message = {.hold_id = {ack.hold_id.high, ack.hold_id.low},
                         .version = ack.version}};
    out_parcel->kind = REPLICA_SKU;
    out_parcel->hash = ack.hold_id.high;
    return command_encode_sku(&command, scratch, &out_parcel->command) == STATUS_OK;
}

static bool persona_take_parcel(struct customer_shard *shard, uint64_t now_us,
                                struct arena *scratch, struct replica_parcel *out_parcel)
{
    struct customer_command command = {0};
    if (!persona_take_message(shard, now_us, &command.persona)) {
        return false;
    }
    command.kind = customer_persona_kind(command.persona.op);
    out_parcel->kind = REPLICA_CUSTOMER;
    out_parcel->hash = command.identity.anchor = customer_hash(command.persona.actor);
    return command_encode_customer(&command, scratch, &out_parcel->command) == STATUS_OK;
}

static bool customer_machine_take_parcel(struct machine *machine, struct moment now,
                                         int64_t bounded_ms, struct arena *scratch,
                                         struct replica_parcel *out_parcel)
{
    (void)bounded_ms;
    return order_take_ack(customer_of(machine)->shard, scratch, out_parcel) ||
           persona_take_parcel(customer_of(machine)->shard, now.monotonic_us, scratch,
                               out_parcel);
}

static uint64_t customer_machine_parcel_due_us(const struct machine *machine,
                                               struct moment now, int64_t bounded_ms)
{
    (void)bounded_ms;
    const struct customer_shard *shard = customer_of_const(machine)->shard;
    return orders_have_acks(shard) ? now.monotonic_us
                                   : persona_message_due_us(shard, now.monotonic_us);
}

static bool customer_machine_query_waits(const struct machine *machine,
                                         const struct replica_query *query,
                                         uint64_t since_index)
{
    (void)since_index;
    return query->kind == REPLICA_QUERY_MESSAGE &&
           persona_query_waits(customer_of_const(machine)->shard, &query->message);
}

static const struct machine_ops customer_ops = {
    .free = customer_machine_free,
    .load = customer_machine_load,
    .entry_begin = customer_machine_begin,
    .apply = customer_machine_apply,
    .entry_end = customer_machine_end,
    .entry_bytes_max = ENTRY_BYTES_MAX,
    .admit = customer_machine_admit,
    .pace = customer_machine_pace,
    .allow = customer_machine_allow,
    .next_due = customer_machine_next_due,
    .tick_wanted = customer_machine_tick_wanted,
    .query_due = customer_machine_query_due,
    .tick_make = customer_machine_tick_make,
    .set_leads = customer_machine_set_leads,
    .take_parcel = customer_machine_take_parcel,
    .parcel_due_us = customer_machine_parcel_due_us,
    .query_waits = customer_machine_query_waits,
    .read = customer_machine_read,
    .evidence = customer_machine_evidence,
    .take_degrees = customer_machine_take_degrees,
    .pool = customer_machine_pool,
    .take_erased = customer_machine_take_erased,
    .collect = customer_machine_collect,
    .flushed = customer_machine_flushed,
    .dirty_bytes = customer_machine_dirty_bytes,
    .digest = customer_machine_digest,
    .counters = customer_machine_counters,
};

struct machine *machine_customer_new(const struct replica_options *options)
{
    struct machine_customer *customer = memory_zalloc(sizeof *customer);
    uint32_t bucket_count = (uint32_t)options->settings->virtual_buckets;
    customer->machine.ops = &customer_ops;
    customer->shard_id = options->shard_id;
    customer->capped = true;
    customer->step_bytes = (size_t)options->settings->log_entry_max_bytes / 2;
    customer->step_bytes =
        customer->step_bytes < STEP_BYTES_MAX ? customer->step_bytes : STEP_BYTES_MAX;
    customer->facts = facts_cache_new();
    customer->allowance = allowances_least(&(const struct allowances){0}, 0,
                                           settings_request_id_bytes(options->settings));
    struct customer_range range = {
        .first = options->range.start,
        .last = options->range.end - 1, /* an end of 0 is 2^64 */
    };
    customer->buckets = evidence_bucket_mask(range.first, range.last, bucket_count);
    struct customer_options shard = {
        .shard_id = options->shard_id,
        .range = range,
        .hash_seed = options->hash_seed,
        .store = options->store,
        .idle_rows_max = options->idle_rows_max,
        .session_gap_ms = options->settings->session_gap_s * MILLISECONDS,
        .session_items_max = (uint32_t)options->settings->session_items_max,
        .sessions_max = (uint32_t)options->settings->bucket_sessions_max,
    };
    const struct customer_sink sink =
        customer_indexes_init(&customer->indexes, options->settings);
    customer->shard = customer_new(&shard, &sink);
    customer->pooled = (struct pooled_indexes){.products = options->products,
                                               .settings = options->settings,
                                               .shard = customer->shard,
                                               .shard_id = options->shard_id};
    return &customer->machine;
}
