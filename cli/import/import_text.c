/* SPDX-License-Identifier: Apache-2.0 */
/* Reads an import's input, decompresses it, converts it to UTF-8 and queues the text. */
#include "cli/import/import_text.h"

#include <sys/stat.h>

#include "base/mem.h"
#include "csv/csv_charset.h"
#include "csv/csv_decoder.h"

enum err_code import_text_open(struct import_text *t, const char *path, const char *encoding,
                               struct err *e)
{
    t->decoder = csv_decoder_open(CSV_COMPRESSION_AUTO, encoding, "--encoding");
    return import_input_open(&t->input, path, e);
}

void import_text_close(struct import_text *t)
{
    import_input_close(&t->input);
    csv_decoder_close(t->decoder);
    byte_queue_deinit(&t->queue);
}

/* Reads the next piece of the file, blocking if necessary, and passes it to the decoder. */
static enum err_code feed_decoder(struct import_text *t, struct err *e)
{
    struct bytes piece = {0};
    enum err_code code = import_input_read(&t->input, &piece, e);
    t->size_read += piece.size;
    if (code == ERR_OK && t->input.ended) {
        csv_decoder_end(t->decoder);
    } else if (code == ERR_OK) {
        csv_decoder_feed(t->decoder, piece);
    }
    return code;
}

enum err_code import_text_read(struct import_text *t, struct err *e)
{
    size_t before = byte_queue_size(&t->queue);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !t->ended && byte_queue_size(&t->queue) < IMPORT_TEXT_SIZE_MAX) {
        struct bytes piece = {0};
        code = csv_decoder_next(t->decoder, &piece, e);
        if (code != ERR_OK || piece.size > 0) {
            byte_queue_push(&t->queue, piece);
        } else if (t->input.ended) {
            t->ended = true;
        } else if (byte_queue_size(&t->queue) == before || import_input_is_ready(&t->input, 0)) {
            code = feed_decoder(t, e);
        } else {
            break;
        }
    }
    struct bytes text = byte_queue_view(&t->queue);
    if (code == ERR_OK && t->ended && text.size > 0 && text.data[text.size - 1] != '\n') {
        /* Terminate the last line, so that it stays with the other lines of its row. */
        byte_queue_push(&t->queue, bytes_str("\n"));
    }
    return code;
}

bool import_text_is_regular(const char *path)
{
    struct stat status;
    return strcmp(path, "-") != 0 && stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

enum err_code import_text_check(const char *path, const char *encoding, struct err *e)
{
    if (!import_text_is_regular(path) || (encoding != NULL && csv_charset_is_utf8(encoding))) {
        return ERR_OK;
    }
    struct import_text *t = mem_zalloc(sizeof *t);
    enum err_code code = import_text_open(t, path, encoding, e);
    struct bytes piece = {0};
    while (code == ERR_OK && (piece.size > 0 || !t->input.ended)) {
        code = piece.size == 0 ? feed_decoder(t, e) : ERR_OK;
        code = code == ERR_OK ? csv_decoder_next(t->decoder, &piece, e) : code;
    }
    code = csv_decoder_has_bad_text(t->decoder) ? code : ERR_OK;
    import_text_close(t);
    mem_free(t);
    return code;
}

const char *import_unit_of(const char *time_format)
{
    static const char *const units[][2] = {
        {"auto", ""}, {"epoch_s", "s"}, {"epoch_ms", "ms"}, {"epoch_us", "us"}, {"epoch_ns", "ns"}};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(time_format, units[i][0]) == 0) {
            return units[i][1];
        }
    }
    return NULL;
}
