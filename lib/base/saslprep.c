/* SPDX-License-Identifier: Apache-2.0 */
/* Maps and checks a password with libidn's tables, then normalizes it to NFKC with utf8proc. */
#include "base/saslprep.h"

#include <stringprep.h>
#include <utf8proc.h>

#include "base/mem.h"
#include "base/secret.h"

enum { EXPANSION_MAX = 18 }; /* NFKC expands one character to at most this many */

/* A table of RFC 3454 is sorted, and ends with zeros. A single character may have no 'end'. */
static bool is_in(const Stringprep_table_element *table, utf8proc_int32_t character)
{
    uint32_t c = (uint32_t)character;
    for (; (table->start != 0 || table->end != 0) && table->start <= c; table++) {
        if (c == table->start || c <= table->end) {
            return true;
        }
    }
    return false;
}

static bool is_prohibited(utf8proc_int32_t c)
{
    const Stringprep_table_element *const tables[] = {stringprep_rfc3454_A_1,
                                                      stringprep_rfc3454_C_2_1,
                                                      stringprep_rfc3454_C_2_2,
                                                      stringprep_rfc3454_C_3,
                                                      stringprep_rfc3454_C_4,
                                                      stringprep_rfc3454_C_5,
                                                      stringprep_rfc3454_C_6,
                                                      stringprep_rfc3454_C_7,
                                                      stringprep_rfc3454_C_8,
                                                      stringprep_rfc3454_C_9,
                                                      NULL};
    for (size_t i = 0; tables[i] != NULL; i++) {
        if (is_in(tables[i], c)) {
            return true;
        }
    }
    return false;
}

static bool was_prohibited(utf8proc_int32_t c)
{
    utf8proc_category_t category = utf8proc_category(c);
    return category == UTF8PROC_CATEGORY_CC || category == UTF8PROC_CATEGORY_CF ||
           category == UTF8PROC_CATEGORY_CN || category == UTF8PROC_CATEGORY_CO ||
           category == UTF8PROC_CATEGORY_ZL || category == UTF8PROC_CATEGORY_ZP ||
           (c >= 0x1F000 && c <= 0x1FFFF);
}

/* A text with a right-to-left character must begin and end with one, and have no left-to-right one. */
struct directions {
    bool has_right, has_left;
    bool first_is_right, last_is_right;
};

static void note_direction(struct directions *d, utf8proc_int32_t c, bool is_first)
{
    d->last_is_right = is_in(stringprep_rfc3454_D_1, c);
    d->first_is_right |= is_first && d->last_is_right;
    d->has_right |= d->last_is_right;
    d->has_left |= is_in(stringprep_rfc3454_D_2, c);
}

/* Replaces spaces and drops invisible characters. False: the password must stay as it is. */
static bool map_characters(struct bytes password, enum saslprep_rules rules, struct buf *mapped)
{
    struct directions d = {0};
    for (size_t at = 0; at < password.size;) {
        utf8proc_int32_t c = 0;
        utf8proc_ssize_t size =
            utf8proc_iterate(password.data + at, (utf8proc_ssize_t)(password.size - at), &c);
        if (size <= 0) {
            return false;
        }
        if (is_in(stringprep_rfc3454_C_1_2, c)) {
            note_direction(&d, ' ', mapped->size == 0);
            buf_put_u8(mapped, ' ');
        } else if (!is_in(stringprep_rfc3454_B_1, c)) {
            if ((rules == SASLPREP_LEGACY ? was_prohibited : is_prohibited)(c)) {
                return false;
            }
            note_direction(&d, c, mapped->size == 0);
            buf_put(mapped, password.data + at, (size_t)size);
        }
        at += (size_t)size;
    }
    bool ordered = !d.has_right || (!d.has_left && d.first_is_right && d.last_is_right);
    return mapped->size > 0 && (ordered || rules == SASLPREP_LEGACY);
}

struct buf saslprep(struct bytes password, enum saslprep_rules rules)
{
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are flags */
    const utf8proc_option_t nfkc = UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT;
    size_t capacity = (password.size * EXPANSION_MAX) + 1;
    utf8proc_int32_t *normal = mem_array(capacity, sizeof *normal);
    struct buf mapped = {0};
    buf_reserve(&mapped, password.size + 1); /* reallocation would leave copies of the password */
    utf8proc_ssize_t size = 0;
    if (map_characters(password, rules, &mapped)) {
        size = utf8proc_decompose(mapped.data, (utf8proc_ssize_t)mapped.size, normal,
                                  (utf8proc_ssize_t)capacity, nfkc);
        size = size > 0 && (size_t)size < capacity ? utf8proc_reencode(normal, size, nfkc) : 0;
    }
    struct buf prepared = {0};
    buf_put_bytes(&prepared, size > 0 ? bytes_of(normal, (size_t)size) : password);
    secret_wipe(normal, capacity * sizeof *normal);
    mem_free(normal);
    saslprep_release(&mapped);
    return prepared;
}

void saslprep_release(struct buf *prepared)
{
    secret_wipe(prepared->data, prepared->size);
    buf_deinit(prepared);
}

bool saslprep_rules_differ(struct bytes password)
{
    struct buf standard = saslprep(password, SASLPREP_STANDARD);
    struct buf legacy = saslprep(password, SASLPREP_LEGACY);
    bool differ = !bytes_equal(buf_bytes(&standard), buf_bytes(&legacy));
    saslprep_release(&standard);
    saslprep_release(&legacy);
    return differ;
}
