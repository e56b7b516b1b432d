/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and parses the comment that records the written name of a column or tag. */
#include "tsdb/catalog/written_name.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/ingest/point_name.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/table_edit.h"

/* These texts are part of the replicated state. */
static const char *phrase_of(bool in_json)
{
    return in_json ? "written in JSON as " : "written as ";
}

static bool has_stem_of_size(struct table_field f, uint64_t size)
{
    struct bytes stem = bytes_str(f.name);
    while (stem.size > size) {
        stem = point_name_stem(f.is_tag ? POINT_TAG : POINT_FIELD, stem);
    }
    return size > 0 && stem.size == size;
}

struct written_name written_name_of(struct table_field f)
{
    for (int i = 0; f.declared->comment != NULL && i < 2; i++) {
        const char *phrase = phrase_of(i == 1);
        for (const char *found = strstr(f.declared->comment, phrase); found != NULL;
             found = strstr(found + 1, phrase)) {
            const char *name = found + strlen(phrase);
            size_t size = strlen(name);
            if (strncmp(name, f.name, size) == 0 && has_stem_of_size(f, size)) {
                return (struct written_name){size, i == 1};
            }
        }
    }
    return (struct written_name){0};
}

bool written_names_differ(struct table_field a, struct table_field b)
{
    size_t a_size = written_name_of(a).size;
    size_t b_size = written_name_of(b).size;
    return a_size > 0 && b_size > 0 && a_size != b_size;
}

const char *written_name_find(const struct table *t, bool is_tag, struct bytes written)
{
    size_t count = is_tag ? t->tag_count : t->column_count;
    for (size_t i = is_tag ? 0 : 1; t->declared.size > 0 && i < count; i++) {
        if ((is_tag ? t->tags[i].declared.comment : t->columns[i].declared.comment) == NULL) {
            continue;
        }
        struct table_field f =
            table_field(t, is_tag ? table_tag_index(t, i) : table_column_index(i));
        size_t size = written_name_of(f).size;
        if (size > 0 && bytes_equal(bytes_of(f.name, size), written)) {
            return f.name;
        }
    }
    return NULL;
}

char *written_name_comment(struct table_field f, struct written_name name, const char *text)
{
    const char *phrase = phrase_of(name.in_json);
    if (text != NULL) {
        return mem_format("%s - %s%.*s", text, phrase, (int)name.size, f.name);
    }
    /* Telegraf treats a column as a tag if the first word of its comment is "tag". */
    const char *kind = f.is_key ? "tag (primary)" : "tag";
    return mem_format("%s %s%.*s", f.is_tag ? kind : "field", phrase, (int)name.size, f.name);
}

void written_name_record(struct table *t, bool is_tag, struct bytes definition,
                         uint32_t cluster_version)
{
    struct stored_index index =
        is_tag ? table_tag_index(t, t->tag_count - 1) : table_column_index(t->column_count - 1);
    struct table_field f = table_field(t, index);
    uint32_t number = is_tag ? (uint32_t)PB_TAG_DEFINITION_WRITTEN_SIZE
                             : (uint32_t)PB_COLUMN_DEFINITION_WRITTEN_SIZE;
    uint64_t size = 0;
    uint64_t in_json = 0;
    if (cluster_version < CLUSTER_VERSION_6 ||
        !wire_read_one(definition, wire_to_uint(number, &size)) || !has_stem_of_size(f, size) ||
        (is_tag &&
         !wire_read_one(definition, wire_to_uint(PB_TAG_DEFINITION_WRITTEN_IN_JSON, &in_json)))) {
        return;
    }
    char *text = written_name_comment(f, (struct written_name){size, in_json != 0}, NULL);
    table_edit_declared(t, index)->comment = declarations_keep_text(t, text);
    mem_free(text);
}
