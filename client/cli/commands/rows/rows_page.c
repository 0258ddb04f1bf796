/* SPDX-License-Identifier: Apache-2.0 */
/* The command that fills a whole page. */
#include "client/cli/commands/cmd_page.h"
#include "client/cli/commands/rec.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"page", "[CUSTOMER]", 0, 1, "fill several placements and content slots, with no product twice",
     "Chooses the content first, then fills the placements in the order given. Each leaves out the\n"
     "products that the page already shows. For a filter or other options of one placement, use\n"
     "souk call RecommendPage.\n",
     "  souk page C-00017 --placements for-you:8,trending:4 --content hero\n"
     "  souk page --visitor cookie-88 --seed MUG-RED --placements bought-together:3,similar:6\n"
     "  souk page C-00017 --query 'green tea' --placements search:20,for-you:4\n"
     "  souk page C-00017 --content mail-top,mail-bottom -o json\n",
     {{"placements", "PLACEMENT[:N],...", "up to 20 placements, each with its number of items (10)", BIND("placements", bind_page_placements)},
      {"content", "SLOT,...", "up to 20 content slots of the merchandising document", BIND("content_slots", bind_ids, 1, PAGE_PARTS_MAX)},
      {"customer", "CUSTOMER", "alternative to the CUSTOMER argument", BIND("customer_id")},
      {"visitor", "VISITOR", "anonymous visitor id, such as a cookie", BIND("visitor_id")},
      {"profile", "PROFILE", "use the history and preferences of this sub-profile of the customer", BIND("profile_id")},
      {"session", "SKU,SKU...", "the session so far, oldest first, up to " REC_TEXT(REC_IDS_MAX), BIND("session_items", bind_ids, 1, REC_IDS_MAX)},
      {"seed", "SKU,SKU...", "context items, such as a product page, up to " REC_TEXT(REC_SEEDS_MAX), BIND("seeds", bind_ids, 1, REC_SEEDS_MAX)},
      {"query", "WORDS", "search words, for the placement search or else the first one"},
      {"language", "LANGUAGE", "of --query, such as german or none (the node's query_language)"},
      {"cart", "SKU,SKU...", "SKUs to exclude; the seeds of bought-together if there are no others", BIND("cart", bind_ids, 1, REC_IDS_MAX)},
      {"location", "LOCATION,...", "require stock at these locations and prefer their trends (all)", BIND("stock.location_ids", bind_ids, 1, REC_IDS_MAX)},
      {"stock", "MODE", "verified (default), indexed, none", BIND("stock.mode", bind_enum, .prefix = "STOCK_MODE_", .words = "verified, indexed or none")},
      {"channel", "CHANNEL", "count the stock available to this sales channel", BIND("stock.channel")},
      {"budget", "DURATION", "time for the whole page, such as 50ms (80% of --deadline)", BIND("budget.soft", bind_duration)},
      {"separate-variants", NULL, "allow several variants of one product", BIND("separate_variants", bind_switch)},
      CONTEXT_OPTIONS,
      {"no-personalization", NULL, "ignore the customer's own history", BIND("no_personalization", bind_switch)}},
     RPC("RecommendService/RecommendPage", NULL, &page_view, .arguments = {{"customer_id"}}, .check = page_check,
         .show = page_show)},
};
/* clang-format on */

COMMAND_ROWS(page, rows);
