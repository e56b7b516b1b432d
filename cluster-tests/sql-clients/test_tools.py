# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL's command-line tools, and the encodings and passwords of libpq."""

import os
import pathlib
import subprocess
import unittest.mock

import fixture


class Tools(fixture.ClientTest):
    def tool(self, name, *arguments, code=0, stdin=""):
        return self.run_program(name, "-h", "127.0.0.1", "-p", str(self.port), "-U", "root",
                                *arguments, code=code, stdin=stdin)

    def test_databases_are_created_listed_and_dropped(self):
        self.tool("createdb", "plain")
        self.tool("createdb", "-T", "template0", "-E", "UTF8", "Two words")
        self.assertRegex(self.tool("psql", "-XAl").stdout, r"(?s)\nTwo words\|.*\nplain\|")
        self.tool("dropdb", "plain")
        self.tool("dropdb", "Two words")
        self.assertIn("dropdb --force", self.tool("dropdb", self.database, code=1).stderr)
        self.tool("dropdb", "--force", self.database)
        self.assertNotRegex(self.tool("psql", "-XAl").stdout, rf"\n(plain|Two|{self.database}\|)")

    def test_vacuumdb_vacuums_and_analyzes(self):
        counts = "SELECT vacuum_count, analyze_count FROM pg_stat_user_tables"
        self.tool("vacuumdb", "--no-index-cleanup", "--jobs=2", self.database)
        self.assertEqual(self.query(counts), "1|0")
        self.tool("vacuumdb", "--all", "--analyze-in-stages")
        self.assertEqual(self.query(counts), "1|3")

    def test_a_session_sets_its_own_role_as_flyway_does(self):
        script = "SELECT current_user AS me \\gset\nSET ROLE :'me';"
        self.assertEqual(self.tool("psql", "-X", self.database, stdin=script).stdout, "SET\n")
        self.assertIn("is not supported", self.tool("psql", "-Xc", "SET ROLE other", code=1).stderr)

    def test_settings_have_only_the_units_of_postgresql(self):
        self.assertEqual(self.query("SELECT count(*) FROM pg_settings WHERE unit NOT IN "
                                    "('B', 'kB', '8kB', 'MB', 'ms', 's', 'min', 'h', 'd')"), "0")

    def psql_in(self, encoding, script):
        return subprocess.run(["psql", "-XAq", "-v", "VERBOSITY=verbose", self.dsn], input=script,
                              capture_output=True, timeout=fixture.WAIT_SECONDS,
                              env=dict(os.environ, PGCLIENTENCODING=encoding))

    def test_psql_speaks_a_code_page(self):
        done = self.psql_in("WIN1252", """
INSERT INTO readings (ts, host, note) VALUES ('2024-02-01', 'w', '5 € für');
COPY readings (ts, host, note) FROM STDIN CSV;
2024-02-02,w,“Œuvre”
\\.
SELECT note AS "Größe" FROM readings WHERE host = 'w' ORDER BY ts;
SELECT "€";""".encode("cp1252"))
        self.assertEqual(done.stdout.decode("cp1252"), "Größe\n5 € für\n“Œuvre”\n(2 rows)\n")
        self.assertIn('column "€" does not exist', done.stderr.decode("cp1252"))
        notes = "SELECT note FROM readings WHERE host = 'w' ORDER BY ts;"
        self.assertEqual(self.query(notes), "5 € für\n“Œuvre”")
        self.assertIn(b'22P05: character with byte sequence 0xe2 0x82 0xac in encoding "UTF8" has '
                      b'no equivalent in encoding "LATIN1"',
                      self.psql_in("LATIN1", notes.encode()).stderr)
        self.assertIn(b"PGCLIENTENCODING", self.psql_in("KOI8R", b"").stderr)

    def test_tidemark_sql_stops_at_another_encoding(self):
        done = self.cluster.run(
            "sql", f"--database={self.database}", "-e", "SET client_encoding = 'LATIN1'; "
            "INSERT INTO readings (ts, host) VALUES ('2024-02-01', 'ü')", check=False)
        self.assertIn("speaks only UTF-8", done.stderr)
        self.assertEqual(self.query("SELECT count(*) FROM readings"), "4")


class Users(fixture.ClientTest):
    def setUp(self):
        self.nodes = self.enterContext(fixture.SqlCluster(self.cluster.programs, password="secret"))
        self.enterContext(unittest.mock.patch.dict(
            os.environ, PGHOST="127.0.0.1", PGPORT=str(self.nodes.sql_ports[0]), PGUSER="admin",
            PGPASSWORD="secret"))

    def logs_in(self, user, password):
        done = subprocess.run(["psql", "-XAtwc", "SELECT current_user"], capture_output=True,
                              text=True, timeout=fixture.WAIT_SECONDS,
                              env=dict(os.environ, PGUSER=user, PGPASSWORD=password))
        return done.stdout == f"{user}\n"

    def test_users_are_created_and_dropped(self):
        self.assertIn("has no password", self.run_program("createuser", "ann").stderr)
        self.assertFalse(self.logs_in("ann", "guess"))
        # Without a terminal, the tool reads the password from its standard input.
        self.run_program("setsid", "-w", "createuser", "-sP", "bob", stdin="word\nword\n")
        self.assertTrue(self.logs_in("bob", "word"))
        self.assertEqual(self.nodes.psql("SHOW USERS"), "admin|t\nann|f\nbob|t")
        self.run_program("dropuser", "ann")
        self.run_program("dropuser", "--if-exists", "ann")
        self.assertEqual(self.nodes.psql("SHOW USERS"), "admin|t\nbob|t")

    def test_an_admin_who_can_log_in_stays(self):
        self.assertIn("createuser --pwprompt",
                      self.run_program("createuser", "-s", "ann", code=1).stderr)
        self.run_program("createuser", "ann")
        self.assertIn("needs a password",
                      self.nodes.run("user", "grant", "ann", "admin", check=False).stderr)
        self.assertIn("last admin", self.run_program("dropuser", "admin", code=1).stderr)
        self.assertEqual(self.nodes.psql("SHOW USERS"), "admin|t\nann|f")

    def test_options_of_the_tools_work_or_are_not_supported(self):
        self.run_program("createuser", "--no-inherit", "--connection-limit=-1", "ann")
        self.run_program("createuser", "-c", "5", "bob")
        self.assertEqual(self.nodes.psql("SELECT rolconnlimit FROM pg_roles WHERE rolname = 'bob'"),
                         "5")
        done = self.run_program("createdb", "-O", "admin", "--locale=C", "plant", "a comment")
        self.assertRegex(done.stderr, "(?s)OWNER has no effect.*COMMENT has no effect")
        for command in ("createuser -g admin", "createuser --replication", "createdb -O ann",
                        "createdb -D fast"):
            self.assertIn("is not supported",
                          self.run_program(*command.split(), "other", code=1).stderr)

    def test_a_role_with_a_password_logs_in_and_says_so(self):
        done = self.run_program("psql", "-Xc", "CREATE ROLE team PASSWORD 'word'")
        self.assertIn("can log in with its password", done.stderr)
        self.assertTrue(self.logs_in("team", "word"))

    def test_libpq_prepares_a_password_as_the_node_does(self):
        passwords = ["\u2b50\ufe0fstar", "\u20b9500\u2122", "\u0645\u06cc\u200c\u062e12",
                     "\u05d0\u2122\u05d1", "\u1d2c\u00a0b", "\ufb01\u00ad\u2168", "\ufffd\u2122",
                     "\u0340e\u2122", "\U0001f600\u00a0", "\u200b", "\u3000\uff21\u1100\u1161"]
        for i, password in enumerate(passwords):
            self.nodes.psql(f"CREATE USER u{i} PASSWORD '{password}'")
            self.assertTrue(self.logs_in(f"u{i}", password), ascii(password))

    def test_a_password_of_the_old_rules_still_works_in_tidemark(self):
        # Release 0.2.0 dropped U+FE0F before it hashed this password.
        self.nodes.psql("CREATE USER old PASSWORD '\u2b50star'")
        path = pathlib.Path(self.nodes.folder, "old-password")
        path.write_text("\u2b50\ufe0fstar", encoding="utf-8")
        self.nodes.client_flags = ["--user=old", f"--password-file={path}"]
        self.assertIn("old", self.nodes.run("sql", "-e", "SELECT current_user").stdout)
        self.assertIn("old", self.nodes.run("user", "list").stdout)


if __name__ == "__main__":
    fixture.main()
