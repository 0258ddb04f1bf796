/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/access.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/rpc/rpc_call.h"
#include "server/access/audit.h"
#include "server/access/callers.h"
#include "server/access/location_check.h"
#include "server/access/revocation.h"
#include "server/access/role_table.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    /* Audit records of denials, for each caller: one cannot fill the disk or hide another's. */
    ACCESS_DENIALS_PER_S = 5,
    ACCESS_DENIALS_BURST = 200,
};

struct access {
    const struct settings *settings;
    struct rpc_guard guard;
    bool certified; /* callers present certificates */
    bool require_roles;
    _Atomic(uint64_t) audited_calls;
    pthread_mutex_t lock; /* of the rest, and of what changes in a caller */
    struct callers callers;
    struct revocation *revocation; /* NULL: there is no list */
};

/* The state of one call, in its arena. */
struct access_call {
    struct caller *caller;
    const char *peer;
    uint64_t audit_number;             /* 0 until its start is recorded */
    const struct warehouse *warehouse; /* NULL: the caller is not bound */
    bool denied;
};

/* --- The audit log --------------------------------------------------------------------- */

static void access_audit(const struct access *access, const struct rpc_pass *pass,
                         struct audit_record record)
{
    const struct access_call *call = pass->state;
    record.call = call->audit_number;
    record.method = rpc_call_method(pass->call)->path;
    record.peer = call->peer;
    record.credential = &call->caller->credential;
    audit_write(access->settings->audit_log, &record);
}

static bool access_always_audited(const struct role_rule *rule)
{
    return rule == NULL || (rule->flags & RULE_AUDITED) != 0;
}

/* Of an operator's calls, only those that an analyst could make too are left out. */
static bool access_audited(const struct role_rule *rule,
                           const struct credential *credential)
{
    return access_always_audited(rule) ||
           (credential->role == ROLE_OPERATOR &&
            (rule->flags & (RULE_ANALYST | RULE_HEALTH)) == 0);
}

static enum status access_deny(struct access *access, const struct rpc_pass *pass,
                               const struct problem *problem)
{
    struct access_call *call = pass->state;
    struct caller *caller = call->caller;
    if (call->denied) {
        return problem->status;
    }
    call->denied = true;
    metric_add(METRIC_RPC_DENIED, 1);
    pthread_mutex_lock(&access->lock);
    bool recorded = token_bucket_take(&caller->denials, pass->now_us,
                                      ACCESS_DENIALS_PER_S, ACCESS_DENIALS_BURST) == 0;
    uint64_t omitted = caller->denials_omitted;
    caller->denials_omitted = recorded ? 0 : omitted + 1;
    pthread_mutex_unlock(&access->lock);
    if (recorded) {
        access_audit(access, pass,
                     (struct audit_record){.event = "denied",
                                           .status = status_name(problem->status),
                                           .why = problem->message,
                                           .omitted = omitted});
    }
    return problem->status;
}

/* --- Decisions ------------------------------------------------------------------------- */

/* The handshake checked the certificate once, but a connection can last for months. */
static enum status access_authenticate(struct access *access, struct caller *caller,
                                       int64_t now_us, struct problem *problem)
{
    bool revoked = false;
    if (access->certified &&
        caller->key.size == 0) { /* only the HTTP port lets it connect */
        return problem_set(problem, STATUS_UNAUTHENTICATED, "",
                           "this node requires a valid client certificate of its CA; "
                           "issue one with souk cert client");
    }
    if (access->revocation != NULL) {
        pthread_mutex_lock(&access->lock);
        uint64_t version = revocation_refresh(access->revocation, now_us);
        if (caller->revocation_version != version) {
            caller->revocation_version = version;
            caller->revoked = revocation_lists(access->revocation, &caller->credential);
        }
        revoked = caller->revoked;
        pthread_mutex_unlock(&access->lock);
    }
    if (revoked || time(NULL) > caller->credential.expires_s) {
        return problem_set(problem, STATUS_UNAUTHENTICATED, "",
                           "the client certificate %s; connect with a new one",
                           revoked ? "is revoked" : "has expired");
    }
    return STATUS_OK;
}

static enum status access_authorize(const struct access *access,
                                    const struct rpc_pass *pass,
                                    const struct credential *credential,
                                    struct problem *problem)
{
    if (role_table_allows(pass->rule, credential) ||
        (credential->role == ROLE_NONE && !access->require_roles)) {
        return STATUS_OK;
    }
    if (credential->role == ROLE_NONE || credential->role == ROLE_INVALID) {
        return problem_set(
            problem, STATUS_PERMISSION_DENIED, "",
            "the client certificate has no %srole; issue one with souk cert "
            "client --role",
            credential->role == ROLE_INVALID ? "valid " : "");
    }
    return problem_set(problem, STATUS_PERMISSION_DENIED, "",
                       "the role %s%s may not call %s", role_name(credential->role),
                       credential->locations.size > 0 ? ", when bound to locations," : "",
                       strrchr(rpc_call_method(pass->call)->path, '/') + 1);
}

static enum status access_limit(struct access *access, struct rpc_pass *pass,
                                struct caller *caller, struct problem *problem)
{
    const struct role_rule *rule = pass->rule;
    int64_t per_s = access->settings->caller_requests_per_s;
    if (per_s == 0 || caller->credential.role == ROLE_OPERATOR ||
        (rule != NULL && (rule->flags & RULE_HEALTH) != 0)) {
        return STATUS_OK;
    }
    pthread_mutex_lock(&access->lock);
    int64_t wait_us = token_bucket_take(&caller->requests, pass->now_us, per_s, per_s);
    pthread_mutex_unlock(&access->lock);
    if (wait_us == 0) {
        return STATUS_OK;
    }
    metric_add(METRIC_RPC_RATE_LIMITED, 1);
    pass->retry_after_ms = (uint32_t)(wait_us / 1000) + RPC_STATUS_RETRY_AFTER_MS;
    return problem_set(
        problem, STATUS_QUOTA, "",
        "this caller exceeds %lld requests a second (caller_requests_per_s); "
        "nothing was done, retry after a pause",
        (long long)per_s);
}

/* --- The guard ------------------------------------------------------------------------- */

static const void *access_rule(const struct rpc_method *method)
{
    return role_table_find(method->path);
}

/* The one place that decides who calls, over gRPC and HTTP alike. */
static struct caller *access_identify(struct access *access, const struct rpc_pass *pass,
                                      const char *peer)
{
    const char *port = strrchr(peer, ':');
    struct slice key = access->certified
                           ? rpc_pass_certificate(pass)
                           : slice_of(peer, port != NULL ? (size_t)(port - peer) : 0);
    pthread_mutex_lock(&access->lock);
    struct caller *caller = callers_acquire(&access->callers, key, access->certified);
    bool first = !caller->warned;
    caller->warned = true;
    pthread_mutex_unlock(&access->lock);
    if (first && access->certified && !access->require_roles &&
        caller->credential.role == ROLE_NONE) {
        log_event(LOG_WARN, "a client certificate has no role",
                  LOG_STRING("caller", caller->credential.name),
                  LOG_STRING("serial", caller->credential.serial));
    }
    return caller;
}

static enum status access_admit(void *user, struct rpc_pass *pass,
                                struct problem *problem)
{
    struct access *access = user;
    const struct role_rule *rule = pass->rule;
    if (rule != NULL && (rule->flags & (RULE_URGENT | RULE_SHEDDABLE)) != 0) {
        pass->priority =
            (rule->flags & RULE_URGENT) != 0 ? RPC_PRIORITY_HIGH : RPC_PRIORITY_LOW;
    }
    if (!access->certified && access->settings->caller_requests_per_s == 0 &&
        !access_always_audited(rule)) {
        return STATUS_OK;
    }
    struct access_call *call = arena_zalloc(rpc_call_arena(pass->call), sizeof *call);
    if (call == NULL) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    call->peer = rpc_call_peer(pass->call);
    call->caller = access_identify(access, pass, call->peer);
    pass->state = call;
    if (access_authenticate(access, call->caller, pass->now_us, problem) != STATUS_OK ||
        access_authorize(access, pass, &call->caller->credential, problem) != STATUS_OK) {
        return access_deny(access, pass, problem);
    }
    if (call->caller->credential.locations.size > 0) {
        call->warehouse =
            warehouse_new(&call->caller->credential, rpc_call_arena(pass->call));
        if (call->warehouse == NULL) {
            return problem_set(problem, STATUS_TOO_LARGE, "", "%s",
                               status_text(STATUS_TOO_LARGE));
        }
    }
    return access_limit(access, pass, call->caller, problem);
}

static enum status access_inspect(void *user, struct rpc_pass *pass,
                                  const ProtobufCMessage *request,
                                  struct problem *problem)
{
    struct access *access = user;
    struct access_call *call = pass->state;
    const struct role_rule *rule = pass->rule;
    if (call == NULL) {
        return STATUS_OK;
    }
    const struct credential *credential = &call->caller->credential;
    if (request == NULL) {
        return access_authenticate(access, call->caller, pass->now_us, problem) ==
                       STATUS_OK
                   ? STATUS_OK
                   : access_deny(access, pass, problem);
    }
    if (call->warehouse != NULL && (rule->flags & RULE_LOCATED) != 0 &&
        location_check(call->warehouse, request,
                       rpc_call_method(pass->call)->kind == RPC_UNARY,
                       problem) != STATUS_OK) {
        return access_deny(access, pass, problem);
    }
    /* Before the handler runs, so that a crash cannot leave an effect without a record. */
    if (call->audit_number == 0 && access_audited(rule, credential)) {
        call->audit_number = atomic_fetch_add(&access->audited_calls, 1) + 1;
        access_audit(access, pass,
                     (struct audit_record){.event = "started", .request = request});
    }
    return STATUS_OK;
}

static void access_ended(void *user, struct rpc_pass *pass, enum status outcome)
{
    struct access *access = user;
    const struct access_call *call = pass->state;
    if (call == NULL) {
        return;
    }
    if (call->audit_number != 0) {
        access_audit(access, pass,
                     (struct audit_record){.event = "finished",
                                           .status = status_name(outcome),
                                           .request_id = rpc_pass_request_id(pass)});
    }
    pthread_mutex_lock(&access->lock);
    callers_release(&access->callers, call->caller);
    pthread_mutex_unlock(&access->lock);
}

const struct warehouse *warehouse_of(const struct rpc_call *call)
{
    const struct access_call *state = call != NULL ? rpc_call_guard_state(call) : NULL;
    return state != NULL ? state->warehouse : NULL;
}

bool warehouse_may_speak_for(const struct rpc_call *call, struct slice name)
{
    const struct access_call *state = rpc_call_guard_state(call);
    if (state != NULL && state->warehouse != NULL) {
        return slice_equal(state->warehouse->name, name);
    }
    /* A caller without a role has come this far only if roles are not required. */
    return state == NULL || state->caller->credential.role == ROLE_OPERATOR ||
           state->caller->credential.role == ROLE_NONE;
}

/* --- Life ------------------------------------------------------------------------------ */

enum status access_open(const struct settings *settings, struct access **out_access,
                        struct problem *problem)
{
    bool certified = settings->tls_client_authority[0] != '\0';
    bool require_roles = strcmp(settings->require_roles, "true") == 0;
    bool revokes = settings->tls_client_crl[0] != '\0';
    struct revocation *revocation = NULL;
    if (!certified && (require_roles || revokes)) {
        return problem_set(
            problem, STATUS_INVALID, "tls_client_authority",
            "%s needs tls_client_authority: without it, clients present no "
            "certificate",
            require_roles ? "require_roles" : "tls_client_crl");
    }
    TRY(audit_check(settings->audit_log, problem));
    if (revokes) {
        TRY(revocation_open(settings->tls_client_crl, &revocation, problem));
    }
    if (certified && !require_roles) {
        log_event(LOG_WARN, "client certificates without a role may call every RPC",
                  LOG_STRING("try", "souk cert client --role, then require_roles: true"));
    }
    struct access *access = memory_zalloc(sizeof *access);
    access->settings = settings;
    access->guard = (struct rpc_guard){.rule = access_rule,
                                       .admit = access_admit,
                                       .inspect = access_inspect,
                                       .ended = access_ended,
                                       .user = access};
    access->certified = certified;
    access->require_roles = require_roles;
    access->revocation = revocation;
    pthread_mutex_init(&access->lock, NULL);
    callers_init(&access->callers);
    *out_access = access;
    return STATUS_OK;
}

void access_close(struct access *access)
{
    if (access != NULL) {
        callers_close(&access->callers);
        revocation_close(access->revocation);
        pthread_mutex_destroy(&access->lock);
        free(access);
    }
}

const struct rpc_guard *access_guard(const struct access *access)
{
    return &access->guard;
}
