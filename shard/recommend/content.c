/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/base/sorted.h"
#include "shard/recommend/content_private.h"

enum {
    TOKEN_SEED = 4,
    TOKEN_CHANGE_SLOTS = 4096,
};

uint64_t content_token(struct slice name, struct slice value)
{
    uint64_t hash = hash64(value, hash64(name, TOKEN_SEED));
    return hash == CONTENT_TOKEN_SKUS ? 1 : hash;
}

/* Keys are hashes already. */
static bool node_equal(const struct map_node *node, const void *key)
{
    return node->hash == *(const uint64_t *)key;
}

struct content_sku *content_sku_find(const struct content_index *index, uint64_t sku_hash)
{
    return (void *)map_find(&index->sku_index, sku_hash, node_equal, &sku_hash);
}

const struct content_token *content_token_find(const struct content_index *index,
                                               uint64_t hash)
{
    return (const void *)map_find(&index->token_index, hash, node_equal, &hash);
}

static struct content_token *token_find_or_add(struct content_index *index, uint64_t hash)
{
    struct content_token *token =
        (void *)map_find(&index->token_index, hash, node_equal, &hash);
    if (token == NULL) {
        token = memory_zalloc(sizeof *token);
        token->capacity = CONTENT_TOKEN_INLINE;
        map_insert(&index->token_index, &token->node, hash);
    }
    return token;
}

static void degree_note(struct content_index *index, uint64_t token, int64_t change)
{
    if (!index->loading && (index->first == NULL || token != CONTENT_TOKEN_SKUS)) {
        degree_log_note(&(index->first != NULL ? index->first : index)->degree_log, token,
                        0, change);
    }
}

static void sku_note_change(struct content_index *index, const struct content_sku *sku)
{
    struct content_index *first = index->first != NULL ? index->first : index;
    for (uint32_t i = 0; first->log_index != 0 && i < sku->token_count; i++) {
        if (first->change_indexes == NULL) {
            first->change_indexes = memory_zalloc(TOKEN_CHANGE_SLOTS * sizeof(uint64_t));
        }
        first->change_indexes[sku->tokens[i] % TOKEN_CHANGE_SLOTS] = first->log_index;
    }
}

void content_set_index(struct content_index *first, uint64_t log_index)
{
    first->log_index = log_index;
}

uint64_t content_valid_from(const struct content_index *first, uint64_t token)
{
    return first->change_indexes != NULL
               ? first->change_indexes[token % TOKEN_CHANGE_SLOTS]
               : 0;
}

static uint32_t *sku_places(struct content_sku *sku)
{
    return (uint32_t *)(sku->tokens + sku->token_count);
}

static uint32_t *token_numbers(struct content_token *token)
{
    return token->capacity > CONTENT_TOKEN_INLINE ? token->many : token->few;
}

static void token_free(struct content_token *token)
{
    if (token->capacity > CONTENT_TOKEN_INLINE) {
        free(token->many);
    }
    free(token);
}

static void token_add(struct content_index *index, struct content_sku *sku, uint32_t slot)
{
    struct content_token *token = token_find_or_add(index, sku->tokens[slot]);
    if (token->count == token->capacity) {
        uint32_t *numbers = token->capacity > CONTENT_TOKEN_INLINE
                                ? token->many
                                : memory_copy(token->few, sizeof token->few);
        ASSERT(token->capacity <= UINT32_MAX / 2);
        token->capacity += token->capacity / 2 + 3;
        token->many = memory_realloc(numbers, token->capacity * sizeof *numbers);
    }
    sku_places(sku)[slot] = token->count;
    token_numbers(token)[token->count++] = sku->number;
    index->postings++;
    degree_note(index, token->node.hash, 1);
}

/* The last SKU moves into the gap. A stale place is never too low, since a division keeps the order. */
static void token_take(struct content_index *index, uint64_t hash, uint32_t number,
                       uint32_t place)
{
    struct content_token *token = token_find_or_add(index, hash);
    const uint32_t *numbers = token_numbers(token);
    for (place = place < token->count ? place : token->count - 1;
         numbers[place] != number; place--) {
        ASSERT(index->places_stale && place > 0);
    }
    struct content_sku *moved = index->skus[token_numbers(token)[--token->count]];
    const uint64_t *slot =
        bsearch(&hash, moved->tokens, moved->token_count, sizeof hash, compare_u64);
    ASSERT(slot != NULL);
    token_numbers(token)[place] = moved->number;
    sku_places(moved)[slot - moved->tokens] = place;
    index->postings--;
    degree_note(index, hash, -1);
    if (token->count == 0) {
        map_remove(&index->token_index, &token->node);
        token_free(token);
    }
}

void content_remove(struct content_index *index, uint64_t sku_hash)
{
    struct content_sku *sku = content_sku_find(index, sku_hash);
    if (sku == NULL) {
        return;
    }
    for (uint32_t i = 0; i < sku->token_count; i++) {
        token_take(index, sku->tokens[i], sku->number, sku_places(sku)[i]);
    }
    sku_note_change(index, sku);
    index->skus[sku->number] = NULL;
    MEMORY_APPEND(index->free_numbers, index->free_count, index->free_capacity,
                  sku->number);
    map_remove(&index->sku_index, &sku->node);
    degree_note(index, CONTENT_TOKEN_SKUS, -1);
    free(sku);
}

static uint32_t number_take(struct content_index *index)
{
    if (index->free_count > 0) {
        return index->free_numbers[--index->free_count];
    }
    size_t capacity = index->number_capacity;
    ASSERT(index->number_count < UINT32_MAX);
    memory_reserve((void **)&index->skus, &index->number_capacity,
                   index->number_count + 1, sizeof(struct content_sku *));
    if (index->dates_ms != NULL && index->number_capacity != capacity) {
        index->dates_ms =
            memory_realloc(index->dates_ms, index->number_capacity * sizeof(int64_t));
    }
    if (index->fingerprints != NULL && index->number_capacity != capacity) {
        index->fingerprints = memory_realloc(index->fingerprints,
                                             index->number_capacity * sizeof(uint64_t));
    }
    return (uint32_t)index->number_count++;
}

static void sku_set_fingerprint(struct content_index *index,
                                const struct content_sku *sku)
{
    uint64_t fingerprint = sku->product;
    for (uint32_t i = 0; sku->product != 0 && i < sku->token_count; i++) {
        fingerprint += (sku->ignored >> i & 1) == 0 ? sku->tokens[i] : 0;
    }
    if (index->fingerprints == NULL && fingerprint != 0) {
        index->fingerprints = memory_zalloc(index->number_capacity * sizeof(uint64_t));
    }
    if (index->fingerprints != NULL) {
        index->fingerprints[sku->number] = fingerprint;
    }
}

void content_put(struct content_index *index, uint64_t sku_hash, const uint64_t *tokens,
                 uint32_t token_count)
{
    uint64_t *sorted = memory_alloc(((size_t)token_count + 1) * sizeof *sorted);
    uint32_t kept = 0;
    map_prefetch_bucket(&index->sku_index, sku_hash);
    for (uint32_t i = 0; i < token_count; i++) {
        map_prefetch_bucket(&index->token_index, tokens[i]);
    }
    if (token_count > 0) {
        memcpy(sorted, tokens, token_count * sizeof *sorted);
        qsort(sorted, token_count, sizeof *sorted, compare_u64);
    }
    for (uint32_t i = 0; i < token_count && kept < CONTENT_TOKENS_MAX; i++) {
        if (sorted[i] != CONTENT_TOKEN_SKUS &&
            (kept == 0 || sorted[kept - 1] != sorted[i])) {
            sorted[kept++] = sorted[i];
        }
    }
    const struct content_sku *before = content_sku_find(index, sku_hash);
    if (before != NULL && before->token_count == kept &&
        (kept == 0 || memcmp(before->tokens, sorted, kept * sizeof *sorted) == 0)) {
        free(sorted); /* a SKU is written far more often than its attributes change */
        return;
    }
    content_remove(index, sku_hash);
    struct content_sku *sku =
        memory_zalloc(sizeof *sku + kept * (sizeof *sorted + sizeof(uint32_t)));
    sku->token_count = kept;
    memcpy(sku->tokens, sorted, kept * sizeof *sorted);
    free(sorted);
    sku->number = number_take(index);
    index->skus[sku->number] = sku;
    if (index->dates_ms != NULL) {
        index->dates_ms[sku->number] = 0;
    }
    sku_set_fingerprint(index, sku);
    map_insert(&index->sku_index, &sku->node, sku_hash);
    sku_note_change(index, sku);
    degree_note(index, CONTENT_TOKEN_SKUS, 1);
    for (uint32_t i = 0; i < kept; i++) {
        token_add(index, sku, i);
    }
}

void content_set_product(struct content_index *index, uint64_t sku_hash, uint64_t product,
                         const uint64_t *ignored, uint32_t ignored_count)
{
    struct content_sku *sku = content_sku_find(index, sku_hash);
    uint64_t mask = 0;
    ASSERT(sku != NULL);
    for (uint32_t i = 0; product != 0 && i < ignored_count; i++) {
        const uint64_t *token = bsearch(&ignored[i], sku->tokens, sku->token_count,
                                        sizeof *token, compare_u64);
        mask |= token != NULL ? UINT64_C(1) << (token - sku->tokens) : 0;
    }
    if (sku->product != product || sku->ignored != mask) {
        sku->product = product;
        sku->ignored = mask;
        sku_set_fingerprint(index, sku);
        sku_note_change(index, sku);
    }
}

void content_date(struct content_index *index, uint64_t sku_hash, int64_t arrival_ms)
{
    struct content_sku *sku = content_sku_find(index, sku_hash);
    ASSERT(sku != NULL);
    if (index->dates_ms == NULL) {
        index->dates_ms = memory_zalloc(index->number_capacity * sizeof(int64_t));
    }
    if (index->dates_ms[sku->number] != arrival_ms) {
        sku_note_change(index, sku);
    }
    index->dates_ms[sku->number] = arrival_ms;
}

const uint64_t *content_tokens(const struct content_index *index, uint64_t sku_hash,
                               uint32_t *out_count)
{
    const struct content_sku *sku = content_sku_find(index, sku_hash);
    *out_count = sku ? sku->token_count : 0;
    return sku ? sku->tokens : NULL;
}

void content_take_degrees(struct content_index *index, uint64_t version,
                          struct degree_delta *out_delta)
{
    degree_log_take(&index->degree_log, version, out_delta);
}

bool content_degrees_changed(const struct content_index *index)
{
    return index->degree_log.count > 0;
}

static void degrees_note_all(struct content_index *index)
{
    struct degree_log *log = &(index->first != NULL ? index->first : index)->degree_log;
    const struct map_node *node = NULL;
    while ((node = map_next(&index->token_index, node)) != NULL) {
        const struct content_token *token = (const void *)node;
        degree_log_append(
            log, &(struct degree_change){.sku_hash = node->hash, .change = token->count});
    }
    degree_note(index, CONTENT_TOKEN_SKUS, (int64_t)content_count(index));
    degree_log_combine(log);
}

void content_take_all_degrees(struct content_index *index, uint64_t version,
                              struct degree_delta *out_delta)
{
    degree_log_restart(&index->degree_log);
    degrees_note_all(index);
    content_take_degrees(index, version, out_delta);
}

void content_begin_load(struct content_index *index)
{
    ASSERT(content_count(index) == 0);
    index->loading = true;
}

void content_end_load(struct content_index *index)
{
    index->loading = false;
    degrees_note_all(index);
}

/* Gives each half its SKUs of the token. A move is a SKU's new number, doubled, plus its side. */
static void token_divide(const struct content_token *token, const uint32_t *moves,
                         struct content_index *const halves[2])
{
    const uint32_t *numbers = content_token_numbers(token);
    uint32_t uppers = 0, *ends[2] = {NULL, NULL};
    for (uint32_t i = 0; i < token->count; i++) {
        uppers += moves[numbers[i]] & 1;
    }
    for (unsigned side = 0; side < 2; side++) {
        const uint32_t count = side == 1 ? uppers : token->count - uppers;
        if (count == 0) {
            continue;
        }
        struct content_token *half = token_find_or_add(halves[side], token->node.hash);
        if (count > CONTENT_TOKEN_INLINE) {
            half->many = memory_alloc(count * sizeof *half->many);
            half->capacity = count;
        }
        half->count = count;
        halves[side]->postings += count;
        ends[side] = token_numbers(half);
    }
    for (uint32_t i = 0; i < token->count; i++) {
        const uint32_t move = moves[numbers[i]];
        ASSERT(ends[move & 1] != NULL);
        *ends[move & 1]++ = move >> 1;
    }
}

void content_divide(struct content_index *parent, uint64_t cut,
                    struct content_index *const halves[2])
{
    uint32_t *moves = memory_zalloc(parent->number_count * sizeof *moves);
    for (unsigned side = 0; side < 2; side++) {
        map_reserve(&halves[side]->sku_index, parent->sku_index.count / 2);
        map_reserve(&halves[side]->token_index, parent->token_index.count);
    }
    for (size_t number = 0; number < parent->number_count; number++) {
        struct content_sku *sku = parent->skus[number];
        memory_prefetch(
            parent->skus[(number + CONTENT_PREFETCHED) % parent->number_count]);
        if (sku == NULL) {
            continue;
        }
        const uint64_t hash = sku->node.hash;
        struct content_index *half = halves[hash >= cut];
        parent->skus[number] = NULL;
        sku->number = number_take(half);
        half->skus[sku->number] = sku;
        half->places_stale = true;
        sku_set_fingerprint(half, sku);
        moves[number] = sku->number << 1 | (hash >= cut);
        map_insert(&half->sku_index, &sku->node, hash);
        if (parent->dates_ms != NULL) {
            content_date(half, hash, parent->dates_ms[number]);
        }
    }
    for (const struct map_node *node = NULL;
         (node = map_next(&parent->token_index, node)) != NULL;) {
        token_divide((const void *)node, moves, halves);
    }
    free(moves);
}

struct content_index *content_new(void)
{
    struct content_index *index = memory_zalloc(sizeof *index);
    map_init(&index->sku_index);
    map_init(&index->token_index);
    degree_log_init(&index->degree_log);
    return index;
}

struct content_index *content_new_beside(struct content_index *first)
{
    struct content_index *index = content_new();
    index->first = first;
    return index;
}

void content_free(struct content_index *index)
{
    if (index == NULL) {
        return;
    }
    for (size_t i = 0; i < index->number_count; i++) {
        free(index->skus[i]);
    }
    struct map_node *node = map_next(&index->token_index, NULL);
    while (node != NULL) {
        struct map_node *next = map_next(&index->token_index, node);
        token_free((void *)node);
        node = next;
    }
    map_close(&index->sku_index);
    map_close(&index->token_index);
    degree_log_close(&index->degree_log);
    free((void *)index->skus);
    free(index->dates_ms);
    free(index->fingerprints);
    free(index->change_indexes);
    free(index->free_numbers);
    free(index);
}

uint64_t content_count(const struct content_index *index)
{
    return index->sku_index.count;
}

uint64_t content_memory_bytes(const struct content_index *index)
{
    return index->sku_index.count * (sizeof(struct content_sku) + 3 * sizeof(void *)) +
           index->number_capacity *
               (sizeof(void *) + (index->dates_ms != NULL ? sizeof(int64_t) : 0) +
                (index->fingerprints != NULL ? sizeof(uint64_t) : 0)) +
           index->free_capacity * sizeof *index->free_numbers +
           (index->change_indexes != NULL ? TOKEN_CHANGE_SLOTS * sizeof(uint64_t) : 0) +
           index->token_index.count *
               (sizeof(struct content_token) + 3 * sizeof(void *)) +
           index->postings * (sizeof(uint64_t) + 5 * sizeof(uint32_t) / 2);
}

uint64_t content_digest_part(const struct content_index *index, struct digest_part part)
{
    uint64_t digest = part.index == 0 ? index->postings : 0;
    struct map_node *node = NULL;
    while ((node = digest_part_next(part, &index->sku_index, node)) != NULL) {
        struct content_sku *sku = CONTAINER_OF(node, struct content_sku, node);
        uint64_t chain = hash_mix(sku->node.hash);
        for (uint32_t n = 0; n < sku->token_count; n++) {
            const struct content_token *token = content_token_find(index, sku->tokens[n]);
            ASSERT(index->places_stale ||
                   index->skus[content_token_numbers(token)[sku_places(sku)[n]]] == sku);
            chain = hash_mix(chain ^ sku->tokens[n]);
        }
        digest += chain;
    }
    return digest;
}

uint64_t content_digest(const struct content_index *index)
{
    return content_digest_part(index, DIGEST_WHOLE);
}
