/* SPDX-License-Identifier: Apache-2.0 */
/* The owner of the member's hard state and control file.
 *
 * The member's other modules read both through const pointers and change them only through the
 * setters below. A setter stops the process on a change that would break a safety rule, such as a
 * term that falls or a second vote in one term.
 *
 * A setter changes memory only. The caller then calls member_put_hard() or member_put_control(), or
 * writes a copy in a job of its own on the log lane. That lane runs jobs in order, so a later job
 * sees the change on disk. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_DURABLE_H
#define TIDEMARK_NODE_MEMBER_MEMBER_DURABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "node/cluster/identity.h"
#include "node/disk/control.h"
#include "node/disk/hard_state.h"
#include "node/member/member.h"

struct member_durable;

/* Copies the hard state and the control file from the storage. */
void member_durable_open(struct member *m);
void member_durable_close(struct member *m);

/* The current values, which may not be durable yet. Borrowed until close. */
const struct hard_state *member_hard(const struct member *m);
const struct control *member_control(const struct member *m);
/* The term that is known to be durable. Only this one is reported to a
 * repairing peer (safety-rules.md C2.3). */
uint64_t member_term_durable(const struct member *m);

/* Submits a write of the current value to the log lane. */
void member_put_hard(struct member *m);
void member_put_control(struct member *m);

/* --- hard state --- */

/* Sets the Raft term and vote. 'voted_for' is 0 if the node has not voted in this term. */
void member_set_vote(struct member *m, uint64_t term, uint64_t voted_for);
/* Raises the term and clears the vote. False: the term was at least that high,
 * and nothing changed. */
bool member_raise_term(struct member *m, uint64_t term);
/* A write of the hard state with this term has completed. */
void member_set_term_durable(struct member *m, uint64_t term);
/* A log repair begins in the current term (safety-rules.md C2). */
void member_set_repair_term(struct member *m);
void member_clear_repair_term(struct member *m);
/* Once set, the id never changes. */
void member_set_cluster_id(struct member *m, uint64_t cluster_id);
MUST_CHECK enum err_code member_set_bootstrap_record(struct member *m, struct bytes record,
                                                     struct err *e);
void member_set_cluster_formed(struct member *m);
/* A configuration entry was appended. */
MUST_CHECK enum err_code member_set_pending_configuration(struct member *m, uint64_t index,
                                                          struct bytes configuration,
                                                          struct err *e);
/* A configuration entry was applied. Clears a pending one that is not newer. */
MUST_CHECK enum err_code member_set_committed_configuration(struct member *m, uint64_t index,
                                                            struct bytes configuration,
                                                            struct err *e);
/* Copies the starts from 'stored', after the log lane has raised the start counter. */
void member_set_starts(struct member *m, const struct hard_state *stored);
/* Records a peer's new start in the hard state. See identity_store(). */
MUST_CHECK enum err_code member_store_peer_start(struct member *m,
                                                 const struct identity_judgement *judgement,
                                                 const uint64_t *members, size_t member_count,
                                                 struct err *e);
/* Records that a peer has stored our start 'start_counter'. Returns true if the hard state has
 * changed. */
bool member_note_start_stored(struct member *m, uint64_t peer_id, uint64_t start_counter);

/* --- control file --- */

struct durable_checkpoint {
    uint64_t index;
    uint64_t term;
    uint64_t time_ms; /* since 1970 */
    uint64_t duration_ms;
    uint64_t size;   /* bytes written */
    bool standalone; /* the checkpoint was made without Raft */
};

/* Bootstrap: records the cluster id, the level and the first era. */
void member_set_first_era(struct member *m, enum control_log log, enum wal_level level);
/* Adopts the content of the control file that a change of the WAL level has written. */
void member_set_era(struct member *m, const struct control *stored);
/* The checkpoint index never falls, except by member_forget_checkpoint(). */
void member_set_checkpoint(struct member *m, const struct durable_checkpoint *checkpoint);
/* Resets the recorded checkpoint, because it is lost. */
void member_forget_checkpoint(struct member *m);
/* Records the settings that startup needs before it can read the replicated state (safety-rules.md
 * D3). 'mode' is the value of ts.wal.recovery_mode. Returns whether anything has changed. */
bool member_set_startup_settings(struct member *m, enum wal_level level, int64_t mode);

#endif
