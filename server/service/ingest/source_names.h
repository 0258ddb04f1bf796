/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GTINs and aliases of a stream's SKUs that lie at other shards than their SKU: reserved
 * there before the piece is asked, settled once it is decided, as sku_write.h does for one.
 * Each may be told again. The home loop's, but for what the shards' calls work on.
 */
#ifndef SOUK_SERVER_SERVICE_SOURCE_NAMES_H
#define SOUK_SERVER_SERVICE_SOURCE_NAMES_H

#include "server/service/ingest/source_message.h"

struct service;

/* Of a piece whose commands are encoded into `bytes`; the commands stay valid with the
 * piece. NULL in piece->names: there are none. False past the arena's limit. */
MUST_USE bool source_names_gather(struct source_piece *piece, struct service *service,
                                  struct arena *arena,
                                  struct inventory_command *const *commands,
                                  struct slice *bytes);
/* Which name of the command is another SKU's; empty: none that was reserved. */
struct slice source_names_taken(const struct source_names *names, uint32_t command);

/* On the home loop. OK, or why some shard has not taken it: tell it again. */
typedef void source_names_told(struct source_piece *piece, enum status status,
                               struct moment now);
/* What is another SKU's is then written into the piece's commands, whose home refuses them. */
void source_names_reserve(struct source_names *names, unsigned home,
                          source_names_told *told);
/* As the piece's outcomes say. */
void source_names_settle(struct source_names *names, unsigned home,
                         source_names_told *told);

#endif
