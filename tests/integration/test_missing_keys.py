# SPDX-License-Identifier: Apache-2.0
"""A key that mpregctl looks up in vain fails the tests, unless the route is described with it, and never disturbs a user."""
import http.server
import json
import re
import subprocess
import threading
import unittest
from pathlib import Path
from unittest import mock

import missing_keys
import openapi
from world import PATIENCE_SECONDS, ROOT, program

SILENCE = {"id": "1", "kind": "partner", "name": "eu", "until": "later", "author": "anna", "comment": "work"}


class MissingKeysTest(unittest.TestCase):
    def find_wrong_keys(self, verb, answer):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(answer).encode())

        with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server, missing_keys.watching() as wrong:
            threading.Thread(target=server.handle_request, daemon=True).start()
            done = subprocess.run([program("mpregctl"), "--admin", f"127.0.0.1:{server.server_port}", verb], capture_output=True,
                                  text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return [re.search("reads (.*), which", message)[1] for message in wrong]

    def test_a_key_that_the_route_spells_otherwise_is_found(self):
        self.assertEqual(self.find_wrong_keys("silence", {"silences": [SILENCE]}), [])
        renamed = {key.replace("author", "writer"): value for key, value in SILENCE.items()}
        fields = openapi.answers("GET", "/v1/silences")["200"]["application/json"]["properties"]["silences"]["items"]["properties"]
        with mock.patch.dict(fields):
            fields["writer"] = fields.pop("author")
            self.assertEqual(self.find_wrong_keys("silence", {"silences": [renamed]}), ["/v1/silences .silences[].author"])

    def test_a_described_key_may_be_missing(self):
        self.assertEqual(self.find_wrong_keys("alerts", {"alerts": [{"id": "a"}]}), [])

    def test_a_key_is_described_only_at_its_place(self):
        for line, is_described in {"/v1/links .links[].state": True, "/v1/links .state": False, "/v1/paths .links": False,
                                   "/v1/links .links[].calls.to_link.results.ok": True, "/v1/links .links[].calls.to_link.results.okay": False,
                                   "/v1/partners .partners.eu.example.blocked": True, "/v1/partners .partners.eu.block": False,
                                   "/v1/links/eu/drain .stored": True, "/v1/unknown .error": False}.items():
            self.assertEqual(missing_keys.is_described(line), is_described, line)

    def test_no_lookup_of_a_fixed_key_avoids_the_check(self):
        unchecked = re.compile(r'\b(?:json_object_get|admin_get_\w+)\((?:[^()]|\([^()]*\))*,\s*"\w+"\)')
        found = [f"{path.name}: {call}" for path in Path(ROOT, "src/ctl").rglob("*.c") for call in unchecked.findall(path.read_text(encoding="utf-8"))]
        self.assertEqual(found, [], "use ctl_at()")
