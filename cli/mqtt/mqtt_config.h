/* SPDX-License-Identifier: Apache-2.0 */
/* The options of 'tidemark mqtt', from its flags and its configuration file.
 *
 *   broker = "mqtt://127.0.0.1"        a key has the name and the checks of its flag
 *   [topics.climate]                   one route; without a file, the flags describe one
 *   topic = "site/{site}/{device}"
 *   table = "iot.climate"
 *
 * A flag on the command line overrides the file, which overrides the environment. */
#ifndef TIDEMARK_CLI_MQTT_MQTT_CONFIG_H
#define TIDEMARK_CLI_MQTT_MQTT_CONFIG_H

#include "cli/cli.h"
#include "cli/import/json_flags.h"
#include "cli/mqtt/topic_pattern.h"
#include "rpc/net_address.h"

enum mqtt_format { MQTT_AUTO, MQTT_JSON, MQTT_LINES, MQTT_VALUE };

/* Where the messages of one pattern go. */
struct mqtt_route {
    const char *topic; /* the pattern as written */
    struct topic_pattern pattern;
    enum mqtt_format format;
    struct cli_table target; /* with MQTT_LINES, only the database */
    /* Payload fields to store as tags: "a,b". This field and the next three may be "". */
    const char *tags;
    const char *time;
    const char *time_unit;
    const char *time_zone;
    const char *column; /* the column for a bare value: a name, or "{level}" */
    struct json_flags json;
    bool stores_retained;
};

struct mqtt_config {
    struct flag_set *flags; /* global and command flags, merged with the configuration file */
    struct net_address broker;
    bool uses_tls;
    struct mqtt_route *routes;
    size_t route_count;
    char **words; /* strings that 'flags' and 'routes' point into */
    size_t word_count, word_capacity;
};

const struct flag_definition *mqtt_config_flags(size_t *count);

/* Builds the configuration, or returns ERR_INVALID. 'given' has the global and command flags, and
 * must outlive *out. 'file' is the text of --config, or NULL. Call mqtt_config_deinit() even after
 * an error. */
MUST_CHECK enum err_code mqtt_config_init(struct mqtt_config *out, const struct flag_set *given,
                                          flag_environment *environment, const struct bytes *file,
                                          struct err *e);
void mqtt_config_deinit(struct mqtt_config *c);

/* The route whose pattern matches the topic. NULL: there is none. */
const struct mqtt_route *mqtt_config_route(const struct mqtt_config *c, struct bytes topic,
                                           struct topic_tags *tags);

/* The client id without --client-id. It depends on the host's name and on the path of the file,
 * or without a file on the topic and the table. An edit of the file thus keeps the session. */
enum { MQTT_CLIENT_ID_SIZE = 24 }; /* every broker accepts 23 letters and digits */
void mqtt_config_default_id(const struct mqtt_config *c, const char *host, const char *path,
                            char dst[MQTT_CLIENT_ID_SIZE]);

#endif
