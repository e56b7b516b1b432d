/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the steps of transactions for tables like d.m of fixture.h. Every series has rack 1. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_STEPS_H
#define TIDEMARK_TSDB_TEST_FIXTURE_STEPS_H

#include "base/random.h"
#include "proto/row_change.h"
#include "tsdb/catalog/series.h"
#include "tsdb/test/fixture.h"

/* With the tables d.m and d.n, at cluster version 2. */
UNUSED_OK static struct fixture fixture_open_two(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(create_table(&f, "n"));
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2));
    return f;
}

UNUSED_OK static void end_step(struct buf *steps, enum step_kind kind, struct buf *body)
{
    transaction_put_step(steps, &(struct step){kind, buf_bytes(body)});
    buf_deinit(body);
}

UNUSED_OK static void step_write(struct buf *steps, const char *table, const char *tags,
                                 const char *rows)
{
    struct buf body = {0};
    make_write_request(&body, table, tags, rows);
    end_step(steps, STEP_WRITE, &body);
}

/* Of the series of 'host' in d.m; NULL: of all. */
UNUSED_OK static void put_series_change(struct buf *body, const char *host, int64_t first,
                                        int64_t last)
{
    transaction_put_change(body, &(struct series_change){.database = bytes_str("d"),
                                                         .table = bytes_str("m"),
                                                         .all_series = host == NULL,
                                                         .first = first,
                                                         .last = last});
    if (host != NULL) {
        static const uint8_t rack[8] = {1};
        struct buf key = {0};
        tags_put(&key, 0, bytes_str(host));
        tags_put(&key, 1, bytes_of(rack, sizeof rack));
        transaction_put_key(body, buf_bytes(&key));
        buf_deinit(&key);
    }
}

UNUSED_OK static void step_delete(struct buf *steps, const char *host, int64_t first, int64_t last)
{
    struct buf body = {0};
    put_series_change(&body, host, first, last);
    end_step(steps, STEP_DELETE, &body);
}

/* 'value' "-": null. */
UNUSED_OK static void step_tag(struct buf *steps, const char *host, const char *tag,
                               const char *value)
{
    struct buf body = {0};
    struct bytes text = bytes_str(value);
    put_series_change(&body, host, 0, 0);
    transaction_put_tag(&body, tag, strcmp(value, "-") == 0 ? NULL : &text);
    end_step(steps, STEP_SET_TAGS, &body);
}

/* Of d.m. 'new_rows' NULL: removes the rows. Every row ends with a newline. */
UNUSED_OK static void step_rows(struct buf *steps, const char *tags, const char *old_rows,
                                const char *new_rows)
{
    struct buf requests[2] = {{0}, {0}};
    struct buf body = {0};
    uint64_t count = 0;
    for (const char *at = old_rows; *at != '\0'; at++) {
        count += *at == '\n' ? 1 : 0;
    }
    make_write_request(&requests[0], "m", tags, old_rows);
    if (new_rows != NULL) {
        make_write_request(&requests[1], "m", tags, new_rows);
    }
    row_change_put(&body,
                   &(struct row_change){bytes_str("d"), bytes_str("m"), count,
                                        buf_bytes(&requests[0]), buf_bytes(&requests[1]), 3});
    end_step(steps, new_rows != NULL ? STEP_UPDATE_ROWS : STEP_REMOVE_ROWS, &body);
    buf_deinit(&requests[0]);
    buf_deinit(&requests[1]);
}

/* Applies the steps as a transaction, and frees them. */
UNUSED_OK static enum err_code commit_steps(struct fixture *f, struct buf *steps)
{
    enum err_code code = apply_body(f, COMMAND_TRANSACTION, buf_bytes(steps));
    buf_deinit(steps);
    return code;
}

/* Commits one step of step_rows(). */
UNUSED_OK static enum err_code change_rows(struct fixture *f, const char *tags,
                                           const char *old_rows, const char *new_rows)
{
    struct buf steps = {0};
    step_rows(&steps, tags, old_rows, new_rows);
    return commit_steps(f, &steps);
}

/* Closes the state, and opens it at its last checkpoint, which must be the last entry. */
UNUSED_OK static void restart(struct fixture *f)
{
    tsdb_close(f->db);
    REQUIRE_OK(open_at(f, f->index));
}

/* Appends a random step on d.m, and applies the equivalent single command to 'model'. */
UNUSED_OK static void add_random_step(struct random *r, struct buf *steps, struct fixture *model)
{
    static const char *const ups[] = {"true", "false", "-"};
    const char host[] = {(char)('a' + random_below(r, 6)), '\0'};
    const char *up = ups[random_below(r, 3)];
    int64_t time = (int64_t)random_below(r, 8);
    uint64_t choice = random_below(r, 8);
    if (choice == 0) {
        bool all = random_chance(r, 1, 3);
        int64_t last = time + (int64_t)random_below(r, 4);
        step_delete(steps, all ? NULL : host, time, last);
        EXPECT_OK(delete_rows(model, all ? NULL : "host", host, time, last + 1));
    } else if (choice == 1) {
        step_tag(steps, host, "up", up);
        EXPECT_OK(set_tag(model, "host", host, "up", up));
    } else if (choice >= 6) { /* the model deletes the row, and for an update writes it again */
        char tags[32];
        char row[48];
        (void)snprintf(tags, sizeof tags, "%s 1 %s", host, up);
        (void)snprintf(row, sizeof row, "%d - 0.25 - -\n", (int)time);
        step_rows(steps, tags, row, choice == 6 ? row : NULL);
        EXPECT_OK(delete_rows(model, "host", host, time, time + 1));
        EXPECT_OK(choice == 6 ? put(model, tags, row) : ERR_OK);
    } else {
        char tags[32];
        char rows[96];
        (void)snprintf(tags, sizeof tags, "%s 1 %s", host, up);
        (void)snprintf(rows, sizeof rows, "%d %d - - -\n%d - 0.5 - s%d\n", (int)time,
                       (int)random_below(r, 100), (int)random_below(r, 8), (int)choice);
        step_write(steps, "m", tags, rows);
        EXPECT_OK(put(model, tags, rows));
    }
}

/* Two equal states with the dedup rule number seed % 3, and random rows in parts and in memory. */
UNUSED_OK static void open_random_pair(struct random *r, uint64_t seed, struct fixture *f,
                                       struct fixture *model)
{
    static const char *const rules[] = {"override", "merge", "discard"};
    *f = fixture_open_two();
    *model = fixture_open_two();
    EXPECT_OK(set_setting(f, "ts.dedup.rule", rules[seed % 3]));
    EXPECT_OK(set_setting(model, "ts.dedup.rule", rules[seed % 3]));
    for (int round = 0; round < 2; round++) {
        struct buf steps = {0};
        EXPECT_OK(checkpoint(f, NULL));
        EXPECT_OK(checkpoint(model, NULL));
        for (uint64_t n = random_below(r, 6); n > 0; n--) {
            add_random_step(r, &steps, model);
        }
        EXPECT_OK(commit_steps(f, &steps));
    }
}

#endif
