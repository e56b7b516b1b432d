/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the entries of an archive file in this node's logs, for its own archiver or for a leader
 * that lacks them.
 *
 * An entry comes from the Raft log if that holds its index, and otherwise from the local WAL. The
 * local WAL may lack entries without knowing it, so only the file's checksum tells whether a node
 * had them all. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_SOURCE_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_SOURCE_H

#include "node/member/member.h"
#include "proto/archive_file.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "wal/wal_span.h"

/* Locates committed entries in the logs. Runs on LANE_LOG. Syncs the local WAL first if the entries
 * are not durable yet. ERR_NOT_FOUND: this node has lost the first entry. After a failed sync the
 * storage is FAILED. */
MUST_CHECK enum err_code archive_source_find(struct storage *s, const struct wal_span_query *query,
                                             struct wal_span *out, struct err *e);
/* Whether an error of finding or reading means that the node will never have the entries. */
bool archive_source_lacks(enum err_code code);
struct archive_record archive_source_record(const struct wal_span_entry *entry,
                                            struct bytes payload);

/* Handles a peer's request for entries to archive. The response may be sent later. */
void archive_source_request(struct member *m, uint64_t peer_id,
                            const Tidemark__Peer__V1__ArchiveRequest *request);

#endif
