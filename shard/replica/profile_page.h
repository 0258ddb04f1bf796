/* SPDX-License-Identifier: Apache-2.0 */
/* Both ends of REPLICA_METHOD_PROFILES. Results live in the arena. */
#ifndef SOUK_SHARD_REPLICA_PROFILE_PAGE_H
#define SOUK_SHARD_REPLICA_PROFILE_PAGE_H

#include "proto/souk/v1/customer.pb-c.h"
#include "shard/customer/customer.h"

struct profile_page {
    struct customer_profile *profiles;
    uint32_t count;
    struct slice next; /* `after` of the next page; empty after the last page */
    Souk__V1__PersonaRecord **records;
    size_t record_count;
};

/* With `personas` (level 3), the profiles have their records, and pages of visitors' consent follow. */
MUST_USE enum status profile_page_request(struct slice after, uint32_t count,
                                          bool personas, struct arena *arena,
                                          struct slice *out_request);
/* On the loop that owns the shard. */
MUST_USE enum status profile_page_serve(const struct customer_shard *shard,
                                        struct slice request, struct arena *arena,
                                        struct slice *out_response);
MUST_USE enum status profile_page_read(struct slice response, struct arena *arena,
                                       struct profile_page *out_page);

#endif
