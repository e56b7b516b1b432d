/* SPDX-License-Identifier: Apache-2.0 */
/* Telling a hung disk from a slow one. */
#include "node/member/member_jobs.h"
#include "node/test/solo.h"
#include "testkit/test.h"

enum { ROWS = 20, DISK_HANG_MS = 2100, TIMEOUT_MS = 10000 };

TEST(member_jobs, a_disk_that_hangs_for_the_disk_timeout_ends_the_node_with_the_reason)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1, .disk_timeout_ms = TIMEOUT_MS});
    solo_fill(&s, ROWS);
    s.hold[LANE_LOG] = true;
    EXPECT_ERR(solo_write(&s, 500), ERR_DEADLINE);
    solo_run(&s, DISK_HANG_MS);
    EXPECT(member_state(s.member) == MEMBER_STANDALONE);
    solo_run(&s, TIMEOUT_MS - DISK_HANG_MS);
    EXPECT(member_state(s.member) == MEMBER_STOPPING);
    EXPECT(!s.stopped); /* its job is still out */
    s.hold[LANE_LOG] = false;
    solo_run(&s, 100);
    EXPECT(s.stopped);
    EXPECT_INT(s.exit_code, 1);
    EXPECT_CONTAINS(s.reason, "has not finished a write");
    solo_end(&s);
    solo_close(&s);
}

/* All that waits is given back in one piece, when it is on a slow disk. */
TEST(member_jobs, a_disk_that_works_through_a_long_queue_is_not_taken_for_one_that_hangs)
{
    enum { SYNCS = 5 };
    struct solo s;
    struct solo_ask asks[SYNCS] = {0};
    struct job_queue worked = {0};
    struct job *job;
    solo_open(&s, (struct solo_options){.wal_level = 1, .disk_timeout_ms = MEMBER_DISK_STALL_MS});
    solo_fill(&s, ROWS);
    s.hold[LANE_LOG] = true;
    for (size_t i = 0; i < SYNCS; i++) {
        solo_ask_write(&s, 500 + (int64_t)i, &asks[i]);
        solo_run(&s, DISK_HANG_MS / 2);
        while ((job = job_queue_pop(&s.lanes[LANE_LOG])) != NULL) {
            job->work(job);
            job_queue_push(&worked, job);
        }
        storage_sync(s.storage);
    }
    EXPECT(member_state(s.member) == MEMBER_STANDALONE);
    EXPECT(!asks[0].answered);
    while ((job = job_queue_pop(&worked)) != NULL) {
        job->done(job);
    }
    s.hold[LANE_LOG] = false;
    solo_run(&s, 100);
    EXPECT(asks[0].answered && asks[SYNCS - 1].answered);
    solo_close(&s);
}

/* After SIGSTOP and SIGCONT all clocks have jumped; the disk is not to blame. */
TEST(member_jobs, a_process_that_was_stopped_does_not_blame_its_disk)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1, .disk_timeout_ms = MEMBER_DISK_STALL_MS});
    solo_fill(&s, ROWS);
    s.hold[LANE_LOG] = true;
    EXPECT_ERR(solo_write(&s, 500), ERR_DEADLINE);
    s.now_ms += 60000;
    solo_run(&s, 0);
    EXPECT(member_state(s.member) == MEMBER_STANDALONE);
    s.hold[LANE_LOG] = false;
    EXPECT_OK(solo_write(&s, 501));
    solo_close(&s);
}
