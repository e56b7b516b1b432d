/* SPDX-License-Identifier: Apache-2.0 */
/* Sends InfluxQL statements to the source InfluxDB over HTTP, and streams the responses to the
 * parser. */
#include "cli/influx/copy_source.h"

#include "base/mem.h"
#include "base/text/json_reader.h"
#include "csv/value_text.h"
#include "io/io_posix.h"
#include "s3/s3_signer.h"

enum { CHUNK_ROWS = 2000, REFUSAL_SIZE_MAX = LIMIT_MIB };

struct exchange {
    struct copy_response response;
    struct err failure; /* error of the response parser */
};

void copy_source_deinit(struct copy_source *s)
{
    buf_deinit(&s->statement);
    http_client_close(s->http);
}

void copy_source_put_name(struct copy_source *s, const char *name)
{
    buf_put_u8(&s->statement, '"');
    for (const char *p = name; *p != '\0'; p++) {
        if (*p == '"' || *p == '\\' || *p == '\n') {
            buf_put_u8(&s->statement, '\\');
        }
        buf_put_u8(&s->statement, *p == '\n' ? 'n' : (uint8_t)*p);
    }
    buf_put_u8(&s->statement, '"');
}

enum err_code copy_source_take_time(void *context, const struct copy_series *series, struct err *e)
{
    struct json_members m = {.text = series->values};
    struct bytes cell;
    bool is_good = !json_reader_next(&m) ||
                   (copy_response_cells(m.value, &cell, 1) && value_text_int64(cell, context));
    return is_good ? ERR_OK : copy_response_malformed(e);
}

static bool take_piece(void *taker, struct bytes piece)
{
    struct exchange *x = taker;
    return copy_response_feed(&x->response, piece, &x->failure) == ERR_OK;
}

static enum err_code refuse(struct exchange *x, long status, struct bytes body, struct err *e)
{
    if (copy_response_feed(&x->response, body, e) == ERR_OK &&
        copy_response_end(&x->response, e) != ERR_INVALID) {
        (void)copy_response_malformed(e);
    }
    if (status == 401 || status == 403) {
        e->code = ERR_PERMISSION;
        return err_wrap(e, "give --source-user and the password of a user who may read the data");
    }
    e->code = status >= 500 ? ERR_UNAVAILABLE : ERR_INVALID;
    return err_wrap(e, "HTTP status %ld", status);
}

enum err_code copy_source_run(struct copy_source *s, const char *database, copy_series_take *take,
                              void *context, struct err *e)
{
    struct buf form = {0};
    struct buf headers = {0};
    struct buf refusal = {0};
    buf_printf(&form, "db=");
    s3_signer_escape(bytes_str(database), false, &form);
    buf_printf(&form, "&q=");
    s3_signer_escape(buf_bytes(&s->statement), false, &form);
    buf_reset(&s->statement);
    buf_printf(&headers, "content-type:application/x-www-form-urlencoded%cexpect:%c", 0, 0);
    if (s->authorization[0] != '\0') {
        buf_printf(&headers, "authorization:%s%c", s->authorization, 0);
    }
    /* InfluxDB's max-row-limit does not apply to a chunked response. */
    char *url = mem_format("%s/query?epoch=ns&chunked=true&chunk_size=%d", s->url, CHUNK_ROWS);
    struct exchange x = {.response = {.take = take, .context = context}};
    const struct http_client_request request = {.peer = "InfluxDB",
                                                .method = "POST",
                                                .url = url,
                                                .headers = buf_bytes(&headers),
                                                .body = buf_bytes(&form),
                                                .ca_bundle = s->ca_file,
                                                .ca_option = "--source-ca-file",
                                                .size_max = REFUSAL_SIZE_MAX,
                                                .stall_ms = s->stall_ms,
                                                .take = take_piece,
                                                .taker = &x};
    if (s->http == NULL) {
        s->http = http_client_open(io_posix());
    }
    long status = 0;
    enum err_code code = http_client_send(s->http, &request, &refusal, &status, e);
    if (x.failure.code != ERR_OK) {
        *e = x.failure;
        code = e->code;
    } else if (code == ERR_OK) {
        const char *version = http_client_header(s->http, "x-influxdb-version");
        version += strspn(version, "v");
        s->is_version_2 = version[0] >= '2' && version[0] <= '9';
        code = status == 200 ? copy_response_end(&x.response, e)
                             : refuse(&x, status, buf_bytes(&refusal), e);
    }
    copy_response_deinit(&x.response);
    mem_free(url);
    buf_deinit(&form);
    buf_deinit(&headers);
    buf_deinit(&refusal);
    return code;
}
