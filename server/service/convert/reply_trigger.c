/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/reply_trigger.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static Souk__V1__Money *trigger_money(struct reply *reply,
                                      const struct customer_money *money)
{
    struct inventory_money same = {.units = money->units, .nanos = money->nanos};
    memcpy(same.currency, money->currency, sizeof same.currency);
    return same.currency[0] != '\0' ? reply_money(reply, &same) : NULL;
}

static Souk__V1__Trigger *reply_trigger(struct reply *reply,
                                        const struct trigger *trigger,
                                        struct slice customer_id)
{
    Souk__V1__Trigger *out = reply_alloc(reply, sizeof *out);
    char **sku_ids = reply_alloc(reply, (trigger->sku_count + 1) * sizeof(char *));
    char id[2 * sizeof trigger->id + 1];
    if (out == NULL || sku_ids == NULL) {
        return NULL;
    }
    souk__v1__trigger__init(out);
    (void)snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, trigger->id.high,
                   trigger->id.low);
    out->trigger_id = reply_text(reply, slice_from_string(id));
    out->kind = (Souk__V1__TriggerKind)trigger->kind;
    out->customer_id = reply_text(reply, customer_id);
    out->holdout = trigger->holdout;
    out->withdrawn = trigger_is_withdrawn(trigger);
    out->sku_ids = sku_ids;
    for (; out->n_sku_ids < trigger->sku_count; out->n_sku_ids++) {
        sku_ids[out->n_sku_ids] = reply_text(reply, trigger->sku_ids[out->n_sku_ids]);
    }
    out->price = trigger_money(reply, &trigger->price);
    out->previous_price = trigger_money(reply, &trigger->previous_price);
    out->cause_time = reply_time(reply, trigger->cause_ms);
    out->create_time = reply_time(reply, trigger->created_ms);
    return out;
}

Souk__V1__Trigger **reply_triggers(struct reply *reply,
                                   const struct trigger_feed_page *page)
{
    Souk__V1__Trigger **all = reply_alloc(reply, (page->count + 1) * sizeof(void *));
    for (uint32_t i = 0; all != NULL && i < page->count; i++) {
        all[i] = reply_trigger(reply, &page->triggers[i], page->customer_ids[i]);
    }
    return all;
}
