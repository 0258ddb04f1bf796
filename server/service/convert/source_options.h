/* SPDX-License-Identifier: Apache-2.0 */
/* What the node's settings say of the sources of a recommendation. */
#ifndef SOUK_SERVER_SERVICE_CONVERT_SOURCE_OPTIONS_H
#define SOUK_SERVER_SERVICE_CONVERT_SOURCE_OPTIONS_H

#include "server/pipeline/recommend_plan.h"

struct service;

void source_options_set(struct recommend_plan *plan, const struct service *service);

#endif
