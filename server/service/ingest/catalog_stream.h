/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CatalogService.StreamCatalog: a stream as those of stock updates, whose updates are SKUs
 * written or deleted. Each is a command of its own, and its sequence is a line of an import:
 * so every shard takes them in order, and each once.
 */
#ifndef SOUK_SERVER_SERVICE_CATALOG_STREAM_H
#define SOUK_SERVER_SERVICE_CATALOG_STREAM_H

#include "proto/souk/v1/catalog.pb-c.h"
#include "server/service/ingest/source_run.h"

void catalog_stream_open(struct rpc_stream *stream, void *context);
void catalog_stream_message(struct rpc_stream *stream,
                            const Souk__V1__StreamCatalogRequest *request, void *user);

#endif
