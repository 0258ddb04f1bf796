/* SPDX-License-Identifier: Apache-2.0 */
/* Growable bytes with one owner. Growth is bounded by the caller's own limits. */
#ifndef SOUK_SHARD_BASE_BUFFER_H
#define SOUK_SHARD_BASE_BUFFER_H

#include <stddef.h>
#include <stdint.h>

#include "shard/base/slice.h"

struct buffer {
    uint8_t *data;
    size_t size;
    size_t capacity;
};

void buffer_init(struct buffer *buffer);
void buffer_close(struct buffer *buffer);
/* Forgets the content and keeps the memory. */
static inline void buffer_clear(struct buffer *buffer)
{
    buffer->size = 0;
}
/* buffer_extend where there is no room left. */
uint8_t *buffer_extend_more(struct buffer *buffer, size_t size);
/* Appends `size` uninitialised bytes and returns where they start. */
static inline uint8_t *buffer_extend(struct buffer *buffer, size_t size)
{
    uint8_t *start = buffer->data;
    if (start == NULL || size > buffer->capacity - buffer->size) {
        return buffer_extend_more(buffer, size);
    }
    start += buffer->size;
    buffer->size += size;
    return start;
}
void buffer_append(struct buffer *buffer, const void *data, size_t size);
static inline void buffer_append_slice(struct buffer *buffer, struct slice slice)
{
    buffer_append(buffer, slice.data, slice.size);
}

static inline struct slice buffer_slice(const struct buffer *buffer)
{
    return slice_of(buffer->data, buffer->size);
}

/* Hands the bytes over: the caller frees them, the buffer is empty. */
uint8_t *buffer_release(struct buffer *buffer, size_t *out_size);

#endif
