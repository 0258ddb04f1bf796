/* SPDX-License-Identifier: Apache-2.0 */
/* What the files behind intake.h share. */
#ifndef SOUK_SERVER_SERVICE_INTAKE_PRIVATE_H
#define SOUK_SERVER_SERVICE_INTAKE_PRIVATE_H

#include "shard/base/status.h"

enum {
    INTAKE_FIELD_BYTES = 96,
};

static inline enum status intake_memory(struct problem *problem)
{
    (void)problem_set(problem, STATUS_TOO_LARGE, "",
                      "the request needs more memory than one call may take");
    return STATUS_TOO_LARGE;
}

static inline enum status intake_allocated(const void *block, struct problem *problem)
{
    return block != NULL ? STATUS_OK : intake_memory(problem);
}

#endif
