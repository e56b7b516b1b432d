/* SPDX-License-Identifier: Apache-2.0 */
/* The member's copy of the replicated settings. The loop thread cannot read the
 * tsdb while entries are applied, so it applies each change to this copy too. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_SETTINGS_H
#define TIDEMARK_NODE_MEMBER_MEMBER_SETTINGS_H

#include <stdint.h>

#include "node/member/member.h"

struct settings;

struct member_settings {
    struct settings *values; /* all settings; the fields below cache some */
    unsigned wal_level;
    bool fsync;
    unsigned heartbeat_ms;
    unsigned election_ms;
    uint64_t checkpoint_interval_ms;
    unsigned completion_target; /* thousandths of the interval that a checkpoint may take */
    uint64_t wal_size_max;
    uint64_t slot_size_max;   /* bytes of Raft log kept for slow replicas */
    uint64_t segments_kept;   /* of the Raft log, kept in any case */
    uint64_t memory_size_max; /* bytes of rows in memory; half of it starts a checkpoint */
    unsigned wal_compression; /* enum packed_method of the entries made here */
    uint64_t writer_delay_ms; /* an acknowledged write is synced after this long */
    uint64_t scrub_rate;      /* bytes per second; 0: off */
    uint64_t scrub_period_ms; /* between the starts of two rounds; 0: only a short pause */
    uint64_t snapshot_rate;   /* bytes per second sent; 0: no limit */
};

/* Copies all settings from the tsdb, which must be idle. */
void member_load_settings(struct member *m);
/* Settings changed, by an entry or a snapshot. Updates the control file and
 * notifies the host. */
void member_settings_applied(struct member *m);
/* Refuses what the way in which this node commits cannot honour: fsync = off with Raft, and a synced
 * commit without a log. ERR_STATE for a setting. ERR_INVALID for a
 * commit, because ERR_STATE would invite the client to retry. */
MUST_CHECK enum err_code member_settings_allow(const struct member *m,
                                               const struct command *command,
                                               const struct member_request *r, struct err *e);
/* The node is standalone and does not sync its commits. */
bool member_fsync_is_off(const struct member *m);
/* The tsdb has applied this SET_SETTING command. */
void member_apply_setting(struct member *m, const struct command *command, uint64_t index);

#endif
