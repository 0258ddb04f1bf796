/* SPDX-License-Identifier: Apache-2.0 */
#include <unistd.h>

#include "client/cli/formats/source.h"
#include "tests/lib/test.h"

enum {
    ROWS = 5000,
};

static enum status read_file(const char *path, char *digest, uint64_t *out_rows,
                             struct problem *problem)
{
    struct source *source = NULL;
    struct slice piece;
    enum status status;
    *out_rows = 0;
    TRY(source_open(path, true, &source, problem));
    while ((status = source_read(source, &piece, problem)) == STATUS_OK &&
           piece.size > 0) {
        for (size_t i = 0; i < piece.size; i++) {
            *out_rows += piece.data[i] == '\n';
        }
    }
    source_digest(source, digest);
    source_close(source);
    return status;
}

/* Writes rows.csv and packs it with a program; the path of the packed file. */
static const char *packed(const char *folder, const char *program, const char *suffix)
{
    static char path[512];
    char command[1200];
    FILE *file;
    snprintf(path, sizeof path, "%s/rows.csv", folder);
    file = fopen(path, "w");
    EXPECT(file != NULL);
    for (int i = 0; i < ROWS; i++) {
        fprintf(file, "%d,\"row number %d\",%d\n", i, i * 7919 % 1000, i % 13);
    }
    fclose(file);
    if (program[0] != '\0') {
        snprintf(command, sizeof command, "%s -c %s > %s%s", program, path, path, suffix);
        EXPECT_EQ(system(command), 0);
        snprintf(path, sizeof path, "%s/rows.csv%s", folder, suffix);
    }
    return path;
}

TEST(source, a_files_identity_is_its_content_whatever_packs_it)
{
    const char *folder = test_folder();
    char plain[SOURCE_DIGEST_TEXT_BYTES + 1], other[SOURCE_DIGEST_TEXT_BYTES + 1];
    struct problem problem;
    uint64_t rows = 0;
    EXPECT_OK(read_file(packed(folder, "", ""), plain, &rows, &problem));
    EXPECT_EQ(rows, ROWS);
    EXPECT_OK(read_file(packed(folder, "xz", ".xz"), other, &rows, &problem));
    EXPECT_EQ(rows, ROWS);
    EXPECT_STRING(other, plain);
    EXPECT_OK(read_file(packed(folder, "gzip", ".gz"), other, &rows, &problem));
    EXPECT_STRING(other, plain);
}

TEST(source, a_compressed_file_that_ends_early_is_refused)
{
    static const char *const packers[][2] = {{"xz", ".xz"}, {"gzip", ".gz"}};
    const char *folder = test_folder();
    for (size_t i = 0; i < 2; i++) {
        const char *path = packed(folder, packers[i][0], packers[i][1]);
        char digest[SOURCE_DIGEST_TEXT_BYTES + 1];
        struct problem problem;
        uint64_t rows = 0;
        EXPECT_EQ(truncate(path, 3000), 0);
        EXPECT_STATUS(read_file(path, digest, &rows, &problem), STATUS_CHECKSUM);
        EXPECT(strlen(problem.message) > 0);
        EXPECT(rows < ROWS);
    }
}

/* Reading must fail with a reason, or give the whole content. */
static void expect_whole_or_refused(const char *path, const uint8_t *bytes, size_t size,
                                    const char *whole)
{
    char digest[SOURCE_DIGEST_TEXT_BYTES + 1];
    struct problem problem;
    uint64_t rows = 0;
    EXPECT_EQ(unlink(path), 0);
    FILE *file = fopen(path, "w");
    EXPECT(file != NULL && fwrite(bytes, 1, size, file) == size && fclose(file) == 0);
    if (read_file(path, digest, &rows, &problem) == STATUS_OK) {
        EXPECT_STRING(digest, whole);
    } else {
        EXPECT(strstr(problem.message, "damaged") != NULL &&
               strstr(problem.message, "(null)") == NULL);
    }
}

/* The file has two streams. Without its first bytes it is not recognised, and is read as text. */
static void expect_damage_noticed(const char *program)
{
    enum {
        SIGNATURE_BYTES = 16
    };
    char path[512], command[1200], whole[SOURCE_DIGEST_TEXT_BYTES + 1];
    uint8_t bytes[1024];
    struct problem problem;
    uint64_t rows = 0;
    snprintf(command, sizeof command, "command -v %s > /dev/null", program);
    if (system(command) != 0) {
        test_skip("the compressor is not installed");
    }
    snprintf(path, sizeof path, "%s/twice", test_folder());
    snprintf(command, sizeof command,
             "for i in 1 2; do seq 990 999 | %s -1 -c; done > %s", program, path);
    EXPECT_EQ(system(command), 0);
    EXPECT_OK(read_file(path, whole, &rows, &problem));
    EXPECT_EQ(rows, 20);
    FILE *file = fopen(path, "r");
    EXPECT(file != NULL);
    size_t size = fread(bytes, 1, sizeof bytes, file);
    fclose(file);
    for (size_t at = SIGNATURE_BYTES; at < size; at++) {
        expect_whole_or_refused(path, bytes, at != size / 2 ? at : size, whole);
        bytes[at] ^= 8;
        expect_whole_or_refused(path, bytes, size, whole);
        bytes[at] ^= 8;
    }
}

TEST(source, damage_to_gzip_is_noticed)
{
    expect_damage_noticed("gzip");
}

TEST(source, damage_to_xz_is_noticed)
{
    expect_damage_noticed("xz");
}

TEST(source, damage_to_zstd_is_noticed)
{
    expect_damage_noticed("zstd");
}

TEST(source, damage_to_bzip2_is_noticed)
{
    expect_damage_noticed("bzip2");
}

TEST(source, damage_to_lz4_is_noticed)
{
    expect_damage_noticed("lz4");
}

TEST(source, a_file_that_is_not_there_says_so)
{
    char digest[SOURCE_DIGEST_TEXT_BYTES + 1];
    struct problem problem;
    uint64_t rows = 0;
    EXPECT_STATUS(read_file("/nonexistent/rows.csv", digest, &rows, &problem),
                  STATUS_NOT_FOUND);
    EXPECT(strstr(problem.message, "No such file") != NULL);
}

TEST(source, a_folder_is_called_so)
{
    const char *folder = test_folder();
    char digest[SOURCE_DIGEST_TEXT_BYTES + 1];
    struct problem problem;
    uint64_t rows = 0;
    EXPECT_STATUS(read_file(folder, digest, &rows, &problem), STATUS_IO);
    EXPECT(strstr(problem.message, "folder") != NULL);
}

TEST(source, an_empty_file_has_no_rows_and_the_digest_of_nothing)
{
    const char *folder = test_folder();
    char path[512], digest[SOURCE_DIGEST_TEXT_BYTES + 1];
    struct problem problem;
    uint64_t rows = 1;
    FILE *file;
    snprintf(path, sizeof path, "%s/empty.csv", folder);
    file = fopen(path, "w");
    EXPECT(file != NULL);
    fclose(file);
    EXPECT_OK(read_file(path, digest, &rows, &problem));
    EXPECT_EQ(rows, 0);
    EXPECT_STRING(digest,
                  "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
}
