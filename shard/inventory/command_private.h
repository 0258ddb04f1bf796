/* SPDX-License-Identifier: Apache-2.0 */
/* The idempotency window, remembered outcomes, refusals and validation (command/). */
#ifndef SOUK_SHARD_INVENTORY_COMMAND_PRIVATE_H
#define SOUK_SHARD_INVENTORY_COMMAND_PRIVATE_H

#include "shard/inventory/state_private.h"

/* --- requests.c ----------------------------------------------------------------------- */
struct request_record *requests_find(const struct inventory *inventory,
                                     struct hash128 id);
/* The id under which the command's request is remembered, or will be. */
struct hash128 requests_key(const struct inventory *inventory,
                            const struct inventory_command *command);
/* Before a request is applied: notes, once, which requests predate key spaces. */
void requests_begin_scopes(struct inventory *inventory);
/* For request_record.share; 0 if there is no scope, or no place for one more. */
uint8_t requests_share(struct inventory *inventory, uint64_t scope);
uint64_t requests_scope_bytes(const struct inventory *inventory, uint64_t scope);
/* Is its outcome remembered, and for good? Nothing is written when it is asked for again. */
bool requests_stands(const struct inventory *inventory, struct hash128 id);
/* Sets out->next_attempt for the outcome of this attempt. */
void requests_offer_retry(const struct inventory *inventory, uint32_t attempt,
                          struct inventory_outcome *out);
void requests_remember(struct inventory *inventory, const struct inventory_identity *id,
                       struct slice result);
/* Forgets every chunk that is older than the aim. */
void requests_advance(struct inventory *inventory);
/* Forgets chunks that are due at or below `floor_ms`, never too young ones. */
void requests_drop(struct inventory *inventory, int64_t floor_ms);
bool requests_droppable(const struct inventory *inventory, int64_t log_ms,
                        int64_t *out_floor_ms);
void requests_free(struct inventory *inventory);
/* A record in a row. */
struct stored_request {
    struct hash128 id;
    uint64_t anchor;
    uint64_t fingerprint;
    int64_t request_ms;
    uint32_t attempt;
    struct slice result; /* borrowed */
};
void requests_encode_stored(struct buffer *out, const struct stored_request *record);
MUST_USE enum status requests_decode(struct reader *reader, struct stored_request *out);
void requests_encode(struct buffer *out, const struct request_record *record);
MUST_USE enum status requests_part_load(struct inventory *inventory, uint64_t chunk,
                                        uint32_t part, struct slice value);
/* Encodes what a chunk has not yet written; false when there is nothing. */
bool requests_part_take(struct request_chunk *chunk, struct buffer *out);

/* --- result.c: the small remembered form of an outcome --------------------------------- */
/* Numbers of statuses in stored rows; one without a number is told as INTERNAL. */
uint8_t result_code(enum status status);
bool result_status(uint8_t code, enum status *out_status);
bool result_has_count(struct slice result);
void result_encode(struct buffer *out, const struct inventory_command *command,
                   const struct inventory_outcome *outcome);
/* Returns the bytes after the outcome (line_order.h). */
struct slice result_line_order(struct slice result);
/* These two decode only the start of a result. False: it is not that of a change of a hold. */
bool result_pending(struct slice result);
bool result_hold_id(struct slice result, struct inventory_hold_id *out_id);
MUST_USE enum status result_decode(const struct inventory *inventory, struct slice result,
                                   const struct inventory_command *command,
                                   struct arena *arena, struct inventory_outcome *out);

/* Refuses: status, field, line. */
static inline void outcome_refuse(struct inventory_outcome *out, enum status status,
                                  enum inventory_field field)
{
    out->status = status;
    out->field = field;
}

/* For commands whose first fault is found without state; the field's path is a literal. */
struct check_fault {
    uint32_t feature_level; /* whose rules apply */
    enum status status;
    enum inventory_field field;
    uint32_t line;
    const char *path;
    const char *message;
};
/* --- check.c ---------------------------------------------------------------------------------- */
bool check_command(const struct inventory_command *command, uint32_t feature_level,
                   struct check_fault *out_fault);
const char *check_field_path(enum inventory_field field);

#endif
