/* SPDX-License-Identifier: Apache-2.0 */
/* The part of ReadArchive that runs on the node with the entries. */
#ifndef SOUK_SERVER_SERVICE_ARCHIVE_ARCHIVE_READ_H
#define SOUK_SERVER_SERVICE_ARCHIVE_ARCHIVE_READ_H

#include <stdbool.h>

struct service;
struct shard_call;

/* As shard_call_desk.serve; false if the question is of another kind. */
bool archive_desk_serve(struct service *service, struct shard_call *call);

#endif
