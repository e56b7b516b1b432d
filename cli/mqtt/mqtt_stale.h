/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the subscriptions that an earlier configuration has left in a session, and the copies of
 * messages that they bring.
 *
 * MQTT cannot list subscriptions. But with MQTT 5 a message names the identifier of its subscription,
 * which here is a hash of the filter. The filter is one of the few that match the message's topic.
 * Release 0.4.0 has set no identifiers, so its subscriptions have 0.
 *
 * A message of a stale subscription may be the only copy, because it was queued before the change.
 * So a message counts as a copy only directly after an equal one of another subscription. One thread. */
#ifndef TIDEMARK_CLI_MQTT_MQTT_STALE_H
#define TIDEMARK_CLI_MQTT_MQTT_STALE_H

#include "cli/mqtt/mqtt_config.h"

/* The hash of the last message, and the subscriptions that have delivered it. It starts zeroed. */
struct mqtt_copies {
    uint64_t hash;
    uint32_t ids[MQTT_COPIES_MAX];
    size_t count;
};

/* Returns a filter's subscription identifier, which is never 0. */
uint32_t mqtt_stale_id_of(const char *filter);
bool mqtt_stale_is_copy(struct mqtt_copies *c, struct bytes topic, struct bytes payload,
                        uint32_t id);
/* Appends the NUL-terminated filters that match the topic and hash to 'id'. An 'id' of 0 matches
 * every filter. Configured filters are left out, and only configured shared groups are tried. */
void mqtt_stale_put_filters(const struct mqtt_config *config, struct bytes topic, uint32_t id,
                            struct buf *out);

#endif
