/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_limit.h"

#include <string.h>

#include "client/cli/core/text.h"

/* A number or, for a limit in seconds, a duration of whole seconds. */
static bool limit_value(const char *name, const char *text, int64_t *out_value)
{
    size_t size = strlen(name);
    int64_t ms;
    if (text_number(text, out_value)) {
        return true;
    }
    if (size < 2 || strcmp(name + size - 2, "_s") != 0 || !text_duration_ms(text, &ms) ||
        ms % 1000 != 0) {
        return false;
    }
    *out_value = ms / 1000;
    return true;
}

bool bind_limit_value(const struct binding_input *input)
{
    int64_t value = 0;
    if (!limit_value(cli_argument(input->cli, 0), input->text, &value)) {
        cli_usage(input->cli,
                  "VALUE must be a whole number or, for a limit in seconds, a duration "
                  "such as 90d");
        return false;
    }
    return binding_set(input, json_integer(value));
}
