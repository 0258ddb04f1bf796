/* SPDX-License-Identifier: Apache-2.0 */
/* Carries an order's reports through an export. */
#include "shard/base/hash.h"
#include "shard/base/identifier.h"
#include "shard/base/utf8.h"
#include "shard/inventory/order_reports.h"

enum {
    EXPORT_BYTES_MAX = 256 << 10,
};

struct slice order_reports_export(const struct inventory_hold *hold, struct arena *arena)
{
    const struct order_details details = order_details_head(hold->details);
    struct order_reports reports;
    if (!details.recorded) {
        return slice_of(NULL, 0);
    }
    order_reports_of(hold, arena, &reports);
    if (details.edited) {
        order_report_take_lines(
            order_report_get(&reports, slice_from_string(REPORTER_LOCAL), arena), hold,
            facts_by_line(reports.applied, hold->line_count, arena), arena);
    }
    if (reports.count == 1 && reports.at->reporter.size == 0 && !reports.at->has_refund) {
        return slice_of(NULL, 0);
    }
    reports.applied = (struct fact_list){0};
    const struct slice packed = order_reports_pack(&reports, arena);
    return packed.size <= EXPORT_BYTES_MAX ? packed : slice_of(NULL, 0);
}

static bool copy_text_valid(struct slice text)
{
    return check_utf8(text, INVENTORY_REFERENCE_BYTES_MAX);
}

static bool copy_names_valid(struct slice sku_id, struct slice location_id,
                             struct slice reference)
{
    return identifier_valid(sku_id) &&
           (location_id.size == 0 || identifier_valid(location_id)) &&
           copy_text_valid(reference);
}

static bool copy_valid(struct order_statement report, struct arena *arena)
{
    bool valid =
        report.merges && report.buyer.size == 0 && copy_text_valid(report.reporter);
    report.restored = report.stock_included = true;
    report.facts = facts_copy(report.facts, arena);
    FACTS_EACH (fact, report.facts) {
        valid = valid &&
                copy_names_valid(fact->sku_id, fact->location_id, fact->reference) &&
                copy_text_valid(fact->id);
        fact->line = FACT_NO_LINE;
    }
    for (uint32_t i = 0; valid && i < report.line_count; i++) {
        const struct stated_line *line = &report.lines[i];
        valid = copy_names_valid(line->sku_id, line->location_id, line->reference);
    }
    return valid && order_statement_check(&report, &(struct problem){0}) == STATUS_OK;
}

bool order_reports_import(struct slice bytes, struct arena *arena,
                          struct order_reports *out)
{
    bool valid = bytes.size <= EXPORT_BYTES_MAX &&
                 order_reports_decode(bytes, arena, out) && out->count > 0 &&
                 out->count <= ORDER_REPORTERS_MAX;
    for (uint32_t i = 0; valid && i < out->count; i++) {
        valid = copy_valid(out->at[i], arena) &&
                order_report_find(out, out->at[i].reporter) == &out->at[i];
    }
    return valid;
}

/* A hash of each SKU's units and money, however the lines divide them. */
static uint64_t copy_books(const struct order_statement *order)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < order->line_count; i++) {
        const struct stated_line *line = &order->lines[i];
        for (unsigned count = 0;
             line->kit_role != KIT_ROLE_KIT && count < STATED_COUNT_COUNT; count++) {
            sum += hash64(line->sku_id, count) * (uint64_t)line->units[count];
        }
        sum += hash64(line->sku_id, STATED_COUNT_COUNT) *
               (uint64_t)(line->paid - line->refunded);
    }
    return sum;
}

void order_reports_adopt(struct order_reports *reports,
                         const struct order_statement *merged, struct arena *arena)
{
    struct order_statement original = {.merges = true};
    struct order_reports copied;
    bool adopts =
        merged->copied.size > 0 && order_reports_import(merged->copied, arena, &copied);
    for (uint32_t i = 0; adopts && i < reports->count; i++) {
        const struct order_statement *copy =
            order_report_find(&copied, reports->at[i].reporter);
        adopts = reports->at[i].version <= (copy != NULL ? copy->version : 0);
    }
    if (adopts && order_reports_merge(&copied, &original, arena) &&
        copy_books(&original) == copy_books(merged)) {
        copied.applied = reports->applied;
        *reports = copied;
    }
}
