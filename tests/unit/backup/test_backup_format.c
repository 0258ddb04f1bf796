/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "shard/backup/backup_format.h"
#include "shard/base/feature_level.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"

/* Two pages of one shard, in format 1. */
static const char golden[] =
    "\x53\x4f\x55\x4b\x42\x41\x4b\x01\x01\x32\x00\x00\x00\x01\x02\x00\x00\x00\x00\x00"
    "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x00\x00\x00\x00\xa0\x1f\x01"
    "\x02\x73\x05\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\xac\x02"
    "\x03\xd0\x0f\x25\x22\x59\xe1\x2e\xa9\x74\xf5\x02\x10\x00\x00\x00\x02\x28\xb5\x2f"
    "\xfd\x20\x06\x31\x00\x00\x66\x69\x72\x73\x74\x20\xb8\x8c\xd5\x67\x2b\x70\xf1\xfc"
    "\x02\x10\x00\x00\x00\x02\x28\xb5\x2f\xfd\x20\x06\x31\x00\x00\x73\x65\x63\x6f\x6e"
    "\x64\x81\x8e\xf6\x66\x58\x62\x56\x97\x03\x00\x00\x00\x00\x82\xed\x1b\xe2\x8a\xe6"
    "\xc9\x29";

static enum status collect(void *context, const struct backup_summary *summary,
                           const struct backup_shard *shard, struct slice rows)
{
    EXPECT_EQ(summary->header.hash_seed, 7);
    EXPECT_EQ(summary->header.pseudonym_secret.bytes[0],
              summary->header.feature_level == FEATURE_LEVEL_3 ? 9 : 0);
    EXPECT_EQ(shard->index, 300);
    buffer_append_slice(context, rows);
    return STATUS_OK;
}

/* `out_rows` gets the rows of all pages. */
static enum status read_bytes(struct slice bytes, struct buffer *out_rows,
                              struct problem *problem)
{
    struct backup_summary summary;
    char path[32];
    int file = memfd_create("backup", MFD_CLOEXEC);
    EXPECT_EQ(write(file, bytes.data, bytes.size), (ssize_t)bytes.size);
    snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    buffer_clear(out_rows);
    enum status status = backup_read(path, collect, out_rows, &summary, problem);
    backup_header_close(&summary.header);
    close(file);
    return status;
}

static struct buffer write_sample(uint32_t feature_level)
{
    struct backup_shard shard = {.shard_id = 2,
                                 .table = 's',
                                 .range_start = 5,
                                 .index = 300,
                                 .term = 3,
                                 .log_time_ms = 1000};
    const struct backup_header header = {.feature_level = feature_level,
                                         .pseudonym_secret = {{9}},
                                         .pseudonym_id = {1, 2},
                                         .hash_seed = 7,
                                         .created_ms = 2000,
                                         .shard_count = 1,
                                         .shards = &shard};
    static const char *const pages[] = {"first ", "second"};
    struct buffer payload = {0}, all = {0};
    char *bytes;
    size_t size;
    struct backup_writer writer = {.file = open_memstream(&bytes, &size)};
    backup_header_encode(&header, &payload);
    EXPECT_OK(backup_write_header(&writer, buffer_slice(&payload)));
    for (size_t i = 0; i < 2; i++) {
        buffer_clear(&payload);
        backup_page_encode(shard.shard_id, slice_from_string(pages[i]), &payload);
        EXPECT_OK(backup_write_page(&writer, buffer_slice(&payload)));
    }
    EXPECT_OK(backup_write_end(&writer));
    EXPECT_EQ(fclose(writer.file), 0);
    buffer_append(&all, bytes, size);
    free(bytes);
    buffer_close(&payload);
    return all;
}

TEST(backup_format, golden_bytes_are_read)
{
    struct buffer rows = {0};
    struct problem problem;
    EXPECT_OK(read_bytes(slice_of(golden, sizeof golden - 1), &rows, &problem));
    EXPECT_SLICE(buffer_slice(&rows), slice_from_string("first second"));
    buffer_close(&rows);
}

TEST(backup_format, version_2_begins_with_feature_level_3)
{
    struct buffer two = write_sample(FEATURE_LEVEL_2),
                  three = write_sample(FEATURE_LEVEL_3);
    struct buffer later = write_sample(FEATURE_LEVEL_NEWEST + 1), rows = {0};
    struct problem problem;
    EXPECT_SLICE(buffer_slice(&two), slice_of(golden, sizeof golden - 1));
    golden_expect("golden/storage/backup_2.bin", buffer_slice(&three));
    EXPECT_EQ(three.data[7], 2);
    three.data[7] = 1; /* as the souk of release 0.2 saves it */
    EXPECT_OK(read_bytes(buffer_slice(&three), &rows, &problem));
    EXPECT_STATUS(read_bytes(buffer_slice(&later), &rows, &problem), STATUS_VERSION);
    buffer_close(&two);
    buffer_close(&three);
    buffer_close(&later);
    buffer_close(&rows);
}

TEST(backup_format, every_truncation_and_every_flipped_bit_is_refused)
{
    struct buffer bytes = write_sample(FEATURE_LEVEL_3), rows = {0};
    struct problem problem;
    EXPECT_OK(read_bytes(buffer_slice(&bytes), &rows, &problem));
    EXPECT_SLICE(buffer_slice(&rows), slice_from_string("first second"));
    for (size_t at = 0; at < bytes.size; at++) {
        EXPECT_STATUS(read_bytes(slice_of(bytes.data, at), &rows, &problem),
                      STATUS_CHECKSUM);
        EXPECT(strstr(problem.message, "truncated") != NULL);
        for (unsigned bit = 0; bit < 8; bit++) {
            bytes.data[at] ^= (uint8_t)(1U << bit);
            EXPECT(read_bytes(buffer_slice(&bytes), &rows, &problem) != STATUS_OK);
            bytes.data[at] ^= (uint8_t)(1U << bit);
        }
    }
    buffer_append(&bytes, "x", 1);
    EXPECT_STATUS(read_bytes(buffer_slice(&bytes), &rows, &problem), STATUS_CHECKSUM);
    buffer_close(&bytes);
    buffer_close(&rows);
}
