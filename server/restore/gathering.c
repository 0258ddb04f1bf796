/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/gathering.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "proto/rpc/rpc_server.h"
#include "proto/souk/internal/v1/peer.grpc-c.h"
#include "proto/souk/internal/v1/restore.grpc-c.h"
#include "server/node/peer_tls.h"
#include "shard/base/assert.h"
#include "shard/base/calendar.h"
#include "shard/base/memory.h"

#define PB(name) Souk__Internal__V1__##name

enum {
    GATHERING_CALL_MS = 3000,
    GATHERING_STOP_MS = 1000,
};

struct attendee {
    enum gathering_stage stage;
    uint64_t instance;
    uint64_t replaced_instance; /* that had the name before */
    struct directory_node node;
};

struct gathering {
    const struct settings *settings;
    const struct spec *spec;
    PB(RestoreTerms) * terms;
    uint64_t instance;
    struct rpc_tls *tls;
    struct rpc_server *server;
    struct rpc_client *client;
    struct directory_node self;
    pthread_mutex_t lock;                      /* of what follows */
    struct attendee attendees[SPEC_NODES_MAX]; /* by index in the spec */
    PB(RestorePlan) * plan;
    bool concluded;
    struct problem failure;
};

/* --- Serving --------------------------------------------------------------------------- */

static enum status gather_check_terms(const struct gathering *gathering,
                                      const PB(GatherRequest) * request,
                                      struct problem *problem)
{
    const PB(RestoreTerms) *ours = gathering->terms, *theirs = request->terms;
    const char *differs = NULL;
    if (theirs == NULL || theirs->feature_level != ours->feature_level) {
        differs = "releases of soukd";
    } else if (theirs->backup_digest != ours->backup_digest) {
        char times[2][CALENDAR_TEXT_BYTES] = {"", ""};
        (void)calendar_format(theirs->backup_time_ms / 1000, times[0]);
        (void)calendar_format(ours->backup_time_ms / 1000, times[1]);
        return problem_set(problem, STATUS_INVALID, "restore",
                           "%.63s and %.63s have different backups, of %sZ and %sZ; give "
                           "every node the same one",
                           request->name, gathering->self.name, times[0], times[1]);
    } else if (theirs->manifest_digest != ours->manifest_digest) {
        differs = "manifests";
    } else if (theirs->seeds_digest != ours->seeds_digest) {
        differs = "seed lists in --join";
    } else if (theirs->settings_digest != ours->settings_digest) {
        differs = "values of a setting that decides what replicas store";
    } else if (theirs->rewind_time != ours->rewind_time) {
        differs = "choices of --rewind-time";
    }
    return differs == NULL ? STATUS_OK
                           : problem_set(problem, STATUS_INVALID, "restore",
                                         "%.63s and %.63s have different %s; make them "
                                         "the same on every node",
                                         request->name, gathering->self.name, differs);
}

/* A restarted node takes the place of its earlier process. If that one is heard again, two run. */
static enum status gather_note(struct gathering *gathering,
                               const PB(GatherRequest) * request, struct problem *problem)
{
    const struct spec_node *listed = spec_find(gathering->spec, request->name);
    if (listed == NULL) {
        return problem_set(problem, STATUS_INVALID, "name",
                           "the manifest does not list %.63s", request->name);
    }
    struct attendee *attendee = &gathering->attendees[listed - gathering->spec->nodes];
    struct directory_node *node = &attendee->node;
    if (request->instance == attendee->replaced_instance) {
        return problem_set(
            problem, STATUS_INVALID, "name",
            "the node at %.100s also has the name %.63s; give each node its own --name",
            node->peer_address, request->name);
    }
    if (request->instance != attendee->instance) {
        attendee->replaced_instance = attendee->instance;
        attendee->instance = request->instance;
    }
    (void)snprintf(node->name, sizeof node->name, "%s", request->name);
    (void)snprintf(node->zone, sizeof node->zone, "%s", request->zone);
    (void)snprintf(node->peer_address, sizeof node->peer_address, "%s",
                   request->peer_address);
    (void)snprintf(node->client_address, sizeof node->client_address, "%s",
                   request->client_address);
    bool copied = request->copied && gathering->plan != NULL &&
                  request->plan_id == gathering->plan->plan_id;
    attendee->stage = gathering->concluded ? GATHERING_TOLD
                      : copied             ? GATHERING_COPIED
                                           : GATHERING_PRESENT;
    if (gathering->failure.status != STATUS_OK) {
        *problem = gathering->failure;
    }
    return gathering->failure.status;
}

/* With the lock held. False: some voter has not reached the stage; `out` names as many as fit. */
static bool gather_reached(const struct gathering *gathering, enum gathering_stage stage,
                           char *out, size_t size)
{
    size_t used = 0;
    bool all = true;
    for (uint32_t i = 0; i < gathering->spec->node_count; i++) {
        const struct spec_node *listed = &gathering->spec->nodes[i];
        if (listed->reader || gathering->attendees[i].stage >= stage) {
            continue;
        }
        if (used + strlen(listed->name) + 2 <= size) {
            used += (size_t)snprintf(out + used, size - used, "%s%s", all ? "" : ",",
                                     listed->name);
        }
        all = false;
    }
    return all;
}

static void gather_serve(struct rpc_call *rpc, const PB(GatherRequest) * request,
                         void *context)
{
    struct gathering *gathering = context;
    PB(GatherResponse) response = SOUK__INTERNAL__V1__GATHER_RESPONSE__INIT;
    char awaited[sizeof((struct gathering_answer *)NULL)->awaited] = "";
    struct problem problem;
    pthread_mutex_lock(&gathering->lock);
    enum status status = gather_check_terms(gathering, request, &problem);
    status = status == STATUS_OK ? gather_note(gathering, request, &problem) : status;
    (void)gather_reached(gathering,
                         gathering->plan != NULL ? GATHERING_COPIED : GATHERING_PRESENT,
                         awaited, sizeof awaited);
    response.instance = gathering->instance;
    response.awaited = awaited;
    /* Once members run, the plan could give an emptied node the identity of one that has voted. */
    if (gathering->plan != NULL && request->plan_id == gathering->plan->plan_id) {
        response.complete = gathering->concluded;
    } else if (!gathering->concluded) {
        response.plan = gathering->plan;
    }
    pthread_mutex_unlock(&gathering->lock);
    if (status != STATUS_OK) {
        problem.status = STATUS_INVALID;
        rpc_call_fail(rpc, &problem);
    } else {
        souk__internal__v1__restore_service__gather__reply(rpc, &response);
    }
}

/* A node that only wants to join, such as a reader, waits as it does for one that is starting. */
static void gather_serve_probe(struct rpc_call *rpc, const PB(ProbeRequest) * request,
                               void *context)
{
    struct problem problem;
    (void)request;
    (void)context;
    problem_set(&problem, STATUS_DRAINING, "", "this node is restoring a backup");
    rpc_call_fail(rpc, &problem);
}

static enum status gathering_listen(struct gathering *gathering, struct problem *problem)
{
    static const struct souk__internal__v1__restore_service__handlers restore = {
        .gather = gather_serve};
    static const struct souk__internal__v1__peer_service__handlers peer = {
        .probe = gather_serve_probe};
    const struct settings *settings = gathering->settings;
    struct directory_node *self = &gathering->self;
    struct rpc_server_options options;
    TRY(peer_tls_open(settings, &gathering->tls, problem));
    rpc_server_options_init(&options);
    options.address = settings->peer_listen;
    options.port = (uint16_t)settings->peer_port;
    options.reflection = false;
    options.tls = gathering->tls;
    gathering->server = rpc_server_new(&options);
    souk__internal__v1__restore_service__register(gathering->server, &restore, gathering);
    souk__internal__v1__peer_service__register(gathering->server, &peer, NULL);
    if (rpc_server_start(gathering->server, problem) != STATUS_OK) {
        rpc_server_free(gathering->server);
        gathering->server = NULL;
        return problem_set(problem, STATUS_UNREACHABLE, "peer_port",
                           "cannot listen on %.100s:%u for other nodes: it is in use, or "
                           "not an address of this machine",
                           settings->peer_listen, options.port);
    }
    (void)snprintf(self->peer_address, sizeof self->peer_address, "%.200s:%u",
                   peer_tls_host(settings, settings->peer_listen),
                   gathering_port(gathering));
    (void)snprintf(self->client_address, sizeof self->client_address, "%.200s:%lld",
                   peer_tls_host(settings, settings->listen), (long long)settings->port);
    return STATUS_OK;
}

enum status gathering_open(const struct settings *settings, const struct spec *spec,
                           PB(RestoreTerms) * terms, struct problem *problem,
                           struct gathering **out)
{
    struct gathering *gathering = memory_zalloc(sizeof *gathering);
    gathering->settings = settings;
    gathering->spec = spec;
    gathering->terms = terms;
    ssize_t drawn = getrandom(&gathering->instance, sizeof gathering->instance, 0);
    int failed = pthread_mutex_init(&gathering->lock, NULL);
    ASSERT(failed == 0 && drawn == (ssize_t)sizeof gathering->instance);
    gathering->instance |= 1;
    (void)snprintf(gathering->self.name, sizeof gathering->self.name, "%.63s",
                   settings->name);
    (void)snprintf(gathering->self.zone, sizeof gathering->self.zone, "%.63s",
                   settings->zone);
    gathering->client = rpc_client_new();
    enum status status = gathering_listen(gathering, problem);
    if (status != STATUS_OK) {
        gathering_close(gathering);
        return status;
    }
    *out = gathering;
    return STATUS_OK;
}

void gathering_close(struct gathering *gathering)
{
    if (gathering == NULL) {
        return;
    }
    if (gathering->server != NULL) {
        rpc_server_stop(gathering->server, GATHERING_STOP_MS);
        rpc_server_free(gathering->server);
    }
    rpc_client_free(gathering->client);
    rpc_tls_free(gathering->tls);
    pthread_mutex_destroy(&gathering->lock);
    free(gathering);
}

uint16_t gathering_port(const struct gathering *gathering)
{
    return rpc_server_port(gathering->server);
}

/* --- Calling --------------------------------------------------------------------------- */

static PB(RestorePlan) * plan_copy(const PB(RestorePlan) * plan)
{
    uint8_t *bytes = memory_alloc(protobuf_c_message_get_packed_size(&plan->base) + 1);
    PB(RestorePlan) *copy = souk__internal__v1__restore_plan__unpack(
        NULL, protobuf_c_message_pack(&plan->base, bytes), bytes);
    free(bytes);
    return copy;
}

/* A new channel each time, so that the name is resolved anew. */
enum status gathering_call(struct gathering *gathering, const char *address,
                           uint64_t plan_id, bool copied, struct gathering_answer *out,
                           struct problem *problem)
{
    PB(GatherRequest) request = SOUK__INTERNAL__V1__GATHER_REQUEST__INIT;
    const PB(GatherResponse) *response = NULL;
    struct rpc_client_call *call = NULL;
    struct rpc_channel_options options;
    request.terms = gathering->terms;
    request.instance = gathering->instance;
    request.name = gathering->self.name;
    request.zone = gathering->self.zone;
    request.peer_address = gathering->self.peer_address;
    request.client_address = gathering->self.client_address;
    request.plan_id = plan_id;
    request.copied = copied;
    rpc_channel_options_init(&options);
    options.tls = gathering->tls;
    struct rpc_channel *channel = rpc_channel_open(gathering->client, address, &options);
    enum status status = souk__internal__v1__restore_service__gather__wait(
        channel, &request, &(struct rpc_call_options){.timeout_ms = GATHERING_CALL_MS},
        &response, &call);
    *out = (struct gathering_answer){0};
    if (status == STATUS_OK) {
        out->own = response->instance == gathering->instance;
        out->complete = response->complete;
        out->plan = response->plan != NULL ? plan_copy(response->plan) : NULL;
        (void)snprintf(out->awaited, sizeof out->awaited, "%s", response->awaited);
    } else {
        const char *why = rpc_client_call_status(call)->message;
        problem_set(problem, status, "join", "%s",
                    why != NULL ? why : status_text(status));
    }
    rpc_client_call_unref(call);
    rpc_channel_close(channel);
    return status;
}

/* --- The founder ----------------------------------------------------------------------- */

bool gathering_all(struct gathering *gathering, enum gathering_stage stage)
{
    pthread_mutex_lock(&gathering->lock);
    bool all = gather_reached(gathering, stage, NULL, 0);
    pthread_mutex_unlock(&gathering->lock);
    return all;
}

size_t gathering_nodes(struct gathering *gathering,
                       struct directory_node out[static SPEC_NODES_MAX])
{
    size_t count = 0;
    pthread_mutex_lock(&gathering->lock);
    for (uint32_t i = 0; i < gathering->spec->node_count; i++) {
        if (!gathering->spec->nodes[i].reader) {
            out[count++] = gathering->attendees[i].node;
        }
    }
    pthread_mutex_unlock(&gathering->lock);
    return count;
}

void gathering_publish(struct gathering *gathering, PB(RestorePlan) * plan)
{
    pthread_mutex_lock(&gathering->lock);
    gathering->plan = plan;
    pthread_mutex_unlock(&gathering->lock);
}

void gathering_conclude(struct gathering *gathering, const struct problem *failure)
{
    pthread_mutex_lock(&gathering->lock);
    gathering->concluded = true;
    if (failure != NULL) {
        gathering->failure = *failure;
    }
    pthread_mutex_unlock(&gathering->lock);
}
