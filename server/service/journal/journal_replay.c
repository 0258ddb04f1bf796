/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ReplayJournal checks the step, applies the page's new changes, and then records the step. A page that was
 * interrupted can be sent again: statements carry the step, and other commands take their request ids from it.
 */
#include "server/service/call/document_change.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/last_backup.h"
#include "server/service/convert/check.h"
#include "server/service/hold/hold_run.h"
#include "server/service/journal/journal_buyer.h"
#include "shard/base/journal_page.h"
#include "shard/base/log.h"
#include "shard/customer/privacy_feed.h"
#include "shard/inventory/journal.h"
#include "shard/inventory/order_restate.h"
#include "shard/replica/command.h"

enum {
    REPLAY_SKEW_S = 60, /* between the times of a cart and of the backup */
};

struct replayed_order {
    struct order_statement statement;
    const struct shard_request *read;
    struct hold_run run;
    bool runs;
};

struct journal_replay {
    struct edge edge;
    struct scatter scatter;
    struct document_change change;
    const Souk__V1__ReplayJournalRequest *request;
    struct journal_page page;
    int64_t start_ms;
    int64_t backup_s;
    bool due;     /* the step is new */
    bool applied; /* so only recording it is left */
    uint32_t counted;
    struct replayed_order *orders; /* one for each change */
    _Atomic unsigned open_runs;
};

/* --- The step -------------------------------------------------------------------------------- */

static enum status step_edit(struct document_change *change, struct slice spec,
                             const ProtobufCMessage **out_next)
{
    struct journal_replay *replay = CONTAINER_OF(change, struct journal_replay, change);
    Souk__V1__VerifiedBackup *document = last_backup_document(spec, replay->edge.arena);
    if (document == NULL || document->journal == NULL ||
        !document->journal->replay_pending) {
        return document == NULL ? STATUS_TOO_LARGE : STATUS_SEQUENCE_GAP;
    }
    replay->backup_s = document->create_time->seconds;
    replay->due = replay->request->step > document->journal->replayed_step;
    if (replay->due && replay->applied) {
        document->journal->replayed_step = replay->request->step;
        *out_next = &document->base;
    }
    return STATUS_OK;
}

static void step_record(struct journal_replay *replay)
{
    replay->applied = true;
    document_change_start(&replay->change);
}

/* True: the call has failed. A change that no retry can apply is skipped if the caller wishes. */
static bool replay_failed(struct journal_replay *replay, enum status status,
                          const char *subject, struct slice sku_id)
{
    if (status != STATUS_INVALID && status != STATUS_NOT_FOUND &&
        status != STATUS_SKU_UNTRACKED && status != STATUS_QUANTITY_LIMIT &&
        status != STATUS_QUANTITY_OVERFLOW && status != STATUS_ALREADY_EXISTS) {
        return edge_failed(&replay->edge, status);
    }
    char sku[INVENTORY_ID_BYTES_MAX + 1] = "";
    if (sku_id.size > 0 && sku_id.size < sizeof sku) {
        memcpy(sku, sku_id.data, sku_id.size);
    }
    if (replay->request->skip_failures) {
        log_event(LOG_WARN, "a change of the journal was skipped",
                  LOG_STRING("change", subject), LOG_STRING("sku", sku),
                  LOG_STATUS(status));
        return false;
    }
    EDGE_FAIL(&replay->edge, STATUS_INVALID, "page", "page: %s%s%s cannot be applied: %s",
              subject, sku_id.size > 0 ? " of SKU " : "", sku, status_text(status));
    return true;
}

/* --- Stock and privacy ----------------------------------------------------------------------- */

static enum status replay_fill_stock(struct shard_request *part, void *user)
{
    const struct journal_replay *replay = user;
    struct arena *arena = arena_child(part->arena, 0);
    struct journal_page own = {
        .feed = JOURNAL_STOCK,
        .changes = arena_alloc(arena, part->item_count * sizeof *own.changes)};
    for (; own.change_count < part->item_count; own.change_count++) {
        own.changes[own.change_count] =
            replay->page.changes[part->items[own.change_count]];
    }
    const struct inventory_stock_replay stock = {own.changes[0].id.high,
                                                 journal_page_pack(&own, arena),
                                                 replay->request->skip_failures};
    const struct inventory_command command = {
        .kind = INVENTORY_STOCK_REPLAY,
        .identity = {.kind = INVENTORY_IDENTITY_REQUEST,
                     .anchor = stock.key,
                     .request_id = hash128(stock.page, replay->request->step),
                     .fingerprint = replay->request->step,
                     .request_ms = replay->start_ms},
        .stock_replay = stock};
    return command_encode_sku(&command, part->arena, shard_request_commands(part, 1));
}

static enum status replay_fill_privacy(struct shard_request *part, void *user)
{
    const struct journal_replay *replay = user;
    struct arena *arena = arena_child(part->arena, 0);
    struct slice *commands = shard_request_commands(part, part->item_count);
    for (uint32_t i = 0; i < part->item_count; i++) {
        const struct journal_change *change = &replay->page.changes[part->items[i]];
        const struct slice id = arena_slice(arena, change->body);
        service_seal(replay->edge.service, change->id.low, (uint8_t *)(uintptr_t)id.data,
                     id.size);
        struct customer_command command = privacy_change_command(change, id);
        command.identity = (struct customer_identity){
            .kind = CUSTOMER_IDENTITY_REQUEST,
            .anchor = change->id.high,
            .request_id = {hash_mix(replay->request->step),
                           hash_mix(hash_mix(change->index) + change->sub)},
            .request_ms = replay->start_ms};
        TRY(command_encode_customer(&command, part->arena, &commands[i]));
    }
    return STATUS_OK;
}

static struct slice replay_refused_sku(const struct journal_replay *replay,
                                       const struct shard_request *part)
{
    if (replay->page.feed != JOURNAL_STOCK || part->call.status != STATUS_OK ||
        part->outcomes[0].inventory.line >= part->item_count) {
        return slice_of(NULL, 0);
    }
    return stock_journal_sku(
        &replay->page.changes[part->items[part->outcomes[0].inventory.line]]);
}

static void replay_proposed(struct scatter *scatter)
{
    struct journal_replay *replay = CONTAINER_OF(scatter, struct journal_replay, scatter);
    const bool stock = replay->page.feed == JOURNAL_STOCK;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        for (size_t i = 0; i < scatter->parts[p]->command_count; i++) {
            const enum status status = shard_request_command_status(scatter->parts[p], i);
            /* A link or sub-profile that was made after the backup needs no removal. */
            if ((stock || status != STATUS_NOT_FOUND) &&
                replay_failed(replay, status,
                              stock ? "a stock movement" : "a withdrawal of consent",
                              replay_refused_sku(replay, scatter->parts[p]))) {
                return;
            }
        }
    }
    step_record(replay);
}

static void replay_propose(struct journal_replay *replay, enum shard_map_table table,
                           scatter_fill *fill)
{
    uint64_t *keys =
        arena_alloc(replay->scatter.arena, replay->page.change_count * sizeof *keys);
    for (uint32_t i = 0; i < replay->page.change_count; i++) {
        keys[i] = replay->page.changes[i].id.high;
    }
    if (!edge_failed(&replay->edge,
                     scatter_group(&replay->scatter, table, keys,
                                   replay->page.change_count, fill, replay))) {
        scatter_run(&replay->scatter, replay_proposed);
    }
}

/* --- Orders: a page has each hold once, so all run at the same time -------------------------- */

static struct inventory_hold_id replay_hold_id(const struct journal_replay *replay,
                                               uint32_t i)
{
    return (struct inventory_hold_id){replay->page.changes[i].id.high,
                                      replay->page.changes[i].id.low};
}

static struct slice orders_refused_sku(const struct replayed_order *order)
{
    const struct inventory_outcome *outcome = &order->run.outcome.inventory;
    const bool of_line = outcome->field == INVENTORY_FIELD_SKU_ID ||
                         outcome->field == INVENTORY_FIELD_LOCATION_ID ||
                         outcome->field == INVENTORY_FIELD_QUANTITY;
    return of_line && outcome->line < order->statement.line_count
               ? order->statement.lines[outcome->line].sku_id
               : slice_of(NULL, 0);
}

static void orders_leave(struct journal_replay *replay)
{
    if (atomic_fetch_sub(&replay->open_runs, 1) > 1) {
        return;
    }
    for (uint32_t i = 0; i < replay->page.change_count; i++) {
        const struct hold_run *run = &replay->orders[i].run;
        char subject[sizeof "order " + INVENTORY_HOLD_ID_TEXT_BYTES] = "order ";
        inventory_hold_id_format(replay_hold_id(replay, i), subject + strlen(subject));
        const enum status status = run->status != STATUS_OK ? run->status
                                   : run->pending_count > 0
                                       ? STATUS_QUORUM_LOST
                                       : run->outcome.inventory.status;
        if (status != STATUS_HOLD_EXPIRED &&
            replay_failed(replay, status, subject,
                          orders_refused_sku(&replay->orders[i]))) {
            return;
        }
    }
    step_record(replay);
}

static void orders_run_ended(struct hold_run *run)
{
    orders_leave(run->user);
}

static void orders_prepare(struct journal_replay *replay, uint32_t i)
{
    struct service *service = replay->edge.service;
    struct replayed_order *order = &replay->orders[i];
    const struct inventory_answer *answer = &order->read->answer.inventory;
    const bool absent = order->read->status != STATUS_OK;
    struct inventory_command command = {.kind = INVENTORY_HOLD_RELEASE,
                                        .hold_change.hold_id = replay_hold_id(replay, i)};
    struct problem problem;
    unsigned shard;
    if (replay->page.changes[i].kind == JOURNAL_ORDER) {
        order->statement.buyer =
            journal_buyer_seal(service, &replay->page.changes[i], order->statement.buyer,
                               replay->scatter.arena);
        order->statement.absent = absent;
        /* Its buyer was read after the erasures that precede it, unless it was set aside to wait for stock. */
        order->statement.buyer_current = replay->page.changes[i].number == 0;
        order->statement.replay_step = replay->request->step;
        command = (struct inventory_command){
            .kind = INVENTORY_ORDER_RECORD,
            .order = {.hold_id = replay_hold_id(replay, i),
                      .prepare_ms = service->settings->hold_prepare_ms,
                      .copy = absent ? slice_of(NULL, 0) : answer->order_copy,
                      .statement = order_statement_pack(&order->statement,
                                                        replay->scatter.arena)}};
    } else if (absent || answer->holds->state != HOLD_STATE_HELD) {
        return;
    }
    command.identity =
        (struct inventory_identity){.kind = INVENTORY_IDENTITY_REQUEST,
                                    .request_id = {service_nonce(), service_nonce()},
                                    .request_ms = replay->start_ms};
    order->run.status = edge_address_sku(&replay->edge, &command, &shard, &problem);
    order->runs = order->run.status == STATUS_OK;
    if (order->runs) {
        hold_run_init(&order->run, service, arena_child(replay->scatter.arena, 0),
                      replay->edge.deadline_us,
                      shard_map_range(service->map, SHARD_MAP_SKU, shard)->shard_id,
                      &command);
        order->run.finish = orders_run_ended;
        order->run.user = replay;
        replay->open_runs++;
    }
}

static void orders_were_read(struct scatter *scatter)
{
    struct journal_replay *replay = CONTAINER_OF(scatter, struct journal_replay, scatter);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const enum status status = scatter->parts[p]->status;
        if (status != STATUS_NOT_FOUND &&
            replay_failed(replay, status, "the number of an order", slice_of(NULL, 0))) {
            return;
        }
    }
    replay->open_runs = 1;
    for (uint32_t i = 0; i < replay->page.change_count; i++) {
        orders_prepare(replay, i);
    }
    for (uint32_t i = 0; i < replay->page.change_count; i++) {
        if (replay->orders[i].runs) {
            hold_run_start(&replay->orders[i].run);
        }
    }
    orders_leave(replay);
}

/* Reads the holds, and binds the numbers of those that have one. */
static void orders_read(struct journal_replay *replay)
{
    struct scatter *scatter = &replay->scatter;
    replay->orders =
        arena_zalloc(scatter->arena, replay->page.change_count * sizeof *replay->orders);
    for (uint32_t i = 0; i < replay->page.change_count; i++) {
        const struct inventory_hold_id id = replay_hold_id(replay, i);
        struct order_statement *statement = &replay->orders[i].statement;
        struct shard_request *part =
            scatter_add(scatter, to_key(SHARD_MAP_SKU, id.anchor));
        part->query = INVENTORY_READ(ORDER, .hold_id = id);
        replay->orders[i].read = part;
        /* A malformed statement stays empty, and fails when it is checked. */
        if (order_journal_decode(replay->page.changes[i].body, scatter->arena,
                                 statement) == STATUS_OK &&
            statement->number.size > 0) {
            const struct inventory_hold_id key =
                order_key(statement->source, statement->number,
                          replay->edge.service->map->hash_seed);
            const struct inventory_command bind = {
                .kind = INVENTORY_ORDER_BIND,
                .identity.anchor = key.anchor,
                .order_bind = {key, id, replay->start_ms}};
            part = scatter_add(scatter, to_key(SHARD_MAP_SKU, key.anchor));
            part->status =
                command_encode_sku(&bind, part->arena, shard_request_commands(part, 1));
        }
    }
    scatter_run(scatter, orders_were_read);
}

/* --- The page -------------------------------------------------------------------------------- */

static bool replay_wants(const struct journal_replay *replay,
                         const struct journal_change *change)
{
    for (size_t i = 0; i < replay->request->n_applied; i++) {
        const Souk__V1__JournalPosition *end = replay->request->applied[i];
        if ((int)end->feed == (int)replay->page.feed &&
            change->id.high >= end->first_hash && change->id.high <= end->last_hash &&
            (change->index != end->log_index ? change->index < end->log_index
                                             : change->sub < end->log_sub)) {
            return false;
        }
    }
    /* The only carts that exist are those of the backup. */
    return change->kind != JOURNAL_RELEASE ||
           (int64_t)(change->number / 1000) <= replay->backup_s + REPLAY_SKEW_S;
}

static void replay_continue(struct document_change *change)
{
    struct journal_replay *replay = CONTAINER_OF(change, struct journal_replay, change);
    struct journal_page *page = &replay->page;
    if (change->status == STATUS_SEQUENCE_GAP) {
        EDGE_FAIL(
            &replay->edge, change->status, "",
            "this cluster awaits no journal; only a restored one does, until it serves");
        return;
    }
    if (edge_failed(&replay->edge, change->status)) {
        return;
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; replay->due && !replay->applied && i < page->change_count; i++) {
        if (replay_wants(replay, &page->changes[i])) {
            replay->counted += page->changes[i].kind != JOURNAL_SOURCE;
            page->changes[kept++] = page->changes[i];
        }
    }
    page->change_count = kept;
    if (kept == 0) {
        Souk__V1__ReplayJournalResponse response =
            SOUK__V1__REPLAY_JOURNAL_RESPONSE__INIT;
        response.changes = replay->counted;
        edge_reply(&replay->edge, NULL, &response.base);
    } else if (page->feed == JOURNAL_ORDERS) {
        orders_read(replay);
    } else if (page->feed == JOURNAL_STOCK) {
        replay_propose(replay, SHARD_MAP_SKU, replay_fill_stock);
    } else {
        replay_propose(replay, SHARD_MAP_CUSTOMER, replay_fill_privacy);
    }
}

RPC_INTAKE(ReplayJournal, journal_replay, replay)
{
    scatter_init(&replay->scatter, edge);
    REJECT_IF(request->step == 0, "step", "is required");
    REJECT_IF(journal_page_decode(slice_of(request->page.data, request->page.len),
                                  replay->scatter.arena, &replay->page) != STATUS_OK,
              "page", "is not a page of ReadJournal that this release can read");
    replay->request = request;
    replay->start_ms = service_now().wall_ms;
    replay->change = (struct document_change){.edge = edge,
                                              .document = DOCUMENT_LAST_BACKUP,
                                              .edit = step_edit,
                                              .done = replay_continue};
    document_change_start(&replay->change);
    return STATUS_OK;
}
