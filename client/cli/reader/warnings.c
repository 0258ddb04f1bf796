/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/warnings.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/core/output.h"
#include "shard/base/utf8.h"

void warnings_add(struct warnings *warnings, uint64_t line, const char *text)
{
    char kept[WARNING_LIST_BYTES];
    size_t i = 0;
    if (warnings == NULL) {
        return;
    }
    snprintf(kept, sizeof kept, "%s", text);
    utf8_repair(kept);
    while (i < warnings->count && strcmp(warnings->items[i].text, kept) != 0) {
        i++;
    }
    if (i == warnings->count) {
        /* JSON rows can name ever new columns; half of the room is kept for rows. */
        if (i >= (line == 0 ? WARNINGS_MAX / 2 : WARNINGS_MAX)) {
            return;
        }
        warnings->items[warnings->count++] = (struct warning){.first_line = line};
        memcpy(warnings->items[i].text, kept, sizeof kept);
    }
    warnings->items[i].rows += line != 0;
}

/* The list begins at `start`, and ends with a parenthesis. A stream prints the longer list again. */
static void warning_list_value(struct warning *warning, size_t start, const char *value)
{
    char quoted[WARNING_BYTES];
    (void)snprintf(quoted, sizeof quoted, "'%s'", value);
    const size_t end = strlen(warning->text) - 1;
    if (warning->text[end - 1] != '\'' || strstr(warning->text + start, quoted) != NULL) {
        return;
    }
    (void)snprintf(warning->text + end, sizeof warning->text - end, ", %s)",
                   end - start < WARNING_VALUES_BYTES ? quoted : "and more");
    utf8_repair(warning->text);
    warning->printed = false;
}

void warnings_add_value(struct warnings *warnings, uint64_t line, const char *text,
                        const char *value)
{
    if (warnings == NULL) {
        return;
    }
    for (size_t i = 0; i < warnings->count; i++) {
        if (strncmp(warnings->items[i].text, text, strlen(text)) == 0) {
            warnings->items[i].rows++;
            warning_list_value(&warnings->items[i], strlen(text), value);
            return;
        }
    }
    char whole[WARNING_LIST_BYTES];
    (void)snprintf(whole, sizeof whole, "%s (values: '%s')", text, value);
    warnings_add(warnings, line, whole);
}

void warnings_print(struct warnings *warnings, bool end)
{
    for (size_t i = 0; i < warnings->count; i++) {
        struct warning *warning = &warnings->items[i];
        if (warning->printed || (warning->rows > 0 && !end)) {
            continue;
        }
        warning->printed = true;
        fputs("souk: warning: ", stderr);
        if (warning->rows == 1) {
            fprintf(stderr, "line %llu: ", (unsigned long long)warning->first_line);
        } else if (warning->rows > 1) {
            fprintf(stderr, "%llu rows, the first on line %llu: ",
                    (unsigned long long)warning->rows,
                    (unsigned long long)warning->first_line);
        }
        fprintf(stderr, "%s\n", warning->text);
    }
}

void warnings_output(const struct warnings *warnings, json_t *summary)
{
    json_t *list = warnings->count > 0 ? json_array() : NULL;
    for (size_t i = 0; i < warnings->count; i++) {
        json_t *item = json_object();
        output_text(item, "message", warnings->items[i].text);
        if (warnings->items[i].rows > 0) {
            output_number(item, "rows", (int64_t)warnings->items[i].rows);
            output_number(item, "first_line", (int64_t)warnings->items[i].first_line);
        }
        json_array_append_new(list, item);
    }
    if (list != NULL) {
        json_object_set_new(summary, "warnings", list);
    }
}
