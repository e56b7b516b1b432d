/* SPDX-License-Identifier: Apache-2.0 */
/* Requests one range of a checkpoint file from one peer, and repeats the request
 * until the peer responds or is given up. member_snapshot_send.c serves it. All
 * cluster versions understand these messages. */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_FETCH_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_FETCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/member/checkpoint/fetch_ahead.h"
#include "node/member/member.h"
#include "node/member/member_peer.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "tsdb/tsdb_install.h"

struct member_fetch {
    /* The caller sets the fields from peer_id to size. */
    uint64_t peer_id;
    char part[TSDB_NAME_SIZE]; /* the file name; "": the manifest of checkpoint 'index' */
    uint64_t index;
    enum fetch_reader reader;
    uint64_t file_size; /* how far to read ahead; 0: not at all */
    uint64_t offset;
    size_t size; /* 1 to LIMIT_CHUNK_SIZE_MAX */

    uint64_t token;   /* identifies the request in flight, also across resends; 0: none */
    uint64_t send_ms; /* when to resend the request */
    uint64_t give_up_ms;
};

enum fetch_outcome {
    FETCH_NOT_OURS, /* the response belongs to another request */
    FETCH_GOES_ON,  /* the peer is busy or the response was garbled: the tick asks again */
    FETCH_ENDED,    /* the response has a prefix of the range, or no data, or the flag 'gone' */
};

/* Lists the connected members of our cluster and returns their count. */
size_t member_fetch_peers(const struct member *m, uint64_t ids[MEMBER_PEERS_MAX]);

void member_fetch_start(struct member *m, struct member_fetch *f);
/* Call it until the fetch has ended. False: the peer is disconnected or does
 * not respond, which ends the fetch. */
bool member_fetch_tick(struct member *m, struct member_fetch *f);
enum fetch_outcome member_fetch_take(struct member *m, struct member_fetch *f, uint64_t peer_id,
                                     const Tidemark__Peer__V1__FetchAnswer *answer);

/* Tells a peer that its copy of a part is corrupt, so that it repairs its own. */
void member_fetch_report_corrupt(struct member *m, uint64_t peer_id, const char *part);

#endif
