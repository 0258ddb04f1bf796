/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/datasets/set_clicks.h"

#include <string.h>

#include "client/cli/reader/file_reader.h"

static const struct schema set_clicks_schema = {
    .kind = "clicks",
    .fields = {{"SessionId", SCHEMA_REQUIRED, NULL},
               {"ItemId", SCHEMA_REQUIRED, NULL},
               {"Time", SCHEMA_REQUIRED, "timestamp"}}};

/* Unix seconds with decimals, cut to milliseconds; from 1970 to 9999. */
static bool set_seconds(const char *text, int64_t *out_ms)
{
    const int64_t most = INT64_C(253402300799);
    int64_t seconds = 0, ms = 0, scale = 100;
    if (*text < '0' || *text > '9') {
        return false;
    }
    for (; *text >= '0' && *text <= '9'; text++) {
        seconds = seconds * 10 + (*text - '0');
        if (seconds > most) {
            return false;
        }
    }
    if (*text == '.') {
        for (text++; *text >= '0' && *text <= '9'; text++) {
            ms += (*text - '0') * scale;
            scale /= 10;
        }
    }
    *out_ms = seconds * 1000 + ms;
    return *text == '\0';
}

static bool set_click(void *context, struct row *row)
{
    const struct set_callbacks *callbacks = context;
    struct set_item item = {.basket = 0};
    struct set_record record = {.format = SET_SESSION_CLICKS,
                                .line = row->line,
                                .items = &item,
                                .item_count = 1,
                                .basket_count = 1};
    const char *time;
    if (callbacks == NULL) {
        return false;
    }
    if (row->bad || row->skip != NULL) {
        return row->bad ? callbacks->bad(callbacks->context, row->line, row->message)
                        : callbacks->blank(callbacks->context, row->line);
    }
    record.owner = row_value(row, "SessionId");
    item.text = row_value(row, "ItemId");
    time = row_value(row, "Time");
    if (record.owner == NULL || item.text == NULL || time == NULL) {
        return callbacks->bad(callbacks->context, row->line,
                              "SessionId, ItemId or Time is missing");
    }
    /* Data sets count seconds from any start, which the reader would not take for a time. */
    if (!set_seconds(time, &record.time_ms) && !row_time(row, "Time", &record.time_ms)) {
        return callbacks->bad(callbacks->context, row->line, row->message);
    }
    return callbacks->record(callbacks->context, &record);
}

bool set_clicks_detect(const char *path)
{
    struct file_reader *reader =
        file_reader_new(&set_clicks_schema, &(struct reader_options){.rule_count = 0});
    struct problem problem;
    enum status status = file_reader_read(
        reader, path, &(struct reader_pass){.row = set_click}, NULL, &problem);
    /* A header that lacks one of the columns is reported when the clicks are read. */
    bool found = reader->bound || (status == STATUS_INVALID && reader->refused);
    file_reader_free(reader);
    return found;
}

enum status set_clicks_read(const char *path, const struct set_callbacks *callbacks,
                            char *out_digest, struct problem *problem)
{
    struct file_reader *reader =
        file_reader_new(&set_clicks_schema, &(struct reader_options){.rule_count = 0});
    struct set_callbacks own = *callbacks;
    const struct reader_pass pass = {.row = set_click, .context = &own};
    enum status status = file_reader_read(reader, path, &pass, out_digest, problem);
    if (status == STATUS_INVALID && reader->problem[0] != '\0' && !reader->bound) {
        problem->message[strcspn(problem->message, ";")] =
            '\0'; /* there is no --map here */
    }
    file_reader_free(reader);
    return status;
}
