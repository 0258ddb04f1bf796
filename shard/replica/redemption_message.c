/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/redemption_message.h"

#include "proto/souk/internal/v1/redemption.pb-c.h"
#include "shard/price/buyer.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"
#include "shard/replica/work.h"

/* Returns the number of halves. */
static size_t halves_write(const struct hash128 *keys, uint32_t count, uint64_t *out)
{
    for (uint32_t i = 0; i < count; i++) {
        *out++ = keys[i].high;
        *out++ = keys[i].low;
    }
    return 2 * (size_t)count;
}

/* --- Uses ---------------------------------------------------------------------------------- */

enum status uses_request_pack(const struct uses_query *query, struct arena *arena,
                              struct replica_query *out_query)
{
    PB(PromotionUsesRequest) request = SOUK__INTERNAL__V1__PROMOTION_USES_REQUEST__INIT;
    uint64_t replaced[2 * INVENTORY_REPLACES_MAX];
    for (uint32_t i = 0; i < query->replaced_count && i < INVENTORY_REPLACES_MAX; i++) {
        replaced[request.n_replaced++] = query->replaced[i].anchor;
        replaced[request.n_replaced++] = query->replaced[i].unique;
    }
    request.replaced = replaced;
    request.keys = (uint64_t *)(uintptr_t)query->keys;
    request.n_keys = query->key_count;
    request.codes = (uint64_t *)(uintptr_t)query->codes;
    request.n_codes = query->codes != NULL ? query->key_count : 0;
    request.stripes = query->stripes;
    request.buyer_high = query->buyer->own.high;
    request.buyer_low = query->buyer->own.low;
    uint64_t merged[2 * PERSONA_ACCOUNTS_MAX];
    request.merged = merged;
    request.n_merged =
        halves_write(query->buyer->merged, query->buyer->merged_count, merged);
    return message_pack(&request.base, arena,
                        codec_query(REPLICA_METHOD_PROMOTION_USES, out_query));
}

static enum status uses_of_user(const struct inventory *inventory, bool stripes,
                                uint64_t key, const struct promotion_user *user,
                                struct promotion_uses *out_uses)
{
    *out_uses = (struct promotion_uses){0};
    if (stripes) {
        return redemption_striped_uses(inventory, key, user, out_uses);
    }
    *out_uses = redemption_uses(inventory, key, user);
    return STATUS_OK;
}

/* Those of the accounts that were merged into the buyer's count as theirs. */
static enum status uses_of_key(const struct inventory *inventory,
                               const PB(PromotionUsesRequest) * in, size_t index,
                               struct promotion_user user, struct promotion_uses *out)
{
    static const enum promotion_count own[] = {PROMOTION_USES_BY_BUYER,
                                               PROMOTION_UNITS_BY_BUYER};
    struct promotion_uses more;
    user.code_id = index < in->n_codes ? in->codes[index] : 0;
    TRY(uses_of_user(inventory, in->stripes, in->keys[index], &user, out));
    for (size_t m = 0; m + 1 < in->n_merged; m += 2) {
        user.buyer = (struct hash128){in->merged[m], in->merged[m + 1]};
        TRY(uses_of_user(inventory, in->stripes, in->keys[index], &user, &more));
        for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
            out->decided[own[i]] += more.decided[own[i]];
            out->merged[own[i]] += more.decided[own[i]];
            out->undecided[own[i]] += more.undecided[own[i]];
        }
    }
    return STATUS_OK;
}

enum status uses_serve(const struct inventory *inventory, struct slice request,
                       struct arena *arena, struct slice *out_response)
{
    PB(PromotionUsesResponse)
    response = SOUK__INTERNAL__V1__PROMOTION_USES_RESPONSE__INIT;
    struct inventory_hold_id replaced[INVENTORY_REPLACES_MAX];
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__promotion_uses_request__descriptor, request,
                       arena, &message));
    const PB(PromotionUsesRequest) *in = (const void *)message;
    struct promotion_user user = {.buyer = {in->buyer_high, in->buyer_low},
                                  .replaced = replaced};
    for (size_t i = 0;
         i + 1 < in->n_replaced && user.replaced_count < INVENTORY_REPLACES_MAX; i += 2) {
        replaced[user.replaced_count++] =
            (struct inventory_hold_id){in->replaced[i], in->replaced[i + 1]};
    }
    response.uses = mapping_array(arena, 2 * in->n_keys, sizeof *response.uses);
    response.counts =
        mapping_array(arena, 2 * in->n_keys * PROMOTION_COUNTS, sizeof *response.counts);
    response.striped = mapping_array(arena, in->n_keys, sizeof *response.striped);
    response.merged =
        mapping_array(arena, in->n_keys * PROMOTION_COUNTS, sizeof *response.merged);
    if (response.uses == NULL || response.counts == NULL || response.striped == NULL ||
        response.merged == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < in->n_keys; i++) {
        struct promotion_uses uses;
        TRY(uses_of_key(inventory, in, i, user, &uses));
        if (uses.striped) {
            response.striped[response.n_striped++] = i;
        }
        response.uses[response.n_uses++] = uses.decided[PROMOTION_USES];
        response.uses[response.n_uses++] = uses.decided[PROMOTION_USES_BY_BUYER];
        for (unsigned count = 0; count < PROMOTION_COUNTS; count++) {
            response.counts[response.n_counts++] = uses.decided[count];
            response.counts[response.n_counts++] = uses.undecided[count];
            response.merged[response.n_merged] = uses.merged[count];
            response.n_merged += in->n_merged > 0;
        }
    }
    return message_pack(&response.base, arena, out_response);
}

enum status uses_response_unpack(struct slice response, struct arena *arena,
                                 uint32_t key_count, struct promotion_uses *out_uses)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__promotion_uses_response__descriptor, response,
                       arena, &message));
    const PB(PromotionUsesResponse) *in = (const void *)message;
    const uint64_t *counts = in->counts;
    if (in->n_uses != 2 * (size_t)key_count ||
        (in->n_counts != 0 && in->n_counts != in->n_uses * PROMOTION_COUNTS) ||
        (in->n_merged != 0 && in->n_merged != (size_t)key_count * PROMOTION_COUNTS)) {
        return STATUS_CHECKSUM;
    }
    for (size_t i = 0; i < key_count; i++) {
        out_uses[i] = (struct promotion_uses){
            .decided = {[PROMOTION_USES] = in->uses[2 * i],
                        [PROMOTION_USES_BY_BUYER] = in->uses[2 * i + 1]}};
        for (unsigned count = 0; in->n_counts > 0 && count < PROMOTION_COUNTS; count++) {
            out_uses[i].decided[count] = *counts++;
            out_uses[i].undecided[count] = *counts++;
        }
    }
    for (size_t i = 0; i < in->n_merged; i++) {
        out_uses[i / PROMOTION_COUNTS].merged[i % PROMOTION_COUNTS] = in->merged[i];
    }
    for (size_t i = 0; i < in->n_striped; i++) {
        if (in->striped[i] >= key_count) {
            return STATUS_CHECKSUM;
        }
        out_uses[in->striped[i]].striped = true;
    }
    return STATUS_OK;
}

/* --- Redemptions --------------------------------------------------------------------------- */

void redemption_id_encode(const struct redemption_id *id,
                          uint8_t out[REDEMPTION_ID_BYTES])
{
    store_be64(out, (uint64_t)id->create_ms);
    store_be64(out + 8, id->hold_id.anchor);
    store_be64(out + 16, id->hold_id.unique);
    store_be64(out + 24, id->key);
}

struct redemption_id redemption_id_decode(struct slice bytes)
{
    if (bytes.size != REDEMPTION_ID_BYTES) {
        return (struct redemption_id){0};
    }
    return (struct redemption_id){
        .create_ms = (int64_t)load_be64(bytes.data),
        .hold_id = {load_be64(bytes.data + 8), load_be64(bytes.data + 16)},
        .key = load_be64(bytes.data + 24)};
}

/* clang-format off */
/* (REDEMPTION_ID, field): a struct redemption_id as bytes. */
#define MAPPING_ENCODE_REDEMPTION_ID(field) \
    MAPPING_ALLOCATE(out->field.data, REDEMPTION_ID_BYTES) \
    out->field.len = REDEMPTION_ID_BYTES; \
    redemption_id_encode(&in->field, out->field.data);
#define MAPPING_DECODE_REDEMPTION_ID(field) out->field = redemption_id_decode(mapping_slice(in->field));

CODEC_FRAMED(message, redemptions_request, RedemptionsRequest, struct redemption_query,
    (CHECK, in->count > 0 && in->count <= REDEMPTION_PAGE_MAX, STATUS_INVALID)
    (NUMBER, key) (HALVES, buyer, buyer) (HOLD_ID, hold, hold_id) (BYTES, reference)
    (REDEMPTION_ID, after) (NUMBER, count))

CODEC(stored_redemption, StoredRedemption, struct redemption,
    (CHECK, in->state <= HOLD_STATE_CANCELLED, STATUS_CHECKSUM)
    (REDEMPTION_ID, id) (ENUM, state) (NUMBER, given_back) (BYTES, reference) (BYTES, prices))

CODEC_FRAMED(message, redemptions_response, RedemptionsResponse, struct redemption_page,
    (CHECK, !in->more || in->n_redemptions > 0, STATUS_CHECKSUM)
    (LIST, redemptions, found, count, UINT32_MAX, stored_redemption)
    (NUMBER, more) (NUMBER, total_uses) (NUMBER, total_units))
/* clang-format on */

enum status redemptions_request_pack(const struct redemption_query *query,
                                     struct arena *arena, struct replica_query *out_query)
{
    return redemptions_request_to_bytes(
        query, arena, codec_query(REPLICA_METHOD_REDEMPTIONS, out_query));
}

enum status redemptions_serve(const struct inventory *inventory, struct slice request,
                              struct arena *arena, struct slice *out_response)
{
    struct redemption_query query;
    struct redemption_page page = {0};
    uint32_t found;
    TRY(redemptions_request_from_bytes(request, arena, &query));
    const uint32_t wanted = query.count++; /* one more shows whether the list goes on */
    TRY(redemption_list(inventory, &query, arena, &page.found, &found));
    for (size_t bytes = 0;
         page.count < found && page.count < wanted && bytes < REDEMPTION_PAGE_BYTES;
         page.count++) {
        bytes += page.found[page.count].prices.size;
    }
    page.more = page.count < found;
    const struct promotion_user nobody = {0};
    struct promotion_uses uses = redemption_uses(inventory, query.key, &nobody);
    TRY(redemption_striped_uses(inventory, query.key, &nobody, &uses));
    page.total_uses = uses.decided[PROMOTION_USES];
    page.total_units = uses.decided[PROMOTION_UNITS];
    return redemptions_response_to_bytes(&page, arena, out_response);
}

enum status redemptions_response_unpack(struct slice response, struct arena *arena,
                                        struct redemption_page *out_page)
{
    return redemptions_response_from_bytes(response, arena, out_page);
}

/* --- Buyers -------------------------------------------------------------------------------- */

enum status buyers_request_pack(const struct hash128 *buyers, uint32_t count,
                                struct arena *arena, struct replica_query *out_query)
{
    PB(BuyersRequest) request = SOUK__INTERNAL__V1__BUYERS_REQUEST__INIT;
    request.buyers = mapping_array(arena, 2 * (size_t)count, sizeof *request.buyers);
    if (request.buyers == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        request.buyers[request.n_buyers++] = buyers[i].high;
        request.buyers[request.n_buyers++] = buyers[i].low;
    }
    return message_pack(&request.base, arena,
                        codec_query(REPLICA_METHOD_BUYERS, out_query));
}

enum status buyers_serve(const struct customer_shard *shard, struct slice request,
                         struct arena *arena, struct slice *out_response)
{
    PB(BuyersResponse) response = SOUK__INTERNAL__V1__BUYERS_RESPONSE__INIT;
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__buyers_request__descriptor, request, arena,
                       &message));
    const PB(BuyersRequest) *in = (const void *)message;
    response.n_customer_ids = in->n_buyers / 2;
    response.customer_ids =
        mapping_array(arena, response.n_customer_ids, sizeof *response.customer_ids);
    if (response.customer_ids == NULL || response.n_customer_ids > REDEMPTION_PAGE_MAX) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < response.n_customer_ids; i++) {
        const struct hash128 buyer = {.high = in->buyers[2 * i],
                                      .low = in->buyers[2 * i + 1]};
        struct arena profiles; /* with their attributes, which may be large */
        struct slice id;
        arena_init(&profiles, NULL, 0, 0);
        enum status status = buyer_resolve(shard, buyer, &profiles, &id);
        struct slice copy = arena_slice(arena, id);
        arena_close(&profiles);
        if (status != STATUS_OK || copy.size != id.size) {
            return status != STATUS_OK ? status : STATUS_TOO_LARGE;
        }
        response.customer_ids[i] = mapping_bytes(copy);
    }
    return message_pack(&response.base, arena, out_response);
}

enum status buyers_response_unpack(struct slice response, struct arena *arena,
                                   uint32_t count, struct slice *out_customer_ids)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__buyers_response__descriptor, response, arena,
                       &message));
    const PB(BuyersResponse) *in = (const void *)message;
    if (in->n_customer_ids != count) {
        return STATUS_CHECKSUM;
    }
    for (uint32_t i = 0; i < count; i++) {
        out_customer_ids[i] = mapping_slice(in->customer_ids[i]);
    }
    return STATUS_OK;
}

/* --- The keys of a customer ---------------------------------------------------------------- */

static enum status keys_pack(const struct buyer_keys *keys, struct arena *arena,
                             struct slice *out)
{
    PB(BuyerKeys) message = SOUK__INTERNAL__V1__BUYER_KEYS__INIT;
    uint64_t halves[2 * (1 + PERSONA_ACCOUNTS_MAX)];
    message.owner_high = keys->owner.high;
    message.owner_low = keys->owner.low;
    message.customer_id = mapping_bytes(keys->customer_id);
    message.halves = halves;
    message.n_halves = halves_write(&keys->own, 1, halves) +
                       halves_write(keys->merged, keys->merged_count, halves + 2);
    return message_pack(&message.base, arena, out);
}

enum status buyer_keys_request_pack(struct hash128 customer, struct arena *arena,
                                    struct replica_query *out_query)
{
    return keys_pack(&(const struct buyer_keys){.own = customer}, arena,
                     codec_query(REPLICA_METHOD_BUYER_KEYS, out_query));
}

enum status buyer_keys_serve(const struct customer_shard *shard, struct slice request,
                             struct arena *arena, struct slice *out_response)
{
    struct buyer_keys keys;
    TRY(buyer_keys_response_unpack(request, arena, &keys));
    TRY(buyer_keys_of(shard, keys.own, arena, &keys));
    return keys_pack(&keys, arena, out_response);
}

enum status buyer_keys_response_unpack(struct slice response, struct arena *arena,
                                       struct buyer_keys *out_keys)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__buyer_keys__descriptor, response, arena,
                       &message));
    const PB(BuyerKeys) *in = (const void *)message;
    if (in->n_halves < 2 || in->n_halves / 2 > 1 + PERSONA_ACCOUNTS_MAX) {
        return STATUS_CHECKSUM;
    }
    *out_keys = (struct buyer_keys){.own = {in->halves[0], in->halves[1]},
                                    .owner = {in->owner_high, in->owner_low},
                                    .customer_id = mapping_slice(in->customer_id)};
    for (size_t i = 2; i + 1 < in->n_halves; i += 2) {
        out_keys->merged[out_keys->merged_count++] =
            (struct hash128){in->halves[i], in->halves[i + 1]};
    }
    return STATUS_OK;
}
