/* SPDX-License-Identifier: Apache-2.0 */
/* The one table of the node's HTTP routes with the rights that each needs, and the server that
 * serves it. node/ingest/README.md has the steps for a new route. */
#include "node/access/request_rights.h"
#include "node/http/http_handlers.h"
#include "node/ingest/ingest.h"
#include "node/sql/sql_limits.h"

enum { FORM_SIZE_MAX = 64 * LIMIT_KIB };

struct route {
    struct request_rule rule;
    void (*handle)(struct http_request *r, struct bytes body, void *context);
    size_t body_size_max;
    bool unpacks_body;
    bool of_console; /* the route is served only if the web console is on */
};

#define ROUTE(verb, route, handler, ...)                                                           \
    .handle = (handler), .rule = {.method = (verb), .path = (route), .need = __VA_ARGS__}

/* The most frequently used routes come first. */
static const struct route routes[] = {
    {ROUTE("POST", "/write", service_http_write, NEED_HANDLER, .changes = true, .batch = true),
     .body_size_max = INGEST_BODY_SIZE_MAX},
    {ROUTE("POST", "/api/v2/write", service_http_write, NEED_HANDLER, .changes = true,
           .batch = true),
     .body_size_max = INGEST_BODY_SIZE_MAX},
    {ROUTE("POST", "/api/v3/write_lp", ingest_lines_post_v3, NEED_HANDLER, .changes = true,
           .batch = true),
     .body_size_max = INGEST_BODY_SIZE_MAX},
    {ROUTE("POST", "/api/v1/json", ingest_json_post, NEED_HANDLER, .changes = true, .batch = true),
     .body_size_max = INGEST_BODY_SIZE_MAX},
    {ROUTE("POST", "/prometheus/*/api/v1/write", ingest_remote_write_post, NEED_HANDLER,
           .changes = true, .batch = true),
     .body_size_max = INGEST_BODY_SIZE_MAX, .unpacks_body = true},
    {ROUTE("POST", "/prometheus/*/api/v1/otlp/v1/metrics", ingest_otlp_post, NEED_HANDLER,
           .changes = true, .batch = true),
     .body_size_max = INGEST_BODY_SIZE_MAX, .unpacks_body = true},
    {ROUTE("GET", "/query", http_influx_query, NEED_HANDLER, .changes = true)},
    {ROUTE("POST", "/query", http_influx_query, NEED_HANDLER, .changes = true),
     .body_size_max = SQL_LIMIT_HTTP_BODY_SIZE},
    {ROUTE("GET", "/api/v2/buckets", http_influx_list_buckets, NEED_HANDLER, .stale = true)},
    {ROUTE("POST", "/api/v2/buckets", http_influx_create_bucket, NEED_HANDLER, .changes = true),
     .body_size_max = FORM_SIZE_MAX},
    {ROUTE("POST", "/api/v2/query", http_influx_refuse_flux, NEED_LOGIN),
     .body_size_max = FORM_SIZE_MAX},
    {ROUTE("GET", "/api/v3/query_sql", http_influx_refuse_v3, NEED_LOGIN)},
    {ROUTE("POST", "/api/v3/query_sql", http_influx_refuse_v3, NEED_LOGIN),
     .body_size_max = FORM_SIZE_MAX},
    {ROUTE("GET", "/api/v3/query_influxql", http_influx_refuse_v3, NEED_LOGIN)},
    {ROUTE("POST", "/api/v3/query_influxql", http_influx_refuse_v3, NEED_LOGIN),
     .body_size_max = FORM_SIZE_MAX},
    {ROUTE("GET", "/api/v2/orgs", http_influx_list_orgs, NEED_LOGIN)},
    {ROUTE("POST", "/prometheus/*/api/v1/admin/tsdb/delete_series", http_prometheus_delete,
           NEED_HANDLER, .changes = true),
     .body_size_max = SQL_LIMIT_HTTP_BODY_SIZE},
    {ROUTE("PUT", "/prometheus/*/api/v1/admin/tsdb/delete_series", http_prometheus_delete,
           NEED_HANDLER, .changes = true),
     .body_size_max = SQL_LIMIT_HTTP_BODY_SIZE},

    /* The Prometheus read routes must follow the write routes, which their wildcards also match. */
    {ROUTE("POST", "/prometheus/*/api/v1/read", http_remote_read, NEED_HANDLER),
     .body_size_max = SQL_LIMIT_HTTP_BODY_SIZE, .unpacks_body = true},
    {ROUTE("GET", "/prometheus/*/api/v1/*", http_prometheus_read, NEED_HANDLER)},
    {ROUTE("POST", "/prometheus/*/api/v1/*", http_prometheus_read, NEED_HANDLER),
     .body_size_max = SQL_LIMIT_HTTP_BODY_SIZE},

    {ROUTE("GET", "/livez", http_probe_livez, NEED_NOTHING)},
    {ROUTE("GET", "/readyz", http_probe_readyz, NEED_NOTHING)},
    {ROUTE("GET", "/health", http_probe_health, NEED_NOTHING)},
    {ROUTE("GET", "/ping", http_probe_ping, NEED_NOTHING)},
    {ROUTE("GET", "/ready", http_probe_ready, NEED_NOTHING)},
    {ROUTE("GET", "/-/healthy", http_probe_livez, NEED_NOTHING)},
    {ROUTE("GET", "/-/ready", http_probe_readyz, NEED_NOTHING)},
    {ROUTE("GET", "/prometheus/*/-/healthy", http_probe_livez, NEED_NOTHING)},
    {ROUTE("GET", "/prometheus/*/-/ready", http_probe_readyz, NEED_NOTHING)},

    {ROUTE("GET", "/metrics", service_http_metrics, NEED_LOGIN, .diagnostic = true,
           .metrics = true)},
    {ROUTE("GET", "/api/v1/status", service_http_status, NEED_LOGIN, .diagnostic = true)},
    {ROUTE("GET", "/api/v1/nodes", service_http_nodes, NEED_LOGIN, .diagnostic = true)},
    {ROUTE("GET", "/api/v1/settings", service_http_settings, NEED_LOGIN)},

    {ROUTE("POST", "/api/v1/sql", http_sql, NEED_HANDLER, .changes = true,
           .always_checks_host = true),
     .body_size_max = SQL_LIMIT_HTTP_BODY_SIZE, .of_console = true},
    {ROUTE("POST", "/api/v1/sql/stream", http_sql_stream, NEED_HANDLER, .changes = true,
           .always_checks_host = true),
     .body_size_max = SQL_LIMIT_HTTP_BODY_SIZE, .of_console = true},
    {ROUTE("POST", "/api/v1/csv", ingest_csv_post, NEED_HANDLER, .changes = true,
           .always_checks_host = true),
     .body_size_max = INGEST_BODY_SIZE_MAX, .of_console = true},
    {ROUTE("POST", "/api/v1/preview", ingest_preview_post, NEED_HANDLER, .changes = true,
           .always_checks_host = true),
     .body_size_max = INGEST_PREVIEW_SIZE_MAX, .of_console = true},
    {ROUTE("GET", "/console/*", http_console_file, NEED_NOTHING, .always_checks_host = true),
     .of_console = true},
    {ROUTE("GET", "/console", http_console_entrance, NEED_NOTHING), .of_console = true},
    {ROUTE("GET", "/", http_console_entrance, NEED_NOTHING), .of_console = true},
};

static void add_routes(struct service *s, const struct service_options *options)
{
    const size_t count_max = sizeof routes / sizeof routes[0];
    size_t count = 0;
    s->routes = mem_array(count_max, sizeof *s->routes);
    for (const struct route *r = routes; r < routes + count_max; r++) {
        if (!r->of_console || !options->without_console) {
            s->routes[count++] =
                (struct http_route){r->rule.method, r->rule.path,   r->body_size_max, r->handle, s,
                                    &r->rule,       r->unpacks_body};
        }
    }
    http_server_add(s->http, s->routes, count);
    if (!options->without_console) {
        http_console_announce(s, options->http_address);
    }
}

/* Returns why queries over HTTP are disabled, or NULL. Operators turn off SQL or the console to
 * keep rows from being read through the HTTP port. */
static const char *query_refusal_of(const struct service_options *options)
{
    if (options->sql_address == NULL) {
        return "SQL is off on this node; start it without --listen-sql off";
    }
    if (options->without_console) {
        return "queries over HTTP are off on this node; start it without --console off";
    }
    return NULL;
}

enum err_code service_http_open(struct service *s, const struct service_options *options,
                                struct err *e)
{
    if (options->http_address == NULL) {
        return ERR_OK;
    }
    struct http_server_options server = {
        .loop = options->loop,
        .log = options->log,
        .io = options->io,
        .address = options->http_address,
        .tls = options->tls,
        .connections_max = options->connections_max,
        .guard = &s->access.guard,
        .input_size_max = service_limit(s, LIMIT_REQUESTS_SIZE),
    };
    enum err_code code = http_server_open(&server, &s->http, e);
    if (code == ERR_OK) {
        s->http_query_refusal = query_refusal_of(options);
        add_routes(s, options);
        return ERR_OK;
    }
    if (code == ERR_EXISTS && options->http_may_be_taken) {
        log_warn(s->log, "node", "http-off",
                 "reason=\"%s\" remedy=\"give --listen-http another address, or off\"", e->text);
        return ERR_OK;
    }
    return err_wrap(e, "http");
}
