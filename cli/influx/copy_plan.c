/* SPDX-License-Identifier: Apache-2.0 */
/* Discovers InfluxDB's databases, retention policies, measurements and continuous queries with SHOW
 * statements, and chooses the target databases. */
#include "cli/influx/copy_plan.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/text/duration.h"
#include "base/text/json_reader.h"
#include "base/text/quote.h"
#include "cli/flag_set.h"

enum { LIST_WIDTH_MAX = 3, LIST_SIZE_MAX = 1024 * LIMIT_MIB };

/* The response to a SHOW statement. Each row is the name of its series and then 'width' values,
 * each NUL-terminated. */
struct list {
    struct copy_plan *plan;
    size_t width;
    const char *const *columns; /* the response columns to keep; NULL: the first 'width' columns */
    struct buf texts;
    size_t at;
    const char *row[1 + LIST_WIDTH_MAX];
};

static void note_unreadable(struct buf *names, struct bytes name)
{
    for (size_t at = 0; at + name.size < names->size; at++) {
        if (memcmp(names->data + at, name.data, name.size) == 0) {
            return; /* the name is already recorded */
        }
    }
    buf_put_bytes(names, name);
    buf_put_u8(names, '\n');
}

static void add_row(struct list *l, const struct bytes *cells)
{
    struct buf text = {0};
    size_t size_before = l->texts.size;
    for (size_t i = 0; i <= l->width; i++) {
        bool is_mangled = false;
        struct bytes value =
            copy_response_text(cells[i], &text, &is_mangled) ? buf_bytes(&text) : cells[i];
        if (is_mangled || (value.size > 0 && memchr(value.data, 0, value.size) != NULL)) {
            note_unreadable(&l->plan->unreadable, cells[i]);
            l->texts.size = size_before;
            break;
        }
        buf_put_bytes(&l->texts, value);
        buf_put_u8(&l->texts, 0);
    }
    buf_deinit(&text);
}

static bool find_cell(struct bytes columns, struct bytes row, const char *name, struct bytes *out)
{
    struct json_members names = {.text = columns};
    struct json_members cells = {.text = row};
    while (row.data[0] == '[' && json_reader_next(&names) && json_reader_next(&cells)) {
        if (names.value.data[0] == '"' && json_reader_is(names.value, name)) {
            *out = cells.value;
            return true;
        }
    }
    return false;
}

static bool pick_cells(const struct list *l, struct bytes columns, struct bytes row,
                       struct bytes *cells)
{
    if (l->columns == NULL) {
        return copy_response_cells(row, cells, l->width);
    }
    for (size_t i = 0; i < l->width; i++) {
        if (!find_cell(columns, row, l->columns[i], &cells[i])) {
            return false;
        }
    }
    return true;
}

static enum err_code take_list(void *context, const struct copy_series *series, struct err *e)
{
    struct list *l = context;
    for (struct json_members m = {.text = series->values}; json_reader_next(&m);) {
        struct bytes cells[1 + LIST_WIDTH_MAX] = {series->name};
        if (!pick_cells(l, series->columns, m.value, cells + 1) ||
            l->texts.size + l->plan->unreadable.size > LIST_SIZE_MAX) {
            return copy_response_malformed(e);
        }
        add_row(l, cells);
    }
    return ERR_OK;
}

static bool next_row(struct list *l)
{
    if (l->at == l->texts.size) {
        return false;
    }
    for (size_t i = 0; i <= l->width; i++) {
        l->row[i] = (const char *)l->texts.data + l->at;
        l->at += strlen(l->row[i]) + 1;
    }
    return true;
}

static enum err_code show(struct copy_source *s, const char *what, const char *database,
                          struct list *out, struct err *e)
{
    buf_printf(&s->statement, "SHOW %s", what);
    return copy_source_run(s, database, take_list, out, e);
}

static void put_measurement(struct copy_source *s, const struct copy_policy *policy,
                            const char *name)
{
    buf_printf(&s->statement, " FROM ");
    copy_source_put_name(s, policy->name);
    buf_put_u8(&s->statement, '.');
    copy_source_put_name(s, name);
}

void copy_plan_put_from(struct copy_source *source, const struct copy_policy *policy,
                        const struct copy_table *table, struct copy_range range)
{
    put_measurement(source, policy, table->name);
    buf_printf(&source->statement, " WHERE time >= %" PRId64 " AND time <= %" PRId64, range.first,
               range.last);
}

void copy_policy_put_relation(const struct copy_policy *policy, const char *name, struct buf *out)
{
    quote_put(out, bytes_str(policy->target), '"', '"');
    buf_printf(out, ".public.");
    quote_put(out, bytes_str(name), '"', '"');
}

static enum err_code show_keys(struct copy_source *s, const char *kind,
                               const struct copy_policy *policy, const char *name, struct list *out,
                               struct err *e)
{
    buf_printf(&s->statement, "SHOW %s KEYS", kind);
    put_measurement(s, policy, name);
    return copy_source_run(s, policy->database, take_list, out, e);
}

/* For a field with several types, finds the type of its newest value. Writers are assumed to send
 * that type now. */
static enum err_code find_current_type(struct copy_source *s, const struct copy_policy *policy,
                                       const struct copy_table *t, struct copy_field *f,
                                       struct err *e)
{
    int64_t newest = INT64_MIN;
    for (unsigned type = 0; copy_field_is_mixed(f) && f->types >> type != 0; type++) {
        if ((f->types & 1U << type) == 0) {
            continue;
        }
        int64_t time = INT64_MIN;
        buf_printf(&s->statement, "SELECT ");
        copy_source_put_name(s, f->name);
        buf_printf(&s->statement, "::%s", copy_type_name((enum line_type)type));
        copy_plan_put_from(s, policy, t, (struct copy_range){COPY_TIME_MIN, COPY_TIME_MAX});
        buf_printf(&s->statement, " ORDER BY time DESC LIMIT 1");
        if (copy_source_run(s, policy->database, copy_source_take_time, &time, e) != ERR_OK) {
            return e->code;
        }
        if (time > newest) {
            newest = time;
            f->current = 1U << type;
        }
    }
    return ERR_OK;
}

static enum err_code survey_table(struct copy_plan *p, struct copy_policy *policy,
                                  struct copy_source *s, const char *name, struct err *e)
{
    struct copy_table t = {.name = mem_strdup(name)};
    struct list fields = {.plan = p, .width = 2};
    struct list tags = {.plan = p, .width = 1};
    enum err_code code = show_keys(s, "FIELD", policy, name, &fields, e);
    while (code == ERR_OK && next_row(&fields)) {
        if (!copy_table_add_field(&t, fields.row[1], fields.row[2])) {
            code = err_set(e, ERR_UNSUPPORTED, "the field '%.100s' has the unknown type '%.40s'",
                           fields.row[1], fields.row[2]);
        }
    }
    if (code == ERR_OK && t.field_count > 0) {
        code = show_keys(s, "TAG", policy, name, &tags, e);
    }
    while (code == ERR_OK && next_row(&tags)) {
        copy_table_add_tag(&t, tags.row[1]);
    }
    for (size_t i = 0; code == ERR_OK && i < t.field_count; i++) {
        code = find_current_type(s, policy, &t, &t.fields[i], e);
    }
    if (code == ERR_OK && t.field_count > 0) {
        copy_table_choose_columns(&t);
        policy->tables =
            mem_grow(policy->tables, &policy->table_capacity, policy->table_count + 1, sizeof t);
        policy->tables[policy->table_count++] = t;
    } else {
        copy_table_deinit(&t);
    }
    buf_deinit(&fields.texts);
    buf_deinit(&tags.texts);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "measurement '%.100s'", name);
}

/* Lists a policy's measurements, whose names are the last text of each row. Falls back to SHOW
 * FIELD KEYS if the server is too old for the first statement, or its index cannot tell policies
 * apart. */
static enum err_code list_measurements(struct copy_source *s, const struct copy_policy *policy,
                                       struct list *out, struct err *e)
{
    out->width = 1;
    buf_printf(&s->statement, "SHOW MEASUREMENTS ON ");
    copy_source_put_name(s, policy->database);
    buf_put_u8(&s->statement, '.');
    copy_source_put_name(s, policy->name);
    enum err_code code = copy_source_run(s, policy->database, take_list, out, e);
    if (code != ERR_INVALID) {
        return code;
    }
    out->width = 0;
    buf_reset(&out->texts);
    buf_printf(&s->statement, "SHOW FIELD KEYS FROM ");
    copy_source_put_name(s, policy->name);
    buf_printf(&s->statement, "./.*/");
    return copy_source_run(s, policy->database, take_list, out, e);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* 'common' has the measurements of the database. In InfluxDB 2, those are only the default policy's. */
static enum err_code survey_policy(struct copy_plan *p, struct copy_policy *policy,
                                   struct copy_source *s, struct list *common, struct err *e)
{
    struct list own = {.plan = p};
    enum err_code code = policy->is_default ? ERR_OK : list_measurements(s, policy, &own, e);
    const char **names = NULL;
    size_t count = 0;
    size_t capacity = 0;
    struct list *lists[] = {common, &own};
    for (size_t i = 0; i < 2; i++) {
        for (lists[i]->at = 0; next_row(lists[i]);) {
            names = (const char **)mem_grow((void *)names, &capacity, count + 1, sizeof *names);
            names[count++] = lists[i]->row[lists[i]->width];
        }
    }
    if (count > 1) {
        qsort((void *)names, count, sizeof *names, compare_names);
    }
    for (size_t i = 0; code == ERR_OK && i < count; i++) {
        if (i == 0 || strcmp(names[i - 1], names[i]) != 0) {
            code = survey_table(p, policy, s, names[i], e);
        }
    }
    mem_free((void *)names);
    buf_deinit(&own.texts);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "retention policy '%.100s'", policy->name);
}

static enum err_code survey_database(struct copy_plan *p, struct copy_source *s,
                                     const char *database, struct err *e)
{
    /* Selected by name, because InfluxDB 1.12 moved the column "default". */
    static const char *const columns[] = {"name", "duration", "default"};
    struct list policies = {.plan = p, .width = 3, .columns = columns};
    struct list names = {.plan = p, .width = 1};
    enum err_code code = show(s, "RETENTION POLICIES", database, &policies, e);
    if (code == ERR_OK) {
        p->lacks_retentions = s->is_version_2;
        code = show(s, "MEASUREMENTS", database, &names, e);
    }
    while (code == ERR_OK && next_row(&policies)) {
        p->policies =
            mem_grow(p->policies, &p->policy_capacity, p->policy_count + 1, sizeof *p->policies);
        struct copy_policy *policy = &p->policies[p->policy_count++];
        *policy = (struct copy_policy){.database = mem_strdup(database),
                                       .name = mem_strdup(policies.row[1]),
                                       .is_default = strcmp(policies.row[3], "true") == 0};
        struct duration_rules rules = {.ms_max = FLAG_DURATION_MS_MAX};
        policy->is_linked = p->links_policies && !policy->is_default;
        code = duration_parse(policies.row[2], rules, &policy->retention_ms)
                   ? survey_policy(p, policy, s, &names, e)
                   : copy_response_malformed(e);
    }
    if (code == ERR_OK && policies.texts.size == 0 && s->is_version_2) {
        code = err_set(e, ERR_NOT_FOUND, "InfluxDB maps no bucket that this user can read to it");
    }
    buf_deinit(&policies.texts);
    buf_deinit(&names.texts);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "database '%.100s'", database);
}

enum err_code copy_plan_survey(struct copy_plan *p, struct copy_source *source,
                               const char *database, struct err *e)
{
    if (database != NULL) {
        return copy_plan_find(p, database, NULL) != NULL ? ERR_OK
                                                         : survey_database(p, source, database, e);
    }
    struct list names = {.plan = p, .width = 1};
    enum err_code code = show(source, "DATABASES", "", &names, e);
    while (code == ERR_OK && next_row(&names)) {
        if (strcmp(names.row[1], "_internal") != 0) {
            code = survey_database(p, source, names.row[1], e);
        }
    }
    buf_deinit(&names.texts);
    return code;
}

const struct copy_policy *copy_plan_find(const struct copy_plan *p, const char *database,
                                         const char *name)
{
    for (size_t i = 0; i < p->policy_count; i++) {
        const struct copy_policy *policy = &p->policies[i];
        if (strcmp(policy->database, database) == 0 &&
            (name == NULL || strcmp(policy->name, name) == 0)) {
            return policy;
        }
    }
    return NULL;
}

const struct copy_policy *copy_plan_find_default(const struct copy_plan *p, const char *database)
{
    for (size_t i = 0; i < p->policy_count; i++) {
        if (p->policies[i].is_default && strcmp(p->policies[i].database, database) == 0) {
            return &p->policies[i];
        }
    }
    return NULL;
}

static void list_queries(struct copy_plan *p, struct copy_source *s)
{
    struct list l = {.plan = p, .width = 2};
    enum err_code code =
        show(s, "CONTINUOUS QUERIES", p->policies[0].database, &l, &p->queries_failure);
    while (code == ERR_OK && next_row(&l)) {
        if (copy_plan_find(p, l.row[0], NULL) != NULL) {
            p->queries =
                mem_grow(p->queries, &p->query_capacity, p->query_count + 1, sizeof *p->queries);
            p->queries[p->query_count++] = (struct copy_query){
                mem_strdup(l.row[0]), mem_strdup(l.row[1]), mem_strdup(l.row[2])};
        }
    }
    buf_deinit(&l.texts);
}

static char *choose_target(const struct copy_policy *policy, struct line_mapping *mappings,
                           size_t count)
{
    const char *of_database = policy->database;
    const char *of_policy = NULL;
    for (size_t i = 0; i < count; i++) {
        struct line_mapping *m = &mappings[i];
        if (bytes_equal(m->database, bytes_str(policy->database)) &&
            (m->policy.size == 0 || bytes_equal(m->policy, bytes_str(policy->name)))) {
            m->used = true;
            *(m->policy.size == 0 ? &of_database : &of_policy) = m->target;
        }
    }
    if (of_policy != NULL || policy->is_default) {
        return mem_strdup(of_policy != NULL ? of_policy : of_database);
    }
    return mem_format("%s_%s", of_database, policy->name);
}

static enum err_code check_apart(const struct copy_policy *a, const struct copy_policy *b,
                                 struct err *e)
{
    bool may_collide = (a->table_count > 0 && b->table_count > 0) || a->is_linked || b->is_linked;
    if (!may_collide || strcmp(a->target, b->target) != 0) {
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID,
                   "'%.60s/%.40s' and '%.60s/%.40s' would both go to the database '%.60s', where "
                   "their rows replace each other: give one its own with --map DB/POLICY=NAME",
                   a->database, a->name, b->database, b->name, a->target);
}

enum err_code copy_plan_finish(struct copy_plan *p, struct copy_source *source,
                               struct line_mapping *mappings, size_t mapping_count, struct err *e)
{
    if (p->policy_count == 0) {
        return err_set(e, ERR_NOT_FOUND, "InfluxDB has no database that this user can read");
    }
    list_queries(p, source);
    for (size_t i = 0; i < p->policy_count; i++) {
        if (p->policies[i].is_linked &&
            copy_plan_find_default(p, p->policies[i].database) == NULL) {
            return err_set(e, ERR_INVALID,
                           "--policies needs a default retention policy, which '%.100s' lacks: "
                           "choose one in InfluxDB",
                           p->policies[i].database);
        }
        p->policies[i].target = choose_target(&p->policies[i], mappings, mapping_count);
        for (size_t j = 0; j < i; j++) {
            if (check_apart(&p->policies[j], &p->policies[i], e) != ERR_OK) {
                return ERR_INVALID;
            }
        }
    }
    for (size_t i = 0; i < mapping_count; i++) {
        if (!mappings[i].used) {
            return err_set(e, ERR_INVALID,
                           "--map '%.200s': no such database or retention policy is copied",
                           (const char *)mappings[i].database.data);
        }
    }
    return ERR_OK;
}

void copy_plan_deinit(struct copy_plan *p)
{
    for (size_t i = 0; i < p->policy_count; i++) {
        struct copy_policy *policy = &p->policies[i];
        for (size_t j = 0; j < policy->table_count; j++) {
            copy_table_deinit(&policy->tables[j]);
        }
        mem_free(policy->tables);
        mem_free(policy->database);
        mem_free(policy->name);
        mem_free(policy->target);
    }
    for (size_t i = 0; i < p->query_count; i++) {
        mem_free(p->queries[i].database);
        mem_free(p->queries[i].name);
        mem_free(p->queries[i].text);
    }
    mem_free(p->policies);
    mem_free(p->queries);
    buf_deinit(&p->unreadable);
}
