/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the lines of a stored order, from a journal or an export, into lines that can be recorded again.
 *
 * A shard can store two kinds of line that order_statement_check refuses:
 *
 *   - A kit's cancelled and returned units follow its parts, while its lost, damaged and exchanged units stay as
 *     they were stated. So a kit can have more damaged units than returned ones.
 *   - A line whose units have all moved to a new line keeps its refund. So a line without units can have money.
 *
 * Apply must not call these functions, because that would change the meaning of logged entries.
 */
#ifndef SOUK_SHARD_INVENTORY_ORDER_RESTATE_H
#define SOUK_SHARD_INVENTORY_ORDER_RESTATE_H

#include "shard/inventory/order_statement.h"

/* Lowers a kit's lost, damaged and exchanged units to what its cancelled and returned units allow. */
void order_restate_kit(struct line_details *kit, int64_t cancelled, int64_t returned);
/* Corrects both kinds of line, and changes neither the order's stock nor its totals. Other faults remain. */
void order_restate(struct order_statement *statement, struct arena *arena);

/* order_statement.c. Decodes and restates an order of the journal. CHECKSUM only if the bytes are malformed: the
 * counts and amounts are checked when the order is replayed. */
MUST_USE enum status order_journal_decode(struct slice bytes, struct arena *arena,
                                          struct order_statement *out);

#endif
