/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.MerchandisingService. Both RPCs read the row of the metadata group; a change then
 * proposes the next version and waits until the nodes have applied it.
 */
#include "proto/souk/v1/merchandising.grpc-c.h"
#include "server/service/call/confirm.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/time_zone.h"
#include "server/service/merchandising/holder.h"
#include "shard/base/memory.h"
#include "shard/merchandising/triggers.h"
#include "shard/query/message.h"
#include "shard/replica/document_row.h"

enum {
    /* Of a change without an expected version that meets other changes. */
    APPLY_ATTEMPTS_MAX = 4,
};

struct document_call {
    struct edge edge;
    const Souk__V1__ApplyMerchandisingRequest *apply; /* NULL: GetMerchandising */
    struct shard_request request;
    struct document_stored current;
    Souk__V1__MerchandisingSpec *current_spec;
    struct document_stored wanted;
    struct confirm confirm;
    unsigned attempts;
};

static void document_read(struct document_call *call);

static void apply_reply(struct document_call *call, uint64_t version, bool changed)
{
    Souk__V1__ApplyMerchandisingResponse response =
        SOUK__V1__APPLY_MERCHANDISING_RESPONSE__INIT;
    response.spec = call->apply->spec;
    response.previous_spec = call->current_spec;
    response.version = version;
    response.changed = changed;
    edge_reply(&call->edge, NULL, &response.base);
}

static void apply_confirmed(struct confirm *confirm)
{
    struct document_call *call = CONTAINER_OF(confirm, struct document_call, confirm);
    apply_reply(call, call->wanted.version, true);
}

static void apply_decided(struct shard_request *done)
{
    struct document_call *call = CONTAINER_OF(done, struct document_call, request);
    enum status status = done->status;
    if (status == STATUS_ETAG_MISMATCH && ++call->attempts < APPLY_ATTEMPTS_MAX) {
        document_read(call);
    } else if (status != STATUS_OK) {
        edge_fail_status(&call->edge, status);
    } else {
        confirm_metadata(&call->confirm, &call->edge, done->call.stamp.log_index,
                         apply_confirmed);
    }
}

static enum status apply_check(const struct document_call *call, struct problem *problem)
{
    const struct merchandising *document;
    const struct merchandising_source source = {
        .spec = call->wanted.spec,
        .zone_file = call->wanted.zone_file,
        .previous = call->current_spec,
        .built_in = call->edge.service->options.placements};
    if (call->apply->spec->n_synonyms > 0) {
        TRY(service_require_level(call->edge.service, FEATURE_LEVEL_4, "synonyms",
                                  problem));
    }
    TRY(merchandising_compile(&source, &document, problem));
    enum status status = document->level_3_field != NULL
                             ? service_require_level(call->edge.service, FEATURE_LEVEL_3,
                                                     document->level_3_field, problem)
                             : STATUS_OK;
    if (status == STATUS_OK && document->level_4_field != NULL) {
        status = service_require_level(call->edge.service, FEATURE_LEVEL_4,
                                       document->level_4_field, problem);
    }
    if (status == STATUS_OK && (document->facts_used >> FACT_CONTEXT_QUERY & 1) != 0) {
        status = service_require_level(call->edge.service, FEATURE_LEVEL_5,
                                       "context.query", problem);
    }
    merchandising_unpin(document);
    return status;
}

static void apply_compare(struct document_call *call)
{
    const Souk__V1__ApplyMerchandisingRequest *request = call->apply;
    uint64_t version = call->current.version;
    bool changed = !slice_equal(call->wanted.spec, call->current.spec) ||
                   !slice_equal(call->wanted.zone_file, call->current.zone_file);
    struct problem problem;
    call->wanted.version = version + 1;
    if (service_cluster_level(call->edge.service) >= FEATURE_LEVEL_3) {
        memcpy(call->wanted.trigger_since_ms, call->current.trigger_since_ms,
               sizeof call->wanted.trigger_since_ms);
        triggers_switch(call->current_spec, request->spec, service_now().wall_ms,
                        call->wanted.trigger_since_ms);
    }
    if (apply_check(call, &problem) != STATUS_OK) {
        edge_fail(&call->edge, &problem);
    } else if (changed && request->_expected_version_case != 0 &&
               request->expected_version != version) {
        EDGE_FAIL(&call->edge, STATUS_ETAG_MISMATCH, "expected_version",
                  "the document is at version %llu, not %llu; get it again and repeat "
                  "your change",
                  (unsigned long long)version,
                  (unsigned long long)request->expected_version);
    } else if (!changed || request->validate_only) {
        apply_reply(call, version, changed);
    } else {
        shard_request_init(&call->request, &call->edge, to_metadata());
        call->request.status =
            document_row_command(DOCUMENT_MERCHANDISING, &call->wanted, call->edge.arena,
                                 shard_request_commands(&call->request, 1));
        shard_request_send(&call->request, apply_decided);
    }
}

static enum status document_decode(struct document_call *call)
{
    ProtobufCMessage *spec;
    TRY(call->request.status);
    TRY(document_row_decode(call->request.answer.response, call->edge.arena,
                            &call->current));
    TRY(message_unpack(&souk__v1__merchandising_spec__descriptor, call->current.spec,
                       call->edge.arena, &spec));
    call->current_spec = (void *)spec;
    return STATUS_OK;
}

static void document_take(void *user)
{
    struct document_call *call = user;
    Souk__V1__GetMerchandisingResponse response =
        SOUK__V1__GET_MERCHANDISING_RESPONSE__INIT;
    enum status status = document_decode(call);
    if (status != STATUS_OK) {
        edge_fail_status(&call->edge, status);
    } else if (call->apply != NULL) {
        apply_compare(call);
    } else {
        response.spec = call->current_spec;
        response.version = call->current.version;
        edge_reply(&call->edge, NULL, &response.base);
    }
}

static void document_was_read(struct shard_request *done)
{
    struct document_call *call = CONTAINER_OF(done, struct document_call, request);
    edge_continue(&call->edge, true, document_take, call);
}

static void document_read(struct document_call *call)
{
    shard_request_init(&call->request, &call->edge, to_metadata());
    SHARD_QUERY(&call->request, MERCHANDISING, NULL);
    shard_request_send(&call->request, document_was_read);
}

/* Encodes the request's document. */
static enum status apply_encode(struct document_call *call, struct problem *problem)
{
    const Souk__V1__MerchandisingSpec *spec = call->apply->spec;
    struct document_stored *wanted = &call->wanted;
    struct buffer zone = {0};
    REJECT_IF(spec == NULL, "spec", "is required");
    time_zone_read(spec->time_zone, &zone);
    wanted->zone_file = arena_slice(call->edge.arena, buffer_slice(&zone));
    buffer_close(&zone);
    if (message_pack(&spec->base, call->edge.arena, &wanted->spec) != STATUS_OK) {
        return problem_set(problem, STATUS_TOO_LARGE, "spec", "spec: is too large");
    }
    return STATUS_OK;
}

RPC_INTAKE(GetMerchandising, document_call, call)
{
    document_read(call);
    return STATUS_OK;
}

RPC_INTAKE(ApplyMerchandising, document_call, call)
{
    call->apply = request;
    TRY(apply_encode(call, problem));
    document_read(call);
    return STATUS_OK;
}
