/* SPDX-License-Identifier: Apache-2.0 */
/* Remembers the hashes of recent log messages, replacing the oldest first. */
#include "base/log_news.h"

#include <stddef.h>

#include "base/hash.h"

enum { HOUR_MS = 3600000 };

bool log_news_take(struct log_news *n, uint64_t now_ms, uint64_t subject, const char *text)
{
    uint64_t hash = hash64(bytes_str(text)) ^ subject;
    size_t oldest = 0;
    for (size_t i = 0; i < LOG_NEWS_MAX; i++) {
        if (n->said[i].hash == hash && now_ms < n->said[i].until_ms) {
            return false;
        }
        if (n->said[i].until_ms < n->said[oldest].until_ms) {
            oldest = i;
        }
    }
    n->said[oldest].hash = hash;
    n->said[oldest].until_ms = now_ms + HOUR_MS;
    return true;
}
