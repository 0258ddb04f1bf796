/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps what one part of a page has read for the later parts, which outlive its replies. */
#ifndef SOUK_SERVER_PIPELINE_PAGE_READS_H
#define SOUK_SERVER_PIPELINE_PAGE_READS_H

#include "server/pipeline/stages.h"

/* Copies what `reads` lacks from a flow that is done, as far as the arena has room. `neighbours`: a
 * later part searches sessions. */
void page_reads_keep(struct recommend_page_reads *reads,
                     const struct recommend_flow *flow, bool neighbours,
                     struct arena *arena);

#endif
