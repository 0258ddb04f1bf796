/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/directory.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/mutant.h"
#include "shard/placement/split.h"

enum {
    /* A node from before there was a cluster calls its replicas by their shards' ids. */
    DIRECTORY_FIRST_REPLICA_ID = DIRECTORY_SHARD_ID + 1,
};

void directory_init(struct directory *directory)
{
    memset(directory, 0, sizeof *directory);
    directory->next_node_id = 1;
    directory->next_replica_id = DIRECTORY_FIRST_REPLICA_ID;
}

void directory_close(struct directory *directory)
{
    free(directory->places);
    directory->places = NULL;
    directory->place_count = 0;
    directory->place_capacity = 0;
    layout_close(&directory->layout);
    sizes_close(&directory->sizes);
}

void directory_copy(struct directory *to, const struct directory *from)
{
    struct directory copy = *from;
    copy.places = NULL;
    copy.place_capacity = 0;
    copy.layout = (struct layout){0};
    layout_copy(&copy.layout, &from->layout);
    copy.sizes = (struct sizes){0};
    sizes_copy(&copy.sizes, &from->sizes);
    memory_reserve((void **)&copy.places, &copy.place_capacity, from->place_count + 1,
                   sizeof *copy.places);
    if (from->place_count > 0) {
        memcpy(copy.places, from->places, from->place_count * sizeof *copy.places);
    }
    directory_close(to);
    *to = copy;
}

/* --- Changing ------------------------------------------------------------------------ */

static struct directory_node *directory_node_of(struct directory *directory,
                                                uint64_t node_id)
{
    for (uint32_t i = 0; i < directory->node_count; i++) {
        if (directory->nodes[i].node_id == node_id) {
            return &directory->nodes[i];
        }
    }
    return NULL;
}

void directory_add_place(struct directory *directory, const struct directory_place *place)
{
    memory_reserve((void **)&directory->places, &directory->place_capacity,
                   directory->place_count + 1, sizeof *directory->places);
    size_t at = directory->place_count;
    while (at > 0 && (directory->places[at - 1].shard_id > place->shard_id ||
                      (directory->places[at - 1].shard_id == place->shard_id &&
                       directory->places[at - 1].replica_id > place->replica_id))) {
        directory->places[at] = directory->places[at - 1];
        at--;
    }
    directory->places[at] = *place;
    directory->place_count++;
}

static bool address_good(struct slice address)
{
    if (address.size == 0 || address.size > DIRECTORY_ADDRESS_BYTES_MAX) {
        return false;
    }
    for (size_t i = 0; i < address.size; i++) {
        if (address.data[i] <= ' ' || address.data[i] > '~') {
            return false;
        }
    }
    return true;
}

static void address_set(char *to, struct slice address)
{
    memcpy(to, address.data, address.size);
    to[address.size] = '\0';
}

static enum status directory_addresses(const struct directory_command *command,
                                       struct directory_node *node)
{
    if (!address_good(command->peer_address) || !address_good(command->client_address)) {
        return STATUS_INVALID;
    }
    address_set(node->peer_address, command->peer_address);
    address_set(node->client_address, command->client_address);
    return STATUS_OK;
}

/* The first node may not have heard of its last split yet, so the layout names its shards. */
static void directory_place_layout(struct directory *directory, uint64_t node_id)
{
    const struct layout *layout = &directory->layout;
    directory->place_count = 0;
    for (size_t i = 0; i <= layout->shard_count; i++) {
        bool own = i == layout->shard_count;
        uint64_t id = own ? (uint64_t)DIRECTORY_SHARD_ID : layout->shards[i].shard_id;
        if (own || layout->shards[i].retired_by == 0) {
            directory_add_place(directory, &(struct directory_place){.shard_id = id,
                                                                     .replica_id = id,
                                                                     .node_id = node_id});
        }
    }
}

static enum status directory_begin(struct directory *directory,
                                   const struct directory_command *command)
{
    struct directory_node node = {.node_id = command->node_id};
    if (directory->version > 0) {
        return directory->nodes[0].node_id == command->node_id &&
                       directory->node_count == 1
                   ? STATUS_OK
                   : STATUS_ALREADY_EXISTS;
    }
    TRY(directory_addresses(command, &node));
    if (command->node_id == 0 || command->place_count > DIRECTORY_PLACES_MAX) {
        return STATUS_INVALID;
    }
    for (size_t i = 0; i < command->place_count; i++) {
        const struct directory_place *place = &command->places[i];
        if (place->shard_id == 0 || place->replica_id == 0 ||
            place->replica_id >= DIRECTORY_FIRST_REPLICA_ID ||
            directory_find_replica(directory, place->replica_id) != NULL) {
            directory->place_count = 0;
            return STATUS_INVALID;
        }
        directory_add_place(directory,
                            &(struct directory_place){.shard_id = place->shard_id,
                                                      .replica_id = place->replica_id,
                                                      .node_id = command->node_id});
    }
    if (directory->layout.revision > 0) {
        directory_place_layout(directory, command->node_id);
    }
    directory->nodes[directory->node_count++] = node;
    directory->next_node_id = command->node_id + 1;
    directory->version = 1;
    return STATUS_OK;
}

static void directory_place_all(struct directory *directory, uint64_t node_id)
{
    uint64_t shard_id = 0;
    for (size_t i = 0; i < directory->place_count; i++) {
        if (directory->places[i].shard_id <= shard_id ||
            (directory->generation > 0 &&
             directory->places[i].shard_id != DIRECTORY_SHARD_ID)) {
            continue;
        }
        shard_id = directory->places[i].shard_id;
        directory_add_place(directory, &(struct directory_place){
                                           .shard_id = shard_id,
                                           .replica_id = directory->next_replica_id++,
                                           .node_id = node_id});
    }
}

static enum status directory_remove_node(struct directory *directory, uint64_t node_id);

/* The node that announced this name; NULL for an empty name. */
static const struct directory_node *directory_namesake(const struct directory *directory,
                                                       const char *name)
{
    const struct directory_node *node = directory_find_name(directory, name);
    return node != NULL && node->name[0] != '\0' ? node : NULL;
}

static enum status directory_labels(const struct directory_command *command,
                                    struct directory_node *node)
{
    return spec_label_set(node->name, command->name) &&
                   spec_label_set(node->zone, command->zone)
               ? STATUS_OK
               : STATUS_INVALID;
}

/* A join adds at most one place per shard, and a shard has one place at least. */
static enum status directory_has_room(const struct directory *directory,
                                      const struct directory_command *command,
                                      bool replaces)
{
    uint32_t nodes_max =
        command->below_level_3 ? SPEC_NODES_MAX_LEVEL_2 : (uint32_t)DIRECTORY_NODES_MAX;
    size_t added = command->below_level_3 || directory->place_count < LAYOUT_SHARDS_MAX
                       ? directory->place_count
                       : LAYOUT_SHARDS_MAX;
    return (directory->node_count >= nodes_max && !replaces) ||
                   directory->place_count + added > DIRECTORY_PLACES_MAX
               ? STATUS_QUANTITY_LIMIT
               : STATUS_OK;
}

static enum status directory_join(struct directory *directory,
                                  const struct directory_command *command,
                                  struct directory_outcome *out)
{
    struct directory_node node = {.node_id = directory->next_node_id,
                                  .nonce = command->nonce};
    if (directory->version == 0) {
        return STATUS_NOT_FOUND;
    }
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *there = &directory->nodes[i];
        if (there->nonce.high == command->nonce.high &&
            there->nonce.low == command->nonce.low &&
            (command->nonce.high | command->nonce.low) != 0) {
            out->node_id = there->node_id;
            return STATUS_OK;
        }
    }
    TRY(directory_addresses(command, &node));
    if (command->kind == DIRECTORY_JOIN_NAMED) {
        TRY(directory_labels(command, &node));
    }
    const struct directory_node *earlier = directory_namesake(directory, node.name);
    TRY(directory_has_room(directory, command, earlier != NULL));
    if (earlier != NULL) {
        node.dropped = earlier->dropped;
        if (directory_remove_node(directory, earlier->node_id) != STATUS_OK) {
            return STATUS_ALREADY_EXISTS;
        }
    }
    directory->nodes[directory->node_count++] = node;
    directory->next_node_id++;
    directory_place_all(directory, node.node_id);
    directory->version++;
    out->node_id = node.node_id;
    return STATUS_OK;
}

static enum status directory_announce(struct directory *directory,
                                      const struct directory_command *command)
{
    struct directory_node *node = directory_node_of(directory, command->node_id);
    if (node == NULL) {
        return STATUS_NOT_FOUND;
    }
    struct directory_node changed = *node;
    TRY(directory_addresses(command, &changed));
    if (strcmp(node->peer_address, changed.peer_address) != 0 ||
        strcmp(node->client_address, changed.client_address) != 0) {
        *node = changed;
        directory->version++;
    }
    return STATUS_OK;
}

static enum status directory_name(struct directory *directory,
                                  const struct directory_command *command)
{
    struct directory_node *node = directory_node_of(directory, command->node_id);
    if (node == NULL) {
        return STATUS_NOT_FOUND;
    }
    struct directory_node changed = *node;
    TRY(directory_labels(command, &changed));
    const struct directory_node *namesake = directory_namesake(directory, changed.name);
    if (namesake != NULL && namesake != node) {
        return STATUS_ALREADY_EXISTS;
    }
    if (strcmp(node->name, changed.name) != 0 || strcmp(node->zone, changed.zone) != 0) {
        *node = changed;
        node->dropped = node->dropped && directory_listed(directory, node) == NULL;
        directory->version++;
    }
    return STATUS_OK;
}

/* The standing place of a shard on a node, or NULL. Readers do not count as others. */
static struct directory_place *directory_standing(struct directory *directory,
                                                  uint64_t shard_id, uint64_t node_id,
                                                  size_t *out_others)
{
    struct directory_place *found = NULL;
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    *out_others = 0;
    for (size_t i = first; i < first + count; i++) {
        struct directory_place *place = &directory->places[i];
        if (!place->leaving && place->node_id == node_id) {
            found = place;
        } else if (!place->leaving && !place->reader) {
            *out_others += 1;
        }
    }
    return found;
}

/* By the node's role. A dropped node replaces a damaged replica with one of the same kind. */
static bool directory_adds_reader(const struct directory *directory, uint64_t shard_id,
                                  const struct directory_node *node)
{
    const struct spec_node *listed = directory_listed(directory, node);
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    bool reader = false;
    for (size_t i = first; i < first + count; i++) {
        if (directory->places[i].node_id == node->node_id) {
            reader = directory->places[i].reader;
        }
    }
    return listed != NULL ? listed->reader : reader;
}

static enum status directory_add_replica(struct directory *directory,
                                         const struct directory_command *command,
                                         struct directory_outcome *out)
{
    size_t others, first;
    const struct directory_node *node = directory_find_node(directory, command->node_id);
    if (node == NULL ||
        directory_shard_places(directory, command->shard_id, &first) == 0) {
        return STATUS_NOT_FOUND;
    }
    const struct directory_place *there =
        directory_standing(directory, command->shard_id, command->node_id, &others);
    if (there != NULL) {
        out->replica_id = there->replica_id;
        return STATUS_OK;
    }
    if (directory->place_count == DIRECTORY_PLACES_MAX ||
        others + 1 > DIRECTORY_NODES_MAX) {
        return STATUS_QUANTITY_LIMIT;
    }
    directory->next_replica_id -= MUTANT(replica_id_reused);
    const struct directory_place place = {
        .shard_id = command->shard_id,
        .replica_id = directory->next_replica_id++,
        .node_id = command->node_id,
        .reader = directory_adds_reader(directory, command->shard_id, node)};
    directory_add_place(directory, &place);
    directory->version++;
    out->replica_id = place.replica_id;
    return STATUS_OK;
}

/* No replica stands there: one that was there is on its way already. */
static enum status directory_left(const struct directory *directory,
                                  const struct directory_command *command,
                                  struct directory_outcome *out)
{
    size_t first, count = directory_shard_places(directory, command->shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        if (directory->places[i].node_id == command->node_id) {
            out->replica_id = directory->places[i].replica_id;
        }
    }
    return out->replica_id != 0 ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status directory_remove_replica(struct directory *directory,
                                            const struct directory_command *command,
                                            struct directory_outcome *out)
{
    size_t others;
    struct directory_place *place =
        directory_standing(directory, command->shard_id, command->node_id, &others);
    if (place == NULL) {
        return directory_left(directory, command, out);
    }
    /* A node without the directory would hear of nothing any more, not even of its way
     * back: it goes with its node. */
    if (others == 0 || command->shard_id == DIRECTORY_SHARD_ID) {
        return STATUS_INVALID;
    }
    place->leaving = true;
    place->preferred = false;
    directory->version++;
    out->replica_id = place->replica_id;
    return STATUS_OK;
}

static enum status directory_remove_node(struct directory *directory, uint64_t node_id)
{
    size_t others;
    if (directory_node_removed(directory, node_id)) {
        return STATUS_OK;
    }
    if (directory_find_node(directory, node_id) == NULL) {
        return STATUS_NOT_FOUND;
    }
    for (size_t i = 0; i < directory->place_count; i++) {
        if (directory_standing(directory, directory->places[i].shard_id, node_id,
                               &others) != NULL &&
            others == 0) {
            return STATUS_INVALID;
        }
    }
    for (size_t i = 0; i < directory->place_count; i++) {
        struct directory_place *place = &directory->places[i];
        place->leaving = place->leaving || place->node_id == node_id;
        place->preferred = place->preferred && !place->leaving;
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < directory->node_count; i++) {
        if (directory->nodes[i].node_id != node_id) {
            directory->nodes[kept++] = directory->nodes[i];
        }
    }
    directory->node_count = kept;
    directory->version++;
    return STATUS_OK;
}

static enum status directory_let_go(struct directory *directory,
                                    const struct directory_command *command,
                                    struct directory_outcome *out)
{
    size_t first, count = directory_shard_places(directory, command->shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        struct directory_place *place = &directory->places[i];
        if (place->replica_id != command->replica_id) {
            continue;
        }
        if (!place->leaving) {
            return STATUS_INVALID;
        }
        directory->version += !place->let_go;
        place->let_go = true;
        out->replica_id = place->replica_id;
        return STATUS_OK;
    }
    return STATUS_NOT_FOUND;
}

/* A node that joined after the last spec and holds no data is not dropped: it may have been
 * started ahead of the manifest that will list it. */
static enum status directory_set_spec(struct directory *directory,
                                      const struct directory_command *command)
{
    bool in_use[DIRECTORY_NODES_MAX];
    if (directory->version == 0) {
        return STATUS_NOT_FOUND;
    }
    if (command->below_level_3 && spec_needs_level_3(command->spec) != NULL) {
        return STATUS_VERSION;
    }
    if (directory->generation > 0 && spec_equal(&directory->spec, command->spec)) {
        return STATUS_OK;
    }
    if (command->expected != directory->generation) {
        return STATUS_ETAG_MISMATCH;
    }
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        in_use[i] = node->dropped || directory_listed(directory, node) != NULL ||
                    directory_holds_data(directory, node->node_id);
    }
    directory->spec = *command->spec;
    /* A split may have ended since the spec was checked. */
    uint32_t sku_shards = layout_count(&directory->layout, LAYOUT_SKU);
    uint32_t customer_shards = layout_count(&directory->layout, LAYOUT_CUSTOMER);
    if (directory->spec.sku_shards < sku_shards) {
        directory->spec.sku_shards = sku_shards;
    }
    if (directory->spec.customer_shards < customer_shards) {
        directory->spec.customer_shards = customer_shards;
    }
    for (uint32_t i = 0; i < directory->node_count; i++) {
        struct directory_node *node = &directory->nodes[i];
        node->dropped = in_use[i] && directory_listed(directory, node) == NULL;
    }
    directory->generation++;
    directory->version++;
    return STATUS_OK;
}

static enum status directory_prefer(struct directory *directory, uint64_t shard_id,
                                    uint64_t node_id)
{
    const struct directory_place *chosen =
        directory_own_place(directory, shard_id, node_id);
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    if (chosen == NULL) {
        return STATUS_NOT_FOUND;
    }
    for (size_t i = first; i < first + count; i++) {
        directory->places[i].preferred = &directory->places[i] == chosen;
    }
    directory->version++;
    return STATUS_OK;
}

static enum status directory_keep(struct directory *directory, uint64_t shard_id,
                                  uint64_t node_id)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    for (size_t i = first + count; i-- > first;) {
        struct directory_place *place = &directory->places[i];
        if (place->node_id == node_id) { /* the node's newest */
            if (!place->leaving || place->let_go || place->expired) {
                return STATUS_INVALID;
            }
            place->leaving = false;
            directory->version++;
            return STATUS_OK;
        }
    }
    return STATUS_NOT_FOUND;
}

static enum status directory_move(struct directory *directory,
                                  const struct directory_step *step,
                                  struct directory_outcome *out)
{
    struct directory_command half = {.shard_id = step->shard_id,
                                     .node_id = step->node_id};
    if (step->shard_id == DIRECTORY_SHARD_ID ||
        directory_own_place(directory, step->shard_id, step->from_node_id) == NULL ||
        directory_own_place(directory, step->shard_id, step->node_id) != NULL) {
        return STATUS_INVALID;
    }
    TRY(directory_add_replica(directory, &half, out));
    half.node_id = step->from_node_id;
    return directory_remove_replica(directory, &half, out);
}

static enum status directory_take_step(struct directory *directory,
                                       const struct directory_command *command,
                                       struct directory_outcome *out)
{
    const struct directory_step *step = &command->step;
    const struct directory_command replica = {.shard_id = step->shard_id,
                                              .node_id = step->node_id};
    struct directory_node *node = directory_node_of(directory, step->node_id);
    if (command->expected != directory->version) {
        return STATUS_ETAG_MISMATCH;
    }
    if (node == NULL) {
        return STATUS_NOT_FOUND;
    }
    switch (step->action) {
    case DIRECTORY_ACTION_NONE:
        break;
    case DIRECTORY_ACTION_ADD:
        return directory_add_replica(directory, &replica, out);
    case DIRECTORY_ACTION_REMOVE:
        return directory_remove_replica(directory, &replica, out);
    case DIRECTORY_ACTION_MOVE:
        return directory_move(directory, step, out);
    case DIRECTORY_ACTION_KEEP:
        return directory_keep(directory, step->shard_id, step->node_id);
    case DIRECTORY_ACTION_PREFER:
        return directory_prefer(directory, step->shard_id, step->node_id);
    case DIRECTORY_ACTION_MARK_DEAD:
    case DIRECTORY_ACTION_MARK_ALIVE:
        node->dead = step->action == DIRECTORY_ACTION_MARK_DEAD;
        directory->version++;
        return STATUS_OK;
    case DIRECTORY_ACTION_REMOVE_NODE:
        return directory_remove_node(directory, step->node_id);
    }
    return STATUS_INVALID;
}

static enum status directory_report(struct directory *directory,
                                    const struct directory_command *command)
{
    struct directory_node *node = directory_node_of(directory, command->node_id);
    bool valid = node_capacity_valid(command->capacity);
    for (size_t i = 0; i < command->size_count; i++) {
        valid = valid && shard_size_valid(&command->sizes[i]);
    }
    if (node == NULL || !valid) {
        return node == NULL ? STATUS_NOT_FOUND : STATUS_INVALID;
    }
    bool changed = node_capacity_differs(node->capacity, command->capacity);
    node->capacity = changed ? command->capacity : node->capacity;
    for (size_t i = 0; i < command->size_count; i++) {
        const struct shard_size *size = &command->sizes[i];
        /* The shard may have been split since. */
        if (size->shard_id != DIRECTORY_SHARD_ID &&
            directory_voting_places(directory, size->shard_id) > 0 &&
            shard_size_differs(sizes_find(&directory->sizes, size->shard_id), size)) {
            sizes_set(&directory->sizes, size);
            changed = true;
        }
    }
    directory->version += changed;
    return STATUS_OK;
}

static enum status directory_decide(struct directory *directory,
                                    const struct directory_command *command,
                                    struct directory_outcome *out)
{
    if (command->below_level_3 && command->kind > DIRECTORY_SPLIT) {
        return STATUS_VERSION;
    }
    switch (command->kind) {
    case DIRECTORY_INIT:
        return directory_begin(directory, command);
    case DIRECTORY_JOIN:
    case DIRECTORY_JOIN_NAMED:
        return directory_join(directory, command, out);
    case DIRECTORY_ANNOUNCE:
        return directory_announce(directory, command);
    case DIRECTORY_ADD_REPLICA:
        return directory_add_replica(directory, command, out);
    case DIRECTORY_REMOVE_REPLICA:
        return directory_remove_replica(directory, command, out);
    case DIRECTORY_REMOVE_NODE:
        return directory_remove_node(directory, command->node_id);
    case DIRECTORY_TICK:
        return STATUS_OK;
    case DIRECTORY_LET_GO:
        return directory_let_go(directory, command, out);
    case DIRECTORY_NAME:
        return directory_name(directory, command);
    case DIRECTORY_SET_SPEC:
        return directory_set_spec(directory, command);
    case DIRECTORY_STEP:
        return directory_take_step(directory, command, out);
    case DIRECTORY_SPLIT:
        return split_apply(directory, command->split);
    case DIRECTORY_REPORT:
        return directory_report(directory, command);
    case DIRECTORY_FORGET:
        if (directory->version == 0 || command->expected != directory->version) {
            return STATUS_ETAG_MISMATCH;
        }
        directory_forget(directory);
        return STATUS_OK;
    }
    return STATUS_INVALID;
}

enum status directory_try(struct directory *directory,
                          const struct directory_command *command)
{
    struct directory_outcome outcome = {0};
    return directory_decide(directory, command, &outcome);
}

void directory_apply(struct directory *directory, const struct directory_command *command,
                     struct arena *arena, struct directory_outcome *out)
{
    memset(out, 0, sizeof *out);
    out->status = directory_decide(directory, command, out);
    if (out->status == STATUS_OK) {
        struct buffer bytes;
        buffer_init(&bytes);
        directory_encode(directory, &bytes);
        out->bytes = arena_slice(arena, buffer_slice(&bytes));
        buffer_close(&bytes);
    }
}
