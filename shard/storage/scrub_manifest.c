/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RocksDB's manifest has its log format: blocks of 32 KiB, each filled with records. A record is a
 * masked CRC-32C of its type and data, the length of the data, the type, and the data.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "shard/base/encode.h"
#include "shard/storage/file.h"
#include "shard/storage/scrub_private.h"

#define MANIFEST_PREFIX   "MANIFEST-"
#define CRC32C_POLYNOMIAL 0x82f63b78U
#define CRC32C_MASK       0xa282ead8U

enum {
    MANIFEST_BLOCK_BYTES = 32 << 10,
    MANIFEST_LENGTH_AT = 4,
    MANIFEST_TYPE_AT = 6,
    MANIFEST_HEADER_BYTES = 7,
    MANIFEST_POLLS = 20,
    MANIFEST_POLL_NS = 100 * 1000 * 1000,
};

void scrub_list_manifest(const char *directory, struct buffer *files)
{
    char path[FILE_PATH_BYTES_MAX + 2 * SCRUB_NAME_BYTES], name[SCRUB_NAME_BYTES];
    struct scrub_file file = {.kind = SCRUB_MANIFEST, .name = "CURRENT"};
    struct stat found;
    (void)snprintf(path, sizeof path, "%s/%s", directory, file.name);
    FILE *current = fopen(path, "re");
    if (current != NULL && fgets(name, sizeof name, current) != NULL &&
        strncmp(name, MANIFEST_PREFIX, strlen(MANIFEST_PREFIX)) == 0) {
        char *end = name + strlen(MANIFEST_PREFIX);
        end += strspn(end, "0123456789");
        if (*end == '\n') {
            (void)snprintf(file.name, sizeof file.name, "%.*s", (int)(end - name), name);
            (void)snprintf(path, sizeof path, "%s/%s", directory, file.name);
            file.bytes = stat(path, &found) == 0 ? (uint64_t)found.st_size : 0;
        }
    }
    if (current != NULL) {
        (void)fclose(current);
    }
    buffer_append(files, &file, sizeof file);
}

/* Bit by bit, which is still faster than a scrub may read. */
static uint32_t crc32c_add(uint32_t crc, uint8_t byte)
{
    crc = ~crc ^ byte;
    for (int bit = 0; bit < 8; bit++) {
        crc = crc >> 1 ^ (crc & 1 ? CRC32C_POLYNOMIAL : 0);
    }
    return ~crc;
}

static uint32_t crc32c_masked(uint32_t crc)
{
    return (crc >> 15 | crc << 17) + CRC32C_MASK;
}

/* `size` is what the block has of the record. One that ends past the file is still being written,
 * unless a part of it has the checksum: then its length is damaged. */
static bool manifest_record_sound(const uint8_t *record, size_t size, bool whole)
{
    uint32_t crc = 0;
    for (size_t i = MANIFEST_TYPE_AT; i < size; i++) {
        crc = crc32c_add(crc, record[i]);
        if (!whole && crc32c_masked(crc) == load_le32(record)) {
            return false;
        }
    }
    return !whole || crc32c_masked(crc) == load_le32(record);
}

/* `*out_torn`: the block ends inside a record. */
static bool manifest_block_sound(struct slice block, bool *out_torn)
{
    size_t at = 0;
    while (at + MANIFEST_HEADER_BYTES <= block.size) {
        const uint8_t *record = block.data + at;
        size_t size = MANIFEST_HEADER_BYTES + (size_t)record[MANIFEST_LENGTH_AT] +
                      ((size_t)record[MANIFEST_LENGTH_AT + 1] << 8);
        bool whole = at + size <= block.size;
        if (at + size > MANIFEST_BLOCK_BYTES ||
            !manifest_record_sound(record, whole ? size : block.size - at, whole)) {
            return false;
        }
        at += size;
    }
    *out_torn = at != block.size && block.size < MANIFEST_BLOCK_BYTES;
    return true;
}

/* A record that is being written is complete in a moment; a truncated one stays as it is. */
static bool manifest_grows(const struct scrub_reader *reader)
{
    struct stat found;
    for (int i = 0; i < MANIFEST_POLLS; i++) {
        if (fstat(reader->descriptor, &found) == 0 &&
            (uint64_t)found.st_size > reader->file->bytes) {
            return true;
        }
        nanosleep(&(struct timespec){.tv_nsec = MANIFEST_POLL_NS}, NULL);
    }
    return false;
}

enum status scrub_manifest(struct scrub_reader *reader)
{
    uint64_t bytes = reader->file->bytes;
    for (uint64_t offset = 0; offset < bytes; offset += MANIFEST_BLOCK_BYTES) {
        uint64_t left = bytes - offset;
        struct slice block;
        bool torn = false;
        TRY(scrub_read(reader, offset,
                       left < MANIFEST_BLOCK_BYTES ? left : MANIFEST_BLOCK_BYTES,
                       &block));
        if (!manifest_block_sound(block, &torn) || (torn && !manifest_grows(reader))) {
            return STATUS_CHECKSUM;
        }
    }
    return bytes > 0 ? STATUS_OK : STATUS_CHECKSUM;
}
