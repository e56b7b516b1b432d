/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE, ALTER and DROP ALERT, and CREATE and DROP of RULES and of a CONTINUOUS QUERY. */
#include "node/rules/rule_statements.h"

#include "base/hash.h"
#include "base/text/quote.h"
#include "influxql/influxql_continuous.h"
#include "node/rules/rule_load.h"
#include "node/rules/rule_query.h"
#include "node/rules/rule_store.h"
#include "node/rules/rule_syntax.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_strings.h"
#include "sql/session/sql_rule_hooks.h"
#include "sql/statements/definitions.h"
#include "tsdb/catalog/temporary_catalog.h"

#define WARN(x, ...) sql_session_notice((x)->session, "WARNING", SQLSTATE_WARNING, __VA_ARGS__)
#define NOTE(x, ...)                                                                               \
    sql_session_notice((x)->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION, __VA_ARGS__)

enum { ATTEMPTS_MAX = 5, RULES_NAMED_MAX = 10 };

/* The rules that ALTER or DROP names. */
struct target {
    const char *name;
    const char *database; /* NULL: that of the session */
    bool is_file, is_continuous, if_exists, pauses;
};

/* One transaction on the rules of a database. */
struct edit {
    struct sql_execution *x;
    const char *database;
    struct sql_list files; /* that CREATE RULES replaces */
    void (*apply)(struct edit *e);
    struct rule_list added;
    bool is_tried;      /* the trial run of the last added rule has ended */
    size_t match_count; /* the rows of that run */
    struct rule_store store;
    struct rule_list stored;
};

const struct receivers *rule_receivers_of(const struct sql_context *c)
{
    static const struct receivers none;
    const struct sql_node_backend *b = c->settings->backend->self;
    return b->receivers != NULL ? b->receivers : &none;
}

bool rule_fail_receiver(struct sql_context *c, struct bytes name)
{
    const struct receivers *all = rule_receivers_of(c);
    struct buf names = {0};
    for (size_t i = 0; i < all->count; i++) {
        if (i == 0 || strcmp(all->urls[i - 1].name, all->urls[i].name) != 0) {
            buf_printf(&names, "%s%s", i > 0 ? ", " : "", all->urls[i].name);
        }
    }
    buf_printf(&names, "%s", all->count == 0 ? "none" : "");
    sql_fail(c, SQLSTATE_UNDEFINED_OBJECT, "receiver \"%.*s\" does not exist; this node has %.*s",
             (int)name.size, (const char *)name.data, (int)names.size, (const char *)names.data);
    sql_hint(c, "Start every node with --webhook NAME=URL or --alertmanager NAME=URL.");
    buf_deinit(&names);
    return false;
}

static bool may_edit(const struct edit *e)
{
    struct sql_execution *x = e->x;
    struct sql_context *c = x->context;
    if (sql_transaction_status(x->transaction) != 'I') {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION, "%s cannot run inside a transaction block",
                 x->tag);
        sql_hint(c, "It commits by itself. Commit first, or turn on the driver's autocommit.");
        return false;
    }
    return sql_execution_newest_catalog(x, false) != NULL && sql_need_database(x, e->database) &&
           sql_transaction_forbid_rerun(x->transaction, c);
}

static const char *database_of(const struct sql_execution *x, const char *named)
{
    return named != NULL ? named : x->context->settings->database;
}

static void attempt(struct edit *e)
{
    bool exists = rule_store_exists(e->x->context->catalog);
    bool writes = exists || e->added.count > 0;
    rule_store_open(&e->store, e->x->backend);
    if (writes && !exists) {
        rule_store_create(&e->store);
    }
    if (writes) {
        (void)rule_store_begin(&e->store, STORE_RULES);
        rule_store_read_rules(&e->store, e->database, &e->stored);
    }
    if (rule_store_is_ok(&e->store)) {
        e->apply(e);
    }
    if (writes && !sql_failed(e->x->context)) {
        rule_store_commit(&e->store);
    }
    rule_store_close(&e->store);
    if (rule_store_is_ok(&e->store) && !sql_failed(e->x->context)) {
        rule_load_warn_of_removed(e->x, e->files, &e->stored, &e->added, false);
    }
    rule_list_deinit(&e->stored);
}

/* A change of the leader ends the transaction with 40001, so it is tried again. */
static bool commit(struct edit *e)
{
    const struct sql_error *error = &e->store.error;
    unsigned count = 0;
    do {
        attempt(e);
    } while (++count < ATTEMPTS_MAX && sqlstate_is(error->state, SQLSTATE_SERIALIZATION_FAILURE));
    if (!rule_store_is_ok(&e->store)) {
        sql_fail(e->x->context, error->state, "cannot store the rules: %s", error->message);
    }
    return !sql_failed(e->x->context);
}

static void log_change(const struct edit *e, const char *name)
{
    struct sql_execution *x = e->x;
    const struct sql_settings *s = x->context->settings;
    struct buf text = {0};
    quote_put_logged(&text, bytes_str(sql_printf(x->arena, "%s %s.%s by %s", x->tag, e->database,
                                                 name, s->user)));
    log_info(x->backend->log, "alerts", "rules-changed", "change=\"%s\"",
             sql_keep_buf(x->arena, &text));
}

/* --- CREATE --- */

/* An import keeps a rule that cannot work yet, and warns of it. */
static bool is_imported(struct sql_execution *x)
{
    return strncmp(sql_execution_words(x), "import", strlen("import")) == 0 ||
           strcmp(sql_execution_words(x), "restore database") == 0;
}

static void check_value(struct sql_execution *x, const struct rule_query *q)
{
    if (q->likely_value.size > 0) {
        WARN(x,
             "alert \"%s\": column \"%.*s\" is a label, so each new number starts a new alert and "
             "restarts FOR; name it value, or cast it to text if it identifies the alert",
             q->rule->name, (int)q->likely_value.size, (const char *)q->likely_value.data);
    }
}

static void check_receivers(struct sql_execution *x, const struct rule *r)
{
    struct bytes unknown;
    (void)receivers_select(rule_receivers_of(x->context), r->receivers, &unknown);
    if (unknown.size > 0 && is_imported(x)) {
        WARN(x,
             "alert \"%s\" names the receiver \"%.*s\", which this node lacks; add it with "
             "--webhook or --alertmanager",
             r->name, (int)unknown.size, (const char *)unknown.data);
    } else if (unknown.size > 0) {
        rule_fail_receiver(x->context, unknown);
    }
}

/* Names may repeat in a group. Such rules mostly differ in their labels, and so keep their ids when
 * the file changes their order. */
static uint64_t choose_id(const struct rule *r, const struct rule_list *earlier)
{
    struct hash128 h =
        hash128_chain((struct hash128){rule_group_key(r), r->records}, bytes_str(r->name));
    do {
        h = hash128_chain(h, r->file[0] != '\0' ? r->labels : bytes_str(""));
    } while (rule_list_find(earlier, h.low >> 1) != NULL);
    return h.low >> 1;
}

static void add_encoded(struct edit *e, const struct rule *r)
{
    struct buf data = {0};
    rule_encode(r, &data);
    struct rule *copy = rule_decode(buf_bytes(&data));
    CHECK(copy != NULL);
    rule_list_add(&e->added, copy);
    if (data.size > RULE_SIZE_MAX) {
        sql_fail(e->x->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "rule \"%s\" has %zu bytes, but at most %d are allowed", r->name, data.size,
                 RULE_SIZE_MAX);
    }
    buf_deinit(&data);
}

/* Completes and checks a parsed rule, and adds it to e->added. */
static void prepare_rule(struct edit *e, const struct rule *parsed, struct tsdb_view *view)
{
    struct sql_execution *x = e->x;
    const struct sql_settings *s = x->context->settings;
    struct rule r = *parsed;
    r.database = e->database;
    r.author = s->actor.user;
    r.id = choose_id(&r, &e->added);
    struct rule_query q = {.rule = &r,
                           .time_ms = (s->now / 1000000) - r.offset_ms,
                           .only_checks = r.file[0] != '\0' || is_imported(x)};
    bool ok = rule_load_try(x, &q, view, is_imported(x));
    r.relations = q.relations;
    add_encoded(e, &r);
    check_receivers(x, &r);
    if ((ok || !is_imported(x)) && !sql_failed(x->context)) {
        rule_load_check(x, &q, is_imported(x));
        check_value(x, &q);
    }
    e->is_tried = ok;
    e->match_count = q.seen.count;
    rule_query_deinit(&q);
}

static void store_added(struct edit *e, struct rule *r)
{
    const struct rule *old = rule_list_find(&e->stored, r->id);
    if (!r->is_paused &&
        (old != NULL ? old->is_paused
                     : rule_load_inherits_pause(r, e->files, &e->stored, &e->added))) {
        r->is_paused = true;
        NOTE(e->x, "rule \"%s\" stays paused until ALTER ALERT ... RESUME", r->name);
    }
    if (old == NULL || !bytes_equal(old->encoded, r->encoded)) {
        rule_store_put_rule(&e->store, r);
    }
}

static void apply_create(struct edit *e)
{
    const struct rule_script *s = e->x->tree;
    struct sql_context *c = e->x->context;
    bool is_file = s->files.count > 0;
    size_t count = e->added.count;
    if (is_file) {
        rule_load_keep_ids(&e->stored, &e->added);
    }
    for (size_t i = 0; i < e->stored.count; i++) {
        const struct rule *old = e->stored.items[i];
        bool has_successor = rule_list_find(&e->added, old->id) != NULL;
        if (is_file ? !sql_names_have(s->files, old->file) : !has_successor) {
            count++;
        } else if (!s->replaces) {
            sql_fail(c, SQLSTATE_DUPLICATE_OBJECT, "%s \"%s\" already exists",
                     is_file ? "rule file" : "alert", is_file ? old->file : old->name);
            sql_hint(c, "Use CREATE OR REPLACE.");
            return;
        } else if (!has_successor) {
            rule_store_delete_rule(&e->store, old->id);
        }
    }
    for (size_t i = 0; i < e->added.count; i++) {
        store_added(e, e->added.items[i]);
    }
    if (count > RULES_OF_DATABASE_MAX ||
        (count > 0 && rule_store_count_rules(&e->store) > RULES_MAX)) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a database can have at most %d rules, and a cluster %d", RULES_OF_DATABASE_MAX,
                 RULES_MAX);
        sql_hint(c, "One rule can watch many devices: each row of its query is an alert.");
    }
}

static void run_create(struct sql_execution *x)
{
    const struct rule_script *s = x->tree;
    struct edit e = {.x = x, .database = x->context->settings->database, .apply = apply_create};
    struct tsdb_view *view =
        may_edit(&e) ? sql_transaction_view(x->transaction, x->context, false) : NULL;
    if (view == NULL) {
        return;
    }
    for (uint32_t i = 0; i < s->rules.count && sql_continue(x->context); i++) {
        prepare_rule(&e, s->rules.items[i], view);
    }
    sql_transaction_release(x->transaction, view);
    e.files = s->files;
    if (s->is_dry_run && s->replaces && !sql_failed(x->context) &&
        rule_store_list(x->context, e.database, &e.stored)) {
        rule_load_keep_ids(&e.stored, &e.added);
        rule_load_warn_of_removed(x, s->files, &e.stored, &e.added, true);
    }
    rule_list_deinit(&e.stored);
    if (!sql_failed(x->context) && !s->is_dry_run && commit(&e)) {
        const struct rule *alert = s->files.count == 0 ? s->rules.items[0] : NULL;
        for (uint32_t i = 0; i < s->files.count; i++) {
            log_change(&e, s->files.items[i]);
        }
        if (alert != NULL) {
            log_change(&e, alert->name);
        }
        if (alert != NULL && e.is_tried && !is_imported(x)) {
            NOTE(x, "%zu %s now%s", e.match_count,
                 e.match_count == 1 ? "row matches" : "rows match",
                 alert->receivers[0] == '\0' ? "; without NOTIFY, this alert sends no messages"
                                             : "");
        }
    }
    rule_list_deinit(&e.added);
}

static void *parse_alert(struct sql_parser *p)
{
    return rule_parse_alert(p);
}

static void *parse_file(struct sql_parser *p)
{
    return rule_parse_file(p);
}

static void *parse_replacing_alert(struct sql_parser *p)
{
    struct rule_script *s = rule_parse_alert(p);
    s->replaces = true;
    return s;
}

static void *parse_replacing_file(struct sql_parser *p)
{
    struct rule_script *s = rule_parse_file(p);
    s->replaces = true;
    return s;
}

/* --- CREATE CONTINUOUS QUERY --- */

struct continuous_check {
    struct rule *rule;
    struct influxql_run run;
};

static void plan_continuous(void *check)
{
    struct continuous_check *k = check;
    const struct influxql_plan *plan = influxql_continuous_plan(&k->run, k->rule->query);
    if (plan != NULL) {
        int64_t every_ms = influxql_continuous_period(plan) / 1000000;
        k->rule->every_ms =
            every_ms > RULE_CONTINUOUS_EVERY_MS_MIN ? every_ms : RULE_CONTINUOUS_EVERY_MS_MIN;
        (void)influxql_into_database(&k->run, plan);
    }
}

/* Returns a database other than 'own' that the statement reads, or NULL. */
static const char *find_foreign_source(struct sql_arena *a, const struct influxql_statement *top,
                                       const char *own)
{
    struct sql_list sources = {0};
    sql_list_extend(a, &sources, top->sources);
    for (uint32_t i = 0; i < sources.count; i++) {
        const struct influxql_source *source = sources.items[i];
        if (source->subquery != NULL) {
            sql_list_extend(a, &sources, source->subquery->sources);
        } else if (source->database != NULL && strcmp(source->database, own) != 0) {
            return source->database;
        }
    }
    return NULL;
}

static void check_continuous(struct sql_execution *x, struct rule *r)
{
    struct sql_context c;
    struct sql_arena arena = {.context = &c};
    struct continuous_check k = {r, {.context = &c, .arena = &arena, .database = r->database}};
    sql_context_init(&c, x->context->settings, x->context->catalog);
    (void)sql_guard_run(&c, plan_continuous, &k);
    const char *target = k.run.statement != NULL ? k.run.statement->target->database : NULL;
    const char *source = k.run.statement != NULL
                             ? find_foreign_source(x->arena, k.run.statement, r->database)
                             : NULL;
    if (is_imported(x) && target != NULL && strcmp(target, r->database) != 0) {
        /* A copy under another name must not write into its original. */
        r->is_paused = true;
        WARN(x,
             "continuous query \"%s\" is paused, because it writes into database \"%s\"; replace "
             "it, or run ALTER ALERT ... RESUME",
             r->name, target);
    } else if (is_imported(x) && source != NULL) {
        /* It now runs as another user, who may read more than its author did. */
        r->is_paused = true;
        WARN(x,
             "continuous query \"%s\" is paused, because it would copy rows of database \"%s\" "
             "with your privileges; replace it as its author",
             r->name, source);
    } else if (sql_failed(&c) && is_imported(x)) {
        WARN(x, "continuous query \"%s\" will fail: %s", r->name, c.error.message);
    } else if (sql_failed(&c)) {
        sql_fail(x->context, c.error.state, "continuous query \"%s\": %s", r->name,
                 c.error.message);
    }
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
}

/* As in InfluxDB, a script may create the same query again. */
static void apply_continuous(struct edit *e)
{
    const struct rule_script *s = e->x->tree;
    struct rule *r = e->added.items[0];
    const struct rule *old = rule_list_find(&e->stored, r->id);
    if (old != NULL && !s->replaces) {
        if (strcmp(old->query, r->query) != 0) {
            sql_fail(e->x->context, SQLSTATE_DUPLICATE_OBJECT,
                     "continuous query already exists: %s", r->name);
            sql_hint(e->x->context, "Use CREATE OR REPLACE, which keeps its place and progress.");
        }
        return;
    }
    r->position = old != NULL ? old->position : 1;
    for (size_t i = 0; old == NULL && i < e->stored.count; i++) {
        if (e->stored.items[i]->is_continuous) {
            r->position = e->stored.items[i]->position + 1;
        }
    }
    apply_create(e);
    rule_store_start_progress(&e->store, r->id,
                              (int64_t)sql_time_nanos(e->x->context->settings->now));
}

static void run_continuous(struct sql_execution *x)
{
    const struct rule_script *s = x->tree;
    struct rule r = *(const struct rule *)s->rules.items[0];
    struct edit e = {.x = x,
                     .database = database_of(x, is_imported(x) ? NULL : r.database),
                     .apply = apply_continuous};
    /* may_edit() can create the default database, which the plan must find. */
    if (!may_edit(&e) || sql_execution_newest_catalog(x, false) == NULL) {
        return;
    }
    r.database = e.database;
    r.author = x->context->settings->actor.user;
    r.id = choose_id(&r, &e.added);
    check_continuous(x, &r);
    add_encoded(&e, &r);
    if (!sql_failed(x->context) && commit(&e)) {
        log_change(&e, r.name);
    }
    rule_list_deinit(&e.added);
}

static void *parse_continuous(struct sql_parser *p)
{
    return rule_parse_continuous(p);
}

static void *parse_replacing_continuous(struct sql_parser *p)
{
    struct rule_script *s = rule_parse_continuous(p);
    s->replaces = true;
    return s;
}

/* --- ALTER and DROP --- */

static void *parse_target(struct sql_parser *p)
{
    struct target *t = sql_new(p->arena, 1, sizeof *t);
    t->if_exists = sql_accept(p, "if exists");
    t->name = rule_parse_name(p);
    return t;
}

static void *parse_file_target(struct sql_parser *p)
{
    struct target *t = parse_target(p);
    t->is_file = true;
    return t;
}

static void *parse_continuous_target(struct sql_parser *p)
{
    struct target *t = parse_target(p);
    t->is_continuous = true;
    t->database = sql_accept(p, "on") ? rule_parse_name(p) : NULL;
    return t;
}

static void *parse_alter(struct sql_parser *p)
{
    struct target *t = parse_target(p);
    t->pauses = sql_accept(p, "pause");
    if (!t->pauses && !sql_accept(p, "resume")) {
        sql_syntax_error(p);
        sql_hint(p->arena->context,
                 "Write PAUSE or RESUME. CREATE OR REPLACE ALERT changes the rest.");
    }
    return t;
}

static void report_missing(struct sql_execution *x)
{
    const struct target *t = x->tree;
    const char *noun = t->is_file ? "rule file" : "alert";
    noun = t->is_continuous ? "continuous query" : noun;
    if (t->if_exists) {
        NOTE(x, "%s \"%s\" does not exist, skipping", noun, t->name);
    } else {
        sql_fail(x->context, SQLSTATE_UNDEFINED_OBJECT, "%s \"%s\" does not exist", noun, t->name);
        sql_hint(x->context,
                 "SHOW RULES lists the rules of this database. Quote a name with capitals.");
    }
}

static void apply_alter(struct edit *e)
{
    const struct target *t = e->x->tree;
    bool is_found = false;
    for (size_t i = 0; i < e->stored.count; i++) {
        struct rule r = *e->stored.items[i];
        if (strcmp(r.name, t->name) == 0) {
            is_found = true;
            r.is_paused = t->pauses;
            rule_store_put_rule(&e->store, &r);
        }
    }
    if (!is_found) {
        report_missing(e->x);
    }
}

static void apply_drop(struct edit *e)
{
    const struct target *t = e->x->tree;
    const char *file = NULL;
    bool is_found = false;
    for (size_t i = 0; i < e->stored.count; i++) {
        const struct rule *r = e->stored.items[i];
        if (strcmp(t->is_file ? r->file : r->name, t->name) != 0 ||
            r->is_continuous != t->is_continuous) {
            continue;
        }
        file = r->file;
        if (t->is_file || file[0] == '\0') {
            is_found = true;
            rule_store_delete_rule(&e->store, r->id);
        }
    }
    if (file == NULL) {
        report_missing(e->x);
    } else if (!is_found) {
        sql_fail(e->x->context, SQLSTATE_WRONG_OBJECT_TYPE,
                 "rule \"%s\" belongs to the rule file \"%s\"", t->name, file);
        sql_hint(e->x->context,
                 "Load the file without it, or use ALTER ALERT ... PAUSE or DROP RULES.");
    }
}

static void edit_target(struct sql_execution *x, void (*apply)(struct edit *e))
{
    const struct target *t = x->tree;
    struct edit e = {.x = x, .database = database_of(x, t->database), .apply = apply};
    if (may_edit(&e) && commit(&e)) {
        log_change(&e, t->name);
    }
}

static void run_alter(struct sql_execution *x)
{
    edit_target(x, apply_alter);
}

static void run_drop(struct sql_execution *x)
{
    edit_target(x, apply_drop);
}

static const struct sql_statement_kind kinds[] = {
    {"create alert", "CREATE ALERT", SQL_STATEMENT_WRITES, parse_alert, NULL, run_create},
    {"create or replace alert", "CREATE ALERT", SQL_STATEMENT_WRITES, parse_replacing_alert, NULL,
     run_create},
    {"create rules", "CREATE RULES", SQL_STATEMENT_WRITES, parse_file, NULL, run_create},
    {"create or replace rules", "CREATE RULES", SQL_STATEMENT_WRITES, parse_replacing_file, NULL,
     run_create},
    {"alter alert", "ALTER ALERT", SQL_STATEMENT_WRITES, parse_alter, NULL, run_alter},
    {"drop alert", "DROP ALERT", SQL_STATEMENT_WRITES, parse_target, NULL, run_drop},
    {"drop rules", "DROP RULES", SQL_STATEMENT_WRITES, parse_file_target, NULL, run_drop},
    {"create continuous query", "CREATE CONTINUOUS QUERY", SQL_STATEMENT_WRITES, parse_continuous,
     NULL, run_continuous},
    {"create or replace continuous query", "CREATE CONTINUOUS QUERY", SQL_STATEMENT_WRITES,
     parse_replacing_continuous, NULL, run_continuous},
    {"drop continuous query", "DROP CONTINUOUS QUERY", SQL_STATEMENT_WRITES,
     parse_continuous_target, NULL, run_drop},
};
const struct sql_statement_set rule_statements = {kinds, SQL_COUNT(kinds)};

/* --- for other statements --- */

static bool may_list(struct sql_execution *x, const char *database)
{
    return (sql_rights_on(x->context->settings, database, "") & ACCESS_SELECT) != 0;
}

void rule_export(struct sql_execution *x, const char *database, struct buf *out)
{
    struct rule_list rules = {0};
    if (rule_store_list(x->context, database, &rules) && may_list(x, database)) {
        rule_print_all(&rules, out);
    } else if (rules.count > 0) {
        WARN(x, "the export lacks the rules of \"%s\", which need SELECT on the whole database",
             database);
    }
    rule_list_deinit(&rules);
}

/* A file of rules counts as a whole. Twins in two files would record each sample twice. */
static bool is_in_the_way(const struct rule *live, const struct rule *r)
{
    bool has_name = live->is_continuous == r->is_continuous && strcmp(live->name, r->name) == 0;
    return (strcmp(live->file, r->file) == 0 && (r->file[0] != '\0' || has_name)) ||
           (r->records && rule_is_twin(live, r));
}

/* The rule may have been paused, or moved to another file. */
static bool is_same(const struct rule *live, const struct rule *r)
{
    return rule_is_twin(live, r) && live->every_ms == r->every_ms && live->keep_ms == r->keep_ms &&
           live->offset_ms == r->offset_ms && live->limit == r->limit &&
           strcmp(live->receivers, r->receivers) == 0 &&
           bytes_equal(live->annotations, r->annotations);
}

static const struct rule *find_live(const struct rule_list *live, const struct rule *r,
                                    bool (*matches)(const struct rule *live, const struct rule *r))
{
    for (size_t i = 0; i < live->count; i++) {
        if (matches(live->items[i], r)) {
            return live->items[i];
        }
    }
    return NULL;
}

static void warn_of_unrestored(struct sql_execution *x, const struct rule *r,
                               const struct rule *live)
{
    bool is_file = live->file[0] != '\0';
    WARN(x,
         "rule \"%s\" is not restored, because the live %s \"%s\" differs from the source; to get "
         "the old one, drop the live one and repeat the statement",
         r->name, is_file ? "rule file" : "rule", is_file ? live->file : live->name);
}

void rule_print_missing(struct sql_execution *x, const char *database, struct bytes stored,
                        struct buf *out)
{
    struct rule_list live = {0};
    struct rule_list missing = {0};
    size_t count = 0;
    bool is_listed = rule_store_list(x->context, database, &live);
    for (struct cursor in = cursor_of(stored); is_listed && in.size > 0;) {
        struct rule *r = rule_decode(cursor_blob(&in));
        if (r == NULL) {
            WARN(x, "a rule of \"%s\" has an unknown format, and is not restored", database);
        } else if (find_live(&live, r, is_same) == NULL) {
            const struct rule *other = find_live(&live, r, is_in_the_way);
            if (other == NULL) {
                rule_list_add(&missing, rule_ref(r));
            } else if (++count <= RULES_NAMED_MAX) {
                warn_of_unrestored(x, r, other);
            }
        }
        rule_unref(r);
    }
    if (count > RULES_NAMED_MAX) {
        WARN(x, "further rules that are not restored: %zu", count - RULES_NAMED_MAX);
    }
    rule_list_sort(&missing);
    rule_print_all(&missing, out);
    rule_list_deinit(&missing);
    rule_list_deinit(&live);
}

/* The change may have taken effect, so an error here must not fail its statement. */
static void list_for_warning(struct sql_execution *x, const char *database, struct rule_list *out)
{
    struct sql_context c;
    sql_context_init(&c, x->context->settings, x->context->catalog);
    (void)rule_store_list(&c, database, out);
    sql_context_deinit(&c);
}

void rule_warn_of_readers(struct sql_execution *x, const struct table *t)
{
    struct rule_list rules = {0};
    size_t count = 0;
    if (!table_is_temporary(t) && may_list(x, t->database)) {
        list_for_warning(x, t->database, &rules);
    }
    for (size_t i = 0; i < rules.count; i++) {
        const struct rule *r = rules.items[i];
        if (promql_labels_get(r->relations, bytes_str(t->name)).size > 0 &&
            ++count <= RULES_NAMED_MAX) {
            WARN(x,
                 "rule \"%s\" reads \"%s\", and cannot work without it; replace or drop the rule",
                 r->name, t->name);
        }
    }
    if (count > RULES_NAMED_MAX) {
        WARN(x, "further rules that read \"%s\": %zu", t->name, count - RULES_NAMED_MAX);
    }
    rule_list_deinit(&rules);
}

void rule_warn_of_author(struct sql_execution *x, uint64_t user, const char *name)
{
    struct rule_list rules = {0};
    size_t count = 0;
    list_for_warning(x, NULL, &rules);
    for (size_t i = 0; i < rules.count; i++) {
        const struct rule *r = rules.items[i];
        if (r->author == user && may_list(x, r->database) && ++count <= RULES_NAMED_MAX) {
            WARN(x,
                 "rule \"%s\" of database \"%s\" runs as \"%s\", and cannot work without that "
                 "user; replace or drop the rule",
                 r->name, r->database, name);
        }
    }
    if (count > RULES_NAMED_MAX) {
        WARN(x, "further rules that run as \"%s\": %zu", name, count - RULES_NAMED_MAX);
    }
    rule_list_deinit(&rules);
}

static void apply_clear(struct edit *e)
{
    for (size_t i = 0; i < e->stored.count; i++) {
        rule_store_delete_rule(&e->store, e->stored.items[i]->id);
    }
}

void rule_clear_database(struct sql_execution *x, const char *database)
{
    struct rule_list rules = {0};
    if (rule_store_list(x->context, database, &rules) && rules.count > 0) {
        (void)commit(&(struct edit){.x = x, .database = database, .apply = apply_clear});
    }
    rule_list_deinit(&rules);
}
