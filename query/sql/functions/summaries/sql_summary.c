/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers for the summary aggregates of TimescaleDB's toolkit: returning a state as a summary,
 * merging summaries, and reading them in accessors. */
#include "sql/functions/summaries/sql_summary.h"

#include "base/text/ascii.h"

bool sql_summary_finish(struct sql_call *call, void *state)
{
    struct buf encoded = {0};
    sql_state_encode(call, state, &encoded);
    call->result_null = encoded.size == SQL_STATE_HEADER_SIZE;
    return sql_return_buf(call, &encoded);
}

bool sql_summary_roll_up(struct sql_call *call, void *state)
{
    return sql_summary_read(call, 0, call->function->aggregate->codec, state);
}

bool sql_summary_merge(struct sql_call *call, void *state, const void *later)
{
    struct buf encoded = {0};
    bool ok = sql_state_encode(call, later, &encoded) &&
              sql_state_merge(call, state, buf_bytes(&encoded));
    buf_deinit(&encoded);
    return ok;
}

bool sql_summary_read(struct sql_call *call, size_t index, const struct sql_state_codec *codec,
                      void *state)
{
    struct cursor in = sql_state_body(sql_text_arg(call, index), codec->format);
    in.bad |= in.size == 0;
    if (!in.bad) {
        codec->merge(call, state, &in);
    }
    return cursor_done(&in) ? !sql_failed(call->context) : sql_state_fail_malformed(call);
}

bool sql_summary_word_is(const struct sql_call *call, size_t index, const char *word)
{
    return ascii_is_word(ascii_trim_spaces(sql_text_arg(call, index)), word);
}

bool sql_summary_return(struct sql_call *call, bool is_defined, double result)
{
    return is_defined ? sql_return_real(call, result) : sql_return_null(call);
}
