/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a column says about a field that has no column of its own: Status about the state of a
 * SKU, Newsletter about consent, or any column of dates about the time of an event. Pure.
 */
#ifndef SOUK_CLIENT_CLI_INFERENCE_H
#define SOUK_CLIENT_CLI_INFERENCE_H

#include "client/cli/reader/mapping.h"

/* Finds the columns, once the fields have theirs. */
void inference_bind(struct mapping *mapping);
/* Sets the fields that they imply, or marks the row as skipped or refunded. */
void inference_apply(const struct mapping *mapping, struct row *row);
/* Before mapping_fill: binds the time of events to the row's only other column with a date.
 * The row is ambiguous if it has several, or one that is named like another date. */
void inference_time(struct mapping *mapping, struct row *row);

#endif
