/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of experiments and reports. */
#include "client/cli/commands/cmd_report.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"report", "[EXPERIMENT]", 0, 1, "show click-through, conversion, order value, revenue and margin",
     "Reads the events of the last 30 days, or of an experiment, whose variants it compares with\n"
     "the control. Intervals are 95%, by person, and those against the control hold however often\n"
     "you look. Record impressions and clicks with the answer_id of their recommendation.\n"
     "If the deadline (here 60s) is too short, a random sample is reported.\n",
     "  souk report --by placement\n  souk report home-page --by segment --exposure brand\n"
     "  souk report home-page --exposed\n  souk report --retention month\n",
     {{"by", "WHAT,...", "divide the rows by placement, segment or both"},
      {"exposure", "GROUP", "also show impressions and purchases by brand or category"},
      {"since", "TIME", "start of the period, in UTC"}, {"until", "TIME", "end of the period (open)"},
      {"currency", "CODE", "leave out purchases in other currencies"},
      {"attribution-days", "N", "days from a click to a purchase that it is credited with (7)"},
      {"exposed", NULL, "count only those who saw the experiment's placement, from then on"},
      {"fixed-horizon", NULL, "show the narrower intervals that hold for one look at a planned end"},
      {"revenue-cap", "AMOUNT", "most that a customer adds to capped revenue (about the 99th percentile)"},
      {"no-margin", NULL, "do not look up costs, which is faster with a large catalogue"},
      {"retention", "PERIOD", "also show repeat orders by day, week or month of the first order"}}, cli_report},
    {"experiment", "", 0, 0, "look at A/B experiments; souk apply defines them", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"experiment variant", "ID...", 1, 200, "show which variant of each running experiment a customer is in",
     "A customer who has withdrawn consent to personalization is in none.\n",
     "  souk experiment variant C-00017 C-00018\n  souk experiment variant cookie-88 --visitor\n",
     {{"visitor", NULL, "the ids are those of visitors"}}, cli_experiment_variant},
};
/* clang-format on */

COMMAND_ROWS(experiment, rows);
