/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/next_step.h"
#include "client/cli/import/retry_notice.h"
#include "tests/lib/test.h"

static char step[NEXT_STEP_BYTES];

/* The step after `words` were refused with this. */
static const char *after(const char *words, enum souk_code code, const char *reason,
                         const char *field)
{
    static char copy[512];
    char *argv[16], message[256], *rest = copy;
    struct souk_field_violation violation = {field, ""};
    struct souk_error error = {.code = code};
    struct command_line line;
    int argc = 0;
    snprintf(copy, sizeof copy, "souk %s", words);
    while (rest != NULL && argc < 16) {
        argv[argc++] = strsep(&rest, " ");
    }
    snprintf(error.reason, sizeof error.reason, "%s", reason);
    error.violations = &violation;
    error.violation_count = field[0] != '\0';
    EXPECT(command_parse(command_table(), argc, argv, &line, message, sizeof message));
    next_step(&line, &error, step);
    return step;
}

TEST(next_step, fills_in_what_was_typed)
{
    EXPECT_STRING(after("hold create MUG-RED:2@berlin TEA:3", SOUK_FAILED_PRECONDITION,
                        "INSUFFICIENT_STOCK", "lines[1]"),
                  "souk stock list --sku TEA   shows where units are");
    EXPECT_STRING(after("stock adjust MUG-RED berlin -5", SOUK_FAILED_PRECONDITION,
                        "INSUFFICIENT_STOCK", ""),
                  "souk stock list --sku MUG-RED   shows where units are");
    EXPECT_STRING(after("stock set MUG-RED berlin 5 --expect 4", SOUK_ABORTED,
                        "STOCK_COMPARE_FAILED", ""),
                  "souk stock get MUG-RED berlin   reads the level as it is now");
    EXPECT_STRING(
        after("hold fulfil H1", SOUK_FAILED_PRECONDITION, "HOLD_NOT_COMMITTED", ""),
        "souk hold commit H1   comes first");
    EXPECT_STRING(
        after("hold commit H1", SOUK_FAILED_PRECONDITION, "HOLD_EXPIRED", ""),
        "souk hold commit H1 --retake   reserves its units again, if they are available");
}

TEST(next_step, warns_that_an_unanswered_split_may_still_happen)
{
    EXPECT(strstr(after("shard split 3", SOUK_DEADLINE_EXCEEDED, "", ""), "still may"));
    EXPECT(!strstr(after("shard split 3", SOUK_UNAVAILABLE, "SHARD_MOVING", ""),
                   "still may"));
}

TEST(next_step, names_the_list_of_what_is_missing)
{
    EXPECT_STRING(after("hold create A:1@berlin", SOUK_NOT_FOUND, "NOT_FOUND",
                        "lines[0].location_id"),
                  "souk location list");
    EXPECT_STRING(after("stock get A berlin", SOUK_NOT_FOUND, "NOT_FOUND", "location_id"),
                  "souk location list");
    EXPECT_STRING(after("hold commit H1", SOUK_NOT_FOUND, "NOT_FOUND", "hold_id"),
                  "souk hold list --owner OWNER");
    EXPECT_STRING(after("hold extend H1 15m", SOUK_NOT_FOUND, "NOT_FOUND", ""),
                  "souk hold list --owner OWNER");
    EXPECT(
        strstr(after("hold create A:1", SOUK_NOT_FOUND, "NOT_FOUND", "lines[0].sku_id"),
               "souk sku put A makes one") != NULL);
    EXPECT_STRING(after("delivery receive PO", SOUK_NOT_FOUND, "NOT_FOUND", "reference"),
                  "souk delivery list");
    EXPECT_STRING(after("segment members gold", SOUK_NOT_FOUND, "NOT_FOUND", "segment"),
                  "souk merchandising get");
    EXPECT_STRING(
        after("page ann --content hero", SOUK_NOT_FOUND, "NOT_FOUND", "content_slots[0]"),
        "souk merchandising get");
}

TEST(next_step, names_what_was_asked_for_and_not_what_it_stands_beside)
{
    EXPECT_STRING(after("stock count submit C9 A=1 NOPE=2", SOUK_NOT_FOUND, "NOT_FOUND",
                        "lines[1].sku_id"),
                  "souk sku list   shows what there is; souk sku put NOPE makes one");
    EXPECT_STRING(after("sku resolve OLD", SOUK_NOT_FOUND, "NOT_FOUND", "identifier"),
                  "souk sku list   shows what there is");
    EXPECT_STRING(after("shard verify 99", SOUK_NOT_FOUND, "NOT_FOUND", "shard_id"),
                  "souk cluster status   lists nodes and shards");
    EXPECT_STRING(after("cluster remove-node 1", SOUK_NOT_FOUND, "NOT_FOUND", "node_id"),
                  "souk cluster status   lists nodes and shards");
}

TEST(next_step, of_an_import_without_a_server_is_to_run_it_again)
{
    EXPECT(strstr(after("import stock f.csv", SOUK_UNAVAILABLE, "", ""), "--outage") !=
           NULL);
    EXPECT(strstr(step, "no row is applied twice") != NULL);
}

TEST(next_step, of_a_hold_looks_at_the_hold)
{
    EXPECT_STRING(after("hold commit H1 TEA:99", SOUK_FAILED_PRECONDITION,
                        "INSUFFICIENT_STOCK", "lines[0].quantity"),
                  "souk hold get H1   shows what it holds");
    EXPECT_STRING(
        after("hold commit H1 MUG:1", SOUK_NOT_FOUND, "NOT_FOUND", "lines[0].sku_id"),
        "souk hold get H1   shows what it holds");
    EXPECT_STRING(after("hold commit H1 --retake", SOUK_FAILED_PRECONDITION,
                        "INSUFFICIENT_STOCK", "lines[0].quantity"),
                  "souk stock list   shows where units are");
    EXPECT_STRING(
        after("hold cancel H1", SOUK_FAILED_PRECONDITION, "HOLD_NOT_COMMITTED", ""),
        "souk hold release H1   gives its units back");
}

TEST(next_step, of_a_file_takes_its_name_for_no_sku)
{
    EXPECT_STRING(after("stock stream m.csv --source s", SOUK_FAILED_PRECONDITION,
                        "INSUFFICIENT_STOCK", ""),
                  "souk stock list   shows where units are");
}

TEST(next_step, of_a_request_settled_as_not_applied_is_a_new_one)
{
    struct souk_error error = {.code = SOUK_CANCELLED, .reason = "CANCELLED"};
    struct command_line line = {.command = NULL};
    EXPECT(!next_is_settled(&error)); /* a read */
    snprintf(error.request_id, sizeof error.request_id, "order-7");
    EXPECT(next_is_settled(&error));
    next_step(&line, &error, step);
    EXPECT_STRING(step, "the same command with a new --request-id, or with none");
    error.reason[0] = '\0'; /* a lost connection */
    EXPECT(!next_is_settled(&error));
}

TEST(next_step, is_there_for_every_failure)
{
    EXPECT_STRING(after("stock get a/b", SOUK_INVALID_ARGUMENT, "INVALID", "sku_id"),
                  "souk stock get --help   shows the usage");
    for (int code = SOUK_CANCELLED; code <= SOUK_UNAUTHENTICATED; code++) {
        EXPECT(after("sku list", (enum souk_code)code, "", "")[0] != '\0');
    }
}

TEST(next_step, is_cut_where_an_id_is_too_long_to_be_one)
{
    char words[512], long_id[300];
    memset(long_id, 'x', sizeof long_id - 1);
    long_id[sizeof long_id - 1] = '\0';
    snprintf(words, sizeof words, "stock get %s", long_id);
    EXPECT(strstr(after(words, SOUK_NOT_FOUND, "", "sku_id"), "souk sku put SKU") !=
           NULL);
}

TEST(next_step, after_a_refusal_is_not_to_start_a_node)
{
    static const char *const reasons[] = {"SHARD_MOVING", "NOT_LEADER", "EPOCH_CHANGED",
                                          "QUORUM_LOST", "STREAM_IDLE"};
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        EXPECT(strstr(after("shard split 3", SOUK_UNAVAILABLE, reasons[i], ""),
                      "souk status") == step);
        EXPECT(strstr(after("import stock f.csv", SOUK_UNAVAILABLE, reasons[i], ""),
                      "souk status") == step);
    }
    EXPECT(strstr(after("shard split 3", SOUK_UNAVAILABLE, "UNREACHABLE", ""),
                  "souk demo") == step);
    struct cli cli = {.address = "node",
                      .error = {.code = SOUK_UNAVAILABLE, .reason = "SHARD_MOVING"}};
    EXPECT_EQ(cli_failed(&cli), COMMAND_FAILED);
    strcpy(cli.error.reason, "QUORUM_LOST");
    EXPECT_EQ(cli_failed(&cli), COMMAND_UNREACHABLE);
}

TEST(next_step, of_a_stream_calls_no_refusal_a_lost_connection)
{
    const char *told = NULL;
    retry_notice(
        &(struct souk_error){.code = SOUK_RESOURCE_EXHAUSTED, .reason = "OVERLOADED"},
        &told);
    EXPECT(strstr(told, "is overloaded") != NULL);
    retry_notice(&(struct souk_error){.code = SOUK_UNAVAILABLE, .reason = "QUORUM_LOST"},
                 &told);
    EXPECT_STRING(told, "the server rejects the rows for now");
    retry_notice(&(struct souk_error){.code = SOUK_UNAVAILABLE}, &told);
    EXPECT_STRING(told, "the connection is lost");
}
