/* SPDX-License-Identifier: Apache-2.0 */
/* Each file of files/ with the records that it stands for, in the file of the same name that
 * ends in the kind and ".txt". */
#include "client/cli/export/export_rows.h"
#include "client/cli/import/import_record.h"
#include "client/cli/reader/description.h"
#include "shard/base/feature_level.h"
#include "tests/lib/test.h"
#include "tests/unit/cli/read_rows.h"

static void show_record(struct row *row, FILE *out)
{
    struct import_rules rules = {.kind = import_kind_of(row->schema->kind),
                                 .feature_level = FEATURE_LEVEL_NEWEST,
                                 .currency = "EUR"};
    struct souk_import_row record;
    json_t *shown;
    if (!import_record_convert(&rules, row, &record)) {
        return;
    }
    if (record.kind == SOUK_IMPORT_STOCK) {
        const struct souk_import_stock *stock = &record.record.stock;
        fprintf(out, "%s at %s: %" PRId64 ", incoming %" PRId64, stock->sku_id,
                stock->location_id, stock->on_hand, stock->incoming);
        return;
    }
    shown = rules.kind == IMPORT_CATALOG ? export_sku(&record.record.sku)
                                         : export_event(&record.record.event);
    fputs(record.kind == SOUK_IMPORT_UNTRACKED_SKU ? "untracked " : "", out);
    json_dumpf(shown, out, JSON_COMPACT);
    json_decref(shown);
}

static struct slice load(const char *name, const char *ending, char *out, size_t room)
{
    char path[256];
    FILE *file;
    size_t size;
    snprintf(path, sizeof path, "unit/cli/files/%s.%s", name, ending);
    file = fopen(test_source(path), "re");
    EXPECT(file != NULL);
    size = fread(out, 1, room - 1, file);
    out[size] = '\0';
    EXPECT_EQ(fclose(file), 0);
    return slice_of(out, size);
}

static void expect_records(const char *name, const char *ending, enum import_kind kind)
{
    static char text[8192], wanted[8192];
    const struct read_rows how = {
        .schema = import_schema(kind),
        .options = {.rules = {{MAPPING_DEFAULT, "location_id", "main", NULL}},
                    .rule_count = kind == IMPORT_STOCK},
        .show = show_record};
    const char *told = read_rows(&how, load(name, ending, text, sizeof text));
    char result[32];
    snprintf(result, sizeof result, "%s.txt", how.schema->kind);
    (void)load(name, result, wanted, sizeof wanted);
    EXPECT_STRING(told, wanted);
}

TEST(vendor, shopify_variants_inherit_from_their_product)
{
    expect_records("shopify-products", "csv", IMPORT_CATALOG);
    expect_records("shopify-products", "csv", IMPORT_STOCK);
    expect_records("shopify-products-renamed", "csv", IMPORT_CATALOG);
}

TEST(vendor, shopify_inventory_has_a_row_or_a_column_per_location)
{
    expect_records("shopify-inventory", "csv", IMPORT_STOCK);
    expect_records("shopify-inventory-columns", "csv", IMPORT_STOCK);
}

TEST(vendor, shopify_order_lines_inherit_from_their_order)
{
    expect_records("shopify-orders", "csv", IMPORT_EVENTS);
}

TEST(vendor, woocommerce_variations_inherit_from_a_parent_in_any_row)
{
    expect_records("woocommerce", "csv", IMPORT_CATALOG);
    expect_records("woocommerce", "csv", IMPORT_STOCK);
}

TEST(vendor, magento_variants_precede_their_product_and_store_views_are_skipped)
{
    expect_records("magento", "csv", IMPORT_CATALOG);
    expect_records("magento", "csv", IMPORT_STOCK);
    expect_records("magento-sources", "csv", IMPORT_STOCK);
}

TEST(vendor, a_merchant_feed_has_the_currency_in_the_price)
{
    expect_records("google", "tsv", IMPORT_CATALOG);
}

TEST(vendor, interactions_of_other_recommenders_become_events)
{
    expect_records("personalize", "csv", IMPORT_EVENTS);
    expect_records("gorse", "csv", IMPORT_EVENTS);
    expect_records("gorse-lines", "jsonl", IMPORT_EVENTS);
}

TEST(vendor, a_description_loses_its_markup)
{
    static const char *const cases[][2] = {
        {"<p>Soft <b>wo</b>ol</p>\n<ul><li>warm</li><li>dry<br/></li></ul>",
         "Soft wool warm dry"},
        {"<style>p > a {}</STYLE><!-- <p>no</p> --><a title=\"a > b\">x</a><script>y",
         "x"},
        {"Gr&ouml;&szlig;e&nbsp;&#56;&#x20AC; &amp;lt; &yuml;&unknown; &#xD800;",
         "Größe 8€ &lt; ÿ&unknown; &#xD800;"},
        {"R&D,  <5 kg, a<b and\nc < d &", "R&D,  <5 kg, a<b and\nc < d &"},
    };
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_STRING(description_plain(cases[i][0], &arena), cases[i][1]);
    }
    arena_close(&arena);
}
