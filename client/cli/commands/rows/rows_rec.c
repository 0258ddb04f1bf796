/* SPDX-License-Identifier: Apache-2.0 */
/* The recommendation commands. */
#include "client/cli/commands/rec.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"rec", "[CUSTOMER]", 0, 1, "recommend in-stock SKUs for a customer or session",
     "Computes recommendations from live histories and checks each item against current stock. Every\n"
     "item has a reason with the number of customers, sessions or attributes that support it.\n"
     "\n"
     "PLACEMENT is for-you (a blend; the default for only a customer or visitor), session (what\n"
     "followed in similar sessions; the default otherwise), also-bought, bought-together, similar or\n"
     "upsell (for the --seed items), buy-again or recently-viewed (for the customer), trending, new,\n"
     "search (the default with --query, --offset, --sort, --facet or only a --filter), or a placement of\n"
     "the merchandising document.\n"
     "If a placement finds too few items, fallbacks fill the list and are labelled.\n"
     "\n"
     "FILTER example: price < 20 AND (attributes.colour = \"red\" OR brand = acme) AND NOT name:mug\n"
     "Fields: sku_id product_id name brand category price offered_price price.currency options.NAME\n"
     "        attributes.NAME\n"
     "Comparators: = != < <= > >= and : (contains; field:* tests presence)\n"
     "OR binds tighter than AND. Text comparison is case-sensitive.\n",
     "  souk rec C-00017                                  for this customer\n"
     "  souk rec --session MUG-RED,TEA-GREEN --count 5    after these clicks\n"
     "  souk rec --placement also-bought --seed MUG-RED   on a product page\n"
     "  souk rec C-00017 --query 'green tea'              search, ranked for this customer\n"
     "  souk rec --filter 'category = Tea' --sort price --facet brand --offset 10\n"
     "  souk rec --placement trending --filter 'price < 10' --diversity brand:2\n"
     "  souk rec C-00017 --explain                        with sources, seeds and stages\n"
     "  souk rec explain ANSWER                           explain an earlier response by its id\n"
     "  souk rec C-00017 -o json | jq '.items[].reasons'\n",
     {{"placement", "PLACEMENT", "kind of recommendation (for-you or session)", BIND("placement")},
      {"customer", "CUSTOMER", "alternative to the CUSTOMER argument", BIND("customer_id")},
      {"visitor", "VISITOR", "anonymous visitor id, such as a cookie", BIND("visitor_id")},
      {"session", "SKU,SKU...", "the session so far, oldest first, up to " REC_TEXT(REC_IDS_MAX), BIND("session_items", bind_ids, 1, REC_IDS_MAX)},
      {"seed", "SKU,SKU...", "context items (ids, aliases or GTINs), such as a product page, up to " REC_TEXT(REC_SEEDS_MAX), BIND("seeds", bind_ids, 1, REC_SEEDS_MAX)},
      {"query", "WORDS", "search for these words; the last may be a prefix", BIND("query")},
      {"all-words", NULL, "return no partial matches of --query", BIND("all_words", bind_switch)},
      {"language", "LANGUAGE", "of --query, such as german or none (the node's query_language)", BIND("query_language")},
      {"filter", "FILTER", "only items that match", BIND("filter")},
      {"offset", "N", "in a search, skip the items of earlier pages", BIND("offset", bind_number, 0, INT32_MAX)},
      {"sort", "ORDER", "in a search: price (as offered, lowest first), -price, newest or relevance (default)", BIND("sort")},
      {"facet", "FIELD", "in a search, count products by brand, category, category.next, options.NAME or attributes.NAME, or give the range of price; repeatable", BIND("facets", bind_items, .repeats = true)},
      {"multi-select", NULL, "let each facet ignore the filter on its own field", BIND("multi_select", bind_switch)},
      {"sold-out-last", NULL, "in a search, also list sold-out products, after the others", BIND("sold_out_last", bind_switch)},
      {"attribute", "NAME", "add this attribute to the items in JSON, such as image; repeatable", BIND("attributes", bind_items, .repeats = true)},
      {"diversity", "FIELD:N", "at most N items of one brand, category, product_id, options.NAME or attribute", BIND("diversity", bind_diversity)},
      {"count", "N", "items, 1 to " REC_TEXT(REC_ITEMS_MAX) " (10)", BIND("count", bind_number, 1, REC_ITEMS_MAX)},
      {"cart", "SKU,SKU...", "SKUs to exclude; the seeds of bought-together if there are no others", BIND("cart", bind_ids, 1, REC_IDS_MAX)},
      {"location", "LOCATION,...", "require stock at these locations and prefer their trends (all)", BIND("stock.location_ids", bind_ids, 1, REC_IDS_MAX)},
      {"stock", "MODE", "verified (default), indexed, none", BIND("stock.mode", bind_enum, .prefix = "STOCK_MODE_", .words = "verified, indexed or none")},
      {"min-quantity", "N", "units required at a single location (1); the table shows the total", BIND("stock.min_quantity", bind_number, 1, INT64_MAX)},
      {"channel", "CHANNEL", "count the stock available to this sales channel", BIND("stock.channel")},
      {"backorder", NULL, "count the backorder limit as available", BIND("stock.allow_backorder", bind_switch)},
      {"budget", "DURATION", "return partial results after this time, such as 50ms (80% of --deadline)", BIND("budget.soft", bind_duration)},
      {"missing-ranges", NULL, "list the shards that lower the coverage, and why", BIND("missing_ranges_only", bind_switch)},
      {"max-staleness", "DURATION", "accept evidence and unverified stock that are at most this old, such as 5s", BIND("read.max_staleness", bind_duration)},
      {"exclude-seen", NULL, "exclude the session's items", BIND("exclude_seen", bind_switch)},
      {"exclude-purchased", NULL, "exclude what the customer has bought", BIND("exclude_purchased", bind_switch)},
      {"separate-variants", NULL, "treat each variant as a product (default: distinct products first)", BIND("separate_variants", bind_switch)},
      {"exclude-current", NULL, "exclude the current item (the default with --session or --seed)", BIND("exclude_current", bind_switch)},
      {"include-current", NULL, "with --session or --seed, allow the current item"},
      {"profile", "PROFILE", "use the history and preferences of this sub-profile of the customer", BIND("profile_id")},
      CONTEXT_OPTIONS,
      {"no-personalization", NULL, "ignore the customer's own history", BIND("no_personalization", bind_switch)},
      {"explain", NULL, "also print how the response was computed"}},
     RPC_WITH(cli_rec, "RecommendService/Recommend", NULL, &answer_view, .arguments = {{"customer_id"}},
              .defaults = "{\"count\": 10, \"stock\": {}}", .check = rec_check)},
    {"rec rank", "SKU,SKU...", 1, COMMAND_ARGUMENTS_MAX, "rank given SKUs for a customer or session",
     "Up to " REC_TEXT(REC_RANK_MAX) " SKUs, separated by commas or spaces. Sellable SKUs come first. In each\n"
     "part, SKUs without evidence come last, in the order given. For a customer whose id is 'rank',\n"
     "use souk rec --customer rank.\n",
     "  souk rec rank MUG-RED,TEA-GREEN,POT-BLUE --customer C-00017\n"
     "  souk rec rank MUG-RED TEA-GREEN --seed POT-BLUE --placement also-bought\n",
     {{"placement", "PLACEMENT", "placement to rank by (for-you); see souk rec --help", BIND("placement")},
      {"customer", "CUSTOMER", "customer to rank for", BIND("customer_id")},
      {"visitor", "VISITOR", "anonymous visitor id, such as a cookie", BIND("visitor_id")},
      {"session", "SKU,SKU...", "the session so far, oldest first, up to " REC_TEXT(REC_IDS_MAX), BIND("session_items", bind_ids, 1, REC_IDS_MAX)},
      {"seed", "SKU,SKU...", "context items, such as a product page, up to " REC_TEXT(REC_SEEDS_MAX), BIND("seeds", bind_ids, 1, REC_SEEDS_MAX)},
      {"location", "LOCATION,...", "require stock at these locations and prefer their trends (all)", BIND("stock.location_ids", bind_ids, 1, REC_IDS_MAX)},
      {"stock", "MODE", "verified (default), indexed, none", BIND("stock.mode", bind_enum, .prefix = "STOCK_MODE_", .words = "verified, indexed or none")},
      {"min-quantity", "N", "units required at a single location (1); the table shows the total", BIND("stock.min_quantity", bind_number, 1, INT64_MAX)},
      {"channel", "CHANNEL", "count the stock available to this sales channel", BIND("stock.channel")},
      {"backorder", NULL, "count the backorder limit as available", BIND("stock.allow_backorder", bind_switch)},
      {"budget", "DURATION", "return partial results after this time, such as 50ms (80% of --deadline)", BIND("budget.soft", bind_duration)},
      {"missing-ranges", NULL, "list the shards that lower the coverage, and why", BIND("missing_ranges_only", bind_switch)},
      {"profile", "PROFILE", "use the history and preferences of this sub-profile of the customer", BIND("profile_id")},
      CONTEXT_OPTIONS,
      {"no-personalization", NULL, "ignore the customer's own history", BIND("no_personalization", bind_switch)}},
     RPC("RecommendService/RankItems", NULL, &ranking_view, .rest = {"sku_ids", bind_rank_ids}, .defaults = "{\"stock\": {}}",
         .check = rec_check_actor, .show = rec_show_ranking)},
    {"rec explain", "ANSWER", 1, 1, "explain how a recent recommendation was computed",
     "Shows the seeds, the sources that ran, the candidates that were dropped and why, and the time of\n"
     "each stage. A node keeps only its latest responses (setting answers_kept).\n"
     "\n"
     "Stages: context (consent and history), tokens (attributes of the seeds), search (candidate\n"
     "sources on all shards), merge, rank (stock, filter and diversity), catalogue (the last fallback:\n"
     "anything in stock). Only stages that ran are listed.\n",
     "  souk rec C-00017 -o json | jq -r .answer_id\n  souk rec explain 01a21fe9-f81a-7237-9614-18295108f9d7\n",
     {{NULL, NULL, NULL}},
     RPC("RecommendService/ExplainAnswer", NULL, &explanation_view, .arguments = {{"answer_id"}}, .show = rec_show_explanation)},
    {"rec rebuild", "", 0, 0, "bring evicted customers back into the evidence",
     "Each customer shard reads its stored events and restores as many evicted actors as its memory\n"
     "allows, buyers first. The command shows progress until all have finished; they go on if it is\n"
     "interrupted. EVICTED is the most valuable kind of actor that is still left out. For a customer\n"
     "whose id is 'rebuild', use souk rec --customer rebuild.\n",
     "  souk rec rebuild\n  souk rec rebuild --status\n",
     {{"status", NULL, "only show what is evicted, and how far a rebuild is"},
      {"timeout", "DURATION", "stop waiting after this long and exit 1 (1h; with --status, do not wait)"}}, cli_rec_rebuild},
    {"rec train", "", 0, 0, "train the learned ranker now",
     "The cluster also trains by itself. A run replays the recorded events in the background, and its\n"
     "models replace the current ranking of session and for-you only if they beat it on the newest\n"
     "history. For a customer whose id is 'train', use souk rec --customer train.\n",
     "  souk rec train --wait\n",
     {{"wait", NULL, "show progress until the run ends, then print its comparison"},
      {"timeout", "DURATION", "wait, but exit 1 after this long (1h)"}}, cli_rec_train},
    {"rec evaluate", "", 0, 0, "compare the learned ranker with the hand-set weights and popularity",
     "Prints what the last training run measured on the newest history, which it had held out. PREVIOUS\n"
     "is the model that was in use then. The table has NDCG@10; JSON also has hit rates. To measure\n"
     "again, use souk rec train --wait.\n",
     "  souk rec evaluate\n  souk rec evaluate -o json | jq '.evaluations[].trained'\n",
     {{NULL, NULL, NULL}}, cli_rec_evaluate},
    {"rec ranker", "[on|off]", 0, 1, "show the learned ranker, or switch it on or off",
     "While it is off, the hand-set weights rank on all nodes and the cluster does not train by itself.\n",
     "  souk rec ranker\n  souk rec ranker off\n",
     {{NULL, NULL, NULL}}, cli_rec_ranker},
};
/* clang-format on */

COMMAND_ROWS(rec, rows);
