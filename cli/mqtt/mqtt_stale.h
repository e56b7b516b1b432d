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

/* The copies of the last message. It begins as zeros. */
struct mqtt_copies {
    uint64_t hash;
    uint32_t ids[MQTT_COPIES_MAX];
    size_t count;
};

uint32_t mqtt_stale_id_of(const char *filter); /* not 0 */
bool mqtt_stale_is_copy(struct mqtt_copies *c, struct bytes topic, struct bytes payload,
                        uint32_t id);
/* Appends the filters that match the topic and have this identifier, each with a zero after it. The
 * identifier 0 fits all. It leaves out the configuration's own, and tries only its shared groups. */
void mqtt_stale_put_filters(const struct mqtt_config *config, struct bytes topic, uint32_t id,
                            struct buf *out);

#endif
