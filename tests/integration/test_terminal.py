# SPDX-License-Identifier: Apache-2.0
"""mpregctl on a terminal: what fits, colours, and pictures that follow each other."""
import json
import os
import re
import signal

from case import SharedTest
from terminal import Terminal
from world import POLICIES, ThreeFederations, await_that, free_port

LINKS_COLUMNS = ["LINK", "STATE", "FOR", "FAILED", "REFUSED", "EXPORTED", "IMPORTED", "RTT"]


class TerminalTest(SharedTest):
    def test_links_fit_80_columns(self):
        text = Terminal(self.world.us_bridge, "links", NO_COLOR="1").end()
        for line in text.splitlines():
            self.assertLessEqual(len(line), 80, text)
        self.assertRegex(text, r"(?m)^eu .* up ")
        self.assertEqual(text.split()[:8], LINKS_COLUMNS)
        self.assertRegex(text, r"not shown \(--wide\): .*DAMPED")
        whole = Terminal(self.world.us_bridge, "links", "--wide", NO_COLOR="1").end()
        self.assertIn("LAST END", whole)
        piped = self.world.ctl_ok("--admin", self.world.us_bridge.admin_url, "links")
        self.assertEqual(whole.split("\n")[0].split(), piped.split("\n")[0].split())

    def test_80_columns_show_why_a_link_is_down(self):
        self.kill(self.world.eu_bridge)
        await_that("the link breaks", lambda: self.world.us_bridge.link("eu")["state"] != "up")
        lines = Terminal(self.world.us_bridge, "links", NO_COLOR="1").end().splitlines()
        self.assertLessEqual(max(map(len, lines)), 80, lines)
        self.assertEqual(lines[0].split()[:8], LINKS_COLUMNS)
        self.assertRegex(lines[3], "^eu: .*connect")
        for command in (("doctor", self.world.us_bridge.config_file), ("events", "--kind", "link", "--limit", "5")):
            text = Terminal(self.world.us_bridge, *command, NO_COLOR="1").end()
            self.assertIn("connect", text)
            self.assertLessEqual(max(map(len, text.splitlines())), 80, text)

    def test_the_verdict_is_on_a_terminal_and_not_in_a_pipe(self):
        bridge = self.world.us_bridge
        self.kill(self.world.eu_bridge)
        await_that("the verdict", lambda: bridge.get_json("/v1/status")["verdict"]["finding"] == "link-down")
        doctor = ("doctor", bridge.config_file)
        for command in (("status",), ("top", "-n", "1"), doctor):
            with self.subTest(command[0]):
                self.assertIn("\x1b[31mTraffic with eu is interrupted, since ", Terminal(bridge, *command).end())
                self.assertNotIn("interrupted", self.world.ctl("--admin", bridge.admin_url, *command).stdout)
        short = Terminal(bridge, *doctor, NO_COLOR="1").end()
        self.assertRegex(short, r"(?s)failed +link eu is.*--verbose lists all\n.*\nTraffic with eu")
        self.assertNotRegex(short, r"(?m)^  ok ")
        self.assertRegex(Terminal(bridge, *doctor, "--passed", NO_COLOR="1").end(), r"(?m)^  ok ")

    def test_120_columns_also_have_availability_and_flaps(self):
        self.kill(self.world.eu_bridge)
        await_that("the link breaks", lambda: self.world.us_bridge.link("eu")["state"] != "up")
        lines = Terminal(self.world.us_bridge, "links", NO_COLOR="1", size=(24, 120)).end().splitlines()
        self.assertLessEqual(max(map(len, lines)), 120, lines)
        self.assertEqual(lines[0].split(), [*LINKS_COLUMNS, "UP", "24h", "FLAPS", "DAMPED"])

    def test_other_tables_fit_80_columns(self):
        policy = os.path.join(POLICIES, "us-eu.yaml")
        for head, *command in (("DAYS", "cert", "show"), ("HITS", "policy", "stats"), ("RESULT", "policy", "test", policy),
                               ("ASSERT", "policy", "prove", policy)):
            with self.subTest(command=command):
                text = Terminal(self.world.us_bridge, *command, NO_COLOR="1").end()
                self.assertIn(head, text)
                self.assertLessEqual(max(map(len, text.splitlines())), 80, text)

    def test_top_does_not_scroll(self):
        for function in ("eu.text.upper", "eu.text.reverse"):
            self.world.us_node_1.call(function, "a")
        for height in (12, 24):
            text = Terminal(self.world.us_bridge, "top", "-n", "1", NO_COLOR="1", size=(height, 80)).end()
            self.assertLessEqual(max(map(len, text.splitlines())), 80, text)
            self.assertLess(len(text.splitlines()), height, text)
            self.assertRegex(text, r"(?ms)^LINK .*^FUNCTION .*^TIME ")

    def test_top_marks_a_table_that_lacks_rows(self):
        for function in ("eu.text.upper", "eu.text.reverse"):
            self.world.us_node_1.call(function, "a")
        for height, is_cut in ((12, True), (60, False)):
            text = Terminal(self.world.us_bridge, "top", "-n", "1", NO_COLOR="1", size=(height, 120)).end()
            self.assertEqual("FUNCTION (not all)" in text, is_cut, text)

    def test_top_gives_free_rows_to_the_links(self):
        links = [f"{{name: p{i}, federation: p{i}, accept: true}}" for i in range(5)]
        self.world.make_certificate("hub", "hub-1")
        hub = self.world.bridge("hub-1", "hub", free_port(), [], links, link_port=free_port()).start()
        self.addCleanup(hub.end)
        hub.await_fact("bridge.ready")
        text = Terminal(hub, "top", "-n", "1", NO_COLOR="1").end()
        self.assertEqual(len(re.findall(r"(?m)^p\d +down", text)), 5, text)
        self.assertLess(len(text.splitlines()), 24, text)

    def test_status_has_whole_seconds_and_no_empty_column(self):
        text = Terminal(self.world.us_bridge, "status", NO_COLOR="1").end()
        self.assertRegex(text, r"started .*:\d\dZ")
        self.assertNotRegex(text, r"\.\d+Z|LOST AT")

    def test_colours_can_be_refused(self):
        self.assertIn("\x1b[32mup", Terminal(self.world.us_bridge, "links").end())
        self.assertNotIn("\x1b", Terminal(self.world.us_bridge, "links", NO_COLOR="1").end())
        self.assertNotIn("\x1b", Terminal(self.world.us_bridge, "links", TERM="dumb").end())

    def test_no_text_steers_the_terminal(self):
        text = "\x1b[31\x07\x7f\x9b\u202e\u2066\u061c\r \u00c4\u20ac" * 20
        call = ("call", "--url", self.world.us_node_1.url)
        for command in ((*call, "eu.text.upper", text), (*call, text), ("policy", "check", text), ("-o", "json", "cert", "show", text[:30]),
                        ("link", "agree", text[:30]), (text,), ("policy", "check", "\udcfa")):
            with self.subTest(command[:2]):
                shown = Terminal(self.world.us_bridge, *command).end()
                self.assertTrue(shown)
                self.assertNotRegex(shown, "[\x1b\x07\x7f\x9b\u202e\u2066\u061c\r]")
        self.assertEqual(json.loads(Terminal(self.world.us_bridge, *call, "eu.text.upper", text).end()), text)

    def test_watch_draws_again_until_it_is_interrupted(self):
        for verb in (["links"], ["status"], ["functions"]):
            terminal = Terminal(self.world.us_bridge, *verb, "--watch")
            await_that("a second picture", lambda shown=terminal: shown.read().count("\x1b[H") > 1)
            terminal.popen.send_signal(signal.SIGINT)
            terminal.end()

    def test_top_shows_links_busy_functions_and_events(self):
        for _ in range(3):
            self.world.us_node_1.call("eu.text.upper", "a")
        text = Terminal(self.world.us_bridge, "top", "--times", "2", NO_COLOR="1", size=(40, 100)).end()
        picture = text.split("\x1b[H\x1b[J")[-1]
        self.assertRegex(picture, r"(?m)^us-1  ready")
        self.assertRegex(picture, r"(?m)^eu +up +[0-9.]+% ")
        self.assertRegex(picture, r"(?m)^eu\.text\.upper +eu +import +0 +[3-9]")
        self.assertRegex(picture, r"(?m) link( x\d+)? +eu up with eu-1$")

    def test_top_of_a_node(self):
        text = Terminal(self.world.us_node_1, "top", "-n", "1", NO_COLOR="1").end()
        self.assertIn("REQUESTS/s", text)


class ListTest(SharedTest):
    """Lists for people and for scripts."""

    def test_functions_of_a_node(self):
        text = self.world.ctl_ok("--admin", self.world.us_node_1.admin_url, "functions", "--search", "MATH.ADD")
        self.assertRegex(text, r"(?m)^local +math\.add +1\.0\.0 +ws://")
        self.assertRegex(text, r"(?m)^remote +math\.add ")
        self.assertNotIn("square", text)
        text = self.world.ctl_ok("--admin", self.world.us_node_1.admin_url, "functions", "--side", "remote")
        self.assertNotRegex(text, r"(?m)^local")

    def test_lines_are_json_each(self):
        for verb, key in (("links", "name"), ("functions", "side"), ("events", "number")):
            lines = self.world.ctl_ok("--admin", self.world.us_bridge.admin_url, "-o", "lines", verb).splitlines()
            self.assertTrue(lines)
            for line in lines:
                self.assertIn(key, json.loads(line))

    def test_events_of_one_function(self):
        text = self.world.ctl_ok("--admin", self.world.us_bridge.admin_url, "events", "--function", "vault.open")
        self.assertTrue(text)
        for line in text.splitlines():
            self.assertTrue(re.search(r" vault\.open ", line), line)


class TraceTest(SharedTest):
    @classmethod
    def make_world(cls):
        return ThreeFederations()

    def trace(self, node, bridge, *arguments):
        return self.world.ctl_ok("--admin", bridge.admin_url, "trace", "--url", node.url, *arguments)

    def test_each_bridge_on_the_way_says_its_rule_and_time(self):
        text = self.trace(self.world.ap_node, self.world.ap_bridge, "us.math.add", "2", "3")
        self.assertEqual(text.splitlines()[0], '5')
        bridges = re.findall(r"(?m)^((?:us|eu|ap)-1) +(\S+) +\S+ +(\S+) +(\S+)$", text)
        self.assertEqual([bridge for bridge, *_ in bridges], ["ap-1", "eu-1", "us-1"])
        self.assertNotIn("-", [rule for _, rule, *_ in bridges])
        self.assertEqual([in_node == "-" for *_, in_node in bridges], [True, True, False])

    def test_the_last_row_is_the_bridge_that_refuses(self):
        world = self.world
        with open(world.us_bridge.config_file, encoding="utf-8") as file:
            config = file.read()
        [path] = re.findall(r"policies: \[(.*)\]", config)
        with open(path, encoding="utf-8") as file:
            strict = world.write("strict.yaml", file.read().replace("limits: {rate:", "limits: {args: 100B, rate:"))
        world.write("us-1.yaml", config.replace(path, strict))
        world.us_bridge.popen.send_signal(signal.SIGHUP)
        await_that("the limit is in use", lambda: world.us_bridge.get_json("/v1/policy")["version"] == 2)
        for size, last in ((200, [("eu-1", "through-to-ap"), ("us-1", "public-functions")]), (70_000, [("eu-1", "through-to-ap")])):
            done = world.ctl("--admin", world.ap_bridge.admin_url, "trace", "--url", world.ap_node.url, "us.math.add", "x" * size)
            self.assertEqual((done.returncode, re.findall(r"(?m)^((?:us|eu)-1) +(\S+) +\S+ +\S+ +-$", done.stdout)), (1, last))

    def test_a_trace_is_found_by_its_id(self):
        text = self.trace(self.world.us_node, self.world.us_bridge, "eu.text.upper", "abc")
        trace_id = re.search(r"trace ([0-9a-f]{32})", text)[1]
        again = self.world.ctl_ok("--admin", self.world.us_bridge.admin_url, "trace", "--id", trace_id)
        self.assertEqual(again.splitlines(), text.splitlines()[1:])

    def test_unknown_traces_are_no_success(self):
        done = self.world.ctl("--admin", self.world.us_bridge.admin_url, "trace", "--id", "1" * 32)
        self.assertEqual(done.returncode, 1)
        self.assertIn("knows no trace", done.stderr)
