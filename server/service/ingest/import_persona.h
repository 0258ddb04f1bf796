/* SPDX-License-Identifier: Apache-2.0 */
/* A PersonaRecord of an import as the command that it stands for. */
#ifndef SOUK_SERVER_SERVICE_IMPORT_PERSONA_H
#define SOUK_SERVER_SERVICE_IMPORT_PERSONA_H

#include "server/service/ingest/import_message.h"

MUST_USE enum status import_persona_take(const struct import_message *message,
                                         const Souk__V1__PersonaRecord *record,
                                         struct persona_command *out,
                                         struct problem *problem);

#endif
