/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A count posts by how much the counted units differ from what was there when it began (or,
 * if it said so, when they were counted), and takes nothing back that happened since.
 *
 * Right because every operation of a count names the entry that decided it, and the ledger
 * has what was on hand before and after each entry: the difference is computed here anew.
 * Only where the order within one entry, or an answer that never came, leaves several
 * numbers open does any of them do. Each count here is of one SKU, and those of one level
 * follow each other, since one alone is open at a location.
 *
 * From feature level 3 on a value that is set meanwhile supersedes the count, and a loss beyond
 * on_hand stays as a deficit, which the ledger shows as 0.
 */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "tests/sim/check/check_private.h"

enum {
    COUNT_NUMBERS_MAX = 8, /* that may have been on hand; with more it is not judged */
    REASON_COUNT = 7,
};

/* What may have been on hand around an entry. */
struct count_numbers {
    int64_t number[COUNT_NUMBERS_MAX];
    uint32_t size;
    bool many;
};

struct count_seen {
    uint64_t count;
    uint32_t sku, location;
    bool at_submit;
    bool unsure; /* an outcome or its entry is not known */
    bool moved;  /* the ledger has its movement */
    bool begins; /* what was there before is known */
    uint64_t start_index, submit_index, close_index;
    uint64_t close_request;
    int64_t counted, posted;
    struct count_numbers begun, closing;
};

struct count_value {
    uint32_t sku, location;
    uint64_t index; /* 0: not known */
};

struct check_counts {
    struct count_value *values; /* that were set, or may have been */
    size_t value_count, value_capacity;
    struct check_report *report;
    const struct check_requests *requests;
    struct count_seen *seen;
    size_t count, capacity;
    /* Once the ledger is told: those that are judged, in the order of levels and of the
     * log, and of each level the one that its rows have come to. */
    bool rows;
    size_t next[CHECK_SKUS_MAX][CHECK_LOCATIONS_MAX];
    int64_t on_hand[CHECK_SKUS_MAX][CHECK_LOCATIONS_MAX];
};

struct check_counts *check_counts_new(struct check_report *report,
                                      const struct check_requests *requests)
{
    struct check_counts *counts = memory_zalloc(sizeof *counts);
    counts->report = report;
    counts->requests = requests;
    return counts;
}

void check_counts_free(struct check_counts *counts)
{
    free(counts->seen);
    free(counts->values);
    free(counts);
}

/* NULL: there are too many. */
static struct count_seen *counts_get(struct check_counts *counts,
                                     const struct history_call *asked)
{
    for (size_t i = counts->count; i > 0; i--) {
        if (counts->seen[i - 1].count == asked->count) {
            return &counts->seen[i - 1];
        }
    }
    if (counts->count == CHECK_COUNTS_MAX) {
        counts->report->forgotten++;
        return NULL;
    }
    memory_reserve((void **)&counts->seen, &counts->capacity, counts->count + 1,
                   sizeof *counts->seen);
    struct count_seen *seen = &counts->seen[counts->count++];
    *seen = (struct count_seen){
        .count = asked->count, .sku = asked->sku, .location = asked->location};
    return seen;
}

/* Decided OK at an entry that is known. */
static void counts_decided(struct count_seen *seen, const struct check_call *call)
{
    const struct history_call *asked = &call->asked;
    uint64_t index = call->told.index;
    if (asked->op == HISTORY_OP_COUNT_START) {
        seen->start_index = index;
        seen->at_submit = asked->at_submit;
    } else if (asked->op == HISTORY_OP_COUNT_CLOSE) {
        seen->close_index = asked->discard ? 0 : index;
        seen->close_request = asked->request;
        seen->posted = call->told.posted;
    } else if (index > seen->submit_index) {
        seen->submit_index = index;
        seen->counted = asked->quantity;
    } else {
        seen->unsure = seen->unsure || index == seen->submit_index;
    }
}

void check_counts_call(struct check_counts *counts, const struct check_call *call)
{
    const struct history_call *asked = &call->asked;
    const struct check_request *known;
    struct count_seen *seen;
    if (asked->op == HISTORY_OP_SET && (call->open || call->told.status == STATUS_OK)) {
        memory_reserve((void **)&counts->values, &counts->value_capacity,
                       counts->value_count + 1, sizeof *counts->values);
        counts->values[counts->value_count++] = (struct count_value){
            asked->sku, asked->location,
            call->open || call->told.replayed ? 0 : call->told.index};
    }
    if (asked->op < HISTORY_OP_COUNT_START || asked->op > HISTORY_OP_COUNT_CLOSE ||
        call->failed) {
        return;
    }
    known = check_requests_find(counts->requests, asked->request);
    if (known != NULL && known->answered) {
        return; /* asked again */
    }
    seen = counts_get(counts, asked);
    if (seen == NULL) {
        return;
    }
    if (call->open || call->told.status == STATUS_REQUEST_ID_EXPIRED ||
        (call->told.status == STATUS_OK && call->told.replayed)) {
        seen->unsure = true;
    } else if (call->told.status == STATUS_OK) {
        counts_decided(seen, call);
    }
}

/* Rows come in their order: what was there before the entry gives way, what may have been
 * there within it is added. */
static void numbers_row(struct count_numbers *numbers, uint64_t index,
                        const struct history_row *row)
{
    if (row->index < index) {
        numbers->size = 0;
    } else if (row->index > index) {
        return;
    }
    numbers->many = numbers->size == COUNT_NUMBERS_MAX;
    if (!numbers->many) {
        numbers->number[numbers->size++] = row->after[HISTORY_ON_HAND];
    }
}

/* Could this have been posted with so much on hand? No less than all of it is lost. */
static bool counts_explains(const struct count_seen *seen, int64_t posted, int64_t before)
{
    bool explained = seen->begun.many;
    for (uint32_t i = 0; i < seen->begun.size; i++) {
        int64_t wanted = seen->counted - seen->begun.number[i];
        explained = explained || posted == (wanted < -before ? -before : wanted) ||
                    posted == wanted || (seen->begun.number[i] == 0 && posted > wanted);
    }
    return explained;
}

static bool counts_superseded(const struct check_counts *counts,
                              const struct count_seen *seen)
{
    uint64_t from = seen->at_submit ? seen->submit_index : seen->start_index;
    for (size_t i = 0; i < counts->value_count; i++) {
        const struct count_value *value = &counts->values[i];
        if (value->sku == seen->sku && value->location == seen->location &&
            (value->index == 0 ||
             (value->index >= from && value->index <= seen->close_index))) {
            return true;
        }
    }
    return false;
}

static bool counts_is_judged(const struct count_seen *seen)
{
    return seen->close_index != 0 && seen->start_index != 0 && seen->submit_index != 0 &&
           !seen->unsure;
}

static void counts_row(struct check_counts *counts, struct count_seen *seen,
                       const struct history_row *row)
{
    int64_t posted = row->after[HISTORY_ON_HAND] - row->before[HISTORY_ON_HAND];
    if (row->request == seen->close_request && row->index == seen->close_index) {
        seen->moved = true;
        int64_t before = row->before[HISTORY_ON_HAND];
        bool shown = posted == (seen->posted < -before ? -before : seen->posted) ||
                     (before == 0 && posted < seen->posted);
        if (row->reason != REASON_COUNT || !shown ||
            !counts_explains(seen, seen->posted, before)) {
            check_fail(counts->report, CHECK_CONSERVATION,
                       "count %lu of SKU %u, location %u posts %ld at index %lu, and "
                       "told %ld: %ld were counted, and %ld there at index %lu",
                       seen->count, seen->sku, seen->location, posted, row->index,
                       seen->posted, seen->counted, seen->begun.number[0],
                       seen->at_submit ? seen->submit_index : seen->start_index);
        }
    }
    numbers_row(&seen->begun, seen->at_submit ? seen->submit_index : seen->start_index,
                row);
    numbers_row(&seen->closing, seen->close_index, row);
}

static int counts_compare(const void *a, const void *b)
{
    const struct count_seen *left = a, *right = b;
    if (left->sku != right->sku) {
        return left->sku < right->sku ? -1 : 1;
    } else if (left->location != right->location) {
        return left->location < right->location ? -1 : 1;
    }
    return left->close_index < right->close_index
               ? -1
               : left->close_index > right->close_index;
}

static void counts_sort(struct check_counts *counts)
{
    size_t kept = 0;
    if (counts->rows) {
        return;
    }
    counts->rows = true;
    for (size_t i = 0; i < counts->count; i++) {
        if (counts_is_judged(&counts->seen[i])) {
            counts->seen[kept++] = counts->seen[i];
        }
    }
    counts->count = kept;
    if (kept > 0) {
        qsort(counts->seen, kept, sizeof *counts->seen, counts_compare);
    }
    for (size_t i = kept; i > 0; i--) {
        const struct count_seen *seen = &counts->seen[i - 1];
        counts->next[seen->sku][seen->location] = i; /* one behind the first */
    }
}

/* The count at a place of the list; NULL: it is of another level. */
static struct count_seen *counts_at(struct check_counts *counts, size_t place,
                                    uint32_t sku, uint32_t location)
{
    struct count_seen *seen =
        place > 0 && place <= counts->count ? &counts->seen[place - 1] : NULL;
    return seen != NULL && seen->sku == sku && seen->location == location ? seen : NULL;
}

static void counts_begin(struct count_seen *seen, int64_t on_hand)
{
    if (!seen->begins) {
        seen->begins = true;
        seen->begun = seen->closing =
            (struct count_numbers){.number = {on_hand}, .size = 1};
    }
}

void check_counts_movement(struct check_counts *counts, const struct history_row *row)
{
    struct count_seen *seen;
    counts_sort(counts);
    size_t *next = &counts->next[row->sku][row->location];
    while ((seen = counts_at(counts, *next, row->sku, row->location)) != NULL &&
           seen->close_index < row->index) {
        counts_begin(seen, row->before[HISTORY_ON_HAND]);
        ++*next;
    }
    /* The one behind it may begin in this entry. */
    for (size_t i = *next;
         i < *next + 2 && (seen = counts_at(counts, i, row->sku, row->location)) != NULL;
         i++) {
        counts_begin(seen, row->before[HISTORY_ON_HAND]);
        counts_row(counts, seen, row);
    }
    counts->on_hand[row->sku][row->location] = row->after[HISTORY_ON_HAND];
}

void check_counts_finish(struct check_counts *counts)
{
    for (size_t i = 0; counts->rows && i < counts->count; i++) {
        struct count_seen *seen = &counts->seen[i];
        counts_begin(seen, counts->on_hand[seen->sku][seen->location]);
        bool explained = seen->moved || seen->closing.many;
        for (uint32_t k = 0; k < seen->closing.size; k++) {
            explained = explained || counts_explains(seen, 0, seen->closing.number[k]);
        }
        if (!explained && !counts_superseded(counts, seen)) {
            check_fail(counts->report, CHECK_LOST,
                       "count %lu of SKU %u, location %u has posted nothing at index "
                       "%lu: %ld were counted, and %ld there",
                       seen->count, seen->sku, seen->location, seen->close_index,
                       seen->counted, seen->begun.number[0]);
        }
    }
}
