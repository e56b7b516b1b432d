/* SPDX-License-Identifier: Apache-2.0 */
/* The handler for fatal signals. Its log lines and the addresses of loaded code are prepared at
 * installation, so the handler only fills in values and writes them. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): dl_iterate_phdr */
#endif
#include "io/fatal_signal.h"

#include <errno.h>
#include <execinfo.h>
#include <link.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/text/utc_text.h"

enum {
    STACK_SIZE = 64 * 1024,
    FRAMES_MAX = 40,
    MODULES_MAX = 64,
    MODULE_NAME_SIZE = 24, /* so that all frames fit in one line */
    PATTERN_SIZE = 640,
    READER_PATIENCE_MS = 100,
    GAP = '~',
};

static const struct {
    int number;
    const char *name;
} signals[] = {{SIGSEGV, "SIGSEGV"},
               {SIGBUS, "SIGBUS"},
               {SIGILL, "SIGILL"},
               {SIGFPE, "SIGFPE"},
               {SIGABRT, "SIGABRT"}};

enum { SIGNAL_COUNT = sizeof signals / sizeof signals[0] };

/* An executable segment of the program or of a shared library. */
struct module {
    uintptr_t base, start, end;
    char name[MODULE_NAME_SIZE];
};

/* Global, because a signal handler has no context argument. Only fatal_signal_install() writes
 * it. The patterns are log lines with timestamp 0 and a GAP character in place of each value. */
static struct {
    char signal_pattern[PATTERN_SIZE];
    char backtrace_pattern[PATTERN_SIZE];
    struct module modules[MODULES_MAX];
    size_t module_count;
    struct sigaction earlier[SIGNAL_COUNT];
} prepared;

static _Thread_local const char *statement_kind;

/* --- in the handler, where printf is not safe --- */

struct line {
    char text[LOG_LINE_SIZE_MAX];
    size_t size;
};

static void put(struct line *l, const char *text, size_t size)
{
    size = size < sizeof l->text - 1 - l->size ? size : sizeof l->text - 1 - l->size;
    memcpy(l->text + l->size, text, size);
    l->size += size;
    l->text[l->size] = 0;
}

static void put_text(struct line *l, const char *text)
{
    put(l, text, strlen(text));
}

static void put_hex(struct line *l, const char *prefix, uint64_t number)
{
    char digits[2 * sizeof number];
    size_t first = sizeof digits;
    for (; number > 0 || first == sizeof digits; number /= 16) {
        digits[--first] = "0123456789abcdef"[number % 16];
    }
    put_text(l, prefix);
    put(l, digits + first, sizeof digits - first);
}

static void put_time(struct line *l)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_REALTIME, &now);
    char text[UTC_TEXT_SIZE];
    (void)utc_text_print(((int64_t)now.tv_sec * 1000000) + (now.tv_nsec / 1000), 6, text);
    put(l, text, strlen(text) - 1); /* the pattern has the Z */
}

/* Writes 'pattern' with the current time and 'values' filled in. Only the last 'count' GAP
 * characters are replaced, because the node name before them may contain that character. */
static void write_line(const char *pattern, const char *const *values, size_t count)
{
    static const char time_zero[] = "1970-01-01T00:00:00.000000";
    struct line l = {.size = 0};
    size_t start = strcspn(pattern, "1");
    put(&l, pattern, start);
    put_time(&l);
    const char *rest = pattern + start + sizeof time_zero - 1;
    size_t gaps = 0;
    for (const char *at = rest; *at != 0; at++) {
        gaps += *at == GAP ? 1 : 0;
    }
    for (; *rest != 0; rest++) {
        if (*rest == GAP && gaps > 0 && gaps <= count) {
            put_text(&l, values[count - gaps]);
        } else {
            put(&l, rest, 1);
        }
        gaps -= *rest == GAP ? 1 : 0;
    }
    struct pollfd out = {.fd = STDERR_FILENO, .events = POLLOUT};
    if (poll(&out, 1, READER_PATIENCE_MS) == 1) {
        ssize_t written = write(STDERR_FILENO, l.text, l.size);
        (void)written; /* there is no other place to report a failure */
    }
}

static void put_frame(struct line *l, uintptr_t address)
{
    put_text(l, l->size > 0 ? " " : "");
    for (size_t i = 0; i < prepared.module_count; i++) {
        const struct module *m = &prepared.modules[i];
        if (address >= m->start && address < m->end) {
            put_text(l, m->name);
            put_hex(l, "+0x", address - m->base);
            return;
        }
    }
    put_hex(l, "0x", address);
}

static void write_backtrace(void)
{
    void *frames[FRAMES_MAX];
    struct line l = {.size = 0};
    int count = backtrace(frames, FRAMES_MAX);
    for (int i = 0; i < count; i++) {
        put_frame(&l, (uintptr_t)frames[i]);
    }
    write_line(prepared.backtrace_pattern, (const char *const[]){l.text}, 1);
}

static void on_signal(int number, siginfo_t *info, void *context)
{
    size_t index = 0;
    while (index + 1 < SIGNAL_COUNT && signals[index].number != number) {
        index++;
    }
    /* The signal is logged first, because unwinding a corrupt stack can kill the process. */
    const char *values[] = {signals[index].name, statement_kind != NULL ? statement_kind : "none"};
    write_line(prepared.signal_pattern, values, 2);
    write_backtrace();
    if ((prepared.earlier[index].sa_flags & SA_SIGINFO) != 0) {
        prepared.earlier[index].sa_sigaction(number, info, context);
    }
    /* The signal is blocked until the handler returns, so a core file shows the original fault. */
    struct sigaction usual = {.sa_handler = SIG_DFL};
    (void)sigaction(number, &usual, NULL);
    (void)raise(number);
}

/* --- preparation --- */

static int64_t time_zero_us(void *context)
{
    (void)context;
    return 0;
}

static void keep_pattern(void *pattern, const char *line)
{
    CHECK(strlen(line) < PATTERN_SIZE);
    memcpy(pattern, line, strlen(line) + 1);
}

static int add_module(struct dl_phdr_info *info, size_t size, void *context)
{
    (void)size;
    (void)context;
    const char *path = info->dlpi_name[0] != 0 ? info->dlpi_name : program_invocation_short_name;
    const char *slash = strrchr(path, '/');
    for (size_t i = 0; i < info->dlpi_phnum && prepared.module_count < MODULES_MAX; i++) {
        const ElfW(Phdr) *segment = &info->dlpi_phdr[i];
        if (segment->p_type != PT_LOAD || (segment->p_flags & PF_X) == 0) {
            continue;
        }
        struct module *m = &prepared.modules[prepared.module_count++];
        m->base = info->dlpi_addr;
        m->start = m->base + segment->p_vaddr;
        m->end = m->start + segment->p_memsz;
        (void)snprintf(m->name, sizeof m->name, "%s", slash != NULL ? slash + 1 : path);
        for (char *c = m->name; *c != 0; c++) {
            *c = (char)(*c <= ' ' || *c > '~' || *c == '"' || *c == '\\' ? '?' : *c);
        }
    }
    return 0;
}

void fatal_signal_install(const struct log *log)
{
    struct log pattern = *log;
    pattern.wall_us = time_zero_us;
    pattern.write = keep_pattern;
    pattern.context = prepared.signal_pattern;
    log_error(&pattern, "node", "fatal-signal", "signal=%c statement=\"%c\"", GAP, GAP);
    pattern.context = prepared.backtrace_pattern;
    log_error(&pattern, "node", "fatal-backtrace", "frames=\"%c\"", GAP);
    prepared.module_count = 0;
    (void)dl_iterate_phdr(add_module, NULL);
    /* The first call loads the unwinder, which allocates. */
    void *frame = NULL;
    (void)backtrace(&frame, 1);

    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    (void)sigfillset(&action.sa_mask);
    for (size_t i = 0; i < SIGNAL_COUNT; i++) {
        int rv = sigaction(signals[i].number, &action, &prepared.earlier[i]);
        CHECK(rv == 0);
    }
}

void fatal_signal_set_statement(const char *kind)
{
    statement_kind = kind;
}

const char *fatal_signal_statement(void)
{
    return statement_kind;
}

void *fatal_signal_stack_open(void)
{
    stack_t stack;
    int rv = sigaltstack(NULL, &stack);
    CHECK(rv == 0);
    if ((stack.ss_flags & SS_DISABLE) == 0) {
        return NULL; /* a sanitizer has installed its own signal stack */
    }
    stack = (stack_t){.ss_sp = mem_alloc(STACK_SIZE), .ss_size = STACK_SIZE};
    rv = sigaltstack(&stack, NULL);
    CHECK(rv == 0);
    return stack.ss_sp;
}

void fatal_signal_stack_close(void *stack)
{
    if (stack != NULL) {
        int rv = sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
        CHECK(rv == 0);
        mem_free(stack);
    }
}
