/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_person.h"

#include <string.h>

static const char *persona_text(struct arena *arena, const char *text)
{
    return text != NULL ? arena_string(arena, text) : NULL;
}

struct souk_persona_record import_persona_copy(const struct souk_persona_record *record,
                                               struct arena *arena)
{
    struct souk_persona_record copy = *record;
    copy.customer_id = persona_text(arena, record->customer_id);
    copy.profile_id = persona_text(arena, record->profile_id);
    copy.visitor_id = persona_text(arena, record->visitor_id);
    copy.merged_customer_id = persona_text(arena, record->merged_customer_id);
    copy.preference_name = persona_text(arena, record->preference_name);
    copy.filter = persona_text(arena, record->filter);
    return copy;
}

/* Which keys go together is the server's to say. */
static bool persona_read(struct row *row, json_t *object, struct souk_persona_record *out)
{
    static const char *const effects[] = {"", "prefer", "only", "never"};
    struct souk_persona_record record = {0};
    const char *effect = "";
    int personalization = -1, evidence = -1;
    json_error_t error;
    if (json_unpack_ex(
            object, &error, JSON_STRICT, "{s?s,s?s,s?s,s?s,s?s,s?s,s?s,s?b,s?b}",
            "customer_id", &record.customer_id, "visitor_id", &record.visitor_id,
            "merged_customer_id", &record.merged_customer_id, "profile_id",
            &record.profile_id, "preference", &record.preference_name, "effect", &effect,
            "filter", &record.filter, "personalization_consent", &personalization,
            "evidence_consent", &evidence) != 0) {
        return row_bad(row, "souk_persona", "%s", error.text);
    }
    while (strcmp(effects[record.effect], effect) != 0) {
        if (record.effect++ == SOUK_PREFERENCE_NEVER) {
            return row_bad(row, "souk_persona",
                           "effect is prefer, only or never, not '%.32s'", effect);
        }
    }
    if ((record.preference_name == NULL) != (record.filter == NULL)) {
        return row_bad(row, "souk_persona",
                       "a preference needs preference, effect and filter");
    }
    record.set_personalization = personalization >= 0;
    record.personalization_withdrawn = personalization == 0;
    record.set_evidence = evidence >= 0;
    record.evidence_withdrawn = evidence == 0;
    if (record.customer_id != NULL && row_value(row, "customer_id") != NULL) {
        return row_bad(row, "souk_persona",
                       "an element with a customer_id needs a row without one");
    }
    if (record.customer_id == NULL && !record.set_personalization &&
        !record.set_evidence) {
        record.customer_id = row_value(row, "customer_id");
        if (record.customer_id == NULL) {
            return row_bad(row, "customer_id", "is missing");
        }
    }
    *out = import_persona_copy(&record, row->scratch);
    return true;
}

bool import_personas(struct row *row, const struct souk_persona_record **out_records,
                     size_t *out_count)
{
    const char *text = row_value(row, "souk_persona");
    json_t *list = text != NULL ? json_loads(text, JSON_REJECT_DUPLICATES, NULL) : NULL;
    size_t count = json_array_size(list);
    struct souk_persona_record *records =
        arena_alloc(row->scratch, (count + 1) * sizeof *records);
    bool good = text == NULL ||
                (json_is_array(list) && count >> IMPORT_PERSONA_BITS == 0) ||
                row_bad(row, "souk_persona",
                        "a JSON list of objects, as souk export customers writes it");
    for (size_t i = 0; good && i < count; i++) {
        good = persona_read(row, json_array_get(list, i), &records[i]);
    }
    json_decref(list);
    *out_records = records;
    *out_count = good ? count : 0;
    return good;
}

bool import_event_ids(struct row *row, struct souk_import_row *record)
{
    struct souk_import_full_event *full = &record->record.full_event;
    full->profile_id = full->hold_id = NULL;
    if (!row_id(row, "profile_id", false, &full->profile_id) ||
        !row_id(row, "hold_id", false, &full->hold_id)) {
        return false;
    }
    return full->profile_id == NULL || full->event.customer_id != NULL ||
           row_bad(row, "profile_id",
                   "names a sub-profile and needs a customer_id; --ignore profile_id "
                   "leaves the column out");
}
