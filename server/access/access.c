/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/access.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "proto/rpc/rpc_call.h"
#include "server/access/audit.h"
#include "server/access/callers.h"
#include "server/access/evidence_quota.h"
#include "server/access/key_cache.h"
#include "server/access/location_check.h"
#include "server/access/peer_address.h"
#include "server/access/public_message.h"
#include "server/access/revocation.h"
#include "server/access/role_table.h"
#include "shard/base/assert.h"
#include "shard/base/hash.h"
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
    struct access_options options;
    struct rpc_guard guard;
    bool certified; /* callers present certificates */
    bool require_roles;
    bool http_closed; /* to callers without a credential, even before the first key */
    _Atomic(uint64_t) audited_calls;
    pthread_mutex_t lock; /* of the rest, and of what changes in a caller */
    struct callers callers;
    uint64_t seed;
    struct evidence_quota evidence;
    struct revocation *revocation; /* NULL: there is no list */
};

/* The state of one call, in its arena. */
struct access_call {
    struct caller *caller;
    const char *peer;
    const char *proxy;                 /* as rpc_pass_proxy returns it */
    uint64_t audit_number;             /* 0 until its start is recorded */
    const struct warehouse *warehouse; /* NULL: the caller is not bound */
    /* Of a publishable key, whose calls are all short; else NULL. */
    struct key_version *keys;
    const api_key *public_key;
    struct access *access;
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

static enum status access_check_key(struct access *access, const char *key_id,
                                    struct problem *problem)
{
    struct key_version *keys = key_cache_pin(access->options.keys);
    const api_key *key = key_version_find(keys, slice_from_string(key_id));
    bool revoked = key == NULL || key->revoke_time != NULL;
    key_version_unpin(keys);
    return revoked ? problem_set(problem, STATUS_UNAUTHENTICATED, "",
                                 "the API key is revoked; create a new one")
                   : STATUS_OK;
}

/* Whether a credential is still good: a connection or a stream can last for months. */
static enum status access_authenticate(struct access *access, struct caller *caller,
                                       int64_t now_us, struct problem *problem)
{
    bool revoked = false;
    if (caller->credential.key_id[0] != '\0') {
        return access_check_key(access, caller->credential.key_id, problem);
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

static enum status access_require_confidential(const struct access *access,
                                               const struct access_call *call,
                                               struct problem *problem)
{
    return access->settings->tls_certificate[0] != '\0' ||
                   peer_address_is_loopback(call->proxy != NULL ? call->proxy
                                                                : call->peer)
               ? STATUS_OK
               : problem_set(
                     problem, STATUS_UNAUTHENTICATED, "",
                     "API keys need TLS or a loopback connection; set tls_certificate "
                     "and tls_key, and replace a key that was sent in the clear");
}

static enum status access_authorize(const struct access *access,
                                    const struct rpc_pass *pass,
                                    const struct credential *credential,
                                    struct problem *problem)
{
    const struct access_call *call = pass->state;
    const struct role_rule *rule = pass->rule;
    if (rule != NULL && (rule->flags & RULE_CONFIDENTIAL) != 0) {
        TRY(access_require_confidential(access, call, problem));
    }
    if (call->public_key != NULL &&
        !api_key_allows_origin(call->public_key, rpc_pass_header(pass, "origin"))) {
        return problem_set(
            problem, STATUS_PERMISSION_DENIED, "",
            "a publishable key needs an Origin header with one of its origins");
    }
    if (role_table_allows(rule, credential) ||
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
    const struct access_call *call = pass->state;
    const api_key *key = call->public_key;
    int64_t per_s = access->settings->caller_requests_per_s;
    if ((per_s == 0 && key == NULL) || caller->credential.role == ROLE_OPERATOR ||
        (rule != NULL && (rule->flags & RULE_HEALTH) != 0)) {
        return STATUS_OK;
    }
    uint64_t network = key != NULL ? peer_address_network(call->peer) : 0;
    pthread_mutex_lock(&access->lock);
    int64_t wait_us =
        key != NULL
            ? callers_take_public(&access->callers, caller, key, network, pass->now_us)
            : token_bucket_take(&caller->requests, pass->now_us, per_s, per_s);
    pthread_mutex_unlock(&access->lock);
    if (wait_us == 0) {
        return STATUS_OK;
    }
    metric_add(METRIC_RPC_RATE_LIMITED, 1);
    pass->retry_after_ms = (uint32_t)(wait_us / 1000) + RPC_STATUS_RETRY_AFTER_MS;
    if (key != NULL) {
        return problem_set(problem, STATUS_QUOTA, "",
                           "a rate limit of this publishable key is reached; nothing was "
                           "done, retry after a pause");
    }
    return problem_set(
        problem, STATUS_QUOTA, "",
        "this caller exceeds %lld requests a second (caller_requests_per_s); "
        "nothing was done, retry after a pause",
        (long long)per_s);
}

/* --- Who calls -------------------------------------------------------------------------- */

/* All who fail to identify themselves are one caller, and share one budget of audit records. */
static void access_take_stranger(struct access *access, struct access_call *call)
{
    pthread_mutex_lock(&access->lock);
    call->caller = callers_acquire(&access->callers, slice_of(NULL, 0), false);
    pthread_mutex_unlock(&access->lock);
}

/* A node that was down, or is new, may not know of a revocation or of the first key. */
static enum status access_require_current(const struct access *access,
                                          struct problem *problem)
{
    return access->options.keys_current(access->options.user)
               ? STATUS_OK
               : problem_set(
                     problem, STATUS_SHARD_MOVING, "",
                     "this node has not caught up with the cluster yet, so it cannot "
                     "check access; retry, or use another node");
}

static enum status access_identify_key(struct access *access, struct access_call *call,
                                       struct slice text, struct problem *problem)
{
    TRY(access_require_current(access, problem));
    struct key_version *keys = key_cache_pin(access->options.keys);
    const api_key *key = key_version_verify(keys, text);
    if (key != NULL) {
        pthread_mutex_lock(&access->lock);
        call->caller = callers_acquire_key(&access->callers, key);
        pthread_mutex_unlock(&access->lock);
    }
    if (key != NULL && call->caller->credential.role == ROLE_PUBLISHABLE) {
        call->keys = keys;
        call->public_key = key;
        call->access = access;
    } else {
        key_version_unpin(keys);
    }
    TRY(access_require_confidential(access, call, problem));
    return key != NULL ? STATUS_OK
                       : problem_set(problem, STATUS_UNAUTHENTICATED, "",
                                     "the API key is not one of this cluster; create one "
                                     "with souk key create");
}

/* The one place that decides who calls, over gRPC and HTTP alike. It may fail without a caller. */
static enum status access_identify(struct access *access, const struct rpc_pass *pass,
                                   struct slice key_text, struct problem *problem)
{
    struct access_call *call = pass->state;
    const char *port = strrchr(call->peer, ':');
    bool http = rpc_pass_from_inlet(pass);
    if (key_text.size > 0) {
        return access_identify_key(access, call, key_text, problem);
    }
    struct slice key =
        access->certified
            ? rpc_pass_certificate(pass)
            : slice_of(call->peer, port != NULL ? (size_t)(port - call->peer) : 0);
    if (access->certified ? key.size == 0
                          : http && key_cache_in_use(access->options.keys)) {
        return problem_set(
            problem, STATUS_UNAUTHENTICATED, "",
            "this node requires %san API key, sent as Authorization: Bearer KEY",
            access->certified ? "a client certificate of its CA or " : "");
    }
    if (http && !access->certified && access->http_closed) {
        return problem_set(
            problem, STATUS_UNAUTHENTICATED, "",
            "this node requires an API key, and the cluster has none; run souk key "
            "create, or set http_require_credentials to after_first_key");
    }
    if (http && !access->certified) {
        TRY(access_require_current(access, problem));
    }
    pthread_mutex_lock(&access->lock);
    struct caller *caller = call->caller =
        callers_acquire(&access->callers, key, access->certified);
    bool first = !caller->warned;
    caller->warned = true;
    pthread_mutex_unlock(&access->lock);
    if (first && access->certified && !access->require_roles &&
        caller->credential.role == ROLE_NONE) {
        log_event(LOG_WARN, "a client certificate has no role",
                  LOG_STRING("caller", caller->credential.name),
                  LOG_STRING("serial", caller->credential.serial));
    }
    return STATUS_OK;
}

bool access_trusts(struct access *access, struct slice authorization,
                   bool has_certificate)
{
    struct slice text = key_text_in_header(authorization);
    if (text.size == 0) {
        return access->certified
                   ? has_certificate
                   : !access->http_closed && !key_cache_in_use(access->options.keys);
    }
    struct key_version *keys = key_cache_pin(access->options.keys);
    const api_key *key = key_version_verify(keys, text);
    bool trusted =
        key != NULL && key->revoke_time == NULL && api_key_role(key) != ROLE_PUBLISHABLE;
    key_version_unpin(keys);
    return trusted;
}

/* --- The guard ------------------------------------------------------------------------- */

static const void *access_rule(const struct rpc_method *method)
{
    return role_table_find(method->path);
}

static const struct public_method *access_public_method(const struct role_rule *rule)
{
    const struct public_method *method = public_table_find(rule->method);
    ASSERT(method != NULL);
    return method;
}

static const ProtobufCMessage *
access_redact(const void *rule, const ProtobufCMessage *response, struct arena *arena)
{
    return public_message_redact(access_public_method(rule)->response, response, arena);
}

static enum status access_admit(void *user, struct rpc_pass *pass,
                                struct problem *problem)
{
    struct access *access = user;
    const struct role_rule *rule = pass->rule;
    if (rule != NULL && access->options.awaits_replay != NULL &&
        access->options.awaits_replay(access->options.user) &&
        !role_table_precedes_replay(rule)) {
        return problem_set(problem, STATUS_SHARD_MOVING, "",
                           "this cluster was restored, and serves once souk backup "
                           "replay has applied its journal");
    }
    if (rule != NULL && (rule->flags & RULE_FINISHES) != 0) {
        pass->priority = RPC_PRIORITY_CRITICAL;
    } else if (rule != NULL && (rule->flags & (RULE_URGENT | RULE_SHEDDABLE)) != 0) {
        pass->priority =
            (rule->flags & RULE_URGENT) != 0 ? RPC_PRIORITY_HIGH : RPC_PRIORITY_LOW;
    }
    struct slice key_text = key_text_in_header(rpc_pass_header(pass, "authorization"));
    if (!access->certified && access->settings->caller_requests_per_s == 0 &&
        key_text.size == 0 && !rpc_pass_from_inlet(pass) &&
        !access_always_audited(rule)) {
        return STATUS_OK;
    }
    struct access_call *call = arena_zalloc(rpc_call_arena(pass->call), sizeof *call);
    if (call == NULL) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    call->peer = rpc_call_peer(pass->call);
    call->proxy = rpc_pass_proxy(pass);
    pass->state = call;
    enum status status = access_identify(access, pass, key_text, problem);
    if (call->caller == NULL) {
        access_take_stranger(access, call);
    }
    if (status == STATUS_SHARD_MOVING) {
        return status;
    }
    pass->redact = call->public_key != NULL ? access_redact : NULL;
    if (status != STATUS_OK ||
        access_authenticate(access, call->caller, pass->now_us, problem) != STATUS_OK ||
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
    if (call->public_key != NULL &&
        public_message_check(
            access_public_method(rule)->request,
            &(struct public_caller){call->public_key,
                                    key_version_visitor_secret(call->keys)},
            request, problem) != STATUS_OK) {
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
    key_version_unpin(call->keys);
    pthread_mutex_lock(&access->lock);
    callers_release(&access->callers, call->caller);
    pthread_mutex_unlock(&access->lock);
}

bool access_is_public(const struct rpc_call *call)
{
    const struct access_call *state = call != NULL ? rpc_call_guard_state(call) : NULL;
    return state != NULL && state->public_key != NULL;
}

bool access_counts_as_evidence(const struct rpc_call *call, uint64_t actor,
                               struct slice session_id, int64_t now_us)
{
    const struct access_call *state =
        access_is_public(call) ? rpc_call_guard_state(call) : NULL;
    if (state == NULL || state->access->settings->address_evidence_sessions == 0) {
        return true;
    }
    struct access *access = state->access;
    uint64_t network = hash_mix(peer_address_network(state->peer) ^ access->seed);
    uint32_t session = (uint32_t)hash64(session_id, actor ^ access->seed);
    pthread_mutex_lock(&access->lock);
    bool counts = evidence_quota_admit(
        &access->evidence, network, session,
        (uint32_t)access->settings->address_evidence_sessions, now_us);
    pthread_mutex_unlock(&access->lock);
    return counts;
}

char *const *access_public_attributes(const struct rpc_call *call, size_t *out_count)
{
    const struct access_call *state = rpc_call_guard_state(call);
    *out_count = state->public_key->n_attributes;
    return state->public_key->attributes;
}

const struct credential *access_credential(const struct rpc_call *call)
{
    static const struct credential nobody = {.role = ROLE_NONE};
    const struct access_call *state = rpc_call_guard_state(call);
    return state != NULL ? &state->caller->credential : &nobody;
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

enum status access_open(const struct access_options *options, struct access **out_access,
                        struct problem *problem)
{
    const struct settings *settings = options->settings;
    uint64_t seed;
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
    access->options = *options;
    access->guard = (struct rpc_guard){.rule = access_rule,
                                       .admit = access_admit,
                                       .inspect = access_inspect,
                                       .ended = access_ended,
                                       .user = access};
    access->certified = certified;
    access->require_roles = require_roles;
    access->http_closed =
        strcmp(settings->http_require_credentials, "always") == 0 ||
        (options->restored && strcmp(settings->http_require_credentials, "auto") == 0);
    access->revocation = revocation;
    pthread_mutex_init(&access->lock, NULL);
    ssize_t drawn = getrandom(&seed, sizeof seed, 0);
    ASSERT(drawn == (ssize_t)sizeof seed);
    callers_init(&access->callers, seed);
    access->seed = seed;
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
