/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk import of locations, products, SKUs, identifiers, stock, allotments, customers and
 * events. The file is surveyed before anything is sent, so that a notation that only later
 * rows reveal applies to all rows, and a file that is ambiguous changes nothing.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/import/import_catalog.h"
#include "client/cli/import/import_former.h"
#include "client/cli/import/import_identity.h"
#include "client/cli/import/import_job.h"
#include "client/cli/import/import_person.h"
#include "client/cli/import/import_prices.h"
#include "client/cli/import/import_value.h"
#include "client/cli/reader/reader_cli.h"
#include "shard/base/feature_level.h"
#include "shard/base/hash.h"

enum {
    IMPORT_SURVEYS_MAX = 3,
    IMPORT_PART_BITS = 10,      /* CSV_FIELDS_MAX locations in a line */
    IMPORT_UNIT_PAGES_MAX = 10, /* of the catalogue, read only to warn of weighed goods */
};

/* Options that change what any row means, and those that concern only tolerated rows. */
static const char import_options_of_all[] =
    "map|set|ignore|skip|decimal|time-zone|encoding|sheet";
static const char import_options_of_tolerated[] = "replace|date-order|negative|repeated";

enum import_phase {
    IMPORT_SURVEY,
    IMPORT_COUNT,
    IMPORT_SEND,
    IMPORT_SEND_PERSONAS,
};

struct import {
    struct import_job *job;
    struct file_reader *reader;
    struct import_rules rules;
    struct import_identity identity;
    struct import_former former; /* of the row at hand */
    struct import_stored stored;
    uint64_t asks;      /* rows that are IMPORT_FORMER_ASKED */
    uint64_t matched;   /* order lines that were found by their name */
    uint64_t cancelled; /* purchases that the file calls so */
    uint64_t undone;    /* a hash of the lines of those that the store has */
    bool dry_run;
    struct preview preview;
    enum import_phase phase;
    enum import_lane lane; /* being sent */
    unsigned lanes;        /* that have rows, as bits */
    bool reporting;        /* this pass counts skipped and rejected rows */
    bool vendor;           /* some row is in a shop system's format */
    uint64_t rows;
    uint64_t personas;                    /* records in the column souk_persona */
    char refusal[ROW_MESSAGE_BYTES + 96]; /* of the whole file */
};

/* --- Rows ------------------------------------------------------------------------------- */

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

static bool import_survey_row(struct import *import, const struct row *row,
                              const struct souk_import_row *record)
{
    const struct souk_import_row *readings[2];
    import->rows += row->skip == NULL;
    if (row->ambiguous && import->refusal[0] == '\0') {
        snprintf(import->refusal, sizeof import->refusal,
                 "line %" PRIu64 ": %s. Nothing was imported", row->line, row->message);
    }
    if (record == NULL) {
        return true;
    }
    if (row->skip == NULL) {
        import->lanes |= 1U << import_lane_of(import, row, import_identity_lane(row));
    }
    import->matched += row->item_name != NULL;
    import->asks += import->former.use == IMPORT_FORMER_ASKED;
    import->vendor = import->vendor || row->mapping->vendor != NULL;
    for (size_t i = import_readings(import, record, readings); i-- > 0;) {
        if (!import_identity_note(&import->identity, readings[i])) {
            snprintf(import->refusal, sizeof import->refusal,
                     "more than %d different rows are repeated; split the file",
                     REPEATS_MAX);
            return false;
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
    } else if (row->bad && import->reporting) {
        import_job_reject_row(job, row, reason);
    } else if (row->skip != NULL && import->reporting) {
        import_job_skip(job, row->skip);
    } else if (record != NULL && !row->bad && row->skip == NULL) {
        import->lanes |= 1U << lane;
        record->line = row->line << job->line_shift | row->part;
        if (lane == import->lane) {
            return import_job_add_row(job, record, row->source);
        }
    }
    return import_job_drop(job);
}

static bool import_send_personas(struct import *import, struct row *row,
                                 const struct souk_persona_record *personas, size_t count)
{
    struct import_job *job = import->job;
    if (count > 0 && import->rules.feature_level < FEATURE_LEVEL_3) {
        (void)row_bad(row, "souk_persona",
                      "needs a finished upgrade; run souk cluster finalize, then import "
                      "the file again");
        buffer_clear(&job->text);
        table_write_row(row->source, &job->text);
        rejects_add(&job->rejects, row->line, status_name(STATUS_UPGRADE_PENDING),
                    row->message, (const char *)job->text.data);
        return import_job_drop(job);
    }
    for (size_t i = 0; i < count; i++) {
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
    import->lanes |= 1U << IMPORT_LANE_CANCELS;
    import->undone += import->reporting ? hash_mix(record.line) : 0;
    return import->lane == IMPORT_LANE_CANCELS
               ? import_job_add_row(job, &record, row->source)
               : import_job_drop(job);
}

static bool import_row(void *context, struct row *row)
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
    if (count > 0 && row_value(row, "customer_id") == NULL) {
        row->skip = "no profile, counted among the personas";
    } else if (good && import_record_convert(&import->rules, row, &converted) &&
               (import->rules.kind != IMPORT_EVENTS ||
                import_event_ids(row, &converted))) {
        record = &converted;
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
    return (import->phase != IMPORT_SURVEY || import_survey_row(import, row, record)) &&
           import_job_drop(import->job);
}

/* --- Passes ----------------------------------------------------------------------------- */

static enum command_exit import_pass(struct import *import, enum import_phase phase)
{
    struct import_job *job = import->job;
    const struct reader_pass pass = {.row = import_row,
                                     .history = true,
                                     .context = import,
                                     .arena = &job->arena,
                                     .warnings =
                                         import->reporting ? &job->warnings : NULL};
    struct problem problem;
    enum status status;
    import->phase = phase;
    repeats_rewind(&import->identity.repeats);
    status = file_reader_read(import->reader, job->path, &pass,
                              job->digest[0] == '\0' ? job->digest : NULL, &problem);
    if (status == STATUS_CANCELLED && phase == IMPORT_SURVEY) {
        return cli_problem(job->cli, "%s: %s", job->path, import->refusal);
    }
    return import_job_read(job, status, phase == IMPORT_SURVEY ? import->rows : 0,
                           &problem);
}

/* The header of another kind of file would otherwise pass as an id with attributes. */
static const char *import_mistaken_kind(const struct import *import)
{
    const struct mapping *mapping = &import->reader->mapping;
    enum import_kind kind = import->rules.kind;
    if (table_shape(import->reader->table)->json ||
        (kind != IMPORT_CATALOG && kind != IMPORT_LOCATIONS &&
         kind != IMPORT_CUSTOMERS) ||
        mapping_column(mapping, "name|title") >= 0 ||
        mapping_column(mapping, "sku_id|sku") < 0) {
        return NULL;
    }
    if (mapping_column(mapping, "on_hand") >= 0 &&
        mapping_column(mapping, "location_id|location") >= 0) {
        return "stock";
    }
    if (mapping_column(mapping, "price_list") >= 0 &&
        mapping_column(mapping, "min_quantity") >= 0 &&
        mapping_column(mapping, "start_time") >= 0) {
        return "prices";
    }
    return mapping_column(mapping, "kind") >= 0 &&
                   mapping_column(mapping, "customer_id|visitor_id") >= 0
               ? "events"
               : NULL;
}

static enum command_exit import_survey(struct import *import)
{
    struct import_job *job = import->job;
    struct stat file;
    enum command_exit result;
    unsigned surveys = 0;
    const char *kind;
    do {
        repeats_close(&import->identity.repeats);
        repeats_init(&import->identity.repeats,
                     stat(job->path, &file) == 0 ? (uint64_t)file.st_size : 0);
        import->asks = import->matched = import->personas = import->rows = import->lanes =
            0;
        import->cancelled = 0;
        import->refusal[0] = '\0';
        result = import_pass(import, IMPORT_SURVEY);
    } while (result == COMMAND_OK && file_reader_learnt(import->reader) &&
             ++surveys < IMPORT_SURVEYS_MAX);
    if (result != COMMAND_OK) {
        return result;
    }
    if (file_reader_empty(import->reader)) {
        return cli_problem(job->cli, "%s: the file is empty: no first line, no rows",
                           job->path);
    }
    kind = import_mistaken_kind(import);
    if (kind != NULL) {
        return cli_problem(job->cli, "%s: these are the columns of souk import %s",
                           job->path, kind);
    }
    job->line_shift = import->reader->mapping.location_count > 0 ? IMPORT_PART_BITS : 0;
    return COMMAND_OK;
}

/* What tells this reading of the file from another one, in the id of a lane. */
static uint64_t import_variant(const struct import *import)
{
    const struct cli *cli = import->job->cli;
    uint64_t hash = reader_options_hash(cli, import_options_of_all, 0);
    if (import->lane == IMPORT_LANE_STRICT) {
        return hash;
    }
    hash = reader_options_hash(cli, import_options_of_tolerated, hash + import->lane);
    if (import->lane == IMPORT_LANE_REVISED || import->lane == IMPORT_LANE_REFUNDS) {
        /* What these rows become depends on the store. Their ids keep them from counting twice. */
        hash += hash_mix(import->stored.strays) + import->matched;
    }
    hash += import->lane == IMPORT_LANE_CANCELS ? import->undone : 0;
    return import->rules.currency_wanted
               ? hash64(slice_from_string(import->rules.currency), hash)
               : hash;
}

/* They follow the profiles, whose consent their links pass on. */
static enum command_exit import_pass_personas(struct import *import)
{
    struct import_job *job = import->job;
    import->lane = IMPORT_LANE_STRICT;
    job->variant = import_variant(import);
    job->derived = true;
    job->line_shift = IMPORT_PERSONA_BITS;
    if (!import_job_begin(job, "personas", import->personas)) {
        return import_job_failed(job);
    }
    enum command_exit result = import_pass(import, IMPORT_SEND_PERSONAS);
    if (result != COMMAND_OK) {
        return result;
    }
    return import_job_end(job) ? import_job_report(job) : import_job_failed(job);
}

static enum command_exit import_send(struct import *import, const char *kind)
{
    struct import_job *job = import->job;
    import->lanes += import->lanes == 0; /* rejected rows need a pass too */
    for (import->lane = IMPORT_LANE_STRICT; import->lane < IMPORT_LANES; import->lane++) {
        enum command_exit result;
        if ((import->lanes & 1U << import->lane) == 0) {
            continue;
        }
        job->variant = import_variant(import);
        if (!(import->reporting ? import_job_begin(job, kind, import->rows)
                                : import_job_resume(job))) {
            return import_job_failed(job);
        }
        result = import_pass(import, IMPORT_SEND);
        if (result != COMMAND_OK) {
            return result;
        }
        job->continued = import->lanes >> (import->lane + 1) != 0;
        if (!import_job_end(job)) {
            return import_job_failed(job);
        }
        import->reporting = false;
    }
    return import->personas > 0 ? import_pass_personas(import) : import_job_report(job);
}

/* --- What the store says ---------------------------------------------------------------- */

/* A dry run works without a server. */
static enum command_exit import_unanswered(struct import *import)
{
    if (!import->dry_run) {
        return cli_failed(import->job->cli);
    }
    warnings_add(&import->job->warnings, 0,
                 "no server responded, so its locations and catalogue are not known");
    souk_error_clear(&import->job->cli->error);
    return COMMAND_OK;
}

/* A store's only location is the default. */
static enum command_exit import_find_locations(struct import *import)
{
    struct cli *cli = import->job->cli;
    struct souk_location_list_reply *reply = NULL, *before;
    do {
        const struct souk_location_list_request request = {
            .page_size = CLI_PAGE_ROWS,
            .page_token = reply != NULL ? reply->next_page_token : NULL};
        bool first = reply == NULL;
        enum souk_code code;
        before = reply;
        code = souk_location_list(cli->client, &request, NULL, &reply, &cli->error);
        souk_reply_free(before);
        if (code != SOUK_OK) {
            return import_unanswered(import);
        }
        for (size_t i = 0; i < reply->location_count; i++) {
            import_rules_locate(&import->rules, &reply->locations[i]);
        }
        if (first && reply->location_count == 1 && reply->next_page_token[0] == '\0') {
            file_reader_default(import->reader, "location_id",
                                reply->locations[0].location_id);
        }
    } while (reply->next_page_token[0] != '\0');
    souk_reply_free(reply);
    return COMMAND_OK;
}

/* The one currency of the catalogue's first page. A shop system's export never names its
 * currency, so it can start a catalogue without one. */
static enum command_exit import_find_currency(struct import *import)
{
    const struct souk_sku_list_request request = {.page_size = CLI_PAGE_ROWS};
    struct cli *cli = import->job->cli;
    struct souk_sku_list_reply *reply = NULL;
    char *currency = import->rules.currency;
    bool priced = false;
    if (souk_sku_list(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return import_unanswered(import);
    }
    for (size_t i = 0; i < reply->sku_count; i++) {
        const char *other = reply->skus[i].price.currency;
        if (other[0] != '\0' && !priced) {
            memcpy(currency, other, sizeof import->rules.currency);
            priced = true;
        } else if (other[0] != '\0' && strcmp(other, currency) != 0) {
            currency[0] = '\0';
        }
    }
    if (!priced && !import->vendor) {
        currency[0] = '\0';
    }
    souk_reply_free(reply);
    return COMMAND_OK;
}

static enum command_exit import_find_skus(struct import *import)
{
    struct cli *cli = import->job->cli;
    struct souk_sku_list_reply *reply = NULL, *before;
    bool all = import->rules.units_wanted || import->rules.items != NULL;
    unsigned pages = 0;
    do {
        const struct souk_sku_list_request request = {
            .page_size = CLI_PAGE_ROWS,
            .page_token = reply != NULL ? reply->next_page_token : NULL};
        before = reply;
        enum souk_code code =
            souk_sku_list(cli->client, &request, NULL, &reply, &cli->error);
        souk_reply_free(before);
        if (code != SOUK_OK) {
            return import_unanswered(import);
        }
        for (size_t i = 0; i < reply->sku_count; i++) {
            import_catalog_note(&import->rules, &reply->skus[i]);
        }
    } while (reply->next_page_token[0] != '\0' &&
             (all || ++pages < IMPORT_UNIT_PAGES_MAX));
    souk_reply_free(reply);
    return COMMAND_OK;
}

static bool import_find_events(struct import *import)
{
    struct cli *cli = import->job->cli;
    uint32_t level = 0;
    if (import->cancelled > 0 &&
        !import_feature_level(cli->client, import->job->outage_ms, &level, &cli->error)) {
        return false;
    }
    import->stored.cancelling = level >= FEATURE_LEVEL_3;
    uint64_t rows = import->asks + (import->stored.cancelling ? import->cancelled : 0);
    return rows == 0 ||
           import_stored_list(&import->stored, cli->client, rows, &cli->error);
}

/* Surveys the file, and again if the store knows something that changes what its rows mean. */
static enum command_exit import_understand(struct import *import)
{
    struct import_rules *rules = &import->rules;
    enum command_exit result = import_survey(import);
    bool again = false;
    if (result == COMMAND_OK && rules->currency_wanted) {
        result = import_find_currency(import);
        again = row_has_no_cents(rules->currency);
    }
    if (result == COMMAND_OK &&
        (rules->items != NULL ||
         (rules->kind != IMPORT_CATALOG &&
          schema_find(import_schema(rules->kind), "unit") >= 0))) {
        result = import_find_skus(import);
        again = again || rules->items != NULL ||
                (rules->units_wanted && rules->units != NULL);
    }
    if (result == COMMAND_OK && again) {
        result = import_survey(import);
    }
    if (result == COMMAND_OK && import->refusal[0] != '\0' && !import->dry_run) {
        return cli_problem(import->job->cli, "%s: %s", import->job->path,
                           import->refusal);
    }
    if (result == COMMAND_OK && !import->dry_run && !import_find_events(import)) {
        return cli_failed(import->job->cli);
    }
    if (result == COMMAND_OK && (import->asks > 0 || import->stored.cancelling ||
                                 import_identity_counts(&import->identity))) {
        result = import_pass(import, IMPORT_COUNT);
    }
    return result;
}

/* --- The command ------------------------------------------------------------------------ */

/* `words` end with NULL; *out becomes `first` plus the place of the one given. */
static bool import_option(struct cli *cli, const char *option, const char *const *words,
                          unsigned first, unsigned *out)
{
    const char *value = cli_option(cli, option);
    for (unsigned i = 0; value != NULL && words[i] != NULL; i++) {
        if (strcmp(value, words[i]) == 0) {
            *out = first + i;
            return true;
        }
    }
    if (value != NULL) {
        cli_usage(cli, "--%s is %s%s%s or %s, not '%s'", option, words[0],
                  words[2] != NULL ? ", " : "", words[2] != NULL ? words[2] : "",
                  words[1], value);
    }
    return value == NULL;
}

static enum command_exit import_run(struct import *import, const char *kind)
{
    struct import_job *job = import->job;
    enum command_exit result = COMMAND_OK;
    if (import->rules.kind == IMPORT_STOCK || import->rules.kind == IMPORT_ALLOTMENTS ||
        import->rules.kind == IMPORT_DELIVERIES || import->rules.kind == IMPORT_LOTS) {
        result = import_find_locations(import);
    }
    if (import->rules.kind == IMPORT_PRICES) {
        import_find_price_lists(job->cli, &import->rules);
    }
    if (result == COMMAND_OK) {
        result = import_understand(import);
    }
    if (result != COMMAND_OK) {
        return result;
    }
    import->reporting = true;
    if (import->dry_run) {
        result = import_pass(import, IMPORT_SEND);
        return result != COMMAND_OK ? result
                                    : preview_report(&import->preview, job->cli,
                                                     import->reader, &job->warnings);
    }
    if (!import_feature_level(job->cli->client, job->outage_ms,
                              &import->rules.feature_level, &job->cli->error)) {
        return cli_failed(job->cli);
    }
    return import_send(import, kind);
}

enum command_exit import_souk(struct import_job *job, const char *kind)
{
    static const char *const negatives[] = {"reject", "zero", NULL}, *const repeats[] = {
                                                                         "reject", "sum",
                                                                         "last", NULL};
    struct import import = {
        .job = job,
        .rules = {.kind = import_kind_of(kind),
                  .feature_level = FEATURE_LEVEL_NEWEST,
                  .currency = IMPORT_NO_CURRENCY},
        .identity = {.salt = job->prefix != NULL
                                 ? hash64(slice_from_string(job->prefix), 0)
                                 : 0},
        .dry_run = cli_switch(job->cli, "dry-run")};
    unsigned negative = IMPORT_NEGATIVE_BY_FORMAT, repeated = IMPORT_REPEATED_REJECT;
    enum command_exit result = COMMAND_USAGE;
    import.reader = job->reader;
    if (import_option(job->cli, "negative", negatives, IMPORT_NEGATIVE_REJECT,
                      &negative) &&
        import_option(job->cli, "repeated", repeats, IMPORT_REPEATED_REJECT, &repeated)) {
        import.rules.negative = (enum import_negative)negative;
        import.identity.repeated = (enum import_repeated)repeated;
        result = import_run(&import, kind);
    }
    preview_close(&import.preview);
    repeats_close(&import.identity.repeats);
    hash_table_close(&import.stored.keys);
    hash_table_close(&import.stored.ids);
    hash_table_close(&import.stored.purchases);
    json_decref(import.rules.locations);
    json_decref(import.rules.units);
    json_decref(import.rules.items);
    json_decref(import.rules.price_lists);
    return result;
}
