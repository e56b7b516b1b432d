/* SPDX-License-Identifier: Apache-2.0 */
/* The table of rights against what the servers really serve. cluster-tests/test_login.py tests what
 * each row allows. */
#include "io/io_posix.h"
#include "node/access/request_rights.h"
#include "node/service/service_internal.h"
#include "rpc/test/loop.h"
#include "testkit/test.h"

static struct service *open_service(struct loop *loop)
{
    struct service *s = NULL;
    struct err e;
    loop_open(loop);
    struct service_options options = {
        .loop = &loop->uv,
        .io = io_posix(),
        .address = "127.0.0.1:0",
        .http_address = "127.0.0.1:0",
        .thanos_address = "127.0.0.1:0",
        .thanos_labels = "",
        .name = "n1",
        .client_address = "127.0.0.1:1",
    };
    REQUIRE_OK(service_open(&options, &s, &e));
    return s;
}

static void close_service(struct service *s, struct loop *loop)
{
    service_close_server(s);
    service_close(s);
    loop_close(loop);
}

static const char *path_of_rule(const char *path)
{
    const struct request_rule *rule = request_rule_find(path);
    return rule == NULL ? "(no row in node/access/request_rights.c)" : rule->path;
}

TEST(service_access, every_method_has_a_row_and_every_row_is_used)
{
    struct loop loop;
    struct service *s = open_service(&loop);
    size_t served = 0;
    const struct grpc_method *m = NULL;
    for (size_t i = 0; (m = grpc_server_method(s->server, i)) != NULL; i++, served++) {
        EXPECT_STR(path_of_rule(m->path), m->path);
    }
    for (size_t i = 0; (m = grpc_server_method(s->thanos.server, i)) != NULL; i++, served++) {
        const struct request_rule *rule = request_rule_find(m->path);
        EXPECT(rule != NULL && rule->by_certificate);
    }
    size_t count = 0;
    (void)request_rules(&count);
    EXPECT_UINT(served, count);
    close_service(s, &loop);
}

/* A row that names no need would need an admin, and has no action. */
TEST(service_access, every_route_has_a_right)
{
    struct loop loop;
    struct service *s = open_service(&loop);
    size_t count = 0;
    for (const struct http_route *r; (r = http_server_route_at(s->http, count)) != NULL; count++) {
        const struct request_rule *rule = r->rule;
        REQUIRE(rule != NULL);
        EXPECT_STR(rule->path, r->path);
        EXPECT((rule->need == NEED_ADMIN || rule->need == NEED_BACKUP) == (rule->action != NULL));
        EXPECT(rule->need != NEED_RIGHTS && rule->need != NEED_VISIBLE); /* these read protobuf */
        EXPECT(rule->need != NEED_NOTHING || (strcmp(r->method, "GET") == 0 && !rule->changes));
    }
    EXPECT(count > 0);
    close_service(s, &loop);
}

TEST(service_access, a_method_or_route_without_a_row_is_refused)
{
    struct loop loop;
    struct service *s = open_service(&loop);
    struct guard_pass pass = {0};
    struct guard_request request = {.path = "/tidemark.v1.Admin/Forgotten", .pass = &pass};
    struct err why;
    EXPECT_INT(s->access.guard.admit(s, &request, &why), GUARD_FORBIDDEN);
    request = (struct guard_request){.method = "GET", .path = "/forgotten", .pass = &pass};
    EXPECT_INT(s->access.guard.admit(s, &request, &why), GUARD_FORBIDDEN);
    close_service(s, &loop);
}

TEST(service_access, a_node_that_awaits_its_users_asks_a_browser_to_retry)
{
    struct loop loop;
    struct service *s = open_service(&loop);
    struct guard_pass pass = {0};
    struct guard_request request = {.method = "POST",
                                    .path = "/write",
                                    .rule = http_server_route_at(s->http, 0)->rule,
                                    .peer = "127.0.0.1:1",
                                    .host = "proxy",
                                    .from_browser = true,
                                    .pass = &pass};
    struct err why;
    EXPECT_INT(s->access.guard.admit(s, &request, &why), GUARD_FORBIDDEN);
    s->access.gate.users_reported = true;
    EXPECT_INT(s->access.guard.admit(s, &request, &why), GUARD_UNAVAILABLE);
    close_service(s, &loop);
}

static void expect_outsider_refused(struct service *s, struct guard_request request,
                                    const struct request_rule *rule)
{
    struct guard_pass pass = {0};
    struct err why = {0};
    request.pass = &pass;
    request.peer = "192.0.2.1:1";
    request.host = "192.0.2.2";
    bool is_probe = rule->need == NEED_NOTHING;
    EXPECT_INT(s->access.guard.admit(s, &request, &why),
               is_probe ? GUARD_ADMIT : GUARD_UNAVAILABLE);
    EXPECT_STR(why.text, is_probe ? "" : ACCESS_OUTSIDER_TEXT);
}

TEST(service_access, without_users_every_method_and_route_but_the_probes_refuses_an_outsider)
{
    struct loop loop;
    struct service *s = open_service(&loop);
    size_t count = 0;
    const struct request_rule *rules = request_rules(&count);
    for (size_t i = 0; i < count; i++) {
        expect_outsider_refused(s, (struct guard_request){.path = rules[i].path}, &rules[i]);
    }
    const struct http_route *r = NULL;
    for (size_t i = 0; (r = http_server_route_at(s->http, i)) != NULL; i++) {
        expect_outsider_refused(
            s, (struct guard_request){.method = r->method, .path = r->path, .rule = r->rule},
            r->rule);
    }
    close_service(s, &loop);
}

TEST(service_access, the_status_tells_what_insecure_leaves_open)
{
    struct service s = {.access = {.gate = {.caught_up = true}}};
    s.access.exposed = true;
    EXPECT_STR(service_access_warning(&s), "");
    s.access.insecure = true;
    s.access.exposed = false;
    EXPECT_STR(service_access_warning(&s), "");
    s.access.exposed = true;
    EXPECT_CONTAINS(service_access_warning(&s), "has no users");
    s.access.gate.users_seen = true;
    EXPECT_CONTAINS(service_access_warning(&s), "passwords do not protect it");
    s.access.peers_authenticated = true;
    EXPECT_STR(service_access_warning(&s), "");
}
