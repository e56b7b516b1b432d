/* SPDX-License-Identifier: Apache-2.0 */
/* Reads an import's input, decompresses it, converts it to UTF-8 and queues the text. */
#include "cli/import/import_text.h"

#include "csv/csv_decoder.h"

enum err_code import_text_open(struct import_text *t, const char *path, struct err *e)
{
    t->decoder = csv_decoder_open(CSV_COMPRESSION_AUTO, CSV_ENCODING_AUTO);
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
