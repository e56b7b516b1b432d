/* SPDX-License-Identifier: Apache-2.0 */
/* The one table of a node's options: name, kind, range, default, help. Flags,
 * variables, keys of the file, --help and --print-config all come from it. */
#ifndef TIDEMARK_NODE_CONFIG_CONFIG_OPTION_H
#define TIDEMARK_NODE_CONFIG_CONFIG_OPTION_H

#include "node/config/config.h"

enum option_kind {
    OPTION_TEXT,
    OPTION_NAME,      /* a node name: letters, digits, '.', '_', '-' */
    OPTION_ADDRESS,   /* host:port */
    OPTION_LISTEN,    /* host:port, or off */
    OPTION_PEERS,     /* addresses, separated by commas */
    OPTION_HOSTS,     /* host names without ports, separated by commas */
    OPTION_RECEIVERS, /* a list of receivers.h; a repeated flag adds to it */
    OPTION_SIZE,      /* bytes, with KiB, MiB or GiB */
    OPTION_DURATION,  /* parsed by base/text/duration.h; stored in milliseconds */
    OPTION_NUMBER,    /* without a unit */
    OPTION_CHOICE,    /* one of 'choices'; stored as its index */
    OPTION_SWITCH,    /* true or false; as a flag, the flag alone is true */
};

struct config_option {
    const char *name; /* the flag without "--", which is also the key in the TOML file */
    enum option_kind kind;
    size_t offset;              /* offset of the option's field in struct config */
    size_t size;                /* size of the option's field, in bytes */
    uint64_t min, max;          /* the allowed range of a size, duration or number */
    const char *const *choices; /* the values of an OPTION_CHOICE; NULL-terminated */
    /* The default value as text; NULL: the default is computed, or there is none. */
    const char *fallback;
    const char *fallback_help; /* describes a computed default in the help */
    /* Placeholder in the help, such as "HOST:PORT"; NULL: derived from 'kind'. */
    const char *value_help;
    const char *help;
    const char *heading; /* set in the first option of each group of --help */
    bool forever;        /* DURATION: "forever" is allowed, and held as UINT64_MAX */
    bool hidden;         /* not in --help */
    /* The option has no environment variable or TOML key, except that --config has a variable. */
    bool flag_only;
};

const struct config_option *config_options(size_t *count);
/* Returns the option's index in the table, or the number of options if the name is unknown. */
size_t config_option_find(const char *name);

/* The name of an option's environment variable, such as TIDEMARK_WAL_SEGMENT_SIZE for
 * wal-segment-size. */
enum { CONFIG_VARIABLE_SIZE = 64 };
void config_option_variable(const struct config_option *option, char dst[CONFIG_VARIABLE_SIZE]);

/* Parses 'text' into the option's field. On ERR_INVALID the field is unchanged, and the caller
 * should add the value's source to the message ("'5x' is not ..."). */
MUST_CHECK enum err_code config_option_set(const struct config_option *option, const char *text,
                                           struct config *c, struct err *e);
/* Appends the option's value in the form that config_option_set() accepts, or nothing if it has no
 * value. */
void config_option_format(const struct config_option *option, const struct config *c,
                          struct buf *out);

/* Returns the placeholder for the option's value in the help, such as "HOST:PORT", or "" for a
 * switch. */
const char *config_option_value_name(const struct config_option *option);
/* Appends the option's help text, with its choices and default. */
void config_option_describe(const struct config_option *option, struct buf *out);

/* Returns the one of the 'count' names that is most similar to 'unknown', or NULL if none is
 * close. */
const char *config_option_guess(const char *unknown, const char *const *names, size_t count);

#endif
