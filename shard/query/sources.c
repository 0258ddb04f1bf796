/* SPDX-License-Identifier: Apache-2.0 */
/* A page of a SKU shard's stream sources. */

#include "proto/souk/internal/v1/source.pb-c.h"
#include "shard/inventory/inventory.h"
#include "shard/inventory/source_lane.h"
#include "shard/query/serve.h"

enum {
    SOURCE_PAGE_CHAINS = 512, /* of the map, each with about one lane */
};

/* clang-format off */
QUERY_MESSAGE(source_page, SourcePage)

QUERY_ENCODER(listed_source, ListedSource, struct source_lane,
    (HALVES, id, id) (BYTES, name) (BYTES, warehouse) (NUMBER, epoch) (NUMBER, through) (NUMBER, open_ms))
/* clang-format on */

enum status serve_sources(struct query_context *context, const PB(SourcePage) * request,
                          PB(SourcePage) * response)
{
    const struct map *lanes = &inventory_sources(context->inventory)->lanes;
    struct arena *scratch = context->scratch;
    unsigned chains = 0;
    response->rank = request->rank;
    do {
        for (const struct map_node *node =
                 map_chain(lanes, response->rank, &response->rank);
             node != NULL; node = node->next) {
            const struct source_lane *lane =
                CONTAINER_OF(node, const struct source_lane, node);
            if (lane->delete_ms == 0 && map_rank(node->hash) >= request->rank) {
                TRY(listed_source_encode(lane, QUERY_ADD(scratch, response, sources),
                                         scratch));
            }
        }
    } while (response->rank != 0 && ++chains < SOURCE_PAGE_CHAINS);
    return STATUS_OK;
}
