/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the XML listings and error responses of S3 with Expat, classifies the errors, and redacts
 * secrets from their messages. */
#include "s3/s3_reply.h"

#include <expat.h>
#include <limits.h>
#include <stdio.h>

#include "base/text/ascii.h"
#include "base/text/calendar.h"
#include "base/text/digits.h"
#include "base/text/json_reader.h"

#define REQUEST_LABEL ", request "

enum { WORD_SIZE = 48, FIELD_DEPTH = 2, ENTRY_FIELD_DEPTH = 3 };
enum { MESSAGE_SIZE_MAX = 300, SECRET_PIECE_SIZE = 12, SECRET_WORD_SIZE = 6 };

/* --- XML --- */

struct walk {
    XML_Parser parser;
    size_t depth; /* nesting depth; the root element is 1 */
    struct buf text;
    /* Called at the end of each element, with the text since the last tag. */
    void (*visit)(void *context, size_t depth, const char *name, struct bytes text);
    void *context;
};

static void on_start(void *data, const char *name, const char **attributes)
{
    struct walk *w = data;
    (void)name;
    (void)attributes;
    w->depth++;
    buf_reset(&w->text);
}

static void on_text(void *data, const char *text, int size)
{
    buf_put(&((struct walk *)data)->text, text, (size_t)size);
}

static void on_end(void *data, const char *name)
{
    struct walk *w = data;
    w->visit(w->context, w->depth--, name, w->text.size > 0 ? buf_bytes(&w->text) : bytes_str(""));
    buf_reset(&w->text);
}

/* Rejects any DOCTYPE, which rules out entity expansion attacks. S3 never sends one. */
static void on_doctype(void *data, const char *name, const char *system_id, const char *public_id,
                       int has_subset)
{
    (void)name;
    (void)system_id;
    (void)public_id;
    (void)has_subset;
    (void)XML_StopParser(((struct walk *)data)->parser, XML_FALSE);
}

static bool walk_body(struct bytes body, struct walk w)
{
    /* S3 pads a slow response with blanks as a keepalive. */
    body = ascii_trim(body, ascii_is_space);
    w.parser = body.size > 0 && body.size <= INT_MAX ? XML_ParserCreate(NULL) : NULL;
    if (w.parser == NULL) {
        return false;
    }
    XML_SetUserData(w.parser, &w);
    XML_SetElementHandler(w.parser, on_start, on_end);
    XML_SetCharacterDataHandler(w.parser, on_text);
    XML_SetStartDoctypeDeclHandler(w.parser, on_doctype);
    bool ok = XML_Parse(w.parser, (const char *)body.data, (int)body.size, 1) == XML_STATUS_OK;
    XML_ParserFree(w.parser);
    buf_deinit(&w.text);
    return ok;
}

struct field {
    const char *name;
    struct buf *out;
    bool found;
};

static void visit_field(void *context, size_t depth, const char *name, struct bytes text)
{
    struct field *f = context;
    if (depth >= FIELD_DEPTH && !f->found && text.size > 0 && strcmp(name, f->name) == 0) {
        buf_put_bytes(f->out, text);
        f->found = true;
    }
}

bool s3_reply_field(struct bytes body, const char *name, struct buf *out)
{
    struct field f = {name, out, false};
    size_t size = out->size;
    bool ok = walk_body(body, (struct walk){.visit = visit_field, .context = &f}) && f.found;
    if (!ok) {
        out->size = size;
    }
    return ok;
}

/* --- times --- */

static bool take_character(struct bytes *text, const char *choices)
{
    bool has = text->size > 0 && text->data[0] != 0 && strchr(choices, text->data[0]) != NULL;
    if (has) {
        *text = bytes_of(text->data + 1, text->size - 1);
    }
    return has;
}

/* Skips fractional seconds and reads the zone offset. Without an offset, the time is in UTC. */
static bool read_offset(struct bytes text, int64_t *offset_s)
{
    uint64_t hours = 0;
    uint64_t minutes = 0;
    for (bool more = true; more;) {
        more = take_character(&text, ".0123456789");
    }
    int64_t sign = ascii_starts_with(text, "-") ? -1 : 1;
    if (take_character(&text, "+-")) {
        if (!digits_take(&text, 2359, &hours) ||
            (take_character(&text, ":") && !digits_take(&text, 59, &minutes))) {
            return false;
        }
        minutes += hours >= 100 ? hours % 100 : 0; /* an offset without a colon: "+0530" */
        hours /= hours >= 100 ? 100 : 1;
    }
    *offset_s = sign * (int64_t)((hours * 3600) + (minutes * 60));
    return true;
}

bool s3_reply_time(struct bytes text, int64_t *time_s)
{
    static const uint64_t limits[] = {9999, 12, 31, 23, 59, 60};
    uint64_t n[6];
    int64_t offset_s = 0;
    for (size_t i = 0; i < sizeof n / sizeof n[0]; i++) {
        if ((i > 0 && !take_character(&text, "-Tt :")) || !digits_take(&text, limits[i], &n[i]) ||
            (i < 3 && n[i] == 0)) {
            return false;
        }
    }
    if (!read_offset(text, &offset_s)) {
        return false;
    }
    int64_t days =
        calendar_days((struct calendar_date){(int64_t)n[0], (unsigned)n[1], (unsigned)n[2]});
    *time_s = (days * CALENDAR_DAY_S) + (int64_t)((n[3] * 3600) + (n[4] * 60) + n[5]) - offset_s;
    return true;
}

/* --- listings --- */

struct page {
    struct bytes prefix;
    struct object_listing *listing;
    struct buf key;
    struct object_entry entry;
    unsigned fact_count; /* how many of the entry's size and time have been parsed */
    struct buf token;
    bool is_escaped; /* the page's keys are URL-encoded */
    bool is_truncated;
    bool is_listing;
    bool is_bad;
};

static void add_entry(struct page *p, bool is_dir)
{
    struct bytes key = buf_bytes(&p->key);
    size_t slash_size = is_dir ? 1 : 0;
    if (key.size == 0 || key.size < p->prefix.size + slash_size ||
        !bytes_equal(bytes_of(key.data, p->prefix.size), p->prefix) ||
        (!is_dir && p->fact_count != 2)) {
        p->is_bad = true;
    } else {
        p->entry.is_dir = is_dir;
        struct bytes name =
            bytes_of(key.data + p->prefix.size, key.size - p->prefix.size - slash_size);
        object_listing_add(p->listing, name, p->entry);
    }
    buf_reset(&p->key);
    p->entry = (struct object_entry){0};
    p->fact_count = 0;
}

/* Decodes an object key. %00 stays escaped, because a NUL would truncate the key, perhaps to the
 * name of a Tidemark object. */
static void put_key(struct page *p, struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        bool is_escape = p->is_escaped && c == '%' && text.size - i > 2;
        int high = is_escape ? bytes_hex_digit(text.data[i + 1]) : -1;
        int low = is_escape ? bytes_hex_digit(text.data[i + 2]) : -1;
        if (high >= 0 && low >= 0 && high + low > 0) {
            c = (uint8_t)((high * 16) + low);
            i += 2;
        } else if (p->is_escaped && c == '+') {
            c = ' ';
        }
        buf_put_u8(&p->key, c);
    }
}

static void visit_entry_field(struct page *p, const char *name, struct bytes text)
{
    if (strcmp(name, "Key") == 0 || strcmp(name, "Prefix") == 0) {
        put_key(p, text);
    } else if (strcmp(name, "Size") == 0) {
        p->fact_count += digits_read(text, INT64_MAX, &p->entry.size) ? 1 : 0;
    } else if (strcmp(name, "LastModified") == 0) {
        p->fact_count += s3_reply_time(text, &p->entry.time_s) ? 1 : 0;
    } else if (strcmp(name, "StorageClass") == 0) {
        /* GLACIER_IR is readable without a restore. ARCHIVE is readable at Google, but not at other
         * providers. */
        p->entry.is_archived =
            ascii_is_word(text, "glacier") || ascii_is_word(text, "deep_archive");
        p->entry.may_be_archived =
            ascii_is_word(text, "intelligent_tiering") || ascii_is_word(text, "archive") ||
            ascii_is_word(text, "coldarchive") || ascii_is_word(text, "deepcoldarchive");
    }
}

static void visit_page(void *context, size_t depth, const char *name, struct bytes text)
{
    struct page *p = context;
    if (depth == ENTRY_FIELD_DEPTH) {
        visit_entry_field(p, name, text);
    } else if (depth != FIELD_DEPTH) {
        /* The root element is visited last, so its name decides. */
        p->is_listing = strcmp(name, "ListBucketResult") == 0;
    } else if (strcmp(name, "Contents") == 0 || strcmp(name, "CommonPrefixes") == 0) {
        add_entry(p, strcmp(name, "Contents") != 0);
    } else if (strcmp(name, "IsTruncated") == 0) {
        p->is_truncated = ascii_is_word(text, "true");
    } else if (strcmp(name, "NextContinuationToken") == 0) {
        buf_put_bytes(&p->token, text);
    }
}

bool s3_reply_page(struct bytes body, struct bytes key_prefix, struct object_page *page)
{
    struct page p = {.prefix = key_prefix, .listing = page->listing};
    size_t count = page->listing->count;
    p.is_escaped =
        s3_reply_field(body, "EncodingType", &p.key) && ascii_is_word(buf_bytes(&p.key), "url");
    buf_reset(&p.key);
    bool ok = walk_body(body, (struct walk){.visit = visit_page, .context = &p}) && p.is_listing &&
              !p.is_bad;
    /* A truncated page must have a new continuation token. A listing that ends early would make
     * objects look missing. */
    ok = ok && (!p.is_truncated ||
                (p.token.size > 0 && !bytes_equal(buf_bytes(&p.token), buf_bytes(&page->token))));
    if (ok) {
        buf_reset(&page->token);
        buf_put_bytes(&page->token, p.is_truncated ? buf_bytes(&p.token) : bytes_str(""));
    } else {
        object_listing_truncate(page->listing, count);
    }
    buf_deinit(&p.key);
    buf_deinit(&p.token);
    return ok;
}

/* --- errors --- */

static const struct {
    const char *name;
    enum err_code code;
    const char *meaning;
} refusals[] = {
    {"NoSuchKey", ERR_NOT_FOUND, "the object does not exist"},
    {"NoSuchUpload", ERR_NOT_FOUND, "the store has discarded the upload"},
    {"NoSuchBucket", ERR_INVALID, "the bucket does not exist; create it, or check the endpoint"},
    {"SignatureDoesNotMatch", ERR_PERMISSION,
     "the store rejects the credentials; check the secret access key and its id"},
    {"InvalidAccessKeyId", ERR_PERMISSION,
     "the store does not know the access key id; check it and the endpoint"},
    {"ExpiredToken", ERR_PERMISSION, "the session token has expired; renew the credentials"},
    {"InvalidToken", ERR_PERMISSION, "the store rejects the session token; renew the credentials"},
    {"AccessDenied", ERR_PERMISSION,
     "access is denied; the credentials need the permissions to list, get, put and delete there"},
    {"RequestTimeTooSkewed", ERR_PERMISSION,
     "this machine's clock differs from the store's; correct it"},
    {"AuthorizationHeaderMalformed", ERR_INVALID, "the region is probably wrong; set AWS_REGION"},
    {"PermanentRedirect", ERR_INVALID, "the bucket is in another region; set AWS_REGION"},
    {"InvalidObjectState", ERR_INVALID,
     "the object is in an archive storage class; restore it there, and remove the lifecycle rule "
     "that moves it"},
    {"RequestTimeout", ERR_UNAVAILABLE, "the store gave up waiting for the request"},
    {"XAmzContentSHA256Mismatch", ERR_UNAVAILABLE, "the request was damaged on the way"},
    {"BadDigest", ERR_UNAVAILABLE, "the request was damaged on the way"},
    {"IncompleteBody", ERR_UNAVAILABLE, "the request was damaged on the way"},
    {"OperationAborted", ERR_UNAVAILABLE, "the store is busy with that object"},
};

/* The fields of a server's error response, sanitized for printing. */
struct statement {
    char name[WORD_SIZE]; /* the error code; this and the other fields are "" if absent */
    char region[WORD_SIZE];
    char request[WORD_SIZE];
    char message[MESSAGE_SIZE_MAX + sizeof "..."];
};

static bool contains(struct bytes text, struct bytes piece)
{
    for (size_t at = 0; at + piece.size <= text.size; at++) {
        if (text.data[at] == piece.data[0] && memcmp(text.data + at, piece.data, piece.size) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether a word contains a piece of a secret. Pieces are matched because a server may echo a
 * secret truncated or escaped. */
static bool has_secret(const struct s3_refusal *r, struct bytes word)
{
    for (size_t i = 0; i < S3_SECRETS_MAX; i++) {
        struct bytes secret = bytes_str(r->secrets[i] != NULL ? r->secrets[i] : "");
        size_t size = secret.size < SECRET_PIECE_SIZE ? secret.size : SECRET_PIECE_SIZE;
        if (word.size >= SECRET_WORD_SIZE && word.size < size) {
            size = word.size;
        }
        for (size_t at = 0; size > 0 && at + size <= word.size; at++) {
            if (contains(secret, bytes_of(word.data + at, size))) {
                return true;
            }
        }
    }
    return false;
}

static void keep_word(const struct s3_refusal *r, struct bytes text, char dst[WORD_SIZE])
{
    bool is_word = text.size > 0 && text.size < WORD_SIZE;
    for (size_t i = 0; i < text.size && is_word; i++) {
        is_word = ascii_is_alnum(text.data[i]) || text.data[i] == '-' || text.data[i] == '.';
    }
    if (is_word && !has_secret(r, text)) {
        (void)snprintf(dst, WORD_SIZE, "%.*s", (int)text.size, (const char *)text.data);
    }
}

/* Stores the server's message with secrets redacted. It becomes one line of ASCII without double
 * quotes, because the log quotes it. */
static void keep_message(const struct s3_refusal *r, struct bytes text, struct statement *out)
{
    size_t size = 0;
    for (size_t at = 0, end = 0; at < text.size; at = ++end) {
        while (end < text.size && text.data[end] > ' ') {
            end++;
        }
        struct bytes word = bytes_of(text.data + at, end - at);
        word = word.size > MESSAGE_SIZE_MAX || has_secret(r, word) ? bytes_str("[hidden]") : word;
        if (size + 1 + word.size > MESSAGE_SIZE_MAX) {
            memcpy(out->message + size, "...", sizeof "...");
            return;
        }
        if (size > 0 && word.size > 0) {
            out->message[size++] = ' ';
        }
        for (size_t i = 0; i < word.size; i++) {
            uint8_t c = word.data[i] == '"' ? '\'' : word.data[i];
            out->message[size++] = (char)(c > '~' || c == '\\' ? '?' : c);
        }
    }
    out->message[size] = 0;
}

/* Returns the text of an XML element, stored in 'scratch', or "" if it is absent. */
static struct bytes text_of(struct bytes body, const char *name, struct buf *scratch)
{
    buf_reset(scratch);
    return s3_reply_field(body, name, scratch) ? buf_bytes(scratch) : bytes_str("");
}

static void read_statement(const struct s3_refusal *r, struct statement *out)
{
    struct buf text = {0};
    *out = (struct statement){0};
    keep_word(r, text_of(r->body, "Code", &text), out->name);
    keep_word(r, bytes_str(r->region != NULL ? r->region : ""), out->region);
    keep_word(r, text_of(r->body, "Region", &text), out->region);
    keep_word(r, text_of(r->body, "RequestId", &text), out->request);
    keep_message(r, text_of(r->body, "Message", &text), out);
    buf_deinit(&text);
}

/* Formats the error as "meaning (details...): message". The server's message comes last, because
 * long errors are truncated. */
static enum err_code report(const struct statement *s, enum err_code code, const char *meaning,
                            const char *details, struct err *e)
{
    return err_set(e, code, "%s (%s%s%s%s%s)%s%s", meaning, details,
                   s->region[0] != 0 ? ", expected region " : "", s->region,
                   s->request[0] != 0 ? REQUEST_LABEL : "", s->request,
                   s->message[0] != 0 ? ": " : "", s->message);
}

static enum err_code report_status(const struct statement *s, long status, enum err_code code,
                                   const char *meaning, struct err *e)
{
    char details[2 * WORD_SIZE];
    (void)snprintf(details, sizeof details, "HTTP %ld, %s", status,
                   s->name[0] != 0 ? s->name : "no error code");
    return report(s, code, meaning, details, e);
}

static bool is_throttling(long status, const char *name)
{
    return status == 429 || strstr(name, "Throttl") != NULL || strstr(name, "SlowDown") != NULL ||
           strstr(name, "TooManyRequests") != NULL || strstr(name, "LimitExceeded") != NULL;
}

static bool is_outage(long status, const char *name)
{
    /* A slow request can report an error in the body after sending the status 200. */
    return (status >= 500 && status != 501) || status == 408 || status < 300 ||
           is_throttling(status, name);
}

enum s3_cause s3_reply_cause(const struct s3_refusal *r)
{
    struct statement s;
    read_statement(r, &s);
    if (is_throttling(r->status, s.name)) {
        return S3_THROTTLED;
    }
    if (strcmp(s.name, "ExpiredToken") == 0 || strcmp(s.name, "InvalidToken") == 0 ||
        strcmp(s.name, "TokenRefreshRequired") == 0 || strcmp(s.name, "InvalidAccessKeyId") == 0) {
        return S3_STALE_KEYS;
    }
    return strcmp(s.name, "AccessDenied") == 0 ? S3_DENIED : S3_OTHER_CAUSE;
}

enum err_code s3_reply_error(const struct s3_refusal *r, struct err *e)
{
    struct statement s;
    read_statement(r, &s);
    if (r->status >= 500 || r->status == 403 || r->status == 404) {
        s.region[0] = 0; /* Amazon names the region also when it is the right one */
    }
    bool is_of_key = strncmp(s.name, "KMS.", strlen("KMS.")) == 0 ||
                     (r->status == 403 && strstr(s.message, "kms:") != NULL);
    if (is_of_key && !is_outage(r->status, s.name)) {
        return report_status(&s, r->status, ERR_PERMISSION,
                             "the bucket's KMS key cannot be used; it must be enabled, and allow "
                             "kms:GenerateDataKey and kms:Decrypt",
                             e);
    }
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (strcmp(refusals[i].name, s.name) == 0) {
            return report(&s, refusals[i].code, refusals[i].meaning, s.name, e);
        }
    }
    if (is_outage(r->status, s.name)) {
        return report_status(&s, r->status, ERR_UNAVAILABLE, "the store is unavailable", e);
    }
    enum err_code code = r->status == 401 || r->status == 403 ? ERR_PERMISSION : ERR_INVALID;
    const char *meaning = "the store refuses the request";
    if (r->status < 400) {
        meaning = "the store redirects the request; check the endpoint and the region";
    } else if (s.message[0] == 0) {
        meaning =
            "the store refuses the request; check the endpoint, the region and the credentials";
    }
    return report_status(&s, r->status, code, meaning, e);
}

/* Only "code" and "message" are taken from JSON, because other members may hold secret keys. */
static void read_json_statement(const struct s3_refusal *r, struct statement *out)
{
    struct buf text = {0};
    for (struct json_members m = {.text = json_reader_trim(r->body)}; json_reader_next(&m);) {
        buf_reset(&text);
        if (m.value.data[0] != '"' || json_reader_unquote(m.value, &text) != JSON_FINE) {
            continue;
        }
        if (ascii_is_word(m.key, "\"code\"")) {
            keep_word(r, buf_bytes(&text), out->name);
        } else if (ascii_is_word(m.key, "\"message\"")) {
            keep_message(r, buf_bytes(&text), out);
        }
    }
    buf_deinit(&text);
}

enum err_code s3_reply_issuer_error(const struct s3_refusal *r, const char *peer, struct err *e)
{
    struct statement s;
    char meaning[2 * WORD_SIZE];
    size_t offset = 0;
    struct bytes body = ascii_trim(r->body, ascii_is_space);
    read_statement(r, &s);
    if (ascii_starts_with(body, "{") && json_reader_check(r->body, &offset) == JSON_FINE) {
        read_json_statement(r, &s);
    } else if (body.size > 0 && ascii_is_alnum(body.data[0])) {
        keep_message(r, body, &s);
    }
    bool passes = is_outage(r->status, s.name) || strcmp(s.name, "IDPCommunicationError") == 0;
    (void)snprintf(meaning, sizeof meaning, "%s %s", peer, passes ? "is unavailable" : "refuses");
    return report_status(&s, r->status, passes ? ERR_UNAVAILABLE : ERR_PERMISSION, meaning, e);
}

bool s3_reply_is_repeat(const char *text, const char *earlier)
{
    const char *id = strstr(text, REQUEST_LABEL);
    return id != NULL ? strncmp(text, earlier, (size_t)(id - text) + strlen(REQUEST_LABEL)) == 0
                      : strcmp(text, earlier) == 0;
}
