/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/rpc_command.h"
#include "client/cli/core/completion.h"
#include "client/cli/core/help.h"
#include "client/cli/core/manual.h"
#include "tests/lib/test.h"

static char message[512];

static bool parse(struct command_line *line, const char *words)
{
    static char copy[1024];
    static char *argv[64];
    int argc = 0;
    char *rest = copy;
    snprintf(copy, sizeof copy, "souk %s", words);
    while (rest != NULL && argc < 64) {
        argv[argc++] = strsep(&rest, " ");
    }
    message[0] = '\0';
    return command_parse(command_table(), argc, argv, line, message, sizeof message);
}

TEST(command, finds_the_deepest_command_and_its_arguments)
{
    struct command_line line;
    EXPECT(parse(&line, "stock adjust MUG-RED berlin -5 --reason damage"));
    EXPECT_STRING(line.command->path, "stock adjust");
    EXPECT_EQ(line.argument_count, 3);
    EXPECT_STRING(line.arguments[2], "-5");
    EXPECT_STRING(command_option(&line, "reason"), "damage");
    EXPECT(command_option(&line, "bucket") == NULL);
}

TEST(command, takes_options_anywhere_and_in_both_spellings)
{
    struct command_line line;
    EXPECT(parse(&line, "-o json hold --address=h:1 create A:2 --ttl=15m"));
    EXPECT_STRING(line.command->path, "hold create");
    EXPECT_STRING(command_option(&line, "output"), "json");
    EXPECT_STRING(command_option(&line, "address"), "h:1");
    EXPECT_STRING(command_option(&line, "ttl"), "15m");
}

TEST(command, a_word_that_is_no_subcommand_is_an_argument_where_one_is_taken)
{
    struct command_line line;
    EXPECT(parse(&line, "rec C-00017"));
    EXPECT_STRING(line.command->path, "rec");
    EXPECT(parse(&line, "demo store folder"));
    EXPECT_STRING(line.command->path, "demo store");
    EXPECT_STRING(line.arguments[0], "folder");
}

TEST(command, two_dashes_end_the_options)
{
    struct command_line line;
    EXPECT(parse(&line, "bench -- --seconds 5"));
    EXPECT_EQ(line.argument_count, 2);
    EXPECT_STRING(line.arguments[0], "--seconds");
}

TEST(command, is_written_once_more_with_another_value_of_one_option)
{
    static const struct {
        const char *typed, *again;
    } cases[] = {
        {"stock watch TEA MUG-RED --location berlin --changes-only",
         "souk stock watch --token t= --location berlin --changes-only TEA MUG-RED"},
        {"-o jsonl hold watch --token old --owner=it's",
         "souk hold watch --token t= --output jsonl --owner 'it'\\''s'"},
        {"stock watch --alerts low_stock --low-stock -2 -- -x a;b",
         "souk stock watch --token t= --alerts low_stock --low-stock -2 -- -x 'a;b'"},
        {"stock watch --location= A", "souk stock watch --token t= --location '' A"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct command_line line;
        char *text = NULL;
        size_t size = 0;
        FILE *out = open_memstream(&text, &size);
        EXPECT(parse(&line, cases[i].typed));
        command_again(command_table(), &line, "token", "t=", out);
        fclose(out);
        EXPECT_STRING(text, cases[i].again);
        free(text);
    }
}

TEST(command, says_what_is_wrong)
{
    struct command_line line;
    EXPECT(!parse(&line, "stock frobnicate"));
    EXPECT_STRING(message, "no command 'stock frobnicate'");
    EXPECT(!parse(&line, "stock get"));
    EXPECT(strstr(message, "too few arguments") != NULL);
    EXPECT(!parse(&line, "stock get A B C"));
    EXPECT(strstr(message, "unexpected argument 'C'") != NULL);
    EXPECT(!parse(&line, "stock get A --colour red"));
    EXPECT(strstr(message, "unknown option '--colour'") != NULL);
    EXPECT(!parse(&line, "hold create A --ttl"));
    EXPECT(strstr(message, "--ttl wants a value") != NULL);
}

TEST(command, suggests_what_a_mistyped_word_may_mean)
{
    static const char *const cases[][2] = {
        {"stok list", "no command 'stok'; did you mean 'stock'?"},
        {"stock adjsut", "no command 'stock adjsut'; did you mean 'stock adjust'?"},
        {"hold fulfill", "no command 'hold fulfill'; did you mean 'hold fulfil'?"},
        {"merch", "no command 'merch'; did you mean 'merchandising'?"},
        {"adjust", "no command 'adjust'; did you mean 'stock adjust'?"},
        {"create", "no command 'create'"},
        {"hold list --onwer=a", "unknown option '--onwer=a'; did you mean '--owner'?"},
        {"--adress a", "unknown option '--adress'; did you mean '--address'?"},
        {"hold list --xyz", "unknown option '--xyz'"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct command_line line;
        EXPECT(!parse(&line, cases[i][0]));
        EXPECT_STRING(message, cases[i][1]);
    }
}

/* Compares the request of a command line, or one field of it, as JSON with ' for ". */
static void expect_request(const char *words, const char *field, const char *expected)
{
    static struct cli cli;
    json_t *request = json_object();
    EXPECT(parse(&cli.line, words));
    EXPECT_EQ(rpc_command_bind(&cli, cli.line.command->rpc, request), COMMAND_OK);
    char *text = json_dumps(field != NULL ? json_object_get(request, field) : request,
                            JSON_COMPACT | JSON_ENCODE_ANY);
    for (char *at = text; at != NULL && *at != '\0'; at++) {
        *at = *at == '"' ? '\'' : *at;
    }
    EXPECT_STRING(text, expected);
    free(text);
    json_decref(request);
}

TEST(command, a_put_names_exactly_the_fields_that_were_given)
{
    expect_request("sku put MUG-RED", "update_mask", "'skuId'");
    expect_request("sku put MUG-RED a=1 b=2 --category A/B --name Mug --etag 7",
                   "update_mask", "'skuId,name,categoryPath,attributes'");
    expect_request("sku put A --name N --brand B --category C --state active --product P "
                   "--unit kg --unit-exponent 3 --gtins 1 --aliases=",
                   "update_mask",
                   "'skuId,name,brand,categoryPath,state,productId,unit,unitExponent,"
                   "gtins,aliases'");
    expect_request("location put berlin --latitude -33.9 --longitude 18.4 --name B "
                   "--type store --place P --time-zone Z --channels web",
                   "update_mask",
                   "'locationId,name,type,address,latitudeE7,timeZone,channels'");
}

TEST(command, binds_arguments_and_options_to_fields)
{
    expect_request("hold create A:2@b --ttl 90s --best-effort", NULL,
                   "{'mode':'HOLD_MODE_BEST_EFFORT','ttl':'90.000s',"
                   "'lines':[{'sku_id':'A','location_id':'b','quantity':2}]}");
    expect_request("hold edit H remove A add B:2", "lines",
                   "[{'sku_id':'A','quantity':-1},{'sku_id':'B','quantity':2}]");
    expect_request(
        "hold return H A --damaged --lot L", NULL,
        "{'hold_id':'H','lines':[{'sku_id':'A','quantity':1,'damaged':true,'lot':'L'}]}");
    expect_request("stock set A b --safety-stock 0 --reason count", NULL,
                   "{'sku_id':'A','location_id':'b','safety_stock':0,"
                   "'reason':'STOCK_REASON_COUNT','keep_on_hand':true}");
}

TEST(command, rec_leaves_out_what_the_session_looks_at_unless_told)
{
    expect_request("rec --session MUG-RED", "exclude_current", "true");
    expect_request("rec --seed MUG-RED", "exclude_current", "true");
    expect_request("rec C-00017 --exclude-current", "exclude_current", "true");
    expect_request("rec --session MUG-RED --include-current", NULL,
                   "{'count':10,'stock':{},'session_items':['MUG-RED']}");
    expect_request("rec C-00017 --utc-offset -05:30", NULL,
                   "{'count':10,'stock':{},'customer_id':'C-00017',"
                   "'context':{'utc_offset_minutes':-330},'placement':'for-you'}");
}

TEST(command, rec_is_a_command_and_has_commands)
{
    struct command_line line;
    EXPECT(parse(&line, "rec rank MUG-RED,TEA --customer C-00017"));
    EXPECT_STRING(line.command->path, "rec rank");
    EXPECT_STRING(line.arguments[0], "MUG-RED,TEA");
    EXPECT(parse(&line, "rec explain 01a2"));
    EXPECT_STRING(line.command->path, "rec explain");
    EXPECT(parse(&line, "rec --customer rank --explain"));
    EXPECT_STRING(line.command->path, "rec");
    EXPECT(!parse(&line, "rec rank"));
}

TEST(command, help_and_version_are_found_where_people_look)
{
    struct command_line line;
    EXPECT(parse(&line, "--version"));
    EXPECT(command_option(&line, "version") != NULL);
    EXPECT(parse(&line, "help stock adjust"));
    EXPECT_STRING(line.command->path, "help");
    EXPECT_EQ(line.argument_count, 2);
}

TEST(command, asks_for_help_at_any_level_without_arguments)
{
    struct command_line line;
    EXPECT(parse(&line, "stock adjust --help") && line.help);
    EXPECT(parse(&line, "stock -h") && line.help);
    EXPECT(parse(&line, "--help") && line.help && line.command == NULL);
}

TEST(command, every_group_has_children_and_every_leaf_is_below_known_groups)
{
    const struct command_table *table = command_table();
    for (size_t i = 0; i < table->count; i++) {
        const struct command *command = &table->commands[i];
        unsigned children = 0;
        size_t size = strlen(command->path);
        EXPECT(command->summary != NULL && command->summary[0] != '\0');
        EXPECT(command->least <= command->most);
        for (size_t j = 0; j < table->count; j++) {
            children += strncmp(table->commands[j].path, command->path, size) == 0 &&
                        table->commands[j].path[size] == ' ';
        }
        EXPECT(command->run != NULL || children > 0);
    }
}

static char *rendered(void (*render)(FILE *out))
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    render(out);
    fclose(out);
    return text;
}

static void render_all_help(FILE *out)
{
    command_help(command_table(), NULL, out);
    for (size_t i = 0; i < command_table()->count; i++) {
        command_help(command_table(), &command_table()->commands[i], out);
    }
}

static void render_completion(FILE *out)
{
    completion_bash(command_table(), out);
}

static void render_manual(FILE *out)
{
    manual_man(command_table(), "1.2.3", out);
}

TEST(command, help_completion_and_manual_name_every_command_and_option)
{
    char *texts[] = {rendered(render_all_help), rendered(render_completion),
                     rendered(render_manual)};
    for (size_t i = 0; i < command_table()->count; i++) {
        const struct command *command = &command_table()->commands[i];
        EXPECT(strstr(texts[0], command->path) != NULL);
        EXPECT(strstr(texts[1], command->path) != NULL);
        EXPECT(command->run == NULL || strstr(texts[2], command->path) != NULL);
        for (const struct command_option *o = command->options; o->name != NULL; o++) {
            EXPECT(strstr(texts[0], o->name) != NULL);
            EXPECT(strstr(texts[1], o->name) != NULL);
        }
    }
    for (size_t i = 0; i < 3; i++) {
        free(texts[i]);
    }
}

TEST(command, help_has_each_heading_once)
{
    static char text[16384];
    FILE *out = fmemopen(text, sizeof text, "w");
    command_help(command_table(), NULL, out);
    fclose(out);
    const char *heading = strstr(text, "\n\nStock and reservations:\n  stock ...");
    EXPECT(heading != NULL && strstr(heading + 3, "Stock and reservations:") == NULL);
    EXPECT(strstr(text, "\n\nTools:\n  call ") != NULL);
}

TEST(command, help_lists_every_subcommand)
{
    const struct command_table *table = command_table();
    for (size_t i = 0; i < table->count; i++) {
        const struct command *child = &table->commands[i], *parent = NULL;
        for (size_t k = 0; k < table->count; k++) {
            if (command_child_name(&table->commands[k], child) != NULL) {
                parent = &table->commands[k];
            }
        }
        const char *name = command_child_name(parent, child);
        EXPECT(name != NULL); /* a command without a parent is at the top level */
        static char text[16384];
        char line[64];
        FILE *out = fmemopen(text, sizeof text, "w");
        command_help(table, parent, out);
        fclose(out);
        snprintf(line, sizeof line, "\n  %s ", name);
        bool listed = strstr(text, line) != NULL && strstr(text, child->summary) != NULL;
        EXPECT_STRING(listed ? child->path : "not listed", child->path);
    }
}

TEST(command, bash_completes_commands_and_options)
{
    FILE *shell = popen("bash", "w");
    EXPECT(shell != NULL);
    completion_bash(command_table(), shell);
    fputs("offers() { COMP_WORDS=(souk \"$@\"); COMP_CWORD=$#; _souk; echo "
          "\"${COMPREPLY[*]}\"; }\n"
          "[ \"$(offers sto)\" = stock ] && [ \"$(offers -o json stock cou)\" = count ] "
          "&&\n"
          "[ \"$(offers stock list -o js)\" = 'json jsonl' ] &&\n"
          "[ \"$(offers help sto)\" = stock ] && [ \"$(offers help stock cou)\" = count "
          "] &&\n"
          "[ -z \"$(offers help /)\" ] && [ -n \"$(offers apply -f /)\" ] &&\n"
          "[ \"$(offers hold create MUG --own)\" = --owner ]\n",
          shell);
    EXPECT_EQ(pclose(shell), 0);
}

static void render_zsh(FILE *out)
{
    completion_zsh(command_table(), out);
}

TEST(command, zsh_completion_quotes_its_descriptions)
{
    char *text = rendered(render_zsh);
    EXPECT(strstr(text, "#compdef souk\n") == text);
    EXPECT(strstr(text, "'--brand:default: the product'\\''s'\n") != NULL);
    free(text);
}

static void render_markdown(FILE *out)
{
    manual_markdown(command_table(), out);
}

TEST(command, the_reference_page_is_current)
{
    char *text = rendered(render_markdown), *page = NULL;
    size_t size = 0;
    FILE *file = fopen(test_source("../docs/cli.md"), "r");
    EXPECT(file != NULL && getdelim(&page, &size, '\0', file) > 0);
    fclose(file);
    const char *state = page != NULL && strcmp(text, page) == 0
                            ? "current"
                            : "docs/cli.md is stale; run: build/release/bin/souk manual "
                              "--markdown > docs/cli.md";
    EXPECT_STRING(state, "current");
    free(page);
    free(text);
}
