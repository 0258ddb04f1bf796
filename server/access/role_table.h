/* SPDX-License-Identifier: Apache-2.0 */
/* Which role may call which RPC, and which RPCs are shed first. Pure. */
#ifndef SOUK_SERVER_ACCESS_ROLE_TABLE_H
#define SOUK_SERVER_ACCESS_ROLE_TABLE_H

#include "server/access/credential.h"

/* An operator may call every RPC that has a row; the flags add the other roles. */
enum role_flag {
    RULE_STOREFRONT = 1 << 0,
    RULE_ANALYST = 1 << 1,
    RULE_WAREHOUSE = 1 << 2, /* any warehouse */
    RULE_LOCATED = 1 << 3,   /* a warehouse; if it is bound, only at its locations */
    RULE_UNBOUND = 1 << 4,   /* a warehouse that is not bound to locations */
    RULE_AUDITED = 1 << 5,   /* whoever calls it */
    RULE_HEALTH = 1 << 6,    /* needs no role and is not rate limited */
    RULE_URGENT = 1 << 7,    /* a stock write or a step of checkout: RPC_PRIORITY_HIGH */
    RULE_SHEDDABLE = 1 << 8, /* RPC_PRIORITY_LOW */
    RULE_SUPPORT = 1 << 9,
    RULE_CONFIDENTIAL = 1 << 10, /* returns a secret: only over TLS or loopback */
    RULE_FINISHES = 1 << 11,     /* ends a hold: RPC_PRIORITY_CRITICAL */
};

struct role_rule {
    const char *method; /* "StockService/AdjustStock"; outside souk.v1, the whole path */
    unsigned flags;
};

/* By the method's path; NULL if it has no row. */
const struct role_rule *role_table_find(const char *path);
/* Whether the RPC is served while a restored cluster awaits its journal. */
bool role_table_precedes_replay(const struct role_rule *rule);
/* Always false for a NULL rule. */
bool role_table_allows(const struct role_rule *rule, const struct credential *credential);

#endif
