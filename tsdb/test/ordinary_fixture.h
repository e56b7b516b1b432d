/* SPDX-License-Identifier: Apache-2.0 */
/* Ordinary tables for tests. Each has the columns id (int64) and name (string), in database d. */
#ifndef TIDEMARK_TSDB_TEST_ORDINARY_FIXTURE_H
#define TIDEMARK_TSDB_TEST_ORDINARY_FIXTURE_H

#include "proto/table_steps.h"
#include "proto/write_builder.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture_steps.h"

/* Not finished. */
UNUSED_OK static struct table *draft_ordinary(const char *name, uint64_t id)
{
    struct table *t = table_edit_new(TABLE_ORDINARY, "d", name);
    t->id = id;
    (void)table_edit_add_column(t, "id", VALUE_INT64);
    (void)table_edit_add_column(t, "name", VALUE_STRING);
    return t;
}

UNUSED_OK static struct table *finished(struct table *t)
{
    struct err e;
    REQUIRE_OK(table_finish(t, &e));
    return t;
}

UNUSED_OK static void add_key(struct table *t, enum constraint_kind kind, const char *name,
                              uint64_t parent_id)
{
    (void)table_edit_add_constraint(t, &(struct constraint){.kind = kind,
                                                            .name = name,
                                                            .fields = {"id"},
                                                            .field_count = 1,
                                                            .parent_id = parent_id,
                                                            .parent_key = parent_id != 0 ? 1 : 0});
}

/* Either table may be NULL. Takes 'added', which is not finished. */
UNUSED_OK static void step_exchange(struct buf *steps, const struct table *removed,
                                    struct table *added)
{
    struct buf encoded = {0};
    struct buf body = {0};
    if (added != NULL) {
        table_encode(finished(added), &encoded);
    }
    definition_step_put(
        &body, &(struct definition_step){.removed_id = removed != NULL ? removed->id : 0,
                                         .removed_version = removed != NULL ? removed->version : 0,
                                         .added = buf_bytes(&encoded)});
    end_step(steps, STEP_DEFINITION, &body);
    buf_deinit(&encoded);
    table_unref(added);
}

UNUSED_OK static void step_basis(struct buf *steps, struct basis basis)
{
    struct buf body = {0};
    basis_put(&body, &basis);
    end_step(steps, STEP_BASIS, &body);
}

UNUSED_OK static void make_ordinary_row(struct buf *request, const char *table, int64_t row_id,
                                        int64_t id)
{
    struct write_builder b;
    char block[24];
    write_builder_init(&b, 2);
    write_builder_set_table(&b, bytes_str("d"), bytes_str(table), 0);
    write_builder_add_tag(&b, bytes_str(TABLE_ROW_BLOCK_NAME));
    struct built_column *first =
        write_builder_add_column(&b, bytes_str(TABLE_ROW_ID_NAME), VALUE_INT64);
    struct built_column *second = write_builder_add_column(&b, bytes_str("id"), VALUE_INT64);
    (void)snprintf(block, sizeof block, "%" PRId64, row_id / ROW_IDS_PER_SERIES);
    write_builder_put_tag(&b, bytes_str(block));
    write_builder_put_word(&b, first, (uint64_t)row_id);
    write_builder_put_word(&b, second, (uint64_t)id);
    write_builder_end_row(&b);
    write_builder_encode(&b, request);
    write_builder_deinit(&b);
}

UNUSED_OK static void step_insert(struct buf *steps, const char *table, uint32_t version,
                                  int64_t row_id, int64_t id)
{
    struct buf request = {0};
    step_basis(steps, (struct basis){.table_version = version});
    make_ordinary_row(&request, table, row_id, id);
    end_step(steps, STEP_WRITE, &request);
}

UNUSED_OK static enum err_code control_table(struct fixture *f, struct table_control control)
{
    struct buf body = {0};
    table_control_put(&body, &control);
    enum err_code code = apply_body(f, COMMAND_TABLE_CONTROL, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* Creates the table "hidden" under lease 8, with one row. Returns the index of its closure. */
UNUSED_OK static uint64_t fill_hidden(struct fixture *f, uint64_t id)
{
    struct buf encoded = {0};
    struct buf steps = {0};
    struct table *hidden = finished(draft_ordinary("hidden", id));
    table_encode(hidden, &encoded);
    table_unref(hidden);
    EXPECT_OK(control_table(f, (struct table_control){.action = CONTROL_BEGIN_FILLING,
                                                      .lease = 8,
                                                      .added = buf_bytes(&encoded)}));
    buf_deinit(&encoded);
    uint64_t closed_index = f->index;
    step_insert(&steps, "hidden", 1, 1024, 1);
    EXPECT_OK(commit_steps(f, &steps));
    return closed_index;
}

/* Not finished. */
UNUSED_OK static struct table *draft_sequence(const char *name, uint64_t id)
{
    struct table *t = table_edit_new(TABLE_SEQUENCE, "d", name);
    t->id = id;
    t->declared.sequence =
        (struct sequence_options){.start = 1, .increment = 1, .minimum = 1, .maximum = 1000};
    return t;
}

/* NULL: there is none. */
UNUSED_OK static const struct table *table_named(const struct fixture *f, const char *name)
{
    struct table *t = NULL;
    (void)!catalog_find(f->db->versions.current->catalog, bytes_str("d"), bytes_str(name), &t,
                        NULL);
    return t;
}

UNUSED_OK static void checkpoint_and_restart(struct fixture *f)
{
    struct tsdb_checkpoint written;
    EXPECT_OK(checkpoint(f, &written));
    restart(f);
}

enum { ID_OF_O = 2 };

/* At cluster version 3, with the replacing table m and the ordinary table o. */
UNUSED_OK static struct fixture fixture_open_ordinary(void)
{
    struct fixture f = fixture_open(false);
    struct buf steps = {0};
    EXPECT_OK(raise_cluster_version(&f, 3));
    struct table *t = draft_ordinary("o", ID_OF_O);
    add_key(t, CONSTRAINT_PRIMARY_KEY, "o_pkey", 0);
    step_exchange(&steps, NULL, t);
    EXPECT_OK(commit_steps(&f, &steps));
    return f;
}

#endif
