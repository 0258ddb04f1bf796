/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rows of a stream as they stood in their file, kept until the server has answered them: a
 * refused one is written with its reason, so that it can be mended and sent again. One thread.
 */
#ifndef SOUK_CLIENT_CLI_STREAM_TEXT_H
#define SOUK_CLIENT_CLI_STREAM_TEXT_H

#include "shard/base/buffer.h"

/* Zeroed at first; the first row added has the sequence `first`. */
struct stream_texts {
    uint64_t first; /* of the oldest that is kept */
    struct buffer bytes;
    size_t *ends; /* of each row in `bytes`, with its NUL */
    size_t begin; /* the oldest in `ends` */
    size_t count; /* of `ends` */
    size_t capacity;
};

void stream_texts_add(struct stream_texts *texts, const struct buffer *text);
/* Up to the next call; NULL: it is not kept. */
const char *stream_texts_find(const struct stream_texts *texts, uint64_t sequence);
/* Those up to here are not asked for any more. */
void stream_texts_forget(struct stream_texts *texts, uint64_t through);
void stream_texts_close(struct stream_texts *texts);

#endif
