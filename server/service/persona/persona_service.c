/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.PersonaService: a write is logged on the customer's shard, and then the persona is read. */
#include "proto/souk/v1/persona.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/persona/customer_merge.h"
#include "server/service/persona/persona_read.h"
#include "server/service/persona/persona_settle.h"
#include "shard/base/feature_level.h"
#include "shard/inventory/query/filter.h"
#include "shard/replica/command.h"

#define MERGED_MESSAGE "this account was merged into another; use that one's id"

typedef void persona_send(struct rpc_call *rpc, Souk__V1__Persona *persona,
                          Souk__V1__ReadStamp *stamp);

struct persona_call {
    struct edge_one *one;
    persona_send *send;
    struct persona_command command; /* op 0: the call only reads */
    const char *actor_id;
    struct persona_read read;
    struct problem problem;
};

/* --- Responses --------------------------------------------------------------------------- */

/* All responses have the same fields. */
#define PERSONA_SEND(method, Response)                                                   \
    static void send_##method(struct rpc_call *rpc, Souk__V1__Persona *persona,          \
                              Souk__V1__ReadStamp *stamp)                                \
    {                                                                                    \
        Souk__V1__##Response response;                                                   \
        souk__v1__##method##_response__init(&response);                                  \
        response.persona = persona;                                                      \
        response.stamp = stamp;                                                          \
        souk__v1__persona_service__##method##__reply(rpc, &response);                    \
    }
PERSONA_SEND(link_identity, LinkIdentityResponse)
PERSONA_SEND(unlink_identity, UnlinkIdentityResponse)
PERSONA_SEND(get_persona, GetPersonaResponse)
PERSONA_SEND(set_preference, SetPreferenceResponse)
PERSONA_SEND(delete_preference, DeletePreferenceResponse)
PERSONA_SEND(delete_sub_profile, DeleteSubProfileResponse)

static void send_visitor_consent(struct rpc_call *rpc, uint8_t withdrawn,
                                 Souk__V1__ReadStamp *stamp)
{
    Souk__V1__SetVisitorConsentResponse response =
        SOUK__V1__SET_VISITOR_CONSENT_RESPONSE__INIT;
    response.personalization_withdrawn = (withdrawn & PERSONA_NO_PERSONALIZATION) != 0;
    response.evidence_withdrawn = (withdrawn & PERSONA_NO_EVIDENCE) != 0;
    response.stamp = stamp;
    souk__v1__persona_service__set_visitor_consent__reply(rpc, &response);
}

static enum status persona_check_read(struct persona_call *call)
{
    const struct persona *persona = &call->read.view.persona;
    bool linked = persona_link_find(persona, call->command.other) < persona->link_count;
    for (uint32_t i = 0; i < call->read.member_count; i++) {
        linked = linked || persona_same(call->read.members[i].actor, call->command.other);
    }
    if (call->command.op == PERSONA_LINK && !linked) {
        return problem_set(
            &call->problem, STATUS_ALREADY_EXISTS, "visitor_id",
            "visitor_id: belongs to another customer%s; give the device a new "
            "visitor id, or unlink it from that customer first",
            call->one->outcome->customer.replayed ? ", or was unlinked after this request"
                                                  : "");
    }
    return edge_check_seen(&call->one->edge, &call->read.stamp, &call->problem);
}

static void persona_respond(struct persona_read *read)
{
    struct persona_call *call = CONTAINER_OF(read, struct persona_call, read);
    struct edge *edge = &call->one->edge;
    struct reply reply = {.arena = edge->arena};
    bool wrote = call->command.op != 0;
    if (read->status != STATUS_OK) {
        (wrote ? persona_fail_wait : edge_fail_status)(edge, read->status);
        return;
    }
    if (persona_check_read(call) != STATUS_OK) {
        edge_fail(edge, &call->problem);
        return;
    }
    Souk__V1__Persona *persona = persona_reply_message(&reply, read);
    Souk__V1__ReadStamp *stamp = reply_stamp(&reply, &read->stamp);
    if (reply.failed) {
        edge_fail_memory(edge);
        return;
    }
    edge_trailers(edge, &read->stamp, 1, wrote && call->one->outcome->customer.replayed);
    if (call->command.op == PERSONA_CONSENT) {
        send_visitor_consent(edge->rpc, read->view.withdrawn, stamp);
    } else {
        call->send(edge->rpc, persona, stamp);
    }
}

static void persona_read_back(struct edge_one *one)
{
    struct persona_call *call = one->user;
    enum persona_op op = call->command.op;
    call->read.edge = &one->edge;
    call->read.query = (struct persona_query){
        .actor = call->command.actor,
        .wait = op == PERSONA_LINK || op == PERSONA_UNLINK ? PERSONA_WAIT_VISITOR
                : op == PERSONA_CONSENT                    ? PERSONA_WAIT_COPIES
                                                           : PERSONA_WAIT_NONE,
        .index = one->call.stamp.log_index,
        .visitor = call->command.other,
        .all_links = true};
    call->read.done = persona_respond;
    persona_read_start(&call->read);
}

static void persona_refused(struct edge_one *one)
{
    _Static_assert(PERSONA_LINKS_MAX == 100 && PERSONA_OLDER_LINKS_MAX == 9900 &&
                       PERSONA_PREFERENCES_MAX == 32 && PERSONA_PROFILES_MAX == 16,
                   "the messages and persona.proto state the limits");
    static const struct {
        enum persona_op op;
        enum status status;
        const char *field;
        const char *message;
    } known[] = {
        {PERSONA_LINK, STATUS_QUANTITY_LIMIT, "visitor_id",
         "a customer can have 10,000 links, and 100 before feature level 3; erase or "
         "unlink "
         "an old visitor first"},
        {PERSONA_LINK, STATUS_ALREADY_EXISTS, "customer_id", MERGED_MESSAGE},
        {PERSONA_LINK, STATUS_ETAG_MISMATCH, "visitor_id",
         "the visitor is being erased; link it in a new request after that"},
        {PERSONA_UNLINK, STATUS_NOT_FOUND, "visitor_id",
         "not linked to this customer; GetPersona lists the links"},
        {PERSONA_PREFERENCE_SET, STATUS_QUANTITY_LIMIT, "preference",
         "a customer can have 16 sub-profiles, and each 32 preferences; delete one "
         "first"},
        {PERSONA_PREFERENCE_SET, STATUS_ALREADY_EXISTS, "customer_id", MERGED_MESSAGE},
        {PERSONA_PREFERENCE_DELETE, STATUS_ALREADY_EXISTS, "customer_id", MERGED_MESSAGE},
        {PERSONA_PREFERENCE_DELETE, STATUS_NOT_FOUND, "name",
         "no such preference; GetPersona lists them"},
        {PERSONA_PROFILE_DELETE, STATUS_NOT_FOUND, "profile_id",
         "no such sub-profile; GetPersona lists them"},
    };
    struct persona_call *call = one->user;
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (known[i].op == call->command.op && known[i].status == one->outcome->status) {
            problem_set(&call->problem, known[i].status, known[i].field, "%s: %s",
                        known[i].field, known[i].message);
            edge_fail_again(&one->edge, &call->problem, one->outcome->customer.replayed);
            return;
        }
    }
    edge_refuse(one);
}

/* --- Requests ---------------------------------------------------------------------------- */

/* NULL when the call has been answered. `customer_id` is NULL for a call about a visitor. */
static struct persona_call *persona_begin(struct service *service, struct rpc_call *rpc,
                                          const char *customer_id, persona_send *send)
{
    struct edge_one *one = edge_one_new(service, rpc, NULL);
    if (one == NULL) {
        return NULL;
    }
    struct persona_call *call = arena_zalloc(one->edge.arena, sizeof *call);
    if (call == NULL) {
        edge_fail_memory(&one->edge);
        return NULL;
    }
    one->user = call;
    one->refused = persona_refused;
    call->one = one;
    call->send = send;
    call->actor_id = customer_id;
    if (service_require_level(service, FEATURE_LEVEL_2, "PersonaService",
                              &call->problem) != STATUS_OK ||
        (customer_id != NULL &&
         intake_person(service, customer_id, NULL, &call->command.actor,
                       &call->problem) != STATUS_OK)) {
        edge_fail(&one->edge, &call->problem);
        return NULL;
    }
    return call;
}

static enum status persona_encode_request(struct persona_call *call,
                                          const char *request_id,
                                          const Google__Protobuf__Timestamp *request_time)
{
    struct edge_one *one = call->one;
    struct customer_command command = {.kind = customer_persona_kind(call->command.op),
                                       .persona = call->command};
    struct inventory_identity identity;
    struct slice payload;
    TRY(edge_identity(&one->edge, request_id, request_time, &identity, &call->problem));
    enum status status = command_encode_customer(&command, one->edge.arena, &payload);
    if (status == STATUS_OK) {
        command.identity =
            (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                       .anchor = customer_hash(call->command.actor),
                                       .request_id = identity.request_id,
                                       .fingerprint = hash64(payload, 0),
                                       .request_ms = identity.request_ms};
        /* No part of the fingerprint, so that a retry matches across an upgrade. */
        if (service_cluster_level(one->edge.service) >= FEATURE_LEVEL_3) {
            command.persona.actor_id = slice_from_string(call->actor_id);
        }
        status = command_encode_customer(&command, one->edge.arena, &one->command);
    }
    return status == STATUS_OK
               ? STATUS_OK
               : problem_set(&call->problem, status, "", "%s", status_text(status));
}

/* Logs call->command, unless checking its fields ended with call->problem. */
static void persona_write(struct persona_call *call, enum persona_op op,
                          enum status checked, const char *request_id,
                          const Google__Protobuf__Timestamp *request_time)
{
    call->command.op = op;
    if (checked != STATUS_OK ||
        persona_encode_request(call, request_id, request_time) != STATUS_OK) {
        edge_fail(&call->one->edge, &call->problem);
        return;
    }
    persona_submit(call->one, call->command.actor, persona_read_back);
}

static enum status take_visitor(struct persona_call *call, const char *visitor_id)
{
    return intake_person(call->one->edge.service, NULL, visitor_id, &call->command.other,
                         &call->problem);
}

static enum status take_names(struct persona_call *call, const char *profile_id,
                              const char *name_field, const char *name)
{
    TRY(check_id_or_empty("profile_id", profile_id, &call->command.profile_id,
                          &call->problem));
    return check_id(name_field, name, &call->command.name, &call->problem);
}

static enum status take_preference(struct persona_call *call,
                                   const Souk__V1__SetPreferenceRequest *request)
{
    const Souk__V1__Preference *preference = request->preference;
    struct persona_command *command = &call->command;
    struct problem *problem = &call->problem;
    const struct filter *filter;
    if (preference == NULL) {
        return problem_set(problem, STATUS_INVALID, "preference",
                           "preference is required");
    }
    TRY(take_names(call, request->profile_id, "preference.name", preference->name));
    command->effect = (enum persona_effect)preference->effect;
    if (command->effect < PERSONA_PREFER || command->effect > PERSONA_NEVER) {
        return problem_set(problem, STATUS_INVALID, "preference.effect",
                           "preference.effect: must be PREFER, ONLY or NEVER");
    }
    TRY(check_text("preference.filter", preference->filter, PERSONA_FILTER_BYTES_MAX,
                   &command->filter, problem));
    TRY(filter_parse(command->filter, call->one->edge.arena, &filter, problem));
    return filter != NULL
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "preference.filter",
                             "preference.filter is required, such as brand = acme");
}

static void persona_link(struct rpc_call *rpc,
                         const Souk__V1__LinkIdentityRequest *request, void *context)
{
    struct persona_call *call =
        persona_begin(context, rpc, request->customer_id, send_link_identity);
    if (call != NULL) {
        call->command.name = slice_from_string(request->visitor_id);
        persona_write(call, PERSONA_LINK, take_visitor(call, request->visitor_id),
                      request->request_id, request->request_time);
    }
}

static void persona_unlink(struct rpc_call *rpc,
                           const Souk__V1__UnlinkIdentityRequest *request, void *context)
{
    struct persona_call *call =
        persona_begin(context, rpc, request->customer_id, send_unlink_identity);
    if (call != NULL) {
        persona_write(call, PERSONA_UNLINK, take_visitor(call, request->visitor_id),
                      request->request_id, request->request_time);
    }
}

static enum status take_consent(struct persona_call *call,
                                const Souk__V1__SetVisitorConsentRequest *request)
{
    const struct service *service = call->one->edge.service;
    struct persona_command *command = &call->command;
    command->purposes =
        (uint8_t)((request->_personalization_withdrawn_case != 0
                       ? PERSONA_NO_PERSONALIZATION
                       : 0) |
                  (request->_evidence_withdrawn_case != 0 ? PERSONA_NO_EVIDENCE : 0));
    command->withdrawn =
        (uint8_t)((request->personalization_withdrawn ? PERSONA_NO_PERSONALIZATION : 0) |
                  (request->evidence_withdrawn ? PERSONA_NO_EVIDENCE : 0));
    call->actor_id = command->purposes != 0 ? request->visitor_id : "";
    TRY(service_require_level(service, FEATURE_LEVEL_3, "SetVisitorConsent",
                              &call->problem));
    return intake_person(service, NULL, request->visitor_id, &command->actor,
                         &call->problem);
}

static void persona_set_visitor_consent(struct rpc_call *rpc,
                                        const Souk__V1__SetVisitorConsentRequest *request,
                                        void *context)
{
    struct persona_call *call = persona_begin(context, rpc, NULL, NULL);
    if (call != NULL) {
        persona_write(call, PERSONA_CONSENT, take_consent(call, request),
                      request->request_id, request->request_time);
    }
}

static void persona_get_call(struct rpc_call *rpc,
                             const Souk__V1__GetPersonaRequest *request, void *context)
{
    struct persona_call *call =
        persona_begin(context, rpc, request->customer_id, send_get_persona);
    if (call == NULL) {
        return;
    }
    if (edge_read_options(&call->one->edge, request->read, &call->problem) != STATUS_OK) {
        edge_fail(&call->one->edge, &call->problem);
        return;
    }
    persona_read_back(call->one);
}

static void persona_set_preference(struct rpc_call *rpc,
                                   const Souk__V1__SetPreferenceRequest *request,
                                   void *context)
{
    struct persona_call *call =
        persona_begin(context, rpc, request->customer_id, send_set_preference);
    if (call != NULL) {
        persona_write(call, PERSONA_PREFERENCE_SET, take_preference(call, request),
                      request->request_id, request->request_time);
    }
}

static void persona_delete_preference(struct rpc_call *rpc,
                                      const Souk__V1__DeletePreferenceRequest *request,
                                      void *context)
{
    struct persona_call *call =
        persona_begin(context, rpc, request->customer_id, send_delete_preference);
    if (call != NULL) {
        persona_write(call, PERSONA_PREFERENCE_DELETE,
                      take_names(call, request->profile_id, "name", request->name),
                      request->request_id, request->request_time);
    }
}

static void persona_delete_profile(struct rpc_call *rpc,
                                   const Souk__V1__DeleteSubProfileRequest *request,
                                   void *context)
{
    struct persona_call *call =
        persona_begin(context, rpc, request->customer_id, send_delete_sub_profile);
    if (call != NULL) {
        persona_write(call, PERSONA_PROFILE_DELETE,
                      check_id("profile_id", request->profile_id,
                               &call->command.profile_id, &call->problem),
                      request->request_id, request->request_time);
    }
}

void persona_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__persona_service__handlers handlers = {
        .link_identity = persona_link,
        .unlink_identity = persona_unlink,
        .merge_customers = customer_merge,
        .set_visitor_consent = persona_set_visitor_consent,
        .get_persona = persona_get_call,
        .set_preference = persona_set_preference,
        .delete_preference = persona_delete_preference,
        .delete_sub_profile = persona_delete_profile,
    };
    souk__v1__persona_service__register(server, &handlers, service);
}
