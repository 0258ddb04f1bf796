/* SPDX-License-Identifier: Apache-2.0 */
#include <unistd.h>

#include "client/cli/export/export_file.h"
#include "client/cli/export/export_rows.h"
#include "client/cli/formats/json_rows.h"
#include "tests/lib/test.h"

static const char *const columns[] = {"sku_id", "category", "gtins", "attributes", NULL};

/* One row as text. */
static void expect_row(enum export_format format, const char *json, const char *wanted)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    export_row(out, format, columns, json_loads(json, 0, NULL));
    fclose(out);
    EXPECT_STRING(text, wanted);
    free(text);
}

TEST(export_row, text_that_would_start_a_formula_is_guarded_in_csv)
{
    expect_row(
        EXPORT_CSV,
        "{\"sku_id\": \"=1+1\", \"category\": [\"@a\", \"b\"], \"gtins\": [\"'-x,\"]}",
        "'=1+1,'@a/b,\"''-x,\",\n");
    expect_row(EXPORT_CSV, "{\"sku_id\": \"'a\", \"category\": [\"a>b\"]}",
               "'a,\"[\"\"a>b\"\"]\",,\n");
    expect_row(EXPORT_JSONL, "{\"sku_id\": \"=1\"}", "{\"sku_id\":\"=1\"}\n");
}

TEST(export_rows, are_csv_that_keeps_what_is_odd)
{
    expect_row(EXPORT_CSV, "{\"sku_id\": \"A\"}", "A,,,\n");
    expect_row(EXPORT_CSV, "{\"sku_id\": \"a,\\\"b\\\"\", \"category\": [\"A\", \"B\"]}",
               "\"a,\"\"b\"\"\",A/B,,\n");
    expect_row(EXPORT_CSV, "{\"sku_id\": \" a\", \"gtins\": [\"1\", \"2\"]}",
               "\" a\",,1;2,\n");
    expect_row(EXPORT_CSV, "{\"category\": [\"A/B\", \"C\"]}",
               ",\"[\"\"A/B\"\",\"\"C\"\"]\",,\n");
    expect_row(EXPORT_CSV, "{\"attributes\": {\"n\": 7}}", ",,,\"{\"\"n\"\":7}\"\n");
    expect_row(EXPORT_JSONL, "{\"sku_id\": \"A\", \"attributes\": {\"n\": 7}}",
               "{\"sku_id\":\"A\",\"attributes\":{\"n\":7}}\n");
}

/* --- A file that is gone on with ------------------------------------------------------ */

struct place {
    char folder[64];
    char path[96];
};

static void place_open(struct place *place)
{
    strcpy(place->folder, "/tmp/souk-export-XXXXXX");
    EXPECT(mkdtemp(place->folder) != NULL);
    snprintf(place->path, sizeof place->path, "%s/rows", place->folder);
}

static void place_close(struct place *place)
{
    static const char *const names[] = {"", ".part", ".part.json", ".stamp.json"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[128];
        snprintf(path, sizeof path, "%s%s", place->path, names[i]);
        (void)unlink(path);
    }
    EXPECT(rmdir(place->folder) == 0);
}

static void open_file(struct export_file *file, const struct place *place,
                      const char *kind)
{
    struct problem problem;
    EXPECT_OK(export_file_open(file, place->path, json_pack("{s:s}", "kind", kind), false,
                               &problem));
}

static void put_page(struct export_file *file, const char *rows, uint64_t index,
                     const char *next)
{
    const struct souk_stamp stamp = {.shard_id = 4, .log_index = index};
    struct problem problem;
    fputs(rows, file->out);
    EXPECT_OK(export_file_page(file, 1, &stamp, 1, next, &problem));
}

static void expect_whole(const struct place *place, const char *wanted)
{
    char text[64] = "";
    FILE *in = fopen(place->path, "re");
    EXPECT(in != NULL);
    EXPECT(fread(text, 1, sizeof text - 1, in) == strlen(wanted));
    EXPECT_STRING(text, wanted);
    fclose(in);
}

TEST(export_file, goes_on_behind_the_rows_that_were_noted)
{
    struct place place;
    struct export_file file;
    struct problem problem;
    place_open(&place);
    open_file(&file, &place, "stock");
    put_page(&file, "one\n", 10, "after-one");
    EXPECT_OK(export_file_save(&file, &problem));
    put_page(&file, "lost\n", 11, "after-lost");
    export_file_close(&file);

    open_file(&file, &place, "stock");
    EXPECT(file.resumed && file.rows == 1);
    EXPECT_STRING(file.token, "after-one");
    put_page(&file, "two\n", 12, "");
    EXPECT(file.ended);
    json_t *stamp = json_array_get(file.stamps, 0);
    EXPECT_EQ(
        json_integer_value(json_object_get(json_object_get(stamp, "from"), "log_index")),
        10);
    EXPECT_EQ(json_integer_value(
                  json_object_get(json_object_get(stamp, "through"), "log_index")),
              12);
    EXPECT_OK(export_file_complete(&file, &problem));
    export_file_close(&file);
    expect_whole(&place, "one\ntwo\n");
    place_close(&place);
}

TEST(export_file, that_had_ended_is_not_begun_again)
{
    struct place place;
    struct export_file file;
    struct problem problem;
    place_open(&place);
    open_file(&file, &place, "stock");
    put_page(&file, "all\n", 1, "");
    EXPECT_OK(export_file_save(&file, &problem));
    export_file_close(&file);
    open_file(&file, &place, "stock");
    EXPECT(file.resumed && file.ended);
    EXPECT_OK(export_file_complete(&file, &problem));
    export_file_close(&file);
    expect_whole(&place, "all\n");
    place_close(&place);
}

TEST(export_file, of_another_list_begins_anew)
{
    struct place place;
    struct export_file file;
    struct problem problem;
    place_open(&place);
    open_file(&file, &place, "stock");
    put_page(&file, "old\n", 1, "next");
    EXPECT_OK(export_file_save(&file, &problem));
    export_file_close(&file);
    open_file(&file, &place, "events");
    EXPECT(!file.resumed && file.rows == 0 && file.token[0] == '\0');
    export_file_close(&file);
    place_close(&place);
}

/* --- Lines of JSON as rows ------------------------------------------------------------ */

struct seen {
    char text[512];
};

static void see(struct seen *seen, uint64_t line, const char *text)
{
    size_t size = strlen(seen->text);
    snprintf(seen->text + size, sizeof seen->text - size, "%u:%s|", (unsigned)line, text);
}

static bool seen_row(void *context, const struct csv_row *row)
{
    char text[256] = "";
    size_t size = 0;
    for (size_t i = 0; i < row->count; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, " %s=%s", row->names[i],
                                 row->fields[i]);
    }
    see(context, row->line, text);
    return true;
}

static bool seen_object(void *context, uint64_t line, json_t *object, const char *text)
{
    static struct json_columns members;
    struct arena arena;
    (void)text;
    arena_init(&arena, NULL, 0, 0);
    EXPECT(json_columns_fill(&members, object, NULL, &arena));
    seen_row(context, &(struct csv_row){.line = line,
                                        .names = members.names,
                                        .fields = members.fields,
                                        .count = members.count});
    arena_close(&arena);
    return true;
}

static bool seen_bad(void *context, uint64_t line, const char *reason, struct slice text)
{
    (void)text;
    see(context, line, reason[0] != '\0' ? " bad" : " without a reason");
    return true;
}

static void seen_blank(void *context, uint64_t line)
{
    see(context, line, " blank");
}

TEST(json_rows, name_their_columns_and_break_alone)
{
    static const char text[] = "{\"a\": \"x\", \"b\": 7, \"c\": null}\n"
                               "{\"a\": \n"
                               "\n"
                               "[1]\n"
                               "{\"a\": 1, \"a\": 2}\n"
                               "{\"d\": [\"p\", true], \"e\": {\"f\": -1}}";
    for (size_t step = 1; step < sizeof text; step += 6) {
        struct seen seen = {""};
        const struct csv_callbacks callbacks = {
            .row = seen_row, .bad = seen_bad, .blank = seen_blank, .context = &seen};
        struct json_rows *rows = json_rows_new(&callbacks, seen_object, false);
        for (size_t at = 0; at < sizeof text - 1; at += step) {
            size_t left = sizeof text - 1 - at;
            EXPECT_OK(
                json_rows_feed(rows, slice_of(text + at, left < step ? left : step)));
        }
        EXPECT_OK(json_rows_finish(rows));
        json_rows_free(rows);
        EXPECT_STRING(seen.text, "1: a=x b=7 c=|2: bad|3: blank|4: bad|5: bad|"
                                 "6: d=[\"p\",true] e={\"f\":-1} e.f=-1|");
    }
}
