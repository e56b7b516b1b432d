/* SPDX-License-Identifier: Apache-2.0 */
/* An MQTT topic filter whose levels may have names:
 *
 *   site/{site}/+/{device}/#   subscribes to   site/+/+/+/#
 *   zigbee/{name#}             subscribes to   zigbee/#, and names all further levels together
 *
 * A pattern may begin with $share/GROUP/, which is not part of the topics that it matches. */
#ifndef TIDEMARK_CLI_MQTT_TOPIC_PATTERN_H
#define TIDEMARK_CLI_MQTT_TOPIC_PATTERN_H

#include "base/bytes.h"
#include "base/err.h"
#include "cli/mqtt/mqtt_limits.h"

/* EMQX removes this prefix from a filter. To other brokers, and here, it is an ordinary level. */
#define MQTT_QUEUE_PREFIX "$queue/"
#define MQTT_QUEUE_ADVICE "$queue/ is not supported as a prefix: write $share/GROUP/"

enum topic_level_kind { TOPIC_LITERAL, TOPIC_ANY, TOPIC_REST };

struct topic_level {
    enum topic_level_kind kind;
    struct bytes text; /* the level as it appears in the MQTT filter */
    struct bytes name; /* empty: the level is not stored */
};

struct topic_pattern {
    char filter[MQTT_TOPIC_SIZE_MAX + 1]; /* the MQTT filter that is sent to the broker */
    size_t share_size; /* length of the filter's $share/GROUP/ prefix; 0: not shared */
    struct topic_level levels[MQTT_LEVELS_MAX];
    size_t level_count;
};

/* The named levels of a topic. They point into the pattern's text and into the topic. */
struct topic_tags {
    struct topic_tag {
        struct bytes name, value;
    } items[MQTT_LEVELS_MAX];
    size_t count;
    uint64_t unnamed_hash; /* hash of the levels that unnamed wildcards matched */
};

/* Parses a pattern, or returns ERR_INVALID. *out borrows 'text'. */
MUST_CHECK enum err_code topic_pattern_parse(const char *text, struct topic_pattern *out,
                                             struct err *e);
bool topic_pattern_match(const struct topic_pattern *p, struct bytes topic, struct topic_tags *out);
/* Whether some topic matches both patterns. */
bool topic_pattern_overlap(const struct topic_pattern *a, const struct topic_pattern *b);
bool topic_pattern_has_name(const struct topic_pattern *p, struct bytes name);
/* Whether the pattern has wildcards but no named level, so that no part of a topic is stored. */
bool topic_pattern_is_anonymous(const struct topic_pattern *p);
/* The name in "{name}". Empty: the text has another form. */
struct bytes topic_pattern_name_in(struct bytes text);

#endif
