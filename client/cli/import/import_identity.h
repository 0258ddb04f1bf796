/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What makes two rows the same, within a file and between files.
 *
 * An event without an id gets one from its content and from how many equal rows precede it,
 * so a file that has grown or was sorted again brings only its new rows. An id that different
 * events share, such as an order number, is extended in the same way. Other records that share a
 * key are left to import_merge.h. A file is read up to three times: every record is
 * noted, then counted if import_identity_counts, then settled.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_IDENTITY_H
#define SOUK_CLIENT_CLI_IMPORT_IDENTITY_H

#include "client/cli/import/repeats.h"
#include "client/cli/reader/row.h"
#include "client/include/souk/import.h"
#include "shard/base/identifier.h"

/* Rows go to the server under one of several import ids. A shard remembers only the last line
 * that it applied of each, so a row that release 0.1 rejected, or that a cluster rejected
 * before its upgrade was finalized, would look applied under the id of its neighbours. */
enum import_lane {
    IMPORT_LANE_STRICT,
    IMPORT_LANE_TOLERATED,
    IMPORT_LANE_WIDE,
    IMPORT_LANE_ORDERS,  /* cancellations, and events with a hold_id */
    IMPORT_LANE_REVISED, /* events that release 0.2 left out or may have merged */
    IMPORT_LANE_REFUNDS, /* they share their line with a purchase */
    IMPORT_LANE_CANCELS, /* of purchases that the store has */
    IMPORT_LANES,
};

struct import_identity {
    struct repeats repeats;
    uint64_t salt;  /* of derived event ids: the hash of --again, or 0 */
    bool overruled; /* --repeated accepts rows that are otherwise rejected */
    bool keyed;     /* a record with an id of its own was noted */
};

/* Returns a hash of what the record writes; 0 for an event without an id. */
uint64_t import_identity_key(const struct souk_import_row *row);
/* False: too many rows repeat. */
bool import_identity_note(struct import_identity *identity,
                          const struct souk_import_row *record);
bool import_identity_counts(const struct import_identity *identity);
void import_identity_count(struct import_identity *identity,
                           const struct souk_import_row *record);
/* While counting, for an event that is not cancelled. */
void import_identity_stand(struct import_identity *identity,
                           const struct souk_import_row *record);
/* Before settling: whether such an event is the same as this one, as after a failed payment. */
bool import_identity_stands(const struct import_identity *identity,
                            const struct souk_import_row *record);
/* Completes the record, and returns its lane. */
enum import_lane import_identity_settle(struct import_identity *identity, struct row *row,
                                        struct souk_import_row *record);
/* The id of the first of equal events that have none of their own. */
void import_identity_first_id(const struct import_identity *identity,
                              const struct souk_event *event,
                              char out[REQUEST_ID_BYTES_MAX + 1]);
/* The lane by the row's own form; settling never gives a lower one. */
enum import_lane import_identity_lane(const struct row *row);

#endif
