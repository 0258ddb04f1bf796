/* SPDX-License-Identifier: Apache-2.0 */
/* The price commands. */
#include "client/cli/commands/cmd_price.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
/* With the currency, these identify one of a SKU's prices. */
#define PRICE_KEY_OPTIONS \
    {"list", "NAME", "price list (none: every request in this currency)", BIND("sku.list_prices.price_list")}, \
    {"min-quantity", "N", "for lines of at least N units (1)", BIND("sku.list_prices.min_quantity", bind_number, 1, INT64_MAX)}, \
    {"start", "TIME", "valid from this time, in UTC", BIND("sku.list_prices.start_time", bind_time)}, \
    {"competitor", "NAME", "the price is this competitor's, for match_competitor", BIND("sku.list_prices.competitor")}
#define RPC_PRICE_WRITE(...) \
    RPC("CatalogService/UpsertSku", "sku", &sku_view, .arguments = {{"sku.sku_id"}, __VA_ARGS__}, \
        .strict_text = true, .check = price_check_write, .show = price_show_list)

static const struct command rows[] = {
    {"price", "", 0, 0, "set and quote prices, issue codes and trace promotions", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"price quote", "SKU[:QTY]...", 1, 200, "show list prices, offered prices and why",
     "Prices are per unit. With --totals, cart promotions apply too, and each line shows what it costs\n"
     "in place of an offered unit price. To freeze a quote, add --for-hold and pass the token to\n"
     "souk hold create --quote within 10 minutes, with the same SKUs and quantities.\n",
     "  souk price quote MUG-RED:2 TEA-GREEN --totals --code WELCOME --market us\n"
     "  souk price quote MUG-RED:2 TEA-GREEN --customer anna\n"
     "  souk price quote MUG-RED:2 --customer anna --for-hold -o json | jq -r .quote_token\n",
     {{"customer", "ID", "the shopper, if signed in", BIND("customer_id")},
      {"visitor", "ID", "the shopper, if not", BIND("visitor_id")},
      {"for-hold", NULL, "also print a quote token", BIND("for_hold", bind_switch)},
      {"public-fallback", NULL, "accept the public prices if the shopper's shard is down", BIND("allow_public_fallback", bind_switch)},
      {"totals", NULL, "apply cart promotions, and show line and order totals", BIND("totals", bind_switch)},
      {"code", "CODE", "a code that the shopper entered; may be repeated", BIND("codes", bind_each, .repeats = true)},
      {"spend-vouchers", NULL, "apply a voucher even if it displaces other discounts and saves little", BIND("spend_vouchers", bind_switch)},
      {"shopper-address", "IP", "where the shopper connects from, to limit the guessing of codes", BIND("shopper_address")},
      {"lowest", NULL, "show the lowest public price of the last 30 days, and of the 30 before the present price", BIND("lowest_prices", bind_switch)},
      {"order", "HOLD", "the order to which an edit or exchange will add the lines", BIND("order_id")},
      {"replaces", "HOLD,...", "do not count the promotions that these holds use", BIND("replaces", bind_items)},
      {"channel", "CHANNEL", "sales channel whose stock counts as stock.available", BIND("channel")},
      {"location", "LOCATION,...", "locations whose stock counts (all)", BIND("location_ids", bind_items)}, CONTEXT_OPTIONS},
     RPC("PriceService/QuotePrices", NULL, &quote_view, .rest = {"lines", bind_quote_line}, .defaults = "{\"context\": {}}",
         .strict_text = true, .check = price_check_quote, .show = price_show_quote)},
    {"price set", "SKU PRICE", 2, 2, "write one of a SKU's list prices, and keep the others",
     "PRICE is an amount with its currency. It replaces the price that has the same currency, --list,\n"
     "--min-quantity, --start and --competitor. For the SKU's base price, use souk sku put --price.\n",
     "  souk price set MUG-RED '8.90 USD' --list us\n  souk price set MUG-RED '6.90 EUR' --min-quantity 10\n"
     "  souk price set MUG-RED '7.49 EUR' --competitor mugworld --end 2027-02-01\n",
     {PRICE_KEY_OPTIONS,
      {"end", "TIME", "valid before this time, in UTC", BIND("sku.list_prices.end_time", bind_time)},
      {"cost", "PRICE", "purchase cost where this price applies, in its currency", BIND("sku.list_prices.cost", bind_money)},
      OPTION_REQUEST_ID},
     RPC_PRICE_WRITE({"sku.list_prices.price", bind_money})},
    {"price unset", "SKU CURRENCY", 2, 2, "remove one of a SKU's list prices",
     "Give the options that identify the price, as in souk price set. Prints the prices that remain.\n",
     "  souk price unset MUG-RED USD --list us\n", {PRICE_KEY_OPTIONS, OPTION_REQUEST_ID},
     RPC_PRICE_WRITE({"sku.list_prices.price.currency", bind_removed_currency})},
    {"price list", "SKU", 1, 1, "show a SKU's base price and list prices", NULL, "  souk price list MUG-RED\n",
     {OPTION_MAX_STALENESS},
     RPC("CatalogService/GetSku", "sku", &sku_view, .arguments = {{"sku_id"}}, .show = price_show_list)},
    {"price history", "SKU", 1, 1, "show a SKU's public prices of the last 90 days",
     "lowest_price is the lowest of the last 30 days, and prior_price the lowest of the 30 days before\n"
     "the present price.\n",
     "  souk price history MUG-RED\n  souk price history MUG-RED --market us\n",
     {PRICE_LIST_OPTIONS, {"channel", "CHANNEL", "sales channel, which selects price lists", BIND("context.channel")}},
     RPC("PriceService/GetPriceHistory", NULL, &price_history_view, .arguments = {{"sku_id"}}, .strict_text = true,
         .show = price_show_history)},
    {"price strike", "SKU PRICE", 2, 2, "remove a mistaken past price from a SKU's history",
     "Correct the price first. PRICE is an amount with its currency, as souk price history shows it.\n"
     "The price before it takes its place. This cannot be undone, and the audit log records it.\n",
     "  souk price strike MUG-RED '0.89 EUR' --reason 'typo for 8.90'\n",
     {{"reason", "TEXT", "why, for the audit log; required", BIND("reason")},
      {"at", "TIME", "only where it applied at this time, in UTC (wherever it has ended)", BIND("at_time", bind_time)},
      OPTION_REQUEST_ID},
     RPC("PriceService/StrikePrice", NULL, &deleted_view, .arguments = {{"sku_id"}, {"price", bind_money}}, .echo = "struck",
         .strict_text = true)},
    {"price codes", "PROMOTION", 1, 1, "issue single-use codes",
     "The promotion needs a code_prefix. Codes are not stored, so keep the output. The same command with\n"
     "the same --batch gives the same codes. -o csv and -o jsonl print them as they arrive.\n",
     "  souk price codes spring --count 50000 -o csv > codes.csv\n"
     "  souk price codes sorry --customer anna --expires 2027-02-01\n  souk price codes winback --customers lapsed.csv\n",
     {{"count", "N", "number of codes that anybody may use (1)"},
      {"customer", "ID", "issue a code that only this customer can use; may be repeated", BIND("customer_ids", bind_each, .repeats = true)},
      {"customers", "FILE", "the same for each id in a list, or in the column customer_id; - is stdin"},
      {"expires", "TIME", "rounded up to midnight UTC (as long as the promotion)", BIND("expire_time", bind_time)},
      {"batch", "NAME", "name of this set of codes, up to 100 bytes (none: the codes are new)", BIND("batch_id")}},
     RPC_WITH(cli_price_codes, "PriceService/IssueCodes", "codes", &issued_code_view, .arguments = {{"promotion"}},
         .strict_text = true)},
    {"price redemptions", "", 0, 0, "list the uses of promotions, newest first",
     "At least one filter is required, and all must match. With --promotion, -o json also has\n"
     "total_uses and total_units, the counts against its limit_total and limit_units.\n",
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
