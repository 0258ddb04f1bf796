/* SPDX-License-Identifier: Apache-2.0 */
/*
 * soukd, a node of a Souk store: reads its settings, starts, waits for a signal, stops in
 * order. Exit codes: 0 after SIGTERM or SIGINT, 1 could not start, 2 usage.
 */
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "server/node/config.h"
#include "server/node/crash_log.h"
#include "server/node/node.h"
#include "server/node/permissions.h"
#include "server/restore/restore.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/build_info.h"
#include "shard/base/log.h"
#include "shard/base/mutant.h"
#include "shard/base/sanitizer.h"
#include "shard/base/working_memory.h"

enum {
    MAIN_EXIT_FAILED = 1,
    MAIN_EXIT_USAGE = 2,
};

static void main_print(const struct buffer *text)
{
    if (text->size > 0) {
        fwrite(text->data, 1, text->size, stdout);
    }
}

/* Prints what was asked for and says whether that was all. */
static bool main_only_prints(const struct settings *settings,
                             const struct config_flags *flags)
{
    struct buffer text;
    buffer_init(&text);
    if (flags->help) {
        config_print_help(&text);
    } else if (flags->version) {
        printf("soukd %s (%s)\n", build_info()->version, build_info()->commit);
    } else if (flags->print_config) {
        config_print(settings, &text);
    }
    main_print(&text);
    buffer_close(&text);
    return flags->help || flags->version || flags->print_config;
}

#ifdef SOUK_MUTANTS
static bool main_pick_mutant(void)
{
    const char *name = getenv("SOUK_MUTANT");
    if (name == NULL || name[0] == '\0') {
        return true;
    }
    if (!mutant_pick(name)) {
        fprintf(stderr, "soukd: there is no planted fault '%s'\n", name);
        return false;
    }
    log_event(LOG_WARN, "a fault is planted in this build", LOG_STRING("fault", name));
    return true;
}
#endif

/* Signals are waited for, never handled: blocked before the first thread starts. */
static void main_block_signals(sigset_t *out_set)
{
    signal(SIGPIPE, SIG_IGN);
    sigemptyset(out_set);
    sigaddset(out_set, SIGTERM);
    sigaddset(out_set, SIGINT);
    pthread_sigmask(SIG_BLOCK, out_set, NULL);
}

/* While the node stops: a second signal ends the process at once. */
static void *main_watch(void *argument)
{
    int number = 0;
    sigwait(argument, &number);
    fprintf(stderr, "soukd: stopped at once, on a second signal\n");
    _exit(MAIN_EXIT_FAILED);
}

/* The signal that ends the node; 0: it wants to start again. */
static int main_wait(const struct node *node, const sigset_t *signals)
{
    const struct timespec second = {.tv_sec = 1};
    int number;
    while ((number = sigtimedwait(signals, NULL, &second)) < 0) {
        if (node_wants_restart(node)) {
            return 0;
        }
    }
    return number;
}

/* Keeps the process id, so that a supervisor notices nothing. Blocked signals stay pending. */
static int main_exec(char **argv)
{
    char program[PATH_MAX] = "";
    if (readlink("/proc/self/exe", program, sizeof program - 1) > 0) {
        execv(program, argv);
    }
    execvp(argv[0], argv); /* the file was replaced since the start */
    fprintf(stderr, "soukd: cannot restart: %s; start it again\n", strerror(errno));
    return MAIN_EXIT_FAILED;
}

static int main_restart(struct node *node, char **argv)
{
    log_event(LOG_INFO, "restarting", LOG_STRING("why", "to rejoin the cluster"));
    node_stop(node);
    return main_exec(argv);
}

static int main_serve(const struct settings *settings, char **argv)
{
    struct node *node = NULL;
    struct problem problem;
    sigset_t signals;
    pthread_t watcher;
    main_block_signals(&signals);
    if (node_start(settings, &problem, &node) != STATUS_OK) {
        fprintf(stderr, "soukd: cannot start: %s\n", problem.message);
        return MAIN_EXIT_FAILED;
    }
    int number = main_wait(node, &signals);
    if (number == 0) {
        return main_restart(node, argv);
    }
    log_event(LOG_INFO, "stopping", LOG_STRING("signal", strsignal(number)));
    if (pthread_create(&watcher, NULL, main_watch, &signals) == 0) {
        pthread_detach(watcher);
    }
    node_stop(node);
    DASSERT(working_memory_used() == 0);
    log_event(LOG_INFO, "stopped", LOG_U64("pid", (uint64_t)getpid()));
    return EXIT_SUCCESS;
}

/* Set for the process that main_exec becomes: it has the same arguments. */
#define MAIN_RESTORED_VARIABLE "SOUKD_RESTORED"

static bool main_restore(const struct settings *settings,
                         const struct config_flags *flags)
{
    const struct recover_options options = {.others = flags->recover_from,
                                            .backup = flags->recover_to,
                                            .stop_before = flags->stop_before,
                                            .accept_missing_shards =
                                                flags->accept_missing_shards,
                                            .rewind_time = flags->rewind_time != NULL};
    const struct restore_options restore = {.backup = flags->restore,
                                            .manifest = flags->manifest,
                                            .until = flags->until,
                                            .rewind_time = options.rewind_time};
    struct problem problem = {0};
    struct applying crashes[CRASH_LOG_ENTRIES_MAX];
    enum status status;
    crash_log_watch(NULL);
    if (settings->dir[0] == '\0') {
        status = problem_set(&problem, STATUS_INVALID, "dir",
                             "name the data directory with --dir DIR");
    } else if (flags->recover && flags->stop_before == NULL &&
               crash_log_read(settings->dir, crashes) > 0) {
        status = problem_set(&problem, STATUS_INVALID, "recover",
                             "a log entry crashes this build, and nothing was changed; "
                             "use a build with a fix, or give up that entry and the "
                             "shard's later ones with --stop-before %llu:%llu",
                             (unsigned long long)crashes[0].shard_id,
                             (unsigned long long)crashes[0].index);
    } else if (options.rewind_time &&
               restore_check_clock(flags->rewind_time, system_clock_wall_ms(),
                                   &problem) != STATUS_OK) {
        status = problem.status;
    } else if (flags->manifest != NULL) {
        status = restore_onto_cluster(settings, &restore, &problem);
    } else {
        status = flags->recover ? restore_survivors(settings, &options, &problem)
                                : restore_backup(settings, &restore, &problem);
    }
    if (status != STATUS_OK) {
        permissions_explain(settings->dir, status, &problem);
        fprintf(stderr, "soukd: cannot %s: %s\n", flags->recover ? "recover" : "restore",
                problem.message);
    } else if (flags->recover_to == NULL) {
        permissions_warn_of_owner(settings->dir);
    }
    return status == STATUS_OK && setenv(MAIN_RESTORED_VARIABLE, "1", 1) == 0;
}

int main(int argc, char **argv)
{
    struct settings settings;
    struct config_flags flags;
    struct config_error error;
    settings_init(&settings);
    if (config_read_flags(&settings, argc, argv, &flags, &error) != STATUS_OK) {
        fprintf(stderr, "soukd: %s\n", error.text);
        return MAIN_EXIT_USAGE;
    }
    if (main_only_prints(&settings, &flags)) {
        return EXIT_SUCCESS;
    }
    node_setup_log(&settings);
    node_setup_resolver(&settings);
    assert_invariants = ADDRESS_SANITIZER && getenv("SOUK_TEST_INVARIANTS") != NULL;
#ifdef SOUK_MUTANTS
    if (!main_pick_mutant()) {
        return MAIN_EXIT_USAGE;
    }
#endif
    bool restores = (flags.restore != NULL || flags.recover) &&
                    getenv(MAIN_RESTORED_VARIABLE) == NULL;
    if (restores && !main_restore(&settings, &flags)) {
        return MAIN_EXIT_FAILED;
    }
    if (flags.no_serve || flags.recover_to != NULL) {
        return EXIT_SUCCESS;
    }
    crash_log_watch(settings.dir[0] != '\0' ? settings.dir : NULL);
    /* gRPC's threads from the restore would not have the signals blocked. */
    return restores && flags.manifest != NULL ? main_exec(argv)
                                              : main_serve(&settings, argv);
}
