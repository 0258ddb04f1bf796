/* SPDX-License-Identifier: Apache-2.0 */
/* The record of the newest verified backup: a document of the metadata group, and this node's copy. */
#ifndef SOUK_SERVER_SERVICE_CLUSTER_LAST_BACKUP_H
#define SOUK_SERVER_SERVICE_CLUSTER_LAST_BACKUP_H

#include "proto/souk/v1/backup.grpc-c.h"
#include "shard/base/arena.h"

struct last_backup;
struct runtime;

struct last_backup *last_backup_start(struct runtime *runtime);
/* Before runtime_stop; then last_backup_free after it. */
void last_backup_stop(struct last_backup *last);
void last_backup_free(struct last_backup *last);

/* A copy in the arena, with its create_time and without the archive's cut. NULL if there is none. Any thread. */
Souk__V1__VerifiedBackup *last_backup_get(struct last_backup *last, struct arena *arena);

/* ArchiveState.ship_time; 0 if the cluster has no archive. Any thread. */
int64_t last_backup_archived_s(const struct last_backup *last);

/* Unpacks DOCUMENT_LAST_BACKUP, which may have an archive or journal and no backup yet. NULL past the arena's limit. */
Souk__V1__VerifiedBackup *last_backup_document(struct slice packed, struct arena *arena);

#endif
