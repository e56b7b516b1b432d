/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics that tell how well a node's data is protected against a disaster. */
#include "node/archive/archiver.h"
#include "node/member/member_protection.h"
#include "node/member/member_settings.h"
#include "node/service/metrics_text.h"
#include "node/service/service_internal.h"

static void put_gauge(struct buf *out, const char *name, const char *help, uint64_t value)
{
    metrics_text_family(out, name, METRICS_GAUGE, help);
    metrics_text_uint(out, name, (struct metrics_label){0}, value);
}

static void put_recovery_point(struct buf *out, uint64_t ms)
{
    static const char name[] = "tidemark_recovery_point_seconds";
    metrics_text_family(
        out, name, METRICS_GAUGE,
        "This node has every write that was acknowledged more than this long ago; +Inf: unknown.");
    if (ms == UINT64_MAX) {
        buf_printf(out, "%s +Inf\n", name);
    } else {
        metrics_text_us(out, name, (struct metrics_label){0}, ms * 1000);
    }
}

void service_protection_metrics(const struct service *s, struct buf *out)
{
    const struct member *m = s->member;
    put_recovery_point(out, member_recovery_point_ms(m));
    put_gauge(out, "tidemark_voters_empty",
              "Voters that have come back with an empty data directory.",
              member_empty_voter_count(m));
    put_gauge(out, "tidemark_sole_voter",
              "1: this node commits alone, although --peers names several nodes.",
              member_lacks_voters(m));
    put_gauge(out, "tidemark_unsynced", "1: fsync is off, or ts.wal.wal_level is 0.",
              member_fsync_is_off(m) ||
                  (member_state(m) == MEMBER_STANDALONE && member_wal_level(m) == WAL_LEVEL_OFF));
    /* A node that has applied nothing does not know whether the archive is on. */
    put_gauge(out, "tidemark_archive_configured",
              "1: this node has data, and --archive-dir or archive_command is set.",
              archiver_has_place(m) && member_applied_index(m) > 0);
}
