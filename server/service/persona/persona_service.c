/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.PersonaService: a write is logged on the customer's shard, and then the persona is read. */
#include "proto/souk/v1/persona.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/persona/persona_read.h"
#include "server/service/persona/persona_settle.h"
#include "shard/base/feature_level.h"
#include "shard/inventory/query/filter.h"
#include "shard/replica/command.h"

#define MERGED_MESSAGE "this account was merged into another; use that one's id"

struct persona_call {
    struct edge_one *one;
    struct persona_command command; /* op 0: the call only reads */
    const char *actor_id;
    struct persona_read read;
    struct problem problem;
};

/* --- Responses --------------------------------------------------------------------------- */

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
    ProtobufCMessage *response = edge_response(edge, &reply);
    edge_response_set(response, "persona", persona_reply_message(&reply, read), 1);
    edge_response_set(response, "stamp", reply_stamp(&reply, &read->stamp), 1);
    if (response != NULL && call->command.op == PERSONA_CONSENT) {
        Souk__V1__SetVisitorConsentResponse *consent = (void *)response;
        consent->personalization_withdrawn =
            (read->view.withdrawn & PERSONA_NO_PERSONALIZATION) != 0;
        consent->evidence_withdrawn = (read->view.withdrawn & PERSONA_NO_EVIDENCE) != 0;
    }
    edge_reply_stamped(edge, &reply, response, &read->stamp, 1,
                       wrote && call->one->outcome->customer.replayed);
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

/* Sets one->user. `customer_id` is NULL for a call about a visitor. */
static enum status persona_begin(struct edge_one *one, const char *customer_id,
                                 enum persona_op op, struct problem *problem)
{
    struct persona_call *call = one->user = arena_zalloc(one->edge.arena, sizeof *call);
    TRY(edge_allocated(call, problem));
    one->refused = persona_refused;
    call->one = one;
    call->command.op = op;
    call->actor_id = customer_id;
    return customer_id != NULL ? intake_person(one->edge.service, customer_id, NULL,
                                               &call->command.actor, problem)
                               : STATUS_OK;
}

static enum status persona_encode_request(struct persona_call *call,
                                          const char *request_id,
                                          const Google__Protobuf__Timestamp *request_time,
                                          struct problem *problem)
{
    struct edge_one *one = call->one;
    struct customer_command command = {.kind = customer_persona_kind(call->command.op),
                                       .persona = call->command};
    struct inventory_identity identity;
    struct slice payload;
    TRY(edge_identity(&one->edge, request_id, request_time, &identity, problem));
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
    return status == STATUS_OK ? STATUS_OK : check_failed(problem, "", status);
}

static enum status persona_write(struct persona_call *call, const char *request_id,
                                 const Google__Protobuf__Timestamp *request_time,
                                 struct problem *problem)
{
    TRY(persona_encode_request(call, request_id, request_time, problem));
    persona_submit(call->one, call->command.actor, persona_read_back);
    return STATUS_OK;
}

static enum status take_names(struct persona_call *call, const char *profile_id,
                              const char *name_field, const char *name,
                              struct problem *problem)
{
    TRY(check_id_or_empty("profile_id", profile_id, &call->command.profile_id, problem));
    return check_id(name_field, name, &call->command.name, problem);
}

static enum status take_preference(struct persona_call *call,
                                   const Souk__V1__SetPreferenceRequest *request,
                                   struct problem *problem)
{
    const Souk__V1__Preference *preference = request->preference;
    struct persona_command *command = &call->command;
    const struct filter *filter;
    if (preference == NULL) {
        return problem_set(problem, STATUS_INVALID, "preference",
                           "preference is required");
    }
    TRY(take_names(call, request->profile_id, "preference.name", preference->name,
                   problem));
    command->effect = (enum persona_effect)preference->effect;
    REJECT_IF(command->effect < PERSONA_PREFER || command->effect > PERSONA_NEVER,
              "preference.effect", "must be PREFER, ONLY or NEVER");
    TRY(check_text("preference.filter", preference->filter, PERSONA_FILTER_BYTES_MAX,
                   &command->filter, problem));
    TRY(filter_parse(command->filter, call->one->edge.arena, &filter, problem));
    return filter != NULL
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "preference.filter",
                             "preference.filter is required, such as brand = acme");
}

RPC_INTAKE(LinkIdentity, edge_one, one)
{
    TRY(persona_begin(one, request->customer_id, PERSONA_LINK, problem));
    struct persona_call *call = one->user;
    call->command.name = slice_from_string(request->visitor_id);
    TRY(intake_person(service, NULL, request->visitor_id, &call->command.other, problem));
    return persona_write(call, request->request_id, request->request_time, problem);
}

RPC_INTAKE(UnlinkIdentity, edge_one, one)
{
    TRY(persona_begin(one, request->customer_id, PERSONA_UNLINK, problem));
    struct persona_call *call = one->user;
    TRY(intake_person(service, NULL, request->visitor_id, &call->command.other, problem));
    return persona_write(call, request->request_id, request->request_time, problem);
}

RPC_INTAKE(SetVisitorConsent, edge_one, one)
{
    TRY(persona_begin(one, NULL, PERSONA_CONSENT, problem));
    struct persona_call *call = one->user;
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
    TRY(service_require_level(service, FEATURE_LEVEL_3, "SetVisitorConsent", problem));
    TRY(intake_person(service, NULL, request->visitor_id, &command->actor, problem));
    return persona_write(call, request->request_id, request->request_time, problem);
}

RPC_INTAKE(GetPersona, edge_one, one)
{
    TRY(persona_begin(one, request->customer_id, 0, problem));
    TRY(edge_read_options(edge, request->read, problem));
    persona_read_back(one);
    return STATUS_OK;
}

RPC_INTAKE(SetPreference, edge_one, one)
{
    TRY(persona_begin(one, request->customer_id, PERSONA_PREFERENCE_SET, problem));
    struct persona_call *call = one->user;
    TRY(take_preference(call, request, problem));
    return persona_write(call, request->request_id, request->request_time, problem);
}

RPC_INTAKE(DeletePreference, edge_one, one)
{
    TRY(persona_begin(one, request->customer_id, PERSONA_PREFERENCE_DELETE, problem));
    struct persona_call *call = one->user;
    TRY(take_names(call, request->profile_id, "name", request->name, problem));
    return persona_write(call, request->request_id, request->request_time, problem);
}

RPC_INTAKE(DeleteSubProfile, edge_one, one)
{
    TRY(persona_begin(one, request->customer_id, PERSONA_PROFILE_DELETE, problem));
    struct persona_call *call = one->user;
    TRY(check_id("profile_id", request->profile_id, &call->command.profile_id, problem));
    return persona_write(call, request->request_id, request->request_time, problem);
}
