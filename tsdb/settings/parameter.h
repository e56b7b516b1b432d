/* SPDX-License-Identifier: Apache-2.0 */
/* Presents the cluster settings as PostgreSQL parameters, with PostgreSQL's alias names and units.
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
    size_t index; /* position in the table of settings */
    const struct setting *setting;
    /* Unit assumed for a bare number; NULL unless the setting is a time or size. */
    const char *unit;
};

/* Gets parameter i. All settings come first, in key order, followed by their aliases. Returns false
 * past the end. */
bool parameter_at(size_t i, struct parameter *out);
/* Finds a parameter by name, ignoring case. Returns false if it does not exist. */
bool parameter_find(const char *name, struct parameter *out);

/* Translates a value such as "10min", "1.5 GB" or "-1". Returns the text to propose, which is
 * 'text' or the buffer 'room', or NULL for the default. An invalid text is returned as it is. With
 * 'own_first', a text that settings_parse() can read keeps that meaning. That matters for a size
 * without a unit, which settings_parse() reads as bytes. */
const char *parameter_translate(const struct parameter *p, const char *text, bool own_first,
                                char room[PARAMETER_NUMBER_SIZE]);

/* Writes a warning that names the unit if 'text' is a duration without one, and otherwise "". */
enum { PARAMETER_WARNING_SIZE = 200 };
void parameter_warn_of_unit(const struct parameter *p, const char *text,
                            char warning[PARAMETER_WARNING_SIZE]);

/* A time or size as SHOW prints it: "10min", "4GB". Returns dst. */
const char *parameter_print(const struct parameter *p, int64_t number,
                            char dst[PARAMETER_NUMBER_SIZE]);
/* These parse and print a size that is not tied to a cluster setting. Parsing returns false if the
 * text is not a size. */
bool parameter_read_size(const char *text, const char *bare_unit, int64_t *out);
const char *parameter_print_size(int64_t number, char dst[PARAMETER_NUMBER_SIZE]);
/* A number as pg_settings has it: a time or size is rounded up to p->unit. Returns dst. */
const char *parameter_print_bare(const struct parameter *p, int64_t number,
                                 char dst[PARAMETER_NUMBER_SIZE]);

#endif
