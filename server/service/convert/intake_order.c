/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/order_convert.h"
#include "server/service/service_state.h"
#include "shard/base/currency.h"
#include "shard/inventory/level_rules.h"
#include "shard/inventory/order_reports.h"
#include "shard/inventory/order_restate.h"
#include "shard/inventory/prices.h"

enum {
    ORDER_LINES_MAX = 2000,
    ORDER_STATED_FACTS_MAX = 10000,
};

static enum status order_take_time(const char *field,
                                   const Google__Protobuf__Timestamp *time,
                                   int64_t *out_ms, struct problem *problem)
{
    TRY(check_time(field, time, out_ms, problem));
    REJECT_IF(time != NULL && (*out_ms <= 0 ||
                               *out_ms > service_now().wall_ms + CHECK_REQUEST_AHEAD_MS),
              field, "must be after 1970, and not in the future");
    return STATUS_OK;
}

static enum status order_take_money(const char *field, const Souk__V1__Money *money,
                                    struct inventory_money *out, struct problem *problem)
{
    struct check_money checked = {0};
    TRY(check_money(field, money, false, &checked, problem));
    *out = (struct inventory_money){.units = checked.units, .nanos = checked.nanos};
    memcpy(out->currency, checked.currency, sizeof out->currency);
    return STATUS_OK;
}

/* The first amount sets the order's currency. */
static enum status order_take_amount(const char *field, const Souk__V1__Money *money,
                                     struct order_statement *order, int64_t *out,
                                     struct problem *problem)
{
    struct inventory_money amount;
    if (money == NULL) {
        return STATUS_OK;
    }
    TRY(order_take_money(field, money, &amount, problem));
    REJECT_IF(!money_given(&amount), field, "needs a currency");
    if (order->minor_unit == 0) {
        memcpy(order->currency, amount.currency, sizeof order->currency);
        order->minor_unit = MONEY_NANOS;
        for (unsigned i = currency_decimals(order->currency); i > 0; i--) {
            order->minor_unit /= 10;
        }
    }
    REJECT_IF(!currency_equal(amount.currency, order->currency), field,
              "is in %s, but the order is in %s", amount.currency, order->currency);
    REJECT_IF(amount.nanos % order->minor_unit != 0, field,
              "must have at most %u decimals in %s; round it as it was charged",
              currency_decimals(order->currency), order->currency);
    const wide_money minor_units = money_nanos(&amount) / order->minor_unit;
    *out = minor_units < INT64_MAX ? (int64_t)minor_units : INT64_MAX;
    return STATUS_OK;
}

static enum status order_take_kit(const char *kit_sku_id,
                                  const struct order_statement *order,
                                  struct stated_line *out, struct problem *problem)
{
    for (uint32_t i = out->asked; kit_sku_id[0] != '\0' && i-- > 0;) {
        if (order->lines[i].kit_role == KIT_ROLE_NONE &&
            slice_equal(order->lines[i].sku_id, slice_from_string(kit_sku_id))) {
            out->kit_role = (uint16_t)(KIT_ROLE_PART + i);
            return STATUS_OK;
        }
    }
    REJECT_IF(kit_sku_id[0] != '\0', "kit_sku_id",
              "no earlier line has this SKU; list the kit before its parts");
    return STATUS_OK;
}

/* The counts of a line of money alone only give its default refund. */
static enum status order_take_money_line(struct stated_line *line,
                                         struct problem *problem)
{
    const int64_t *units = line->units;
    REJECT_IF(line->kit_role != KIT_ROLE_NONE || inventory_trace_given(&line->trace) ||
                  line->exchanged != 0,
              "sku_id",
              "is required for a line with a lot, serials, exchanged units or a kit");
    REJECT_IF(
        (units[STATED_QUANTITY] | units[STATED_CANCELLED] | units[STATED_RETURNED]) < 0 ||
            units[STATED_CANCELLED] > units[STATED_QUANTITY] - units[STATED_RETURNED],
        "quantity", "is negative, or less than cancelled plus returned");
    line->refunded = line->has_refund ? line->refunded : order_line_default_refund(line);
    line->has_refund = true;
    line->location_id.size = 0;
    memset(line->units, 0, sizeof line->units);
    return STATUS_OK;
}

/* Its errors name fields without the line. */
static enum status order_take_stated(const Souk__V1__OrderLine *line,
                                     struct order_statement *order, struct arena *arena,
                                     struct stated_line *out, struct problem *problem)
{
#define TAKE_COUNT(name, field) out->units[STATED_##name] = line->field;
    STATED_COUNTS(TAKE_COUNT)
#undef TAKE_COUNT
    out->exchanged = line->exchanged;
    out->id = line->line_id;
    REJECT_IF(out->id > order->line_count, "line_id",
              "is above the number of lines; put the shop's own id into reference");
    REJECT_IF(order->end_ms != 0 && line->sku_id[0] != '\0' &&
                  (wide_money)line->shipped + line->cancelled < line->quantity,
              "quantity", "has open units, although the order has an end_time");
    out->priced = line->total != NULL ||
                  (order->merges && line->quantity == 0 && line->refund != NULL);
    out->has_refund = line->refund != NULL;
    REJECT_IF(out->has_refund && !out->priced, "refund", "needs the line's total");
    TRY(check_text("reference", line->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->reference, problem));
    const bool money =
        order->merges && line->sku_id[0] == '\0' && (out->priced || out->id != 0);
    TRY(check_id("sku_id", money ? ORDER_MONEY_SKU : line->sku_id, &out->sku_id,
                 problem));
    TRY(check_id_or_empty("location_id", line->location_id, &out->location_id, problem));
    TRY(order_take_amount("total", line->total, order, &out->paid, problem));
    TRY(order_take_amount("refund", line->refund, order, &out->refunded, problem));
    TRY(order_take_money("unit_list_price", line->unit_list_price, &out->list, problem));
    TRY(order_take_money("unit_cost", line->unit_cost, &out->cost, problem));
    TRY(order_take_time("ship_time", line->ship_time, &out->ship_ms, problem));
    TRY(order_take_time("return_time", line->return_time, &out->return_ms, problem));
    TRY(intake_trace(line->lot, line->serials, line->n_serials, arena, &out->trace,
                     problem));
    TRY(order_take_kit(line->kit_sku_id, order, out, problem));
    out->has_refund |= order->has_refund && out->priced && out->kit_role == KIT_ROLE_NONE;
    return money ? order_take_money_line(out, problem) : STATUS_OK;
}

/* In Souk's own export, every line has its line_id. */
static bool order_is_exported(const Souk__V1__Order *order)
{
    bool exported = order->n_lines > 0;
    for (size_t i = 0; i < order->n_lines; i++) {
        exported = exported && order->lines[i]->line_id != 0;
    }
    return exported;
}

/* An export states it for every ended order, and must still import before an upgrade is finalized. */
static enum status order_take_end_state(const struct service *service,
                                        const Souk__V1__Order *order,
                                        struct order_statement *out,
                                        struct problem *problem)
{
    const enum hold_state state = (enum hold_state)order->end_state;
    REJECT_IF(state != HOLD_STATE_UNSPECIFIED && state != HOLD_STATE_FULFILLED &&
                  state != HOLD_STATE_CANCELLED,
              "end_state",
              "must be FULFILLED or CANCELLED; leave it out for an open order");
    if (rule_applies_at(service_cluster_level(service), RULE_STATED_END)) {
        out->end_state = state;
    } else if (state != HOLD_STATE_UNSPECIFIED && !order_is_exported(order)) {
        return service_require_level(service, RULE_STATED_END, "end_state", problem);
    }
    return STATUS_OK;
}

/* --- Feature level 5 ------------------------------------------------------------------------- */

/* The order's source reports under the empty name. */
static enum status order_take_reporter(const char *name,
                                       const struct order_statement *order,
                                       struct slice *out, struct problem *problem)
{
    TRY(check_text("reporter", name, INVENTORY_REFERENCE_BYTES_MAX, out, problem));
    out->size = slice_equal(*out, order->source) ? 0 : out->size;
    return STATUS_OK;
}

static enum status order_take_fact(const Souk__V1__OrderFact *fact,
                                   struct order_statement *order, struct arena *arena,
                                   struct order_fact *out, struct problem *problem)
{
    const bool copy = fact->reporter[0] != '\0';
    REJECT_IF(!fact_returns(out) && (fact->condition != 0 || fact->refund != NULL),
              fact->refund != NULL ? "refund" : "condition", "is only for a return");
    REJECT_IF((unsigned)fact->condition >= FACT_KINDS, "condition", "is unknown");
    REJECT_IF(!copy && fact->id[0] == '\0', "id",
              "is required, so that other reports of these units are recognized");
    REJECT_IF(!copy && fact->time == NULL, "time",
              "is required, to tell whether a stock count includes these units");
    REJECT_IF(!copy && fact->version != 0, "version",
              "is only for a copy, which names its reporter");
    REJECT_IF(fact->quantity <= 0, "quantity", "must be at least one unit");
    out->kind = fact->condition != 0 ? (enum fact_kind)fact->condition : out->kind;
    out->quantity = fact->quantity;
    out->version = fact->version;
    out->has_refund = fact->refund != NULL;
    TRY(copy ? order_take_reporter(fact->reporter, order, &out->reporter, problem)
             : STATUS_OK);
    REJECT_IF(reporter_is_local(out->reporter) && fact->id[0] == '\0', "id",
              "is required");
    out->anonymous = reporter_is_local(out->reporter) &&
                     strncmp(fact->id, REPORTER_LOCAL "-", sizeof REPORTER_LOCAL) == 0;
    TRY(check_text("id", fact->id, INVENTORY_REFERENCE_BYTES_MAX, &out->id, problem));
    TRY(check_text("reference", fact->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->reference, problem));
    TRY(check_id("sku_id", fact->sku_id, &out->sku_id, problem));
    TRY(check_id_or_empty("location_id", fact->location_id, &out->location_id, problem));
    TRY(order_take_time("time", fact->time, &out->time_ms, problem));
    TRY(order_take_amount("refund", fact->refund, order, &out->refund, problem));
    return intake_trace(fact->lot, fact->serials, fact->n_serials, arena, &out->trace,
                        problem);
}

static enum status order_take_facts(Souk__V1__OrderFact *const *facts, size_t count,
                                    enum fact_kind kind, struct arena *arena,
                                    struct order_statement *out, struct problem *problem)
{
    const char *name = kind == FACT_SHIPPED ? "shipments" : "returns";
    struct problem fault;
    TRY(check_count(name, count, 0, ORDER_STATED_FACTS_MAX, problem));
    for (uint32_t i = 0; i < count; i++) {
        struct order_fact fact = {
            .kind = kind, .reporter = out->reporter, .line = FACT_NO_LINE, .asked = i};
        if (order_take_fact(facts[i], out, arena, &fact, &fault) != STATUS_OK) {
            return problem_set(problem, fault.status,
                               FIELD_PATH("%s[%u].%s", name, i, fault.field), "%s[%u].%s",
                               name, i, fault.message);
        }
        facts_add(&out->facts, fact, arena);
        out->speaks_for_all =
            out->speaks_for_all && !slice_equal(fact.reporter, out->reporter);
    }
    return STATUS_OK;
}

static enum status order_take_report(const struct service *service,
                                     const Souk__V1__RecordOrderRequest *request,
                                     struct arena *arena, struct order_statement *out,
                                     struct problem *problem)
{
    const Souk__V1__Order *order = request->order;
    const char *feature = order->reporter[0] != '\0'    ? "reporter"
                          : order->n_shipments > 0      ? "shipments"
                          : order->n_returns > 0        ? "returns"
                          : order->discount != NULL     ? "discount"
                          : order->refund != NULL       ? "refund"
                          : order->report_state.len > 0 ? "report_state"
                          : request->compare_stock      ? "compare_stock"
                                                        : NULL;
    TRY(feature != NULL
            ? service_require_level(service, RULE_ORDER_REPORTS, feature, problem)
            : STATUS_OK);
    REJECT_IF(request->compare_stock && !request->compare_only, "compare_stock",
              "needs compare_only");
    out->merges = rule_applies_at(service_cluster_level(service), RULE_ORDER_REPORTS);
    out->speaks_for_all = order->reporter[0] == '\0' && order->n_lines > 0;
    out->has_refund = order->refund != NULL;
    out->copied = slice_of(order->report_state.data, order->report_state.len);
    REJECT_IF(out->copied.size > 0 &&
                  !order_reports_import(out->copied, arena, &(struct order_reports){0}),
              "report_state", "is malformed; export the order again, or leave it out");
    TRY(order_take_reporter(order->reporter, out, &out->reporter, problem));
    REJECT_IF(reporter_is_local(out->reporter), "reporter",
              "is the name of Souk's own changes; choose another");
    REJECT_IF(order->version == 0 &&
                  (!out->speaks_for_all ||
                   (out->number.size > 0 && !(out->merges && order_is_exported(order)))),
              "version", "must be at least 1, and rise with every change of the order");
    TRY(order_take_amount("refund", order->refund, out, &out->refund, problem));
    REJECT_IF(out->refund > PRICE_SUBTOTAL_MAX, "refund",
              "must be at most 10^14 minor units");
    TRY(order_take_facts(order->shipments, order->n_shipments, FACT_SHIPPED, arena, out,
                         problem));
    return order_take_facts(order->returns, order->n_returns, FACT_SELLABLE, arena, out,
                            problem);
}

static bool order_states_refunds(const struct order_statement *order)
{
    bool states = order->has_refund;
    FACTS_EACH (fact, order->facts) {
        states = states || fact->has_refund;
    }
    return states;
}

enum status intake_order_key(const char *source, const char *number,
                             struct order_statement *out, struct problem *problem)
{
    TRY(check_text("source", source, INVENTORY_REFERENCE_BYTES_MAX, &out->source,
                   problem));
    TRY(check_text("order_number", number, INVENTORY_REFERENCE_BYTES_MAX, &out->number,
                   problem));
    REJECT_IF(out->number.size == 0, "order_number", "is required");
    REJECT_IF(out->source.size == 0, "source",
              "is required; name the system that owns the order");
    return STATUS_OK;
}

enum status intake_order(const struct service *service,
                         const Souk__V1__RecordOrderRequest *request, struct arena *arena,
                         struct order_statement *out, struct problem *problem)
{
    const Souk__V1__Order *order = request->order;
    struct problem fault;
    REJECT_IF(order == NULL, "order", "is required");
    /* A comparison moves no stock, so it needs no times. */
    *out = (struct order_statement){.version = order->version,
                                    .overwrite = request->overwrite,
                                    .stock_included =
                                        request->stock_included || request->compare_only};
    if (order->source[0] != '\0' || order->order_number[0] != '\0' ||
        order->hold_id[0] == '\0') {
        TRY(intake_order_key(order->source, order->order_number, out, problem));
    }
    TRY(order_take_report(service, request, arena, out, problem));
    TRY(check_text("reference",
                   order->reference[0] != '\0' ? order->reference : order->order_number,
                   INVENTORY_REFERENCE_BYTES_MAX, &out->reference, problem));
    TRY(order->channel[0] != '\0'
            ? check_plain_id("channel", order->channel, &out->channel, problem)
            : STATUS_OK);
    TRY(order_take_time("order_time", order->order_time, &out->order_ms, problem));
    TRY(order_take_time("update_time", order->update_time, &out->update_ms, problem));
    TRY(order_take_time("end_time", order->end_time, &out->end_ms, problem));
    TRY(order_take_end_state(service, order, out, problem));
    TRY(intake_buyer(service, order->buyer, arena, &out->buyer, problem));
    /* An export also has the lines that Souk added, such as the parts of kits. */
    const bool exported = order_is_exported(order);
    TRY(check_count("lines", order->n_lines,
                    order->reporter[0] == '\0' && out->facts.count == 0 &&
                        !out->has_refund,
                    exported ? INVENTORY_HOLD_LINES_MAX : ORDER_LINES_MAX, problem));
    out->line_count = (uint32_t)order->n_lines;
    out->lines = arena_zalloc(arena, (order->n_lines + 1) * sizeof *out->lines);
    for (uint32_t i = 0; i < out->line_count; i++) {
        out->lines[i].asked = i;
        if (order_take_stated(order->lines[i], out, arena, &out->lines[i], &fault) !=
            STATUS_OK) {
            return problem_set(problem, fault.status,
                               FIELD_PATH("lines[%u].%s", i, fault.field), "lines[%u].%s",
                               i, fault.message);
        }
        /* An export states every refund, also those that follow from returns. */
        out->lines[i].inherits_refund =
            exported && out->merges && !order_states_refunds(out);
        out->sells |= out->reporter.size == 0 || out->lines[i].priced;
    }
    if (exported) {
        order_restate(out, arena);
    }
    int64_t discount = 0;
    TRY(order_take_amount("discount", order->discount, out, &discount, problem));
    TRY(order_statement_discount(out, discount, problem));
    out->digest = order_statement_digest(out, arena);
    return order_statement_check(out, problem);
}

enum status intake_hold_details(const Souk__V1__CreateHoldRequest *request,
                                struct slice context, struct arena *arena,
                                struct slice *out, struct problem *problem)
{
    struct order_details details = {.context = context};
    enum status status = STATUS_OK;
    struct arena scratch;
    arena_init(&scratch, NULL, 0, 0);
    for (size_t i = 0; i < request->n_lines && status == STATUS_OK; i++) {
        if (request->lines[i]->reference[0] == '\0' && context.size == 0) {
            continue;
        }
        if (details.lines == NULL) {
            order_details_extend(&details, (uint32_t)request->n_lines, &scratch);
        }
        status = check_text(FIELD_PATH("lines[%zu].reference", i),
                            request->lines[i]->reference, INVENTORY_REFERENCE_BYTES_MAX,
                            &details.lines[i].reference, problem);
    }
    if (details.lines != NULL && status == STATUS_OK) {
        *out = order_details_pack(&details, arena);
        status = check_allocated("lines", out->size > 0 ? out->data : NULL, problem);
    }
    arena_close(&scratch);
    return status;
}
