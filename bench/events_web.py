# SPDX-License-Identifier: Apache-2.0
"""The web log of the benchmark events: 105 columns, and sites of very unequal size.

A visit has five hits of one user on one site. The largest site has about an eighth of all hits, and
most sites have under 100. Popular pages repeat, and a third of the URLs end in a random token.
"""

from cliffs_subject import Subject, Table
from events_values import draw, random_id, rarely, share, skewed, words

ROWS, SITES = 2_000_000, 6000
TARGET_EACH = 3


def page_url(page: str) -> str:
    return (f"'https://www.site' || site || '.example/catalog/' || {words(f'site, {page}', 3, '/')}"
            f" || '/item?id=' || {page}")


def named_columns() -> list[tuple[str, str, str]]:
    outside = (f"'https://' || {words('visit, 1', 1)} || '.example/search?source=web&text=' || "
               f"{words('visit, 2', 2, '+')}")
    token = rarely("i, 3", 33, "'&session=' || md5(visit::text)[1:16]", "''")
    return [
        ("ts", "timestamptz NOT NULL", "moment"),
        ("site", "int NOT NULL", "site"),
        ("day", "date", "moment::date"),
        ("hit_id", "bigint", random_id("i, 4")),
        ("user_id", "bigint", random_id("person, 5")),
        ("address", "int", f"{draw('person, 6', 4_000_000_000)} - 2000000000"),
        ("region", "int", skewed("person, 7", 4000)),
        ("url", "text", f"{page_url('page')} || {token}"),
        ("title", "text", f"'Каталог товаров – ' || {words('site, page, 8', 6)}"),
        ("referrer", "text", rarely("i, 9", 80, rarely("i, 10", 40, outside,
                                                       page_url("(page // 2)")), "''")),
        ("url_hash", "bigint", random_id("site, page, 11")),
        ("referrer_hash", "bigint", random_id("site, page // 2, 11")),
        ("phrase", "text", rarely("i, 12", 13, words(skewed("visit, 13", 10_000_000), 3), "''")),
        ("engine", "smallint", rarely("i, 12", 13, skewed("visit, 14", 60), "0")),
        ("campaign", "smallint", rarely("visit, 15", 0.6, skewed("visit, 16", 20), "0")),
        ("source", "smallint", f"{skewed('visit, 17', 11)} - 2"),
        ("phone", "smallint", rarely("person, 18", 6, skewed("person, 19", 40), "0")),
        ("model", "text", rarely("person, 18", 6, f"'Model ' || {skewed('person, 20', 160)}",
                                 "''")),
        ("width", "smallint", f"1000 + 16 * {skewed('person, 21', 100)}"),
        ("height", "smallint", f"500 + {skewed('person, 22', 900)}"),
        ("is_reload", "smallint", rarely("i, 23", 7, "1", "0")),
        ("is_link", "smallint", rarely("i, 24", 8, "1", "0")),
        ("client_time", "timestamptz", f"moment + to_seconds({draw('person, 25', 40_000)})"),
    ]


def other_column(number: int) -> tuple[str, str, str]:
    """Properties of the user, rare flags, timings, short codes and rare parameters."""
    person, hit = f"person, {100 + number}", f"i, {100 + number}"
    kinds = [
        *[("smallint", skewed(person, 3 + number))] * 3,
        *[("smallint", rarely(hit, 1, "1", "0"))] * 3,
        ("int", rarely(hit, 30, skewed(f"{hit}, 1", 30_000), "0")),
        ("text", f"'v' || {skewed(person, 30)}"),
        *[("text", rarely(f"visit, {100 + number}", 2, words(person, 1), "''"))] * 2,
    ]
    return f"c{number}", *kinds[number % len(kinds)]


def hits(scale: float, order: str, segment: str) -> Table:
    count = round(ROWS * scale)
    columns = named_columns() + [other_column(number) for number in range(82)]
    values = ", ".join(f"({value})::{kind.split()[0].removesuffix('tz')} AS {name}"
                       for name, kind, value in columns)
    rows = f"""
        WITH visits AS (
            SELECT range AS i, i // 5 AS visit, {draw('i // 5, 30', count // 4)} AS person
            FROM range({count})),
        pages AS (
            SELECT *, floor(pow({SITES}, pow({share('person, visit % 2, 31')}, 1.2)))::int AS site,
                {skewed('i, 32', 3000)} AS page, timestamp '2026-03-01' + to_seconds(
                    {draw('visit, 33', 30 * 86400)} + i % 5 * 60 + {draw('i, 34', 60)}) AS moment
            FROM visits)
        SELECT {values} FROM pages ORDER BY {order}"""
    return Table("hits", ", ".join(f"{name} {kind}" for name, kind, _ in columns), rows,
                 time="ts", segment=segment)


def top(keys: str, measures: str = "count(*)", where: str = "true", offset: int = 0) -> str:
    """The ten groups with the largest first measure. The keys decide between equal ones."""
    places = [str(place + 1) for place in range(keys.count(";") + 1)]
    return (f"SELECT {keys.replace(';', ',')}, {measures} FROM hits WHERE {where} "
            f"GROUP BY {', '.join(places)} ORDER BY {len(places) + 1} DESC, {', '.join(places)} "
            f"LIMIT 10 OFFSET {offset}")


USERS = "count(DISTINCT user_id)"
LOAD = "count(*), sum(is_reload), avg(width)"
SEARCHED = "phrase <> ''"
ONE_SITE = "site = 3 AND day BETWEEN '2026-03-02' AND '2026-03-29' AND is_reload = 0"
# DuckDB's hash gives these for the user of the first visit at scale 1, and for a popular page.
ONE_USER, ONE_PAGE = -337746920496396345, -6505404393002543109
QUERIES = {
    "count": "SELECT count(*) FROM hits",
    "count-rare": "SELECT count(*) FROM hits WHERE campaign <> 0",
    "totals": "SELECT sum(campaign), count(*), avg(width) FROM hits",
    "mean-id": "SELECT avg(user_id) FROM hits",
    "users": f"SELECT {USERS} FROM hits",
    "phrases": "SELECT count(DISTINCT phrase) FROM hits",
    "days": "SELECT min(day), max(day) FROM hits",
    "campaigns": top("campaign", where="campaign <> 0"),
    "region-users": top("region", USERS),
    "region-report": top("region", f"{LOAD}, {USERS}"),
    "model-users": top("model", USERS, "model <> ''"),
    "phone-users": top("phone; model", USERS, "model <> ''"),
    "top-phrases": top("phrase", where=SEARCHED),
    "phrase-users": top("phrase", USERS, SEARCHED),
    "engine-phrases": top("engine; phrase", where=SEARCHED),
    "top-users": top("user_id"),
    "user-phrases": top("user_id; phrase"),
    "user-minutes": top("user_id; extract(minute FROM ts); phrase"),
    "one-user": f"SELECT count(*), max(ts) FROM hits WHERE user_id = {ONE_USER}",
    "page-hits": f"SELECT * FROM hits WHERE url_hash = {ONE_PAGE} ORDER BY ts DESC, hit_id LIMIT 1",
    "like": "SELECT count(*) FROM hits WHERE url LIKE '%sale%'",
    "like-phrases": top("phrase", "count(*), min(url)", f"url LIKE '%sal%' AND {SEARCHED}"),
    "like-titles": top("phrase", f"count(*), min(url), min(title), {USERS}",
                       f"title LIKE '%sal%' AND url NOT LIKE '%.site1.%' AND {SEARCHED}"),
    "search": "SELECT * FROM hits WHERE url LIKE '%sal%' ORDER BY ts, hit_id LIMIT 10",
    "newest": "SELECT * FROM hits ORDER BY ts DESC, hit_id LIMIT 20",
    "first-phrases": f"SELECT phrase FROM hits WHERE {SEARCHED} ORDER BY ts, phrase LIMIT 10",
    "least-phrases": f"SELECT phrase FROM hits WHERE {SEARCHED} ORDER BY phrase LIMIT 10",
    "url-lengths": top("site", "sum(length(url)), count(*)", "url <> ''"),
    "domains": top(r"regexp_replace(referrer, '^https://(www\.)?([^/]+).*$', '\2')",
                   "count(*), avg(length(referrer)), min(referrer)", "referrer <> ''"),
    "shifted-sums": f"SELECT {', '.join(f'sum(width + {n})' for n in range(80))} FROM hits",
    "engine-addresses": top("engine; address", LOAD, SEARCHED),
    "searched-hits": top("hit_id; address", LOAD, SEARCHED),
    "all-hits": top("hit_id; address", LOAD),
    "top-urls": top("url"),
    "neighbours": top("address; address + 1; address + 2"),
    "hours": top("date_trunc('hour', ts)", f"count(*), {USERS}"),
    "site-urls": top("url", where=f"{ONE_SITE} AND url <> ''"),
    "site-titles": top("title", where=f"{ONE_SITE} AND title <> ''"),
    "site-links": top("url", where=f"{ONE_SITE} AND is_link <> 0", offset=20),
    "site-paths": top("source; engine; CASE WHEN engine = 0 THEN referrer ELSE '' END; url",
                      where=ONE_SITE, offset=200),
    "site-next": top("url_hash; day",
                     where=f"{ONE_SITE} AND source IN (-1, 6) AND referrer_hash = {ONE_PAGE}"),
    "site-screens": top("width; height", where=f"{ONE_SITE} AND url_hash = {ONE_PAGE}"),
    "site-minutes": top("date_trunc('minute', ts)",
                        where="site = 3 AND day BETWEEN '2026-03-14' AND '2026-03-15'"),
}


def subject(scale: float, order: str, segment: str) -> Subject:
    return Subject([hits(scale, order, segment)], QUERIES, TARGET_EACH)
