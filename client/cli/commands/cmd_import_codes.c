/* SPDX-License-Identifier: Apache-2.0 */
/* souk import codes. The file is read whole before any of it is sent. */
#include <ctype.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/commands/cmd_price.h"
#include "client/cli/core/progress.h"
#include "client/cli/import/import_merge.h"
#include "client/cli/reader/reader_cli.h"

enum {
    CODE_FILE_DAY_MS = 24 * 60 * 60 * 1000,
    CODE_FILE_ROWS_MAX = 2000000,
    CODE_FILE_ROWS_PER_CALL = 1000,
    CODE_FILE_BYTES_MIN = 3,
    CODE_FILE_BYTES_MAX = 39,
};

struct code_entry {
    uint64_t key;
    const char *code;
    const char *customer_id;
    int64_t expire_ms;
    bool used;
};

struct code_file {
    struct cli *cli;
    enum import_repeated repeated;
    struct hash_table entries;
    struct arena texts;
    struct arena row;
    struct preview preview;
};

/* The column may have a flag, a count, or the time or the order of the use. */
static bool code_row_used(struct row *row, bool *out_used)
{
    const char *value = row_value(row, "used");
    if (value != NULL && strpbrk(value, "0123456789") != NULL) {
        *out_used = strpbrk(value, "123456789") != NULL;
        return true;
    }
    return row_flag(row, "used", out_used);
}

/* A date without a time lasts through that day. */
static bool code_row_expiry(struct row *row, int64_t *out_ms)
{
    const char *text = row_value(row, "expire_time");
    if (!row_expiry(row, out_ms)) {
        return false;
    }
    *out_ms +=
        text != NULL && notation_is_date(row->notation, text) ? CODE_FILE_DAY_MS : 0;
    return true;
}

static bool code_row_take(struct code_file *file, struct row *row)
{
    struct code_entry read = {.customer_id = ""};
    if (!row_id(row, "code", true, &read.code) ||
        !row_id(row, "customer_id", false, &read.customer_id) ||
        !code_row_expiry(row, &read.expire_ms) || !code_row_used(row, &read.used)) {
        return false;
    }
    char *code = arena_string(&file->row, read.code);
    if (strlen(code) < CODE_FILE_BYTES_MIN || strlen(code) > CODE_FILE_BYTES_MAX) {
        return row_unwanted(row, "code", "3 to 39 bytes");
    }
    if (file->entries.count == CODE_FILE_ROWS_MAX) {
        return row_bad(row, "file", "has more than %d codes; split it",
                       CODE_FILE_ROWS_MAX);
    }
    for (char *c = code; *c != '\0'; c++) {
        *c = (char)(*c >= 'a' && *c <= 'z' ? toupper(*c) : *c);
    }
    struct code_entry *entry =
        hash_table_add(&file->entries, sizeof *entry, import_key(0, code));
    if (entry->code != NULL && file->repeated == IMPORT_REPEATED_REJECT &&
        (strcmp(entry->customer_id, read.customer_id) != 0 ||
         entry->expire_ms != read.expire_ms || entry->used != read.used)) {
        return row_bad(row, "code",
                       "'%s' is on an earlier row with other values; keep one row, or "
                       "pass --repeated last",
                       code);
    }
    *entry = (struct code_entry){entry->key, arena_string(&file->texts, code),
                                 arena_string(&file->texts, read.customer_id),
                                 read.expire_ms, read.used};
    return true;
}

static bool code_file_row(void *context, struct row *row)
{
    struct code_file *file = context;
    const bool taken = row->skip != NULL || (!row->bad && code_row_take(file, row));
    if (cli_switch(file->cli, "dry-run")) {
        preview_row(&file->preview, row);
    } else if (!taken) {
        (void)cli_problem(file->cli, "%s: line %llu: %s; no code was imported",
                          cli_argument(file->cli, 0), (unsigned long long)row->line,
                          row->message);
        return false;
    }
    arena_reset(&file->row);
    return true;
}

/* Takes the entries from `*slot` on. */
static json_t *code_file_batch(const struct code_file *file, size_t *slot)
{
    json_t *codes = json_array();
    for (; *slot < file->entries.capacity &&
           json_array_size(codes) < CODE_FILE_ROWS_PER_CALL;
         ++*slot) {
        const struct code_entry *entry =
            (const struct code_entry *)file->entries.slots + *slot;
        if (entry->key != 0) {
            json_t *code = json_pack("{ss ss sb}", "code", entry->code, "customer_id",
                                     entry->customer_id, "used", entry->used);
            output_time(code, "expire_time", entry->expire_ms);
            json_array_append_new(codes, code);
        }
    }
    return codes;
}

static enum command_exit code_file_send(const struct code_file *file)
{
    struct cli *cli = file->cli;
    struct progress progress;
    json_int_t changed = 0;
    progress_init(&progress, stderr, isatty(STDERR_FILENO) == 1);
    progress_begin(&progress, "codes", file->entries.count, progress_now_us());
    for (size_t slot = 0, sent = 0; sent < file->entries.count;
         sent += CODE_FILE_ROWS_PER_CALL) {
        json_t *response = NULL,
               *request = json_pack("{so sb}", "codes", code_file_batch(file, &slot),
                                    "remove", cli_switch(cli, "remove"));
        output_text(request, "promotion", cli_option(cli, "promotion"));
        const enum command_exit result =
            cli_rpc(cli, "PriceService/ImportCodes", request, &response);
        changed += json_integer_value(json_object_get(response, "changed"));
        json_decref(response);
        if (result != COMMAND_OK) {
            return result;
        }
        if (sent > 0) {
            progress_update(&progress, sent, progress_now_us());
        }
    }
    if (file->entries.count > CODE_FILE_ROWS_PER_CALL) {
        progress_end(&progress, file->entries.count, progress_now_us());
    }
    output_object(&cli->output,
                  json_pack("{sI sI}", "codes", (json_int_t)file->entries.count,
                            "changed", changed));
    return COMMAND_OK;
}

static enum command_exit code_file_import(struct code_file *file,
                                          struct file_reader *reader)
{
    struct warnings warnings = {.count = 0};
    const struct reader_pass pass = {.row = code_file_row,
                                     .context = file,
                                     .arena = &file->row,
                                     .warnings = &warnings};
    const char *path = cli_argument(file->cli, 0);
    struct problem problem = {.message = ""};
    const enum status status = file_reader_read(
        reader, strcmp(path, "-") == 0 ? NULL : path, &pass, NULL, &problem);
    if (status == STATUS_OK && cli_switch(file->cli, "dry-run")) {
        return preview_report(&file->preview, file->cli, reader, &warnings);
    }
    preview_close(&file->preview);
    warnings_print(&warnings, true);
    if (status == STATUS_CANCELLED) {
        return COMMAND_FAILED;
    }
    return status == STATUS_OK && file->entries.count > 0
               ? code_file_send(file)
               : cli_problem(file->cli, "%s: %s", path,
                             status != STATUS_OK ? problem.message : "it has no code");
}

enum command_exit cli_import_codes(struct cli *cli)
{
    static const struct schema schema = {
        .kind = "codes",
        .fields = {
            {"code", SCHEMA_REQUIRED,
             "codes|coupon_code|voucher_code|discount_code|promo_code|coupon|voucher"},
            {"customer_id", SCHEMA_OPTIONAL, "customer|user_id"},
            {"expire_time", SCHEMA_OPTIONAL,
             "expires|expires_at|expiry|expiry_date|expiration_date|valid_until|end_"
             "date"},
            {"used", SCHEMA_OPTIONAL,
             "times_used|usage_count|redeemed|used_at|redeemed_at"}}};
    struct code_file file = {.cli = cli};
    if (cli_option(cli, "promotion") == NULL) {
        return cli_usage(cli, "--promotion is required");
    }
    struct file_reader *reader = import_repeated_option(cli, false, &file.repeated)
                                     ? file_reader_open(cli, &schema)
                                     : NULL;
    if (reader == NULL) {
        return COMMAND_USAGE;
    }
    arena_init(&file.texts, NULL, 0, 0);
    arena_init(&file.row, NULL, 0, 0);
    const enum command_exit result = code_file_import(&file, reader);
    file_reader_free(reader);
    arena_close(&file.texts);
    arena_close(&file.row);
    hash_table_close(&file.entries);
    return result;
}
