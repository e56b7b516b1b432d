/* SPDX-License-Identifier: Apache-2.0 */
/* The part of the member that stores the archive.
 *
 * The replicated state lists the files that are due (tsdb/state/archive_state.h). The leader, or a
 * standalone node, copies them one at a time, the oldest first (archive_copy.h). It reports each
 * outcome in the log, so a new leader continues where the last one stopped. A file is thus stored
 * at least once, and always with the same bytes. Every node keeps the entries of unstored files.
 *
 * A leader that has never seen the archive directory cannot tell whether a missing one is new or
 * has vanished (archive_place.h). So every node checks its directory again in each term, and
 * reports the result. A new leader waits briefly for these reports. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVER_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVER_H

#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "tsdb/state/archive_state.h"

struct archiver;

/* The member owns the result. */
struct archiver *archiver_open(const struct member_options *options);
/* No job of the member may be in flight. */
void archiver_close(struct archiver *a);

void archiver_tick(struct member *m);
uint64_t archiver_deadline_ms(const struct member *m);
/* The tsdb has applied a command of this kind. */
void archiver_applied(struct member *m, enum command_kind kind);
void archiver_response(struct member *m, uint64_t peer_id,
                       const Tidemark__Peer__V1__ArchiveResponse *response);
/* Adds what this node has found at the last check of its archive directory. */
void archiver_put_progress(const struct member *m, Tidemark__Peer__V1__Progress *progress);

/* Returns the archive status as of this node's applied index, or zeros while the node has no
 * state. */
struct archive_status archiver_status(const struct member *m);
/* Whether the cluster's last attempt to store a file has failed, or this node finds its archive
 * directory lost. */
bool archiver_is_failing(const struct member *m);
/* Whether this node has --archive-dir, or archive_command is set. */
bool archiver_has_place(const struct member *m);
/* Writes the archive's current problem to 'dst', for the node status. Leaves 'dst' unchanged if
 * there is none. */
void archiver_message(const struct member *m, char *dst, size_t size);

/* --- restrictions that archiving imposes --- */

/* Returns the index up to which the archive allows truncating the local WAL (if 'local') or the
 * Raft log. */
uint64_t archiver_truncation_max(const struct member *m, bool local);
/* ERR_STATE: the command turns the archive on, and this node does not log rows. */
MUST_CHECK enum err_code archiver_allows_command(const struct member *m,
                                                 const struct command *command, struct err *e);
/* Checks that the archive allows a change of the WAL level. Call it on a node without other
 * members, once all its entries are applied. ERR_STATE: archiving is impossible at level 0.
 * ERR_UNAVAILABLE: the change would discard a log that the archive still needs. */
MUST_CHECK enum err_code archiver_allows_level(const struct member *m, unsigned level,
                                               struct err *e);

#endif
