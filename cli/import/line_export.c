/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the markers and DDL statements of an InfluxDB export, and assigns a target database to
 * each retention policy. */
#include "cli/import/line_export.h"

#include <stdio.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "proto/influx/influx_query.h"
#include "proto/influx/line_protocol.h"

enum { NAME_SIZE = LIMIT_SCHEMA_NAME_SIZE_MAX + 1, SOURCES_MAX = 4 * LIMIT_DATABASES_MAX };

static const char default_policy[] = "autogen";

enum marker { MARKER_NONE, MARKER_DDL, MARKER_DML, MARKER_DATABASE, MARKER_POLICY };

struct source {
    char database[NAME_SIZE];
    char policy[NAME_SIZE];
    uint64_t retention_ms;
    bool declared;      /* the DDL section names this source */
    bool expected;      /* it has rows, or it is declared and the input is a pipe */
    bool sent;          /* rows have gone to 'target' */
    bool mapped;        /* 'target' comes from a mapping */
    const char *target; /* NULL: the source's own database name */
};

struct line_export {
    const char *database; /* the database given on the command line */
    struct line_mapping *mappings;
    size_t mapping_count;
    size_t mapping_capacity;
    struct source *sources;
    size_t source_count;
    size_t source_capacity;
    bool is_export;
    bool surveyed;
    bool settled; /* every expected source has a valid target */
    bool in_ddl;
    char context_database[NAME_SIZE];
    char context_policy[NAME_SIZE];
};

struct line_export *line_export_open(const char *database)
{
    struct line_export *x = mem_zalloc(sizeof *x);
    x->database = database;
    return x;
}

void line_export_close(struct line_export *x)
{
    if (x != NULL) {
        mem_free(x->mappings);
        mem_free(x->sources);
        mem_free(x);
    }
}

enum err_code line_mapping_read(const char *mapping, struct line_mapping *out, struct err *e)
{
    const char *equals = strrchr(mapping, '=');
    size_t size = equals == NULL ? 0 : (size_t)(equals - mapping);
    size_t slash = strcspn(mapping, "/");
    if (size == 0 || equals[1] == '\0' || slash == 0 || slash + 1 == size) {
        return err_set(e, ERR_INVALID,
                       "'%.100s' is not of the form DATABASE=NAME or DATABASE/POLICY=NAME",
                       mapping);
    }
    struct line_mapping m = {.database = bytes_of(mapping, slash < size ? slash : size),
                             .target = equals + 1};
    if (slash < size) {
        m.policy = bytes_of(mapping + slash + 1, size - slash - 1);
    }
    *out = m;
    return ERR_OK;
}

enum err_code line_export_map(struct line_export *x, const char *mapping, struct err *e)
{
    struct line_mapping m;
    if (line_mapping_read(mapping, &m, e) != ERR_OK) {
        return ERR_INVALID;
    }
    x->mappings = mem_grow(x->mappings, &x->mapping_capacity, x->mapping_count + 1, sizeof m);
    x->mappings[x->mapping_count++] = m;
    return ERR_OK;
}

/* --- sources --- */

/* Finds a source, or adds it. Returns NULL if there are too many sources. */
static struct source *find_source(struct line_export *x, const char *database, const char *policy,
                                  struct err *e)
{
    if (policy[0] == '\0') {
        policy = default_policy;
    }
    for (size_t i = 0; i < x->source_count; i++) {
        struct source *s = &x->sources[i];
        if (strcmp(s->database, database) == 0 && strcmp(s->policy, policy) == 0) {
            return s;
        }
    }
    if (x->source_count == SOURCES_MAX) {
        (void)err_set(e, ERR_RANGE, "the export has more than %d retention policies", SOURCES_MAX);
        return NULL;
    }
    x->sources = mem_grow(x->sources, &x->source_capacity, x->source_count + 1, sizeof *x->sources);
    struct source *s = &x->sources[x->source_count++];
    *s = (struct source){.retention_ms = 0};
    (void)snprintf(s->database, sizeof s->database, "%s", database);
    (void)snprintf(s->policy, sizeof s->policy, "%s", policy);
    return s;
}

static const char *target_of(const struct source *s)
{
    return s->target != NULL ? s->target : s->database;
}

/* Returns the target that --map gives a source, or NULL. A mapping of the policy overrides a
 * mapping of its database. */
static const char *mapped_target(struct line_export *x, const struct source *s)
{
    const char *of_database = NULL;
    const char *of_policy = NULL;
    for (size_t i = 0; i < x->mapping_count; i++) {
        struct line_mapping *m = &x->mappings[i];
        if (bytes_equal(m->database, bytes_str(s->database)) &&
            (m->policy.size == 0 || bytes_equal(m->policy, bytes_str(s->policy)))) {
            m->used = true;
            *(m->policy.size == 0 ? &of_database : &of_policy) = m->target;
        }
    }
    return of_policy != NULL ? of_policy : of_database;
}

static bool has_several_databases(const struct line_export *x)
{
    const char *first = NULL;
    for (size_t i = 0; i < x->source_count; i++) {
        const struct source *s = &x->sources[i];
        if (!s->expected || s->database[0] == '\0') {
            continue;
        }
        if (first != NULL && strcmp(first, s->database) != 0) {
            return true;
        }
        first = s->database;
    }
    return false;
}

static enum err_code check_apart(const struct source *a, const struct source *b, struct err *e)
{
    if (!a->expected || (a->mapped && b->mapped) || strcmp(target_of(a), target_of(b)) != 0 ||
        (a->database[0] == '\0') != (b->database[0] == '\0')) {
        return ERR_OK;
    }
    const struct source *unmapped = b->mapped ? a : b;
    return err_set(e, ERR_INVALID,
                   "the export has the retention policies '%.60s/%.40s' and '%.60s/%.40s', whose "
                   "rows would replace each other in one database: give one of them its own with "
                   "--map '%.60s/%.40s=NAME', or map both to one name",
                   a->database, a->policy, b->database, b->policy, unmapped->database,
                   unmapped->policy);
}

/* Gives each expected source its target. */
static enum err_code settle(struct line_export *x, struct err *e)
{
    bool several = has_several_databases(x);
    for (size_t i = 0; i < x->source_count; i++) {
        struct source *s = &x->sources[i];
        if (!s->expected) {
            continue;
        }
        const char *before = target_of(s);
        const char *mapped = mapped_target(x, s);
        s->mapped = mapped != NULL;
        s->target = s->mapped ? mapped : several && s->database[0] != '\0' ? NULL : x->database;
        if (s->sent && strcmp(before, target_of(s)) != 0) {
            return err_set(e, ERR_INVALID,
                           "the input has a second database, but the rows of '%.100s' have gone "
                           "to '%.100s' already: import it from a file, or add --map '%.100s=NAME'",
                           s->database, before, s->database);
        }
        for (size_t j = 0; j < i; j++) {
            if (check_apart(&x->sources[j], s, e) != ERR_OK) {
                return ERR_INVALID;
            }
        }
    }
    x->settled = true;
    return ERR_OK;
}

/* --- lines --- */

static bool is_blank(int c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* Consumes 'prefix', ignoring case, and the blanks after it. */
static bool take_prefix(struct bytes *text, const char *prefix)
{
    size_t size = strlen(prefix);
    if (!ascii_starts_with(*text, prefix)) {
        return false;
    }
    *text = ascii_trim(bytes_of(text->data + size, text->size - size), is_blank);
    return true;
}

/* Recognizes a marker line such as "# DML". After a CONTEXT marker, *line holds the database or
 * policy name. */
static enum marker take_marker(struct bytes *line)
{
    if (!take_prefix(line, "#")) {
        return MARKER_NONE;
    }
    if (take_prefix(line, "CONTEXT-DATABASE:")) {
        return MARKER_DATABASE;
    }
    if (take_prefix(line, "CONTEXT-RETENTION-POLICY:")) {
        return MARKER_POLICY;
    }
    if (bytes_equal(*line, bytes_str("DDL"))) {
        return MARKER_DDL;
    }
    return bytes_equal(*line, bytes_str("DML")) ? MARKER_DML : MARKER_NONE;
}

static enum line_export_kind set_context(char dst[NAME_SIZE], struct bytes name, struct err *e)
{
    if (name.size >= NAME_SIZE || memchr(name.data, 0, name.size) != NULL) {
        (void)err_set(e, ERR_INVALID, "a CONTEXT line needs a name of at most %d bytes",
                      NAME_SIZE - 1);
        return LINE_EXPORT_FATAL;
    }
    memcpy(dst, name.data, name.size);
    dst[name.size] = '\0';
    return LINE_EXPORT_TAKEN;
}

/* Reads a line of DDL. InfluxDB declares each source with "CREATE DATABASE d WITH NAME p". */
static enum line_export_kind take_statements(struct line_export *x, struct bytes line,
                                             struct err *e)
{
    while (influx_query_has_more(&line)) {
        struct influx_query q;
        if (influx_query_read(&line, &q, e) != ERR_OK) {
            return LINE_EXPORT_REFUSED;
        }
        if (q.statement != INFLUX_CREATE_DATABASE && q.statement != INFLUX_CREATE_POLICY) {
            (void)err_set(
                e, ERR_INVALID,
                "unsupported statement: an import only creates databases and retention policies");
            return LINE_EXPORT_REFUSED;
        }
        struct source *s = find_source(x, q.database, q.policy, e);
        if (s == NULL) {
            return LINE_EXPORT_FATAL;
        }
        if (q.has_duration) {
            s->retention_ms = q.duration_ms;
        }
        s->declared = s->declared || (q.statement == INFLUX_CREATE_DATABASE && q.policy[0] != '\0');
    }
    return LINE_EXPORT_TAKEN;
}

static bool is_statement(struct bytes line)
{
    return take_prefix(&line, "CREATE ") || take_prefix(&line, "ALTER ") ||
           take_prefix(&line, "DROP ");
}

enum line_export_kind line_export_take(struct line_export *x, struct bytes line, struct err *e)
{
    (void)utf8_take_mark(&line);
    line = ascii_trim(line, is_blank);
    if (line.size == 0) {
        return LINE_EXPORT_TAKEN;
    }
    if (line.data[0] != '#') {
        return x->in_ddl && is_statement(line) ? take_statements(x, line, e) : LINE_EXPORT_ROW;
    }
    enum marker marker = take_marker(&line);
    if (marker == MARKER_NONE) {
        return LINE_EXPORT_TAKEN;
    }
    x->is_export = true;
    x->in_ddl = marker == MARKER_DDL;
    if (marker == MARKER_DATABASE || marker == MARKER_POLICY) {
        return set_context(marker == MARKER_DATABASE ? x->context_database : x->context_policy,
                           line, e);
    }
    return LINE_EXPORT_TAKEN;
}

/* The first marker line in [at, end), which holds only comments and empty lines; NULL: none. */
static const uint8_t *find_marker(const uint8_t *at, const uint8_t *end)
{
    while (at < end) {
        const uint8_t *newline = memchr(at, '\n', (size_t)(end - at));
        const uint8_t *stop = newline == NULL ? end : newline;
        struct bytes line = ascii_trim(bytes_of(at, (size_t)(stop - at)), is_blank);
        if (take_marker(&line) != MARKER_NONE) {
            return at;
        }
        at = newline == NULL ? end : newline + 1;
    }
    return NULL;
}

size_t line_export_rows_size(struct bytes lines)
{
    if (lines.size == 0 || memchr(lines.data, '#', lines.size) == NULL) {
        return lines.size;
    }
    /* Use the line protocol reader, so that text inside a quoted string is not mistaken for a
     * marker. */
    const uint8_t *end = lines.data + lines.size;
    const uint8_t *gap = lines.data;
    struct line_reader r;
    line_reader_init(&r, lines);
    for (bool more = true; more;) {
        more = line_next(&r);
        const uint8_t *marker = find_marker(gap, more ? r.series.data : end);
        if (marker != NULL) {
            return (size_t)(marker - lines.data);
        }
        gap = more ? line_end(&r) : end;
    }
    return lines.size;
}

bool line_export_is_export(const struct line_export *x)
{
    return x->is_export;
}

/* --- targets --- */

static struct source *expect_rows(struct line_export *x, struct err *e)
{
    struct source *s = find_source(x, x->context_database, x->context_policy, e);
    if (s != NULL && !s->expected) {
        s->expected = true;
        x->settled = false;
    }
    return s;
}

enum err_code line_export_note_rows(struct line_export *x, struct err *e)
{
    return expect_rows(x, e) != NULL ? ERR_OK : ERR_RANGE;
}

enum err_code line_export_end_survey(struct line_export *x, struct err *e)
{
    x->surveyed = true;
    x->in_ddl = false;
    x->context_database[0] = '\0';
    x->context_policy[0] = '\0';
    enum err_code code = settle(x, e);
    for (size_t i = 0; i < x->mapping_count && code == ERR_OK; i++) {
        if (!x->mappings[i].used) {
            code =
                err_set(e, ERR_INVALID,
                        "--map '%.200s': the file has no rows of that database or retention policy",
                        (const char *)x->mappings[i].database.data);
        }
    }
    return code;
}

enum err_code line_export_target(struct line_export *x, struct line_target *out, struct err *e)
{
    struct source *s = expect_rows(x, e);
    if (s == NULL) {
        return ERR_RANGE;
    }
    for (size_t i = 0; i < x->source_count && !x->surveyed && !x->settled; i++) {
        x->sources[i].expected = x->sources[i].expected || x->sources[i].declared;
    }
    enum err_code code = x->settled ? ERR_OK : settle(x, e);
    if (code == ERR_OK) {
        *out =
            (struct line_target){target_of(s), s->database, s->policy, s->retention_ms, !s->sent};
        s->sent = true;
    }
    return code;
}
