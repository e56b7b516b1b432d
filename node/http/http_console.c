/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the files of the web console (node/console/), which are part of the program. They hold no
 * data, so they need no login. */
#include <stdio.h>

#include "node/console/console_files.h"
#include "node/http/http_handlers.h"

#define CONSOLE_PATH "/console/"

static const char policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

void http_console_protect(struct http_request *r)
{
    http_request_put_header(r, "Content-Security-Policy", policy);
    http_request_put_header(r, "X-Content-Type-Options", "nosniff");
    http_request_put_header(r, "Referrer-Policy", "no-referrer");
}

static const struct console_file *find_file(const struct console_file *files, const char *name)
{
    while (files->name != NULL && strcmp(files->name, name) != 0) {
        files++;
    }
    return files->name != NULL ? files : NULL;
}

void http_console_file(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    (void)context;
    const char *name = http_request_path(r) + strlen(CONSOLE_PATH);
    name = name[0] != '\0' ? name : "index.html";
    const struct console_file *file = find_file(console_own_files, name);
    if (file == NULL) {
        file = find_file(console_library_files, name);
    }
    http_console_protect(r);
    if (file == NULL) {
        http_request_refuse(r, HTTP_NOT_FOUND, "no such path; the console is at " CONSOLE_PATH);
        return;
    }
    /* Make the browser revalidate each time, so that an upgrade never mixes old files with new
     * ones. */
    http_request_put_header(r, "Cache-Control", "no-cache");
    http_request_put_header(r, "ETag", file->etag);
    const char *cached = http_request_header(r, "if-none-match");
    if (cached != NULL && strstr(cached, file->etag) != NULL) {
        http_request_answer(r, HTTP_NOT_MODIFIED, NULL, (struct bytes){0});
    } else {
        http_request_answer(r, HTTP_OK, file->type, bytes_of(file->data, file->size));
    }
}

/* Redirects to the console. The location is relative, so it also works behind a proxy that adds a
 * prefix. */
void http_console_entrance(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    (void)context;
    http_request_put_header(r, "Location", "." CONSOLE_PATH);
    http_request_answer(r, HTTP_FOUND, NULL, (struct bytes){0});
}

void http_console_announce(struct service *s, const char *listen)
{
    char address[SERVICE_ADDRESS_SIZE];
    service_name_address(s, listen, http_server_port(s->http), address);
    (void)snprintf(s->console_url, sizeof s->console_url, "%s://%s" CONSOLE_PATH,
                   s->tls != NULL ? "https" : "http", address);
    log_info(s->log, "node", "console", "url=%s", s->console_url);
}
