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
    /* Thousandths of the checkpoint interval that a checkpoint may take. */
    unsigned completion_target;
    uint64_t wal_size_max;
    uint64_t slot_size_max; /* bytes of Raft log kept for slow replicas */
    uint64_t segments_kept; /* segments of the Raft log that are always kept */
    /* Limit on the bytes of rows in memory; reaching half of it starts a checkpoint. */
    uint64_t memory_size_max;
    unsigned wal_compression; /* enum packed_method for the entries that this node proposes */
    uint64_t writer_delay_ms; /* an acknowledged write is synced after this long */
    uint64_t scrub_rate;      /* bytes per second; 0: off */
    /* Time between the starts of two scrubber rounds; 0: only a short pause. */
    uint64_t scrub_period_ms;
    uint64_t snapshot_rate; /* bytes per second sent; 0: no limit */
};

/* Copies all settings from the tsdb, which must be idle. */
void member_load_settings(struct member *m);
/* Settings changed, by an entry or a snapshot. Updates the control file and
 * notifies the host. */
void member_settings_applied(struct member *m);
/* Refuses requests that this node's commit path cannot honour. Returns ERR_STATE for setting fsync
 * = off with Raft. Returns ERR_INVALID for a synced commit without a log, because ERR_STATE would
 * invite the client to retry. */
MUST_CHECK enum err_code member_settings_allow(const struct member *m,
                                               const struct command *command,
                                               const struct member_request *r, struct err *e);
/* The node is standalone and does not sync its commits. */
bool member_fsync_is_off(const struct member *m);
/* Updates the member's copy of the settings after a SET_SETTING command was applied. */
void member_apply_setting(struct member *m, const struct command *command, uint64_t index);
/* Likewise, after the entry at 'index' has raised the cluster version to 7. */
void member_upgrade_settings(struct member *m, uint64_t index);
/* Whether a user has set the WAL level, so that it stays when the cluster version rises. */
bool member_is_level_chosen(const struct member *m);

#endif
