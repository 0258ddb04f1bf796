/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/seeds.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/hash.h"

/* Rejects what can never be reached, which a node would otherwise retry for ever. */
static enum status seed_check(const char *address, struct problem *problem)
{
    const char *colon = strrchr(address, ':');
    bool url = strncmp(address, "http://", strlen("http://")) == 0 ||
               strncmp(address, "https://", strlen("https://")) == 0;
    if (!url && (colon == NULL || strchr(colon, ']') != NULL)) {
        return STATUS_OK; /* the resolver has a default port */
    }
    char *end = NULL;
    long port = url ? 0 : strtol(colon + 1, &end, 10);
    if (port < 1 || port > UINT16_MAX || *end != '\0') {
        return problem_set(
            problem, STATUS_INVALID, "join",
            "join takes HOST:PORT with the number of a node's peer port, as in "
            "10.0.0.1:7401, not '%.200s'",
            address);
    }
    return STATUS_OK;
}

enum status seeds_parse(const char *text, struct seeds *out_seeds,
                        struct problem *problem)
{
    struct seeds seeds = {0};
    while (*(text += strspn(text, ", ")) != '\0') {
        size_t size = strcspn(text, ", ");
        if (seeds.count == SEEDS_MAX || size > DIRECTORY_ADDRESS_BYTES_MAX) {
            return problem_set(problem, STATUS_INVALID, "join",
                               "join takes at most %d addresses of at most %d bytes each",
                               SEEDS_MAX, DIRECTORY_ADDRESS_BYTES_MAX);
        }
        char *address = seeds.addresses[seeds.count];
        memcpy(address, text, size);
        TRY(seed_check(address, problem));
        for (size_t i = 0; i < seeds.count; i++) {
            if (strcmp(seeds.addresses[i], address) == 0) {
                return problem_set(problem, STATUS_INVALID, "join",
                                   "join lists %.200s twice", address);
            }
        }
        seeds.digest = hash64(slice_of(text, size), seeds.digest);
        seeds.count++;
        text += size;
    }
    *out_seeds = seeds;
    return STATUS_OK;
}

static bool seeds_include_self(const struct seeds_survey *survey)
{
    for (size_t i = 0; i < survey->seeds->count; i++) {
        if (survey->views[i].state == SEED_WAITING &&
            survey->views[i].instance == survey->instance) {
            return true;
        }
    }
    return false;
}

/* `members` are the views that belong to a cluster; there is at least one. */
static struct seeds_verdict seeds_choose(const struct seeds_survey *survey,
                                         const size_t *members, size_t count)
{
    uint64_t cluster = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t other = survey->views[members[i]].cluster;
        if (cluster != 0 && other != 0 && other != cluster) {
            return (struct seeds_verdict){SEEDS_WAIT_TWO_CLUSTERS, members[i]};
        }
        cluster = other != 0 ? other : cluster;
    }
    /* A new cluster takes a second seed before anyone else. Otherwise it could outlive the
     * disk of its only seed, while all seeds are empty and create another. */
    if (count == 1 && survey->views[members[0]].node_count == 1 &&
        survey->seeds->count > 1 && !seeds_include_self(survey)) {
        return (struct seeds_verdict){SEEDS_WAIT_SECOND_SEED, members[0]};
    }
    return (struct seeds_verdict){SEEDS_JOIN, members[survey->attempt % count]};
}

/* No view is a member. */
static struct seeds_verdict seeds_consider_creating(const struct seeds_survey *survey)
{
    const struct seed_view *views = survey->views;
    bool several = false;
    size_t creator = 0;
    for (size_t i = 0; i < survey->seeds->count; i++) {
        if (views[i].state == SEED_SILENT) {
            return (struct seeds_verdict){SEEDS_WAIT_SILENT, i};
        }
        if (views[i].contacted) {
            return (struct seeds_verdict){SEEDS_WAIT_CONTACTED, i};
        }
        if (views[i].seeds_digest != survey->seeds->digest) {
            return (struct seeds_verdict){SEEDS_WAIT_LISTS_DIFFER, i};
        }
        if (views[i].has_store && views[creator].has_store &&
            views[i].instance != views[creator].instance) {
            return (struct seeds_verdict){SEEDS_WAIT_TWO_STORES, i};
        }
        creator = views[i].has_store ? i : creator;
        several = several || views[i].instance != views[0].instance;
    }
    if (!several) {
        return (struct seeds_verdict){SEEDS_WAIT_ALONE, 0};
    }
    return (struct seeds_verdict){
        views[creator].instance == survey->instance ? SEEDS_CREATE : SEEDS_WAIT_CREATOR,
        creator};
}

struct seeds_verdict seeds_decide(const struct seeds_survey *survey)
{
    size_t members[2 * SEEDS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < survey->view_count && count < 2 * (size_t)SEEDS_MAX; i++) {
        if (i == survey->seeds->count && count > 0) {
            break; /* whoever else made contact does not overrule the seeds */
        }
        if (survey->views[i].state == SEED_MEMBER) {
            members[count++] = i;
        }
    }
    return count > 0 ? seeds_choose(survey, members, count)
                     : seeds_consider_creating(survey);
}

const char *seeds_reason(enum seeds_action action)
{
    static const char *const reasons[] = {
        [SEEDS_JOIN] = "is a member",
        [SEEDS_CREATE] = "creates the cluster unless a member of one makes contact first",
        [SEEDS_WAIT_SILENT] = "does not answer",
        [SEEDS_WAIT_CONTACTED] = "has no cluster, but a member of one has contacted it",
        [SEEDS_WAIT_LISTS_DIFFER] =
            "has a different seed list; give every node the same --join, seeds included",
        [SEEDS_WAIT_ALONE] =
            ("is the only seed; a new cluster needs two seeds "
             "in --join, or souk cluster init on a node started without it"),
        [SEEDS_WAIT_TWO_STORES] =
            "holds a standalone store, and so does another seed; empty one",
        [SEEDS_WAIT_CREATOR] = "has not created the cluster yet",
        [SEEDS_WAIT_TWO_CLUSTERS] =
            "belongs to a different cluster than another seed; correct --join",
        [SEEDS_WAIT_SECOND_SEED] = "is the only member; a second seed has to join first",
    };
    return reasons[action];
}
