/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory of a cluster: its nodes, and which replica of which shard lives on which of
 * them. The state machine of the directory group (shard/replica/machine_directory.c); every
 * node has a copy.
 *
 * Deterministic and plain: the same commands in the same order make the same bytes. Owner:
 * whoever holds it; readers of one copy may be many.
 */
#ifndef SOUK_SHARD_PLACEMENT_DIRECTORY_H
#define SOUK_SHARD_PLACEMENT_DIRECTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/hash.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"
#include "shard/placement/layout.h"
#include "shard/placement/sizes.h"
#include "shard/placement/spec.h"

enum {
    DIRECTORY_VERSION = 3,        /* the newest format of the bytes */
    DIRECTORY_SHARD_ID = 1000000, /* the group's own; other shards count from 1 */
    DIRECTORY_NODES_MAX = 64,     /* as many as a group has members */
    DIRECTORY_ADDRESS_BYTES_MAX = 255,
    DIRECTORY_PLACES_MAX = 65536,
    DIRECTORY_DEPARTED_MAX = 4096, /* places, before DIRECTORY_FORGET is due */
};

struct directory_node {
    uint64_t node_id;
    struct hash128 nonce; /* of its joining */
    char peer_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    char client_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    /* As the node announced them; empty if it did not. Names are unique. */
    char name[SPEC_LABEL_BYTES_MAX + 1];
    char zone[SPEC_LABEL_BYTES_MAX + 1];
    bool dropped; /* from the spec: it is drained, then removed */
    bool dead;    /* silent for longer than the spec allows: its replicas are replaced */
    struct node_capacity capacity; /* as it reported last; zero: it has not */
};

/* One replica that shall be, or shall go. */
struct directory_place {
    uint64_t shard_id;
    uint64_t replica_id;
    uint64_t node_id;
    bool leaving;
    bool let_go;    /* and its group does without it: for good, its id never comes back */
    bool preferred; /* as the shard's leader; at most one, and none that is leaving */
    bool reader;    /* it never votes, and nothing waits for it */
    bool expired; /* it had departed at the last DIRECTORY_FORGET, and goes at the next */
};

struct directory {
    uint64_t version; /* counts changes; 0: there is no cluster yet */
    uint64_t next_node_id;
    uint64_t next_replica_id;
    uint32_t node_count;
    struct directory_node nodes[DIRECTORY_NODES_MAX]; /* ascending by id */
    struct directory_place *places;                   /* by shard, then replica */
    size_t place_count;
    size_t place_capacity;
    uint64_t generation; /* counts changes of the spec; 0: there is none */
    struct spec spec;
    struct layout layout; /* empty until the first split begins; also without a cluster */
    struct sizes sizes;   /* as the shards' leaders reported them */
    uint64_t forget_count; /* of DIRECTORY_FORGET */
};

void directory_init(struct directory *directory);
void directory_close(struct directory *directory);
/* Replaces `to` by a copy. */
void directory_copy(struct directory *to, const struct directory *from);

/* Numbered as the oneof of souk.internal.v1.DirectoryCommand, less 10. */
enum directory_command_kind {
    /* The store becomes a cluster: its one node and the replicas it has. */
    DIRECTORY_INIT = 1,
    /* A node joins and gets an id. Without a spec it gets a replica of every shard; with one,
     * only of the directory, and the planner does the rest. */
    DIRECTORY_JOIN = 2,
    /* A node is reached elsewhere now. */
    DIRECTORY_ANNOUNCE = 3,
    DIRECTORY_ADD_REPLICA = 4,
    DIRECTORY_REMOVE_REPLICA = 5,
    /* With all its replicas. */
    DIRECTORY_REMOVE_NODE = 6,
    /* Changes nothing; marks a place in the log. */
    DIRECTORY_TICK = 7,
    /* What is leaving belongs to its group no more: its node need not run it any longer. */
    DIRECTORY_LET_GO = 8,

    /* The following kinds need FEATURE_LEVEL_2. */

    /* JOIN with a name and a zone. An earlier node of that name is removed in the same step. */
    DIRECTORY_JOIN_NAMED = 9,
    /* A member announces its name and zone. */
    DIRECTORY_NAME = 10,
    /* Replaces the spec, and marks the nodes that it drops. */
    DIRECTORY_SET_SPEC = 11,
    /* One step of the planner. */
    DIRECTORY_STEP = 12,
    /* One phase of a shard split (split.h). */
    DIRECTORY_SPLIT = 13,

    /* The following kinds need FEATURE_LEVEL_3. */

    /* A node reports its capacity, and the sizes of shards that it leads. */
    DIRECTORY_REPORT = 14,
    /* Deletes the expired places, and marks those of departed replicas as expired. */
    DIRECTORY_FORGET = 15,
    DIRECTORY_KIND_LAST = DIRECTORY_FORGET,
};

/* Stored in the log: do not renumber. */
enum directory_action {
    DIRECTORY_ACTION_NONE = 0,
    DIRECTORY_ACTION_ADD = 1,    /* a replica on node_id */
    DIRECTORY_ACTION_REMOVE = 2, /* the replica on node_id */
    /* Adds a replica on node_id and marks the one on from_node_id as leaving. The group keeps
     * the old one until the new one votes (placement_step.h). */
    DIRECTORY_ACTION_MOVE = 3,
    DIRECTORY_ACTION_PREFER = 4, /* the replica on node_id as leader */
    DIRECTORY_ACTION_MARK_DEAD = 5,
    DIRECTORY_ACTION_MARK_ALIVE = 6,
    DIRECTORY_ACTION_REMOVE_NODE = 7,
    /* The leaving replica on node_id stays after all. If its group has removed it meanwhile,
     * it rejoins as a learner with the data it still has. */
    DIRECTORY_ACTION_KEEP = 8,
    DIRECTORY_ACTION_LAST = DIRECTORY_ACTION_KEEP,
};

struct directory_step {
    enum directory_action action;
    uint64_t shard_id;
    uint64_t node_id;
    uint64_t from_node_id;
};

struct split_command;

struct directory_command {
    enum directory_command_kind kind;
    uint64_t node_id;          /* INIT, ANNOUNCE, *_REPLICA, REMOVE_NODE */
    uint64_t shard_id;         /* *_REPLICA */
    uint64_t replica_id;       /* LET_GO */
    struct hash128 nonce;      /* JOIN */
    struct slice peer_address; /* INIT, JOIN, ANNOUNCE */
    struct slice client_address;
    const struct directory_place *places; /* INIT: shard and replica ids count */
    size_t place_count;
    struct slice name; /* JOIN_NAMED (with the fields of JOIN), NAME (with node_id) */
    struct slice zone;
    /* SET_SPEC: the generation that it replaces. STEP, FORGET: the version it was planned from. */
    uint64_t expected;
    const struct spec *spec;           /* SET_SPEC */
    struct directory_step step;        /* STEP */
    const struct split_command *split; /* SPLIT */
    struct node_capacity capacity;     /* REPORT, with node_id */
    const struct shard_size *sizes;    /* REPORT */
    size_t size_count;
    bool below_level_3; /* not encoded: the group's level when the command is applied */
};

struct directory_outcome {
    /*
     * INIT            ALREADY_EXISTS: there is a cluster, of another first node
     * JOIN            NOT_FOUND: there is no cluster; QUANTITY_LIMIT
     * ANNOUNCE        NOT_FOUND: no such node (any more)
     * ADD_REPLICA     NOT_FOUND: no such node, or shard; QUANTITY_LIMIT
     * REMOVE_REPLICA  NOT_FOUND: there never was one; INVALID: it is the last one, or the directory's, which
     *                 every node has
     * REMOVE_NODE     NOT_FOUND: there never was one; INVALID: a shard would be left with none
     * LET_GO          NOT_FOUND: there never was one; INVALID: it is to stay
     * JOIN_NAMED      as JOIN; INVALID: a bad name or zone; ALREADY_EXISTS: the earlier node of
     *                 that name has the only replica of a shard
     * NAME            NOT_FOUND; INVALID: a bad name or zone; ALREADY_EXISTS: another node's name
     * SET_SPEC, STEP  NOT_FOUND: there is no cluster; ETAG_MISMATCH: not what was expected
     * REPORT          NOT_FOUND: no such node; INVALID: a figure above SIZES_BYTES_MAX
     * FORGET          ETAG_MISMATCH
     * SET_SPEC, REPORT, FORGET   VERSION: it needs feature level 3
     * What is so already is OK, changes nothing, and names the same replica.
     * Any of them     INVALID: an address that is empty, too long or not one line
     */
    enum status status;
    uint64_t node_id;    /* JOIN: the new one's */
    uint64_t replica_id; /* *_REPLICA: of the replica named */
    struct slice bytes;  /* the directory behind it, directory_decode; in the arena */
};

void directory_apply(struct directory *directory, const struct directory_command *command,
                     struct arena *arena, struct directory_outcome *out);

/* As directory_apply, for planning on a copy: returns the status alone. */
MUST_USE enum status directory_try(struct directory *directory,
                                   const struct directory_command *command);

/* For the commands of this directory: keeps the order. */
void directory_add_place(struct directory *directory,
                         const struct directory_place *place);

/* NULL when there is none. */
const struct directory_node *directory_find_node(const struct directory *directory,
                                                 uint64_t node_id);
/* The node that announced this name, else the unnamed one with this decimal id, else NULL. */
const struct directory_node *directory_find_name(const struct directory *directory,
                                                 const char *name);
/* The node's entry in the spec; NULL when it is not listed. */
const struct spec_node *directory_listed(const struct directory *directory,
                                         const struct directory_node *node);
/* The zone that the node announced, else that of the spec, else "". */
const char *directory_zone(const struct directory *directory,
                           const struct directory_node *node);
/* Is a replica of a shard other than the directory to stay on this node? */
bool directory_holds_data(const struct directory *directory, uint64_t node_id);
/* How many replicas of a shard are to stay, not counting readers'. */
uint32_t directory_voting_places(const struct directory *directory, uint64_t shard_id);
/* The places of a shard are [*out_first, *out_first + count). */
size_t directory_shard_places(const struct directory *directory, uint64_t shard_id,
                              size_t *out_first);
const struct directory_place *directory_find_replica(const struct directory *directory,
                                                     uint64_t replica_id);
/* The one that shall be on this node; NULL: none. */
const struct directory_place *directory_own_place(const struct directory *directory,
                                                  uint64_t shard_id, uint64_t node_id);
/*
 * Which replica of a shard a node runs from its start on, when its disks have `stored` (0:
 * none): what is to go stays until its group has let it go, whatever comes into its place.
 * 0: none.
 */
uint64_t directory_runs(const struct directory *directory, uint64_t shard_id,
                        uint64_t node_id, uint64_t stored);
/* Does its group do without this replica for good? Then what it has stored is of no use. */
bool directory_replica_gone(const struct directory *directory, uint64_t replica_id);
/* Did this replica of the shard depart so long ago that its place was deleted? It is gone, too. */
bool directory_replica_forgotten(const struct directory *directory, uint64_t shard_id,
                                 uint64_t replica_id);
/* Have so many replicas departed since the last DIRECTORY_FORGET that the next one is due? */
bool directory_forget_due(const struct directory *directory);
/* Applies DIRECTORY_FORGET. */
void directory_forget(struct directory *directory);
/* Was this id once a node's of this cluster, and is no longer? */
bool directory_node_removed(const struct directory *directory, uint64_t node_id);

/*
 * format u8 | version, next node, next replica, nodes: varints | per node: id varint,
 * nonce le64 le64, peer and client address: bytes | places: varint | per place: shard,
 * replica, node: varints, flags u8 (1 leaving, 2 let go)
 *
 * That is format 1, which is written as long as it says everything. Format 2 appends records
 * (record.h), as bytes:
 *     1  (per node that needs one) id varint | name, zone: bytes | flags u8 (1 dropped, 2 dead)
 *     2  generation varint | spec_encode: bytes
 *     3  (per preferred leader) replica id varint
 *     4  layout_encode: bytes
 *
 * Format 3, likewise, has up to 64 nodes, the place flags 4 (reader) and 8 (expired), and:
 *     5  (per node that has reported) id, memory, disk: varints
 *     6  (per measured shard, ascending) id, memory, fixed, disk, writes per second: varints
 *     7  forget_count varint
 */
void directory_encode(const struct directory *directory, struct buffer *out);
/* Replaces `out_directory` (initialised). CHECKSUM, VERSION. */
MUST_USE enum status directory_decode(struct slice bytes,
                                      struct directory *out_directory);
uint64_t directory_digest(const struct directory *directory);

#endif
