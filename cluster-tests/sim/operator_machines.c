/* SPDX-License-Identifier: Apache-2.0 */
/* What the operator can do: wait, send requests, start and stop nodes, and handle directories. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/disk/salvage.h"
#include "node/member/member_internal.h"
#include "sim/operator_internal.h"

enum { TICK_MS_MAX = 300, TICKS_MAX = 600 };

bool site_one_in(struct site *s, uint32_t n)
{
    return random_chance(&s->world->random, 1, n);
}

struct machine *machine_after(const struct machine *m, size_t step)
{
    return &m->site->machines[(m->node->number + step) % MACHINES];
}

struct machine *site_any_machine(struct site *s)
{
    return &s->machines[random_below(&s->world->random, MACHINES)];
}

/* --- time --- */

static void tick(struct site *s)
{
    struct world *w = s->world;
    world_run_for(w,
                  random_between(&w->random, 1, site_one_in(s, 3) ? 20 : TICK_MS_MAX) * WORLD_MS);
    if (w->counts.fail_stops > 0 && !w->may_refuse) {
        world_fail(w, "a node has stopped with an error");
    }
    for (size_t i = 0; i < MACHINES; i++) {
        machine_use(&s->machines[i]);
    }
}

void site_run(struct site *s, uint64_t low_ms, uint64_t high_ms)
{
    struct world *w = s->world;
    uint64_t end_us = w->now_us + (random_between(&w->random, low_ms, high_ms) * WORLD_MS);
    while (w->now_us < end_us) {
        tick(s);
    }
}

void site_run_with_faults(struct site *s)
{
    struct world *w = s->world;
    unsigned groups[WORLD_NODES_MAX] = {0};
    for (uint64_t left = random_between(&w->random, 1, 3); left > 0; left--) {
        struct machine *m = site_any_machine(s);
        bool crashes = m->node->up && site_one_in(s, 2);
        memset(groups, 0, sizeof groups);
        groups[site_any_machine(s)->node->number] = site_one_in(s, 2) ? 1 : 0;
        fake_net_partition(w->net, groups, w->now_us);
        if (crashes) {
            machine_stop(m);
            site_run(s, 0, 2000);
            machine_start(m, m->node->peer_set);
        }
        site_run(s, 0, 3000);
    }
    memset(groups, 0, sizeof groups);
    fake_net_partition(w->net, groups, w->now_us);
}

void site_run_until(struct site *s, bool (*holds)(struct site *s), const char *failure)
{
    for (unsigned i = 0; !holds(s); i++) {
        if (i < TICKS_MAX) {
            tick(s);
            continue;
        }
        struct buf text = {0};
        for (size_t k = 0; k < MACHINES; k++) {
            const struct node *n = s->machines[k].node;
            buf_printf(&text, "\n%s: %s", n->name,
                       n->up ? member_status(n->member).message : "down");
        }
        world_fail(s->world, "%s%.*s", failure, (int)text.size, (const char *)text.data);
    }
}

static bool has_served(struct site *s)
{
    enum { REQUESTS_MIN = 4 };
    for (size_t i = 0; i < MACHINES; i++) {
        const struct machine *m = &s->machines[i];
        if (!s->is_cluster && m != s->own) {
            continue;
        }
        if (!m->node->up || m->served_count < REQUESTS_MIN) {
            return false;
        }
        const struct member *member = m->node->member;
        const struct configuration *c = &member->committed;
        if (s->is_cluster && (c->count != MACHINES || configuration_voters(c) != MACHINES ||
                              !configuration_is_voter(c, member_hard(member)->directory_id))) {
            return false;
        }
    }
    return s->acked_count > 0;
}

void site_await_service(struct site *s)
{
    for (size_t i = 0; i < MACHINES; i++) {
        s->machines[i].served_count = 0;
    }
    site_run_until(s, has_served, "the database does not serve after the correction");
}

/* --- the operator's requests --- */

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct site *s = (struct site *)r;
    world_say(s->world, "operator: %s %s", err_name(reply->code), reply->text);
    s->is_asking = false;
    s->code = reply->code;
}

static struct member *find_leader(const struct site *s)
{
    for (size_t i = 0; i < MACHINES; i++) {
        const struct machine *m = &s->machines[i];
        struct member *member = m->node->member;
        if (m->node->up && !member_is_ending(member) &&
            (member_is_leader(member) || member_state(member) == MEMBER_STANDALONE)) {
            return member;
        }
    }
    return NULL;
}

static bool has_leader(struct site *s)
{
    return find_leader(s) != NULL;
}

static bool is_answered(struct site *s)
{
    return !s->is_asking;
}

/* Sends the one of the three requests that is not NULL. */
static void insist(struct site *s, const struct command *command,
                   const struct member_change_request *change, const char *next_leader)
{
    enum { ATTEMPTS_MAX = 100, DEADLINE_MS = 5000 };
    for (unsigned i = 0; i < ATTEMPTS_MAX; i++) {
        site_run_until(s, has_leader, "no node leads");
        struct member *leader = find_leader(s);
        uint64_t now_ms = s->world->now_us / WORLD_MS;
        member_time(leader, now_ms);
        s->is_asking = true;
        s->request =
            (struct member_request){.done = on_answer, .deadline_ms = now_ms + DEADLINE_MS};
        if (command != NULL) {
            member_propose(leader, command, &s->request);
        } else if (change != NULL) {
            member_change(leader, change, &s->request);
        } else {
            member_transfer(leader, next_leader, &s->request);
        }
        site_run_until(s, is_answered, "a request of the operator has no answer");
        if (s->code == ERR_OK) {
            return;
        }
        site_run(s, 100, 300);
    }
    world_fail(s->world, "a request of the operator keeps failing: %s", err_name(s->code));
}

void site_propose(struct site *s, enum command_kind kind, struct bytes body)
{
    insist(s, &(struct command){.kind = kind, .body = body}, NULL, NULL);
}

void site_set_level(struct site *s, unsigned level)
{
    struct buf body = {0};
    member_put_level(&body, level);
    site_propose(s, COMMAND_SET_SETTING, buf_bytes(&body));
    buf_deinit(&body);
}

void site_change(struct site *s, enum member_change change, const struct machine *m)
{
    insist(s, NULL, &(struct member_change_request){.change = change, .name = m->node->name}, NULL);
}

void site_transfer(struct site *s, const struct machine *m)
{
    site_run_until(s, has_leader, "no node leads");
    if (find_leader(s) != m->node->member) {
        insist(s, NULL, NULL, m->node->name);
    }
}

/* --- machines --- */

void machine_stop(struct machine *m)
{
    if (m->node->up) {
        node_crash(m->node, site_one_in(m->site, 2));
    }
    m->node->restart_us = 0;
}

void machine_start(struct machine *m, unsigned peer_set)
{
    machine_stop(m);
    m->node->peer_set = peer_set;
    node_start(m->node);
}

struct fake_disk *machine_exchange(struct machine *m, struct fake_disk *disk)
{
    machine_stop(m);
    struct fake_disk *old = m->node->disk;
    m->node->disk = disk;
    return old;
}

void machine_give(struct machine *m, struct fake_disk *disk)
{
    fake_disk_destroy(machine_exchange(m, disk));
}

/* --- directories --- */

struct fake_disk *site_empty_disk(struct site *s)
{
    return fake_disk_create(random_u64(&s->world->random));
}

struct fake_disk *site_copy_disk(struct site *s, const struct fake_disk *disk)
{
    return world_copy_disk(disk, random_u64(&s->world->random));
}

struct fake_disk *site_restore_disk(struct site *s, const struct fake_disk *disk, const char *name)
{
    struct fake_disk *copy = site_copy_disk(s, disk);
    const struct salvage_options o = {.io = fake_disk_io(copy),
                                      .from = "/old",
                                      .to = s->world->data_dir,
                                      .name = name,
                                      .segment_size = WORLD_SEGMENT_SIZE};
    struct salvage_figures figures;
    struct buf text = {0};
    struct err e;
    if (io_rename(o.io, o.to, o.from, &e) != ERR_OK ||
        salvage_run(&o, &figures, &text, &e) != ERR_OK) {
        world_fail(s->world, "salvage: %s", e.text);
    }
    buf_deinit(&text);
    fake_disk_power_fail_keep_all(copy);
    return copy;
}

enum harm { UNMOUNTED, DELETED, EMPTIED, CHANGED, HARMS };

/* Changes one byte that is not zero, so that it most likely belongs to a record. */
static void change_byte(struct site *s, struct buf *bytes)
{
    enum { TRIES_MAX = 1000 };
    for (unsigned i = 0; bytes->size > 0 && i < TRIES_MAX; i++) {
        uint8_t *byte = &bytes->data[random_below(&s->world->random, bytes->size)];
        if (*byte != 0) {
            *byte = (uint8_t)(site_one_in(s, 4) ? 0 : *byte ^ 0x10);
            return;
        }
    }
}

static enum err_code harm_file(struct site *s, struct io *io, const char *dir, const char *name,
                               enum harm harm, struct err *e)
{
    char path[IO_PATH_MAX];
    struct buf bytes = {0};
    enum err_code code = io_join(path, dir, name, e);
    if (code != ERR_OK || harm == DELETED) {
        return code == ERR_OK ? io_unlink(io, path, e) : code;
    }
    if (harm == CHANGED) {
        code = io_read_file(io, path, LIMIT_MIB, &bytes, e);
        change_byte(s, &bytes);
    }
    code = code == ERR_OK ? io_replace_file(io, dir, name, buf_bytes(&bytes), e) : code;
    buf_deinit(&bytes);
    return code;
}

struct fake_disk *site_break_log(struct site *s, const struct fake_disk *disk, const char *folder)
{
    struct fake_disk *copy = site_copy_disk(s, disk);
    struct io *io = fake_disk_io(copy);
    enum harm harm = (enum harm)random_below(&s->world->random, HARMS);
    char dir[IO_PATH_MAX];
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    world_say(s->world, "harm %d is done to %s", (int)harm, folder);
    enum err_code code = io_join(dir, s->world->data_dir, folder, &e);
    code = code == ERR_OK ? io_list(io, dir, &names, &count, &e) : code;
    if (code == ERR_OK && harm == UNMOUNTED) {
        char aside[32];
        (void)snprintf(aside, sizeof aside, "/unmounted-%" PRIu64, s->world->now_us);
        code = io_rename(io, dir, aside, &e);
    }
    for (size_t i = 0; code == ERR_OK && harm != UNMOUNTED && i < count; i++) {
        code = names[i].is_dir ? ERR_OK : harm_file(s, io, dir, names[i].name, harm, &e);
    }
    if (code != ERR_OK) {
        world_fail(s->world, "%s: %s", dir, e.text);
    }
    mem_free(names);
    fake_disk_power_fail_keep_all(copy);
    return copy;
}
