/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/stream_text.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"

void stream_texts_add(struct stream_texts *texts, const struct buffer *text)
{
    void *ends = texts->ends;
    memory_reserve(&ends, &texts->capacity, texts->count + 1, sizeof *texts->ends);
    texts->ends = ends;
    buffer_append(&texts->bytes, text->data, text->size);
    texts->ends[texts->count++] = texts->bytes.size;
}

const char *stream_texts_find(const struct stream_texts *texts, uint64_t sequence)
{
    size_t at;
    if (sequence < texts->first ||
        sequence - texts->first >= texts->count - texts->begin) {
        return NULL;
    }
    at = texts->begin + (size_t)(sequence - texts->first);
    return (const char *)texts->bytes.data + (at > 0 ? texts->ends[at - 1] : 0);
}

/* Moves what is kept to the front. */
static void texts_compact(struct stream_texts *texts)
{
    size_t gone = texts->ends[texts->begin - 1];
    texts->count -= texts->begin;
    for (size_t i = 0; i < texts->count; i++) {
        texts->ends[i] = texts->ends[i + texts->begin] - gone;
    }
    texts->begin = 0;
    texts->bytes.size -= gone;
    memmove(texts->bytes.data, texts->bytes.data + gone, texts->bytes.size);
}

void stream_texts_forget(struct stream_texts *texts, uint64_t through)
{
    while (texts->begin < texts->count && texts->first <= through) {
        texts->begin++;
        texts->first++;
    }
    if (texts->begin > 0 && texts->begin >= texts->count - texts->begin) {
        texts_compact(texts);
    }
}

void stream_texts_close(struct stream_texts *texts)
{
    buffer_close(&texts->bytes);
    free(texts->ends);
}
