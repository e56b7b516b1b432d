/* SPDX-License-Identifier: Apache-2.0 */
/* Batches buckets into records, and records into commits. */
#include "sql/dml/buckets/bucket_writer.h"

#include "base/check.h"
#include "sql/dml/buckets/bucket_changes.h"

static void commit_change(struct bucket_writer *w)
{
    struct sql_execution *x = w->x;
    sql_put_bucket_change(&w->change, w->view, (struct rollup_change){.action = ROLLUP_LOAD});
    if (w->commit == NULL) {
        CHECK(w->pace == NULL); /* no series of an open transaction can retire */
        (void)sql_transaction_change_buckets(x->transaction, x->context, w->view, &w->change);
        return;
    }
    do {
        w->commit(w, buf_bytes(&w->change));
    } while (sql_failed(x->context) && w->pace != NULL && copy_pace_await_room(w->pace, x));
}

static void end_change(struct bucket_writer *w)
{
    if (w->record_count > 0 && !sql_failed(w->x->context)) {
        commit_change(w);
        w->loaded_count += sql_failed(w->x->context) ? 0 : w->pending_count;
        if (w->pace != NULL) {
            copy_pace_leave_room(w->pace, w->x);
        }
    }
    buf_reset(&w->change);
    w->record_count = 0;
    w->pending_count = 0;
}

static void end_record(struct bucket_writer *w)
{
    size_t head_size = w->head_size;
    if (head_size > 0) {
        w->head_size = 0;
        bucket_writer_put_record(w, buf_bytes(&w->record));
        w->record.size = head_size;
    }
}

struct buf *bucket_writer_begin_series(struct bucket_writer *w, int64_t frozen)
{
    end_record(w);
    buf_reset(&w->record);
    rollup_record_begin(&w->record, &w->view->declared.rollup, frozen);
    w->word_count = rollup_word_count(&w->view->declared.rollup);
    return &w->record;
}

void bucket_writer_put(struct bucket_writer *w, struct bucket_words b)
{
    CHECK(w->record.size > 0);
    CHECK(b.words != NULL || b.strings.size == 0);
    if (w->head_size == 0) {
        w->head_size = w->record.size;
        w->before = INT64_MIN;
    }
    rollup_run_put(&w->record, &w->before, b.start, b.words, w->word_count);
    buf_put_bytes(&w->record, b.strings);
    w->pending_count++;
    if (w->record.size - w->head_size >= ROLLUP_RECORD_SIZE) {
        end_record(w);
    }
}

void bucket_writer_put_record(struct bucket_writer *w, struct bytes record)
{
    CHECK(w->head_size == 0);
    if (record.size == 0) {
        return;
    }
    rollup_change_put_record(&w->change, record);
    w->record_count++;
    if (w->change.size >= (w->change_size > 0 ? w->change_size : LIMIT_MIB) ||
        (w->pace != NULL && w->record_count == w->pace->slice_series)) {
        end_change(w);
    }
}

void bucket_writer_put_gap(struct bucket_writer *w, const struct table *t,
                           const struct rollup_gap *gap, bool closes)
{
    end_record(w);
    buf_reset(&w->record);
    rollup_gap_put_record(&w->record, gap, t, closes);
    bucket_writer_put_record(w, buf_bytes(&w->record));
    buf_reset(&w->record);
}

void bucket_writer_end(struct bucket_writer *w)
{
    end_record(w);
    end_change(w);
    buf_deinit(&w->record);
    buf_deinit(&w->change);
}
