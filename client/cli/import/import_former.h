/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Events that release 0.2 read differently, such as those with a quantity, a time or a NULL that
 * it did not understand. It derived their ids from what it read, so a file that it imported would
 * now bring them again under other ids. Such a row therefore keeps its former id. Where that id
 * cannot tell the row from a later one, or belongs to another actor, the store is asked whether it
 * has the former event; if not, the row gets an id from its present reading. Main thread.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_FORMER_H
#define SOUK_CLIENT_CLI_IMPORT_FORMER_H

#include "client/cli/import/import_record.h"
#include "client/cli/reader/file_reader.h"
#include "shard/base/hash_table.h"

enum import_former_use {
    IMPORT_FORMER_SAME,  /* the row is read as before */
    IMPORT_FORMER_NONE,  /* it gave no event */
    IMPORT_FORMER_ID,    /* its former reading gives its id */
    IMPORT_FORMER_ASKED, /* the former event replaces it, if the store has that */
};

/* The former reading of the row at hand. */
struct import_former {
    enum import_former_use use;
    struct souk_import_row record;
    struct row row;
    struct notation notation;
};

/* The actors that were asked for, and their events. Zeroed at first. */
struct import_stored {
    struct hash_table keys;
    uint64_t strays;             /* events of actors that are now read as nobody */
    struct hash_table ids;       /* of all events, whoever their actor is */
    bool listed;                 /* `ids` is complete */
    bool cancelling;             /* `purchases` is wanted */
    struct hash_table purchases; /* the time and quantity of those among `keys` */
};

/* For the reader's row at hand, which was converted to `event`. */
void import_former_read(struct file_reader *reader, struct import_rules *rules,
                        const struct souk_event *event, struct import_former *out);
/* Lists the store's events, unless that takes longer than to ask for the actors of so many rows.
 * False: `error` says why not. */
bool import_stored_list(struct import_stored *stored, struct souk_client *client,
                        uint64_t rows, struct souk_error *error);
/* False if no actor has an event with this id. */
bool import_stored_may_have(const struct import_stored *stored, const char *event_id);
/* Fetches the ids of the actor's events, once. False: `error` says why not. */
bool import_stored_fetch(struct import_stored *stored, struct souk_client *client,
                         const struct souk_event *former, bool stray,
                         struct souk_error *error);
/* `former` has its id. */
bool import_stored_has(const struct import_stored *stored,
                       const struct souk_event *former);
/* Turns a purchase into the cancellation of what the store has under its id. It gets that time,
 * because it undoes the latest earlier purchase of its SKU. False: the store has none. */
bool import_stored_cancel(const struct import_stored *stored, struct souk_event *event);
bool import_same_actor(const struct souk_event *a, const struct souk_event *b);

#endif
