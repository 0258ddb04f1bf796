/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/sku_products.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "shard/base/hash.h"
#include "shard/inventory/sku_term.h"

enum {
    TRAIT_TEXT_BYTES_MAX = 4, /* a longer attribute is unlikely to be a size */
};

bool sku_field_is_size(const struct inventory_attribute *field)
{
    const size_t length = sizeof "size" - 1;
    for (size_t at = 0; at + length <= field->name.size; at++) {
        if (strncasecmp((const char *)field->name.data + at, "size", length) == 0) {
            return true;
        }
    }
    return false;
}

static uint64_t trait_of(const struct inventory_attribute *field)
{
    /* "Size" and "size" are one option. */
    uint64_t seed = (uint64_t)field->number;
    for (size_t i = 0; i < field->name.size; i++) {
        seed = hash_mix(seed + (field->name.data[i] | ' '));
    }
    return hash64(field->text, seed);
}

static void trait_add(struct variant *variant, uint64_t trait)
{
    for (unsigned i = 0; i < VARIANT_TRAITS; i++) {
        if (variant->traits[i] == 0) {
            variant->traits[i] = (uint16_t)(trait % UINT16_MAX + 1);
            return;
        }
    }
}

/* No field is named as a size, so any option, the end of the id or a short attribute may be one. */
static void traits_guess(struct variant *variant, const struct inventory_sku *sku)
{
    const struct slice id = sku->sku_id, product = sku->product_id;
    for (uint32_t i = 0; i < sku->option_count; i++) {
        trait_add(variant, trait_of(&sku->options[i]));
    }
    if (sku->option_count > 0) {
        return;
    }
    if (id.size > product.size && memcmp(id.data, product.data, product.size) == 0) {
        trait_add(variant,
                  hash64(slice_of(id.data + product.size, id.size - product.size), 0));
    }
    for (uint32_t i = 0; i < sku->attribute_count; i++) {
        if (sku->attributes[i].text.size <= TRAIT_TEXT_BYTES_MAX) {
            trait_add(variant, trait_of(&sku->attributes[i]));
        }
    }
}

struct product_record sku_product_record(uint64_t hash_seed, uint64_t sku_hash,
                                         const struct inventory_sku *sku)
{
    struct product_record record = {.variant.sku_hash = sku_hash};
    const struct inventory_attribute *fields =
        sku->option_count > 0 ? sku->options : sku->attributes;
    const uint32_t count =
        sku->option_count > 0 ? sku->option_count : sku->attribute_count;
    uint64_t style = 0;
    if (sku->product_id.size == 0) {
        return record;
    }
    record.product = sku_term_of(hash_seed, sku, SKU_TERM_PRODUCT, (struct slice){0});
    record.id_hash = hash64(sku->product_id, hash_seed);
    for (uint32_t i = 0; i < count; i++) {
        if (sku_field_is_size(&fields[i])) {
            trait_add(&record.variant, trait_of(&fields[i]));
        } else {
            style += trait_of(&fields[i]);
        }
    }
    record.variant.style = (uint16_t)style;
    if (record.variant.traits[0] == 0) {
        traits_guess(&record.variant, sku);
    }
    return record;
}

void sku_products_put(struct sku_products *products, const struct product_record *record)
{
    if (record->variant.sku_hash != 0) {
        memcpy(
            hash_table_add(&products->pending, sizeof *record, record->variant.sku_hash),
            record, sizeof *record);
    }
}

void sku_products_remove(struct sku_products *products, uint64_t sku_hash)
{
    sku_products_put(products,
                     &(struct product_record){.variant.sku_hash = sku_hash,
                                              .id_hash = PRODUCT_RECORD_DELETED});
}

struct product_records sku_products_take(struct sku_products *products)
{
    struct product_records records = {.items = products->pending.slots};
    for (uint32_t i = 0; i < products->pending.capacity; i++) {
        if (records.items[i].variant.sku_hash != 0) {
            records.items[records.count++] = records.items[i];
        }
    }
    *products = (struct sku_products){0};
    return records;
}

void sku_products_divide(struct sku_products *parent, uint64_t cut,
                         struct sku_products *const halves[2])
{
    const struct product_records records = sku_products_take(parent);
    for (size_t i = 0; i < records.count; i++) {
        sku_products_put(halves[records.items[i].variant.sku_hash >= cut],
                         &records.items[i]);
    }
    free(records.items);
}
