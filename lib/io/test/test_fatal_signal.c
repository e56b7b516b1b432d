/* SPDX-License-Identifier: Apache-2.0 */
#include "io/fatal_signal.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "testkit/test.h"

struct crash {
    int number;
    bool json;
    void (*earlier)(int number, siginfo_t *info, void *context); /* may be NULL */
    void (*run)(const struct crash *c);
    int status;
    char output[3 * LOG_LINE_SIZE_MAX];
};

static void crash_in_child(const struct crash *c)
{
    struct sigaction earlier = {.sa_handler = SIG_DFL}; /* in place of a sanitizer's handler */
    if (c->earlier != NULL) {
        earlier = (struct sigaction){.sa_sigaction = c->earlier, .sa_flags = SA_SIGINFO};
    }
    CHECK(sigaction(c->number, &earlier, NULL) == 0);
    CHECK(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}) == 0);
    fatal_signal_install(&(struct log){.node = "n~1", .json = c->json});
    c->run(c);
    _exit(0);
}

static void run_crash(struct crash *c)
{
    int ends[2];
    REQUIRE(pipe(ends) == 0);
    pid_t child = fork();
    REQUIRE(child >= 0);
    if (child == 0) {
        CHECK(dup2(ends[1], STDERR_FILENO) >= 0);
        crash_in_child(c);
    }
    (void)close(ends[1]);
    size_t size = 0;
    for (ssize_t more = 1; more > 0; size += more > 0 ? (size_t)more : 0) {
        more = read(ends[0], c->output + size, sizeof c->output - 1 - size);
    }
    (void)close(ends[0]);
    char *emulator_report = strstr(c->output, "qemu: uncaught");
    if (emulator_report != NULL) {
        *emulator_report = '\0';
    }
    REQUIRE(waitpid(child, &c->status, 0) == child);
}

static bool ended_by(const struct crash *c, int number)
{
    return WIFSIGNALED(c->status) && WTERMSIG(c->status) == number;
}

static void raise_signal(const struct crash *c)
{
    (void)raise(c->number);
}

static void raise_in_statement(const struct crash *c)
{
    fatal_signal_set_statement("create table");
    (void)raise(c->number);
}

TEST(fatal_signal, each_signal_is_logged_and_still_ends_the_process)
{
    static const int numbers[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT};
    static const char *const lines[] = {"signal=SIGSEGV statement=\"none\"\n", "signal=SIGBUS ",
                                        "signal=SIGILL ", "signal=SIGFPE ", "signal=SIGABRT "};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        struct crash c = {.number = numbers[i], .run = raise_signal};
        run_crash(&c);
        EXPECT(ended_by(&c, numbers[i]));
        EXPECT(strncmp(c.output, "20", 2) == 0);
        EXPECT_CONTAINS(c.output, "Z error node=n~1 node fatal-signal signal=");
        EXPECT_CONTAINS(c.output, lines[i]);
        EXPECT_CONTAINS(c.output, "Z error node=n~1 node fatal-backtrace frames=\"");
        EXPECT_CONTAINS(c.output, " test_fatal_signal+0x");
    }
}

TEST(fatal_signal, a_json_log_gets_objects)
{
    struct crash c = {.number = SIGABRT, .json = true, .run = raise_in_statement};
    run_crash(&c);
    EXPECT(strncmp(c.output, "{\"time\":\"20", strlen("{\"time\":\"20")) == 0);
    EXPECT_CONTAINS(c.output,
                    "Z\",\"level\":\"error\",\"node\":\"n~1\",\"room\":\"node\",\"verb\":"
                    "\"fatal-signal\",\"signal\":\"SIGABRT\",\"statement\":\"create table\"}\n{");
    EXPECT_CONTAINS(c.output, "\"verb\":\"fatal-backtrace\",\"frames\":\"");
    EXPECT_STR(c.output + strlen(c.output) - 3, "\"}\n");
}

#ifdef __has_feature
#if __has_feature(thread_sanitizer)
#define HANGS_ON_OVERFLOW /* ThreadSanitizer does, so its build leaves this test out */
#endif
#endif

#ifndef HANGS_ON_OVERFLOW
/* NOLINTNEXTLINE(misc-no-recursion): it must overflow the stack */
static size_t descend(size_t depth)
{
    volatile size_t kept = depth;
    return depth < SIZE_MAX ? descend(depth + 1) + kept : 0;
}

static void *overflow(void *unused)
{
    void *stack = fatal_signal_stack_open();
    fatal_signal_set_statement("select");
    CHECK(descend(0) == 0);
    fatal_signal_stack_close(stack);
    return unused;
}

static void overflow_a_thread(const struct crash *c)
{
    (void)c;
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, overflow, NULL) == 0);
    CHECK(pthread_join(thread, NULL) == 0);
}

TEST(fatal_signal, a_stack_overflow_is_logged_with_the_statement_of_its_thread)
{
    struct crash c = {.number = SIGSEGV, .run = overflow_a_thread};
    run_crash(&c);
    EXPECT(ended_by(&c, SIGSEGV));
    EXPECT_CONTAINS(c.output, "signal=SIGSEGV statement=\"select\"\n");
    EXPECT_CONTAINS(c.output, " test_fatal_signal+0x");
}
#endif

static void report_like_a_sanitizer(int number, siginfo_t *info, void *context)
{
    (void)context;
    _exit(info->si_signo == number ? 23 : 1);
}

TEST(fatal_signal, an_earlier_handler_runs_after_the_log_lines)
{
    struct crash c = {.number = SIGBUS, .earlier = report_like_a_sanitizer, .run = raise_signal};
    run_crash(&c);
    EXPECT(WIFEXITED(c.status) && WEXITSTATUS(c.status) == 23);
    EXPECT_CONTAINS(c.output, "fatal-backtrace");
}
