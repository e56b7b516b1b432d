/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the payload of one message into its part of a write request.
 *
 *   JSON            a document of WriteJsonRequest, with the named levels as its tags
 *   a bare value    the same, with the text {"COLUMN": VALUE}
 *   line protocol   its lines, with the named levels among their tags
 *
 * Only the node maps JSON to rows. Lines are parsed here as well, because an open quote in one
 * message would swallow the next messages of the request. */
#ifndef TIDEMARK_CLI_MQTT_MQTT_PAYLOAD_H
#define TIDEMARK_CLI_MQTT_MQTT_PAYLOAD_H

#include "cli/mqtt/mqtt_config.h"

struct mqtt_payload {
    const struct mqtt_route *route;
    const struct topic_tags *tags;
    struct bytes text;
    int64_t arrival_us;
};

/* Appends the converted payload to 'out'. Each line keeps its number and ends with a newline.
 * ERR_INVALID reports the first error, and 'out' still gets the valid lines. */
MUST_CHECK enum err_code mqtt_payload_convert(const struct mqtt_payload *p, struct buf *out,
                                              struct err *e);

#endif
