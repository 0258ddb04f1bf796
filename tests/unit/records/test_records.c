/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Pins what each decoder makes of the samples in golden/records/samples.txt: intact, cut short,
 * extended, and with seeded changes. The digests are in probe.h.
 *
 * A digest of intact samples changes only when a sample is added. A digest of damaged ones also
 * changes when a format gains a flag or a tail, because bytes that were refused become valid.
 */
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "tests/lib/test.h"
#include "tests/unit/records/probe.h"

enum {
    SEEDED_CHANGES = 1500,        /* per sample */
    SEEDED_CHANGES_IN_STORE = 60, /* per row; each one loads a shard */
    CHANGES_IN_A_ROW = 60,        /* after so many, changes start from the sample again */
};

struct run {
    enum status (*probe)(struct slice bytes, struct arena *arena, struct buffer *out);
    struct rng rng;
    uint64_t digest;
    unsigned accepted, refused;
    struct slice before, after; /* the rest of the store around a damaged value */
};

static bool run_probe(struct run *run, struct slice value, size_t arena_limit)
{
    struct buffer input = {0}, seen = {0};
    struct arena arena;
    buffer_append_slice(&input, run->before);
    (run->before.size > 0 ? encode_bytes : buffer_append_slice)(&input, value);
    buffer_append_slice(&input, run->after);
    /* An exact allocation lets a sanitizer see a read past the end. */
    uint8_t *exact = input.size > 0 ? memory_copy(input.data, input.size) : NULL;
    arena_init(&arena, NULL, 0, arena_limit);
    enum status status = run->probe(slice_of(exact, input.size), &arena, &seen);
    buffer_append_slice(&seen, slice_from_string(status_name(status)));
    run->digest = hash64(buffer_slice(&seen), run->digest);
    run->accepted += status == STATUS_OK;
    run->refused += status != STATUS_OK;
    arena_close(&arena);
    buffer_close(&input);
    buffer_close(&seen);
    free(exact);
    return status == STATUS_OK;
}

/* Replaces one byte, or adds to the end. */
static void change(struct rng *rng, struct slice from, struct buffer *out)
{
    static const uint64_t edges[] = {200, 1 << 16, UINT32_MAX, UINT64_C(1) << 32,
                                     UINT64_C(1) << 63};
    size_t at = rng_below(rng, from.size + 1);
    uint8_t byte = at < from.size ? from.data[at] : 0;
    buffer_clear(out);
    buffer_append(out, from.data, at);
    switch (rng_below(rng, 8)) {
    case 0:
        break;
    case 1:
        encode_varint(out, edges[rng_below(rng, sizeof edges / sizeof edges[0])]);
        break;
    case 2: /* the same number as a varint that is longer than necessary */
        encode_u8(out, byte | 0x80);
        encode_u8(out, 0);
        break;
    case 3: /* an empty string in the place of one with this length */
        encode_u8(out, 0);
        at += byte;
        break;
    case 4:
        encode_u8(out, (uint8_t)rng_below(rng, 10));
        break;
    default:
        encode_u8(out, (uint8_t)(byte ^ 1u << rng_below(rng, 8)));
    }
    if (at < from.size) {
        buffer_append(out, from.data + at + 1, from.size - at - 1);
    }
}

static void damage(struct run *run, struct slice value, unsigned changes)
{
    struct buffer parent = {0}, child = {0};
    for (size_t cut = 1; cut <= value.size && cut <= changes; cut++) {
        (void)run_probe(run, slice_of(value.data, value.size - cut), 0);
    }
    for (uint8_t fill = 0; fill < 2; fill++) {
        buffer_clear(&child);
        buffer_append_slice(&child, value);
        while (child.size < value.size + 10) {
            encode_u8(&child, fill);
            (void)run_probe(run, buffer_slice(&child), 0);
        }
    }
    /* An accepted change is kept, which leads to valid records that no sample resembles. */
    for (unsigned i = 0; i < changes; i++) {
        if (i % CHANGES_IN_A_ROW == 0) {
            buffer_clear(&parent);
            buffer_append_slice(&parent, value);
        }
        change(&run->rng, buffer_slice(&parent), &child);
        if (run_probe(run, buffer_slice(&child), 0)) {
            buffer_clear(&parent);
            buffer_append_slice(&parent, buffer_slice(&child));
        }
    }
    buffer_close(&parent);
    buffer_close(&child);
}

static void damage_store(struct run *run, struct slice store)
{
    struct reader reader;
    reader_init(&reader, store);
    while (reader_left(&reader) > 0) {
        const struct slice key = read_bytes(&reader);
        run->before = slice_of(store.data, store.size - reader_left(&reader));
        const struct slice value = read_bytes(&reader);
        run->after = slice_of(reader.next, reader_left(&reader));
        if (probe_needs_store(key)) {
            damage(run, value, SEEDED_CHANGES_IN_STORE);
        }
    }
}

/* Each line of the file is a kind, a space and the sample in hexadecimal. */
static bool next_sample(FILE *file, const char *kind, struct buffer *out)
{
    static char name[32], hex[32768];
    while (fscanf(file, "%31s %32767s", name, hex) == 2) {
        if (strcmp(name, kind) == 0) {
            buffer_clear(out);
            for (const char *at = hex; at[0] != '\0' && at[1] != '\0'; at += 2) {
                encode_u8(out, (uint8_t)strtoul((char[]){at[0], at[1], '\0'}, NULL, 16));
            }
            return true;
        }
    }
    return false;
}

static void check_kind(const char *kind, struct run intact, uint64_t intact_digest,
                       uint64_t damaged_digest)
{
    FILE *file = fopen(test_source("golden/records/samples.txt"), "r");
    struct buffer sample = {0};
    struct run damaged = intact;
    EXPECT(file != NULL);
    rng_init(&damaged.rng, 1);
    while (next_sample(file, kind, &sample)) {
        EXPECT(run_probe(&intact, buffer_slice(&sample), 0));
        (void)run_probe(&intact, buffer_slice(&sample), 1); /* with a full arena */
        if (intact.probe == probe_store) {
            damage_store(&damaged, buffer_slice(&sample));
        } else {
            damage(&damaged, buffer_slice(&sample), SEEDED_CHANGES);
        }
    }
    (void)fclose(file);
    buffer_close(&sample);
    EXPECT(damaged.accepted > 0 && damaged.refused > 0);
    if (intact.digest != intact_digest || damaged.digest != damaged_digest) {
        test_fail(__FILE__, __LINE__,
                  "%s samples differ: X(%s, 0x%016" PRIx64 ", 0x%016" PRIx64 ")",
                  intact.digest != intact_digest ? "intact" : "damaged", kind,
                  intact.digest, damaged.digest);
    }
}

#define TEST_KIND(kind, intact, damaged)                                                 \
    TEST(records, kind)                                                                  \
    {                                                                                    \
        check_kind(#kind, (struct run){.probe = probe_##kind}, intact, damaged);         \
    }
RECORD_KINDS(TEST_KIND)
