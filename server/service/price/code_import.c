/* SPDX-License-Identifier: Apache-2.0 */
/* ImportCodes: one command for each code, at the shard of its hash. */
#include "proto/souk/v1/price.grpc-c.h"
#include "server/service/call/handler.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/merchandising/holder.h"
#include "server/service/price/codes.h"
#include "shard/replica/command.h"

enum {
    IMPORTED_CODES_MAX = 1000,
};

struct code_import {
    struct edge edge;
    struct scatter scatter;
    const Souk__V1__ImportCodesRequest *request;
    struct imported_code *codes;
    uint64_t *keys;
};

static enum status import_check_code(struct code_import *call,
                                     const struct merchandising *document, size_t index,
                                     struct problem *problem)
{
    const Souk__V1__ImportedCode *given = call->request->codes[index];
    const struct service *service = call->edge.service;
    struct imported_code *code = &call->codes[index];
    struct promotion_set shared = {0};
    char text[CODE_TEXT_BYTES];
    REJECT_IF(!code_normalize(slice_from_string(given->code), text),
              FIELD_PATH("codes[%zu].code", index),
              "expected %d to %d bytes without control characters", CODE_SHARED_BYTES_MIN,
              CODE_TEXT_BYTES - 1);
    if (!call->request->remove) {
        promotion_codes_find_shared(document->codes, text, &shared);
    }
    REJECT_IF(!promotion_set_empty(&shared), FIELD_PATH("codes[%zu].code", index),
              "'%s' is a shared code in the merchandising document; leave it out", text);
    *code = (struct imported_code){
        .id = code_imported_id(service, text),
        .promotion = promotion_key(slice_from_string(call->request->promotion),
                                   service->map->hash_seed),
        .tied = given->customer_id[0] != '\0',
        .used = given->used,
        .removes = call->request->remove};
    call->keys[index] = code->id.high;
    if (code->tied) {
        struct slice id;
        TRY(check_id_at((struct check_place){"codes", index, ".customer_id"},
                        given->customer_id, &id, problem));
        code->customer =
            buyer_kept_bits(service_pseudonym(service, SERVICE_ACTOR_CUSTOMER, id));
    }
    TRY(check_time(FIELD_PATH("codes[%zu].expire_time", index), given->expire_time,
                   &code->expire_ms, problem));
    code->expire_ms =
        given->expire_time != NULL && code->expire_ms < 1 ? 1 : code->expire_ms;
    return STATUS_OK;
}

static enum status import_check_codes(struct code_import *call,
                                      const struct merchandising *document,
                                      struct problem *problem)
{
    const Souk__V1__ImportCodesRequest *request = call->request;
    struct slice name;
    TRY(check_id("promotion", request->promotion, &name, problem));
    TRY(check_count("codes", request->n_codes, 1, IMPORTED_CODES_MAX, problem));
    const uint32_t index =
        document != NULL ? promotions_find(document->promotions, name) : PROMOTIONS_MAX;
    if (!request->remove &&
        (index == PROMOTIONS_MAX ||
         !promotion_set_has(&document->promotions->importing, index))) {
        return problem_set(problem, STATUS_NOT_FOUND, "promotion",
                           "promotion: the merchandising document has none of this name "
                           "with importedCodes: true; add one first");
    }
    call->codes =
        arena_alloc(call->scatter.arena, request->n_codes * sizeof *call->codes);
    call->keys = arena_alloc(call->scatter.arena, request->n_codes * sizeof *call->keys);
    for (size_t i = 0; i < request->n_codes; i++) {
        TRY(import_check_code(call, document, i, problem));
    }
    return STATUS_OK;
}

static enum status import_fill(struct shard_request *part, void *user)
{
    const struct code_import *call = user;
    struct slice *commands = shard_request_commands(part, part->item_count);
    for (uint32_t i = 0; i < part->item_count; i++) {
        const struct inventory_command command = {
            .kind = INVENTORY_CODE_IMPORT, .stored_code = call->codes[part->items[i]]};
        TRY(command_encode_sku(&command, part->arena, &commands[i]));
    }
    return STATUS_OK;
}

static void import_applied(struct scatter *scatter)
{
    struct code_import *call = CONTAINER_OF(scatter, struct code_import, scatter);
    Souk__V1__ImportCodesResponse response = SOUK__V1__IMPORT_CODES_RESPONSE__INIT;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        if (part->status != STATUS_ALREADY_EXISTS &&
            edge_failed(&call->edge, part->status)) {
            return;
        }
        for (uint32_t i = 0; i < part->item_count; i++) {
            if (part->outcomes[i].status == STATUS_ALREADY_EXISTS) {
                EDGE_FAIL(&call->edge, STATUS_ALREADY_EXISTS, "codes",
                          "codes: '%.64s' was imported for another promotion; remove it "
                          "there, or leave it out",
                          call->request->codes[part->items[i]]->code);
                return;
            }
            if (edge_failed(&call->edge, part->outcomes[i].status)) {
                return;
            }
            response.changed += part->outcomes[i].inventory.created;
        }
    }
    edge_reply_stamped(&call->edge, NULL, &response.base, NULL, 0, false);
}

RPC_INTAKE(ImportCodes, code_import, call)
{
    const struct merchandising *document = merchandising_pin(service->merchandising);
    call->request = request;
    scatter_init(&call->scatter, edge);
    const enum status status = import_check_codes(call, document, problem);
    merchandising_unpin(document);
    TRY(status);
    (void)scatter_group(&call->scatter, SHARD_MAP_SKU, call->keys,
                        (uint32_t)request->n_codes, import_fill, call);
    scatter_run(&call->scatter, import_applied);
    return STATUS_OK;
}
