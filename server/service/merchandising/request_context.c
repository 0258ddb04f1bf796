/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/merchandising/request_context.h"

#include "server/service/convert/check.h"
#include "server/service/service_state.h"
#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"

static enum status context_text(const char *field, const char *text, struct slice *out,
                                struct problem *problem)
{
    return text[0] == '\0' ? STATUS_OK
                           : check_text(field, text, IDENTIFIER_BYTES_MAX, out, problem);
}

static enum status context_prices(const struct service *service,
                                  const Souk__V1__RequestContext *message,
                                  struct visit_context *context, struct problem *problem)
{
    const char *currency = message->currency;
    if (message->market[0] == '\0' && currency[0] == '\0') {
        return STATUS_OK;
    }
    TRY(service_require_level(service, FEATURE_LEVEL_3,
                              currency[0] != '\0' ? "context.currency" : "context.market",
                              problem));
    REJECT_IF(
        currency[0] != '\0' &&
            (strspn(currency, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != 3 || currency[3] != '\0'),
        "context.currency", "expected three capital letters, such as EUR");
    memcpy(context->currency, currency, strlen(currency));
    return context_text("context.market", message->market, &context->market, problem);
}

enum status request_context_read(const struct service *service,
                                 const Souk__V1__RequestContext *message,
                                 struct visit_context *context, struct problem *problem)
{
    if (message == NULL) {
        return STATUS_OK;
    }
    TRY(context_text("context.device", message->device, &context->device, problem));
    TRY(context_text("context.channel", message->channel, &context->channel, problem));
    TRY(context_text("context.location_id", message->location_id, &context->location,
                     problem));
    TRY(context_prices(service, message, context, problem));
    if (message->_utc_offset_minutes_case == 0) {
        return STATUS_OK;
    }
    REJECT_IF(message->utc_offset_minutes < -VISIT_OFFSET_MINUTES_MAX ||
                  message->utc_offset_minutes > VISIT_OFFSET_MINUTES_MAX,
              "context.utc_offset_minutes", "must be from -%d to %d",
              VISIT_OFFSET_MINUTES_MAX, VISIT_OFFSET_MINUTES_MAX);
    context->has_offset = true;
    context->offset_minutes = message->utc_offset_minutes;
    return STATUS_OK;
}
