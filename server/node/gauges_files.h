/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Metrics that are read from the file system at each scrape: disk space and the expiry of
 * certificates. These calls can block, so they never run on a shard loop.
 */
#ifndef SOUK_SERVER_NODE_GAUGES_FILES_H
#define SOUK_SERVER_NODE_GAUGES_FILES_H

#include "shard/base/buffer.h"
#include "shard/base/setting.h"

struct log_store;
struct store;

enum {
    CERTIFICATE_FILES_MAX = 4,
};

struct certificate_file {
    const char *setting; /* static */
    int64_t expiry_s;    /* the earliest, in Unix time; 0 if the file cannot be read */
};

/* Reads the files that the settings name, and returns their number. */
size_t certificate_files_read(const struct settings *settings,
                              struct certificate_file out_files[CERTIFICATE_FILES_MAX]);

/* Appends Prometheus text. */
void gauges_files_render(const struct settings *settings, struct store *store,
                         struct log_store *log, struct buffer *out);

#endif
