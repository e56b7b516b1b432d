/* SPDX-License-Identifier: Apache-2.0 */
/* Parses MQTT topic patterns with named levels, matches topics against them, and detects
 * overlapping patterns. */
#include "cli/mqtt/topic_pattern.h"

#include "base/hash.h"
#include "base/utf8.h"

#define SHARE "$share/"

/* An iterator over the levels of a topic or pattern. An empty text has one empty level. */
struct levels {
    struct bytes rest;
    bool has_ended;
};

static struct bytes take_level(struct levels *l)
{
    struct bytes level = l->rest;
    const uint8_t *slash = level.size == 0 ? NULL : memchr(level.data, '/', level.size);
    l->has_ended = slash == NULL;
    if (slash != NULL) {
        level.size = (size_t)(slash - level.data);
        l->rest = bytes_of(slash + 1, l->rest.size - level.size - 1);
    }
    return level;
}

static bool has_syntax(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (strchr("{}+#", text.data[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static bool has_control(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < ' ' || text.data[i] == 0x7f) {
            return true;
        }
    }
    return false;
}

struct bytes topic_pattern_name_in(struct bytes text)
{
    bool has_braces = text.size > 2 && text.data[0] == '{' && text.data[text.size - 1] == '}';
    return has_braces ? bytes_of(text.data + 1, text.size - 2) : bytes_str("");
}

bool topic_pattern_has_name(const struct topic_pattern *p, struct bytes name)
{
    for (size_t i = 0; i < p->level_count; i++) {
        if (name.size > 0 && bytes_equal(p->levels[i].name, name)) {
            return true;
        }
    }
    return false;
}

bool topic_pattern_is_anonymous(const struct topic_pattern *p)
{
    bool has_wildcard = false;
    for (size_t i = 0; i < p->level_count; i++) {
        if (p->levels[i].name.size > 0) {
            return false;
        }
        has_wildcard |= p->levels[i].kind != TOPIC_LITERAL;
    }
    return has_wildcard;
}

static enum err_code add_level(struct topic_pattern *p, struct bytes text, bool is_last,
                               struct err *e)
{
    struct topic_level level = {.kind = TOPIC_LITERAL, .text = text};
    struct bytes name = topic_pattern_name_in(text);
    bool names_rest = name.size > 0 && name.data[name.size - 1] == '#';
    name.size -= names_rest ? 1 : 0;
    if (bytes_equal(text, bytes_str("+"))) {
        level.kind = TOPIC_ANY;
    } else if (bytes_equal(text, bytes_str("#"))) {
        level.kind = TOPIC_REST;
    } else if (name.size > 0 && !has_syntax(name)) {
        level = (struct topic_level){names_rest ? TOPIC_REST : TOPIC_ANY,
                                     bytes_str(names_rest ? "#" : "+"), name};
    } else if (has_syntax(text)) {
        return err_set(e, ERR_INVALID,
                       "the level '%.*s' is invalid: {name}, {name#}, + or # must fill a level",
                       (int)text.size, (const char *)text.data);
    }
    if (level.kind == TOPIC_REST && !is_last) {
        return err_set(e, ERR_INVALID, "# must be the last level; + matches one level");
    }
    if (topic_pattern_has_name(p, level.name)) {
        return err_set(e, ERR_INVALID, "two levels are named '%.*s'", (int)name.size,
                       (const char *)name.data);
    }
    if (p->level_count == MQTT_LEVELS_MAX) {
        return err_set(e, ERR_INVALID, "the pattern has more than %d levels", MQTT_LEVELS_MAX);
    }
    p->levels[p->level_count++] = level;
    return ERR_OK;
}

/* Builds p->filter. It always fits, because a filter is never longer than its pattern. */
static void write_filter(struct topic_pattern *p, struct bytes prefix)
{
    memcpy(p->filter, prefix.data, prefix.size);
    p->share_size = prefix.size;
    char *at = p->filter + prefix.size;
    for (size_t i = 0; i < p->level_count; i++) {
        struct bytes text = p->levels[i].text;
        memcpy(at, text.data, text.size);
        at[text.size] = i + 1 < p->level_count ? '/' : '\0';
        at += text.size + 1;
    }
}

enum err_code topic_pattern_parse(const char *text, struct topic_pattern *out, struct err *e)
{
    struct levels l = {.rest = bytes_str(text)};
    *out = (struct topic_pattern){0};
    if (l.rest.size == 0 || l.rest.size > MQTT_TOPIC_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "a pattern must have 1 to %d bytes", MQTT_TOPIC_SIZE_MAX);
    }
    if (!utf8_is_valid(l.rest) || has_control(l.rest)) {
        return err_set(e, ERR_INVALID, "a pattern must be UTF-8 without control characters");
    }
    if (strncmp(text, SHARE, strlen(SHARE)) == 0) {
        (void)take_level(&l);
        struct bytes group = take_level(&l);
        if (group.size == 0 || has_syntax(group) || l.has_ended || l.rest.size == 0) {
            return err_set(e, ERR_INVALID, "write a shared subscription as " SHARE "GROUP/PATTERN");
        }
    }
    struct bytes prefix = bytes_of(text, strlen(text) - l.rest.size);
    while (!l.has_ended) {
        struct bytes level = take_level(&l);
        if (add_level(out, level, l.has_ended, e) != ERR_OK) {
            return ERR_INVALID;
        }
    }
    write_filter(out, prefix);
    return ERR_OK;
}

/* A wildcard in the first level does not match the broker's own topics, such as $SYS. */
static bool accepts(const struct topic_pattern *p, size_t i, struct bytes level)
{
    return p->levels[i].kind == TOPIC_LITERAL ? bytes_equal(p->levels[i].text, level)
                                              : i > 0 || level.size == 0 || level.data[0] != '$';
}

static void note_match(const struct topic_level *level, struct bytes text, struct topic_tags *out)
{
    if (level->name.size > 0) {
        out->items[out->count++] = (struct topic_tag){level->name, text};
    } else if (level->kind != TOPIC_LITERAL) {
        out->unnamed_hash = (3 * out->unnamed_hash) + hash64(text);
    }
}

bool topic_pattern_match(const struct topic_pattern *p, struct bytes topic, struct topic_tags *out)
{
    struct levels l = {.rest = topic};
    out->count = 0;
    out->unnamed_hash = 0;
    for (size_t i = 0; i < p->level_count; i++) {
        if (p->levels[i].kind == TOPIC_REST) {
            note_match(&p->levels[i], l.has_ended ? bytes_str("") : l.rest, out);
            return accepts(p, i, l.rest);
        }
        if (l.has_ended) {
            return false;
        }
        struct bytes level = take_level(&l);
        if (!accepts(p, i, level)) {
            return false;
        }
        note_match(&p->levels[i], level, out);
    }
    return l.has_ended;
}

static bool is_rest(const struct topic_pattern *p, size_t i)
{
    return i < p->level_count && p->levels[i].kind == TOPIC_REST;
}

bool topic_pattern_overlap(const struct topic_pattern *a, const struct topic_pattern *b)
{
    size_t i = 0;
    for (; i < a->level_count && i < b->level_count; i++) {
        if ((a->levels[i].kind == TOPIC_LITERAL && !accepts(b, i, a->levels[i].text)) ||
            (b->levels[i].kind == TOPIC_LITERAL && !accepts(a, i, b->levels[i].text))) {
            return false;
        }
        if (is_rest(a, i) || is_rest(b, i)) {
            return true;
        }
    }
    return a->level_count == b->level_count || is_rest(a, i) || is_rest(b, i);
}
