/* SPDX-License-Identifier: Apache-2.0 */
/* A few nodes with logs in memory that repair each other over a network in
 * memory: what the caller of repair.h does, in its simplest form. Nodes don't
 * run Raft; a test says who leads. Include repair_weakened.h before.
 *
 *   struct lab *lab = lab_open(3);
 *   lab_log(lab, 0, "1 1 2!");     node 0: entries 1:1, 2:1, 3:2 (damaged)
 *   lab_run(lab);                  repairs all until they are done or wait
 *   lab_close(lab);
 *
 * Node n has the id n + 1; entry (index, term) has the value lab_value(). */
#ifndef TIDEMARK_RAFT_TEST_REPAIR_LAB_H
#define TIDEMARK_RAFT_TEST_REPAIR_LAB_H

#include "raft/test/repair_lab_actions.h"

/* ---- life ---- */

static inline struct lab *lab_open_long(size_t node_count, uint64_t log_max)
{
    CHECK(node_count <= LAB_NODES);
    struct lab *lab = mem_zalloc(sizeof *lab);
    lab->log_max = log_max;
    lab->node_count = node_count;
    lab->random = random_seeded(node_count);
    lab->now_ms = 1000;
    lab->entry_size = 8;
    struct configuration c = {0};
    for (size_t i = 0; i < node_count; i++) {
        lab_add_server(&c, i + 1, SERVER_VOTER);
    }
    for (size_t i = 0; i < node_count; i++) {
        struct lab_node *n = &lab->nodes[i];
        n->lab = lab;
        n->number = i;
        n->id = i + 1;
        n->first = 1;
        n->log = mem_array(log_max + 1, sizeof(struct lab_slot));
        lab_knows(lab, i, c);
    }
    return lab;
}

static inline struct lab *lab_open(size_t node_count)
{
    return lab_open_long(node_count, LAB_LOG);
}

static inline void lab_close(struct lab *lab)
{
    for (size_t i = 0; i < lab->node_count; i++) {
        lab_stop(&lab->nodes[i]);
        repair_actions_deinit(&lab->nodes[i].actions);
        mem_free(lab->nodes[i].waits);
        mem_free(lab->nodes[i].log);
        mem_free(lab->nodes[i].configurations);
    }
    for (size_t i = 0; i < lab->message_count; i++) {
        buf_deinit(&lab->messages[i].bytes);
    }
    mem_free(lab->messages);
    mem_free(lab);
}

/* Answers questions, but does not repair its own log. */
static inline void lab_idle(struct lab *lab, size_t number)
{
    lab->nodes[number].up = true;
    lab->nodes[number].starts = 1;
}

/* Is down until lab_start(). */
static inline void lab_down(struct lab *lab, size_t number)
{
    lab->nodes[number].up = false;
    lab->nodes[number].starts = 1;
}

/* It leads, and the others in 'followers' (node numbers) follow. */
static inline void lab_lead(struct lab *lab, size_t number, uint64_t term, const char *followers)
{
    struct lab_node *leader = &lab->nodes[number];
    leader->term = leader->term > term ? leader->term : term;
    leader->leader = leader->id;
    leader->leader_term = term;
    for (const char *p = followers; *p != '\0'; p++) {
        struct lab_node *n = &lab->nodes[*p - '0'];
        n->term = term;
        n->leader = leader->id;
        n->leader_term = term;
    }
}

/* Delivers messages, in random order between nodes, until none is left that is due. */
static inline void lab_deliver_all(struct lab *lab)
{
    for (;;) {
        size_t due = 0;
        for (size_t i = 0; i < lab->message_count; i++) {
            due += lab->messages[i].due_ms <= lab->now_ms;
        }
        if (due == 0) {
            return;
        }
        size_t at = 0;
        for (uint64_t skip = random_below(&lab->random, due);
             skip > 0 || lab->messages[at].due_ms > lab->now_ms; at++) {
            skip -= lab->messages[at].due_ms <= lab->now_ms;
        }
        for (size_t i = 0; i < at; i++) { /* first of its link */
            if (lab->messages[i].from == lab->messages[at].from &&
                lab->messages[i].to == lab->messages[at].to) {
                at = i;
            }
        }
        lab_deliver(lab, at);
    }
}

static inline void lab_tick(struct lab *lab)
{
    lab->now_ms += LAB_INTERVAL_MS;
    for (size_t i = 0; i < lab->node_count; i++) {
        lab_step(lab, &lab->nodes[i], (struct repair_event){.type = REPAIR_TICK});
    }
    lab_deliver_all(lab);
}

/* Node 0 as it stands, and all terms: "1 1 2, done, terms 2 1 1". */
static inline char *lab_outcome(const struct lab *lab)
{
    struct buf b = {0};
    char *log = lab_text(lab, 0);
    buf_printf(&b, "%s, %s, terms", log, lab->nodes[0].repair == NULL ? "done" : "waits");
    for (size_t i = 0; i < lab->node_count; i++) {
        buf_printf(&b, " %" PRIu64, lab->nodes[i].term);
    }
    char *text = mem_format("%.*s", (int)b.size, (const char *)b.data);
    buf_deinit(&b);
    mem_free(log);
    return text;
}

static inline bool lab_is_done(const struct lab *lab)
{
    for (size_t i = 0; i < lab->node_count; i++) {
        if (lab->nodes[i].repair != NULL) {
            return false;
        }
    }
    return true;
}

/* Starts those that were never started; then until all are done, or for so long
 * that nothing will come any more. */
static inline void lab_run_for(struct lab *lab, unsigned rounds)
{
    for (size_t i = 0; i < lab->node_count; i++) {
        lab->nodes[i].up = lab->nodes[i].up || lab->nodes[i].starts == 0;
    }
    for (size_t i = 0; i < lab->node_count; i++) {
        if (lab->nodes[i].starts == 0) {
            lab_start(lab, &lab->nodes[i]);
        }
    }
    lab_deliver_all(lab);
    for (unsigned round = 0; round < rounds && !lab_is_done(lab); round++) {
        lab_tick(lab);
    }
}

static inline void lab_run(struct lab *lab)
{
    lab_run_for(lab, LAB_ROUNDS);
}

#endif
