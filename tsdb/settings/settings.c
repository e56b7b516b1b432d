/* SPDX-License-Identifier: Apache-2.0 */
/* Parses, validates, stores and encodes the values of cluster settings. */
#include "tsdb/settings/settings.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/suggestion.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/text/duration.h"
#include "base/utf8.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"

enum {
    NAME_SIZE_MAX = 64,
    SHOWN_SIZE_MAX = 64,
    KIB = 1024,
    FRACTION_ONE = 1000,
    FRACTION_DIGITS = 3
};

#define MIB (INT64_C(1024) * KIB)
#define GIB (INT64_C(1024) * MIB)
#define TIB (INT64_C(1024) * GIB)

struct value {
    char text[SETTING_VALUE_SIZE];
    int64_t number;
    uint64_t changed_index;
};

struct settings {
    atomic_uint references;
    struct value values[]; /* one for each setting, in table order */
};

/* --- names --- */

bool settings_needs_checkpoint(enum setting_key key)
{
    return key == SETTING_KEY_DEDUP_RULE;
}

const char *settings_type_name(enum setting_type type)
{
    switch (type) {
    case SETTING_INT:
        return "int";
    case SETTING_BOOL:
        return "bool";
    case SETTING_DURATION:
        return "duration";
    case SETTING_BYTES:
        return "bytes";
    case SETTING_FRACTION:
        return "fraction";
    case SETTING_ENUM:
        return "enum";
    case SETTING_TEXT:
        return "text";
    }
    PANIC("setting type %d", (int)type);
}

static bool ends_with(struct bytes text, struct bytes end)
{
    return text.size >= end.size &&
           ascii_equal(bytes_of(text.data + text.size - end.size, end.size), end);
}

const char *settings_suggest(struct bytes name)
{
    char word[NAME_SIZE_MAX + 1] = "";
    if (name.size < 3 || name.size > NAME_SIZE_MAX) {
        return NULL;
    }
    for (size_t i = 0; i < name.size; i++) {
        word[i] = (char)ascii_lower(name.data[i]);
    }
    const char *best = NULL;
    size_t best_distance = name.size / 3 + 1;
    for (size_t i = 0; i < settings_count(); i++) {
        const char *known = settings_at(i)->name;
        if (ends_with(bytes_str(known), name)) {
            return known;
        }
        size_t distance = suggestion_distance(word, known);
        if (distance < best_distance) {
            best_distance = distance;
            best = known;
        }
    }
    return best;
}

enum setting_key settings_key_of(struct bytes name)
{
    for (size_t i = 0; i < settings_count(); i++) {
        if (bytes_equal(name, bytes_str(settings_at(i)->name))) {
            return settings_at(i)->key;
        }
    }
    return SETTING_KEY_COUNT;
}

enum err_code settings_find(struct bytes name, size_t *i, struct err *e)
{
    *i = settings_key_of(name);
    if (*i < settings_count()) {
        return ERR_OK;
    }
    int shown = (int)(name.size < NAME_SIZE_MAX ? name.size : NAME_SIZE_MAX);
    const char *meant = settings_suggest(name);
    if (meant == NULL) {
        return err_set(e, ERR_NOT_FOUND, "no setting \"%.*s\"; list them to see all", shown,
                       (const char *)name.data);
    }
    return err_set(e, ERR_NOT_FOUND, "no setting \"%.*s\"; did you mean \"%s\"?", shown,
                   (const char *)name.data, meant);
}

bool settings_exists_at(const struct setting *s, uint32_t cluster_version)
{
    return cluster_version >= s->cluster_version;
}

enum err_code settings_find_at(struct bytes name, uint32_t cluster_version, size_t *i,
                               struct err *e)
{
    enum err_code code = settings_find(name, i, e);
    if (code == ERR_OK && !settings_exists_at(settings_at(*i), cluster_version)) {
        return cluster_version_refuse(e, ERR_NOT_FOUND, settings_at(*i)->cluster_version,
                                      "the setting %s", settings_at(*i)->name);
    }
    return code;
}

/* --- numbers with units --- */

struct unit {
    const char *name;
    int64_t factor;
};

/* Smallest first. */
static const struct unit bytes_units[] = {{"", 1},      {"B", 1},     {"KiB", KIB}, {"MiB", MIB},
                                          {"GiB", GIB}, {"TiB", TIB}, {NULL, 0}};

/* Applying a setting parses its value, so a new unit would need a cluster version. parameter.h
 * translates all other durations before they reach the log. */
static const struct unit time_units[] = {{"ms", 1},      {"s", 1000},     {"m", 60000},
                                         {"h", 3600000}, {"d", 86400000}, {NULL, 0}};

static void print_with_unit(int64_t number, const struct unit *units, char dst[SETTING_VALUE_SIZE])
{
    const struct unit *best = units;
    for (const struct unit *u = units; u->name != NULL; u++) {
        if (number % u->factor == 0 && number != 0 && u->factor > best->factor) {
            best = u;
        }
    }
    (void)snprintf(dst, SETTING_VALUE_SIZE, "%" PRId64 "%s", number / best->factor, best->name);
}

/* Prints a non-negative number of thousandths as a decimal without trailing zeros. */
static void print_fraction(int64_t number, char dst[SETTING_VALUE_SIZE])
{
    (void)snprintf(dst, SETTING_VALUE_SIZE, "%" PRId64 ".%03" PRId64, number / FRACTION_ONE,
                   number % FRACTION_ONE);
    size_t size = strlen(dst);
    while (dst[size - 1] == '0') {
        size--;
    }
    dst[dst[size - 1] == '.' ? size - 1 : size] = '\0';
}

static void print_number(enum setting_type type, int64_t number, char dst[SETTING_VALUE_SIZE])
{
    if (type == SETTING_DURATION) {
        (void)duration_print((uint64_t)number, dst);
    } else if (type == SETTING_BYTES) {
        print_with_unit(number, bytes_units, dst);
    } else if (type == SETTING_FRACTION) {
        print_fraction(number, dst);
    } else {
        (void)snprintf(dst, SETTING_VALUE_SIZE, "%" PRId64, number);
    }
}

void settings_range(const struct setting *s, char dst[SETTING_RANGE_SIZE])
{
    char min[SETTING_VALUE_SIZE];
    char max[SETTING_VALUE_SIZE];
    size_t used = 0;
    switch (s->type) {
    case SETTING_BOOL:
        (void)snprintf(dst, SETTING_RANGE_SIZE, "on | off");
        return;
    case SETTING_TEXT:
        (void)snprintf(dst, SETTING_RANGE_SIZE, "up to %d bytes", SETTING_VALUE_SIZE - 1);
        return;
    case SETTING_INT:
    case SETTING_DURATION:
    case SETTING_BYTES:
    case SETTING_FRACTION:
        print_number(s->type, s->min, min);
        print_number(s->type, s->max, max);
        (void)snprintf(dst, SETTING_RANGE_SIZE, "%s..%s", min, max);
        return;
    case SETTING_ENUM:
        for (const char *c = s->choices; *c != '\0' && used + 4 < SETTING_RANGE_SIZE; c++) {
            if (*c == '|') {
                memcpy(dst + used, " | ", 3);
                used += 3;
            } else {
                dst[used++] = *c;
            }
        }
        dst[used] = '\0';
        return;
    }
}

static bool take_digits(struct bytes *text, int64_t *number)
{
    return digits_take(text, INT64_MAX, (uint64_t *)number);
}

static const struct unit *take_unit(struct bytes *text, const struct unit *units)
{
    size_t size = 0;
    while (size < text->size && !ascii_is_digit(text->data[size])) {
        size++;
    }
    for (const struct unit *u = units; u->name != NULL; u++) {
        if (ascii_equal(bytes_of(text->data, size), bytes_str(u->name))) {
            text->data += size;
            text->size -= size;
            return u;
        }
    }
    return NULL;
}

/* Parses one or more pairs of number and unit, such as "1m30s", and adds them up. */
static bool parse_with_units(struct bytes text, const struct unit *units, int64_t *number)
{
    *number = 0;
    do {
        int64_t part = 0;
        if (!take_digits(&text, &part)) {
            return false;
        }
        const struct unit *unit = take_unit(&text, units);
        if (unit == NULL || part > INT64_MAX / unit->factor) {
            return false;
        }
        part *= unit->factor;
        if (*number > INT64_MAX - part) {
            return false;
        }
        *number += part;
    } while (text.size > 0);
    return true;
}

static bool parse_int(struct bytes text, int64_t *number)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    if (negative) {
        text.data++;
        text.size--;
    }
    if (!take_digits(&text, number) || text.size > 0) {
        return false;
    }
    if (negative) {
        *number = -*number;
    }
    return true;
}

static bool parse_fraction(struct bytes text, int64_t *number)
{
    int64_t part = 0;
    if (!take_digits(&text, number) || *number > INT64_MAX / FRACTION_ONE - 1) {
        return false;
    }
    *number *= FRACTION_ONE;
    if (text.size == 0) {
        return true;
    }
    if (text.data[0] != '.') {
        return false;
    }
    text.data++;
    text.size--;
    size_t digits = text.size;
    if (digits > FRACTION_DIGITS || !take_digits(&text, &part) || text.size > 0) {
        return false;
    }
    for (; digits < FRACTION_DIGITS; digits++) {
        part *= 10;
    }
    *number += part;
    return true;
}

static bool parse_bool(struct bytes text, int64_t *number)
{
    static const char *const words[] = {"off", "on", "false", "true", "no", "yes", "0", "1"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (ascii_equal(text, bytes_str(words[i]))) {
            *number = (int64_t)(i % 2);
            return true;
        }
    }
    return false;
}

/* Finds 'text' in a list such as "a|b|c". Sets *word to the choice and *number to its position. */
static bool parse_choice(const char *choices, struct bytes text, struct bytes *word,
                         int64_t *number)
{
    const char *at = choices;
    for (*number = 0;; (*number)++) {
        const char *end = strchr(at, '|');
        *word = end == NULL ? bytes_str(at) : bytes_of(at, (size_t)(end - at));
        if (ascii_equal(text, *word)) {
            return true;
        }
        if (end == NULL) {
            return false;
        }
        at = end + 1;
    }
}

static bool parse_text(struct bytes text, char *canonical, int64_t *number)
{
    if (text.size >= SETTING_VALUE_SIZE || !utf8_is_valid(text)) {
        return false;
    }
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < ' ' || text.data[i] == 0x7f) {
            return false;
        }
        canonical[i] = (char)text.data[i];
    }
    canonical[text.size] = '\0';
    *number = (int64_t)text.size;
    return true;
}

static bool parse_typed(const struct setting *s, struct bytes text, char *canonical,
                        int64_t *number)
{
    struct bytes word;
    switch (s->type) {
    case SETTING_INT:
        return parse_int(text, number);
    case SETTING_DURATION:
        return parse_with_units(text, time_units, number);
    case SETTING_BYTES:
        return parse_with_units(text, bytes_units, number);
    case SETTING_FRACTION:
        return parse_fraction(text, number);
    case SETTING_TEXT:
        return parse_text(text, canonical, number);
    case SETTING_BOOL:
        (void)snprintf(canonical, SETTING_VALUE_SIZE, "%s",
                       parse_bool(text, number) && *number != 0 ? "on" : "off");
        return parse_bool(text, number);
    case SETTING_ENUM:
        if (!parse_choice(s->choices, text, &word, number) || word.size >= SETTING_VALUE_SIZE) {
            return false;
        }
        (void)snprintf(canonical, SETTING_VALUE_SIZE, "%.*s", (int)word.size,
                       (const char *)word.data);
        return true;
    }
    return false;
}

static const char *how_written(enum setting_type type)
{
    switch (type) {
    case SETTING_INT:
        return "is not a whole number";
    case SETTING_BOOL:
        return "is neither on nor off";
    case SETTING_DURATION:
        return "is not a time such as 500ms, 90s, 1m30s, 2h or 1d";
    case SETTING_BYTES:
        return "is not a size such as 65536, 64KiB, 16MiB or 1GiB";
    case SETTING_FRACTION:
        return "is not a number such as 0, 0.5 or 0.125";
    case SETTING_ENUM:
        return "is not one of the choices";
    case SETTING_TEXT:
        return "is too long, or is not one line of UTF-8";
    }
    PANIC("setting type %d", (int)type);
}

enum err_code settings_parse(const struct setting *s, struct bytes text,
                             char canonical[SETTING_VALUE_SIZE], int64_t *number, struct err *e)
{
    char range[SETTING_RANGE_SIZE];
    settings_range(s, range);
    const char *names = s->key == SETTING_KEY_TS_WAL_LEVEL
                            ? "; the levels' names are off, sync, flush and byrl"
                            : "";
    if (s->type != SETTING_TEXT) {
        text = ascii_trim_spaces(text);
    }
    int shown = (int)(text.size < SHOWN_SIZE_MAX ? text.size : SHOWN_SIZE_MAX);
    const char *start = text.size > 0 ? (const char *)text.data : "";
    if (!parse_typed(s, text, canonical, number)) {
        return err_set(e, ERR_INVALID, "%s: \"%.*s\" %s (%s)%s", s->name, shown, start,
                       how_written(s->type), range, names);
    }
    if (s->type == SETTING_BOOL || s->type == SETTING_ENUM || s->type == SETTING_TEXT) {
        return ERR_OK;
    }
    if (*number < s->min || *number > s->max) {
        return err_set(e, ERR_RANGE, "%s: \"%.*s\" is outside %s%s", s->name, shown, start, range,
                       names);
    }
    print_number(s->type, *number, canonical);
    return ERR_OK;
}

/* --- values in force --- */

static void set_value(struct value *v, size_t i, struct bytes text, struct err *e)
{
    enum err_code code = settings_parse(settings_at(i), text, v->text, &v->number, e);
    CHECK(code == ERR_OK);
}

static struct settings *with_room(void)
{
    struct settings *s = mem_zalloc(sizeof *s + settings_count() * sizeof *s->values);
    atomic_init(&s->references, 1);
    return s;
}

struct settings *settings_new(void)
{
    struct settings *s = with_room();
    for (size_t i = 0; i < settings_count(); i++) {
        set_value(&s->values[i], i, bytes_str(settings_at(i)->initial), NULL);
    }
    /* Logs and checkpoints below version 7 rely on this default, which they do not store. */
    const size_t level = SETTING_KEY_TS_WAL_LEVEL;
    set_value(&s->values[level], level, bytes_str(settings_at(level)->initial_before_7), NULL);
    return s;
}

struct settings *settings_ref(struct settings *s)
{
    unsigned before = atomic_fetch_add_explicit(&s->references, 1, memory_order_relaxed);
    CHECK(before > 0);
    return s;
}

void settings_unref(struct settings *s)
{
    if (s != NULL) {
        unsigned before = atomic_fetch_sub_explicit(&s->references, 1, memory_order_acq_rel);
        CHECK(before > 0);
        if (before == 1) {
            mem_free(s);
        }
    }
}

const char *settings_text(const struct settings *s, size_t i)
{
    CHECK(i < settings_count());
    return s->values[i].text;
}

int64_t settings_number(const struct settings *s, size_t i)
{
    CHECK(i < settings_count());
    return s->values[i].number;
}

uint64_t settings_changed(const struct settings *s, size_t i)
{
    CHECK(i < settings_count());
    return s->values[i].changed_index;
}

int64_t settings_value(const struct settings *s, enum setting_key key)
{
    return settings_number(s, key);
}

const char *settings_value_text(const struct settings *s, enum setting_key key)
{
    return settings_text(s, key);
}

/* Checks the constraints between settings, regardless of which one was changed. */
static enum err_code check_relations(const struct settings *s, struct err *e)
{
    int64_t heartbeat = settings_value(s, SETTING_KEY_RAFT_HEARTBEAT_INTERVAL);
    int64_t election = settings_value(s, SETTING_KEY_RAFT_ELECTION_TIMEOUT);
    if (election < 3 * heartbeat) {
        return err_set(e, ERR_RANGE,
                       "raft.election_timeout (%" PRId64 "ms) must be at least three times "
                       "raft.heartbeat_interval (%" PRId64 "ms)",
                       election, heartbeat);
    }
    if (settings_value(s, SETTING_KEY_MIN_WAL_SIZE) > settings_value(s, SETTING_KEY_MAX_WAL_SIZE)) {
        return err_set(e, ERR_RANGE, "min_wal_size must be at most max_wal_size");
    }
    if (settings_value(s, SETTING_KEY_ARCHIVE_MODE) != 0 &&
        settings_value(s, SETTING_KEY_WAL_LEVEL) == SETTING_WAL_MINIMAL) {
        return err_set(e, ERR_RANGE, "archive_mode = on needs wal_level replica or logical");
    }
    return ERR_OK;
}

enum err_code settings_change(const struct settings *s, struct bytes name, const struct bytes *text,
                              uint64_t index, struct settings **out, struct err *e)
{
    *out = NULL;
    size_t i = 0;
    enum err_code code = settings_find(name, &i, e);
    if (code != ERR_OK) {
        return code;
    }
    struct value v = {.changed_index = index};
    struct bytes initial = bytes_str(settings_at(i)->initial);
    code = settings_parse(settings_at(i), text != NULL ? *text : initial, v.text, &v.number, e);
    if (code != ERR_OK) {
        return code;
    }
    struct settings *changed = with_room();
    memcpy(changed->values, s->values, settings_count() * sizeof *s->values);
    changed->values[i] = v;
    code = check_relations(changed, e);
    if (code != ERR_OK) {
        settings_unref(changed);
        return code;
    }
    *out = changed;
    return ERR_OK;
}

enum err_code settings_apply(const struct settings *s, const struct setting_change *c,
                             uint32_t cluster_version, uint64_t index, struct settings **out,
                             struct err *e)
{
    const char *before = c->key < SETTING_KEY_COUNT && cluster_version < CLUSTER_VERSION_7
                             ? settings_at(c->key)->initial_before_7
                             : NULL;
    struct bytes text = c->reset && before != NULL ? bytes_str(before) : c->value;
    enum err_code code =
        settings_change(s, c->name, c->reset && before == NULL ? NULL : &text, index, out, e);
    if (code == ERR_OK && before != NULL && c->key == SETTING_KEY_RECOVERY_MODE &&
        settings_value(*out, c->key) == SETTING_RECOVERY_AUTO) {
        settings_unref(*out);
        *out = NULL;
        return cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_7,
                                      "ts.wal.recovery_mode = auto");
    }
    return code;
}

bool settings_is_level_chosen(const struct settings *s, uint64_t restore_index)
{
    uint64_t index = settings_changed(s, SETTING_KEY_TS_WAL_LEVEL);
    return index != 0 && index != restore_index;
}

struct settings *settings_upgrade_to_7(const struct settings *s, uint64_t restore_index,
                                       uint64_t index)
{
    const size_t level = SETTING_KEY_TS_WAL_LEVEL;
    const size_t mode = SETTING_KEY_RECOVERY_MODE;
    struct settings *next = with_room();
    memcpy(next->values, s->values, settings_count() * sizeof *s->values);
    if (!settings_is_level_chosen(s, restore_index)) {
        set_value(&next->values[level], level, bytes_str(settings_at(level)->initial), NULL);
        /* Only a value with an index is stored. A restore's index stays, because a new one would
         * end the keeping of entries for the archive. */
        if (next->values[level].changed_index == 0) {
            next->values[level].changed_index = index;
        }
    }
    if (strcmp(s->values[mode].text, settings_at(mode)->initial_before_7) == 0) {
        set_value(&next->values[mode], mode, bytes_str(settings_at(mode)->initial), NULL);
    }
    return next;
}

enum err_code settings_read_change(struct bytes request, struct setting_change *out, struct err *e)
{
    *out = (struct setting_change){.reset = false};
    const struct wire_target fields[] = {
        wire_to_bytes(PB_SET_SETTING_NAME, &out->name),
        wire_to_bytes(PB_SET_SETTING_VALUE, &out->value),
        wire_to_bool(PB_SET_SETTING_RESET, &out->reset),
    };
    bool is_read = WIRE_READ(request, fields);
    out->key = settings_key_of(out->name);
    return is_read ? ERR_OK : err_set(e, ERR_INVALID, "the request to set a setting is malformed");
}

void settings_encode(const struct settings *s, struct buf *out)
{
    uint64_t count = 0;
    for (size_t i = 0; i < settings_count(); i++) {
        count += s->values[i].changed_index != 0 ? 1 : 0;
    }
    buf_put_varint(out, count);
    for (size_t i = 0; i < settings_count(); i++) {
        if (s->values[i].changed_index != 0) {
            buf_put_str(out, settings_at(i)->name);
            buf_put_str(out, s->values[i].text);
            buf_put_varint(out, s->values[i].changed_index);
        }
    }
}

static enum err_code decode_one(struct cursor *c, struct settings *s, struct err *e)
{
    struct bytes name = cursor_blob(c);
    struct bytes text = cursor_blob(c);
    uint64_t index = cursor_varint(c);
    if (c->bad || index == 0) {
        return err_set(e, ERR_CORRUPT, "a setting is cut short");
    }
    size_t i = 0;
    enum err_code code = settings_find(name, &i, e);
    if (code == ERR_OK) {
        struct value *v = &s->values[i];
        v->changed_index = index;
        code = settings_parse(settings_at(i), text, v->text, &v->number, e);
    }
    if (code != ERR_OK) {
        char why[ERR_TEXT_SIZE] = "";
        if (e != NULL) {
            memcpy(why, e->text, sizeof why);
        }
        return err_set(e, ERR_UNSUPPORTED, "a newer program wrote this: %s", why);
    }
    return ERR_OK;
}

enum err_code settings_decode(struct cursor *c, struct settings **out, struct err *e)
{
    *out = NULL;
    uint64_t count = cursor_varint(c);
    struct settings *s = settings_new();
    enum err_code code = ERR_OK;
    for (uint64_t i = 0; i < count && code == ERR_OK; i++) {
        code = decode_one(c, s, e);
    }
    if (code == ERR_OK && c->bad) {
        code = err_set(e, ERR_CORRUPT, "the settings are cut short");
    }
    if (code != ERR_OK) {
        settings_unref(s);
        return code;
    }
    *out = s;
    return ERR_OK;
}
