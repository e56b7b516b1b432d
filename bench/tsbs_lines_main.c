/* SPDX-License-Identifier: Apache-2.0 */
/* Prints line protocol in the shapes of the three loads of the Time Series Benchmark Suite (TSBS).
 *
 *   tsbs_lines cpu-only|devops|iot SOURCES STEPS
 *
 *   cpu-only  one table; a row has ten tags and ten whole numbers that walk between 0 and 100
 *   devops    nine tables with 101 gauges and counters, which each host writes in turns
 *   iot       two tables of trucks; rows are missing, lack a tag or a field, or come late, and so
 *             do whole batches
 *
 * Each source reports every ten seconds. The same arguments give the same lines. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/mem.h"
#include "base/random.h"

enum {
    START_S = 1767225600, /* 2026-01-01 */
    STEP_S = 10,
    GROUPS_MAX = 4,
    FIELDS_MAX = 32,
    BATCH_LINES = 10,
    LATE_LINES_MAX = 1000, /* maximum delay of a late line or batch, in lines */
    PRINT_SIZE = 1 << 20,
};

enum motion {
    WALK,  /* a random walk between 0 and the limit */
    COUNT, /* a counter that only rises */
    STAY,
};

/* Fields that behave alike. */
struct group {
    const char *names; /* field names, each followed by a blank */
    enum motion motion;
    double step; /* WALK: standard deviation; COUNT: mean */
    double limit;
    int decimals; /* -1: an integer */
};

struct table {
    const char *start; /* the measurement */
    const char *tags;  /* extra tags, after those of the host or truck */
    struct group groups[GROUPS_MAX];
};

static const struct table host_tables[] = {
    {"cpu",
     "",
     {{"usage_user usage_system usage_idle usage_nice usage_iowait usage_irq usage_softirq "
       "usage_steal usage_guest usage_guest_nice ",
       WALK, 1, 100, -1}}},
    {"diskio",
     ",serial=417-230-918",
     {{"reads writes ", COUNT, 50, 0, -1},
      {"read_bytes write_bytes ", COUNT, 100, 0, -1},
      {"read_time write_time io_time ", COUNT, 5, 0, -1}}},
    {"disk",
     ",path=/dev/sda1,fstype=ext4",
     {{"total inodes_total ", STAY, 0, 1e12, -1},
      {"free used ", WALK, 50, 1e12, -1},
      {"used_percent ", WALK, 0.01, 100, -1},
      {"inodes_free inodes_used ", WALK, 0.1, 2e8, -1}}},
    {"kernel",
     "",
     {{"boot_time ", STAY, 0, 240, -1},
      {"interrupts context_switches processes_forked disk_pages_in disk_pages_out ", COUNT, 5, 0,
       -1}}},
    {"mem",
     "",
     {{"total ", STAY, 0, 2e10, -1},
      {"available used free cached buffered ", WALK, 2e8, 2e10, -1},
      {"used_percent available_percent buffered_percent ", WALK, 1.5, 100, 14}}},
    {"net",
     ",interface=eth0",
     {{"bytes_sent bytes_recv packets_sent packets_recv ", COUNT, 50, 0, -1},
      {"err_in err_out drop_in drop_out ", COUNT, 5, 0, -1}}},
    {"nginx",
     ",port=8080,server=nginx_1",
     {{"accepts handled requests ", COUNT, 5, 0, -1},
      {"active reading waiting writing ", WALK, 5, 100, -1}}},
    {"postgresql",
     "",
     {{"numbackends xact_commit xact_rollback blks_read blks_hit tup_returned tup_fetched "
       "tup_inserted tup_updated tup_deleted conflicts temp_files deadlocks blk_read_time "
       "blk_write_time ",
       WALK, 5, 1000, -1},
      {"temp_bytes ", WALK, 1024, 1e9, -1}}},
    {"redis",
     ",port=6379,server=redis_1",
     {{"uptime_in_seconds total_connections_received expired_keys evicted_keys keyspace_hits "
       "keyspace_misses ",
       COUNT, 50, 0, -1},
      {"instantaneous_ops_per_sec instantaneous_input_kbps instantaneous_output_kbps "
       "connected_clients ",
       WALK, 1, 10000, -1},
      {"used_memory used_memory_rss used_memory_peak used_memory_lua ", WALK, 50, 2e10, -1},
      {"rdb_changes_since_last_save sync_full sync_partial_ok sync_partial_err pubsub_channels "
       "pubsub_patterns latest_fork_usec connected_replicas primary_repl_offset "
       "repl_backlog_active repl_backlog_size repl_backlog_histlen mem_fragmentation_ratio "
       "used_cpu_sys used_cpu_user used_cpu_sys_children used_cpu_user_children ",
       WALK, 5, 1000, -1}}},
};

static const struct table truck_tables[] = {
    {"readings",
     "",
     {{"load_capacity fuel_capacity nominal_fuel_consumption ", STAY, 0, 5000, 0},
      {"latitude longitude ", WALK, 0.003, 90, 5},
      {"elevation velocity heading grade ", WALK, 5, 360, 0},
      {"fuel_consumption ", WALK, 3, 50, 1}}},
    {"diagnostics",
     "",
     {{"load_capacity fuel_capacity nominal_fuel_consumption current_load ", STAY, 0, 5000, 0},
      {"fuel_state ", WALK, 0.01, 1, 1},
      {"status ", WALK, 1, 5, -1}}},
};

/* A tag whose value is 'text' plus a number below 'count'. If 'count' is 0, it is the number of the
 * host or truck. */
struct tag {
    const char *text;
    uint64_t count;
};

static const struct tag host_tags[] = {
    {",hostname=host_", 0},
    {",region=eu-west-", 9},
    {",datacenter=eu-west-dc", 27},
    {",rack=", 100},
    {",os=Debian1", 3},
    {",arch=x6", 2},
    {",team=T", 4},
    {",service=", 20},
    {",service_version=", 2},
    {",service_environment=stage", 3},
    {NULL, 0},
};

static const struct tag truck_tags[] = {
    {",name=truck_", 0}, {",fleet=East", 4},         {",driver=Driver", 8},
    {",model=G-", 3},    {",device_version=v2.", 4}, {NULL, 0},
};

static const struct load {
    const char *name;
    const struct tag *tags;
    const struct table *tables;
    size_t table_count;
    bool is_unreliable;
} loads[] = {
    {"cpu-only", host_tags, host_tables, 1, false},
    {"devops", host_tags, host_tables, sizeof host_tables / sizeof host_tables[0], false},
    {"iot", truck_tags, truck_tables, sizeof truck_tables / sizeof truck_tables[0], true},
};

struct generator {
    const struct load *load;
    struct random random;
    uint64_t line_count;
    uint64_t batch_delay; /* delay of the current batch, in lines; UINT64_MAX: the batch is lost */
    /* Delayed lines, indexed by the line after which they are printed. */
    struct buf late[LATE_LINES_MAX + 1];
    struct buf out;
};

static double draw_uniform(struct random *r)
{
    return (double)((random_u64(r) >> 11) + 1) / (double)(UINT64_C(1) << 53);
}

static double draw_normal(struct random *r)
{
    double radius = sqrt(-2 * log(draw_uniform(r)));
    return radius * cos(2 * M_PI * draw_uniform(r));
}

static double move(struct random *r, const struct group *g, double value, bool is_first)
{
    if (is_first) {
        return draw_uniform(r) * g->limit;
    }
    if (g->motion == STAY) {
        return value;
    }
    return g->motion == COUNT ? value + fabs(g->step + draw_normal(r))
                              : fmin(fmax(value + g->step * draw_normal(r), 0), g->limit);
}

/* Appends 'number' with its last 'decimals' digits after a point. It is several times as fast as
 * printf(). */
static void put_number(struct buf *out, uint64_t number, int decimals)
{
    char text[32];
    size_t at = sizeof text;
    for (int i = 0; number > 0 || i <= decimals; i++, number /= 10) {
        if (i == decimals && i > 0) {
            text[--at] = '.';
        }
        text[--at] = (char)('0' + number % 10);
    }
    buf_put(out, text + at, sizeof text - at);
}

static void put_value(struct buf *out, double value, int decimals)
{
    for (int i = 0; i < decimals; i++) {
        value *= 10;
    }
    put_number(out, (uint64_t)value, decimals < 0 ? 0 : decimals);
    if (decimals < 0) {
        buf_put_u8(out, 'i');
    }
}

/* Returns the index of a tag or field to omit from a line, or UINT64_MAX for none. */
static uint64_t choose_missing(struct generator *g, uint64_t percent, uint64_t count)
{
    return g->load->is_unreliable && random_chance(&g->random, percent, 100)
               ? random_below(&g->random, count)
               : UINT64_MAX;
}

static void put_series(struct generator *g, const struct table *t, uint64_t source, struct buf *out)
{
    struct random of_source = random_seeded(source);
    uint64_t missing = choose_missing(g, 1, 5);
    buf_put_bytes(out, bytes_str(t->start));
    for (size_t i = 0; g->load->tags[i].text != NULL; i++) {
        const struct tag *tag = &g->load->tags[i];
        uint64_t number = tag->count == 0 ? source : random_below(&of_source, tag->count);
        /* Never omit the name tag, or rows of two sources would collide. */
        if (i == 0 || i != missing) {
            buf_put_bytes(out, bytes_str(tag->text));
            put_number(out, number, 0);
        }
    }
    buf_put_bytes(out, bytes_str(t->tags));
}

static void put_fields(struct generator *g, const struct table *t, double *values, uint64_t step,
                       struct buf *out)
{
    uint64_t missing = choose_missing(g, 10, 6);
    uint8_t separator = ' ';
    size_t place = 0;
    for (size_t i = 0; i < GROUPS_MAX && t->groups[i].names != NULL; i++) {
        const struct group *group = &t->groups[i];
        for (const char *name = group->names; *name != '\0'; place++) {
            size_t size = strcspn(name, " ");
            values[place] = move(&g->random, group, values[place], step == 0);
            if (place != missing) {
                buf_put_u8(out, separator);
                buf_put(out, name, size);
                buf_put_u8(out, '=');
                put_value(out, values[place], group->decimals);
                separator = ',';
            }
            name += size + 1;
        }
    }
    buf_put_u8(out, ' ');
    put_number(out, (START_S + step * STEP_S) * 1000000000, 0);
    buf_put_u8(out, '\n');
}

/* Returns a random delay in lines, or UINT64_MAX if the data is to be lost. */
static uint64_t choose_delay(struct generator *g, uint64_t lost_percent, uint64_t late_percent)
{
    uint64_t fate = g->load->is_unreliable ? random_below(&g->random, 100) : 100;
    if (fate < lost_percent) {
        return UINT64_MAX;
    }
    return fate < lost_percent + late_percent ? random_between(&g->random, 1, LATE_LINES_MAX) : 0;
}

static void print(struct buf *text)
{
    if (text->size > 0 && fwrite(text->data, 1, text->size, stdout) != text->size) {
        perror("tsbs_lines");
        exit(1);
    }
    buf_reset(text);
}

static void end_line(struct generator *g)
{
    struct buf *due = &g->late[g->line_count++ % (LATE_LINES_MAX + 1)];
    buf_put_bytes(&g->out, buf_bytes(due));
    buf_reset(due);
    if (g->out.size >= PRINT_SIZE) {
        print(&g->out);
    }
}

static void put_line(struct generator *g, const struct table *t, uint64_t source, double *values,
                     uint64_t step)
{
    if (g->line_count % BATCH_LINES == 0) {
        g->batch_delay = choose_delay(g, 1, 5);
    }
    uint64_t delay = g->batch_delay != 0 ? g->batch_delay : choose_delay(g, 10, 3);
    if (delay != UINT64_MAX) {
        struct buf *out = &g->late[(g->line_count + delay) % (LATE_LINES_MAX + 1)];
        put_series(g, t, source, out);
        put_fields(g, t, values, step, out);
    }
    end_line(g);
}

static void generate(const struct load *load, uint64_t sources, uint64_t steps)
{
    struct generator *g = mem_zalloc(sizeof *g);
    size_t series_count = sources * load->table_count;
    double *values = mem_array(series_count, FIELDS_MAX * sizeof *values);
    g->load = load;
    g->random = random_seeded(1);
    for (uint64_t step = 0; step < steps; step++) {
        for (size_t i = 0; i < series_count; i++) {
            put_line(g, &load->tables[i / sources], i % sources, values + i * FIELDS_MAX, step);
        }
    }
    for (size_t i = 0; i <= LATE_LINES_MAX; i++) {
        end_line(g);
    }
    print(&g->out);
    for (size_t i = 0; i <= LATE_LINES_MAX; i++) {
        buf_deinit(&g->late[i]);
    }
    buf_deinit(&g->out);
    mem_free(values);
    mem_free(g);
}

int main(int argc, char **argv)
{
    for (size_t i = 0; argc == 4 && i < sizeof loads / sizeof loads[0]; i++) {
        uint64_t sources = strtoull(argv[2], NULL, 10);
        uint64_t steps = strtoull(argv[3], NULL, 10);
        if (strcmp(argv[1], loads[i].name) == 0 && sources > 0 && sources <= 1000000 && steps > 0) {
            generate(&loads[i], sources, steps);
            return fflush(stdout) == 0 ? 0 : 1;
        }
    }
    (void)fputs("usage: tsbs_lines cpu-only|devops|iot SOURCES STEPS\n", stderr);
    return 2;
}
