/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/intake_price.h"

#include <stdio.h>

#include "server/service/convert/check.h"
#include "shard/inventory/price_book.h"

enum {
    FIELD_BYTES = 64,
};

enum status intake_money(const char *field, const Souk__V1__Money *money,
                         struct inventory_money *out, struct problem *problem)
{
    struct check_money checked;
    TRY(check_money(field, money, false, &checked, problem));
    memcpy(out->currency, checked.currency, sizeof out->currency);
    out->units = checked.units;
    out->nanos = checked.nanos;
    return STATUS_OK;
}

/* Where the errors of one price point. */
struct place {
    size_t index;
    char field[FIELD_BYTES];
    struct problem *problem;
};

static const char *place_at(struct place *place, const char *leaf)
{
    (void)snprintf(place->field, sizeof place->field, "sku.list_prices[%zu]%s",
                   place->index, leaf);
    return place->field;
}

static enum status place_fail(struct place *place, const char *leaf, const char *text)
{
    const char *field = place_at(place, leaf);
    return problem_set(place->problem, STATUS_INVALID, field, "%s: %s", field, text);
}

static enum status entry_name(const Souk__V1__ListPrice *price, struct place *place,
                              struct price_entry *out)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    if (price->competitor[0] == '\0') {
        out->name = slice_from_string(price->price_list);
        return out->name.size <= PRICE_NAME_BYTES_MAX &&
                       (strspn(price->price_list, letters) == out->name.size ||
                        price_entry_is_sale(out))
                   ? STATUS_OK
                   : place_fail(place, ".price_list",
                                "expected up to 64 letters, digits, '.', '_' or '-'");
    }
    out->kind = PRICE_KIND_COMPETITOR;
    if (price->price_list[0] != '\0' || price->min_quantity > 1 || price->cost != NULL) {
        return place_fail(place, "",
                          "a competitor's price has no price_list, min_quantity or cost");
    }
    return check_text(place_at(place, ".competitor"), price->competitor,
                      PRICE_NAME_BYTES_MAX, &out->name, place->problem);
}

static enum status entry_period(const Souk__V1__ListPrice *price, struct place *place,
                                struct price_entry *out)
{
    TRY(check_time(place_at(place, ".start_time"), price->start_time, &out->start_ms,
                   place->problem));
    TRY(check_time(place_at(place, ".end_time"), price->end_time, &out->end_ms,
                   place->problem));
    return price->end_time != NULL && out->end_ms <= out->start_ms
               ? place_fail(place, ".end_time", "must be after the start")
               : STATUS_OK;
}

static enum status entry_of(const Souk__V1__ListPrice *price, bool merges,
                            struct place *place, struct price_entry *out)
{
    *out = (struct price_entry){.removes = price->remove,
                                .quantity =
                                    price->min_quantity > 0 ? price->min_quantity : 1};
    TRY(entry_name(price, place, out));
    TRY(entry_period(price, place, out));
    TRY(intake_money(place_at(place, ".price"), price->price, &out->price,
                     place->problem));
    TRY(intake_money(place_at(place, ".cost"), price->cost, &out->cost, place->problem));
    if (!money_given(&out->price)) {
        return place_fail(place, ".price", "is required, with its currency");
    }
    if (money_given(&out->cost) &&
        !currency_equal(out->cost.currency, out->price.currency)) {
        return place_fail(place, ".cost", "must have the currency of the price");
    }
    if (price->min_quantity < 0) {
        return place_fail(place, ".min_quantity", "must not be negative");
    }
    return price->remove && !merges
               ? place_fail(place, ".remove", "needs the mask path list_prices.entries")
               : STATUS_OK;
}

enum status intake_list_prices(const Souk__V1__Sku *sku, bool whole, struct arena *arena,
                               struct inventory_sku_upsert *out, struct problem *problem)
{
    struct price_entry entries[PRICE_ENTRIES_MAX];
    struct place place = {.problem = problem};
    struct buffer bytes = {0};
    out->update_mask |= whole && sku->n_list_prices > 0 ? SKU_FIELD_PRICES : 0;
    if (!(out->update_mask & (SKU_FIELD_PRICES | SKU_FIELD_PRICE_ENTRIES))) {
        return STATUS_OK;
    }
    TRY(check_count("sku.list_prices", sku->n_list_prices, 0, PRICE_ENTRIES_MAX,
                    problem));
    for (; place.index < sku->n_list_prices; place.index++) {
        TRY(entry_of(sku->list_prices[place.index],
                     !(out->update_mask & SKU_FIELD_PRICES), &place,
                     &entries[place.index]));
        for (size_t i = 0; i < place.index; i++) {
            if (price_entry_compare(&entries[i], &entries[place.index]) == 0) {
                return place_fail(
                    &place, "",
                    "has the list, currency, min_quantity and start_time of "
                    "an earlier price");
            }
        }
    }
    price_entries_sort(entries, sku->n_list_prices);
    for (size_t i = 0; i < sku->n_list_prices; i++) {
        price_entry_append(&bytes, &entries[i]);
    }
    out->sku.list_prices = arena_slice(arena, buffer_slice(&bytes));
    bool copied = out->sku.list_prices.size == bytes.size;
    buffer_close(&bytes);
    return copied ? STATUS_OK
                  : check_failed(problem, "sku.list_prices", STATUS_TOO_LARGE);
}
