/* SPDX-License-Identifier: Apache-2.0 */
/* Prints a failed assertion and aborts the process. */
#include "base/check.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"

void check_failed(const char *fact, const char *file, int line)
{
    check_panic(file, line, "check failed: %s", fact);
}

/* Drops the message if nobody reads stderr. If this thread blocked on the write, the other
 * threads would keep running after the failure. */
void check_panic(const char *file, int line, const char *format, ...)
{
    char why[LOG_LINE_SIZE_MAX];
    char text[LOG_LINE_SIZE_MAX + ERR_TEXT_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(why, sizeof why, format, args);
    va_end(args);
    (void)snprintf(text, sizeof text, "tidemark: %s:%d: %s\n", file, line, why);
    log_write_stderr(NULL, text);
    (void)fflush(NULL);
    abort();
}
