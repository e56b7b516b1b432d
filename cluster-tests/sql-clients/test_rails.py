# SPDX-License-Identifier: Apache-2.0
"""Rails's ActiveRecord with its defaults, run by rails_client.rb."""

import json
import shutil
import subprocess
import tempfile

import fixture

SCHEMA_LINES = [
    'create_table "sites", comment: "where pumps stand", force: :cascade do |t|',
    't.string "name", limit: 40, null: false',
    't.text "labels", default: [], array: true',
    't.datetime "created_at", precision: 6, null: false',
    't.index ["name"], name: "index_sites_on_name", unique: true',
    't.uuid "serial", default: -> { "gen_random_uuid()" }',
    't.decimal "cost", precision: 8, scale: 2',
    't.bigint "hours", default: 0',
    't.index ["hours", "cost"], name: "index_pumps_on_hours_and_cost", order: { hours: :desc }, '
    'where: "active"',
    't.check_constraint "hours >= 0", name: "hours_not_negative"',
    'add_foreign_key "pumps", "sites", on_delete: :cascade',
    'add_foreign_key "sites", "pumps", column: "main_pump_id"',
]


class Rails(fixture.ClientTest):
    def test_an_application_migrates_changes_rows_and_loads_fixtures(self):
        self.query("CREATE DATABASE second")
        urls = [f"postgresql://root@127.0.0.1:{self.port}/{name}"
                for name in (self.database, "second")]
        folder = self.enterContext(tempfile.TemporaryDirectory())
        done = self.run_program("ruby", str(fixture.HERE / "rails_client.rb"), *urls, folder)
        seen = json.loads(done.stdout)

        schema = seen.pop("schema")
        for line in SCHEMA_LINES:
            self.assertIn(f" {line}\n", schema)
        self.assertEqual(seen.pop("loaded_schema"), schema)
        self.assertEqual(seen, {
            "versions": [1, 2],
            "site": [{"depth": 12}, ["old", "wet"], 2],
            "pumps": [["north", "10.5", 2, True], ["north", "3.0", 7, False]],
            "readings": {"a": 2.5, "b": -4},
            "errors": ["RecordNotUnique", "NotNullViolation", "InvalidForeignKey", "ValueTooLong"],
            "upserted": [["kept", {}], ["north", {"n": 1}], ["south", {"n": 2}],
                         ["west", {"n": 4}]],
            "locks": ["LockWaitTimeout", [7], "StaleObjectError"],
            "fixtures": [["east", 1], ["east", 2]],
            "orphans": "InvalidForeignKey",
            "truncated": 0,
        })


def has_gems():
    check = "gem 'activerecord'; gem 'pg'"
    return subprocess.run(["ruby", "-e", check], capture_output=True).returncode == 0


if __name__ == "__main__":
    fixture.need(shutil.which("ruby") and has_gems(), "ruby-activerecord or ruby-pg")
    fixture.main()
