/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Metrics that are read from the file system at each scrape: disk space and the expiry of
 * certificates. These calls can block, so they run on an admin thread, never on a shard loop.
 */
#ifndef SOUK_SERVER_NODE_GAUGES_FILES_H
#define SOUK_SERVER_NODE_GAUGES_FILES_H

#include "shard/base/buffer.h"
#include "shard/base/setting.h"

struct log_store;
struct store;

/* Appends Prometheus text. */
void gauges_files_render(const struct settings *settings, struct store *store,
                         struct log_store *log, struct buffer *out);

#endif
