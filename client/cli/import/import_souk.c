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

#include "client/cli/import/import_person.h"
#include "client/cli/import/import_prices.h"
#include "client/cli/import/import_souk_private.h"
#include "client/cli/import/import_value.h"
#include "shard/base/feature_level.h"
#include "shard/base/hash.h"

enum {
    IMPORT_SURVEYS_MAX = 3,
    IMPORT_OUTAGE_DEFAULT_MS = 60 * 1000,
};

/* Options that change what any row means, and those that concern only tolerated rows. */
static const char import_options_of_all[] =
    TRANSFORM_OPTIONS "|"
                      "map|set|ignore|skip|decimal|time-zone|encoding|sheet|vendor|grant-"
                      "consent|net-of-orders";
static const char import_options_of_tolerated[] = "replace|date-order|negative|repeated";

/* --- Passes ----------------------------------------------------------------------------- */

enum command_exit import_pass(struct import *import, enum import_phase phase)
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
    if (status == STATUS_CANCELLED &&
        (phase == IMPORT_SURVEY || import_merge_full(&import->merge))) {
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
        import->cancelled = import->blocks = import->grants = 0;
        import_merge_close(&import->merge);
        if (schema_listed("stock|prices|catalog",
                          import_schema(import->rules.kind)->kind)) {
            difference_free(import->difference);
            import->difference =
                difference_new(job->cli, &import->patient, &import->plans);
        }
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
    const struct transform_findings found = transform_findings(import->reader->transform);
    if (found.changes && cli_option(job->cli, "repeated") == NULL) {
        import->merge.repeated = IMPORT_REPEATED_LAST;
    }
    job->line_shift = import->reader->mapping.location_count > 0 || found.expanded
                          ? IMPORT_PART_BITS
                          : 0;
    return COMMAND_OK;
}

/* What tells this reading of the file from another one, in the id of a lane. */
static uint64_t import_variant(const struct import *import)
{
    const struct cli *cli = import->job->cli;
    uint64_t hash = reader_options_hash(cli, import_options_of_all, 0);
    /* The lines of a file with lists are numbered differently. */
    hash += transform_findings(import->reader->transform).expanded ? IMPORT_LANES : 0;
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

/* Blocks go first, so that no unit of their lots is for sale in between. */
static enum command_exit import_pass_blocks(struct import *import)
{
    struct import_job *job = import->job;
    import->lane = IMPORT_LANE_TOLERATED;
    job->derived = true;
    job->variant = import_variant(import);
    if (!import_job_begin(job, "blocks", import->blocks)) {
        return import_job_failed(job);
    }
    job->derived = false;
    enum command_exit result = import_pass(import, IMPORT_SEND_BLOCKS);
    return result != COMMAND_OK || import_job_end(job) ? result : import_job_failed(job);
}

static enum command_exit import_plan_lots(struct import *import)
{
    struct cli *cli = import->job->cli;
    if (import->rules.offline || import->rules.lot_skus.count == 0) {
        return COMMAND_OK;
    }
    enum command_exit result = import_pass(import, IMPORT_COLLECT_LOTS);
    if (result == COMMAND_OK && !import_lots_plan(&import->plans, cli)) {
        return import_unanswered(import);
    }
    return import_lots_full(&import->plans)
               ? cli_problem(cli,
                             "%s: its levels have too many lots; split the file by SKU",
                             import->job->path)
               : result;
}

static enum command_exit import_send(struct import *import, const char *kind)
{
    struct import_job *job = import->job;
    const enum command_exit blocked =
        import->blocks > 0 ? import_pass_blocks(import) : COMMAND_OK;
    if (blocked != COMMAND_OK) {
        return blocked;
    }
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
    const enum command_exit listed = json_object_size(job->refused_sums) > 0
                                         ? import_pass(import, IMPORT_REJECT_PARTS)
                                         : COMMAND_OK;
    if (listed != COMMAND_OK) {
        return listed;
    }
    return import->personas > 0 ? import_pass_personas(import) : import_job_report(job);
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
        (rules->items != NULL || rules->units_wanted ||
         schema_listed("stock|lots|deliveries", import_schema(rules->kind)->kind))) {
        result = import_find_skus(import);
        again = again || rules->items != NULL ||
                (rules->units_wanted && rules->units != NULL);
    }
    if (result == COMMAND_OK && rules->lots_wanted) {
        result = import_find_lot_skus(import);
        again = again || rules->lot_skus.count > 0;
    }
    if (result == COMMAND_OK && rules->deliveries_wanted) {
        result = import_find_deliveries(import);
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
    return result == COMMAND_OK ? import_plan_lots(import) : result;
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
        import_consent_stop(import);
    }
    if (result != COMMAND_OK) {
        return result;
    }
    if (import->dry_run) {
        import->reporting = true;
        if (!import_consent_list(import)) {
            (void)import_unanswered(import);
        }
        return import_preview(import);
    }
    import->patient = (struct souk_call_options){
        .deadline_ms = job->outage_ms > 0 ? job->outage_ms : IMPORT_OUTAGE_DEFAULT_MS,
        .attempts_max = UINT32_MAX};
    if (!import_feature_level(job->cli->client, job->outage_ms,
                              &import->rules.feature_level, &job->cli->error) ||
        !import_consent_list(import)) {
        return cli_failed(job->cli);
    }
    if (import->difference != NULL) {
        char identity[SOUK_ID_BYTES_MAX + 1];
        uint64_t options =
            reader_options_hash(job->cli, import_options_of_all, import->identity.salt);
        snprintf(identity, sizeof identity, "%s:%016" PRIx64, job->digest,
                 reader_options_hash(job->cli, import_options_of_tolerated, options));
        result = import_guard(import, identity);
    }
    import->reporting = true;
    return result == COMMAND_OK ? import_send(import, kind) : result;
}

enum command_exit import_souk(struct import_job *job, const char *kind)
{
    static const char *const negatives[] = {"reject", "zero", NULL};
    struct import import = {
        .job = job,
        .rules = {.kind = import_kind_of(kind),
                  .feature_level = FEATURE_LEVEL_NEWEST,
                  .currency = IMPORT_NO_CURRENCY},
        .identity = {.salt = job->prefix != NULL
                                 ? hash64(slice_from_string(job->prefix), 0)
                                 : 0},
        .dry_run = cli_switch(job->cli, "dry-run")};
    unsigned negative = IMPORT_NEGATIVE_BY_FORMAT;
    enum command_exit result = COMMAND_USAGE;
    import.reader = job->reader;
    arena_init(&import.plans.arena, NULL, 0, 0);
    if (import_option(job->cli, "negative", negatives, IMPORT_NEGATIVE_REJECT,
                      &negative) &&
        import_repeated_option(job->cli,
                               schema_listed("stock|lots|deliveries|kits|catalog", kind),
                               &import.merge.repeated) &&
        import_guard_options(job->cli)) {
        import.rules.negative = (enum import_negative)negative;
        import.identity.overruled = import.merge.repeated != IMPORT_REPEATED_REJECT;
        import.rules.summed = import.merge.repeated == IMPORT_REPEATED_SUM;
        import.rules.lots_wanted =
            import.rules.kind == IMPORT_STOCK && cli_option(job->cli, "undo") != NULL;
        import.rules.net_of_orders = cli_switch(job->cli, "net-of-orders");
        result = import.rules.net_of_orders ? import_find_committed(&import) : COMMAND_OK;
        result = result == COMMAND_OK ? import_run(&import, kind) : result;
    }
    import_lots_close(&import.plans);
    preview_close(&import.preview);
    import_merge_close(&import.merge);
    difference_free(import.difference);
    hash_table_close(&import.deliveries);
    hash_table_close(&import.consents.stored);
    souk_reply_free(import.consents.page);
    hash_table_close(&import.rules.lot_skus);
    hash_table_close(&import.rules.committed);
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
