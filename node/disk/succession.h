/* SPDX-License-Identifier: Apache-2.0 */
/* The file DIR/succession: what a node knows of a recovery, and which step of it the node has yet to
 * take (docs/internals/safety-rules-succession.md). Cluster version 6.
 *
 *   file:  crc32c u32 | protobuf fields, as numbered in succession.c
 *
 * The member records the first step and restarts. storage_open() then takes the steps:
 *
 *   NONE ─┬─► SALVAGE ─┬─► SET_ASIDE ──► INSTALL ──► NONE, with 'next' as the notice
 *         └─► JOIN ────┘
 *             SALVAGE ── fails ──► NONE, with a failure and nothing else changed */
#ifndef TIDEMARK_NODE_DISK_SUCCESSION_H
#define TIDEMARK_NODE_DISK_SUCCESSION_H

#include "io/io.h"
#include "proto/succession_notice.h"

enum succession_step {
    SUCCESSION_NONE,
    SUCCESSION_SALVAGE,   /* fill DIR/successor from this node's data */
    SUCCESSION_JOIN,      /* make DIR/successor an empty node of the successor */
    SUCCESSION_SET_ASIDE, /* move the old data to DIR/lost/before-ID */
    SUCCESSION_INSTALL,   /* move the content of DIR/successor to DIR */
};

struct succession {
    /* The node is fenced if the notice replaces its cluster. */
    struct succession_notice notice;
    enum succession_step step;
    struct succession_notice next;      /* during the steps; the salvage chooses its cluster id */
    char name[LIMIT_NAME_SIZE_MAX + 1]; /* of this node */
    uint64_t time_ms;                   /* when the node learned of the recovery, since 1970 */
    size_t address_count;
    char addresses[LIMIT_NODES_MAX][LIMIT_ADDRESS_SIZE_MAX + 1]; /* of the old members */
    /* The node has left its cluster for a recovery (rule S12). Release 0.6.0 skips this field. */
    bool is_held;

    /* Only on the seed. */
    bool accepts_damage;
    uint32_t sequence_leaps; /* rule S9 */
    bool is_unfinished;      /* 'tidemark recover' has steps left */
    bool archive_was_on;
    char failure[ERR_TEXT_SIZE]; /* of the last salvage */
};

/* Does nothing if the address is empty or present, or if the list is full. */
void succession_add_address(struct succession *s, const char *address);

void succession_encode(const struct succession *s, struct buf *out);
bool succession_decode(struct bytes fields, struct succession *out);

/* Without a file, *out is all zero. ERR_CORRUPT tells the operator what to do. */
MUST_CHECK enum err_code succession_read(struct io *io, const char *dir, struct succession *out,
                                         struct err *e);
/* Replaces the file atomically and durably. */
MUST_CHECK enum err_code succession_write(struct io *io, const char *dir,
                                          const struct succession *s, struct err *e);

#endif
