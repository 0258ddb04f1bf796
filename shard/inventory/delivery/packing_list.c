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

/* Joins neighbouring items of one lot that have no serial number. */
static void packing_join(struct buffer *list, int64_t units, bool keep_serials)
{
    struct packing_reader reader = packing_open(buffer_slice(list), units);
    struct buffer joined = {0}, lot = {0};
    int64_t blanks = 0;
    for (struct packing_item item; packing_next(&reader, &item);) {
        bool blank = !keep_serials || item.serial.size == 0;
        if (!blank || !slice_equal(item.lot, buffer_slice(&lot))) {
            packing_append(&joined, &(struct packing_item){.lot = buffer_slice(&lot),
                                                           .units = blanks});
            blanks = 0;
            buffer_clear(&lot);
            buffer_append_slice(&lot, item.lot);
        }
        if (blank) {
            blanks += item.units;
        } else {
            packing_append(&joined, &item);
        }
    }
    packing_append(&joined,
                   &(struct packing_item){.lot = buffer_slice(&lot), .units = blanks});
    buffer_close(&lot);
    buffer_close(list);
    *list = joined;
}

void packing_finish(struct buffer *list, int64_t units, size_t bytes_max)
{
    packing_join(list, units, true);
    if (list->size > bytes_max) {
        packing_join(list, units, false);
    }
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
