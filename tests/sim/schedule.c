/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/schedule.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "tests/sim/chance.h"
#include "tests/sim/network.h"
#include "tests/sim/plot.h"

enum {
    LINE_BYTES = 256,
    NAME_BYTES = 32,
    LEAST_LENGTH_US = 100000,
};

static const struct {
    const char *name;
    unsigned profile;
    uint64_t longest_us;
} fault_table[SIM_FAULT_KINDS] = {
#define FAULT_ROW(id, text, profile, longest)                                            \
    {text, SIM_PROFILE_##profile, (uint64_t)(longest)*1000},
    SIM_FAULT_TABLE(FAULT_ROW)
#undef FAULT_ROW
};

static const struct {
    const char *name;
    enum sim_profile profile;
} profile_table[] = {
    {"calm", SIM_PROFILE_CALM},   {"crash", SIM_PROFILE_CRASH},
    {"net", SIM_PROFILE_NET},     {"disk", SIM_PROFILE_DISK},
    {"all", SIM_PROFILE_ALL},     {"scale", SIM_PROFILE_SCALE},
    {"split", SIM_PROFILE_SPLIT}, {"readers", SIM_PROFILE_READERS},
};

const char *sim_fault_name(enum sim_fault_kind kind)
{
    return fault_table[kind].name;
}

bool sim_fault_is_of(enum sim_fault_kind kind, enum sim_profile profile)
{
    return (fault_table[kind].profile & profile) != 0;
}

bool sim_profile_parse(const char *name, enum sim_profile *out_profile)
{
    for (size_t i = 0; i < sizeof profile_table / sizeof profile_table[0]; i++) {
        if (strcmp(profile_table[i].name, name) == 0) {
            *out_profile = profile_table[i].profile;
            return true;
        }
    }
    return false;
}

const char *sim_profile_name(enum sim_profile profile)
{
    for (size_t i = 0; i < sizeof profile_table / sizeof profile_table[0]; i++) {
        if (profile_table[i].profile == profile) {
            return profile_table[i].name;
        }
    }
    return "?";
}

void schedule_init(struct sim_schedule *schedule)
{
    memset(schedule, 0, sizeof *schedule);
}

void schedule_close(struct sim_schedule *schedule)
{
    free(schedule->faults);
    memset(schedule, 0, sizeof *schedule);
}

void schedule_add(struct sim_schedule *schedule, const struct sim_fault *fault)
{
    void *faults = schedule->faults;
    memory_reserve(&faults, &schedule->capacity, schedule->count + 1, sizeof *fault);
    schedule->faults = faults;
    schedule->faults[schedule->count++] = *fault;
}

void schedule_copy(struct sim_schedule *to, const struct sim_schedule *from)
{
    *to = (struct sim_schedule){.seed = from->seed,
                                .profile = from->profile,
                                .nodes = from->nodes,
                                .spares = from->spares,
                                .minutes = from->minutes};
    for (size_t i = 0; i < from->count; i++) {
        schedule_add(to, &from->faults[i]);
    }
}

static enum sim_fault_kind draw_kind(struct rng *rng, enum sim_profile profile)
{
    for (;;) {
        enum sim_fault_kind kind = (enum sim_fault_kind)rng_below(rng, SIM_FAULT_SPLIT);
        if (sim_fault_is_of(kind, profile)) {
            return kind;
        }
    }
}

unsigned schedule_spares(enum sim_profile profile, unsigned nodes)
{
    if ((profile & SIM_PROFILE_MANAGED) != 0) {
        return SIM_NODES_MAX - nodes < 3 ? SIM_NODES_MAX - nodes : 3;
    }
    bool members_change = (profile & SIM_PROFILE_CRASH) != 0;
    return members_change && nodes > 1 && nodes < SIM_NODES_MAX ? 1 : 0;
}

void schedule_draw(struct sim_schedule *schedule, uint64_t seed, enum sim_profile profile,
                   unsigned nodes, uint64_t minutes)
{
    struct rng rng;
    uint64_t end_us = minutes * 60000000;
    unsigned spares = schedule_spares(profile, nodes);
    *schedule = (struct sim_schedule){.seed = seed,
                                      .profile = profile,
                                      .nodes = nodes,
                                      .spares = spares,
                                      .minutes = minutes};
    sim_stream_init(&rng, seed, SIM_STREAM_NEMESIS);
    uint64_t at_us = 0;
    while (profile != SIM_PROFILE_CALM && schedule->count < SIM_FAULTS_MAX) {
        at_us += sim_wait(&rng, SIM_FAULT_MEAN_US);
        struct sim_fault fault = {.at_us = at_us / 1000 * 1000,
                                  .kind = draw_kind(&rng, profile),
                                  .target = (uint32_t)rng_below(&rng, nodes + spares)};
        uint64_t longest_us = fault_table[fault.kind].longest_us;
        fault.length_us =
            longest_us == 0
                ? 0
                : sim_between(&rng, LEAST_LENGTH_US, longest_us) / 1000 * 1000;
        fault.detail = rng_next(&rng);
        if (at_us >= end_us) {
            break;
        }
        schedule_add(schedule, &fault);
    }
    plot_draw(schedule);
}

/* --- As text --------------------------------------------------------------------------- */

void schedule_write(const struct sim_schedule *schedule, FILE *file)
{
    fprintf(file,
            "world seed=%" PRIu64 " profile=%s nodes=%u minutes=%" PRIu64 " spares=%u\n",
            schedule->seed, sim_profile_name(schedule->profile), schedule->nodes,
            schedule->minutes, schedule->spares);
    for (size_t i = 0; i < schedule->count; i++) {
        const struct sim_fault *fault = &schedule->faults[i];
        fprintf(file, "%" PRIu64 " %s %u %" PRIu64 " %" PRIu64 "\n", fault->at_us / 1000,
                sim_fault_name(fault->kind), fault->target, fault->length_us / 1000,
                fault->detail);
    }
}

static bool read_world(struct sim_schedule *schedule, const char *line)
{
    char profile[NAME_BYTES];
    int found = sscanf(line,
                       "world seed=%" SCNu64 " profile=%31s nodes=%u minutes=%" SCNu64
                       " spares=%u",
                       &schedule->seed, profile, &schedule->nodes, &schedule->minutes,
                       &schedule->spares);
    return found >= 4 && schedule->nodes >= 1 && schedule->nodes <= SIM_NODES_MAX &&
           schedule->spares <= SIM_NODES_MAX - schedule->nodes &&
           sim_profile_parse(profile, &schedule->profile) &&
           ((schedule->profile & SIM_PROFILE_MANAGED) == 0 || schedule->nodes >= 3);
}

static bool read_fault(struct sim_schedule *schedule, const char *line)
{
    char name[NAME_BYTES];
    struct sim_fault fault = {0};
    if (schedule->count == SIM_FAULTS_MAX ||
        sscanf(line, "%" SCNu64 " %31s %u %" SCNu64 " %" SCNu64, &fault.at_us, name,
               &fault.target, &fault.length_us, &fault.detail) != 5) {
        return false;
    }
    unsigned kind = 0;
    while (kind < SIM_FAULT_KINDS && strcmp(fault_table[kind].name, name) != 0) {
        kind++;
    }
    if (kind == SIM_FAULT_KINDS || fault.target >= schedule->nodes + schedule->spares) {
        return false;
    }
    fault.kind = (enum sim_fault_kind)kind;
    fault.at_us *= 1000;
    fault.length_us *= 1000;
    schedule_add(schedule, &fault);
    return true;
}

/* The next line, without its end. Of a longer one the rest is passed over: that is a
 * comment, or cannot be read anyway. */
static bool next_line(FILE *file, char line[LINE_BYTES])
{
    if (fgets(line, LINE_BYTES, file) == NULL) {
        return false;
    }
    if (strchr(line, '\n') == NULL) {
        for (int byte = fgetc(file); byte != '\n' && byte != EOF;) {
            byte = fgetc(file);
        }
    }
    return true;
}

enum status schedule_read(struct sim_schedule *schedule, FILE *file,
                          struct problem *problem)
{
    char line[LINE_BYTES];
    bool begun = false;
    schedule_init(schedule);
    for (unsigned number = 1; next_line(file, line); number++) {
        if (line[0] == '#' || line[0] == '\n') {
            continue;
        }
        bool good = begun ? read_fault(schedule, line) : read_world(schedule, line);
        begun = true;
        if (!good) {
            return problem_set(problem, STATUS_INVALID, "schedule",
                               "line %u is not `at_ms kind target length_ms detail`",
                               number);
        }
    }
    return begun ? STATUS_OK
                 : problem_set(problem, STATUS_INVALID, "schedule", "no line `world`");
}
