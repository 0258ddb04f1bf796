/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The node's labels (shard/merchandising/labels.h). While they are wanted, it lists the catalogue
 * again and again, with pauses that keep the listing to 2% of the time.
 */
#ifndef SOUK_SERVER_SERVICE_MERCHANDISING_LABEL_LOADER_H
#define SOUK_SERVER_SERVICE_MERCHANDISING_LABEL_LOADER_H

#include "shard/merchandising/labels.h"

struct service;
struct label_loader;
struct runtime;
struct shard_map;

struct label_loader *label_loader_start(struct service *service);
/* After runtime_stop. */
void label_loader_free(struct label_loader *loader);

/* The rest is for any thread. Without labels, the source finds no favourites. */
struct label_source *label_loader_source(struct label_loader *loader);
/* Whether the current document needs labels. */
void label_loader_keep(struct label_loader *loader, bool keep);
/* Keeps them for ten minutes, and returns whether they are there yet. */
bool label_loader_want(struct label_loader *loader);

#endif
