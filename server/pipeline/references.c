/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/references.h"

static void reference_add(struct stage_references *self, uint64_t sku_hash)
{
    if (!hash_list_has((struct hash_list){self->hashes, self->count}, sku_hash)) {
        self->hashes[self->count++] = sku_hash;
    }
}

static enum status references_start(void *stage, struct stage_env *env)
{
    struct stage_references *self = stage;
    const struct stage_seeds *seeds = self->seeds;
    const struct rules *rules = self->targeting->rules;
    uint32_t pinned =
        rules != NULL && self->targeting->has_pins && env->plan->given_count == 0
            ? REFERENCES_PINNED_MAX
            : 0;
    TRY(STAGE_NEW(env, self->hashes,
                  seeds->click_count + seeds->count + self->exploration->count + pinned));
    for (uint32_t i = seeds->click_count; i-- > 0;) {
        reference_add(self, seeds->click_skus[i]);
    }
    for (uint32_t i = 0; i < seeds->count; i++) {
        reference_add(self, seeds->skus[i]);
    }
    for (uint32_t i = 0; i < self->exploration->count; i++) {
        reference_add(self, self->exploration->items[i].sku_hash);
    }
    uint32_t end = self->count + pinned;
    for (uint32_t i = 0;
         self->count < end &&
         (i = rule_set_next(rules, &self->targeting->selected, i)) < rules->count;
         i++) {
        const struct rule *rule = &rules->entries[i];
        for (uint32_t n = 0; n < rule->sku_id_count && self->count < end; n++) {
            reference_add(self, hash64(rule->sku_ids[n], env->plan->map->hash_seed));
        }
    }
    return STATUS_OK;
}

const struct stage_ops stage_references_ops = {.start = references_start};
