# SPDX-License-Identifier: Apache-2.0
"""Receivers that need a token or a client certificate, or that lie behind a proxy.

    test_receivers.py PROGRAMS [unittest arguments]
"""

import pathlib
import subprocess
import tempfile
import unittest

from alert_case import PROGRAMS, AlertCase
from harness import SqlCluster
from harness.receiver import Receiver


class Receivers(AlertCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_only_its_receiver_gets_a_token_and_a_new_one_needs_no_restart(self):
        token = self.folder / "token"
        self.start(1, f"--notify-token-file=chat={token}")
        self.refused("SELECT test_receiver('chat')", "--notify-token-file cannot be read")
        self.assertEqual(self.chat.bodies, [])
        token.write_text("first\n")
        self.sql("SELECT test_receiver('chat')")
        self.assertEqual(self.chat.authorization, "Bearer first")
        token.write_text("second\nx-more: 1\n")
        self.refused("SELECT test_receiver('chat')", "one line")
        token.write_text("third")
        self.sql("CREATE ALERT a NOTIFY chat, other AS SELECT 1 AS value")
        self.message("a")
        self.message("a", receiver=self.other)
        self.assertEqual((self.chat.authorization, self.other.authorization),
                         ("Bearer third", None))

    def test_a_receiver_gets_its_client_certificate(self):
        for name in ("server", "client"):
            subprocess.run([f"{PROGRAMS}/tidemark", "cert", "create", self.folder / name,
                            "--hosts=127.0.0.1"], check=True, capture_output=True)
        server, client = self.folder / "server", self.folder / "client"
        hook = self.enterContext(Receiver(str(server), f"{client}/ca.crt"))
        self.start(1, f"--notify-ca-file={server}/ca.crt",
                   *(f"--webhook={name}={hook.url}" for name in ("good", "bare", "mixed", "lost")),
                   f"--notify-cert-file=good={client}/node.crt,mixed={client}/node.crt",
                   f"--notify-key-file=good={client}/node.key,mixed={server}/node.key",
                   f"--notify-cert-file=lost={client}/none",
                   f"--notify-key-file=lost={client}/none")
        self.refused("SELECT test_receiver('bare')", "needs a client certificate")
        for name in ("mixed", "lost"):
            self.refused(f"SELECT test_receiver('{name}')", "--notify-key-file")
        self.assertEqual(hook.bodies, [])
        self.sql("CREATE ALERT a NOTIFY good AS SELECT 1 AS value")
        self.message("a", receiver=hook)

    def test_wrong_options_are_refused(self):
        hook = self.enterContext(Receiver())
        for flags, part in ((["token-file=f"], "expected NAME=FILE"),
                            (["token-file=b=f"], "unknown receiver"),
                            (["token-file=a=f", "token-file=a=g"], "twice"),
                            (["key-file=a=f"], "needs both"),
                            (["cert-file=a=f", "key-file=a=f"], "https://")):
            done = subprocess.run(
                [f"{PROGRAMS}/tidemarkd", "--print-config", f"--webhook=a={hook.url}",
                 *(f"--notify-{flag}" for flag in flags)], capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0, flags)
            self.assertIn(part, done.stderr)

    def test_an_error_names_the_proxy(self):
        proxy, nodes = self.enterContext(Receiver()), SqlCluster(PROGRAMS)
        proxy.status = 502
        nodes.variables[0] = {"http_proxy": f"http://127.0.0.1:{proxy.server_port}",
                              "no_proxy": "", "NO_PROXY": ""}
        self.start(nodes=nodes)
        self.refused("SELECT test_receiver('chat')", "502; this may come from the proxy in the "
                                                     "node's variable http_proxy")
        self.assertEqual((len(proxy.refused), self.chat.bodies), (1, []))


unittest.main()
