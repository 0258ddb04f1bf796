/* SPDX-License-Identifier: Apache-2.0 */
/* The hold and order commands. */
#include "client/cli/commands/cmd_hold.h"
#include "client/cli/commands/cmd_orphan.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
#define RPC_HOLD(METHOD, ...) RPC("HoldService/" METHOD, NULL, &hold_response_view, __VA_ARGS__)
/* HOLD [SKU[:QTY][@LOCATION]...] */
#define HOLD_AND_LINES .arguments = {{"hold_id"}}, .rest = {"lines", bind_hold_line}, .strict_text = true
#define OPTIONS_BUYER \
    {"customer", "CUSTOMER", "the buyer, for whom the commit records a purchase", BIND("buyer.customer_id")}, \
    {"visitor", "VISITOR", "the buyer, if a guest", BIND("buyer.visitor_id")}, \
    {"profile", "PROFILE", "the customer's sub-profile that the purchase is for", BIND("buyer.profile_id")}, \
    {"session", "SESSION", "session id of the purchase", BIND("buyer.session_id")}, \
    {"answer", "ANSWER_ID", "the recommendation that led to the purchase", BIND("buyer.answer_id")}
#define OPTION_ORDER_QUOTE \
    {"quote", "TOKEN", "prices of the added units, from souk price quote --order HOLD --for-hold", BIND("quote_token")}
#define OPTION_LINE \
    {"line", "ID", "take the units from the line with this line_id (see -o json)", BIND("line.line_id", bind_number, 1, UINT16_MAX)}
#define OPTION_EVEN \
    {"even", NULL, "the added units carry the paid value of the others; nothing is charged or refunded", BIND("even_exchange", bind_switch)}

static const struct command rows[] = {
    {"hold", "", 0, 0, "reserve stock and take the reservation through checkout",
     "held -> committed -> fulfilled; held -> released | expired; committed -> cancelled\n", NULL,
     {{NULL, NULL, NULL}}, NULL},
    {"hold create", "SKU[:QTY][@LOCATION]...", 1, 200, "reserve units until a TTL expires",
     "Reserves all lines or none, unless --best-effort is given. A line without a location uses one\n"
     "that has enough: by priority, then the nearest with --near, else the fullest. If a SKU id ends\n"
     "in ':digits', add an explicit quantity such as ':1'.\n",
     "  souk hold create MUG-RED:2 --owner cart-19 --ttl 15m\n"
     "  souk hold create MUG-RED:3 --owner cart-19 --replaces HOLD      the cart has changed\n"
     "  souk hold create MUG-RED:2@berlin TEA-GREEN -o json\n"
     "  souk hold create MUG-RED:2 --near 52.52,13.40\n",
     {{"owner", "OWNER", "owner of the hold, such as a cart or customer id", BIND("owner")},
      {"ttl", "DURATION", "time until the hold expires (15m)", BIND("ttl", bind_duration)},
      {"best-effort", NULL, "reserve what is available, at least one unit", BIND("mode", bind_switch, .words = "HOLD_MODE_BEST_EFFORT")},
      {"backorder", NULL, "count the backorder limit as available", BIND("allow_backorder", bind_switch)},
      {"preorder", NULL, "let lines wait for expected deliveries too; implies --backorder", BIND("allow_preorder", bind_switch)},
      {"channel", "CHANNEL", "sales channel whose allotment may be used", BIND("channel")},
      {"near", "LATITUDE,LONGITUDE", "delivery point in degrees; pick the nearest location", BIND("near", bind_place)},
      {"split", NULL, "let a line draw on several locations if no single one has enough", BIND("allow_split", bind_switch)},
      {"fewest-parcels", NULL, "take the lines from as few locations as possible", BIND("fewest_parcels", bind_switch)},
      {"substitutes", "N", "if stock is short, suggest N similar SKUs that are in stock", BIND("substitutes", bind_number, 0, 20)},
      {"quote", "TOKEN", "freeze the prices of souk price quote --for-hold", BIND("quote_token")},
      {"replaces", "HOLD,...", "atomically replace these holds of the same owner", BIND("replaces", bind_items)},
      OPTIONS_BUYER, OPTION_REFERENCE(""), OPTION_REQUEST_ID},
     RPC_HOLD("CreateHold", .rest = {"lines", bind_hold_line}, .defaults = "{\"mode\": \"HOLD_MODE_ALL_OR_NOTHING\"}",
         .strict_text = true, .check = hold_check_create, .explain = hold_explain_create, .amend = hold_amend_create)},
    {"hold get", "HOLD", 1, 1, "show one hold", NULL, "  souk hold get HOLD\n", {OPTION_MAX_STALENESS},
     RPC_HOLD("GetHold", .arguments = {{"hold_id"}}, .strict_text = true)},
    {"hold lookup", "SOURCE NUMBER", 2, 2, "show the order that another system has recorded under a number", NULL,
     "  souk hold lookup webshop 1001\n", {{NULL, NULL, NULL}},
     RPC("OrderService/GetOrder", NULL, &order_response_view, .arguments = {{"source"}, {"order_number"}}, .strict_text = true)},
    {"hold list", "", 0, 0, "list the holds of an owner",
     "Lists held and committed holds unless --state is given. Ended holds are kept for up to 24 hours.\n",
     "  souk hold list --owner cart-19\n  souk hold list --owner cart-19 --state expired,released\n",
     {{"owner", "OWNER", "owner of the holds (required)", BIND("owner")},
      {"state", "STATE,...", "all, or some of held committed fulfilled released expired cancelled (held,committed)"},
      OPTION_LIMIT, OPTION_MAX_STALENESS},
     RPC_LIST("HoldService/ListHolds", "holds", &hold_view, .check = hold_check_list, .filter = hold_has_state)},
    {"hold find", "", 0, 0, "find orders by SKU, location, reference or state",
     "An order is a hold that was committed. It must match all options.\n",
     "  souk hold find --reference order-88\n  souk hold find --location berlin --ready\n"
     "  souk hold find --sku MUG-RED --state committed\n",
     {{"sku", "SKU", "with a line of this SKU", BIND("sku_id")},
      {"location", "LOCATION", "with a line at this location", BIND("location_id")},
      {"reference", "TEXT", "with exactly this reference", BIND("reference")},
      {"state", "STATE,...", "some of committed, fulfilled, cancelled (all)", BIND("states", bind_order_states)},
      {"ready", NULL, "with open units that could all ship now", BIND("ready_to_ship", bind_switch)},
      {"since", "TIME", "created at this time or later", BIND("start_time", bind_time)},
      {"until", "TIME", "created before this time", BIND("end_time", bind_time)},
      {"newest-first", NULL, "sort by time of creation, descending", BIND("newest_first", bind_switch)},
      OPTION_LIMIT, OPTION_MAX_STALENESS},
     RPC_LIST("HoldService/SearchOrders", "orders", &order_view)},
    {"hold commit", "HOLD [SKU[:QTY][@LOCATION]...]", 1, 1 + SOUK_HOLD_LINES_MAX,
     "mark a hold as sold, so that it no longer expires",
     "If lines are given, only those are sold and the rest of the hold is released. A buyer replaces\n"
     "the one that the hold was created with.\n",
     "  souk hold commit HOLD --customer C-00017\n  souk hold commit HOLD MUG-RED:1\n"
     "  souk hold commit HOLD --retake      payment arrived after the expiry\n",
     {{"retake", NULL, "if the hold has expired, reserve its units again if they are available", BIND("late_commit", bind_switch, .words = "LATE_COMMIT_RETAKE")},
      {"require-stock", NULL, "fail if reserved units are no longer on hand", BIND("require_stock", bind_switch)},
      OPTIONS_BUYER, OPTION_REQUEST_ID},
     RPC_HOLD("CommitHold", HOLD_AND_LINES, .check = hold_check_buyer)},
    {"hold release", "HOLD", 1, 1, "release a hold, making its units available", NULL, "  souk hold release HOLD\n",
     {OPTION_REQUEST_ID},
     RPC_HOLD("ReleaseHold", .arguments = {{"hold_id"}})},
    {"hold extend", "HOLD [TTL]", 1, 2, "extend a hold; the TTL counts from now", NULL,
     "  souk hold extend HOLD --ttl 30m\n  souk hold extend HOLD 30m\n",
     {{"ttl", "DURATION", "alternative to the TTL argument; one of them is required", BIND("ttl", bind_duration)},
      OPTION_REQUEST_ID},
     RPC_HOLD("ExtendHold", .arguments = {{"hold_id"}, {"ttl", bind_ttl}}, .check = hold_check_extend)},
    {"hold fulfil", "HOLD [SKU[:QTY][@LOCATION]...]", 1, 1 + SOUK_HOLD_LINES_MAX, "ship a committed hold, or part of it",
     "Removes the given units from on_hand, or all open ones. If a line is short or backordered,\n"
     "nothing ships. With --occurred, the units have already left, so stock is not checked.\n",
     "  souk hold fulfil HOLD\n  souk hold fulfil HOLD MUG-RED:1\n  souk hold fulfil HOLD PHONE:2 --serials A17,A18\n",
     {{"deducted", NULL, "another system has already taken the units out of on_hand", BIND("already_deducted", bind_switch)},
      {"id", "ID", "the shipment's id, under which other systems may report it too", BIND("shipment_id")},
      OPTION_OCCURRED(""), OPTIONS_TRACE("line."), OPTION_LINE, OPTION_REQUEST_ID},
     RPC_HOLD("FulfilHold", HOLD_AND_LINES, .check = hold_check_lines)},
    {"hold cancel", "HOLD [SKU[:QTY][@LOCATION]...]", 1, 1 + SOUK_HOLD_LINES_MAX, "cancel a committed hold, or part of it",
     "Makes the given units available again, or all that have not shipped. If the order has totals,\n"
     "refund is what was paid for them.\n",
     "  souk hold cancel HOLD\n  souk hold cancel HOLD MUG-RED:1\n", {OPTION_LINE, OPTION_REQUEST_ID},
     RPC_HOLD("CancelHold", HOLD_AND_LINES, .check = hold_check_lines)},
    {"hold preview-refund", "HOLD", 1, 1, "show what a cancellation or a return would refund",
     "Changes nothing. Without options, it previews the cancellation of all open units.\n",
     "  souk hold preview-refund HOLD\n  souk hold preview-refund HOLD --return MUG-RED:1\n",
     {{"cancel", "SKU[:QTY][@LOCATION]", "open units; may be repeated", BIND("cancel_lines", bind_hold_line, .repeats = true)},
      {"return", "SKU[:QTY][@LOCATION]", "shipped units; may be repeated", BIND("return_lines", bind_hold_line, .repeats = true)}},
     RPC("OrderService/PreviewRefund", NULL, &refund_view, .arguments = {{"hold_id"}}, .strict_text = true)},
    {"hold edit", "HOLD add|remove SKU[:QTY][@LOCATION]...", 3, 1 + SOUK_HOLD_LINES_MAX, "add units to a committed hold and remove others",
     "All of the edit happens, or none. To change a hold that is not committed yet, use\n"
     "souk hold create --replaces. Adding units to an order that has totals requires --quote or --even.\n",
     "  souk hold edit HOLD remove MUG-RED:1 add MUG-BLUE:1\n",
     {{"near", "LATITUDE,LONGITUDE", "delivery point in degrees; pick the nearest location", BIND("near", bind_place)},
      OPTION_ORDER_QUOTE, OPTION_EVEN, OPTION_REQUEST_ID},
     RPC_HOLD("EditHold", .arguments = {{"hold_id"}}, .rest = {"lines", bind_edit_line}, .strict_text = true,
         .check = hold_check_quote)},
    {"hold move", "HOLD [SKU[:QTY][@LOCATION]...]", 1, 1 + SOUK_HOLD_LINES_MAX, "move open units of an order to another location",
     "The other location must have them in stock. They keep their price and promotion. LOCATION is\n"
     "where they are now. Without lines, all open units move to --to; without --to as well, the\n"
     "backordered ones move to wherever they are in stock.\n",
     "  souk hold move HOLD --to store-7\n  souk hold move HOLD MUG-RED:1 --to hamburg\n  souk hold move HOLD\n",
     {{"to", "LOCATION", "the new location (one that has enough)", BIND("to_location_id")},
      {"near", "LATITUDE,LONGITUDE", "delivery point in degrees; pick the nearest location", BIND("near", bind_place)},
      OPTION_LINE, OPTION_REQUEST_ID},
     RPC_HOLD("MoveHold", HOLD_AND_LINES, .check = hold_check_lines)},
    {"hold unship", "HOLD [SKU[:QTY][@LOCATION]...]", 1, 1 + SOUK_HOLD_LINES_MAX, "undo a shipment that was recorded by mistake",
     "The given units, or all that shipped and were not returned, are on hand and committed again.\n",
     "  souk hold unship HOLD\n  souk hold unship HOLD PHONE:1 --serials A17\n",
     {{"on-hand-stays", NULL, "on_hand includes the units already, as after a mistaken --deducted", BIND("already_on_hand", bind_switch)},
      OPTION_OCCURRED(""), OPTIONS_TRACE("line."), OPTION_LINE, OPTION_REQUEST_ID},
     RPC_HOLD("UndoShipment", HOLD_AND_LINES, .check = hold_check_lines)},
    {"hold return", "HOLD SKU[:QTY][@LOCATION]...", 2, 1 + SOUK_HOLD_LINES_MAX, "take shipped units back into stock",
     "An order cannot take back more than it shipped. LOCATION is the one that shipped the units.\n"
     "If the order has totals, refund is what was paid for these units.\n",
     "  souk hold return HOLD MUG-RED:1\n  souk hold return HOLD MUG-RED:1 --damaged --to hamburg\n"
     "  souk hold return HOLD MUG-RED:1 --exchange MUG-BLUE:1 --quote TOKEN\n",
     {{"damaged", NULL, "the units are not sellable", BIND("line.damaged", bind_switch)},
      {"inspect", NULL, "the units go to quality_control", BIND("line.inspect", bind_switch)},
      {"lost", NULL, "the units count as returned, but do not come back", BIND("line.lost", bind_switch)},
      {"to", "LOCATION", "where they arrive (where they shipped from)", BIND("line.to_location_id")},
      {"id", "ID", "the return's id, under which other systems may report it too", BIND("return_id")},
      {"exchange", "SKU[:QTY][@LOCATION]", "atomically add these units to the order; may be repeated", BIND("exchange", bind_hold_line, .repeats = true)},
      OPTION_ORDER_QUOTE, OPTION_EVEN,
      OPTION_OCCURRED(""), OPTIONS_TRACE("line."), OPTION_LINE, OPTION_REQUEST_ID},
     RPC_HOLD("ReturnHold", HOLD_AND_LINES, .check = hold_check_lines)},
    {"hold merge", "HOLD OTHER", 2, 2, "move all lines of OTHER into HOLD",
     "Both must be held, through the same channel. The units stay reserved, and OTHER ends as released.\n",
     "  souk hold merge HOLD OTHER\n", {OPTION_REQUEST_ID},
     RPC_HOLD("MergeHolds", .arguments = {{"hold_id"}, {"from_hold_id"}}, .strict_text = true)},
    {"hold buyers", "[HOLD...]", 0, COMMAND_ARGUMENTS_MAX, "show who bought these orders, a lot or a serial number",
     "For a recall, --lot and --serial find the orders that shipped them, unless that was undone. An order\n"
     "names nobody if it has no buyer, or if the buyer was erased.\n",
     "  souk hold buyers --lot L7 --sku PHONE -o csv\n  souk hold buyers --serial A17\n  souk hold buyers HOLD\n",
     {{"lot", "LOT", "orders that shipped units of this lot", BIND("lot")},
      {"serial", "SERIAL", "orders that shipped the unit with this serial number", BIND("serial")},
      {"sku", "SKU", "only shipments of this SKU", BIND("sku_id")}},
     RPC_WITH(cli_hold_buyers, "StockService/ListMovements")},
    {"hold watch", "[HOLD...]", 0, COMMAND_ARGUMENTS_MAX, "stream current holds, then every change",
     "Watches the given holds, an owner's holds, or all, until Ctrl-C. Changes are created, extended,\n"
     "committed, fulfilled, released, expired, cancelled, partly_fulfilled, edited, returned, merged,\n"
     "backorder_changed, moved, shipment_undone and recorded.\n"
     "The watch resumes automatically after a lost connection. On exit it prints a token;\n"
     "pass it to --token to resume later without gaps.\n",
     "  souk hold watch\n  souk hold watch --owner cart-19\n  souk hold watch HOLD --limit 1     wait for its next change\n"
     "  souk hold watch --token TOKEN -o jsonl >> holds.jsonl\n",
     {{"owner", "OWNER", "only this owner's holds"}, {"token", "TOKEN", "resume after this token and skip the initial snapshot"}, OPTION_TOKEN_FILE,
      {"changes-only", NULL, "skip the initial snapshot"}, {"limit", "N", "exit after N changes and the rest of their message"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}},
     RPC_WITH(cli_hold_watch, "HoldService/WatchHolds", NULL, &hold_watch_view)},

    {"hold stream", "FILE|-", 1, 1, "create many holds over one stream",
     "Creates one hold per row of a CSV file with a header, or of JSON Lines. The column lines is\n"
     "required and has the arguments of souk hold create, separated by spaces. Optional: owner, ttl,\n"
     "reference, channel, near, best_effort and backorder (yes or no), request_id, request_time.\n"
     "Quantities count the SKU's smallest step; a column unit is not applied.\n"
     "Results name their row and may arrive in any order; a rejected row does not stop the others.\n"
     "Rows with a request_id (and a request_time, unless the id is a UUIDv7) are idempotent.\n",
     "  souk hold stream carts.csv\n"
     "  tail -f carts.jsonl | souk hold stream - -o jsonl\n"
     "  echo '{\"lines\": \"MUG-RED:2 TEA-GREEN\", \"owner\": \"cart-19\"}' | souk hold stream -\n",
     {{"window", "N", "holds in flight, 1 to 1024 (512)"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}, READER_OPTIONS}, cli_hold_stream},
    {"hold batch", "FILE|-", 1, 1, "create many holds in batches of up to 1000",
     "Reads the same rows as souk hold stream. Results are in row order.\n",
     "  souk hold batch carts.csv -o json | jq .held\n", {READER_OPTIONS}, cli_hold_batch},

    {"hold orphans", "", 0, 0, "list what is reserved for holds that a recovery lost",
     "Lists held and committed units, prepared changes and promotion uses that their hold does not\n"
     "account for. Only soukd --recover leaves them, when it loses a shard or recent writes.\n"
     "The kind unreserved is the reverse: an open hold whose units are no longer reserved. Ship, release\n"
     "or cancel that hold; souk hold release-orphans skips it.\n",
     "  souk hold orphans\n", {{NULL, NULL, NULL}}, cli_hold_orphans},
    {"hold release-orphans", "[HOLD...]", 0, COMMAND_ARGUMENTS_MAX, "end what souk hold orphans lists",
     "Makes the units available again and gives the promotion uses back, with rows in the ledger.\n"
     "Units that the order records as shipped leave on_hand instead. What a hold accounts for is\n"
     "never touched, so the command is safe to repeat.\n",
     "  souk hold release-orphans HOLD --shipped     the warehouse has shipped this order\n"
     "  souk hold release-orphans --all\n",
     {{"all", NULL, "release the orphans of every hold"},
      {"shipped", NULL, "deduct the units from on_hand, and keep the promotion uses"}}, cli_hold_release_orphans},
};
/* clang-format on */

COMMAND_ROWS(hold, rows);
