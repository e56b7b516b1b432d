# SPDX-License-Identifier: Apache-2.0
"""Old rows return to a table that a collector has created again in another form.

recreated_tables.py PROGRAMS
"""

import subprocess
import tempfile
import unittest

from harness import WAIT_SECONDS, SqlCluster, take_programs

PROGRAMS = take_programs()


class Recreated(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(SqlCluster(PROGRAMS, 1))

    def sql(self, text):
        done = self.node.run("sql", "--database=d", "--format=csv", "-e", text)
        return done.stdout.splitlines()[1:]

    def write(self, *lines):
        for line in lines:
            self.node.write_lines("d", line)

    def recreate(self, *lines):
        self.sql("DROP TABLE m")
        self.write(*lines)

    def export(self):
        folder = tempfile.mkdtemp(dir=self.node.folder)
        self.node.run("export", "d.m", folder)
        return folder

    def check_refused(self, reason, *arguments):
        before = self.sql("SELECT * FROM m")
        done = subprocess.run(self.node.command(*arguments), capture_output=True, text=True,
                              timeout=WAIT_SECONDS)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(reason, done.stderr)
        self.assertCountEqual(self.sql("SELECT * FROM m"), before)

    def test_an_import_follows_the_names_of_the_export(self):
        self.write("m,h=a,g=x v=1,u=10 1")
        folder = self.export()
        self.recreate("m,g=x,h=a u=20,v=2 2")
        self.node.run("import", folder, "--table=d.m")
        self.assertCountEqual(self.sql("SELECT h, g, v, u FROM m"), ["a,x,1,10", "a,x,2,20"])

    def test_each_export_of_an_import_has_its_own_order(self):
        self.write("m v=1,u=10 1")
        self.sql("EXPORT INTO CSV 'nodelocal://1/a' FROM TABLE m")
        self.recreate("m u=20,v=2 2")
        self.sql("EXPORT INTO CSV 'nodelocal://1/b' FROM TABLE m")
        self.sql("IMPORT INTO m CSV DATA ('nodelocal://1/a', 'nodelocal://1/b')")
        self.assertCountEqual(self.sql("SELECT v, u FROM m"), ["1,10", "2,20"])
        self.sql("IMPORT INTO m (time, u, v) CSV DATA ('nodelocal://1/a')")
        self.assertCountEqual(self.sql("SELECT v, u FROM m"), ["10,1", "2,20"])

    def test_other_names_match_by_position_unless_a_column_has_moved(self):
        self.write("m v=1,u=10 1")
        folder = self.export()
        self.recreate("m v=2,w=20 2")
        self.assertIn('"u" goes into "w"', self.node.run("import", folder, "--table=d.m").stderr)
        self.assertCountEqual(self.sql("SELECT v, w FROM m"), ["1,10", "2,20"])
        self.recreate("m w=20,v=2 2")
        self.check_refused('"v" in another position', "import", folder, "--table=d.m")

    def test_an_import_puts_no_tag_into_the_field_of_its_name(self):
        self.write("m,s=a v=1 1", "m,s=b v=2 1")
        folder = self.export()
        self.recreate('m s="x" 2', "m,s=a v=3 3")
        self.check_refused('the tag "s" as "s_tag"', "import", folder, "--data-only")

    def test_an_import_fills_a_table_that_has_gained_fields(self):
        self.write("m,h=a v=1 1")
        folder = self.export()
        self.recreate("m,g=x,h=a u=20,v=2 2")
        self.node.run("import", folder, "--table=d.m")
        self.assertCountEqual(self.sql("SELECT h, g, v, u FROM m"), ["a,,1,", "a,x,2,20"])

    def test_a_tag_may_become_a_field_only_if_no_row_is_lost(self):
        self.write("m,s=a v=1 1", "m,s=b v=2 2")
        apart = self.export()
        self.write("m,s=b v=3 1")
        colliding = self.export()
        for option in "--table=d.m", "--data-only":
            self.recreate('m s="x",v=4 4')
            self.check_refused("would replace each other", "import", colliding, option)
            self.node.run("import", apart, option)
            self.assertCountEqual(self.sql("SELECT s, v FROM m"), ["a,1", "b,2", "x,4"])

    def test_a_list_of_columns_loses_no_series(self):
        self.write("m,s=a v=1 1", "m,s=b v=2 1")
        self.sql("EXPORT INTO CSV 'nodelocal://1/a' FROM TABLE m")
        self.recreate('m t="x",v=4 4')
        self.check_refused('"t" is not in the key', "sql", "--database=d", "-e",
                           "IMPORT INTO m (time, v, t) CSV DATA ('nodelocal://1/a')")

    def test_a_header_outranks_a_list_of_columns(self):
        self.write("m,s=a v=1 1")
        self.sql("EXPORT INTO CSV 'nodelocal://1/a' FROM TABLE m WITH column_name")
        self.write("m,s=a v=2 1")
        self.sql("IMPORT INTO m (time, s, v) CSV DATA ('nodelocal://1/a')")
        self.assertEqual(self.sql("SELECT s, v FROM m"), ["a,1"])

    def test_a_series_without_the_tag_does_not_merge_with_one_that_has_it(self):
        self.write("m,s=a v=1 1", "m u=2 1")
        folder = self.export()
        self.recreate('m s="x",v=4,u=4 4')
        self.check_refused("would replace each other", "import", folder, "--table=d.m")

    def test_an_import_does_not_swap_fields_that_differ_in_a_suffix(self):
        self.write("m,s=a s=1,s_field=100 1")
        folder = self.export()
        self.recreate("m,s=a s_field=101 2", "m,s=a s=2 3")
        for option in "--table=d.m", "--data-only":
            self.check_refused("is written as", "import", folder, option)

    def test_restore_does_not_split_a_tag(self):
        self.write("m s=1 1", "m,s=a v=2 2")
        self.sql("ALTER TABLE m DROP s")
        self.recreate("m,s=a v=2 2")
        self.check_refused("has another name now", "sql", "-e", "RESTORE TABLE d.m")

    def test_restore_does_not_split_a_field(self):
        self.write("m,s=a s=1 1")
        self.sql("ALTER TABLE m RENAME s TO t")
        self.recreate("m,t=a s=2 2")
        self.check_refused("has another name now", "sql", "-e", "RESTORE TABLE d.m")

    def test_restore_does_not_mix_two_tags(self):
        self.write("m s=1 1", "m,s=a v=2 2")
        self.recreate("m,s_tag=z v=3 3")
        self.check_refused("is another column now", "sql", "-e", "RESTORE TABLE d.m")

    def test_restore_adds_a_tag_beside_the_field_of_its_name(self):
        self.write("m s=1 1", "m,s=a v=2 2")
        self.recreate("m s=3 3")
        self.sql("RESTORE TABLE m")
        self.assertCountEqual(self.sql("SELECT s, s_tag FROM m"), ["1,", ",a", "3,"])


if __name__ == "__main__":
    unittest.main()
