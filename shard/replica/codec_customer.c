/* SPDX-License-Identifier: Apache-2.0 */
/* The log commands of customer shards: struct customer_command and command.proto. */
#include "shard/base/uuid.h"
#include "shard/replica/codec.h"

/* clang-format off */
CODEC(command_money, CommandMoney, struct customer_money, MONEY_ROWS)
CODEC(command_attribute, CommandAttribute, struct customer_attribute, ATTRIBUTE_ROWS)

CODEC(command_event, CommandEvent, struct customer_event,
    (MESSAGE, customer, customer, hash128)
    (OPTIONAL, price, price, command_money,
        in->price.currency[0] != '\0' || in->price.units != 0 || in->price.nanos != 0)
    (OPTIONAL, answer_id, answer_id, hash128, !uuid_is_nil(in->answer_id))
    (BYTES, event_id) (ENUM, kind) (NUMBER, sku_hash) (BYTES, sku_id) (NUMBER, quantity)
    (NUMBER, occurred_ms) (BYTES, session_id) (BYTES, detail) (BYTES, location_id)
    (BYTES, profile_id) (HALVES, hold, hold_id) (NUMBER, line) (NUMBER, prev_line))

CODEC(event_record, EventRecord, struct customer_record,
    (LIST, events, events, event_count, UINT32_MAX, command_event) (NUMBER, imported_ids))

CODEC(customer_upsert, CustomerUpsert, struct customer_upsert,
    (MESSAGE, customer, customer, hash128)
    (BYTES, customer_id, profile.customer_id)
    (LIST, attributes, profile.attributes, profile.attribute_count, CUSTOMER_ATTRIBUTES_MAX,
        command_attribute)
    (NUMBER, personalization_withdrawn, profile.personalization_withdrawn)
    (NUMBER, evidence_withdrawn, profile.evidence_withdrawn)
    (NUMBER, marketing_granted, profile.marketing_granted)
    (SLICES, merged_names, merged_names, merged_count, CUSTOMER_ATTRIBUTES_MAX)
    (NUMBER, marketing_written) (NUMBER, consent_kept) (NUMBER, personalization_kept)
    (NUMBER, evidence_kept) (NUMBER, etag) (NUMBER, attributes_max) (NUMBER, merges))

CODEC(customer_erase, CustomerErase, struct customer_erase,
    (MESSAGE, customer, customer, hash128) (NUMBER, evicted_events))

CODEC(customer_triggers, CustomerTriggers, struct customer_triggers,
    (MESSAGE, customer, customer, hash128)
    (NUMBER, cap_count, cap.count) (NUMBER, cap_window_ms, cap.window_ms)
    (NUMBER, etag) (NUMBER, history_end) (BYTES, change))

CODEC(customer_trim, CustomerTrim, struct customer_trim,
    (NUMBER, session_gap_ms, limits.gap_ms)
    (NUMBER, session_items_max, limits.items_max)
    (NUMBER, bucket_sessions_max, limits.sessions_max)
    (NUMBER, consent_opt_in, limits.opt_in)
    (NUMBER, evidence_before_ms) (NUMBER, ids_before_ms) (NUMBER, requests_before_ms)
    (NUMBER, purge_before_ms) (NUMBER, sweep_to)
    (BYTES, evicted) (NUMBER, evicted_before_ms) (NUMBER, evicted_values))

CODEC(customer_piece, CustomerPiece, struct customer_piece,
    (HALVES, actor, actor) (NUMBER, ordinal) (BYTES, block) (NUMBER, oldest))

CODEC(customer_restore, CustomerRestore, struct customer_restore,
    (NUMBER, version) (LIST, pieces, pieces, piece_count, UINT32_MAX, customer_piece) (NUMBER, cold)
    (NUMBER, requested, rebuild.requested) (NUMBER, stage, rebuild.stage)
    (NUMBER, round, rebuild.round) (HALVES, position, rebuild.position)
    (NUMBER, floor_ms, rebuild.floor_ms) (NUMBER, next_ms, rebuild.next_ms)
    (NUMBER, pause_ms, rebuild.pause_ms))

CODEC(persona_command, PersonaCommand, struct persona_command,
    (CHECK, in->op <= PERSONA_FEED_RENEW, STATUS_VERSION)
    (ENUM, op) (HALVES, actor, actor) (HALVES, other, other) (BYTES, name) (BYTES, profile_id)
    (ENUM, effect) (BYTES, filter) (NUMBER, version) (ENUM, withdrawn) (NUMBER, owned)
    (NUMBER, events) (NUMBER, sessions) (NUMBER, account) (HALVES, former, former) (ENUM, purposes)
    (NUMBER, refusals) (NUMBER, first) (NUMBER, end) (NUMBER, complete) (BYTES, block)
    (NUMBER, account_ms) (BYTES, actor_id) (NUMBER, variant_key))

CODEC(sale_report, SaleReport, struct sale_report,
    (HALVES, hold, hold_id) (NUMBER, route) (BYTES, buyer) (NUMBER, named_ms) (BYTES, lines))

CODEC(request_seal, RequestSeal, struct customer_command, )
CODEC(tick, Tick, struct customer_command, )
CODEC(customer_rebuild, CustomerRebuild, struct customer_command, )

CODEC(command_identity, CommandIdentity, struct customer_identity,
    IDENTITY_ROWS(CUSTOMER_IDENTITY_IMPORT))

CODEC_FRAMED(command, customer_command, CustomerCommand, struct customer_command,
    (KIND, kind)
    (NUMBER, anchor, identity.anchor)
    (OPTIONAL, identity, identity, command_identity, in->identity.kind != CUSTOMER_IDENTITY_NONE)
    (NUMBER, erased_ms)
    (CASE, CUSTOMER_RECORD, MESSAGE, record, record, event_record)
    (CASE, CUSTOMER_UPSERT, MESSAGE, upsert, upsert, customer_upsert)
    (CASE, CUSTOMER_REQUEST_SEAL, FLAT, request_seal, request_seal)
    (CASE, CUSTOMER_TICK, FLAT, tick, tick)
    (CASE, CUSTOMER_ERASE, MESSAGE, erase, erase, customer_erase)
    (CASE, CUSTOMER_TRIM, MESSAGE, trim, trim, customer_trim)
    (CASE, CUSTOMER_PERSONA_ADD, MESSAGE, persona_add, persona, persona_command)
    (CASE, CUSTOMER_PERSONA, MESSAGE, persona, persona, persona_command)
    (CASE, CUSTOMER_TRIGGERS, MESSAGE, triggers, triggers, customer_triggers)
    (CASE, CUSTOMER_SALE, MESSAGE, sale, sale, sale_report)
    (CASE, CUSTOMER_REBUILD, FLAT, rebuild, customer_rebuild)
    (CASE, CUSTOMER_RESTORE, MESSAGE, restore, restore, customer_restore)
    (UNKNOWN, STATUS_VERSION))
/* clang-format on */

enum status command_encode_customer(const struct customer_command *command,
                                    struct arena *arena, struct slice *out_bytes)
{
    return customer_command_to_bytes(command, arena, out_bytes);
}

enum status command_decode_customer(struct slice bytes, struct arena *arena,
                                    struct customer_command *out_command)
{
    return customer_command_from_bytes(bytes, arena, out_command);
}
