/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.ExperimentService: GetAssignments, and who serves GetReport. */
#include "proto/souk/v1/report.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/merchandising/holder.h"
#include "shard/customer/persona_context.h"
#include "shard/merchandising/experiments.h"

static void assignments_reply(struct edge_one *one)
{
    struct persona persona;
    if (edge_failed(&one->edge, persona_context_read(&one->answer.context, &persona))) {
        return;
    }
    const struct merchandising *document =
        merchandising_pin(one->edge.service->merchandising);
    Souk__V1__GetAssignmentsResponse response = SOUK__V1__GET_ASSIGNMENTS_RESPONSE__INIT;
    Souk__V1__ExperimentAssignment each[EXPERIMENTS_MAX], *all[EXPERIMENTS_MAX];
    struct reply reply = {.arena = one->edge.arena};
    int64_t now_ms = service_now().wall_ms;
    response.personalization_withdrawn = one->answer.context.personalization_withdrawn;
    response.assignments = all;
    for (uint32_t i = 0; document != NULL && i < document->experiments->count; i++) {
        const struct experiment *experiment = &document->experiments->entries[i];
        const struct experiment_arm *arm = experiment_arm(
            experiment, persona_variant_key(&persona, one->query.customer.customer));
        if (experiment_runs(experiment, now_ms) && !response.personalization_withdrawn) {
            souk__v1__experiment_assignment__init(&each[i]);
            each[i].experiment = reply_string(&reply, experiment->name);
            each[i].variant = reply_string(&reply, arm->name);
            all[response.n_assignments++] = &each[i];
        }
    }
    merchandising_unpin(document);
    edge_reply(&one->edge, &reply, &response.base);
}

RPC_INTAKE(GetAssignments, edge_one, one)
{
    one->query = (struct replica_query){.kind = REPLICA_QUERY_CONTEXT};
    TRY(INTAKE_ACTOR(service, request, GET_ASSIGNMENTS_REQUEST,
                     &one->query.customer.customer, problem));
    edge_ask(one, SHARD_MAP_CUSTOMER, customer_hash(one->query.customer.customer),
             assignments_reply);
    return STATUS_OK;
}
