/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/ranker/forest.h"

#include "shard/base/assert.h"
#include "shard/base/encode.h"

enum {
    FOREST_VERSION = 1,
    SHARE_ONE = 255,
};

typedef uint8_t lanes __attribute__((vector_size(FEATURE_LANES)));

_Static_assert(FOREST_ROWS_MAX % FEATURE_LANES == 0 && FOREST_ROWS_MAX <= UINT8_MAX,
               "a row's number is a byte");

void tree_leaves(const struct tree *tree, const struct feature_rows *rows,
                 uint8_t *out_leaves)
{
    const uint8_t *columns[TREE_DEPTH];
    lanes limits[TREE_DEPTH];
    for (unsigned d = 0; d < TREE_DEPTH; d++) {
        columns[d] = feature_column(rows, tree->features[d]);
        limits[d] = (lanes){0} + tree->thresholds[d];
    }
    for (uint32_t row = 0, count = rows->count; row < count; row += FEATURE_LANES) {
        lanes leaves = {0}, bins;
#pragma GCC unroll 6
        for (unsigned d = TREE_DEPTH; d-- > 0;) {
            memcpy(&bins, columns[d] + row, sizeof bins);
            leaves += leaves - (lanes)(bins > limits[d]); /* true is -1 */
        }
        memcpy(out_leaves + row, &leaves, sizeof leaves);
    }
}

/* About -ln(row + 1), linear between powers of two. */
int32_t forest_prior(uint32_t row)
{
    enum {
        LN_2 = FOREST_UNIT * 693 / 1000
    };
    int32_t place = (int32_t)row + 1, whole = 31 - __builtin_clz(row + 1);
    return -(whole * LN_2 + ((place - (1 << whole)) * LN_2 >> whole));
}

void forest_score(const struct forest *forest, const struct feature_rows *rows,
                  int32_t *out_scores)
{
    enum {
        BATCH = 4 /* trees per pass over the scores */
    };
    static const struct tree none;
    uint8_t leaves[BATCH][FOREST_ROWS_MAX];
    uint32_t count = rows->count;
    ASSERT(count <= FOREST_ROWS_MAX);
    for (uint32_t row = 0; row < count; row++) {
        out_scores[row] = forest_prior(row);
    }
    for (uint32_t first = 0; first < forest->tree_count; first += BATCH) {
        const struct tree *trees[BATCH];
        for (uint32_t t = 0; t < BATCH; t++) {
            trees[t] = first + t < forest->tree_count ? &forest->trees[first + t] : &none;
            tree_leaves(trees[t], rows, leaves[t]);
        }
        for (uint32_t row = 0; row < count; row++) {
            out_scores[row] +=
                trees[0]->leaves[leaves[0][row]] + trees[1]->leaves[leaves[1][row]] +
                trees[2]->leaves[leaves[2][row]] + trees[3]->leaves[leaves[3][row]];
        }
    }
}

/* Insertion sort: the rows come nearly in order. */
void forest_order(const int32_t *scores, uint32_t count, uint8_t *out_rows)
{
    for (uint32_t row = 0; row < count; row++) {
        uint32_t at = row;
        for (; at > 0 && scores[out_rows[at - 1]] < scores[row]; at--) {
            out_rows[at] = out_rows[at - 1];
        }
        out_rows[at] = (uint8_t)row;
    }
}

/* No row is above the highest bin, so no fitted tree has this share. */
void forest_append_divider(struct forest *forest)
{
    forest->trees[forest->tree_count++] =
        (struct tree){.thresholds = {UINT8_MAX}, .shares = {SHARE_ONE}};
}

static bool tree_is_divider(const struct tree *tree)
{
    return tree->thresholds[0] == UINT8_MAX && tree->shares[0] == SHARE_ONE;
}

void forest_rank(const struct forest *forest, const struct feature_rows *rows,
                 int32_t *out_scores, uint8_t *out_rows)
{
    const uint32_t count = rows->count < FOREST_HEAD ? rows->count : FOREST_HEAD;
    int32_t scores[FOREST_HEAD], predicted[FOREST_HEAD] = {0};
    uint8_t head[FOREST_HEAD], order[FOREST_HEAD], leaves[FOREST_ROWS_MAX];
    uint32_t t = 0;
    forest_score(forest, rows, out_scores);
    forest_order(out_scores, rows->count, out_rows);
    for (uint32_t i = 0; i < count; i++) {
        head[i] = out_rows[i];
        scores[i] = predicted[i] = out_scores[head[i]];
    }
    while (t < forest->tree_count && !tree_is_divider(&forest->trees[t])) {
        t++;
    }
    while (++t < forest->tree_count) {
        tree_leaves(&forest->trees[t], rows, leaves);
        for (uint32_t i = 0; i < count; i++) {
            predicted[i] -= forest->trees[t].leaves[leaves[head[i]]];
        }
    }
    forest_order(predicted, count, order);
    for (uint32_t i = 0; i < count; i++) {
        out_rows[i] = head[order[i]];
        out_scores[out_rows[i]] = scores[i];
    }
}

/* Each comparison is credited with what the row would lose if it came out as for a random row. */
static void tree_credit(const struct tree *tree, const uint8_t bins[static FEATURES],
                        int32_t credits[static FEATURES])
{
    unsigned leaf = 0;
    for (unsigned d = 0; d < TREE_DEPTH; d++) {
        leaf |= (unsigned)(bins[tree->features[d]] > tree->thresholds[d]) << d;
    }
    for (unsigned d = 0; d < TREE_DEPTH; d++) {
        int32_t others = leaf >> d & 1 ? SHARE_ONE - tree->shares[d] : tree->shares[d];
        credits[tree->features[d]] +=
            (tree->leaves[leaf] - tree->leaves[leaf ^ 1u << d]) * others / 8;
    }
}

struct forest_row forest_row_of(const struct feature_rows *rows, uint8_t number)
{
    struct forest_row row = {.number = number};
    for (unsigned f = 0; f < FEATURES; f++) {
        row.bins[f] = feature_column(rows, f)[number];
    }
    return row;
}

uint32_t forest_strongest(const struct forest *forest, const struct forest_row *row,
                          uint8_t out_features[static FOREST_STRONGEST])
{
    enum {
        TYPICAL_ROW = 20
    };
    int32_t credits[FEATURES] = {0};
    uint32_t count = 0;
    credits[FEATURE_BLEND_RANK] =
        (forest_prior(row->number) - forest_prior(TYPICAL_ROW)) * SHARE_ONE / 8;
    for (uint32_t t = 0; t < forest->tree_count; t++) {
        tree_credit(&forest->trees[t], row->bins, credits);
    }
    while (count < FOREST_STRONGEST) {
        unsigned best = FEATURES;
        for (unsigned f = 0; f < FEATURES; f++) {
            if (feature_name(f) != NULL &&
                credits[f] > (best < FEATURES ? credits[best] : 0)) {
                best = f;
            }
        }
        if (best == FEATURES) {
            break;
        }
        bool named = false;
        for (uint32_t i = 0; i < count; i++) {
            named |= strcmp(feature_name(out_features[i]), feature_name(best)) == 0;
        }
        out_features[count] = (uint8_t)best;
        count += !named;
        credits[best] = 0;
    }
    return count;
}

/* version, varint trees; per tree: 6 * {feature, threshold, share}, 64 * a little-endian int16 */
void forest_encode(const struct forest *forest, struct buffer *out)
{
    encode_u8(out, FOREST_VERSION);
    encode_varint(out, forest->tree_count);
    for (uint32_t t = 0; t < forest->tree_count; t++) {
        const struct tree *tree = &forest->trees[t];
        for (unsigned d = 0; d < TREE_DEPTH; d++) {
            encode_u8(out, tree->features[d]);
            encode_u8(out, tree->thresholds[d]);
            encode_u8(out, tree->shares[d]);
        }
        for (unsigned leaf = 0; leaf < TREE_LEAVES; leaf++) {
            encode_u8(out, (uint8_t)tree->leaves[leaf]);
            encode_u8(out, (uint8_t)((uint16_t)tree->leaves[leaf] >> 8));
        }
    }
}

enum status forest_decode(struct slice bytes, struct forest *out_forest)
{
    struct reader reader;
    reader_init(&reader, bytes);
    uint8_t version = read_u8(&reader);
    uint64_t count = read_varint(&reader);
    bool newer = version > FOREST_VERSION || count > FOREST_TREES_MAX;
    for (uint32_t t = 0; !newer && t < count; t++) {
        struct tree *tree = &out_forest->trees[t];
        for (unsigned d = 0; d < TREE_DEPTH; d++) {
            tree->features[d] = read_u8(&reader);
            tree->thresholds[d] = read_u8(&reader);
            tree->shares[d] = read_u8(&reader);
            newer |= tree->features[d] >= FEATURES;
        }
        for (unsigned leaf = 0; leaf < TREE_LEAVES; leaf++) {
            unsigned low = read_u8(&reader);
            tree->leaves[leaf] = (int16_t)(low | (unsigned)read_u8(&reader) << 8);
        }
    }
    out_forest->tree_count = 0;
    if (newer) {
        return STATUS_VERSION;
    }
    TRY(reader_finish(&reader));
    out_forest->tree_count = (uint32_t)count;
    return version == FOREST_VERSION ? STATUS_OK : STATUS_CHECKSUM;
}
