/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_join.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/order_amounts.h"
#include "client/cli/import/order_json.h"

static enum status join_refuse(const struct order_row *row, const char *why,
                               struct problem *problem)
{
    return problem_set(problem, STATUS_INVALID, "", "%s (line %" PRIu64 ")", why,
                       row->facts.file_line);
}

static enum status join_check_rows(const struct order_row *rows, size_t count,
                                   struct problem *problem)
{
    for (size_t i = 0; i < count; i++) {
        const struct order_facts *facts = &rows[i].facts;
        if (rows[i].texts[ORDER_FAULT][0] != '\0') {
            return join_refuse(&rows[i], rows[i].texts[ORDER_FAULT], problem);
        }
        if ((facts->whole && count > 1) || facts->exported != rows[0].facts.exported) {
            return join_refuse(
                &rows[i], "the order is given in two forms; keep one of them", problem);
        }
        for (size_t k = 0; !facts->exported && rows[k].facts.file != facts->file; k++) {
            if (rows[k].facts.line_hash == facts->line_hash) {
                return join_refuse(&rows[i],
                                   "two files have the same line of this order; if they "
                                   "overlap, import one after the other",
                                   problem);
            }
        }
    }
    return STATUS_OK;
}

static int join_compare_positions(const void *left, const void *right)
{
    const struct order_facts *a = &((const struct order_row *)left)->facts,
                             *b = &((const struct order_row *)right)->facts;
    if (a->position != b->position) {
        return a->position < b->position ? -1 : 1;
    }
    if (a->file != b->file) {
        return a->file < b->file ? -1 : 1;
    }
    return (a->file_line > b->file_line) - (a->file_line < b->file_line);
}

/* An order that ends during an export is listed twice, and its later rows are right. Returns the rows kept. */
static size_t join_keep_latest(struct order_row *rows, size_t count)
{
    size_t kept = 0;
    qsort(rows, count, sizeof *rows, join_compare_positions);
    for (size_t i = 0; i < count; i++) {
        if (i + 1 == count || rows[i + 1].facts.position != rows[i].facts.position) {
            rows[kept++] = rows[i];
        }
    }
    return kept;
}

/* Infers the kit of a part in an export without kit_position. Kits may share a line_id. Their parts are listed kit
 * by kit, so the next such kit begins where a part's SKU repeats. */
static int64_t join_infer_kit(const struct order_row *rows, size_t at)
{
    const struct order_facts *part = &rows[at].facts;
    int64_t current = 0;
    bool repeats = false;
    for (size_t i = at; i-- > 0;) {
        const struct order_facts *earlier = &rows[i].facts;
        if (earlier->kit_line_id == part->kit_line_id) {
            current = current != 0 ? current : earlier->kit_position;
            repeats = repeats || (earlier->kit_position == current &&
                                  earlier->sku_hash == part->sku_hash);
        }
    }
    for (size_t i = 0; (current == 0 || repeats) && i < at; i++) {
        const struct order_facts *kit = &rows[i].facts;
        if (kit->line_id == part->kit_line_id && kit->kit_line_id == 0 &&
            kit->position >= current && kit->position < part->position) {
            return kit->position + 1;
        }
    }
    return current;
}

/* A stated part belongs to the nearest earlier line of its kit's SKU, so it moves ahead of any other such line. */
static void join_place_part(struct order_row *rows, size_t at)
{
    const struct order_row part = rows[at];
    size_t kit = 0;
    while (kit < at && rows[kit].facts.position != part.facts.kit_position - 1) {
        kit++;
    }
    for (size_t other = kit + 1; other < at; other++) {
        if (rows[other].facts.sku_hash == rows[kit].facts.sku_hash) {
            memmove(&rows[other + 1], &rows[other], (at - other) * sizeof *rows);
            rows[other] = part;
            return;
        }
    }
}

static bool join_number(int64_t *all, int64_t own)
{
    *all = *all != 0 ? *all : own;
    return own == 0 || own == *all;
}

/* A field of the order may be blank in some of its rows. Returns the field that differs, or NULL. */
static const char *join_head(struct order_row *head, const struct order_row *row)
{
    struct order_facts *all = &head->facts;
    const struct order_facts *own = &row->facts;
    for (unsigned i = 0; i < ORDER_FIELDS; i++) {
        if (head->texts[i][0] == '\0') {
            head->texts[i] = row->texts[i];
        } else if (row->texts[i][0] != '\0' &&
                   strcmp(row->texts[i], head->texts[i]) != 0) {
            return order_schema.fields[i].name;
        }
    }
    if (!join_number(&all->order_ms, own->order_ms) && own->order_ms < all->order_ms) {
        all->order_ms = own->order_ms;
    }
    if (own->update_ms > all->update_ms) {
        all->update_ms = own->update_ms;
    }
    if (own->end_ms > all->end_ms) {
        all->end_ms = own->end_ms;
    }
    if (own->status != all->status) {
        all->status = ORDER_STATUS_OPEN;
    }
    if (!join_number(&all->version, own->version)) {
        return "version";
    }
    all->cancelled = all->cancelled && own->cancelled;
    return join_number(&all->line_count, own->line_count)
               ? order_amounts_join(&all->amounts, &own->amounts)
               : "line_count";
}

static void join_write_head(const struct order_row *head, struct buffer *json)
{
    const unsigned actor =
        head->texts[ORDER_CUSTOMER][0] != '\0' ? ORDER_CUSTOMER : ORDER_VISITOR;
    for (unsigned i = 0; i < ORDER_CUSTOMER; i++) {
        order_json_text(json, order_schema.fields[i].name, head->texts[i]);
    }
    order_json_number(json, "version", head->facts.version);
    order_json_time(json, "order_time", head->facts.order_ms);
    order_json_time(json, "update_time", head->facts.update_ms);
    order_json_time(json, "end_time", head->facts.end_ms);
    if (head->facts.status != ORDER_STATUS_OPEN) {
        order_json_text(json, "end_state",
                        head->facts.status == ORDER_STATUS_CANCELLED
                            ? "HOLD_STATE_CANCELLED"
                            : "HOLD_STATE_FULFILLED");
    }
    if (head->texts[actor][0] != '\0') {
        order_json_member(json, "buyer", "{");
        order_json_text(json, order_schema.fields[actor].name, head->texts[actor]);
        for (unsigned i = ORDER_PROFILE; i < ORDER_FIELDS; i++) {
            order_json_text(json, order_schema.fields[i].name, head->texts[i]);
        }
        order_json_raw(json, "}");
    }
}

static void join_write_facts(const struct order_row *rows, size_t count,
                             enum order_text text, const char *key, struct buffer *json)
{
    bool any = false;
    for (size_t i = 0; i < count; i++) {
        if (rows[i].texts[text][0] == '\0') {
            continue;
        }
        if (!any) {
            order_json_member(json, key, "[");
        }
        order_json_member(json, NULL, rows[i].texts[text]);
        any = true;
    }
    order_json_raw(json, any ? "]" : "");
}

static struct joined_order join_write(const struct order_row *head,
                                      const struct order_row *rows, size_t count,
                                      struct arena *arena)
{
    struct buffer json = {0}, open = {0};
    order_json_raw(&json, "{");
    join_write_head(head, &json);
    order_json_member(&json, "lines", "[");
    for (size_t i = 0; i < count; i++) {
        if (rows[i].texts[ORDER_LINES][0] != '\0') {
            order_json_member(&json, NULL, rows[i].texts[ORDER_LINES]);
        }
        if (rows[i].texts[ORDER_OPEN_SKUS][0] != '\0') {
            order_json_raw(&open, rows[i].texts[ORDER_OPEN_SKUS]);
            order_json_raw(&open, "\n");
        }
    }
    order_amounts_write(&head->facts.amounts, head->facts.cancelled, &json);
    join_write_facts(rows, count, ORDER_SHIPMENTS, "shipments", &json);
    join_write_facts(rows, count, ORDER_RETURNS, "returns", &json);
    const char *state = "";
    for (size_t i = 0; i < count && state[0] == '\0'; i++) {
        state = rows[i].texts[ORDER_REPORT_STATE];
    }
    order_json_text(&json, "report_state", state);
    order_json_raw(&json, "}");
    return (struct joined_order){.json = order_json_finish(&json, arena),
                                 .open_skus = order_json_finish(&open, arena),
                                 .identity = order_identity(head->texts[ORDER_SOURCE],
                                                            head->texts[ORDER_NUMBER],
                                                            head->texts[ORDER_HOLD]),
                                 .version = head->facts.version};
}

enum status order_join(struct order_row *rows, size_t count, struct arena *arena,
                       struct joined_order *out, struct problem *problem)
{
    if (count > ORDER_ROWS_MAX) {
        return problem_set(problem, STATUS_INVALID, "",
                           "more than %d rows have this order_number; check its column",
                           ORDER_ROWS_MAX);
    }
    TRY(join_check_rows(rows, count, problem));
    count = rows[0].facts.exported ? join_keep_latest(rows, count) : count;
    struct order_row head = rows[0];
    for (size_t i = 1; i < count; i++) {
        const char *field = join_head(&head, &rows[i]);
        if (field != NULL) {
            return problem_set(problem, STATUS_INVALID, "",
                               "%s: differs between the rows of the order (line %" PRIu64
                               ")",
                               field, rows[i].facts.file_line);
        }
        if (rows[i].facts.kit_line_id != 0 && rows[i].facts.kit_position == 0) {
            rows[i].facts.kit_position = join_infer_kit(rows, i);
        }
        if (rows[i].facts.kit_position != 0) {
            join_place_part(rows, i);
        }
    }
    if (head.facts.line_count != 0 && head.facts.line_count != (int64_t)count) {
        return problem_set(problem, STATUS_INVALID, "",
                           "line_count: is %" PRId64
                           ", but the files have %zu of the order's lines; name all its "
                           "files in one command",
                           head.facts.line_count, count);
    }
    /* Whatever version the shop states later is at least this one. */
    if (head.facts.version == 0 && head.texts[ORDER_NUMBER][0] != '\0' &&
        !head.facts.whole && !head.facts.exported) {
        head.facts.version = 1;
    }
    *out = join_write(&head, rows, count, arena);
    return STATUS_OK;
}
