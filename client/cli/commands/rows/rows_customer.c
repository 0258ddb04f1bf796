/* SPDX-License-Identifier: Apache-2.0 */
/* The customer and event commands. */
#include "client/cli/commands/cmd_catalog.h"
#include "client/cli/commands/cmd_customer.h"
#include "client/cli/commands/persona.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"customer", "", 0, 0, "manage customer profiles, consent and erasure", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"customer get", "CUSTOMER", 1, 1, "show one customer", NULL, "  souk customer get C-00017\n", {{NULL, NULL, NULL}},
     RPC("CustomerService/GetCustomer", "customer", &customer_view, .arguments = {{"customer_id"}})},
    {"customer put", "CUSTOMER [NAME=VALUE...]", 1, 65, "create or replace a customer profile",
     "Attributes are replaced as a set. Consent is unchanged unless an option sets it. --consent\n"
     "grants personalization and evidence, except one that another option withdraws.\n",
     "  souk customer put C-00017 country=DE club=gold\n  souk customer put C-00017 --no-evidence\n",
     {{"no-personalization", NULL, "withdraw consent to personalized recommendations", BIND("customer.consent.personalization_withdrawn", bind_switch)},
      {"no-evidence", NULL, "withdraw consent to use the history as evidence for others", BIND("customer.consent.evidence_withdrawn", bind_switch)},
      {"consent", NULL, "grant consent to both", BIND("customer.consent", bind_consent)},
      OPTION_REQUEST_ID},
     RPC("CustomerService/UpsertCustomer", "customer", &customer_view, .arguments = {{"customer.customer_id"}},
         .rest = {"customer.attributes", bind_attribute})},
    {"customer consent", "CUSTOMER personalization|evidence|marketing granted|withdrawn", 3, 3, "change one purpose of a customer's consent",
     "The attributes and the other purposes stay as they are. Marketing is opt-in: triggers name only\n"
     "customers who have granted it.\n",
     "  souk customer consent C-00017 evidence withdrawn\n"
     "  souk customer consent cookie-88 personalization withdrawn --visitor\n",
     {{"visitor", NULL, "CUSTOMER is a visitor id"}, OPTION_REQUEST_ID},
     RPC_WITH(cli_customer_consent, "CustomerService/GetCustomer", "customer", &customer_view, .arguments = {{"customer_id"}})},
    {"customer link", "CUSTOMER VISITOR", 2, 2, "make a visitor's events count for a customer",
     "The visitor's earlier and later events become part of the customer's history.\n"
     "A visitor belongs to one customer. Repeating a link is harmless.\n",
     "  souk customer link C-00017 cookie-88\n", {OPTION_REQUEST_ID}, cli_persona_link},
    {"customer unlink", "CUSTOMER VISITOR", 2, 2, "undo a link", "The visitor keeps its events and is anonymous again.\n",
     "  souk customer unlink C-00017 cookie-88\n", {OPTION_REQUEST_ID}, cli_persona_unlink},
    {"customer merge", "CUSTOMER OTHER", 2, 2, "merge another account of the same person into a customer's",
     "OTHER's events, orders, redemptions, links and sub-profiles then count for CUSTOMER, who also gets the\n"
     "attributes and preferences that only OTHER has. It cannot be undone. If it is cut off, run it again.\n",
     "  souk customer merge C-00017 C-00942 --yes\n", {{"yes", NULL, "confirm the merge"}, OPTION_REQUEST_ID}, cli_persona_merge},
    {"customer persona", "CUSTOMER", 1, 1, "show a customer's links, sub-profiles and preferences", NULL,
     "  souk customer persona C-00017\n", {{NULL, NULL, NULL}}, cli_persona_get},
    {"customer prefer", "CUSTOMER NAME FILTER", 3, 3, "set a preference for a customer's recommendations",
     "Items that match FILTER move up, unless --only or --never is given. FILTER is as in souk rec.\n"
     "NAME replaces a preference of the same name, and appears in the reasons.\n",
     "  souk customer prefer C-00017 local 'attributes.origin = DE'\n"
     "  souk customer prefer C-00017 no-leather 'attributes.material = leather' --never\n"
     "  souk customer prefer C-00017 size 'options.size = S OR NOT options.size:*' --only --profile mia\n",
     {{"only", NULL, "recommend only items that match"}, {"never", NULL, "never recommend items that match"},
      {"profile", "PROFILE", "set it for this sub-profile"}, OPTION_REQUEST_ID}, cli_persona_prefer},
    {"customer unprefer", "CUSTOMER NAME", 2, 2, "delete a preference", NULL, "  souk customer unprefer C-00017 local\n",
     {{"profile", "PROFILE", "delete it from this sub-profile"}, OPTION_REQUEST_ID}, cli_persona_unprefer},
    {"customer delete-profile", "CUSTOMER PROFILE", 2, 2, "erase a sub-profile with its events and preferences", NULL,
     "  souk customer delete-profile C-00017 mia --yes\n", {{"yes", NULL, "confirm the deletion"}, OPTION_REQUEST_ID}, cli_persona_delete_profile},
    {"customer insights", "ID...", 1, 200, "show spend, favourites, churn risk and lifetime value",
     "Computed from the customer's events on every call. Churn risk is the probability of no purchase\n"
     "within the horizon, and EXPECTED is the spend within it. LIFETIME VALUE covers 365 days.\n",
     "  souk customer insights C-00017\n  souk customer insights C-00017 C-00018 --horizon-days 30 -o jsonl\n",
     {{"visitor", NULL, "the ids are visitor ids"}, {"horizon-days", "N", "days ahead to predict (default 90)"},
      {"as-of", "TIME", "ignore later events, and predict from this RFC 3339 time (default now)"}},
     cli_customer_insights},
    {"customer orders", "ID", 1, 1, "list the orders of a buyer, newest first",
     "A customer's orders include those of their sub-profiles and linked visitors.\n",
     "  souk customer orders C-00017\n  souk customer orders cookie-88 --visitor --limit 5\n",
     {{"visitor", NULL, "ID is a visitor id"}, OPTION_LIMIT},
     RPC_LIST("HoldService/ListOrders", "orders", &order_view, .arguments = {{"customer_id", bind_actor}})},
    {"customer timeline", "ID", 1, 1, "show a person's orders, discounts, triggers, variants and recommendations",
     "Newest first. A customer's timeline includes their sub-profiles, linked visitors and merged\n"
     "accounts. Recommendations are those whose impressions were recorded with an answer id.\n",
     "  souk customer timeline C-00017 --limit 20\n  souk customer timeline cookie-88 --visitor -o json\n",
     {{"visitor", NULL, "ID is a visitor id"}, OPTION_LIMIT},
     RPC_LIST("TimelineService/ListTimeline", "entries", &timeline_view, .arguments = {{"customer_id", bind_actor}})},
    {"customer export", "ID", 1, 1, "export everything stored for a customer or visitor",
     "Prints the profile, then every event, most recently recorded first, then those of sub-profiles\n"
     "and linked visitors. Triggers and redeemed promotions are included. -o jsonl streams any amount of\n"
     "data: {customer, persona, triggers, event_count}, one event per line, then one {redemption} per\n"
     "line. The other formats buffer it all.\n",
     "  souk customer export C-00017\n  souk customer export C-00017 -o jsonl > C-00017.jsonl\n"
     "  souk customer export cookie-88 --visitor -o json\n",
     {{"visitor", NULL, "ID is a visitor id"}},
     RPC_WITH(cli_customer_export, "CustomerService/ExportCustomer", NULL, &customer_export_view)},
    {"customer erase", "ID", 1, 1, "erase a customer or visitor permanently",
     "Deletes the profile, consent and events, and removes their effect on all recommendations. Prints\n"
     "a proof: shard, log index and time, what was removed, and which nodes confirmed. Erasing an\n"
     "unknown id succeeds and removes nothing. Export first if you need a copy, and stop sending\n"
     "events for the id: later ones create a new customer. Asks for confirmation; scripts pass --yes.\n"
     "A customer's sub-profiles, preferences and linked visitors are erased too. After a merge, erase the\n"
     "account that remained: a merged id covers only its own profile and events.\n",
     "  souk customer erase C-00017\n  souk customer erase C-00017 --yes -o json > proof.json\n"
     "  souk customer erase cookie-88 --visitor --yes\n",
     {{"visitor", NULL, "ID is a visitor id"}, {"yes", NULL, "skip the confirmation"}, OPTION_REQUEST_ID},
     RPC_WITH(cli_customer_erase, "CustomerService/EraseCustomer", "proof", &erasure_view,
              .arguments = {{"customer_id", bind_actor}}, .show = customer_show_erased)},
    {"customer purge", "", 0, 0, "remove erased customers from the files of every node now",
     "Nodes do this by themselves within erase_purge_s, an hour by default. This command starts it at\n"
     "once and waits until every node has finished. It covers all erasures made before it, but not\n"
     "backups. If you interrupt it, the nodes that have started go on.\n",
     "  souk customer purge\n  souk customer purge --timeout 10m -o json > purged.json\n",
     {{"timeout", "DURATION", "give up waiting after this long (1h)"}}, cli_customer_purge},

    {"events", "", 0, 0, "record customer events",
     "Events are stored even if their SKU is not in the catalogue. A misspelt SKU id is therefore not\n"
     "an error, and is never recommended.\n", NULL, {{NULL, NULL, NULL}}, NULL},
    {"events record", "KIND [SKU...]", 1, 200, "record events, which affect the next recommendation",
     "KIND is view, click, cart_add, wishlist or purchase (evidence for recommendations); cart_remove,\n"
     "cancel or return (undoes an earlier event); dismiss (hides the SKU from this actor); or search,\n"
     "rating, impression or store_visit (no evidence). Records one event per SKU. Unknown SKUs are\n"
     "accepted. An order with a buyer records its own purchases, cancellations and returns.\n",
     "  souk events record purchase MUG-RED TEA-GREEN --customer C-00017\n"
     "  souk events record view MUG-RED --visitor cookie-88\n",
     {{"customer", "CUSTOMER", "customer id", BIND("events.customer_id")},
      {"visitor", "VISITOR", "anonymous visitor id, such as a cookie", BIND("events.visitor_id")},
      {"session", "SESSION", "session id", BIND("events.session_id")},
      {"quantity", "N", "quantity of each SKU (1)", BIND("events.quantity", bind_number, 1, INT64_MAX)},
      {"time", "TIME", "time of the event (now)", BIND("events.occurred_time", bind_event_time)},
      {"detail", "TEXT", "free text, such as a search query, or a rating: 1 to 5, or 3/10", BIND("events.detail")},
      {"location", "LOCATION", "location of the event", BIND("events.location_id")},
      {"price", "AMOUNT", "unit price, such as '9.90 EUR'", BIND("events.price", bind_money)},
      {"profile", "PROFILE", "the customer's sub-profile, such as somebody they shop for", BIND("events.profile_id")},
      {"answer", "ANSWER_ID", "the recommendation that showed the SKUs, or the content that was shown", BIND("events.answer_id")},
      {"hold", "HOLD", "the order of a purchase, cancel or return; if it has a buyer, its own lines count instead", BIND("events.hold_id")},
      {"event-id", "ID", "idempotency key of a single event", BIND("events.event_id")}},
     RPC("EventService/RecordEvents", NULL, &recorded_events_view, .arguments = {{"events.kind", bind_event_kind}},
         .rest = {"events.sku_id", bind_each}, .defaults = "{\"events\": {\"quantity\": 1}}", .check = events_check,
         .show = events_show)},
};
/* clang-format on */

COMMAND_ROWS(customer, rows);
