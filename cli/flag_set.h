/* SPDX-License-Identifier: Apache-2.0 */
/* Flags of a command line. A command says which ones it has in a table of
 * definitions; parsing gives a set that knows the value of each, from the command line, else
 * from the environment, else the default.
 *
 *   --name VALUE   --name=VALUE   --switch   -h (for --help)   -e VALUE   -- (no flags after it)
 *
 * Every value is checked against its definition here, so that a command asks for
 * it and never sees a bad one. Asking for a flag that is not defined is a bug. */
#ifndef TIDEMARK_CLI_FLAG_SET_H
#define TIDEMARK_CLI_FLAG_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define FLAG_DURATION_MS_MAX (UINT64_C(1000) * 365 * 24 * 3600 * 1000) /* a thousand years */

enum flag_type {
    FLAG_SWITCH,
    FLAG_TEXT,
    FLAG_FILE,     /* a text; completed as a file name */
    FLAG_UINT,     /* an integer between min and max */
    FLAG_DURATION, /* "500ms", "10s"; at least min, at most max (0: any) milliseconds */
    FLAG_CHOICE,   /* one of 'choices' */
    FLAG_LIST,     /* a text flag that may be repeated */
};

struct flag_definition {
    const char *name; /* without dashes */
    enum flag_type type;
    const char *value_name;    /* placeholder in the help, such as "TABLE"; NULL for a switch */
    const char *default_value; /* NULL: none */
    const char *help;
    const char *choices;     /* "table|json|csv" */
    const char *environment; /* environment variable that sets the flag, or NULL */
    uint64_t min, max;
    char letter; /* the short form, such as 'e' for -e VALUE; 0: none */
};

struct flag_set;

/* Reads an environment variable. Tests supply their own function. */
typedef const char *flag_environment(const char *name);

struct flag_request {
    const struct flag_definition *const *tables; /* borrowed until flag_set_close() */
    const size_t *counts;                        /* number of definitions in each table */
    size_t table_count;
    flag_environment *environment; /* NULL: ignore environment variables */
};

/* Parses the flags in argv, ignoring argv[0]. The other words become the positional arguments, in
 * order. Returns ERR_INVALID for an unknown flag (with a suggestion), or a missing or invalid
 * value. The strings of argv must outlive the set. */
MUST_CHECK enum err_code flag_set_open(const struct flag_request *request, int argc, char **argv,
                                       struct flag_set **out, struct err *e);
void flag_set_close(struct flag_set *f); /* accepts NULL */

size_t flag_argument_count(const struct flag_set *f);
const char *flag_argument(const struct flag_set *f, size_t i);

/* Whether the command line or the environment set the flag. */
bool flag_is_set(const struct flag_set *f, const char *name);
/* Whether the flag is on the command line. */
bool flag_is_given(const struct flag_set *f, const char *name);
bool flag_switch(const struct flag_set *f, const char *name);
const char *flag_text(const struct flag_set *f, const char *name); /* NULL: no value */
/* Returns an integer flag, or a duration flag in milliseconds. */
uint64_t flag_uint(const struct flag_set *f, const char *name);
size_t flag_list_count(const struct flag_set *f, const char *name);
const char *flag_list_item(const struct flag_set *f, const char *name, size_t i);

/* Whether 'word' is one of the words in "a|b|c". */
bool flag_is_choice(const char *choices, const char *word);

#endif
