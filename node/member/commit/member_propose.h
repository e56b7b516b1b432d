/* SPDX-License-Identifier: Apache-2.0 */
/* The proposer batches commands into log entries, submits them, and replies to
 * each request when its entry is applied or lost. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_PROPOSE_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_PROPOSE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "node/member/commit/member_intake.h"
#include "node/member/commit/member_losses.h"
#include "node/member/commit/member_memory.h"
#include "node/member/commit/member_recall.h"
#include "node/member/commit/member_split.h"
#include "node/member/member.h"
#include "raft/configuration.h"

enum {
    MEMBER_BATCH_COMMANDS_MAX = 512, /* commands in one entry */
    MEMBER_BATCH_SIZE_MAX = 1 << 20, /* bytes at which an entry is proposed at once */
};

struct entry;
struct parsed_writes;
struct precheck;
struct proposal;

struct member_proposer {
    struct buf batch; /* the commands of the next entry */
    struct member_request *batch_requests[MEMBER_BATCH_COMMANDS_MAX];
    struct parsed_write *batch_parsed[MEMBER_BATCH_COMMANDS_MAX]; /* owned; NULL: none */
    size_t batch_count;
    bool batch_is_large; /* the batch is a single write that needs several entries */
    struct tsdb_load batch_load;
    uint64_t load_size;     /* memory that the batch and all proposals may take */
    struct proposal *first; /* open proposals, by rising index */
    struct proposal *last;
    uint64_t writes; /* writes acknowledged since the node started */
    uint64_t rows_written;
    struct member_losses losses;
    struct member_intake intake;
    struct member_memory memory;
    struct member_recall recall;
    struct member_splitter splitter;
};

/* Whether the node may propose commands of its own: it leads or is standalone. */
bool member_is_proposer(const struct member *m);
/* The same, and the state has a cluster version that this program serves. */
bool member_may_propose(const struct member *m);
/* The reason why member_serves_clients() is false. */
const char *member_why_unavailable(const struct member *m);
/* Like member_propose(), for a command that has passed the queue of member_intake.h. 'precheck' is
 * borrowed, and may be NULL. */
void member_propose_checked(struct member *m, const struct command *command,
                            struct precheck *precheck, struct member_request *r);
/* Proposes the batched commands as one entry. */
void member_propose_batch(struct member *m);
/* Proposes a command that no client waits for. */
void member_propose_own(struct member *m, enum command_kind kind, struct bytes body);
/* Proposes even while a level change holds other commands. 'r' may be NULL. */
void member_propose_now(struct member *m, const struct command *command, struct member_request *r);
/* On a standalone node, proposes the configuration as a separate entry. */
void member_propose_configuration(struct member *m, const struct configuration *c);
/* The index of the newest open proposal; 0: none. */
uint64_t member_last_proposed(const struct member *m);
/* Whether that entry was proposed here and is neither applied nor lost. */
bool member_is_open(const struct member *m, uint64_t index);

/* For each entries[i] that was proposed here, moves its parsed writes to out[i]. The caller frees
 * each list with member_drop_parsed(). The entries must be in index order. */
void member_take_parsed(struct member *m, struct entry *const *entries, size_t count,
                        struct parsed_writes *out);
void member_drop_parsed(struct parsed_writes *parsed);

/* Replies to the requests of an applied entry with its results. */
void member_resolve(struct member *m, uint64_t index, uint64_t term,
                    const struct tsdb_results *results);
/* Replies with the results that another node got for the entry. The proposal stays open. */
void member_resolve_early(struct member *m, uint64_t index, uint64_t term,
                          const struct tsdb_results *results);
/* Fails the proposals up to 'index'. A snapshot has replaced their entries, so their results are
 * unknown. */
void member_resolve_installed(struct member *m, uint64_t index);
/* Fails the proposals from 'index' on, whose entries are being replaced in the local log. Their
 * outcome is unknown: with five voters, another voter may still commit them. */
void member_lost_from(struct member *m, uint64_t index, const char *why);
/* Fails the requests of an entry that was not written because the disk is full. */
void member_refuse_proposal(struct member *m, uint64_t index, enum err_code code, const char *text);
/* The node is stopping: fails the batch with 'code' and open proposals with
 * ERR_UNKNOWN_OUTCOME. */
void member_proposer_fail_all(struct member *m, enum err_code code, const char *text);
/* As member_expire_list(), for open proposals. */
void member_proposer_expire(struct member *m, uint64_t *next);
/* Whether a command is batched, or a request waits for an open proposal. */
bool member_proposer_is_awaited(const struct member *m);
/* Nothing is batched and no proposal is open. */
bool member_proposer_is_idle(const struct member *m);
void member_proposer_close(struct member *m);
/* Asserts the invariants of the batch and the open proposals. */
void member_proposer_check(const struct member *m);

#endif
