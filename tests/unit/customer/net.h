/* SPDX-License-Identifier: Apache-2.0 */
/* Two customer shards and the messages between them, which a test delivers, loses or repeats. */
#ifndef SOUK_TESTS_UNIT_CUSTOMER_NET_H
#define SOUK_TESTS_UNIT_CUSTOMER_NET_H

#include "shard/base/feature_level.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

enum {
    FLYING_MAX = 4096,
};

struct net {
    struct world worlds[2];
    struct persona_command flying[FLYING_MAX];
    unsigned flying_count;
    uint64_t now_us;
    uint64_t requests;
    uint32_t level;
};

extern struct net net;

/* Even and odd numbers are on different shards. */
static inline struct hash128 actor_of(unsigned number)
{
    return (struct hash128){hash_mix(number + 1) << 1 | (number & 1), number + 1};
}

static inline struct hash128 visitor_of(unsigned number)
{
    return actor_of(1000 + number);
}

static inline struct world *world_of(struct hash128 actor)
{
    return &net.worlds[actor.high & 1];
}

static inline void net_lead(struct world *world)
{
    customer_set_feature_level(world->shard, net.level);
    persona_set_leads(world->shard, true);
}

static inline void net_open(uint32_t level)
{
    net.flying_count = 0;
    net.level = level;
    for (unsigned i = 0; i < 2; i++) {
        world_open(&net.worlds[i]);
        net_lead(&net.worlds[i]);
    }
}

static inline void net_close(void)
{
    for (unsigned i = 0; i < 2; i++) {
        world_reload(&net.worlds[i]); /* compares the digests */
        world_close(&net.worlds[i]);
    }
}

static inline void net_collect(void)
{
    struct persona_command message;
    for (unsigned i = 0; i < 2; i++) {
        while (persona_take_message(net.worlds[i].shard, net.now_us, &message)) {
            EXPECT(net.flying_count < FLYING_MAX);
            message.block = arena_slice(&net.worlds[i].arena, message.block);
            message.actor_id = arena_slice(&net.worlds[i].arena, message.actor_id);
            net.flying[net.flying_count++] = message;
        }
    }
}

static inline void net_deliver(const struct persona_command *message)
{
    const struct customer_command command = {.kind = customer_persona_kind(message->op),
                                             .persona = *message};
    EXPECT_OK(world_apply(world_of(message->actor), &command).status);
}

static inline bool net_quiet(void)
{
    return net.flying_count == 0 &&
           persona_message_due_us(net.worlds[0].shard, net.now_us) == UINT64_MAX &&
           persona_message_due_us(net.worlds[1].shard, net.now_us) == UINT64_MAX;
}

static inline void net_settle(void)
{
    for (unsigned round = 0; round < 200 && !net_quiet(); round++) {
        net.now_us += PERSONA_RESEND_US;
        net_collect();
        while (net.flying_count > 0) {
            net_deliver(&net.flying[--net.flying_count]);
        }
    }
    EXPECT(net_quiet());
}

/* `id` 0 is a new request. */
static inline struct customer_outcome
request(struct hash128 actor, struct customer_command command, uint64_t id)
{
    command.identity =
        (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                   .request_id = {1, id ? id : ++net.requests},
                                   .request_ms = WORLD_START_MS};
    return world_apply(world_of(actor), &command);
}

static inline enum status change(struct persona_command persona)
{
    return request(persona.actor,
                   (struct customer_command){.kind = customer_persona_kind(persona.op),
                                             .persona = persona},
                   0)
        .status;
}

static inline enum status link_op(enum persona_op op, struct hash128 customer,
                                  struct hash128 visitor)
{
    return change((struct persona_command){.op = op,
                                           .actor = customer,
                                           .other = visitor,
                                           .name = slice_from_string("cookie")});
}

static inline struct customer_outcome erase(struct hash128 actor, uint64_t id)
{
    return request(
        actor, (struct customer_command){.kind = CUSTOMER_ERASE, .erase = {actor}}, id);
}

static inline void consent(struct hash128 customer, uint8_t withdrawn)
{
    struct customer_command command = {.kind = CUSTOMER_UPSERT};
    command.upsert.customer = customer;
    command.upsert.profile = (struct customer_profile){
        .customer_id = slice_from_string("ann"),
        .personalization_withdrawn = (withdrawn & PERSONA_NO_PERSONALIZATION) != 0,
        .evidence_withdrawn = (withdrawn & PERSONA_NO_EVIDENCE) != 0};
    EXPECT_OK(request(customer, command, 0).status);
}

static inline enum status record(struct hash128 actor, const char *profile_id,
                                 enum customer_event_kind kind, unsigned item,
                                 int64_t ago_ms)
{
    struct world *world = world_of(actor);
    struct customer_event event =
        event_make(&world->arena, 0, kind, item, WORLD_START_MS - ago_ms);
    event.customer = actor;
    event.profile_id = slice_from_string(profile_id);
    return world_event(world, &event).status;
}

static inline const struct persona *persona_of(struct hash128 actor)
{
    static struct persona persona;
    EXPECT_OK(persona_decode(persona_row(world_of(actor)->shard, actor), &persona));
    return &persona;
}

static inline bool linked(struct hash128 customer, struct hash128 visitor)
{
    const struct persona *persona = persona_of(customer);
    uint32_t index = persona_link_find(persona, visitor);
    return index < persona->link_count && persona_link_active(&persona->links[index]);
}

static inline bool owned_by(struct hash128 visitor, struct hash128 customer)
{
    return persona_of(visitor)->owned &&
           persona_same(persona_of(visitor)->owner, customer);
}

static inline struct customer_counters totals(void)
{
    struct customer_counters a = customer_counters(net.worlds[0].shard);
    struct customer_counters b = customer_counters(net.worlds[1].shard);
    return (struct customer_counters){.events = a.events + b.events,
                                      .sessions = a.sessions + b.sessions};
}

#endif
