/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of 'tidemark mqtt', which docs/reference/mqtt.md lists. They bound its memory,
 * apart from the packet that is being read, which only the broker limits. */
#ifndef TIDEMARK_CLI_MQTT_MQTT_LIMITS_H
#define TIDEMARK_CLI_MQTT_MQTT_LIMITS_H

#include "base/limits.h"

enum {
    MQTT_CONFIG_SIZE_MAX = LIMIT_MIB,
    MQTT_ROUTES_MAX = 64,
    MQTT_TOPIC_SIZE_MAX = 1024, /* bytes in a pattern or a stored topic */
    MQTT_LEVELS_MAX = 32,       /* levels in a pattern */
    MQTT_IN_FLIGHT_MAX = 1000,  /* unacknowledged messages, and messages in a batch */
    MQTT_COPIES_MAX = 16,       /* copies of one message that can be recognized */
    MQTT_STALE_LEVELS_MAX = 8,  /* levels in a stale filter that can be found and unsubscribed */
    MQTT_SOURCES_MAX = 1 << 16, /* series whose last topic is remembered */
    MQTT_PAYLOAD_SIZE_MAX = LIMIT_MIB,
    MQTT_TEXT_SIZE_MAX = 2 * LIMIT_MIB, /* bytes of one message after its conversion */
    MQTT_BATCH_SIZE = 4 * LIMIT_MIB,    /* a batch that has reached this size is stored */
    MQTT_REQUEST_SIZE = LIMIT_MIB,      /* a request that has reached this size is sent */
};

_Static_assert(MQTT_REQUEST_SIZE + MQTT_TEXT_SIZE_MAX + LIMIT_MIB <= (int)LIMIT_MESSAGE_SIZE_MAX,
               "a node accepts any request");

#endif
