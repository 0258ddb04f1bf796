/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The idempotency window. Both halves keep every row's number, so no chunk has a gap. The lower
 * half usually keeps the rows as they are: loading skips the records of other ranges.
 */
#include "shard/inventory/split/split_private.h"
#include "shard/inventory/state/row_parts.h"
#include "shard/inventory/state/rows.h"

/*
 * A request about a count goes to several shards, with another payload for each. After a split
 * its retry has other payloads and routing keys, so both halves replay it without comparing
 * them. The handler sums the totals, so only one half reports those.
 */
static enum status split_count_record(struct division *division,
                                      const struct stored_request *record,
                                      struct buffer rows[SPLIT_SIDES])
{
    const struct inventory_command command = {.kind = INVENTORY_COUNT_CLOSE};
    struct inventory_outcome outcome = {.status = STATUS_OK};
    TRY(result_decode(division->scratch, record->result, &command, &division->arena,
                      &outcome));
    outcome.count = (struct inventory_count_totals){
        .location_id = outcome.count.location_id, .start_ms = outcome.count.start_ms};
    outcome.superseded = false;
    buffer_clear(&division->value);
    result_encode(&division->value, &command, &outcome);
    arena_reset(&division->arena);
    for (unsigned side = 0; side < SPLIT_SIDES; side++) {
        struct stored_request copy = *record;
        copy.fingerprint = REQUEST_MATCHES_ANY;
        if (!key_range_contains(division->halves[side], record->anchor)) {
            copy.anchor = division->halves[side].start;
            copy.result = buffer_slice(&division->value);
        }
        requests_encode_stored(&rows[side], &copy);
    }
    return STATUS_OK;
}

static enum status split_records(struct division *division, struct reader *reader,
                                 struct buffer rows[SPLIT_SIDES], bool *out_counts)
{
    struct stored_request record;
    while (reader_left(reader) > 0) {
        TRY(requests_decode(reader, &record));
        if (!key_range_contains(division->split->range, record.anchor)) {
            continue;
        }
        if (result_has_count(record.result)) {
            *out_counts = true;
            TRY(split_count_record(division, &record, rows));
        } else {
            requests_encode_stored(&rows[record.anchor >= division->split->cut], &record);
        }
    }
    return reader_finish(reader);
}

/* A row with a count changes in both halves at once, and cannot be divided again. NOT_FOUND: not yet. */
static enum status split_was_staged(struct division *division, struct key_state key)
{
    key.hash = division->split->cut;
    buffer_clear(&division->key);
    key_append_state(&division->key, &key);
    return store_get(division->split->store, NULL, buffer_slice(&division->key),
                     &division->value);
}

enum status split_requests(struct division *division, const struct key_state *key,
                           struct slice value)
{
    struct buffer rows[SPLIT_SIDES] = {0};
    struct wire *wire = WIRE_READER(value, NULL);
    int64_t start_ms;
    bool counts = false;
    if (key->hash != division->split->range.start) {
        return STATUS_OK; /* staged by an earlier attempt */
    }
    row_head_wire(wire, &start_ms);
    TRY(wire_result(wire));
    for (unsigned side = 0; side < SPLIT_SIDES; side++) {
        row_head_wire(WIRE_WRITER(&rows[side]), &start_ms);
    }
    enum status status = split_records(division, wire->in, rows, &counts);
    if (status == STATUS_OK) {
        status = counts ? split_was_staged(division, *key) : STATUS_NOT_FOUND;
    }
    if (status == STATUS_NOT_FOUND) {
        split_put(division, SPLIT_UPPER, *key, buffer_slice(&rows[SPLIT_UPPER]));
    }
    if (status == STATUS_NOT_FOUND && counts) {
        split_put(division, SPLIT_LOWER, *key, buffer_slice(&rows[SPLIT_LOWER]));
    }
    buffer_close(&rows[SPLIT_LOWER]);
    buffer_close(&rows[SPLIT_UPPER]);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
