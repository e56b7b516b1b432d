/* SPDX-License-Identifier: Apache-2.0 */
/* Formats log lines, and writes them to stderr without blocking for long. */
#include "base/log.h"

#include <poll.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/log_json.h"
#include "base/text/utc_text.h"

static const char *const level_names[] = {
    [LOG_DEBUG] = "debug",
    [LOG_INFO] = "info",
    [LOG_WARN] = "warn",
    [LOG_ERROR] = "error",
};

/* A line under construction. A line that is too long is truncated and ends in cut_mark. */
struct line {
    char text[LOG_LINE_SIZE_MAX + 1]; /* including the newline and the NUL */
    size_t size;
};

/* The last bytes of a line are reserved for this truncation mark and the newline. */
static const char cut_mark[] = " ...";
enum { ROOM = LOG_LINE_SIZE_MAX - (int)sizeof cut_mark };

static void line_append(struct line *line, const char *format, va_list args)
    __attribute__((format(printf, 2, 0)));

static void line_append(struct line *line, const char *format, va_list args)
{
    CHECK(line->size <= ROOM);
    size_t left = ROOM - line->size;
    int size = vsnprintf(line->text + line->size, left + 1, format, args);
    CHECK(size >= 0);
    line->size += (size_t)size <= left ? (size_t)size : left;
    if ((size_t)size > left) {
        (void)snprintf(line->text + ROOM, sizeof line->text - ROOM, "%s", cut_mark);
    }
}

static void line_printf(struct line *line, const char *format, ...) ERR_FORMAT(2, 3);

static void line_printf(struct line *line, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    line_append(line, format, args);
    va_end(args);
}

/* Keeps an event on one line, even if it quotes external text. */
static void replace_control_characters(char *text)
{
    for (char *c = text; *c != '\0'; c++) {
        if ((unsigned char)*c < 0x20 || *c == 0x7f) {
            *c = '?';
        }
    }
}

static void write_json(const struct log *log, const struct log_json *words)
{
    char time[UTC_TEXT_SIZE];
    struct log_json line = *words;
    char text[LOG_LINE_SIZE_MAX + 1];
    line.time = utc_text_print(log->wall_us(log->context), 6, time);
    line.node = log->node;
    log_json_write(&line, text);
    log->write(log->context, text);
}

static void write_text(const struct log *log, const struct log_json *words)
{
    struct line line = {.size = 0};
    char time[UTC_TEXT_SIZE];
    line_printf(&line, "%s %s", utc_text_print(log->wall_us(log->context), 6, time), words->level);
    if (log->node[0] != '\0') {
        line_printf(&line, " node=%s", log->node);
    }
    line_printf(&line, " %s %s%s%s", words->room, words->verb, words->pairs[0] != '\0' ? " " : "",
                words->pairs);
    replace_control_characters(line.text);
    size_t size = strlen(line.text);
    CHECK(size + 2 <= sizeof line.text);
    line.text[size] = '\n';
    line.text[size + 1] = '\0';
    log->write(log->context, line.text);
}

void log_line(const struct log *log, enum log_level level, const char *room, const char *verb,
              const char *format, ...)
{
    CHECK(level <= LOG_ERROR);
    if (log == NULL || level < log->level) {
        return;
    }
    CHECK(log->wall_us != NULL);
    CHECK(log->write != NULL);

    char pairs[LOG_LINE_SIZE_MAX + 1] = "";
    int size = 0;
    if (format != NULL) {
        va_list args;
        va_start(args, format);
        size = vsnprintf(pairs, sizeof pairs, format, args);
        va_end(args);
        CHECK(size >= 0);
    }
    struct log_json line = {
        .level = level_names[level],
        .room = room,
        .verb = verb,
        .pairs = pairs,
        .cut = (size_t)size >= sizeof pairs,
    };
    if (log->json) {
        write_json(log, &line);
    } else {
        write_text(log, &line);
    }
}

/* A write to a full pipe would block the node. A line waits this long for stderr and is then
 * dropped. Later lines are dropped without waiting until stderr is writable again. */
enum { READER_PATIENCE_MS = 100 };

void log_write_stderr(void *context, const char *line)
{
    static atomic_uint dropped;
    struct pollfd out = {.fd = STDERR_FILENO, .events = POLLOUT};
    (void)context;
    int patience = atomic_load(&dropped) == 0 ? READER_PATIENCE_MS : 0;
    if (poll(&out, 1, patience) != 1 || (out.revents & POLLOUT) == 0) {
        atomic_fetch_add(&dropped, 1);
        return;
    }
    unsigned count = atomic_exchange(&dropped, 0);
    if (count > 0) {
        (void)fprintf(stderr, line[0] == '{' ? "{\"dropped\":%u}\n" : "(%u lines were dropped)\n",
                      count);
    }
    (void)fputs(line, stderr); /* stderr is unbuffered: one write for one line */
}
