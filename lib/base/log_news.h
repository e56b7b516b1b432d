/* SPDX-License-Identifier: Apache-2.0 */
/* Limits a repeated log message to once an hour. The caller checks here before it writes the
 * line.
 *
 * Only the latest LOG_NEWS_MAX messages are remembered. If more are repeating, some appear more
 * often. */
#ifndef TIDEMARK_BASE_LOG_NEWS_H
#define TIDEMARK_BASE_LOG_NEWS_H

#include <stdbool.h>
#include <stdint.h>

enum { LOG_NEWS_MAX = 32 };

/* The recently logged messages. Zero-initialize it. */
struct log_news {
    struct {
        uint64_t hash;
        uint64_t until_ms;
    } said[LOG_NEWS_MAX];
};

/* Returns true if the caller should log 'text' about 'subject', such as an id or an index. The
 * same pair then returns false for an hour. 'now_ms' is monotonic. */
bool log_news_take(struct log_news *n, uint64_t now_ms, uint64_t subject, const char *text);

#endif
