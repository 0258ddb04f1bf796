/* SPDX-License-Identifier: Apache-2.0 */
/* The columns that say who a person is and what they ordered: souk_persona, profile_id and hold_id. */
#ifndef SOUK_CLIENT_CLI_IMPORT_PERSON_H
#define SOUK_CLIENT_CLI_IMPORT_PERSON_H

#include "client/cli/reader/row.h"
#include "client/include/souk/import.h"

enum {
    IMPORT_PERSONA_BITS = 15, /* number the records of one cell */
};

/* The records in a customer row's souk_persona, which live in the row's scratch arena. False: the row
 * is bad. */
bool import_personas(struct row *row, const struct souk_persona_record **out_records,
                     size_t *out_count);
/* A copy that outlasts the row. */
struct souk_persona_record import_persona_copy(const struct souk_persona_record *record,
                                               struct arena *arena);

/* Adds profile_id and hold_id to a converted event, without changing its kind. False: the row is bad. */
bool import_event_ids(struct row *row, struct souk_import_row *record);

#endif
