/* SPDX-License-Identifier: Apache-2.0 */
/* Appends rejected MQTT messages to a file as JSON lines, and rotates the file to bound its
 * size. */
#include "cli/mqtt/mqtt_rejects.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/text/json_writer.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "base/utf8.h"
#include "cli/mqtt/mqtt_limits.h"
#include "io/io_posix.h"

/* A payload is truncated to 1/16 of size_max: a JSON escape takes six bytes, and a line must fit in
 * half of size_max. */
enum { PAYLOAD_SHARE = 16 };

static enum err_code fail(const struct mqtt_rejects *r, enum err_code code, struct err *e)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): glibc's is safe */
    (void)err_set(e, code, "cannot write %s: %s", r->path, strerror(errno));
    return code;
}

enum err_code mqtt_rejects_init(struct mqtt_rejects *r, const char *path, uint64_t size_max,
                                struct err *e)
{
    *r = (struct mqtt_rejects){.path = path, .size_max = size_max, .fd = -1};
    struct stat status;
    if (stat(path, &status) == 0 && !S_ISREG(status.st_mode)) {
        return err_set(e, ERR_PERMISSION, "%s is not a regular file", path);
    }
    char *copy = mem_strdup(path);
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): glibc's is safe */
    bool is_writable = access(dirname(copy), W_OK | X_OK) == 0 &&
                       (access(path, W_OK) == 0 || (errno == ENOENT && path[0] != '\0'));
    enum err_code code = is_writable ? ERR_OK : fail(r, ERR_PERMISSION, e);
    mem_free(copy);
    return code;
}

static struct bytes cut(struct bytes text, uint64_t size_max)
{
    return bytes_of(text.data, text.size < size_max ? text.size : (size_t)size_max);
}

static void print_line(const struct mqtt_rejects *r, const struct mqtt_reject *reject,
                       struct buf *out)
{
    char time[UTC_TEXT_SIZE];
    struct json_writer j = {.out = out};
    json_begin_object(&j);
    json_put_str(&j, "time", utc_text_print(reject->arrival_us / 1000, 3, time));
    json_key(&j, "topic");
    json_text(&j, cut(reject->topic, MQTT_TOPIC_SIZE_MAX));
    json_put_str(&j, "reason", reject->reason);
    json_put_uint(&j, "size", reject->payload.size);
    struct bytes kept =
        cut(cut(reject->payload, MQTT_PAYLOAD_SIZE_MAX), r->size_max / PAYLOAD_SHARE);
    if (utf8_is_valid(reject->payload)) {
        json_key(&j, "payload");
        json_text(&j, kept);
    } else {
        json_key(&j, "payload_hex");
        quote_put_hex(json_value(&j), "\"", kept);
        buf_put_u8(out, '"');
    }
    json_end(&j);
    json_finish(&j);
}

static enum err_code open_file(struct mqtt_rejects *r, struct err *e)
{
    r->fd = open(r->path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    off_t size = r->fd < 0 ? -1 : lseek(r->fd, 0, SEEK_END);
    r->size = size < 0 ? 0 : (uint64_t)size;
    return size < 0 ? fail(r, ERR_IO, e) : ERR_OK;
}

static enum err_code rotate(struct mqtt_rejects *r, struct err *e)
{
    char *older = mem_format("%s.1", r->path);
    enum err_code code = mqtt_rejects_sync(r, e);
    if (code == ERR_OK) {
        code = io_rename(io_posix(), r->path, older, e);
    }
    mem_free(older);
    return code == ERR_OK ? open_file(r, e) : code;
}

static enum err_code append(struct mqtt_rejects *r, struct bytes line, struct err *e)
{
    for (size_t done = 0; done < line.size;) {
        ssize_t size = write(r->fd, line.data + done, line.size - done);
        if (size < 0 && errno != EINTR) {
            enum err_code code = fail(r, ERR_IO, e);
            /* Remove the partial line, which would also corrupt the next line. */
            return ftruncate(r->fd, (off_t)r->size) == 0 ? code : fail(r, ERR_IO, e);
        }
        done += size < 0 ? 0 : (size_t)size;
    }
    r->size += line.size;
    return ERR_OK;
}

enum err_code mqtt_rejects_add(struct mqtt_rejects *r, const struct mqtt_reject *reject,
                               struct err *e)
{
    struct buf line = {0};
    print_line(r, reject, &line);
    enum err_code code = r->fd < 0 ? open_file(r, e) : ERR_OK;
    if (code == ERR_OK && r->size + line.size > r->size_max / 2) {
        code = rotate(r, e);
    }
    if (code == ERR_OK) {
        code = append(r, buf_bytes(&line), e);
    }
    buf_deinit(&line);
    return code;
}

enum err_code mqtt_rejects_sync(struct mqtt_rejects *r, struct err *e)
{
    if (r->fd < 0) {
        return ERR_OK;
    }
    enum err_code code =
        fdatasync(r->fd) == 0 ? io_sync_parent(io_posix(), r->path, e) : fail(r, ERR_IO, e);
    (void)close(r->fd);
    r->fd = -1;
    return code == ERR_UNSUPPORTED ? ERR_OK : code;
}
