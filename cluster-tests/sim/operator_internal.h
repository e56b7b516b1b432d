/* SPDX-License-Identifier: Apache-2.0 */
/* What the parts of the operator share. operator.c has the episodes, operator_machines.c the
 * actions on machines and directories, and operator_check.c the clients and their checks. */
#ifndef TIDEMARK_SIM_OPERATOR_INTERNAL_H
#define TIDEMARK_SIM_OPERATOR_INTERNAL_H

#include "sim/numbered_rows.h"
#include "sim/operator.h"

enum { MACHINES = 3, ALL_PEERS = (1U << MACHINES) - 1, NO_PEERS = 0 };

struct machine {
    struct member_request request; /* its client's; must be the first field */
    struct site *site;
    struct node *node;
    bool is_asked;
    bool is_hidden;        /* it has no client, because the operator uses it for something else */
    size_t row;            /* the row being written */
    size_t owed_count;     /* rows acknowledged before the read began */
    uint64_t served_count; /* of reads and writes */
    bool must_serve;       /* nothing is wrong with it, so a refusal is a finding */
};

struct site {
    struct member_request request; /* the operator's; must be the first field */
    bool is_asking;
    enum err_code code; /* of the operator's last request */
    struct world *world;
    struct operator_counts *counts;
    struct machine machines[MACHINES];

    bool is_cluster;     /* all three machines vote */
    struct machine *own; /* otherwise, the machine that has the database */
    bool has_had_members;
    struct fake_disk *old_copies[3]; /* of 'own', from three stages of its first growth; owned */
    size_t old_copy_count;

    size_t row_count;
    size_t acked_count;
    size_t acked[NUMBERED_ROWS_MAX]; /* row numbers, in the order of acknowledgement */
};

/* --- operator_check.c --- */

/* Sends a write or a read, unless the machine's client still waits for one. */
void machine_use(struct machine *m);

/* --- operator_machines.c --- */

bool site_one_in(struct site *s, uint32_t n);
/* The machine 'step' places after 'm', in a ring. */
struct machine *machine_after(const struct machine *m, size_t step);
struct machine *site_any_machine(struct site *s);

/* Lets a random time pass while the clients work. */
void site_run(struct site *s, uint64_t low_ms, uint64_t high_ms);
/* Like site_run(), with crashes, restarts and partitions, which have ended on return. */
void site_run_with_faults(struct site *s);
void site_run_until(struct site *s, bool (*holds)(struct site *s), const char *failure);
/* Waits until the machines of the database have each served several requests. */
void site_await_service(struct site *s);
/* These repeat the request until it succeeds. */
void site_propose(struct site *s, enum command_kind kind, struct bytes body);
void site_set_level(struct site *s, unsigned level);
void site_change(struct site *s, enum member_change change, const struct machine *m);
void site_transfer(struct site *s, const struct machine *m);

/* Starts the node with these --peers, and stops it first if it runs. */
void machine_start(struct machine *m, unsigned peer_set);
/* Kills the node or cuts its power, if it runs. */
void machine_stop(struct machine *m);
/* Stops the node and gives it 'disk', which it takes. The caller owns the disk that it had. */
struct fake_disk *machine_exchange(struct machine *m, struct fake_disk *disk);
/* Like machine_exchange(), and destroys the old disk. */
void machine_give(struct machine *m, struct fake_disk *disk);

/* These return a new disk, which the caller owns. */
struct fake_disk *site_empty_disk(struct site *s);
struct fake_disk *site_copy_disk(struct site *s, const struct fake_disk *disk);
/* The data directory is the first one of a new cluster, with the rows of 'disk'. */
struct fake_disk *site_restore_disk(struct site *s, const struct fake_disk *disk, const char *name);
/* The log in the folder "wal" or "raft" is missing, has lost its files, or has a changed byte. */
struct fake_disk *site_break_log(struct site *s, const struct fake_disk *disk, const char *folder);

#endif
