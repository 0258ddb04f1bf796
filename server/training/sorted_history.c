/* SPDX-License-Identifier: Apache-2.0 */
#include "server/training/sorted_history.h"

enum {
    PAIRS_KEPT = 100000, /* about; a larger history has its pairs sampled by hash */
    REPEATED_MIN = 200,
    REVERSED_PARTS = 200, /* fewer than one in so many repeated pairs */
};

struct pair {
    uint64_t key;
    uint32_t counts[2]; /* by whether the lower hash came first */
};

bool sample_is_sorted_by_item(const struct sample *sample,
                              const struct session_rules *rules)
{
    struct hash_table pairs = {0};
    uint64_t every = sample->event_count / PAIRS_KEPT + 1, repeated = 0, reversed = 0;
    for (size_t a = 0; a < sample->actor_count; a++) {
        const struct session_event *events = sample->actors[a].events;
        for (uint32_t i = 1; i < sample->actors[a].event_count; i++) {
            uint64_t first = events[i - 1].sku_hash, second = events[i].sku_hash;
            uint64_t key = hash_mix(first ^ second);
            if (first == second || key % every != 0 ||
                events[i].occurred_ms - events[i - 1].occurred_ms <= rules->gap_ms) {
                continue;
            }
            struct pair *pair = hash_table_add(&pairs, sizeof *pair, key | 1);
            uint32_t same = ++pair->counts[first < second];
            uint32_t opposite = pair->counts[first > second];
            repeated += same + opposite == 2;
            reversed += same == 1 && opposite > 0;
        }
    }
    hash_table_close(&pairs);
    return repeated >= REPEATED_MIN && reversed * REVERSED_PARTS < repeated;
}
