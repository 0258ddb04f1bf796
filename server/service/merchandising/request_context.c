/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/merchandising/request_context.h"

#include "server/service/convert/check.h"
#include "shard/base/identifier.h"

static enum status context_text(const char *field, const char *text, struct slice *out,
                                struct problem *problem)
{
    return text[0] == '\0' ? STATUS_OK
                           : check_text(field, text, IDENTIFIER_BYTES_MAX, out, problem);
}

enum status request_context_read(const Souk__V1__RequestContext *message,
                                 struct visit_context *context, struct problem *problem)
{
    if (message == NULL) {
        return STATUS_OK;
    }
    TRY(context_text("context.device", message->device, &context->device, problem));
    TRY(context_text("context.channel", message->channel, &context->channel, problem));
    TRY(context_text("context.location_id", message->location_id, &context->location,
                     problem));
    if (message->_utc_offset_minutes_case == 0) {
        return STATUS_OK;
    }
    if (message->utc_offset_minutes < -VISIT_OFFSET_MINUTES_MAX ||
        message->utc_offset_minutes > VISIT_OFFSET_MINUTES_MAX) {
        return problem_set(problem, STATUS_INVALID, "context.utc_offset_minutes",
                           "context.utc_offset_minutes: must be from -%d to %d",
                           VISIT_OFFSET_MINUTES_MAX, VISIT_OFFSET_MINUTES_MAX);
    }
    context->has_offset = true;
    context->offset_minutes = message->utc_offset_minutes;
    return STATUS_OK;
}
