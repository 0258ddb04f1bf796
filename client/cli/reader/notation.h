/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Numbers and times as people and shop systems write them. A value that can be read in two
 * ways, such as 1.299 or 03/04/2025, is settled by an option or by the other values of the
 * file, and is never guessed.
 */
#ifndef SOUK_CLIENT_CLI_NOTATION_H
#define SOUK_CLIENT_CLI_NOTATION_H

#include <stdbool.h>
#include <stdint.h>

#include "client/include/souk/common.h"

/* The conventions that a file may follow, as bits. */
enum notation_habit {
    NOTATION_POINT = 1,
    NOTATION_COMMA = 2,
    NOTATION_DAY_FIRST = 4,
    NOTATION_MONTH_FIRST = 8,
    NOTATION_FRACTIONS = 16,    /* prices in a currency without cents have decimals */
    NOTATION_ROUND_PRICES = 32, /* some price has no decimals */
};

/* Zeroed: nothing is known. */
struct notation {
    unsigned stated;  /* by options */
    unsigned seen;    /* in an earlier pass over the file */
    unsigned noticed; /* in this pass */
    bool doubted;     /* this pass met a value that `seen` could settle */
    bool point_usual; /* the kind of file implies a decimal point */
    bool whole;       /* the value at hand rarely has decimals, so no point is implied */
    bool has_cents;   /* it is a price in a currency with two decimals */
    bool euro_sign;   /* it has that sign, whose users mostly group with a point */
    bool centless;    /* it is a price in a currency without cents */
    bool grouped;     /* a stated comma made 1299 of "1.299" against `point_usual` */
    bool local_time;  /* a time without an offset is in the zone that TZ names, not UTC */
};

enum notation_result {
    NOTATION_OK,
    NOTATION_INVALID,
    NOTATION_AMBIGUOUS,
};

/* "1299.5", "1.299,50", "1 299,50 €", "USD 31.90", "1.2995e3". The currency of `out` is
 * set only if the text names one. */
enum notation_result notation_amount(struct notation *notation, const char *text,
                                     struct souk_money *out);
/* RFC 3339 and its looser forms, "14.03.2025 8:00", "3/14/25 8:00 PM", "14 Mar 2025", or Unix
 * time in seconds, milliseconds or microseconds. */
enum notation_result notation_time(struct notation *notation, const char *text,
                                   int64_t *out_time_ms);
/* Reads a month such as "03/2040", "2040-03" or "Mar 2040", and returns the time at which it ends. */
bool notation_month_end(const struct notation *notation, const char *text,
                        int64_t *out_time_ms);
/* Ends a pass. True if it has learnt something that a further pass would use. */
bool notation_learn(struct notation *notation);
/* Whether it is a day without a time. */
bool notation_is_date(struct notation *notation, const char *text);

#endif
