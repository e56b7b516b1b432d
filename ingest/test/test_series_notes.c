/* SPDX-License-Identifier: Apache-2.0 */
/* The notes that a node keeps about series. */
#include "ingest/metrics/series_notes.h"

#include "testkit/test.h"

TEST(series_notes, a_full_bucket_forgets_the_oldest_times)
{
    struct series_notes notes = {0};
    struct series_note note;
    EXPECT(!series_notes_find(&notes, 0, &note));
    series_notes_put(&notes, 0, (struct series_note){1000, 7});
    for (uint32_t i = 1; i <= 100; i++) {
        series_notes_put(&notes, (uint64_t)i << 40, (struct series_note){i, i});
    }
    EXPECT(!series_notes_find(&notes, UINT64_C(1) << 40, &note));
    REQUIRE(series_notes_find(&notes, UINT64_C(99) << 40, &note));
    EXPECT_UINT(note.word, 99);
    REQUIRE(series_notes_find(&notes, 0, &note));
    EXPECT_INT(note.time_ms, 1000);
    series_notes_deinit(&notes);
}
