/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ingest/import_persona.h"

#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "shard/inventory/query/filter.h"

static enum status take_preference(const Souk__V1__Preference *preference,
                                   struct arena *arena, struct persona_command *out,
                                   struct problem *problem)
{
    const struct filter *filter;
    out->effect = (enum persona_effect)preference->effect;
    TRY(check_id("preference.name", preference->name, &out->name, problem));
    TRY(check_text("preference.filter", preference->filter, PERSONA_FILTER_BYTES_MAX,
                   &out->filter, problem));
    TRY(filter_parse(out->filter, arena, &filter, problem));
    return filter != NULL && out->effect >= PERSONA_PREFER && out->effect <= PERSONA_NEVER
               ? STATUS_OK
               : problem_set(
                     problem, STATUS_INVALID, "preference",
                     "preference: needs a filter, and the effect PREFER, ONLY or NEVER");
}

/* A sub-profile is taken over from its account. */
static enum status take_merged(const struct service *service, const char *id,
                               struct persona_command *out, struct problem *problem)
{
    out->op = PERSONA_LINK;
    out->account = true;
    TRY(check_id("merged_customer_id", id, &out->name, problem));
    TRY(intake_person(service, id, NULL, &out->other, problem));
    REJECT_IF(persona_same(out->other, out->actor), "merged_customer_id",
              "must differ from customer_id");
    if (out->profile_id.size > 0) {
        out->former = out->other;
        out->other = persona_profile_actor(out->former, out->profile_id);
    }
    return STATUS_OK;
}

enum status import_persona_take(const struct import_message *message,
                                const Souk__V1__PersonaRecord *record,
                                struct persona_command *out, struct problem *problem)
{
    const struct service *service = message->service;
    bool customer = record->customer_id[0] != '\0',
         visitor = record->visitor_id[0] != '\0', profile = record->profile_id[0] != '\0',
         merged = record->merged_customer_id[0] != '\0',
         preference = record->preference != NULL;
    *out = (struct persona_command){
        .op = PERSONA_PREFERENCE_SET,
        .purposes =
            (uint8_t)((record->_personalization_withdrawn_case != 0
                           ? PERSONA_NO_PERSONALIZATION
                           : 0) |
                      (record->_evidence_withdrawn_case != 0 ? PERSONA_NO_EVIDENCE : 0)),
        .withdrawn =
            (uint8_t)((record->personalization_withdrawn ? PERSONA_NO_PERSONALIZATION
                                                         : 0) |
                      (record->evidence_withdrawn ? PERSONA_NO_EVIDENCE : 0))};
    TRY(service_require_level(service, FEATURE_LEVEL_3, "a persona", problem));
    REJECT_IF(customer == (out->purposes != 0) ||
                  (visitor ? profile || merged || preference
                           : !customer || (merged && preference) ||
                                 !(profile || merged || preference)),
              "persona",
              "must be one link, merged account, preference or sub-profile of a "
              "customer, or a visitor's consent");
    TRY(intake_person(service, customer ? record->customer_id : NULL, record->visitor_id,
                      &out->actor, problem));
    TRY(check_id_or_empty("profile_id", record->profile_id, &out->profile_id, problem));
    out->actor_id =
        slice_from_string(customer ? record->customer_id : record->visitor_id);
    if (!customer) {
        out->op = PERSONA_CONSENT;
        return STATUS_OK;
    }
    if (visitor) {
        out->op = PERSONA_LINK;
        out->name = slice_from_string(record->visitor_id);
        return intake_person(service, NULL, record->visitor_id, &out->other, problem);
    }
    if (merged) {
        return take_merged(service, record->merged_customer_id, out, problem);
    }
    return preference ? take_preference(record->preference, message->arena, out, problem)
                      : STATUS_OK;
}
