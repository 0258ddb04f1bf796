/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/sourcing_message.h"

#include "proto/souk/internal/v1/sourcing.pb-c.h"
#include "shard/inventory/sourcing.h"
#include "shard/replica/codec.h"
#include "shard/replica/command.h"
#include "shard/replica/message.h"

enum {
    SOURCING_RESPONSE_OPTIONS_MAX = 8192, /* long carts get fewer for each line */
};

enum status sourcing_serve(const struct inventory *inventory, struct slice request,
                           struct arena *arena, struct slice *out_response)
{
    PB(SourcingOptions) response = SOUK__INTERNAL__V1__SOURCING_OPTIONS__INIT;
    struct sourcing_option options[SOURCING_OPTIONS_MAX];
    struct inventory_command command;
    TRY(command_decode_sku(request, arena, &command));
    const struct inventory_hold_create *hold = &command.hold_create;
    if (command.kind != INVENTORY_HOLD_CREATE || hold->line_count == 0) {
        return STATUS_INVALID;
    }
    size_t most = SOURCING_RESPONSE_OPTIONS_MAX / hold->line_count + 1;
    most = most < SOURCING_OPTIONS_MAX ? most : SOURCING_OPTIONS_MAX;
    response.options = arena_alloc(arena, most * hold->line_count * sizeof(void *));
    for (uint32_t line = 0; line < hold->line_count; line++) {
        uint32_t count = inventory_sourcing(inventory, hold, &hold->lines[line], options);
        for (uint32_t i = 0; i < count && i < most; i++) {
            PB(SourcingOption) *option = arena_alloc(arena, sizeof *option);
            if (option == NULL || response.options == NULL) {
                return STATUS_TOO_LARGE;
            }
            souk__internal__v1__sourcing_option__init(option);
            option->line = line;
            option->location_id = mapping_bytes(options[i].location_id);
            option->priority = options[i].priority;
            option->distance_m = options[i].distance_m;
            response.options[response.n_options++] = option;
        }
    }
    return message_pack(&response.base, arena, out_response);
}
