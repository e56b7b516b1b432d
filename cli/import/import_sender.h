/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the encoded requests of an import to the cluster, retries them, and adds their answers to
 * the report.
 *
 *   import_sender_open ──► [ has_room ──► add ] ... run ... until empty ──► confirm
 *
 * Writes carry the id of a session, so several can be in flight: import_window.h decides which is
 * sent when. Lines, JSON and text rows have no id. They go one request at a time, so they take
 * effect in the order of the file. Their retries are marked as such, and the node rejects a retry
 * unless each row would replace itself.
 *
 * The caller must call import_sender_run() often, because all callbacks run in it. One thread. */
#ifndef TIDEMARK_CLI_IMPORT_IMPORT_SENDER_H
#define TIDEMARK_CLI_IMPORT_IMPORT_SENDER_H

#include "cli/client/cluster_client.h"
#include "cli/import/import_report.h"
#include "csv/import_batch.h"

enum { IMPORT_PATIENCE_MS = 60 * 1000 }; /* the default of patience_ms if --timeout is not given */

enum import_method {
    IMPORT_WRITE,
    IMPORT_WRITE_LINES,
    IMPORT_WRITE_ROWS,
    IMPORT_WRITE_JSON
}; /* methods of the service tidemark.v1.Data */

struct import_sender_options {
    struct cluster *cluster;      /* borrowed */
    struct import_report *report; /* borrowed */
    enum import_method method;
    unsigned in_flight;   /* maximum number of unacknowledged writes */
    uint64_t patience_ms; /* give up if no write is acknowledged for this long */
};

struct import_sender;

/* Lets the nodes keep a checkpoint before the first write. An empty 'table' stands for all. Fails
 * only if no node answers. */
MUST_CHECK enum err_code import_announce(struct cli *cli, const char *database, const char *table,
                                         struct err *e);

/* Returns ERR_UNAVAILABLE or ERR_DEADLINE if no node could open a write session. */
MUST_CHECK enum err_code import_sender_open(const struct import_sender_options *options,
                                            struct import_sender **out, struct err *e);
/* Abandons the calls in flight and frees the sender. Accepts NULL. */
void import_sender_close(struct import_sender *s);

bool import_sender_has_room(const struct import_sender *s);
bool import_sender_is_empty(const struct import_sender *s);
/* Queues a copy of the request. import_sender_has_room() must be true. */
void import_sender_add(struct import_sender *s, const struct import_part *part);

/* Sends the requests that are due. Waits for the response to a request without an id, and otherwise
 * for at most wait_ms. Every error is fatal and names the affected lines: a rejection, an unknown
 * outcome, or an acknowledgement timeout. */
MUST_CHECK enum err_code import_sender_run(struct import_sender *s, uint64_t wait_ms,
                                           struct err *e);
/* Returns ERR_UNKNOWN_OUTCOME if a recovery may have lost acknowledged rows (import_identity.h). */
MUST_CHECK enum err_code import_sender_confirm(struct import_sender *s, struct err *e);

#endif
