/* SPDX-License-Identifier: Apache-2.0 */
/* The levels of a file that have lots: collects their rows, reads their stored lots, and sends them. Main thread. */
#ifndef SOUK_CLIENT_CLI_IMPORT_IMPORT_LOTS_H
#define SOUK_CLIENT_CLI_IMPORT_IMPORT_LOTS_H

#include "client/cli/import/import_job.h"
#include "client/cli/import/lot_plan.h"
#include "shard/base/hash_table.h"

enum {
    IMPORT_LOTS_BYTES_MAX = 512 * 1024 * 1024,
};

/* Zeroed at first, with an initialized arena. */
struct import_lots {
    struct arena arena;
    struct hash_table index;
    struct lot_plan *first; /* in the order of import_lots_note_level */
    struct lot_plan *last;
};

void import_lots_close(struct import_lots *lots);
/* Whether the limit is reached, so that the plans are incomplete. */
bool import_lots_full(const struct import_lots *lots);
void import_lots_note_level(struct import_lots *lots,
                            const struct souk_import_stock *stock);
void import_lots_note(struct import_lots *lots, const struct souk_import_lot *lot,
                      uint64_t line);
/* Reads the store and completes the plans, for a file of stock or else of lots. On failure, cli->error says why. */
bool import_lots_plan(struct import_lots *lots, struct cli *cli, bool stock);
/* Returns the plan for the level of a record, or NULL. */
const struct lot_plan *import_lots_find(const struct import_lots *lots,
                                        const struct souk_import_row *record);
/* Gives a lot of the file its planned units and expiry. */
void import_lots_complete(const struct import_lots *lots, struct souk_import_lot *lot);
/* Writes each level together with its lots. On failure, cli->error says why. */
bool import_lots_send(const struct import_lots *lots, struct import_job *job);

#endif
