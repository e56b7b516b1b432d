/* SPDX-License-Identifier: Apache-2.0 */
/* The in-memory network of repair_lab.h, and how a node carries out the
 * repair's actions. */
#ifndef TIDEMARK_RAFT_TEST_REPAIR_LAB_ACTIONS_H
#define TIDEMARK_RAFT_TEST_REPAIR_LAB_ACTIONS_H

#include "raft/test/repair_lab_node.h"

/* ---- network ---- */

static inline void lab_send(struct lab *lab, size_t from, size_t to, bool question,
                            struct bytes bytes)
{
    CHECK(to < lab->node_count);
    lab->bytes_moved += bytes.size;
    if (lab->cut[from][to]) {
        return;
    }
    lab->messages = mem_grow(lab->messages, &lab->message_capacity, lab->message_count + 1,
                             sizeof *lab->messages);
    struct lab_message *m = &lab->messages[lab->message_count++];
    *m = (struct lab_message){.from = from, .to = to, .question = question};
    buf_put_bytes(&m->bytes, bytes);
    if (!question && bytes.size > 40) {
        m->due_ms = lab->now_ms + (uint64_t)lab->slow_ticks * LAB_INTERVAL_MS;
    }
}

static inline struct entry *lab_entry(void *context, uint64_t index, bool *need)
{
    struct lab_node *n = context;
    struct lab *lab = n->lab;
    CHECK(n->log[index].slot.kind == SLOT_WHOLE);
    if (index < n->cold_until) {
        *need = true;
        return NULL;
    }
    struct buf b = {0};
    const struct lab_slot *s = &n->log[index];
    if (s->slot.type == ENTRY_CHANGE) {
        for (size_t i = 0; i < n->configuration_count; i++) {
            if (n->configurations[i].index == index) {
                configuration_encode(&n->configurations[i], &b);
            }
        }
        CHECK(b.size > 0);
    } else {
        buf_put_u64(&b, s->value);
        buf_put_zeros(&b, lab->entry_size - 8);
    }
    struct entry *e = entry_new(s->slot.type, index, s->slot.term, buf_bytes(&b));
    buf_deinit(&b);
    return e;
}

static inline struct repair_self lab_self(struct lab_node *n)
{
    bool known = n->configuration_count > 0;
    return (struct repair_self){
        .id = n->id,
        .term = n->term,
        .leader = n->leader,
        .leader_term = n->leader_term,
        .snapshot_index = n->snapshot_index,
        .snapshot_term = n->snapshot_term,
        .configuration = known ? &n->configurations[n->configuration_count - 1] : NULL,
        .log = lab_view(n),
        .context = n,
        .entry = lab_entry,
    };
}

static inline void lab_answer(struct lab *lab, struct lab_message *m)
{
    struct lab_node *n = &lab->nodes[m->to];
    for (;;) {
        struct repair_self self = lab_self(n);
        struct repair_reply reply;
        struct err e;
        enum err_code code =
            repair_answer(&self, lab->nodes[m->from].id, buf_bytes(&m->bytes), &reply, &e);
        CHECK(code == ERR_OK);
        if (reply.term_first != 0) {
            CHECK(reply.term_first > n->term);
            n->term = reply.term_first;
            n->leader = 0;
            n->leader_term = 0;
        } else if (reply.need_count > 0) {
            CHECK(reply.need_index < n->cold_until);
            n->reads++;
            n->cold_until = 0;
        } else {
            if (lab->tamper != NULL) {
                lab->tamper(lab, &reply.message);
            }
            lab_send(lab, m->to, m->from, false, buf_bytes(&reply.message));
            buf_deinit(&reply.message);
            return;
        }
    }
}

/* ---- repair ---- */

static inline struct repair_event lab_peers(struct lab *lab, struct lab_node *n)
{
    size_t count = 0;
    for (size_t i = 0; i < lab->node_count; i++) {
        if (i != n->number && lab->nodes[i].up && !lab->cut[n->number][i]) {
            n->peers[count++] = lab->nodes[i].id;
        }
    }
    return (struct repair_event){.type = REPAIR_PEERS, .peers = n->peers, .peer_count = count};
}

/* As a node at its start: keeps the term of the first start of a repair (C2). */
static inline void lab_begin(struct lab *lab, struct lab_node *n)
{
    CHECK(n->repair == NULL);
    n->up = true;
    n->starts++;
    if (lab_is_whole(n)) {
        n->term_began = 0;
        return;
    }
    n->leader = 0;
    n->leader_term = 0;
    n->term_began = n->term_began == 0 ? n->term : n->term_began;
    struct repair_options options = {
        .id = n->id,
        .seed = random_u64(&lab->random),
        .term_began = n->term_began,
        .term = n->term,
        .snapshot_index = n->snapshot_index,
        .snapshot_term = n->snapshot_term,
        .configurations = n->configurations,
        .configuration_count = n->configuration_count,
        .log = lab_view(n),
        .ask_interval_ms = LAB_INTERVAL_MS,
    };
    n->repair = repair_start(&options, lab->now_ms, &n->actions);
}

static inline void lab_stop(struct lab_node *n)
{
    repair_close(n->repair);
    n->repair = NULL;
    n->up = false;
}

static inline void lab_learn(struct lab_node *n, const struct entry *e)
{
    struct configuration c;
    if (e->type == ENTRY_CHANGE) {
        enum err_code code = configuration_decode(entry_payload(e), e->index, &c, NULL);
        CHECK(code == ERR_OK);
        lab_add_configuration(n, &c);
    }
}

static inline void lab_write(struct lab_node *n, const struct entry *e)
{
    CHECK(e->index <= n->lab->log_max);
    uint64_t value = e->type == ENTRY_CHANGE ? lab_value(e->index, e->term) : 0;
    if (e->type != ENTRY_CHANGE) {
        CHECK(e->size >= 8);
        value = bytes_get_u64(e->payload);
    }
    n->log[e->index] =
        (struct lab_slot){{.kind = SLOT_WHOLE, .term = e->term, .type = e->type}, value};
    lab_learn(n, e);
}

static inline void lab_cut_end(struct lab_node *n, uint64_t from)
{
    CHECK(from >= n->first);
    for (uint64_t i = from; i <= n->last; i++) {
        n->log[i] = (struct lab_slot){0};
    }
    n->last = from - 1;
    n->end_unknown = false;
    while (n->configuration_count > 0 &&
           n->configurations[n->configuration_count - 1].index >= from) {
        n->configuration_count--;
    }
}

/* False: nobody gives it. */
static inline bool lab_install(struct lab *lab, struct lab_node *n, const struct repair_action *a)
{
    struct lab_node *from = &lab->nodes[a->id - 1];
    if (lab->installs_to_fail > 0) {
        lab->installs_to_fail--;
        return false;
    }
    if (!from->up || from->snapshot_index < a->index) {
        return false;
    }
    uint64_t index = from->snapshot_index;
    uint64_t term = from->snapshot_term;
    struct log_view view = lab_view(n);
    bool keeps = repair_keeps_later(&view, index, term);
    struct configuration base = from->configurations[0];
    for (size_t i = 0; i < from->configuration_count; i++) {
        if (from->configurations[i].index <= index) {
            base = from->configurations[i];
        }
    }
    size_t kept = 0;
    for (size_t i = 0; i < n->configuration_count && keeps; i++) {
        if (n->configurations[i].index > index) {
            n->configurations[kept++] = n->configurations[i];
        }
    }
    n->configuration_count = kept;
    lab_add_configuration(n, &base);
    n->snapshot_index = index;
    n->snapshot_term = term;
    n->term = term > n->term ? term : n->term;
    if (!keeps) {
        lab_cut_end(n, n->first);
        n->configuration_count = 0;
        lab_add_configuration(n, &base);
    }
    if (index + 1 > n->first) {
        n->first = index + 1;
        n->cut_term = term;
        n->last = n->last > index ? n->last : index;
    }
    return true;
}

/* The event that ends it, type TICK: none. */
static inline struct repair_event lab_change(struct lab *lab, struct lab_node *n,
                                             const struct repair_action *a)
{
    struct repair_event event = {.type = REPAIR_FILLED};
    switch (a->type) {
    case REPAIR_FILL:
        for (size_t i = 0; i < a->count; i++) {
            lab_write(n, a->entries[i]);
        }
        return event;
    case REPAIR_REPLACE:
        CHECK(a->index == a->entries[0]->index);
        CHECK(a->index <= n->last + 1);
        lab_cut_end(n, a->index);
        for (size_t i = 0; i < a->count; i++) {
            CHECK(a->entries[i]->index == n->last + 1);
            lab_write(n, a->entries[i]);
            n->last++;
        }
        return event;
    case REPAIR_DROP:
        CHECK(a->index <= n->last + 1);
        lab_cut_end(n, a->index);
        return event;
    case REPAIR_PERSIST_TERM:
        n->term = a->term > n->term ? a->term : n->term;
        return (struct repair_event){.type = REPAIR_PERSISTED, .term = n->term};
    case REPAIR_SNAPSHOT:
        event.type = REPAIR_INSTALLED;
        if (lab_install(lab, n, a)) {
            event.index = n->snapshot_index;
            event.term = n->snapshot_term;
            event.configuration = &n->configurations[0];
        }
        return event;
    case REPAIR_ASK:
    case REPAIR_READ:
    case REPAIR_WAITS:
    case REPAIR_DONE:
        break;
    }
    return (struct repair_event){.type = REPAIR_TICK};
}

/* Returns the event that follows. */
static inline struct repair_event lab_run_change(struct lab *lab, struct lab_node *n,
                                                 const struct repair_action *a)
{
    lab->steps++;
    bool crash = lab->steps == lab->crash_at;
    struct repair_event event = {0};
    if (!crash || lab->crash_after) {
        event = lab_change(lab, n, a);
    }
    if (crash) {
        lab_stop(n);
        lab_begin(lab, n);
        event = lab_peers(lab, n);
    }
    return event;
}

/* True: 'next' follows. */
static inline bool lab_run_action(struct lab *lab, struct lab_node *n, struct repair_action *a,
                                  struct repair_event *next)
{
    switch (a->type) {
    case REPAIR_ASK:
        lab_send(lab, n->number, a->id - 1, true, buf_bytes(&a->message));
        return false;
    case REPAIR_READ:
        PANIC("the logs of the lab have no copies");
    case REPAIR_WAITS:
        mem_free(n->waits);
        n->waits = a->text;
        a->text = NULL;
        n->waits_said++;
        return false;
    case REPAIR_DONE:
        repair_close(n->repair);
        n->repair = NULL;
        n->term_began = 0;
        return false;
    case REPAIR_FILL:
    case REPAIR_REPLACE:
    case REPAIR_DROP:
    case REPAIR_PERSIST_TERM:
    case REPAIR_SNAPSHOT:
        *next = lab_run_change(lab, n, a);
        return true;
    }
    return false;
}

static inline void lab_step(struct lab *lab, struct lab_node *n, struct repair_event event)
{
    for (bool more = true; more && n->repair != NULL;) {
        struct repair_actions list = n->actions;
        struct err e;
        n->actions = (struct repair_actions){0};
        event.now_ms = lab->now_ms;
        enum err_code code = repair_step(n->repair, &event, &list, &e);
        CHECK(code == ERR_OK);
        more = false;
        for (size_t i = 0; i < list.count; i++) {
            CHECK(!more); /* a change of the disk is the last action of a step */
            more = lab_run_action(lab, n, &list.items[i], &event);
        }
        repair_actions_deinit(&list);
    }
}

static inline void lab_tell_peers(struct lab *lab, struct lab_node *n)
{
    lab_step(lab, n, lab_peers(lab, n));
}

static inline void lab_start(struct lab *lab, struct lab_node *n)
{
    lab_begin(lab, n);
    lab_tell_peers(lab, n);
}

static inline void lab_deliver(struct lab *lab, size_t at)
{
    struct lab_message m = lab->messages[at];
    lab->message_count--;
    for (size_t i = at; i < lab->message_count; i++) {
        lab->messages[i] = lab->messages[i + 1];
    }
    struct lab_node *to = &lab->nodes[m.to];
    if (to->up && m.question) {
        lab_answer(lab, &m);
    } else if (to->up) {
        lab_step(lab, to,
                 (struct repair_event){.type = REPAIR_MESSAGE,
                                       .id = lab->nodes[m.from].id,
                                       .message = buf_bytes(&m.bytes)});
    }
    buf_deinit(&m.bytes);
}

#endif
