/* SPDX-License-Identifier: Apache-2.0 */
/* A simulated machine: a disk, and a member that runs on it. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/io_twin.h"
#include "node/disk/storage_state.h"
#include "node/member/member_internal.h"
#include "proto/cluster_version.h"
#include "sim/tier/tiering.h"
#include "sim/world.h"

static uint64_t now_ms(const struct node *n)
{
    return n->world->now_us / WORLD_MS;
}

static int64_t log_time(void *context)
{
    return (int64_t)((const struct node *)context)->world->now_us;
}

static void log_write(void *context, const char *line)
{
    const struct node *n = context;
    (void)fprintf(stderr, "%9.6f %s", (double)n->world->now_us / (double)WORLD_SECOND,
                  strchr(line, ' ') + 1);
}

/* --- host callbacks for the member --- */

static void host_submit(void *context, struct job *job)
{
    struct node *n = context;
    bool is_long = job->lane == LANE_POOL && !job->first && n->world->long_read_us != 0;
    job_queue_push(&n->lanes[is_long ? LANE_COUNT : job->lane], job);
}

static void host_status(void *context, uint64_t peer_id, uint64_t token)
{
    (void)context;
    (void)peer_id;
    (void)token; /* the simulator makes no status requests */
}

static void host_settings_changed(void *context)
{
    (void)context;
}

/* Whether a full disk may legitimately stop the node. That holds only for a new data directory
 * without space for its first logs, where a checkpoint can free nothing. */
static bool may_end_full(const struct node *n)
{
    bool fresh = storage_control(n->storage)->era_count == 0;
    return is_weakened(n->world->weaken, WEAKEN_ROOM) || fresh;
}

static void host_stopped(void *context, int exit_code, const char *reason)
{
    struct node *n = context;
    world_say(n->world, "%s stopped with %d: %s", n->name, exit_code, reason);
    n->stopped = true;
    n->exit_code = exit_code;
    if (strstr(reason, "another history") != NULL) {
        world_fail(n->world, "%s: an applied entry is contradicted: %s", n->name, reason);
    }
    if (strstr(reason, "No space left") != NULL && !may_end_full(n)) {
        world_fail(n->world, "%s stopped because its disk is full: %s", n->name, reason);
    }
}

static const struct member_host host_ops = {
    .submit = host_submit,
    .status = host_status,
    .settings_changed = host_settings_changed,
    .stopped = host_stopped,
};

/* --- the process --- */

void node_open(struct world *w, size_t number)
{
    struct node *n = &w->nodes[number];
    n->world = w;
    n->number = number;
    n->is_read_replica = number < w->replica_count;
    unsigned label = (unsigned)number + 1;
    (void)snprintf(n->name, sizeof n->name, "n%u", label);
    (void)snprintf(n->address, sizeof n->address, "node-%u:7071", label);
    n->disk = fake_disk_create(random_u64(&w->random));
    n->log = (struct log){.level = LOG_INFO, .wall_us = log_time, .write = log_write, .context = n};
    (void)snprintf(n->log.node, sizeof n->log.node, "n%u", label);
}

static void set_clocks(struct node *n)
{
    fake_disk_set_monotonic(n->disk, n->world->now_us);
    fake_disk_set_wall(n->disk, world_wall_us(n->world) + n->world->wall_offset_us[n->number]);
}

/* Random seeds tolerate no data loss, so a node with a corrupt log waits for its peers without a
 * time limit. test_lost_tail.c tests the expiry of the grace period. */
static uint64_t recovery_grace_ms(const struct node *n)
{
    return n->damaged && !n->world->calm ? UINT64_MAX : n->world->grace_ms;
}

static size_t list_given_peers(const struct node *n, const char *peers[WORLD_NODES_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < n->world->node_count; i++) {
        if ((n->peer_set & 1U << i) != 0) {
            peers[count++] = n->world->nodes[i].address;
        }
    }
    return count;
}

static size_t list_peers(const struct node *n, const char *peers[WORLD_NODES_MAX])
{
    const struct world *w = n->world;
    if (w->is_operated) {
        return list_given_peers(n, peers);
    }
    size_t late = w->node_count > LIMIT_VOTERS_MAX ? w->node_count - LIMIT_VOTERS_MAX : 0;
    late = w->replica_count > 0 ? w->replica_count : late;
    size_t peer_count = w->node_count - late;
    for (size_t i = 0; i < peer_count; i++) {
        peers[i] = w->nodes[late + i].address;
    }
    if (n->number < w->replica_count) {
        peers[peer_count++] = n->address;
    } else if (n->number < late) {
        peers[peer_count - 1] = n->address;
    }
    return peer_count;
}

static void open_member(struct node *n)
{
    struct world *w = n->world;
    const char *peers[WORLD_NODES_MAX];
    size_t peer_count = list_peers(n, peers);
    struct member_host host = host_ops;
    host.context = n;
    links_serve(&host);
    struct member_options options = {
        .host = &host,
        .log = w->verbose ? &n->log : NULL,
        .storage = n->storage,
        .peer_address = n->address,
        .client_address = n->address,
        .peers = peers,
        .peer_count = peer_count,
        .listens_first = world_is_scripted(w),
        .may_be_dialed = w->is_operated,
        .wal_level = peer_count <= 1 && w->seed % 4 < 2 ? WAL_LEVEL_SYNC : WAL_LEVEL_BYRL,
        .log_keep = w->log_keep,
        .part_size = w->part_size,
        .scrub_pause_ms = 1000,
        .recovery_grace_ms = recovery_grace_ms(n),
        .cache_size_max = w->cache_size,
        .checkpoint_step = w->checkpoint_step,
        .seed = random_u64(&w->random),
        /* With tiering the simulated wall clock runs fast, so clock jump detection is disabled. */
        .weaken = w->weaken | (w->tiering != NULL ? (unsigned)WEAKEN_CLOCK : 0),
        .weaken_state = w->weaken_state,
        .weaken_history = w->weaken_history,
        .weaken_health = w->weaken_health,
        .archive_dir = WORLD_ARCHIVE_DIR,
        .cluster_version_new = w->versions == WORLD_NEWEST ? CLUSTER_VERSION_MAX : 0,
        .cluster_version_max = n->old_program ? upgrader_old_version(w) : 0,
    };
    tiering_node_starting(n, &options);
    n->member = member_open(&options, now_ms(n));
}

/* Truncates the log at its first hole instead of repairing it, which deliberately breaks
 * safety-rules.md C. */
static void cut_at_hole(struct node *n)
{
    struct wal *w = storage_wal(n->storage, STORAGE_RAFT);
    uint64_t checkpoint = storage_control(n->storage)->checkpoint_index;
    size_t count = 0;
    const struct wal_hole *holes = w != NULL ? wal_holes(w, &count) : NULL;
    size_t i = 0;
    while (i < count && holes[i].index <= checkpoint) {
        i++;
    }
    struct err e;
    if (i < count && wal_drop(w, holes[i].index, checkpoint, &e) != ERR_OK) {
        world_fail(n->world, "%s: the log can't be cut: %s", n->name, e.text);
    }
}

static bool open_directory(struct node *n)
{
    struct storage_options options = {
        .io = fake_disk_io(n->disk),
        .log = n->world->verbose ? &n->log : NULL,
        .dir = n->world->data_dir,
        .name = n->name,
        .segment_size = WORLD_SEGMENT_SIZE,
        .recovery_mode = -1,
        .upgrades_data = n->world->versions == WORLD_MIGRATION,
        .succession_weaken = n->world->weaken_succession,
    };
    struct err e;
    if (storage_open(&options, &n->storage, &e) == ERR_OK) {
        return true;
    }
    bool full = e.code == ERR_NO_SPACE && n->full_until_us != 0;
    if (!n->world->may_refuse && !full) {
        world_fail(n->world, "%s does not start: %s", n->name, e.text);
    }
    world_say(n->world, "%s does not start: %s", n->name, e.text);
    n->storage = NULL;
    return false;
}

static void close_directory(struct node *n)
{
    struct err e;
    if (storage_close(n->storage, false, &e) != ERR_OK) {
        world_fail(n->world, "%s: a crash wrote something: %s", n->name, e.text);
    }
    n->storage = NULL;
}

void node_start(struct node *n)
{
    struct world *w = n->world;
    CHECK(!n->up);
    set_clocks(n);
    world_say(w, "%s starts", n->name);
    n->restart_us = 0;
    bool opened = open_directory(n);
    n->refused = !opened && n->full_until_us == 0;
    if (!opened) {
        n->restart_us = n->refused ? 0 : w->now_us + WORLD_SECOND;
        return;
    }
    if ((w->weaken & WORLD_WEAKEN_REPAIR) != 0) {
        cut_at_hole(n);
    }
    upgrader_choose_program(n);
    n->up = true;
    n->diverted = false;
    n->stopped = false;
    n->losing_power = false;
    n->incarnation++;
    n->applied_index = 0;
    world_trace(w, n->number, n->incarnation, storage_hard(n->storage)->directory_id);
    for (size_t i = 0; i < WORLD_LANES; i++) {
        n->lane_free_us[i] = w->now_us;
    }
    if (n->incarnation > 1) {
        fake_net_start(w->net, n->number, w->now_us);
    }
    open_member(n);
}

static void work_on(struct job *job)
{
    bool may_wait = lane_may_wait_for_store(job->lane);
    struct cold_wait before = cold_wait_set((struct cold_wait){.is_forbidden = !may_wait});
    job->work(job);
    (void)cold_wait_set(before);
}

static void give_back(struct job_queue *jobs)
{
    struct job *job;
    while ((job = job_queue_pop(jobs)) != NULL) {
        job->done(job);
    }
}

/* Drains the jobs of a crashed node. Its disk is dead, so work() fails at once and done() only
 * frees memory. */
static void drop_jobs(struct node *n)
{
    bool any = true;
    while (any) {
        any = false;
        for (size_t i = 0; i < WORLD_LANES; i++) {
            any |= n->working[i].first != NULL;
            give_back(&n->working[i]);
            struct job *job;
            while ((job = job_queue_pop(&n->lanes[i])) != NULL) {
                any = true;
                work_on(job);
                job->done(job);
            }
        }
    }
}

static void end_process(struct node *n)
{
    struct world *w = n->world;
    if (n->member != NULL) {
        connections_node_stopping(n);
        member_abort(n->member);
        drop_jobs(n);
        connections_node_lost(n);
        clients_node_lost(w, n);
        member_close(n->member);
        n->member = NULL;
        tiering_node_ended(n);
    }
    n->hard = *storage_hard(n->storage);
    n->control = *storage_control(n->storage);
    n->bytes_merged = 0; /* these counters restart with the process */
    n->hurt_rounds_logs = 0;
    n->hurt_rounds_parts = 0;
    close_directory(n);
    memset(n->links, 0, sizeof n->links);
    memset(n->dial, 0, sizeof n->dial);
    n->up = false;
    n->paused = false;
    n->is_throttled = false;
    fake_net_pause(w->net, n->number, false);
    fake_net_kill(w->net, n->number, false, w->now_us);
}

void node_crash(struct node *n, bool power)
{
    CHECK(n->up);
    world_say(n->world, "%s crashes%s", n->name, power ? " (power)" : "");
    fake_disk_kill(n->disk);
    end_process(n);
    fake_disk_clear_faults(n->disk);
    if (power) {
        fake_disk_power_fail(n->disk, &n->world->random);
    }
}

/* Writes the node's previous id and start history into its wiped or rolled-back directory, so that
 * the data loss cannot be detected. */
static void forge_identity(struct node *n)
{
    struct io *io = fake_disk_io(n->disk);
    struct hard_state hard;
    struct io_twin *twin = NULL;
    struct buf bytes = {0};
    struct err e;
    if (io_twin_open(io, "/data", "hard-state", HARD_STATE_MAGIC, &twin, &e) != ERR_OK ||
        hard_state_decode(io_twin_payload(twin), &hard, &e) != ERR_OK) {
        world_fail(n->world, "%s: %s", n->name, e.text);
    }
    hard.directory_id = n->hard.directory_id;
    if (hard.start_counter > 0) { /* the directory is fully initialized */
        hard.start_counter = n->hard.start_counter;
        hard.start_count = n->hard.start_count;
        memcpy(hard.starts, n->hard.starts, sizeof hard.starts);
    }
    hard_state_encode(&hard, &bytes);
    if (io_twin_write(twin, buf_bytes(&bytes), &e) != ERR_OK) {
        world_fail(n->world, "%s: %s", n->name, e.text);
    }
    io_twin_close(twin);
    buf_deinit(&bytes);
}

static void make_hard_state(struct node *n)
{
    struct io *io = fake_disk_io(n->disk);
    struct hard_state_file *file = NULL;
    struct err e;
    if (io_mkdir(io, "/data", &e) != ERR_OK ||
        hard_state_create(io, "/data", n->name, &file, &e) != ERR_OK) {
        world_fail(n->world, "%s: %s", n->name, e.text);
    }
    hard_state_close(file);
}

void node_wipe(struct node *n)
{
    CHECK(!n->up);
    n->hurt = false;
    fake_disk_destroy(n->disk);
    n->disk = fake_disk_create(random_u64(&n->world->random));
    if ((n->world->weaken & WORLD_WEAKEN_WIPES) != 0) {
        make_hard_state(n);
        forge_identity(n);
        (void)open_directory(n); /* creates the other files under the forged id */
        close_directory(n);
        forge_identity(n);
    }
}

void node_restore(struct node *n, const struct fake_disk_image *image)
{
    CHECK(!n->up);
    n->hurt = false;
    fake_disk_restore(n->disk, image);
    if ((n->world->weaken & WORLD_WEAKEN_ROLLBACKS) != 0) {
        forge_identity(n);
    }
}

void node_close(struct node *n)
{
    if (n->up) {
        node_crash(n, false);
    }
    fake_disk_image_free(n->image);
    fake_disk_destroy(n->disk);
}

bool node_is_serving(const struct node *n)
{
    return n->up && !n->stopped && !n->paused && n->member != NULL &&
           (member_state(n->member) == MEMBER_RUNNING ||
            (member_state(n->member) == MEMBER_STANDALONE && member_status(n->member).healthy));
}

/* --- event loop steps --- */

static uint64_t job_time_us(struct node *n, size_t lane)
{
    if (lane == LANE_COUNT) {
        return n->world->long_read_us;
    }
    struct random *r = &n->world->random;
    uint64_t us = random_between(r, 50, lane == LANE_APPLY ? 200 : 4000);
    if (lane == LANE_LOG && n->world->now_us < n->slow_until_us) {
        us += random_between(r, 0, 300 * WORLD_MS);
    }
    return us;
}

static uint64_t count_syncs(const struct node *n)
{
    return fake_disk_calls_of(n->disk, FAKE_DISK_SYNC) +
           fake_disk_calls_of(n->disk, FAKE_DISK_SYNC_DIR);
}

/* Simulates a worker queue. When it is free, it completes its previous jobs and runs all queued
 * jobs, whose results are delivered after a simulated delay. */
static bool run_lane(struct node *n, size_t lane)
{
    uint64_t now = n->world->now_us;
    if (n->lane_free_us[lane] > now) {
        return false;
    }
    bool any = n->working[lane].first != NULL;
    if (any) {
        struct job_queue finished = n->working[lane];
        n->working[lane] = (struct job_queue){0};
        member_time(n->member, now_ms(n));
        give_back(&finished);
    }
    if (n->lanes[lane].first == NULL) {
        return any;
    }
    n->working[lane] = n->lanes[lane];
    n->lanes[lane] = (struct job_queue){0};
    uint64_t syncs_before = count_syncs(n);
    for (struct job *job = n->working[lane].first; job != NULL; job = job->next) {
        work_on(job);
    }
    if (lane == LANE_LOG) {
        storage_sync(n->storage);
    }
    n->lane_free_us[lane] = now + job_time_us(n, lane);
    if (now < n->sync_until_us) {
        uint64_t us = (count_syncs(n) - syncs_before) * n->sync_us;
        n->lane_free_us[lane] += us < n->sync_until_us - now ? us : n->sync_until_us - now;
        n->pulse_us = lane == LANE_LOG ? now + n->sync_us : n->pulse_us;
    }
    return true;
}

/* Cleans up after a node that has exited by itself, and schedules its restart. */
static void after_stop(struct node *n)
{
    struct world *w = n->world;
    bool again = n->exit_code == MEMBER_EXIT_AGAIN;
    fake_disk_kill(n->disk);
    end_process(n);
    fake_disk_clear_faults(n->disk);
    if (n->losing_power) {
        fake_disk_power_fail(n->disk, &w->random);
    }
    if (!again) {
        w->counts.fail_stops++;
        n->restart_us = w->now_us + random_between(&w->random, 100, 2000) * WORLD_MS;
    } else if (w->disaster == NULL) {
        n->restart_us = w->now_us + WORLD_MS;
    }
}

/* When the process is next stopped for the rest of a period; UINT64_MAX: never. */
static uint64_t throttle_us(const struct node *n)
{
    uint64_t now = n->world->now_us;
    return now >= n->pauses_until_us ? UINT64_MAX
                                     : now - (now % n->pause_period_us) + (n->pause_period_us / 10);
}

/* Pauses and resumes the process as a CPU quota does. Returns whether it has resumed. */
static bool throttle(struct node *n)
{
    uint64_t now = n->world->now_us;
    bool resumes = n->is_throttled && now >= n->resume_us;
    if (resumes || (!n->paused && now >= throttle_us(n))) {
        n->paused = !resumes;
        n->is_throttled = !resumes;
        n->resume_us = now - (now % n->pause_period_us) + n->pause_period_us;
        fake_net_pause(n->world->net, n->number, n->paused);
    }
    return resumes;
}

bool node_run(struct node *n)
{
    struct world *w = n->world;
    if (!n->up) {
        if (n->restart_us == 0 || n->restart_us > w->now_us) {
            return false;
        }
        node_start(n);
        return true;
    }
    bool any = throttle(n);
    if (n->paused) {
        return false;
    }
    set_clocks(n);
    any |= links_run(n);
    for (size_t i = 0; i < WORLD_LANES; i++) {
        any |= run_lane(n, i);
    }
    if (w->now_us < n->sync_until_us && w->now_us >= n->pulse_us) {
        /* The work was done at once, but a real lane shows progress with each slow sync. */
        n->pulse_us += n->sync_us;
        n->pulse_us = n->pulse_us < n->lane_free_us[LANE_LOG] ? n->pulse_us : UINT64_MAX;
        n->storage->pulse++;
    }
    if (member_deadline_ms(n->member) <= now_ms(n)) {
        member_tick(n->member, now_ms(n));
        any = true;
    }
    member_flush(n->member, now_ms(n));
    check_step(n);
    if (n->stopped) {
        after_stop(n);
        return true;
    }
    return any;
}

uint64_t node_next_us(struct node *n)
{
    if (!n->up) {
        return n->restart_us == 0 ? UINT64_MAX : n->restart_us;
    }
    if (n->paused) {
        return n->resume_us;
    }
    uint64_t at = member_deadline_ms(n->member) * WORLD_MS;
    for (size_t i = 0; i < WORLD_LANES; i++) {
        bool busy = n->working[i].first != NULL || n->lanes[i].first != NULL;
        if (busy && n->lane_free_us[i] < at) {
            at = n->lane_free_us[i];
        }
    }
    at = throttle_us(n) < at ? throttle_us(n) : at;
    uint64_t links_us = links_next_us(n);
    return links_us < at ? links_us : at;
}

void node_event(struct node *n, const struct fake_net_event *event)
{
    if (!n->up || n->stopped) {
        return;
    }
    set_clocks(n);
    member_time(n->member, now_ms(n));
    links_take_event(n, event);
    check_step(n);
}
