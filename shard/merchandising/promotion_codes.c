/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/promotion_codes.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/base/sorted.h"
#include "shard/merchandising/compiler.h"
#include "shard/merchandising/promotions.h"
#include "shard/merchandising/triggers.h"

enum {
    SHARED_CODES_MAX = 100, /* of one promotion, as is the next */
    REVOKED_CODES_MAX = 1000,
    VALID_SECONDS_MAX = 3650 * 24 * 60 * 60,
};

static int code_order(const void *left, const void *right)
{
    return strcmp(((const struct promotion_code *)left)->text,
                  ((const struct promotion_code *)right)->text);
}

/* --- Compiling ----------------------------------------------------------------------------- */

static enum status compile_shared(struct compiler *compiler, uint32_t promotion,
                                  struct promotion_codes *codes)
{
    const Souk__V1__Promotion *spec = compiler->spec->promotions[promotion];
    if (spec->n_codes > SHARED_CODES_MAX) {
        return compiler_fail(
            compiler, "codes",
            "at most %d are allowed; for more, use codePrefix or importedCodes",
            SHARED_CODES_MAX);
    }
    for (size_t i = 0; i < spec->n_codes; i++) {
        struct promotion_code *code = &codes->shared[codes->shared_count++];
        code->promotion = promotion;
        if (!code_shared_parse(slice_from_string(spec->codes[i]), code->text)) {
            return compiler_fail(compiler, compiler_element(compiler, "codes", i),
                                 "expected %d to %d letters, digits, '_' or '-'",
                                 CODE_SHARED_BYTES_MIN, CODE_SHARED_BYTES_MAX);
        }
    }
    return STATUS_OK;
}

static enum status compile_single_use(struct compiler *compiler, uint32_t promotion,
                                      struct promotion_codes *codes)
{
    const Souk__V1__Promotion *spec = compiler->spec->promotions[promotion];
    size_t size = strspn(spec->code_prefix, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789");
    if (spec->code_prefix[size] != '\0' || size == 1 || size > CODE_PREFIX_BYTES_MAX) {
        return compiler_fail(compiler, "code_prefix",
                             "expected %d to %d capital letters or digits",
                             CODE_PREFIX_BYTES_MIN, CODE_PREFIX_BYTES_MAX);
    }
    for (size_t i = 0; i < codes->prefix_count; i++) {
        if (strcmp(codes->prefixes[i].text, spec->code_prefix) == 0) {
            return compiler_fail(compiler, "code_prefix", "'%s' is used twice",
                                 spec->code_prefix);
        }
    }
    if (size > 0) {
        codes->prefixes[codes->prefix_count].promotion = promotion;
        memcpy(codes->prefixes[codes->prefix_count++].text, spec->code_prefix, size + 1);
    }
    if (spec->n_revoked_codes > REVOKED_CODES_MAX) {
        return compiler_fail(compiler, "revoked_codes",
                             "at most %d are allowed; change codePrefix to revoke all",
                             REVOKED_CODES_MAX);
    }
    for (size_t i = 0; i < spec->n_revoked_codes; i++) {
        struct single_use_code code;
        if (!code_parse(slice_from_string(spec->revoked_codes[i]), &code) ||
            strcmp(code.prefix, spec->code_prefix) != 0) {
            return compiler_fail(
                compiler, compiler_element(compiler, "revoked_codes", i),
                "expected a single-use code with the promotion's codePrefix");
        }
        codes->revoked[codes->revoked_count++] = code.serial;
    }
    return STATUS_OK;
}

static enum status compile_trigger_code(struct compiler *compiler,
                                        const Souk__V1__TriggerCode *spec,
                                        struct promotion_codes *codes)
{
    const Google__Protobuf__Duration *valid = spec->valid_duration;
    unsigned kind = (unsigned)spec->kind;
    if (kind >= TRIGGER_KINDS ||
        (triggers_kinds(compiler->spec->triggers) >> kind & 1) == 0 ||
        codes->triggers[kind].prefix != NULL) {
        return compiler_fail(
            compiler, "kind",
            "expected a kind that is switched on, and has no other code");
    }
    codes->triggers[kind].prefix = promotion_codes_prefix_of(
        codes, promotions_find(compiler->document->promotions,
                               slice_from_string(spec->promotion)));
    if (codes->triggers[kind].prefix == NULL) {
        return compiler_fail(compiler, "promotion",
                             "there is no promotion '%.64s' with a codePrefix",
                             spec->promotion);
    }
    if (valid != NULL && (valid->seconds < 1 || valid->seconds > VALID_SECONDS_MAX)) {
        return compiler_fail(compiler, "valid_duration",
                             "expected 1 second to 3,650 days");
    }
    codes->triggers[kind].valid_ms = valid != NULL ? valid->seconds * 1000 : 0;
    return STATUS_OK;
}

enum status promotion_codes_compile(struct compiler *compiler)
{
    const Souk__V1__MerchandisingSpec *spec = compiler->spec;
    struct promotion_codes *codes = arena_zalloc(compiler->arena, sizeof *codes);
    size_t shared = 1, revoked = 1;
    for (size_t i = 0; i < spec->n_promotions; i++) {
        shared += spec->promotions[i]->n_codes;
        revoked += spec->promotions[i]->n_revoked_codes;
    }
    codes->shared = arena_alloc(compiler->arena, shared * sizeof *codes->shared);
    codes->prefixes =
        arena_alloc(compiler->arena, (spec->n_promotions + 1) * sizeof *codes->prefixes);
    codes->revoked = arena_alloc(compiler->arena, revoked * sizeof *codes->revoked);
    for (uint32_t i = 0; i < spec->n_promotions; i++) {
        compiler_at(compiler, "promotions", i);
        TRY(compile_shared(compiler, i, codes));
        TRY(compile_single_use(compiler, i, codes));
    }
    qsort(codes->shared, codes->shared_count, sizeof *codes->shared, code_order);
    qsort(codes->prefixes, codes->prefix_count, sizeof *codes->prefixes, code_order);
    qsort(codes->revoked, codes->revoked_count, sizeof *codes->revoked, compare_u64);
    for (size_t i = 0; spec->triggers != NULL && i < spec->triggers->n_codes; i++) {
        compiler_at(compiler, "triggers.codes", i);
        TRY(compile_trigger_code(compiler, spec->triggers->codes[i], codes));
    }
    compiler->document->codes = codes;
    return STATUS_OK;
}

/* --- Finding ------------------------------------------------------------------------------- */

static const struct promotion_code *codes_find(const struct promotion_code *all,
                                               size_t count, const char *text)
{
    struct promotion_code wanted;
    (void)snprintf(wanted.text, sizeof wanted.text, "%s", text);
    return bsearch(&wanted, all, count, sizeof *all, code_order);
}

void promotion_codes_find_shared(const struct promotion_codes *codes, const char *text,
                                 struct promotion_set *found)
{
    const struct promotion_code *code =
        codes_find(codes->shared, codes->shared_count, text);
    while (code != NULL && code > codes->shared && strcmp(code[-1].text, text) == 0) {
        code--;
    }
    for (; code != NULL && code < codes->shared + codes->shared_count &&
           strcmp(code->text, text) == 0;
         code++) {
        promotion_set_put(found, code->promotion, true);
    }
}

const struct promotion_code *
promotion_codes_find_prefix(const struct promotion_codes *codes, const char *prefix)
{
    return codes_find(codes->prefixes, codes->prefix_count, prefix);
}

const struct promotion_code *
promotion_codes_prefix_of(const struct promotion_codes *codes, uint32_t promotion)
{
    for (size_t i = 0; i < codes->prefix_count; i++) {
        if (codes->prefixes[i].promotion == promotion) {
            return &codes->prefixes[i];
        }
    }
    return NULL;
}

bool promotion_codes_revoked(const struct promotion_codes *codes, uint64_t serial)
{
    return bsearch(&serial, codes->revoked, codes->revoked_count, sizeof serial,
                   compare_u64) != NULL;
}
