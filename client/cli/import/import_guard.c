/* SPDX-License-Identifier: Apache-2.0 */
/* Before an import of stock or prices writes: compares it with the store, warns, asks or refuses, and saves its undo file. */
#include <stdio.h>
#include <unistd.h>

#include "client/cli/import/import_souk_private.h"
#include "client/cli/import/undo_file.h"

/* A mass change has so many drastic changes, or else the smaller number if that is such a share of the file. */
enum {
    GUARD_MASS_CHANGES = 500,
    GUARD_MASS_CHANGES_LEAST = 10,
    GUARD_MASS_PERCENT = 10,
};

/* Reads "100" or "2.5%" as a number of `records`. Without the option, all are allowed. */
static bool guard_limit(struct cli *cli, const char *option, double records,
                        double *out_limit)
{
    const char *text = cli_option(cli, option);
    int64_t count = 0;
    uint32_t share = 0;
    if (text != NULL && !text_allotted(text, &count, &share)) {
        cli_usage(cli, "--%s is a number such as 100 or a share such as 2.5%%, not '%s'",
                  option, text);
        return false;
    }
    *out_limit = text != NULL ? (double)count + records * share / 10000 : records;
    return true;
}

bool import_guard_options(struct cli *cli)
{
    double limit;
    return guard_limit(cli, "max-changes", 0, &limit) &&
           guard_limit(cli, "max-drastic", 0, &limit);
}

static bool guard_has_limit(const struct cli *cli)
{
    return cli_option(cli, "max-changes") != NULL ||
           cli_option(cli, "max-drastic") != NULL;
}

static bool guard_is_exact(const struct import *import)
{
    const struct cli *cli = import->job->cli;
    return import->rules.has_conditions || import->plans.first != NULL ||
           guard_has_limit(cli) || cli_option(cli, "undo") != NULL;
}

static const char *guard_noun(const struct import *import)
{
    return import->rules.kind == IMPORT_STOCK ? "levels" : "prices";
}

/* Adds the warnings, and returns true if the import is a mass change. */
static bool guard_warn(struct import *import)
{
    const struct difference_counts *counts = difference_counts(import->difference);
    char text[WARNING_BYTES];
    if (import->rules.has_conditions && counts->still_blocked > 0) {
        (void)snprintf(text, sizeof text,
                       "levels whose damaged or quarantined units stay blocked, although "
                       "no row has that status: %.0f; to release them, pass --set "
                       "quality_control=0 or --set damaged=0",
                       counts->still_blocked);
        warnings_add(&import->job->warnings, 0, text);
    }
    if (cli_option(import->job->cli, "undo") != NULL && counts->irreversible > 0) {
        (void)snprintf(text, sizeof text,
                       "levels with lots whose change cannot be undone: %.0f; souk "
                       "export lots saves their state before an import",
                       counts->irreversible);
        warnings_add(&import->job->warnings, 0, text);
    }
    if (counts->drastic < GUARD_MASS_CHANGES &&
        (counts->drastic < GUARD_MASS_CHANGES_LEAST ||
         counts->drastic * 100 < counts->records * GUARD_MASS_PERCENT)) {
        return false;
    }
    (void)snprintf(text, sizeof text,
                   "mass change: %s%.0f of %.0f %s change drastically, %.0f of them to "
                   "zero; see --dry-run, --max-drastic and --undo",
                   counts->estimated ? "about " : "", counts->drastic, counts->records,
                   guard_noun(import), counts->zeroed);
    warnings_add(&import->job->warnings, 0, text);
    return true;
}

/* Sets import->refusal if the count is above the option's limit. */
static void guard_check(struct import *import, const char *option, double count,
                        const char *how)
{
    struct cli *cli = import->job->cli;
    double records = difference_counts(import->difference)->records;
    double limit = 0;
    if (cli_option(cli, option) != NULL && guard_limit(cli, option, records, &limit) &&
        count > limit) {
        (void)snprintf(import->refusal, sizeof import->refusal,
                       "%.0f of %.0f %s would change%s, more than --%s %s allows. "
                       "Nothing was imported",
                       count, records, guard_noun(import), how, option,
                       cli_option(cli, option));
    }
}

static bool guard_refuses(struct import *import)
{
    const struct difference_counts *counts = difference_counts(import->difference);
    import->refusal[0] = '\0';
    guard_check(import, "max-changes",
                counts->verdicts[CHANGE_ADDED] + counts->verdicts[CHANGE_ALTERED], "");
    guard_check(import, "max-drastic", counts->drastic, " drastically");
    return import->refusal[0] != '\0';
}

static enum command_exit guard_compare_all(struct import *import, FILE *undo)
{
    difference_begin(import->difference, undo);
    enum command_exit result = import_pass(import, IMPORT_COMPARE);
    return result != COMMAND_OK || difference_end(import->difference)
               ? result
               : cli_failed(import->job->cli);
}

static enum command_exit guard_decide(struct import *import)
{
    struct import_job *job = import->job;
    struct cli *cli = job->cli;
    bool mass = guard_warn(import);
    if (guard_refuses(import)) {
        if (cli->output.format == OUTPUT_TABLE) {
            difference_print(import->difference, stderr);
        } else {
            output_object(&cli->output,
                          json_pack("{s:{s:s,s:s},s:o}", "error", "reason",
                                    "TOO_MANY_CHANGES", "message", import->refusal,
                                    "difference", difference_json(import->difference)));
        }
        (void)fprintf(stderr, "souk: %s: %s\n", job->path, import->refusal);
        return COMMAND_FAILED;
    }
    warnings_print(&job->warnings, false);
    if (mass && !cli_switch(cli, "yes") && !guard_has_limit(cli) &&
        isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1) {
        difference_print(import->difference, stderr);
        if (!cli_confirms(stdin, stderr, "Import it?")) {
            return cli_problem(cli, "nothing was imported");
        }
    }
    if (cli->output.format != OUTPUT_TABLE) {
        json_object_set_new(job->extra, "difference",
                            difference_json(import->difference));
    }
    return COMMAND_OK;
}

enum command_exit import_guard(struct import *import, const char *identity)
{
    struct cli *cli = import->job->cli;
    const char *path = cli_option(cli, "undo");
    struct undo_writer undo = {.file = NULL};
    struct problem problem;
    if (!guard_is_exact(import)) {
        if (difference_estimate(import->difference, &import->merge)) {
            return guard_decide(import);
        }
        warnings_add(
            &import->job->warnings, 0,
            "the store could not be read, so the file was not checked for a mass change");
        souk_error_clear(&cli->error);
        return COMMAND_OK;
    }
    if (path != NULL &&
        undo_writer_open(&undo, path, import_schema(import->rules.kind)->kind, identity,
                         &problem) != STATUS_OK) {
        return cli_problem(cli, "--undo %s: %s. Nothing was imported", path,
                           problem.message);
    }
    enum command_exit result = guard_compare_all(import, undo.file);
    result = result == COMMAND_OK ? guard_decide(import) : result;
    if (undo_writer_close(&undo, result == COMMAND_OK, &problem) != STATUS_OK) {
        return cli_problem(cli, "--undo %s: %s. Nothing was imported", path,
                           problem.message);
    }
    output_text(import->job->extra, "undo_file", path);
    return result;
}

enum command_exit import_preview(struct import *import)
{
    struct import_job *job = import->job;
    struct cli *cli = job->cli;
    if (import->difference != NULL) {
        difference_begin(import->difference, NULL);
    }
    enum command_exit result = import_pass(import, IMPORT_SEND);
    if (result != COMMAND_OK) {
        return result;
    }
    if (import->difference != NULL &&
        (import->rules.offline || !difference_end(import->difference))) {
        (void)import_unanswered(import);
    }
    bool compared = import->difference != NULL && !import->rules.offline;
    if (compared) {
        (void)guard_warn(import);
        import->preview.difference = difference_json(import->difference);
    }
    result = preview_report(&import->preview, cli, import->reader, &job->warnings);
    if (compared && cli->output.format == OUTPUT_TABLE &&
        difference_counts(import->difference)->records > 0) {
        difference_print(import->difference, cli->output.data);
    }
    if (compared ? guard_refuses(import) : guard_has_limit(cli)) {
        (void)fprintf(stderr, "souk: %s: %s\n", job->path,
                      compared ? import->refusal
                               : "the limit cannot be checked without a server");
        return COMMAND_FAILED;
    }
    return result;
}
