/* SPDX-License-Identifier: Apache-2.0 */
/* Applies commands to the test fixture (fixture.h). */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_APPLY_H
#define TIDEMARK_TSDB_TEST_FIXTURE_APPLY_H

#include "tsdb/state/state_audit.h"
#include "tsdb/test/fixture_request.h"

/* --- applying --- */

/* Applies one entry and keeps its first result. */
UNUSED_OK static enum err_code apply_entry(struct fixture *f, struct bytes entry)
{
    enum err_code code = tsdb_apply(f->db, f->index + 1, f->term, entry, &f->results, &f->err);
    if (code == ERR_OK) {
        f->index++;
        if (f->results.count > 0) {
            f->result = f->results.items[0];
        }
        if (f->audits && state_audit(f->db, NULL, &f->err) != ERR_OK) {
            f->audits = false;
            EXPECT_STR(f->err.text, "");
        }
    }
    return code;
}

UNUSED_OK static enum err_code apply_command_of(struct fixture *f, struct command c)
{
    struct buf entry = {0};
    command_put(&entry, &c);
    enum err_code code = apply_entry(f, buf_bytes(&entry));
    buf_deinit(&entry);
    return code != ERR_OK ? code : f->result.code;
}

UNUSED_OK static enum err_code apply_body(struct fixture *f, enum command_kind kind,
                                          struct bytes body)
{
    return apply_command_of(f, (struct command){.kind = kind, .body = body});
}

/* The result of the write; 'tags' as in make_write_request(). */
UNUSED_OK static enum err_code put_in(struct fixture *f, const char *table, const char *tags,
                                      const char *rows)
{
    struct buf body = {0};
    make_write_request(&body, table, tags, rows);
    enum err_code code = apply_body(f, COMMAND_WRITE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

UNUSED_OK static enum err_code put(struct fixture *f, const char *tags, const char *rows)
{
    return put_in(f, "m", tags, rows);
}

/* A DeleteRequest: rows of d.m with a time in [from, until) and, unless 'tag' is NULL, a tag
 * of that value ("-": null). */
UNUSED_OK static void make_delete_request(struct buf *out, const char *tag, const char *value,
                                          int64_t from, int64_t until)
{
    wire_put_str(out, 2, "d");
    wire_put_str(out, 3, "m");
    wire_put_uint(out, 4, 1);
    wire_put_fixed64(out, 5, (uint64_t)from);
    wire_put_uint(out, 6, 1);
    wire_put_fixed64(out, 7, (uint64_t)until);
    if (tag != NULL) {
        size_t mark = wire_begin(out, 8);
        wire_put_str(out, 1, tag);
        if (strcmp(value, "-") != 0) {
            wire_put_item(out, 2, bytes_str(value));
        }
        wire_end(out, mark);
    }
}

UNUSED_OK static enum err_code delete_rows(struct fixture *f, const char *tag, const char *value,
                                           int64_t from, int64_t until)
{
    struct buf body = {0};
    make_delete_request(&body, tag, value, from, until);
    enum err_code code = apply_body(f, COMMAND_DELETE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* A SetTagsRequest: 'name' of the series of d.m whose 'tag' has that value becomes 'to'
 * ("-": null). */
UNUSED_OK static void make_tags_request(struct buf *out, const char *tag, const char *value,
                                        const char *name, const char *to)
{
    wire_put_str(out, 2, "d");
    wire_put_str(out, 3, "m");
    size_t filter = wire_begin(out, 8);
    wire_put_str(out, 1, tag);
    if (strcmp(value, "-") != 0) {
        wire_put_item(out, 2, bytes_str(value));
    }
    wire_end(out, filter);
    size_t change = wire_begin(out, 9);
    wire_put_str(out, 1, name);
    wire_put_str(out, 2, to);
    wire_put_uint(out, 3, strcmp(to, "-") == 0 ? 1 : 0);
    wire_end(out, change);
}

UNUSED_OK static enum err_code set_tag(struct fixture *f, const char *tag, const char *value,
                                       const char *name, const char *to)
{
    struct buf body = {0};
    make_tags_request(&body, tag, value, name, to);
    enum err_code code = apply_body(f, COMMAND_SET_TAGS, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

UNUSED_OK static enum err_code create_database(struct fixture *f, const char *name)
{
    struct buf body = {0};
    wire_put_str(&body, 1, name);
    enum err_code code = apply_body(f, COMMAND_CREATE_DATABASE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* The request for table 'd'.'name' with so many columns, all but the first of 'type', and the
 * tag 'host'. */
UNUSED_OK static void put_wide_table(struct buf *b, const char *name, unsigned columns,
                                     enum value_type type)
{
    size_t definition = wire_begin(b, 1);
    wire_put_str(b, 1, "d");
    wire_put_str(b, 2, name);
    for (unsigned i = 0; i < columns; i++) {
        char column_name[16];
        (void)snprintf(column_name, sizeof column_name, "c%u", i);
        size_t column = wire_begin(b, 3);
        wire_put_str(b, 1, column_name);
        wire_put_uint(b, 2, i == 0 ? VALUE_TIMESTAMP : type);
        wire_put_uint(b, 3, i == 0 ? 1 : 0);
        wire_end(b, column);
    }
    size_t tag = wire_begin(b, 4);
    wire_put_str(b, 1, "host");
    wire_put_uint(b, 2, VALUE_STRING);
    wire_put_uint(b, 3, 1);
    wire_put_uint(b, 4, 1);
    wire_end(b, tag);
    wire_end(b, definition);
}

UNUSED_OK static enum err_code create_table(struct fixture *f, const char *name)
{
    struct buf body = {0};
    make_table_request(&body, "d", name);
    enum err_code code = apply_body(f, COMMAND_CREATE_TABLE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

UNUSED_OK static enum err_code drop_table(struct fixture *f, const char *name)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "d");
    wire_put_str(&body, 2, name);
    enum err_code code = apply_body(f, COMMAND_DROP_TABLE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* An AlterTableRequest: table d.m keeps rows for so long. */
UNUSED_OK static void make_retention_request(struct buf *out, uint64_t ms)
{
    wire_put_str(out, 1, "d");
    wire_put_str(out, 2, "m");
    size_t retention = wire_begin(out, 12);
    wire_put_uint(out, 1, ms);
    wire_end(out, retention);
}

UNUSED_OK static enum err_code retain(struct fixture *f, uint64_t ms)
{
    struct buf body = {0};
    make_retention_request(&body, ms);
    enum err_code code = apply_body(f, COMMAND_ALTER_TABLE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* It is that time now. */
UNUSED_OK static void expire(struct fixture *f, uint64_t now_ms)
{
    struct buf body = {0};
    wire_put_uint(&body, 1, now_ms);
    EXPECT_OK(apply_body(f, COMMAND_EXPIRE, buf_bytes(&body)));
    buf_deinit(&body);
}

/* A fixture starts at cluster version 1. */
UNUSED_OK static enum err_code raise_cluster_version(struct fixture *f, uint32_t version)
{
    struct buf body = {0};
    cluster_version_put(&body, version);
    enum err_code code = apply_body(f, COMMAND_CLUSTER_VERSION, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

UNUSED_OK static enum err_code set_setting(struct fixture *f, const char *name, const char *value)
{
    struct buf body = {0};
    wire_put_str(&body, 1, name);
    wire_put_str(&body, 2, value == NULL ? "" : value);
    wire_put_uint(&body, 3, value == NULL ? 1 : 0);
    enum err_code code = apply_body(f, COMMAND_SET_SETTING, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

UNUSED_OK static uint64_t open_session(struct fixture *f, uint64_t close_session)
{
    struct buf body = {0};
    wire_put_uint(&body, 1, close_session);
    wire_put_fixed64(&body, 2, 77 + f->index);
    EXPECT_OK(apply_body(f, COMMAND_OPEN_SESSION, buf_bytes(&body)));
    buf_deinit(&body);
    return f->result.session;
}

#endif
