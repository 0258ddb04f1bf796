/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RocksDB's C API has no call that verifies a file, and its iterators trust the block cache and skip
 * indexes, filters and deleted ranges. So this reads the block-based table format, version 5, which
 * store_rocks.c selects:
 *
 *     file     blocks | footer
 *     block    contents | compression u8 | checksum le32
 *     footer   checksum type u8 | metaindex handle | index handle | zeros | version le32 | magic le64
 *     handle   offset varint | size of the contents varint
 *
 * It collects the handles of all blocks from the metaindex and the indexes. In the order of the file,
 * they must then cover every byte before the footer, and match their checksums.
 */
#include <lz4.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/encode.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/storage/scrub_private.h"
#include "shard/storage/store_rocks_private.h"

#define TABLE_MAGIC            UINT64_C(0x88e241b785f4cff7)
#define TABLE_LAST_BYTE_FACTOR UINT32_C(0x6b9083d9)

enum {
    TABLE_VERSION = 5,
    TABLE_FOOTER_BYTES = 53,
    TABLE_FOOTER_TAIL_BYTES = 12,
    TABLE_TRAILER_BYTES = 5,
    TABLE_CHECKSUM_XXH3 = 4,
    TABLE_UNCOMPRESSED = 0,
    TABLE_LZ4 = 4,
    TABLE_INDEX_PARTITIONED = 2,
    TABLE_INDEX_BYTES_MAX = 64 << 20,
};

struct block_handle {
    uint64_t offset;
    uint64_t size;
};

struct table {
    struct scrub_reader *reader;
    struct buffer handles;
    bool partitioned;
    uint64_t properties_offset;
};

/* The entries of a block. Each key begins with a part of the previous one. */
struct entries {
    struct buffer block;
    struct reader reader;
    struct buffer key;
    struct slice value;
};

void scrub_list_tables(struct store *store, struct buffer *files)
{
    const rocksdb_livefiles_t *live =
        rocksdb_livefiles(CONTAINER_OF(store, struct store_rocks, store)->db);
    for (int i = 0; i < rocksdb_livefiles_count(live); i++) {
        const char *name = rocksdb_livefiles_name(live, i);
        struct scrub_file file = {.kind = SCRUB_TABLE,
                                  .bytes = rocksdb_livefiles_size(live, i)};
        (void)snprintf(file.name, sizeof file.name, "%s", name + (name[0] == '/'));
        buffer_append(files, &file, sizeof file);
    }
    rocksdb_livefiles_destroy(live);
}

static struct block_handle handle_read(struct reader *reader)
{
    struct block_handle handle = {.offset = read_varint(reader)};
    handle.size = read_varint(reader);
    return handle;
}

/* With its trailer. */
static enum status block_read(struct table *table, struct block_handle handle,
                              struct slice *out_block)
{
    return handle.size > table->reader->file->bytes
               ? STATUS_CHECKSUM
               : scrub_read(table->reader, handle.offset,
                            handle.size + TABLE_TRAILER_BYTES, out_block);
}

static bool block_sound(struct slice block)
{
    size_t size = block.size - TABLE_TRAILER_BYTES;
    uint32_t checksum = (uint32_t)hash64(slice_of(block.data, size), 0) ^
                        (block.data[size] * TABLE_LAST_BYTE_FACTOR);
    return checksum == load_le32(block.data + size + 1);
}

static bool block_unpack(struct slice block, struct buffer *out)
{
    struct reader reader;
    size_t size = block.size - TABLE_TRAILER_BYTES;
    if (block.data[size] == TABLE_UNCOMPRESSED) {
        buffer_append(out, block.data, size);
        return true;
    }
    reader_init(&reader, slice_of(block.data, size));
    uint64_t full = read_varint(&reader);
    return block.data[size] == TABLE_LZ4 && !reader.failed &&
           full <= TABLE_INDEX_BYTES_MAX && size <= TABLE_INDEX_BYTES_MAX &&
           LZ4_decompress_safe((const char *)reader.next,
                               (char *)buffer_extend(out, full),
                               (int)reader_left(&reader), (int)full) == (int)full;
}

/* The entries are followed by the offsets of their restart points and the count of those. */
static enum status entries_open(struct entries *entries, struct slice block)
{
    if (!block_unpack(block, &entries->block) || entries->block.size < sizeof(uint32_t)) {
        return STATUS_CHECKSUM;
    }
    size_t size = entries->block.size;
    uint64_t tail =
        ((uint64_t)load_le32(entries->block.data + size - sizeof(uint32_t)) + 1) *
        sizeof(uint32_t);
    reader_init(&entries->reader,
                slice_of(entries->block.data, tail <= size ? size - tail : 0));
    return tail <= size ? STATUS_OK : STATUS_CHECKSUM;
}

static enum status entries_load(struct entries *entries, struct table *table,
                                struct block_handle handle)
{
    struct slice block;
    TRY(block_read(table, handle, &block));
    buffer_append(&table->handles, &handle, sizeof handle);
    return block_sound(block) ? entries_open(entries, block) : STATUS_CHECKSUM;
}

/* An index stores no sizes of values, so the caller reads its handle next. */
static bool entries_next(struct entries *entries, bool index)
{
    struct reader *reader = &entries->reader;
    if (reader->failed || reader_left(reader) == 0) {
        return false;
    }
    uint64_t shared = read_varint(reader);
    uint64_t own = read_varint(reader);
    uint64_t value = index ? 0 : read_varint(reader);
    if (shared >
        (index ? 0
               : entries->key.size)) { /* in an index, every entry is a restart point */
        reader_fail(reader);
        return false;
    }
    entries->key.size = shared;
    buffer_append_slice(&entries->key, read_raw(reader, own));
    entries->value = read_raw(reader, value);
    return !reader->failed;
}

static bool entries_key_starts(const struct entries *entries, const char *prefix)
{
    return entries->key.size >= strlen(prefix) &&
           memcmp(entries->key.data, prefix, strlen(prefix)) == 0;
}

static enum status entries_close(struct entries *entries, enum status status)
{
    buffer_close(&entries->block);
    buffer_close(&entries->key);
    return status == STATUS_OK && entries->reader.failed ? STATUS_CHECKSUM : status;
}

/* Appends the handles of an index block to `into`. */
static enum status table_index(struct table *table, struct block_handle handle,
                               struct buffer *into)
{
    struct entries entries = {0};
    enum status status = entries_load(&entries, table, handle);
    while (status == STATUS_OK && entries_next(&entries, true)) {
        struct block_handle child = handle_read(&entries.reader);
        buffer_append(into, &child, sizeof child);
    }
    return entries_close(&entries, status);
}

static enum status table_partitioned_index(struct table *table,
                                           struct block_handle handle)
{
    struct buffer partitions = {0};
    enum status status = table_index(table, handle, &partitions);
    for (size_t at = 0; status == STATUS_OK && at < partitions.size;
         at += sizeof handle) {
        memcpy(&handle, partitions.data + at, sizeof handle);
        status = table_index(table, handle, &table->handles);
    }
    buffer_close(&partitions);
    return status;
}

/* Ingesting a file writes a sequence number into this block, and leaves the checksum of zeros. */
static enum status table_properties(struct table *table, struct block_handle handle)
{
    struct entries entries = {0};
    struct slice block;
    TRY(block_read(table, handle, &block));
    buffer_append(&table->handles, &handle, sizeof handle);
    table->properties_offset = handle.offset;
    enum status status = block.data[handle.size] == TABLE_UNCOMPRESSED
                             ? entries_open(&entries, block)
                             : STATUS_CHECKSUM;
    while (status == STATUS_OK && entries_next(&entries, false)) {
        if (entries_key_starts(&entries, "rocksdb.external_sst_file.global_seqno")) {
            memset(entries.block.data + (entries.value.data - entries.block.data), 0,
                   entries.value.size);
        } else if (entries_key_starts(&entries, "rocksdb.block.based.table.index.type")) {
            table->partitioned = entries.value.size > 0 &&
                                 entries.value.data[0] == TABLE_INDEX_PARTITIONED;
        }
    }
    buffer_append(&entries.block, block.data + handle.size, TABLE_TRAILER_BYTES);
    if (status == STATUS_OK && !block_sound(buffer_slice(&entries.block))) {
        status = STATUS_CHECKSUM;
    }
    return entries_close(&entries, status);
}

static enum status table_metaindex(struct table *table, struct block_handle handle)
{
    struct entries entries = {0};
    enum status status = entries_load(&entries, table, handle);
    while (status == STATUS_OK && entries_next(&entries, false)) {
        struct reader value;
        reader_init(&value, entries.value);
        handle = handle_read(&value);
        if (entries_key_starts(&entries, "rocksdb.properties")) {
            status = table_properties(table, handle);
        } else if (entries_key_starts(&entries, "partitionedfilter.")) {
            status = table_index(table, handle, &table->handles);
        } else {
            buffer_append(&table->handles, &handle, sizeof handle);
        }
    }
    return entries_close(&entries, status);
}

static enum status table_collect(struct table *table)
{
    struct reader footer;
    struct slice bytes;
    TRY(scrub_read(table->reader, table->reader->file->bytes - TABLE_FOOTER_BYTES,
                   TABLE_FOOTER_BYTES, &bytes));
    const uint8_t *tail = bytes.data + TABLE_FOOTER_BYTES - TABLE_FOOTER_TAIL_BYTES;
    reader_init(&footer,
                slice_of(bytes.data, TABLE_FOOTER_BYTES - TABLE_FOOTER_TAIL_BYTES));
    bool sound = load_le32(tail) == TABLE_VERSION &&
                 load_le64(tail + sizeof(uint32_t)) == TABLE_MAGIC &&
                 read_u8(&footer) == TABLE_CHECKSUM_XXH3;
    struct block_handle metaindex = handle_read(&footer);
    struct block_handle index = handle_read(&footer);
    while (sound && !footer.failed && reader_left(&footer) > 0) {
        sound = read_u8(&footer) == 0;
    }
    if (!sound || footer.failed) {
        return STATUS_CHECKSUM;
    }
    TRY(table_metaindex(table, metaindex));
    return table->partitioned ? table_partitioned_index(table, index)
                              : table_index(table, index, &table->handles);
}

static int handle_compare(const void *left, const void *right)
{
    const struct block_handle *a = left, *b = right;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

static enum status table_walk(struct table *table)
{
    struct block_handle *handles = (void *)table->handles.data;
    size_t count = table->handles.size / sizeof *handles;
    uint64_t offset = 0;
    qsort(handles, count, sizeof *handles, handle_compare);
    for (size_t i = 0; i < count; i++) {
        struct slice block;
        TRY(block_read(table, handles[i], &block));
        if (handles[i].offset != offset ||
            (offset != table->properties_offset && !block_sound(block))) {
            return STATUS_CHECKSUM;
        }
        offset += block.size;
    }
    return offset + TABLE_FOOTER_BYTES == table->reader->file->bytes ? STATUS_OK
                                                                     : STATUS_CHECKSUM;
}

enum status scrub_table(struct scrub_reader *reader)
{
    struct table table = {.reader = reader, .properties_offset = UINT64_MAX};
    enum status status = table_collect(&table);
    status = status == STATUS_OK ? table_walk(&table) : status;
    buffer_close(&table.handles);
    return status;
}
