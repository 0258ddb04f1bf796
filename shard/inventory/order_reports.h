/* SPDX-License-Identifier: Apache-2.0 */
/* What each system has reported of an order (feature level 5).
 *
 * An order keeps the newest statement of every reporter. Merging them gives its lines, shipments and returns,
 * so these do not depend on the order in which the statements arrived. The order also keeps the facts that stock
 * reflects, and a new statement moves only the difference.
 *
 * The order's source is the reporter with the empty name. Changes that were made in Souk are the report of
 * REPORTER_LOCAL. In a stored report, the counters of the lines are facts without an id, one for each time
 * that they rose.
 *
 * All of this is pure. The arenas must have no limit. */
#ifndef SOUK_SHARD_INVENTORY_ORDER_REPORTS_H
#define SOUK_SHARD_INVENTORY_ORDER_REPORTS_H

#include "shard/inventory/order_statement.h"

#define REPORTER_LOCAL "souk"
/* The reference of the line that has what a refund of the whole order adds to those of its lines. */
#define ORDER_REFUND_REFERENCE "(refund)"

enum {
    ORDER_REPORTERS_MAX = 256,
    ORDER_FACTS_MAX = 50000,
};

struct order_reports {
    struct order_statement *at;
    uint32_t count;
    struct fact_list applied; /* their lines are the hold's */
    uint64_t local_ids;       /* how many Souk has chosen */
};

static inline bool reporter_is_local(struct slice reporter)
{
    return slice_equal(reporter, slice_from_string(REPORTER_LOCAL));
}

/* --- report_store.c ----------------------------------------------------------------------- */

/* False: the bytes are malformed. The applied facts lack their SKUs. */
bool order_reports_decode(struct slice bytes, struct arena *arena,
                          struct order_reports *out);
struct slice order_reports_pack(const struct order_reports *reports, struct arena *arena);
/* The stored reports, with all that has happened to the hold without being noted in them. */
void order_reports_of(const struct inventory_hold *hold, struct arena *arena,
                      struct order_reports *out);
/* NULL: there is none. */
struct order_statement *order_report_find(const struct order_reports *reports,
                                          struct slice reporter);
/* Adds an empty report if need be. Pointers to the others do not stay valid. */
struct order_statement *order_report_get(struct order_reports *reports,
                                         struct slice reporter, struct arena *arena);
/* Gives the report the hold's present lines. `applied` has the facts of each, and may be NULL. */
void order_report_take_lines(struct order_statement *report,
                             const struct inventory_hold *hold,
                             const struct fact_list *applied, struct arena *arena);
/* Chooses the id for the facts of a call that has none. */
struct slice order_reports_new_id(struct order_reports *reports, struct arena *arena);
/* Notes a fact that a call to Souk has applied. */
void order_reports_add_local(struct order_reports *reports, struct order_fact fact,
                             struct arena *arena);
/* Removes units, which were taken from the applied facts, from every report that has them. */
void order_reports_retract(struct order_reports *reports, struct order_fact fact,
                           struct arena *arena);

/* --- report_update.c ---------------------------------------------------------------------- */

/* Puts the statement in the place of its reporter's last one. An older version can only say when counted
 * units moved. Returns whether anything has changed. */
bool order_reports_update(struct order_reports *reports,
                          const struct inventory_hold *hold,
                          const struct order_statement *statement, struct arena *arena);

/* --- report_copy.c ------------------------------------------------------------------------ */

/* What a copy of the order needs to treat later statements alike. Empty if the order's lines say it all. */
struct slice order_reports_export(const struct inventory_hold *hold, struct arena *arena);
/* False: the bytes are malformed. */
bool order_reports_import(struct slice bytes, struct arena *arena,
                          struct order_reports *out);
/* Replaces the reports with those that `merged` has copied, unless they are older or give another order. */
void order_reports_adopt(struct order_reports *reports,
                         const struct order_statement *merged, struct arena *arena);

/* --- report_merge.c ----------------------------------------------------------------------- */

/* The refund that follows from a line's counts and from the refunds of its `facts`. */
int64_t order_line_default_refund(const struct stated_line *line);
/* Replaces the lines, money and times of `order`, the latest statement, with those of all reports. Each line
 * gets its facts. False: the reports have different currencies. */
bool order_reports_merge(struct order_reports *reports, struct order_statement *order,
                         struct arena *arena);

/* --- fact_merge.c ------------------------------------------------------------------------- */

/* Counts each unit of the claims once, and gives it to a line of the order, which has room for one more line
 * for each claim. A claim's `mark` is its report's rank, and lower ones know better. */
void order_facts_merge(struct fact_list claims, struct order_statement *order,
                       struct arena *arena);

/* --- fact_plan.c -------------------------------------------------------------------------- */

/* Gives the facts of a merged line to the lines of the plan that it covers. */
void order_facts_deal(struct order_plan *plan, const struct stated_line *stated,
                      const uint32_t *lines, uint32_t line_count, struct arena *arena);
/* Sets the plan's `undone` and `done`. */
void order_facts_compare(struct order_plan *plan, struct arena *arena);

#endif
