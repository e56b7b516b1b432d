/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster settings as PostgreSQL's parameters: their other names, and values in its units.
 *
 * The log holds only the names and the grammar of settings.h, which every release can apply. The
 * node that receives a request translates it first. Any thread. */
#ifndef TIDEMARK_TSDB_SETTINGS_PARAMETER_H
#define TIDEMARK_TSDB_SETTINGS_PARAMETER_H

#include "tsdb/settings/settings.h"

enum { PARAMETER_NUMBER_SIZE = 32 };

/* A setting under one of its names. */
struct parameter {
    const char *name;
    size_t index; /* in the table of settings */
    const struct setting *setting;
    const char *unit; /* of a number without one; NULL: it is neither a time nor a size */
};

/* All settings by key, then their other names. False after the last. */
bool parameter_at(size_t i, struct parameter *out);
/* Ignores letter case. False: there is none. */
bool parameter_find(const char *name, struct parameter *out);

/* Translates a value such as "10min", "1.5 GB" or "-1". Returns the text to propose, which is
 * 'text' or 'room', or NULL for the default. An invalid text is returned as it is.
 * With 'own_first', a text that settings_parse() can read keeps that meaning. That matters for a
 * size without a unit, which counts bytes there. */
const char *parameter_translate(const struct parameter *p, const char *text, bool own_first,
                                char room[PARAMETER_NUMBER_SIZE]);

/* Writes a warning that names the unit if 'text' is a duration without one, and otherwise "". */
enum { PARAMETER_WARNING_SIZE = 200 };
void parameter_warn_of_unit(const struct parameter *p, const char *text,
                            char warning[PARAMETER_WARNING_SIZE]);

/* A time or size as SHOW prints it: "10min", "4GB". Returns dst. */
const char *parameter_print(const struct parameter *p, int64_t number,
                            char dst[PARAMETER_NUMBER_SIZE]);
/* Read and print a size that belongs to no cluster setting. False: the text is no size. */
bool parameter_read_size(const char *text, const char *bare_unit, int64_t *out);
const char *parameter_print_size(int64_t number, char dst[PARAMETER_NUMBER_SIZE]);
/* A number as pg_settings has it: a time or size is rounded up to p->unit. Returns dst. */
const char *parameter_print_bare(const struct parameter *p, int64_t number,
                                 char dst[PARAMETER_NUMBER_SIZE]);

#endif
