/* SPDX-License-Identifier: Apache-2.0 */
/* One connection to an MQTT broker, with a persistent session and subscriptions at QoS 1.
 *
 *   open ──► receive ──► receive ... ──► acknowledge ──► receive ... ──► close
 *
 * The broker learns nothing about a received message until mqtt_broker_acknowledge(). It redelivers
 * unacknowledged messages on the next connection. libmosquitto queues each acknowledgement at once,
 * but in its threaded mode it writes only when asked to. Pings wait in the same queue.
 *
 * After an error, close the connection. ERR_UNAVAILABLE: a new one may work. One thread. */
#ifndef TIDEMARK_CLI_MQTT_MQTT_BROKER_H
#define TIDEMARK_CLI_MQTT_MQTT_BROKER_H

#include "base/log.h"
#include "cli/mqtt/mqtt_config.h"

struct mqtt_message {
    struct bytes topic, payload;
    bool is_retained; /* the message was published before the subscription */
    bool is_copy;     /* a duplicate that another subscription has just delivered (mqtt_stale.h) */
};

struct mqtt_broker_options {
    const struct mqtt_config *config;
    const char *client_id;
    bool uses_version_5; /* MQTT 5; false: MQTT 3.1.1 */
    bool was_subscribed; /* a resumed session has all subscriptions already */
    const struct log *log;
    /* Called for each received message, which is valid only during the call. */
    void (*take)(void *owner, const struct mqtt_message *message);
    void *owner;
};

struct mqtt_broker;

/* Loads libmosquitto, before any other call. ERR_UNSUPPORTED: it is missing or too old. */
MUST_CHECK enum err_code mqtt_broker_load(const char *library, struct err *e);

/* Reads the password and the certificates, connects, and queues the subscriptions. It may already
 * call take(). ERR_UNSUPPORTED: the broker refuses the version. ERR_PERMISSION: it refuses the
 * login. */
MUST_CHECK enum err_code mqtt_broker_open(const struct mqtt_broker_options *options,
                                          struct mqtt_broker **out, struct err *e);
/* Whether the broker had a session for the client id. */
bool mqtt_broker_has_resumed(const struct mqtt_broker *b);
/* Whether the broker has accepted all subscriptions. */
bool mqtt_broker_is_subscribed(const struct mqtt_broker *b);

/* Passes the next message to take(), or with TLS all messages of one TLS record. Sets *has_taken to
 * false on a timeout. ERR_PERMISSION: the broker refuses a subscription. */
MUST_CHECK enum err_code mqtt_broker_receive(struct mqtt_broker *b, int timeout_ms, bool *has_taken,
                                             struct err *e);
/* Acknowledges all messages received so far. Call it at least every few seconds. */
MUST_CHECK enum err_code mqtt_broker_acknowledge(struct mqtt_broker *b, struct err *e);
/* Ends the shared subscriptions. Keep receiving their queued messages until
 * mqtt_broker_has_left_groups(), called directly after a receive, returns true. */
MUST_CHECK enum err_code mqtt_broker_leave_groups(struct mqtt_broker *b, struct err *e);
bool mqtt_broker_has_left_groups(const struct mqtt_broker *b);
/* Acknowledges all messages, and waits until the broker has read the acknowledgements. Only
 * mqtt_broker_close() may follow. */
void mqtt_broker_leave(struct mqtt_broker *b);
void mqtt_broker_close(struct mqtt_broker *b); /* acknowledges nothing; accepts NULL */

#endif
