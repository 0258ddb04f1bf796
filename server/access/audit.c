/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "proto/souk/v1/price.pb-c.h"
#include "shard/base/log.h"

enum {
    AUDIT_FIELDS_MAX = 22,
};

struct audit_fields {
    struct log_field at[AUDIT_FIELDS_MAX];
    size_t count;
    char price[48];
};

static int audit_open(const char *path)
{
    return open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
}

enum status audit_check(const char *path, struct problem *problem)
{
    if (path[0] == '\0') {
        return STATUS_OK;
    }
    int fd = audit_open(path);
    if (fd < 0) {
        return problem_set(problem, STATUS_IO, "audit_log",
                           "the audit log %.150s cannot be written: %s; set audit_log to "
                           "a file that the node's user may write",
                           path, strerror(errno));
    }
    close(fd);
    return STATUS_OK;
}

static void audit_text(struct audit_fields *fields, const char *key, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        fields->at[fields->count++] = LOG_STRING(key, text);
    }
}

static void audit_number(struct audit_fields *fields, const char *key, uint64_t number)
{
    if (number != 0) {
        fields->at[fields->count++] = LOG_U64(key, number);
    }
}

static void audit_target(struct audit_fields *fields, const ProtobufCMessage *request,
                         const char *name)
{
    const ProtobufCFieldDescriptor *field =
        request != NULL
            ? protobuf_c_message_descriptor_get_field_by_name(request->descriptor, name)
            : NULL;
    if (field != NULL && field->type == PROTOBUF_C_TYPE_UINT64 &&
        field->label == PROTOBUF_C_LABEL_NONE &&
        (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0) {
        uint64_t number;
        memcpy(&number, (const char *)request + field->offset, sizeof number);
        audit_number(fields, name, number);
    }
}

/* The stream source that the call is about, by either of its names. */
static void audit_source(struct audit_fields *fields, const ProtobufCMessage *request)
{
    static const char *const names[] = {"source_id", "key"};
    for (size_t i = 0; request != NULL && i < sizeof names / sizeof names[0]; i++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name(request->descriptor,
                                                            names[i]);
        if (field == NULL || field->type != PROTOBUF_C_TYPE_STRING ||
            field->label != PROTOBUF_C_LABEL_NONE ||
            (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            return;
        }
        const char *text;
        memcpy(&text, (const char *)request + field->offset, sizeof text);
        audit_text(fields, names[i], text);
    }
}

/* A longer text may be a secret that was passed by mistake. */
static void audit_revoked_key(struct audit_fields *fields,
                              const ProtobufCMessage *request)
{
    const Souk__V1__RevokeKeyRequest *revoke = (const void *)request;
    if (request != NULL &&
        request->descriptor == &souk__v1__revoke_key_request__descriptor &&
        strlen(revoke->key_id) == KEY_ID_BYTES) {
        audit_text(fields, "revoked_key_id", revoke->key_id);
    }
}

static void audit_struck_price(struct audit_fields *fields,
                               const ProtobufCMessage *request)
{
    const Souk__V1__StrikePriceRequest *strike = (const void *)request;
    if (request == NULL ||
        request->descriptor != &souk__v1__strike_price_request__descriptor ||
        strike->price == NULL) {
        return;
    }
    int decimals = 9, fraction = strike->price->nanos;
    for (; decimals > 2 && fraction % 10 == 0; decimals--) {
        fraction /= 10;
    }
    (void)snprintf(fields->price, sizeof fields->price, "%lld.%0*d %.3s",
                   (long long)strike->price->units, decimals, fraction,
                   strike->price->currency);
    audit_text(fields, "price", fields->price);
    audit_number(fields, "at_unix_s",
                 strike->at_time != NULL ? (uint64_t)strike->at_time->seconds : 0);
    audit_text(fields, "sku_id", strike->sku_id);
    audit_text(fields, "reason", strike->reason);
}

static bool audit_append(const char *path, const struct audit_fields *fields)
{
    char line[LOG_LINE_BYTES_MAX];
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    const struct log_head head = {.format = LOG_FORMAT_JSON,
                                  .level = LOG_INFO,
                                  .wall_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000,
                                  .message = "audit"};
    size_t size =
        log_format_line(line, sizeof line - 1, &head, fields->at, fields->count);
    line[size++] = '\n';
    int fd = audit_open(path);
    if (fd < 0) {
        return false;
    }
    bool written = write(fd, line, size) == (ssize_t)size;
    return close(fd) == 0 && written;
}

void audit_write(const char *path, const struct audit_record *record)
{
    struct audit_fields fields = {0};
    audit_text(&fields, "event", record->event);
    audit_number(&fields, "call", record->call);
    audit_text(&fields, "method", record->method);
    audit_text(&fields, "status", record->status);
    audit_text(&fields, "role", role_name(record->credential->role));
    audit_text(&fields, "serial", record->credential->serial);
    audit_text(&fields, "key_id", record->credential->key_id);
    audit_text(&fields, "peer", record->peer);
    audit_number(&fields, "omitted", record->omitted);
    audit_target(&fields, record->request, "node_id");
    audit_target(&fields, record->request, "shard_id");
    audit_revoked_key(&fields, record->request);
    /* Text of the caller's choosing comes last, where a long line is cut. */
    audit_text(&fields, "caller", record->credential->name);
    audit_text(&fields, "why", record->why);
    audit_text(&fields, "request_id", record->request_id);
    audit_source(&fields, record->request);
    audit_struck_price(&fields, record->request);
    if (path[0] == '\0') {
        log_write(LOG_INFO, "audit", fields.at, fields.count);
    } else if (!audit_append(path, &fields)) {
        log_write(LOG_ERROR, "audit_log cannot be written", fields.at, fields.count);
    }
}
