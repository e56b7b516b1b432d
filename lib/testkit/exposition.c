/* SPDX-License-Identifier: Apache-2.0 */
/* A line-by-line parser that checks each metric family and histogram as it ends. */
#include "testkit/exposition.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"

enum { NAME_SIZE = 128, SERIES_SIZE = 256 };

/* The parser's state, with the current metric family and histogram series. */
struct reader {
    const char *text;
    const char *line; /* start of the current line */
    char *why;
    char help[NAME_SIZE]; /* family of the last HELP */
    char name[NAME_SIZE]; /* family of the last TYPE */
    char type[NAME_SIZE];
    unsigned samples;
    char labels[SERIES_SIZE]; /* labels of the current histogram, without le */
    double le, count;         /* upper bound and value of the last bucket */
    bool in_buckets;
};

/* One sample: name{labels} value. */
struct sample {
    char name[NAME_SIZE];
    char labels[SERIES_SIZE]; /* without le; each is followed by a comma */
    char le[NAME_SIZE];
    double value;
    size_t series_size; /* length of the name and labels in the input */
};

static bool bad(struct reader *r, const char *format, ...) ERR_FORMAT(2, 3);
static bool bad(struct reader *r, const char *format, ...)
{
    char what[NAME_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(what, sizeof what, format, args);
    va_end(args);
    (void)snprintf(r->why, EXPOSITION_WHY_SIZE, "%s: %.*s", what,
                   (int)(strcspn(r->line, "\n") > 100 ? 100 : strcspn(r->line, "\n")), r->line);
    return false;
}

/* Copies the name at *p to dst, and advances *p past it. */
static bool take_name(const char **p, char dst[NAME_SIZE])
{
    static const char first[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_";
    size_t size = strspn(*p, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789");
    if (size == 0 || size >= NAME_SIZE || strchr(first, **p) == NULL) {
        return false;
    }
    memcpy(dst, *p, size);
    dst[size] = '\0';
    *p += size;
    return true;
}

static bool take_char(const char **p, char wanted)
{
    if (**p != wanted) {
        return false;
    }
    (*p)++;
    return true;
}

/* Copies the quoted value at *p to dst without unescaping it, and advances *p past it. */
static bool take_value(const char **p, char dst[NAME_SIZE])
{
    const char *end = *p + 1;
    if (**p != '"') {
        return false;
    }
    for (; *end != '"'; end++) {
        if (*end == '\0' || *end == '\n') {
            return false;
        }
        if (*end == '\\') {
            end++;
            if (strchr("\\\"n", *end) == NULL || *end == '\0') {
                return false;
            }
        }
    }
    size_t size = (size_t)(end - *p) - 1;
    if (size >= NAME_SIZE) {
        return false;
    }
    memcpy(dst, *p + 1, size);
    dst[size] = '\0';
    *p = end + 1;
    return true;
}

static bool take_labels(const char **p, struct sample *s)
{
    do {
        char name[NAME_SIZE];
        char value[NAME_SIZE];
        (*p)++;
        if (!take_name(p, name) || !take_char(p, '=') || !take_value(p, value)) {
            return false;
        }
        if (strcmp(name, "le") == 0) {
            memcpy(s->le, value, sizeof value);
        } else {
            size_t used = strlen(s->labels);
            (void)snprintf(s->labels + used, sizeof s->labels - used, "%s=\"%s\",", name, value);
        }
    } while (**p == ',');
    return take_char(p, '}');
}

static bool take_sample(const char *line, struct sample *s)
{
    const char *p = line;
    char *end = NULL;
    *s = (struct sample){.value = 0};
    if (!take_name(&p, s->name) || (*p == '{' && !take_labels(&p, s))) {
        return false;
    }
    s->series_size = (size_t)(p - line);
    if (*p != ' ' || p[1] == ' ') {
        return false;
    }
    s->value = strtod(p + 1, &end);
    return end != p + 1 && *end == '\n';
}

static bool ends_with(const char *text, const char *end)
{
    size_t size = strlen(text);
    return size >= strlen(end) && strcmp(text + size - strlen(end), end) == 0;
}

/* Whether an earlier line starts with 'part'. */
static bool stood_before(const struct reader *r, const char *part, size_t size)
{
    for (const char *line = r->text; line < r->line; line = strchr(line, '\n') + 1) {
        if (strncmp(line, part, size) == 0) {
            return true;
        }
    }
    return false;
}

static bool end_family(struct reader *r)
{
    return r->name[0] == '\0' || (r->samples > 0 && !r->in_buckets) ||
           bad(r, "before this %s is not complete", r->name);
}

static bool read_help(struct reader *r)
{
    const char *p = r->line + strlen("# HELP ");
    if (!end_family(r)) {
        return false;
    }
    if (!take_name(&p, r->help) || p[0] != ' ' || p[1] == '\n') {
        return bad(r, "no help");
    }
    return !stood_before(r, r->line, (size_t)(p + 1 - r->line)) || bad(r, "family twice");
}

static bool read_type(struct reader *r)
{
    const char *p = r->line + strlen("# TYPE ");
    if (!take_name(&p, r->name) || !take_char(&p, ' ') || !take_name(&p, r->type) || *p != '\n' ||
        strcmp(r->name, r->help) != 0) {
        return bad(r, "no type for %s", r->help);
    }
    r->samples = 0;
    if (strcmp(r->type, "gauge") != 0 && strcmp(r->type, "counter") != 0 &&
        strcmp(r->type, "histogram") != 0) {
        return bad(r, "unknown type");
    }
    return ends_with(r->name, "_total") == (strcmp(r->type, "counter") == 0) ||
           bad(r, "_total is for counters");
}

/* name_bucket ... le="+Inf", then name_sum, then name_count. */
static bool read_histogram(struct reader *r, const struct sample *s)
{
    const char *suffix = s->name + strlen(r->name);
    if (strcmp(suffix, "_bucket") == 0) {
        double le = strcmp(s->le, "+Inf") == 0 ? (double)INFINITY : strtod(s->le, NULL);
        if (s->le[0] == '\0' || (r->in_buckets && (le <= r->le || s->value < r->count ||
                                                   strcmp(s->labels, r->labels) != 0))) {
            return bad(r, "buckets out of order");
        }
        memcpy(r->labels, s->labels, sizeof r->labels);
        r->in_buckets = true;
        r->le = le;
        r->count = s->value;
        return true;
    }
    if (!r->in_buckets || !isinf(r->le) || strcmp(s->labels, r->labels) != 0) {
        return bad(r, "no whole buckets before");
    }
    if (strcmp(suffix, "_sum") == 0) {
        return true;
    }
    r->in_buckets = false;
    return (strcmp(suffix, "_count") == 0 && fabs(s->value - r->count) < 0.5) ||
           bad(r, "not the count of its buckets");
}

static bool read_sample(struct reader *r)
{
    struct sample s;
    if (!take_sample(r->line, &s)) {
        return bad(r, "not a sample");
    }
    bool histogram = strcmp(r->type, "histogram") == 0;
    if (r->name[0] == '\0' || strncmp(s.name, r->name, strlen(r->name)) != 0 ||
        (!histogram && (strcmp(s.name, r->name) != 0 || s.le[0] != '\0'))) {
        return bad(r, "not of family %s", r->name);
    }
    if (stood_before(r, r->line, s.series_size + 1)) {
        return bad(r, "series twice");
    }
    r->samples++;
    return !histogram || read_histogram(r, &s);
}

bool exposition_is_good(const char *text, char why[EXPOSITION_WHY_SIZE])
{
    struct reader r = {.text = text, .line = text, .why = why};
    why[0] = '\0';
    while (*r.line != '\0') {
        const char *end = strchr(r.line, '\n');
        if (end == NULL) {
            return bad(&r, "no end of the line");
        }
        bool good = strncmp(r.line, "# HELP ", 7) == 0   ? read_help(&r)
                    : strncmp(r.line, "# TYPE ", 7) == 0 ? read_type(&r)
                                                         : read_sample(&r);
        if (!good) {
            return false;
        }
        r.line = end + 1;
    }
    return r.samples > 0 ? end_family(&r) : bad(&r, "nothing");
}

double exposition_value(const char *text, const char *series)
{
    size_t size = strlen(series);
    for (const char *line = text; *line != '\0'; line = strchr(line, '\n') + 1) {
        if (strncmp(line, series, size) == 0 && line[size] == ' ') {
            return strtod(line + size + 1, NULL);
        }
        if (strchr(line, '\n') == NULL) {
            break;
        }
    }
    return (double)NAN;
}
