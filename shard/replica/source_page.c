/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/source_page.h"

#include <stdlib.h>

#include "proto/souk/internal/v1/source.pb-c.h"
#include "shard/base/memory.h"
#include "shard/inventory/source_lane.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"

enum {
    SOURCE_PAGE_CHAINS = 512, /* of the map, each with about one lane */
};

static PB(ListedSource) *
    source_listed(const struct source_lane *lane, struct arena *arena)
{
    PB(ListedSource) *out = arena_alloc(arena, sizeof *out);
    if (out != NULL) {
        souk__internal__v1__listed_source__init(out);
        out->id_high = lane->id.high;
        out->id_low = lane->id.low;
        out->name = mapping_bytes(lane->name);
        out->warehouse = mapping_bytes(lane->warehouse);
        out->epoch = lane->epoch;
        out->through = lane->through;
        out->open_ms = lane->open_ms;
    }
    return out;
}

enum status source_page_serve(const struct inventory *inventory, struct slice request,
                              struct arena *arena, struct slice *out_response)
{
    const struct map *lanes = &inventory_sources(inventory)->lanes;
    PB(SourcePage) page = SOUK__INTERNAL__V1__SOURCE_PAGE__INIT;
    ProtobufCMessage *message;
    void *sources = NULL;
    size_t capacity = 0;
    bool fits = true;
    TRY(message_unpack(&souk__internal__v1__source_page__descriptor, request, arena,
                       &message));
    const uint64_t first = ((const PB(SourcePage) *)(const void *)message)->rank;
    unsigned chains = 0;
    page.rank = first;
    do {
        for (const struct map_node *node = map_chain(lanes, page.rank, &page.rank);
             node != NULL; node = node->next) {
            const struct source_lane *lane =
                CONTAINER_OF(node, const struct source_lane, node);
            if (lane->delete_ms == 0 && map_rank(node->hash) >= first) {
                memory_reserve(&sources, &capacity, page.n_sources + 1, sizeof(void *));
                page.sources = sources;
                page.sources[page.n_sources] = source_listed(lane, arena);
                fits = page.sources[page.n_sources++] != NULL && fits;
            }
        }
    } while (page.rank != 0 && ++chains < SOURCE_PAGE_CHAINS);
    enum status status =
        fits ? message_pack(&page.base, arena, out_response) : STATUS_TOO_LARGE;
    free(sources);
    return status;
}
