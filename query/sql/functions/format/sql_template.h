/* SPDX-License-Identifier: Apache-2.0 */
/* The templates of to_char(), to_timestamp(), to_date() and to_number(), item by item.
 *
 * An item is a keyword or one character. In double quotes there are only characters, and a
 * backslash there protects the next one. */
#ifndef TIDEMARK_SQL_FUNCTIONS_FORMAT_SQL_TEMPLATE_H
#define TIDEMARK_SQL_FUNCTIONS_FORMAT_SQL_TEMPLATE_H

#include "sql/core/sql_context.h"

/* A keyword is written in upper case or in lower case. */
struct sql_keyword {
    const char *name; /* in upper case */
    int id;
    int digits;    /* usual width of a numeric field; 0 for a keyword that stands for a word */
    bool has_case; /* may also be capitalized, and the output word follows the keyword's case */
};

enum sql_letter_case { SQL_CASE_UPPER, SQL_CASE_LOWER, SQL_CASE_CAPITALIZED };

struct sql_template {
    struct bytes text;
    size_t at;
    bool quoted;
};

struct sql_template_item {
    const struct sql_keyword *keyword; /* NULL: the item is a literal character */
    enum sql_letter_case letter_case;
    struct bytes character;
    bool quoted;
    /* The modifiers of a keyword for times. */
    bool compact;    /* the FM prefix, which suppresses padding */
    bool translated; /* the TM prefix (translation mode) */
    char ordinal;    /* 'T' for TH, 't' for th, or 0 */
};

/* Reads the next item, and returns false at the end. 'keywords' ends with a NULL name, and lists
 * each name before any name that is its prefix. */
bool sql_template_next(struct sql_template *t, const struct sql_keyword *keywords,
                       struct sql_template_item *item);
/* Like sql_template_next(), for the date and time keywords with their modifiers. */
bool sql_template_next_of_time(struct sql_template *t, struct sql_template_item *item);

enum sql_time_keyword {
    SQL_KEY_HOUR24, /* the keywords before SQL_KEY_ZONE describe the time of day */
    SQL_KEY_HOUR12,
    SQL_KEY_MINUTE,
    SQL_KEY_SECOND,
    SQL_KEY_FRACTION,
    SQL_KEY_SECOND_OF_DAY,
    SQL_KEY_MERIDIEM,
    SQL_KEY_ZONE,
    SQL_KEY_OFFSET,
    SQL_KEY_ZONE_HOUR,
    SQL_KEY_ZONE_MINUTE,
    SQL_KEY_ERA,
    SQL_KEY_CENTURY,
    SQL_KEY_QUARTER,
    SQL_KEY_JULIAN,
    SQL_KEY_FIXED,
    SQL_KEY_DAY_NAME,
    SQL_KEY_YEAR, /* from here on, Gregorian dates */
    SQL_KEY_YEAR_WITH_COMMA,
    SQL_KEY_MONTH,
    SQL_KEY_MONTH_NAME,
    SQL_KEY_ROMAN_MONTH,
    SQL_KEY_DAY,
    SQL_KEY_DAY_OF_YEAR,
    SQL_KEY_WEEKDAY,
    SQL_KEY_WEEK,
    SQL_KEY_WEEK_OF_MONTH,
    SQL_KEY_ISO_YEAR, /* from here on, week dates of ISO 8601 */
    SQL_KEY_ISO_WEEK,
    SQL_KEY_ISO_WEEKDAY,
    SQL_KEY_ISO_DAY_OF_YEAR,
};

/* Returns word number 'index' of a date or time keyword, such as a month name, in upper case.
 * Returns NULL after the last word. Days start with Sunday. */
const char *sql_template_word(const struct sql_keyword *keyword, size_t index, size_t *size);
void sql_template_put_word(struct buf *out, struct bytes upper, enum sql_letter_case letter_case);
/* Appends the ending of an ordinal, as in 1st, for a number that ends with these digits. */
void sql_template_put_ordinal(struct buf *out, struct bytes digits,
                              enum sql_letter_case letter_case);

#endif
