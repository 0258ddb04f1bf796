/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>

#include "shard/backup/archive_file.h"
#include "shard/backup/archive_name.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"

#define HALF (UINT64_C(1) << 63)

/* Shard 2 is split into 7 and 8 between these cuts. Shard 8 gets no entry. */
static struct archive_shard shards_before[] = {
    {.at = {.shard_id = 2, .table = 's', .index = 10, .term = 1}, .feature_level = 4}};
static struct archive_shard shards_after[] = {
    {.at = {.shard_id = 2, .table = 's'}, .retired_by = 99},
    {.at = {.shard_id = 7, .table = 's', .range_end = HALF, .index = 14, .term = 2},
     .parent_id = 2,
     .feature_level = 5},
    {.at = {.shard_id = 8, .table = 's', .range_start = HALF, .index = 12, .term = 2},
     .parent_id = 2,
     .feature_level = 5}};
static const struct archive_cut cut_before = {1000, 0xabc, 3, 77, shards_before, 1};
static const struct archive_cut cut_after = {2000, 0xabc, 3, 77, shards_after, 3};

struct sample_page {
    uint64_t shard_id;
    uint64_t first_index;
    uint64_t last_index;
};

static const struct sample_page whole[] = {{2, 11, 12}, {7, 13, 13}, {7, 14, 14}, {0}};

static struct buffer sample_file(const struct sample_page *pages)
{
    struct buffer all = {0};
    char *bytes;
    size_t size;
    struct backup_writer writer = {.file = open_memstream(&bytes, &size)};
    EXPECT_OK(archive_write_header(&writer, &cut_before, &cut_after));
    for (; pages->shard_id != 0; pages++) {
        struct buffer contents = {0}, payload = {0};
        for (uint64_t index = pages->first_index; index <= pages->last_index; index++) {
            archive_page_add(
                &contents, &(struct archive_entry){index, 2, slice_from_string("entry")});
        }
        backup_page_encode(pages->shard_id, buffer_slice(&contents), &payload);
        EXPECT_OK(backup_write_page(&writer, buffer_slice(&payload)));
        buffer_close(&contents);
        buffer_close(&payload);
    }
    EXPECT_OK(frames_write(&writer, FRAME_PRIVACY, slice_from_string("page")));
    EXPECT_OK(backup_write_end(&writer));
    EXPECT_EQ(fclose(writer.file), 0);
    buffer_append(&all, bytes, size);
    free(bytes);
    return all;
}

static enum status add_index(void *sum, const struct archive_entry *entry)
{
    EXPECT_SLICE(entry->payload, slice_from_string("entry"));
    *(uint64_t *)sum += entry->index;
    return STATUS_OK;
}

/* `out_sum` gets the sum of the indexes of shard 7. */
static enum status read_file(uint8_t *bytes, size_t size, uint64_t *out_sum)
{
    const struct backup_stream stream = {.file = fmemopen(bytes, size, "rb"),
                                         .name = "file"};
    const struct archive_visitor visitor = {
        .shard_id = 7, .entry = add_index, .context = out_sum, .verifies = true};
    struct archive_summary summary = {0};
    struct problem problem;
    *out_sum = 0;
    const enum status status = archive_read(&stream, &visitor, &summary, &problem);
    EXPECT(status != STATUS_OK || archive_cut_equal(&summary.cut, &cut_after));
    archive_summary_close(&summary);
    EXPECT_EQ(fclose(stream.file), 0);
    return status;
}

TEST(archive_file, has_golden_bytes)
{
    struct buffer file = sample_file(whole);
    uint64_t sum;
    golden_expect("golden/storage/archive_1.bin", buffer_slice(&file));
    EXPECT_OK(read_file(file.data, file.size, &sum));
    EXPECT_EQ(sum, 13 + 14);
    buffer_close(&file);
}

TEST(archive_file, every_truncation_and_every_flipped_bit_is_refused)
{
    struct buffer file = sample_file(whole);
    uint64_t sum;
    for (size_t at = 0; at < file.size; at++) {
        EXPECT(at == 0 || read_file(file.data, at, &sum) == STATUS_CHECKSUM);
        for (unsigned bit = 0; bit < 8; bit++) {
            file.data[at] ^= (uint8_t)(1U << bit);
            EXPECT(read_file(file.data, file.size, &sum) != STATUS_OK);
            file.data[at] ^= (uint8_t)(1U << bit);
        }
    }
    buffer_close(&file);
}

TEST(archive_file, needs_exactly_the_entries_between_its_cuts)
{
    static const struct sample_page wrong[][4] = {
        {{2, 12, 12}, {7, 13, 14}},              /* the parent lacks its first */
        {{2, 11, 11}, {7, 12, 14}},              /* shard 8 would need entry 12 */
        {{2, 11, 12}, {7, 13, 13}},              /* the child lacks its last */
        {{2, 11, 12}, {7, 13, 15}},              /* past the cut */
        {{7, 13, 14}, {2, 11, 12}},              /* the child comes first */
        {{2, 11, 12}, {7, 13, 14}, {8, 13, 13}}, /* past the cut of shard 8 */
    };
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct buffer file = sample_file(wrong[i]);
        uint64_t sum;
        EXPECT_STATUS(read_file(file.data, file.size, &sum), STATUS_CHECKSUM);
        buffer_close(&file);
    }
}

TEST(archive_cut, follows_only_an_earlier_cut_of_the_same_cluster)
{
    struct archive_cut other[] = {cut_after, cut_after, cut_after, cut_after};
    EXPECT(archive_cut_follows(&cut_after, &cut_before));
    other[0].timeline++;
    other[1].store++;
    other[2].settings_digest++;
    other[3].time_ms = cut_before.time_ms;
    for (size_t i = 0; i < sizeof other / sizeof *other; i++) {
        EXPECT(!archive_cut_follows(&other[i], &cut_before));
    }
    struct archive_cut unsplit = cut_before;
    unsplit.time_ms = 3000;
    EXPECT(!archive_cut_follows(&unsplit, &cut_after));
}

TEST(archive_name, has_a_golden_form)
{
    struct archive_name name;
    EXPECT(archive_name_parse(
        "1772330415123-1772330400087-1a2b3c4d-00000000000000ff-first.archive", &name));
    EXPECT_EQ(name.time_ms, 1772330415123);
    EXPECT_EQ(name.previous_ms, 1772330400087);
    EXPECT_EQ(name.store, 0x1a2b3c4d);
    EXPECT_EQ(name.timeline, 0xff);
    EXPECT(name.first);
    EXPECT(!archive_name_parse(
        "1772330415123-1772330400087-1a2b3c4d-00000000000000ff.archive.partial", &name));
    EXPECT(!archive_name_parse(
        "1772330400087-1772330415123-1a2b3c4d-00000000000000ff.archive", &name));
    EXPECT(!archive_name_parse("", &name));
}

TEST(archive_name, the_chain_passes_an_abandoned_file_and_ends_at_a_gap)
{
    /* The archiver stopped after storing 30, and began again at 60. The file of 80 is lost. */
    struct archive_name items[] = {
        {20, 10, 0, 0, true, false},  {30, 20, 0, 0, false, false},
        {40, 20, 0, 0, false, false}, {50, 40, 0, 0, false, false},
        {70, 60, 0, 0, true, false},  {90, 80, 0, 0, false, false}};
    const struct archive_names names = {.items = items,
                                        .count = sizeof items / sizeof *items};
    struct archive_names chosen = {0};
    EXPECT_EQ(archive_names_reach(&names, 15, INT64_MAX)->time_ms, 50);
    EXPECT_EQ(archive_names_reach(&names, 15, 39)->time_ms, 30);
    EXPECT_EQ(archive_names_reach(&names, 65, INT64_MAX)->time_ms, 70);
    EXPECT(archive_names_reach(&names, 55, INT64_MAX) == NULL);
    EXPECT_EQ(archive_names_after_loss(&names, 15)->time_ms, 90);
    EXPECT(archive_names_after_loss(&names, 85) == NULL);
    EXPECT_EQ(archive_names_select(&names, 15, 45, &chosen), 2);
    EXPECT_EQ(chosen.items[1].time_ms, 40);
    EXPECT_EQ(chosen.count, 5);
    archive_names_close(&chosen);
    EXPECT_EQ(archive_names_select(&names, 15, 25, &chosen), 1);
    EXPECT_EQ(chosen.items[1].time_ms, 40);
    archive_names_close(&chosen);
}

TEST(archive_name, a_time_needs_a_zone)
{
    int64_t time_ms = 0;
    EXPECT(archive_time_parse("2026-03-01 03:00:15.123+01:00", &time_ms));
    EXPECT_EQ(time_ms, 1772330415123);
    EXPECT(archive_time_parse("2026-03-01T02:00Z", &time_ms));
    EXPECT_EQ(time_ms, 1772330400000);
    EXPECT(!archive_time_parse("2026-03-01 02:00:15", &time_ms));
}
