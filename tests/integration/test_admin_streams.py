# SPDX-License-Identifier: Apache-2.0
"""Long answers of the admin interface: they are complete, and others are served meanwhile."""
import http.client
import json
import socket

from case import SharedTest
from world import PATIENCE_SECONDS, Federations, await_that, free_port

LINKS, FUNCTIONS = 100, 1000


class Hub(Federations):
    def _describe(self):
        self.make_authority()
        self.make_certificate("us", "us-1")
        self.us_node = self.node("us-node", "us", free_port(), [], [(f"s.f{i}", "a") for i in range(FUNCTIONS)])
        self.hub = self.bridge("us-1", "us", free_port(), [self.us_node.url],
                               [f"{{name: f{i}, federation: f{i}, accept: true}}" for i in range(LINKS)], link_port=free_port())

    def await_whole(self):
        await_that("all is denied", lambda: self.hub.get_json("/v1/functions?limit=0")["total"] == LINKS * FUNCTIONS)


class StreamTest(SharedTest):
    @classmethod
    def make_world(cls):
        return Hub()

    def connect(self):
        connection = http.client.HTTPConnection(self.world.hub.admin_url.removeprefix("http://"), timeout=PATIENCE_SECONDS)
        self.addCleanup(connection.close)
        return connection

    def test_a_connection_carries_further_requests_after_a_stream(self):
        connection = self.connect()
        for method in ("HEAD", "GET", "GET"):
            connection.request(method, "/v1/functions?link=f7")
            answer = connection.getresponse()
            self.assertEqual(answer.headers["transfer-encoding"], "chunked")
            body = answer.read()
        self.assertCountEqual([item["name"] for item in json.loads(body)["functions"]], [f"s.f{i}" for i in range(FUNCTIONS)])

    def test_http_1_0_gets_no_chunks(self):
        with socket.create_connection(("127.0.0.1", self.connect().port), PATIENCE_SECONDS) as plain, plain.makefile("rb") as file:
            plain.sendall(b"GET /v1/links HTTP/1.0\r\n\r\n")
            self.assertEqual(len(json.loads(file.read().partition(b"\r\n\r\n")[2])["links"]), LINKS)

    def test_a_search_counts_beyond_its_limit(self):
        answer = self.world.hub.get_json("/v1/functions?search=f99&limit=3")
        self.assertEqual((len(answer["functions"]), answer["total"]), (3, 11 * LINKS))
        self.assertEqual(self.world.us_node.get_json("/v1/functions?search=s.f")["total"], FUNCTIONS)

    def test_events_are_in_order_and_fold(self):
        events = self.world.hub.get_json("/v1/events?limit=300")["events"]
        numbers = [event["number"] for event in events]
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + 300)))
        query = f"/v1/events?link={events[-1]['link']}&kind=rejected&limit=20000"
        every = self.world.hub.get_json(query)["events"]
        self.assertEqual(self.world.hub.get_json(query + "&fold=1")["events"], [{**every[-1], "similar": len(every) - 1}])

    def test_unread_streams_block_neither_others_nor_a_stop(self):
        readers = [self.connect() for _ in range(2)]
        for reader in readers:
            reader.request("GET", "/v1/functions?limit=1000000")
            self.assertEqual(reader.sock.recv(12), b"HTTP/1.1 200")
        readers[0].close()
        self.assertEqual(self.world.hub.get("/healthz"), "ok\n")
        self.addCleanup(self.revive, self.world.hub)
        self.assertEqual(self.world.hub.stop(), 0)
