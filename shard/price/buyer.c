/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/price/buyer.h"

#include "shard/base/encode.h"
#include "shard/customer/person.h"
#include "shard/customer/read_like.h"

enum {
    BUYER_CANDIDATES_MAX = 32, /* with a billion customers, 0.2 are expected by chance */
};

static const struct hash128 KEPT = {.high = BUYER_KEPT_HIGH, .low = BUYER_KEPT_LOW};

struct hash128 buyer_key(struct hash128 pseudonym, int64_t profile_create_ms)
{
    uint8_t bytes[3 * sizeof(uint64_t)];
    store_be64(bytes, pseudonym.high);
    store_be64(bytes + 8, pseudonym.low);
    store_be64(bytes + 16, (uint64_t)profile_create_ms);
    struct hash128 mixed = hash128(slice_of(bytes, sizeof bytes), 0);
    return (struct hash128){.high =
                                (pseudonym.high & KEPT.high) | (mixed.high & ~KEPT.high),
                            .low = (pseudonym.low & KEPT.low) | (mixed.low & ~KEPT.low)};
}

static void keys_add(void *context, struct hash128 holder,
                     const struct persona_link *link)
{
    struct buyer_keys *keys = context;
    (void)holder;
    if (link->account_ms != 0 && persona_link_active(link) &&
        keys->merged_count < PERSONA_ACCOUNTS_MAX) {
        keys->merged[keys->merged_count++] = buyer_key(link->visitor, link->account_ms);
    }
}

enum status buyer_keys_of(const struct customer_shard *shard, struct hash128 customer,
                          struct arena *arena, struct buyer_keys *out_keys)
{
    struct customer_profile profile;
    struct persona persona;
    customer = person_part_of(shard, customer).person;
    enum status status = customer_get(shard, customer, arena, &profile);
    *out_keys = (struct buyer_keys){.owner = persona_linked_owner(shard, customer)};
    if (status == STATUS_OK) {
        out_keys->own = buyer_key(customer, profile.create_ms);
        out_keys->customer_id = profile.customer_id;
    } else if (status == STATUS_NOT_FOUND) {
        persona_get_uncopied(shard, customer, &persona);
        out_keys->customer_id = arena_slice(arena, persona.id);
    } else {
        return status;
    }
    if (!persona_may_have_accounts(shard, customer)) {
        return STATUS_OK;
    }
    TRY(persona_decode(persona_row(shard, customer), &persona));
    for (uint32_t i = 0; i < persona.link_count; i++) {
        keys_add(out_keys, customer, &persona.links[i]);
    }
    if (persona.older_links > 0) {
        persona_other_links(shard, customer, keys_add, out_keys);
    }
    return STATUS_OK;
}

enum status buyer_resolve(const struct customer_shard *shard, struct hash128 buyer,
                          struct arena *arena, struct slice *out_customer_id)
{
    struct hash128 found[BUYER_CANDIDATES_MAX];
    uint32_t count =
        customer_profiles_like(shard, buyer, KEPT, found, BUYER_CANDIDATES_MAX);
    *out_customer_id = slice_of(NULL, 0);
    for (uint32_t i = 0; i < count; i++) {
        struct customer_profile profile;
        TRY(customer_get(shard, found[i], arena, &profile));
        struct hash128 key = buyer_key(found[i], profile.create_ms);
        if (key.high == buyer.high && key.low == buyer.low) {
            *out_customer_id = profile.customer_id;
        }
    }
    return STATUS_OK;
}
