/* SPDX-License-Identifier: Apache-2.0 */
/* The price commands. */
#include "client/cli/commands/cmd_price.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"price", "", 0, 0, "quote prices and trace the use of promotions", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"price quote", "SKU[:QTY]...", 1, 200, "show list prices, offered prices and why",
     "Prices are per unit. To freeze them, add --for-hold and pass the token to souk hold create\n"
     "--quote within 10 minutes, with the same SKUs and quantities.\n",
     "  souk price quote MUG-RED:2 TEA-GREEN --customer anna\n"
     "  souk price quote MUG-RED:2 --customer anna --for-hold -o json | jq -r .quote_token\n",
     {{"customer", "ID", "the shopper, if signed in", BIND("customer_id")},
      {"visitor", "ID", "the shopper, if not", BIND("visitor_id")},
      {"for-hold", NULL, "also print a quote token", BIND("for_hold", bind_switch)},
      {"replaces", "HOLD,...", "do not count the promotions that these holds use", BIND("replaces", bind_items)},
      {"channel", "CHANNEL", "sales channel whose stock counts as stock.available", BIND("channel")},
      {"location", "LOCATION,...", "locations whose stock counts (all)", BIND("location_ids", bind_items)}, CONTEXT_OPTIONS},
     RPC("PriceService/QuotePrices", NULL, &quote_view, .rest = {"lines", bind_quote_line}, .defaults = "{\"context\": {}}",
         .strict_text = true, .check = price_check_quote, .show = price_show_quote)},
    {"price redemptions", "", 0, 0, "list the uses of promotions, newest first",
     "At least one filter is required, and all must match. With --promotion, -o json also has\n"
     "total_uses, the count against its limit_total.\n",
     "  souk price redemptions --customer anna\n  souk price redemptions --reference order-88\n"
     "  souk price redemptions --promotion welcome --limit 20\n",
     {{"customer", "ID", "only this customer's", BIND("customer_id")},
      {"hold", "HOLD", "only this hold's", BIND("hold_id")},
      {"reference", "TEXT", "only those of holds with this reference, such as an order number", BIND("reference")},
      {"promotion", "NAME", "only this promotion's", BIND("promotion")},
      OPTION_LIMIT},
     RPC_LIST("PriceService/ListRedemptions", "redemptions", &redemption_view, .strict_text = true,
         .check = price_check_redemptions, .show = price_show_redemptions)},
};
/* clang-format on */

COMMAND_ROWS(price, rows);
