/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes histories that were sorted by item and given made-up times. A model would learn the
 * sorting, and beat the hand-set weights on held-out examples but not in the shop. */
#ifndef SOUK_SERVER_TRAINING_SORTED_HISTORY_H
#define SOUK_SERVER_TRAINING_SORTED_HISTORY_H

#include "server/training/sample.h"

/* Whether many pairs of items follow each other from one visit to the next, and next to none of them
 * in both orders. */
bool sample_is_sorted_by_item(const struct sample *sample,
                              const struct session_rules *rules);

#endif
