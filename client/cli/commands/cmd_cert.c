/* SPDX-License-Identifier: Apache-2.0 */
/* souk cert: certificates for the nodes of a cluster, and for its clients. Talks to no server. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/commands/authority.h"
#include "client/cli/core/cli.h"
#include "shard/base/identifier.h"
#include "shard/base/role.h"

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
    if (issue->valid_until_s < now_s + days * CERT_DAY_S) {
        fprintf(stderr,
                "note: the certificate expires with its CA, in less than %lld days\n",
                (long long)days);
    }
    json_t *object = json_object();
    output_text(object, "certificate", issue->certificate);
    output_text(object, "key", issue->key);
    output_text(object, "serial", issue->serial);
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
        struct authority_issue list = {.dir = issue.dir};
        if (!authority_revoke(&list)) {
            return cli_problem(cli, "%s", list.why);
        }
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

/* --role and --location as alternative names, with a final NUL; nothing without a role. */
static enum command_exit cert_role_uris(struct cli *cli, struct buffer *uris)
{
    const char *role = cli_option(cli, "role");
    const char *rest = cli_option(cli, "location");
    if (role != NULL && role_from_name(slice_from_string(role)) == ROLE_INVALID) {
        return cli_usage(
            cli,
            "--role is storefront, warehouse, analyst, support or operator, not '%s'",
            role);
    }
    if (rest != NULL &&
        (role == NULL || role_from_name(slice_from_string(role)) != ROLE_WAREHOUSE)) {
        return cli_usage(cli, "--location needs --role warehouse");
    }
    if (role == NULL) {
        return COMMAND_OK;
    }
    buffer_append_slice(uris, slice_from_string("URI:" ROLE_URI));
    buffer_append_slice(uris, slice_from_string(role));
    while (rest != NULL) {
        struct slice id = slice_of(rest, strcspn(rest, ","));
        if (!identifier_valid(id)) {
            return cli_usage(cli, "--location: '%.*s' is not a location id", (int)id.size,
                             rest);
        }
        buffer_append_slice(uris, slice_from_string(",URI:" ROLE_LOCATION_URI));
        role_location_encode(id, uris);
        rest = rest[id.size] == ',' ? rest + id.size + 1 : NULL;
    }
    buffer_append(uris, "", 1);
    return uris->size < AUTHORITY_HOSTS_BYTES_MAX - sizeof "DNS:" AUTHORITY_ROLE_CLIENT
                                                           ","
               ? COMMAND_OK
               : cli_usage(cli,
                           "--location: too many for one certificate; issue several");
}

enum command_exit cli_cert_revoke(struct cli *cli)
{
    struct authority_issue issue = {.dir = cli_argument(cli, 0)};
    const char *which = cli_argument(cli, 1);
    size_t digits = which != NULL ? strspn(which, "0123456789abcdefABCDEF") : 0;
    if (!cli_switch(cli, "serial")) {
        issue.name = which;
    } else if (digits == 0 || digits >= sizeof issue.serial || which[digits] != '\0') {
        return cli_usage(cli,
                         "with --serial, NAME is a serial number of up to 40 hex digits");
    } else {
        memcpy(issue.serial, which, digits);
    }
    if (!authority_revoke(&issue)) {
        return cli_problem(cli, "%s", issue.why);
    }
    json_t *object = json_object();
    output_text(object, "list", issue.certificate);
    output_text(object, "serial", issue.serial);
    output_object(&cli->output, object);
    fprintf(stderr,
            "next: copy %s to the --tls-client-crl file of every node; a node without "
            "that setting still accepts the certificate\n",
            issue.certificate);
    return COMMAND_OK;
}

enum command_exit cli_cert_client(struct cli *cli)
{
    struct authority_issue issue = {.role = AUTHORITY_ROLE_CLIENT};
    struct buffer uris;
    buffer_init(&uris);
    enum command_exit code = cert_role_uris(cli, &uris);
    if (code == COMMAND_OK) {
        issue.uris = uris.size > 0 ? (const char *)uris.data : NULL;
        code = cert_sign(cli, &issue);
    }
    if (code == COMMAND_OK && issue.uris == NULL) {
        fprintf(stderr,
                "note: without --role, the certificate may call every RPC, or none on "
                "a node with require_roles\n");
    }
    buffer_close(&uris);
    if (code == COMMAND_OK) {
        fprintf(stderr,
                "try: souk location list --tls-authority %s/authority.pem "
                "--tls-certificate %s "
                "--tls-key %s\n",
                issue.dir, issue.certificate, issue.key);
    }
    return code;
}

enum command_exit cli_cert_node(struct cli *cli)
{
    struct authority_issue issue = {
        .role = AUTHORITY_ROLE_PEER, .hosts = cli_option(cli, "host"), .loopback = true};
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
