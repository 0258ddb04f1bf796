/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command table, in one file per area. To add an area, define its rows with
 * COMMAND_ROWS and list it in COMMAND_AREAS.
 */
#ifndef SOUK_CLIENT_CLI_COMMANDS_ROWS_ROWS_H
#define SOUK_CLIENT_CLI_COMMANDS_ROWS_ROWS_H

#include "client/cli/commands/rpc_command.h"

/* Each area with its heading in help, in the order in which help lists them. */
/* clang-format off */
#define COMMAND_AREAS(X) \
    X(stock, "Stock and reservations") \
    X(hold, "Stock and reservations") \
    X(delivery, "Stock and reservations") \
    X(catalog, "Catalogue") \
    X(customer, "Customers") \
    X(segment, "Customers") \
    X(rec, "Recommendations and prices") \
    X(page, "Recommendations and prices") \
    X(audience, "Recommendations and prices") \
    X(price, "Recommendations and prices") \
    X(merchandising, "Recommendations and prices") \
    X(experiment, "Recommendations and prices") \
    X(files, "Files") \
    X(cluster, "Running a cluster") \
    X(key, "Running a cluster") \
    X(tools, "Tools")
/* clang-format on */

struct command_rows {
    const struct command *rows;
    size_t count;
};

#define COMMAND_ROWS(AREA, ROWS)                                                         \
    const struct command_rows command_rows_##AREA = {ROWS,                               \
                                                     sizeof(ROWS) / sizeof((ROWS)[0])}

#define COMMAND_ROWS_DECLARE(AREA, SECTION)                                              \
    extern const struct command_rows command_rows_##AREA;
COMMAND_AREAS(COMMAND_ROWS_DECLARE)

/* clang-format off */
/* The last member of an option: a struct binding. */
#define BIND(...) (&(const struct binding){__VA_ARGS__})
/* The last members of a command: a struct rpc_command, which RPC_WITH leaves to a handler. */
#define RPC_WITH(HANDLER, ...) HANDLER, &(const struct rpc_command){__VA_ARGS__}
#define RPC(...) RPC_WITH(rpc_command_main, __VA_ARGS__)
/* A paged RPC whose repeated field ROWS has the same name in the output. */
#define RPC_LIST(METHOD, ROWS, ...) RPC(METHOD, ROWS, .rows = ROWS, .paged = true, .view = __VA_ARGS__)

/* How a write is repeated by hand. */
#define OPTION_REQUEST_ID \
    {"request-id", "ID", "idempotency key, 1-64 characters: a retry with the same key is applied at most once"}, \
    {"request-time", "TIME", "time of the first attempt (now); repeat it in every retry"}
#define OPTION_TOKEN_FILE {"token-file", "FILE", "resume from the token in this file, and keep it up to date"}
/* IN is the path of the message that has the fields, such as "adjustment.", or "". */
#define OPTION_OCCURRED(IN) \
    {"occurred", "TIME", "when it happened, in UTC (now); late updates are put in their place", BIND(IN "occurred_time", bind_time)}
#define OPTIONS_TRACE(IN) \
    {"lot", "LOT", "lot number of the units", BIND(IN "lot")}, \
    {"serials", "SERIAL,...", "one serial number for each unit", BIND(IN "serials", bind_items)}
#define OPTION_EXPIRES(IN) {"expires", "TIME", "when the lot that arrives expires, in UTC", BIND(IN "expire_time", bind_time)}
#define OPTION_REFERENCE(IN) {"reference", "TEXT", "free text, such as an order number", BIND(IN "reference")}
#define OPTION_ETAG(IN) {"etag", "ETAG", "fail unless the current etag matches", BIND(IN "etag")}
#define OPTION_MAX_STALENESS \
    {"max-staleness", "DURATION", "let any replica respond that is at most this far behind, such as 5s (strong read)", \
     BIND("read.max_staleness", bind_duration)}
#define OPTION_LIMIT {"limit", "N", "maximum number of rows (all)"}

#define PRICE_LIST_OPTIONS \
    {"market", "MARKET", "country or region, such as us, which selects price lists", BIND("context.market")}, \
    {"currency", "CODE", "currency of the prices (that of the market's list, or each SKU's own)", BIND("context.currency")}
#define CONTEXT_OPTIONS \
    {"device", "DEVICE", "context.device of merchandising conditions, such as mobile", BIND("context.device")}, \
    {"context-channel", "CHANNEL", "their context.channel (--channel)", BIND("context.channel")}, \
    {"context-location", "LOCATION", "their context.location (a single --location)", BIND("context.location_id")}, \
    {"utc-offset", "+HH:MM", "their local time (the document's time zone)", BIND("context.utc_offset_minutes", bind_utc_offset)}, \
    PRICE_LIST_OPTIONS

/* Of every command that reads rows from a file. */
#define NOTATION_OPTIONS \
    {"decimal", "MARK", "point or comma; settles numbers like 1.299"}, \
    {"date-order", "ORDER", "dmy or mdy; settles dates like 03/04/2025"}, \
    {"encoding", "NAME", "encoding, if not UTF-8, UTF-16 or Windows-1252"}
#define READER_OPTIONS \
    {"map", "FIELD=COLUMN", "read a field from a column, from A|B (B if A is blank), A+B or A/100"}, \
    {"set", "FIELD=VALUE", "give a field this value in every row"}, \
    {"ignore", "COLUMN", "leave out this column, or those of A|B"}, \
    {"replace", "FIELD:OLD=NEW", "replace one value of a field"}, \
    {"skip", "FIELD=VALUE", "skip the rows with this value"}, \
    {"where", "COLUMN=VALUE", "keep only the rows with this value, or one of A|B; != excludes"}, \
    {"unwrap", "PATH|none", "read the fields from this object of each JSON record"}, \
    {"expand", "PATH|none", "make a row of each item of this JSON list"}, \
    {"record-id", "COLUMN|none", "apply the records with the same value here only once"}, \
    {"binary-decimal", "COLUMN=SCALE", "read a Debezium decimal that comes without its schema"}, \
    {"vendor", "auto|none", "detect the exports of shop systems by their header (auto)"}, \
    {"time-zone", "ZONE", "zone of times without an offset (UTC)"}, \
    {"sheet", "NAME", "sheet of an .xlsx workbook, by name or number"}, \
    NOTATION_OPTIONS
#define REPEATED_UNITS_OPTION {"repeated", "RULE", "for rows with the same key: reject (default), sum, last"}
#define DRY_RUN_OPTION {"dry-run", NULL, "show how the file is understood, and send nothing"}

#define IMPORT_JOB_OPTIONS \
    {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"}, \
    {"batch", "ROWS", "rows per message, 1 to 1000 (750)"}, \
    {"outage", "DURATION", "how long to keep reconnecting (60s)"}
#define IMPORT_OPTIONS \
    DRY_RUN_OPTION, READER_OPTIONS, \
    {"again", "NAME", "apply an already imported file again, once per NAME"}, IMPORT_JOB_OPTIONS
/* clang-format on */

#endif
