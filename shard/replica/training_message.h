/* SPDX-License-Identifier: Apache-2.0 */
/* REPLICA_METHOD_TRAINING_SUMMARY and _PAGE: what the ranker's trainer reads of a customer shard. */
#ifndef SOUK_SHARD_REPLICA_TRAINING_MESSAGE_H
#define SOUK_SHARD_REPLICA_TRAINING_MESSAGE_H

#include "shard/customer/customer.h"

/* Packs a TrainingSummary. Any entry up to `loaded_index` may have been a withdrawal. TOO_LARGE. */
MUST_USE enum status training_summary_serve(const struct customer_shard *shard,
                                            uint64_t loaded_index, struct arena *arena,
                                            struct slice *out_response);
/* From a TrainingPageRequest to a TrainingPage. CHECKSUM, TOO_LARGE. */
MUST_USE enum status training_page_serve(const struct customer_shard *shard,
                                         struct slice request, struct arena *arena,
                                         struct slice *out_response);

#endif
