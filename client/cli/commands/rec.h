/* SPDX-License-Identifier: Apache-2.0 */
/* What the rows of souk rec refer to. */
#ifndef SOUK_CLIENT_CLI_REC_H
#define SOUK_CLIENT_CLI_REC_H

#include "client/cli/commands/rpc_command.h"

/* What a question may hold, for the checks and for what help says of them. */
#define REC_ITEMS_MAX       200 /* items of one answer */
#define REC_SEEDS_MAX       64
#define REC_IDS_MAX         1000 /* session, cart, locations */
#define REC_RANK_MAX        500
#define REC_TEXT_OF(number) #number
#define REC_TEXT(limit)     REC_TEXT_OF(limit)

binding_reader bind_diversity; /* FIELD:N */
binding_reader bind_rank_ids;  /* an argument with one or more SKUs */
rpc_command_check rec_check;
rpc_command_check rec_check_actor;
rpc_command_show rec_show_ranking;
rpc_command_show rec_show_explanation;
/* Sets each item's "because". `why` is an explanation, or NULL. */
void rec_word_items(struct cli *cli, json_t *items, const json_t *why);
/* Words and prints the items of a response. */
void rec_print_items(struct cli *cli, json_t *shown, const json_t *why, bool ranked);
/* For souk status: a line on evicted actors, and one on rebuilds, if there are any. */
void rec_print_eviction(struct cli *cli);
enum command_exit cli_rec(struct cli *cli);
enum command_exit cli_rec_rebuild(struct cli *cli);
enum command_exit cli_rec_train(struct cli *cli);
enum command_exit cli_rec_evaluate(struct cli *cli);
enum command_exit cli_rec_ranker(struct cli *cli);

#endif
