/* SPDX-License-Identifier: Apache-2.0 */
/* The uses and redemptions of promotions, and the customers behind buyer keys. */
#include "shard/query/sku_types.h"

#include "proto/souk/internal/v1/code.pb-c.h"
#include "proto/souk/internal/v1/redemption.pb-c.h"
#include "shard/base/encode.h"
#include "shard/price/buyer.h"
#include "shard/query/serve.h"

/* --- Uses ---------------------------------------------------------------------------------- */

static enum status counts_encode(const struct uses_list *in,
                                 PB(PromotionUsesResponse) * out, struct arena *arena)
{
    const size_t keys = in->count;
    MAPPING_ALLOCATE(out->uses, 2 * keys)
    MAPPING_ALLOCATE(out->counts, 2 * keys * PROMOTION_COUNTS)
    MAPPING_ALLOCATE(out->striped, keys)
    MAPPING_ALLOCATE(out->merged, keys * PROMOTION_COUNTS)
    for (uint32_t i = 0; i < keys; i++) {
        const struct promotion_uses *uses = &in->uses[i];
        if (uses->striped) {
            out->striped[out->n_striped++] = i;
        }
        out->uses[out->n_uses++] = uses->decided[PROMOTION_USES];
        out->uses[out->n_uses++] = uses->decided[PROMOTION_USES_BY_BUYER];
        for (unsigned count = 0; count < PROMOTION_COUNTS; count++) {
            out->counts[out->n_counts++] = uses->decided[count];
            out->counts[out->n_counts++] = uses->undecided[count];
            out->merged[out->n_merged] = uses->merged[count];
            out->n_merged += in->with_merged;
        }
    }
    return STATUS_OK;
}

static enum status counts_decode(const PB(PromotionUsesResponse) * in,
                                 struct uses_list *out, struct arena *arena)
{
    out->count = (uint32_t)(in->n_uses / 2);
    out->with_merged = in->n_merged > 0;
    MAPPING_ALLOCATE(out->uses, out->count)
    const uint64_t *counts = in->counts;
    if (in->n_uses != 2 * (size_t)out->count ||
        (in->n_counts != 0 && in->n_counts != in->n_uses * PROMOTION_COUNTS) ||
        (in->n_merged != 0 && in->n_merged != (size_t)out->count * PROMOTION_COUNTS)) {
        return STATUS_CHECKSUM;
    }
    for (size_t i = 0; i < out->count; i++) {
        out->uses[i] = (struct promotion_uses){
            .decided = {[PROMOTION_USES] = in->uses[2 * i],
                        [PROMOTION_USES_BY_BUYER] = in->uses[2 * i + 1]}};
        for (unsigned count = 0; in->n_counts > 0 && count < PROMOTION_COUNTS; count++) {
            out->uses[i].decided[count] = *counts++;
            out->uses[i].undecided[count] = *counts++;
        }
    }
    for (size_t i = 0; i < in->n_merged; i++) {
        out->uses[i / PROMOTION_COUNTS].merged[i % PROMOTION_COUNTS] = in->merged[i];
    }
    for (size_t i = 0; i < in->n_striped; i++) {
        if (in->striped[i] >= out->count) {
            return STATUS_CHECKSUM;
        }
        out->uses[in->striped[i]].striped = true;
    }
    return STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(promotion_uses_request, PromotionUsesRequest, uses_query,
    (NUMBERS, keys, keys, key_count, UINT32_MAX) (NUMBERS, codes, codes, code_count, UINT32_MAX)
    (HALVES, buyer, buyer) (PAIRS, merged, merged, merged_count, UINT32_MAX, struct hash128, high, low)
    (PAIRS, replaced, replaced, replaced_count, INVENTORY_REPLACES_MAX, struct inventory_hold_id, anchor, unique)
    (NUMBER, stripes))

QUERY_CODEC(promotion_uses_response, PromotionUsesResponse, uses_list, (CUSTOM, counts))
/* clang-format on */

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
                               const struct uses_query *in, size_t index,
                               struct promotion_uses *out)
{
    static const enum promotion_count own[] = {PROMOTION_USES_BY_BUYER,
                                               PROMOTION_UNITS_BY_BUYER};
    struct promotion_uses more;
    struct promotion_user user = {.buyer = in->buyer,
                                  .replaced = in->replaced,
                                  .replaced_count = in->replaced_count,
                                  .code_id =
                                      index < in->code_count ? in->codes[index] : 0};
    TRY(uses_of_user(inventory, in->stripes, in->keys[index], &user, out));
    for (size_t m = 0; m < in->merged_count; m++) {
        user.buyer = in->merged[m];
        TRY(uses_of_user(inventory, in->stripes, in->keys[index], &user, &more));
        for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
            out->decided[own[i]] += more.decided[own[i]];
            out->merged[own[i]] += more.decided[own[i]];
            out->undecided[own[i]] += more.undecided[own[i]];
        }
    }
    return STATUS_OK;
}

enum status serve_promotion_uses(struct query_context *context,
                                 const struct uses_query *request,
                                 struct uses_list *response)
{
    response->with_merged = request->merged_count > 0;
    for (uint32_t i = 0; i < request->key_count; i++) {
        TRY(uses_of_key(context->inventory, request, i,
                        QUERY_APPEND(context->scratch, response->uses, response->count)));
    }
    return STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(stored_code, StoredCode, imported_code, IMPORTED_CODE_ROWS)
/* clang-format on */

enum status serve_imported_code(struct query_context *context,
                                const struct imported_code *request,
                                struct imported_code *response)
{
    *response = imported_code_find(context->inventory, request->id);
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
QUERY_CODEC(redemptions_request, RedemptionsRequest, redemption_query,
    (CHECK, in->count > 0 && in->count <= REDEMPTION_PAGE_MAX, STATUS_INVALID)
    (NUMBER, key) (HALVES, buyer, buyer) (HOLD_ID, hold, hold_id) (BYTES, reference)
    (PAIRS, guest_orders, guest_orders, guest_order_count, REDEMPTION_GUEST_ORDERS_MAX, struct inventory_hold_id, anchor, unique)
    (REDEMPTION_ID, after) (NUMBER, count))

CODEC(stored_redemption, StoredRedemption, struct redemption,
    (CHECK, in->state <= HOLD_STATE_CANCELLED, STATUS_CHECKSUM)
    (REDEMPTION_ID, id) (ENUM, state) (NUMBER, given_back) (BYTES, reference) (BYTES, prices))

QUERY_CODEC(redemptions_response, RedemptionsResponse, redemption_page,
    (CHECK, !in->more || in->n_redemptions > 0, STATUS_CHECKSUM)
    (LIST, redemptions, found, count, UINT32_MAX, stored_redemption)
    (NUMBER, more) (NUMBER, total_uses) (NUMBER, total_units))
/* clang-format on */

enum status serve_redemptions(struct query_context *context,
                              const struct redemption_query *request,
                              struct redemption_page *response)
{
    const struct inventory *inventory = context->inventory;
    struct redemption_query query = *request;
    uint32_t found;
    const uint32_t wanted = query.count++; /* one more shows whether the list goes on */
    TRY(redemption_list(inventory, &query, context->result.arena, &response->found,
                        &found));
    for (size_t bytes = 0; response->count < found && response->count < wanted &&
                           bytes < REDEMPTION_PAGE_BYTES;
         response->count++) {
        bytes += response->found[response->count].prices.size;
    }
    response->more = response->count < found;
    const struct promotion_user nobody = {0};
    struct promotion_uses uses = redemption_uses(inventory, query.key, &nobody);
    TRY(redemption_striped_uses(inventory, query.key, &nobody, &uses));
    response->total_uses = uses.decided[PROMOTION_USES];
    response->total_units = uses.decided[PROMOTION_UNITS];
    return STATUS_OK;
}

/* --- Buyers -------------------------------------------------------------------------------- */

/* clang-format off */
QUERY_CODEC(buyers_request, BuyersRequest, buyer_list,
    (PAIRS, buyers, buyers, count, REDEMPTION_PAGE_MAX, struct hash128, high, low))

QUERY_CODEC(buyers_response, BuyersResponse, buyer_ids, (SLICES, customer_ids, customer_ids, count, UINT32_MAX))
/* clang-format on */

enum status serve_buyers(struct query_context *context, const struct buyer_list *request,
                         struct buyer_ids *response)
{
    struct slice *ids = mapping_array(context->scratch, request->count, sizeof *ids);
    for (uint32_t i = 0; i < request->count; i++) {
        struct arena profiles; /* with their attributes, which may be large */
        struct slice id;
        arena_init(&profiles, NULL, 0, 0);
        enum status status =
            buyer_resolve(context->customers, request->buyers[i], &profiles, &id);
        ids[i] = arena_slice(context->scratch, id);
        arena_close(&profiles);
        TRY(status);
    }
    *response = (struct buyer_ids){ids, request->count};
    return STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(hold_parties, HoldParties, hold_parties, (HALVES, quoted, quoted) (BYTES, buyer))
/* clang-format on */

enum status serve_hold_parties(struct query_context *context,
                               const struct inventory_hold_id *request,
                               struct hold_parties *response)
{
    *response = hold_parties_of(context->inventory, *request);
    return STATUS_OK;
}

/* --- The keys of a customer ---------------------------------------------------------------- */

/* The customer's own key comes first, and the merged ones follow. */
static enum status halves_encode(const struct buyer_keys *in, PB(BuyerKeys) * out,
                                 struct arena *arena)
{
    MAPPING_ALLOCATE(out->halves, 2 * (1 + (size_t)in->merged_count))
    for (uint32_t i = 0; i <= in->merged_count; i++) {
        const struct hash128 key = i == 0 ? in->own : in->merged[i - 1];
        out->halves[out->n_halves++] = key.high;
        out->halves[out->n_halves++] = key.low;
    }
    return STATUS_OK;
}

static enum status halves_decode(const PB(BuyerKeys) * in, struct buyer_keys *out,
                                 struct arena *arena)
{
    (void)arena;
    out->own = (struct hash128){in->halves[0], in->halves[1]};
    for (size_t i = 2; i + 1 < in->n_halves; i += 2) {
        out->merged[out->merged_count++] =
            (struct hash128){in->halves[i], in->halves[i + 1]};
    }
    return STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(buyer_keys, BuyerKeys, buyer_keys,
    (CHECK, in->n_halves >= 2 && in->n_halves / 2 <= 1 + PERSONA_ACCOUNTS_MAX, STATUS_CHECKSUM)
    (CUSTOM, halves) (HALVES, owner, owner) (BYTES, customer_id))
/* clang-format on */

/* The request's `own` is the customer's pseudonym. Needs feature level 3. */
enum status serve_buyer_keys(struct query_context *context,
                             const struct buyer_keys *request,
                             struct buyer_keys *response)
{
    return buyer_keys_of(context->customers, request->own, context->result.arena,
                         response);
}
