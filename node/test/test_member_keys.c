/* SPDX-License-Identifier: Apache-2.0 */
/* When a node prepares paged indexes. cluster-tests/sql/paged_keys.py has real tables. */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"
#include "tsdb/query/key_paging.h"

TEST(member_keys, a_build_yields_to_a_long_read_and_is_repeated_after_it)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1s"));
    solo_fill(&s, 10);
    solo_run(&s, 20000);
    struct member *m = s.member;
    struct key_space *space = key_paging_space(m->db);
    EXPECT(space->reserve > 0);
    space->is_forced = true;
    m->keys.poll_ms = 0;
    member_keys_tick(m);
    EXPECT(!m->keys.job_is_out); /* there is no new checkpoint */

    member_keys_loaded(m);
    m->keys.poll_ms = 0;
    member_keys_tick(m);
    EXPECT(m->keys.job_is_out);
    EXPECT(member_long_read_begin(m));
    member_keys_tick(m);
    EXPECT(m->keys.stops);
    solo_run(&s, 1000);
    EXPECT_UINT(m->keys.prepared_index, 0);

    member_long_read_end(m);
    solo_run(&s, 1000);
    EXPECT(!m->keys.stops);
    EXPECT_UINT(m->keys.prepared_index, member_control(m)->checkpoint_index);
    EXPECT_UINT(m->snapshot.views, 0);
    solo_close(&s);
}
