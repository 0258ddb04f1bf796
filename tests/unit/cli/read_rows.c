/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/cli/read_rows.h"

#include <stdlib.h>

#include "tests/lib/test.h"

struct reading {
    const struct read_rows *how;
    FILE *out;
};

static void show_fields(struct row *row, FILE *out)
{
    const char *between = "";
    for (size_t i = 0; row->schema->fields[i].name != NULL; i++) {
        if (row->values[i] != NULL) {
            fprintf(out, "%s%s", between, row->values[i]);
            between = "|";
        }
    }
    for (size_t i = 0; i < row->attribute_count; i++) {
        fprintf(out, " %s=%s", row->attributes[i].name, row->attributes[i].text);
    }
}

static bool hear_row(void *context, struct row *row)
{
    const struct reading *reading = context;
    fprintf(reading->out, "%" PRIu64 ": ", row->line);
    if (!row->bad && row->skip == NULL) {
        (reading->how->show != NULL ? reading->how->show : show_fields)(row,
                                                                        reading->out);
    }
    if (row->bad || row->skip != NULL) {
        fprintf(reading->out, "%s: %s", row->bad ? "bad" : "skipped",
                row->bad ? row->message : row->skip);
    }
    fputc('\n', reading->out);
    return true;
}

static enum status feed(struct file_reader *reader, struct slice text, size_t step,
                        struct problem *problem)
{
    for (size_t at = 0; at < text.size; at += step) {
        TRY(file_reader_feed(
            reader,
            slice_of(text.data + at, text.size - at < step ? text.size - at : step),
            problem));
    }
    return file_reader_end(reader, problem);
}

const char *read_rows(const struct read_rows *how, struct slice text)
{
    static char told[16384];
    static struct warnings warnings;
    struct file_reader *reader = file_reader_new(how->schema, &how->options);
    struct reading reading = {.how = how};
    struct arena arena;
    const struct reader_pass pass = {
        .row = hear_row, .context = &reading, .arena = &arena, .warnings = &warnings};
    struct problem problem;
    enum status status;
    arena_init(&arena, NULL, 0, 0);
    for (size_t i = 0; i < 2 && how->transforms[i][0] != NULL; i++) {
        EXPECT(transform_option(reader->transform, how->transforms[i][0],
                                how->transforms[i][1]) == NULL);
    }
    do {
        memset(told, 0, sizeof told);
        warnings.count = 0;
        reading.out = fmemopen(told, sizeof told - 1, "w");
        file_reader_begin(reader, &pass);
        status = feed(reader, text, how->step != 0 ? how->step : text.size, &problem);
        for (size_t i = 0; i < warnings.count; i++) {
            fprintf(reading.out, "warning: %.40s\n", warnings.items[i].text);
        }
        if (status != STATUS_OK) {
            fprintf(reading.out, "refused: %s\n", problem.message);
        }
        EXPECT_EQ(fclose(reading.out), 0);
    } while (status == STATUS_OK && file_reader_learnt(reader));
    arena_close(&arena);
    file_reader_free(reader);
    return told;
}
