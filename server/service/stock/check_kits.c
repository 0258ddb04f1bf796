/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/stock/check_kits.h"

#include <stdio.h>
#include <string.h>

#include "shard/inventory/kit.h"

const Souk__V1__CheckAvailabilityRequest *
check_kits_expand(const Souk__V1__CheckAvailabilityRequest *request,
                  const struct slice *kits, struct arena *arena)
{
    struct reply memory = {.arena = arena};
    struct buffer lines = {0};
    buffer_append(&lines, request->lines, request->n_lines * sizeof(void *));
    for (size_t i = 0; i < request->n_lines; i++) {
        struct slice kit = kits[i];
        for (struct kit_part part; kit_next(&kit, &part);) {
            Souk__V1__AvailabilityLine *line =
                arena_copy(arena, request->lines[i], sizeof *line);
            line->sku_id = reply_text(&memory, part.sku_id);
            line->quantity = line->quantity <= INT64_MAX / part.quantity
                                 ? line->quantity * part.quantity
                                 : INT64_MAX;
            buffer_append(&lines, &line, sizeof(void *));
        }
    }
    Souk__V1__CheckAvailabilityRequest *expanded =
        arena_copy(arena, request, sizeof *request);
    expanded->n_lines = lines.size / sizeof(void *);
    expanded->lines = arena_copy(arena, lines.data, lines.size);
    buffer_close(&lines);
    return expanded->n_lines > request->n_lines ? expanded : NULL;
}

static void fold_least(int64_t *kits, int64_t units, int64_t per_kit)
{
    if (units != INT64_MAX && units / per_kit < *kits) {
        *kits = units / per_kit;
    }
}

/* A kit waits while any part does. */
static void fold_waiting(const Souk__V1__AvailabilityResult *part, int64_t per_kit,
                         Souk__V1__AvailabilityResult *kit, struct kit_date *date)
{
    const Google__Protobuf__Timestamp *time = part->promise_time;
    if (part->backordered > 0 || date->asked_ms != 0) {
        kit_date_add(date,
                     time != NULL ? time->seconds * 1000 + time->nanos / 1000000 : 0);
    }
    if (part->backordered > 0) {
        int64_t kits = (part->backordered - 1) / per_kit + 1;
        kits = kits < kit->requested ? kits : kit->requested;
        kit->backordered = kits > kit->backordered ? kits : kit->backordered;
    }
}

/* The first part that fails decides the status, and the message names it. */
static void fold_status(struct reply *reply, size_t line, struct slice part_id,
                        const Souk__V1__ItemStatus *status,
                        Souk__V1__AvailabilityResult *kit)
{
    struct problem problem;
    char field[64];
    if (status == NULL || status->code == 0 ||
        (kit->status != NULL && kit->status->code != 0)) {
        return;
    }
    (void)snprintf(field, sizeof field, "lines[%zu].sku_id", line);
    problem_set(&problem, STATUS_INVALID, field, "part '%.*s' of the kit: %s",
                (int)part_id.size, (const char *)part_id.data, status->message);
    kit->status = arena_copy(reply->arena, status, sizeof *status);
    if (kit->status == NULL) {
        reply->failed = true;
        return;
    }
    kit->status->message = reply_string(reply, problem.message);
    kit->failed_part_id = reply_text(reply, part_id);
    kit->status->field = reply_string(reply, field);
}

/* A preorder is refused if a part has no units from the date of the others on. */
static void fold_lapsed(struct reply *reply, Souk__V1__AvailabilityResult *part,
                        Souk__V1__CheckAvailabilityResponse *response)
{
    struct problem problem;
    if (part->promise_time == NULL && (part->status == NULL || part->status->code == 0)) {
        problem_set(
            &problem, STATUS_INSUFFICIENT_STOCK, "",
            "it expires before another part arrives, and no delivery replaces it");
        part->status = reply_item_status(reply, &problem);
        response->all_available = false;
    }
}

void check_kits_refuse_inner(const struct slice *inner, size_t count, struct reply *reply,
                             Souk__V1__CheckAvailabilityResponse *response)
{
    struct problem problem;
    problem_set(&problem, STATUS_INVALID, "",
                "it is a kit itself; name its parts instead");
    for (size_t i = count; inner != NULL && i < response->n_results && !reply->failed;
         i++) {
        if (inner[i].size > 0) {
            response->results[i]->status = reply_item_status(reply, &problem);
            response->results[i]->available = response->results[i]->location_available =
                0;
            response->all_available = false;
        }
    }
}

void check_kits_date(const struct slice *kits, const struct kit_date *dates, size_t count,
                     struct inventory_check_line *lines)
{
    for (size_t i = 0, at = count; i < count; i++) {
        struct slice parts = kits[i];
        for (struct kit_part part; kit_next(&parts, &part); at++) {
            lines[at].not_before_ms = dates[i].asked_ms;
        }
    }
}

bool check_kits_fold(const struct slice *kits, struct kit_date *dates, size_t count,
                     bool preorder, struct reply *reply,
                     Souk__V1__CheckAvailabilityResponse *response)
{
    bool again = false;
    for (size_t i = 0, at = count; i < count && !reply->failed; i++) {
        Souk__V1__AvailabilityResult *kit = response->results[i];
        struct slice parts = kits[i];
        kit->location_available = parts.size > 0 ? INT64_MAX : kit->location_available;
        bool first = true;
        for (struct kit_part part; kit_next(&parts, &part); at++) {
            const Souk__V1__AvailabilityResult *result = response->results[at];
            if (preorder && dates[i].asked_ms != 0) {
                fold_lapsed(reply, response->results[at], response);
            }
            fold_status(reply, i, part.sku_id, result->status, kit);
            fold_waiting(result, part.quantity, kit, &dates[i]);
            fold_least(&kit->available, result->available, part.quantity);
            if (result->available == INT64_MAX) {
                continue; /* untracked */
            }
            fold_least(&kit->location_available, result->location_available,
                       part.quantity);
            kit->location_id = first || strcmp(kit->location_id, result->location_id) == 0
                                   ? result->location_id
                                   : (char *)(uintptr_t)protobuf_c_empty_string;
            first = false;
        }
        if (kits[i].size > 0 && kit->backordered > 0) {
            kit->promise_time = reply_time(reply, kit_date_agreed(&dates[i]));
            again = kit_date_advance(&dates[i]) || again;
        }
    }
    response->n_results = count;
    return again;
}
