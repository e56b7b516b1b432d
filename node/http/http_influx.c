/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP routes of InfluxDB's clients: /query for version 1 (influxql/influxql.h), and
 * /api/v2/buckets and /api/v2/orgs for version 2 (influx_bucket.h).
 *
 * A request that only manages databases gets no SQL session, because collectors send such requests
 * before they write. One that only lists databases also needs no leader. */
#include <stdlib.h>

#include "base/text/ascii.h"
#include "base/text/json_text.h"
#include "influxql/influx_plan.h"
#include "influxql/influxql.h"
#include "node/http/http_handlers.h"
#include "node/http/influx_bucket.h"
#include "rpc/http_pairs.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/policy_links.h"

static const char json_type[] = "application/json";

/* Returns the current catalog, or NULL while the node is starting. */
static struct catalog *catalog_of(struct service *s)
{
    struct tsdb *db = member_tsdb(s->member);
    return db == NULL ? NULL : tsdb_catalog(db);
}

/* Classifies the request by its method and by whether a browser sent it. A hostile web page can
 * make a browser send requests here, but cannot hide the browser's headers. */
static const enum influxql_sender *sender_of(const struct http_request *r)
{
    static const enum influxql_sender senders[] = {
        INFLUXQL_FROM_BROWSER, INFLUXQL_FROM_BROWSER_WITH_POST, INFLUXQL_WITH_HEAD,
        INFLUXQL_WITH_GET, INFLUXQL_WITH_POST};
    const char *method = http_request_method(r);
    bool posts = strcmp(method, "POST") == 0;
    if (http_request_is_from_browser(r) || http_request_header(r, "referer") != NULL) {
        return &senders[posts ? INFLUXQL_FROM_BROWSER_WITH_POST : INFLUXQL_FROM_BROWSER];
    }
    if (posts) {
        return &senders[INFLUXQL_WITH_POST];
    }
    return &senders[strcmp(method, "GET") == 0 ? INFLUXQL_WITH_GET : INFLUXQL_WITH_HEAD];
}

/* Runs a call without a SQL session. The access gate must be checked here, since normally the
 * session does that. */
static void run_without_session(struct service *s, struct http_request *r,
                                struct http_language_options *options, bool stale)
{
    struct err e;
    if (access_gate_check(&s->access.gate, s->member, stale, &e) != ERR_OK) {
        http_request_refuse(r, http_status_of_err(e.code), e.text);
        return;
    }
    options->without_session = true;
    http_language_run(s, r, options);
}

/* --- /query --- */

/* Returns a parameter from the URL, or else from the form in the body. */
static const char *parameter(const struct http_request *r, const struct http_pairs *form,
                             const char *name)
{
    const char *value = http_request_parameter(r, name);
    return value != NULL ? value : http_pairs_find(form, name);
}

/* Whether the statements need a SQL session. Clears *stale unless they only list databases. */
static bool needs_session(const struct service *service, const struct http_request *r,
                          struct bytes text, bool *stale)
{
    const char *accept = http_request_header(r, "accept");
    bool lists_as_csv = accept != NULL && influxql_wants_csv(accept);
    while (influx_query_has_more(&text)) {
        struct influx_query s;
        struct err e;
        if (!influx_query_is_next(text)) {
            return true;
        }
        if (influx_query_read(&text, &s, &e) != ERR_OK) {
            return false;
        }
        *stale &= s.statement == INFLUX_SHOW_DATABASES;
        lists_as_csv &= !influx_plan_changes(&s);
    }
    /* A list in JSON format needs no session. */
    return lists_as_csv && service->http_query_refusal == NULL;
}

/* The session is in the request's database, so that the settings of that database apply. If this node
 * does not know the database, each statement looks for it in a current catalog. */
static const char *session_database(struct service *s, const char *database)
{
    struct catalog *c = catalog_of(s);
    bool is_known = c != NULL && database != NULL && catalog_has_database(c, bytes_str(database));
    catalog_unref(c);
    return is_known ? database : NULL;
}

static void refuse_without_statement(struct http_request *r)
{
    const char *type = http_request_header(r, "content-type");
    bool is_multipart = type != NULL && ascii_starts_with(bytes_str(type), "multipart/");
    http_request_refuse(r, HTTP_BAD_REQUEST,
                        is_multipart ? "a multipart form is not supported: send q in a URL-encoded "
                                       "form, as with curl --data-urlencode q@FILE"
                                     : "the statement is missing: q");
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
    struct http_language_options options = {
        .language = &influxql_language,
        .database = session_database(context, parameter(r, &form, "db")),
        .body = form.count > 0 ? body : bytes_str(""),
        .body_is_form = true,
        .argument = sender_of(r),
    };
    const char *statements = parameter(r, &form, "q");
    struct bytes text = bytes_str(statements != NULL ? statements : "");
    bool stale = true;
    if (!influx_query_has_more(&text)) {
        refuse_without_statement(r);
    } else if (needs_session(context, r, text, &stale)) {
        http_language_run(context, r, &options);
    } else {
        run_without_session(context, r, &options, stale);
    }
    mem_free(form_text);
}

/* --- /api/v2 --- */

void http_influx_refuse_flux(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    (void)context;
    http_request_refuse(r, HTTP_BAD_REQUEST,
                        "Flux is not supported: send InfluxQL to /query, or use SQL");
}

void http_influx_refuse_v3(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    (void)context;
    http_request_refuse(r, HTTP_BAD_REQUEST,
                        "the query routes of InfluxDB 3 are not supported: send InfluxQL to "
                        "/query, and SQL to /api/v1/sql or through a PostgreSQL driver");
}

static void create_bucket(struct sql_language_call *call)
{
    struct influx_query q;
    struct influxql_outcome outcome;
    struct err e;
    if (influx_bucket_read(call->request_body, &q, &e) != ERR_OK ||
        influxql_admit_management(call, &q, &e) != ERR_OK ||
        influxql_manage(call->backend, &q, &outcome, &e) != ERR_OK) {
        call->failure = e;
    } else if (outcome.has_proposed) {
        call->status = HTTP_CREATED;
        influx_bucket_put(&call->body, q.database, q.duration_ms);
        buf_put_u8(&call->body, '\n');
    } else {
        (void)err_set(&call->failure, ERR_EXISTS, "bucket with name %s already exists", q.database);
    }
}

static void refuse_bucket(struct sql_language_call *call, const char *state, const char *message)
{
    (void)state;
    (void)err_set(&call->failure,
                  call->status >= HTTP_UNAVAILABLE ? ERR_UNAVAILABLE : ERR_PERMISSION, "%s",
                  message);
}

static void answer_bucket(void *request, struct sql_language_call *call)
{
    if (call->failure.code == ERR_EXISTS) {
        http_request_refuse(request, HTTP_UNPROCESSABLE, call->failure.text);
    } else {
        http_language_answer(request, call);
    }
}

void http_influx_create_bucket(struct http_request *r, struct bytes body, void *context)
{
    static const struct sql_language language = {"buckets", create_bucket, refuse_bucket};
    struct http_language_options options = {.language = &language,
                                            .body = body,
                                            .argument = sender_of(r),
                                            .done = answer_bucket,
                                            .owner = r};
    if (service_http_is_ready(context, r)) {
        run_without_session(context, r, &options, false);
    }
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
            influx_bucket_put(&json, d->name, policy_default(c, d)->retention_ms);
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
