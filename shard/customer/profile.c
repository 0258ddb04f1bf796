/* SPDX-License-Identifier: Apache-2.0 */
/* Writing and reading a customer's profile, which holds their consent. */
#include <stdlib.h>

#include "shard/base/attribute_name.h"
#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"

static uint64_t etag_mint(struct customer_shard *shard)
{
    uint64_t etag = hash_mix(shard->index << 20 ^ shard->etag_count++);
    return etag ? etag : 1;
}

static enum status profile_read(const struct customer_row *row, struct arena *arena,
                                struct customer_profile *out_profile)
{
    struct slice bytes = arena_slice(arena, slice_of(row->profile, row->profile_size));
    if (bytes.data == NULL) {
        return STATUS_TOO_LARGE;
    }
    TRY(row_profile_decode(bytes, arena, out_profile));
    out_profile->event_count = row->event_count;
    return STATUS_OK;
}

void profile_copy_out(const struct customer_row *row, struct arena *arena,
                      struct customer_profile *out_profile)
{
    enum status status = profile_read(row, arena, out_profile);
    ASSERT(status == STATUS_OK); /* the arena of apply has no limit */
}

static bool profile_merges(const struct customer_upsert *upsert, struct slice name)
{
    for (uint32_t i = 0; i < upsert->merged_count; i++) {
        if (slice_equal(upsert->merged_names[i], name)) {
            return true;
        }
    }
    return false;
}

/* Gives `out` the stored attributes that the command does not name, then the written ones
 * that it does. False if they are too many. */
static bool profile_merge(const struct customer_upsert *upsert,
                          const struct customer_profile *stored, struct arena *arena,
                          struct customer_profile *out)
{
    const struct customer_profile *written = &upsert->profile;
    struct customer_attribute *all = arena_alloc(
        arena, (stored->attribute_count + written->attribute_count + 1) * sizeof *all);
    uint32_t count = 0;
    ASSERT(all != NULL); /* the arena of apply has no limit */
    for (uint32_t i = 0; i < stored->attribute_count; i++) {
        if (!profile_merges(upsert, stored->attributes[i].name)) {
            all[count++] = stored->attributes[i];
        }
    }
    for (uint32_t i = 0; i < written->attribute_count; i++) {
        if (profile_merges(upsert, written->attributes[i].name)) {
            all[count++] = written->attributes[i];
        }
    }
    out->attributes = all;
    out->attribute_count = count;
    return count <= upsert->attributes_max && count <= CUSTOMER_ATTRIBUTES_MAX;
}

static bool profile_mask_misspelled(const struct customer_upsert *upsert,
                                    const struct customer_profile *stored)
{
    const struct customer_profile *profiles[] = {stored, &upsert->profile};
    struct slice names[2 * CUSTOMER_ATTRIBUTES_MAX];
    uint32_t count = 0;
    for (unsigned n = 0; n < 2; n++) {
        for (uint32_t i = 0;
             i < profiles[n]->attribute_count && i < CUSTOMER_ATTRIBUTES_MAX; i++) {
            names[count++] = profiles[n]->attributes[i].name;
        }
    }
    return attribute_name_misspelled(upsert->merged_names, upsert->merged_count, names,
                                     count);
}

static uint8_t purposes_withheld(const struct customer_profile *profile)
{
    return customer_profile_withdrawn(profile) |
           (profile->marketing_granted ? 0 : PERSONA_NO_MARKETING);
}

/* Gives `profile` the stored consent that the command does not write. Returns the purposes that it writes. */
static uint8_t profile_take_consent(const struct customer_shard *shard,
                                    const struct customer_upsert *upsert,
                                    const struct customer_profile *before,
                                    struct customer_profile *profile)
{
    unsigned kept = 0;
    if (upsert->consent_kept || upsert->personalization_kept) {
        profile->personalization_withdrawn = before->personalization_withdrawn;
        kept |= PERSONA_NO_PERSONALIZATION;
    }
    if (upsert->consent_kept || upsert->evidence_kept) {
        profile->evidence_withdrawn = before->evidence_withdrawn;
        kept |= PERSONA_NO_EVIDENCE;
    }
    if (!upsert->marketing_written || shard->feature_level < FEATURE_LEVEL_2) {
        profile->marketing_granted = before->marketing_granted;
        kept |= PERSONA_NO_MARKETING;
    }
    return (uint8_t)~kept;
}

void profile_write(struct customer_shard *shard, const struct customer_upsert *upsert,
                   struct arena *arena, struct customer_outcome *out)
{
    struct customer_row *row = customer_find(shard, upsert->customer);
    bool exists = row != NULL && row->profile != NULL;
    if (upsert->etag != 0 && (!exists || row->etag != upsert->etag)) {
        out->status = STATUS_ETAG_MISMATCH;
        if (exists) {
            profile_copy_out(row, arena, &out->profile);
        }
        return;
    }
    struct customer_profile profile = upsert->profile, before = {0};
    if (exists) {
        profile_copy_out(row, arena, &before);
    } else {
        before.personalization_withdrawn = before.evidence_withdrawn =
            customer_default_withdrawn(shard, upsert->customer) != 0;
    }
    if ((upsert->merges && shard->feature_level >= FEATURE_LEVEL_3 &&
         profile_mask_misspelled(upsert, &before)) ||
        (upsert->merges && shard->feature_level >= FEATURE_LEVEL_2 &&
         !profile_merge(upsert, &before, arena, &profile))) {
        out->status = STATUS_INVALID;
        return;
    }
    row = customer_find_or_add(shard, upsert->customer);
    uint8_t written = profile_take_consent(shard, upsert, &before, &profile);
    out->granted = exists && shard->feature_level >= FEATURE_LEVEL_3 &&
                   (purposes_withheld(&before) & ~purposes_withheld(&profile)) != 0;
    const uint8_t withdrawn =
        purposes_withheld(&profile) & (uint8_t)~purposes_withheld(&before);
    if (withdrawn != 0) {
        privacy_feed_add(shard, (struct journal_change){.kind = JOURNAL_WITHDRAWAL,
                                                        .id = upsert->customer,
                                                        .number = withdrawn});
    }
    if (trigger_consented(&before) && !trigger_consented(&profile)) {
        outbox_withdraw(shard->outbox, upsert->customer);
    }
    profile.create_ms = exists ? before.create_ms : shard->log_ms;
    profile.update_ms = shard->log_ms;
    profile.etag = etag_mint(shard);
    struct buffer bytes;
    buffer_init(&bytes);
    row_profile_encode(&bytes, &profile);
    free(row->profile);
    shard->profile_bytes -= row->profile_size;
    row->profile = buffer_release(&bytes, &row->profile_size);
    shard->profile_bytes += row->profile_size;
    row->profile_dirty = true;
    row->etag = profile.etag;
    if (!exists || row->profile_withdrawn != customer_profile_withdrawn(&profile)) {
        row->profile_withdrawn = customer_profile_withdrawn(&profile);
        persona_refresh_row(shard, row);
        persona_consent_pass(shard, row->id);
        (void)visitor_changed(shard, row->id, true);
    }
    visitor_withdraw(shard, row->id, written & purposes_withheld(&profile));
    shard->profiles += !exists;
    shard->dirty_bytes += row->profile_size;
    customer_mark_dirty(shard, row);
    out->created = !exists;
    profile_copy_out(row, arena, &out->profile);
}

struct customer_upsert customer_withdrawal(struct hash128 customer,
                                           struct slice customer_id, uint8_t purposes)
{
    return (struct customer_upsert){
        .customer = customer,
        .merges = true,
        .attributes_max = CUSTOMER_ATTRIBUTES_MAX,
        .personalization_kept = (purposes & PERSONA_NO_PERSONALIZATION) == 0,
        .evidence_kept = (purposes & PERSONA_NO_EVIDENCE) == 0,
        .marketing_written = (purposes & PERSONA_NO_MARKETING) != 0,
        .profile = {.customer_id = customer_id,
                    .personalization_withdrawn = true,
                    .evidence_withdrawn = true}};
}

void profile_withdraw(struct customer_shard *shard, struct hash128 customer,
                      uint8_t purposes)
{
    struct customer_profile stored = {0};
    struct persona persona;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    /* Without a profile there is no marketing consent, and the persona has the id. */
    if (customer_get(shard, customer, &arena, &stored) != STATUS_OK &&
        (purposes & PERSONA_NO_CONSENT) != 0) {
        persona_get(shard, customer, &persona);
        stored.customer_id = arena_slice(&arena, persona.id);
    }
    const struct customer_upsert upsert =
        customer_withdrawal(customer, stored.customer_id, purposes);
    if (stored.customer_id.size > 0) {
        profile_write(shard, &upsert, &arena, &(struct customer_outcome){0});
    }
    arena_close(&arena);
}

enum status customer_get(const struct customer_shard *shard, struct hash128 customer,
                         struct arena *arena, struct customer_profile *out_profile)
{
    const struct customer_row *row = customer_find(shard, customer);
    if (row == NULL || row->profile == NULL) {
        return STATUS_NOT_FOUND;
    }
    return profile_read(row, arena, out_profile);
}
