/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises copies of a message, and recovers a filter from its identifier. */
#include "cli/mqtt/mqtt_stale.h"

#include "base/hash.h"

enum { ID_MAX = (1 << 28) - 1 }; /* the largest subscription identifier in MQTT 5 */

struct search {
    const struct mqtt_config *config;
    uint32_t id;
    struct bytes prefix;
    struct bytes levels[MQTT_STALE_LEVELS_MAX];
    size_t level_count;
    bool has_more_levels;
    struct buf *out;
};

uint32_t mqtt_stale_id_of(const char *filter)
{
    return (uint32_t)(hash64(bytes_str(filter)) % ID_MAX) + 1;
}

bool mqtt_stale_is_copy(struct mqtt_copies *c, struct bytes topic, struct bytes payload,
                        uint32_t id)
{
    uint64_t hash = (3 * hash64(topic)) + hash64(payload);
    bool is_copy = c->count > 0 && c->count < MQTT_COPIES_MAX && c->hash == hash;
    for (size_t i = 0; is_copy && i < c->count; i++) {
        is_copy = c->ids[i] != id;
    }
    if (!is_copy) {
        *c = (struct mqtt_copies){.hash = hash};
    }
    c->ids[c->count++] = id;
    return is_copy;
}

/* Builds a candidate filter and keeps it if it is stale. It has the topic's first 'count' levels,
 * with + for each bit of 'wildcards'. */
static void try_filter(const struct search *s, size_t count, unsigned wildcards, bool has_rest)
{
    size_t start = s->out->size;
    buf_put_bytes(s->out, s->prefix);
    for (size_t i = 0; i < count; i++) {
        buf_put_bytes(s->out, (wildcards >> i & 1) != 0 ? bytes_str("+") : s->levels[i]);
        buf_put_bytes(s->out, bytes_str(i + 1 < count || has_rest ? "/" : ""));
    }
    buf_put_bytes(s->out, bytes_str(has_rest ? "#" : ""));
    buf_put_u8(s->out, 0);
    const char *filter = (const char *)s->out->data + start;
    bool is_stale = s->id == 0 || s->id == mqtt_stale_id_of(filter);
    for (size_t i = 0; is_stale && i < s->config->route_count; i++) {
        is_stale = strcmp(filter, s->config->routes[i].pattern.filter) != 0;
    }
    if (!is_stale) {
        s->out->size = start;
    }
}

static void try_filters(const struct search *s)
{
    for (size_t count = 0; count <= s->level_count; count++) {
        for (unsigned wildcards = 0; wildcards < 1U << count; wildcards++) {
            try_filter(s, count, wildcards, true);
            if (count == s->level_count && !s->has_more_levels) {
                try_filter(s, count, wildcards, false);
            }
        }
    }
}

void mqtt_stale_put_filters(const struct mqtt_config *config, struct bytes topic, uint32_t id,
                            struct buf *out)
{
    struct search s = {.config = config, .id = id, .prefix = bytes_str(""), .out = out};
    size_t start = 0;
    for (size_t i = 0; i <= topic.size && s.level_count < MQTT_STALE_LEVELS_MAX; i++) {
        if (i == topic.size || topic.data[i] == '/') {
            s.levels[s.level_count++] = bytes_of(topic.data + start, i - start);
            start = i + 1;
        }
    }
    s.has_more_levels = start <= topic.size;
    try_filters(&s);
    for (size_t i = 0; i < config->route_count; i++) {
        const struct topic_pattern *p = &config->routes[i].pattern;
        struct bytes prefix = bytes_of(p->filter, p->share_size);
        if (prefix.size > 0 && !bytes_equal(prefix, s.prefix)) {
            s.prefix = prefix;
            try_filters(&s);
        }
    }
}
