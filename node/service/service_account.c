/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the request handlers to the write account (tsdb/account/write_account.h). */
#include "node/service/service_account.h"

#include "node/access/request_rights.h"
#include "node/service/metrics_text.h"
#include "tsdb/access/access.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/catalog/catalog.h"

void service_account(const struct service *s, struct bytes database,
                     const struct write_tally *tally)
{
    if (tally->count > 0) {
        write_account_add(s->account, database, tally,
                          (struct write_moment){io_wall_us(s->io), io_monotonic_us(s->io)});
    }
}

/* --- requests that fail as a whole --- */

static void count_request(const struct service *s, struct bytes database, struct bytes table,
                          bool is_denied)
{
    struct write_tally tally = {0};
    write_tally_add(&tally, table,
                    is_denied ? WRITE_REASON_REQUEST_DENIED : WRITE_REASON_REQUEST_REFUSED, 1,
                    (struct bytes){0});
    service_account(s, database, &tally);
    write_tally_deinit(&tally);
}

/* Counts a refused request under its database and table only if they exist, so that a client
 * without rights cannot fill the statistics with invented names. */
static void count_unchecked_request(const struct service *s, struct bytes database,
                                    struct bytes table, bool is_denied)
{
    const struct bytes none = {0};
    struct tsdb *db = s->member != NULL ? member_tsdb(s->member) : NULL;
    struct catalog *c = db != NULL ? tsdb_catalog(db) : NULL;
    struct table *t = NULL;
    bool has_database = c != NULL && database.size > 0 && catalog_has_database(c, database);
    bool has_table =
        has_database && table.size > 0 && catalog_find(c, database, table, &t, NULL) == ERR_OK;
    catalog_unref(c);
    count_request(s, has_database ? database : none, has_table ? table : none, is_denied);
}

static bool starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static struct bytes optional_text(const char *text)
{
    return bytes_str(text != NULL ? text : "");
}

static void count_http_refusal(const struct service *s, const struct guard_refusal *r)
{
    char *segment = starts_with(r->path, "/prometheus/") ? http_request_segment(r->http, 1) : NULL;
    const char *bucket = http_request_parameter(r->http, "bucket");
    struct bytes database = optional_text(http_request_parameter(r->http, "db"));
    if (segment != NULL) {
        database = bytes_str(segment);
    } else if (bucket != NULL) {
        database = bytes_of(bucket, strcspn(bucket, "/"));
    }
    count_unchecked_request(s, database, optional_text(http_request_parameter(r->http, "table")),
                            r->is_denied);
    mem_free(segment);
}

void service_account_refusal(void *service, const struct guard_refusal *r)
{
    const struct request_rule *rule = r->rule;
    if (r->http != NULL) {
        if (rule->batch || strcmp(r->path, "/api/v1/csv") == 0) {
            count_http_refusal(service, r);
        }
    } else if (starts_with(r->path, "/tidemark.v1.Data/Write")) {
        const struct guard_pass *pass = grpc_call_pass(r->grpc);
        count_unchecked_request(service, bytes_str(pass->database), bytes_str(pass->table),
                                r->is_denied);
    } else if (starts_with(r->path, "/opentelemetry.")) {
        count_unchecked_request(service,
                                optional_text(grpc_call_metadata(r->grpc, "tidemark-database")),
                                bytes_str(""), r->is_denied);
    }
}

void service_account_take_over(struct call *c)
{
    if (c->http != NULL) {
        http_request_set_reported(c->http);
    } else {
        grpc_call_set_reported(c->grpc);
    }
}

bool service_account_failure(struct call *c, struct bytes database, struct bytes table,
                             enum err_code code)
{
    CHECK(call_is_open(c));
    const struct guard_pass *pass =
        c->http != NULL ? http_request_pass(c->http) : grpc_call_pass(c->grpc);
    if (code == ERR_PERMISSION && !pass->unchecked) { /* see call_fail_write() */
        count_unchecked_request(c->service, database, table, true);
        return true;
    }
    bool is_final = code == ERR_NOT_FOUND || http_status_of_err(code) == HTTP_BAD_REQUEST ||
                    (code == ERR_STATE && c->grpc != NULL);
    if (is_final) {
        count_request(c->service, database, table, false);
    }
    return is_final;
}

/* --- metrics --- */

static void put_sample(struct buf *out, const char *name, const struct write_entry *entry)
{
    const struct write_reason_info *info = write_reason_info(entry->sum.reason);
    const struct metrics_label labels[] = {{"outcome", write_outcome_name(info->outcome)},
                                           {"reason", info->name},
                                           {"database", entry->database},
                                           {"table", entry->sum.table}};
    metrics_text_labelled(out, name, labels, entry->database[0] != '\0' ? 4 : 2, entry->sum.count);
}

static void put_totals(struct buf *out, const struct write_entry *entries, size_t count)
{
    static const char name[] = "tidemark_write_account_total";
    metrics_text_family(out, name, METRICS_COUNTER,
                        "Lost, duplicate and doubtful records, and failed write requests.");
    for (size_t reason = 0; reason < WRITE_REASON_COUNT; reason++) {
        struct write_entry total = {.sum.reason = (enum write_reason)reason};
        for (size_t i = 0; i < count; i++) {
            total.sum.count += entries[i].sum.reason == total.sum.reason ? entries[i].sum.count : 0;
        }
        put_sample(out, name, &total);
    }
}

void service_account_metrics(const struct service *s, struct actor reader, struct buf *out)
{
    static const char name[] = "tidemark_write_account_table_total";
    size_t count = 0;
    struct write_entry *entries = write_account_list(s->account, &count);
    put_totals(out, entries, count);
    struct access *a = member_access(s->member);
    size_t shown = 0;
    for (size_t i = 0; a != NULL && i < count; i++) {
        if (entries[i].database[0] == '\0' || !loss_account_may_see(a, reader, &entries[i])) {
            continue;
        }
        if (shown++ == 0) {
            metrics_text_family(out, name, METRICS_COUNTER,
                                "tidemark_write_account_total for each table on which the user who "
                                "reads the metrics has a privilege.");
        }
        put_sample(out, name, &entries[i]);
    }
    access_unref(a);
    mem_free(entries);
}
