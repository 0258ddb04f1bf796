/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of segments and triggers. */
#include "client/cli/commands/cmd_segment.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"segment", "", 0, 0, "show who is in the segments of the merchandising document", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"segment of", "ID", 1, 1, "show a customer's segments and funnel stage", NULL,
     "  souk segment of C-00017\n  souk segment of cookie-88 --visitor -o json\n",
     {{"visitor", NULL, "ID is a visitor id"}}, cli_segment_of},
    {"segment members", "[SEGMENT]", 0, 1, "list the members of a segment",
     "Lists the customers that have a profile and have not withdrawn personalization consent, in no\n"
     "particular order. -o jsonl prints each page as it arrives.\n",
     "  souk segment members regulars\n  souk segment members --when 'customer.spend.EUR >= 500' -o jsonl\n",
     {{"when", "CONDITION", "list by this condition instead, to try it", BIND("when")},
      OPTION_LIMIT},
     RPC("SegmentService/ListSegmentMembers", "customer_ids", &segment_member_view, "members", .paged = true,
         .arguments = {{"segment"}}, .strict_text = true, .check = segment_check_members)},

    {"trigger", "", 0, 0, "follow the moments at which a customer is worth a message", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"trigger watch", "", 0, 0, "print the triggers of the last 30 days, then new ones, until Ctrl-C",
     "The triggers section of the merchandising document says which are made. The command reconnects\n"
     "by itself, and ends by printing how to go on from where it stopped.\n",
     "  souk trigger watch\n  souk trigger watch --changes-only -o jsonl | ./send-mail\n",
     {{"changes-only", NULL, "skip the triggers that exist already"}, {"token", "TOKEN", "go on from where an earlier watch stopped"}, OPTION_TOKEN_FILE,
      {"include-holdout", NULL, "also print the triggers of the holdout, which are not to be sent"},
      {"limit", "N", "exit after N triggers and the rest of their message"}, {"outage", "DURATION", "how long to keep reconnecting (60s)"}}, cli_trigger_watch},
};
/* clang-format on */

COMMAND_ROWS(segment, rows);
