/* SPDX-License-Identifier: Apache-2.0 */
/* Surveys, counts or sends one row of an import, depending on the phase. */
#include <inttypes.h>

#include "client/cli/import/import_person.h"
#include "client/cli/import/import_souk_private.h"
#include "client/cli/import/import_value.h"
#include "shard/base/feature_level.h"
#include "shard/base/hash.h"

/* The readings that the row's identity depends on; how many. */
static size_t import_readings(const struct import *import,
                              const struct souk_import_row *record,
                              const struct souk_import_row *out[2])
{
    out[0] = import->former.use == IMPORT_FORMER_ID ? &import->former.record : record;
    out[1] = &import->former.record;
    return import->former.use == IMPORT_FORMER_ASKED ? 2 : 1;
}

static enum import_lane import_lane_of(const struct import *import, const struct row *row,
                                       enum import_lane lane)
{
    if (row->refund) {
        return IMPORT_LANE_REFUNDS;
    }
    return import->former.use == IMPORT_FORMER_NONE ||
                   import->former.use == IMPORT_FORMER_ASKED
               ? IMPORT_LANE_REVISED
               : lane;
}

static enum import_lane import_settle(struct import *import, struct row *row,
                                      struct souk_import_row *record)
{
    struct import_former *former = &import->former;
    struct souk_event *event = &record->record.event,
                      *earlier = &former->record.record.event;
    enum import_lane lane = import_identity_lane(row);
    if (former->use == IMPORT_FORMER_ID || former->use == IMPORT_FORMER_ASKED) {
        former->row.warnings =
            former->use == IMPORT_FORMER_ID &&
                    earlier->occurred_time_ms == event->occurred_time_ms
                ? row->warnings
                : NULL;
        (void)import_identity_settle(&import->identity, &former->row, &former->record);
    }
    if (former->use == IMPORT_FORMER_ID) {
        event->event_id = earlier->event_id;
        return lane;
    }
    lane = import_identity_settle(&import->identity, row, record);
    if (former->use == IMPORT_FORMER_ASKED &&
        import_stored_has(&import->stored, earlier)) {
        if (!import_same_actor(event, earlier)) {
            row_warn(row, "an earlier release imported this event for a customer such as "
                          "NULL, or under an address with capitals; to move it, erase "
                          "that customer and import the file again");
        }
        *event = *earlier;
    }
    return import_lane_of(import, row, lane);
}

/* Fetches the events of the actor, unless the store cannot have this one. */
static bool import_ask(struct import *import, const struct souk_event *event, bool stray)
{
    struct cli *cli = import->job->cli;
    char id[REQUEST_ID_BYTES_MAX + 1];
    import_identity_first_id(&import->identity, event, id);
    return (event->event_id == NULL && !import_stored_may_have(&import->stored, id)) ||
           import_stored_fetch(&import->stored, cli->client, event, stray, &cli->error);
}

static bool import_count_row(struct import *import, const struct row *row,
                             const struct souk_import_row *record)
{
    const struct souk_import_row *readings[2];
    const struct souk_event *former = &import->former.record.record.event;
    for (size_t i = import_readings(import, record, readings); i-- > 0;) {
        import_identity_count(&import->identity, readings[i]);
        if (row->skip == NULL) {
            import_identity_stand(&import->identity, readings[i]);
        }
    }
    return import->former.use != IMPORT_FORMER_ASKED || import->dry_run ||
           import_ask(import, former, !import_same_actor(&record->record.event, former));
}

static bool import_too_many_repeats(struct import *import)
{
    (void)snprintf(import->refusal, sizeof import->refusal,
                   "more than %d different rows are repeated; split the file",
                   REPEATS_MAX);
    return false;
}

static bool import_survey_row(struct import *import, const struct row *row,
                              const struct souk_import_row *record)
{
    const struct souk_import_row *readings[2];
    import->rows += row->skip == NULL;
    if (row->ambiguous && import->refusal[0] == '\0') {
        (void)snprintf(import->refusal, sizeof import->refusal,
                       "line %" PRIu64 ": %s. Nothing was imported", row->line,
                       row->message);
    }
    if (record == NULL) {
        return true;
    }
    if (row->skip == NULL) {
        import->lanes |= 1U << import_lane_of(import, row, import_identity_lane(row));
    }
    if (import->difference != NULL && change_concerns(record)) {
        difference_sample(import->difference, record);
    }
    import_consent_note(import, record);
    import->matched += row->item_name != NULL;
    import->asks += import->former.use == IMPORT_FORMER_ASKED;
    import->vendor = import->vendor || row->mapping->vendor != NULL;
    for (size_t i = import_readings(import, record, readings); i-- > 0;) {
        if (!import_identity_note(&import->identity, readings[i])) {
            return import_too_many_repeats(import);
        }
    }
    return true;
}

/* After settling. Returns the feature level that the event needs beyond its ids. */
static uint32_t import_complete_event(struct souk_import_row *record,
                                      enum import_lane *lane)
{
    const struct souk_import_full_event *full = &record->record.full_event;
    record->kind = SOUK_IMPORT_FULL_EVENT;
    if (full->hold_id != NULL || full->event.kind == SOUK_EVENT_CANCEL) {
        *lane = *lane == IMPORT_LANE_REFUNDS ? *lane : IMPORT_LANE_ORDERS;
        return FEATURE_LEVEL_3;
    }
    return full->profile_id != NULL ? FEATURE_LEVEL_2 : 0;
}

/* Compares a record with the store, and keeps stored consent. Returns false if the store cannot be read. */
static bool import_consult_store(struct import *import, struct row *row,
                                 struct souk_import_row *record)
{
    if (record == NULL || row->bad || row->skip != NULL || import->rules.offline) {
        return true;
    }
    if (import->grants > 0 && import_consent_grants(record)) {
        return import_consent_keep(import, row, record);
    }
    return import->difference == NULL ||
           !(import->dry_run || import->phase == IMPORT_COMPARE) ||
           !change_concerns(record) ||
           !import_merge_final(&import->merge, import_identity_key(record), record) ||
           difference_add(import->difference, record);
}

static bool import_send_row(struct import *import, struct row *row,
                            struct souk_import_row *record)
{
    struct import_job *job = import->job;
    enum import_lane lane =
        record != NULL ? import_settle(import, row, record) : IMPORT_LANE_STRICT;
    const char *reason = "INVALID";
    if (record != NULL && import->rules.kind == IMPORT_EVENTS && !row->bad &&
        import_complete_event(record, &lane) > import->rules.feature_level) {
        reason = status_name(STATUS_UPGRADE_PENDING);
        (void)row_bad(row, "row",
                      "a hold_id, a profile_id or the kind cancel needs a finished "
                      "upgrade; run souk cluster "
                      "finalize, then import the rejected rows");
    }
    if ((lane == IMPORT_LANE_WIDE || (record != NULL && row->wide)) && !row->bad &&
        import->rules.feature_level < FEATURE_LEVEL_2) {
        reason = status_name(STATUS_UPGRADE_PENDING);
        (void)row_bad(
            row, "row",
            "an id beyond A-Z a-z 0-9 . _ ~ : -, or a SKU without a name, needs "
            "a finished upgrade; run souk cluster finalize, then import the file again");
    }
    if (import->dry_run) {
        preview_row(&import->preview, row);
        if (!import_consult_store(import, row, record)) {
            (void)import_unanswered(import);
        }
    } else if (row->bad && import->reporting) {
        import_job_reject_row(job, row, reason);
    } else if (row->skip != NULL && import->reporting) {
        import_job_skip(job, row->skip);
    } else if (record != NULL && !row->bad && row->skip == NULL) {
        import->lanes |= 1U << lane;
        record->line = row->line << job->line_shift | row->part;
        if (lane == import->lane) {
            job->text_bytes += import_lots_attach(&import->plans, record);
            /* If a sum is refused, a further pass finds the text of all its rows. */
            return import_consult_store(import, row, record) &&
                   (import->combined ? import_job_add(job, record)
                                     : import_job_add_row(job, record, row->source));
        }
    }
    return import_job_drop(job);
}

static bool import_send_personas(struct import *import, struct row *row,
                                 const struct souk_persona_record *personas, size_t count)
{
    struct import_job *job = import->job;
    bool without_profile = row_value(row, "customer_id") == NULL;
    if (count > 0 && import->rules.feature_level < FEATURE_LEVEL_3) {
        (void)row_bad(row, "souk_persona",
                      "needs a finished upgrade; run souk cluster finalize, then import "
                      "the file again");
        job->bad += without_profile;
        buffer_clear(&job->text);
        table_write_row(row->source, &job->text);
        rejects_add(&job->rejects, row->line, status_name(STATUS_UPGRADE_PENDING),
                    row->message, (const char *)job->text.data);
        return import_job_drop(job);
    }
    for (size_t i = 0; i < count; i++) {
        if (!import_job_count_as_rows(job, without_profile)) {
            return false;
        }
        const struct souk_import_row record = {
            .line = row->line << job->line_shift | i,
            .kind = SOUK_IMPORT_PERSONA,
            .record.persona = import_persona_copy(&personas[i], &job->arena)};
        if (!import_job_add(job, &record)) {
            return false;
        }
    }
    return import_job_drop(job);
}

/* A cancelled purchase and its refund are counted like any others, so that all rows keep the ids
 * that they had before the cancellation. Settles `record` when sending. */
static bool import_cancelled_part(struct import *import, struct row *row,
                                  struct souk_import_row *record, bool *out_stands)
{
    const struct souk_import_row *readings[2];
    import_former_read(import->reader, &import->rules, &record->record.event,
                       &import->former);
    (void)import_readings(import, record, readings);
    if (import->phase == IMPORT_SURVEY) {
        return import_survey_row(import, row, record);
    }
    if (import->phase == IMPORT_COUNT) {
        return import_count_row(import, row, record) &&
               (row->refund || !import->stored.cancelling ||
                import_ask(import, &readings[0]->record.event, false));
    }
    *out_stands = *out_stands || import_identity_stands(&import->identity, readings[0]);
    (void)import_settle(import, row, record);
    return true;
}

/* Makes `out` the cancellation of the row's purchase if the store has that, and else no event of
 * that kind. It takes the id of the row's refund, so that only one of the two ever counts. */
static bool import_cancellation(struct import *import, struct row *row,
                                struct souk_import_row *out)
{
    struct souk_import_row refund;
    bool stands = false;
    if (!import_record_convert(&import->rules, row, out) || !import_event_ids(row, out) ||
        out->record.event.kind != SOUK_EVENT_PURCHASE) {
        out->record.event.kind = SOUK_EVENT_PURCHASE;
        return true;
    }
    import->cancelled += import->phase == IMPORT_SURVEY;
    if (!import_cancelled_part(import, row, out, &stands)) {
        return false;
    }
    row->refund = true;
    row_set(row, "kind", "return");
    if (!row->refunded || !import_record_convert(&import->rules, row, &refund)) {
        return true;
    }
    if (!import_cancelled_part(import, row, &refund, &stands)) {
        return false;
    }
    if (import->phase == IMPORT_SEND && !stands &&
        import_stored_cancel(&import->stored, &out->record.event)) {
        out->record.event.event_id = refund.record.event.event_id;
    }
    return true;
}

/* Such a row is never rejected, and gives no warnings of its values. */
static bool import_cancelled_row(struct import *import, struct row *row)
{
    struct import_job *job = import->job;
    struct warnings *warnings = row->warnings;
    struct souk_import_row record;
    row->warnings = NULL;
    bool fine = import_cancellation(import, row, &record);
    row->warnings = warnings;
    row->bad = row->ambiguous = false;
    if (!fine || import->phase != IMPORT_SEND) {
        return fine && import_job_drop(job);
    }
    if (import->dry_run) {
        row_warn(
            row,
            "cancelled; if an earlier import brought the purchase, a real run undoes it");
    }
    if (record.record.event.kind != SOUK_EVENT_CANCEL) {
        return import_send_row(import, row, NULL);
    }
    record.kind = SOUK_IMPORT_FULL_EVENT;
    record.line = row->line << job->line_shift | row->part;
    import->lanes |= 1U << IMPORT_LANE_CANCELS;
    import->undone += import->reporting ? hash_mix(record.line) : 0;
    return import->lane == IMPORT_LANE_CANCELS
               ? import_job_add_row(job, &record, row->source)
               : import_job_drop(job);
}

/* Skipping a delivery that has ended would leave it open, if the store has it and no other row replaces it. */
static void import_check_ended(const struct import *import, struct row *row, uint64_t key)
{
    if (hash_table_find(&import->deliveries, sizeof key, key) != NULL &&
        !repeats_may_have(&import->identity.repeats, key)) {
        row->skip = NULL;
        (void)row_bad(row, "status",
                      "is '%.32s', but the store still expects these units; run souk "
                      "delivery cancel or souk delivery receive",
                      row_value(row, "status"));
    }
}

/* Relates a converted row, which may be bad, to the other rows of its key. Not for events. */
static void import_relate(struct import *import, struct row *row,
                          struct souk_import_row *record)
{
    if (!row->bad && record->kind == SOUK_IMPORT_STOCK) {
        (void)import_stock_lot(&import->rules, row, &record->record.stock, &import->lot);
    }
    if (!row->bad && row->skip == NULL && import->phase != IMPORT_COUNT &&
        import->merge.groups.count == 0) {
        return;
    }
    const struct merge_row item = {row, record,
                                   import->lot.sku_id != NULL ? &import->lot : NULL,
                                   import_identity_key(record), import->rules.below_zero};
    if (item.key == 0) {
        return;
    }
    /* A catalogue with a row for each bin may have a SKU's details only on the first. */
    if (import->rules.kind == IMPORT_CATALOG && !row->bad && row->skip == NULL &&
        row->record.change == ROW_NO_CHANGE_EVENT && record->update_mask_count > 0 &&
        import->phase >= IMPORT_COUNT && import_merge_continues(&import->merge, &item)) {
        import_record_ignore_blanks(&import->rules, row, record);
    }
    if (row->skip != NULL) {
        import_check_ended(import, row, item.key);
    } else if (row->bad && import->phase == IMPORT_SURVEY) {
        import_merge_spoil(&import->merge, &item);
    } else if (!row->bad && import->phase > IMPORT_COUNT) {
        import->combined = import_merge_settle(&import->merge, &item);
    } else if (!row->bad && import->phase == IMPORT_COUNT &&
               repeats_find(&import->identity.repeats, item.key) != NULL) {
        import_merge_count(&import->merge, &item);
    }
}

static void import_collect_lots(struct import *import, struct row *row,
                                const struct souk_import_row *record)
{
    if (import->lot.sku_id != NULL) {
        import_lots_note(&import->plans, &import->lot);
    }
    if (row->skip == NULL &&
        hash_table_find(&import->rules.lot_skus, sizeof(uint64_t),
                        import_key(0, record->record.stock.sku_id)) != NULL) {
        import_lots_note_level(&import->plans, &record->record.stock);
    }
}

/* Rejects the row if its level is refused. */
static void import_follow_plan(const struct import *import, struct row *row,
                               const struct souk_import_row *record)
{
    const struct lot_plan *plan = import_lots_find(&import->plans, record);
    if (plan != NULL && plan->refusal != NULL) {
        row->skip = NULL;
        (void)row_bad(row, "lot", "%s. Then import the file of rejected rows",
                      plan->refusal);
    }
}

/* Returns whether the row has given a record. */
static bool import_convert(struct import *import, struct row *row,
                           struct souk_import_row *out)
{
    bool converted = import_record_convert(&import->rules, row, out) && row->skip == NULL;
    if (import->rules.kind == IMPORT_EVENTS) {
        return converted && import_event_ids(row, out);
    }
    out->line = row->line << IMPORT_PART_BITS | row->part; /* until it is sent */
    import_relate(import, row, out);
    if (converted && !row->bad && import->phase > IMPORT_COLLECT_LOTS) {
        import_follow_plan(import, row, out);
    }
    return converted && !row->bad;
}

/* A row that the reader has found bad may still name the record that it belongs to. */
static void import_note_unread(struct import *import, const struct row *row)
{
    if (import->phase == IMPORT_SURVEY && row->bad && row->filled &&
        import->rules.kind != IMPORT_EVENTS) {
        struct row copy = *row;
        struct souk_import_row record;
        (void)import_convert(import, &copy, &record);
    }
}

/* Counts or sends the block that a row with units implies. `record` may be NULL. */
static bool import_implied_block(struct import *import, struct row *row,
                                 const struct souk_import_row *record)
{
    if (record == NULL ||
        (record->kind != SOUK_IMPORT_LOT && import->lot.sku_id == NULL)) {
        return true;
    }
    const struct souk_import_lot *lot = &record->record.lot;
    const bool whole = record->kind == SOUK_IMPORT_LOT && row->skip == NULL &&
                       lot->on_hand - lot->damaged <= lot->quality_control;
    struct souk_import_row block = {.line =
                                        row->line << import->job->line_shift | row->part};
    struct row copy = *row; /* the block must not move the row to another import id */
    if (!import_lot_block(&copy, whole, &block)) {
        return true;
    }
    import->blocks += import->phase == IMPORT_SURVEY;
    return import->phase != IMPORT_SEND_BLOCKS || import_job_add(import->job, &block);
}

static bool import_reject_part(struct import *import, const struct row *row,
                               const struct souk_import_row *record)
{
    if (record != NULL && import->combined) {
        const uint64_t sent =
            import_merge_sent_line(&import->merge, import_identity_key(record));
        import_job_reject_part(import->job, row,
                               (sent >> IMPORT_PART_BITS) << import->job->line_shift |
                                   (sent & ((UINT64_C(1) << IMPORT_PART_BITS) - 1)));
    }
    return import_job_drop(import->job);
}

bool import_row(void *context, struct row *row)
{
    struct import *import = context;
    if (!row->bad && row_is_cancelled(row)) {
        return import_cancelled_row(import, row);
    }
    struct souk_import_row converted, *record = NULL;
    const struct souk_persona_record *personas = NULL;
    size_t count = 0;
    bool good = !row->bad && row->skip == NULL &&
                (import->rules.kind != IMPORT_CUSTOMERS ||
                 import_personas(row, &personas, &count));
    /* Only the pass of the personas sends and counts such a row. */
    bool personas_only = count > 0 && row_value(row, "customer_id") == NULL;
    import->lot.sku_id = NULL;
    import->combined = false;
    import_note_unread(import, row);
    if (good && !personas_only && import_convert(import, row, &converted)) {
        record = &converted;
    }
    if (import_merge_full(&import->merge)) {
        return import_too_many_repeats(import);
    }
    if (import->phase == IMPORT_COLLECT_LOTS && record != NULL &&
        !import_lots_full(&import->plans)) {
        import_collect_lots(import, row, record);
    }
    if (import->phase == IMPORT_REJECT_PARTS) {
        return import_reject_part(import, row, record);
    }
    if (import->phase == IMPORT_COMPARE) {
        return import_consult_store(import, row, record) && import_job_drop(import->job);
    }
    if (!import_implied_block(import, row, record)) {
        return false;
    }
    if (import->phase == IMPORT_SEND_BLOCKS) {
        return import_job_drop(import->job);
    }
    import->former.use = IMPORT_FORMER_SAME;
    if (record != NULL && import->rules.kind == IMPORT_EVENTS) {
        import_former_read(import->reader, &import->rules, &record->record.event,
                           &import->former);
    }
    count = row->bad ? 0 : count;
    import->personas += import->phase == IMPORT_SURVEY ? count : 0;
    if (import->phase == IMPORT_SEND_PERSONAS) {
        return import_send_personas(import, row, personas, count);
    }
    if (import->phase == IMPORT_SEND) {
        return import_send_row(import, row, record);
    }
    if (import->phase == IMPORT_COUNT && record != NULL &&
        !import_count_row(import, row, record)) {
        return false;
    }
    return (import->phase != IMPORT_SURVEY || personas_only ||
            import_survey_row(import, row, record)) &&
           import_job_drop(import->job);
}
