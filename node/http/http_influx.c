/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP routes with which InfluxDB's clients manage databases: /query for version 1
 * (proto/influx_query.h), and /api/v2/buckets and /api/v2/orgs for version 2 (influx_bucket.h).
 *
 *   parse all statements ──► read ──► plan ──► propose its commands ──► respond
 *                             ▲                    │
 *                             └── next statement ──┘
 *
 * The read makes this node's catalog current before a statement is planned (influx_plan.h). A
 * request that only lists databases skips it, so that it works without a leader.
 *
 * A request with any other statement of InfluxQL goes to a SQL session (sql/influxql/influxql.h). */
#include <stdio.h>
#include <stdlib.h>

#include "base/text/json_text.h"
#include "node/http/http_handlers.h"
#include "node/http/influx_bucket.h"
#include "rpc/http_pairs.h"
#include "sql/influxql/influx_plan.h"
#include "sql/influxql/influxql.h"
#include "tsdb/access/access.h"

enum { STATEMENTS_MAX = 100 };

static const char json_type[] = "application/json";

struct query {
    struct call call; /* first */
    struct influx_query *statements;
    size_t count;
    size_t capacity;
    size_t next;    /* the statement that is running */
    bool of_bucket; /* the one statement creates a bucket */
    bool stale;     /* the statements only list databases */
    struct influx_plan plan;
    struct cursor commands; /* of the plan, not proposed yet */
    enum command_kind kind; /* of the last one that was */
};

static void release(struct call *c)
{
    struct query *q = (struct query *)c;
    mem_free(q->statements);
    buf_deinit(&q->plan.commands);
    buf_deinit(&q->plan.result);
    mem_free(q);
}

/* --- running statements --- */

static void fail(struct query *q, enum err_code code, const char *text)
{
    char full[ERR_TEXT_SIZE + 100];
    if (q->next > 0) {
        (void)snprintf(full, sizeof full, "statement %zu: %s (the statements before it have run)",
                       q->next + 1, text);
    }
    call_fail(&q->call, code, q->next > 0 ? full : text, NULL);
}

static void respond(struct query *q)
{
    struct buf *json = &q->plan.result;
    if (q->of_bucket) {
        buf_reset(json);
        influx_bucket_put(json, q->statements[0].database, q->statements[0].duration_ms);
    }
    buf_printf(json, q->of_bucket ? "\n" : "]}\n");
    call_answer(&q->call, q->of_bucket ? HTTP_CREATED : HTTP_OK, json_type, buf_bytes(json));
}

/* NULL: the node is starting. */
static struct catalog *catalog_of(struct service *s)
{
    struct tsdb *db = member_tsdb(s->member);
    return db == NULL ? NULL : tsdb_catalog(db);
}

/* NULL: the client has left. */
static struct query *resume(struct job *job)
{
    struct call *c = call_of_job(job);
    (void)call_job_ended(c);
    return call_is_over(c) ? NULL : (struct query *)c;
}

static void begin_statement(struct query *q);
static void propose_next(struct job *job);

static void done_command(struct member_request *r, const struct member_reply *reply)
{
    struct query *q = (struct query *)r;
    call_answered(&q->call);
    /* Another client may have dropped or changed the same thing since the plan was made. */
    bool overtaken = (reply->code == ERR_NOT_FOUND || reply->code == ERR_EXISTS) &&
                     q->kind != COMMAND_ALTER_DATABASE;
    if (reply->code == ERR_OK || overtaken) {
        call_defer(&q->call, propose_next);
    } else {
        fail(q, reply->code, reply->text);
    }
}

static void continue_statement(struct query *q)
{
    if (q->commands.size == 0) {
        buf_printf(&q->plan.result, "}");
        q->next++;
        begin_statement(q);
        return;
    }
    struct command command;
    enum err_code code = command_next(&q->commands, &command, NULL);
    CHECK(code == ERR_OK);
    q->kind = command.kind;
    call_prepare(&q->call, done_command);
    member_propose(q->call.member, &command, &q->call.request);
}

static void propose_next(struct job *job)
{
    struct query *q = resume(job);
    if (q != NULL) {
        continue_statement(q);
    }
}

static void refuse_existing_bucket(struct query *q)
{
    char text[ERR_TEXT_SIZE];
    struct http_request *http = q->call.http;
    (void)snprintf(text, sizeof text, "bucket with name %s already exists",
                   q->statements[0].database);
    q->call.http = NULL;
    http_request_refuse(http, HTTP_UNPROCESSABLE, text);
    call_end(&q->call);
}

static void plan_statement(struct job *job)
{
    struct query *q = resume(job);
    if (q == NULL) {
        return;
    }
    struct catalog *c = catalog_of(q->call.service);
    if (c == NULL) {
        fail(q, ERR_UNAVAILABLE, "the node is starting");
        return;
    }
    struct err e;
    buf_reset(&q->plan.commands);
    buf_printf(&q->plan.result, "%s{\"statement_id\":%zu", q->next > 0 ? "," : "", q->next);
    struct access *a = member_access(q->call.member);
    q->plan.access = a;
    q->plan.actor = q->call.actor;
    enum err_code code = influx_plan_make(c, &q->statements[q->next], &q->plan, &e);
    access_unref(a);
    catalog_unref(c);
    q->commands = cursor_of(buf_bytes(&q->plan.commands));
    if (code != ERR_OK) {
        fail(q, code, e.text);
    } else if (q->of_bucket && q->commands.size == 0) {
        refuse_existing_bucket(q);
    } else {
        continue_statement(q);
    }
}

static void done_read(struct member_request *r, const struct member_reply *reply)
{
    struct query *q = (struct query *)r;
    call_answered(&q->call);
    if (reply->code == ERR_OK) {
        call_defer(&q->call, plan_statement);
    } else {
        fail(q, reply->code, reply->text);
    }
}

static void begin_statement(struct query *q)
{
    if (q->next == q->count) {
        respond(q);
    } else if (q->stale) {
        call_defer(&q->call, plan_statement);
    } else {
        call_prepare(&q->call, done_read);
        member_read(q->call.member, false, 0, &q->call.request);
    }
}

/* --- who may do what --- */

/* A web page can make a browser send requests to this machine, but cannot hide the browser. */
static bool is_from_browser(const struct http_request *r)
{
    return http_request_is_from_browser(r) || http_request_header(r, "referer") != NULL;
}

static enum err_code check_sender(const struct http_request *r, const struct influx_query *s,
                                  struct err *e)
{
    const char *method = http_request_method(r);
    if (influx_plan_deletes(s) && is_from_browser(r)) {
        return err_set(e, ERR_PERMISSION,
                       "DROP DATABASE and retention changes are refused from a browser: send "
                       "them with curl or the tidemark client");
    }
    if (influx_plan_changes(s) && strcmp(method, "POST") != 0 &&
        (strcmp(method, "GET") != 0 || is_from_browser(r))) {
        return err_set(e, ERR_INVALID, "a browser must send changes with POST");
    }
    return ERR_OK;
}

static struct query *begin(struct service *s, struct http_request *r)
{
    struct query *q = mem_zalloc(sizeof *q);
    call_begin_http(&q->call, s, r, release);
    return q;
}

static struct influx_query *add_statement(struct query *q)
{
    q->statements = mem_grow(q->statements, &q->capacity, q->count + 1, sizeof *q->statements);
    return &q->statements[q->count++];
}

/* No statement runs unless all of them were parsed and are allowed. 'e' is the parser's. */
static void start(struct query *q, struct err *e)
{
    struct access *a = member_access(q->call.member);
    q->stale = true;
    for (size_t i = 0; i < q->count && e->code == ERR_OK; i++) {
        q->stale = q->stale && q->statements[i].statement == INFLUX_SHOW_DATABASES;
        if (check_sender(q->call.http, &q->statements[i], e) == ERR_OK) {
            e->code = influx_plan_check(a, q->call.actor, &q->statements[i], e);
        }
    }
    access_unref(a);
    if (e->code == ERR_OK) {
        e->code = access_gate_check(&q->call.service->access.gate, q->call.member, q->stale, e);
    }
    if (e->code != ERR_OK) {
        fail(q, e->code, e->text);
        return;
    }
    buf_printf(&q->plan.result, "{\"results\":[");
    begin_statement(q);
}

/* --- /query --- */

static enum err_code parse(struct query *q, const char *statements, const char *database,
                           struct err *e)
{
    if (statements == NULL) {
        return err_set(e, ERR_INVALID, "the statement is missing: q");
    }
    struct bytes text = bytes_str(statements);
    do {
        if (q->count == STATEMENTS_MAX) {
            return err_set(e, ERR_RANGE, "at most %d statements are allowed", STATEMENTS_MAX);
        }
        struct influx_query *s = add_statement(q);
        if (influx_query_read(&text, s, e) != ERR_OK) {
            return q->count == 1 ? e->code : err_wrap(e, "statement %zu (none has run)", q->count);
        }
        if (s->database[0] == '\0' && database != NULL && strlen(database) < sizeof s->database) {
            (void)snprintf(s->database, sizeof s->database, "%s", database);
        }
    } while (influx_query_has_more(&text));
    return ERR_OK;
}

/* Of the URL, or else of the form in the body. */
static const char *parameter(const struct http_request *r, const struct http_pairs *form,
                             const char *name)
{
    const char *value = http_request_parameter(r, name);
    return value != NULL ? value : http_pairs_find(form, name);
}

static bool needs_session(const struct service *service, const struct http_request *r,
                          const char *statements)
{
    const char *accept = http_request_header(r, "accept");
    struct bytes text = bytes_str(statements != NULL ? statements : "");
    bool lists_as_csv = text.size > 0 && accept != NULL && influxql_wants_csv(accept);
    while (influx_query_has_more(&text)) {
        struct influx_query s;
        struct err e;
        if (!influx_query_is_next(text)) {
            return true;
        }
        if (influx_query_read(&text, &s, &e) != ERR_OK) {
            return false;
        }
        lists_as_csv &= !influx_plan_changes(&s);
    }
    return lists_as_csv && service->http_query_refusal == NULL; /* JSON needs no session */
}

/* The session is in the request's database, so that the settings of that database apply. If this node
 * does not know the database, each statement looks for it in a current catalog. */
static void run_in_session(struct service *s, struct http_request *r, struct bytes form,
                           const char *database)
{
    static const enum influxql_sender senders[] = {INFLUXQL_FROM_BROWSER, INFLUXQL_WITHOUT_POST,
                                                   INFLUXQL_WITH_POST};
    bool posts = strcmp(http_request_method(r), "POST") == 0;
    size_t sender = posts ? INFLUXQL_WITH_POST : INFLUXQL_WITHOUT_POST;
    struct catalog *c = catalog_of(s);
    bool is_known = c != NULL && database != NULL && catalog_has_database(c, bytes_str(database));
    catalog_unref(c);
    http_language_run(s, r,
                      &(struct http_language_options){
                          .language = &influxql_language,
                          .database = is_known ? database : NULL,
                          .body = form,
                          .body_is_form = true,
                          .argument = &senders[is_from_browser(r) ? INFLUXQL_FROM_BROWSER : sender],
                      });
}

void http_influx_query(struct http_request *r, struct bytes body, void *context)
{
    if (!service_http_is_ready(context, r)) {
        return;
    }
    char *form_text = mem_alloc(http_pairs_room(body.size));
    struct http_pairs form = {0};
    size_t written = 0;
    if (body.size > 0 && !http_pairs_decode(body, form_text, &form, &written)) {
        form = (struct http_pairs){0};
    }
    if (needs_session(context, r, parameter(r, &form, "q"))) {
        run_in_session(context, r, form.count > 0 ? body : bytes_str(""),
                       parameter(r, &form, "db"));
        mem_free(form_text);
        return;
    }
    struct query *q = begin(context, r);
    struct err e = {.code = ERR_OK};
    (void)parse(q, parameter(r, &form, "q"), parameter(r, &form, "db"), &e);
    mem_free(form_text);
    start(q, &e);
}

/* --- /api/v2 --- */

void http_influx_refuse_flux(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    (void)context;
    http_request_refuse(r, HTTP_BAD_REQUEST,
                        "Flux is not supported: send InfluxQL to /query, or use SQL");
}

void http_influx_create_bucket(struct http_request *r, struct bytes body, void *context)
{
    if (!service_http_is_ready(context, r)) {
        return;
    }
    struct query *q = begin(context, r);
    struct err e = {.code = ERR_OK};
    e.code = influx_bucket_read(body, add_statement(q), &e);
    q->of_bucket = true;
    start(q, &e);
}

static bool is_listed(const struct http_request *r, const char *database)
{
    char own_id[INFLUX_BUCKET_ID_SIZE];
    const char *name = http_request_parameter(r, "name");
    const char *id = http_request_parameter(r, "id");
    return (name == NULL || bytes_equal(bytes_of(name, strcspn(name, "/")), bytes_str(database))) &&
           (id == NULL || strcmp(id, influx_bucket_id(database, own_id)) == 0);
}

static size_t count_of(const struct http_request *r, const char *name, size_t absent)
{
    const char *text = http_request_parameter(r, name);
    return text == NULL ? absent : strtoul(text, NULL, 10);
}

void http_influx_list_buckets(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    if (!service_http_is_ready(context, r)) {
        return;
    }
    struct catalog *c = catalog_of(context);
    if (c == NULL) {
        http_request_refuse(r, HTTP_UNAVAILABLE, "the node is starting");
        return;
    }
    size_t offset = count_of(r, "offset", 0);
    size_t limit = count_of(r, "limit", SIZE_MAX);
    size_t found = 0;
    struct access *a = member_access(((struct service *)context)->member);
    struct actor actor = http_request_pass(r)->actor;
    struct buf json = {0};
    buf_printf(&json, "{\"links\":{\"self\":\"/api/v2/buckets\"},\"buckets\":[");
    for (size_t i = 0; i < catalog_database_count(c); i++) {
        const struct database *d = catalog_find_database(c, bytes_str(catalog_database(c, i)));
        if (!is_listed(r, d->name) ||
            !access_may_see(a, actor, bytes_str(d->name), bytes_str(""))) {
            continue;
        }
        if (found >= offset && found - offset < limit) {
            buf_printf(&json, "%s", found > offset ? "," : "");
            influx_bucket_put(&json, d->name, d->retention_ms);
        }
        found++;
    }
    buf_printf(&json, "]}\n");
    access_unref(a);
    catalog_unref(c);
    http_request_answer(r, HTTP_OK, json_type, buf_bytes(&json));
    buf_deinit(&json);
}

/* Clients look up the id of their organization before they create a bucket. */
void http_influx_list_orgs(struct http_request *r, struct bytes body, void *context)
{
    const char *name = http_request_parameter(r, "org");
    struct buf json = {0};
    (void)body;
    (void)context;
    buf_printf(&json, "{\"links\":{\"self\":\"/api/v2/orgs\"},\"orgs\":[{\"id\":\"" INFLUX_ORG_ID
                      "\",\"name\":");
    json_text_put(&json, bytes_str(name == NULL ? "tidemark" : name));
    buf_printf(&json, "}]}\n");
    http_request_answer(r, HTTP_OK, json_type, buf_bytes(&json));
    buf_deinit(&json);
}
