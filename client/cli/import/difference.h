/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares the levels or prices of a file with the store, in constant memory: either every record, or a random
 * sample that the survey draws, which costs no further pass. Main thread.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_DIFFERENCE_H
#define SOUK_CLIENT_CLI_IMPORT_DIFFERENCE_H

#include "client/cli/import/change.h"
#include "client/cli/import/import_lots.h"
#include "client/cli/import/import_merge.h"

/* The counts have fractions only if they are estimated. */
struct difference_counts {
    double records;
    double verdicts[CHANGE_VERDICTS];
    double zeroed;
    double drastic;
    double irreversible; /* changes of lots that no undo restores */
    double
        still_blocked; /* levels with unsellable units in a bucket that the file does not write */
    bool estimated;
};

struct difference;

/* Borrows its arguments. */
struct difference *difference_new(struct cli *cli,
                                  const struct souk_call_options *options,
                                  const struct import_lots *lots);
void difference_free(struct difference *difference);

/* Offers a record to the sample, and later compares that. */
void difference_sample(struct difference *difference,
                       const struct souk_import_row *record);
bool difference_estimate(struct difference *difference, const struct import_merge *merge);

/* Instead of a sample: compares each record, and writes its change as a line of `undo`, which may be NULL.
 * After a result of false, here and above, cli->error says why. */
void difference_begin(struct difference *difference, FILE *undo);
bool difference_add(struct difference *difference, const struct souk_import_row *record);
bool difference_end(struct difference *difference);

const struct difference_counts *difference_counts(const struct difference *difference);
/* Returns the counts and some changes, drastic ones first. The caller owns it. */
json_t *difference_json(const struct difference *difference);
void difference_print(const struct difference *difference, FILE *out);

#endif
