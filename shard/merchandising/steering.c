/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/steering.h"

#include <math.h>

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"

#define LOSS_MAX 0.9

enum {
    LOW_DAYS_DEFAULT = 7,
    HIGH_DAYS_DEFAULT = 60,
    HIGH_DAYS_MAX = 3650,
};

static enum status steering_read(struct compiler *compiler,
                                 const Souk__V1__StockSteering *spec,
                                 struct steering *out)
{
    uint32_t low = spec->low_cover_days > 0 ? spec->low_cover_days : LOW_DAYS_DEFAULT;
    uint32_t high = spec->high_cover_days > 0 ? spec->high_cover_days : HIGH_DAYS_DEFAULT;
    if (!(spec->max_relevance_loss > 0 && spec->max_relevance_loss <= LOSS_MAX)) {
        return compiler_fail(compiler, "steering.max_relevance_loss",
                             "must be above 0 and at most %.1f, such as 0.2", LOSS_MAX);
    }
    if (high <= low || high > HIGH_DAYS_MAX) {
        return compiler_fail(
            compiler, "steering.high_cover_days",
            "is %u, but must be above low_cover_days (%u) and at most %d", high, low,
            HIGH_DAYS_MAX);
    }
    *out = (struct steering){spec->max_relevance_loss, low, high};
    return STATUS_OK;
}

enum status steering_compile(struct compiler *compiler)
{
    const Souk__V1__MerchandisingSpec *spec = compiler->spec;
    struct merchandising *document = compiler->document;
    struct steering *all =
        arena_zalloc(compiler->arena, (spec->n_placements + 1) * sizeof *all);
    for (size_t i = 0; i < spec->n_placements; i++) {
        if (spec->placements[i]->steering != NULL) {
            compiler_at(compiler, "placements", i);
            TRY(steering_read(compiler, spec->placements[i]->steering, &all[i]));
            document->steering = all;
            document->facts_used |= UINT64_C(1) << FACT_STOCK_COVER;
            document->level_3_field = "steering";
        }
    }
    return STATUS_OK;
}

const struct steering *steering_of(const struct merchandising *document,
                                   const char *placement)
{
    for (size_t i = 0; document->steering != NULL && i < document->spec->n_placements;
         i++) {
        if (document->steering[i].loss_max > 0 &&
            strcmp(document->spec->placements[i]->name, placement) == 0) {
            return &document->steering[i];
        }
    }
    return NULL;
}

double steering_surplus(const struct steering *steering, struct filter_fact cover)
{
    if (!cover.present) {
        return STEERING_NEUTRAL;
    }
    double days = (double)cover.units + cover.nanos / 1e9;
    days = fmin(fmax(days, steering->low_days), steering->high_days);
    return log(days / steering->low_days) / log(steering->high_days / steering->low_days);
}
