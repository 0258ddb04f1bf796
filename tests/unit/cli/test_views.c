/* SPDX-License-Identifier: Apache-2.0 */
/* The views and bindings of the command table, against the descriptors of the API. */
#include "client/cli/commands/rpc_command.h"
#include "client/lib/api.h"
#include "tests/lib/test.h"

enum {
    ROWS_MAX = 1024,
    FAULT_BYTES = 256,
};

struct audit {
    char fault[FAULT_BYTES]; /* the last one found */
    /* A view may serve several responses, so a row needs its field in only one of them. */
    struct {
        const struct view_field *row;
        const char *message;
        bool matched;
    } rows[ROWS_MAX];
    size_t row_count;
};

static const ProtobufCFieldDescriptor *field_of(const ProtobufCMessageDescriptor *message,
                                                const char *name)
{
    return protobuf_c_message_descriptor_get_field_by_name(message, name);
}

static const struct rpc_method *method_of(const struct rpc_command *rpc)
{
    struct api_method method;
    EXPECT_EQ(api_find(rpc->method, &method, NULL), SOUK_OK);
    return method.rpc;
}

/* NOLINTBEGIN(misc-no-recursion): as deep as the views are nested. */

static bool view_names(const struct view *view, const char *field)
{
    for (const struct view_field *row = view->fields; row->field != NULL; row++) {
        if (strcmp(row->field, field) == 0 ||
            (row->field[0] == '\0' && row->view != NULL &&
             view_names(row->view, field))) {
            return true;
        }
    }
    return false;
}

static void audit_note(struct audit *audit, const struct view_field *row,
                       const char *message, bool matched)
{
    size_t i = 0;
    while (i < audit->row_count && audit->rows[i].row != row) {
        i++;
    }
    EXPECT(i < ROWS_MAX);
    audit->row_count += i == audit->row_count;
    audit->rows[i].row = row;
    audit->rows[i].message = message;
    audit->rows[i].matched = audit->rows[i].matched || matched;
}

static bool enum_has_prefix(const ProtobufCFieldDescriptor *field, const char *prefix)
{
    const ProtobufCEnumDescriptor *values = field->descriptor;
    char zero[FAULT_BYTES];
    (void)snprintf(zero, sizeof zero, "%sUNSPECIFIED", prefix);
    return field->type == PROTOBUF_C_TYPE_ENUM &&
           strcmp(values->values[0].name, zero) == 0;
}

static void audit_view(struct audit *audit, const struct view *view,
                       const ProtobufCMessageDescriptor *message)
{
    for (unsigned i = 0; i < message->n_fields; i++) {
        if (!view_names(view, message->fields[i].name)) {
            (void)snprintf(
                audit->fault, sizeof audit->fault,
                "%s.%s needs a row in client/cli/views, if only with view_omit",
                message->short_name, message->fields[i].name);
        }
    }
    for (const struct view_field *row = view->fields; row->field != NULL; row++) {
        const ProtobufCFieldDescriptor *field = field_of(message, row->field);
        audit_note(audit, row, message->short_name,
                   field != NULL || row->field[0] == '\0');
        if (row->view != NULL && (field != NULL || row->field[0] == '\0')) {
            audit_view(audit, row->view, field != NULL ? field->descriptor : message);
        }
        if (field != NULL && row->format == view_enum &&
            !enum_has_prefix(field, row->text)) {
            (void)snprintf(audit->fault, sizeof audit->fault, "%s.%s has no prefix %s",
                           message->short_name, row->field, row->text);
        }
    }
}

/* NOLINTEND(misc-no-recursion) */

static const char *audit_fault(struct audit *audit)
{
    for (size_t i = 0; i < audit->row_count; i++) {
        if (!audit->rows[i].matched) {
            (void)snprintf(audit->fault, sizeof audit->fault, "%s has no field %s",
                           audit->rows[i].message, audit->rows[i].row->field);
        }
    }
    return audit->fault;
}

TEST(views, show_or_omit_every_field_of_their_messages)
{
    static struct audit audit;
    for (size_t i = 0; i < command_table()->count; i++) {
        const struct rpc_command *rpc = command_table()->commands[i].rpc;
        if (rpc == NULL || rpc->view == NULL) {
            continue;
        }
        const ProtobufCMessageDescriptor *message = method_of(rpc)->response;
        if (rpc->result != NULL) {
            EXPECT(field_of(message, rpc->result) != NULL);
            message = field_of(message, rpc->result)->descriptor;
        }
        if (message != NULL) { /* not a list of strings */
            audit_view(&audit, rpc->view, message);
        }
    }
    EXPECT_STRING(audit_fault(&audit), "");
    EXPECT(audit.row_count > 150);
}

static void expect_limit_fault(const struct view_field *fields, const char *fault)
{
    const struct rpc_command rpc = {"LimitService/SetLimit"};
    struct audit *audit = calloc(1, sizeof *audit);
    EXPECT(audit != NULL);
    const struct view inner = {fields};
    const struct view outer = {VIEW_FIELDS({"limit", view_inline, .view = &inner})};
    audit_view(audit, &outer, method_of(&rpc)->response);
    EXPECT_STRING(audit_fault(audit), fault);
    free(audit);
}

TEST(views, the_check_finds_a_forgotten_and_a_misspelt_field)
{
    struct view_field fields[7] = {{"name", view_value},
                                   {"value", view_always},
                                   {"effective_time", view_omit},
                                   {"previous_value", view_omit}};
    expect_limit_fault(
        fields,
        "Limit.description needs a row in client/cli/views, if only with view_omit");
    fields[4] = (struct view_field){"description", view_omit};
    expect_limit_fault(fields, "");
    fields[5] = (struct view_field){"nmae", view_value};
    expect_limit_fault(fields, "Limit has no field nmae");
}

static void expect_bound(const ProtobufCMessageDescriptor *message,
                         const struct binding *binding)
{
    if (binding == NULL || binding->field == NULL) {
        return;
    }
    const ProtobufCFieldDescriptor *field = NULL;
    char path[FAULT_BYTES], *rest = path;
    (void)snprintf(path, sizeof path, "%s", binding->field);
    while (rest != NULL) {
        const char *name = strsep(&rest, ".");
        /* hold_check_lines copies "line" into each of the lines. */
        field = field_of(message, strcmp(name, "line") == 0 ? "lines" : name);
        EXPECT_STRING(field != NULL ? binding->field : "a field of the request",
                      binding->field);
        message = field != NULL ? field->descriptor : message;
    }
    EXPECT(binding->read != bind_enum ||
           (field != NULL && enum_has_prefix(field, binding->prefix)));
}

TEST(views, every_binding_names_a_field_of_its_request)
{
    for (size_t i = 0; i < command_table()->count; i++) {
        const struct command *command = &command_table()->commands[i];
        if (command->rpc == NULL) {
            continue;
        }
        const ProtobufCMessageDescriptor *request = method_of(command->rpc)->request;
        for (size_t k = 0; k < RPC_COMMAND_ARGUMENTS_MAX; k++) {
            expect_bound(request, &command->rpc->arguments[k]);
        }
        expect_bound(request, &command->rpc->rest);
        for (size_t k = 0; command->options[k].name != NULL; k++) {
            expect_bound(request, command->options[k].binding);
        }
        EXPECT(!command->rpc->paged || field_of(request, "page_size") != NULL);
    }
}

static void expect_rendered(const struct view *view, const char *message,
                            const char *expected)
{
    json_t *parsed = json_loads(message, 0, NULL);
    json_t *shown = view_render(&(struct output){.format = OUTPUT_JSON}, view, parsed);
    char *text = json_dumps(shown, JSON_COMPACT | JSON_REAL_PRECISION(9));
    EXPECT_STRING(text, expected);
    free(text);
    json_decref(shown);
    json_decref(parsed);
}

TEST(views, a_sku_shows_its_tracking_and_leaves_out_what_is_empty)
{
    expect_rendered(
        &sku_view,
        "{\"sku_id\":\"A\",\"name\":\"\",\"state\":\"SKU_STATE_DRAFT\",\"gtins\":[]}",
        "{\"sku_id\":\"A\",\"state\":\"draft\",\"tracking\":\"tracked\"}");
    expect_rendered(
        &sku_view,
        "{\"state\":9,\"embedding\":[0.1,1],\"tracking\":\"SKU_TRACKING_UNTRACKED\"}",
        "{\"state\":\"?\",\"embedding\":[0.100000001,1.0],\"tracking\":\"untracked\"}");
}

TEST(views, a_watched_hold_shows_what_has_shipped)
{
    expect_rendered(
        &hold_watch_view,
        "{\"snapshot\":{\"holds\":[{\"state\":\"HOLD_STATE_COMMITTED\","
        "\"lines\":[{\"quantity\":2,\"granted\":2,\"shipped\":1,\"returned\":0}]}]}}",
        "{\"snapshot\":[{\"state\":\"committed\","
        "\"lines\":[{\"quantity\":2,\"granted\":2,\"shipped\":1}],\"event\":\"hold\"}]}");
}
