/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, decodes and validates checkpoint manifests. manifest.h describes the format. */
#include "tsdb/checkpoint/manifest.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/series.h"
#include "tsdb/checkpoint/manifest_page.h"
#include "tsdb/series/series_file.h"
#include "tsdb/state/sections.h"
#include "tsdb/tsdb_install.h"

enum { HEADER_SIZE = 20, FORMAT_AT = 4, PAGED_AT = 6, SIZE_AT = 8, CRC_AT = 16, PARTS_MAX = 65536 };

/* Each cluster version has its own format, so that the header alone tells the version. */
enum { FORMAT_ABOVE_VERSION = (int)MANIFEST_FORMAT_MIN - (int)CLUSTER_VERSION_1 };
_Static_assert((int)MANIFEST_FORMAT_MAX == (int)CLUSTER_VERSION_MAX + (int)FORMAT_ABOVE_VERSION,
               "a new cluster version needs a new manifest format");

#define MANIFEST_MAGIC UINT32_C(0x4b434d54) /* "TMCK" */

void manifest_deinit(struct manifest *m)
{
    for (size_t i = 0; m->extents != NULL && i < m->part_count; i++) {
        extents_deinit(&m->extents[i]);
    }
    mem_free(m->extents);
    mem_free(m->parts);
    tombstones_unref(m->tombstones);
    compaction_task_deinit(&m->merge);
    catalog_unref(m->catalog);
    settings_unref(m->settings);
    nodes_deinit(&m->nodes);
    sessions_close(m->sessions);
    buf_deinit(&m->configuration);
    buf_deinit(&m->series);
    buf_deinit(&m->sections);
    buf_deinit(&m->layout);
    *m = (struct manifest){0};
}

static uint16_t format_of(const struct catalog *c)
{
    return (uint16_t)(catalog_cluster_version(c) + FORMAT_ABOVE_VERSION);
}

/* --- writing --- */

static void put_head(struct buf *out, uint64_t index, uint64_t term, size_t part_count)
{
    CHECK(out->size == 0);
    buf_put_u32(out, MANIFEST_MAGIC);
    buf_put_u16(out, 0); /* manifest_end() fills in the format, size and checksum */
    buf_put_u16(out, 0);
    buf_put_u64(out, 0);
    buf_put_u32(out, 0);
    CHECK(out->size == HEADER_SIZE);
    buf_put_u64(out, index);
    buf_put_u64(out, term);
    buf_put_varint(out, part_count);
}

void manifest_begin(struct buf *out, uint64_t index, uint64_t term, size_t part_count)
{
    CHECK(part_count <= PARTS_MAX);
    put_head(out, index, term, part_count);
}

static void put_part(struct buf *out, const struct part_info *p)
{
    buf_put_u8(out, (uint8_t)vgroup_number(p->vgroup));
    buf_put_u64(out, p->hash.low);
    buf_put_u64(out, p->hash.high);
    buf_put_varint(out, p->size);
    buf_put_varint(out, p->row_count);
    buf_put_varint(out, p->index_from);
    buf_put_varint(out, p->index_until);
    buf_put_varint(out, p->index_deletes);
}

void manifest_put_part(struct buf *out, const struct part_info *p, const struct extents *x)
{
    CHECK(p->vgroup != PART_GROUP_PAGE);
    put_part(out, p);
    extents_encode(x, out);
}

void manifest_put_catalog(struct buf *out, const struct catalog *c, const struct settings *s)
{
    catalog_encode(c, out);
    settings_encode(s, out);
}

void manifest_put_members(struct buf *out, const struct nodes *n, struct bytes configuration,
                          uint64_t configuration_index)
{
    nodes_encode(n, out);
    buf_put_varint(out, configuration_index);
    buf_put_blob(out, configuration);
}

void manifest_put_sessions(struct buf *out, const struct sessions *s, uint64_t series_id_next)
{
    sessions_encode(s, out);
    buf_put_varint(out, series_id_next);
}

void manifest_put_series(struct buf *out, const struct catalog *c, uint64_t index,
                         uint64_t id_filed)
{
    for (size_t i = 0; i < catalog_stored_count(c); i++) {
        const struct series_set *set = catalog_stored_table(c, i)->series;
        size_t count = active_series_count_at(set, index);
        size_t first = active_series_position(set, id_filed + 1);
        buf_put_varint(out, count - first);
        for (size_t j = first; j < count; j++) {
            const struct series *s = active_series_at(set, j);
            buf_put_varint(out, s->id);
            buf_put_varint(out, s->index_created);
            buf_put_blob(out, series_tags(s, index));
        }
    }
}

static uint32_t checksum(struct bytes file)
{
    uint32_t crc = crc32c(0, file.data, CRC_AT);
    return crc32c(crc, file.data + HEADER_SIZE, file.size - HEADER_SIZE);
}

static void seal(struct buf *out, uint16_t format)
{
    bytes_put_u16(out->data + FORMAT_AT, format);
    bytes_put_u64(out->data + SIZE_AT, out->size);
    bytes_put_u32(out->data + CRC_AT, checksum(buf_bytes(out)));
}

void manifest_end(struct buf *out, const struct catalog *c, struct bytes sections)
{
    CHECK(out->size >= HEADER_SIZE);
    CHECK(sections.size == 0 || catalog_cluster_version(c) >= CLUSTER_VERSION_2);
    buf_put_bytes(out, sections);
    seal(out, format_of(c));
}

void manifest_begin_paged(struct buf *out, const struct manifest *outline,
                          struct part *const *pages, size_t count)
{
    CHECK(count <= MANIFEST_PAGE_FILES_MAX);
    put_head(out, outline->index, outline->term, outline->part_count + count);
    bytes_put_u16(out->data + PAGED_AT, 1);
    for (size_t i = 0; i < outline->part_count; i++) {
        put_part(out, &outline->parts[i]);
    }
    for (size_t i = 0; i < count; i++) {
        put_part(out, part_info(pages[i]));
    }
}

void manifest_put_page(struct buf *out, struct bytes before, size_t position)
{
    buf_put_blob(out, before);
    buf_put_varint(out, position);
}

void manifest_end_paged(struct buf *out, struct bytes whole, size_t offset)
{
    CHECK(offset <= whole.size);
    buf_put_blob(out, bytes_of(whole.data + offset, whole.size - offset));
    seal(out, bytes_get_u16(whole.data + FORMAT_AT));
}

/* --- reading --- */

static enum err_code check_file(struct bytes file, struct err *e)
{
    if (file.size < HEADER_SIZE || bytes_get_u32(file.data) != MANIFEST_MAGIC) {
        return err_set(e, ERR_CORRUPT, "it is no manifest");
    }
    if (bytes_get_u64(file.data + SIZE_AT) != file.size) {
        return err_set(e, ERR_CORRUPT, "it has %zu bytes, but says %" PRIu64, file.size,
                       bytes_get_u64(file.data + SIZE_AT));
    }
    uint32_t want = bytes_get_u32(file.data + CRC_AT);
    uint32_t have = checksum(file);
    if (want != have) {
        return err_set(e, ERR_CORRUPT, "its checksum is %08x, its bytes give %08x", want, have);
    }
    unsigned format = bytes_get_u16(file.data + FORMAT_AT);
    if (format < MANIFEST_FORMAT_MIN || format > MANIFEST_FORMAT_MAX) {
        return err_set(e, ERR_UNSUPPORTED, "it has format version %u, this program knows %d to %d",
                       format, MANIFEST_FORMAT_MIN, MANIFEST_FORMAT_MAX);
    }
    return ERR_OK;
}

static void decode_part(struct cursor *in, struct part_info *p)
{
    p->vgroup = vgroup_number(cursor_u8(in));
    p->hash.low = cursor_u64(in);
    p->hash.high = cursor_u64(in);
    p->size = cursor_varint(in);
    p->row_count = cursor_varint(in);
    p->index_from = cursor_varint(in);
    p->index_until = cursor_varint(in);
    p->index_deletes = cursor_varint(in);
    in->bad = in->bad || p->index_deletes < p->index_until || p->vgroup >= PART_GROUP_COUNT ||
              p->index_from > p->index_until || p->size < PART_HEADER_SIZE + PART_FOOTER_SIZE ||
              p->size > INT64_MAX;
}

void manifest_outline(struct bytes whole, struct manifest *out, size_t starts[PART_GROUP_COUNT + 1])
{
    struct cursor in = cursor_of(whole);
    (void)cursor_take(&in, HEADER_SIZE);
    *out = (struct manifest){.index = cursor_u64(&in)};
    out->term = cursor_u64(&in);
    out->part_count = (size_t)cursor_varint(&in);
    out->parts = mem_array(out->part_count + 1, sizeof *out->parts);
    unsigned group = 0;
    for (size_t i = 0; i < out->part_count; i++) {
        size_t offset = whole.size - in.size;
        decode_part(&in, &out->parts[i]);
        extents_skip(&in);
        CHECK(!in.bad);
        while (group <= out->parts[i].vgroup) {
            starts[group++] = offset;
        }
    }
    while (group <= PART_GROUP_COUNT) {
        starts[group++] = whole.size - in.size;
    }
}

/* Whether the manifest of checkpoint 'index' may list the part. */
static bool may_list(const struct part_info *p, uint64_t index, bool is_paged)
{
    if (p->vgroup == PART_GROUP_PAGE) {
        return is_paged;
    }
    return p->vgroup == PART_GROUP_SERIES || p->vgroup == PART_GROUP_ENDED ||
           p->index_deletes <= index;
}

static enum err_code decode_parts(struct cursor *in, bool is_paged, struct manifest *m,
                                  struct err *e)
{
    m->index = cursor_u64(in);
    m->term = cursor_u64(in);
    uint64_t count = cursor_varint(in);
    in->bad =
        in->bad || count > PARTS_MAX + (is_paged ? MANIFEST_PAGE_FILES_MAX : 0U) || m->index == 0;
    if (!in->bad) {
        m->parts = mem_array((size_t)count + 1, sizeof *m->parts);
        m->extents = mem_array((size_t)count + 1, sizeof *m->extents);
    }
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        struct part_info *p = &m->parts[i];
        decode_part(in, p);
        if (!is_paged) {
            extents_decode(in, p->row_count, &m->extents[i]);
        }
        m->part_count++;
        in->bad = in->bad || !may_list(p, m->index, is_paged);
        if (i > 0 && p->vgroup == p[-1].vgroup) {
            in->bad = in->bad || p->index_until >= p[-1].index_from;
        } else {
            in->bad = in->bad || (i > 0 && p->vgroup < p[-1].vgroup);
        }
    }
    return in->bad ? err_set(e, ERR_CORRUPT, "its list of parts is malformed") : ERR_OK;
}

/* The highest id that the series files cover; 0: there are none. */
static uint64_t id_filed(const struct manifest *m)
{
    for (size_t i = 0; i < m->part_count; i++) {
        if (m->parts[i].vgroup == PART_GROUP_SERIES) {
            return m->parts[i].index_until;
        }
    }
    return 0;
}

/* Validates the series stored in the manifest. With 'adds', also adds them to their tables. */
static enum err_code read_series(struct cursor *in, const struct manifest *m, bool adds,
                                 struct err *e)
{
    struct buf key = {0};
    uint64_t filed = id_filed(m);
    for (size_t i = 0; i < catalog_stored_count(m->catalog) && !in->bad; i++) {
        const struct table *t = catalog_stored_table(m->catalog, i);
        uint64_t count = cursor_varint(in);
        for (uint64_t j = 0; j < count && !in->bad; j++) {
            struct stored_series s = {.id = cursor_varint(in)};
            s.index_created = cursor_varint(in);
            s.tags = cursor_blob(in);
            in->bad = in->bad || s.id <= filed || s.id >= m->series_id_next ||
                      s.index_created > m->index || (adds && !series_file_add(t, &s, &key));
        }
    }
    buf_deinit(&key);
    return in->bad ? err_set(e, ERR_CORRUPT, "its series are malformed") : ERR_OK;
}

static enum err_code decode_series(struct cursor *in, struct manifest *m, struct err *e)
{
    m->series_id_next = cursor_varint(in);
    uint64_t filed = id_filed(m);
    in->bad = in->bad || m->series_id_next <= filed ||
              (filed > 0 && catalog_cluster_version(m->catalog) < CLUSTER_VERSION_2);
    struct cursor start = *in;
    enum err_code code = read_series(in, m, filed == 0, e);
    if (code == ERR_OK) {
        buf_put_bytes(&m->series, cursor_take(&start, start.size - in->size));
    }
    return code;
}

static void reserve_series(const struct compaction_rules *tables, struct part *const *files,
                           size_t count)
{
    struct extents all = {0};
    for (size_t i = 0; i < count; i++) {
        const struct extents *x = part_extents(files[i]);
        for (size_t j = 0; j < x->count && !part_is_damaged(files[i]); j++) {
            extents_add(&all, &x->items[j]);
        }
    }
    for (size_t i = 0; i < all.count; i++) {
        const struct table *t = compaction_rules_table(tables, all.items[i].table_id);
        if (t != NULL && all.items[i].row_count <= LIMIT_SERIES_SETTING_MAX) {
            series_set_reserve(t->series, (size_t)all.items[i].row_count);
        }
    }
    extents_deinit(&all);
}

enum err_code manifest_load(struct manifest *m, struct part *const *files, size_t count,
                            struct err *e)
{
    if (count == 0) {
        return ERR_OK;
    }
    struct compaction_rules tables;
    compaction_rules_init(&tables, m->catalog, 1);
    reserve_series(&tables, files, count);
    enum err_code code = ERR_OK;
    for (size_t i = count; i-- > 0 && code == ERR_OK;) {
        code = series_file_load(files[i], &tables, m->index, e);
    }
    compaction_rules_deinit(&tables);
    if (code != ERR_OK) {
        return err_wrap(e, "loading the series");
    }
    struct cursor in = cursor_of(buf_bytes(&m->series));
    return read_series(&in, m, true, e);
}

static enum err_code decode_sections(struct cursor *in, unsigned format, struct manifest *m,
                                     struct err *e)
{
    struct bytes sections = cursor_take(in, in->size);
    uint32_t version = catalog_cluster_version(m->catalog);
    if (format != format_of(m->catalog)) {
        return err_set(e, ERR_CORRUPT, "it has format version %u at cluster version %" PRIu32,
                       format, version);
    }
    if (version == CLUSTER_VERSION_1 && sections.size > 0) {
        return err_set(e, ERR_CORRUPT, "it has %zu bytes after its series", sections.size);
    }
    for (size_t i = 0; i < m->part_count && version < CLUSTER_VERSION_3; i++) {
        if (m->parts[i].vgroup == VGROUP_ORDINARY || m->parts[i].vgroup == PART_GROUP_LIST) {
            return err_set(e, ERR_CORRUPT, "its list of parts is malformed");
        }
    }
    buf_put_bytes(&m->sections, sections);
    return sections_check(sections, e);
}

static enum err_code decode_configuration(struct cursor *in, struct manifest *m, struct err *e)
{
    m->configuration_index = cursor_varint(in);
    struct bytes configuration = cursor_blob(in);
    if (in->bad || m->configuration_index > m->index) {
        return err_set(e, ERR_CORRUPT, "its configuration is malformed");
    }
    buf_put_bytes(&m->configuration, configuration);
    return ERR_OK;
}

/* Validates the pending merge. Its index range must begin and end at listed parts, and its tables
 * must be unchanged. */
static enum err_code check_merge(const struct manifest *m, struct err *e)
{
    const struct compaction_task *t = &m->merge;
    bool begins = t->index == 0;
    bool ends = t->index == 0;
    for (size_t i = 0; i < m->part_count; i++) {
        const struct part_info *p = &m->parts[i];
        begins = begins || (compaction_task_has(t, p) && p->index_from == t->index_from);
        ends = ends || (compaction_task_has(t, p) && p->index_until == t->index_until);
    }
    return begins && ends && t->index <= m->index && compaction_task_is_valid(t, m->catalog)
               ? ERR_OK
               : err_set(e, ERR_CORRUPT, "the merge under way is malformed");
}

static enum err_code decode_rest(struct cursor *in, struct manifest *m, struct err *e)
{
    enum err_code code = tombstones_decode(in, m->index, &m->tombstones, e);
    if (code == ERR_OK) {
        compaction_task_decode(in, &m->merge);
        code = catalog_decode(in, &m->catalog, e);
    }
    if (code == ERR_OK) {
        code = check_merge(m, e);
    }
    if (code == ERR_OK) {
        code = settings_decode(in, &m->settings, e);
    }
    if (code == ERR_OK) {
        code = nodes_decode(in, &m->nodes, e);
    }
    if (code == ERR_OK) {
        code = decode_configuration(in, m, e);
    }
    if (code == ERR_OK) {
        code = sessions_decode(in, &m->sessions, e);
    }
    return code == ERR_OK ? decode_series(in, m, e) : code;
}

static enum err_code decode_layout(struct cursor *in, struct manifest *m, struct err *e)
{
    buf_put(&m->layout, in->data, in->size);
    (void)cursor_blob(in);
    for (size_t count = 0; !in->bad && in->size > 0; count++) {
        uint64_t at = cursor_varint(in);
        (void)cursor_blob(in);
        in->bad = in->bad || count == MANIFEST_PAGE_FILES_MAX || at >= m->part_count ||
                  at + PAGE_COPIES > m->part_count || m->parts[at].vgroup != PART_GROUP_PAGE;
    }
    return in->bad ? err_set(e, ERR_CORRUPT, "its list of pages is malformed") : ERR_OK;
}

static enum err_code decode(struct bytes file, bool only_parts, struct manifest *out, struct err *e)
{
    *out = (struct manifest){0};
    enum err_code code = check_file(file, e);
    if (code != ERR_OK) {
        return code;
    }
    out->size = file.size;
    struct cursor in = cursor_of(bytes_of(file.data + HEADER_SIZE, file.size - HEADER_SIZE));
    bool is_paged = manifest_cluster_version(file) >= CLUSTER_VERSION_5 &&
                    bytes_get_u16(file.data + PAGED_AT) != 0;
    code = decode_parts(&in, is_paged, out, e);
    if (code == ERR_OK && !only_parts) {
        code = is_paged ? decode_layout(&in, out, e) : decode_rest(&in, out, e);
    }
    if (code == ERR_OK && !only_parts && !is_paged) {
        code = decode_sections(&in, bytes_get_u16(file.data + FORMAT_AT), out, e);
    }
    if (code != ERR_OK) {
        manifest_deinit(out);
    }
    return code;
}

enum err_code manifest_decode(struct bytes file, struct manifest *out, struct err *e)
{
    return decode(file, false, out, e);
}

enum err_code manifest_decode_parts(struct bytes file, struct manifest *out, struct err *e)
{
    return decode(file, true, out, e);
}

uint32_t manifest_cluster_version(struct bytes file)
{
    CHECK(file.size >= HEADER_SIZE);
    return (uint32_t)bytes_get_u16(file.data + FORMAT_AT) - FORMAT_ABOVE_VERSION;
}

static enum err_code join_pages(struct io *io, const char *dir, const struct manifest *paged,
                                struct buf *whole, struct err *e)
{
    struct cursor in = cursor_of(buf_bytes(&paged->layout));
    enum err_code code = ERR_OK;
    buf_put_bytes(whole, cursor_blob(&in));
    while (code == ERR_OK && in.size > 0 && whole->size <= LIMIT_MANIFEST_SIZE_MAX) {
        code = manifest_page_read(io, dir, &paged->parts[cursor_varint(&in)], whole, e);
        buf_put_bytes(whole, cursor_blob(&in));
    }
    return code;
}

/* Adds the pages to the parts of 'm'. Cleanup and snapshots rely on the list of 'paged', so the two
 * lists must agree. */
static bool add_pages(struct manifest *m, const struct manifest *paged)
{
    size_t count = m->part_count;
    bool agrees = m->layout.size == 0 && m->index == paged->index && m->term == paged->term &&
                  count < paged->part_count && paged->parts[count].vgroup == PART_GROUP_PAGE;
    for (size_t i = 0; i < count && agrees; i++) {
        agrees = hash128_equal(m->parts[i].hash, paged->parts[i].hash);
    }
    if (agrees) {
        struct extents *extents = mem_array(paged->part_count, sizeof *extents);
        memcpy(extents, m->extents, count * sizeof *extents);
        mem_free(m->extents);
        m->extents = extents;
        m->part_count = paged->part_count;
        size_t capacity = count;
        m->parts = mem_grow(m->parts, &capacity, m->part_count, sizeof *m->parts);
        memcpy(m->parts + count, paged->parts + count, (m->part_count - count) * sizeof *m->parts);
    }
    return agrees;
}

/* Completes a paged manifest. After an error *m is zeroed. */
static enum err_code read_pages(struct io *io, const char *dir, struct manifest *m, struct err *e)
{
    struct manifest paged = *m;
    struct buf whole = {0};
    *m = (struct manifest){0};
    enum err_code code = join_pages(io, dir, &paged, &whole, e);
    if (code == ERR_OK) {
        code = decode(buf_bytes(&whole), false, m, e);
    }
    if (code == ERR_OK && !add_pages(m, &paged)) {
        code = err_set(e, ERR_CORRUPT, "its pages are those of another checkpoint");
        manifest_deinit(m);
    }
    buf_deinit(&whole);
    manifest_deinit(&paged);
    return code;
}

enum err_code manifest_read(struct io *io, const char *dir, uint64_t index, bool only_parts,
                            struct manifest *out, struct err *e)
{
    *out = (struct manifest){0};
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct buf file = {0};
    tsdb_manifest_name(index, name);
    enum err_code code = io_join(path, dir, name, e);
    if (code == ERR_OK) {
        code = io_read_file(io, path, LIMIT_MANIFEST_SIZE_MAX, &file, e);
    }
    if (code == ERR_OK) {
        code = decode(buf_bytes(&file), only_parts, out, e);
        if (code == ERR_OK && out->layout.size > 0) {
            code = read_pages(io, dir, out, e);
        }
        if (code == ERR_OK && out->index != index) {
            code = err_set(e, ERR_CORRUPT, "it is that of index %" PRIu64, out->index);
            manifest_deinit(out);
        }
        if (code != ERR_OK) {
            (void)err_wrap(e, "manifest %s", name);
        }
    }
    buf_deinit(&file);
    return code;
}
