/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/deferred.h"

#include <stdbool.h>
#include <stddef.h>

#include "shard/base/assert.h"

static _Thread_local bool deferred_in_scope;
static _Thread_local struct deferred *deferred_newest;

void deferred_scope_begin(void)
{
    ASSERT(!deferred_in_scope);
    deferred_in_scope = true;
}

void deferred_scope_end(void)
{
    ASSERT(deferred_in_scope);
    deferred_in_scope = false;
    while (deferred_newest != NULL) {
        struct deferred *deferred = deferred_newest;
        deferred_newest = deferred->next;
        deferred->run(deferred);
    }
}

void deferred_add(struct deferred *deferred, void (*run)(struct deferred *deferred))
{
    if (!deferred_in_scope) {
        run(deferred);
        return;
    }
    *deferred = (struct deferred){.next = deferred_newest, .run = run};
    deferred_newest = deferred;
}
