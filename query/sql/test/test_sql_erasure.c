/* SPDX-License-Identifier: Apache-2.0 */
/* What VACUUM (ERASE) refuses, and its recall. cluster-tests/erasure.py searches the files. */
#include "sql/test/changes_fixture.h"
#include "tsdb/state/db.h"
#include "tsdb/transaction/recall.h"
#include "tsdb/view.h"

TEST(sql_erasure, it_needs_a_majority_and_no_transaction)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    EXPECT_RUN(c, "VACUUM (ERASE false) a", "VACUUM");
    EXPECT_RUN(c, "VACUUM erase", "ERROR 42P01");
    EXPECT_RUN(c, "ANALYZE (ERASE)", "ERROR 42601");
    EXPECT_RUN(c, "VACUUM (ERASE) missing", "ERROR 42P01");
    EXPECT_RUN(c, "BEGIN; VACUUM (ERASE)", "BEGIN\nERROR 25001");
    RUN(c, "ROLLBACK");
    f.node.cut_off = true;
    EXPECT_RUN(c, "VACUUM (ERASE) a", "ERROR 57P03");
    EXPECT_CONTAINS(c->message, "majority");
    changes_close(&f);
}

/* Returns whether there was something to recall. */
static bool recall(struct changes *f, const char *name)
{
    struct tsdb_view *v = tsdb_view_pin(f->node.store.db);
    struct table *t = NULL;
    struct buf steps = {0};
    uint64_t series_id = 0;
    EXPECT_OK(catalog_find(v->version->catalog, bytes_str("d"), bytes_str(name), &t, NULL));
    EXPECT_OK(recall_replaced(v, t, v->index, &series_id, &steps, NULL));
    tsdb_view_unpin(v);
    bool has_steps = steps.size > 0;
    if (has_steps) {
        EXPECT_OK(apply_body(&f->node.store, COMMAND_TRANSACTION, buf_bytes(&steps)));
    }
    buf_deinit(&steps);
    return has_steps;
}

TEST(sql_erasure, a_recall_changes_no_row_and_no_key_of_an_ordinary_table)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "CREATE TABLE o (id int PRIMARY KEY, note text UNIQUE)");
    RUN(c, "INSERT INTO o VALUES (1, 'old'), (2, 'two')");
    RUN(c, "CHECKPOINT");
    /* An update leaves out its tombstone only if there are a million already, or by this switch. */
    f.node.store.db->weaken = TSDB_WEAKEN_TIME_TOMBSTONES;
    bool lacks_tombstone = db_is_weakened(f.node.store.db, TSDB_WEAKEN_TIME_TOMBSTONES);
    RUN(c, "UPDATE o SET note = 'new' WHERE id = 1");
    f.node.store.db->weaken = 0;
    RUN(c, "CHECKPOINT");
    EXPECT(recall(&f, "o") == lacks_tombstone);
    for (int i = 0; i < 2; i++) {
        EXPECT(!recall(&f, "o"));
        EXPECT_RUN(c, "SELECT * FROM o ORDER BY id", "1|new\n2|two");
        EXPECT_RUN(c, "SELECT id FROM o WHERE note = 'new'", "1");
        EXPECT_RUN(c, "INSERT INTO o VALUES (3, 'new')", "ERROR 23505");
        RUN(c, "VACUUM o");
    }
    changes_close(&f);
}
