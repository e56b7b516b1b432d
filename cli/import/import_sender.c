/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the gRPC calls of an import in the order that import_window.h decides, and adds the
 * responses to the report. */
#include "cli/import/import_sender.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/text/quote.h"
#include "cli/import/import_identity.h"
#include "cli/import/import_window.h"
#include "cli/import/json_flags.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"

/* How long a live node's error takes precedence over later connection failures in messages. */
enum { RESPONSE_KEPT_MS = 5000 };

static const char *const paths[] = {
    [IMPORT_WRITE] = "/tidemark.v1.Data/Write",
    [IMPORT_WRITE_LINES] = "/tidemark.v1.Data/WriteLines",
    [IMPORT_WRITE_ROWS] = "/tidemark.v1.Data/WriteRows",
    [IMPORT_WRITE_JSON] = "/tidemark.v1.Data/WriteJson",
};

_Static_assert((int)PB_WRITE_LINES_REQUEST_REPEATED == (int)PB_WRITE_ROWS_REQUEST_REPEATED &&
                   (int)PB_WRITE_LINES_REQUEST_REPEATED == (int)PB_WRITE_JSON_REQUEST_REPEATED,
               "the requests mark a retry in the same way");

struct batch {
    struct window_batch state; /* must be first: the window's pointer is cast to struct batch */
    struct import_sender *sender;
    uint64_t line_first, line_last;
    size_t row_count;
    uint64_t *lines, *numbers, *row_hashes; /* owned, like the keys in 'state' */
    struct buf message, answer;
    struct grpc_client_call *call; /* NULL: no attempt is in flight */
    size_t endpoint;
};

struct import_sender {
    struct import_sender_options options;
    struct import_window window; /* the sender owns the window's batches */
    uint64_t session;            /* 0: the requests have no id */
    /* Time of the last acknowledgement, or when the window became non-empty. */
    uint64_t progress_ms;
    struct buf request;    /* scratch */
    struct err last;       /* why the last failed attempt failed */
    uint64_t last_kept_ms; /* until this time, a connection failure does not overwrite 'last' */
    size_t endpoint_last;  /* gave the last acknowledgement */
    bool has_identity;
    struct import_identity identity; /* of the cluster before the first request */
};

/* Opens a write session. The same request closes the previous session, if any. */
static enum err_code open_session(struct import_sender *s, struct err *e)
{
    s->options.report->sessions++;
    enum err_code code = cluster_open_session(s->options.cluster, &s->session, e);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "cannot open a write session");
}

enum err_code import_sender_open(const struct import_sender_options *options,
                                 struct import_sender **out, struct err *e)
{
    struct import_sender *s = mem_zalloc(sizeof *s);
    bool has_ids = options->method == IMPORT_WRITE;
    s->options = *options;
    s->window.count_max = has_ids ? options->in_flight : 1;
    if (has_ids && open_session(s, e) != ERR_OK) {
        mem_free(s);
        return e->code;
    }
    options->report->started_ms = cluster_now_ms(options->cluster);
    *out = s;
    return ERR_OK;
}

static void free_batch(struct batch *b)
{
    if (b->call != NULL) {
        grpc_client_call_cancel(b->call);
    }
    mem_free(b->state.keys);
    mem_free(b->lines);
    mem_free(b->numbers);
    mem_free(b->row_hashes);
    buf_deinit(&b->message);
    buf_deinit(&b->answer);
    mem_free(b);
}

void import_sender_close(struct import_sender *s)
{
    if (s == NULL) {
        return;
    }
    for (unsigned i = 0; i < s->window.count; i++) {
        free_batch((struct batch *)s->window.batches[i]);
    }
    buf_deinit(&s->request);
    mem_free(s);
}

bool import_sender_has_room(const struct import_sender *s)
{
    return import_window_has_room(&s->window);
}

bool import_sender_is_empty(const struct import_sender *s)
{
    return s->window.count == 0;
}

static uint64_t *copy_words(const uint64_t *words, size_t count)
{
    return words == NULL ? NULL : mem_dup(words, count * sizeof *words);
}

void import_sender_add(struct import_sender *s, const struct import_part *part)
{
    struct batch *b = mem_alloc(sizeof *b);
    *b = (struct batch){
        .state.keys = copy_words(part->keys, part->row_count),
        .state.key_count = part->keys == NULL ? 0 : part->row_count,
        .sender = s,
        .line_first = part->line_first,
        .line_last = part->line_last,
        .row_count = part->row_count,
        .lines = copy_words(part->lines, part->row_count),
        .numbers = copy_words(part->numbers, part->row_count),
        .row_hashes = copy_words(part->row_hashes, part->row_count),
    };
    buf_put_bytes(&b->message, part->message);
    if (s->window.count == 0) {
        s->progress_ms = cluster_now_ms(s->options.cluster);
    }
    import_window_add(&s->window, &b->state);
}

/* --- responses --- */

static void note_write(const struct batch *b, const Tidemark__V1__WriteResponse *r,
                       struct window_end *end)
{
    struct import_report *report = b->sender->options.report;
    end->durability = (int)r->durability;
    end->start = r->start;
    import_report_lose(report, r->expired_rows, r->dropped_tag_values, r->frozen_rows);
    report->future_rows += r->future_rows;
    report->rows_in_1970 += r->rows_in_1970;
    report->rows_acknowledged += b->row_count;
    for (size_t i = 0; i < b->row_count; i++) {
        row_set_add(&report->distinct, b->row_hashes[i], ROW_SET_MAX);
    }
}

/* Returns the input line number of the batch's row at 'position', which counts from 1. */
static uint64_t line_of(const struct batch *b, uint64_t position)
{
    return position - 1 < b->row_count ? b->lines[position - 1] : b->line_first + position - 1;
}

static void note_refusal(const struct batch *b, const Tidemark__V1__RefusedLine *r)
{
    struct import_rejects *rejects = &b->sender->options.report->rejects;
    if (b->numbers != NULL && r->record - 1 < b->row_count) {
        (void)import_rejects_add_record(rejects, line_of(b, r->record), b->numbers[r->record - 1],
                                        r->reason);
    } else {
        (void)import_rejects_add(rejects, line_of(b, r->line), r->reason);
    }
}

static void note_doubt(struct import_doubt *doubt, uint64_t count, ProtobufCBinaryData example)
{
    if (doubt->count == 0 && example.len > 0) {
        struct buf text = {0};
        quote_put_logged(&text, bytes_of(example.data, example.len));
        (void)snprintf(doubt->example, sizeof doubt->example, "%.*s", (int)text.size,
                       (const char *)text.data);
        buf_deinit(&text);
    }
    doubt->count += count;
}

/* Adds the node's JSON warnings to the report and returns the keys of the rows. Returns NULL if the
 * node is too old to send keys, or the table does not replace rows. */
static const uint64_t *note_json(const struct batch *b, const Tidemark__V1__JsonReport *r)
{
    struct import_report *report = b->sender->options.report;
    if (r != NULL) {
        note_doubt(&report->partial, r->partial_records, r->partial_reason);
        note_doubt(&report->text_numbers, r->text_number_records, r->text_number_column);
    }
    if (r == NULL || r->n_row_keys != b->row_count) {
        row_set_give_up(&report->distinct);
        return NULL;
    }
    return r->row_keys;
}

static void note_distinct(const struct batch *b, const Tidemark__V1__WriteLinesResponse *r,
                          const uint64_t *keys)
{
    struct import_report *report = b->sender->options.report;
    size_t next = 0; /* next index in r->refusals */
    for (size_t i = 0; keys != NULL && i < b->row_count; i++) {
        if (next < r->n_refusals &&
            (report->is_json ? r->refusals[next]->record : r->refusals[next]->line) == i + 1) {
            next++;
        } else {
            row_set_add(&report->distinct, keys[i], ROW_SET_MAX);
        }
    }
}

static void note_lines(const struct batch *b, const Tidemark__V1__WriteLinesResponse *r,
                       struct window_end *end)
{
    struct import_report *report = b->sender->options.report;
    end->durability = (int)r->durability;
    end->start = r->start;
    import_report_lose(report, r->expired_rows, r->dropped_tag_values, r->frozen_rows);
    report->future_rows += r->future_rows;
    if (b->row_count == 0) { /* for line protocol, only the node counts the rows */
        report->rows_read += r->lines;
        report->replaced_lines += r->replaced_rows;
    }
    for (size_t i = 0; i < r->n_account; i++) {
        if (strcmp(r->account[i]->reason, "time_in_1970") == 0) {
            report->rows_in_1970 += r->account[i]->records;
        } else if (strcmp(r->account[i]->reason, "tag_renamed") == 0) {
            report->renamed_tag_rows += r->account[i]->records;
        }
    }
    report->rows_acknowledged += r->lines - r->refused;
    if (r->absent_tag.len > 0 && report->absent_tag[0] == '\0') {
        (void)snprintf(report->absent_tag, sizeof report->absent_tag, "%.*s",
                       (int)r->absent_tag.len, (const char *)r->absent_tag.data);
    }
    for (size_t i = 0; i < r->n_refusals; i++) {
        note_refusal(b, r->refusals[i]);
    }
    report->rejects.count += r->refused - r->n_refusals;
    note_distinct(b, r, report->is_json ? note_json(b, r->json) : b->row_hashes);
}

/* Frees the batch if 'end' acknowledges it. */
static void end_attempt(struct batch *b, struct window_end end)
{
    struct import_sender *s = b->sender;
    const ProtobufCMessageDescriptor *type = s->session != 0
                                                 ? &tidemark__v1__write_response__descriptor
                                                 : &tidemark__v1__write_lines_response__descriptor;
    ProtobufCMessage *answer = NULL;
    struct err e = {0};
    if (end.status == GRPC_OK &&
        cluster_unpack(type, buf_bytes(&b->answer), &answer, &e) != ERR_OK) {
        end = (struct window_end){.status = GRPC_DATA_LOSS, .message = e.text};
    } else if (end.status == GRPC_OK && s->session != 0) {
        note_write(b, (Tidemark__V1__WriteResponse *)answer, &end);
    } else if (end.status == GRPC_OK) {
        note_lines(b, (Tidemark__V1__WriteLinesResponse *)answer, &end);
    }
    protobuf_c_message_free_unpacked(answer, NULL);
    uint64_t now = cluster_now_ms(s->options.cluster);
    if (import_window_ended(&s->window, &b->state, &end, now)) {
        if (now - s->progress_ms > s->options.report->gap_ms_max) {
            s->options.report->gap_ms_max = now - s->progress_ms;
        }
        s->progress_ms = now;
        s->endpoint_last = b->endpoint;
        free_batch(b);
    }
}

/* --- attempts --- */

static void on_message(void *context, struct bytes message)
{
    buf_put_bytes(&((struct batch *)context)->answer, message);
}

static void on_done(void *context, const struct grpc_result *result)
{
    struct batch *b = context;
    struct import_sender *s = b->sender;
    const char *session = grpc_result_trailer(result, GRPC_TRAILER_SESSION);
    struct endpoint_list *endpoints = cluster_endpoints(s->options.cluster);
    struct window_end end = {
        .status = result->status,
        .no_effect = result->no_effect,
        .session_unknown = session != NULL && strcmp(session, GRPC_SESSION_UNKNOWN) == 0,
        .leader_named = result->leader != NULL && result->leader[0] != '\0' &&
                        strcmp(result->leader, endpoints->addresses[b->endpoint]) != 0,
        .message = result->message,
    };
    if (result->status != GRPC_OK) {
        uint64_t now = cluster_now_ms(s->options.cluster);
        if (!result->unprocessed) {
            s->last_kept_ms = now + RESPONSE_KEPT_MS;
        }
        if (!result->unprocessed || now >= s->last_kept_ms) {
            (void)grpc_result_err(result, &s->last);
        }
        if (result->status != GRPC_RESOURCE_EXHAUSTED) {
            endpoint_list_failed(endpoints, b->endpoint, result->leader);
        }
    }
    b->call = NULL;
    end_attempt(b, end);
}

static enum err_code start_attempt(struct import_sender *s, struct batch *b, struct err *e)
{
    static const struct grpc_client_events events = {on_message, on_done};
    struct cluster *cluster = s->options.cluster;
    b->endpoint = cluster_endpoints(cluster)->current;
    struct grpc_channel *channel = cluster_channel(cluster, b->endpoint, e);
    if (channel == NULL) {
        return e->code;
    }
    buf_reset(&b->answer);
    buf_reset(&s->request);
    size_t mark = wire_begin(&s->request, PB_WRITE_REQUEST_ID);
    wire_put_uint(&s->request, PB_REQUEST_ID_SESSION, s->session);
    wire_put_uint(&s->request, PB_REQUEST_ID_SEQUENCE, b->state.sequence);
    wire_put_uint(&s->request, PB_REQUEST_ID_SEQUENCE_OPEN,
                  import_window_sequence_open(&s->window));
    wire_end(&s->request, mark);
    buf_put_bytes(&s->request, buf_bytes(&b->message));
    struct grpc_call_request request = {
        .path = paths[s->options.method],
        .message = buf_bytes(&s->request),
        .deadline_ms = cluster_now_ms(cluster) + import_window_timeout_ms(&s->window, &b->state),
    };
    b->call = grpc_channel_call(channel, &request, &events, b);
    CHECK(b->call != NULL); /* the window is far smaller than a channel's calls_max */
    return ERR_OK;
}

static enum err_code name_lines(const struct batch *b, struct err *e)
{
    return err_wrap(e, "lines %" PRIu64 " to %" PRIu64, b->line_first, b->line_last);
}

/* Sends a request without an id and waits for it. An attempt may use the whole timeout, because a
 * slow attempt would race with its retry. */
static enum err_code call_and_wait(struct import_sender *s, struct batch *b, struct err *e)
{
    size_t size = b->message.size;
    wire_put_uint(&b->message, PB_WRITE_LINES_REQUEST_REPEATED, 1);
    struct cluster_request request = {.path = paths[s->options.method],
                                      .message = bytes_of(b->message.data, size),
                                      .manner = CLUSTER_ROWS};
    bool is_repeated = false;
    enum err_code code = cluster_call_repeating(
        s->options.cluster, &request, buf_bytes(&b->message), &b->answer, &is_repeated, e);
    s->options.report->retries += is_repeated ? 1 : 0;
    /* ERR_STATE already has this warning. */
    if (code != ERR_OK && code != ERR_STATE && is_repeated) {
        struct err cause = *e;
        (void)err_set(e, code, "%s; some of these rows may be stored", cause.text);
    }
    if (code != ERR_OK) {
        return b->row_count == 0 ? err_wrap(e, "from line %" PRIu64 " on", b->line_first)
                                 : name_lines(b, e);
    }
    b->endpoint = cluster_endpoints(s->options.cluster)->current;
    end_attempt(b, (struct window_end){.status = GRPC_OK});
    return ERR_OK;
}

enum err_code import_sender_confirm(struct import_sender *s, struct err *e)
{
    return import_identity_confirm(s->options.cluster, &s->identity, s->endpoint_last, e);
}

/* --- the loop --- */

/* Returns a fatal error if the window has failed or nothing was acknowledged for too long. */
static enum err_code check_state(struct import_sender *s, struct err *e)
{
    uint64_t waited_ms = cluster_now_ms(s->options.cluster) - s->progress_ms;
    if (s->window.state == WINDOW_FAILED) {
        *e = s->window.failure;
    } else if (s->session != 0 && s->window.count > 0 && waited_ms > s->options.patience_ms) {
        (void)err_set(e, ERR_DEADLINE, "not acknowledged for %" PRIu64 " ms: %s", waited_ms,
                      s->last.code == ERR_OK ? "no response" : s->last.text);
    } else {
        return ERR_OK;
    }
    return s->window.count == 0 ? e->code : name_lines((struct batch *)s->window.batches[0], e);
}

enum err_code import_sender_run(struct import_sender *s, uint64_t wait_ms, struct err *e)
{
    enum err_code code = check_state(s, e);
    if (code == ERR_OK && !s->has_identity && s->window.count > 0) {
        code = import_identity_learn(s->options.cluster, &s->identity, e);
        s->has_identity = code == ERR_OK;
        s->progress_ms = cluster_now_ms(s->options.cluster);
    }
    if (code == ERR_OK && s->window.state == WINDOW_SESSION_NEEDED) {
        code = open_session(s, e);
        import_window_renewed(&s->window);
    }
    uint64_t now = cluster_now_ms(s->options.cluster);
    uint64_t wake = 0;
    while (code == ERR_OK) {
        struct batch *b = (struct batch *)import_window_next(&s->window, now, &wake);
        if (b == NULL) {
            uint64_t wait = wake - now < wait_ms ? wake - now : wait_ms;
            grpc_blocking_step(cluster_loop(s->options.cluster), (unsigned)wait);
            return check_state(s, e);
        }
        if (b->state.attempts == 1) {
            s->options.report->rows_sent += b->row_count;
        } else {
            s->options.report->retries++;
        }
        code = s->session != 0 ? start_attempt(s, b, e) : call_and_wait(s, b, e);
        if (s->session == 0) {
            wait_ms = 0;
        }
    }
    return code;
}
