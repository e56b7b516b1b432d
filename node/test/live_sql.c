/* SPDX-License-Identifier: Apache-2.0 */
#include "node/test/live_sql.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "testkit/test.h"

void live_sql_connect(struct live_sql *c, uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK(fd >= 0);
    int rv = connect(fd, (const struct sockaddr *)&address, sizeof address);
    CHECK(rv == 0);
    *c = (struct live_sql){0};
    pg_stream_init(&c->stream, fd);
}

void live_sql_open(struct live_sql *c, uint16_t port)
{
    live_sql_connect(c, port);
    live_sql_put(c, 0, "isssss", PG_VERSION_3, "user", "root", "database", "defaultdb", "");
    EXPECT_STR(live_sql_until(c, PG_READY), "R K Z(I)");
}

void live_sql_close(struct live_sql *c)
{
    (void)close(c->stream.fd);
    pg_stream_deinit(&c->stream);
    buf_deinit(&c->text);
}

static void put_text(struct buf *out, char kind, const char *text)
{
    if (kind == 'v') {
        pg_put_u32(out, text == NULL ? UINT32_MAX : (uint32_t)strlen(text));
    }
    if (text != NULL) {
        buf_put(out, text, strlen(text) + (kind == 's' ? 1 : 0));
    }
}

void live_sql_put(struct live_sql *c, uint8_t type, const char *format, ...)
{
    struct buf *out = &c->stream.out;
    buf_put(out, &type, type != 0 ? 1 : 0);
    size_t mark = out->size;
    pg_put_u32(out, 0);
    va_list arguments;
    va_start(arguments, format);
    for (const char *kind = format; *kind != 0; kind++) {
        if (*kind == 'h') {
            pg_put_u16(out, (uint16_t)va_arg(arguments, int));
        } else if (*kind == 'i') {
            pg_put_u32(out, (uint32_t)va_arg(arguments, int));
        } else {
            put_text(out, *kind, va_arg(arguments, const char *));
        }
    }
    va_end(arguments);
    pg_end(out, mark);
}

static void show_item(uint8_t type, struct cursor *in, struct buf *text)
{
    if (type == PG_PARAMETER_DESCRIPTION) {
        buf_printf(text, "%u", pg_take_u32(in));
    } else if (type == PG_ROW_DESCRIPTION) {
        buf_printf(text, "%s:", pg_take_string(in));
        (void)cursor_take(in, 6);
        buf_printf(text, "%u", pg_take_u32(in));
        (void)cursor_take(in, 8);
    } else {
        struct bytes value = pg_take_value(in);
        value = value.data != NULL ? value : bytes_str("NULL");
        for (size_t i = 0; i < value.size; i++) {
            uint8_t byte = value.data[i];
            if (byte >= ' ' && byte <= '~') {
                buf_put_u8(text, byte);
            } else {
                buf_printf(text, "\\x%02x", byte);
            }
        }
    }
}

static void show(struct live_sql *c, struct pg_message m)
{
    struct buf *text = &c->text;
    struct cursor in = cursor_of(m.body);
    struct pg_report report;
    buf_printf(text, "%s%c", text->size > 0 ? " " : "", m.type);
    if (strchr("TDt", m.type) != NULL) {
        size_t count = pg_take_u16(&in);
        buf_put_u8(text, '(');
        for (size_t i = 0; i < count; i++) {
            buf_put(text, ",", i > 0 ? 1 : 0);
            show_item(m.type, &in, text);
        }
        buf_put_u8(text, ')');
        EXPECT(cursor_done(&in));
    } else if (m.type == PG_ERROR || m.type == PG_NOTICE) {
        EXPECT(pg_read_report(m.body, &report));
        buf_printf(text, report.position > 0 ? "(%s@%u)" : "(%s%.0u)", report.state,
                   report.position);
    } else if (m.type == PG_COMMAND_COMPLETE) {
        buf_printf(text, "(%s)", pg_take_string(&in));
    } else if (m.type == PG_READY) {
        buf_printf(text, "(%c)", cursor_u8(&in));
    } else if (m.type == PG_BACKEND_KEY) {
        c->process_id = pg_take_u32(&in);
        c->secret = pg_take_u32(&in);
    }
}

const char *live_sql_until(struct live_sql *c, uint8_t last)
{
    struct pg_message m = {.type = UINT8_MAX};
    (void)pg_stream_flush(&c->stream); /* the server may have said why it has closed */
    buf_reset(&c->text);
    while (m.type != last) {
        if (pg_stream_read(&c->stream, false, INT32_MAX, &m) != ERR_OK) {
            buf_printf(&c->text, "%sclosed", c->text.size > 0 ? " " : "");
            break;
        }
        if (m.type != PG_PARAMETER_STATUS) {
            show(c, m);
        }
    }
    buf_put_u8(&c->text, 0);
    return (const char *)c->text.data;
}

const char *live_sql_query(struct live_sql *c, const char *text)
{
    live_sql_put(c, PG_QUERY, "s", text);
    return live_sql_until(c, PG_READY);
}
