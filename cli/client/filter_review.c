/* SPDX-License-Identifier: Apache-2.0 */
/* Heuristics that detect likely mistakes in --tags and --where, such as stray quotes or two filters
 * in one flag. */
#include "cli/client/filter_review.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text/ascii.h"
#include "cli/client/row_selection.h"
#include "cli/client/scan_query.h"
#include "cli/client/table_definition.h"

enum { SHOWN_SIZE_MAX = 80 };

/* Returns the printf precision that limits how much of the user's text a message quotes. */
static int shown(struct bytes b)
{
    return b.size > SHOWN_SIZE_MAX ? SHOWN_SIZE_MAX : (int)b.size;
}

static bool is_one_of(uint8_t c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* Returns the size of the "and", "or", "&&", "||", comma or semicolon at 'p', or 0. p[-1] must be
 * readable. */
static size_t joiner_size(const char *p)
{
    if (strncmp(p, "&&", 2) == 0 || strncmp(p, "||", 2) == 0) {
        return 2;
    }
    if (*p == ',' || *p == ';') {
        return 1;
    }
    size_t size = strncasecmp(p, "or", 2) == 0 ? 2 : 0;
    if (strncasecmp(p, "and", 3) == 0) {
        size = 3;
    }
    bool word =
        size > 0 && is_one_of((uint8_t)p[-1], " \t\n)'\"") && is_one_of((uint8_t)p[size], " \t\n(");
    return word ? size : 0;
}

/* Returns the name that a filter at 'p' begins with. It is empty if no filter begins there. */
static struct bytes filter_name(const char *p)
{
    static const char *const words[] = {" is ", " in ", " like ", " not ", " between "};
    p += strspn(p, " \t\n(");
    for (size_t size = 0; p[size] != '\0' && joiner_size(p + size) == 0; size++) {
        bool ends = is_one_of((uint8_t)p[size + strspn(p + size, " ")], "=!<>");
        for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
            ends = ends || strncasecmp(p + size, words[i], strlen(words[i])) == 0;
        }
        if (ends) {
            return bytes_of(p, size);
        }
    }
    return (struct bytes){0};
}

/* Looks for a second filter in the text after an operator. Returns true if the text has one, or
 * has a word that could join one. */
static bool find_second_filter(const char *value, struct filter_doubt *d)
{
    bool joined = false;
    for (const char *p = value; *p != '\0'; p++) {
        size_t size = p[-1] == '\\' ? 0 : joiner_size(p);
        struct bytes name = size == 0 ? (struct bytes){0} : filter_name(p + size);
        if (name.size > 0) {
            d->joiner = bytes_of(p, size);
            d->name = name;
            return true;
        }
        joined = joined || size > 1;
    }
    return joined;
}

static void note_value(struct filter_doubt *d, struct bytes value, const char *advice)
{
    (void)snprintf(d->note, sizeof d->note, "the value is read as <%.*s>: %s", shown(value),
                   value.size == 0 ? "" : (const char *)value.data, advice);
}

/* Returns advice about a suspicious tag value, or NULL. 'typed_size' is the size of the value with
 * its escapes. */
static const char *tag_advice(struct bytes value, size_t typed_size)
{
    if (value.size == 0) {
        return NULL;
    }
    uint8_t first = value.data[0];
    uint8_t last = value.data[value.size - 1];
    if (value.size != typed_size) {
        return "a backslash escapes a comma or backslash after it; write \\\\ for each backslash "
               "of the value";
    }
    if (first == ' ' || last == ' ') {
        return "blanks are part of a value, and a comma separates values unless written as \\,";
    }
    if (is_one_of(first, "'\"") && first == last) {
        return "quotes are part of a value";
    }
    return is_one_of(first, "=~") ? "the only operator is one =" : NULL;
}

struct filter_doubt filter_review_tags(const char *text)
{
    struct filter_doubt d = {0};
    const char *equals = strchr(text, '=');
    if (equals == NULL) {
        return d;
    }
    struct buf value = {0};
    for (const char *p = equals + 1; *p != '\0' && d.note[0] == '\0';) {
        const char *end = row_selection_take_value(p, &value);
        const char *advice = tag_advice(buf_bytes(&value), (size_t)(end - p));
        if (advice != NULL) {
            note_value(&d, buf_bytes(&value), advice);
        }
        p = *end == ',' ? end + 1 : end;
    }
    buf_deinit(&value);
    if (find_second_filter(equals + 1, &d) && d.note[0] == '\0') {
        (void)snprintf(d.note, sizeof d.note,
                       "all of <%.80s> is read as values of one tag, separated by commas; repeat "
                       "--tags for another tag",
                       equals + 1);
    }
    return d;
}

struct filter_doubt filter_review_condition(const char *text)
{
    struct filter_doubt d = {0};
    struct bytes typed = scan_condition_value(text);
    struct bytes value = scan_unquote(typed);
    bool quoted = value.size != typed.size;
    if (value.size == 0 || (quoted && memchr(value.data, typed.data[0], value.size) == NULL)) {
        return d;
    }
    if (find_second_filter((const char *)typed.data, &d)) {
        note_value(
            &d, value,
            "a condition cannot contain 'and' or 'or'; quote the value if the word is part of it");
    } else if (quoted || is_one_of(value.data[0], "'\"")) {
        note_value(&d, value, "only a pair of quotes around the whole value is removed");
    } else if (is_one_of(value.data[0], "=<>~")) {
        note_value(&d, value, "the operators are =, !=, <, <=, > and >=");
    } else if (ascii_is_word(value, "null")) {
        note_value(&d, value, "write 'is null' or 'is not null' to test for a missing value");
    }
    return d;
}

static bool has_name(const Tidemark__V1__TableDefinition *t, struct bytes name)
{
    bool found = false;
    for (size_t i = 0; i < t->n_columns; i++) {
        found = found || bytes_equal(name, bytes_str(t->columns[i]->name));
    }
    for (size_t i = 0; i < t->n_tags; i++) {
        found = found || bytes_equal(name, bytes_str(t->tags[i]->name));
    }
    return found;
}

/* Describes --tags or --where. */
struct filter_flag {
    const char *name;
    struct filter_doubt (*review)(const char *text);
    const char *advice; /* for a user who joined two filters */
};

static enum cli_exit review_one(struct cli *cli, const struct filter_review_options *options,
                                const struct filter_flag *flag, const char *text)
{
    struct filter_doubt d = flag->review(text);
    if (d.name.size > 0) {
        struct table_lookup lookup = {0};
        struct err e = {0};
        enum err_code code = table_lookup(cli, options->table, options->stale, &lookup, &e);
        bool joined = code == ERR_OK && has_name(lookup.table, d.name);
        table_lookup_deinit(&lookup);
        if (code != ERR_OK) {
            return cli_fail(cli, &e);
        }
        if (joined) {
            return cli_usage(cli, "--%s: '%.*s' cannot join a second filter on '%.*s'. %s",
                             flag->name, shown(d.joiner), (const char *)d.joiner.data,
                             shown(d.name), (const char *)d.name.data, flag->advice);
        }
    }
    if (d.note[0] != '\0') {
        cli_note(cli, "--%s: %s", flag->name, d.note);
    }
    return CLI_OK;
}

enum cli_exit filter_review(struct cli *cli, const struct filter_review_options *options)
{
    static const struct filter_flag flags[] = {
        {"tags", filter_review_tags,
         "Write TAG=A,B for either value, and repeat --tags to require several tags."},
        {"where", filter_review_condition,
         "Repeat --where to require several conditions, and run a scan for each alternative. "
         "Quote the value if all of the text is one value."},
    };
    enum cli_exit exit = CLI_OK;
    for (size_t k = 0; k < (options->conditions ? 2U : 1U); k++) {
        for (size_t i = 0; exit == CLI_OK && i < flag_list_count(cli->flags, flags[k].name); i++) {
            exit =
                review_one(cli, options, &flags[k], flag_list_item(cli->flags, flags[k].name, i));
        }
    }
    return exit;
}
