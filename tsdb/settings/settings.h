/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster settings: their definitions and their current values.
 *
 * Users give a value as text ("90s", "64MiB", "ON"). The value is parsed, and checked against
 * its range and against the settings that it depends on. It is stored in a canonical form, so
 * that equal values have equal bytes on every node:
 *
 *   type      accepted                           canonical
 *   int       42                                 42
 *   bool      on off true false yes no 1 0       on | off
 *   duration  500ms, 90s, 1m30s, 2h, 1d          in the largest unit that divides it: 90s
 *   bytes     65536, 64KiB, 1GiB                 likewise: 64KiB
 *   fraction  0.5, 0.50, 1                       at most three decimals: 0.5
 *   enum      one of its words, in any case      the word
 *   text      UTF-8 without control characters   as it was given
 *
 * A struct settings is immutable. A change creates a new one, and the old one stays valid for
 * its readers. Any thread. */
#ifndef TIDEMARK_TSDB_SETTINGS_SETTINGS_H
#define TIDEMARK_TSDB_SETTINGS_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/hash.h"
#include "tsdb/settings/setting_key.h"

enum setting_type {
    SETTING_INT,
    SETTING_BOOL,
    SETTING_DURATION, /* milliseconds */
    SETTING_BYTES,
    SETTING_FRACTION, /* thousandths */
    SETTING_ENUM,
    SETTING_TEXT,
};

enum { SETTING_VALUE_SIZE = 1024, SETTING_RANGE_SIZE = 160 };

struct setting {
    enum setting_key key;
    const char *name;
    enum setting_type type;
    int64_t min, max;             /* inclusive range for INT, DURATION, BYTES and FRACTION */
    const char *choices;          /* ENUM: "auto|manual" */
    const char *initial;          /* the default value, in canonical form */
    const char *initial_before_7; /* the default below cluster version 7; NULL: the same */
    const char *unit;             /* "", "ms", "rows", ... */
    const char *scope;            /* "cluster": one value for all nodes */
    bool is_common;               /* many clusters need it; the others are for tuning */
    bool restart;                 /* takes effect only after a restart */
    uint32_t cluster_version;     /* first cluster version with this setting; 0: all versions */
    /* For DURATION and BYTES: PostgreSQL's unit for a bare number, such as "s" or "MB". NULL means
     * "ms" or "B". */
    const char *postgres_unit;
    const char *description;
};

/* The values of the setting wal_level. */
enum setting_wal_level { SETTING_WAL_MINIMAL, SETTING_WAL_REPLICA, SETTING_WAL_LOGICAL };

/* The value auto of ts.wal.recovery_mode. The others are those of enum wal_recovery_mode. */
enum { SETTING_RECOVERY_AUTO = 4 };

/* The values of the setting synchronous_commit. */
enum setting_commit {
    SETTING_COMMIT_AUTO, /* determined by ts.wal.wal_level */
    SETTING_COMMIT_OFF,
    SETTING_COMMIT_LOCAL,
    SETTING_COMMIT_REMOTE_WRITE,
    SETTING_COMMIT_ON,
    SETTING_COMMIT_REMOTE_APPLY,
};

/* --- the definitions of the settings --- */

size_t settings_count(void);
const struct setting *settings_at(size_t i); /* sorted by name */
/* Returns SETTING_KEY_COUNT for an unknown name. */
enum setting_key settings_key_of(struct bytes name);
/* The setting that was probably meant: one that ends with 'name', or differs in few letters. NULL:
 * none is near. */
const char *settings_suggest(struct bytes name);
/* Finds a setting by name. ERR_NOT_FOUND: the message may suggest a similar name. */
MUST_CHECK enum err_code settings_find(struct bytes name, size_t *i, struct err *e);
/* Whether a cluster of that version has the setting. */
bool settings_exists_at(const struct setting *s, uint32_t cluster_version);
/* As settings_find(), and ERR_NOT_FOUND for a setting that needs a higher cluster version. */
MUST_CHECK enum err_code settings_find_at(struct bytes name, uint32_t cluster_version, size_t *i,
                                          struct err *e);
const char *settings_type_name(enum setting_type type);
/* Describes the allowed values for users, such as "0..3" or "auto | manual". */
void settings_range(const struct setting *s, char dst[SETTING_RANGE_SIZE]);
/* Parses a value into its canonical text and number. ERR_INVALID: it has the wrong type. ERR_RANGE:
 * the message gives the allowed range. */
MUST_CHECK enum err_code settings_parse(const struct setting *s, struct bytes text,
                                        char canonical[SETTING_VALUE_SIZE], int64_t *number,
                                        struct err *e);
/* Whether a change of that setting is in force only after the next checkpoint. The node takes one
 * before it responds, and begins its error with SETTINGS_NOT_IN_FORCE if it cannot. */
bool settings_needs_checkpoint(enum setting_key key);
#define SETTINGS_NOT_IN_FORCE                                                                      \
    "the setting is changed, but is not in force until the next checkpoint"

/* --- values in force --- */

struct settings;

/* Returns the settings of a new state, which is at cluster version 1. The caller owns one
 * reference. */
struct settings *settings_new(void);
struct settings *settings_ref(struct settings *s);
void settings_unref(struct settings *s); /* NULL is fine */

/* Builds the settings after a change at log index 'index'. A NULL 'text' restores the default.
 * Fails with ERR_NOT_FOUND, ERR_INVALID or ERR_RANGE, which also covers a conflict with another
 * setting. */
MUST_CHECK enum err_code settings_change(const struct settings *s, struct bytes name,
                                         const struct bytes *text, uint64_t index,
                                         struct settings **out, struct err *e);
/* A decoded log.v1.SetSetting. It borrows from the encoded message. */
struct setting_change {
    struct bytes name;
    enum setting_key key; /* as settings_key_of() gives it */
    struct bytes value;
    bool reset;
};
/* Decodes a log.v1.SetSetting, or returns ERR_INVALID. All readers of the log use this function, so
 * that they agree with the state on which changes are valid. */
MUST_CHECK enum err_code settings_read_change(struct bytes request, struct setting_change *out,
                                              struct err *e);
/* As settings_change(), with the defaults and the values of that cluster version. */
MUST_CHECK enum err_code settings_apply(const struct settings *s, const struct setting_change *c,
                                        uint32_t cluster_version, uint64_t index,
                                        struct settings **out, struct err *e);
/* Whether a user has set ts.wal.wal_level. 'restore_index' is that of the entry with which a
 * restore has set it, or 0. */
bool settings_is_level_chosen(const struct settings *s, uint64_t restore_index);
/* Builds the settings after the entry at 'index' has raised the cluster version to 7. The WAL level
 * becomes sync unless it was chosen, and the recovery mode auto if it has its former default. The
 * caller owns one reference. */
struct settings *settings_upgrade_to_7(const struct settings *s, uint64_t restore_index,
                                       uint64_t index);
const char *settings_text(const struct settings *s, size_t i);
/* For an ENUM, the position among its choices. */
int64_t settings_number(const struct settings *s, size_t i);
/* Log index of the last change; 0: never changed. */
uint64_t settings_changed(const struct settings *s, size_t i);
/* Like settings_number(), but selects the setting by key. */
int64_t settings_value(const struct settings *s, enum setting_key key);
const char *settings_value_text(const struct settings *s,
                                enum setting_key key); /* borrows from 's' */

/* Encodes only the settings that differ from their defaults or were ever changed:
 *   count varint | (name str | value str | changed_index varint) ... */
void settings_encode(const struct settings *s, struct buf *out);
/* ERR_CORRUPT; ERR_UNSUPPORTED for a name or value that this program does not know. */
MUST_CHECK enum err_code settings_decode(struct cursor *c, struct settings **out, struct err *e);

#endif
