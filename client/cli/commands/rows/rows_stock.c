/* SPDX-License-Identifier: Apache-2.0 */
/* The stock commands. */
#include "client/cli/commands/cmd_hold.h"
#include "client/cli/commands/cmd_source.h"
#include "client/cli/commands/cmd_stock.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
#define BIND_REASON(FIELD) BIND(FIELD, bind_enum, .prefix = "STOCK_REASON_", \
    .words = "receipt, sale, return, damage, loss, found, count, correction or import")
#define BIND_UNITS(FIELD) BIND(FIELD, bind_number, 0, INT64_MAX)

static const struct command rows[] = {
    {"stock", "", 0, 0, "read and change stock levels", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"stock get", "SKU [LOCATION]", 1, 2, "show the stock levels of one SKU",
     "available = on_hand - held - committed - damaged - quality_control - safety_stock\n",
     "  souk stock get MUG-RED\n  souk stock get MUG-RED berlin -o json\n",
     {{"channel", "CHANNEL", "show availability for this sales channel", BIND("channel")},
      OPTION_MAX_STALENESS},
     RPC_WITH(cli_stock_get, "StockService/GetStockLevel", "level", &level_view, .arguments = {{"sku_id"}, {"location_id"}})},
    {"stock list", "", 0, 0, "list stock levels", NULL,
     "  souk stock list --limit 20\n  souk stock list --location berlin\n  souk stock list --sku MUG-RED\n  souk stock list -o jsonl > levels.jsonl\n",
     {{"sku", "SKU", "only this SKU", BIND("sku_id")},
      {"location", "LOCATION", "only this location"}, OPTION_LIMIT, OPTION_MAX_STALENESS},
     RPC_LIST("StockService/ListStockLevels", "levels", &level_view, .check = stock_check_list,
         .filter = stock_is_at_location, .show = stock_show_list)},
    {"stock check", "SKU[:QTY][@LOCATION]...", 1, COMMAND_ARGUMENTS_MAX, "check availability without reserving",
     "Applies the rules of hold create: a single location must have the whole quantity of a line.\n"
     "Reports the location with the most units or, with --near, the nearest that has enough. Exits\n"
     "with 0 if every line is available, otherwise with 1.\n",
     "  souk stock check MUG-RED:2 TEA-GREEN\n"
     "  souk stock check MUG-RED:2 --channel web --location berlin,hamburg\n"
     "  souk stock check MUG-RED:2 --near 52.52,13.40 -o json | jq .all_available\n",
     {{"location", "LOCATION,...", "consider only these locations", BIND("location_ids", bind_ids, 1, 256)},
      {"channel", "CHANNEL", "count the stock available to this sales channel", BIND("channel")},
      {"near", "LATITUDE,LONGITUDE", "in degrees; pick the nearest location that has enough", BIND("near", bind_place)},
      {"backorder", NULL, "count the backorder limit as available", BIND("allow_backorder", bind_switch)},
      {"preorder", NULL, "count expected deliveries too; implies --backorder", BIND("allow_preorder", bind_switch)},
      {"partial", NULL, "check the other lines if a shard has no quorum", BIND("allow_partial", bind_switch)},
      OPTION_MAX_STALENESS},
     RPC("StockService/CheckAvailability", "results", &availability_view, "lines", .rest = {"lines", bind_hold_line},
         .show = stock_show_availability)},
    {"stock adjust", "SKU LOCATION QUANTITY", 3, 3, "add or subtract units",
     "QUANTITY is signed: +5 adds and -2 subtracts. A bucket cannot become negative.\n",
     "  souk stock adjust MUG-RED berlin +12 --reason receipt --reference PO-771\n"
     "  souk stock adjust MUG-RED berlin -1 --reason damage\n",
     {{"reason", "REASON", "receipt sale return damage loss found count correction", BIND_REASON("adjustment.reason")},
      {"bucket", "BUCKET", "on_hand (default), damaged, quality_control, incoming, safety_stock, backorder_limit", BIND("adjustment.bucket", bind_enum, .prefix = "STOCK_BUCKET_",
            .words = "on_hand, damaged, quality_control, incoming, safety_stock or backorder_limit")},
      OPTION_OCCURRED("adjustment."), OPTIONS_TRACE("adjustment."), OPTION_EXPIRES("adjustment."), OPTION_REFERENCE("adjustment."), OPTION_REQUEST_ID},
     RPC("StockService/AdjustStock", NULL, &level_response_view, .show = stock_show_write,
         .arguments = {{"adjustment.sku_id"}, {"adjustment.location_id"}, {"adjustment.quantity", bind_delta}})},
    {"stock batch", "FILE|-", 1, 1, "apply independent adjustments from a file",
     "Reads CSV with a header, or JSON Lines. Required columns: sku_id, location_id, delta. Optional:\n"
     "bucket, reason, reference, time, lot, expire_time, serials, request_id, request_time, and unit\n"
     "(such as kg; without it, delta counts the SKU's smallest step). For a continuous feed use\n"
     "souk stock stream, which deduplicates and resumes by row number.\n",
     "  souk stock batch receipts.csv\n"
     "  echo '{\"sku_id\": \"MUG-RED\", \"location_id\": \"berlin\", \"delta\": 5}' | souk stock batch -\n",
     {READER_OPTIONS}, cli_stock_batch},
    {"stock set", "SKU LOCATION [ON-HAND]", 2, 3, "set absolute stock values",
     "Without ON-HAND, writes only the buckets given as options.\n",
     "  souk stock set MUG-RED berlin 40 --reason count\n"
     "  souk stock set MUG-RED berlin 40 --expect 41      only if it is 41 now\n"
     "  souk stock set MUG-RED berlin --safety-stock 2\n",
     {{"expect", "N", "fail unless on_hand is currently N", BIND_UNITS("expected_on_hand")},
      OPTION_ETAG(""),
      {"safety-stock", "N", "buffer that holds cannot reserve", BIND_UNITS("safety_stock")},
      {"backorder-limit", "N", "units that may be reserved beyond the stock", BIND_UNITS("backorder_limit")},
      {"damaged", "N", "damaged units; subtracted from available even if they exceed on_hand", BIND_UNITS("damaged")},
      {"quality-control", "N", "units on hand that are being inspected", BIND_UNITS("quality_control")},
      {"incoming", "N", "units expected but not yet received", BIND_UNITS("incoming")},
      {"reason", "REASON", "count, correction, ...", BIND_REASON("reason")},
      OPTION_OCCURRED(""), OPTION_REFERENCE(""), OPTION_REQUEST_ID},
     RPC("StockService/SetStock", NULL, &level_response_view, .check = stock_check_set, .show = stock_show_write,
         .arguments = {{"sku_id"}, {"location_id"}, {"on_hand", bind_on_hand}})},
    {"stock move", "SKU QUANTITY FROM TO", 4, 4, "move units between locations or buckets",
     "FROM and TO are LOCATION or LOCATION/BUCKET. BUCKET is on_hand (sound units, the default),\n"
     "damaged, quality_control or incoming. Both sides change atomically, in one movement. Held and\n"
     "committed units cannot move, except into damaged or quality_control at the same location.\n",
     "  souk stock move MUG-RED 5 berlin hamburg                   transfer at once\n"
     "  souk stock move MUG-RED 5 berlin hamburg/incoming          ship\n"
     "  souk stock move MUG-RED 5 hamburg/incoming hamburg         receive\n"
     "  souk stock move MUG-RED 1 berlin berlin/damaged --reason damage\n",
     {{"reason", "REASON", "receipt sale return damage loss found count correction", BIND_REASON("reason")},
      OPTION_OCCURRED(""), OPTIONS_TRACE(""), OPTION_EXPIRES(""), OPTION_REFERENCE(""), OPTION_REQUEST_ID},
     RPC("StockService/MoveStock", NULL, &level_move_view, .show = stock_show_move,
         .arguments = {{"sku_id"}, {"quantity", bind_moved_quantity}, {"from_location_id", bind_stock_place},
                       {"to_location_id", bind_stock_place}})},
    {"stock allot", "SKU LOCATION CHANNEL=UNITS|PERCENT%...", 3, 18, "set aside units for sales channels",
     "A hold through a channel takes from that channel's allotment, then from the common units. Other\n"
     "holds take only common units. A percentage applies to available units and later receipts,\n"
     "rounded down. Naming a channel again resets its allotment and =0 removes it; other channels keep\n"
     "theirs.\n",
     "  souk stock allot MUG-RED berlin web=20 store=30%\n"
     "  souk hold create MUG-RED:2@berlin --channel web\n"
     "  souk stock get MUG-RED --channel web\n  souk stock allot MUG-RED berlin web=0\n",
     {OPTION_ETAG(""), OPTION_REQUEST_ID},
     RPC("StockService/AllotStock", "level", &level_view, .arguments = {{"sku_id"}, {"location_id"}},
         .rest = {"allotments", bind_allotment}, .show = stock_show_allotments)},
    {"stock lots", "[SKU [LOCATION]]", 0, 2, "list the lots or serial numbers in stock",
     "Covers the SKUs that have --lot-tracking. A level's lots are in the order in which they ship.\n"
     "Expired units count as damaged.\n",
     "  souk stock lots MILK\n  souk stock lots --location berlin --expiring 2026-12-01\n"
     "  souk stock lots PHONE --serials\n",
     {{"location", "LOCATION", "only at this location", BIND("location_id")},
      {"lot", "LOT", "only this lot", BIND("lot")},
      {"expiring", "TIME", "only lots that expire before this time", BIND("expire_before_time", bind_time)},
      {"serials", NULL, "list serial numbers instead of lots", BIND("serials", bind_switch)},
      {"blocked", NULL, "only blocked lots, in stock or not", BIND("blocked", bind_switch)},
      OPTION_LIMIT},
     RPC_LIST("LotService/ListLots", "lots", &lot_view, .arguments = {{"sku_id"}, {"location_id"}})},
    {"stock block", "SKU LOT", 2, 2, "stop a lot from being sold or shipped anywhere",
     "Moves the lot's sellable units to quality_control, now and whenever more arrive or return. The lot\n"
     "need not be in stock, so check the number of blocked units that is printed.\n",
     "  souk stock block JAM L7 --reason 'glass found'\n  souk hold buyers --sku JAM --lot L7\n",
     {{"reason", "TEXT", "why it is blocked", BIND("block.reason")}, OPTION_REQUEST_ID},
     RPC("LotService/BlockLot", NULL, &deleted_view, .arguments = {{"block.sku_id"}, {"block.lot"}}, .echo = "sku_id",
         .show = stock_show_block, .strict_text = true)},
    {"stock unblock", "SKU LOT", 2, 2, "lift the block of a lot",
     "Without --release, the lot's units stay in quality_control until you move them.\n",
     "  souk stock unblock JAM L7 --release\n",
     {{"release", NULL, "also make all of its units in quality_control sellable", BIND("release", bind_switch)}, OPTION_REQUEST_ID},
     RPC("LotService/UnblockLot", NULL, &deleted_view, .arguments = {{"sku_id"}, {"lot"}}, .echo = "sku_id",
         .strict_text = true)},
    {"stock movements", "[SKU [LOCATION]]", 0, 2, "list movements from the ledger",
     "Lists one SKU's movements newest first, or all movements shard by shard in log order. Times are\n"
     "log times in UTC; --since is inclusive and --until exclusive.\n",
     "  souk stock movements MUG-RED --limit 10\n"
     "  souk stock movements --reference PO-771\n"
     "  souk stock movements --location berlin --since 2026-11-01 --until 2026-12-01 -o jsonl\n",
     {{"location", "LOCATION", "only movements at this location", BIND("location_id")},
      {"since", "TIME", "at this time or later", BIND("start_time", bind_time)},
      {"until", "TIME", "before this time", BIND("end_time", bind_time)},
      {"reference", "TEXT", "with exactly this reference", BIND("reference")},
      {"lot", "LOT", "of this lot", BIND("lot")},
      {"serial", "SERIAL", "of the unit with this serial number", BIND("serial")},
      {"deleted", NULL, "include deleted SKUs with this id; oldest first", BIND("with_deleted", bind_switch)},
      OPTION_LIMIT},
     RPC_LIST("StockService/ListMovements", "movements", &movement_view, .arguments = {{"sku_id"}, {"location_id"}},
         .strict_text = true, .check = stock_check_movements, .explain_empty = stock_explain_no_movements)},
    {"stock forecast", "[SKU]", 0, 1, "forecast demand and suggest what to reorder",
     "Learns daily demand from the sales and committed holds in the ledger, up to yesterday (UTC).\n"
     "COVER is the days that the available units will last. REORDER brings available plus incoming\n"
     "units up to TARGET. Without SKU, forecasts every SKU, with one request each.\n",
     "  souk stock forecast MUG-RED --lead-days 14\n"
     "  souk stock forecast --location berlin --review-days 7 --reorder\n",
     {{"location", "LOCATION", "only this location"}, {"lead-days", "N", "days from order to receipt (default 7)"},
      {"review-days", "N", "days until you can order again (default 0)"},
      {"service-level", "P", "probability of not running out (default 0.95)"},
      {"history-days", "N", "days to learn from (default 180)"}, {"reorder", NULL, "only levels that need an order"}},
     cli_stock_forecast},
    {"stock review", "KIND", 1, 1, "list what to reorder, dead stock or lost demand",
     "Scans the whole catalogue, and lists the most urgent first. KIND is one of:\n"
     "  reorder  levels that need an order, as in `souk stock forecast`\n"
     "  dead     available units without demand in --days (default 90), and their value\n"
     "  lost     refused holds, and wishes and views while sold out, in --days (default 30)\n",
     "  souk stock review reorder --location berlin --lead-days 14 -o csv\n"
     "  souk stock review dead --days 180\n  souk stock review lost\n",
     {{"location", "LOCATION", "reorder, dead: only this location"}, {"days", "N", "dead, lost: days to look back"},
      {"lead-days", "N", "reorder: days from order to receipt (default 7)"},
      {"review-days", "N", "reorder: days until you can order again (default 0)"},
      {"service-level", "P", "reorder: probability of not running out (default 0.95)"},
      {"history-days", "N", "reorder: days to learn from (default 180)"}},
     cli_stock_review},
    {"stock count", "", 0, 0, "run a cycle count while the location keeps selling",
     "Starting a count records on_hand as the baseline. Closing it posts the differences from that\n"
     "baseline, so sales and receipts during the count are preserved. A location can have one open\n"
     "count.\n",
     "  souk stock count start INV-26 berlin\n  souk stock count submit INV-26 MUG-RED=11 TEA-GREEN=0\n"
     "  souk stock count close INV-26\n  souk stock movements --reference INV-26\n",
     {{NULL, NULL, NULL}}, NULL},
    {"stock count start", "COUNT LOCATION", 2, 2, "start a count at a location", NULL,
     "  souk stock count start INV-26 berlin\n"
     "  souk stock count start INV-26 berlin --at-submit     baseline taken at each submit\n",
     {{"at-submit", NULL, "take each SKU's baseline when its count is submitted", BIND("baseline", bind_switch, .words = "COUNT_BASELINE_SUBMIT")},
      OPTION_REQUEST_ID},
     RPC("StockService/StartCount", NULL, &count_start_view, .arguments = {{"count_id"}, {"location_id"}},
         .defaults = "{\"baseline\": \"COUNT_BASELINE_START\"}")},
    {"stock count submit", "COUNT [SKU=UNITS...]", 1, COMMAND_ARGUMENTS_MAX, "submit counted quantities",
     "Pass SKU=UNITS arguments, or --file with SKU,UNITS lines (the header sku_id,counted is\n"
     "optional). Submitting a SKU again replaces its count. SKUs that are never submitted are\n"
     "unchanged. A number counts the SKU's smallest step, unless the file has a column unit, such as kg.\n"
     "\n"
     "To count by lot, write SKU=UNITS:LOT or SKU=1:LOT#SERIAL, or give the file the columns lot, serial\n"
     "and expire_time. Such a submission replaces only the lots and serial numbers that it names. Those\n"
     "that are never submitted count as 0.\n",
     "  souk stock count submit INV-26 MUG-RED=11 TEA-GREEN=0\n"
     "  souk stock count submit INV-26 --file counted.csv\n",
     {{"file", "FILE|-", "lines of SKU,UNITS; - is stdin"}, REPEATED_UNITS_OPTION, OPTION_REQUEST_ID, READER_OPTIONS}, cli_stock_count_submit},
    {"stock count get", "COUNT", 1, 1, "show a count's progress and the differences it would post",
     "Lists up to 1,000 SKUs that differ from the baseline, so that you can recount before closing.\n",
     "  souk stock count get INV-26\n", {{NULL, NULL, NULL}},
     RPC("StockService/GetCount", NULL, &count_view, .arguments = {{"count_id"}}, .show = stock_show_count)},
    {"stock count close", "COUNT", 1, 1, "close a count and post its differences", NULL,
     "  souk stock count close INV-26\n  souk stock count close INV-26 --discard    post nothing\n",
     {{"discard", NULL, "discard the count without posting", BIND("discard", bind_switch)},
      OPTION_REQUEST_ID},
     RPC("StockService/CloseCount", NULL, &count_close_view, .arguments = {{"count_id"}}, .echo = "count_id")},
    {"stock audit", "", 0, 0, "recompute every level from the ledger",
     "Reads every level, sums its movements up to the same log position on the client, and compares\n"
     "each bucket. Writes can continue meanwhile. It also looks for units that are reserved for no hold\n"
     "(souk hold orphans). Prints the differences and the orphans, and exits with 3 if there are any.\n"
     "In CSV both are rows of one table: a difference has a bucket, and an orphan has a kind.\n",
     "  souk stock audit\n  souk stock audit -o json | jq .drift\n",
     {{"truncated", NULL, "old movements were deleted; implied while ledger_retention_s is set"}}, cli_stock_audit},

    {"stock stream", "FILE|-", 1, 1, "stream a warehouse system's updates, exactly once",
     "Reads CSV with a header. Required columns: sku_id, location_id, and delta (a change) or quantity\n"
     "(an absolute value). Optional: bucket, reason, reference, time (UTC). A row's number is its\n"
     "sequence number, so running the command again, even after a crash, resumes where it stopped. A\n"
     "quantity older than the source's last update of that level is skipped. A row with a delta may\n"
     "also have lot, expire_time and serials (with ';' between them). Numbers count the SKU's smallest\n"
     "step, unless the column unit names another, such as kg.\n"
     "\n"
     "Rejected rows go to the rejects file. Fix them there and stream that file under a new --source.\n"
     "A different file under an existing source is rejected, because its rows would be mistaken for\n"
     "duplicates.\n",
     "  souk stock stream movements.csv --source wms-berlin\n"
     "  souk stock stream movements.csv --source wms-berlin --follow     as the file grows, until Ctrl-C\n"
     "  journal | souk stock stream - --source till-4 --stop-on-error\n"
     "  souk stock stream movements.csv.rejects.csv --source wms-berlin-mended-1\n"
     "  souk stock stream all-again.csv --source wms-berlin --epoch 2    restart numbering after a restore\n",
     {{"source", "ID", "id of the sending system (required)"}, {"follow", NULL, "keep reading as the file grows"},
      {"epoch", "N", "raise it to restart row numbering at 1 (1)"},
      {"on-missing", "RULE", "for an unknown SKU: refuse (default), skip, create (as a draft)"},
      {"stop-on-error", NULL, "stop at the first rejected row; much slower"},
      {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"}, {"batch", "ROWS", "rows per message, 1 to 1000 (500; 50 with --stop-on-error)"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}, DRY_RUN_OPTION, READER_OPTIONS}, cli_stock_stream},

    {"stock watch", "[SKU...]", 0, COMMAND_ARGUMENTS_MAX, "stream current levels, then every change",
     "Watches the given SKUs, or all, until Ctrl-C, and resumes automatically after a lost connection.\n"
     "On exit it prints a token; pass it to --token to resume later, on any node, without gaps.\n",
     "  souk stock watch\n  souk stock watch MUG-RED TEA-GREEN --location berlin\n"
     "  souk stock watch --changes-only --alerts low_stock,back_in_stock --low-stock 3\n"
     "  souk stock watch --token TOKEN -o jsonl >> changes.jsonl\n",
     {{"location", "LOCATION,...", "only these locations"}, {"token", "TOKEN", "resume after this token and skip the initial snapshot"}, OPTION_TOKEN_FILE,
      {"changes-only", NULL, "skip the initial snapshot"},
      {"alerts", "ALERT,...", "only changes with these alerts: low_stock reorder_point back_in_stock shortfall hold_expired"},
      {"low-stock", "N", "raise low_stock when available falls to N (0)"},
      {"reorder-point", "N", "raise reorder_point when available + incoming falls to N"},
      {"limit", "N", "exit after N changes and the rest of their message"}, {"outage", "DURATION", "how long to keep reconnecting (60s)"}},
     RPC_WITH(cli_stock_watch, "StockService/WatchStock", NULL, &stock_watch_view)},

    {"source", "", 0, 0, "list and delete the senders of stock and catalogue streams", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"source list", "", 0, 0, "list stream sources and their positions",
     "A warehouse that is bound to locations sees only its own sources.\n",
     "  souk source list\n", {{NULL, NULL, NULL}}, cli_source_list},
    {"source delete", "SOURCE", 1, 1, "delete a stream source to free its place under sources_max",
     "Ends the source's stream and forgets its position. Stock does not change. The source opens\n"
     "again only with a higher --epoch, so that an old file is not applied twice by accident.\n",
     "  souk source delete wms-berlin-mended-1\n  souk source delete erp --catalog\n",
     {{"catalog", NULL, "SOURCE is one of souk sku stream"}, {"key", NULL, "SOURCE is a key from souk source list"}}, cli_source_delete},
};
/* clang-format on */

COMMAND_ROWS(stock, rows);
