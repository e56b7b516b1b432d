/* SPDX-License-Identifier: Apache-2.0 */
/* Measures outages by the gaps in this node's service, and by the last signs of life before it. */
#include "node/alerts/outage_watch.h"

#include "base/check.h"

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t greatest(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* Outages that follow each other end the wait after twice its limit, so that the rules of a cluster
 * whose leader keeps changing still run. */
static void extend_wait(struct outage_watch *w, int64_t end_ms, int64_t length_ms)
{
    CHECK(w->speed > 0);
    int64_t wait_max_ms = OUTAGE_WAIT_MS_MAX / w->speed;
    int64_t wait_ms = least(greatest(length_ms, 0) + (OUTAGE_MARGIN_MS / w->speed), wait_max_ms);
    if (end_ms >= w->resume_ms || length_ms >= wait_max_ms) {
        w->waiting_ms = greatest(w->waiting_ms, end_ms);
    }
    w->resume_ms =
        greatest(w->resume_ms, least(end_ms + wait_ms, w->waiting_ms + (2 * wait_max_ms)));
}

void outage_watch_note_commit(struct outage_watch *w, int64_t wall_ms)
{
    if (wall_ms < w->opened_wall_ms) {
        w->commit_wall_ms = greatest(w->commit_wall_ms, wall_ms);
    }
}

int64_t outage_watch_note_service(struct outage_watch *w, int64_t now_ms, int64_t wall_ms)
{
    int64_t gap_ms = w->has_served ? now_ms - w->served_ms : 0;
    if (!w->has_served) {
        w->has_served = true;
        w->first_ms = now_ms;
        w->first_wall_ms = wall_ms;
    }
    w->served_ms = now_ms;
    if (gap_ms < OUTAGE_MS_MIN) {
        return 0;
    }
    extend_wait(w, now_ms, gap_ms);
    return gap_ms;
}

int64_t outage_watch_note_disks(struct outage_watch *w, bool is_blocked, int64_t now_ms)
{
    int64_t length_ms = w->is_blocked && !is_blocked ? now_ms - w->blocked_ms : 0;
    w->blocked_ms = w->is_blocked ? w->blocked_ms : now_ms;
    w->is_blocked = is_blocked;
    if (length_ms < OUTAGE_MS_MIN) {
        return 0;
    }
    extend_wait(w, now_ms, length_ms);
    return length_ms;
}

void outage_watch_note_takeover(struct outage_watch *w, int64_t beat_wall_ms, int64_t now_ms,
                                int64_t wall_ms)
{
    if (w->has_served) {
        extend_wait(w, w->first_ms, w->first_wall_ms - greatest(w->commit_wall_ms, beat_wall_ms));
    }
    /* An overdue beat also shows that the last leader was itself still waiting. */
    extend_wait(w, now_ms, wall_ms - beat_wall_ms - OUTAGE_BEAT_MS);
}

int64_t outage_watch_wait_ms(const struct outage_watch *w, int64_t now_ms)
{
    return greatest(w->resume_ms - now_ms, 0);
}
