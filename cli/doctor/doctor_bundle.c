/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the file of `tidemark doctor --bundle`. It has the numbers of the nodes' status, and only
 * the texts that are listed here. Any other text may quote a name, a command or a stored value. */
#include "base/version.h"
#include "cli/doctor/doctor.h"
#include "io/io_posix.h"
#include "proto/message_json.h"

static bool is_harmless(const ProtobufCMessageDescriptor *type,
                        const ProtobufCFieldDescriptor *field)
{
    static const char texts[] = "NodeStatusResponse.version|Member.kind|LogStatus.name|"
                                "RecoveryStatus.phase|Finding.name|Finding.category";
    char name[ERR_TEXT_SIZE];
    (void)snprintf(name, sizeof name, "%s.%s", type->short_name, field->name);
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        return flag_is_choice(texts, name);
    }
    return strcmp(name, "Finding.variant") != 0; /* a hash of names, which could be guessed */
}

static void put_bundle(struct buf *out, const struct doctor_report *r)
{
    struct json_writer j = {.out = out, .layout = JSON_LINES};
    json_begin_object(&j);
    json_put_str(&j, "client_version", TIDEMARK_VERSION);
    json_put_uint(&j, "time_ms", (uint64_t)io_wall_us(io_posix()) / 1000);
    json_key(&j, "findings");
    json_begin_array(&j);
    for (size_t i = 0; i < r->findings.count; i++) {
        json_str(&j, r->findings.items[i]->name);
    }
    json_end(&j);
    json_key(&j, "nodes");
    json_begin_array(&j);
    for (size_t i = 0; i < r->node_count; i++) {
        message_json_put_some(json_value(&j), &r->nodes[i]->base, is_harmless);
    }
    json_end(&j);
    json_end(&j);
    json_finish(&j);
}

enum err_code doctor_write_bundle(const struct doctor_report *r, const char *path, struct err *e)
{
    struct buf text = {0};
    struct file *file = NULL;
    put_bundle(&text, r);
    struct bytes content = buf_bytes(&text);
    enum err_code code = io_open(io_posix(), path, IO_WRITE | IO_CREATE | IO_EXCL, &file, e);
    if (code == ERR_OK) {
        code = file_write_at(file, 0, &content, 1, e);
    }
    file_close(file);
    buf_deinit(&text);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "cannot write the bundle, which needs a new file");
}
