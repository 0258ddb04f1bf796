/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"
#include "shard/base/mutant.h"
#include "shard/base/uuid.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/redact.h"

#define CLOCK_BEHIND_MS ((int64_t)CUSTOMER_CLOCK_BEHIND_DAYS * 24 * 60 * 60 * 1000)

void customer_entry_begin(struct customer_shard *shard, uint64_t index, int64_t log_ms)
{
    ASSERT(!shard->open);
    shard->open = true;
    shard->index = index;
    shard->etag_count = 0;
    if (log_ms > shard->log_ms) {
        shard->log_ms = log_ms;
        shard->shard_dirty = true;
    }
    customer_forget(shard);
    outbox_expire(shard->outbox, shard->log_ms);
    orders_entry_begin(shard);
    privacy_feed_expire(shard->privacy, shard->log_ms);
    erased_expire(shard->markers, shard->log_ms, shard->feature_level >= FEATURE_LEVEL_4);
}

void customer_set_feature_level(struct customer_shard *shard, uint32_t feature_level)
{
    shard->feature_level = feature_level;
}

void customer_entry_end(struct customer_shard *shard)
{
    struct list *node;
    ASSERT(shard->open);
    while ((node = list_pop(&shard->touched)) != NULL) {
        struct customer_row *row = LIST_ENTRY(node, struct customer_row, touched);
        customer_derive(shard, row);
        if (customer_row_empty(row) && list_empty(&row->blocks)) {
            customer_row_drop(shard, row); /* erased or trimmed, and nothing came since */
        }
    }
    shard->open = false;
    customer_evict_idle(shard);
}

int64_t customer_clamp_ms(int64_t occurred_ms, int64_t log_ms, bool imported)
{
    int64_t least = imported ? 0 : log_ms - CLOCK_BEHIND_MS;
    int64_t most = log_ms + CUSTOMER_CLOCK_AHEAD_MS;
    if (occurred_ms < least) {
        return least < most ? least : most;
    }
    return occurred_ms < most ? occurred_ms : most;
}

static bool range_has(const struct customer_shard *shard, uint64_t hash)
{
    return hash >= shard->options.range.first && hash <= shard->options.range.last;
}

/* The fixed caps of level 1 refuse in apply. From level 2 on the leader trims instead. */
static bool capped(const struct customer_shard *shard, uint64_t count, uint64_t cap)
{
    return shard->feature_level < FEATURE_LEVEL_2 && count >= cap;
}

/* Whether the shard's level allows an id that the command checks have accepted. */
static bool id_allowed(const struct customer_shard *shard, struct slice id)
{
    return shard->feature_level >= FEATURE_LEVEL_2 || id.size == 0 ||
           identifier_plain(id);
}

static enum status event_check(const struct customer_shard *shard,
                               const struct customer_event *event)
{
    TRY(customer_event_check(event, NULL));
    if (shard->feature_level < FEATURE_LEVEL_3 &&
        (event->kind == CUSTOMER_EVENT_CANCEL || customer_event_has_hold(event) ||
         customer_event_is_of_content(event))) {
        return STATUS_INVALID;
    }
    if (event->profile_id.size > 0) {
        TRY(shard->feature_level >= FEATURE_LEVEL_2 ? persona_event_check(shard, event)
                                                    : STATUS_INVALID);
    }
    return id_allowed(shard, event->sku_id) && id_allowed(shard, event->location_id) &&
                   (shard->feature_level >= FEATURE_LEVEL_2 ||
                    uuid_is_nil(event->answer_id))
               ? STATUS_OK
               : STATUS_INVALID;
}

/* --- Imports -------------------------------------------------------------------------- */

static struct import_line import_line(const struct customer_shard *shard,
                                      const struct customer_identity *identity,
                                      uint64_t line, uint64_t prev_line)
{
    return (struct import_line){.import_id = identity->import_id,
                                .line = line,
                                .prev_line = prev_line,
                                .imports_max = identity->imports_max,
                                .refused_max = identity->imports_refused_max,
                                .forgets = shard->feature_level >= FEATURE_LEVEL_2};
}

/* --- Events ----------------------------------------------------------------------------- */

/* Whether this event_id came before, or may have. */
static enum status event_id_judge(const struct customer_shard *shard,
                                  const struct customer_event *event, struct hash128 id,
                                  bool *out_duplicate)
{
    int64_t id_ms;
    *out_duplicate = event_ids_has(&shard->ids, id);
    if (*out_duplicate) {
        return STATUS_OK;
    }
    /* An id whose clock was ahead of log time says nothing about when it was used. */
    if (uuid7_time_ms(event->event_id, &id_ms) && id_ms <= shard->event_floor_ms) {
        return STATUS_REQUEST_ID_EXPIRED;
    }
    return capped(shard, shard->ids.living, shard->options.event_ids_max)
               ? STATUS_OVERLOADED
               : STATUS_OK;
}

void customer_append_event(struct customer_shard *shard,
                           const struct customer_event *event)
{
    struct customer_row *row = customer_find_or_add(shard, event->customer);
    const struct row_event stored = {*event, shard->log_ms};
    uint64_t ordinal = customer_block_add(shard, row, &stored);
    if (customer_run_add(shard, row, &stored, ordinal)) {
        customer_touch(shard, row);
    }
    person_add_event(shard, row, event, ordinal);
    outbox_note_event(shard, event);
}

static void event_store(struct customer_shard *shard, const struct customer_event *event,
                        bool of_shop, bool backdated)
{
    struct customer_event stored = *event;
    char redacted[REDACT_TEXT_BYTES];
    stored.sku_id = of_shop ? redact_sku_id(shard, event, redacted) : event->sku_id;
    ASSERT(!MUTANT(apply_crashes) ||
           !slice_equal(event->detail, slice_from_string("crash")));
    if (event->profile_id.size > 0) {
        persona_profile_add(shard,
                            persona_profile_actor(event->customer, event->profile_id),
                            event->profile_id);
    }
    stored.occurred_ms = customer_clamp_ms(event->occurred_ms, shard->log_ms,
                                           backdated || event->line != 0);
    if (event->line != 0 && event->event_id.size > 0) {
        customer_imported_add(shard, customer_find_or_add(shard, event->customer),
                              event->event_id);
    }
    customer_append_event(shard, &stored);
    if (of_shop) {
        orders_note_event(shard, &stored);
    }
    shard->events++;
    (void)visitor_changed(shard, event->customer, false);
}

void customer_store_event(struct customer_shard *shard,
                          const struct customer_event *event, bool backdated)
{
    struct hash128 id = customer_event_identity(event->customer, event->event_id);
    if (event->line == 0 && !event_ids_has(&shard->ids, id)) {
        customer_remember_event(shard, customer_find_or_add(shard, event->customer), id,
                                shard->log_ms);
    }
    event_store(shard, event, false, backdated);
}

static enum status event_room(const struct customer_shard *shard,
                              const struct customer_event *event)
{
    if (event->line != 0 && event->event_id.size > 0 &&
        capped(shard, shard->imported_ids, shard->options.memory_events_max)) {
        return STATUS_OVERLOADED;
    }
    return session_event_counts((uint8_t)event->kind) &&
                   capped(shard, shard->memory_events, shard->options.memory_events_max)
               ? STATUS_OVERLOADED
               : STATUS_OK;
}

/* Whether an import brought this event_id before. */
static bool event_imported(const struct customer_shard *shard,
                           const struct customer_event *event)
{
    const struct customer_row *row = customer_find(shard, event->customer);
    return (row != NULL && event->event_id.size > 0 &&
            customer_imported_has(row, event->event_id)) ||
           redact_was_imported(shard, event);
}

/* Whether a line of an import names an event that is known, wherever it came from. */
static bool event_known(const struct customer_shard *shard,
                        const struct customer_event *event)
{
    return event_imported(shard, event) || orders_have_event(shard, event) ||
           (event->event_id.size > 0 &&
            event_ids_has(&shard->ids,
                          customer_event_identity(event->customer, event->event_id)));
}

static void event_apply_import(struct customer_shard *shard,
                               const struct customer_command *command,
                               const struct customer_event *event,
                               struct customer_event_outcome *out)
{
    const struct import_line line =
        import_line(shard, &command->identity, event->line, event->prev_line);
    switch (import_lanes_judge(&shard->lanes, &line, &out->expected_line)) {
    case IMPORT_DUPLICATE:
        out->duplicate = true;
        return;
    case IMPORT_GAP:
        out->status = STATUS_SEQUENCE_GAP;
        return;
    case IMPORT_TOO_MANY:
        out->status = STATUS_QUANTITY_LIMIT;
        return;
    case IMPORT_APPLY:
        break;
    }
    /* A row that is refused has had its turn; one for lack of room has not. */
    out->status = event_check(shard, event);
    out->duplicate = out->status == STATUS_OK &&
                     ((command->record.imported_ids && event_known(shard, event)) ||
                      erased_has_event(shard->markers, event));
    if (out->status == STATUS_OK && !out->duplicate) {
        out->status = event_room(shard, event);
        if (out->status != STATUS_OK) {
            return;
        }
        event_store(shard, event, true, false);
    }
    if (!import_lanes_settle(&shard->lanes, &line, out->status == STATUS_OK)) {
        out->status = STATUS_QUANTITY_LIMIT;
    } else if (out->status == STATUS_QUANTITY_LIMIT) {
        out->expected_line = event->line;
    }
}

static void event_apply(struct customer_shard *shard,
                        const struct customer_command *command,
                        const struct customer_event *event,
                        struct customer_event_outcome *out)
{
    *out = (struct customer_event_outcome){.status = STATUS_OK};
    if (!range_has(shard, customer_hash(event->customer))) {
        out->status = STATUS_EPOCH_CHANGED;
        return;
    }
    if (command->identity.kind == CUSTOMER_IDENTITY_IMPORT && event->line != 0) {
        event_apply_import(shard, command, event, out);
        return;
    }
    out->status = event->line != 0 ? STATUS_INVALID : event_check(shard, event);
    if (out->status != STATUS_OK) {
        return;
    }
    struct hash128 id = customer_event_identity(event->customer, event->event_id);
    out->duplicate = (command->record.imported_ids && event_imported(shard, event)) ||
                     orders_have_event(shard, event) ||
                     erased_has_event(shard->markers, event);
    if (out->duplicate) {
        return;
    }
    out->status = event_id_judge(shard, event, id, &out->duplicate);
    if (out->status != STATUS_OK || out->duplicate) {
        return;
    }
    out->status = event_room(shard, event);
    if (out->status == STATUS_OK) {
        struct customer_row *row = customer_find_or_add(shard, event->customer);
        customer_remember_event(shard, row, id, shard->log_ms);
        event_store(shard, event, true, false);
    }
}

static void record_apply(struct customer_shard *shard,
                         const struct customer_command *command, struct arena *arena,
                         struct customer_outcome *out)
{
    const struct customer_record *record = &command->record;
    out->events = arena_alloc(arena, record->event_count * sizeof *out->events);
    ASSERT(out->events != NULL); /* the arena of apply has no limit */
    out->event_count = record->event_count;
    for (uint32_t i = 0; i < record->event_count; i++) {
        struct customer_event event = record->events[i];
        if (event.profile_id.size > 0) {
            event.customer = persona_profile_actor(event.customer, event.profile_id);
        }
        event_apply(shard, command, &event, &out->events[i]);
        const struct persona_node *node = persona_find(shard, event.customer);
        out->unsettled |= node != NULL && node->awaited;
        out->duplicates += out->events[i].duplicate;
        out->stored += out->events[i].status == STATUS_OK && !out->events[i].duplicate;
    }
}

/* --- Profiles and imported personas --------------------------------------------------------- */

static void upsert_decide(struct customer_shard *shard,
                          const struct customer_upsert *upsert, struct arena *arena,
                          struct customer_outcome *out)
{
    out->status = id_allowed(shard, upsert->profile.customer_id)
                      ? customer_upsert_check(upsert, NULL)
                      : STATUS_INVALID;
    if (out->status == STATUS_OK) {
        profile_write(shard, upsert, arena, out);
    }
}

/* A row has no time that would tell an old export from a new customer. */
static bool import_is_of_erased(const struct customer_shard *shard,
                                const struct customer_command *command)
{
    const struct persona_command *persona = &command->persona;
    if (command->kind == CUSTOMER_UPSERT) {
        return erased_has_actor(shard->markers, command->upsert.customer);
    }
    return erased_has_actor(shard->markers, persona->actor) ||
           (persona->profile_id.size > 0 &&
            erased_has_actor(shard->markers,
                             persona_profile_actor(persona->actor, persona->profile_id)));
}

static void command_import(struct customer_shard *shard,
                           const struct customer_command *command, struct arena *arena,
                           struct customer_outcome *out)
{
    const struct customer_identity *identity = &command->identity;
    const struct import_line line =
        import_line(shard, identity, identity->line, identity->prev_line);
    switch (import_lanes_judge(&shard->lanes, &line, &out->expected_line)) {
    case IMPORT_DUPLICATE:
        out->duplicate = true;
        return;
    case IMPORT_GAP:
        out->status = STATUS_SEQUENCE_GAP;
        return;
    case IMPORT_TOO_MANY:
        out->status = STATUS_QUANTITY_LIMIT;
        return;
    case IMPORT_APPLY:
        break;
    }
    if (import_is_of_erased(shard, command)) {
        out->duplicate = out->of_erased = true;
    } else if (command->kind == CUSTOMER_UPSERT) {
        upsert_decide(shard, &command->upsert, arena, out);
    } else {
        persona_import(shard, &command->persona, out);
    }
    if (!import_lanes_settle(&shard->lanes, &line, out->status == STATUS_OK)) {
        out->status = STATUS_QUANTITY_LIMIT;
    }
}

/* --- Erasure ------------------------------------------------------------------------------- */

static void erase_decide(struct customer_shard *shard,
                         const struct customer_command *command,
                         struct customer_outcome *out)
{
    out->erased =
        (struct customer_erasure){.log_index = shard->index, .log_ms = shard->log_ms};
    const struct hash128 actor = command->erase.customer;
    uint64_t row_hash = hash64(persona_row(shard, actor), 0);
    bool linked = persona_is_linked(persona_find(shard, actor)),
         ordered = orders_exist(shard, actor);
    persona_erase(shard, actor, actor, command->identity.request_id, &out->erased);
    if (shard->feature_level >= FEATURE_LEVEL_3) {
        out->erased.persona = ordered || hash64(persona_row(shard, actor), 0) != row_hash;
        out->erased.linked = linked;
        out->erased.events += command->erase.evicted_events;
    }
}

/* --- Requests -------------------------------------------------------------------------------- */

static bool command_is_persona(const struct customer_command *command)
{
    return command->kind == CUSTOMER_PERSONA_ADD || command->kind == CUSTOMER_PERSONA;
}

static void request_remember(struct customer_shard *shard,
                             const struct customer_identity *identity, uint64_t anchor,
                             const struct customer_outcome *outcome)
{
    const struct row_request row = {.fingerprint = identity->fingerprint,
                                    .request_ms = identity->request_ms,
                                    .log_ms = shard->log_ms,
                                    .attempt = identity->attempt,
                                    .status = outcome->status,
                                    .created = outcome->created,
                                    .etag = outcome->profile.etag,
                                    .erased = outcome->erased};
    struct request_row *request =
        customer_request_add(shard, identity->request_id, anchor, &row);
    list_append(&shard->dirty_requests, &request->dirty);
}

static void request_replay(const struct customer_shard *shard,
                           const struct customer_command *command,
                           const struct request_row *request, struct arena *arena,
                           struct customer_outcome *out)
{
    bool upsert = command->kind == CUSTOMER_UPSERT;
    bool seal = command->kind == CUSTOMER_REQUEST_SEAL;
    if (!seal && request->row.status != STATUS_CANCELLED &&
        request->row.fingerprint != command->identity.fingerprint) {
        out->status = STATUS_REQUEST_ID_REUSED;
        return;
    }
    out->status = request->row.status;
    out->replayed = true;
    out->created = request->row.created;
    out->erased = request->row.erased;
    if (upsert && (out->status == STATUS_OK || out->status == STATUS_ETAG_MISMATCH)) {
        const struct customer_row *row = customer_find(shard, command->upsert.customer);
        if (row != NULL && row->profile != NULL) {
            profile_copy_out(row, arena, &out->profile);
            out->profile.etag = request->row.etag;
        }
    }
}

static void request_apply(struct customer_shard *shard,
                          const struct customer_command *command, uint64_t anchor,
                          struct arena *arena, struct customer_outcome *out)
{
    const struct customer_identity *identity = &command->identity;
    const struct request_row *request =
        customer_request_find(shard, identity->request_id);
    if (request != NULL) {
        request_replay(shard, command, request, arena, out);
        return;
    }
    if (identity->request_ms <= shard->request_floor_ms) {
        out->status = STATUS_REQUEST_ID_EXPIRED;
        return;
    }
    if (capped(shard, shard->requests.count, shard->options.requests_max)) {
        out->status = STATUS_OVERLOADED;
        return;
    }
    if (command->kind == CUSTOMER_UPSERT) {
        upsert_decide(shard, &command->upsert, arena, out);
    } else if (command->kind == CUSTOMER_ERASE) {
        erase_decide(shard, command, out);
    } else if (command_is_persona(command)) {
        persona_request(shard, &command->persona, out);
    } else {
        out->status = STATUS_CANCELLED;
    }
    request_remember(shard, identity, anchor, out);
}

/* The hash that says whose command this is; false when it is the shard's own. */
static bool command_anchor(const struct customer_command *command, uint64_t *out_anchor)
{
    if (command->kind == CUSTOMER_UPSERT) {
        *out_anchor = customer_hash(command->upsert.customer);
        return true;
    }
    if (command->kind == CUSTOMER_ERASE) {
        *out_anchor = customer_hash(command->erase.customer);
        return true;
    }
    if (command->kind == CUSTOMER_SALE) {
        *out_anchor = command->sale.route;
        return true;
    }
    if (command_is_persona(command)) {
        *out_anchor = customer_hash(command->persona.actor);
        return true;
    }
    *out_anchor = command->identity.anchor;
    return command->kind == CUSTOMER_REQUEST_SEAL;
}

/* What the handler has still to do after a request, replayed or not. */
static void request_note_followups(const struct customer_shard *shard,
                                   const struct customer_command *command,
                                   struct customer_outcome *out)
{
    out->may_have_evicted = command->kind == CUSTOMER_UPSERT &&
                            shard->feature_level >= FEATURE_LEVEL_3 &&
                            customer_has_cold(shard);
    out->unsettled = (command->kind == CUSTOMER_UPSERT &&
                      persona_unsettled(shard, command->upsert.customer)) ||
                     (command->kind == CUSTOMER_ERASE &&
                      persona_unsettled(shard, command->erase.customer));
}

void customer_apply(struct customer_shard *shard, const struct customer_command *command,
                    struct arena *arena, struct customer_outcome *out)
{
    uint64_t anchor;
    ASSERT(shard->open);
    *out = (struct customer_outcome){.status = STATUS_OK};
    if (command_anchor(command, &anchor) && !range_has(shard, anchor)) {
        out->status = STATUS_EPOCH_CHANGED;
        return;
    }
    switch (command->kind) {
    case CUSTOMER_RECORD:
        record_apply(shard, command, arena, out);
        return;
    case CUSTOMER_UPSERT:
        if (command->identity.kind == CUSTOMER_IDENTITY_IMPORT) {
            command_import(shard, command, arena, out);
            return;
        }
        break;
    case CUSTOMER_REQUEST_SEAL:
    case CUSTOMER_ERASE:
        break;
    case CUSTOMER_TRIGGERS:
        out->status = outbox_apply(shard, &command->triggers, arena);
        return;
    case CUSTOMER_SALE:
        out->status = orders_apply(shard, &command->sale);
        return;
    case CUSTOMER_PERSONA_ADD:
    case CUSTOMER_PERSONA:
        if (shard->feature_level < FEATURE_LEVEL_2) {
            out->status = STATUS_INVALID;
            return;
        }
        if (command->identity.kind == CUSTOMER_IDENTITY_IMPORT &&
            shard->feature_level >= FEATURE_LEVEL_3) {
            command_import(shard, command, arena, out);
            return;
        }
        if (persona_op_is_message(command->persona.op)) {
            persona_apply(shard, &command->persona, out);
            return;
        }
        break;
    case CUSTOMER_TICK:
        return;
    case CUSTOMER_TRIM:
        out->status = customer_trim_apply(shard, &command->trim);
        return;
    case CUSTOMER_REBUILD:
        out->status = rebuild_request(shard);
        return;
    case CUSTOMER_RESTORE:
        out->status = rebuild_apply(shard, &command->restore);
        return;
    default:
        out->status = STATUS_INVALID; /* an old log may hold anything */
        return;
    }
    if (command->identity.kind != CUSTOMER_IDENTITY_REQUEST) {
        out->status = STATUS_REQUEST_ID_REQUIRED;
        return;
    }
    shard->erased_ms = command->erased_ms < shard->log_ms ? command->erased_ms : 0;
    request_apply(shard, command, anchor, arena, out);
    shard->erased_ms = 0;
    request_note_followups(shard, command, out);
}

enum status customer_room(const struct customer_shard *shard, uint32_t event_count)
{
    const struct customer_options *options = &shard->options;
    if (shard->feature_level >= FEATURE_LEVEL_2) {
        return STATUS_OK;
    }
    if (event_count == 0) {
        return shard->requests.count < options->requests_max ? STATUS_OK
                                                             : STATUS_OVERLOADED;
    }
    return shard->ids.living + event_count <= options->event_ids_max &&
                   shard->memory_events + event_count <= options->memory_events_max &&
                   shard->imported_ids + event_count <= options->memory_events_max
               ? STATUS_OK
               : STATUS_OVERLOADED;
}
