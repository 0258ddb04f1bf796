/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/rejects.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/lib/test.h"

static char folder[64];
static char path[128];

static void setup(void)
{
    snprintf(folder, sizeof folder, "/tmp/souk-rejects-XXXXXX");
    EXPECT(mkdtemp(folder) != NULL);
    snprintf(path, sizeof path, "%s/r.csv", folder);
}

static void teardown(void)
{
    unlink(path);
    EXPECT_EQ(rmdir(folder), 0);
}

static void put(const char *text)
{
    FILE *file = fopen(path, "w");
    EXPECT(file != NULL);
    fputs(text, file);
    fclose(file);
}

static const char *content(void)
{
    static char text[512];
    FILE *file = fopen(path, "r");
    size_t size;
    if (file == NULL) {
        return NULL;
    }
    size = fread(text, 1, sizeof text - 1, file);
    text[size] = '\0';
    fclose(file);
    return text;
}

TEST(rejects, lie_in_the_order_of_lines)
{
    struct rejects rejects;
    setup();
    rejects_init(&rejects, path, "unused");
    EXPECT(rejects_open(&rejects) == NULL);
    rejects_add(&rejects, 9, "NOT_FOUND", "late", NULL);
    rejects_add(&rejects, 3, "INVALID", "early", NULL);
    EXPECT_EQ(rejects_close(&rejects, true), 0);
    EXPECT_STRING(content(), "line,reason,message\n3,\"INVALID\",\"early\"\n"
                             "9,\"NOT_FOUND\",\"late\"\n");
    EXPECT_EQ(rejects_close(&rejects, true), 0);
    teardown();
}

TEST(rejects, of_an_older_run_stay_until_a_whole_run_has_none)
{
    static const char older[] = "line,reason,message\n2,\"INVALID\",\"older\"\n";
    struct rejects rejects;
    setup();
    put(older);
    rejects_init(&rejects, path, "unused");
    EXPECT_EQ(rejects_close(&rejects, false), 0);
    EXPECT_STRING(content(), older);
    EXPECT(rejects_open(&rejects) == NULL);
    EXPECT_EQ(rejects_close(&rejects, false), 0);
    EXPECT_STRING(content(), older);
    rejects_init(&rejects, path, "unused");
    EXPECT(rejects_open(&rejects) == NULL);
    EXPECT_EQ(rejects_close(&rejects, true), 0);
    EXPECT(content() == NULL);
    teardown();
}

TEST(rejects, that_cannot_be_written_are_known_before_anything_is_sent)
{
    struct rejects rejects;
    rejects_init(&rejects, "/nonexistent/folder/r.csv", "unused");
    EXPECT_STRING(rejects_open(&rejects), strerror(ENOENT));
    EXPECT_EQ(rejects_close(&rejects, false), 0);
    rejects_init(&rejects, "/tmp", "unused");
    EXPECT_STRING(rejects_open(&rejects), strerror(EISDIR));
}

TEST(rejects, never_replace_a_file_of_another_kind)
{
    struct rejects rejects;
    char beside[sizeof path + 8];
    setup();
    put("sku_id,name\nMUG,Mug\n");
    rejects_init(&rejects, path, "unused");
    EXPECT_STRING(rejects_open(&rejects), "there is a file, and not one of refused rows");
    EXPECT_EQ(rejects_close(&rejects, true), 0);
    EXPECT_STRING(content(), "sku_id,name\nMUG,Mug\n");
    rejects_init(&rejects, path, path);
    EXPECT_STRING(rejects_open(&rejects), "this is the file that is read");
    snprintf(beside, sizeof beside, "%s.part", path);
    EXPECT_EQ(rename(path, beside), 0);
    rejects_init(&rejects, path, beside);
    EXPECT_STRING(rejects_open(&rejects), "this is the file that is read");
    EXPECT_EQ(rename(beside, path), 0);
    teardown();
}

TEST(rejects, may_go_into_an_empty_file_that_stays_without_them)
{
    struct rejects rejects;
    setup();
    put("");
    rejects_init(&rejects, path, "unused");
    EXPECT(rejects_open(&rejects) == NULL);
    EXPECT_EQ(rejects_close(&rejects, true), 0);
    EXPECT_STRING(content(), "");
    teardown();
}
