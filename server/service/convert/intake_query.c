/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/intake_query.h"

#include "server/service/convert/check.h"
#include "server/service/service_state.h"
#include "shard/base/feature_level.h"

enum status intake_query(const struct service *service, const char *text,
                         const char *language, struct arena *arena,
                         struct intake_query *out, struct problem *problem)
{
    *out = (struct intake_query){0};
    if (language[0] != '\0') {
        TRY(word_language_check("query_language", language, problem));
    }
    if (text[0] == '\0') {
        return STATUS_OK;
    }
    TRY(service_require_level(service, FEATURE_LEVEL_3, "query", problem));
    struct word_query *parsed = arena_alloc(arena, sizeof *parsed);
    out->parsed = parsed;
    out->packed = word_query_pack(
        language[0] != '\0' ? language : service->settings->query_language, text, arena);
    if (parsed == NULL || out->packed.size == 0) {
        return check_failed(problem, "query", STATUS_TOO_LARGE);
    }
    TRY(word_query_parse(out->packed, parsed, problem));
    return parsed->count > WORD_QUERY_WORDS_MAX
               ? service_require_level(service, FEATURE_LEVEL_4, "a query of this length",
                                       problem)
               : STATUS_OK;
}
