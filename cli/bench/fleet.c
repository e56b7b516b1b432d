/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the benchmark's hosts, tags and random-walk metrics, and encodes them as write requests
 * or line protocol. */
#include "cli/bench/fleet.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/random.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "proto/write_builder.h"

/* Metric values are stored in hundredths. A step of the random walk is the difference of two random
 * 8-bit numbers: mostly less than 1.00, never more than 2.55. */
enum { PRECISION = 3, FIGURE_MAX = 10000, STEP_BITS = 8, STEP_MASK = 255 };
enum { STEPS_PER_WORD = 64 / (2 * STEP_BITS) };

static const char *const figure_names[FLEET_FIGURES] = {
    "usage_user", "usage_system",  "usage_idle",  "usage_nice",  "usage_iowait",
    "usage_irq",  "usage_softirq", "usage_steal", "usage_guest", "usage_guest_nice",
};

static const char *const regions[] = {"eu-north", "eu-south", "eu-west", "us-east", "us-west",
                                      "ap-north", "ap-south", "sa-east", "af-south"};
static const char *const systems[] = {"debian-12", "debian-13", "ubuntu-24.04"};
static const char *const architectures[] = {"x86_64", "aarch64"};
static const char *const teams[] = {"amber", "birch", "cedar", "dune"};
static const char *const environments[] = {"production", "staging", "test"};

/* A tag with 'count' possible values. They come from 'values', or else are 'prefix' plus a
 * number. */
struct fleet_tag {
    const char *name;
    const char *prefix;
    const char *const *values;
    uint64_t count; /* 0: the host's own number */
};

static const struct fleet_tag tags[FLEET_TAGS] = {
    {"hostname", "host-", NULL, 0},
    {"region", "", regions, sizeof regions / sizeof regions[0]},
    {"datacenter", "dc-", NULL, 27},
    {"rack", "", NULL, 100},
    {"os", "", systems, sizeof systems / sizeof systems[0]},
    {"arch", "", architectures, sizeof architectures / sizeof architectures[0]},
    {"team", "", teams, sizeof teams / sizeof teams[0]},
    {"service", "", NULL, 20},
    {"service_version", "", NULL, 2},
    {"service_environment", "", environments, sizeof environments / sizeof environments[0]},
};

struct host {
    struct random random;
    int32_t figures[FLEET_FIGURES]; /* metric values of the host's latest row, in hundredths */
};

struct fleet {
    uint64_t seed;
    uint64_t host_count;
    uint64_t row_next;
    struct host *hosts;           /* owned */
    struct write_builder request; /* its columns are the time, then the metrics */
};

static struct random random_of_host(const struct fleet *f, uint64_t host)
{
    struct random of_fleet = random_seeded(f->seed);
    return random_seeded(random_u64(&of_fleet) + host * UINT64_C(0x9e3779b97f4a7c15));
}

struct fleet *fleet_open(uint64_t seed, uint64_t hosts)
{
    CHECK(hosts > 0);
    struct fleet *f = mem_zalloc(sizeof *f);
    f->seed = seed;
    f->host_count = hosts;
    write_builder_init(&f->request, 1 + FLEET_FIGURES);
    (void)write_builder_add_column(&f->request, bytes_str("ts"), VALUE_TIMESTAMP);
    for (size_t i = 0; i < FLEET_FIGURES; i++) {
        (void)write_builder_add_column(&f->request, bytes_str(figure_names[i]), VALUE_DOUBLE);
    }
    f->hosts = mem_array(hosts, sizeof *f->hosts);
    for (uint64_t i = 0; i < hosts; i++) {
        struct random choice = random_of_host(f, i);
        f->hosts[i].random = random_seeded(random_u64(&choice));
        for (size_t j = 0; j < FLEET_FIGURES; j++) {
            f->hosts[i].figures[j] = (int32_t)random_below(&f->hosts[i].random, FIGURE_MAX + 1);
        }
    }
    return f;
}

void fleet_close(struct fleet *f)
{
    if (f == NULL) {
        return;
    }
    write_builder_deinit(&f->request);
    mem_free(f->hosts);
    mem_free(f);
}

uint64_t fleet_row_next(const struct fleet *f)
{
    return f->row_next;
}

/* --- one row --- */

static void walk(struct host *h)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < FLEET_FIGURES; i++) {
        if (i % STEPS_PER_WORD == 0) {
            bits = random_u64(&h->random);
        }
        int32_t figure =
            h->figures[i] + (int32_t)(bits & STEP_MASK) - (int32_t)(bits >> STEP_BITS & STEP_MASK);
        bits >>= 2 * STEP_BITS;
        figure = figure < 0 ? 0 : figure;
        h->figures[i] = figure > FIGURE_MAX ? FIGURE_MAX : figure;
    }
}

static int64_t time_of_row(const struct fleet *f, uint64_t row)
{
    return FLEET_START_MS + (int64_t)(row / f->host_count) * FLEET_STEP_MS;
}

static void put_number(struct buf *out, uint64_t v)
{
    char digits[20];
    size_t size = 0;
    do {
        digits[sizeof digits - ++size] = (char)('0' + v % 10);
        v /= 10;
    } while (v > 0);
    buf_put(out, digits + sizeof digits - size, size);
}

static void put_tag_value(const struct fleet *f, uint64_t host, size_t i, struct buf *out)
{
    const struct fleet_tag *tag = &tags[i];
    uint64_t value = host;
    if (tag->count > 0) {
        struct random choice = random_of_host(f, host);
        choice.state ^= i;
        value = random_below(&choice, tag->count);
    }
    if (tag->values != NULL) {
        buf_put_bytes(out, bytes_str(tag->values[value]));
    } else {
        buf_put_bytes(out, bytes_str(tag->prefix));
        put_number(out, value);
    }
}

/* --- as messages --- */

void fleet_put_definition(const char *database, const char *table, struct buf *out)
{
    wire_put_str(out, PB_TABLE_DEFINITION_DATABASE, database);
    wire_put_str(out, PB_TABLE_DEFINITION_TABLE, table);
    for (size_t i = 0; i < 1 + FLEET_FIGURES; i++) {
        size_t mark = wire_begin(out, PB_TABLE_DEFINITION_COLUMNS);
        wire_put_str(out, PB_COLUMN_DEFINITION_NAME, i == 0 ? "ts" : figure_names[i - 1]);
        wire_put_uint(out, PB_COLUMN_DEFINITION_TYPE, i == 0 ? VALUE_TIMESTAMP : VALUE_DOUBLE);
        wire_put_uint(out, PB_COLUMN_DEFINITION_NOT_NULL, i == 0);
        wire_end(out, mark);
    }
    for (size_t i = 0; i < FLEET_TAGS; i++) {
        size_t mark = wire_begin(out, PB_TABLE_DEFINITION_TAGS);
        wire_put_str(out, PB_TAG_DEFINITION_NAME, tags[i].name);
        wire_put_uint(out, PB_TAG_DEFINITION_TYPE, VALUE_STRING);
        wire_put_uint(out, PB_TAG_DEFINITION_PRIMARY, i == 0);
        wire_put_uint(out, PB_TAG_DEFINITION_NOT_NULL, i == 0);
        wire_end(out, mark);
    }
    wire_put_uint(out, PB_TABLE_DEFINITION_PRECISION, PRECISION);
}

/* Adds the rows row, row + hosts ... below 'end', which are all of one host. */
static void add_rows(struct fleet *f, size_t series, uint64_t row, uint64_t end)
{
    struct write_builder *b = &f->request;
    struct host *h = &f->hosts[row % f->host_count];
    for (; row < end; row += f->host_count) {
        walk(h);
        write_builder_put_word(b, &b->columns[0], (uint64_t)time_of_row(f, row));
        for (size_t i = 0; i < FLEET_FIGURES; i++) {
            double v = (double)h->figures[i] / 100;
            uint64_t word = 0;
            memcpy(&word, &v, sizeof word);
            write_builder_put_word(b, &b->columns[1 + i], word);
        }
        write_builder_add_row(b, series);
    }
}

void fleet_put_request(struct fleet *f, const char *database, const char *table, size_t count,
                       struct buf *out)
{
    CHECK(count > 0);
    struct write_builder *b = &f->request;
    size_t tag_count = f->row_next < f->host_count ? FLEET_TAGS : 1;
    write_builder_set_table(b, bytes_str(database), bytes_str(table), 0);
    for (size_t i = 0; i < tag_count; i++) {
        write_builder_add_tag(b, bytes_str(tags[i].name));
    }
    struct buf value = {0};
    for (uint64_t k = 0; k < count && k < f->host_count; k++) { /* the hosts take turns */
        for (size_t i = 0; i < tag_count; i++) {
            buf_reset(&value);
            put_tag_value(f, (f->row_next + k) % f->host_count, i, &value);
            write_builder_put_tag(b, buf_bytes(&value));
        }
        add_rows(f, write_builder_add_series(b), f->row_next + k, f->row_next + count);
    }
    buf_deinit(&value);
    write_builder_encode(b, out);
    write_builder_reset(b);
    f->row_next += count;
}

/* --- as text --- */

static void put_hundredths(struct buf *out, uint64_t v)
{
    put_number(out, v / 100);
    char fraction[] = {'.', (char)('0' + v / 10 % 10), (char)('0' + v % 10)};
    buf_put(out, fraction, sizeof fraction);
}

static void put_line(struct fleet *f, const char *measurement, uint64_t row, struct buf *out)
{
    uint64_t host = row % f->host_count;
    struct host *h = &f->hosts[host];
    walk(h);
    buf_put_bytes(out, bytes_str(measurement));
    for (size_t i = 0; i < FLEET_TAGS; i++) {
        buf_put_u8(out, ',');
        buf_put_bytes(out, bytes_str(tags[i].name));
        buf_put_u8(out, '=');
        put_tag_value(f, host, i, out);
    }
    for (size_t i = 0; i < FLEET_FIGURES; i++) {
        buf_put_u8(out, i == 0 ? ' ' : ',');
        buf_put_bytes(out, bytes_str(figure_names[i]));
        buf_put_u8(out, '=');
        put_hundredths(out, (uint64_t)h->figures[i]);
    }
    buf_put_u8(out, ' ');
    put_number(out, (uint64_t)time_of_row(f, row) * 1000000);
    buf_put_u8(out, '\n');
}

void fleet_put_lines(struct fleet *f, const char *measurement, size_t count, struct buf *out)
{
    for (size_t i = 0; i < count; i++) {
        put_line(f, measurement, f->row_next++, out);
    }
}
