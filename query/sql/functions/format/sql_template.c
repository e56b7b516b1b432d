/* SPDX-License-Identifier: Apache-2.0 */
/* Splits the format templates of to_char() and its inverse functions into keywords and literals,
 * and has the date and time keywords with their words. */
#include "sql/functions/format/sql_template.h"

#include "sql/core/sql_guard.h"
#include "sql/functions/text/sql_chars.h"

static const struct sql_keyword time_keywords[] = {
    {"YYYY", SQL_KEY_YEAR, 4, false},
    {"YYY", SQL_KEY_YEAR, 3, false},
    {"YY", SQL_KEY_YEAR, 2, false},
    {"Y,YYY", SQL_KEY_YEAR_WITH_COMMA, 5, false},
    {"Y", SQL_KEY_YEAR, 1, false},
    {"MM", SQL_KEY_MONTH, 2, false},
    {"MI", SQL_KEY_MINUTE, 2, false},
    {"MS", SQL_KEY_FRACTION, 3, false},
    {"MONTH", SQL_KEY_MONTH_NAME, 0, true},
    {"MON", SQL_KEY_MONTH_NAME, 0, true},
    {"DDD", SQL_KEY_DAY_OF_YEAR, 3, false},
    {"DD", SQL_KEY_DAY, 2, false},
    {"DAY", SQL_KEY_DAY_NAME, 0, true},
    {"DY", SQL_KEY_DAY_NAME, 0, true},
    {"D", SQL_KEY_WEEKDAY, 1, false},
    {"HH24", SQL_KEY_HOUR24, 2, false},
    {"HH12", SQL_KEY_HOUR12, 2, false},
    {"HH", SQL_KEY_HOUR12, 2, false},
    {"SSSSS", SQL_KEY_SECOND_OF_DAY, 5, false},
    {"SSSS", SQL_KEY_SECOND_OF_DAY, 4, false},
    {"SS", SQL_KEY_SECOND, 2, false},
    {"US", SQL_KEY_FRACTION, 6, false},
    {"FF1", SQL_KEY_FRACTION, 1, false},
    {"FF2", SQL_KEY_FRACTION, 2, false},
    {"FF3", SQL_KEY_FRACTION, 3, false},
    {"FF4", SQL_KEY_FRACTION, 4, false},
    {"FF5", SQL_KEY_FRACTION, 5, false},
    {"FF6", SQL_KEY_FRACTION, 6, false},
    {"FX", SQL_KEY_FIXED, 0, false},
    {"AM", SQL_KEY_MERIDIEM, 0, false},
    {"PM", SQL_KEY_MERIDIEM, 0, false},
    {"A.M.", SQL_KEY_MERIDIEM, 0, false},
    {"P.M.", SQL_KEY_MERIDIEM, 0, false},
    {"AD", SQL_KEY_ERA, 0, false},
    {"BC", SQL_KEY_ERA, 0, false},
    {"A.D.", SQL_KEY_ERA, 0, false},
    {"B.C.", SQL_KEY_ERA, 0, false},
    {"CC", SQL_KEY_CENTURY, 2, false},
    {"IDDD", SQL_KEY_ISO_DAY_OF_YEAR, 3, false},
    {"ID", SQL_KEY_ISO_WEEKDAY, 1, false},
    {"IW", SQL_KEY_ISO_WEEK, 2, false},
    {"IYYY", SQL_KEY_ISO_YEAR, 4, false},
    {"IYY", SQL_KEY_ISO_YEAR, 3, false},
    {"IY", SQL_KEY_ISO_YEAR, 2, false},
    {"I", SQL_KEY_ISO_YEAR, 1, false},
    {"J", SQL_KEY_JULIAN, 1, false},
    {"Q", SQL_KEY_QUARTER, 1, false},
    {"RM", SQL_KEY_ROMAN_MONTH, 0, false},
    {"WW", SQL_KEY_WEEK, 2, false},
    {"W", SQL_KEY_WEEK_OF_MONTH, 1, false},
    {"TZH", SQL_KEY_ZONE_HOUR, 2, false},
    {"TZM", SQL_KEY_ZONE_MINUTE, 2, false},
    {"TZ", SQL_KEY_ZONE, 0, false},
    {"OF", SQL_KEY_OFFSET, 0, false},
    {NULL, 0, 0, false},
};

static uint8_t in_case(uint8_t upper, size_t index, enum sql_letter_case letter_case)
{
    bool lower =
        letter_case == SQL_CASE_LOWER || (letter_case == SQL_CASE_CAPITALIZED && index > 0);
    return lower ? (uint8_t)sql_char_lower(upper) : upper;
}

static bool accept(struct sql_template *t, const char *name, enum sql_letter_case letter_case)
{
    size_t i = 0;
    for (; name[i] != 0; i++) {
        if (t->at + i == t->text.size ||
            t->text.data[t->at + i] != in_case((uint8_t)name[i], i, letter_case)) {
            return false;
        }
    }
    t->at += i;
    return true;
}

static bool accept_either(struct sql_template *t, const char *name)
{
    return accept(t, name, SQL_CASE_UPPER) || accept(t, name, SQL_CASE_LOWER);
}

static bool read_keyword(struct sql_template *t, const struct sql_keyword *keywords,
                         struct sql_template_item *item)
{
    int32_t first = t->at < t->text.size ? sql_char_upper(t->text.data[t->at] & 0x7f) : 0;
    for (const struct sql_keyword *k = keywords; k->name != NULL; k++) {
        enum sql_letter_case last = k->has_case ? SQL_CASE_CAPITALIZED : SQL_CASE_LOWER;
        for (enum sql_letter_case c = SQL_CASE_UPPER; k->name[0] == first && c <= last; c++) {
            if (accept(t, k->name, c)) {
                item->keyword = k;
                item->letter_case = c;
                return true;
            }
        }
    }
    return false;
}

static bool read_keyword_of_time(struct sql_template *t, const struct sql_keyword *keywords,
                                 struct sql_template_item *item)
{
    item->compact = accept_either(t, "FM");
    item->translated = !item->compact && accept_either(t, "TM");
    if (!read_keyword(t, keywords, item)) {
        return false;
    }
    if (accept_either(t, "TH")) {
        item->ordinal = (char)t->text.data[t->at - 2];
    } else {
        (void)accept(t, "SP", SQL_CASE_UPPER);
    }
    return true;
}

bool sql_template_next(struct sql_template *t, const struct sql_keyword *keywords,
                       struct sql_template_item *item)
{
    *item = (struct sql_template_item){0};
    do {
        sql_charge(SQL_WORK_STEP);
        if (!t->quoted &&
            (keywords == time_keywords ? read_keyword_of_time : read_keyword)(t, keywords, item)) {
            return true;
        }
        item->quoted = t->quoted;
        t->quoted ^= accept(t, "\"", SQL_CASE_UPPER);
    } while (item->quoted != t->quoted);
    if (t->at == t->text.size) {
        return false;
    }
    if (t->text.data[t->at] == '\\' && t->at + 1 < t->text.size &&
        (t->quoted || t->text.data[t->at + 1] == '"')) {
        t->at++;
    }
    item->character = sql_part(t->text, t->at, sql_char_end(t->text, t->at));
    t->at += item->character.size;
    return true;
}

bool sql_template_next_of_time(struct sql_template *t, struct sql_template_item *item)
{
    return sql_template_next(t, time_keywords, item);
}

const char *sql_template_word(const struct sql_keyword *keyword, size_t index, size_t *size)
{
    static const struct {
        int id;
        bool dotted;
        const char *words[13];
    } lists[] = {
        {SQL_KEY_MONTH_NAME,
         false,
         {"JANUARY", "FEBRUARY", "MARCH", "APRIL", "MAY", "JUNE", "JULY", "AUGUST", "SEPTEMBER",
          "OCTOBER", "NOVEMBER", "DECEMBER"}},
        {SQL_KEY_DAY_NAME,
         false,
         {"SUNDAY", "MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY"}},
        {SQL_KEY_ROMAN_MONTH,
         false,
         {"I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X", "XI", "XII"}},
        {SQL_KEY_MERIDIEM, false, {"AM", "PM"}},
        {SQL_KEY_MERIDIEM, true, {"A.M.", "P.M."}},
        {SQL_KEY_ERA, false, {"AD", "BC"}},
        {SQL_KEY_ERA, true, {"A.D.", "B.C."}},
    };
    bool is_short = strcmp(keyword->name, "MON") == 0 || strcmp(keyword->name, "DY") == 0;
    for (size_t i = 0; i < SQL_COUNT(lists) && index < SQL_COUNT(lists[0].words); i++) {
        const char *word = lists[i].words[index];
        if (lists[i].id == keyword->id && lists[i].dotted == (keyword->name[1] == '.') &&
            word != NULL) {
            *size = is_short ? 3 : strlen(word);
            return word;
        }
    }
    *size = 0;
    return NULL;
}

void sql_template_put_word(struct buf *out, struct bytes upper, enum sql_letter_case letter_case)
{
    for (size_t i = 0; i < upper.size; i++) {
        buf_put_u8(out, in_case(upper.data[i], i, letter_case));
    }
}

void sql_template_put_ordinal(struct buf *out, struct bytes digits,
                              enum sql_letter_case letter_case)
{
    static const char endings[] = "THSTNDRD";
    int last = digits.size > 0 ? digits.data[digits.size - 1] - '0' : 0;
    bool teen = digits.size > 1 && digits.data[digits.size - 2] == '1';
    sql_template_put_word(out, bytes_of(endings + (teen || last < 0 || last > 3 ? 0 : 2 * last), 2),
                          letter_case);
}
