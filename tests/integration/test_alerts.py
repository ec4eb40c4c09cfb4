# SPDX-License-Identifier: Apache-2.0
"""Alerts of a bridge's own rules, and the webhook that hears of them: once, grouped, and again when it did not answer."""
import http.server
import json
import os
import threading

from browser import Browser
from case import SharedTest
from hosts import HostsCase
from world import POLICIES, Federations, await_that, free_port


class Webhook:
    """A server that refuses its first message."""

    def __init__(self):
        self.messages = []
        self.refused = 0
        webhook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                is_first = webhook.refused == 0
                webhook.refused += is_first
                if not is_first:
                    webhook.messages.append(message)
                self.send_response(503 if is_first else 200)
                self.end_headers()

            def log_message(self, *unused):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}/alerts"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def alerts(self, status):
        """Names and subjects, in the order in which they came."""
        return [(alert["labels"]["alertname"], alert["labels"]["subject"])
                for message in self.messages for alert in message["alerts"] if alert["status"] == status]

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class WatchedFederations(Federations):
    """us-1 dials eu-1, and tells a webhook when the link is down."""

    def _describe(self):
        self.make_authority()
        self.webhook = Webhook()
        link_port = free_port()
        alerts = (f"alerts:\n  webhook: {{url: '{self.webhook.url}', wait: 1s}}\n  rules:\n"
                  "    - {name: gone, when: link_down, for: 0s, severity: critical}\n"
                  "    - {name: flaky, when: availability, limit: 100%, window: 5m, for: 0s}\n")
        self.us_node, self.us_bridge = self.federation(
            "us", (), [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{link_port}"]}}'],
            [os.path.join(POLICIES, "us-eu.yaml")], more=alerts)
        self.eu_node, self.eu_bridge = self.federation(
            "eu", (("text.upper", "public"),), ["{name: us, federation: us, accept: true}"],
            [os.path.join(POLICIES, "eu-us.yaml")], link_port)

    def await_whole(self):
        self.us_bridge.await_link("eu")
        self.us_node.await_knows("eu.text.upper")

    def close(self):
        super().close()
        self.webhook.close()


class AlertTest(SharedTest):
    @classmethod
    def make_world(cls):
        return WatchedFederations()

    def firing(self):
        return {alert["rule"] for alert in self.world.us_bridge.get_json("/v1/alerts")["alerts"] if alert["state"] == "firing"}

    def test_the_page_says_what_fires(self):
        """The link was not up from the first moment on."""
        browser = Browser()
        self.addCleanup(browser.close)
        await_that("the rule finds it", lambda: "flaky" in self.firing())
        browser.open(f"{self.world.us_bridge.admin_url}/#/")
        browser.await_text("Needs attention")
        browser.await_text("Link eu was up for")
        self.assertEqual(browser.complaints(), [])

    def test_mpregctl_lists_them(self):
        await_that("the rule finds it", lambda: "flaky" in self.firing())
        done = self.world.ctl("--admin", self.world.us_bridge.admin_url, "alerts")
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertRegex(done.stdout, r"(?m)^\S+ +firing +\S+ +\S+Z +flaky +.*eu was up")
        self.assertIn("docs/runbook/alerts.md", done.stdout)

    def test_a_webhook_hears_of_a_link_that_goes_and_comes(self):
        bridge, webhook = self.world.us_bridge, self.world.webhook
        await_that("no link is down", lambda: "gone" not in self.firing())
        before = len(webhook.alerts("firing"))
        self.kill(self.world.eu_bridge)
        await_that("both rules find it", lambda: self.firing() == {"gone", "flaky"})
        await_that("the webhook was told", lambda: ("gone", "eu") in webhook.alerts("firing")[before:])
        self.assertEqual(webhook.refused, 1)
        self.assertEqual(bridge.metric("mpreg_alerts_firing", severity="critical"), 1)
        self.revive(self.world.eu_bridge)
        await_that("the webhook knows that it is back", lambda: ("gone", "eu") in webhook.alerts("resolved"))
        # The bridge says that a message has arrived when it has read the answer.
        await_that("each message is counted", lambda: bridge.metric("mpreg_alert_messages_total", result="sent")
                   == len(webhook.messages))
        fired = [alert["annotations"]["alert_id"] for message in webhook.messages for alert in message["alerts"]
                 if alert["status"] == "firing"]
        self.assertEqual(len(fired), len(set(fired)), "each is told once")
        self.assertGreaterEqual(bridge.metric("mpreg_alert_messages_total", result="failed"), 1)


class SiblingsTest(HostsCase):
    def test_a_restart_does_not_revive_an_alert_whose_end_is_unsent(self):
        def states():
            return [one["state"] for one in us.get_json("/v1/alerts")["alerts"] if one["rule"] == "reload-refused"]
        us = self.first_bridge("us")
        us.append("bridge.yaml", f"alerts:\n  webhook: {{url: 'http://127.0.0.1:{free_port()}/'}}\n")
        us.start()
        us.append("bridge.yaml", "no_such_key: 1\n")
        us.ctl("reload", 1)
        await_that("it fires", lambda: states() == ["firing"])
        us.shell(f"sed -i /no_such_key/d {us.path('bridge.yaml')}")
        us.ctl("reload")
        await_that("it ends", lambda: states() == ["resolved"])
        us.stop()
        us.start()
        self.assertEqual(states(), ["resolved"])

    def test_siblings_send_a_shared_alert_once_until_its_sender_is_gone(self):
        def watch(host, *names):
            rules = "".join(f"    - {{name: {name}, when: link_down, for: 0s, severity: warning}}\n" for name in names)
            host.append("bridge.yaml", f"alerts:\n  webhook: {{url: '{webhook.url}', wait: 1s}}\n  rules:\n{rules}")
            host.ctl("reload")

        def senders(name):
            return [alert["labels"]["bridge"] for message in webhook.messages for alert in message["alerts"] if alert["labels"]["alertname"] == name]

        def knows_the_list():
            return any(" gone " in key for bridge in second.get_json("/v1/siblings?fresh=1")["bridges"] if bridge["bridge"] == "us-1"
                       for key in bridge.get("sends", ()))
        webhook = Webhook()
        self.addCleanup(webhook.close)
        webhook.refused = 1  # so it takes the first message too
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us, "--export 'math.*'", "--import 'math.*' --prefix eu.")
        second = self.second_bridge(us).start()
        self.addCleanup(second.kill)
        for host in (us, second):
            host.await_far("eu-1")
        eu.kill()
        watch(us, "gone")
        await_that("us-1 has sent it", lambda: senders("gone"))
        await_that("us-2 knows that", knows_the_list)
        watch(second, "gone", "own")
        await_that("us-2 has sent the alert that only it has", lambda: senders("own"))
        self.assertEqual(senders("gone"), ["us-1"])
        us.kill()
        await_that("us-2 takes over", lambda: senders("gone") == ["us-1", "us-2"])
