/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/gunzip.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    GUNZIP_BLOCK_BYTES = 256 * 1024,
    GUNZIP_MAGIC_BYTES = 2,
    GUNZIP_WINDOW_BITS = MAX_WBITS + 16, /* 16 selects the gzip wrapper */
};

struct gunzip {
    int fd;
    bool started;
    bool compressed;
    bool in_member; /* a file is one or more members, each with its own trailer */
    z_stream stream;
    uint8_t input[GUNZIP_BLOCK_BYTES];
    uint8_t output[GUNZIP_BLOCK_BYTES];
};

struct gunzip *gunzip_new(int fd)
{
    struct gunzip *gunzip = memory_zalloc(sizeof *gunzip);
    int code = inflateInit2(&gunzip->stream, GUNZIP_WINDOW_BITS);
    ASSERT(code == Z_OK);
    gunzip->fd = fd;
    return gunzip;
}

/* Leaves the input empty only at the end of the file. */
static enum status gunzip_fill(struct gunzip *gunzip, struct problem *problem)
{
    z_stream *stream = &gunzip->stream;
    while (stream->avail_in < (gunzip->started ? 1U : GUNZIP_MAGIC_BYTES)) {
        ssize_t size = read(gunzip->fd, gunzip->input + stream->avail_in,
                            sizeof gunzip->input - stream->avail_in);
        if (size == 0) {
            break;
        }
        if (size < 0 && errno != EINTR) {
            return problem_set(problem, STATUS_IO, "", "%s", strerror(errno));
        }
        stream->next_in = gunzip->input;
        stream->avail_in += size > 0 ? (uInt)size : 0;
    }
    if (!gunzip->started) {
        gunzip->started = true;
        gunzip->compressed = memcmp(gunzip->input, "\x1f\x8b", GUNZIP_MAGIC_BYTES) == 0;
    }
    return STATUS_OK;
}

enum status gunzip_read(struct gunzip *gunzip, struct slice *out_piece,
                        struct problem *problem)
{
    z_stream *stream = &gunzip->stream;
    TRY(gunzip_fill(gunzip, problem));
    if (!gunzip->compressed) {
        *out_piece = slice_of(gunzip->input, stream->avail_in);
        stream->avail_in = 0;
        return STATUS_OK;
    }
    stream->next_out = gunzip->output;
    stream->avail_out = sizeof gunzip->output;
    while (stream->avail_out > 0 && (gunzip->in_member || stream->avail_in > 0)) {
        if (!gunzip->in_member && *stream->next_in == 0) {
            /* Block devices pad a file with zeros. */
            stream->next_in++;
            stream->avail_in--;
        } else {
            int code = inflate(stream, Z_NO_FLUSH);
            gunzip->in_member = code != Z_STREAM_END;
            if ((gunzip->in_member ? code : inflateReset(stream)) != Z_OK) {
                return problem_set(problem, STATUS_CHECKSUM, "", "%s",
                                   stream->msg != NULL ? stream->msg
                                                       : "truncated gzip input");
            }
        }
        TRY(gunzip_fill(gunzip, problem));
    }
    *out_piece = slice_of(gunzip->output, sizeof gunzip->output - stream->avail_out);
    return STATUS_OK;
}

void gunzip_free(struct gunzip *gunzip)
{
    if (gunzip != NULL) {
        (void)inflateEnd(&gunzip->stream);
        free(gunzip);
    }
}
