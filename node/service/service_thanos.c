/* SPDX-License-Identifier: Apache-2.0 */
/* The port for Thanos Query: a second gRPC server, whose calls run as SQL tasks. They share the
 * queue and the limits of queries over HTTP. promql/thanos/thanos_api.h makes the responses. */
#include "node/service/service_internal.h"
#include "node/sql/sql_http_query.h"
#include "node/sql/sql_http_response.h"
#include "promql/thanos/thanos_api.h"
#include "rpc/net_handoff.h"
#include "rpc/tls_session.h"
#include "sql/session/sql_language.h"

struct thanos_route {
    struct grpc_method grpc; /* grpc.context points to this route */
    struct thanos_argument argument;
    struct service *service;
};

struct query {
    struct grpc_call *grpc;
    struct buf request;
    struct net_handoff *stream;
    struct sql_task *task;
    struct sql_language_call call;
};

/* UNAVAILABLE stands for the failures that another node may not have. */
static int status_of(const char *state)
{
    static const struct {
        const char *state;
        enum grpc_status status;
    } statuses[] = {
        {SQLSTATE_CLASS_INVALID_AUTHORIZATION, GRPC_UNAUTHENTICATED},
        {SQLSTATE_INSUFFICIENT_PRIVILEGE, GRPC_PERMISSION_DENIED},
        {SQLSTATE_INVALID_CATALOG_NAME, GRPC_NOT_FOUND},
        {SQLSTATE_OUT_OF_MEMORY, GRPC_RESOURCE_EXHAUSTED},
        {SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED, GRPC_RESOURCE_EXHAUSTED},
        {SQLSTATE_QUERY_CANCELED, GRPC_DEADLINE_EXCEEDED},
        {SQLSTATE_CLASS_INTERNAL_ERROR, GRPC_INTERNAL},
    };
    for (size_t i = 0; i < SQL_COUNT(statuses); i++) {
        if (sqlstate_is(state, statuses[i].state)) {
            return (int)statuses[i].status;
        }
    }
    return sql_http_response_status(state) == HTTP_BAD_REQUEST ? GRPC_INVALID_ARGUMENT
                                                               : GRPC_UNAVAILABLE;
}

static void send_messages(struct grpc_call *grpc, struct bytes list)
{
    struct cursor c = cursor_of(list);
    for (struct wire_field message; wire_next(&c, &message);) {
        grpc_call_send(grpc, message.bytes);
    }
    CHECK(cursor_done(&c));
}

static void on_woken(void *query)
{
    struct query *q = query;
    if (grpc_call_writable(q->grpc)) {
        send_messages(q->grpc, net_handoff_take(q->stream));
    }
}

static void on_drained(struct grpc_call *grpc, void *query)
{
    (void)grpc;
    net_handoff_wake(((struct query *)query)->stream);
}

static void on_cancelled(struct grpc_call *grpc, void *query)
{
    (void)grpc;
    struct query *q = query;
    net_handoff_lose(q->stream);
    if (q->task != NULL) {
        sql_task_abandon(q->task);
    }
}

static void finish(void *query)
{
    struct query *q = query;
    struct buf *body = &q->call.body;
    /* A send below may run on_cancelled(), which must not abandon the finished task. */
    q->task = NULL;
    if (q->call.status == GRPC_OK) {
        send_messages(q->grpc, net_handoff_take(q->stream));
        send_messages(q->grpc, buf_bytes(body));
        grpc_call_finish(q->grpc, GRPC_OK, NULL);
    } else {
        buf_put_u8(body, 0);
        grpc_call_finish(q->grpc, (enum grpc_status)q->call.status, (const char *)body->data);
    }
    net_handoff_close(q->stream);
    buf_deinit(body);
    buf_deinit(&q->request);
    mem_free(q);
}

static struct sql_endpoint client_of(const struct grpc_call *grpc)
{
    struct sql_endpoint client = service_sql_client(grpc_call_peer(grpc));
    const struct tls_session *tls = grpc_call_tls(grpc);
    if (tls != NULL) {
        client.tls_bits = tls_session_describe(tls, &client.tls_version, &client.tls_cipher);
    }
    return client;
}

static void serve_query(struct grpc_call *grpc, struct bytes message, void *context)
{
    static const struct grpc_call_events events = {on_cancelled, on_drained};
    const struct thanos_route *route = context;
    struct service *s = route->service;
    if (!service_is_ready(s, grpc)) {
        return;
    }
    struct query *q = mem_zalloc(sizeof *q);
    message = grpc_call_keep(grpc, &q->request);
    q->grpc = grpc;
    q->stream = net_handoff_open(s->thanos.loop, on_woken, q);
    q->call = (struct sql_language_call){.path = route->grpc.path,
                                         .request_body = message,
                                         .argument = &route->argument,
                                         .status_of = status_of,
                                         .status = GRPC_OK};
    q->task = sql_http_query_open_language(&(struct sql_http_language_options){
        .language = &thanos_language,
        .call = &q->call,
        .stream = q->stream,
        .database = s->thanos.database,
        .actor = grpc_call_pass(grpc)->actor,
        .client = client_of(grpc),
        .done = finish,
        .owner = q,
    });
    grpc_call_watch(grpc, &events, q);
    sql_task_enqueue(q->task, &s->sql_calls, s->sql);
}

static void serve_info(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    const struct thanos_route *route = context;
    struct buf response = {0};
    thanos_put_info(&response, route->argument.labels);
    grpc_call_reply(grpc, buf_bytes(&response));
    buf_deinit(&response);
}

static void add_routes(struct service *s)
{
    static const struct grpc_method methods[] = {
        [THANOS_SERIES] = {"/thanos.Store/Series", GRPC_SERVER_STREAM, .message = serve_query},
        [THANOS_LABEL_NAMES] = {"/thanos.Store/LabelNames", GRPC_UNARY, .message = serve_query},
        [THANOS_LABEL_VALUES] = {"/thanos.Store/LabelValues", GRPC_UNARY, .message = serve_query},
        [THANOS_QUERY] = {"/thanos.Query/Query", GRPC_SERVER_STREAM, .message = serve_query},
        [THANOS_QUERY_RANGE] = {"/thanos.Query/QueryRange", GRPC_SERVER_STREAM,
                                .message = serve_query},
        [THANOS_INFO] = {"/thanos.info.Info/Info", GRPC_UNARY, .message = serve_info},
    };
    struct service_thanos *t = &s->thanos;
    t->routes = mem_array(SQL_COUNT(methods), sizeof *t->routes);
    for (enum thanos_method i = 0; i < SQL_COUNT(methods); i++) {
        t->routes[i] = (struct thanos_route){methods[i], {i, buf_bytes(&t->labels)}, s};
        t->routes[i].grpc.context = &t->routes[i];
        grpc_server_add(t->server, &t->routes[i].grpc, 1);
    }
}

enum err_code service_thanos_open(struct service *s, const struct service_options *options,
                                  struct err *e)
{
    enum { REQUESTS_SHARE = 4 }; /* queries are much smaller than the writes of the main port */
    struct service_thanos *t = &s->thanos;
    t->loop = options->loop;
    t->database = options->thanos_database;
    const struct grpc_server_options server = {
        .loop = options->loop,
        .log = options->log,
        .address = options->thanos_address,
        .tls = options->tls,
        .asks_certificate = true,
        .message_size_max = options->message_size_max,
        .input_size_max = service_limit(s, LIMIT_REQUESTS_SIZE) / REQUESTS_SHARE,
        .output_size_max = service_limit(s, LIMIT_ANSWERS_SIZE),
        .connections_max = options->connections_max,
        .guard = &s->access.guard,
    };
    if (thanos_read_labels(options->thanos_labels, &t->labels, e) != ERR_OK ||
        grpc_server_open(&server, &t->server, e) != ERR_OK) {
        return err_wrap(e, "thanos");
    }
    add_routes(s);
    return ERR_OK;
}
