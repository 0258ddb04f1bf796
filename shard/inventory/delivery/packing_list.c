/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/packing_list.h"

#include <inttypes.h>
#include <stdio.h>

#include "shard/base/encode.h"

static const char RESERVED[] = {' ', ':', '#', '%'};
static const char RESERVED_CODES[][4] = {"%20", "%3A", "%23", "%25"};

enum {
    CODE_BYTES = sizeof RESERVED_CODES[0] - 1,
};

static bool skip(struct packing_reader *reader, const char *text, size_t size)
{
    bool there = reader->rest.size >= size && memcmp(reader->rest.data, text, size) == 0;
    if (there) {
        reader->rest = slice_of(reader->rest.data + size, reader->rest.size - size);
    }
    return there;
}

/* -1 at the end of a name. */
static int read_character(struct packing_reader *reader)
{
    for (size_t i = 0; i < sizeof RESERVED; i++) {
        if (skip(reader, RESERVED_CODES[i], CODE_BYTES)) {
            return RESERVED[i];
        }
    }
    if (reader->rest.size == 0 ||
        memchr(RESERVED, reader->rest.data[0], sizeof RESERVED) != NULL) {
        return -1;
    }
    reader->rest.size--;
    return *reader->rest.data++;
}

static struct slice read_name(struct packing_reader *reader, unsigned which)
{
    size_t size = 0;
    for (int c; size < sizeof reader->names[0] && (c = read_character(reader)) >= 0;) {
        reader->names[which][size++] = (uint8_t)c;
    }
    return slice_of(reader->names[which], size);
}

/* 0: malformed. */
static int64_t read_units(struct packing_reader *reader)
{
    int64_t units = 0;
    while (reader->rest.size > 0 && reader->rest.data[0] >= '0' &&
           reader->rest.data[0] <= '9') {
        int digit = read_character(reader) - '0';
        if (units > (INT64_MAX - digit) / 10) {
            return 0;
        }
        units = units * 10 + digit;
    }
    return units;
}

bool packing_next(struct packing_reader *reader, struct packing_item *out_item)
{
    if (reader->rest.size == 0 || reader->units <= 0 || reader->failed) {
        return false;
    }
    struct packing_item item = {.lot = read_name(reader, 0)};
    if (skip(reader, ":", 1)) {
        item.units = read_units(reader);
    } else if (skip(reader, "#", 1)) {
        item.serial = read_name(reader, 1);
        item.units = item.serial.size > 0;
    } else if (reader->rest.size == 0) {
        item.units = reader->units;
    }
    reader->failed = item.units == 0 || (reader->rest.size > 0 && !skip(reader, " ", 1));
    item.units = item.units < reader->units ? item.units : reader->units;
    reader->units -= item.units;
    *out_item = item;
    return !reader->failed;
}

bool packing_valid(struct slice list)
{
    struct packing_reader reader = packing_open(list, INT64_MAX);
    struct packing_item item;
    while (packing_next(&reader, &item)) {
    }
    return !reader.failed && reader.rest.size == 0;
}

static void put_name(struct buffer *list, struct slice name)
{
    for (size_t i = 0; i < name.size; i++) {
        const char *reserved = memchr(RESERVED, name.data[i], sizeof RESERVED);
        if (reserved != NULL) {
            buffer_append(list, RESERVED_CODES[reserved - RESERVED], CODE_BYTES);
        } else {
            encode_u8(list, name.data[i]);
        }
    }
}

void packing_append(struct buffer *list, const struct packing_item *item)
{
    char units[sizeof ":9223372036854775807"];
    if (item->units <= 0) {
        return;
    }
    if (list->size > 0) {
        encode_u8(list, ' ');
    }
    put_name(list, item->lot);
    if (item->serial.size > 0) {
        encode_u8(list, '#');
        put_name(list, item->serial);
    } else {
        buffer_append(list, units,
                      (size_t)snprintf(units, sizeof units, ":%" PRId64, item->units));
    }
}

int64_t packing_extend(struct buffer *list, struct slice items, int64_t units)
{
    struct packing_reader reader = packing_open(items, units);
    for (struct packing_item item; packing_next(&reader, &item);) {
        packing_append(list, &item);
    }
    return units - reader.units;
}

void packing_finish(struct buffer *list, int64_t units, size_t bytes_max)
{
    struct packing_reader reader = packing_open(buffer_slice(list), units);
    struct packing_item item;
    if (packing_next(&reader, &item) && item.units == units && item.lot.size > 0 &&
        item.serial.size == 0) {
        buffer_clear(list);
        put_name(list, item.lot);
    }
    if (list->size > bytes_max) {
        for (list->size = bytes_max; list->size > 0 && list->data[list->size] != ' ';) {
            list->size--;
        }
    }
}

/* The order in which a change takes the items. */
enum match {
    MATCH_SERIAL,
    MATCH_LOT,
    MATCH_UNNAMED, /* they get the change's lot */
    MATCH_BLANK,   /* they get the change's serial numbers */
    MATCH_NONE,
};

static enum match item_match(const struct packing_item *item,
                             const struct inventory_trace *trace)
{
    for (struct slice serials = trace->serials;
         item->serial.size > 0 && serials.size > 0;) {
        if (slice_equal(inventory_serial_next(&serials), item->serial)) {
            return MATCH_SERIAL;
        }
    }
    if (trace->serials.size > 0 && item->serial.size > 0) {
        return MATCH_NONE;
    }
    if (trace->lot.size > 0 && slice_equal(item->lot, trace->lot)) {
        return MATCH_LOT;
    }
    if (trace->lot.size > 0 && item->lot.size == 0) {
        return MATCH_UNNAMED;
    }
    return trace->serials.size > 0 ? MATCH_BLANK : MATCH_NONE;
}

void packing_take(struct buffer *list, int64_t total, int64_t units,
                  const struct inventory_trace *trace, struct buffer *taken)
{
    for (enum match pass = MATCH_SERIAL; pass <= MATCH_NONE && units > 0; pass++) {
        struct packing_reader reader = packing_open(buffer_slice(list), total);
        struct buffer left = {0};
        for (struct packing_item item; packing_next(&reader, &item);) {
            struct packing_item part = item;
            part.units = units == 0 || item_match(&item, trace) != pass ? 0
                         : item.units < units                           ? item.units
                                                                        : units;
            item.units -= part.units;
            units -= part.units;
            packing_append(taken, &part);
            packing_append(&left, &item);
        }
        buffer_close(list);
        *list = left;
    }
}
