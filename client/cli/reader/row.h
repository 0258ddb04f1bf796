/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A row with its cells assigned to a schema's fields, and those fields as values. A function
 * that reads a value leaves its result alone if the field is blank or has no column, and
 * returns false with `message` set if the value is wrong. Strings are copied to `arena`.
 */
#ifndef SOUK_CLIENT_CLI_ROW_H
#define SOUK_CLIENT_CLI_ROW_H

#include "client/cli/formats/table.h"
#include "client/cli/reader/notation.h"
#include "client/cli/reader/schema.h"
#include "client/cli/reader/warnings.h"
#include "client/include/souk/stock_stream.h"
#include "shard/base/arena.h"

enum {
    ROW_ATTRIBUTES_MAX = 64,
    ROW_OPTIONS_MAX = 16,
    ROW_TEXT_BYTES_MAX = 4096, /* as the server accepts */
    ROW_MESSAGE_BYTES = 320,
};

#define ROW_SPREADSHEET_ERRORS "N/A|REF|VALUE|NAME|DIV/0|NUM|NULL" /* after a '#' */
#define ROW_SKIP_CANCELLED     "cancelled orders"

/* What a database's change event says about a row. */
enum row_change {
    ROW_NO_CHANGE_EVENT,
    ROW_CURRENT, /* read by a snapshot, or the operation is not stated */
    ROW_INSERTED,
    ROW_UPDATED,
    ROW_DELETED,
};

/* What transform.h has found out about the record that a row comes from. */
struct row_record {
    unsigned item;       /* the row's place among those of the record */
    unsigned occurrence; /* tells apart the rows that have the same id and values */
    unsigned siblings; /* other items of the list that differ at most in their amounts */
    bool item_id;      /* the id is the item's own */
    bool several;      /* the record gives more than one row */
    bool listed;       /* the row is an item of a list */
    bool wrapped;
    enum row_change change;
    int64_t time_ms; /* of the change; 0: not stated */
    bool dated;      /* that has become the row's time */
    const char *id;  /* may be NULL, as may the next two */
    const char *skip;
    const char *absent;              /* a column of --where that the record lacks */
    const char *sent;                /* a CloudEvent's time; may be NULL */
    const char *deletion_hint;       /* as in struct unwrapped */
    bool names_event;                /* the id has become that of an event without one */
    struct souk_update_id update_id; /* the id as streams send it */
};

struct row_pair {
    const char *name;
    const char *text;
    char separator; /* of an attribute that may have several values; else 0 */
    bool
        implied; /* a blank cell of a vendor's column, under the name that Souk gives it */
};

/* What a row's status says about its units. */
enum row_condition {
    ROW_USUAL, /* stock that is for sale, or a delivery that is expected */
    ROW_DAMAGED,
    ROW_QUARANTINED,
    ROW_IN_TRANSIT,
    ROW_NOT_EXPECTED, /* a delivery that is a draft, cancelled or complete */
};

/* Borrowed until the reader's callback returns. */
struct row {
    const struct schema *schema;
    const struct mapping *mapping;
    struct table_row *source;
    struct row_record record;
    uint64_t line;
    unsigned part; /* of a line that has a row for each of several locations or items */
    const char *skip; /* why the row is no data; a literal, or NULL */
    bool bad;
    bool filled; /* it has values, which a broken line lacks */
    char message[ROW_MESSAGE_BYTES];

    const char *values[SCHEMA_FIELDS_MAX]; /* NULL: no column */
    uint64_t computed; /* as bits, the values that a formula wrote with a decimal point */
    enum row_condition condition;
    struct row_pair attributes[ROW_ATTRIBUTES_MAX];
    size_t attribute_count;
    struct row_pair options[ROW_OPTIONS_MAX];
    size_t option_count;
    const char *item_name; /* of an order line without a SKU; else NULL */

    bool tolerated; /* a value is not in the strict form that release 0.1 required */
    bool wide;      /* an id needs feature level 2 */
    bool ambiguous; /* bad until an option settles the notation */
    bool nulled;    /* a cell such as NULL was read as blank */
    bool
        refunded; /* a purchase; its return follows as a row of its own, unless it is cancelled */
    bool refund;         /* that row */
    bool inferred_state; /* `state` is from a column such as Status */
    /* Event ids are derived from a row's values, and release 0.2 read fewer of them. */
    bool revised;   /* it read this row differently */
    bool regrouped; /* or would have, without the --decimal comma that is now needed */
    bool former;    /* this is its reading; see file_reader_former */
    struct arena *arena;
    struct arena *scratch; /* lasts as long as the row */
    struct notation *notation;
    struct warnings *warnings; /* may be NULL */
};

/* A purchase that is skipped as cancelled. In a history, `refunded` says that no row undoes it. */
bool row_is_cancelled(const struct row *row);
bool row_has_column(const struct row *row, const char *field);
/* The field without the spaces around it; NULL if it is blank or has no column. */
const char *row_value(struct row *row, const char *field);
void row_set(struct row *row, const char *field, const char *value);
const char *row_trim(struct arena *arena, struct slice text);
/* Marks the row as bad, with "field: ..." as its message; false. */
bool row_bad(struct row *row, const char *field, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* row_bad with "field: wanted, not 'value'". */
bool row_unwanted(struct row *row, const char *field, const char *wanted);
void row_warn(struct row *row, const char *text);

bool row_id(struct row *row, const char *field, bool required, const char **out_id);
bool row_check_id(struct row *row, const char *field, const char *id);
/* Line breaks and tabs become spaces. */
bool row_text(struct row *row, const char *field, const char **out_text);
bool row_check_text(struct row *row, const char *field, const char *text,
                    const char **out_text);
/* A whole number from `least` up. */
bool row_number(struct row *row, const char *field, int64_t least, int64_t *out_number);
/* The currency of `out` is set only if the cell names one. */
bool row_amount(struct row *row, const char *field, struct souk_money *out);
/* Whether "12.990" in this currency is more likely 12990. */
bool row_has_no_cents(const char *currency);
/* Whether the currency has three decimals. */
bool row_has_mills(const char *currency);
/* row_amount for a price in `currency`, unless the cell names another. */
bool row_price(struct row *row, const char *field, const char *currency,
               struct souk_money *out);
/* The amount in a text that the row's cells hold, or in any other. */
enum notation_result row_notation(struct row *row, const char *text, bool whole,
                                  struct souk_money *out);
bool row_time(struct row *row, const char *field, int64_t *out_time_ms);
/* row_time for the field expire_time, where a month lasts through its last day. */
bool row_expiry(struct row *row, int64_t *out_time_ms);
/* `choices` are lists of names, the first of each being Souk's own, and end with NULL. */
bool row_choice(struct row *row, const char *field, const char *const *choices,
                unsigned *out_choice);
bool row_flag(struct row *row, const char *field, bool *out_flag);

#endif
