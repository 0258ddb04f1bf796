/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/evidence_quota.h"

#define QUOTA_DAY_US INT64_C(86400000000)

static struct evidence_quota_address *quota_address(struct evidence_quota *quota,
                                                    uint64_t network, int64_t now_us)
{
    struct evidence_quota_address *set = quota->sets[network % EVIDENCE_QUOTA_SETS],
                                  *least = set;
    for (unsigned i = 0; i < EVIDENCE_QUOTA_WAYS; i++) {
        if (set[i].until_us <= now_us) {
            set[i].count = 0;
        } else if (set[i].network == network) {
            return &set[i];
        }
        least = set[i].count < least->count ? &set[i] : least;
    }
    *least = (struct evidence_quota_address){.network = network,
                                             .until_us = now_us + QUOTA_DAY_US};
    return least;
}

bool evidence_quota_admit(struct evidence_quota *quota, uint64_t network,
                          uint32_t session, uint32_t sessions_max, int64_t now_us)
{
    struct evidence_quota_address *address = quota_address(quota, network, now_us);
    for (uint32_t i = 0; i < address->count; i++) {
        if (address->sessions[i] == session) {
            return true;
        }
    }
    if (address->count >= sessions_max || address->count == EVIDENCE_QUOTA_SESSIONS_MAX) {
        return false;
    }
    address->sessions[address->count++] = session;
    return true;
}
