/* SPDX-License-Identifier: Apache-2.0 */
/* Coverage and consent as response fields, for Recommend and ExplainAnswer. */
#ifndef SOUK_SERVER_SERVICE_CONVERT_REPLY_COVERAGE_H
#define SOUK_SERVER_SERVICE_CONVERT_REPLY_COVERAGE_H

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/coordinator/recommend_coverage.h"
#include "server/service/convert/reply.h"

Souk__V1__Coverage *recommend_reply_coverage(struct reply *reply,
                                             const struct coverage *coverage,
                                             bool missing_only, int64_t wall_ms);
char **recommend_reply_consent(bool used, size_t *out_count);
Souk__V1__ItemStock *reply_item_stock(struct reply *reply, int64_t available,
                                      const struct replica_stamp *stamp);

#endif
