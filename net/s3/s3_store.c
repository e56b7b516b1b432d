/* SPDX-License-Identifier: Apache-2.0 */
/* Implements the object store's operations (put, get, list, delete and multipart upload) as signed
 * S3 requests. */
#include "s3/s3_store.h"

#include <inttypes.h>
#include <poll.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/md5.h"
#include "base/mem.h"
#include "base/secret.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "s3/http_client.h"
#include "s3/s3_credentials.h"
#include "s3/s3_reply.h"
#include "s3/s3_signer.h"

enum {
    CONFIG_AGE_US = 10 * 1000 * 1000,
    STALL_MS = 30 * 1000,
    COMPLETION_STALL_MS = 120 * 1000,
    REPLY_SIZE_MAX = 16 * LIMIT_MIB, /* limit for a response body other than object data */
};

struct s3_store {
    struct object_store store; /* must be the first member */
    struct s3_sources sources; /* sources.credentials is always set */
    bool owns_credentials;
    struct s3_config *config; /* NULL until the first successful load */
    uint64_t config_us;
    bool missed_keys;    /* the last reload found no static keys, although 'config' has some */
    struct s3_keys keys; /* the keys that signed the last request */
    struct http_client *http;
    uint64_t pause_percent; /* random backoff jitter, so that clients do not retry in lockstep */
};

/* The state of one attempt at an S3 request. */
struct call {
    struct s3_store *store;
    const char *method;
    struct object_url url;
    struct buf query;
    struct bytes body;
    struct object_range range; /* the byte range to read; size 0: no Range header */
    uint64_t stall_ms;

    long status;
    enum s3_cause cause;
    struct buf *out; /* receives the response body */
    size_t out_start;
    struct buf reply; /* used as 'out' unless the caller gives a buffer */
};

/* --- one exchange --- */

static bool is_cancelled(const void *store)
{
    return object_store_is_cancelled(store);
}

static struct bytes body_of(const struct call *c)
{
    size_t size = c->out->size - c->out_start;
    return size > 0 ? bytes_of(c->out->data + c->out_start, size) : bytes_str("");
}

static const char *header_of(const struct call *c, const char *name)
{
    return http_client_header(c->store->http, name);
}

/* Reloads a stale configuration. A file may be in the middle of being rewritten, so an invalid new
 * configuration is ignored. Static keys are replaced by another source only if two reloads in a row
 * lack them. */
static enum err_code load_config(struct s3_store *s, struct err *e)
{
    uint64_t now_us = io_monotonic_us(s->store.io);
    if (s->config != NULL && now_us - s->config_us <= CONFIG_AGE_US) {
        return ERR_OK;
    }
    struct s3_config *next = NULL;
    enum err_code code = s3_config_load(&s->sources, &next, s->config == NULL ? e : NULL);
    s->config_us = now_us;
    if (code != ERR_OK) {
        return s->config != NULL ? ERR_OK : code;
    }
    s->missed_keys = !s->missed_keys && s->config != NULL &&
                     s->config->plan.source == S3_FROM_KEYS && next->plan.source != S3_FROM_KEYS;
    if (s->missed_keys) {
        s3_config_close(next);
        return ERR_OK;
    }
    s3_config_close(s->config);
    s->config = next;
    s3_credentials_warn(s->sources.credentials, next->warning);
    return ERR_OK;
}

/* Appends the Content-MD5 header, which a bucket with Object Lock requires. Appends nothing if
 * OpenSSL forbids MD5. */
static void put_checksum(struct bytes body, struct buf *out)
{
    uint8_t digest[MD5_SIZE];
    if (md5_of(body, digest)) {
        buf_printf(out, "content-md5:");
        secret_put_base64(out, bytes_of(digest, sizeof digest));
        buf_put_u8(out, 0);
    }
}

/* Sets 'address' to the NUL-terminated HTTP URL, and 'lines' to the signed headers. */
static void address_call(const struct call *c, struct buf *address, struct buf *lines)
{
    const struct s3_store *s = c->store;
    struct buf checksum = {0};
    bool in_host = s3_endpoint_put_bucket(&s->config->place, c->url.bucket, address);
    if (!in_host) {
        buf_put_u8(address, '/');
        buf_put_bytes(address, c->url.bucket);
    }
    buf_printf(address, "%s", in_host || c->url.key.size > 0 ? "/" : "");
    s3_signer_escape(c->url.key, true, address);
    if (strcmp(c->method, "PUT") == 0) {
        put_checksum(c->body, &checksum);
    }
    struct s3_signed request = {.method = c->method,
                                .query = buf_bytes(&c->query),
                                .body = c->body,
                                .time_s = io_wall_us(s->store.io) / 1000000,
                                .region = s->config->place.region,
                                .service = "s3",
                                .content_header = (const char *)checksum.data};
    s3_endpoint_split(buf_bytes(address), &request.host, &request.path);
    s3_signer_put_headers(&s->keys, &request, lines);
    buf_deinit(&checksum);
    if (c->range.size > 0) {
        buf_printf(lines, "range:bytes=%" PRIu64 "-%" PRIu64 "%c", c->range.offset,
                   c->range.offset + c->range.size - 1, 0);
    }
    buf_printf(address, "%s", c->query.size > 0 ? "?" : "");
    buf_put_bytes(address, buf_bytes(&c->query));
    buf_put_u8(address, 0);
}

static enum err_code fail_refused(struct call *c, struct err *e)
{
    struct s3_store *s = c->store;
    const struct s3_refusal refusal = {c->status,
                                       body_of(c),
                                       header_of(c, "x-amz-bucket-region"),
                                       {s->keys.id, s->keys.secret, s->keys.token}};
    c->cause = s3_reply_cause(&refusal);
    s->store.is_throttled = c->cause == S3_THROTTLED;
    return s3_reply_error(&refusal, e);
}

static enum err_code send_call(struct call *c, struct err *e)
{
    struct s3_store *s = c->store;
    enum err_code code =
        s3_credentials_get(s->sources.credentials, &s->config->plan, &s->store, &s->keys, e);
    if (code != ERR_OK) {
        return code;
    }
    struct buf address = {0};
    struct buf lines = {0};
    address_call(c, &address, &lines);
    const struct http_client_request request = {.peer = "the store",
                                                .method = c->method,
                                                .url = (const char *)address.data,
                                                .headers = buf_bytes(&lines),
                                                .body = c->body,
                                                .ca_bundle = s->config->plan.ca_bundle,
                                                .size_max = c->range.size + REPLY_SIZE_MAX,
                                                .stall_ms = c->stall_ms,
                                                .is_cancelled = is_cancelled,
                                                .context = &s->store};
    code = http_client_send(s->http, &request, c->out, &c->status, e);
    s3_wipe(&lines);
    buf_deinit(&address);
    return code != ERR_OK || c->status / 100 == 2 ? code : fail_refused(c, e);
}

/* Sends the request, and fails unless the status is 2xx. *e changes only on failure. */
static enum err_code exchange(struct call *c, struct err *e)
{
    struct s3_store *s = c->store;
    struct err why;
    if (c->out == NULL) {
        c->out = &c->reply;
    }
    c->out_start = c->out->size;
    s->store.is_throttled = false;
    s->pause_percent = 0;
    enum err_code code = load_config(s, &why);
    if (code == ERR_OK) {
        code = send_call(c, &why);
    }
    if (c->cause == S3_STALE_KEYS && s3_credentials_discard(s->sources.credentials, &s->keys)) {
        c->out->size = c->out_start;
        c->cause = S3_OTHER_CAUSE;
        code = send_call(c, &why);
    }
    return code == ERR_OK ? ERR_OK : err_set(e, code, "%s", why.text);
}

/* --- the operations --- */

static struct call call_of(struct object_store *store, const char *method, const char *url)
{
    struct call c = {.store = (struct s3_store *)store,
                     .method = method,
                     .body = bytes_str(""),
                     .stall_ms = STALL_MS};
    enum err_code code = object_url_split(url, &c.url, NULL);
    CHECK(code == ERR_OK);
    return c;
}

/* Appends a query parameter. Add them sorted by name, as the signature requires. */
static void add_parameter(struct call *c, const char *name, struct bytes value)
{
    buf_printf(&c->query, "%s%s=", c->query.size > 0 ? "&" : "", name);
    s3_signer_escape(value, false, &c->query);
}

static enum err_code end_call(struct call *c, enum err_code code)
{
    buf_deinit(&c->query);
    buf_deinit(&c->reply);
    return code;
}

static enum err_code fail_reply(struct err *e)
{
    return err_set(e, ERR_INVALID, "the response is not that of an S3 server; check the endpoint");
}

/* Like exchange(), but rejects an empty object key, which would address the bucket itself. */
static enum err_code exchange_object(struct call *c, struct err *e)
{
    return c->url.key.size > 0 ? exchange(c, e)
                               : err_set(e, ERR_NOT_FOUND, "the URL names no object");
}

static enum err_code put(struct object_store *s, const char *url, struct bytes content,
                         struct err *e)
{
    struct call c = call_of(s, "PUT", url);
    c.body = content;
    enum err_code code = exchange_object(&c, e);
    /* Require an ETag. Any web server may answer 200 without storing the object. */
    return end_call(&c, code == ERR_OK && header_of(&c, "etag")[0] == 0 ? fail_reply(e) : code);
}

static bool take_number(struct bytes *text, const char *before, uint64_t *out)
{
    if (!ascii_starts_with(*text, before)) {
        return false;
    }
    *text = bytes_of(text->data + strlen(before), text->size - strlen(before));
    return digits_take(text, INT64_MAX, out);
}

/* Checks that the body is exactly the requested range, clipped to the object, and sets *total to
 * the object's size. */
static bool read_range(const struct call *c, uint64_t *total)
{
    struct bytes text = bytes_str(header_of(c, "content-range"));
    size_t size = body_of(c).size;
    uint64_t first = 0;
    uint64_t last = 0;
    *total = size;
    if (c->status == 206 && !(take_number(&text, "bytes ", &first) &&
                              take_number(&text, "-", &last) && take_number(&text, "/", total))) {
        return false;
    }
    return first == c->range.offset && first <= *total &&
           size == (*total - first < c->range.size ? *total - first : c->range.size);
}

/* Whether a listing with the key as its prefix proves that the object is missing. Some stores
 * answer "denied" for a missing object if the user may not list the whole bucket. */
static bool is_unlisted(struct object_store *s, const char *url)
{
    struct call c = call_of(s, "GET", url);
    struct bytes key = c.url.key;
    struct object_listing found = {0};
    struct object_page page = {.listing = &found};
    c.url.key = bytes_str("");
    add_parameter(&c, "list-type", bytes_str("2"));
    add_parameter(&c, "max-keys", bytes_str("1"));
    add_parameter(&c, "prefix", key);
    bool is_absent = exchange(&c, NULL) == ERR_OK && s3_reply_page(body_of(&c), key, &page) &&
                     found.count == 0 && page.token.size == 0;
    object_listing_deinit(&found);
    buf_deinit(&page.token);
    (void)end_call(&c, ERR_OK);
    return is_absent;
}

static enum err_code get(struct object_store *s, const char *url, struct object_range range,
                         struct buf *out, struct object_info *info, struct err *e)
{
    struct call c = call_of(s, "GET", url);
    size_t size_before = out->size;
    c.range = range;
    c.out = out;
    enum err_code code = exchange_object(&c, e);
    if (code == ERR_OK) {
        info->version = hash64(bytes_str(header_of(&c, "etag")));
        code = read_range(&c, &info->size) ? ERR_OK : fail_reply(e);
    }
    if (code != ERR_OK) {
        out->size = size_before;
    }
    if (c.cause == S3_DENIED && is_unlisted(s, url)) {
        code = err_set(e, ERR_NOT_FOUND, "the object does not exist");
    }
    return end_call(&c, c.status == 416 ? ERR_OK : code); /* the object ends before the range */
}

/* Requests one page of a listing. *is_read stays false if the response cannot be parsed. */
static enum err_code request_page(struct object_store *s, struct object_page *page, bool escapes,
                                  bool *is_read, struct err *e)
{
    struct call c = call_of(s, "GET", page->prefix);
    struct bytes prefix = c.url.key;
    c.url.key = bytes_str("");
    if (page->token.size > 0) {
        add_parameter(&c, "continuation-token", buf_bytes(&page->token));
    }
    if (!page->is_recursive) {
        add_parameter(&c, "delimiter", bytes_str("/"));
    }
    if (escapes) {
        add_parameter(&c, "encoding-type", bytes_str("url"));
    }
    add_parameter(&c, "list-type", bytes_str("2"));
    add_parameter(&c, "prefix", prefix);
    enum err_code code = exchange(&c, e);
    *is_read = code == ERR_OK && s3_reply_page(body_of(&c), prefix, page);
    return end_call(&c, code);
}

/* Lists one page. URL-encoded keys are requested only if the plain page cannot be parsed, because
 * stores differ in that encoding. */
static enum err_code list(struct object_store *s, struct object_page *page, struct err *e)
{
    bool is_read = false;
    enum err_code code = request_page(s, page, false, &is_read, e);
    if (code == ERR_OK && !is_read) {
        code = request_page(s, page, true, &is_read, e);
    }
    return code == ERR_OK && !is_read ? fail_reply(e) : code;
}

static enum err_code remove_object(struct object_store *s, const char *url, struct err *e)
{
    struct call c = call_of(s, "DELETE", url);
    return end_call(&c, exchange_object(&c, e));
}

static enum err_code add_part(struct call *c, struct object_upload *u, struct err *e)
{
    enum err_code code = exchange_object(c, e);
    const char *receipt = code == ERR_OK ? header_of(c, "etag") : "";
    if (code == ERR_OK && (receipt[0] == 0 || strpbrk(receipt, "<&") != NULL)) {
        return fail_reply(e);
    }
    if (code == ERR_OK) {
        buf_printf(&u->receipts, "<Part><PartNumber>%" PRIu32 "</PartNumber><ETag>%s</ETag></Part>",
                   u->part_count + 1, receipt);
    }
    return code;
}

static enum err_code complete(struct call *c, const struct object_upload *u, struct err *e)
{
    struct buf text = {0};
    buf_printf(&text, "<CompleteMultipartUpload>%.*s</CompleteMultipartUpload>",
               (int)u->receipts.size, (const char *)u->receipts.data);
    c->body = buf_bytes(&text);
    c->stall_ms = COMPLETION_STALL_MS;
    enum err_code code = exchange_object(c, e);
    if (code == ERR_OK && !s3_reply_field(body_of(c), "ETag", &text)) {
        code = fail_refused(c, e);
    }
    buf_deinit(&text);
    return code;
}

static enum err_code upload(struct object_store *s, struct object_upload *u,
                            enum object_upload_step step, struct bytes part, struct err *e)
{
    struct call c = call_of(s, "POST", u->url);
    enum err_code code = ERR_OK;
    if (step == OBJECT_ADD_PART) {
        buf_printf(&c.query, "partNumber=%" PRIu32, u->part_count + 1);
    }
    add_parameter(&c, step == OBJECT_BEGIN ? "uploads" : "uploadId", buf_bytes(&u->id));
    switch (step) {
    case OBJECT_BEGIN:
        code = exchange_object(&c, e);
        if (code == ERR_OK && !s3_reply_field(body_of(&c), "UploadId", &u->id)) {
            code = fail_reply(e);
        }
        break;
    case OBJECT_ADD_PART:
        c.method = "PUT";
        c.body = part;
        code = add_part(&c, u, e);
        break;
    case OBJECT_COMPLETE:
        code = complete(&c, u, e);
        break;
    case OBJECT_ABORT:
        c.method = "DELETE";
        code = exchange_object(&c, e);
        break;
    }
    return end_call(&c, code);
}

static void pause_thread(struct object_store *store, uint64_t duration_ms)
{
    struct s3_store *s = (struct s3_store *)store;
    if (s->pause_percent == 0) {
        s->pause_percent = 50 + (io_entropy_u64(store->io) % 101);
    }
    (void)poll(NULL, 0, (int)(duration_ms * s->pause_percent / 100));
}

static void close_store(struct object_store *store)
{
    struct s3_store *s = (struct s3_store *)store;
    http_client_close(s->http);
    s3_config_close(s->config);
    if (s->owns_credentials) {
        s3_credentials_close(s->sources.credentials);
    }
    secret_wipe(s, sizeof *s);
    mem_free(s);
}

struct object_store *s3_store_open(const struct s3_sources *sources)
{
    static const struct object_store_ops ops = {put,    get,          list,       remove_object,
                                                upload, pause_thread, close_store};
    struct s3_store *s = mem_zalloc(sizeof *s);
    s->store = (struct object_store){.ops = &ops, .io = sources->io};
    s->sources = *sources;
    s->http = http_client_open(sources->io);
    s->owns_credentials = sources->credentials == NULL;
    if (s->owns_credentials) {
        s->sources.credentials = s3_credentials_open(sources);
    }
    return &s->store;
}

static struct object_store *open_allowed(const struct object_stores *self)
{
    const struct s3_stores *s = (const struct s3_stores *)self;
    struct object_store *store = s3_store_open(&s->sources);
    store->allowed = s->allowed;
    return store;
}

struct s3_stores s3_stores_of(struct s3_sources sources, const char *allowed)
{
    return (struct s3_stores){{open_allowed}, sources, allowed};
}
