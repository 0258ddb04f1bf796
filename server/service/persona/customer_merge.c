/* SPDX-License-Identifier: Apache-2.0 */
/*
 *     read both personas and profiles -> give the remaining account what it lacks -> link the other to it
 *     -> [claim the other's members -> wait -> unlink them from the other -> read it again] -> respond
 *
 * Every step can be repeated, and the merged account's links are the list of what is left to do. It is
 * linked before its members, because it accepts no new links from then on.
 */
#include <string.h>

#include "proto/souk/v1/persona.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/persona/persona_read.h"
#include "shard/replica/command.h"

enum {
    MEMBERS_PER_STEP = 256,
    COMMANDS_MAX = (1 + PERSONA_PROFILES_MAX) * PERSONA_PREFERENCES_MAX + 1,
};

struct merge;
typedef void merge_step(struct merge *merge);

struct account {
    struct merge *merge;
    struct hash128 actor;
    struct slice id;
    struct edge edge; /* the call's, with an arena for one read */
    struct persona_read read;
    struct customer_profile profile; /* no customer_id without one */
};

struct merge {
    struct edge_many *many;
    struct inventory_identity identity;
    struct account kept;
    struct account merged;
    merge_step *next;
    struct slice commands[COMMANDS_MAX]; /* of the next proposal */
    size_t command_count;
    enum status encoded;
    uint32_t moving; /* the merged account's first members */
};

static void merge_fail(struct merge *merge, enum status status, const char *field,
                       const char *message)
{
    EDGE_FAIL(&merge->many->edge, status, field, "%s%s%s", field,
              field[0] != '\0' ? ": " : "", message);
}

static void merge_cut_off(struct merge *merge, enum status status)
{
    if (status == STATUS_OUTCOME_UNKNOWN) {
        merge_fail(merge, status, "", "the merge may be incomplete; repeat the request");
    } else {
        edge_fail_status(&merge->many->edge, status);
    }
}

/* --- Reads and proposals ------------------------------------------------------------------ */

static void account_was_read(struct persona_read *read)
{
    struct merge *merge = CONTAINER_OF(read, struct account, read)->merge;
    if (read->status == STATUS_OK) {
        merge->next(merge);
    } else {
        merge_cut_off(merge, read->status);
    }
}

/* Waits until its links have settled. */
static void account_read(struct account *account, merge_step *next)
{
    arena_reset(account->edge.arena);
    account->merge->next = next;
    account->read.edge = &account->edge;
    account->read.query = (struct persona_query){
        .actor = account->actor, .wait = PERSONA_WAIT_ALL, .all_links = true};
    account->read.done = account_was_read;
    persona_read_start(&account->read);
}

/* Its request id is derived from the call's and from its content. */
static void proposal_add(struct merge *merge, struct customer_command command)
{
    struct arena *arena = merge->many->scatter.arena;
    struct slice *bytes = &merge->commands[merge->command_count++];
    enum status status = command_encode_customer(&command, arena, bytes);
    if (status == STATUS_OK) {
        const struct hash128 id = merge->identity.request_id;
        command.identity = (struct customer_identity){
            .kind = CUSTOMER_IDENTITY_REQUEST,
            .anchor =
                customer_hash(command.kind == CUSTOMER_UPSERT ? command.upsert.customer
                                                              : command.persona.actor),
            .request_id = hash128(*bytes, id.high ^ hash_mix(id.low)),
            .request_ms = merge->identity.request_ms};
        status = command_encode_customer(&command, arena, bytes);
    }
    merge->encoded = merge->encoded != STATUS_OK ? merge->encoded : status;
}

static void proposal_add_persona(struct merge *merge, struct persona_command persona)
{
    if (persona_same(persona.actor, merge->kept.actor)) {
        persona.actor_id = merge->kept.id;
    }
    proposal_add(merge,
                 (struct customer_command){.kind = customer_persona_kind(persona.op),
                                           .persona = persona});
}

static void proposal_applied(struct edge_many *many)
{
    struct merge *merge = many->user;
    const struct shard_request *proposal = many->scatter.parts[0];
    enum status status = STATUS_OK;
    for (size_t i = 0; i < proposal->command_count && status == STATUS_OK; i++) {
        status = shard_request_command_status(proposal, i);
        status = status == STATUS_NOT_FOUND ? STATUS_OK : status; /* unlinked meanwhile */
    }
    if (status == STATUS_OK) {
        merge->next(merge);
    } else if (status == STATUS_QUANTITY_LIMIT || status == STATUS_INVALID) {
        merge_fail(merge, STATUS_QUANTITY_LIMIT, "merged_customer_id",
                   "together the accounts have too many attributes, preferences or "
                   "links; delete some, "
                   "and repeat the merge in a new request");
    } else {
        merge_cut_off(merge, status);
    }
}

static void proposal_run(struct merge *merge, const struct account *account,
                         merge_step *next)
{
    size_t count = merge->command_count;
    if (count == 0) {
        next(merge);
    } else if (!edge_failed(&merge->many->edge, merge->encoded)) {
        struct shard_request *proposal =
            scatter_add(&merge->many->scatter, to_customer(account->actor));
        memcpy(shard_request_commands(proposal, count), merge->commands,
               count * sizeof merge->commands[0]);
        merge->command_count = 0;
        merge->next = next;
        edge_many_submit(merge->many, proposal_applied);
    }
}

/* --- The members --------------------------------------------------------------------------- */

static void merge_respond(struct merge *merge)
{
    struct edge *edge = &merge->many->edge;
    struct reply reply = {.arena = merge->many->scatter.arena};
    Souk__V1__MergeCustomersResponse response = SOUK__V1__MERGE_CUSTOMERS_RESPONSE__INIT;
    response.persona = persona_reply_message(&reply, &merge->kept.read);
    response.stamp = reply_stamp(&reply, &merge->kept.read.stamp);
    edge_reply_stamped(edge, NULL, &response.base, &merge->kept.read.stamp, 1, false);
}

static void members_claim(struct merge *merge);

static void members_read(struct merge *merge)
{
    account_read(&merge->merged, members_claim);
}

static void members_unlink(struct merge *merge)
{
    const struct persona_read *read = &merge->merged.read;
    uint32_t first = read->view.persona.profile_count;
    if (merge->moving == first) {
        merge_respond(merge);
        return;
    }
    for (uint32_t i = first; i < merge->moving; i++) {
        proposal_add_persona(merge,
                             (struct persona_command){.op = PERSONA_UNLINK,
                                                      .actor = read->members[i].owner,
                                                      .other = read->members[i].actor});
    }
    proposal_run(merge, &merge->merged, members_read);
}

static void members_claimed(struct merge *merge)
{
    account_read(&merge->kept, members_unlink);
}

static void members_claim(struct merge *merge)
{
    const struct persona_read *read = &merge->merged.read;
    const struct persona *persona = &read->view.persona;
    if (!persona->owned || !persona_same(persona->owner, merge->kept.actor)) {
        merge_fail(merge, STATUS_ALREADY_EXISTS, "merged_customer_id",
                   "it was merged with another account meanwhile");
        return;
    }
    merge->moving =
        read->member_count < MEMBERS_PER_STEP ? read->member_count : MEMBERS_PER_STEP;

    for (uint32_t i = 0; i < merge->moving; i++) {
        const struct persona_member *member = &read->members[i];
        proposal_add_persona(
            merge, (struct persona_command){
                       .op = PERSONA_LINK,
                       .actor = merge->kept.actor,
                       .other = member->actor,
                       .former = member->owner,
                       .name = member->id.size > 0 ? member->id : merge->merged.id,
                       .profile_id = member->profile_id,
                       .account = !member->visitor,
                       .account_ms = member->account_ms});
    }
    proposal_run(merge, &merge->kept, members_claimed);
}

/* --- The account --------------------------------------------------------------------------- */

static void account_linked(struct merge *merge)
{
    struct account *kept = &merge->kept;
    arena_reset(kept->edge.arena);
    merge->next = members_read;
    kept->read.query = (struct persona_query){.actor = kept->actor,
                                              .wait = PERSONA_WAIT_VISITOR,
                                              .visitor = merge->merged.actor};
    persona_read_start(&kept->read);
}

static void account_link(struct merge *merge)
{
    proposal_add_persona(
        merge, (struct persona_command){.op = PERSONA_LINK,
                                        .actor = merge->kept.actor,
                                        .other = merge->merged.actor,
                                        .name = merge->merged.id,
                                        .account = true,
                                        .account_ms = merge->merged.profile.create_ms});
    proposal_run(merge, &merge->kept, account_linked);
}

/* 1 + the place of a sub-profile among the persona's, or 0. */
static uint32_t profile_row(const struct persona *persona, struct slice profile_id)
{
    uint32_t row = persona->profile_count;
    while (row > 0 && !slice_equal(persona->profiles[row - 1], profile_id)) {
        row--;
    }
    return row;
}

static enum status add_preferences(struct merge *merge, uint32_t row)
{
    const struct persona_view *from = &merge->merged.read.view,
                              *to = &merge->kept.read.view;
    struct slice profile_id =
        row > 0 ? from->persona.profiles[row - 1] : slice_of(NULL, 0);
    uint32_t own_row = profile_row(&to->persona, profile_id);
    struct persona theirs, own;
    TRY(persona_decode(from->rows[row], &theirs));
    TRY(persona_decode(row == 0 || own_row > 0 ? to->rows[own_row] : slice_of(NULL, 0),
                       &own));
    for (uint32_t i = 0; i < theirs.preference_count; i++) {
        const struct persona_preference *preference = &theirs.preferences[i];
        bool has = false;
        for (uint32_t k = 0; k < own.preference_count; k++) {
            has = has || slice_equal(own.preferences[k].name, preference->name);
        }
        if (!has) {
            proposal_add_persona(merge,
                                 (struct persona_command){.op = PERSONA_PREFERENCE_SET,
                                                          .actor = merge->kept.actor,
                                                          .profile_id = profile_id,
                                                          .name = preference->name,
                                                          .effect = preference->effect,
                                                          .filter = preference->filter});
        }
    }
    return STATUS_OK;
}

static void add_profile(struct merge *merge)
{
    const struct customer_profile *theirs = &merge->merged.profile,
                                  *own = &merge->kept.profile;
    struct slice *names = arena_alloc(merge->many->scatter.arena,
                                      (theirs->attribute_count + 1) * sizeof *names);
    bool is_new = own->customer_id.size == 0;
    struct customer_upsert upsert = {
        .customer = merge->kept.actor,
        .profile = *theirs,
        .merges = true,
        .merged_names = names,
        .attributes_max = (uint32_t)merge->many->edge.service->settings->attributes_max,
        .personalization_kept = !is_new && !theirs->personalization_withdrawn,
        .evidence_kept = !is_new && !theirs->evidence_withdrawn,
        /* A profile cannot tell withdrawn marketing consent from one that was never granted. */
        .marketing_written = is_new || !theirs->marketing_granted};
    upsert.profile.customer_id = merge->kept.id;
    for (uint32_t i = 0; i < theirs->attribute_count; i++) {
        bool has = false;
        for (uint32_t k = 0; k < own->attribute_count; k++) {
            has = has || slice_equal(own->attributes[k].name, theirs->attributes[i].name);
        }
        names[upsert.merged_count] = theirs->attributes[i].name;
        upsert.merged_count += !has;
    }
    proposal_add(merge,
                 (struct customer_command){.kind = CUSTOMER_UPSERT, .upsert = upsert});
}

static void account_complete(struct merge *merge)
{
    const struct persona_view *theirs = &merge->merged.read.view;

    for (uint32_t row = 0; row <= theirs->persona.profile_count; row++) {
        if (edge_failed(&merge->many->edge, add_preferences(merge, row))) {
            return;
        }
    }
    if (merge->merged.profile.customer_id.size > 0) {
        add_profile(merge);
    }
    proposal_run(merge, &merge->kept, account_link);
}

/* --- Checks -------------------------------------------------------------------------------- */

static bool merge_fits(const struct merge *merge)
{
    const struct persona_read *reads[] = {&merge->kept.read, &merge->merged.read};
    const struct persona *theirs = &reads[1]->view.persona,
                         *own = &reads[0]->view.persona;
    uint32_t profiles = own->profile_count, accounts = 1, links = 1;
    for (uint32_t i = 0; i < theirs->profile_count; i++) {
        profiles += profile_row(own, theirs->profiles[i]) == 0;
    }
    for (unsigned r = 0; r < 2; r++) {
        for (uint32_t i = 0; i < reads[r]->member_count; i++) {
            links += reads[r]->members[i].profile_id.size == 0;
            accounts += reads[r]->members[i].profile_id.size == 0 &&
                        !reads[r]->members[i].visitor;
        }
    }
    return profiles <= PERSONA_PROFILES_MAX && accounts <= PERSONA_ACCOUNTS_MAX &&
           links <= PERSONA_LINKS_MAX + PERSONA_OLDER_LINKS_MAX;
}

static void merge_check(struct edge_many *many)
{
    struct merge *merge = many->user;
    struct shard_request *const *parts = many->scatter.parts;
    const struct persona *theirs = &merge->merged.read.view.persona;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        if (parts[p]->status != STATUS_NOT_FOUND &&
            edge_failed(&many->edge, parts[p]->status)) {
            return;
        }
    }
    merge->kept.profile = parts[0]->status == STATUS_OK ? parts[0]->answer.profile
                                                        : (struct customer_profile){0};
    merge->merged.profile = parts[1]->status == STATUS_OK ? parts[1]->answer.profile
                                                          : (struct customer_profile){0};
    if (merge->kept.read.view.persona.owned) {
        merge_fail(merge, STATUS_ALREADY_EXISTS, "customer_id",
                   "this account was merged into another; use that one's id");
    } else if (theirs->owned && !persona_same(theirs->owner, merge->kept.actor)) {
        merge_fail(merge, STATUS_ALREADY_EXISTS, "merged_customer_id",
                   "this account was merged into another; merge that one");
    } else if (theirs->owned) {
        account_linked(merge);
    } else if (parts[2]->status == STATUS_NOT_FOUND &&
               merge->merged.read.view.rows[0].size == 0) {
        merge_fail(merge, STATUS_NOT_FOUND, "merged_customer_id",
                   "nothing is stored under this id");
    } else if (!merge_fits(merge)) {
        merge_fail(merge, STATUS_QUANTITY_LIMIT, "merged_customer_id",
                   "a customer can have 16 sub-profiles, 16 merged accounts and 10,000 "
                   "links; delete some first");
    } else {
        account_complete(merge);
    }
}

static void merge_read_profiles(struct merge *merge)
{
    const struct replica_query queries[] = {
        {.kind = REPLICA_QUERY_PROFILE, .customer.customer = merge->kept.actor},
        {.kind = REPLICA_QUERY_PROFILE, .customer.customer = merge->merged.actor},
        {.kind = REPLICA_QUERY_HISTORY,
         .customer = {.customer = merge->merged.actor, .count = 1}}};
    for (size_t i = 0; i < sizeof queries / sizeof queries[0]; i++) {
        scatter_add(&merge->many->scatter, to_customer(queries[i].customer.customer))
            ->query = queries[i];
    }
    edge_many_submit(merge->many, merge_check);
}

static void merge_read_merged(struct merge *merge)
{
    account_read(&merge->merged, merge_read_profiles);
}

static enum status account_open(struct merge *merge, const char *field, const char *id,
                                struct account *out, struct problem *problem)
{
    const struct edge *edge = &merge->many->edge;
    TRY(check_id(field, id, &out->id, problem));
    out->merge = merge;
    out->actor = service_pseudonym(edge->service, SERVICE_ACTOR_CUSTOMER, out->id);
    out->edge = *edge;
    out->edge.arena = arena_child(edge->arena, 0);
    return STATUS_OK;
}

static enum status merge_open(struct merge *merge,
                              const Souk__V1__MergeCustomersRequest *request,
                              struct problem *problem)
{
    struct edge *edge = &merge->many->edge;
    TRY(EDGE_IDENTITY(edge, request, &merge->identity, problem));
    TRY(account_open(merge, "customer_id", request->customer_id, &merge->kept, problem));
    TRY(account_open(merge, "merged_customer_id", request->merged_customer_id,
                     &merge->merged, problem));
    return slice_equal(merge->kept.id, merge->merged.id)
               ? problem_set(problem, STATUS_INVALID, "merged_customer_id",
                             "merged_customer_id: must differ from customer_id")
               : STATUS_OK;
}

RPC_INTAKE(MergeCustomers, edge_many, many)
{
    struct merge *merge = many->user = arena_zalloc(many->scatter.arena, sizeof *merge);
    merge->many = many;
    TRY(merge_open(merge, request, problem));
    account_read(&merge->kept, merge_read_merged);
    return STATUS_OK;
}
