/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/reach.h"

enum status reach_init(struct reach *reach, const struct stage_targeting *targeting,
                       const struct stage_env *env)
{
    const struct rules *rules = targeting->rules;
    bool pinned[RULE_POSITION_MAX + 1] = {false};
    bool reaches = targeting->preferences->boosts != 0;
    *reach = (struct reach){.places = plan_page_size(env->plan)};
    for (uint32_t i = 0; rules != NULL && (i = rule_set_next(rules, &targeting->selected,
                                                             i)) < rules->count;
         i++) {
        const struct rule *rule = &rules->entries[i];
        reaches |= reach_has_rule(rule);
        if (rule->action == RULE_PIN && rule->position <= plan_page_size(env->plan) &&
            !pinned[rule->position] && reach->places > 1) {
            pinned[rule->position] = true;
            reach->places--;
        }
    }
    return reaches ? STAGE_NEW_ZEROED(env, reach->matches, REACH_BOOSTERS) : STATUS_OK;
}

/* With a factor of 2, the best match of a rule gets the last place, and that of a preference the middle one. */
double reach_position(const struct reach *reach, uint32_t booster, uint32_t better)
{
    double spacing = booster < REACH_PREFERENCES ? REACH_FACTOR_MIN : 1;
    return spacing * reach->places * (better + 1);
}
