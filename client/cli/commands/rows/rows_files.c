/* SPDX-License-Identifier: Apache-2.0 */
/* The import and export commands, and the Kafka connector. */
#include "client/cli/commands/cmd_price.h"
#include "client/cli/commands/rows/rows.h"

#define EXPORT_SINCE                                                                     \
    {                                                                                    \
        "since", "TIME", "only rows that changed at this time or later"                  \
    }
#define EXPORT_OPTIONS                                                                   \
    {"format", "FORMAT", "csv or jsonl (jsonl if FILE ends in .jsonl, else csv)"},       \
    {                                                                                    \
        "restart", NULL, "start again instead of resuming an unfinished export"          \
    }

/* Of the sets: what is made up, and the stock of the SKUs that are made. */
#define SET_OPTIONS(KIND)                                                                \
    {"kind", "KIND", "view, click, cart_add, wishlist, purchase (" KIND ")"},            \
        {"end", "TIME", "synthetic timestamps end before this time (2025-01-01)"},       \
        {"step", "DURATION", "interval between synthetic timestamps"},                   \
        {"stock", "N", "opening stock of each SKU that has none (1000000)"},             \
        {"location", "LOCATION", "location of that stock; created if missing (main)"},   \
        {"no-stock", NULL, "do not create stock"},                                       \
        {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"},                \
        {"batch", "ROWS", "rows per message, 1 to 1000 (750)"},                          \
    {                                                                                    \
        "outage", "DURATION", "how long to keep reconnecting (60s)"                      \
    }

/* clang-format off */
#define REPEATED_OPTION {"repeated", "RULE", "for rows with the same key that conflict: reject (default), last"}
#define GUARD_OPTIONS \
    {"max-changes", "N|P%", "write nothing if more levels or prices would change"}, \
    {"max-drastic", "N|P%", "write nothing if more would change drastically, as to zero"}, \
    {"undo", "FILE", "first save the changes in this file, for souk import undo"}, \
    {"yes", NULL, "do not ask before a mass change"}

static const struct command rows[] = {
    {"import", "", 0, 0, "import files; each row is applied exactly once",
     "Files are Excel .xlsx, or CSV, JSON Lines or a JSON array, plain or compressed. Columns are matched\n"
     "by name, in any order, case and spacing. Exports of Shopify, WooCommerce, Magento, Google Merchant,\n"
     "Amazon Personalize and Gorse are recognised by their header; for other files use --map and --set.\n"
     "Start with --dry-run, which shows how the file is understood and which levels or prices it changes.\n"
     "\n"
     "Importing a file again, even after an interruption, applies nothing twice. Rejected rows go to\n"
     "FILE.rejects.csv with their reason; correct them there and import that file. After creating a\n"
     "missing SKU or location, run the same command again.\n",
     NULL, {{NULL, NULL, NULL}}, NULL},
    {"import online-retail", "FILE", 1, 1, "import the UCI Online Retail invoices",
     "Creates SKUs (most frequent description and price), the location 'main', opening stock (one\n"
     "average month of sales), customers with their country, and a purchase or return event per line.\n"
     "An invoice without a customer becomes a visitor's session. Postage, fees, discounts, samples and\n"
     "stock corrections are skipped.\n",
     "  souk import online-retail online_retail.csv.xz\n", {NOTATION_OPTIONS, IMPORT_JOB_OPTIONS}, cli_import},
    {"import locations", "FILE", 1, 1, "import locations",
     "Columns: location_id,name,type,address,time_zone,latitude,longitude,channels,priority,disabled,supplied_by\n"
     "Fields without a column are unchanged. Coordinates are decimal degrees. Separate channels with\n"
     "';'.\n", "  souk import locations locations.csv\n", {REPEATED_OPTION, IMPORT_OPTIONS}, cli_import},
    {"import products", "FILE", 1, 1, "import products",
     "Columns: product_id,name,brand,category,axes\n"
     "axes is a JSON object that maps each axis name to its values. Fields without a column are\n"
     "unchanged. No SKUs are created; use souk sku generate.\n",
     "  souk import products products.csv\n", {REPEATED_OPTION, IMPORT_OPTIONS}, cli_import},
    {"import catalog", "FILE", 1, 1, "import SKUs",
     "Columns: sku_id,name,state,brand,category,price,currency\n"
     "Also accepted: product_id, cost, cost_currency, unit, unit_exponent, gtins and aliases\n"
     "(separated by ';'), attributes and options (JSON objects). category is a path with '/' or '>'.\n"
     "Any other column sets the text attribute of its name. A field without a column is unchanged, and\n"
     "so is a blank name or state. A row with neither updates an existing SKU, as in a price list.\n"
     "List prices are kept; souk import prices writes them.\n"
     "Also reads Shopify, WooCommerce and Magento product exports, and Google Merchant feeds.\n",
     "  souk import catalog catalog.csv.gz\n"
     "  souk import catalog products_export.csv --set currency=USD --dry-run\n"
     "  souk import catalog artikel.csv --map sku_id=Nummer --map price=Preis --decimal comma\n",
     {REPEATED_OPTION, GUARD_OPTIONS, IMPORT_OPTIONS}, cli_import},
    {"import codes", "FILE|-", 1, 1, "import single-use codes of another system",
     "The promotion needs importedCodes: true. The columns are code and, optionally, customer_id,\n"
     "expire_time and used. A bad row stops the import before any code is sent. Repeating it is safe.\n",
     "  souk import codes vouchers.csv --promotion gift-20 --where value=20\n"
     "  souk import codes leaked.csv --promotion gift-20 --remove\n",
     {{"promotion", "NAME", "the promotion that the codes open; required"},
      {"remove", NULL, "delete the codes instead"},
      {"dry-run", NULL, "show how the file is read, and import nothing"},
      {"repeated", "RULE", "for rows of one code that disagree: reject (default) or last"}, READER_OPTIONS}, cli_import_codes},
    {"import prices", "FILE", 1, 1, "import list prices and competitors' prices",
     "Columns: sku_id,price_list,price,currency,min_quantity,start_time,end_time,cost,competitor,remove,unit\n"
     "Each row is a souk price set: it replaces one price of an existing SKU and keeps the others. A row\n"
     "with yes in remove is a souk price unset, and needs no amount. end_time is exclusive.\n",
     "  souk import prices prices.csv\n  souk import prices us.xlsx --set price_list=us --set currency=USD\n"
     "  souk import prices feed.csv --set competitor=mugworld --set end_time=2027-02-01\n", {REPEATED_OPTION, GUARD_OPTIONS, IMPORT_OPTIONS}, cli_import},
    {"import orders", "FILE...", 1, COMMAND_ARGUMENTS_MAX, "record another system's orders, or compare them",
     "Columns: order_number,sku_id,quantity,shipped,unit_price,currency,customer_id,order_time,ship_time\n"
     "Also accepted: source, version, status, location_id, cancelled, returned, total (of the line),\n"
     "refund, line_reference, line_count, and the other fields of RecordOrder. A row is one line of an\n"
     "order; a JSON record with lines is a whole souk.v1.Order. Also reads souk export orders,\n"
     "and Shopify's. A row without a SKU is money alone, and a negative quantity is a return.\n"
     "\n"
     "An order's rows may be anywhere in the files, and one bad row rejects them all. A newer version\n"
     "replaces the whole order, and an older one is ignored. Units that are not in stock are backordered.\n",
     "  souk import orders open.csv --source webshop --shipped none\n"
     "  souk import orders 2025.csv 2026.csv --source webshop --shipped all --stock-included\n"
     "  souk import orders orders.jsonl --compare\n",
     {{"source", "NAME", "the system that owns the orders, if no column names it"},
      {"shipped", "all|none", "what has shipped of a row that does not say"},
      {"stock-included", NULL, "on_hand already reflects the shipments and returns"},
      {"overwrite", NULL, "also apply a version that Souk has already"},
      {"unordered", NULL, "faster, but scarce stock may not go to the oldest orders"},
      {"compare", NULL, "list the differences and change nothing; exit 1 if there are any"},
      {"compare-stock", NULL, "with --compare, also check where and when units moved, and that open ones are in stock"},
      {"partial", NULL, "with --compare, do not look for orders that only Souk has"},
      DRY_RUN_OPTION, READER_OPTIONS,
      {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}}, cli_import},
    {"import kits", "FILE", 1, 1, "import the parts of kits",
     "Columns: sku_id,parts, or sku_id,part,quantity with a row for each part\n"
     "parts is a JSON object such as {\"MUG\": 2, \"TEA\": 1}; a blank one makes the SKU a plain one. Import\n"
     "the catalog first.\n", "  souk import kits kits.csv\n", {REPEATED_UNITS_OPTION, IMPORT_OPTIONS}, cli_import},
    {"import identifiers", "FILE", 1, 1, "restore the history of aliases and GTINs",
     "Columns: identifier,sku_id\n"
     "Restores the output of souk export identifiers. Each identifier is assigned to its SKU\n"
     "permanently, even if the SKU does not exist or list it. To add new aliases, import the catalog\n"
     "instead.\n", "  souk import identifiers identifiers.csv\n", {IMPORT_OPTIONS}, cli_import},
    {"import allotments", "FILE", 1, 1, "import sales channel allotments",
     "Columns: sku_id,location_id,channel,allotted,taken,sold\n"
     "allotted is a number of units (20) or a share (12.5%), as in souk stock allot. taken and sold\n"
     "are the units that holds have used through this channel and in total; 0 for a new allotment.\n",
     "  souk import allotments allotments.csv\n", {REPEATED_OPTION, IMPORT_OPTIONS}, cli_import},
    {"import deliveries", "FILE", 1, 1, "import expected deliveries",
     "Columns: reference,sku_id,location_id,quantity,expected_time,received,transfer,transfer_lot,status,unit\n"
     "quantity includes the received units. Each row is a souk delivery put --already-incoming, so a\n"
     "level's incoming rises only as far as needed to cover its deliveries.\n",
     "  souk import deliveries purchase-orders.csv\n", {REPEATED_UNITS_OPTION, IMPORT_OPTIONS}, cli_import},
    {"import lots", "FILE", 1, 1, "give lots and serial numbers to units in stock",
     "Columns: sku_id,location_id,lot,serial,expire_time,on_hand,damaged,quality_control,incoming,status\n"
     "Import the stock first: this changes no quantity. A row without a serial says how many of a level's\n"
     "units are in the lot; a row with one gives that number to one unit. The SKU needs a lot_tracking.\n",
     "  souk import lots lots.csv\n", {REPEATED_UNITS_OPTION, IMPORT_OPTIONS}, cli_import},
    {"import stock", "FILE", 1, 1, "import stock levels",
     "Columns: sku_id,location_id,on_hand,reference\n"
     "Also sets damaged, quality_control, incoming, safety_stock and backorder_limit if those columns\n"
     "exist, and ignores held, committed and available. A file that was already imported changes\n"
     "nothing; --again NAME applies it again, once per name. A location can be given by its name.\n"
     "Goods sold by weight are counted in their smallest step, unless a column unit or --set unit=kg\n"
     "names the file's unit. A status such as quarantine keeps units from being sold. With lot, serial\n"
     "and expire_time, a level has a row for each lot.\n"
     "Also reads Shopify inventory, Magento source items, and the quantities in product exports.\n",
     "  souk import stock stock.csv\n  souk import stock stock.csv --again 2026-12-01\n",
     {{"net-of-orders", NULL, "the quantities lack the units of open orders, so add what is committed"},
      {"negative", "RULE", "for stock below 0: reject, or zero (the default for vendor formats)"},
      REPEATED_UNITS_OPTION, GUARD_OPTIONS,
      IMPORT_OPTIONS}, cli_import},
    {"import undo", "FILE", 1, 1, "take back the levels or prices of an import",
     "FILE was written by --undo of souk import stock, prices or catalog. Sales and receipts since the\n"
     "import are kept. A level or price that was corrected since is left alone and reported, with exit\n"
     "code 1. Running it again undoes nothing twice.\n",
     "  souk import stock stock.csv --undo stock.undo\n  souk import undo stock.undo\n",
     {{"dry-run", NULL, "count what would be undone, and change nothing"}}, cli_import_undo},
    {"import customers", "FILE", 1, 1, "import customer profiles",
     "Columns: customer_id,personalization_consent,evidence_consent,marketing_consent,attributes,souk_persona\n"
     "Any other column sets the text attribute of its name. Consent is yes or no, and is unchanged where\n"
     "the row gives none. Passwords, tokens and keys are not stored. Also reads Shopify customers.\n", "  souk import customers customers.csv\n", {REPEATED_OPTION,
      {"grant-consent", NULL, "let the file grant consent to existing customers too"}, IMPORT_OPTIONS}, cli_import},
    {"import events", "FILE", 1, 1,
     "import customer events",
     "Columns:\n"
     "  event_id,customer_id,visitor_id,kind,sku_id,session_id,quantity,price,currency,time,detail,location_id,\n"
     "  answer_id,profile_id,hold_id\n"
     "Fill customer_id or visitor_id. Each event counts once across all files: by its event_id, or else\n"
     "by its content. Equal rows within one file are separate events. Times are RFC 3339 with any offset,\n"
     "or Unix time. Unknown SKUs and locations are accepted. Also reads Shopify orders, Amazon Personalize\n"
     "interactions and Gorse feedback.\n",
     "  souk import events events.csv.xz\n", {IMPORT_OPTIONS}, cli_import},
    {"import sessions", "FILE", 1, 1, "import a session data set",
     "Format lines has one session per line, oldest first (Diginetica, YOOCHOOSE 1/64):\n"
     "    9 10\n"
     "    11 12 12 13\n"
     "    14 9 15\n"
     "Format clicks is a table, with Time in Unix seconds (Serenade, RSC15):\n"
     "    SessionId  ItemId  Time\n"
     "    10036      14957   1592337718.0\n"
     "    10036      14713   1592337765.0\n"
     "Each session becomes the visitor 'sess-N', where N is its line or SessionId. Format lines gets\n"
     "synthetic times: the last click of line n of N is at END - (N-n+1) * STEP (1s), and earlier\n"
     "clicks are 1 s apart. Missing SKUs are created. Empty lines are skipped.\n",
     "  souk import sessions train_sessions.txt.xz --end 2026-01-01\n",
     {{"format", "FORMAT", "lines or clicks (detected from the first line)"},
      {"prefix", "TEXT", "prefix of the visitor ids (sess-)"}, SET_OPTIONS("view")}, cli_import},
    {"import histories", "FILE", 1, 1, "import a data set of customer histories",
     "Each line has a customer and their items, oldest first (Gowalla, Amazon Beauty):\n"
     "    1 1 2 3 4 5\n"
     "    2 6 7 8 9\n"
     "    3 4 12 13\n"
     "Item i of c (from 0) gets the synthetic time END - (c-i) * STEP (1d). A STEP within the session\n"
     "gap makes the history one session. --attributes reads a JSON file such as {\"item\": [1, 2]} and\n"
     "gives each new SKU the flags attribute-1 and so on. --hold-out omits each customer's last items;\n"
     "import the file again without it to add them.\n",
     "  souk import histories Beauty.txt.xz --hold-out 2 --attributes item2attributes.json.xz\n",
     {{"attributes", "FILE", "JSON: item -> list of values"},
      {"hold-out", "N", "omit each customer's last N items (0)"}, SET_OPTIONS("purchase")}, cli_import},
    {"import baskets", "FILE", 1, 1, "import a basket data set",
     "Format lines has one basket of item names per line (Groceries):\n"
     "    citrus fruit,margarine\n"
     "    tropical fruit,yogurt,coffee\n"
     "    whole milk\n"
     "Characters not allowed in SKU ids become '-'. Line n of N becomes the visitor 'basket-n', at the\n"
     "synthetic time END - (N-n+1) * STEP (1d).\n"
     "Format json maps customers to their baskets, oldest first, between [-1] markers (Ta-Feng):\n"
     "    {\"1\": [[-1], [0, 1, 2], [3, 4], [-1]],\n"
     "     \"2\": [[-1], [5], [-1]]}\n"
     "Basket i of c (from 0) is at END - (c-i) * STEP. In the rejects file, lines count customers.\n",
     "  souk import baskets groceries.csv.xz\n  souk import baskets tafeng_history.json.xz --hold-out 1\n",
     {{"format", "FORMAT", "lines or json (detected from the first character)"},
      {"prefix", "TEXT", "prefix of the visitor ids (basket-)"},
      {"hold-out", "N", "omit each customer's last N baskets (0)"}, SET_OPTIONS("purchase")}, cli_import},

    {"export", "", 0, 0, "export data in the formats that import reads",
     "FILE appears when the export is complete, with FILE.stamp.json, which records the range of each\n"
     "shard's log that was read. Running an interrupted export again resumes it. - writes to stdout.\n"
     "Writes continue during an export, so it is not a snapshot: each level is as of its page.\n"
     "\n"
     "An export is not a backup: it has no holds, ledger history or visitor ids. To copy the rest into\n"
     "an empty node, use this order:\n"
     "  kinds='locations products catalog prices kits identifiers stock allotments lots deliveries customers events'\n"
     "  for kind in $kinds; do souk export $kind $kind.csv; done\n"
     "  for kind in $kinds; do souk --address NEW import $kind $kind.csv; done\n",
     NULL, {{NULL, NULL, NULL}}, NULL},
    {"export locations", "FILE|-", 1, 1, "export all locations", NULL,
     "  souk export locations locations.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export products", "FILE|-", 1, 1, "export all products with their axes", NULL,
     "  souk export products products.csv\n", {EXPORT_SINCE, EXPORT_OPTIONS}, cli_export},
    {"export prices", "FILE|-", 1, 1, "export all list prices and competitors' prices",
     "Base prices are in souk export catalog. Price histories are not exported.\n",
     "  souk export prices prices.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export kits", "FILE|-", 1, 1, "export the parts of all kits", NULL, "  souk export kits kits.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export identifiers", "FILE|-", 1, 1, "export every alias and GTIN ever assigned",
     "Includes retired identifiers and those of deleted SKUs, so that they stay reserved in a copy.\n",
     "  souk export identifiers identifiers.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export allotments", "FILE|-", 1, 1, "export sales channel allotments", NULL,
     "  souk export allotments allotments.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export deliveries", "FILE|-", 1, 1, "export the deliveries that have open units", NULL,
     "  souk export deliveries deliveries.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export lots", "FILE|-", 1, 1, "export the lots and serial numbers in stock",
     "A unit with a serial number has its own row, and also counts in the row of its lot.\n",
     "  souk export lots lots.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export catalog", "FILE|-", 1, 1, "export all SKUs",
     "attributes and options are JSON objects, in CSV too.\n",
     "  souk export catalog catalog.csv\n  souk export catalog - --format jsonl | jq .sku_id\n", {EXPORT_SINCE, EXPORT_OPTIONS}, cli_export},
    {"export stock", "FILE|-", 1, 1, "export all stock levels",
     "Holds are not exported. The held and committed columns are informational; import ignores them.\n",
     "  souk export stock stock.csv\n  souk export stock - | xz > stock.csv.xz\n", {EXPORT_SINCE, EXPORT_OPTIONS}, cli_export},
    {"export customers", "FILE|-", 1, 1, "export all customer profiles with their consent",
     "The column souk_persona has links, sub-profiles, preferences, merged accounts and visitors' consent.\n"
     "Import this file before the events, so that withdrawn consent stays withdrawn. The file contains\n"
     "personal data, and a later erasure does not remove it.\n",
     "  souk export customers customers.csv\n", {EXPORT_SINCE, EXPORT_OPTIONS}, cli_export},
    {"export events", "FILE|-", 1, 1, "export all customer events",
     "Visitors and customers of whom there are only events appear as anon:... because their ids are not stored\n"
     "in clear text. The file contains personal data, and a later erasure does not remove it.\n",
     "  souk export events events.jsonl\n  souk export events november.csv --since 2026-11-01 --until 2026-12-01\n",
     {{"since", "TIME", "that occurred at this time or later"}, {"until", "TIME", "that occurred before this time"}, EXPORT_OPTIONS}, cli_export},
    {"export orders", "FILE|-", 1, 1, "export the orders, one row per line",
     "Open and ended orders, as souk hold find lists them. An order that ends during the export may be\n"
     "there twice, and its later rows are right. Prices are those that a quote froze. An order with\n"
     "totals has no offered_price; the first row of each SKU has its subtotal, discount, total and refund.\n"
     "line_total and line_refund are each line's own; a kit's are the sums of its parts'.\n"
     "souk import orders --stock-included reads the file.\n",
     "  souk export orders orders.csv\n  souk export orders november.csv --since 2026-11-01 --until 2026-12-01\n",
     {{"since", "TIME", "created at this time or later"}, {"until", "TIME", "created before this time"},
      {"location", "LOCATION", "only orders with a line at this location"}, {"reference", "TEXT", "with exactly this reference"}, EXPORT_OPTIONS}, cli_export},
    {"export ledger", "FILE|-", 1, 1, "export the ledger, one row per movement and level",
     "A row has each bucket's value after the movement and its change; a level's changes sum to its\n"
     "value. shard_id, log_index and log_sub identify the movement. Times are log times in UTC.\n",
     "  souk export ledger ledger.csv\n"
     "  souk export ledger november.csv --since 2026-11-01 --until 2026-12-01 --location berlin\n",
     {{"since", "TIME", "at this time or later"}, {"until", "TIME", "before this time"},
      {"location", "LOCATION", "only movements at this location"}, {"reference", "TEXT", "with exactly this reference"}, EXPORT_OPTIONS}, cli_export},

    {"kafka", "FILE", 1, 1, "connect Kafka topics, in and out, until Ctrl-C",
     "FILE is a YAML document of the kind KafkaConnector. Its inputs apply stock updates, catalogue\n"
     "changes, orders and events exactly once, and send rejected records to a dead-letter topic. Its\n"
     "outputs publish changes of stock, orders and triggers at least once. Both resume after any failure.\n"
     "Run one process for each document.\n",
     "  souk kafka connector.yaml\n  souk kafka connector.yaml --once -o json\n",
     {{"once", NULL, "read the inputs to their end and exit; run no output"},
      {"skip-deleted", NULL, "go on although Kafka has deleted records that were not applied"},
      {"outage", "DURATION", "how long to keep reconnecting (no limit; 60s with --once)"}}, cli_kafka},
};
/* clang-format on */

COMMAND_ROWS(files, rows);
