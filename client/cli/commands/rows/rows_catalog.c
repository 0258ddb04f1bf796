/* SPDX-License-Identifier: Apache-2.0 */
/* The SKU, product and location commands. */
#include "client/cli/commands/cmd_catalog.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
#define BIND_STATE(FIELD) BIND(FIELD, bind_enum, .prefix = "SKU_STATE_", .words = "draft, active or retired")

static const struct command rows[] = {
    {"sku", "", 0, 0, "manage the SKU catalogue", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"sku get", "SKU...", 1, COMMAND_ARGUMENTS_MAX, "show one or more SKUs", NULL, "  souk sku get MUG-RED\n",
     {OPTION_MAX_STALENESS},
     RPC_WITH(cli_sku_get, "CatalogService/GetSku", "sku", &sku_view, .arguments = {{"sku_id"}})},
    {"sku list", "", 0, 0, "list all SKUs, or those that match",
     "--query and --filter are those of souk rec, but the list is not ranked and includes SKUs that are\n"
     "out of stock or not active.\n",
     "  souk sku list --limit 20\n  souk sku list --query 'red mug' --filter 'price < 10'\n  souk sku list -o jsonl > skus.jsonl\n",
     {{"query", "WORDS", "only SKUs with these words; the last may be a prefix", BIND("query")},
      {"language", "LANGUAGE", "of --query, such as german or none (the node's query_language)", BIND("query_language")},
      {"filter", "FILTER", "only SKUs that match", BIND("filter")},
      OPTION_LIMIT, OPTION_MAX_STALENESS},
     RPC_LIST("CatalogService/ListSkus", "skus", &sku_view)},
    {"sku put", "SKU [NAME=VALUE...]", 1, 65, "create a SKU or update the given fields",
     "NAME=VALUE sets an attribute. Fields that are not given keep their values. Attributes are\n"
     "replaced as a set, so give all of them or none.\n",
     "  souk sku put MUG-RED colour=red size=small\n"
     "  souk sku put MUG-RED --name 'Red mug' --price '7.90 EUR' --category Home/Kitchen/Mugs\n"
     "  souk sku put MUG-RED --gtins 4006381333931 --aliases OLD-7,supplier:19\n"
     "  souk sku put MUG-RED --state retired\n",
     {{"name", "TEXT", "display name", BIND("sku.name")},
      {"price", "AMOUNT", "'7.90 EUR'", BIND("sku.price", bind_money)},
      {"brand", "TEXT", "brand name", BIND("sku.brand")},
      {"category", "A/B/C", "category path, root first", BIND("sku.category_path", bind_category)},
      {"categories", "A/B;C/D", "additional categories; '' removes them", BIND("sku.additional_categories", bind_categories)},
      {"lists", "NAME=A,B;...", "attributes with several values, such as tags; replaces all lists", BIND("sku.attribute_lists", bind_lists)},
      {"state", "STATE", "draft, active, retired", BIND_STATE("sku.state")},
      {"product", "PRODUCT", "product of which this SKU is a variant", BIND("sku.product_id")},
      {"cost", "AMOUNT", "purchase cost", BIND("sku.cost", bind_money)},
      {"unit", "UNIT", "piece, kg", BIND("sku.unit")},
      {"unit-exponent", "N", "quantities count 10^-N units (0)", BIND("sku.unit_exponent", bind_number, 0, 9)},
      {"kit", "SKU[:QTY],...", "make it a kit of these parts; '' makes it a plain SKU", BIND("sku.kit", bind_kit)},
      {"lot-tracking", "MODE", "keep stock by lots, by serials (and lots), or none", BIND("sku.lot_tracking", bind_enum, .prefix = "LOT_TRACKING_", .words = "none, lots or serials")},
      {"min-shelf-life", "DAYS", "stop selling a lot so many days before its expiry (0)", BIND("sku.min_shelf_life_days", bind_number, 0, 36500)},
      {"release", "TIME", "when it went or goes on sale, in UTC, for new arrivals; '' removes it", BIND("sku.release_time", bind_time_or_none)},
      {"gtins", "GTIN,...", "GTINs; replaces the list", BIND("sku.gtins", bind_ids, .most = 64)},
      {"aliases", "ID,...", "alternative ids; replaces the list", BIND("sku.aliases", bind_ids, .most = 64)},
      OPTION_ETAG("sku."), OPTION_REQUEST_ID},
     RPC("CatalogService/UpsertSku", "sku", &sku_view, .arguments = {{"sku.sku_id"}},
         .rest = {"sku.attributes", bind_attribute}, .masked = true)},
    {"sku tracking", "SKU [tracked|untracked]", 1, 2, "show or set whether a SKU has stock",
     "An untracked SKU, such as a download or a service, has no levels and is always available.\n",
     "  souk sku tracking GIFT-CARD untracked\n", {OPTION_REQUEST_ID}, cli_sku_tracking},
    {"sku resolve", "IDENTIFIER", 1, 1, "find a SKU by id, GTIN or alias",
     "A GTIN matches in any of its lengths. An identifier that a SKU no longer lists still resolves to\n"
     "it, marked as retired, and is never reassigned.\n",
     "  souk sku resolve 4006381333931\n  souk sku resolve OLD-7 -o json\n", {{NULL, NULL, NULL}},
     RPC("CatalogService/ResolveIdentifier", NULL, &resolved_sku_view, .arguments = {{"identifier"}})},
    {"sku stream", "FILE|-", 1, 1, "stream another system's catalogue changes, exactly once",
     "Reads CSV with the columns of souk import catalog; only sku_id is required. Fields without a\n"
     "column, and an empty name or state, are unchanged. A row with yes in the column 'deleted'\n"
     "deletes its SKU. As in souk stock stream, a row's number is its sequence number, so running the\n"
     "command again resumes where it stopped. With --prices, use a --source of its own.\n",
     "  souk sku stream changes.csv --source erp\n"
     "  souk sku stream changes.csv --source erp --follow     as the file grows, until Ctrl-C\n",
     {{"source", "ID", "id of the sending system (required)"}, {"follow", NULL, "keep reading as the file grows"},
      {"prices", NULL, "the rows are list prices, with the columns of souk import prices"},
      {"epoch", "N", "raise it to restart row numbering at 1 (1)"},
      {"on-missing", "RULE", "for deleting an unknown SKU: refuse (default), skip"},
      {"stop-on-error", NULL, "stop at the first rejected row; much slower"},
      {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"}, {"batch", "ROWS", "rows per message, 1 to 1000 (500; 50 with --stop-on-error)"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}, DRY_RUN_OPTION, READER_OPTIONS}, cli_sku_stream},
    {"sku delete", "SKU", 1, 1, "delete a SKU that has neither stock nor holds", NULL, "  souk sku delete MUG-RED\n",
     {OPTION_ETAG(""), OPTION_REQUEST_ID},
     RPC("CatalogService/DeleteSku", NULL, &deleted_view, .arguments = {{"sku_id"}}, .echo = "deleted")},

    {"sku generate", "PRODUCT [NAME=VALUE...]", 1, 65, "create a SKU for every combination of a product's axes",
     "Existing SKUs are unchanged, so after adding a value to an axis this creates only the missing\n"
     "ones. Colliding ids are detected before anything is written. In --code, {product} is the product\n"
     "id, {size} the value of that axis and {size:2} its first two characters; the default joins the\n"
     "product id and all values with '-'. Options and NAME=VALUE attributes apply to every new SKU.\n",
     "  souk product put SHIRT size=S,M,L colour=red,blue --name Shirt\n"
     "  souk sku generate SHIRT --code '{product}-{size}-{colour:3}' --price '19.90 EUR' --dry-run\n"
     "  souk sku generate SHIRT --code '{product}-{size}-{colour:3}' --price '19.90 EUR'\n",
     {{"code", "TEMPLATE", "template of the SKU ids", BIND("code_template")},
      {"dry-run", NULL, "show the SKUs without creating them", BIND("validate_only", bind_switch)},
      {"price", "AMOUNT", "'7.90 EUR'", BIND("base_sku.price", bind_money)},
      {"cost", "AMOUNT", "purchase cost", BIND("base_sku.cost", bind_money)},
      {"brand", "TEXT", "default: the product's", BIND("base_sku.brand")},
      {"category", "A/B/C", "default: the product's", BIND("base_sku.category_path", bind_category)},
      {"state", "STATE", "draft, active (default), retired", BIND_STATE("base_sku.state")},
      {"unit", "UNIT", "piece, kg", BIND("base_sku.unit")},
      {"unit-exponent", "N", "quantities count 10^-N units (0)", BIND("base_sku.unit_exponent", bind_number, 0, 9)},
      OPTION_REQUEST_ID},
     RPC("CatalogService/GenerateSkus", "skus", &generated_sku_view, "skus", .arguments = {{"product_id"}},
         .rest = {"base_sku.attributes", bind_attribute}, .defaults = "{\"base_sku\": {}}", .show = sku_show_generated)},

    {"product", "", 0, 0, "manage products, which group variant SKUs",
     "A product has option axes such as size and colour; souk sku generate creates its SKUs.\n", NULL, {{NULL, NULL, NULL}}, NULL},
    {"product get", "PRODUCT", 1, 1, "show one product", NULL, "  souk product get SHIRT\n", {{NULL, NULL, NULL}},
     RPC("CatalogService/GetProduct", "product", &product_view, .arguments = {{"product_id"}})},
    {"product list", "", 0, 0, "list all products", NULL, "  souk product list --limit 20\n", {OPTION_LIMIT},
     RPC_LIST("CatalogService/ListProducts", "products", &product_view)},
    {"product put", "PRODUCT [AXIS=VALUE,...]...", 1, 17, "create a product or update the given fields",
     "Fields that are not given keep their values. Axes are replaced as a set, so give all of them or\n"
     "none. Existing SKUs are unchanged.\n",
     "  souk product put SHIRT size=S,M,L 'colour=red,off white' --name Shirt --category Clothes/Shirts\n"
     "  souk product put SHIRT --brand Acme\n",
     {{"name", "TEXT", "display name", BIND("product.name")},
      {"brand", "TEXT", "brand name", BIND("product.brand")},
      {"category", "A/B/C", "category path, root first", BIND("product.category_path", bind_category)},
      OPTION_ETAG("product."), OPTION_REQUEST_ID},
     RPC("CatalogService/UpsertProduct", "product", &product_view, .arguments = {{"product.product_id"}},
         .rest = {"product.axes", bind_axis}, .masked = true)},
    {"product delete", "PRODUCT", 1, 1, "delete a product and keep its SKUs", NULL, "  souk product delete SHIRT\n",
     {OPTION_ETAG(""), OPTION_REQUEST_ID},
     RPC("CatalogService/DeleteProduct", NULL, &deleted_view, .arguments = {{"product_id"}}, .echo = "deleted")},

    {"location", "", 0, 0, "manage warehouses and stores", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"location get", "LOCATION", 1, 1, "show one location", NULL, "  souk location get berlin\n", {{NULL, NULL, NULL}},
     RPC("LocationService/GetLocation", "location", &location_view, .arguments = {{"location_id"}})},
    {"location list", "", 0, 0, "list all locations", NULL, "  souk location list\n", {OPTION_LIMIT},
     RPC_LIST("LocationService/ListLocations", "locations", &location_view)},
    {"location put", "LOCATION", 1, 1, "create a location or update the given fields",
     "A location's stock is sold through the channels it lists, or through all if it lists none.\n"
     "Coordinates are decimal degrees and are used by --near.\n",
     "  souk location put berlin --name 'Berlin, Torstr.' --type store --time-zone Europe/Berlin\n"
     "  souk location put berlin --latitude 52.5298 --longitude 13.4014 --channels web,store\n",
     {{"name", "TEXT", "display name", BIND("location.name")},
      {"type", "TYPE", "warehouse (default), store, supplier, transit", BIND("location.type", bind_enum, .prefix = "LOCATION_TYPE_", .words = "warehouse, store, supplier or transit")},
      {"place", "TEXT", "postal address", BIND("location.address")},
      {"latitude", "DEGREES", "north of the equator, -90 to 90", BIND("location.latitude_e7", bind_coordinates)},
      {"longitude", "DEGREES", "east of Greenwich, -180 to 180", BIND("location.latitude_e7", bind_coordinates)},
      {"time-zone", "ZONE", "Europe/Berlin", BIND("location.time_zone")},
      {"channels", "NAME,NAME...", "sales channels served; '' means all", BIND("location.channels", bind_ids, .most = 64)},
      {"priority", "N", "holds prefer the location with the highest (0)", BIND("location.routing.priority", bind_number, INT32_MIN, INT32_MAX)},
      {"disabled", "yes|no", "whether new holds must not take its units", BIND("location.routing.disabled", bind_yes_no)},
      {"supplied-by", "LOCATION", "the location that restocks it; '' means none", BIND("location.routing.supplied_by")},
      OPTION_ETAG("location."),
      OPTION_REQUEST_ID},
     RPC("LocationService/UpsertLocation", "location", &location_view, .arguments = {{"location.location_id"}}, .masked = true)},
};
/* clang-format on */

COMMAND_ROWS(catalog, rows);
