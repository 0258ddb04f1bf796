/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/explain/rule_effects.h"

struct rule_effects rule_effects_of(const struct recommend_flow *flow,
                                    struct reply *reply)
{
    const struct merchandising *document = flow->plan.merchandising;
    const struct rules *rules = flow->targeting.rules;
    struct rule_effects out = {.version = document != NULL ? document->version : 0};
    uint32_t counts[RULES_MAX], acted = 0;
    if (flow->selection.dropped_by_rule == NULL) {
        return out;
    }
    memcpy(counts, flow->selection.dropped_by_rule, rules->count * sizeof *counts);
    for (uint32_t i = 0; i < flow->answer.count; i++) {
        const struct recommend_verdict *verdict = &flow->answer.items[i].verdict;
        for (uint32_t n = 0; n < verdict->rule_count; n++) {
            counts[verdict->rules[n]] +=
                rule_acted(&rules->entries[verdict->rules[n]], verdict);
        }
    }
    for (uint32_t i = 0; i < rules->count; i++) {
        acted += counts[i] > 0;
    }
    REPLY_ROOM(reply, out.effects, acted);
    for (uint32_t i = 0; out.effects != NULL && i < rules->count; i++) {
        const struct rule *rule = &rules->entries[i];
        if (counts[i] > 0) {
            struct rule_effect *effect = &out.effects[out.count++];
            *effect = (struct rule_effect){
                .action = (uint8_t)rule->action,
                .item_count =
                    (uint16_t)(counts[i] < UINT16_MAX ? counts[i] : UINT16_MAX)};
            memcpy(effect->name, rule->name.data, rule->name.size);
        }
    }
    return out;
}

Souk__V1__RuleEffect **rule_effects_reply(const struct rule_effects *effects,
                                          struct reply *reply, size_t *out_count)
{
    if (effects->count == 0) {
        return NULL;
    }
    Souk__V1__RuleEffect *messages =
        reply_alloc(reply, effects->count * sizeof *messages);
    Souk__V1__RuleEffect **list = reply_alloc(reply, effects->count * sizeof(void *));
    for (uint32_t i = 0; i < effects->count && !reply->failed; i++) {
        souk__v1__rule_effect__init(&messages[i]);
        messages[i].rule = effects->effects[i].name;
        messages[i].kind = (Souk__V1__ReasonKind)effects->effects[i].action;
        messages[i].item_count = effects->effects[i].item_count;
        list[(*out_count)++] = &messages[i];
    }
    return list;
}
