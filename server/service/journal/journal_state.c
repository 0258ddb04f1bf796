/* SPDX-License-Identifier: Apache-2.0 */
/* RecordJournal. The journal's state is a part of the document of the last backup, so every backup has it. */
#include <string.h>

#include "server/service/call/confirm.h"
#include "server/service/call/document_change.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/last_backup.h"
#include "server/service/convert/check.h"

#define JOURNAL_CHANGE(name) SOUK__V1__RECORD_JOURNAL_REQUEST__CHANGE_##name

enum {
    JOURNAL_SKEW_S = 60, /* another node may have dated the journal */
};

struct journal_update {
    struct edge edge;
    struct document_change change;
    struct confirm confirm;
    const Souk__V1__RecordJournalRequest *request;
    Souk__V1__VerifiedBackup *document;
    Souk__V1__JournalState next;
};

static enum status update_edit(struct document_change *change, struct slice spec,
                               const ProtobufCMessage **out_next)
{
    struct journal_update *update = CONTAINER_OF(change, struct journal_update, change);
    const Souk__V1__RecordJournalRequest *request = update->request;
    Souk__V1__VerifiedBackup *document = update->document =
        last_backup_document(spec, update->edge.arena);
    if (document == NULL) {
        return STATUS_TOO_LARGE;
    }
    const bool pending = document->journal != NULL && document->journal->replay_pending;
    const bool ships = request->change_case == JOURNAL_CHANGE(SHIP_TIME);
    if (ships && pending) {
        return STATUS_SEQUENCE_GAP;
    }
    if (ships || (pending && request->change_case == JOURNAL_CHANGE(REPLAYED) &&
                  request->replayed)) {
        souk__v1__journal_state__init(&update->next);
        update->next.timeline = update->edge.service->cluster_id;
        update->next.ship_time =
            ships ? request->ship_time : document->journal->ship_time;
        document->journal = &update->next;
        *out_next = &document->base;
    } else if (document->journal != NULL &&
               request->change_case == JOURNAL_CHANGE(FORGET) && request->forget) {
        document->journal = NULL;
        *out_next = &document->base;
    }
    return STATUS_OK;
}

static void update_reply(struct confirm *confirm)
{
    struct journal_update *update = CONTAINER_OF(confirm, struct journal_update, confirm);
    Souk__V1__RecordJournalResponse response = SOUK__V1__RECORD_JOURNAL_RESPONSE__INIT;
    response.journal = update->document->journal;
    response.backup_time = update->document->create_time;
    response.cluster_id = update->edge.service->cluster_id;
    response.store = service_store_id(update->edge.service);
    edge_reply(&update->edge, NULL, &response.base);
}

static void update_done(struct document_change *change)
{
    struct journal_update *update = CONTAINER_OF(change, struct journal_update, change);
    if (change->status == STATUS_SEQUENCE_GAP) {
        EDGE_FAIL(&update->edge, change->status, "ship_time",
                  "ship_time: this cluster was restored; run souk backup replay first");
    } else if (edge_failed(&update->edge, change->status)) {
        return;
    } else if (change->proposed &&
               update->request->change_case != JOURNAL_CHANGE(SHIP_TIME)) {
        /* Every node serves by the time that the caller hears of it. */
        confirm_metadata(&update->confirm, &update->edge, change->log_index,
                         update_reply);
    } else {
        update_reply(&update->confirm);
    }
}

RPC_INTAKE(RecordJournal, journal_update, update)
{
    const bool ships = request->change_case == JOURNAL_CHANGE(SHIP_TIME);
    REJECT_IF(ships && (request->ship_time->seconds <= 0 ||
                        (uint32_t)request->ship_time->nanos >= 1000 * 1000 * 1000 ||
                        request->ship_time->seconds >
                            service_now().wall_ms / 1000 + JOURNAL_SKEW_S),
              "ship_time", "must be a time after 1970 that is not in the future");
    if ((ships || request->timeline[0] != '\0') &&
        strcmp(request->timeline, service->cluster_id) != 0) {
        return problem_set(
            problem, STATUS_BAD_TOKEN, "timeline",
            "timeline: is not the id of this cluster; begin a new journal");
    }
    update->request = request;
    update->change = (struct document_change){.edge = edge,
                                              .document = DOCUMENT_LAST_BACKUP,
                                              .edit = update_edit,
                                              .done = update_done};
    document_change_start(&update->change);
    return STATUS_OK;
}
