/* SPDX-License-Identifier: Apache-2.0 */
/* Finds text in --tags and --where that a user probably meant differently than the client reads it.
 *
 * A value may hold any text, so most findings are only a note that says how the value is read.
 * Text that joins a second filter to the first one is rejected, but only if the second filter names
 * a tag or column of the table: `state = ok or state = bad`, `host=a,rack=b`. */
#ifndef TIDEMARK_CLI_CLIENT_FILTER_REVIEW_H
#define TIDEMARK_CLI_CLIENT_FILTER_REVIEW_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "cli/cli.h"

/* A finding about one filter. 'joiner' and 'name' point into the reviewed text. */
struct filter_doubt {
    char note[ERR_TEXT_SIZE]; /* a note for the user; empty: nothing suspicious */
    struct bytes joiner; /* the text before a second filter, such as "or" or ","; empty: none */
    struct bytes name;   /* the tag or column of the second filter */
};

/* 'text' is one value of --tags, or of --where. */
struct filter_doubt filter_review_tags(const char *text);
struct filter_doubt filter_review_condition(const char *text);

struct filter_review_options {
    const struct cli_table *table;
    bool conditions; /* the command has --where */
    bool stale;      /* as for table_lookup() */
};

/* Reviews the filters of the running command and prints the notes. Looks the table up only when a
 * filter seems to hold a second one. Any result but CLI_OK ends the command; the reason has been
 * printed. */
enum cli_exit filter_review(struct cli *cli, const struct filter_review_options *options);

#endif
