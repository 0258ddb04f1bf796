/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One scanner per loop. Its timer starts at most one page per tick, which bounds its share of the
 * loop. A page is a chain of rounds, each started by the end of the one before, on any loop:
 *
 *     candidates (the customer shard) -> purchases of visitors linked to a cart (their shards)
 *         -> stock and holds (each SKU shard) -> proposal (the customer shard)
 *
 * Whatever fails is met again by the next scan.
 */
#include "server/service/trigger/trigger_scanner.h"

#include <stdlib.h>
#include <string.h>

#include "server/service/call/paced_scan.h"
#include "server/service/call/service_private.h"
#include "server/service/merchandising/holder.h"
#include "server/service/merchandising/label_loader.h"
#include "server/service/trigger/trigger_items.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/customer/persona.h"
#include "shard/merchandising/segment.h"
#include "shard/query/customer_types.h"
#include "shard/replica/command.h"

enum {
    TICK_SCANNING_US = 20 * 1000,
    TICK_WAITING_US = 100 * 1000,
    TICK_OFF_US = 250 * 1000,
    CALL_DEADLINE_US = 2 * 1000 * 1000,
    BUCKET_SHIFT = 58, /* customer shards begin at one of 64 hashes */
};

/* Where the scan of one shard stands. */
struct scan_place {
    uint64_t shard_id;
    struct hash128 after;
    bool under_way;
    uint64_t start_us;
};

struct scanner {
    struct paced_scan scan;
    unsigned turn; /* among the customer shards */
    struct log_limit log;
    /* All that follows belongs to the scan's callbacks. */
    struct scan_place places[SHARD_MAP_VIRTUAL_BUCKETS];
    struct scan_place *place;
    const struct shard_map *map;
    const struct merchandising *document; /* pinned */
    struct scatter scatter;
    struct trigger_scan_page page;
    struct {
        uint32_t subject;
        const struct facts_digest *own; /* NULL until it is read */
        uint32_t link;                  /* the next to read */
        int64_t paid_ms;
    } cart;
    struct trigger_items items;
};

struct trigger_scanners {
    unsigned count;
    struct scanner scanners[];
};

/* --- One page -------------------------------------------------------------------------- */

static void scanner_note(struct scanner *scanner, enum status status)
{
    uint64_t left_out;
    if (status != STATUS_OK && status != STATUS_DRAINING &&
        status != STATUS_EPOCH_CHANGED &&
        log_limit_admit(&scanner->log, service_now().monotonic_us, &left_out)) {
        log_event(LOG_WARN, "triggers wait for the next scan",
                  LOG_U64("shard", scanner->place->shard_id), LOG_STATUS(status),
                  LOG_U64("left_out", left_out));
    }
}

static void scanner_end(struct paced_scan *scan, enum status status)
{
    scanner_note(CONTAINER_OF(scan, struct scanner, scan), status);
}

static struct shard_request *scanner_add(struct scanner *scanner, struct shard_address to)
{
    paced_scan_renew(&scanner->scan);
    return scatter_add(&scanner->scatter, to);
}

static void scanner_proposed(struct scatter *scatter)
{
    paced_scan_end(&CONTAINER_OF(scatter, struct scanner, scatter)->scan,
                   scatter->parts[0]->call.status);
}

static struct slice scanner_command(struct scanner *scanner,
                                    const struct trigger_subject *subject,
                                    const struct trigger_state *change)
{
    struct buffer bytes = {0};
    struct slice encoded;
    trigger_state_encode(&bytes, change);
    const struct customer_command command = {
        .kind = CUSTOMER_TRIGGERS,
        .identity.anchor = customer_hash(subject->customer),
        .triggers = {.customer = subject->customer,
                     .etag = subject->etag,
                     .history_end = subject->history_end,
                     .cap = scanner->document->triggers->rules.cap,
                     .change = buffer_slice(&bytes)}};
    enum status status =
        command_encode_customer(&command, scanner->scatter.arena, &encoded);
    ASSERT(status == STATUS_OK); /* the arena has no limit */
    buffer_close(&bytes);
    return encoded;
}

/* Conditions may be costly, so this is a job. */
static void scanner_propose(void *user)
{
    struct scanner *scanner = user;
    struct arena *arena = scanner->scatter.arena;
    struct slice *commands =
        arena_alloc(arena, (scanner->page.count + 1) * sizeof *commands);
    const struct trigger_item *items = scanner->items.items;
    int64_t now_ms = service_now().wall_ms;
    size_t count = 0;
    for (uint32_t i = 0; i < scanner->page.count; i++) {
        struct trigger_subject *subject = &scanner->page.subjects[i];
        uint32_t skus = trigger_state_sku_count(&subject->candidates);
        struct trigger_stock *stock = arena_alloc(arena, (skus + 1) * sizeof *stock);
        struct trigger_state change;
        enum status status =
            triggers_screen(scanner->document, subject, items, now_ms, arena, stock);
        scanner_note(scanner, status);
        if (status == STATUS_OK &&
            decision_make(subject, stock, &scanner->document->triggers->rules, now_ms,
                          arena, &change)) {
            commands[count++] = scanner_command(scanner, subject, &change);
        }
        items += trigger_subject_sku_count(subject);
    }
    if (count == 0) {
        paced_scan_end(&scanner->scan, STATUS_OK);
        return;
    }
    memcpy(shard_request_commands(
               scanner_add(scanner, to_shard(scanner->place->shard_id)), count),
           commands, count * sizeof *commands);
    scatter_run(&scanner->scatter, scanner_proposed);
}

static void scanner_got_items(struct trigger_items *items)
{
    struct scanner *scanner = CONTAINER_OF(items, struct scanner, items);
    scanner_note(scanner, items->status);
    edge_continue(&scanner->scan.edge, scanner->page.count > 0, scanner_propose, scanner);
}

static void scanner_read_items(struct scanner *scanner)
{
    paced_scan_renew(&scanner->scan);
    scanner->items.page = &scanner->page;
    scanner->items.hash_seed = scanner->map->hash_seed;
    scanner->items.rules_read_attributes = scanner->document->item_cost.attributes;
    scanner->items.done = scanner_got_items;
    trigger_items_read(&scanner->items);
}

static void scanner_check_carts(struct scanner *scanner, enum status status);

static void scanner_got_digest(struct scatter *scatter)
{
    struct scanner *scanner = CONTAINER_OF(scatter, struct scanner, scatter);
    const struct shard_request *call = scatter->parts[0];
    const struct trigger_subject *subject =
        &scanner->page.subjects[scanner->cart.subject];
    static const struct facts_digest nothing;
    struct facts facts = {0};
    enum status status =
        call->status == STATUS_OK
            ? facts_response_unpack(call->answer.response, scanner->scatter.arena, &facts)
            : call->status;
    const struct facts_digest *digest = facts.digest != NULL ? facts.digest : &nothing;
    if (scanner->cart.own == NULL) {
        scanner->cart.own = digest;
    } else if (persona_same(digest->owner, subject->customer)) {
        for (uint32_t i = 0; i < digest->event_count; i++) {
            const struct activity_event *event = &digest->events[i];
            if (event->kind == CUSTOMER_EVENT_PURCHASE &&
                event->at_ms > scanner->cart.paid_ms) {
                scanner->cart.paid_ms = event->at_ms;
            }
        }
    }
    scanner_note(scanner, status);
    scanner_check_carts(scanner, status);
}

static void scanner_read_digest(struct scanner *scanner, struct hash128 actor)
{
    const struct facts_query query = {.customer = actor, .wants = FACTS_DIGEST};
    struct shard_request *part = scanner_add(scanner, to_customer(actor));
    part->status = QUERY_PACK(FACTS, part->arena, &part->query,
                              &(struct facts_request){.query = query});
    scatter_run(&scanner->scatter, scanner_got_digest);
}

/* Reads the next actor of a shared cart or, after the last, the stock. Once a read has failed, the
 * page's remaining shared carts wait for the next scan. */
static void scanner_check_carts(struct scanner *scanner, enum status status)
{
    for (; scanner->cart.subject < scanner->page.count; scanner->cart.subject++) {
        struct trigger_subject *subject = &scanner->page.subjects[scanner->cart.subject];
        const struct facts_digest *own = scanner->cart.own;
        if (!subject->cart_shared) {
            continue;
        }
        if (status != STATUS_OK) {
            candidate_cart_paid(&subject->candidates, NULL, 0, 0);
        } else if (own == NULL) {
            scanner->cart.link = 0;
            scanner->cart.paid_ms = 0;
            scanner_read_digest(scanner, subject->customer);
            return;
        } else if (scanner->cart.link < own->link_count) {
            scanner_read_digest(scanner, own->links[scanner->cart.link++]);
            return;
        } else {
            candidate_cart_paid(&subject->candidates, own->events, own->event_count,
                                scanner->cart.paid_ms);
        }
        scanner->cart.own = NULL;
    }
    scanner_read_items(scanner);
}

static void scanner_got_candidates(struct scatter *scatter)
{
    struct scanner *scanner = CONTAINER_OF(scatter, struct scanner, scatter);
    const struct shard_request *call = scatter->parts[0];
    enum status status = call->status;
    if (status == STATUS_OK) {
        status = QUERY_UNPACK(TRIGGER_SCAN, call->answer.response, scanner->scatter.arena,
                              &scanner->page);
    }
    if (status != STATUS_OK) {
        scanner->place->under_way = false; /* it goes on from here after the pause */
        paced_scan_end(&scanner->scan, status);
        return;
    }
    scanner->place->after =
        scanner->page.complete ? (struct hash128){0} : scanner->page.last;
    scanner->place->under_way = !scanner->page.complete;
    scanner->cart.subject = 0;
    scanner->cart.own = NULL;
    scanner_check_carts(scanner, STATUS_OK);
}

/* --- The timer ------------------------------------------------------------------------- */

static bool scanner_leads(const struct scanner *scanner, uint64_t shard_id)
{
    const struct replica *replica = host_replica(
        runtime_host(scanner->scan.edge.service->runtime, scanner->scan.loop), shard_id);
    return replica != NULL && replica_leader(replica) == replica_id(replica);
}

/* Picks the next shard that is due; false if none is. */
static bool scanner_pick_shard(struct scanner *scanner, struct moment now)
{
    const struct trigger_rules *rules = &scanner->document->triggers->rules;
    scanner->map = shard_map_newest(scanner->scan.edge.service->map);
    unsigned count = shard_map_count(scanner->map, SHARD_MAP_CUSTOMER);
    for (unsigned i = 0; i < count; i++) {
        const struct shard_range *range =
            shard_map_range(scanner->map, SHARD_MAP_CUSTOMER, scanner->turn++ % count);
        struct scan_place *place = &scanner->places[range->start >> BUCKET_SHIFT];
        if (place->shard_id != range->shard_id) {
            *place = (struct scan_place){.shard_id = range->shard_id};
        }
        bool due = place->under_way || place->start_us == 0 ||
                   now.monotonic_us - place->start_us >= (uint64_t)rules->scan_ms * 1000;
        if (!due || !scanner_leads(scanner, range->shard_id)) {
            continue;
        }
        place->start_us = place->under_way ? place->start_us : now.monotonic_us;
        scanner->place = place;
        return true;
    }
    return false;
}

/* A 0.2 node accepts a document without knowing that it needs level 3. */
static bool scanner_can_follow(struct service *service,
                               const struct merchandising *document)
{
    return document != NULL && document->triggers != NULL &&
           (document->level_3_field == NULL ||
            service_cluster_level(service) >= FEATURE_LEVEL_3) &&
           (!segments_need_labels(document->facts_used) ||
            label_loader_want(service->labels));
}

/* Each pass of the paced scan is one page of one shard. */
static bool scanner_begin(struct paced_scan *scan, struct moment now)
{
    struct scanner *scanner = CONTAINER_OF(scan, struct scanner, scan);
    merchandising_unpin(scanner->document);
    scanner->document = merchandising_pin(scan->edge.service->merchandising);
    if (!scanner_can_follow(scan->edge.service, scanner->document)) {
        scan->tick_us = TICK_OFF_US;
        return false;
    }
    const bool due = scanner_pick_shard(scanner, now);
    scan->tick_us = due ? TICK_SCANNING_US : TICK_WAITING_US;
    return due;
}

static void scanner_page(struct paced_scan *scan)
{
    struct scanner *scanner = CONTAINER_OF(scan, struct scanner, scan);
    const struct trigger_scan_request request = {
        scanner->place->after, service_now().wall_ms, scanner->document->triggers->rules,
        triggers_facts_wanted(scanner->document)};
    scatter_init(&scanner->scatter, &scan->edge);
    scatter_init(&scanner->items.scatter, &scan->edge);
    struct shard_request *part = scanner_add(scanner, to_shard(scanner->place->shard_id));
    part->status = QUERY_PACK(TRIGGER_SCAN, part->arena, &part->query, &request);
    scatter_run(&scanner->scatter, scanner_got_candidates);
}

static const struct paced_scan_kind trigger_scan = {
    .tick_us = TICK_OFF_US,
    .deadline_us = CALL_DEADLINE_US,
    .begin = scanner_begin,
    .page = scanner_page,
    .end = scanner_end,
};

struct trigger_scanners *trigger_scanners_start(struct service *service)
{
    unsigned count = runtime_loop_count(service->runtime);
    struct trigger_scanners *all =
        memory_zalloc(sizeof *all + count * sizeof(struct scanner));
    all->count = count;
    for (unsigned i = 0; i < count; i++) {
        struct scanner *scanner = &all->scanners[i];
        log_limit_init(&scanner->log);
        paced_scan_start(&scanner->scan, &trigger_scan, service, i);
    }
    return all;
}

void trigger_scanners_free(struct trigger_scanners *scanners)
{
    for (unsigned i = 0; i < scanners->count; i++) {
        merchandising_unpin(scanners->scanners[i].document);
        log_limit_close(&scanners->scanners[i].log);
        paced_scan_close(&scanners->scanners[i].scan);
    }
    free(scanners);
}
