/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/handler.h"

#include <string.h>

/* `*edge` moves into the handler's state once that exists. */
static enum status handler_run(const struct handler_row *row, struct edge **edge,
                               const void *request, struct problem *problem)
{
    const struct handler *handler = row->handler;
    if (handler->state != HANDLER_SESSIONLESS) {
        TRY(edge_take_session(*edge, problem));
    }
    /* An edge_one is large and on the hot paths, so only its optional members are cleared. */
    void *state = handler->state == HANDLER_ONE
                      ? arena_alloc((*edge)->arena, handler->state_size)
                      : arena_zalloc((*edge)->arena, handler->state_size);
    TRY(edge_allocated(state, problem));
    *edge = memcpy((char *)state + handler->edge_offset, *edge, sizeof **edge);
    if (handler->state == HANDLER_ONE) {
        struct edge_one *one = state;
        one->request = request;
        one->refused = NULL;
        one->user = NULL;
        one->asked = NULL;
        one->outcome = NULL;
        one->named = slice_of(NULL, 0);
    } else if (handler->state == HANDLER_MANY) {
        struct edge_many *many = state;
        many->request = request;
        scatter_init(&many->scatter, &many->edge);
    }
    if (row->level != 0) {
        TRY(service_require_level((*edge)->service, row->level,
                                  row->feature != NULL ? row->feature : row->name,
                                  problem));
    }
    return handler->intake(state, request, problem);
}

void handler_serve(const struct handler_row *row, struct service *service,
                   struct rpc_call *rpc, const void *request)
{
    struct edge *edge =
        &(struct edge){.service = service,
                       .rpc = rpc,
                       .arena = rpc_call_arena(rpc),
                       .request_id = "",
                       .deadline_us = (uint64_t)rpc_call_deadline_us(rpc)};
    struct problem problem;
    if (handler_run(row, &edge, request, &problem) != STATUS_OK) {
        edge_fail(edge, &problem);
    }
}
