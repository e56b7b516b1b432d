/* SPDX-License-Identifier: Apache-2.0 */
/* The messages that are received and not yet acknowledged, and the requests that store them.
 *
 *   add ... add ──► store ──► (empty)
 *
 * Each message ends as stored, rejected or skipped, and is counted once. The messages of one route
 * are stored in their order. One thread. */
#ifndef TIDEMARK_CLI_MQTT_MQTT_BATCH_H
#define TIDEMARK_CLI_MQTT_MQTT_BATCH_H

#include "cli/mqtt/mqtt_broker.h"
#include "cli/mqtt/mqtt_metrics.h"
#include "cli/mqtt/mqtt_rejects.h"

struct mqtt_batch_options {
    const struct mqtt_config *config;
    struct mqtt_metrics *metrics;
    const struct log *log;
    /* Repeats the request until the cluster has answered or refused it. ERR_PERMISSION must mean a
     * missing right, and not a failed login. */
    enum err_code (*call)(void *owner, const struct cluster_request *request, struct buf *answer,
                          struct err *e);
    /* Called for a message of which at least one record cannot be stored. */
    void (*reject)(void *owner, const struct mqtt_reject *reject);
    void *owner;
};

struct mqtt_batch;

struct mqtt_batch *mqtt_batch_open(const struct mqtt_batch_options *options);
void mqtt_batch_close(struct mqtt_batch *b); /* accepts NULL */

/* Asks the cluster whether it accepts the table and the options of each route. It stores nothing. */
MUST_CHECK enum err_code mqtt_batch_check_routes(struct mqtt_batch *b, struct err *e);

/* Adds a copy of the message, even if the batch is full. */
void mqtt_batch_add(struct mqtt_batch *b, const struct mqtt_message *message, int64_t now_us);
bool mqtt_batch_is_full(const struct mqtt_batch *b);
/* Stores the batch. An error concerns a route or the cluster, not a single message, so the messages
 * must not be acknowledged. */
MUST_CHECK enum err_code mqtt_batch_store(struct mqtt_batch *b, struct err *e);

#endif
