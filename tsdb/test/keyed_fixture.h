/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of any ordinary table for tests. Each value is made from a number: a string is "s" and the
 * number, a floating-point value is its half, and a bool is whether it is odd.
 *
 *   table d.k:  id int32 (primary key), name string (index), x float, at timestamp (index) */
#ifndef TIDEMARK_TSDB_TEST_KEYED_FIXTURE_H
#define TIDEMARK_TSDB_TEST_KEYED_FIXTURE_H

#include "tsdb/query/row_key.h"
#include "tsdb/store/key_cache.h"
#include "tsdb/store/key_file.h"
#include "tsdb/test/ordinary_fixture.h"

enum { KEYED_NULL = -999, KEYED_VALUES_MAX = 6, ID_OF_K = ID_OF_O + 1 };
enum { FIRST_ROW_ID = ROW_IDS_PER_SERIES };

struct keyed_row {
    int64_t row_id;
    int64_t values[KEYED_VALUES_MAX]; /* of the declared columns */
};

UNUSED_OK static void add_index(struct table *t, const char *name, const char *first,
                                const char *second)
{
    (void)table_edit_add_constraint(t, &(struct constraint){.kind = CONSTRAINT_INDEX,
                                                            .name = name,
                                                            .fields = {first, second},
                                                            .field_count = second != NULL ? 2 : 1});
}

/* The fixture is at cluster version 3. */
UNUSED_OK static void create_keyed(struct fixture *f, const char *name, uint64_t id)
{
    struct buf steps = {0};
    char index[3][32];
    struct table *t = table_edit_new(TABLE_ORDINARY, "d", name);
    t->id = id;
    (void)table_edit_add_column(t, "id", VALUE_INT32);
    table_edit_add_column(t, "name", VALUE_STRING)->size_max = 1000;
    (void)table_edit_add_column(t, "x", VALUE_FLOAT);
    (void)table_edit_add_column(t, "at", VALUE_TIMESTAMP);
    (void)snprintf(index[0], sizeof index[0], "%s_pkey", name);
    (void)snprintf(index[1], sizeof index[1], "%s_name", name);
    (void)snprintf(index[2], sizeof index[2], "%s_at", name);
    add_key(t, CONSTRAINT_PRIMARY_KEY, index[0], 0);
    add_index(t, index[1], "name", NULL);
    add_index(t, index[2], "at", NULL);
    step_exchange(&steps, NULL, t);
    EXPECT_OK(commit_steps(f, &steps));
}

UNUSED_OK static struct fixture fixture_open_keyed(void)
{
    struct fixture f = fixture_open_ordinary();
    create_keyed(&f, "k", ID_OF_K);
    return f;
}

UNUSED_OK static uint64_t keyed_word(enum value_type type, int64_t number)
{
    float narrow = (float)number / 2;
    uint32_t bits = 0;
    memcpy(&bits, &narrow, sizeof bits);
    if (value_is_real(type)) {
        return value_widen(VALUE_FLOAT, type, bits);
    }
    return type == VALUE_BOOL ? (uint64_t)number % 2 : (uint64_t)number;
}

UNUSED_OK static struct bytes keyed_text(int64_t number, char text[24])
{
    (void)snprintf(text, 24, "s%" PRId64, number);
    return bytes_str(text);
}

UNUSED_OK static void put_keyed_value(struct write_builder *b, struct built_column *c,
                                      int64_t number)
{
    char text[24];
    if (number == KEYED_NULL) {
        write_builder_put_null(b, c);
    } else if (value_is_long(c->type)) {
        write_builder_put_long(b, c, keyed_text(number, text));
    } else {
        write_builder_put_word(b, c, keyed_word(c->type, number));
    }
}

UNUSED_OK static void make_keyed_request(struct buf *request, const struct table *t,
                                         const struct keyed_row *rows, size_t count)
{
    struct write_builder b;
    REQUIRE(t->column_count <= KEYED_VALUES_MAX + 1);
    write_builder_init(&b, t->column_count);
    write_builder_set_table(&b, bytes_str("d"), bytes_str(t->name), 0);
    write_builder_add_tag(&b, bytes_str(TABLE_ROW_BLOCK_NAME));
    for (size_t i = 0; i < t->column_count; i++) {
        (void)write_builder_add_column(&b, bytes_str(t->columns[i].name), t->columns[i].type);
    }
    for (size_t row = 0; row < count; row++) {
        char block[24];
        (void)snprintf(block, sizeof block, "%" PRId64, rows[row].row_id / ROW_IDS_PER_SERIES);
        write_builder_put_tag(&b, bytes_str(block));
        write_builder_put_word(&b, &b.columns[0], (uint64_t)rows[row].row_id);
        for (size_t i = 1; i < t->column_count; i++) {
            put_keyed_value(&b, &b.columns[i], rows[row].values[i - 1]);
        }
        write_builder_end_row(&b);
    }
    write_builder_encode(&b, request);
    write_builder_deinit(&b);
}

/* Without old rows an insert, and without new rows a delete. */
UNUSED_OK static void step_keyed(struct buf *steps, const struct table *t,
                                 const struct keyed_row *old_rows, const struct keyed_row *new_rows,
                                 size_t count)
{
    struct buf requests[2] = {{0}, {0}};
    struct buf body = {0};
    step_basis(steps, (struct basis){.table_version = t->version});
    if (new_rows != NULL) {
        make_keyed_request(&requests[1], t, new_rows, count);
    }
    if (old_rows == NULL) {
        end_step(steps, STEP_WRITE, &requests[1]);
        return;
    }
    make_keyed_request(&requests[0], t, old_rows, count);
    row_change_put(&body, &(struct row_change){bytes_str("d"), bytes_str(t->name), count,
                                               buf_bytes(&requests[0]), buf_bytes(&requests[1]),
                                               t->precision});
    end_step(steps, new_rows != NULL ? STEP_UPDATE_ROWS : STEP_REMOVE_ROWS, &body);
    buf_deinit(&requests[0]);
    buf_deinit(&requests[1]);
}

UNUSED_OK static void commit_keyed(struct fixture *f, const char *table,
                                   const struct keyed_row *old_rows,
                                   const struct keyed_row *new_rows, size_t count)
{
    struct buf steps = {0};
    step_keyed(&steps, table_named(f, table), old_rows, new_rows, count);
    EXPECT_OK(commit_steps(f, &steps));
}

/* Row number n has the id n, the name and the time n % 100, and n as x. */
UNUSED_OK static struct keyed_row numbered_row(int64_t n)
{
    return (struct keyed_row){FIRST_ROW_ID + n, {n, n % 100, n, n % 100, KEYED_NULL, KEYED_NULL}};
}

/* The rows of numbered_row() from 'first' up to before 'end'. */
UNUSED_OK static void step_numbered(struct buf *steps, const struct table *t, int64_t first,
                                    int64_t end)
{
    struct keyed_row *rows = mem_array((size_t)(end - first), sizeof *rows);
    for (int64_t n = first; n < end; n++) {
        rows[n - first] = numbered_row(n);
    }
    step_keyed(steps, t, NULL, rows, (size_t)(end - first));
    mem_free(rows);
}

UNUSED_OK static void insert_numbered(struct fixture *f, const char *table, int64_t first,
                                      int64_t end)
{
    struct buf steps = {0};
    step_numbered(&steps, table_named(f, table), first, end);
    EXPECT_OK(commit_steps(f, &steps));
}

UNUSED_OK static void step_truncate(struct buf *steps, const struct table *t)
{
    struct buf body = {0};
    step_basis(steps, (struct basis){.table_version = t->version});
    transaction_put_change(&body, &(struct series_change){.database = bytes_str("d"),
                                                          .table = bytes_str(t->name),
                                                          .all_series = true,
                                                          .first = INT64_MIN,
                                                          .last = INT64_MAX});
    end_step(steps, STEP_DELETE, &body);
}

/* Before the first lookup of an open state, and while no view is pinned. */
UNUSED_OK static void limit_key_cache(struct fixture *f, size_t size)
{
    key_cache_close(f->db->key_cache);
    f->db->key_cache = key_cache_new(size);
}

/* Before the first lookup, and after limit_key_cache(). */
UNUSED_OK static void page_keys(struct fixture *f, bool is_forced)
{
    *key_cache_space(f->db->key_cache) =
        (struct key_space){.io = f->io, .dir = "spill", .is_forced = is_forced};
}

/* 'second' may be NULL. */
UNUSED_OK static struct key_fields fields_named(const struct table *t, const char *first,
                                                const char *second)
{
    return key_fields_of(
        t, &(struct constraint){.fields = {first, second}, .field_count = second != NULL ? 2 : 1});
}

/* Replaces 'key' by that of one number for each field. */
UNUSED_OK static struct bytes keyed_key(const struct table *t, const struct key_fields *fields,
                                        const int64_t *numbers, struct buf *key)
{
    buf_reset(key);
    for (size_t i = 0; i < fields->count; i++) {
        char text[24];
        enum value_type type = table_field(t, fields->indexes[i]).type;
        if (value_is_long(type)) {
            key_put_long(key, keyed_text(numbers[i], text));
        } else {
            key_put_word(key, type, keyed_word(type, numbers[i]));
        }
    }
    return buf_bytes(key);
}

#endif
