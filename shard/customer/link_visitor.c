/* SPDX-License-Identifier: Apache-2.0 */
/* The end of a link at the visitor or the merged account. persona.h has the protocol. */
#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/history_cursor.h"

static void reply_report(struct customer_shard *shard,
                         const struct persona_command *command, bool owned,
                         const struct customer_erasure *erased)
{
    persona_reply(&shard->personas,
                  &(const struct persona_command){.op = PERSONA_REPORT,
                                                  .actor = command->other,
                                                  .other = command->actor,
                                                  .version = command->version,
                                                  .owned = owned,
                                                  .events = erased->events,
                                                  .sessions = erased->sessions});
}

static bool owned_by(const struct persona *persona, struct hash128 owner)
{
    return persona->owned && persona_same(persona->owner, owner);
}

void visitor_claim(struct customer_shard *shard, const struct persona_command *claim)
{
    static const struct customer_erasure nothing;
    struct persona persona;
    persona_get(shard, claim->actor, &persona);
    bool takes_over =
        shard->feature_level >= FEATURE_LEVEL_3 && owned_by(&persona, claim->former);
    if (persona.leaving) {
        return; /* it is sent again */
    }
    if (persona.owned && !takes_over && !owned_by(&persona, claim->other)) {
        /* The owner answers with a RELEASE if it has no such link. */
        const struct persona_command held = {
            .actor = claim->actor, .other = persona.owner, .version = persona.version};
        reply_report(shard, &held, true, &nothing);
        reply_report(shard, claim, false, &nothing);
        return;
    }
    if (persona_link_find(&persona, claim->other) < persona.link_count) {
        reply_report(shard, claim, false,
                     &nothing); /* two accounts that claim each other */
        return;
    }
    if (!owned_by(&persona, claim->other) || claim->version > persona.version) {
        uint8_t before = persona_withdrawn(shard, claim->actor);
        persona.copy =
            owned_by(&persona, claim->other) ? persona.copy : (struct persona_copy){0};
        persona.copy.current = false;
        persona.kept =
            claim->version > persona.version ? 0 : persona.kept; /* not for a late one */
        if (takes_over && claim->former.high == claim->actor.high) {
            /* A sub-profile leaves the account whose variants it has been shown. */
            const struct persona_node *account = persona_find(shard, claim->former);
            persona.variant_key = account != NULL ? account->variant_key : 0;
        }
        persona.owned = true;
        persona.owner = claim->other;
        persona.version = claim->version;
        persona.withdrawn = claim->withdrawn & PERSONA_NO_CONSENT;
        persona_put(shard, claim->actor, &persona);
        sender_continue(shard, claim->actor);
        outbox_withdraw(shard->outbox, claim->actor); /* only a merged account has any */
        if (before != persona_withdrawn(shard, claim->actor)) {
            persona_consent_pass(shard, claim->actor);
        }
    }
    reply_report(shard, claim, true, &nothing);
}

/* From level 3 on, consent that its customer has withdrawn stays withdrawn. */
static void visitor_unlink(struct customer_shard *shard,
                           const struct persona_command *release, struct persona *persona)
{
    if (shard->feature_level >= FEATURE_LEVEL_3 && !persona->leaving) {
        persona->kept |= (persona->withdrawn | release->withdrawn) & PERSONA_NO_CONSENT;
        persona->version = release->version;
    }
    persona->owned = persona->leaving = false;
    persona->withdrawn = persona->withdrawing = 0;
    persona->refusals = 0;
    persona->copy = (struct persona_copy){0};
    persona_put(shard, release->actor, persona);
}

/* The counts are remembered like a request's, in case the report is lost. */
void visitor_release(struct customer_shard *shard, const struct persona_command *command,
                     struct customer_outcome *out)
{
    const struct hash128 id = {hash_mix(command->version), hash_mix(command->actor.low)};
    const struct request_row *earlier = customer_request_find(shard, id);
    struct persona persona;
    persona_get(shard, command->actor, &persona);
    bool applies =
        owned_by(&persona, command->other) && persona.version <= command->version;
    if (applies && command->op == PERSONA_ERASE && earlier == NULL) {
        persona_erase(shard, command->actor, command->other, id, &out->erased);
        persona_note_erased(shard, out);
        const struct row_request row = {
            .request_ms = shard->log_ms, .log_ms = shard->log_ms, .erased = out->erased};
        list_append(
            &shard->dirty_requests,
            &customer_request_add(shard, id, customer_hash(command->actor), &row)->dirty);
    } else if (applies) {
        visitor_unlink(shard, command, &persona);
        persona_keep_id(shard, command);
    }
    reply_report(shard, command, false,
                 earlier != NULL ? &earlier->row.erased : &out->erased);
}

/* A late confirmation can move the position back. The next message then corrects it. */
void visitor_copied(struct customer_shard *shard, const struct persona_command *copied)
{
    struct persona persona;
    persona_get(shard, copied->actor, &persona);
    if (!owned_by(&persona, copied->other) || persona.leaving || persona.copy.current ||
        copied->version != persona.version) {
        return;
    }
    bool moved = copied->end != persona.copy.end;
    persona.copy.end = copied->end;
    persona.copy.complete = copied->complete;
    persona.withdrawing = copied->refusals >= persona.refusals ? 0 : persona.withdrawing;
    persona.copy.current =
        copied->complete && copied->refusals >= persona.refusals &&
        copied->end >= customer_history_end(shard, customer_find(shard, copied->actor));
    persona_put(shard, copied->actor, &persona);
    if (moved || copied->complete) {
        sender_continue(shard, copied->actor);
    }
}

bool visitor_changed(struct customer_shard *shard, struct hash128 actor, bool consent)
{
    struct persona persona;
    if (shard->feature_level < FEATURE_LEVEL_3 ||
        !persona_is_linked(persona_find(shard, actor))) {
        return false;
    }
    persona_get(shard, actor, &persona);
    if (persona.copy.current || consent) {
        persona.copy.current = false;
        persona.refusals += consent;
        persona_put(shard, actor, &persona);
    }
    return true;
}

void visitor_withdraw(struct customer_shard *shard, struct hash128 actor,
                      uint8_t purposes)
{
    struct persona persona;
    if (purposes != 0 && visitor_changed(shard, actor, true)) {
        persona_get(shard, actor, &persona);
        persona.withdrawing |= purposes;
        persona_put(shard, actor, &persona);
    }
}

void visitor_set_consent(struct customer_shard *shard,
                         const struct persona_command *command)
{
    uint8_t purposes = command->purposes & PERSONA_NO_CONSENT;
    struct persona persona;
    persona_get(shard, command->actor, &persona);
    persona.refused =
        (uint8_t)((persona.refused & ~purposes) | (command->withdrawn & purposes));
    persona.granted =
        (uint8_t)((persona.granted & ~purposes) | (~command->withdrawn & purposes));
    persona.kept &= (uint8_t)~purposes;
    persona_put(shard, command->actor, &persona);
    if ((command->withdrawn & purposes) != 0) {
        privacy_feed_add(
            shard, (struct journal_change){.kind = JOURNAL_VISITOR_WITHDRAWAL,
                                           .id = command->actor,
                                           .number = command->withdrawn & purposes});
    }
    (void)visitor_changed(shard, command->actor, true);
}
