/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"

#include <ftw.h>
#include <stdarg.h>
#include <unistd.h>

#include "shard/base/assert.h"
#include "shard/base/mutant.h"

#ifndef SOUK_SOURCE_DIR
#error "SOUK_SOURCE_DIR names the top of the source tree"
#endif

enum {
    TEST_FOLDERS_MAX = 256,
    TEST_PATH_BYTES = 512,
    TEST_ROUNDS_DIVISOR = 5,
};

void (*test_instead)(const char *message);

static char test_folders[TEST_FOLDERS_MAX][TEST_PATH_BYTES];
static unsigned test_folder_count;
static pid_t test_folder_owner;

/* A constructor, because Criterion owns main() and runs each case in a new process. */
__attribute__((constructor)) static void test_set_up_process(void)
{
    assert_invariants = true;
#ifdef SOUK_MUTANTS
    const char *name = getenv("SOUK_MUTANT");
    if (name != NULL && !mutant_pick(name)) {
        fprintf(stderr, "SOUK_MUTANT: no mutant is named '%s'\n", name);
        exit(2);
    }
#endif
}

static int test_remove(const char *path, const struct stat *info, int kind,
                       struct FTW *place)
{
    (void)info;
    (void)kind;
    (void)place;
    return remove(path);
}

static void test_remove_folders(void)
{
    if (getpid() != test_folder_owner) {
        return;
    }
    for (unsigned i = 0; i < test_folder_count; i++) {
        nftw(test_folders[i], test_remove, 16, FTW_DEPTH | FTW_PHYS);
    }
}

unsigned test_rounds(unsigned all)
{
#if defined(__SANITIZE_ADDRESS__)
    const char *wish = getenv("SOUK_TEST_LONG");
    if (wish == NULL || wish[0] == '\0') {
        return (all + TEST_ROUNDS_DIVISOR - 1) / TEST_ROUNDS_DIVISOR;
    }
#endif
    return all;
}

const char *test_folder(void)
{
    const char *parent = getenv("TMPDIR");
    char *path;
    if (test_folder_owner != getpid()) {
        test_folder_owner = getpid();
        test_folder_count = 0;
        atexit(test_remove_folders);
    }
    ASSERT(test_folder_count < TEST_FOLDERS_MAX);
    path = test_folders[test_folder_count++];
    snprintf(path, TEST_PATH_BYTES, "%s/souk-test-XXXXXX", parent ? parent : "/tmp");
    ASSERT(mkdtemp(path) != NULL);
    return path;
}

const char *test_source(const char *path)
{
    static char full[TEST_PATH_BYTES];
    snprintf(full, sizeof full, "%s/tests/%s", SOUK_SOURCE_DIR, path);
    return full;
}

#if TEST_PLAIN
#include <fnmatch.h>
#include <setjmp.h>
#include <sys/wait.h>

enum test_result {
    TEST_PASSED,
    TEST_FAILED,
    TEST_SKIPPED = 77,
};

static struct test_case *test_cases;
static const struct test_case *test_running;
static FILE *test_tap;
static jmp_buf test_return;

void test_register(struct test_case *test)
{
    test->next = test_cases;
    test_cases = test;
}

_Noreturn void test_fail(const char *file, int line, const char *format, ...)
{
    char message[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    if (test_instead != NULL) {
        test_instead(message);
    }
    fprintf(stderr, "%s:%d: %s\n", file, line, message);
    longjmp(test_return, TEST_FAILED);
}

_Noreturn void test_skip(const char *why)
{
    fprintf(test_tap != NULL ? test_tap : stderr, "ok - %s::%s # SKIP %s\n",
            test_running->suite, test_running->name, why);
    longjmp(test_return, TEST_SKIPPED);
}

/* Its own frame, so that no local variable of main lives across the longjmp. */
static int test_run(const struct test_case *test)
{
    switch (setjmp(test_return)) {
    case 0:
        test->body();
        return TEST_PASSED;
    case TEST_SKIPPED:
        return TEST_SKIPPED;
    default:
        return TEST_FAILED;
    }
}

/* Under AddressSanitizer in a child, whose exit looks for leaks. */
static int test_isolated(const struct test_case *test)
{
    test_running = test;
#if defined(__SANITIZE_ADDRESS__)
    int status;
    (void)fflush(NULL);
    pid_t child = fork();
    if (child == 0) {
        exit(test_run(test));
    }
    ASSERT(child > 0 && waitpid(child, &status, 0) == child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : TEST_FAILED;
#else
    return test_run(test);
#endif
}

/* Speaks Criterion's --tap=FILE and --filter=PATTERN, so that the driver counts both runners alike. */
int main(int argc, char **argv)
{
    unsigned passed = 0, failed = 0;
    const char *filter = "*";
    for (int i = 1; i < argc; i++) {
        if (strncmp(argv[i], "--tap=", 6) == 0) {
            test_tap = fopen(argv[i] + 6, "w");
            ASSERT(test_tap != NULL);
        } else if (strncmp(argv[i], "--filter=", 9) == 0) {
            filter = argv[i] + 9;
        } else if (strcmp(argv[i], "--list") == 0) {
            for (struct test_case *test = test_cases; test != NULL; test = test->next) {
                printf("%s: 1 test\n`-- %s\n", test->suite, test->name);
            }
            return 0;
        }
    }
    for (struct test_case *test = test_cases; test != NULL; test = test->next) {
        char path[TEST_PATH_BYTES];
        snprintf(path, sizeof path, "%s/%s", test->suite, test->name);
        if (fnmatch(filter, path, FNM_EXTMATCH) != 0) {
            continue;
        }
        int result = test_isolated(test);
        if (result == TEST_SKIPPED) {
            continue;
        }
        bool held = result == TEST_PASSED;
        passed += held;
        failed += !held;
        if (test_tap != NULL) {
            fprintf(test_tap, "%sok - %s::%s\n", held ? "" : "not ", test->suite,
                    test->name);
        }
        if (!held) {
            fprintf(stderr, "FAIL %s::%s\n", test->suite, test->name);
        }
    }
    if (test_tap != NULL) {
        fclose(test_tap);
    }
    fprintf(stderr,
            "[====] Synthesis: Tested: %u | Passing: %u | Failing: %u | "
            "Crashing: 0\n",
            passed + failed, passed, failed);
    return failed > 0;
}
#else
_Noreturn void test_fail(const char *file, int line, const char *format, ...)
{
    char message[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    if (test_instead != NULL) {
        test_instead(message);
    }
    cr_assert_fail("%s:%d: %s", file, line, message);
    abort();
}

_Noreturn void test_skip(const char *why)
{
    cr_skip_test("%s", why);
    abort();
}
#endif
