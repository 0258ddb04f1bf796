/* SPDX-License-Identifier: Apache-2.0 */
/* A file may be older than a person's last choice, so by default it grants an existing customer no consent. */
#include <string.h>

#include "client/cli/import/import_souk_private.h"
#include "shard/base/feature_level.h"

enum {
    CONSENT_READS_PER_PAGE =
        10, /* single reads that cost as much as a page of the list */
    CONSENT_CUSTOMERS_MAX = 12 * 1000 * 1000,
};

struct consent_stored {
    uint64_t key;
    bool personalization_withdrawn;
    bool evidence_withdrawn;
    bool marketing_granted;
};

static struct consent_stored consent_of(const struct souk_customer *customer)
{
    const struct souk_import_row record = {.kind = SOUK_IMPORT_CUSTOMER,
                                           .record.customer = *customer};
    return (struct consent_stored){
        import_identity_key(&record), customer->personalization_withdrawn,
        customer->evidence_withdrawn, souk_customer_marketing_granted(customer)};
}

bool import_consent_grants(const struct souk_import_row *record)
{
    const struct souk_customer *customer = &record->record.customer;
    return record->kind == SOUK_IMPORT_CUSTOMER &&
           (record->record.marketing.marketing_granted ||
            (customer->consent_given &&
             !(customer->personalization_withdrawn && customer->evidence_withdrawn)));
}

static bool consent_has_more(const struct import_consents *consents)
{
    return !consents->complete && consents->stored.count < CONSENT_CUSTOMERS_MAX;
}

/* Reads the next page, and keeps the customers that `file` may have; all if it is NULL. */
static bool consent_read_page(struct import *import, const struct repeats *file,
                              struct souk_error *error)
{
    struct import_consents *consents = &import->consents;
    const struct souk_customer_list_request request = {
        .page_size = CLI_PAGE_ROWS,
        .page_token = consents->page != NULL ? consents->page->next_page_token : NULL};
    struct souk_customer_list_reply *page = NULL;
    if (souk_customer_list(import->job->cli->client, &request, &import->patient, &page,
                           error) != SOUK_OK) {
        return false;
    }
    for (size_t i = 0; i < page->customer_count; i++) {
        const struct consent_stored stored = consent_of(&page->customers[i]);
        if (file == NULL || repeats_may_have(file, stored.key)) {
            memcpy(hash_table_add(&consents->stored, sizeof stored, stored.key), &stored,
                   sizeof stored);
        }
    }
    souk_reply_free(consents->page);
    consents->page = page;
    consents->complete = page->next_page_token[0] == '\0';
    return true;
}

/* After a failure, import_consent_list tries again and reports it. */
static void *consent_read_ahead(void *context)
{
    struct import *import = context;
    struct souk_error error = {.code = SOUK_OK};
    while (!atomic_load(&import->consents.stop) && consent_has_more(&import->consents) &&
           consent_read_page(import, NULL, &error)) {
    }
    souk_error_clear(&error);
    return NULL;
}

void import_consent_note(struct import *import, const struct souk_import_row *record)
{
    struct import_consents *consents = &import->consents;
    if (import_consent_grants(record) && !cli_switch(import->job->cli, "grant-consent") &&
        ++import->grants == CONSENT_READS_PER_PAGE && !consents->reading) {
        consents->reading =
            pthread_create(&consents->thread, NULL, consent_read_ahead, import) == 0;
    }
}

void import_consent_stop(struct import *import)
{
    if (import->consents.reading) {
        atomic_store(&import->consents.stop, true);
        pthread_join(import->consents.thread, NULL);
        import->consents.reading = false;
    }
}

bool import_consent_list(struct import *import)
{
    uint64_t pages = import->rules.feature_level >= FEATURE_LEVEL_2
                         ? import->grants / CONSENT_READS_PER_PAGE
                         : 0;
    for (; pages > 0 && consent_has_more(&import->consents); pages--) {
        if (!consent_read_page(import, &import->identity.repeats,
                               &import->job->cli->error)) {
            return false;
        }
    }
    return true;
}

/* Leaves `out` alone if the customer has no profile. */
static bool consent_find(struct import *import, const struct souk_import_row *record,
                         struct consent_stored *out)
{
    const struct consent_stored *listed = hash_table_find(
        &import->consents.stored, sizeof *listed, import_identity_key(record));
    if (listed != NULL || import->consents.complete) {
        *out = listed != NULL ? *listed : *out;
        return true;
    }
    struct cli *cli = import->job->cli;
    const struct souk_customer_get_request request = {
        .customer_id = record->record.customer.customer_id};
    struct souk_customer_get_reply *reply = NULL;
    enum souk_code code =
        souk_customer_get(cli->client, &request, &import->patient, &reply, &cli->error);
    if (code == SOUK_OK) {
        *out = consent_of(&reply->customer);
        souk_reply_free(reply);
    } else if (code == SOUK_NOT_FOUND) {
        souk_error_clear(&cli->error);
    }
    return code == SOUK_OK || code == SOUK_NOT_FOUND;
}

/* Writing only the withdrawals also keeps one that arrives during the import. */
static void consent_mask_withdrawals(struct arena *arena, struct souk_import_row *record)
{
    struct souk_customer *customer = &record->record.customer;
    const char **mask =
        (const char **)arena_alloc(arena, (record->update_mask_count + 2) * sizeof *mask);
    size_t count = 0;
    for (size_t i = 0; i < record->update_mask_count; i++) {
        const char *path = record->update_mask[i];
        if (strcmp(path, "consent") != 0 &&
            !(record->record.marketing.marketing_granted &&
              strcmp(path, "consent.marketing_granted") == 0)) {
            mask[count++] = path;
        }
    }
    if (customer->personalization_withdrawn) {
        mask[count++] = "consent.personalization_withdrawn";
    }
    if (customer->evidence_withdrawn) {
        mask[count++] = "consent.evidence_withdrawn";
    }
    customer->consent_given =
        customer->personalization_withdrawn || customer->evidence_withdrawn;
    record->update_mask = mask;
    record->update_mask_count = count;
}

bool import_consent_keep(struct import *import, struct row *row,
                         struct souk_import_row *record)
{
    struct souk_customer *customer = &record->record.customer;
    struct consent_stored stored = {.key = 0};
    if (!consent_find(import, record, &stored)) {
        return false;
    }
    if (stored.key == 0) {
        return true;
    }
    if ((record->record.marketing.marketing_granted && !stored.marketing_granted) ||
        (customer->consent_given &&
         ((stored.personalization_withdrawn && !customer->personalization_withdrawn) ||
          (stored.evidence_withdrawn && !customer->evidence_withdrawn)))) {
        warnings_add(
            &import->job->warnings, row->line,
            "a consent that the customer has withdrawn or not given is not granted; if "
            "the file is newer than their choice, pass --grant-consent");
    }
    if (record->update_mask_count > 0) {
        consent_mask_withdrawals(row->arena, record);
    } else {
        customer->personalization_withdrawn |= stored.personalization_withdrawn;
        customer->evidence_withdrawn |= stored.evidence_withdrawn;
    }
    return true;
}
