/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Loading an installed snapshot into a new machine. That takes seconds for a large shard, so
 * a host may run it on another thread. The install stays in LOADING meanwhile, and the
 * replica mute.
 */
#include "shard/base/assert.h"
#include "shard/replica/replica_private.h"

void replica_load_begin(struct replica *replica, struct moment now)
{
    replica->load.machine = replica_machine_new(&replica->options);
    replica->load.index = replica->install.manifest.index;
    replica->load.taken = false;
    if (!replica->options.loads_elsewhere) {
        replica_load_run(replica);
        replica_load_end(replica, now);
    }
}

bool replica_load_take(struct replica *replica)
{
    if (replica->load.machine == NULL || replica->load.taken) {
        return false;
    }
    replica->load.taken = true;
    atomic_store(&replica->load.running, true);
    return true;
}

void replica_load_run(struct replica *replica)
{
    struct machine *machine = replica->load.machine;
    replica->load.status = machine->ops->load(machine, replica->load.index);
    atomic_store(&replica->load.running, false);
}

/* The loaded machine takes the place of the old one, which searches may still be reading. */
static enum status replica_load_swap(struct replica *replica, struct moment now)
{
    size_t place = 0;
    TRY(replica->load.status);
    replica_free_retired(replica);
    while (place < REPLICA_RETIRED_MAX && replica->retired[place] != NULL) {
        place++;
    }
    if (place == REPLICA_RETIRED_MAX) {
        return STATUS_OVERLOADED;
    }
    replica->retired[place] = replica->machine;
    replica->machine = replica->load.machine;
    replica->load.machine = NULL;
    replica_free_retired(replica);
    return replica_load_meta(replica, now);
}

void replica_load_end(struct replica *replica, struct moment now)
{
    bool loaded = install_state_written(&replica->install);
    ASSERT(loaded);
    enum status status = replica_load_swap(replica, now);
    if (status != STATUS_OK) {
        replica->failed = status;
        return;
    }
    struct raft_event event = {.kind = RAFT_EVENT_INSTALL_DONE,
                               .installed = {.index = replica->applied_index,
                                             .term = replica->applied_term,
                                             .members = &replica->members}};
    replica_raft_step(replica, now, &event, 1);
}
