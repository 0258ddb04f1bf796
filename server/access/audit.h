/* SPDX-License-Identifier: Apache-2.0 */
/* Audit records. They hold no customer or visitor id, so an erasure leaves none here. Any thread. */
#ifndef SOUK_SERVER_ACCESS_AUDIT_H
#define SOUK_SERVER_ACCESS_AUDIT_H

#include <protobuf-c/protobuf-c.h>

#include "server/access/credential.h"
#include "shard/base/status.h"

struct audit_record {
    const char *event; /* "started", "finished" or "denied" */
    uint64_t call;     /* pairs the records of one call */
    const char *method;
    const char *peer;
    const struct credential *credential;
    /* The rest is left out when NULL or 0. */
    const ProtobufCMessage *request; /* only its node_id and shard_id are recorded */
    const char *status;
    const char *request_id;
    const char *why;
    uint64_t omitted; /* earlier denials of this caller that have no record */
};

/* IO if the file cannot be appended to. An empty path is the node's log. */
MUST_USE enum status audit_check(const char *path, struct problem *problem);
/* The file is opened for each record, so it can be rotated by renaming. A record that cannot
 * be written there goes to the node's log. */
void audit_write(const char *path, const struct audit_record *record);

#endif
