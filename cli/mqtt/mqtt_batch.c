/* SPDX-License-Identifier: Apache-2.0 */
/* Groups MQTT messages into write requests by route, and maps the rejections in each response back
 * to their messages. */
#include "cli/mqtt/mqtt_batch.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/text/quote.h"
#include "cli/mqtt/mqtt_payload.h"
#include "proto/influx/line_protocol.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"

enum {
    SERIES_BITS = 1 << 20,
    /* Arrival times go backward only if the clock is set back by more than this. */
    CLOCK_STEP_US = 1000000,
};

/* One message. At 'offset', the batch's 'data' holds its converted text, its topic and its payload,
 * in this order. */
struct entry {
    const struct mqtt_route *route;
    size_t offset;
    size_t text_size, topic_size, payload_size;
    size_t line_count; /* lines in the converted text; only for line protocol */
    int64_t arrival_us;
    uint64_t unnamed_hash; /* hash of the topic levels that unnamed wildcards matched */
    size_t refusal_count;  /* number of the message's records or lines that the node rejected */
    bool is_rejected;
};

/* Message counts that only the subscriber knows, and has yet to report for the node's ingest
 * statistics. */
struct unreported {
    uint64_t rejected, mixed;
};

struct route_state {
    struct unreported unreported;
    bool has_warned_of_tag;
    bool has_warned_of[MQTT_METRIC_COUNT];
};

/* The hashes of a series and of the topic that last wrote to it. */
struct source {
    uint64_t series, topic;
};

struct mqtt_batch {
    struct mqtt_batch_options options;
    struct entry *entries;
    size_t entry_count, entry_capacity;
    struct buf data;
    size_t added_count; /* all messages added, including those without an entry */
    /* Minimum for the next arrival time, so that no row replaces an earlier row. */
    int64_t arrival_next_us;
    struct route_state routes[MQTT_ROUTES_MAX];
    struct unreported unrouted;
    struct source sources[MQTT_SOURCES_MAX];

    /* The messages of the request that is being built or sent. */
    struct entry *members[MQTT_IN_FLIGHT_MAX];
    size_t member_count;
    struct buf request, answer;
    /* Hashed bitmap of the series that have a line without a timestamp in the request. */
    uint8_t series[SERIES_BITS / 8];
};

struct mqtt_batch *mqtt_batch_open(const struct mqtt_batch_options *options)
{
    struct mqtt_batch *b = mem_zalloc(sizeof *b);
    b->options = *options;
    return b;
}

void mqtt_batch_close(struct mqtt_batch *b)
{
    if (b != NULL) {
        mem_free(b->entries);
        buf_deinit(&b->data);
        buf_deinit(&b->request);
        buf_deinit(&b->answer);
        mem_free(b);
    }
}

static void count(struct mqtt_batch *b, enum mqtt_metric metric, uint64_t more)
{
    b->options.metrics->values[metric] += more;
}

static void reject(struct mqtt_batch *b, const struct mqtt_reject *message)
{
    count(b, MQTT_REJECTED, 1);
    b->options.reject(b->options.owner, message);
}

static size_t count_bytes(struct bytes text, uint8_t c)
{
    size_t n = 0;
    for (size_t i = 0; i < text.size; i++) {
        n += text.data[i] == c ? 1 : 0;
    }
    return n;
}

static struct bytes text_of(const struct mqtt_batch *b, const struct entry *entry)
{
    return bytes_of(b->data.data + entry->offset, entry->text_size);
}

static struct bytes topic_of(const struct mqtt_batch *b, const struct entry *entry)
{
    return bytes_of(text_of(b, entry).data + entry->text_size, entry->topic_size);
}

/* --- adding --- */

static struct route_state *state_of(struct mqtt_batch *b, const struct mqtt_route *route)
{
    return &b->routes[route - b->options.config->routes];
}

static const char *explain_no_route(const struct mqtt_config *config)
{
    for (size_t i = 0; i < config->route_count; i++) {
        if (ascii_starts_with(bytes_str(config->routes[i].topic), MQTT_QUEUE_PREFIX)) {
            return "the topic matches no pattern; " MQTT_QUEUE_ADVICE;
        }
    }
    return "the topic matches no pattern; the session may have a subscription from an "
           "earlier configuration, which a new --client-id leaves behind";
}

static void add_entry(struct mqtt_batch *b, const struct mqtt_payload *payload, struct bytes topic)
{
    struct entry entry = {.route = payload->route,
                          .offset = b->data.size,
                          .topic_size = topic.size,
                          .payload_size = payload->text.size,
                          .unnamed_hash = payload->tags->unnamed_hash,
                          .arrival_us = payload->arrival_us};
    struct err e;
    if (mqtt_payload_convert(payload, &b->data, &e) != ERR_OK) {
        entry.is_rejected = true;
        state_of(b, entry.route)->unreported.rejected++;
        reject(b, &(struct mqtt_reject){entry.arrival_us, topic, payload->text, e.text});
    }
    entry.text_size = b->data.size - entry.offset;
    if (entry.text_size == 0) {
        count(b, MQTT_SKIPPED, entry.is_rejected ? 0 : 1); /* the payload has only comments */
        return;
    }
    if (entry.route->format == MQTT_LINES) {
        entry.line_count = count_bytes(text_of(b, &entry), '\n');
    } else if (entry.route->time[0] == '\0') {
        /* The node gives each record of a document the next microsecond. */
        b->arrival_next_us += (int64_t)count_bytes(payload->text, '{');
    }
    buf_put_bytes(&b->data, topic);
    buf_put_bytes(&b->data, payload->text);
    b->entries = mem_grow(b->entries, &b->entry_capacity, b->entry_count + 1, sizeof entry);
    b->entries[b->entry_count++] = entry;
}

void mqtt_batch_add(struct mqtt_batch *b, const struct mqtt_message *message, int64_t now_us)
{
    bool is_early = now_us < b->arrival_next_us && b->arrival_next_us - now_us < CLOCK_STEP_US;
    struct mqtt_reject refusal = {is_early ? b->arrival_next_us : now_us, message->topic,
                                  message->payload, NULL};
    b->arrival_next_us = refusal.arrival_us + 1;
    b->added_count++;
    count(b, MQTT_RECEIVED, 1);
    struct topic_tags tags;
    const struct mqtt_route *route = mqtt_config_route(b->options.config, message->topic, &tags);
    if (message->is_copy) {
        count(b, MQTT_COPIES_SKIPPED, 1);
    } else if (route == NULL) {
        refusal.reason = explain_no_route(b->options.config);
        b->unrouted.rejected++;
        reject(b, &refusal);
    } else if (message->topic.size > MQTT_TOPIC_SIZE_MAX) {
        refusal.reason = "the topic has more than 1024 bytes";
        state_of(b, route)->unreported.rejected++;
        reject(b, &refusal);
    } else if (message->is_retained && !route->stores_retained) {
        if (b->options.metrics->values[MQTT_RETAINED_SKIPPED]++ == 0) {
            struct buf topic = {0};
            quote_put_logged(&topic, message->topic);
            log_info(b->options.log, "mqtt", "mqtt-retained-skipped",
                     "topic=\"%.*s\" remedy=\"--retained stores such messages\"", (int)topic.size,
                     (const char *)topic.data);
            buf_deinit(&topic);
        }
    } else if (ascii_trim(message->payload, ascii_is_space).size == 0) {
        count(b, MQTT_SKIPPED, 1);
    } else {
        add_entry(b, &(struct mqtt_payload){route, &tags, message->payload, refusal.arrival_us},
                  message->topic);
    }
}

bool mqtt_batch_is_full(const struct mqtt_batch *b)
{
    return b->added_count >= MQTT_IN_FLIGHT_MAX || b->data.size >= MQTT_BATCH_SIZE;
}

/* --- requests --- */

/* Whether the entry has a line without a timestamp whose series is set in b->series. With 'marks',
 * also sets the series of all such lines. */
static bool visit_series(struct mqtt_batch *b, const struct entry *entry, bool marks)
{
    bool is_marked = false;
    struct line_reader r;
    line_reader_init(&r, text_of(b, entry));
    while (line_next(&r)) {
        struct line_field field;
        while (line_step(&r, &field) == LINE_FIELD) {
        }
        if (!r.has_time) {
            uint64_t bit = hash64(r.series) % SERIES_BITS;
            is_marked = is_marked || (b->series[bit / 8] >> bit % 8 & 1) != 0;
            b->series[bit / 8] |= (uint8_t)((marks ? 1U : 0U) << bit % 8);
        }
    }
    return is_marked;
}

/* Chooses the messages of a request from entry 'first' on, and returns where the next request
 * begins. Lines without a timestamp get the time of their request, so two such messages of one
 * series need two requests. The line count is limited, so that the response can list every rejected
 * line. */
static size_t choose_members(struct mqtt_batch *b, const struct mqtt_route *route, size_t first,
                             size_t count_max)
{
    bool has_lines = route->format == MQTT_LINES;
    size_t size = 0;
    size_t line_count = 0;
    b->member_count = 0;
    if (has_lines) {
        memset(b->series, 0, sizeof b->series);
    }
    size_t i = first;
    for (; i < b->entry_count && b->member_count < count_max && size < MQTT_REQUEST_SIZE; i++) {
        struct entry *entry = &b->entries[i];
        if (entry->route != route) {
            continue;
        }
        line_count += entry->line_count;
        if (has_lines && b->member_count > 0 &&
            (line_count > LINE_REFUSALS_MAX || visit_series(b, entry, false))) {
            break;
        }
        if (has_lines) {
            (void)visit_series(b, entry, true);
        }
        size += entry->text_size;
        b->members[b->member_count++] = entry;
    }
    return i;
}

static void put_texts(struct mqtt_batch *b)
{
    for (size_t i = 0; i < b->member_count; i++) {
        buf_put_bytes(&b->request, text_of(b, b->members[i]));
    }
}

static void put_lines_request(struct mqtt_batch *b, const struct mqtt_route *route)
{
    wire_put_str(&b->request, PB_WRITE_LINES_REQUEST_DATABASE, route->target.database);
    wire_put_str(&b->request, PB_WRITE_LINES_REQUEST_PRECISION, route->time_unit);
    if (b->member_count > 0) {
        wire_put_fixed64(&b->request, PB_WRITE_LINES_REQUEST_NOW,
                         (uint64_t)b->members[b->member_count - 1]->arrival_us * 1000);
    }
    size_t mark = wire_begin(&b->request, PB_WRITE_LINES_REQUEST_LINES);
    put_texts(b);
    wire_end(&b->request, mark);
}

static void put_json_request(struct mqtt_batch *b, const struct mqtt_route *route)
{
    wire_put_str(&b->request, PB_WRITE_JSON_REQUEST_DATABASE, route->target.database);
    wire_put_str(&b->request, PB_WRITE_JSON_REQUEST_TABLE, route->target.table);
    struct bytes name;
    for (struct bytes list = bytes_str(route->tags); json_request_next_item(&list, &name);) {
        wire_put_item(&b->request, PB_WRITE_JSON_REQUEST_TAG_NAMES, name);
    }
    wire_put_str(&b->request, PB_WRITE_JSON_REQUEST_TIME_FIELD, route->time);
    wire_put_str(&b->request, PB_WRITE_JSON_REQUEST_TIME_UNIT, route->time_unit);
    wire_put_str(&b->request, PB_WRITE_JSON_REQUEST_TIME_ZONE, route->time_zone);
    wire_put_uint(&b->request, PB_WRITE_JSON_REQUEST_WANTS_KEYS, 1);
    json_flags_put(&route->json, &b->request);
    put_texts(b);
}

/* Sends the chosen messages. A retry is not marked as repeated, because a duplicate row is better
 * than a lost row. */
static enum err_code send_members(struct mqtt_batch *b, const struct mqtt_route *route,
                                  struct err *e)
{
    buf_reset(&b->request);
    buf_reset(&b->answer);
    struct cluster_request request = {.manner = CLUSTER_ROWS};
    if (route->format == MQTT_LINES) {
        request.path = "/tidemark.v1.Data/WriteLines";
        put_lines_request(b, route);
    } else {
        request.path = "/tidemark.v1.Data/WriteJson";
        put_json_request(b, route);
    }
    request.message = buf_bytes(&b->request);
    return b->options.call(b->options.owner, &request, &b->answer, e);
}

/* Reports the counts of rejected and mixed messages to the node. Errors are ignored: the
 * subscriber's own log and metrics have the same counts. 'table' may be NULL. */
static void report(struct mqtt_batch *b, const char *database, const char *table,
                   struct unreported *counts)
{
    if (counts->rejected + counts->mixed == 0) {
        return;
    }
    buf_reset(&b->request);
    buf_reset(&b->answer);
    wire_put_str(&b->request, PB_WRITE_JSON_REQUEST_DATABASE, database);
    wire_put_str(&b->request, PB_WRITE_JSON_REQUEST_TABLE, table == NULL ? "" : table);
    wire_put_uint(&b->request, PB_WRITE_JSON_REQUEST_REJECTED_MESSAGES, counts->rejected);
    wire_put_uint(&b->request, PB_WRITE_JSON_REQUEST_MIXED_MESSAGES, counts->mixed);
    const struct cluster_request request = {.path = "/tidemark.v1.Data/WriteJson",
                                            .message = buf_bytes(&b->request),
                                            .manner = CLUSTER_SLOW};
    struct err ignored;
    (void)b->options.call(b->options.owner, &request, &b->answer, &ignored);
    *counts = (struct unreported){0};
}

/* --- responses --- */

static void reject_entry(struct mqtt_batch *b, struct entry *entry, const char *reason)
{
    if (!entry->is_rejected) {
        entry->is_rejected = true;
        struct bytes topic = topic_of(b, entry);
        struct bytes payload = bytes_of(topic.data + topic.size, entry->payload_size);
        reject(b, &(struct mqtt_reject){entry->arrival_us, topic, payload, reason});
    }
}

/* Returns the message that a rejection refers to, or NULL. *number gets the record or line number
 * within that message. */
static struct entry *find_refused(const struct mqtt_batch *b, const struct mqtt_route *route,
                                  const Tidemark__V1__RefusedLine *refusal, uint64_t *number)
{
    bool has_lines = route->format == MQTT_LINES;
    size_t i = has_lines ? 0 : refusal->document;
    *number = has_lines ? refusal->line : refusal->record;
    for (; has_lines && i < b->member_count && *number > b->members[i]->line_count; i++) {
        *number -= b->members[i]->line_count;
    }
    return i < b->member_count ? b->members[i] : NULL;
}

/* A message is rejected once, with the first of its reasons and the count of the others. */
static enum err_code take_refusals(struct mqtt_batch *b, const struct mqtt_route *route,
                                   const Tidemark__V1__WriteLinesResponse *r, struct err *e)
{
    uint64_t number = 0;
    for (size_t i = 0; i < r->n_refusals; i++) {
        struct entry *entry = find_refused(b, route, r->refusals[i], &number);
        if (entry == NULL) {
            return err_set(e, ERR_CORRUPT, "the node refuses a message that was not sent");
        }
        entry->refusal_count++;
    }
    for (size_t i = 0; i < r->n_refusals; i++) {
        struct entry *entry = find_refused(b, route, r->refusals[i], &number);
        CHECK(entry != NULL);
        char others[48] = "";
        if (entry->refusal_count > 1) {
            (void)snprintf(others, sizeof others, " (%zu more refused)", entry->refusal_count - 1);
        }
        char *reason =
            mem_format("%s %" PRIu64 ": %s%s", route->format == MQTT_LINES ? "line" : "record",
                       number, r->refusals[i]->reason, others);
        reject_entry(b, entry, reason);
        mem_free(reason);
    }
    return ERR_OK;
}

/* Warns once per route about a tag that no record has. With a misspelt tag, all devices share one
 * series and their rows may replace each other. */
static void warn_of_absent_tag(struct mqtt_batch *b, const struct mqtt_route *route,
                               struct bytes name)
{
    bool *has_warned = &state_of(b, route)->has_warned_of_tag;
    if (name.size > 0 && !*has_warned) {
        *has_warned = true;
        log_warn(b->options.log, "mqtt", "mqtt-tag-absent",
                 "topic=\"%s\" tag=\"%.*s\" remedy=\"check the spelling in --tags\"", route->topic,
                 (int)name.size, (const char *)name.data);
    }
}

/* Counts data that the cluster discarded, and logs the first case of each kind. */
static void count_loss(struct mqtt_batch *b, const struct mqtt_route *route,
                       enum mqtt_metric metric, uint64_t more, const char *what)
{
    if (more > 0 && b->options.metrics->values[metric] == 0) {
        log_warn(b->options.log, "mqtt", "mqtt-data-not-kept", "topic=\"%s\" %s=%" PRIu64,
                 route->topic, what, more);
    }
    count(b, metric, more);
}

/* Counts data that may not be stored as intended. Logs the first case of each kind and route, with
 * an example. */
static void count_doubt(struct mqtt_batch *b, const struct mqtt_route *route,
                        enum mqtt_metric metric, uint64_t more, struct bytes example)
{
    static const char *const advice[MQTT_METRIC_COUNT][2] = {
        [MQTT_MIXED] = {"different topics fill one series, and can replace each other's rows",
                        "write {name} for + and {name#} for #, or use --tags"},
        [MQTT_PARTIAL_RECORDS] = {"a record is stored without some field",
                                  "change the column, or use --missing or --skip"},
        [MQTT_TEXT_NUMBER_RECORDS] =
            {"a number is stored in a text column",
             "change the column's type, and name the markers for null with --missing"},
    };
    bool *has_warned = &state_of(b, route)->has_warned_of[metric];
    if (more > 0 && !*has_warned) {
        *has_warned = true;
        struct buf text = {0};
        quote_put_logged(&text, example);
        buf_put_u8(&text, 0);
        log_warn(b->options.log, "mqtt", "mqtt-doubtful-data",
                 "topic=\"%s\" reason=\"%s\" remedy=\"%s\" example=\"%s\"", route->topic,
                 advice[metric][0], advice[metric][1], (const char *)text.data);
        buf_deinit(&text);
    }
    count(b, metric, more);
}

/* Returns a hash of the table and series of message i's first record, or 0 if unknown. Routes that
 * differ in --column share their series on purpose. */
static uint64_t series_of(const struct mqtt_batch *b, size_t i, const Tidemark__V1__JsonReport *r)
{
    const struct mqtt_route *route = b->members[i]->route;
    uint64_t hash = hash64(bytes_str(route->target.database));
    if (route->format == MQTT_LINES) {
        struct line_reader lines;
        line_reader_init(&lines, text_of(b, b->members[i]));
        return line_next(&lines) ? hash + (3 * hash64(lines.series)) : 0;
    }
    hash += (3 * hash64(bytes_str(route->target.table))) + (5 * hash64(bytes_str(route->column)));
    return r != NULL && i < r->n_series_keys && r->series_keys[i] != 0 ? hash + r->series_keys[i]
                                                                       : 0;
}

static void take_doubts(struct mqtt_batch *b, const struct mqtt_route *route,
                        const Tidemark__V1__JsonReport *r)
{
    for (size_t i = 0; i < b->member_count; i++) {
        const struct entry *entry = b->members[i];
        struct source now = {series_of(b, i, r),
                             entry->unnamed_hash + (uint64_t)(route - b->options.config->routes)};
        struct source *last = &b->sources[now.series % MQTT_SOURCES_MAX];
        if (now.series == 0 || entry->is_rejected) {
            continue;
        }
        if (last->series == now.series && last->topic != now.topic) {
            state_of(b, route)->unreported.mixed++;
            count_doubt(b, route, MQTT_MIXED, 1, topic_of(b, entry));
        }
        *last = now;
    }
    if (r != NULL) {
        count_doubt(b, route, MQTT_PARTIAL_RECORDS, r->partial_records,
                    bytes_of(r->partial_reason.data, r->partial_reason.len));
        count_doubt(b, route, MQTT_TEXT_NUMBER_RECORDS, r->text_number_records,
                    bytes_of(r->text_number_column.data, r->text_number_column.len));
    }
}

static enum err_code take_answer(struct mqtt_batch *b, const struct mqtt_route *route,
                                 struct err *e)
{
    ProtobufCMessage *message = NULL;
    enum err_code code = cluster_unpack(&tidemark__v1__write_lines_response__descriptor,
                                        buf_bytes(&b->answer), &message, e);
    if (code != ERR_OK) {
        return code;
    }
    const Tidemark__V1__WriteLinesResponse *r = (Tidemark__V1__WriteLinesResponse *)message;
    code = take_refusals(b, route, r, e);
    take_doubts(b, route, r->json);
    warn_of_absent_tag(b, route, bytes_of(r->absent_tag.data, r->absent_tag.len));
    for (size_t i = 0; i < b->member_count; i++) {
        count(b, MQTT_STORED, b->members[i]->is_rejected ? 0 : 1);
    }
    count(b, MQTT_REQUESTS, 1);
    count(b, MQTT_ROWS, r->lines > r->refused ? r->lines - r->refused : 0);
    count_loss(b, route, MQTT_EXPIRED_ROWS, r->expired_rows, "expired_rows");
    count_loss(b, route, MQTT_DROPPED_TAG_VALUES, r->dropped_tag_values, "dropped_tag_values");
    count_loss(b, route, MQTT_FROZEN_ROWS, r->frozen_rows, "frozen_rows");
    if (r->future_rows > 0 && b->options.metrics->values[MQTT_FUTURE_ROWS] == 0) {
        log_warn(b->options.log, "mqtt", "mqtt-rows-in-the-future", "topic=\"%s\" rows=%" PRIu64,
                 route->topic, r->future_rows);
    }
    count(b, MQTT_FUTURE_ROWS, r->future_rows);
    protobuf_c_message_free_unpacked(message, NULL);
    return code;
}

/* Stores the messages of one route. If a line names a table on which the user has no right, the
 * node rejects the whole request. The request is then halved until that message is isolated. */
static enum err_code store_route(struct mqtt_batch *b, const struct mqtt_route *route,
                                 struct err *e)
{
    size_t count_max = MQTT_IN_FLIGHT_MAX;
    for (size_t first = 0;;) {
        size_t next = choose_members(b, route, first, count_max);
        if (b->member_count == 0) {
            return ERR_OK;
        }
        enum err_code code = send_members(b, route, e);
        if (code == ERR_PERMISSION && route->format == MQTT_LINES && b->member_count > 1) {
            count_max = b->member_count / 2;
            continue;
        }
        if (code == ERR_PERMISSION && route->format == MQTT_LINES) {
            reject_entry(b, b->members[0], e->text);
        } else if (code != ERR_OK || take_answer(b, route, e) != ERR_OK) {
            return err_wrap(e, "cannot store the topic '%.120s'", route->topic);
        } else {
            count_max = 2 * count_max < MQTT_IN_FLIGHT_MAX ? 2 * count_max : MQTT_IN_FLIGHT_MAX;
        }
        first = next;
    }
}

enum err_code mqtt_batch_store(struct mqtt_batch *b, struct err *e)
{
    const struct mqtt_config *config = b->options.config;
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < config->route_count; i++) {
        code = store_route(b, &config->routes[i], e);
    }
    for (size_t i = 0; code == ERR_OK && i < config->route_count; i++) {
        const struct cli_table *target = &config->routes[i].target;
        report(b, target->database, target->table, &b->routes[i].unreported);
    }
    if (code == ERR_OK) {
        report(b, config->routes[0].target.database, NULL, &b->unrouted);
    }
    b->entry_count = 0;
    b->added_count = 0;
    buf_reset(&b->data);
    return code;
}

enum err_code mqtt_batch_check_routes(struct mqtt_batch *b, struct err *e)
{
    const struct mqtt_config *config = b->options.config;
    b->member_count = 0;
    for (size_t i = 0; i < config->route_count; i++) {
        if (send_members(b, &config->routes[i], e) != ERR_OK) {
            return err_wrap(e, "cannot store the topic '%.120s'", config->routes[i].topic);
        }
    }
    return ERR_OK;
}
