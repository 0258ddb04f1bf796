/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bounds the weight of one network address as evidence: only its first few sessions of a day count.
 * Anybody can invent visitors with a publishable key. Pure, and not thread-safe.
 */
#ifndef SOUK_SERVER_ACCESS_EVIDENCE_QUOTA_H
#define SOUK_SERVER_ACCESS_EVIDENCE_QUOTA_H

#include <stdbool.h>
#include <stdint.h>

enum {
    EVIDENCE_QUOTA_SESSIONS_MAX = 16,
    EVIDENCE_QUOTA_SETS = 4096,
    EVIDENCE_QUOTA_WAYS = 4,
};

/* Zero at first. A full set forgets the address with the fewest sessions. */
struct evidence_quota {
    struct evidence_quota_address {
        uint64_t network;
        int64_t until_us;
        uint32_t count;
        uint32_t sessions[EVIDENCE_QUOTA_SESSIONS_MAX];
    } sets[EVIDENCE_QUOTA_SETS][EVIDENCE_QUOTA_WAYS];
};

/* Whether the session counts. `network` and `session` are hashes that callers cannot predict. */
bool evidence_quota_admit(struct evidence_quota *quota, uint64_t network,
                          uint32_t session, uint32_t sessions_max, int64_t now_us);

#endif
