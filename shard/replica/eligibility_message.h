/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both ends of the queries of souk/internal/v1/eligibility.proto: a coordinator packs the
 * request and unpacks the response, and a SKU shard serves it.
 *
 * Results live in the given arena. Every function may return TOO_LARGE (arena), and those
 * that read bytes CHECKSUM (malformed).
 */
#ifndef SOUK_SHARD_REPLICA_ELIGIBILITY_MESSAGE_H
#define SOUK_SHARD_REPLICA_ELIGIBILITY_MESSAGE_H

#include "shard/inventory/eligibility.h"
#include "shard/recommend/sources.h"

MUST_USE enum status eligible_request_pack(const struct eligibility_query *query,
                                           struct arena *arena,
                                           struct slice *out_request);
MUST_USE enum status eligible_serve(const struct inventory *inventory,
                                    struct slice request, int64_t now_ms,
                                    struct arena *arena, struct slice *out_response);
MUST_USE enum status eligible_response_unpack(struct slice response, struct arena *arena,
                                              const struct eligibility_slice **out_slice);

MUST_USE enum status identify_request_pack(const uint64_t *hashes, uint32_t count,
                                           struct arena *arena,
                                           struct slice *out_request);
MUST_USE enum status identify_serve(const struct inventory *inventory,
                                    struct slice request, struct arena *arena,
                                    struct slice *out_response);
/* `count` is that of the request. */
MUST_USE enum status
identify_response_unpack(struct slice response, uint32_t count, struct arena *arena,
                         const struct eligibility_identity **out_identities);

/* The search's CONTENT and WORDS, among these SKUs. */
MUST_USE enum status similar_request_pack(const struct recommend_sku_search *search,
                                          const struct sku_set *within,
                                          struct arena *arena, struct slice *out_request);
/* `tokens` is NULL while the weights of tokens are unknown; nothing is searched then. */
MUST_USE enum status similar_serve(const struct content_indexes *indexes,
                                   const struct degree_table *tokens,
                                   struct slice request, struct slicing *slicing,
                                   struct arena *arena, struct slice *out_response);
MUST_USE enum status
similar_response_unpack(struct slice response, struct arena *arena,
                        const struct recommend_sku_found **out_found);

#endif
