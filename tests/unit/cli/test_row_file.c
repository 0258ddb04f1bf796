/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/import/row_file.h"
#include "tests/lib/test.h"

static const struct schema schema = {.kind = "test",
                                     .fields = {{"sku", SCHEMA_REQUIRED, NULL},
                                                {"quantity", SCHEMA_OPTIONAL, NULL},
                                                {"note", SCHEMA_OPTIONAL, NULL}}};

/* What was told of a file: "1:a|2|;2!why;" */
struct told {
    char text[512];
    size_t most; /* rows after which no more is wanted; 0: all */
};

static bool told_row(void *context, uint64_t number, struct row *row)
{
    struct told *told = context;
    size_t size = strlen(told->text);
    const char *fields[3] = {"", "", ""};
    for (size_t i = 0; !row->bad && i < 3; i++) {
        fields[i] = row->values[i] != NULL ? row->values[i] : "";
    }
    snprintf(told->text + size, sizeof told->text - size,
             row->bad ? "%d!;" : "%d:%s|%s|%s;", (int)number, fields[0], fields[1],
             fields[2]);
    return told->most == 0 || number < told->most;
}

static enum status read_path(const char *path, struct told *told, struct problem *problem)
{
    const struct row_file file = {.row = told_row, .context = told};
    struct file_reader *reader =
        file_reader_new(&schema, &(struct reader_options){.rule_count = 0});
    enum status status = row_file_read(reader, path, &file, problem);
    file_reader_free(reader);
    return status;
}

static enum status read_text(const char *text, struct told *told, struct problem *problem)
{
    char path[] = "/tmp/souk-rows-XXXXXX";
    int fd = mkstemp(path);
    enum status status;
    EXPECT(fd >= 0);
    EXPECT_EQ(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
    status = read_path(path, told, problem);
    unlink(path);
    return status;
}

TEST(row_file, columns_of_csv_stand_in_any_order_and_a_broken_row_costs_itself)
{
    struct told told = {.most = 0};
    struct problem problem;
    EXPECT_OK(read_text("quantity,sku\n2,a\n\"x\"y,b\n,c\n", &told, &problem));
    EXPECT_STRING(told.text, "1:a|2|;2!;3:c||;");
}

TEST(row_file, lines_of_json_name_their_columns_each)
{
    struct told told = {.most = 0};
    struct problem problem;
    EXPECT_OK(read_text(
        "{\"sku\": \"a\", \"quantity\": 2}\n{\"note\": \"no sku\"}\n"
        "{\"sku\": \"b\", \"colour\": 1}\nnone\n{\"note\": null, \"sku\": \"c\"}",
        &told, &problem));
    EXPECT_STRING(told.text, "1:a|2|;2:||no sku;3:b||;4!;5:c||;");
}

TEST(row_file, a_first_line_that_lacks_a_column_or_has_one_twice_is_refused)
{
    struct told told = {.most = 0};
    struct problem problem;
    EXPECT_STATUS(read_text("quantity\n2\n", &told, &problem), STATUS_INVALID);
    EXPECT(strstr(problem.message, "sku is missing") != NULL);
    EXPECT_STATUS(read_text("sku,sku\na,b\n", &told, &problem), STATUS_INVALID);
    EXPECT_STRING(told.text, "");
}

TEST(row_file, whoever_wants_no_more_gets_no_more)
{
    struct told told = {.most = 2};
    struct problem problem;
    EXPECT_STATUS(read_text("sku\na\nb\nc\n", &told, &problem), STATUS_CANCELLED);
    EXPECT_STRING(told.text, "1:a||;2:b||;");
    EXPECT_STATUS(problem.status, STATUS_OK);
}

TEST(row_file, a_file_that_is_not_there_says_so)
{
    struct problem problem;
    EXPECT_STATUS(read_path("/nowhere/rows.csv", NULL, &problem), STATUS_IO);
    EXPECT(problem.message[0] != '\0');
}
