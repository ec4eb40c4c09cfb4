# SPDX-License-Identifier: Apache-2.0
"""The monitoring pages of the reference, on a bridge and a node: what its commands ask for, and what is told of real links."""
import contextlib
import json
import os
import urllib.error
import urllib.request

import mpreg
from case import SharedTest
from state_world import StateTest
from world import PATIENCE_SECONDS, POLICIES, Federations, await_that, free_port

# What each command of `mpreg monitor` asks, and the keys that it shows, from the outside in. {} is the own cluster.
COMMANDS = {
    "health": [("/health/summary", "health_summary.overall.status"), ("/health", "federation_health.overall_status"),
               ("/health/clusters/{}", "cluster.status")],
    "health-watch": [("/health/summary", "health_summary.overall.health_score"),
                     ("/health/clusters/{}", "cluster.health_score")],
    "metrics": [("/metrics/unified", "unified_metrics.overall_health.status"), ("/metrics", "federation_metrics.federation_system"),
                ("/metrics/rpc", "metrics"), ("/metrics/pubsub", "metrics"), ("/metrics/queue", "metrics"),
                ("/metrics/cache", "metrics"), ("/metrics/transport", "transport_health_snapshots")],
    "metrics-watch": [("/metrics/unified", "unified_metrics.performance_summary.total_requests_per_second")],
    "status": [("/health/summary", "health_summary.cluster_counts.total"), ("/metrics/persistence", "persistence_snapshots.enabled"),
               ("/metrics/transport", "transport_health_snapshots"), ("/metrics/unified", "unified_metrics.overall_health_score")],
    "route-trace": [("/routing/trace?destination=eu&avoid=x,y", "trace.selected.next_hop")],
    "transport-endpoints": [("/transport/endpoints", "transport_endpoints.assignments")],
    "persistence": [("/metrics/persistence", "persistence_snapshots.enabled")],
    "persistence-watch": [("/metrics/persistence", "persistence_snapshots.enabled")],
    "dns": [("/dns/metrics", "dns_gateway.enabled")],
    "dns-watch": [("/dns/metrics", "dns_gateway.enabled")],
    "endpoints": [("/endpoints", "endpoints")],
}


class MonitoredFederations(Federations):
    """ap knows us by eu. Monitors ask the bridge and the node of ap on ports of their own."""

    def _describe(self):
        self.make_authority()
        link_port, self.bridge_port, self.node_port = free_port(), free_port(), free_port()
        dials_eu = f'{{name: eu, federation: eu, connect: ["127.0.0.1:{link_port}"]}}'
        policies = {name: os.path.join(POLICIES, "transit", f"{name}.yaml") for name in ("us-eu", "eu-us", "eu-ap", "ap-eu")}
        self.make_certificate("ap", "ap-1")
        self.node_of_ap = self.node("ap-node", "ap", free_port(), [], (("text.reverse", "public, worldwide"),),
                                    more=f'monitoring: {{listen: "127.0.0.1:{self.node_port}"}}\n')
        self.bridge_of_ap = self.bridge(
            "ap-1", "ap", free_port(), [self.node_of_ap.url], [dials_eu], policies=[policies["ap-eu"]],
            more=f'monitoring: {{listen: "127.0.0.1:{self.bridge_port}"}}\n')
        self.federation("us", (("math.add", "public, worldwide"),), [dials_eu], [policies["us-eu"]])
        _, self.bridge_of_eu = self.federation(
            "eu", (("text.upper", "public"),), [f"{{name: {name}, federation: {name}, accept: true}}" for name in ("us", "ap")],
            [policies["eu-us"], policies["eu-ap"]], link_port)

    def await_whole(self):
        self.bridge_of_ap.await_link("eu")
        self.node_of_ap.await_knows("eu.text.upper", "us.math.add")
        self.bridge_of_ap.await_connected([self.node_of_ap])


def pick(answer, path):
    for key in path.split("."):
        answer = answer[key]
    return answer


class MonitoringTest(SharedTest):
    @classmethod
    def make_world(cls):
        return MonitoredFederations()

    def ask(self, path, port=None, body=None, accept=None, method=None):
        """Status, headers and JSON of the answer."""
        request = urllib.request.Request(
            f"http://127.0.0.1:{port or self.world.bridge_port}{path}", method=method,
            data=None if body is None else json.dumps(body).encode(), headers={"Accept": accept} if accept else {})
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as answer:
                return answer.status, answer.headers, answer.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.headers, error.read().decode()

    def get(self, path, port=None):
        status, _, text = self.ask(path, port)
        self.assertEqual(status, 200, f"{path}: {text}")
        return json.loads(text)

    def refuse(self, status, path, port=None, **how):
        seen, _, text = self.ask(path, port, **how)
        answer = json.loads(text)
        self.assertEqual((seen, answer["status"]), (status, "error"), path)
        self.assertTrue(answer["message"])

    def test_each_command_of_the_reference_finds_what_it_shows(self):
        for port in (self.world.bridge_port, self.world.node_port):
            for command, questions in COMMANDS.items():
                for path, keys in questions:
                    with self.subTest(command=command, path=path, port=port):
                        answer = self.get(path.format("ap"), port)
                        self.assertEqual(answer["status"], "ok")
                        pick(answer, keys)
            self.refuse(503, "/routing/link-state", port)

    def test_each_page_of_the_list_answers(self):
        for port in (self.world.bridge_port, self.world.node_port):
            answer = self.get("/endpoints", port)
            self.assertEqual(answer["total_endpoints"], len(answer["endpoints"]))
            self.assertEqual(len(answer["endpoints"]), 40)
            for entry in answer["endpoints"]:
                if entry["method"] == "GET" and entry["path"] not in ("/routing/trace", "/routing/link-state"):
                    with self.subTest(path=entry["path"], port=port):
                        status, _, text = self.ask(entry["path"].replace("{cluster_id}", "ap"), port)
                        self.assertEqual(status, 200, text)
                        if entry["path"] not in ("/live", "/metrics/prometheus"):
                            self.assertIsInstance(json.loads(text), dict)

    def test_probes_and_scrapers_of_mpreg_0_3_get_our_answers_on_both_ports(self):
        for member, own_port in ((self.world.bridge_of_ap, self.world.bridge_port), (self.world.node_of_ap, self.world.node_port)):
            for port in (own_port, int(member.admin_url.rpartition(":")[2])):
                with self.subTest(member=member.name, port=port):
                    self.assertEqual(self.ask("/live", port)[::2], (200, "ok\n"))
                    self.assertEqual(self.get("/ready", port), {"ready": True, "reasons": []})
                    _, headers, text = self.ask("/metrics/prometheus", port, accept="application/json")
                    self.assertEqual(headers.get_content_type(), "text/plain")
                    self.assertIn("\nmpreg_ready 1\n", text)
                    self.assertEqual(self.ask("/ready", port, body={})[0], 405)

    def test_a_program_without_its_cluster_is_live_and_not_ready(self):
        port = free_port()
        node = self.world.node("alone", "ap", free_port(), [f"ws://127.0.0.1:{free_port()}"], more=f'monitoring: {{listen: "127.0.0.1:{port}"}}\n')
        self.addCleanup(node.start().end)
        await_that("it is live", lambda: self.ask("/live", port)[0] == 200)
        status, _, text = self.ask("/ready", port)
        self.assertEqual((status, json.loads(text)["ready"]), (503, False))

    def test_what_is_wrong_with_a_question_is_said(self):
        self.refuse(404, "/health/clusters/atlantis")
        self.refuse(404, "/performance/clusters/atlantis")
        self.refuse(404, "/no/such/page")
        self.refuse(400, "/metrics/timeseries?duration=invalid")
        self.refuse(400, "/routing/trace")
        self.refuse(400, "/alerts/acknowledge", body={})
        self.refuse(405, "/alerts/acknowledge")
        self.refuse(404, "/alerts/acknowledge", self.world.node_port, body={"alert_id": "x"})

    def test_web_pages_of_others_may_read(self):
        _, headers, _ = self.ask("/health")
        self.assertEqual(headers["Access-Control-Allow-Origin"], "*")
        self.assertEqual(headers["X-Monitoring-System"], "MPREG-Federation-Monitor")
        self.assertGreaterEqual(float(headers["X-Response-Time-Ms"]), 0)
        status, headers, _ = self.ask("/alerts/acknowledge", method="OPTIONS")
        self.assertEqual(status, 200)
        self.assertEqual(headers["Access-Control-Allow-Methods"], "GET, POST, OPTIONS")

    def test_metrics_are_what_the_client_likes(self):
        admin_port = int(self.world.bridge_of_ap.admin_url.rpartition(":")[2])
        for port, accept, is_json in ((None, None, True), (None, "*/*", True), (None, "text/plain", False),
                                      (admin_port, None, False), (admin_port, "*/*", False),
                                      (admin_port, "application/json", True)):
            with self.subTest(port=port, accept=accept):
                _, headers, text = self.ask("/metrics", port, accept=accept)
                self.assertEqual(headers["Content-Type"] == "application/json", is_json)
                self.assertIn("federation_metrics" if is_json else "# TYPE mpreg_link_up gauge", text)

    def test_the_admin_port_keeps_its_page_and_has_the_others_too(self):
        bridge = self.world.bridge_of_ap
        self.assertIn("<html", bridge.get("/", {"Accept": "text/html,application/xhtml+xml,*/*;q=0.8"}.items()))
        self.assertIn("<html", bridge.get("/"))
        self.assertEqual(json.loads(bridge.get("/", {"Accept": "application/json"}.items()))["cluster_id"], "ap")
        self.assertEqual(bridge.get_json("/health/clusters/eu")["cluster"]["active_connections"], 1)

    def test_the_topology_is_the_one_that_paths_show(self):
        topology = self.get("/topology")["topology"]
        self.assertEqual({frozenset((edge["source"], edge["target"])) for edge in topology["edges"]},
                         {frozenset(("ap", "eu")), frozenset(("eu", "us"))})
        self.assertEqual(topology["summary"]["graph_diameter"], 2)
        self.assertEqual({node["node_id"] for node in topology["nodes"]},
                         {self.world.bridge_of_ap.url, self.world.node_of_ap.url, "eu-1", "us"})
        self.assertNotEqual(topology["clusters"]["eu"]["status"], "unavailable")
        self.assertIsNone(topology["clusters"]["us"]["status"])

    def test_a_trace_names_the_way_that_calls_take(self):
        trace = self.get("/routing/trace?destination=us&avoid=x,%20y")["trace"]
        self.assertEqual(trace["avoid_clusters"], ["x", "y"])
        self.assertEqual((trace["selected"]["next_hop"], trace["selected"]["path"]["hops"]), ("eu", ["eu", "us"]))
        trace = self.get("/routing/trace?destination=us&avoid=eu")["trace"]
        self.assertEqual((trace["selected"], trace["candidates"][0]["filtered_reason"]), (None, "avoid_clusters"))
        trace = self.get("/routing/trace?destination=us", self.world.node_port)["trace"]
        self.assertEqual(trace["selected"]["advertiser"], self.world.bridge_of_ap.url)

    def test_calls_are_counted(self):
        self.assertEqual(self.world.node_of_ap.call("eu.text.upper", "x"), "X")
        await_that("the link has carried it", lambda: self.get("/metrics/transport")
                   ["transport_health_snapshots"]["eu"]["total_operations"] >= 1)
        await_that("the node has answered it", lambda: self.get("/metrics/rpc", self.world.node_port)
                   ["metrics"]["total_operations_last_hour"] >= 1)
        series = self.get("/metrics/timeseries?metric=health_score&duration=1&resolution=1")
        self.assertEqual((series["metric"], series["duration_hours"], series["resolution_minutes"]), ("health_score", 1, 1))
        self.assertEqual(series["data_points"], len(series["data"]))
        self.assertGreater(series["data_points"], 0)

    def test_an_opened_breaker_is_counted(self):
        bridge = self.world.bridge_of_eu
        await_that("a breaker opens", lambda: self.world.node_of_ap.call("eu.text.upper", 1) and bridge.metric("mpreg_breakers_open"))
        self.assertEqual(bridge.get_json("/metrics/unified")["unified_metrics"]["correlation_metrics"]["circuit_breaker_events"], 1)

    def test_processor_and_memory_are_measured(self):
        for port in (self.world.bridge_port, self.world.node_port):
            performance = self.get("/performance/clusters/ap", port)["performance"]
            self.assertGreater(performance["cpu_usage"], 0)
            self.assertTrue(0 < performance["memory_usage"] < 100)
        self.assertIsNone(self.get("/performance/clusters/eu")["performance"]["cpu_usage"])

    def test_messages_of_topics_are_counted(self):
        with self.world.node_of_ap.client() as client:
            for number in range(3):
                client.connection.send({"role": "pubsub-publish", "u": f"p{number}", "message": {
                    "topic": "a.b", "payload": 1, "timestamp": 1.0, "message_id": f"m{number}", "publisher": "test", "headers": {}}})
            await_that("three are counted", lambda: self.get("/metrics/pubsub", self.world.node_port)
                       ["metrics"]["total_operations_last_hour"] == 3)
        self.assertIsNone(self.get("/metrics/pubsub")["metrics"])

    def test_a_link_that_is_down_is_seen(self):
        self.kill(self.world.bridge_of_eu)
        await_that("eu is out of reach", lambda: self.get("/health/clusters/eu")["cluster"]["status"] == "unavailable")
        health = self.get("/health")["federation_health"]
        self.assertEqual(health["unavailable_clusters"], 1)
        self.assertLess(health["health_score"], 1)
        self.assertEqual([(found["metric_name"], found["cluster_id"]) for found in
                          self.get("/performance/bottlenecks")["bottlenecks"]["network_bottlenecks"]], [("connection_down", "eu")])
        self.revive(self.world.bridge_of_eu)
        await_that("eu is back", lambda: self.get("/health/clusters/eu")["cluster"]["active_connections"] == 1)


class CallFiguresTest(StateTest):
    def test_errors_of_a_function_count_on_the_bridge_and_on_the_callers_node(self):
        self.start()
        self.await_whole()
        node = self.world.eu_node
        for _ in range(10):
            node.call("us.math.add", 1)
            with contextlib.suppress(mpreg.CallError):
                node.call("us.fail.now", "down")
        summary = self.bridge.get_json("/performance")["performance_summary"]
        self.assertEqual(summary["error_rate_percent"], 50)
        self.assertEqual(self.bridge.get_json("/performance/clusters/eu")["performance"]["success_rate_percent"], 50)
        slowest = max(row["latency"]["max_seconds"] for row in self.bridge.get_json("/v1/ledger")["functions"])
        self.assertAlmostEqual(summary["p99_latency_ms"] / 1000, slowest, delta=slowest / 15)
        self.assertEqual(node.get_json("/v1/status")["requests"]["failed"], 10)
        self.assertGreater(node.get_json("/performance")["performance_summary"]["error_rate_percent"], 0)
