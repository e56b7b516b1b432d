/* SPDX-License-Identifier: Apache-2.0 */
/* Judges new rules, and compares them with the stored ones. */
#include "node/rules/rule_load.h"

#include "node/rules/rule_store.h"
#include "sql/core/sql_strings.h"
#include "sql/session/sql_confinement.h"

#define WARN(x, ...) sql_session_notice((x)->session, "WARNING", SQLSTATE_WARNING, __VA_ARGS__)

enum { QUOTED_SIZE_MAX = 100 };

bool rule_load_try(struct sql_execution *x, struct rule_query *q, struct tsdb_view *view,
                   bool is_imported)
{
    const struct sql_settings *s = x->context->settings;
    const struct rule *r = q->rule;
    char shortfall[SQL_ERROR_TEXT_SIZE];
    uint64_t deadline_ms = sql_confinement_limit_time(s, rule_timeout_ms(r));
    bool ok = rule_query_run(q, s, view);
    sql_confinement_restore_time(s, deadline_ms);
    rule_query_describe_shortfall(q, q->seen.count, shortfall);
    if (!ok && is_imported) {
        WARN(x, "rule \"%s\" will fail: %s", r->name, q->error.message);
    } else if (sqlstate_is(q->error.state, SQLSTATE_QUERY_CANCELED) && sql_continue(x->context)) {
        WARN(x, "rule \"%s\" will fail while its query takes more than %u s; narrow the query",
             r->name, rule_timeout_ms(r) / 1000);
    } else if (!ok) {
        sql_fail(x->context, q->error.state, "rule \"%s\": %s", r->name, q->error.message);
        sql_hint(x->context, "%s", q->error.hint);
    } else if (q->oversized_count > 0) {
        sql_fail(x->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "rule \"%s\": %s", r->name,
                 shortfall);
    } else if (shortfall[0] != '\0') {
        WARN(x, "rule \"%s\": %s", r->name, shortfall);
    } else if (q->inexactness[0] != '\0') {
        WARN(x, "rule \"%s\": %s", r->name, q->inexactness);
    }
    return ok;
}

static bool has_same_name(const struct rule *a, const struct rule *b)
{
    return a->records == b->records && strcmp(a->name, b->name) == 0;
}

/* Whether a stored rule has the name, and the template of 'f'. 'f' may be NULL. */
static bool is_stored(struct sql_execution *x, const struct rule *r,
                      const struct alert_template_finding *f)
{
    struct rule_list stored = {0};
    bool is_found = false;
    (void)rule_store_list(x->context, r->database, &stored);
    for (size_t i = 0; i < stored.count && !is_found; i++) {
        const struct rule *old = stored.items[i];
        is_found =
            has_same_name(old, r) &&
            (f == NULL ||
             bytes_equal(f->source, promql_labels_get(
                                        f->is_of_label ? old->labels : old->annotations, f->name)));
    }
    rule_list_deinit(&stored);
    return is_found;
}

static void check_recorded_name(struct sql_execution *x, const struct rule *r, bool is_imported)
{
    static const char advice[] =
        "the name of a metric cannot have braces; put its labels under labels";
    if (strpbrk(r->name, "{}") == NULL) {
        return;
    }
    if (is_imported || is_stored(x, r, NULL)) {
        WARN(x, "rule \"%s\": %s", r->name, advice);
    } else {
        sql_fail(x->context, SQLSTATE_INVALID_OBJECT_DEFINITION, "rule \"%s\": %s", r->name,
                 advice);
    }
}

static void check_findings(struct sql_execution *x, const struct rule *r, struct sql_list findings,
                           bool is_imported)
{
    const uint8_t *tolerated = NULL;
    for (uint32_t i = 0; i < findings.count && !sql_failed(x->context); i++) {
        const struct alert_template_finding *f = findings.items[i];
        bool is_severe =
            f->is_of_label && (f->kind == TEMPLATE_UNENDED || f->kind == TEMPLATE_MALFORMED);
        if (is_severe && !is_imported && f->source.data != tolerated && !is_stored(x, r, f)) {
            sql_fail(x->context, SQLSTATE_INVALID_OBJECT_DEFINITION, "alert \"%s\": %s", r->name,
                     f->text);
            sql_hint(x->context,
                     "Correct the template. For two braces as text, write {{ \"{{\" }}.");
            return;
        }
        tolerated = is_severe ? f->source.data : tolerated;
        WARN(x, "alert \"%s\": %s%s%s", r->name, f->text,
             f->kind != TEMPLATE_UNENDED ? "; the action stays as text" : "",
             f->is_of_label ? "; the rule then counts as failing" : "");
    }
}

void rule_load_check(struct sql_execution *x, const struct rule_query *q, bool is_imported)
{
    const struct rule *r = q->rule;
    if (r->records) {
        check_recorded_name(x, r, is_imported);
        return;
    }
    struct alert_template_review review = alert_templates_review(x->arena, r, q->labels);
    check_findings(x, r, review.findings, is_imported);
    if (sql_failed(x->context)) {
        return;
    }
    if (review.findings.count == 0 && q->template_fault.text[0] != '\0') {
        WARN(x, "alert \"%s\": %s", r->name, q->template_fault.text);
    }
    if (review.has_value_in_label) {
        WARN(x,
             "alert \"%s\": a label uses $value, so each new value starts a new alert; use an "
             "annotation",
             r->name);
    }
    if (review.missing.size > 0 && (!r->is_promql || q->seen.count > 0)) {
        struct bytes name = template_cut(review.missing, QUOTED_SIZE_MAX);
        WARN(x, "alert \"%s\": a template uses the label \"%.*s\", which the query does not give",
             r->name, (int)name.size, (const char *)name.data);
    }
}

static struct rule *copy_with_id(const struct rule *r, uint64_t id)
{
    struct rule changed = *r;
    struct buf data = {0};
    changed.id = id;
    rule_encode(&changed, &data);
    struct rule *copy = rule_decode(buf_bytes(&data));
    CHECK(copy != NULL);
    buf_deinit(&data);
    return copy;
}

/* Whether 'r' may be 'old' in another place. In another group, the name alone says too little. */
static bool continues(const struct rule *r, const struct rule *old)
{
    return has_same_name(old, r) && bytes_equal(old->labels, r->labels) &&
           (strcmp(old->group, r->group) == 0 || strcmp(old->query, r->query) == 0);
}

/* Returns the stored rule of its file that 'r' continues under another id, or NULL. */
static const struct rule *find_moved(const struct rule *r, const struct rule_list *stored,
                                     const struct rule_list *added)
{
    for (size_t i = 0; i < stored->count; i++) {
        const struct rule *old = stored->items[i];
        if (continues(r, old) && strcmp(old->file, r->file) == 0 &&
            rule_list_find(added, old->id) == NULL) {
            return old;
        }
    }
    return NULL;
}

void rule_load_keep_ids(const struct rule_list *stored, struct rule_list *added)
{
    for (size_t i = 0; i < added->count; i++) {
        struct rule *r = added->items[i];
        const struct rule *old = r->file[0] != '\0' && rule_list_find(stored, r->id) == NULL
                                     ? find_moved(r, stored, added)
                                     : NULL;
        if (old != NULL) {
            added->items[i] = copy_with_id(r, old->id);
            rule_unref(r);
        }
    }
}

static bool has_left(const struct rule *old, struct sql_list files, const struct rule_list *added)
{
    return sql_names_have(files, old->file) && rule_list_find(added, old->id) == NULL;
}

bool rule_load_inherits_pause(const struct rule *r, struct sql_list files,
                              const struct rule_list *stored, const struct rule_list *added)
{
    for (size_t i = 0; r->file[0] != '\0' && i < stored->count; i++) {
        const struct rule *old = stored->items[i];
        if (old->is_paused &&
            (rule_is_twin(old, r) || (continues(r, old) && has_left(old, files, added)))) {
            return true;
        }
    }
    return false;
}

/* Finds a rule of 'added' that is not yet taken, and takes it. */
static bool take_successor(const struct rule *old, const struct rule_list *added, bool *is_taken)
{
    for (size_t i = 0; i < added->count; i++) {
        const struct rule *r = added->items[i];
        if (!is_taken[i] && has_same_name(r, old) &&
            (strcmp(r->file, old->file) == 0 ? strcmp(r->group, old->group) == 0
                                             : continues(r, old))) {
            is_taken[i] = true;
            return true;
        }
    }
    return false;
}

void rule_load_warn_of_removed(struct sql_execution *x, struct sql_list files,
                               const struct rule_list *stored, const struct rule_list *added,
                               bool is_dry_run)
{
    bool *is_taken = sql_new(x->arena, added->count + 1, sizeof *is_taken);
    for (size_t i = 0; i < added->count; i++) {
        is_taken[i] = rule_list_find(stored, added->items[i]->id) != NULL;
    }
    for (size_t i = 0; i < stored->count; i++) {
        const struct rule *old = stored->items[i];
        if (has_left(old, files, added) && !take_successor(old, added, is_taken)) {
            WARN(x, "%s%s \"%s\" of group \"%s\" %s removed, because the new \"%s\" lacks it",
                 old->is_paused ? "the paused " : "", old->records ? "recording rule" : "alert",
                 old->name, old->group, is_dry_run ? "would be" : "is", old->file);
        }
    }
}
