/* SPDX-License-Identifier: Apache-2.0 */
/* Looks after the paged indexes of ordinary tables (tsdb/query/key_paging.h).
 *
 * After a start, every node builds the unique indexes that fit its cache. It also builds any index
 * that a reader has deferred.
 *
 * After a start and after each checkpoint, the pool builds the large indexes that writes will need.
 * A follower does so only once its own clients have used a paged index. When the disk is nearly
 * full, the files give way to the log. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_KEYS_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_KEYS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct member;

struct member_keys {
    bool job_is_out;
    atomic_bool stops; /* ends that job early */
    bool has_paged;
    bool is_warm; /* the indexes that fit the cache have been built since the state was opened */
    uint64_t prepared_index; /* the checkpoint whose parts were last prepared */
    uint64_t poll_ms;
};

/* Lets a newly opened state page its indexes. Call it before anybody reads that state. */
void member_keys_loaded(struct member *m);
void member_keys_tick(struct member *m);
void member_keys_stop(struct member *m);

#endif
