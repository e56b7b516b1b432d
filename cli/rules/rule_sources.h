/* SPDX-License-Identifier: Apache-2.0 */
/* The files of one `rules load`, and the names under which they are stored.
 *
 * A name is an end of the file's path: its base name, or its path from the directory that was given
 * on. Equal names grow by folders until they differ. A file that is stored under another end of its
 * path keeps that name, so that loading it alone or with others never doubles its rules. */
#ifndef TIDEMARK_CLI_RULES_RULE_SOURCES_H
#define TIDEMARK_CLI_RULES_RULE_SOURCES_H

#include "cli/rules/rule_file.h"
#include "io/io.h"

/* A database holds no more rules than this. The depth also ends a loop of links. */
enum { RULE_SOURCES_MAX = 2000, RULE_SOURCES_DEPTH_MAX = 16 };

struct rule_source {
    char *path;        /* as the user would write it */
    char *full_path;   /* absolute, without . and .. */
    const char *name;  /* points into 'full_path', unless the caller replaces it */
    struct bytes twin; /* another stored file with one of its rules, or empty */
    struct rule_file file;
};

/* The caller sets the first fields, and zeroes the rest. */
struct rule_sources {
    struct io *io;
    const char *working_directory;
    /* The rules of the database: a blob each for the file, the group and the name of every rule. */
    struct buf stored;

    struct rule_source *items;
    size_t count, capacity;
    bool has_directory;
};

/* How a file relates to the stored file of some name. */
struct rule_overlap {
    size_t stored_count; /* of rules */
    bool shares_group, shares_rule;
};

/* Adds a file, or the files *.yml and *.yaml in and below a directory, except hidden ones. A file is
 * added once. ERR_NOT_FOUND: the directory has no such file. */
MUST_CHECK enum err_code rule_sources_add(struct rule_sources *s, const char *path, struct err *e);
/* Call it after all files have been read, and 'stored' is filled. */
void rule_sources_choose_names(struct rule_sources *s);
struct rule_overlap rule_sources_compare(const struct rule_sources *s, const struct rule_file *f,
                                         const char *name);
void rule_sources_deinit(struct rule_sources *s);

#endif
