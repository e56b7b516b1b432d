/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes of one cluster as real processes on 127.0.0.1, each with a directory and three ports of its
 * own. Ports stay reserved while a node is down: the test holds a bound socket on each, which lets
 * only the node listen there.
 *
 *   cluster_open ──► (no node runs) ── cluster_start ──► ... ── cluster_close
 *
 * A fatal problem (a node that does not start, a condition that is not met in time) fails the
 * running TEST and leaves it, after showing each node's last log lines. Nodes then end with the
 * test's process.
 *
 * One thread. All waiting runs the event loop of the gRPC client, so that a load (load.h) goes
 * on. */
#ifndef TIDEMARK_CLUSTER_TESTS_CLUSTER_H
#define TIDEMARK_CLUSTER_TESTS_CLUSTER_H

#include "base/random.h"
#include "cluster-tests/driver/node_client.h"
#include "cluster-tests/driver/process.h"
#include "cluster-tests/driver/workdir.h"

struct cluster;

enum { CLUSTER_NODES_MAX = 5, CLUSTER_FLAGS_MAX = 8, CLUSTER_WAIT_MS = 30000 };

struct cluster_options {
    const char *name;
    size_t founders;     /* the first so many nodes bootstrap the cluster; 0: one standalone node */
    size_t nodes;        /* total nodes; 0: as many as 'founders', at least one */
    bool faulty;         /* simulate a disk on which kill -9 loses unsynced writes */
    const char *program; /* path of another tidemarkd for all nodes; NULL: this build's */
    const char *flags[CLUSTER_FLAGS_MAX]; /* extra flags for every node; NULL-terminated */
};

/* Creates the cluster without starting a node. Prints its random seed: TIDEMARK_SEED=N repeats
 * them. With the variable TIDEMARK_WITH_TLS, the nodes require TLS, and the clients of
 * cluster_client() use it. */
struct cluster *cluster_open(const struct cluster_options *options);
/* Kills the running nodes and frees the cluster. */
void cluster_close(struct cluster *c);

size_t cluster_size(const struct cluster *c);
struct random *cluster_random(struct cluster *c);
struct grpc_blocking *cluster_blocking(struct cluster *c);
struct workdir *cluster_workdir(struct cluster *c);
struct node_client *cluster_client(struct cluster *c, size_t node);
/* Like cluster_client(), but it retries across leader changes. Use it for idempotent calls that
 * must succeed. */
struct node_client *cluster_patient(struct cluster *c, size_t node);
struct process *cluster_process(struct cluster *c, size_t node);
const char *cluster_name(const struct cluster *c, size_t node);           /* "n1" for node 0 */
const char *cluster_client_address(const struct cluster *c, size_t node); /* "127.0.0.1:port" */
const char *cluster_peer_address(const struct cluster *c, size_t node);
uint16_t cluster_http_port(const struct cluster *c, size_t node);
const char *cluster_data_dir(const struct cluster *c, size_t node);
/* Returns the node with that client address, or cluster_size() if there is none. */
size_t cluster_find(const struct cluster *c, const char *client_address);

/* --- processes --- */

/* The path of the tidemarkd that the node runs from its next start on; borrowed. */
void cluster_set_program(struct cluster *c, size_t node, const char *program);
/* 'extra': flags for this start only, NULL at the end; may be NULL. */
void cluster_start(struct cluster *c, size_t node, const char *const *extra);
void cluster_start_all(struct cluster *c);
bool cluster_runs(struct cluster *c, size_t node);
void cluster_kill(struct cluster *c, size_t node); /* sends SIGKILL */
/* Sends SIGTERM and waits. The node must exit with code 0. */
void cluster_stop(struct cluster *c, size_t node);
void cluster_pause(struct cluster *c, size_t node);
void cluster_resume(struct cluster *c, size_t node);
/* Limits the node's writable mappings, so that it can get no more memory. */
void cluster_take_memory(struct cluster *c, size_t node);
/* Injects a disk fault into a 'faulty' node (testkit/lossy_io.h): "eio", "hang MS" or "room N".
 * NULL restores normal behavior. */
void cluster_fault(struct cluster *c, size_t node, const char *fault);
/* Waits for a process that must end by itself, and returns its exit code. */
int cluster_wait_exit(struct cluster *c, size_t node);
/* Waits for a node that must end by abort(). */
void cluster_wait_abort(struct cluster *c, size_t node);
/* Whether the node's output so far contains 'text'. */
bool cluster_said(struct cluster *c, size_t node, const char *text);
/* Runs tidemarkd with only these flags, in a directory of its own. Captures its output and returns
 * its exit code. */
int cluster_try(struct cluster *c, const char *const *flags, struct buf *output);

/* Runs the program at argv[0] and waits for it. 'argv' is NULL-terminated. Captures its output and
 * returns its exit code. */
int cluster_run(struct cluster *c, const char *const *argv, struct buf *output);

/* --- waiting --- */

/* Background work, called in every loop iteration of a wait. Returns whether it is still writing or
 * awaiting a response. */
typedef bool cluster_work(void *context);
void cluster_on_turn(struct cluster *c, cluster_work *work, void *context);
/* Returns the last result of the cluster_work callback. */
bool cluster_works(const struct cluster *c);
/* Runs one iteration of the event loop. Fails the test when a node that should run has ended. */
void cluster_turn(struct cluster *c, unsigned timeout_ms);

typedef bool cluster_condition(struct cluster *c, void *context);
/* Waits for 'condition'. Fails the test with the message 'what' after limit_ms (0:
 * CLUSTER_WAIT_MS). */
void cluster_wait(struct cluster *c, cluster_condition *condition, void *context, unsigned limit_ms,
                  const char *what);
/* Waits until every running, unpaused node serves, knows the leader, has no holes in or doubts
 * about its log, and has applied the committed entries. Returns the leader or the standalone
 * node. */
size_t cluster_wait_healthy(struct cluster *c);
/* Waits for a leader that a majority follows, and returns it. */
size_t cluster_wait_leader(struct cluster *c);
/* Returns the node that claims leadership in the highest term, or cluster_size() if none does. */
size_t cluster_leader(struct cluster *c);
/* Fetches a node's status. Returns false if the node does not respond, or is paused or down. */
bool cluster_status(struct cluster *c, size_t node, struct node_status *out);
/* Polls a node until it responds and has opened its data directory. */
struct node_status cluster_wait_status(struct cluster *c, size_t node);
/* Calls an Admin method on the leader to change the membership or leadership. Retries across leader
 * changes and timeouts until 'done' is true. */
void cluster_change(struct cluster *c, const char *method, size_t node, cluster_condition *done,
                    void *context);
/* Waits until the leader lists the node as 'kind': "voter", "standby" or "spare". NULL means not a
 * member. */
void cluster_wait_kind(struct cluster *c, size_t node, const char *kind);
/* These change the membership and wait until the change is complete. */
void cluster_promote(struct cluster *c, size_t node);
void cluster_remove(struct cluster *c, size_t node);
/* Checks that all running nodes have the same state hash at the same index. Stop the writes of
 * cluster_on_turn() first, or the nodes may never be seen at one index. */
void cluster_expect_equal_state(struct cluster *c);

/* --- what a test does when it fails --- */

__attribute__((noreturn)) void cluster_fail(struct cluster *c, const char *format, ...)
    ERR_FORMAT(2, 3);

/* Returns the number of test rounds: 'full' with TIDEMARK_ROUNDS=full, and otherwise a tenth of it,
 * at least one. */
unsigned cluster_rounds(unsigned full);

#endif
