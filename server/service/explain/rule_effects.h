/* SPDX-License-Identifier: Apache-2.0 */
/* The merchandising rules that acted on one answer, independent of the document's lifetime. */
#ifndef SOUK_SERVER_SERVICE_EXPLAIN_RULE_EFFECTS_H
#define SOUK_SERVER_SERVICE_EXPLAIN_RULE_EFFECTS_H

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/pipeline/flow.h"
#include "server/service/convert/reply.h"
#include "shard/merchandising/document.h"

struct rule_effect {
    char name[MERCHANDISING_NAME_BYTES_MAX + 1];
    uint8_t action; /* enum rule_action */
    uint16_t item_count;
};

struct rule_effects {
    uint64_t version;
    struct rule_effect *effects;
    uint32_t count;
};

/* `rule` is one of the verdict's. */
static inline bool rule_acted(const struct rule *rule,
                              const struct recommend_verdict *verdict)
{
    return rule->action != RULE_PIN || verdict->pinned;
}

/* Of a finished flow; in the reply's arena. */
struct rule_effects rule_effects_of(const struct recommend_flow *flow,
                                    struct reply *reply);
/* The messages borrow the names. */
Souk__V1__RuleEffect **rule_effects_reply(const struct rule_effects *effects,
                                          struct reply *reply, size_t *out_count);

#endif
