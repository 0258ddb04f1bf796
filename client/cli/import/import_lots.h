/* SPDX-License-Identifier: Apache-2.0 */
/* The levels of a file that have lots: collects their rows, and reads their stored lots for a preview. Main thread. */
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
void import_lots_note(struct import_lots *lots, const struct souk_import_lot *lot);
/* Reads the store and completes the plans. On failure, cli->error says why. */
bool import_lots_plan(struct import_lots *lots, struct cli *cli);
/* Returns the plan for the level of a record, or NULL. */
const struct lot_plan *import_lots_find(const struct import_lots *lots,
                                        const struct souk_import_row *record);
/* Adds the lots of its level to a stock record that is about to be sent. Returns about their size in bytes. */
size_t import_lots_attach(const struct import_lots *lots, struct souk_import_row *record);
/* Returns whether the row blocks its lot everywhere. The status "blocked" does so only if `whole`. */
bool import_lot_block(struct row *row, bool whole, struct souk_import_row *out);

#endif
