/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call that this node's replica could not answer: where it goes next is decided by the
 * server's own call_route, and it travels in the server's own bytes. What the runtime's
 * loop and the links between nodes add (a pause, a wait with an end) is done by events.
 */
#include "server/host/call_bytes.h"
#include "server/host/call_route.h"
#include "tests/sim/world.h"

/* The call waits: for an answer from elsewhere, or for its next attempt. */
static void travel_wait(struct node_call *call, uint64_t until_us)
{
    struct sim_node *node = call->node;
    struct sim_world *world = node->world;
    uint64_t due_us = sim_clock_when(&node->clock, until_us);
    call->away = ++world->next_travel;
    node_call_ref(call);
    world_plan(world, due_us > world->now_us ? due_us : world->now_us + 1,
               SIM_EVENT_NODE_CALL, node->id, call->away, call);
}

void node_travel_forward(struct node_call *call, uint64_t node_id)
{
    struct sim_node *node = call->node;
    struct sim_world *world = node->world;
    struct shard_call *base = &call->call;
    uint64_t now_us = node_now(node).monotonic_us;
    uint64_t until_us = now_us + (uint64_t)world->settings.forward_timeout_ms * 1000;
    struct sim_packet *packet = network_packet(&world->network, SIM_PACKET_CALL, node->id,
                                               home_of_node(world, node_id));
    base->travel.sent_to = node_id;
    base->appended_count = 0;
    base->decided_count = 0;
    base->leader_node_id = 0;
    call_encode_request(base, now_us, &packet->bytes);
    travel_wait(call, base->deadline_us < until_us ? base->deadline_us : until_us);
    packet->attempt = call->away;
    world->counts.forwarded++;
    network_send(&world->network, world->now_us, packet);
}

bool node_travel(struct node_call *call)
{
    struct sim_node *node = call->node;
    struct call_step step =
        call_route_next(&call->call, node->node_id, node_now(node).monotonic_us);
    switch (step.next) {
    case CALL_NEXT_FORWARD:
        node_travel_forward(call, step.node_id);
        return true;
    case CALL_NEXT_PAUSE:
        call->call.travel.sent_to = 0;
        travel_wait(call, step.at_us);
        return true;
    case CALL_NEXT_DONE:
        break;
    }
    call_route_end(&call->call);
    return false;
}

void node_travel_pause(struct node_call *call)
{
    call->call.travel.sent_to = 0;
    travel_wait(call, node_now(call->node).monotonic_us);
}

void node_travel_due(struct node_call *call, uint64_t away)
{
    if (call->away != away) {
        return; /* it is back, or its node has died */
    }
    call->away = 0;
    if (call->call.travel.sent_to == 0) {
        node_call_submit(call);
        return;
    }
    call->call.status = STATUS_UNREACHABLE;
    node_call_ended(call);
}

/* --- At the node that was asked ---------------------------------------------------------- */

void node_travel_serve(struct sim_node *node, const struct sim_packet *packet)
{
    struct node_call *call = node_call_take(node);
    if (call == NULL) {
        return;
    }
    call->from = packet->from;
    call->attempt = packet->attempt;
    call->call = (struct shard_call){.arena = &call->arena};
    enum status status = call_decode_request(buffer_slice(&packet->bytes),
                                             node_now(node).monotonic_us, &call->call);
    if (status != STATUS_OK) {
        world_violation(node->world, "forward", "a call of node %u cannot be read: %s",
                        packet->from, status_name(status));
        return;
    }
    call->call.travel.from_elsewhere = true;
    node_call_submit(call);
}

void node_travel_answer(struct node_call *call)
{
    struct sim_world *world = call->node->world;
    struct sim_packet *packet = network_packet(&world->network, SIM_PACKET_CALL_ANSWER,
                                               call->node->id, call->from);
    packet->attempt = call->attempt;
    call_encode_answer(&call->call, &packet->bytes);
    network_send(&world->network, world->now_us, packet);
}

void node_travel_back(struct sim_node *node, const struct sim_packet *packet)
{
    for (struct list *link = node->calls.next; link != &node->calls; link = link->next) {
        struct node_call *call = LIST_ENTRY(link, struct node_call, link);
        if (call->away != packet->attempt) {
            continue;
        }
        call->away = 0;
        enum status status =
            call_decode_answer(buffer_slice(&packet->bytes), &call->call);
        if (status != STATUS_OK) {
            world_violation(node->world, "forward", "an answer cannot be read: %s",
                            status_name(status));
        }
        node_call_ended(call);
        return;
    }
}
