/* SPDX-License-Identifier: Apache-2.0 */
/* Assigns a name, role and type to each field of a CSV file, from its header, the options, the
 * target table and InfluxDB annotations. */
#include "csv/csv_layout.h"

#include <inttypes.h>

#include "base/mem.h"
#include "base/text/ascii.h"
#include "csv/csv_time_field.h"
#include "csv/csv_time_format.h"
#include "proto/tidemark/v1/data.pb-c.h"

struct builder {
    struct csv_layout *layout;
    const struct csv_dialect *dialect;
    struct csv_sample *sample;
    const struct csv_options *options;
    struct buf *notes;
    char **names; /* owned; the field names in the file, "" for an unnamed field */
};

static bool is_new_table(const struct builder *b)
{
    return b->options->target_count == 0;
}

static size_t find(const struct builder *b, struct bytes name)
{
    return csv_name_find(b->names, b->layout->count, name, b->options->exact_names);
}

static void rename_column(struct csv_column *c, char *name)
{
    mem_free(c->name);
    c->name = name;
}

/* --- names --- */

/* A name may wrap over lines in a spreadsheet. Each run of control characters becomes a blank. */
static char *clean_name(struct bytes text)
{
    char *name = mem_alloc(text.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (c > ' ' || (size > 0 && (c == ' ' || name[size - 1] != ' '))) {
            name[size++] = (char)(c < ' ' ? ' ' : c);
        }
    }
    while (size > 0 && name[size - 1] == ' ') {
        size--;
    }
    name[size] = '\0';
    return name;
}

static enum err_code read_names(struct builder *b, struct err *e)
{
    const struct csv_record *header = &b->dialect->header;
    const char *list = b->options->names;
    struct bytes given;
    for (size_t i = 0; i < b->layout->count; i++) {
        struct bytes name = i < header->count ? header->fields[i].text : (struct bytes){0};
        if (csv_name_next(&list, &given) && given.size > 0) {
            name = given;
        }
        b->names[i] = clean_name(name);
        b->layout->columns[i].name = mem_strdup(b->names[i]);
        if (name.size > 0 && memchr(name.data, '\0', name.size) != NULL) {
            return err_set(e, ERR_INVALID, "the name of the header's field %zu has a zero byte",
                           i + 1);
        }
        if (csv_name_find(b->names, i, bytes_str(b->names[i]), true) != CSV_NO_FIELD) {
            return err_set(e, ERR_INVALID,
                           "line %" PRIu64 ": the header names '%s' twice: rename the fields with "
                           "--names, or name the header's line with --header-line",
                           header->line, csv_name_shown(name).text);
        }
    }
    if (csv_name_next(&list, &given)) {
        return err_set(e, ERR_INVALID, "--names: the file has only %zu fields", b->layout->count);
    }
    return ERR_OK;
}

static bool is_empty_field(const struct csv_sample *sample, size_t field)
{
    for (size_t i = 0; i < sample->count; i++) {
        if (sample->records[i].fields[field].text.size > 0) {
            return false;
        }
    }
    return true;
}

/* Whether the first field holds row numbers, as pandas and R write them. They need not be
 * consecutive, because filtering leaves gaps. */
static bool numbers_the_rows(const struct csv_sample *sample)
{
    for (size_t i = 0; i < sample->count; i++) {
        uint64_t number = 0;
        if (!value_text_uint64(sample->records[i].fields[0].text, &number) ||
            number > UINT32_MAX / 8) {
            return false;
        }
    }
    return true;
}

static void name_the_unnamed(struct builder *b)
{
    for (size_t i = 0; i < b->layout->count; i++) {
        struct csv_column *c = &b->layout->columns[i];
        if (b->names[i][0] != '\0') {
            continue;
        }
        mem_free(b->names[i]);
        b->names[i] = mem_format("field_%zu", i + 1);
        rename_column(c, mem_strdup(""));
        if (is_empty_field(b->sample, i)) {
            c->role = CSV_ROLE_EMPTY;
        }
    }
}

/* --- applying the options and the target table --- */

static enum err_code apply_type(struct builder *b, struct bytes item, struct err *e)
{
    size_t colon = item.size;
    while (colon > 0 && item.data[colon - 1] != ':') {
        colon--;
    }
    if (colon == 0) {
        return err_set(e, ERR_INVALID, "--types: '%s' is not NAME:TYPE", csv_name_shown(item).text);
    }
    struct bytes name = bytes_of(item.data, colon - 1);
    struct bytes type = bytes_of(item.data + colon, item.size - colon);
    size_t field = find(b, name);
    if (field == CSV_NO_FIELD) {
        return csv_name_unknown(b->names, b->layout->count, "--types", name, e);
    }
    if (!is_new_table(b)) {
        return ERR_OK;
    }
    b->layout->columns[field].type = value_type_find(type);
    if (b->layout->columns[field].type == 0) {
        char types[VALUE_TYPE_LIST_SIZE];
        return err_set(e, ERR_INVALID, "--types: '%s' is not a column type: use %s",
                       csv_name_shown(type).text, value_type_list(false, types));
    }
    return ERR_OK;
}

static void make_tag(struct csv_layout *l, size_t field)
{
    struct csv_column *c = &l->columns[field];
    if (c->role != CSV_ROLE_TAG) {
        l->tags[l->tag_count++] = field;
    }
    c->role = CSV_ROLE_TAG;
    if (c->type == 0) {
        c->type = VALUE_STRING;
    }
}

static enum err_code apply_lists(struct builder *b, struct err *e)
{
    struct csv_layout *l = b->layout;
    struct bytes item;
    for (const char *list = b->options->types; csv_name_next(&list, &item);) {
        if (item.size > 0 && apply_type(b, item, e) != ERR_OK) {
            return ERR_INVALID;
        }
    }
    for (const char *list = b->options->tags; csv_name_next(&list, &item);) {
        size_t field = find(b, item);
        if (field == CSV_NO_FIELD && item.size > 0) {
            return csv_name_unknown(b->names, l->count, "--tags", item, e);
        }
        if (field != CSV_NO_FIELD && is_new_table(b)) {
            make_tag(l, field);
            rename_column(&l->columns[field], clean_name(item));
        }
    }
    for (const char *list = b->options->skip; csv_name_next(&list, &item);) {
        size_t field = find(b, item);
        if (field == CSV_NO_FIELD && item.size > 0) {
            return csv_name_unknown(b->names, l->count, "--skip", item, e);
        }
        if (field != CSV_NO_FIELD && l->columns[field].role != CSV_ROLE_TAG) {
            l->columns[field].role = CSV_ROLE_SKIPPED;
        }
    }
    return ERR_OK;
}

/* Matches the table's columns to fields. Exact matches come first, so that a table may have both
 * "v" and "V". */
static void apply_table(struct builder *b)
{
    const struct csv_options *o = b->options;
    bool has_time = o->time_need != CSV_TIME_NONE;
    for (size_t pass = 0; pass < (o->exact_names ? 1U : 2U); pass++) {
        for (size_t i = has_time ? 1 : 0; i < o->target_count; i++) {
            const struct csv_target *target = &o->targets[i];
            size_t field =
                csv_name_find(b->names, b->layout->count, bytes_str(target->name), pass == 0);
            struct csv_column *c = field == CSV_NO_FIELD ? NULL : &b->layout->columns[field];
            if (c != NULL && c->type == 0 && c->role != CSV_ROLE_SKIPPED &&
                (!has_time || strcmp(b->names[field], o->targets[0].name) != 0)) {
                c->type = target->type;
                c->type_name = target->type_name;
                c->role = target->tag ? CSV_ROLE_TAG : CSV_ROLE_VALUE;
                rename_column(c, mem_strdup(target->name));
            }
        }
    }
}

/* Applies InfluxDB's annotations, which identify text fields and tags. The counters "result" and
 * "table" of a query result are skipped. */
static void apply_annotations(struct builder *b)
{
    const struct csv_record *annotations = b->dialect->annotations;
    bool from_query = b->layout->count > 2 && b->layout->columns[0].role == CSV_ROLE_EMPTY &&
                      strcmp(b->names[1], "result") == 0 && strcmp(b->names[2], "table") == 0;
    for (size_t i = 0; i < b->layout->count && !b->options->no_annotations; i++) {
        struct csv_column *c = &b->layout->columns[i];
        struct bytes type = csv_dialect_annotation(&annotations[CSV_DATATYPE], i);
        struct bytes group = csv_dialect_annotation(&annotations[CSV_GROUP], i);
        if (c->role != CSV_ROLE_VALUE || c->type != 0) {
            continue;
        }
        bool groups = csv_name_is_in("measurement,tag", type) ||
                      (csv_name_is_in("true", group) && csv_name_is_in("string", type));
        if ((from_query && i <= 2) || csv_name_is_in("ignored,ignore", type)) {
            c->role = CSV_ROLE_SKIPPED;
        } else if (is_new_table(b) && groups && b->options->tags == NULL) {
            make_tag(b->layout, i);
        } else if (is_new_table(b) && csv_name_is_in("string,measurement,tag", type)) {
            c->type = VALUE_STRING;
        }
    }
}

static bool has_letter(const char *name, char first)
{
    for (; *name != '\0'; name++) {
        if (*name >= first && *name < first + 26) {
            return true;
        }
    }
    return false;
}

/* Lowercases the column names if the header is all capitals but the user typed the tags in lower
 * case. */
static void follow_case_of_tags(struct builder *b)
{
    struct csv_layout *l = b->layout;
    bool lowered = false;
    for (size_t i = 0; i < l->count; i++) {
        if (l->columns[i].name[0] != '\0' && has_letter(b->names[i], 'a')) {
            return;
        }
        lowered = lowered || (has_letter(b->names[i], 'A') && !has_letter(l->columns[i].name, 'A'));
    }
    for (size_t i = 0; i < l->count && lowered; i++) {
        for (char *p = l->columns[i].name; *p != '\0' && l->columns[i].role != CSV_ROLE_TAG; p++) {
            *p = (char)ascii_lower(*p);
        }
    }
}

/* --- the time --- */

static char *free_time_name(const struct csv_layout *l)
{
    const char *list = "time,timestamp,ts";
    struct bytes name = {0};
    for (bool taken = true; taken && csv_name_next(&list, &name);) {
        taken = false;
        for (size_t i = 0; i < l->count; i++) {
            taken = taken || (l->columns[i].role != CSV_ROLE_TIME &&
                              bytes_equal(bytes_str(l->columns[i].name), name));
        }
    }
    return clean_name(name);
}

static bool is_no_total(const struct csv_record *row, void *time_field)
{
    return !csv_rows_is_total(row, *(const size_t *)time_field);
}

/* Whether to search for a time. An optional time is searched for only if some field matches no
 * other column of the table. */
static bool has_time(const struct builder *b)
{
    const struct csv_options *o = b->options;
    if (o->time_need != CSV_TIME_OPTIONAL || o->time_column != NULL) {
        return o->time_need != CSV_TIME_NONE;
    }
    for (size_t i = 0; i < b->layout->count; i++) {
        const struct csv_column *c = &b->layout->columns[i];
        bool is_row_number = i == 0 && c->name[0] == '\0' && numbers_the_rows(b->sample);
        if (c->role == CSV_ROLE_VALUE && c->type == 0 && !is_row_number) {
            return true;
        }
    }
    return false;
}

static enum err_code find_time(struct builder *b, struct err *e)
{
    struct csv_layout *l = b->layout;
    if (!has_time(b)) {
        l->time = (struct csv_time){.fields = {CSV_NO_FIELD}, .precision = b->options->precision};
        return ERR_OK;
    }
    struct csv_time_search search = {b->names,  l->columns, l->count,
                                     b->sample, b->options, b->notes};
    enum err_code code = csv_time_field_find(&search, &l->time, e);
    if (code != ERR_OK) {
        return code;
    }
    struct buf about = {0};
    for (size_t i = 0; i < l->time.count; i++) {
        size_t field = l->time.fields[i];
        if (l->columns[field].role != CSV_ROLE_TAG || l->time.count == 1) {
            l->columns[field].role = CSV_ROLE_TIME;
        }
        buf_printf(&about, "%s'%s'", i > 0 ? " + " : "", b->names[field]);
    }
    buf_printf(&about, ", ");
    const char *name = l->columns[l->time.fields[0]].name;
    l->time_name = l->time.count == 1 && name[0] != '\0' ? mem_strdup(name) : free_time_name(l);
    csv_sample_filter(b->sample, is_no_total, &l->time.fields[0]);
    code = csv_time_format_detect(&l->time, b->names[l->time.fields[0]], b->sample, b->options,
                                  &about, e);
    buf_put_u8(&about, 0);
    l->time_about = mem_strdup((const char *)about.data);
    buf_deinit(&about);
    return code;
}

static void settle_the_unnamed(struct builder *b)
{
    for (size_t i = 0; i < b->layout->count; i++) {
        struct csv_column *c = &b->layout->columns[i];
        if (c->name[0] != '\0') {
            continue;
        }
        rename_column(c, mem_strdup(b->names[i]));
        if (i == 0 && c->role == CSV_ROLE_VALUE && c->type == 0 && numbers_the_rows(b->sample)) {
            c->role = CSV_ROLE_SKIPPED;
            buf_printf(b->notes, "skipped field 1: it has no name and numbers the rows (--names "
                                 "names it)\n");
        }
    }
}

enum err_code csv_layout_detect(const struct csv_dialect *dialect, struct csv_sample *sample,
                                const struct csv_options *options, struct csv_layout *out,
                                struct buf *notes, struct err *e)
{
    size_t count = dialect->field_count;
    *out = (struct csv_layout){
        .columns = mem_array(count + 1, sizeof *out->columns),
        .count = count,
        .tags = mem_array(count + 1, sizeof *out->tags),
    };
    struct builder b = {out,     dialect, sample,
                        options, notes,   mem_array(count + 1, sizeof *b.names)};
    enum err_code code =
        count == 0 ? err_set(e, ERR_INVALID, "--no-header needs --names") : read_names(&b, e);
    if (code == ERR_OK) {
        name_the_unnamed(&b);
        code = apply_lists(&b, e);
    }
    if (code == ERR_OK) {
        apply_table(&b);
        apply_annotations(&b);
        if (is_new_table(&b)) {
            follow_case_of_tags(&b);
        }
        code = find_time(&b, e);
    }
    if (code == ERR_OK) {
        settle_the_unnamed(&b);
        struct csv_column_input input = {sample, options, dialect->syntax.separator};
        code = csv_column_detect(out->columns, count, input, notes, e);
    }
    for (size_t i = 0; i < count; i++) {
        mem_free(b.names[i]);
    }
    mem_free(b.names);
    return code;
}

void csv_layout_deinit(struct csv_layout *l)
{
    for (size_t i = 0; i < l->count; i++) {
        mem_free(l->columns[i].name);
    }
    mem_free(l->columns);
    mem_free(l->time_name);
    mem_free(l->time_about);
    mem_free(l->tags);
    *l = (struct csv_layout){0};
}
