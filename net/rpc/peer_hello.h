/* SPDX-License-Identifier: Apache-2.0 */
/* The handshake messages of proto/tidemark/peer/v1/peer.proto, as fixed-size structs. A Hello
 * identifies a node, and a Welcome accepts or rejects it.
 *
 * The decoders accept untrusted bytes, and return ERR_CORRUPT if they are malformed. */
#ifndef TIDEMARK_RPC_PEER_HELLO_H
#define TIDEMARK_RPC_PEER_HELLO_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "proto/succession_notice.h"

enum { PEER_PROTOCOL = 1, PEER_VERSION_SIZE_MAX = 63 };

struct peer_hello {
    uint32_t protocol;      /* PEER_PROTOCOL; set by peer_net */
    uint64_t cluster_id;    /* 0: the node has no cluster yet */
    uint64_t directory_id;  /* the node's Raft id; never 0 */
    uint64_t start_counter; /* incremented durably each time the node starts */
    uint64_t nonce;         /* random; chosen each time the node starts */
    uint64_t known_counter; /* the earlier start whose nonce the receiver asked for; 0: not asked */
    uint64_t known_nonce;   /* the nonce of start known_counter; 0: not asked, or forgotten */
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];   /* where the node listens for peers */
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1]; /* where the node serves gRPC */
    char version[PEER_VERSION_SIZE_MAX + 1];         /* the program's release */
    /* The cluster versions at which the program serves. */
    uint32_t cluster_version_min;
    uint32_t cluster_version_max;
    struct succession_notice notice; /* of the newest recovery that the node knows */
    /* The node would commit alone, and serves nobody until its peers have confirmed it. */
    bool is_asking;
};

/* Why a hello was not accepted. */
struct peer_refusal {
    char reason[256];      /* human-readable text */
    bool removed;          /* the rejected node was removed from the cluster */
    bool unproven;         /* the rejected node no longer has the nonce that was requested */
    bool foreign;          /* the rejected node belongs to another cluster */
    bool rolled_back;      /* a voter has seen a later start of the rejected node */
    uint64_t seen_counter; /* with rolled_back: the counter of that later start */
    uint64_t seen_nonce;
    /* Identifies the rejected run of the node, so that a delayed rejection cannot affect a later
     * run. */
    uint64_t directory_id;
    uint64_t start_counter;
    uint64_t nonce;
    struct succession_notice notice; /* that of the refusing node */
};

struct peer_welcome {
    bool accepted;
    bool duplicate; /* not accepted, because the two nodes already have a link */
    /* If not 0, the start_counter of an earlier run of the peer. The decision waits until the
     * peer sends the nonce of that run. */
    uint64_t ask_nonce_of;
    struct peer_refusal refusal;
    bool has_hello;
    struct peer_hello hello; /* the responding node's identity */
};

void peer_hello_encode(const struct peer_hello *h, struct buf *out);
MUST_CHECK enum err_code peer_hello_decode(struct bytes b, struct peer_hello *out, struct err *e);
void peer_welcome_encode(const struct peer_welcome *w, struct buf *out);
MUST_CHECK enum err_code peer_welcome_decode(struct bytes b, struct peer_welcome *out,
                                             struct err *e);

#endif
