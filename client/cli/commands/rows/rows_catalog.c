/* SPDX-License-Identifier: Apache-2.0 */
/* The SKU, product and location commands. */
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"sku", "", 0, 0, "manage the SKU catalogue", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"sku get", "SKU...", 1, COMMAND_ARGUMENTS_MAX, "show one or more SKUs", NULL, "  souk sku get MUG-RED\n",
     {OPTION_MAX_STALENESS}, cli_sku_get},
    {"sku list", "", 0, 0, "list all SKUs", NULL, "  souk sku list --limit 20\n  souk sku list -o jsonl > skus.jsonl\n",
     {OPTION_LIMIT, OPTION_MAX_STALENESS}, cli_sku_list},
    {"sku put", "SKU [NAME=VALUE...]", 1, 65, "create a SKU or update the given fields",
     "NAME=VALUE sets an attribute. Fields that are not given keep their values. Attributes are\n"
     "replaced as a set, so give all of them or none.\n",
     "  souk sku put MUG-RED colour=red size=small\n"
     "  souk sku put MUG-RED --name 'Red mug' --price '7.90 EUR' --category Home/Kitchen/Mugs\n"
     "  souk sku put MUG-RED --gtins 4006381333931 --aliases OLD-7,supplier:19\n"
     "  souk sku put MUG-RED --state retired\n",
     {{"name", "TEXT", "display name"}, {"price", "AMOUNT", "'7.90 EUR'"}, {"brand", "TEXT", "brand name"},
      {"category", "A/B/C", "category path, root first"}, {"state", "STATE", "draft, active, retired"},
      {"product", "PRODUCT", "product of which this SKU is a variant"}, {"cost", "AMOUNT", "purchase cost"},
      {"unit", "UNIT", "piece, kg"}, {"unit-exponent", "N", "quantities count 10^-N units (0)"},
      {"gtins", "GTIN,...", "GTINs; replaces the list"}, {"aliases", "ID,...", "alternative ids; replaces the list"},
      {"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_sku_put},
    {"sku tracking", "SKU [tracked|untracked]", 1, 2, "show or set whether a SKU has stock",
     "An untracked SKU, such as a download or a service, has no levels and is always available.\n",
     "  souk sku tracking GIFT-CARD untracked\n", {OPTION_REQUEST_ID}, cli_sku_tracking},
    {"sku resolve", "IDENTIFIER", 1, 1, "find a SKU by id, GTIN or alias",
     "A GTIN matches in any of its lengths. An identifier that a SKU no longer lists still resolves to\n"
     "it, marked as retired, and is never reassigned.\n",
     "  souk sku resolve 4006381333931\n  souk sku resolve OLD-7 -o json\n", {{NULL, NULL, NULL}}, cli_sku_resolve},
    {"sku stream", "FILE|-", 1, 1, "stream another system's catalogue changes, exactly once",
     "Reads CSV with the columns of souk import catalog; only sku_id is required. Fields without a\n"
     "column, and an empty name or state, are unchanged. A row with yes in the column 'deleted'\n"
     "deletes its SKU. As in souk stock stream, a row's number is its sequence number, so running the\n"
     "command again resumes where it stopped.\n",
     "  souk sku stream changes.csv --source erp\n"
     "  souk sku stream changes.csv --source erp --follow     as the file grows, until Ctrl-C\n",
     {{"source", "ID", "id of the sending system (required)"}, {"follow", NULL, "keep reading as the file grows"},
      {"epoch", "N", "raise it to restart row numbering at 1 (1)"},
      {"on-missing", "RULE", "for deleting an unknown SKU: refuse (default), skip"},
      {"stop-on-error", NULL, "stop at the first rejected row; much slower"},
      {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"}, {"batch", "ROWS", "rows per message, 1 to 1000 (500; 50 with --stop-on-error)"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}, DRY_RUN_OPTION, READER_OPTIONS}, cli_sku_stream},
    {"sku delete", "SKU", 1, 1, "delete a SKU that has neither stock nor holds", NULL, "  souk sku delete MUG-RED\n",
     {{"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_sku_delete},

    {"sku generate", "PRODUCT [NAME=VALUE...]", 1, 65, "create a SKU for every combination of a product's axes",
     "Existing SKUs are unchanged, so after adding a value to an axis this creates only the missing\n"
     "ones. Colliding ids are detected before anything is written. In --code, {product} is the product\n"
     "id, {size} the value of that axis and {size:2} its first two characters; the default joins the\n"
     "product id and all values with '-'. Options and NAME=VALUE attributes apply to every new SKU.\n",
     "  souk product put SHIRT size=S,M,L colour=red,blue --name Shirt\n"
     "  souk sku generate SHIRT --code '{product}-{size}-{colour:3}' --price '19.90 EUR' --dry-run\n"
     "  souk sku generate SHIRT --code '{product}-{size}-{colour:3}' --price '19.90 EUR'\n",
     {{"code", "TEMPLATE", "template of the SKU ids"}, {"dry-run", NULL, "show the SKUs without creating them"},
      {"price", "AMOUNT", "'7.90 EUR'"}, {"cost", "AMOUNT", "purchase cost"}, {"brand", "TEXT", "default: the product's"},
      {"category", "A/B/C", "default: the product's"}, {"state", "STATE", "draft, active (default), retired"},
      {"unit", "UNIT", "piece, kg"}, {"unit-exponent", "N", "quantities count 10^-N units (0)"}, OPTION_REQUEST_ID}, cli_sku_generate},

    {"product", "", 0, 0, "manage products, which group variant SKUs",
     "A product has option axes such as size and colour; souk sku generate creates its SKUs.\n", NULL, {{NULL, NULL, NULL}}, NULL},
    {"product get", "PRODUCT", 1, 1, "show one product", NULL, "  souk product get SHIRT\n", {{NULL, NULL, NULL}}, cli_product_get},
    {"product list", "", 0, 0, "list all products", NULL, "  souk product list --limit 20\n", {OPTION_LIMIT}, cli_product_list},
    {"product put", "PRODUCT [AXIS=VALUE,...]...", 1, 17, "create a product or update the given fields",
     "Fields that are not given keep their values. Axes are replaced as a set, so give all of them or\n"
     "none. Existing SKUs are unchanged.\n",
     "  souk product put SHIRT size=S,M,L 'colour=red,off white' --name Shirt --category Clothes/Shirts\n"
     "  souk product put SHIRT --brand Acme\n",
     {{"name", "TEXT", "display name"}, {"brand", "TEXT", "brand name"}, {"category", "A/B/C", "category path, root first"},
      {"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_product_put},
    {"product delete", "PRODUCT", 1, 1, "delete a product and keep its SKUs", NULL, "  souk product delete SHIRT\n",
     {{"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_product_delete},

    {"location", "", 0, 0, "manage warehouses and stores", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"location get", "LOCATION", 1, 1, "show one location", NULL, "  souk location get berlin\n", {{NULL, NULL, NULL}}, cli_location_get},
    {"location list", "", 0, 0, "list all locations", NULL, "  souk location list\n", {OPTION_LIMIT}, cli_location_list},
    {"location put", "LOCATION", 1, 1, "create a location or update the given fields",
     "A location's stock is sold through the channels it lists, or through all if it lists none.\n"
     "Coordinates are decimal degrees and are used by --near.\n",
     "  souk location put berlin --name 'Berlin, Torstr.' --type store --time-zone Europe/Berlin\n"
     "  souk location put berlin --latitude 52.5298 --longitude 13.4014 --channels web,store\n",
     {{"name", "TEXT", "display name"}, {"type", "TYPE", "warehouse (default), store, supplier, transit"},
      {"place", "TEXT", "postal address"}, {"latitude", "DEGREES", "north of the equator, -90 to 90"},
      {"longitude", "DEGREES", "east of Greenwich, -180 to 180"}, {"time-zone", "ZONE", "Europe/Berlin"},
      {"channels", "NAME,NAME...", "sales channels served; '' means all"}, {"etag", "ETAG", "fail unless the current etag matches"},
      OPTION_REQUEST_ID}, cli_location_put},
};
/* clang-format on */

COMMAND_ROWS(catalog, rows);
