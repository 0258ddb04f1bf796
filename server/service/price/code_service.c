/* SPDX-License-Identifier: Apache-2.0 */
/* IssueCodes. It writes nothing: the codes follow from the request. */
#include <stdio.h>

#include "proto/souk/v1/price.grpc-c.h"
#include "server/service/call/handler.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/merchandising/holder.h"
#include "server/service/price/codes.h"

enum {
    ISSUED_MAX = 10000,
    ISSUED_ON_WORKER_MAX = 200,
    SERIAL_DOMAIN = 'q',
};

struct issue {
    struct edge edge;
    const Souk__V1__IssueCodesRequest *request;
    struct code_order order; /* its document is pinned */
    size_t count;
};

/* Consecutive numbers from a random start never collide within a request, and hardly between two. */
static uint64_t issue_first_serial(const struct issue *issue)
{
    uint8_t mac[MAC_BYTES];
    mac_compute(&issue->edge.service->pseudonym_key, SERIAL_DOMAIN,
                slice_from_string(issue->request->batch_id), mac);
    return issue->request->batch_id[0] != '\0' ? load_be64(mac) : service_nonce();
}

static enum status issue_check(struct issue *issue, struct problem *problem)
{
    const Souk__V1__IssueCodesRequest *request = issue->request;
    const struct merchandising *document = issue->order.document;
    struct slice id;
    int64_t expire_ms = 0;
    TRY(check_text("batch_id", request->batch_id, INVENTORY_ID_BYTES_MAX, &id, problem));
    TRY(check_count("customer_ids", request->n_customer_ids, 0, ISSUED_MAX, problem));
    if (request->count < 0 || request->count > ISSUED_MAX ||
        (request->count > 0) == (request->n_customer_ids > 0)) {
        return problem_set(problem, STATUS_INVALID, "count",
                           "give either a count from 1 to %d, or customer_ids",
                           ISSUED_MAX);
    }
    issue->count = (size_t)request->count + request->n_customer_ids;
    issue->order.prefix =
        document != NULL
            ? promotion_codes_prefix_of(
                  document->codes, promotions_find(document->promotions,
                                                   slice_from_string(request->promotion)))
            : NULL;
    if (issue->order.prefix == NULL) {
        return problem_set(problem, STATUS_NOT_FOUND, "promotion",
                           "promotion: the merchandising document has none of this name "
                           "with a code_prefix; add one first");
    }
    if (request->expire_time != NULL) {
        TRY(check_time("expire_time", request->expire_time, &expire_ms, problem));
        REJECT_IF(expire_ms <= service_now().wall_ms ||
                      code_day(expire_ms) > CODE_DAY_MAX,
                  "expire_time", "must be in the future, and before 2109");
        issue->order.day = (uint32_t)code_day(expire_ms);
    }
    return STATUS_OK;
}

static enum status issue_codes(struct issue *issue, struct reply *reply,
                               Souk__V1__IssuedCode **codes, struct problem *problem)
{
    const Souk__V1__IssueCodesRequest *request = issue->request;
    struct code_order order = issue->order;
    struct hash128 customer;
    char text[CODE_TEXT_BYTES];
    order.serial = issue_first_serial(issue);
    order.customer = request->n_customer_ids > 0 ? &customer : NULL;
    for (size_t i = 0; codes != NULL && i < issue->count; i++, order.serial++) {
        souk__v1__issued_code__init(codes[i]);
        if (order.customer != NULL) {
            struct slice id;
            TRY(check_id_at((struct check_place){"customer_ids", i, ""},
                            request->customer_ids[i], &id, problem));
            codes[i]->customer_id = request->customer_ids[i];
            TRY(intake_person(issue->edge.service, codes[i]->customer_id, NULL, &customer,
                              problem));
        }
        code_issue(issue->edge.service, &order, text);
        codes[i]->code = reply_string(reply, text);
    }
    return STATUS_OK;
}

static void issue_reply(void *user)
{
    struct issue *issue = user;
    Souk__V1__IssueCodesResponse response = SOUK__V1__ISSUE_CODES_RESPONSE__INIT;
    struct reply reply = {.arena = issue->edge.arena};
    struct problem problem;
    REPLY_ARRAY(&reply, response.codes, issue->count);
    response.n_codes = issue->count;
    response.expire_time = reply_time(&reply, code_expire_ms(issue->order.day));
    enum status status = issue_codes(issue, &reply, response.codes, &problem);
    merchandising_unpin(issue->order.document);
    if (status != STATUS_OK) {
        edge_fail(&issue->edge, &problem);
    } else {
        edge_reply_stamped(&issue->edge, &reply, &response.base, NULL, 0, false);
    }
}

RPC_INTAKE(IssueCodes, issue, issue)
{
    issue->request = request;
    issue->order.document = merchandising_pin(service->merchandising);
    if (issue_check(issue, problem) != STATUS_OK) {
        merchandising_unpin(issue->order.document);
        return problem->status;
    }
    edge_continue(edge, issue->count > ISSUED_ON_WORKER_MAX, issue_reply, issue);
    return STATUS_OK;
}
