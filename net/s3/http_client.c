/* SPDX-License-Identifier: Apache-2.0 */
/* A blocking HTTP client on libcurl, which is loaded at the first request. */
#include "s3/http_client.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <inttypes.h>
#include <pthread.h>

#include "base/mem.h"

enum { CONNECT_S = 10, SLOW_US = 500 * 1000, BUFFER_SIZE = 512 * 1024 };

struct http_client {
    struct io *io;
    CURL *curl; /* NULL before the first request */
};

struct transfer {
    const struct http_client_request *request;
    struct io *io;
    CURL *curl;
    struct cursor unsent;
    struct buf *out;
    size_t out_start;
    uint64_t started_us;
    uint64_t moved_us;
    curl_off_t moved_size; /* bytes sent plus bytes received */
    bool has_stalled;
};

/* --- the library --- */

/* The function pointers of libcurl. It needs some thirty other libraries. Loading them at the start
 * would multiply the time of every short command, so the first request loads them. Set once, and
 * then only read. */
static struct {
    bool is_loaded;
    CURLcode (*global_init)(long flags);
    CURL *(*easy_init)(void);
    void (*easy_cleanup)(CURL *curl);
    void (*easy_reset)(CURL *curl);
    CURLcode (*easy_setopt)(CURL *curl, CURLoption option, ...);
    CURLcode (*easy_perform)(CURL *curl);
    CURLcode (*easy_getinfo)(CURL *curl, CURLINFO info, ...);
    CURLHcode (*easy_header)(CURL *curl, const char *name, size_t index, unsigned origin,
                             int request, struct curl_header **out);
    const char *(*easy_strerror)(CURLcode code);
    struct curl_slist *(*slist_append)(struct curl_slist *list, const char *text);
    void (*slist_free_all)(struct curl_slist *list);
} libcurl;

static void load_libcurl(void)
{
    const struct {
        const char *name;
        void *pointer;
    } functions[] = {
        {"curl_global_init", (void *)&libcurl.global_init},
        {"curl_easy_init", (void *)&libcurl.easy_init},
        {"curl_easy_cleanup", (void *)&libcurl.easy_cleanup},
        {"curl_easy_reset", (void *)&libcurl.easy_reset},
        {"curl_easy_setopt", (void *)&libcurl.easy_setopt},
        {"curl_easy_perform", (void *)&libcurl.easy_perform},
        {"curl_easy_getinfo", (void *)&libcurl.easy_getinfo},
        {"curl_easy_header", (void *)&libcurl.easy_header},
        {"curl_easy_strerror", (void *)&libcurl.easy_strerror},
        {"curl_slist_append", (void *)&libcurl.slist_append},
        {"curl_slist_free_all", (void *)&libcurl.slist_free_all},
    };
    void *library = dlopen("libcurl.so.4", RTLD_NOW);
    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        void *address = library != NULL ? dlsym(library, functions[i].name) : NULL;
        if (address == NULL) {
            return;
        }
        memcpy(functions[i].pointer, (const void *)&address, sizeof address);
    }
    libcurl.is_loaded = libcurl.global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

/* --- one request --- */

static size_t send_body(char *dst, size_t size, size_t count, void *context)
{
    struct cursor *in = &((struct transfer *)context)->unsent;
    struct bytes piece = cursor_take(in, in->size < size * count ? in->size : size * count);
    if (piece.size > 0) {
        memcpy(dst, piece.data, piece.size);
    }
    return piece.size;
}

/* Rewinds the request body. libcurl resends it if the server has closed an idle connection. */
static int rewind_body(void *context, curl_off_t offset, int origin)
{
    struct transfer *t = context;
    t->unsent = cursor_of(t->request->body);
    return offset == 0 && origin == SEEK_SET ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl gives the type */
static size_t take_body(char *data, size_t size, size_t count, void *context)
{
    struct transfer *t = context;
    long status = 0;
    (void)libcurl.easy_getinfo(t->curl, CURLINFO_RESPONSE_CODE, &status);
    if (t->request->take != NULL && status == 200) {
        bool is_taken = t->request->take(t->request->taker, bytes_of(data, size * count));
        t->moved_us = io_monotonic_us(t->io); /* time spent in take() does not count as a stall */
        return is_taken ? size * count : 0;
    }
    if (t->out->size - t->out_start + (size * count) > t->request->size_max) {
        return 0;
    }
    buf_put(t->out, data, size * count);
    return size * count;
}

/* The progress callback, which aborts a stalled or cancelled transfer. libcurl's own low-speed
 * limit would also abort a server that sends only a keepalive blank every ten seconds. */
static int watch(void *context, curl_off_t to_receive, curl_off_t received, curl_off_t to_send,
                 curl_off_t sent)
{
    struct transfer *t = context;
    const struct http_client_request *r = t->request;
    uint64_t now_us = io_monotonic_us(t->io);
    (void)to_receive;
    (void)to_send;
    if (received + sent != t->moved_size) {
        t->moved_size = received + sent;
        t->moved_us = now_us;
    }
    t->has_stalled = (now_us - t->moved_us) / 1000 > r->stall_ms;
    return t->has_stalled || (now_us - t->started_us > SLOW_US && r->is_cancelled != NULL &&
                              r->is_cancelled(r->context));
}

static void set_options(struct transfer *t, CURL *curl)
{
    const struct http_client_request *r = t->request;
    (void)libcurl.easy_setopt(curl, CURLOPT_URL, r->url);
    (void)libcurl.easy_setopt(curl, CURLOPT_CUSTOMREQUEST, r->method);
    (void)libcurl.easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    (void)libcurl.easy_setopt(curl, CURLOPT_USERAGENT, "tidemark");
    (void)libcurl.easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    (void)libcurl.easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_S);
    (void)libcurl.easy_setopt(curl, CURLOPT_BUFFERSIZE, (long)BUFFER_SIZE);
    (void)libcurl.easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
    (void)libcurl.easy_setopt(curl, CURLOPT_WRITEDATA, t);
    (void)libcurl.easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, watch);
    (void)libcurl.easy_setopt(curl, CURLOPT_XFERINFODATA, t);
    (void)libcurl.easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    if (r->is_direct) {
        (void)libcurl.easy_setopt(curl, CURLOPT_PROXY, "");
    }
    if (r->ca_bundle[0] != 0) {
        (void)libcurl.easy_setopt(curl, CURLOPT_CAINFO, r->ca_bundle);
        (void)libcurl.easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    if (r->cert_file != NULL) {
        (void)libcurl.easy_setopt(curl, CURLOPT_SSLCERT, r->cert_file);
        (void)libcurl.easy_setopt(curl, CURLOPT_SSLKEY, r->key_file);
        (void)libcurl.easy_setopt(curl, CURLOPT_KEYPASSWD, ""); /* never ask on a terminal */
    }
    if (r->method[0] == 'P') { /* PUT and POST */
        (void)libcurl.easy_setopt(curl, CURLOPT_UPLOAD, 1L);
        (void)libcurl.easy_setopt(curl, CURLOPT_INFILESIZE_LARGE, (curl_off_t)r->body.size);
        (void)libcurl.easy_setopt(curl, CURLOPT_READFUNCTION, send_body);
        (void)libcurl.easy_setopt(curl, CURLOPT_READDATA, t);
        (void)libcurl.easy_setopt(curl, CURLOPT_SEEKFUNCTION, rewind_body);
        (void)libcurl.easy_setopt(curl, CURLOPT_SEEKDATA, t);
    }
}

static struct curl_slist *list_headers(struct bytes lines)
{
    struct curl_slist *headers = NULL;
    for (size_t at = 0; at < lines.size; at += strlen((const char *)lines.data + at) + 1) {
        struct curl_slist *longer = libcurl.slist_append(headers, (const char *)lines.data + at);
        if (longer != NULL) {
            /* If an append fails, the server rejects the request for the missing header. */
            headers = longer;
        }
    }
    return headers;
}

static enum err_code fail(const struct transfer *t, CURLcode result, const char *detail,
                          struct err *e)
{
    const char *why = detail[0] != 0 ? detail : libcurl.easy_strerror(result);
    const char *peer = t->request->peer;
    if (t->has_stalled) {
        return err_set(e, ERR_UNAVAILABLE, "cannot reach %s: nothing has moved for %" PRIu64 " s",
                       peer, t->request->stall_ms / 1000);
    }
    if (result == CURLE_ABORTED_BY_CALLBACK) {
        return err_set(e, ERR_CANCELLED, "the request was cancelled");
    }
    if (result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE) {
        return err_set(e, ERR_INVALID,
                       "%s's certificate cannot be verified (%s); check the endpoint, or name its "
                       "CA's file in %s",
                       peer, why,
                       t->request->ca_option != NULL ? t->request->ca_option : "AWS_CA_BUNDLE");
    }
    if (result == CURLE_SSL_CERTPROBLEM ||
        (result == CURLE_BAD_FUNCTION_ARGUMENT && t->request->cert_file != NULL)) {
        return err_set(e, ERR_PERMISSION, "cannot load the client certificate for %s: %s", peer,
                       why);
    }
    if (result == CURLE_URL_MALFORMAT) {
        return err_set(e, ERR_INVALID, "the endpoint of %s is invalid: %s", peer, why);
    }
    if (result == CURLE_WRITE_ERROR) {
        return err_set(e, ERR_INVALID, "%s sends much more than was requested", peer);
    }
    return err_set(e, ERR_UNAVAILABLE, "cannot reach %s: %s", peer, why);
}

static enum err_code prepare(struct http_client *h, struct err *e)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, load_libcurl);
    if (!libcurl.is_loaded) {
        return err_set(
            e, ERR_INVALID,
            "HTTP requests need libcurl 7.84 or later, and libcurl.so.4 cannot be loaded; "
            "install it and start the program again");
    }
    if (h->curl == NULL) {
        h->curl = libcurl.easy_init();
    }
    return h->curl != NULL ? ERR_OK : err_set(e, ERR_UNAVAILABLE, "libcurl cannot start");
}

struct http_client *http_client_open(struct io *io)
{
    struct http_client *h = mem_zalloc(sizeof *h);
    h->io = io;
    return h;
}

void http_client_close(struct http_client *h)
{
    if (h != NULL && h->curl != NULL) {
        libcurl.easy_cleanup(h->curl);
    }
    mem_free(h);
}

enum err_code http_client_send(struct http_client *h, const struct http_client_request *request,
                               struct buf *out, long *status, struct err *e)
{
    *status = 0;
    enum err_code code = prepare(h, e);
    if (code != ERR_OK) {
        return code;
    }
    char detail[CURL_ERROR_SIZE] = "";
    struct curl_slist *headers = list_headers(request->headers);
    struct transfer t = {.request = request,
                         .io = h->io,
                         .curl = h->curl,
                         .unsent = cursor_of(request->body),
                         .out = out,
                         .out_start = out->size};
    t.started_us = t.moved_us = io_monotonic_us(h->io);
    libcurl.easy_reset(h->curl);
    set_options(&t, h->curl);
    (void)libcurl.easy_setopt(h->curl, CURLOPT_HTTPHEADER, headers);
    (void)libcurl.easy_setopt(h->curl, CURLOPT_ERRORBUFFER, detail);
    CURLcode result = libcurl.easy_perform(h->curl);
    (void)libcurl.easy_setopt(h->curl, CURLOPT_ERRORBUFFER, NULL);
    (void)libcurl.easy_setopt(h->curl, CURLOPT_NOPROGRESS, 1L);
    libcurl.slist_free_all(headers);
    if (result != CURLE_OK) {
        return fail(&t, result, detail, e);
    }
    (void)libcurl.easy_getinfo(h->curl, CURLINFO_RESPONSE_CODE, status);
    return ERR_OK;
}

const char *http_client_header(const struct http_client *h, const char *name)
{
    struct curl_header *header = NULL;
    return libcurl.easy_header(h->curl, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK
               ? header->value
               : "";
}
