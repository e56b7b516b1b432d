/* SPDX-License-Identifier: Apache-2.0 */
/* The file of messages that cannot be stored, with one JSON object in each line:
 *
 *   {"time":"2026-01-31T12:00:00.000Z","topic":"a/b","reason":"...","size":3,"payload":"{x}"}
 *
 * A payload that is not UTF-8 is "payload_hex". A long one is cut, and "size" tells its full size.
 * At half of the limit, FILE becomes FILE.1 and replaces the previous one. The file is opened again
 * after each sync, so an operator may move or delete it at any time. One thread. */
#ifndef TIDEMARK_CLI_MQTT_MQTT_REJECTS_H
#define TIDEMARK_CLI_MQTT_MQTT_REJECTS_H

#include "base/bytes.h"
#include "base/err.h"

struct mqtt_reject {
    int64_t arrival_us;
    struct bytes topic, payload;
    const char *reason;
};

struct mqtt_rejects {
    const char *path;  /* borrowed */
    uint64_t size_max; /* limit for FILE and FILE.1 together; at least 1 MiB */
    int fd;            /* -1: nothing was written since the last sync */
    uint64_t size;     /* bytes in the open file */
};

/* Does not create the file yet, but returns ERR_PERMISSION if it would not be writable. */
MUST_CHECK enum err_code mqtt_rejects_init(struct mqtt_rejects *r, const char *path,
                                           uint64_t size_max, struct err *e);
MUST_CHECK enum err_code mqtt_rejects_add(struct mqtt_rejects *r, const struct mqtt_reject *reject,
                                          struct err *e);
/* Makes the added lines durable. The struct holds no resource afterwards. */
MUST_CHECK enum err_code mqtt_rejects_sync(struct mqtt_rejects *r, struct err *e);

#endif
