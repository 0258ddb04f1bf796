/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.CustomerService. */
#include "proto/souk/v1/customer.grpc-c.h"
#include "server/runtime/barrier.h"
#include "server/service/call/confirm.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/refusal.h"
#include "server/service/convert/reply.h"
#include "server/service/explain/answer_memory.h"
#include "server/service/persona/persona_settle.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/replica/command.h"

RPC_REPLY(customer_upserted, UpsertCustomer, upsert_customer)
{
    const struct customer_outcome *outcome = &one->outcome->customer;
    if (outcome->profile.customer_id.size > 0) { /* else erased since: a replay */
        response->customer = reply_customer(reply, &outcome->profile);
    }
    response->created = outcome->created;
}

/* A command that is decided once under its request id, for the log of its customer. */
static enum status customer_log(struct edge_one *one, struct customer_command *command,
                                const struct inventory_identity *identity, uint64_t hash,
                                uint64_t fingerprint, struct problem *problem)
{
    command->identity = (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                                   .anchor = hash,
                                                   .request_id = identity->request_id,
                                                   .fingerprint = fingerprint,
                                                   .request_ms = identity->request_ms};
    if (command_encode_customer(command, one->edge.arena, &one->command) != STATUS_OK) {
        return problem_set(problem, STATUS_TOO_LARGE, "",
                           "the request is too large to be logged");
    }
    return STATUS_OK;
}

static void customer_merge_refused(struct edge_one *one)
{
    struct problem problem;
    if (one->outcome->status != STATUS_INVALID) {
        edge_refuse(one);
        return;
    }
    refusal_of_profile_merge(&problem);
    edge_fail_again(&one->edge, &problem, one->outcome->customer.replayed);
}

RPC_INTAKE(UpsertCustomer, edge_one, one)
{
    struct customer_command command = {.kind = CUSTOMER_UPSERT};
    struct inventory_identity identity;
    TRY(EDGE_IDENTITY(edge, request, &identity, problem));
    TRY(intake_customer(service, request->customer, edge->arena, &command.upsert,
                        problem));
    TRY(intake_customer_mask(service, request->update_mask, edge->arena, &command.upsert,
                             problem));
    TRY(customer_upsert_check(&command.upsert, problem));
    const struct hash128 actor = command.upsert.customer;
    TRY(customer_log(one, &command, &identity, customer_hash(actor),
                     customer_upsert_fingerprint(&command.upsert), problem));
    one->refused = request->update_mask != NULL ? customer_merge_refused : NULL;
    persona_submit_upsert(one, actor, customer_upserted);
    return STATUS_OK;
}

RPC_REPLY(customer_got, GetCustomer, get_customer)
{
    response->customer = reply_customer(reply, &one->answer.profile);
}

RPC_INTAKE(GetCustomer, edge_one, one)
{
    struct hash128 pseudonym;
    struct slice id;
    TRY(check_id("customer_id", request->customer_id, &id, problem));
    TRY(edge_read_options(edge, request->read, problem));
    pseudonym = service_pseudonym(service, SERVICE_ACTOR_CUSTOMER, id);
    one->named = id;
    one->query = (struct replica_query){.kind = REPLICA_QUERY_PROFILE,
                                        .customer = {.customer = pseudonym}};
    edge_ask(one, SHARD_MAP_CUSTOMER, customer_hash(pseudonym), customer_got);
    return STATUS_OK;
}

/* --- Erasure ------------------------------------------------------------------------- */

/* What waits until the replicas have erased, until no thread of this node ranks by what
 * was erased, and then until none remembers an answer to whoever was. */
struct customer_erasing {
    struct confirm confirm;
    struct runtime_barrier barrier;
    struct runtime_barrier_stop *stops;
    struct edge_one *one;
};

static Souk__V1__ErasureProof *customer_proof(struct reply *reply,
                                              const struct edge_one *one)
{
    const struct customer_erasure *erased = &one->outcome->customer.erased;
    const struct confirm *confirm = one->user;
    struct replica_stamp stamp = one->call.stamp;
    stamp.log_index = erased->log_index;
    stamp.log_time_ms = erased->log_ms;
    REPLY_BEGIN(reply, proof, ErasureProof, erasure_proof);
    proof->stamp = reply_stamp(reply, &stamp);
    proof->events_removed = erased->events;
    proof->sessions_removed = erased->sessions;
    proof->profile_removed = erased->profile;
    proof->persona_removed = erased->persona;
    proof->owner_remains = erased->linked;
    REPLY_ROOM(reply, proof->confirmations, confirm->node_count);
    for (uint32_t i = 0; i < confirm->node_count && !reply->failed; i++) {
        REPLY_BEGIN(reply, each, ErasureConfirmation, erasure_confirmation);
        each->node_id = confirm->node_ids[i];
        each->log_index = erased->log_index;
        proof->confirmations[proof->n_confirmations++] = each;
    }
    return proof;
}

/* On the loop that was last to forget. */
static void customer_answers_forgotten(void *user, struct moment now)
{
    struct edge_one *one = user;
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__EraseCustomerResponse response = SOUK__V1__ERASE_CUSTOMER_RESPONSE__INIT;
    (void)now;
    response.proof = customer_proof(&reply, one);
    if (reply.failed) {
        edge_fail_memory(&one->edge);
        return;
    }
    log_event(LOG_INFO, "customer erased", LOG_STRING("request_id", one->edge.request_id),
              LOG_U64("shard", response.proof->stamp->shard_id),
              LOG_U64("index", response.proof->stamp->log_index));
    edge_reply_stamped(&one->edge, NULL, &response.base, &one->call.stamp, 1,
                       one->outcome->customer.replayed);
}

/* On the loop that was last to take the counts without the customer. */
static void customer_erased_everywhere(struct runtime_barrier *barrier)
{
    struct edge_one *one = CONTAINER_OF(barrier, struct customer_erasing, barrier)->one;
    struct hash128 actor;
    struct problem problem;
    const Souk__V1__EraseCustomerRequest *request = one->request;
    ASSERT(INTAKE_ACTOR(one->edge.service, request, ERASE_CUSTOMER_REQUEST, &actor,
                        &problem) == STATUS_OK);
    answer_memory_forget(one->edge.service->answers, actor, customer_answers_forgotten,
                         one);
}

static void customer_erasure_confirmed(struct confirm *confirm)
{
    struct customer_erasing *erasing =
        CONTAINER_OF(confirm, struct customer_erasing, confirm);
    runtime_barrier_start(confirm->edge->service->runtime, &erasing->barrier,
                          erasing->stops, customer_erased_everywhere);
}

static void customer_erased(struct edge_one *one)
{
    struct runtime *runtime = one->edge.service->runtime;
    struct arena *arena = one->edge.arena;
    struct customer_erasing *erasing = arena_alloc(arena, sizeof *erasing);
    struct runtime_barrier_stop *stops =
        arena_alloc(arena, runtime_loop_count(runtime) * sizeof *stops);
    if (erasing == NULL || stops == NULL) {
        edge_fail_memory(&one->edge);
        return;
    }
    erasing->one = one;
    erasing->stops = stops;
    erasing->confirm = (struct confirm){.edge = &one->edge,
                                        .shard_id = one->call.shard_id,
                                        .index = one->outcome->customer.erased.log_index,
                                        .done = customer_erasure_confirmed};
    one->user = &erasing->confirm;
    confirm_start(&erasing->confirm);
}

RPC_INTAKE(EraseCustomer, edge_one, one)
{
    struct customer_command command = {.kind = CUSTOMER_ERASE};
    struct inventory_identity identity;
    TRY(EDGE_IDENTITY(edge, request, &identity, problem));
    TRY(INTAKE_ACTOR(service, request, ERASE_CUSTOMER_REQUEST, &command.erase.customer,
                     problem));
    TRY(customer_log(one, &command, &identity, customer_hash(command.erase.customer),
                     customer_erase_fingerprint(&command.erase), problem));
    persona_submit_erase(one, &command, customer_erased);
    return STATUS_OK;
}
