/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/reply_trigger.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static Souk__V1__Trigger *reply_trigger(struct reply *reply,
                                        const struct trigger *trigger,
                                        struct slice customer_id)
{
    Souk__V1__Trigger *out = reply_alloc(reply, sizeof *out);
    char id[2 * sizeof trigger->id + 1];
    if (out == NULL) {
        return NULL;
    }
    souk__v1__trigger__init(out);
    (void)snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, trigger->id.high,
                   trigger->id.low);
    out->trigger_id = reply_string(reply, id);
    out->kind = (Souk__V1__TriggerKind)trigger->kind;
    out->customer_id = reply_text(reply, customer_id);
    out->holdout = trigger->holdout;
    out->withdrawn = trigger_is_withdrawn(trigger);
    out->sku_ids =
        reply_texts(reply, trigger->sku_ids, trigger->sku_count, &out->n_sku_ids);
    out->price = reply_customer_money(reply, trigger->price);
    out->previous_price = reply_customer_money(reply, trigger->previous_price);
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
