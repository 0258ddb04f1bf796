/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_files.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/progress.h"
#include "client/cli/import/order_doubts.h"
#include "client/cli/import/order_json.h"
#include "shard/base/memory.h"

enum {
    FILES_PASSES_MAX = 3,
    FILES_EXIT_INTERRUPTED = 130,
};

/* A tag is a place in the spool. With this bit, it means that row without the earlier ones of its order. */
static const uint64_t FILES_TAG_ALONE = UINT64_C(1) << 63;
/* Another version of the order follows. */
static const uint64_t FILES_TAG_FOLLOWED = UINT64_C(1) << 62;

/* --- Reading ---------------------------------------------------------------------------- */

/* One pass over one file. */
struct order_survey {
    struct order_files *files;
    struct order_defaults defaults;
    uint32_t file;
    bool dry_run;
    struct arena arena;
    struct buffer cells;
    struct problem spool_problem;
    struct order_carry carry;
    struct order_doubts doubts;
    struct hash_table
        addresses; /* of buyers: the hash in lower case, and as first written */
    /* What any row has. */
    bool has_lines, has_sales, has_whole, states_shipped, shipped, dated, timed,
        versioned, old_export;
    char ambiguous[ROW_MESSAGE_BYTES +
                   32]; /* the first such row's fault, as is the next */
    char unidentified[ROW_MESSAGE_BYTES + 32];
};

static uint64_t files_source_key(const char *source)
{
    return hash64(slice_from_string(source), 0) | 1;
}

bool order_files_cover(const struct order_files *files, const char *source)
{
    const char *named = cli_option(files->cli, "source");
    return (named != NULL && strcmp(named, source) == 0) ||
           hash_table_find(&files->sources, sizeof(uint64_t), files_source_key(source)) !=
               NULL;
}

static void survey_note(struct order_survey *survey, const struct row *row,
                        const struct order_facts *facts)
{
    char *fault = row->ambiguous ? survey->ambiguous : survey->unidentified;
    if ((row->ambiguous || !(facts->identified || facts->whole)) && fault[0] == '\0') {
        (void)snprintf(fault, sizeof survey->ambiguous, "line %llu: %s",
                       (unsigned long long)row->line, row->message);
    }
    survey->has_whole |= facts->whole;
    survey->has_lines |= facts->identified && !facts->whole;
    survey->has_sales |= facts->identified && !facts->whole && !facts->returns;
    survey->states_shipped |= facts->states_shipped;
    survey->shipped |= facts->shipped && !row->bad;
    survey->dated |= facts->dated;
    survey->timed |= facts->order_ms != 0;
    survey->versioned |= facts->version != 0 || facts->exported;
    survey->old_export |= facts->exported && !row->bad && facts->line_count == 0;
}

static void survey_buyer(struct order_survey *survey, struct row *row, const char *id)
{
    if (strchr(id, '@') == NULL) {
        return;
    }
    char *lower = arena_string(&survey->arena, id);
    for (char *at = lower; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    uint64_t *seen =
        hash_table_add(&survey->addresses, 2 * sizeof *seen, files_source_key(lower));
    seen[1] = seen[1] != 0 ? seen[1] : files_source_key(id);
    if (seen[1] != files_source_key(id)) {
        warnings_add_value(row->warnings, row->line,
                           "ids that differ only in case are different customers; to "
                           "join them, pass --replace customer_id:OLD=NEW",
                           id);
    }
}

static bool survey_row(void *context, struct row *row)
{
    struct order_survey *survey = context;
    struct order_files *files = survey->files;
    struct order_row read;
    arena_reset(&survey->arena);
    order_row_read(&survey->defaults, row, &read);
    if (survey->dry_run) {
        preview_row(&files->preview, row);
    }
    files->rows++;
    if (row->skip != NULL) {
        files->skipped_rows++;
        return true;
    }
    survey_note(survey, row, &read.facts);
    survey_buyer(survey, row, read.texts[ORDER_CUSTOMER]);
    order_doubts_check(&survey->doubts, row, &read.facts);
    if (read.facts.identified) {
        hash_table_add(&files->sources, sizeof(uint64_t),
                       files_source_key(read.texts[ORDER_SOURCE]));
    }
    buffer_clear(&survey->cells);
    table_write_row(row->source, &survey->cells);
    read.texts[ORDER_CELLS] = (const char *)survey->cells.data;
    read.facts.file = survey->file;
    return order_spool_add(&files->spool, &read, &survey->spool_problem) == STATUS_OK;
}

/* Says why no order may be sent; both texts are NULL if they may. */
struct order_refusal {
    const char *cause, *remedy;
};

static struct order_refusal survey_refusal(const struct order_survey *survey)
{
    const struct cli *cli = survey->files->cli;
    if (survey->old_export) {
        return (struct order_refusal){
            "this export is from release 0.3, and lacks what each line was paid",
            ". Upgrade that cluster and souk, and export again"};
    }
    if (survey->ambiguous[0] != '\0') {
        return (struct order_refusal){survey->ambiguous, ""};
    }
    if (survey->unidentified[0] != '\0' && (survey->has_lines || !survey->has_whole)) {
        return (struct order_refusal){survey->unidentified,
                                      ". The row may belong to any order"};
    }
    if (survey->has_sales && !survey->states_shipped &&
        cli_option(cli, "shipped") == NULL) {
        return (struct order_refusal){
            "no column says which units have shipped",
            "; pass --shipped all for past orders, or --shipped none for open ones"};
    }
    if (survey->shipped && !survey->dated && !cli_switch(cli, "stock-included") &&
        !cli_switch(cli, "compare")) {
        return (struct order_refusal){
            "the file does not say when all its shipped units left",
            "; pass --stock-included if on_hand already reflects them, or else --map "
            "update_time=COLUMN"};
    }
    return (struct order_refusal){0};
}

/* Prints one command with all that the file lacks, so that it is not refused a second time. */
static enum command_exit survey_refuse_doubts(const struct order_survey *survey)
{
    struct cli *cli = survey->files->cli;
    struct buffer command = {0};
    order_command_text(&cli->line, &command);
    buffer_append_slice(&command, buffer_slice(&survey->doubts.options));
    const bool restated = memmem(survey->doubts.options.data, survey->doubts.options.size,
                                 " status=", strlen(" status=")) != NULL;
    if (!survey->states_shipped && cli_option(cli, "shipped") == NULL) {
        order_json_raw(&command, " --shipped none");
    }
    if ((survey->shipped || restated) && !survey->dated &&
        !cli_switch(cli, "stock-included")) {
        order_json_raw(&command, " --stock-included");
    }
    const enum command_exit result =
        cli_problem(cli,
                    "%s: %.*sNothing was sent. Pass --ignore COLUMN for one that does "
                    "not, and check this command:",
                    cli_argument(cli, survey->file), (int)survey->doubts.causes.size,
                    (const char *)survey->doubts.causes.data);
    (void)fprintf(stderr, "  %.*s\n", (int)command.size, (const char *)command.data);
    buffer_close(&command);
    return result;
}

static enum command_exit survey_file(struct order_survey *survey)
{
    struct order_files *files = survey->files;
    struct file_reader *reader = files->readers[survey->file];
    const char *path = cli_argument(files->cli, survey->file);
    const struct reader_pass pass = {.row = survey_row,
                                     .context = survey,
                                     .arena = &survey->arena,
                                     .warnings = &files->warnings};
    struct problem problem;
    arena_init(&survey->arena, NULL, 0, 0);
    survey->defaults.carry = &survey->carry;
    const enum status status = file_reader_read(reader, path, &pass, NULL, &problem);
    arena_close(&survey->arena);
    buffer_close(&survey->cells);
    hash_table_close(&survey->addresses);
    if (status != STATUS_OK) {
        return cli_problem(files->cli, "%s: %s", path,
                           status == STATUS_CANCELLED ? survey->spool_problem.message
                                                      : problem.message);
    }
    if (file_reader_empty(reader)) {
        return cli_problem(files->cli, "%s: the file is empty", path);
    }
    if (survey->has_lines && !survey->versioned) {
        warnings_add(&files->warnings, 0,
                     "the orders have no version, so it is 1; to update them from a "
                     "later file, pass --set version=2");
    }
    if (survey->has_lines && !survey->timed) {
        warnings_add(&files->warnings, 0,
                     "the orders have no time, so new ones count as placed now; name it "
                     "with --map order_time=COLUMN");
    }
    return COMMAND_OK;
}

static void files_forget(struct order_files *files)
{
    order_spool_close(&files->spool);
    preview_close(&files->preview);
    files->warnings.count = 0;
    files->rows = files->skipped_rows = 0;
}

/* Sets *out_again if later rows have shown how to read earlier ones, unless this pass is the `last`. */
static enum command_exit files_pass(struct order_files *files,
                                    struct order_defaults defaults, bool last,
                                    bool *out_again)
{
    struct cli *cli = files->cli;
    *out_again = false;
    files_forget(files);
    for (uint32_t i = 0; i < cli->line.argument_count; i++) {
        struct order_survey survey = {.files = files,
                                      .defaults = defaults,
                                      .file = i,
                                      .dry_run = cli_switch(cli, "dry-run")};
        enum command_exit result = survey_file(&survey);
        if (result == COMMAND_OK && survey.doubts.causes.size > 0) {
            warnings_print(&files->warnings, false);
            result = survey_refuse_doubts(&survey);
        }
        order_doubts_close(&survey.doubts);
        if (result != COMMAND_OK) {
            return result;
        }
        *out_again |= !last && file_reader_learnt(files->readers[i]);
        const struct order_refusal refusal = survey_refusal(&survey);
        if (refusal.cause != NULL && !*out_again) {
            warnings_print(&files->warnings, false);
            return cli_problem(cli, "%s: %s%s. Nothing was sent", cli_argument(cli, i),
                               refusal.cause, refusal.remedy);
        }
    }
    return COMMAND_OK;
}

enum command_exit order_files_read(struct order_files *files)
{
    struct cli *cli = files->cli;
    const char *shipped = cli_option(cli, "shipped");
    const struct order_defaults defaults = {.source = cli_option(cli, "source"),
                                            .all_shipped = shipped != NULL &&
                                                           strcmp(shipped, "all") == 0};
    enum command_exit result = COMMAND_OK;
    struct problem problem;
    if (shipped != NULL && !defaults.all_shipped && strcmp(shipped, "none") != 0) {
        return cli_usage(cli, "--shipped is all or none, not '%s'", shipped);
    }
    if (defaults.source != NULL &&
        (defaults.source[0] == '\0' || !text_clean(slice_from_string(defaults.source)))) {
        return cli_usage(cli, "--source is a name such as webshop");
    }
    for (size_t i = 0; i < cli->line.argument_count; i++) {
        files->readers[i] = file_reader_open(cli, &order_schema);
        if (files->readers[i] == NULL) {
            return COMMAND_USAGE;
        }
    }
    bool again = true;
    for (unsigned pass = 1; again && result == COMMAND_OK; pass++) {
        result = files_pass(files, defaults, pass == FILES_PASSES_MAX, &again);
    }
    if (result == COMMAND_OK &&
        order_spool_finish(&files->spool, &problem) != STATUS_OK) {
        return cli_problem(cli, "%s", problem.message);
    }
    return result;
}

void order_files_close(struct order_files *files)
{
    files_forget(files);
    hash_table_close(&files->sources);
    for (size_t i = 0; i < files->cli->line.argument_count; i++) {
        file_reader_free(files->readers[i]);
    }
}

/* --- Sending ---------------------------------------------------------------------------- */

struct order_dispatch {
    const struct order_sender_options *options;
    struct order_sender *sender;
    struct arena arena;
    /* One order's rows and their places. They fill the arrays from the end. */
    struct order_row rows[ORDER_ROWS_MAX + 1];
    uint64_t places[ORDER_ROWS_MAX + 1];
};

uint64_t order_files_row(const struct order_files *files, uint64_t tag,
                         struct order_row *out)
{
    const uint64_t previous = order_spool_read(
        &files->spool, tag & ~(FILES_TAG_ALONE | FILES_TAG_FOLLOWED), out);
    return (tag & FILES_TAG_ALONE) != 0 ? 0 : previous;
}

bool order_tag_is_last(uint64_t tag)
{
    return (tag & FILES_TAG_FOLLOWED) == 0;
}

static bool dispatch_rows(struct order_dispatch *dispatch, size_t first, size_t count,
                          uint64_t tag)
{
    const struct order_sender_options *options = dispatch->options;
    struct joined_order order;
    struct problem problem;
    arena_reset(&dispatch->arena);
    if (order_join(&dispatch->rows[first], count, &dispatch->arena, &order, &problem) !=
        STATUS_OK) {
        options->on_result(options->context,
                           &(struct order_result){.tag = tag,
                                                  .outcome = ORDER_REJECTED,
                                                  .reason = "INVALID",
                                                  .message = problem.message});
        return true;
    }
    return options->client == NULL || order_sender_add(dispatch->sender, &order, tag);
}

static bool dispatch_is_newest(const struct order_row *rows, size_t first, size_t end,
                               size_t at)
{
    for (size_t i = first; i < end; i++) {
        const int64_t other = rows[i].facts.version, own = rows[at].facts.version;
        if ((other > own || (other == own && i > at)) &&
            strcmp(rows[i].texts[ORDER_REPORTER], rows[at].texts[ORDER_REPORTER]) == 0) {
            return false;
        }
    }
    return true;
}

/* Whole orders with one number are its versions. Each is recorded, but only a reporter's newest is compared. */
static bool dispatch_order(struct order_dispatch *dispatch,
                           const struct order_spool *spool, uint64_t last_place)
{
    const size_t end = ORDER_ROWS_MAX + 1;
    struct order_row *rows = dispatch->rows;
    size_t first = end;
    bool whole = true, sent = true;
    for (uint64_t place = last_place; place != 0 && first > 0;) {
        dispatch->places[--first] = place;
        place = order_spool_read(spool, place, &rows[first]);
        whole = whole && rows[first].facts.whole;
    }
    if (!whole || first == 0) {
        return dispatch_rows(dispatch, first, end - first, last_place);
    }
    for (size_t i = first; sent && i < end; i++) {
        if (!dispatch->options->compare_only || dispatch_is_newest(rows, first, end, i) ||
            rows[i].texts[ORDER_FAULT][0] != '\0') {
            sent = dispatch_rows(dispatch, i, 1,
                                 dispatch->places[i] | FILES_TAG_ALONE |
                                     (i + 1 < end ? FILES_TAG_FOLLOWED : 0));
        }
    }
    return sent;
}

enum command_exit order_files_send(struct order_files *files,
                                   const struct order_sender_options *options)
{
    const struct order_spool *spool = &files->spool;
    struct order_dispatch *dispatch = memory_zalloc(sizeof *dispatch);
    struct progress progress;
    uint32_t sent = 0;
    dispatch->options = options;
    dispatch->sender = order_sender_new(options);
    arena_init(&dispatch->arena, NULL, 0, 0);
    progress_init(&progress, stderr, isatty(STDERR_FILENO) == 1);
    progress_begin(&progress, "orders", spool->orders.count, progress_now_us());
    progress.share_only = true;
    while (sent < spool->orders.count && !cli_interrupted() &&
           dispatch_order(dispatch, spool, spool->sorted[sent]->last_place)) {
        progress_update(&progress, ++sent, progress_now_us());
    }
    const enum souk_code code = order_sender_finish(dispatch->sender, &files->cli->error);
    arena_close(&dispatch->arena);
    free(dispatch);
    if (code != SOUK_OK) {
        return cli_failed(files->cli);
    }
    if (sent < spool->orders.count) {
        (void)cli_problem(files->cli, "interrupted");
        return (enum command_exit)FILES_EXIT_INTERRUPTED;
    }
    if (options->client != NULL) {
        progress_end(&progress, sent, progress_now_us());
    }
    return COMMAND_OK;
}
