/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/compiler.h"

#include <protobuf-c/protobuf-c.h>
#include <stdarg.h>
#include <stdio.h>

#include "proto/souk/v1/targeting.pb-c.h"
#include "shard/base/assert.h"

static const int64_t TIMESTAMP_SECONDS_MAX = 253402300799; /* the end of 9999 */

void compiler_at(struct compiler *compiler, const char *section, size_t index)
{
    (void)snprintf(compiler->entry, sizeof compiler->entry, "spec.%s[%zu]", section,
                   index);
}

const char *compiler_element(struct compiler *compiler, const char *field, size_t index)
{
    (void)snprintf(compiler->element, sizeof compiler->element, "%s[%zu]", field, index);
    return compiler->element;
}

enum status compiler_fail(struct compiler *compiler, const char *field,
                          const char *format, ...)
{
    char path[3 * COMPILER_PATH_BYTES], message[sizeof compiler->problem->message];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    (void)snprintf(path, sizeof path, "%s%s%s", compiler->entry,
                   field[0] != '\0' ? "." : "", field);
    return problem_set(compiler->problem, STATUS_INVALID, path, "%s: %s", path, message);
}

static const char *entry_name(const void *entries, size_t index)
{
    const ProtobufCMessage *entry = ((const ProtobufCMessage *const *)entries)[index];
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(entry->descriptor, "name");
    const char *name;
    ASSERT(field != NULL && field->type == PROTOBUF_C_TYPE_STRING);
    memcpy(&name, (const char *)entry + field->offset, sizeof name);
    return name;
}

static bool name_valid(const char *name)
{
    size_t size = strspn(name, "abcdefghijklmnopqrstuvwxyz"
                               "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
    return size > 0 && size <= MERCHANDISING_NAME_BYTES_MAX && name[size] == '\0';
}

enum status compiler_section(struct compiler *compiler, const char *section,
                             const void *entries, size_t count, size_t count_max)
{
    if (count > count_max) {
        compiler_at(compiler, section, count_max);
        return compiler_fail(compiler, "",
                             "at most %zu entries are allowed; there are %zu", count_max,
                             count);
    }
    const char **names = arena_alloc(compiler->arena, (count + 1) * sizeof *names);
    for (size_t i = 0; i < count; i++) {
        names[i] = entry_name(entries, i);
        compiler_at(compiler, section, i);
        if (!name_valid(names[i])) {
            return compiler_fail(compiler, "name",
                                 "expected 1 to %d letters, digits, '.', '_' or '-'",
                                 MERCHANDISING_NAME_BYTES_MAX);
        }
        for (size_t earlier = 0; earlier < i; earlier++) {
            if (strcmp(names[earlier], names[i]) == 0) {
                return compiler_fail(compiler, "name", "'%s' is used twice", names[i]);
            }
        }
    }
    return STATUS_OK;
}

enum status compiler_time(struct compiler *compiler, const char *field,
                          const Google__Protobuf__Timestamp *time, int64_t *out_ms)
{
    if (time == NULL) {
        return STATUS_OK;
    }
    if (time->seconds < 0 || time->seconds > TIMESTAMP_SECONDS_MAX || time->nanos < 0 ||
        time->nanos > 999999999) {
        return compiler_fail(compiler, field, "must be in the years 1970 to 9999");
    }
    *out_ms = time->seconds * 1000 + time->nanos / 1000000;
    return STATUS_OK;
}

enum status compiler_currency(struct compiler *compiler, const char *text,
                              char out_currency[static 4])
{
    if (strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != 3 || text[3] != '\0') {
        return compiler_fail(compiler, "currency",
                             "expected three capital letters, such as EUR");
    }
    memcpy(out_currency, text, 4);
    return STATUS_OK;
}

enum status compiler_condition(struct compiler *compiler, const char *field,
                               const char *text, unsigned scopes,
                               const struct filter **out_condition)
{
    struct problem problem;
    if (condition_parse(slice_from_string(text), scopes, compiler->arena, out_condition,
                        &problem) != STATUS_OK) {
        /* Without the leading "filter, " or "filter: ". */
        return compiler_fail(compiler, field, "%s", problem.message + strlen("filter, "));
    }
    filter_cost_add(scopes & CONDITION_ITEM ? &compiler->document->item_cost
                                            : &compiler->document->shopper_cost,
                    slice_from_string(text));
    compiler->document->facts_used |= filter_measure(*out_condition).facts;
    return STATUS_OK;
}
