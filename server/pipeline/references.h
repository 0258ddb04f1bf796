/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the SKUs that reasons, pins and exploration slots may name.
 * They are read with the first batch. */
#ifndef SOUK_SERVER_PIPELINE_REFERENCES_H
#define SOUK_SERVER_PIPELINE_REFERENCES_H

#include "server/pipeline/exploration.h"

enum {
    REFERENCES_PINNED_MAX = 256, /* of all pins of one request */
};

struct stage_references {
    const struct stage_seeds *seeds;
    const struct stage_targeting *targeting;
    const struct stage_exploration *exploration;

    uint64_t *hashes; /* each once */
    uint32_t count;
};

#endif
