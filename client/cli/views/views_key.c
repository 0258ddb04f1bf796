/* SPDX-License-Identifier: Apache-2.0 */
/* The views of API keys. */
#include "client/cli/views/views.h"

/* clang-format off */
const struct view key_view = {
    VIEW_FIELDS(
        {"key_id", view_value},
        {"role", view_value},
        {"name", view_value},
        {"location_ids", view_value},
        {"origins", view_value},
        {"attributes", view_value},
        {"requests_per_s", view_value},
        {"address_requests_per_s", view_value},
        {"create_time", view_time},
        {"revoke_time", view_time}),
    VIEW_COLUMNS({"ID", "key_id"}, {"ROLE", "role"}, {"NAME", "name"}, {"LOCATIONS", "location_ids"},
                 {"ORIGINS", "origins"}, {"CREATED", "create_time"}, {"REVOKED", "revoke_time"}),
};

const struct view key_created_view = {
    VIEW_FIELDS({"key", view_inline, .view = &key_view}, {"secret", view_value}),
};

const struct view key_revoked_view = {
    VIEW_FIELDS({"key", view_inline, .view = &key_view}, {"confirmed_node_ids", view_always}),
};
/* clang-format on */
