/* SPDX-License-Identifier: Apache-2.0 */
/* souk cert: certificates for the nodes of a cluster, and for its clients. Talks to no server. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/commands/authority.h"
#include "client/cli/core/cli.h"
#include "shard/base/identifier.h"

enum {
    CERT_DAY_S = 24 * 3600,
    CERT_SKEW_S = 3600, /* clocks that are behind accept it, too */
};

static enum command_exit cert_make(struct cli *cli, struct authority_issue *issue,
                                   int64_t days, bool (*make)(struct authority_issue *))
{
    if (!cli_option_number(cli, "days", 1, AUTHORITY_DAYS_MAX, &days)) {
        return COMMAND_USAGE;
    }
    int64_t now_s = time(NULL);
    issue->valid_from_s = now_s - CERT_SKEW_S;
    issue->valid_until_s = now_s + days * CERT_DAY_S;
    issue->replace = cli_switch(cli, "replace");
    if (!make(issue)) {
        return cli_problem(cli, "%s", issue->why);
    }
    json_t *object = json_object();
    output_text(object, "certificate", issue->certificate);
    output_text(object, "key", issue->key);
    output_time(object, "valid_until", issue->valid_until_s * 1000);
    output_object(&cli->output, object);
    return COMMAND_OK;
}

enum command_exit cli_cert_authority(struct cli *cli)
{
    struct authority_issue issue = {.dir = cli_argument(cli, 0),
                                    .name = "Souk authority"};
    enum command_exit code = cert_make(cli, &issue, AUTHORITY_DAYS, authority_create);
    if (code == COMMAND_OK) {
        fprintf(stderr, "try: souk cert node %s node1     for each node\n", issue.dir);
    }
    return code;
}

static enum command_exit cert_sign(struct cli *cli, struct authority_issue *issue)
{
    issue->dir = cli_argument(cli, 0);
    issue->name = cli_argument(cli, 1);
    if (!identifier_plain(slice_from_string(issue->name)) ||
        strlen(issue->name) > AUTHORITY_NAME_BYTES_MAX || issue->name[0] == '.') {
        return cli_usage(cli,
                         "NAME is 1 to %d letters, digits and ._~:-, and begins with no "
                         "dot, not '%s'",
                         AUTHORITY_NAME_BYTES_MAX, issue->name);
    }
    return cert_make(cli, issue, AUTHORITY_NODE_DAYS, authority_sign);
}

enum command_exit cli_cert_client(struct cli *cli)
{
    struct authority_issue issue = {.role = AUTHORITY_ROLE_CLIENT};
    enum command_exit code = cert_sign(cli, &issue);
    if (code == COMMAND_OK) {
        fprintf(stderr,
                "try: souk status --tls-authority %s/authority.pem --tls-certificate %s "
                "--tls-key %s\n",
                issue.dir, issue.certificate, issue.key);
    }
    return code;
}

enum command_exit cli_cert_node(struct cli *cli)
{
    struct authority_issue issue = {.role = AUTHORITY_ROLE_PEER,
                                    .hosts = cli_option(cli, "host")};
    enum command_exit code = cert_sign(cli, &issue);
    if (code == COMMAND_OK) {
        fprintf(stderr,
                "try: soukd --peer-listen ADDRESS --peer-tls-authority %s/authority.pem "
                "--peer-tls-certificate %s --peer-tls-key %s\n",
                issue.dir, issue.certificate, issue.key);
        if (issue.hosts != NULL) {
            fprintf(stderr, "     and for clients: --tls-certificate %s --tls-key %s\n",
                    issue.certificate, issue.key);
        }
    }
    return code;
}
