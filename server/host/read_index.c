/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/read_index.h"

#include "shard/base/mutant.h"
#include "shard/base/wire.h"

/* --- The index ------------------------------------------------------------------------- */

static bool position_is_newer(const struct replica_position *a,
                              const struct replica_position *b)
{
    return a->last_term != b->last_term ? a->last_term > b->last_term
                                        : a->last_index > b->last_index;
}

static bool position_has_majority(const struct replica_position *position,
                                  const struct replica_position *const *heard,
                                  uint32_t count)
{
    uint32_t votes = 0;
    for (uint32_t v = 0; v < position->voter_count; v++) {
        bool responded = false;
        for (uint32_t i = 0; i < count; i++) {
            votes += MUTANT(read_index_counts_twice) && responded &&
                     heard[i]->replica_id == position->voters[v];
            responded = responded || heard[i]->replica_id == position->voters[v];
        }
        votes += responded;
    }
    return votes > position->voter_count / 2 || MUTANT(read_index_without_quorum);
}

static struct read_index position_commit(const struct replica_position *position,
                                         int64_t clock_ms)
{
    return (struct read_index){.index = position->commit_index,
                               .term = position->commit_term,
                               .clock_ms = clock_ms};
}

bool read_index_of(const struct replica_position *const *heard, uint32_t count,
                   struct read_index *out_index)
{
    if (count == 0) {
        return false;
    }
    const struct replica_position *newest = heard[0], *furthest = heard[0];
    int64_t least_ms = heard[0]->clock_ms, most_ms = least_ms;
    for (uint32_t i = 1; i < count; i++) {
        newest = position_is_newer(heard[i], newest) ? heard[i] : newest;
        furthest = heard[i]->commit_index > furthest->commit_index ? heard[i] : furthest;
        least_ms = heard[i]->clock_ms < least_ms ? heard[i]->clock_ms : least_ms;
        most_ms = heard[i]->clock_ms > most_ms ? heard[i]->clock_ms : most_ms;
    }
    if (!position_has_majority(newest, heard, count)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (heard[i]->leads && heard[i]->last_term == newest->last_term) {
            *out_index = position_commit(heard[i], heard[i]->clock_ms);
            return true;
        }
    }
    if (furthest->commit_index < newest->last_index ||
        (uint64_t)most_ms - (uint64_t)least_ms > REPLICA_CLOCK_AHEAD_MS) {
        return false;
    }
    *out_index = position_commit(furthest, most_ms);
    return true;
}

/* --- Messages -------------------------------------------------------------------------- */

WIRE_INLINE void read_message_wire(struct wire *wire, struct read_message *message)
{
    struct replica_position *position = &message->position;
    WIRE_BYTE(wire, message->kind);
    wire_u64(wire, &message->asking_node_id);
    wire_u64(wire, &message->asked_node_id);
    wire_u64(wire, &message->round);
    wire_require(wire, message->asking_node_id != 0);
    if (message->kind != READ_RESPONSE) {
        wire_require(wire, message->kind == READ_REQUEST);
        return;
    }
    wire_u64(wire, &position->replica_id);
    wire_u64(wire, &position->last_index);
    wire_u64(wire, &position->last_term);
    wire_u64(wire, &position->commit_index);
    wire_u64(wire, &position->commit_term);
    wire_u64(wire, &position->applied_index);
    wire_i64(wire, &position->clock_ms);
    WIRE_BYTE(wire, position->leads);
    WIRE_BYTE(wire, position->voter_count);
    wire_require(wire, position->voter_count <= RAFT_VOTERS_MAX);
    WIRE_EACH(wire, position->voters, position->voter_count, wire_u64);
}

void read_message_encode(const struct read_message *message, struct buffer *out)
{
    read_message_wire(WIRE_WRITER(out), WIRE_MUTABLE(message));
}

enum status read_message_decode(struct slice bytes, struct read_message *out_message)
{
    struct read_message message = {0};
    struct wire *wire = WIRE_READER(bytes, NULL);
    read_message_wire(wire, &message);
    TRY(wire_finish(wire));
    *out_message = message;
    return STATUS_OK;
}

/* --- Holders --------------------------------------------------------------------------- */

static void holders_add(struct read_holders *holders, uint64_t node_id)
{
    bool wanted = holders->count < DIRECTORY_NODES_MAX;
    for (uint32_t i = 0; i < holders->count; i++) {
        wanted = wanted && holders->node_ids[i] != node_id;
    }
    if (wanted) {
        holders->node_ids[holders->count++] = node_id;
    }
}

static const struct spec_node *holders_listed(const struct directory *directory,
                                              uint64_t node_id)
{
    const struct directory_node *node = directory_find_node(directory, node_id);
    return node != NULL ? directory_listed(directory, node) : NULL;
}

void read_holders_of(const struct directory *directory, uint64_t shard_id,
                     uint64_t node_id, struct read_holders *out_holders)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    const struct directory_place *own = directory_own_place(directory, shard_id, node_id);
    const struct spec_node *listed = holders_listed(directory, node_id);
    *out_holders = (struct read_holders){.shard_id = shard_id};
    if (own != NULL && own->reader) {
        holders_add(out_holders, node_id);
    }
    for (size_t i = first; i < first + count && own == NULL; i++) {
        const struct directory_place *place = &directory->places[i];
        if (place->reader && !place->leaving &&
            spec_same_group(listed, holders_listed(directory, place->node_id))) {
            holders_add(out_holders, place->node_id);
        }
    }
    out_holders->reader_count = out_holders->count;
    for (size_t i = first; i < first + count; i++) {
        if (!directory->places[i].reader && !directory->places[i].let_go) {
            holders_add(out_holders, directory->places[i].node_id);
        }
    }
}

/* The nodes chosen so far. */
struct cover {
    uint64_t node_ids[DIRECTORY_NODES_MAX];
    uint32_t count;
};

static bool cover_has(const struct cover *cover, uint64_t node_id)
{
    for (uint32_t i = 0; i < cover->count; i++) {
        if (cover->node_ids[i] == node_id) {
            return true;
        }
    }
    return false;
}

static bool cover_serves(const struct cover *cover, const struct read_holders *shard)
{
    return shard->reader_count > 0 || cover_has(cover, shard->node_ids[0]);
}

/* Moves the node to the front of each shard that it holds and that is not covered yet. */
static void cover_add(struct cover *cover, struct read_holders *shards, size_t count,
                      uint64_t node_id)
{
    for (size_t s = 0; s < count; s++) {
        uint64_t *node_ids = shards[s].node_ids;
        for (uint32_t i = 1; i < shards[s].count && !cover_serves(cover, &shards[s]);
             i++) {
            if (node_ids[i] == node_id) {
                node_ids[i] = node_ids[0];
                node_ids[0] = node_id;
                break;
            }
        }
    }
    cover->node_ids[cover->count++] = node_id;
}

/* The node that holds the most shards that are not covered yet; 0: there is none. */
static uint64_t cover_next(const struct cover *cover, const struct read_holders *shards,
                           size_t count)
{
    struct {
        uint64_t node_id;
        size_t shards;
    } tally[DIRECTORY_NODES_MAX] = {{0}};
    for (size_t s = 0; s < count; s++) {
        for (uint32_t i = 0; i < shards[s].count && !cover_serves(cover, &shards[s]);
             i++) {
            size_t at = 0;
            while (at < DIRECTORY_NODES_MAX && tally[at].shards > 0 &&
                   tally[at].node_id != shards[s].node_ids[i]) {
                at++;
            }
            if (at < DIRECTORY_NODES_MAX) {
                tally[at].node_id = shards[s].node_ids[i];
                tally[at].shards++;
            }
        }
    }
    size_t best = 0;
    uint64_t own = cover->node_ids[0];
    for (size_t i = 1; i < DIRECTORY_NODES_MAX && tally[i].shards > 0; i++) {
        if (tally[i].shards > tally[best].shards ||
            (tally[i].shards == tally[best].shards &&
             tally[i].node_id - own < tally[best].node_id - own)) {
            best = i;
        }
    }
    return tally[best].node_id;
}

void read_holders_order(struct read_holders *shards, size_t count, uint64_t node_id)
{
    struct cover cover = {0};
    while (node_id != 0 && cover.count < DIRECTORY_NODES_MAX) {
        cover_add(&cover, shards, count, node_id);
        node_id = cover_next(&cover, shards, count);
    }
}
