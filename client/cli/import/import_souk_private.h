/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an import, shared by its passes, its rows and its lookups. Main thread. */
#ifndef SOUK_CLIENT_CLI_IMPORT_SOUK_PRIVATE_H
#define SOUK_CLIENT_CLI_IMPORT_SOUK_PRIVATE_H

#include "client/cli/import/import_former.h"
#include "client/cli/import/import_identity.h"
#include "client/cli/import/import_job.h"
#include "client/cli/reader/reader_cli.h"

enum import_phase {
    IMPORT_SURVEY,
    IMPORT_COUNT,
    IMPORT_SEND,
    IMPORT_SEND_PERSONAS,
};

struct import {
    struct import_job *job;
    struct file_reader *reader;
    struct import_rules rules;
    struct import_identity identity;
    struct import_former former; /* of the row at hand */
    struct import_stored stored;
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

/* Handles one row in the current phase; `context` is the import. Returns false to end the pass. */
bool import_row(void *context, struct row *row);

/* These read what a file's meaning depends on from the cluster into import->rules. */
enum command_exit import_find_locations(struct import *import);
enum command_exit import_find_currency(struct import *import);
enum command_exit import_find_skus(struct import *import);
/* Fills import->stored, if any row depends on stored events. On failure, cli->error says why. */
bool import_find_events(struct import *import);

#endif
