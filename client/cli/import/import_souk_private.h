/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an import, shared by its passes, its rows and its lookups. Main thread. */
#ifndef SOUK_CLIENT_CLI_IMPORT_SOUK_PRIVATE_H
#define SOUK_CLIENT_CLI_IMPORT_SOUK_PRIVATE_H

#include <stdatomic.h>

#include "client/cli/import/difference.h"
#include "client/cli/import/import_former.h"
#include "client/cli/import/import_identity.h"
#include "client/cli/import/import_job.h"
#include "client/cli/reader/reader_cli.h"

enum import_phase {
    IMPORT_SURVEY,
    IMPORT_COUNT,
    IMPORT_COLLECT_LOTS,
    IMPORT_COMPARE,
    IMPORT_SEND,
    IMPORT_SEND_PERSONAS,
    IMPORT_SEND_BLOCKS,  /* of lots */
    IMPORT_REJECT_PARTS, /* the rows of the sums that the server refused */
};

/* The consent of existing customers. A thread reads ahead during the survey, and owns the first three until it is stopped. */
struct import_consents {
    struct hash_table stored;
    struct souk_customer_list_reply *page; /* the latest */
    bool complete;
    pthread_t thread;
    bool reading;
    atomic_bool stop;
};

struct import {
    struct import_job *job;
    struct file_reader *reader;
    struct import_rules rules;
    struct import_identity identity;
    struct import_former former; /* of the row at hand */
    struct import_stored stored;
    struct import_merge merge;
    bool combined; /* the record at hand is made of several rows */
    struct souk_import_lot
        lot;         /* of the stock row at hand; without a sku_id, it has none */
    uint64_t blocks; /* rows that have units, and may also block their lot */
    struct import_lots plans;
    struct hash_table
        deliveries; /* the keys of the store's open ones, if a row needs them */
    struct difference *difference; /* NULL unless the kind has levels or prices */
    struct souk_call_options
        patient;     /* for reads that wait out an outage, as the rows do */
    uint64_t grants; /* rows whose consent depends on the stored one */
    struct import_consents consents;
    uint64_t asks;      /* rows that are IMPORT_FORMER_ASKED */
    uint64_t matched;   /* order lines that were found by their name */
    uint64_t cancelled; /* purchases that the file calls so */
    uint64_t undone;    /* a hash of the lines of those that the store has */
    bool dry_run;
    struct preview preview;
    enum import_phase phase;
    enum import_lane lane; /* being sent */
    unsigned lanes;        /* that have rows, as bits */
    bool reporting;        /* this pass counts skipped and rejected rows */
    bool vendor;           /* some row is in a shop system's format */
    uint64_t rows;
    uint64_t personas;                    /* records in the column souk_persona */
    char refusal[ROW_MESSAGE_BYTES + 96]; /* of the whole file */
};

enum command_exit import_pass(struct import *import, enum import_phase phase);
/* Handles one row in the current phase; `context` is the import. Returns false to end the pass. */
bool import_row(void *context, struct row *row);

/* These read what a file's meaning depends on from the cluster into import->rules. */
enum command_exit import_find_locations(struct import *import);
enum command_exit import_find_currency(struct import *import);
enum command_exit import_find_skus(struct import *import);
/* Fills import->stored, if any row depends on stored events. On failure, cli->error says why. */
bool import_find_events(struct import *import);
enum command_exit import_find_lot_skus(struct import *import);
enum command_exit import_find_committed(struct import *import);
enum command_exit import_find_deliveries(struct import *import);
/* Reports cli->error, except in a dry run, which continues without a server. */
enum command_exit import_unanswered(struct import *import);

/* In import_consent.c. After false from the last two, cli->error says why. */
bool import_consent_grants(const struct souk_import_row *record);
/* Counts a surveyed record, and may start the thread that the next function ends. */
void import_consent_note(struct import *import, const struct souk_import_row *record);
void import_consent_stop(struct import *import);
/* Lists the stored consent, unless reading each row's customer is faster. */
bool import_consent_list(struct import *import);
/* Removes the record's grants if its customer exists. */
bool import_consent_keep(struct import *import, struct row *row,
                         struct souk_import_row *record);

/* In import_guard.c. Returns false after a usage error. */
bool import_guard_options(struct cli *cli);
/* Returns COMMAND_OK if the import may write. `identity` is the same when the import is resumed. */
enum command_exit import_guard(struct import *import, const char *identity);
/* Makes the last pass of a dry run, and reports it. */
enum command_exit import_preview(struct import *import);

#endif
