/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/views/view.h"

#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/assert.h"

enum {
    VIEW_COLUMNS_MAX = 32,
};

void view_set(const struct view_cell *cell, json_t *value)
{
    json_object_set_new_nocheck(cell->shown, cell->key, value);
}

static void view_fill(const struct output *output, const struct view *view,
                      json_t *message, json_t *shown)
{
    for (const struct view_field *row = view->fields; row->field != NULL; row++) {
        row->format(&(struct view_cell){
            .output = output,
            .row = row,
            .message = message,
            .value =
                row->field[0] != '\0' ? json_object_get(message, row->field) : message,
            .key = row->key != NULL ? row->key : row->field,
            .shown = shown,
        });
    }
}

json_t *view_render(const struct output *output, const struct view *view, json_t *message)
{
    if (view == NULL) {
        return json_incref(message);
    }
    json_t *shown = json_object();
    view_fill(output, view, message, shown);
    return shown;
}

json_t *view_render_all(const struct output *output, const struct view *view,
                        const json_t *messages)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(messages); i++) {
        json_array_append_new(rows,
                              view_render(output, view, json_array_get(messages, i)));
    }
    return rows;
}

/* --- Formats -------------------------------------------------------------------------- */

void view_value(const struct view_cell *cell)
{
    if (!field_is_empty(cell->value)) {
        view_set(cell, json_incref(cell->value));
    }
}

void view_always(const struct view_cell *cell)
{
    view_set(cell, cell->value != NULL ? json_incref(cell->value) : json_integer(0));
}

void view_flag(const struct view_cell *cell)
{
    view_set(cell, json_boolean(json_is_true(cell->value)));
}

void view_real(const struct view_cell *cell)
{
    view_set(cell, json_real(json_number_value(cell->value)));
}

void view_enum(const struct view_cell *cell)
{
    view_set(cell, field_word(cell->message, cell->row->field, cell->row->text));
}

void view_time(const struct view_cell *cell)
{
    int64_t time_ms = 0;
    if (text_time_ms(field_text(cell->message, cell->row->field), &time_ms)) {
        output_time(cell->shown, cell->key, time_ms);
    }
}

void view_money(const struct view_cell *cell)
{
    struct souk_money money = field_money(cell->message, cell->row->field);
    char amount[TEXT_MONEY_BYTES];
    text_money_format(&money, amount);
    output_text(cell->shown, cell->key, amount);
    if (cell->row->text != NULL) {
        output_text(cell->shown, cell->row->text, money.currency);
    }
}

void view_constant(const struct view_cell *cell)
{
    view_set(cell, json_string(cell->row->text));
}

void view_inline(const struct view_cell *cell)
{
    view_fill(cell->output, cell->row->view, cell->value, cell->shown);
}

void view_object(const struct view_cell *cell)
{
    view_set(cell, view_render(cell->output, cell->row->view, cell->value));
}

void view_optional(const struct view_cell *cell)
{
    if (cell->value != NULL) {
        view_object(cell);
    }
}

void view_list_always(const struct view_cell *cell)
{
    view_set(cell, view_render_all(cell->output, cell->row->view, cell->value));
}

void view_list(const struct view_cell *cell)
{
    if (json_array_size(cell->value) > 0) {
        view_list_always(cell);
    }
}

void view_combined(const struct view_cell *cell)
{
    (void)cell;
}

void view_omit(const struct view_cell *cell)
{
    (void)cell;
}

/* --- Printing ------------------------------------------------------------------------- */

static bool view_column_is_used(const json_t *rows, const char *key)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (!field_is_empty(json_object_get(json_array_get(rows, i), key))) {
            return true;
        }
    }
    return false;
}

void view_print_rows(struct output *output, const struct view *view, const char *name,
                     json_t *rows, json_t *extra)
{
    struct output_column columns[VIEW_COLUMNS_MAX + 1] = {{0}};
    const struct output_column *column = view->columns;
    size_t count = 0;
    for (; column->title != NULL; column++) {
        ASSERT(count < VIEW_COLUMNS_MAX);
        columns[count++] = *column;
    }
    column = output->format == OUTPUT_TABLE ? view->rare_columns : NULL;
    for (; column != NULL && column->title != NULL; column++) {
        if (view_column_is_used(rows, column->key)) {
            ASSERT(count < VIEW_COLUMNS_MAX);
            columns[count++] = *column;
        }
    }
    output_rows(output, name, columns, rows, extra);
}

void view_print_member(struct output *output, const struct view *view, const char *name,
                       json_t *shown)
{
    view_print_rows(output, view, name, json_incref(json_object_get(shown, name)),
                    json_incref(shown));
}

void view_print(struct output *output, const struct view *view, json_t *shown)
{
    if (view != NULL && view->always_table &&
        (output->format == OUTPUT_TABLE || output->syntax == OUTPUT_SYNTAX_CSV)) {
        view_print_rows(output, view, "rows", json_pack("[o]", shown), NULL);
    } else {
        output_object(output, shown);
    }
}
