/* SPDX-License-Identifier: Apache-2.0 */
/* The command that finds the likely buyers of a SKU. */
#include "client/cli/commands/rows/rows.h"

static enum command_exit audience_show(struct cli *cli, json_t *shown,
                                       const json_t *response)
{
    double coverage = json_number_value(json_object_get(shown, "coverage"));
    (void)response;
    view_print_member(&cli->output, &likely_buyer_view, "buyers", shown);
    if (coverage < 1) {
        (void)fprintf(stderr, "incomplete: coverage %.0f%%; try: a longer --deadline\n",
                      coverage * 100);
    } else if (field_number(shown, "consenting_customers") == 0) {
        (void)fprintf(stderr, "no customer has granted marketing consent; see: souk "
                              "customer consent --help\n");
    }
    return COMMAND_OK;
}

/* clang-format off */
static const struct command rows[] = {
    {"audience", "SKU", 1, 1, "list the consenting customers who are most likely to buy a SKU",
     "Ranks the customers who have granted marketing consent by their interest in the SKU and in related\n"
     "ones, and by how often they order. It reads every customer's history, so a large shop needs a\n"
     "longer --deadline.\n",
     "  souk audience MUG-RED --count 500 -o csv\n  souk audience MUG-RED --exclude-purchased --segment regulars\n",
     {{"count", "N", "customers, 1 to 5000 (100)", BIND("count", bind_number, 1, 5000)},
      {"exclude-purchased", NULL, "leave out those who have bought the SKU or another variant", BIND("exclude_purchased", bind_switch)},
      {"segment", "SEGMENT", "only members of this segment", BIND("segment")}},
     RPC("RecommendService/FindLikelyBuyers", NULL, &likely_buyers_view, .arguments = {{"sku_id"}}, .show = audience_show)},
};
/* clang-format on */

COMMAND_ROWS(audience, rows);
