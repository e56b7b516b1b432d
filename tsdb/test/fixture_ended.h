/* SPDX-License-Identifier: Apache-2.0 */
/* A fixture at cluster version 5 whose series retire at every chance. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_ENDED_H
#define TIDEMARK_TSDB_TEST_FIXTURE_ENDED_H

#include "proto/tidemark/v1/data.fields.h"
#include "testkit/fake_disk_damage.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/ended/ended_scan.h"
#include "tsdb/series/retire_search.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/tsdb_series.h"

UNUSED_OK static void allow_retiring(struct fixture *f)
{
    EXPECT_OK(raise_cluster_version(f, CLUSTER_VERSION_5));
    EXPECT_OK(set_setting(f, "ts.series.retire_after", "1ms"));
    EXPECT_OK(set_setting(f, "ts.series.retire_min_count", "0"));
}

UNUSED_OK static struct table *table_m(struct fixture *f)
{
    struct table *t = NULL;
    REQUIRE_OK(catalog_find(f->db->versions.current->catalog, bytes_str("d"), bytes_str("m"), &t,
                            &f->err));
    return t;
}

UNUSED_OK static size_t count_active(struct fixture *f)
{
    return active_series_count(table_m(f)->series);
}

UNUSED_OK static size_t count_all(struct fixture *f)
{
    return series_set_total(table_m(f)->series);
}

UNUSED_OK static size_t count_ended_files(struct fixture *f)
{
    return f->db->versions.current->parts->counts[PART_GROUP_ENDED];
}

/* Runs a search to its end, and appends its list to the body of a CHECKPOINT. */
UNUSED_OK static void search_with(struct fixture *f, struct retire_search *s, struct buf *body)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    do {
        retire_search_step(s, f->db, v, 1 + count_active(f) / 3);
    } while (retire_search_goes_on(s, f->db));
    tsdb_view_unpin(v);
    wire_put_bytes(body, PB_CHECKPOINT_RETIRED_SERIES, retire_search_list(s, f->db));
}

UNUSED_OK static struct buf make_retirement(struct fixture *f)
{
    struct retire_search *s = retire_search_open();
    struct buf body = {0};
    search_with(f, s, &body);
    retire_search_close(s);
    return body;
}

/* Frees the body. */
UNUSED_OK static void retire_with(struct fixture *f, struct buf body)
{
    checkpoint_with(f, &body);
    buf_deinit(&body);
}

UNUSED_OK static void retire_all(struct fixture *f)
{
    EXPECT_OK(checkpoint(f, NULL));
    retire_with(f, make_retirement(f));
    REQUIRE(count_active(f) == 0);
}

/* The hosts h0 to h<count - 1> have a row at time 10, in a part. */
UNUSED_OK static struct fixture open_hosts(unsigned count, unsigned weaken)
{
    struct fixture f = open_with_files("4");
    f.db->weaken = weaken;
    allow_retiring(&f);
    EXPECT_OK(put_hosts(&f, 0, count, 10));
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

UNUSED_OK static struct fixture open_ended(unsigned count, unsigned weaken)
{
    struct fixture f = open_hosts(count, weaken);
    retire_all(&f);
    return f;
}

/* The rows of d.m in [from, until), optionally of one host; or the error. */
UNUSED_OK static const char *scan_between(struct fixture *f, const char *host, int64_t from,
                                          int64_t until)
{
    struct buf request = {0};
    scan_of(&request, "m");
    wire_put_uint(&request, PB_SCAN_REQUEST_HAS_FROM, 1);
    wire_put_fixed64(&request, PB_SCAN_REQUEST_FROM, (uint64_t)from);
    wire_put_uint(&request, PB_SCAN_REQUEST_HAS_UNTIL, 1);
    wire_put_fixed64(&request, PB_SCAN_REQUEST_UNTIL, (uint64_t)until);
    if (host != NULL) {
        size_t filter = wire_begin(&request, PB_SCAN_REQUEST_TAGS);
        wire_put_str(&request, PB_TAG_FILTER_TAG, "host");
        wire_put_item(&request, PB_TAG_FILTER_ANY_OF, bytes_str(host));
        wire_end(&request, filter);
    }
    const char *text = scan_text(f, buf_bytes(&request));
    buf_deinit(&request);
    return text;
}

UNUSED_OK static size_t count_lines(const char *text)
{
    size_t count = 0;
    for (; *text != '\0'; text++) {
        count += *text == '\n' ? 1 : 0;
    }
    return count;
}

/* Flips a bit in each block of the first copies in the newest ended file. A second call undoes it. */
UNUSED_OK static struct part *flip_ended(struct fixture *f, unsigned copies)
{
    struct part *p = f->db->versions.current->parts->items[PART_GROUP_ENDED][0];
    char path[IO_PATH_MAX];
    path_of_part(p, path);
    for (uint64_t at = 0; at < part_extents(p)->items[0].size / 2 * copies; at += 16) {
        fake_disk_flip_bit(f->disk, path, PART_HEADER_SIZE + at, 1);
    }
    return p;
}

/* The scenario must come out right with the rule, and wrong without it. */
UNUSED_OK static void expect_rule(bool (*is_right)(unsigned weaken), enum ended_weaken rule)
{
    EXPECT(is_right(0));
    EXPECT(!ended_is_weakened(rule, rule) || !is_right(rule));
}

#endif
