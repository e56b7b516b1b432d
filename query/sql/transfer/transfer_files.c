/* SPDX-License-Identifier: Apache-2.0 */
/* The URLs of EXPORT and IMPORT, and the files or messages that they write. */
#include <strings.h>

#include "io/object_store.h"
#include "sql/session/sql_session.h"
#include "sql/session/sql_transaction.h"
#include "sql/transfer/transfer.h"

#define SCHEME "nodelocal://"

/* Disk space that an export leaves free, because the external directory often shares a disk with
 * the node's logs. */
enum { FREE_SIZE_MIN = 256 * LIMIT_MIB };
enum { STORE_RETRY_MS = 60 * 1000 };

const char *transfer_parse_text(struct sql_parser *p)
{
    if (p->token.kind != SQL_TOKEN_QUOTED) {
        return sql_parse_string(p);
    }
    /* The lexer has truncated the text as an identifier. */
    if (p->token.end - p->token.position - 1 > SQL_LIMIT_NAME_SIZE) {
        sql_fail_at(p->arena->context, p->token.position, SQLSTATE_NAME_TOO_LONG,
                    "a text of more than %d bytes needs single quotes", SQL_LIMIT_NAME_SIZE);
    }
    return sql_advance(p).text;
}

const char *transfer_parse_url(struct sql_parser *p)
{
    struct sql_context *c = p->arena->context;
    uint32_t position = p->token.position;
    const char *url = transfer_parse_text(p);
    if (object_url_is(url)) {
        char place[IO_PATH_MAX];
        struct err e;
        if (object_url_read_place(bytes_str(url), place, &e) != ERR_OK) {
            sql_fail_at(c, position, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", e.text);
        }
        return sql_string(p->arena, bytes_str(place));
    }
    if (strncasecmp(url, SCHEME, strlen(SCHEME)) != 0) {
        sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "the URL \"%.200s\" is not supported", url);
        sql_hint(c,
                 "Write " SCHEME
                 "1/PATH for a path in the node's --external-dir, or s3://BUCKET/PREFIX. 'tidemark "
                 "export' and 'tidemark import' use files on the client.");
        return "";
    }
    const char *host = url + strlen(SCHEME);
    struct bytes node = bytes_of(host, strcspn(host, "/"));
    if (!bytes_equal(node, bytes_str("1")) && !bytes_equal(node, bytes_str("self"))) {
        sql_fail_at(c, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "the URL \"%.200s\" does not name this node", url);
        sql_hint(c, "Connect to the node that holds the files. There, write " SCHEME
                    "1/PATH or " SCHEME "self/PATH.");
    }
    struct bytes path = bytes_str(host + node.size + strspn(host + node.size, "/"));
    while (path.size > 0 && path.data[path.size - 1] == '/') {
        path.size--;
    }
    if (object_url_is((const char *)path.data)) {
        sql_fail_at(c, position, SQLSTATE_INVALID_PARAMETER_VALUE, "a path cannot be a URL");
    }
    return sql_string(p->arena, path);
}

bool transfer_may_run(struct sql_execution *x, const char *verb)
{
    return sql_transaction_status(x->transaction) == 'I'
               ? sql_transaction_forbid_rerun(x->transaction, x->context)
               : sql_fail(x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                          "%s cannot be used inside a transaction", verb);
}

static bool is_interrupted(void *execution)
{
    return sql_interrupted(((struct sql_execution *)execution)->context);
}

static void warn_of_retry(void *execution, const struct err *why)
{
    sql_session_notice(((struct sql_execution *)execution)->session, "WARNING", SQLSTATE_WARNING,
                       "%s; retrying", why->text);
}

struct object_patience transfer_patience(struct sql_execution *x)
{
    return (struct object_patience){STORE_RETRY_MS, is_interrupted, warn_of_retry, x};
}

static void release_store(void *store)
{
    object_store_close(store);
}

/* All URLs of a statement share one store, and so one connection. */
static bool open_store(struct sql_execution *x, struct confined_dir *out)
{
    const struct object_stores *buckets = x->backend->buckets;
    *out = (struct confined_dir){.root = ""};
    if (buckets == NULL) {
        sql_fail(x->context, SQLSTATE_INSUFFICIENT_PRIVILEGE, "this node allows no bucket");
        sql_hint(x->context, "Start it with --allow-buckets s3://BUCKET/PREFIX, or use 'tidemark "
                             "export' and 'tidemark import'.");
        return false;
    }
    out->store = sql_find_deferred(x->context, release_store, NULL, NULL);
    if (out->store == NULL) {
        out->store = buckets->open(buckets);
        sql_defer(x->context, release_store, out->store);
    }
    out->store->patience = transfer_patience(x);
    return true;
}

bool transfer_external_dir(struct sql_execution *x, const char *path, struct confined_dir *out)
{
    if (object_url_is(path)) {
        return open_store(x, out);
    }
    *out = (struct confined_dir){.root = x->backend->external_dir};
    if (out->root == NULL) {
        sql_fail(x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "this node has no external directory");
        sql_hint(x->context, "Start it with --external-dir DIR, or use 'tidemark export' and "
                             "'tidemark import'.");
    }
    return out->root != NULL;
}

bool transfer_fail_file(struct sql_context *c, const struct err *e)
{
    if (e->code == ERR_NOT_FOUND || e->code == ERR_EXISTS) {
        return sql_fail(c,
                        e->code == ERR_EXISTS ? SQLSTATE_DUPLICATE_FILE : SQLSTATE_UNDEFINED_FILE,
                        "%s", e->text);
    }
    /* Report an object store outage as an I/O error, so that the client does not try another
     * node. */
    return e->code == ERR_UNAVAILABLE ? sql_fail(c, SQLSTATE_IO_ERROR, "%s", e->text)
                                      : sql_fail_with(c, e);
}

bool transfer_output_open(struct transfer_output *o, const char *path, bool adds)
{
    struct export_writer_options options = {
        .path = path, .adds = adds, .free_size_min = FREE_SIZE_MIN};
    struct err e;
    return transfer_external_dir(o->x, path, &options.dir) &&
           (export_writer_open(&options, &o->writer, &e) == ERR_OK ||
            transfer_fail_file(o->x->context, &e));
}

bool transfer_output_put(struct transfer_output *o, enum export_piece_kind kind, struct bytes bytes)
{
    struct export_piece piece = {kind, bytes};
    struct sql_context *c = o->x->context;
    struct err e;
    if (!sql_execution_check_rights(o->x)) {
        return false;
    }
    if (o->writer != NULL) {
        return export_writer_put(o->writer, piece, &e) == ERR_OK || transfer_fail_file(c, &e);
    }
    const struct sql_client *client = sql_session_client(o->x->session);
    buf_reset(&o->message);
    export_piece_put(&o->message, piece);
    return client->copy_write(client->self, buf_bytes(&o->message)) || sql_fail_without_client(c);
}

void transfer_output_close(struct transfer_output *o)
{
    struct err e;
    if (o->writer != NULL && !sql_failed(o->x->context) &&
        export_writer_finish(o->writer, &e) != ERR_OK) {
        transfer_fail_file(o->x->context, &e);
    }
    if (!export_writer_discard(o->writer)) {
        sql_session_notice(o->x->session, "WARNING", SQLSTATE_WARNING, EXPORT_LEFT_FILES);
    }
    export_writer_close(o->writer);
    o->writer = NULL;
    buf_deinit(&o->message);
}
