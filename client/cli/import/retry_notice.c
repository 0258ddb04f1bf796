/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/retry_notice.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/core/next_step.h"

void retry_notice(const struct souk_error *error, const char **told)
{
    static const char *const overloaded =
        "the server is overloaded (OVERLOADED); trying again";
    static const char *const memory_full =
        "a node has used up its memory budget (MEMORY_FULL); trying again\n"
        "  try: souk status   names the node; raise its --memory-budget-bytes, add nodes "
        "or delete data";
    static const char *const rejected = "the server rejects the rows for now";
    static const char *const lost = "the connection is lost";
    bool refused = next_node_answered(error) && strcmp(error->reason, "DRAINING") != 0 &&
                   strcmp(error->reason, "STREAM_IDLE") != 0;
    const char *cause = strcmp(error->reason, "OVERLOADED") == 0            ? overloaded
                        : strcmp(error->reason, "MEMORY_FULL") == 0         ? memory_full
                        : refused || error->code == SOUK_RESOURCE_EXHAUSTED ? rejected
                                                                            : lost;
    if (cause == *told) {
        return;
    }
    *told = cause;
    if (cause == overloaded || cause == memory_full) {
        fprintf(stderr, "souk: %s\n", cause);
    } else {
        fprintf(stderr, "souk: %s (%s); trying again\n", cause, error->message);
    }
}
