/* SPDX-License-Identifier: Apache-2.0 */
/* Delivers notifications to one URL, one request at a time. Each request has a thread of its own,
 * so a receiver that hangs delays nothing else. */
#include <stdlib.h>

#include "base/backoff.h"
#include "base/thread_name.h"
#include "io/secret_file.h"
#include "node/alerts/alerting_parts.h"
#include "node/alerts/notification.h"
#include "s3/http_client.h"

enum {
    TIMEOUT_MS = 10 * 1000,
    PAUSE_MS_FIRST = 250,
    PAUSE_MS_MAX = 30 * 1000,
    LOOK_MS = 1000, /* between searches for alerts to repeat */
    STACK_SIZE = LIMIT_MIB,
};

struct post {
    struct io *io;
    const struct receivers *receivers;
    size_t url;
    struct http_client *client;
    uint64_t deadline_us;
    atomic_bool is_cancelled;
};

struct sender {
    struct alerting *alerting;
    struct sender_status status;
    uint32_t turn;
    uint64_t release_count; /* of the ledgers, when nothing was left to send */
    uint64_t pause_ms;
    int64_t next_ms;             /* monotonic */
    struct alert_ledger *ledger; /* of the batch; NULL: no request is running */
    struct alert_batch batch;
    pthread_t thread;

    /* The thread has these until it sets 'is_done'. */
    struct post post;
    struct buf body;
    struct err result;
    atomic_bool is_done;
};

static bool gives_up(const void *post)
{
    const struct post *p = post;
    return p->is_cancelled || io_monotonic_us(p->io) >= p->deadline_us;
}

/* Returns the variable that makes libcurl use a proxy for the URL, or NULL. */
static const char *find_proxy(const char *url)
{
    static const char *const plain[] = {"http_proxy", "all_proxy", "ALL_PROXY", NULL};
    static const char *const secure[] = {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY",
                                         NULL};
    const char *const *name = strncmp(url, "https:", strlen("https:")) == 0 ? secure : plain;
    for (; *name != NULL; name++) {
        const char *value = getenv(*name); /* NOLINT(concurrency-mt-unsafe): nothing changes it */
        if (value != NULL && value[0] != '\0') {
            break;
        }
    }
    return *name;
}

/* The errors of libcurl may quote the URL, so they are replaced. */
static enum err_code explain(const struct post *p, enum err_code code, long status, struct err *e)
{
    const char *proxy = find_proxy(p->receivers->urls[p->url].url);
    struct err cause;
    if (code == ERR_PERMISSION) {
        return err_set(e, ERR_UNAVAILABLE,
                       "its --notify-cert-file and --notify-key-file are not a readable "
                       "certificate and its key, in PEM and without a password");
    }
    if (code == ERR_INVALID) {
        (void)err_set(&cause, code,
                      "its certificate, URL or response is invalid, or libcurl is missing; name a "
                      "private CA with --notify-ca-file");
    } else if (code != ERR_OK) {
        (void)err_set(&cause, code, "%s",
                      gives_up(p) ? "it has not answered within 10 s"
                                  : "the connection failed; check its address, that it runs, and "
                                    "whether it needs a client certificate");
    } else {
        (void)err_set(&cause, ERR_UNAVAILABLE, "it answered with the HTTP status %ld", status);
    }
    return proxy == NULL ? err_set(e, ERR_UNAVAILABLE, "%s", cause.text)
                         : err_set(e, ERR_UNAVAILABLE,
                                   "%s; this may come from the proxy in the node's variable %s, "
                                   "unless no_proxy lists the receiver's host",
                                   cause.text, proxy);
}

/* The token is read for each request, so a new one needs no restart. Every user may read the error,
 * so it leaves out the path. */
static enum err_code put_headers(const struct post *p, struct buf *out, struct err *e)
{
    /* Without the empty header, libcurl waits a second for a server that sends no 100 Continue. */
    static const char common[] = "content-type:application/json\0expect:";
    char token[SECRET_FILE_SIZE_MAX + 1];
    char *path = receivers_find_file(p->receivers, p->receivers->urls[p->url].name, RECEIVER_TOKEN);
    enum err_code code = ERR_OK;
    buf_put(out, common, sizeof common);
    if (path != NULL && secret_file_read(p->io, path, token, e) == ERR_OK && token[0] != '\0') {
        buf_printf(out, "authorization:Bearer %s", token);
        buf_put_u8(out, 0);
    } else if (path != NULL) {
        code = err_set(e, ERR_UNAVAILABLE,
                       "its --notify-token-file cannot be read, or does not hold one line");
    }
    mem_free(path);
    return code;
}

static enum err_code send_post(struct post *p, struct bytes body, struct err *e)
{
    const struct receiver_url *u = &p->receivers->urls[p->url];
    struct buf headers = {0};
    if (put_headers(p, &headers, e) != ERR_OK) {
        buf_deinit(&headers);
        return ERR_UNAVAILABLE;
    }
    char *cert_file = receivers_find_file(p->receivers, u->name, RECEIVER_CERT);
    char *key_file = receivers_find_file(p->receivers, u->name, RECEIVER_KEY);
    const struct http_client_request request = {.peer = "the receiver",
                                                .method = "POST",
                                                .url = u->url,
                                                .headers = buf_bytes(&headers),
                                                .body = body,
                                                .ca_bundle = p->receivers->ca_file,
                                                .cert_file = cert_file,
                                                .key_file = key_file,
                                                .size_max = LIMIT_MIB,
                                                .stall_ms = TIMEOUT_MS,
                                                .is_cancelled = gives_up,
                                                .context = p};
    struct buf response = {0};
    long status = 0;
    p->deadline_us = io_monotonic_us(p->io) + TIMEOUT_MS * UINT64_C(1000);
    enum err_code code = http_client_send(p->client, &request, &response, &status, e);
    buf_deinit(&response);
    buf_deinit(&headers);
    mem_free(cert_file);
    mem_free(key_file);
    return code == ERR_OK && status / 100 == 2 ? ERR_OK : explain(p, code, status, e);
}

enum err_code sender_post_once(struct io *io, const struct receivers *r, size_t url,
                               struct bytes body, struct err *e)
{
    struct post p = {.io = io, .receivers = r, .url = url, .client = http_client_open(io)};
    enum err_code code = send_post(&p, body, e);
    http_client_close(p.client);
    return code;
}

static void *run_thread(void *sender)
{
    thread_name_set("notify");
    struct sender *s = sender;
    if (send_post(&s->post, buf_bytes(&s->body), &s->result) == ERR_OK) {
        s->result = (struct err){0};
    }
    s->is_done = true;
    net_wake_send(&s->alerting->wake);
    return NULL;
}

static void take_result(struct sender *s)
{
    struct alerting *a = s->alerting;
    if (s->result.code == ERR_OK) {
        alert_ledger_note_delivery(s->ledger, &s->batch, s->post.url, a->now_ms);
        s->status.sent_count++;
        s->pause_ms = 0;
    } else {
        if (s->status.error.code == ERR_OK) {
            log_warn(a->service->log, "alerts", "receiver-failed", "receiver=%s reason=\"%s\"",
                     a->receivers->urls[s->post.url].name, s->result.text);
        }
        s->status.failed_count++;
        s->pause_ms = backoff_next(PAUSE_MS_FIRST, PAUSE_MS_MAX, s->pause_ms);
    }
    s->status.error = s->result;
    s->next_ms = a->monotonic_ms + (int64_t)s->pause_ms;
    s->ledger = NULL;
    alert_batch_deinit(&s->batch);
    buf_deinit(&s->body);
}

static void start_request(struct sender *s, struct alert_ledger *l)
{
    pthread_attr_t attributes;
    notification_put(&l->receivers->urls[s->post.url], &s->batch, s->alerting->now_ms, &s->body);
    s->ledger = l;
    s->is_done = false;
    int rv = pthread_attr_init(&attributes);
    rv |= pthread_attr_setstacksize(&attributes, STACK_SIZE);
    CHECK(rv == 0);
    if (pthread_create(&s->thread, &attributes, run_thread, s) != 0) {
        (void)err_set(&s->result, ERR_UNAVAILABLE, "the node cannot start a thread");
        take_result(s);
    }
    (void)pthread_attr_destroy(&attributes);
}

struct sender *sender_open(struct alerting *a, size_t url)
{
    struct sender *s = mem_zalloc(sizeof *s);
    struct io *io = a->service->io;
    s->alerting = a;
    s->post = (struct post){
        .io = io, .receivers = a->receivers, .url = url, .client = http_client_open(io)};
    return s;
}

void sender_advance(struct sender *s)
{
    struct alerting *a = s->alerting;
    struct alert_ledger *const ledgers[] = {&a->health_ledger, &a->rules.ledger};
    if (s->ledger != NULL && s->is_done) {
        (void)pthread_join(s->thread, NULL);
        take_result(s);
    }
    uint64_t release_count = ledgers[0]->release_count + ledgers[1]->release_count;
    bool has_news = s->pause_ms == 0 && release_count != s->release_count;
    if (s->ledger != NULL || (a->monotonic_ms < s->next_ms && !has_news)) {
        return;
    }
    for (size_t i = 0; i < SQL_COUNT(ledgers); i++) {
        struct alert_ledger *l = ledgers[++s->turn % SQL_COUNT(ledgers)];
        if (l == &a->rules.ledger && a->rules.freeze_count != a->rules.checked_freeze_count) {
            continue;
        }
        notification_choose(l, s->post.url, s->turn, a->now_ms, &s->batch);
        if (s->batch.count > 0) {
            start_request(s, l);
            return;
        }
    }
    s->status.error = (struct err){0}; /* what failed is no longer this node's to send */
    s->pause_ms = 0;
    s->release_count = release_count;
    s->next_ms = a->monotonic_ms + LOOK_MS;
}

const struct sender_status *sender_status(const struct sender *s)
{
    return &s->status;
}

void sender_close(struct sender *s)
{
    s->post.is_cancelled = true;
    if (s->ledger != NULL) {
        (void)pthread_join(s->thread, NULL);
    }
    alert_batch_deinit(&s->batch);
    buf_deinit(&s->body);
    http_client_close(s->post.client);
    mem_free(s);
}
