/* SPDX-License-Identifier: Apache-2.0 */
/* What waits in a replica, on its way into entries and into the log's next batch. */
#include "shard/base/assert.h"
#include "shard/replica/entry.h"
#include "shard/replica/replica_private.h"

/* Asks the core for all of them at once: one round of messages serves them. */
static void replica_ask_reads(struct replica *replica, struct moment now)
{
    struct raft_event events[REPLICA_EVENTS_MAX];
    struct list asked;
    size_t count = 0;
    list_init(&asked);
    while (count < REPLICA_EVENTS_MAX && !list_empty(&replica->asking_reads)) {
        struct list *link = list_pop(&replica->asking_reads);
        struct replica_read *read = LIST_ENTRY(link, struct replica_read, link);
        read->wait_index = ++replica->read_id;
        events[count++] = (struct raft_event){.kind = RAFT_EVENT_READ,
                                              .read = {.context = read->wait_index}};
        list_append(&replica->confirming_reads, link);
    }
    if (count == 0) {
        return;
    }
    uint64_t first_id = replica->read_id - count + 1;
    replica_raft_step(replica, now, events, count);
    for (struct list *link = replica->confirming_reads.next, *next;
         link != &replica->confirming_reads; link = next) {
        struct replica_read *read = LIST_ENTRY(link, struct replica_read, link);
        next = link->next;
        if (read->wait_index >= first_id &&
            events[read->wait_index - first_id].status != STATUS_OK) {
            list_remove(link);
            replica_end_read(replica, read, events[read->wait_index - first_id].status);
        }
    }
}

/* Nagle's rule (RFC 896) for entries: each costs every member messages and a sync whatever its
 * size, so a small one waits for the one before it; but not for long, as members may be far. */
bool replica_gathers(const struct replica *replica)
{
    return replica->gather_until_us != 0 && replica->entry_count > 0 && !replica->lone &&
           replica->waiting_bytes < REPLICA_GATHER_BYTES;
}

bool replica_awaits_commit(const struct replica *replica)
{
    return replica->entry_count == 1 && replica_gathers(replica);
}

bool replica_defers(const struct replica *replica)
{
    return replica->deferred_until_us != 0 && replica->waiting_bytes > 0 &&
           replica->freeze.wanted == 0;
}

/* Is there something for an entry, and may there be one more? */
static bool replica_entry_ready(const struct replica *replica)
{
    bool waits =
        (replica->next_append != &replica->proposals && !replica_defers(replica)) ||
        replica->tick_due || !list_empty(&replica->untold_reads);
    return waits && replica->role == RAFT_LEADER && !replica_is_paused(replica) &&
           !replica_gathers(replica) && !replica_freeze_blocks(replica) &&
           replica->entry_count < REPLICA_ENTRIES_IN_FLIGHT_MAX;
}

/* The marker stands alone behind all that the core had written before: so nothing that
 * was acknowledged can be in the log that the install empties. */
static bool replica_install_ready(const struct replica *replica)
{
    bool drained = replica->write.sequence == 0 &&
                   replica->ticket_collected == replica->ticket_written;
    return install_log_ready(&replica->install) &&
           (drained || replica->install.stage != INSTALL_SETTLED);
}

static bool replica_has_urgent_work(const struct replica *replica)
{
    return replica->write.sequence != 0 || replica->forget_replica_id != 0 ||
           replica->level_wanted != 0 || !list_empty(&replica->asking_reads) ||
           replica_freeze_ready(replica);
}

bool replica_ready(const struct replica *replica)
{
    if (replica->failed != STATUS_OK ||
        replica->ticket_collected - replica->ticket_written == REPLICA_TICKETS_MAX) {
        return false;
    }
    if (install_freezes(&replica->install)) {
        return replica->write.sequence != 0 || replica_install_ready(replica);
    }
    return replica_has_urgent_work(replica) || replica_entry_ready(replica);
}

bool replica_can_gather(const struct replica *replica)
{
    return replica->role == RAFT_LEADER && !replica->lone && replica->entry_count == 0 &&
           replica->waiting_bytes < REPLICA_GATHER_BYTES &&
           !replica_has_urgent_work(replica);
}

size_t replica_waiting_bytes(const struct replica *replica)
{
    return replica->waiting_bytes;
}

/* Lets the reads that wait name what they touch, and serves those that need not wait any
 * more. Returns whether any of them needs the TICK that is being made. */
static bool replica_name_reads(struct replica *replica, struct moment now, uint64_t index)
{
    bool needed = false;
    int64_t bounded_ms = replica_bounded_ms(replica, now);
    struct list *link;
    while ((link = list_pop(&replica->untold_reads)) != NULL) {
        struct replica_read *read = LIST_ENTRY(link, struct replica_read, link);
        enum machine_due due = replica->machine->ops->query_due(
            replica->machine, read->query, bounded_ms, true, &replica->scratch);
        if (due == MACHINE_DUE_FULL) {
            /* The first of the next TICK; the order among reads means nothing. */
            list_append(&replica->untold_reads, link);
            break;
        }
        if (due == MACHINE_DUE_NOTHING && replica->single) {
            replica_serve_read(replica, now, read);
            continue;
        }
        if (due == MACHINE_DUE_NOTHING) {
            list_append(&replica->asking_reads, link);
            continue;
        }
        needed = true;
        read->wait_index = index;
        list_append(&replica->ticked_reads, link);
    }
    arena_reset(&replica->scratch);
    return needed;
}

static uint32_t replica_add_tick(struct replica *replica, struct moment now,
                                 struct buffer *payload, uint64_t index)
{
    bool needed = replica_name_reads(replica, now, index) || replica->tick_due;
    replica->tick_due = false;
    if (!needed) {
        return 0;
    }
    struct slice tick;
    enum status status = replica->machine->ops->tick_make(
        replica->machine, replica_bounded_ms(replica, now), &replica->scratch, &tick);
    ASSERT(status == STATUS_OK); /* our own command, into an arena without a limit */
    entry_add(payload, tick);
    arena_reset(&replica->scratch);
    return 1;
}

/* Adds commands of the proposals that wait while they fit, and changes none of them: the
 * core may refuse the entry. */
static uint32_t replica_add_proposed(struct replica *replica, struct moment now,
                                     struct buffer *payload)
{
    size_t size_max = (size_t)replica->options.settings->log_entry_max_bytes;
    size_t wanted_max = replica->machine->ops->entry_bytes_max;
    uint32_t count = 0;
    size_max = wanted_max != 0 && wanted_max < size_max ? wanted_max : size_max;
    for (struct list *link = replica->next_append, *next; link != &replica->proposals;
         link = next) {
        struct replica_proposal *proposal = replica_proposal_of(link);
        next = link->next;
        if (proposal->appended_count == 0 && replica_past(proposal->deadline_us, now)) {
            replica_end_proposal(replica, proposal, STATUS_OUTCOME_UNKNOWN);
            continue;
        }
        for (size_t i = proposal->appended_count; i < proposal->command_count; i++) {
            struct slice command = proposal->commands[i];
            if (payload->size + command.size + ENTRY_COMMAND_OVERHEAD_BYTES > size_max &&
                count > 0) {
                return count;
            }
            entry_add(payload, command);
            count++;
        }
    }
    return count;
}

/* The entry with the first `count` commands that waited is in the log. */
static void replica_note_appended(struct replica *replica, struct moment now,
                                  uint32_t count)
{
    while (count > 0) {
        struct replica_proposal *proposal = replica_proposal_of(replica->next_append);
        replica->waiting_bytes -= proposal->commands[proposal->appended_count].size;
        count--;
        if (++proposal->appended_count == proposal->command_count) {
            timeline_mark(proposal->timeline, TIMELINE_LOG, now.monotonic_us);
            replica->next_append = proposal->link.next;
        }
    }
}

/* Reads that waited for a TICK which the core did not take. */
static void replica_untell_reads(struct replica *replica, uint64_t index)
{
    for (struct list *link = replica->ticked_reads.next, *next;
         link != &replica->ticked_reads; link = next) {
        next = link->next;
        if (LIST_ENTRY(link, struct replica_read, link)->wait_index == index) {
            list_remove(link);
            list_append(&replica->untold_reads, link);
        }
    }
}

static void replica_append_entry(struct replica *replica, struct moment now)
{
    struct raft_status core;
    struct moment judged = replica_judged(replica, now);
    raft_status(replica->raft, &core);
    struct replica_entry entry = {.index = core.last_index + 1, .term = core.term};
    entry_begin(&replica->payload, log_time_bounded(&replica->clock, judged));
    entry.own_count = replica_add_tick(replica, now, &replica->payload, entry.index);
    entry.proposed_count = replica_add_proposed(replica, now, &replica->payload);
    if (entry.own_count + entry.proposed_count == 0) {
        return; /* everything had passed its deadline */
    }
    struct slice payload = buffer_slice(&replica->payload);
    struct raft_event event = {.kind = RAFT_EVENT_PROPOSE,
                               .propose = {.payloads = &payload, .count = 1}};
    replica_raft_step(replica, now, &event, 1);
    if (event.status != STATUS_OK) {
        replica->tick_due = replica->role == RAFT_LEADER && entry.own_count > 0;
        replica_untell_reads(replica, entry.index);
        return;
    }
    ASSERT(event.index == entry.index); /* not durable yet, so not applied either */
    size_t place =
        (replica->entry_first + replica->entry_count) % REPLICA_ENTRIES_IN_FLIGHT_MAX;
    replica->entries[place] = entry;
    replica->entry_count++;
    (void)log_time_stamp(&replica->clock, judged); /* the time written above */
    if (entry.own_count > 0) {
        replica->tick_index = entry.index;
    }
    replica_note_appended(replica, now, entry.proposed_count);
    /* What did not fit has waited already. */
    replica->gather_until_us =
        replica->waiting_bytes == 0 ? now.monotonic_us + REPLICA_GATHER_US : 0;
}

/* The marker, or the end of an install, with the core's reset of the log before it. */
static bool replica_collect_install(struct replica *replica, struct moment now,
                                    struct log_batch *batch)
{
    const struct install *install = &replica->install;
    if (install->stage == INSTALL_SETTLED &&
        !raft_install_wanted(replica->raft, install->manifest.index,
                             install->manifest.term)) {
        struct raft_event event = {.kind = RAFT_EVENT_INSTALL_FAILED};
        install_abandon(&replica->install, now);
        replica_raft_step(replica, now, &event, 1);
        return false;
    }
    install_collect_log(&replica->install, batch);
    return true;
}

uint64_t replica_collect(struct replica *replica, struct moment now,
                         struct log_batch *batch)
{
    if (!replica_ready(replica)) {
        return 0;
    }
    if (!install_freezes(&replica->install)) {
        replica_raise_level(replica, now);
        replica_freeze_append(replica, now);
        if (replica_entry_ready(replica)) {
            replica_append_entry(replica, now);
            replica_backlog_advance(replica,
                                    now); /* late proposals have left the window */
        }
        replica_ask_reads(replica, now);
    }
    bool installs = replica_install_ready(replica);
    struct replica_ticket ticket = {.sequence = replica_raft_collect(replica, batch)};
    bool forgets = replica->forget_replica_id != 0;
    if (forgets) {
        log_batch_add_forget(batch, replica->forget_replica_id);
        replica->forget_replica_id = 0;
    }
    ticket.install = installs && replica_collect_install(replica, now, batch);
    if (ticket.sequence == 0 && !ticket.install && !forgets) {
        return 0;
    }
    ticket.number = ++replica->ticket_collected;
    replica->tickets[ticket.number % REPLICA_TICKETS_MAX] = ticket;
    return ticket.number;
}
