/* SPDX-License-Identifier: Apache-2.0 */
/* One call takes one page of one shard's claims through the reads of shard/inventory/orphan.h:
 * scan, judge, and then either the last read or the release. */
#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/scatter.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/hold/hold_change.h"
#include "shard/base/encode.h"
#include "shard/base/log.h"
#include "shard/query/sku_types.h"
#include "shard/replica/command.h"

enum {
    ORPHAN_HOLDS_MAX = 1000,
    /* be64 of a hash of the shard, u8 kind, be64 rank. After a split the lower half goes on
     * from the cursor and the upper one starts over. */
    ORPHAN_TOKEN_BYTES = 17,
};

struct orphan_run {
    struct edge edge;
    struct scatter scatter;
    const Souk__V1__ReleaseOrphansRequest *release; /* NULL: a listing */
    struct inventory_hold_id *hold_ids;             /* of `release` */
    struct pager pager;
    uint64_t shard_hash;
    struct claim_page page;     /* each round narrows its claims */
    enum replica_method method; /* of the round */
};

static struct orphan_run *orphan_run_of(struct scatter *scatter)
{
    return CONTAINER_OF(scatter, struct orphan_run, scatter);
}

static void orphan_fail(struct orphan_run *run, enum status status)
{
    /* A node of an earlier release does not know the reads. */
    edge_fail_status(&run->edge,
                     status == STATUS_UNIMPLEMENTED ? STATUS_UPGRADE_PENDING : status);
}

/* --- The response -------------------------------------------------------------------------- */

static Souk__V1__OrphanKind orphan_kind(const struct inventory_claim *claim)
{
    if (claim->kind == CLAIM_LINES) {
        return SOUK__V1__ORPHAN_KIND__ORPHAN_KIND_UNRESERVED;
    }
    if (claim->kind != CLAIM_UNITS) {
        return claim->kind == CLAIM_STEP ? SOUK__V1__ORPHAN_KIND__ORPHAN_KIND_PREPARED
                                         : SOUK__V1__ORPHAN_KIND__ORPHAN_KIND_PROMOTION;
    }
    return claim->state == HOLD_STATE_HELD ? SOUK__V1__ORPHAN_KIND__ORPHAN_KIND_HELD
                                           : SOUK__V1__ORPHAN_KIND__ORPHAN_KIND_COMMITTED;
}

static Souk__V1__Orphan *orphan_item(struct reply *reply,
                                     const struct inventory_claim *claim, bool shipped)
{
    REPLY_BEGIN(reply, out, Orphan, orphan);
    out->kind = orphan_kind(claim);
    out->hold_id = reply_hold_id(reply, claim->hold_id);
    out->reference = reply_text(reply, claim->reference);
    out->hold_state = (Souk__V1__HoldState)claim->hold_state;
    *(claim->kind == CLAIM_PROMOTION ? &out->promotion : &out->sku_id) =
        reply_text(reply, claim->name);
    REPLY_ARRAY(reply, out->lines, claim->line_count);
    out->n_lines = out->lines != NULL ? claim->line_count : 0;
    for (size_t i = 0; i < out->n_lines; i++) {
        const struct inventory_claim_line *line = &claim->lines[i];
        souk__v1__orphan_line__init(out->lines[i]);
        out->lines[i]->location_id = reply_text(reply, line->location_id);
        out->lines[i]->quantity = line->quantity;
        out->lines[i]->shipped =
            shipped && claim->kind == CLAIM_UNITS ? line->quantity : line->shipped;
    }
    return out;
}

static void orphan_continue(struct orphan_run *run)
{
    const struct shard_map *map = run->edge.service->map;
    struct claim_cursor cursor = run->page.cursor;
    uint64_t shard_hash = run->shard_hash;
    uint8_t key[ORPHAN_TOKEN_BYTES];
    if (cursor.kind > (run->release != NULL ? CLAIM_PROMOTION : CLAIM_LAST)) {
        unsigned next = shard_map_find(map, SHARD_MAP_SKU, shard_hash) + 1;
        if (next == shard_map_count(map, SHARD_MAP_SKU)) {
            return;
        }
        shard_hash = shard_map_range(map, SHARD_MAP_SKU, next)->start;
        cursor = (struct claim_cursor){.kind = CLAIM_UNITS};
    }
    store_be64(key, shard_hash);
    key[8] = (uint8_t)cursor.kind;
    store_be64(key + 9, cursor.rank);
    pager_continue(&run->pager, slice_of(key, sizeof key));
}

static void orphan_reply(struct orphan_run *run)
{
    const bool shipped = run->release != NULL && run->release->shipped;
    for (uint32_t i = 0; i < run->page.count; i++) {
        pager_add(&run->pager,
                  orphan_item(&run->pager.reply, &run->page.claims[i], shipped));
    }
    orphan_continue(run);
    pager_reply(&run->pager);
}

/* --- The rounds ---------------------------------------------------------------------------- */

/* Keeps the claims that the round's reads returned, which are among those sent. */
static enum status orphan_narrow(struct orphan_run *run)
{
    uint32_t sent = run->page.count;
    run->page.count = 0;
    for (unsigned p = 0; p < run->scatter.part_count; p++) {
        const struct shard_request *call = run->scatter.parts[p];
        const struct claim_page *kept = call->response;
        TRY(call->status);
        if (kept->count > sent - run->page.count) {
            return STATUS_CHECKSUM;
        }
        for (uint32_t i = 0; i < kept->count; i++) {
            run->page.claims[run->page.count++] = kept->claims[i];
        }
    }
    return STATUS_OK;
}

static enum status orphan_fill_claims(struct shard_request *part, void *user)
{
    const struct orphan_run *run = user;
    struct claim_page some = {
        .claims = arena_alloc(part->arena, part->item_count * sizeof *some.claims)};
    for (; some.count < part->item_count; some.count++) {
        some.claims[some.count] = run->page.claims[part->items[some.count]];
    }
    shard_request_query(part, run->method, &some);
    return part->status;
}

/* Sends each claim to the shard that owns its key. */
static void orphan_ask(struct orphan_run *run, enum replica_method method,
                       uint64_t (*key_of)(const struct inventory_claim *claim),
                       void (*finish)(struct scatter *scatter))
{
    struct scatter *scatter = &run->scatter;
    size_t room = (size_t)run->page.count + 1;
    uint64_t *hashes = arena_alloc(scatter->arena, room * sizeof *hashes);
    run->method = method;
    for (uint32_t i = 0; i < run->page.count; i++) {
        hashes[i] = key_of(&run->page.claims[i]);
    }
    (void)scatter_group(scatter, SHARD_MAP_SKU, hashes, run->page.count,
                        orphan_fill_claims, run);
    scatter_run(scatter, finish);
}

static void orphan_verified(struct scatter *scatter)
{
    struct orphan_run *run = orphan_run_of(scatter);
    enum status status = orphan_narrow(run);
    if (status != STATUS_OK) {
        orphan_fail(run, status);
        return;
    }
    orphan_reply(run);
}

static void orphan_released(struct scatter *scatter)
{
    struct orphan_run *run = orphan_run_of(scatter);
    enum status failed = STATUS_OK;
    uint32_t count = 0;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        enum status status = call->status;
        if (status == STATUS_OK) {
            run->page.claims[count++] = run->page.claims[p];
        } else if (status != STATUS_NOT_FOUND) { /* which means that it has changed */
            failed = status;
        }
    }
    run->page.count = count;
    if (count > 0) {
        log_event(LOG_WARN, "orphans released", LOG_U64("count", count));
    }
    if (failed != STATUS_OK) {
        orphan_fail(run, failed);
        return;
    }
    orphan_reply(run);
}

static void orphan_release(struct orphan_run *run)
{
    for (uint32_t i = 0; i < run->page.count; i++) {
        const struct inventory_command command = {
            .kind = INVENTORY_ORPHAN_RELEASE,
            .identity.anchor = run->page.claims[i].key,
            .orphan_release = {run->page.claims[i], run->release->shipped}};
        struct shard_request *part =
            scatter_add(&run->scatter, to_key(SHARD_MAP_SKU, command.identity.anchor));
        part->status =
            command_encode_sku(&command, part->arena, shard_request_commands(part, 1));
    }
    scatter_run(&run->scatter, orphan_released);
}

static void orphan_judged(struct scatter *scatter)
{
    struct orphan_run *run = orphan_run_of(scatter);
    enum status status = orphan_narrow(run);
    if (status != STATUS_OK) {
        orphan_fail(run, status);
    } else if (run->release != NULL) {
        orphan_release(run);
    } else {
        orphan_ask(run, REPLICA_METHOD_CLAIMS_STAND, claim_scan_hash, orphan_verified);
    }
}

static bool orphan_wanted(const struct orphan_run *run,
                          const struct inventory_claim *claim)
{
    const struct inventory_hold_id id = claim->hold_id;
    if (claim->kind == CLAIM_LINES) {
        return run->release == NULL;
    }
    for (size_t i = 0; run->release != NULL && i < run->release->n_hold_ids; i++) {
        if (run->hold_ids[i].anchor == id.anchor &&
            run->hold_ids[i].unique == id.unique) {
            return true;
        }
    }
    return run->release == NULL || run->release->all;
}

static void orphan_scanned(struct scatter *scatter)
{
    struct orphan_run *run = orphan_run_of(scatter);
    enum status status = scatter_status(scatter);
    uint32_t count = 0;
    if (status != STATUS_OK) {
        orphan_fail(run, status);
        return;
    }
    run->page = *(const struct claim_page *)scatter->parts[0]->response;
    for (uint32_t i = 0; i < run->page.count; i++) {
        if (orphan_wanted(run, &run->page.claims[i])) {
            run->page.claims[count++] = run->page.claims[i];
        }
    }
    run->page.count = count;
    orphan_ask(run, REPLICA_METHOD_CLAIMS_JUDGE, claim_judge_hash, orphan_judged);
}

/* --- The request --------------------------------------------------------------------------- */

static enum status orphan_take_release(struct orphan_run *run, uint64_t *fingerprint,
                                       struct problem *problem)
{
    const Souk__V1__ReleaseOrphansRequest *request = run->release;
    if (request->all == (request->n_hold_ids > 0) || (request->all && request->shipped)) {
        return problem_set(problem, STATUS_INVALID, "hold_ids",
                           "give either hold_ids or all; shipped needs hold_ids");
    }
    TRY(check_count("hold_ids", request->n_hold_ids, 0, ORPHAN_HOLDS_MAX, problem));
    run->hold_ids = arena_alloc(run->scatter.arena,
                                (request->n_hold_ids + 1) * sizeof *run->hold_ids);
    for (size_t i = 0; i < request->n_hold_ids; i++) {
        TRY(hold_id_take("hold_ids", request->hold_ids[i], &run->hold_ids[i], problem));
        *fingerprint = hash64(slice_from_string(request->hold_ids[i]), *fingerprint);
    }
    return STATUS_OK;
}

static enum status orphan_take(struct orphan_run *run, const char *token,
                               struct problem *problem)
{
    uint64_t fingerprint = 0;
    run->page.cursor.kind = CLAIM_UNITS;
    if (run->release != NULL) {
        TRY(orphan_take_release(run, &fingerprint, problem));
    }
    TRY(pager_open(&run->pager, &run->edge, PAGE_LIST_ORPHANS, fingerprint, token,
                   problem));
    if (run->pager.resumed) {
        const struct slice key = run->pager.cursor;
        if (key.size != ORPHAN_TOKEN_BYTES || key.data[8] < CLAIM_UNITS) {
            return check_failed(problem, "page_token", STATUS_BAD_TOKEN);
        }
        run->shard_hash = load_be64(key.data);
        run->page.cursor = (struct claim_cursor){key.data[8], load_be64(key.data + 9)};
    }
    struct shard_request *part = scatter_add(
        &run->scatter,
        to_shard(shard_map_owner(run->edge.service->map, SHARD_MAP_SKU, run->shard_hash)
                     ->shard_id));
    SHARD_QUERY(part, CLAIMS_SCAN, &run->page);
    return STATUS_OK;
}

static enum status orphan_start(struct orphan_run *run,
                                const Souk__V1__ReleaseOrphansRequest *release,
                                const char *token, struct problem *problem)
{
    run->release = release;
    scatter_init(&run->scatter, &run->edge);
    TRY(orphan_take(run, token, problem));
    scatter_run(&run->scatter, orphan_scanned);
    return STATUS_OK;
}

RPC_INTAKE(ListOrphans, orphan_run, run)
{
    return orphan_start(run, NULL, request->page_token, problem);
}

RPC_INTAKE(ReleaseOrphans, orphan_run, run)
{
    return orphan_start(run, request, request->page_token, problem);
}
