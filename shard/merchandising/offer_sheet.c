/* SPDX-License-Identifier: Apache-2.0 */
/* A sheet is a MerchandisingSpec with only promotions, so a shard prices with the same code as a quote. */
#include "shard/merchandising/offer_sheet.h"

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"
#include "shard/merchandising/promotions.h"

enum {
    SHEET_ROW_WORK = 20,
};

/* All that is left of a promotion's targeting is whether it is personal, for which it names this segment. */
static const char *const sheet_segment = "personal";

enum status offer_sheet_pack(const struct merchandising *document,
                             const struct promotion_set *open, struct arena *arena,
                             struct slice *out_sheet)
{
    Souk__V1__MerchandisingSpec sheet = SOUK__V1__MERCHANDISING_SPEC__INIT;
    Souk__V1__Promotion *all[PROMOTIONS_MAX];
    struct arena scratch;
    arena_init(&scratch, NULL, 0, 0);
    sheet.promotions = all;
    for (uint32_t i = 0; (i = promotion_set_next(open, i)) < PROMOTIONS_MAX; i++) {
        Souk__V1__Promotion *copy =
            arena_copy(&scratch, document->spec->promotions[i], sizeof *copy);
        copy->description = copy->when = arena_string(&scratch, "");
        copy->schedule = NULL;
        copy->segments = arena_copy(&scratch, &sheet_segment, sizeof sheet_segment);
        copy->n_segments = document->promotions->all[i].targeting.personal;
        all[sheet.n_promotions++] = copy;
    }
    uint8_t *bytes =
        arena_alloc(arena, protobuf_c_message_get_packed_size(&sheet.base) + 1);
    *out_sheet =
        slice_of(bytes, bytes != NULL ? protobuf_c_message_pack(&sheet.base, bytes) : 0);
    arena_close(&scratch);
    return bytes != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

struct offer_sheet {
    struct listing_pricer pricer;
    struct merchandising document;
    struct promotion_set open;
    struct visit visit;
};

static bool promotion_is_plain_percentage(const struct promotion *promotion)
{
    const struct discount *discount = &promotion->terms.discount;
    return !promotion->terms.of_cart && !promotion->excludes_sale &&
           promotion->step_count == 0 && discount->amount == 0 &&
           !discount->floor_is_cost && !discount->matches_competitor;
}

static struct inventory_money sheet_price(struct listing_pricer *pricer, uint64_t offers,
                                          const struct inventory_sku *sku,
                                          const struct inventory_availability *stock)
{
    struct offer_sheet *sheet = (struct offer_sheet *)(void *)pricer;
    const struct promotions *promotions = sheet->document.promotions;
    struct offer best = {0};
    if (stock != NULL) {
        const struct priced_item item = {
            .sku = sku, .available = stock->available, .expire_ms = stock->expire_ms};
        best = promotions_best(promotions, &sheet->open, &sheet->visit, &item);
        return offer_price(&best, sku);
    }
    const struct unit_price unit =
        unit_price_of(&sku->price, &(struct inventory_money){0}, 0);
    for (; offers != 0; offers &= offers - 1) {
        const struct promotion *each = &promotions->all[__builtin_ctzll(offers)];
        if (discount_fits(&each->terms.discount, &unit)) {
            (void)offer_consider(
                &best, each,
                (uint16_t)(CART_MARK_DISCOUNTED | each->terms.discount.basis_points),
                &unit);
        }
    }
    return offer_price(&best, sku);
}

enum status offer_sheet_open(struct slice sheet, int64_t now_ms, struct arena *arena,
                             struct listing_pricer **out_pricer)
{
    struct offer_sheet *own = arena_zalloc(arena, sizeof *own);
    struct problem problem;
    struct compiler compiler = {
        .spec =
            merchandising_unpack(&souk__v1__merchandising_spec__descriptor, sheet, arena),
        .document = &own->document,
        .arena = arena,
        .problem = &problem};
    if (compiler.spec == NULL || compiler.spec->n_promotions == 0) {
        return STATUS_CHECKSUM;
    }
    own->document.segment_names = &sheet_segment;
    own->document.segment_count = 1;
    TRY(promotions_compile(&compiler));
    const struct promotions *promotions = own->document.promotions;
    struct listing_offer *offers = arena_alloc(arena, promotions->count * sizeof *offers);
    for (uint32_t i = 0; i < promotions->count; i++) {
        offers[i] =
            (struct listing_offer){promotions->all[i].items,
                                   !promotion_is_plain_percentage(&promotions->all[i])};
        promotion_set_put(&own->open, i, true);
    }
    own->pricer = (struct listing_pricer){
        offers, promotions->count,
        SHEET_ROW_WORK + promotions->count + own->document.item_cost.tests, sheet_price};
    own->visit = (struct visit){.document = &own->document, .now_ms = now_ms};
    *out_pricer = &own->pricer;
    return STATUS_OK;
}
