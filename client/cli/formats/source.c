/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/source.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/formats/gunzip.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

struct source {
    int fd;
    struct gunzip *gunzip;  /* feeds the archive */
    struct problem failure; /* of `gunzip` */
    int64_t fed_bytes;
    int64_t data_bytes; /* the fed bytes without the zeros at their end */
    struct archive *archive;
    bool empty; /* nothing at all in the file: not even an entry for libarchive */
    EVP_MD_CTX *digest;
};

static la_ssize_t source_feed(struct archive *archive, void *context,
                              const void **out_data)
{
    struct source *source = context;
    struct slice piece = {0};
    (void)archive;
    if (source->failure.status != STATUS_OK ||
        gunzip_read(source->gunzip, &piece, &source->failure) != STATUS_OK) {
        return ARCHIVE_FATAL;
    }
    size_t data = piece.size;
    while (data > 0 && piece.data[data - 1] == 0) {
        data--;
    }
    source->data_bytes =
        data > 0 ? source->fed_bytes + (int64_t)data : source->data_bytes;
    source->fed_bytes += (int64_t)piece.size;
    *out_data = piece.data;
    return (la_ssize_t)piece.size;
}

static enum status source_failed(const struct source *source, struct problem *problem)
{
    const char *why = source->failure.status != STATUS_OK
                          ? source->failure.message
                          : archive_error_string(source->archive);
    if (source->failure.status == STATUS_IO) {
        return problem_set(problem, STATUS_IO, "", "%s", why);
    }
    return problem_set(problem, STATUS_CHECKSUM, "",
                       "the compressed data is damaged or ends early: %s",
                       why != NULL ? why : "a part of it cannot be decoded");
}

/* libarchive takes a further stream whose header is damaged for the end of the file. */
static bool source_is_complete(const struct source *source)
{
    return source->failure.status == STATUS_OK &&
           archive_filter_bytes(source->archive, -1) >= source->data_bytes;
}

static enum status source_open_archive(struct source *source, struct problem *problem)
{
    struct archive_entry *entry = NULL;
    int code;
    source->archive = archive_read_new();
    ASSERT(source->archive != NULL);
    archive_read_support_filter_all(source->archive);
    archive_read_support_format_raw(source->archive);
    archive_read_support_format_empty(source->archive);
    source->gunzip = gunzip_new(source->fd);
    if (archive_read_open(source->archive, source, NULL, source_feed, NULL) !=
        ARCHIVE_OK) {
        return source_failed(source, problem);
    }
    code = archive_read_next_header(source->archive, &entry);
    source->empty = code == ARCHIVE_EOF;
    if (code != ARCHIVE_OK && code != ARCHIVE_EOF) {
        return source_failed(source, problem);
    }
    return STATUS_OK;
}

enum status source_open(const char *path, bool digest, struct source **out_source,
                        struct problem *problem)
{
    struct source *source = memory_zalloc(sizeof *source);
    enum status status = STATUS_OK;
    struct stat what;
    source->fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC)
                              : fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
    if (source->fd >= 0 && fstat(source->fd, &what) == 0 && S_ISDIR(what.st_mode)) {
        status = problem_set(problem, STATUS_IO, "",
                             "this is a folder; name one of the files in it");
    } else if (source->fd < 0) {
        status = problem_set(problem, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, "",
                             "%s", strerror(errno));
    } else {
        status = source_open_archive(source, problem);
    }
    if (status != STATUS_OK) {
        source_close(source);
        return status;
    }
    if (digest) {
        source->digest = EVP_MD_CTX_new();
        ASSERT(source->digest != NULL);
        ASSERT(EVP_DigestInit_ex(source->digest, EVP_sha256(), NULL) == 1);
    }
    *out_source = source;
    return STATUS_OK;
}

enum status source_read(struct source *source, struct slice *out_piece,
                        struct problem *problem)
{
    const void *data = NULL;
    size_t size = 0;
    la_int64_t offset = 0;
    int code = source->empty
                   ? ARCHIVE_EOF
                   : archive_read_data_block(source->archive, &data, &size, &offset);
    if (code == ARCHIVE_EOF && source_is_complete(source)) {
        *out_piece = slice_of(NULL, 0);
        return STATUS_OK;
    }
    if (code != ARCHIVE_OK) {
        return source_failed(source, problem);
    }
    ASSERT(source->digest == NULL || EVP_DigestUpdate(source->digest, data, size) == 1);
    *out_piece = slice_of(data, size);
    /* A piece of no bytes is not the end. */
    return size > 0 ? STATUS_OK : source_read(source, out_piece, problem);
}

int source_fd(const struct source *source)
{
    return source->fd;
}

void source_digest(struct source *source, char out_text[SOURCE_DIGEST_TEXT_BYTES + 1])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    ASSERT(EVP_DigestFinal_ex(source->digest, digest, &size) == 1);
    ASSERT(size * 2 == SOURCE_DIGEST_TEXT_BYTES);
    for (unsigned i = 0; i < size; i++) {
        snprintf(out_text + i * 2, 3, "%02x", digest[i]);
    }
}

void source_close(struct source *source)
{
    if (source == NULL) {
        return;
    }
    EVP_MD_CTX_free(source->digest);
    if (source->archive != NULL) {
        archive_read_free(source->archive);
    }
    gunzip_free(source->gunzip);
    if (source->fd >= 0) {
        close(source->fd);
    }
    free(source);
}
