/* SPDX-License-Identifier: Apache-2.0 */
/* The views of stock levels, movements and counts. */
#include <string.h>

#include "client/cli/views/views.h"

enum {
    CHANGES_BYTES = 512,
    KEY_BYTES = 64,
    BUCKET_HELD = 1, /* in output_buckets */
    BUCKET_DAMAGED = 3,
};

static void format_allotted(const struct view_cell *cell)
{
    const char *key = field_number(cell->message, "share") > 0 ? "share" : "units";
    output_number(cell->shown, key, field_number(cell->message, key));
}

static void format_common(const struct view_cell *cell)
{
    if (json_array_size(json_object_get(cell->message, "allotments")) > 0) {
        view_always(cell);
    }
}

/* The level where a movement starts, or with the prefix "to_" the one where a move ends. */
struct side {
    const char *prefix;
    const json_t *before, *after;
};

static struct side side_from(const json_t *movement)
{
    return (struct side){"", json_object_get(movement, "before"),
                         json_object_get(movement, "after")};
}

static struct side side_to(const json_t *movement)
{
    return (struct side){"to_", json_object_get(movement, "to_before"),
                         json_object_get(movement, "to_after")};
}

static bool is_move(const json_t *movement)
{
    return field_text(movement, "to_location_id")[0] != '\0';
}

static int64_t side_change(struct side side, const char *bucket)
{
    return field_number(side.after, bucket) - field_number(side.before, bucket);
}

static void side_show_units(json_t *shown, struct side side, const char *bucket)
{
    char key[KEY_BYTES];
    (void)snprintf(key, sizeof key, "%s%s", side.prefix, bucket);
    output_number(shown, key, field_number(side.after, bucket));
}

static void side_show_change(json_t *shown, struct side side, const char *bucket)
{
    char key[KEY_BYTES];
    (void)snprintf(key, sizeof key, "%s%s_change", side.prefix, bucket);
    output_number(shown, key, side_change(side, bucket));
}

/* Appends what changed besides on_hand: "held +2, damaged +1". */
static void side_describe(struct side side, char text[CHANGES_BYTES])
{
    size_t size = strlen(text);
    for (size_t i = BUCKET_HELD; i < OUTPUT_BUCKETS && size < CHANGES_BYTES; i++) {
        int64_t change = side_change(side, output_buckets[i].name);
        if (change != 0) {
            size += (size_t)snprintf(text + size, CHANGES_BYTES - size, "%s%s %+lld",
                                     size > 0 ? ", " : "", output_buckets[i].name,
                                     (long long)change);
        }
    }
}

static void side_show_if_changed(json_t *shown, struct side side, const char *bucket)
{
    if (side_change(side, bucket) != 0) {
        side_show_units(shown, side, bucket);
        side_show_change(shown, side, bucket);
    }
}

/* The main buckets always; the others if they changed, which a table says in one cell. */
static void format_balances(const struct view_cell *cell)
{
    const struct side from = side_from(cell->message), to = side_to(cell->message);
    side_show_change(cell->shown, from, "on_hand");
    side_show_units(cell->shown, from, "on_hand");
    side_show_change(cell->shown, from, "held");
    side_show_units(cell->shown, from, "held");
    side_show_units(cell->shown, from, "committed");
    bool table = cell->output->format == OUTPUT_TABLE;
    if (table || cell->output->syntax == OUTPUT_SYNTAX_CSV) {
        char text[CHANGES_BYTES] = "";
        side_describe(from, text);
        side_describe(to, text);
        output_text(cell->shown, "others", text);
    }
    for (size_t i = BUCKET_DAMAGED; !table && i < OUTPUT_BUCKETS; i++) {
        side_show_if_changed(cell->shown, from, output_buckets[i].name);
        side_show_if_changed(cell->shown, to, output_buckets[i].name);
    }
}

static void format_destination(const struct view_cell *cell)
{
    if (is_move(cell->message)) {
        side_show_change(cell->shown, side_to(cell->message), "on_hand");
        side_show_units(cell->shown, side_to(cell->message), "on_hand");
    }
}

static void format_ok(const struct view_cell *cell)
{
    view_set(cell, json_boolean(field_number(cell->value, "code") == 0));
}

static void format_reason(const struct view_cell *cell)
{
    output_text(cell->shown, cell->key, field_text(cell->value, "reason"));
}

/* 0 is a distance too. */
static void format_distance(const struct view_cell *cell)
{
    if (cell->value != NULL) {
        view_always(cell);
    }
}

static void format_difference(const struct view_cell *cell)
{
    view_set(cell, json_integer(field_number(cell->message, "counted") -
                                field_number(cell->message, "expected")));
}

/* A move within one location has one level. */
static void format_moved_levels(const struct view_cell *cell)
{
    json_t *to = json_object_get(cell->message, "to_level");
    json_t *levels =
        json_pack("[o]", view_render(cell->output, &level_view, cell->value));
    if (strcmp(field_text(cell->value, "location_id"), field_text(to, "location_id")) !=
        0) {
        json_array_append_new(levels, view_render(cell->output, &level_view, to));
    }
    view_set(cell, levels);
}

/* clang-format off */
static const struct view allotment_view = {
    VIEW_FIELDS(
        {"channel", view_value},
        {"units", format_allotted},
        {"share", view_combined},
        {"left", view_always},
        {"available", view_always},
        {"taken", view_omit}, /* souk export allotments has these two */
        {"sold", view_omit}),
};

static const struct output_column level_columns[] = {
    {"SKU", "sku_id"}, {"LOCATION", "location_id"}, {"AVAILABLE", "available", true},
    {"ON HAND", "on_hand", true}, {"HELD", "held", true}, {"COMMITTED", "committed", true},
    {"SAFETY", "safety_stock", true}, {"INCOMING", "incoming", true}, {0}};
static const struct output_column level_rare_columns[] = {
    {"DAMAGED", "damaged", true}, {"QUALITY", "quality_control", true},
    {"BACKORDER", "backorder_limit", true}, {"SHORTFALL", "shortfall", true}, {"DEFICIT", "deficit", true}, {0}};

const struct view level_view = {
    VIEW_FIELDS(
        {"sku_id", view_value},
        {"location_id", view_value},
        {"available", view_always},
        {"on_hand", view_always},
        {"held", view_always},
        {"committed", view_always},
        {"damaged", view_always},
        {"quality_control", view_always},
        {"safety_stock", view_always},
        {"incoming", view_always},
        {"backorder_limit", view_always},
        {"shortfall", view_always},
        {"deficit", view_value},
        {"update_time", view_time},
        {"etag", view_value},
        {"allotments", view_list, .view = &allotment_view},
        {"common", format_common}),
    .columns = level_columns, .rare_columns = level_rare_columns, .always_table = true,
};

const struct view level_response_view = {
    VIEW_FIELDS(
        {"level", view_inline, .view = &level_view},
        {"superseded", view_value},
        {"stamp", view_omit}),
};

const struct view level_move_view = {
    VIEW_FIELDS(
        {"from_level", format_moved_levels, "levels", &level_view},
        {"to_level", view_combined},
        {"superseded", view_omit}, /* only for a move with a time, which souk does not send */
        {"stamp", view_omit}),
};

const struct view availability_view = {
    VIEW_FIELDS(
        {"status", format_ok, "ok"},
        {"requested", view_always},
        {"available", view_always},
        {"location_id", view_value},
        {"location_available", view_always},
        {"distance_m", format_distance},
        {"backordered", view_value},
        {"promise_time", view_time},
        {"status", format_reason, "reason"},
        {"failed_part_id", view_value}),
    VIEW_COLUMNS({"SKU", "sku_id"}, {"QTY", "quantity", true}, {"OK", "ok"}, {"AVAILABLE", "available", true},
                 {"FROM", "location_id"}, {"THERE", "location_available", true}, {"METRES", "distance_m", true},
                 {"WHY NOT", "reason"}),
    .rare_columns = (const struct output_column[]){{"PROMISED", "promise_time"}, {"PART", "failed_part_id"}, {0}},
};

const struct view lot_view = {
    VIEW_FIELDS(
        {"sku_id", view_value},
        {"location_id", view_value},
        {"lot", view_value},
        {"serial", view_value},
        {"expire_time", view_time},
        {"block_reason", view_value},
        {"on_hand", view_always},
        {"damaged", view_value},
        {"quality_control", view_value},
        {"incoming", view_value}),
    VIEW_COLUMNS({"SKU", "sku_id"}, {"LOCATION", "location_id"}, {"LOT", "lot"}, {"EXPIRES", "expire_time"},
                 {"ON HAND", "on_hand", true}),
    .rare_columns = (const struct output_column[]){
        {"SERIAL", "serial"}, {"DAMAGED", "damaged", true}, {"QUALITY", "quality_control", true},
        {"INCOMING", "incoming", true}, {"BLOCKED", "block_reason"}, {0}},
};

const struct view movement_view = {
    VIEW_FIELDS(
        {"log_time", view_time, "time"},
        {"sku_id", view_value},
        {"location_id", view_value},
        {"reason", view_enum, .text = "STOCK_REASON_"},
        {"before", view_combined},
        {"after", format_balances},
        {"reference", view_value},
        {"hold_id", view_value},
        {"occurred_time", view_time},
        {"lot", view_value},
        {"serials", view_value},
        {"to_location_id", view_value},
        {"to_before", view_combined},
        {"to_after", format_destination},
        {"shard_id", view_always},
        {"log_index", view_always},
        {"log_sub", view_always}),
    VIEW_COLUMNS({"TIME", "time"}, {"SKU", "sku_id"}, {"LOCATION", "location_id"}, {"REASON", "reason"},
                 {"ON HAND", "on_hand", true}, {"CHANGE", "on_hand_change", true}, {"HELD", "held", true},
                 {"COMMITTED", "committed", true}, {"OTHER CHANGES", "others"}, {"TO", "to_location_id"},
                 {"REFERENCE", "reference"}, {"HOLD", "hold_id"}),
};

static const struct view watched_level_view = {
    VIEW_FIELDS(
        {"", view_inline, .view = &level_view},
        {"", view_constant, "event", .text = "level"}),
};

static const struct view stock_snapshot_view = {
    VIEW_FIELDS(
        {"levels", view_list, "snapshot", &watched_level_view},
        {"complete", view_omit},
        {"stamp", view_omit}),
};

const struct view stock_watch_view = {
    VIEW_FIELDS(
        {"snapshot", view_inline, .view = &stock_snapshot_view},
        {"changes", view_omit}, /* cmd_stock_watch.c prints them, for speed */
        {"heartbeat", view_omit},
        {"resume_token", view_value}),
};

const struct view count_start_view = {
    VIEW_FIELDS(
        {"count_id", view_value},
        {"location_id", view_value},
        {"start_time", view_time},
        {"stamps", view_omit}),
};

const struct view count_difference_view = {
    VIEW_FIELDS(
        {"sku_id", view_value},
        {"expected", view_always},
        {"counted", view_always},
        {"", format_difference, "difference"}),
    VIEW_COLUMNS({"SKU", "sku_id"}, {"EXPECTED", "expected", true}, {"COUNTED", "counted", true},
                 {"DIFFERENCE", "difference", true}),
};

const struct view count_view = {
    VIEW_FIELDS(
        {"differences", view_list_always, .view = &count_difference_view},
        {"count_id", view_value},
        {"location_id", view_value},
        {"start_time", view_time},
        {"baseline", view_enum, .text = "COUNT_BASELINE_"},
        {"lines", view_always},
        {"changed", view_always},
        {"units_found", view_always},
        {"units_lost", view_always},
        {"stamps", view_omit}),
};

const struct view count_close_view = {
    VIEW_FIELDS(
        {"location_id", view_value},
        {"start_time", view_time},
        {"lines", view_always},
        {"changed", view_always},
        {"units_found", view_always},
        {"units_lost", view_always},
        {"missing", view_always},
        {"cut", view_always},
        {"superseded", view_value},
        {"stamps", view_omit}),
};
/* clang-format on */
