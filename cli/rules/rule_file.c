/* SPDX-License-Identifier: Apache-2.0 */
/* Walks the YAML of a rule file, and writes its groups as SQL. */
#include "cli/rules/rule_file.h"

#include <math.h>
#include <stdlib.h>
#include <yaml.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "base/text/quote.h"

/* libyaml takes quadratic time for deep nesting and for many anchors. */
enum { DEPTH_MAX = 32, ANCHORS_MAX = 1000, KEYS_MAX = 128, MERGES_MAX = 128 };
enum { NUMBER_SIZE_MAX = 64 };
/* Aliases can repeat lists within lists, so the size of a file does not bound its walk. */
enum { ITEMS_MAX = 100 * 1000 };

/* The first error stays, and the walk then ends early. */
struct reader {
    struct rule_file *file;
    struct buf *out;
    yaml_document_t document;
    struct err error;
    size_t item_count; /* of all lists, so far */
    size_t error_line; /* from 1; 0: the error has none */
};

/* A mapping, with the keys that "<<" merges into it. */
struct fields {
    const yaml_node_t *node;
    size_t count;
    const yaml_node_t *keys[KEYS_MAX], *values[KEYS_MAX];
};

static void fail(struct reader *r, const yaml_node_t *at, const char *message, const char *subject)
{
    if (r->error.code == ERR_OK) {
        r->error_line = at->start_mark.line + 1;
        (void)err_set(&r->error, ERR_INVALID, "line %zu: %s%.100s", r->error_line, message,
                      subject);
    }
}

static const yaml_node_t *node_at(struct reader *r, int index)
{
    return yaml_document_get_node(&r->document, index);
}

static const char *text_of(struct reader *r, const yaml_node_t *n)
{
    if (n->type != YAML_SCALAR_NODE) {
        fail(r, n, "expected a text; put quotes around one that begins with { or [", "");
    } else if (strlen((const char *)n->data.scalar.value) != n->data.scalar.length) {
        fail(r, n, "a text cannot have a zero byte", "");
    }
    return r->error.code == ERR_OK ? (const char *)n->data.scalar.value : "";
}

static bool is_null(struct reader *r, const yaml_node_t *n)
{
    if (n == NULL || n->type != YAML_SCALAR_NODE ||
        n->data.scalar.style != YAML_PLAIN_SCALAR_STYLE) {
        return n == NULL;
    }
    const char *text = text_of(r, n);
    return text[0] == '\0' || strcmp(text, "~") == 0 || strcmp(text, "null") == 0 ||
           strcmp(text, "Null") == 0 || strcmp(text, "NULL") == 0;
}

static size_t find(struct reader *r, const struct fields *f, const char *key)
{
    size_t i = 0;
    while (i < f->count && strcmp(text_of(r, f->keys[i]), key) != 0) {
        i++;
    }
    return i;
}

static const yaml_node_t *get(struct reader *r, const struct fields *f, const char *key)
{
    size_t i = find(r, f, key);
    return i < f->count && !is_null(r, f->values[i]) ? f->values[i] : NULL;
}

/* Returns the value of the key "<<", or NULL. */
static const yaml_node_t *add_own_fields(struct reader *r, struct fields *f, const yaml_node_t *n)
{
    const yaml_node_t *merged = NULL;
    size_t first = f->count;
    for (const yaml_node_pair_t *p = n->data.mapping.pairs.start; p < n->data.mapping.pairs.top;
         p++) {
        const yaml_node_t *key = node_at(r, p->key);
        size_t i = find(r, f, text_of(r, key));
        if (merged == NULL && strcmp(text_of(r, key), "<<") == 0) {
            merged = node_at(r, p->value);
        } else if (i == KEYS_MAX || (i >= first && i < f->count)) {
            fail(r, key, i == KEYS_MAX ? "too many keys at " : "repeated key ", text_of(r, key));
        } else if (i == f->count) {
            f->keys[i] = key;
            f->values[f->count++] = node_at(r, p->value);
        }
    }
    return merged;
}

/* Adds the keys that 'f' lacks. 'n' may be NULL. Of a merged list, the earlier mapping wins. */
static void add_fields(struct reader *r, struct fields *f, const yaml_node_t *n)
{
    const yaml_node_t *waiting[MERGES_MAX] = {n};
    size_t count = 1;
    f->node = n;
    for (size_t seen = 1; count > 0 && r->error.code == ERR_OK;) {
        n = waiting[--count];
        if (is_null(r, n)) {
            continue;
        }
        if (n->type != YAML_MAPPING_NODE) {
            fail(r, n, "expected keys with values", "");
            return;
        }
        const yaml_node_t *merged = add_own_fields(r, f, n);
        bool is_list = merged != NULL && merged->type == YAML_SEQUENCE_NODE;
        size_t more =
            is_list ? (size_t)(merged->data.sequence.items.top - merged->data.sequence.items.start)
                    : merged != NULL;
        seen += more;
        if (seen > MERGES_MAX) {
            fail(r, n, "expected keys with values, but << merges without end", "");
            return;
        }
        while (more-- > 0) {
            waiting[count++] =
                is_list ? node_at(r, merged->data.sequence.items.start[more]) : merged;
        }
    }
}

/* 'known' ends with NULL. */
static void check_keys(struct reader *r, const struct fields *f, const char *const *known)
{
    for (size_t i = 0; i < f->count; i++) {
        const char *const *k = known;
        while (*k != NULL && strcmp(*k, text_of(r, f->keys[i])) != 0) {
            k++;
        }
        if (*k == NULL) {
            fail(r, f->keys[i], "unknown key ", text_of(r, f->keys[i]));
        }
    }
}

/* Returns NULL after the last item. 'list' may be NULL. */
static const yaml_node_t *item_at(struct reader *r, const yaml_node_t *list, size_t i)
{
    if (list != NULL && list->type != YAML_SEQUENCE_NODE) {
        fail(r, list, "expected a list", "");
    } else if (list != NULL && ++r->item_count > ITEMS_MAX) {
        fail(r, list, "the lists have too many items; split the file", "");
    }
    if (list == NULL || r->error.code != ERR_OK ||
        list->data.sequence.items.start + i == list->data.sequence.items.top) {
        return NULL;
    }
    return node_at(r, list->data.sequence.items.start[i]);
}

/* Does nothing if 'n' is NULL. */
static void put_text(struct reader *r, const char *before, const yaml_node_t *n)
{
    if (n == NULL) {
        return;
    }
    buf_printf(r->out, "%s", before);
    quote_put(r->out, bytes_str(is_null(r, n) ? "" : text_of(r, n)), '\'', '\'');
    if (r->out->size > RULE_FILE_SIZE_MAX) {
        fail(r, n, "the rules have more than 4 MiB; split the file", "");
    }
}

static void put_required(struct reader *r, const char *before, const struct fields *f,
                         const char *key)
{
    if (get(r, f, key) == NULL) {
        fail(r, f->node, find(r, f, key) < f->count ? "no value for the key " : "missing key ",
             key);
    }
    put_text(r, before, get(r, f, key));
}

static void put_pairs(struct reader *r, const char *before, const yaml_node_t *own,
                      const yaml_node_t *inherited)
{
    struct fields pairs = {0};
    add_fields(r, &pairs, own);
    add_fields(r, &pairs, inherited);
    for (size_t i = 0; i < pairs.count; i++) {
        put_text(r, i == 0 ? before : ", ", pairs.keys[i]);
        put_text(r, " = ", pairs.values[i]);
    }
    buf_printf(r->out, "%s", pairs.count > 0 ? ")" : "");
}

/* Prometheus takes any of YAML's numbers, and none below 1 is a limit. */
static void put_limit(struct reader *r, const yaml_node_t *n)
{
    char plain[NUMBER_SIZE_MAX] = "";
    size_t size = 0;
    if (n == NULL) {
        return;
    }
    const char *p = text_of(r, n);
    for (; *p != '\0' && size + 1 < sizeof plain; p++) {
        if (*p != '_') {
            plain[size++] = *p;
        }
    }
    char *end = NULL;
    double limit = strtod(plain, &end);
    if (*p != '\0' || size == 0 || *end != '\0' || !isfinite(limit)) {
        fail(r, n, "the limit must be a whole number", "");
    } else if (limit >= 1) {
        buf_printf(r->out, " LIMIT %d", limit < INT32_MAX ? (int)limit : INT32_MAX);
    }
}

/* Returns NULL also for a duration of zero, which means the default. */
static const yaml_node_t *get_duration(struct reader *r, const struct fields *f, const char *key)
{
    const yaml_node_t *n = get(r, f, key);
    const char *text = n != NULL ? text_of(r, n) : "";
    uint64_t ms = 1;
    return duration_parse(text, (struct duration_rules){.ms_max = UINT64_MAX}, &ms) && ms == 0
               ? NULL
               : n;
}

static bool has_name(struct reader *r, const struct fields *rule, const char *key)
{
    return get(r, rule, key) != NULL && text_of(r, get(r, rule, key))[0] != '\0';
}

/* A recording rule may have the keys of an alert, if they are empty. */
static void check_record(struct reader *r, const struct fields *rule)
{
    struct fields annotations = {0};
    add_fields(r, &annotations, get(r, rule, "annotations"));
    const char *key = annotations.count > 0 ? "annotations" : NULL;
    key = get_duration(r, rule, "keep_firing_for") != NULL ? "keep_firing_for" : key;
    key = get_duration(r, rule, "for") != NULL ? "for" : key;
    key = has_name(r, rule, "alert") ? "alert" : key;
    if (key != NULL) {
        fail(r, get(r, rule, key), "a recording rule cannot have the key ", key);
    }
}

static void put_rule(struct reader *r, const struct fields *group, const yaml_node_t *n)
{
    static const char *const keys[] = {"alert", "record",          "expr", "labels", "annotations",
                                       "for",   "keep_firing_for", NULL};
    struct fields rule = {0};
    add_fields(r, &rule, n);
    check_keys(r, &rule, keys);
    bool records = has_name(r, &rule, "record");
    const char *kind = records ? "record" : "alert";
    if (records) {
        check_record(r, &rule);
    }
    *(records ? &r->file->record_count : &r->file->alert_count) += 1;
    put_required(r, records ? "RECORD " : "ALERT ", &rule, kind);
    if (r->error.code == ERR_OK) {
        buf_put_str(&r->file->rules, text_of(r, get(r, group, "name")));
        buf_put_str(&r->file->rules, text_of(r, get(r, &rule, kind)));
    }
    put_text(r, " FOR ", get_duration(r, &rule, "for"));
    put_text(r, " KEEP FIRING FOR ", get_duration(r, &rule, "keep_firing_for"));
    put_text(r, " OFFSET ", get(r, group, "query_offset"));
    put_limit(r, get(r, group, "limit"));
    if (!records && r->file->receivers.size > 0) {
        buf_printf(r->out, " NOTIFY ");
        buf_put_bytes(r->out, r->file->receivers);
    }
    put_pairs(r, " LABELS (", get(r, &rule, "labels"), get(r, group, "labels"));
    put_pairs(r, " ANNOTATIONS (", get(r, &rule, "annotations"), NULL);
    put_required(r, " AS PROMQL ", &rule, "expr");
}

/* Leaves out a group without rules. partial_response_strategy is Thanos's, and means nothing here. */
static void put_group(struct reader *r, const yaml_node_t *n)
{
    static const char *const keys[] = {
        "name", "interval", "query_offset", "limit", "labels", "rules", "partial_response_strategy",
        NULL};
    struct fields group = {0};
    size_t count = 0;
    add_fields(r, &group, n);
    check_keys(r, &group, keys);
    const yaml_node_t *rules = get(r, &group, "rules");
    for (size_t i = 0; (n = item_at(r, rules, i)) != NULL; i++) {
        if (is_null(r, n)) {
            continue;
        }
        if (count == 0) {
            put_required(r, r->file->group_count++ == 0 ? "GROUP " : ", GROUP ", &group, "name");
            put_text(r, " EVERY ", get_duration(r, &group, "interval"));
        }
        buf_printf(r->out, "%s", count++ == 0 ? " (" : ", ");
        put_rule(r, &group, n);
    }
    buf_printf(r->out, "%s", count > 0 ? ")" : "");
}

static void put_groups(struct reader *r, const yaml_node_t *root)
{
    struct fields top = {0};
    add_fields(r, &top, root);
    const yaml_node_t *n = get(r, &top, "kind");
    if (n != NULL && get(r, &top, "spec") == NULL) {
        fail(r, n, "expected a PrometheusRule with the key spec, but found the kind ",
             text_of(r, n));
    }
    n = get(r, &top, "spec");
    if (n != NULL) {
        top.count = 0;
        add_fields(r, &top, n);
    }
    check_keys(r, &top, (const char *const[]){"groups", NULL});
    for (size_t i = 0; (n = item_at(r, get(r, &top, "groups"), i)) != NULL; i++) {
        put_group(r, n);
    }
}

/* kubectl prints several resources as a List, and the API server as a PrometheusRuleList. */
static void put_document(struct reader *r, const yaml_node_t *root)
{
    struct fields top = {0};
    add_fields(r, &top, root);
    const yaml_node_t *n = get(r, &top, "kind");
    const char *kind = n != NULL ? text_of(r, n) : "";
    if (strcmp(kind, "List") != 0 && strcmp(kind, "PrometheusRuleList") != 0) {
        put_groups(r, root);
        return;
    }
    check_keys(r, &top, (const char *const[]){"apiVersion", "kind", "metadata", "items", NULL});
    for (size_t i = 0; (n = item_at(r, get(r, &top, "items"), i)) != NULL; i++) {
        put_groups(r, n);
    }
}

static void open_parser(yaml_parser_t *parser, struct bytes text)
{
    int ok = yaml_parser_initialize(parser);
    CHECK(ok == 1);
    yaml_parser_set_input_string(parser, text.size > 0 ? text.data : (const uint8_t *)"",
                                 text.size);
}

/* Leaves syntax errors to the parser. */
static bool is_modest(struct bytes text)
{
    yaml_parser_t parser;
    yaml_token_t token;
    size_t anchors = 0;
    bool ok = true;
    open_parser(&parser, text);
    while (ok && yaml_parser_scan(&parser, &token) == 1 && token.type != YAML_NO_TOKEN) {
        anchors += token.type == YAML_ANCHOR_TOKEN ? 1 : 0;
        ok = anchors <= ANCHORS_MAX && parser.flow_level <= DEPTH_MAX;
        yaml_token_delete(&token);
    }
    yaml_parser_delete(&parser);
    return ok;
}

/* Returns false after the last document. */
static bool read_document(struct reader *r, yaml_parser_t *parser)
{
    if (yaml_parser_load(parser, &r->document) != 1) {
        const char *problem = parser->problem != NULL ? parser->problem : "out of memory";
        if (parser->error == YAML_READER_ERROR) {
            (void)err_set(&r->error, ERR_INVALID,
                          "byte %zu: %s; save the file as plain text in UTF-8",
                          parser->problem_offset, problem);
        } else {
            r->error_line = parser->problem_mark.line + 1;
            (void)err_set(&r->error, ERR_INVALID, "line %zu: %s", r->error_line, problem);
        }
        return false;
    }
    const yaml_node_t *root = yaml_document_get_root_node(&r->document);
    put_document(r, root);
    yaml_document_delete(&r->document);
    return root != NULL && r->error.code == ERR_OK;
}

static bool has_no_break_space(struct bytes line)
{
    for (size_t i = 1; i < line.size; i++) {
        if (line.data[i - 1] == 0xc2 && line.data[i] == 0xa0) {
            return true;
        }
    }
    return false;
}

/* Names what editors and web pages put into a line, and what libyaml's message hides. It notices a
 * no-break space after a key only in the next line. */
static const char *advise(struct bytes text, size_t line_number)
{
    struct bytes line = bytes_str("");
    struct bytes before = line;
    for (size_t n = 0; n < line_number && text.size > 0; n++) {
        const uint8_t *end = memchr(text.data, '\n', text.size);
        before = line;
        line = bytes_of(text.data, end != NULL ? (size_t)(end + 1 - text.data) : text.size);
        text = bytes_of(text.data + line.size, text.size - line.size);
    }
    line = ascii_trim_spaces(line);
    if (bytes_take_prefix(&line, "\t")) {
        return "; indent with spaces, and not with tabs";
    }
    if (bytes_take_prefix(&line, "```")) {
        return "; remove the lines of Markdown's code fence";
    }
    return has_no_break_space(line) || has_no_break_space(before)
               ? "; this line or the one before has a no-break space (U+00A0), which is no blank"
               : "";
}

enum err_code rule_file_read(struct rule_file *f, struct bytes text, struct err *e)
{
    struct reader r = {.file = f, .out = &f->groups};
    yaml_parser_t parser;
    if (!is_modest(text)) {
        return err_set(e, ERR_INVALID, "the file has more than %d levels of brackets or %d anchors",
                       DEPTH_MAX, ANCHORS_MAX);
    }
    open_parser(&parser, text);
    for (bool more = true; more;) {
        more = read_document(&r, &parser);
    }
    yaml_parser_delete(&parser);
    return r.error.code == ERR_OK
               ? ERR_OK
               : err_set(e, ERR_INVALID, "%s%s", r.error.text, advise(text, r.error_line));
}

void rule_file_deinit(struct rule_file *f)
{
    buf_deinit(&f->groups);
    buf_deinit(&f->rules);
}
