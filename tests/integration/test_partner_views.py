# SPDX-License-Identifier: Apache-2.0
"""What the tools and the page of us-1 show of partners that have several bridges, have lost one, or are blocked."""
import re

import pubsub
from browser import Browser
from hosts import HostsCase
from world import await_that, free_port


class PartnerViews(HostsCase):
    def setUp(self):
        super().setUp()
        self.us = self.first_bridge("us").start()

    def add_partner(self, name, bridge_count, imports="", exports=""):
        """Returns its bridges, which dial us-1. `imports` and `exports` are options for the partner's functions."""
        bridges = [self.first_bridge(name).start()]
        self.pair(self.us, bridges[0], f"--export 'math.*' {imports}", f"--import 'math.*' --prefix us. {exports}")
        bridges[0].await_link("us")
        if bridge_count == 2:
            bridges.append(self.second_bridge(bridges[0]).start())
        await_that(f"us-1 has the clocks of {name}", lambda: bridge_count == sum(
            link["link"] == name and link["state"] == "up" and link["health"]["clock_offset_seconds"] is not None
            for link in self.us.get_json("/v1/links")["links"]))
        return bridges

    def stop_bridge(self, bridge):
        bridge.stop()
        await_that(f"{bridge.name} has left", lambda: all(link["far_bridge"] != bridge.name for link in self.us.get_json("/v1/links")["links"]))

    def test_nothing_is_exported_over_a_closed_link(self):
        self.add_partner("af", 1)
        for closed, options in (("disabled", ""), ("blocked", "--all")):
            self.us.ctl(f"link disable af {options}")
            self.us.await_link("af", "disabled")
            explained = self.us.ctl("explain math.add --export af")
            self.assertIn("over link af: withheld, although policy accepts it", explained)
            self.assertIn(f"Nothing is exported, because link af is {closed}.", explained)
            self.assertRegex(self.us.ctl("functions"), rf"af +withheld +math\.add .* because the link is {closed}")
            head, row, note = self.us.ctl("links").splitlines()
            self.assertEqual(row[head.index("EXPORTED"):].split()[0], "0")
            self.assertEqual(note, f"af: nothing is exported, because the link is {closed}")
            function, = self.us.get_json("/v1/functions?side=exported")["functions"]
            self.assertEqual((function["link_closed"], self.us.link("af")["functions"]["exported"]), (closed, 1))
        self.us.ctl("link enable af --all")
        self.us.await_link("af")
        for command in ("explain math.add --export af", "functions", "links"):
            self.assertNotRegex(self.us.ctl(command), "withheld|othing is exported")

    def test_a_function_has_one_row_for_all_bridges_of_a_partner(self):
        first, _ = self.add_partner("eu", 2, "--import 'math.*' --prefix eu.", "--export 'math.*' --export 'text.*'")
        await_that("both tables", lambda: self.us.get_json("/v1/functions?side=imported")["total"] == 2
                   and self.us.get_json("/v1/functions?side=rejected")["total"] == 2)
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(f"{self.us.admin_url}/#/functions")
        browser.await_text("eu.math.add")
        rows = browser.run("return [...document.querySelector('main table').tBodies[0].rows]"
                           ".map((row) => [...row.cells].map((cell) => cell.innerText.trim()))")
        self.assertEqual([(row[1], row[5]) for row in rows if row[2] == "imported"], [("eu", "2 bridges")])
        self.assertEqual([row[1] for row in rows if row[2] == "rejected"], ["eu"])
        self.assertEqual(browser.complaints(), [])

        def only_row(side):
            _, row = self.us.ctl(f"functions --side {side}").splitlines()
            return row
        self.assertRegex(only_row("imported"), r"^eu +imported +eu\.math\.add .*  2 bridges$")
        self.assertRegex(only_row("rejected"), r"^eu +rejected +text\.upper ")
        self.assertRegex(self.us.ctl("functions --side imported --link eu~2").splitlines()[1],
                         r"^eu~2 .* standby: link eu by |^eu .* first of 2 by round_trip")
        self.stop_bridge(first)
        self.assertRegex(only_row("imported"), r"^eu +imported +eu\.math\.add .*  -$")

    def test_the_overview_counts_a_publication_once_and_names_a_missing_sibling(self):
        eu, sibling = self.add_partner("eu", 2, "--export-topic 'news.*'", "--import-topic 'news.*'")
        subscriber = pubsub.Subscriber(eu.node, "us.news.#")
        self.addCleanup(subscriber.close)
        self.us.node.await_dialed(self.us)
        def passed():
            return sum(seen["passed"] for seen in self.us.get_json("/v1/topics")["links"][0]["export"]["topics"])
        await_that("a publication passes", lambda: self.us.ctl("publish news.first 1") is not None and passed())
        for _ in range(3):
            self.us.ctl("publish news.counted 1")
        await_that("all three pass", lambda: re.search(r"news\.counted +\S+ +3 ", self.us.ctl("topics")))
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(self.us.admin_url)
        browser.await_text("news.counted")
        with self.subTest("count"):
            self.assertRegex(browser.text("main"), r"news\.counted for eu\s+no losses\s+\S+\s+3\s+0\s")
        with self.subTest("an accepted connection is no outage"):
            marks = browser.run('return import("/page/traffic.js").then(({ loadMarks }) => loadMarks([{ bridge: "us-1" }]))')
            self.assertEqual([mark["tone"] for mark in marks if ": link " in mark["text"]], ["off", "off"])
        await_that("the sibling is known", lambda: len(eu.get_json("/v1/siblings")["bridges"]) == 2)
        sibling.kill()
        browser.open(eu.admin_url)
        browser.await_text("Traffic without eu-2")
        self.assertNotIn("on all bridges", browser.text("main"))

    def test_the_page_shows_the_rules_of_all_providers_of_an_import(self):
        eu, _ = self.add_partner("eu", 2, "", "--export 'math.*'")
        for tag in ("canary", "staging"):
            self.world.node(tag, "eu", free_port(), [eu.node.url], [("math.add", tag)]).start()
        self.world.write("us-1/peers/eu.d/policy.yaml", """{policy: eu, links: eu, import: {rules: [
            {id: no-staging, match: {tags: {any: staging}}, action: reject},
            {id: canary, match: {function: math.add, tags: {any: canary}}, set: {function: new.add}, action: accept},
            {id: stable, match: {function: math.add}, set: {function: eu.add}, action: accept}]}}""")
        self.us.ctl("reload --force")
        await_that("all classes", lambda: all(
            rule["hits"] for rule in self.us.get_json("/v1/policy/rules?link=eu")["rules"] if rule["rule"] != "default"))
        await_that("both tables", lambda: 2 == sum("other_rules" in one for one in self.us.get_json("/v1/functions")["functions"]))
        browser = Browser()
        self.addCleanup(browser.close)
        for view, heading, patterns in (
                ("rules", "no-staging", ["→ new.add", "→ eu.add", r"staging\s+reject\s+\d+\s+no whole function now"]),
                ("functions", "was math.add", ["other providers as (new.add by rule canary|eu.add by rule stable)"]),
                ("function/eu/import/new.add", "Function new.add", [r"math\.add\s+1\.0\.0\s+eu\s+canary"]),
                ("function/eu/import/eu.add", "Function eu.add", [r"math\.add\s+1\.0\.0\s+eu\s+stable"])):
            with self.subTest(view):
                browser.open(f"{self.us.admin_url}/#/{view}")
                browser.await_text(heading, "main")
                for pattern in patterns:
                    self.assertRegex(browser.text("main"), pattern)
                self.assertNotIn("standby", browser.text("main"))

    def test_more_skips_pages_that_only_repeat_a_function_and_keeps_its_healthiest_copy(self):
        def imported(name, link, stale):
            return {"name": name, "link": link, "side": "imported", "version": "1.0.0", "stale": stale,
                    "offer": "standby" if stale else "offered", "chosen_link": None, "rule": "all"}
        pages = {"": {"functions": [imported("f", "eu", True)], "next": "2"},
                 "2": {"functions": [imported("f", "eu~2", False)], "next": "3"},
                 "3": {"functions": [imported("g", "eu", False)], "next": None}}
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(f"{self.us.admin_url}/")
        browser.run("""const [pages] = arguments, original = window.fetch;
            window.fetch = async (url, options) => url.startsWith("./v1/functions?")
                ? Response.json(pages[new URL(url, location.href).searchParams.get("after") ?? ""]) : original(url, options);
            location.hash = "#/functions";""", pages)
        browser.await_text("More", "main")
        browser.run("[...document.querySelectorAll('main button')].find((one) => one.innerText === 'More').click()")
        await_that("the last page", lambda: "More" not in browser.text("main"))
        rows = browser.run("return [...document.querySelector('main table').tBodies[0].rows]"
                           ".map((row) => [0, 1, 5].map((column) => row.cells[column].innerText.trim()))")
        self.assertEqual(rows, [["f", "eu", ""], ["g", "eu", ""]])
        self.assertEqual(browser.complaints(), [])

    def test_doctor_has_one_name_for_a_partner_and_only_the_clocks_of_connected_bridges(self):
        first, _ = self.add_partner("eu", 2)
        def assert_clocks_of(*bridges):
            findings = self.us.shell("mpregctl doctor --verbose || true")
            self.assertNotIn("eu~", findings)
            self.assertIn("link eu: we accept", findings)
            self.assertEqual(re.findall(r"the clock of the partner's bridge of link (.*) agrees", findings),
                             [f"eu (bridge {bridge})" for bridge in bridges])
        assert_clocks_of("eu-1", "eu-2")
        self.stop_bridge(first)
        assert_clocks_of("eu-2")

    def test_the_page_has_a_row_for_each_partner_with_its_connected_bridges(self):
        self.add_partner("eu", 2)
        self.stop_bridge(self.add_partner("ap", 2)[0])
        self.add_partner("af", 1)
        self.us.ctl("link disable af --all")
        self.us.await_link("af", "disabled")
        browser = Browser()
        self.addCleanup(browser.close)
        browser.resize(1280, 1100)
        browser.open(self.us.admin_url)
        browser.await_text("Availability")
        rows = browser.run("return [...document.querySelector('main table').tBodies[0].rows]"
                           ".map((row) => [...row.cells].map((cell) => cell.innerText.trim()))")
        self.assertEqual(sorted((row[0], row[1], row[5] != "–", row[8]) for row in rows), [
            ("af", "blocked", False, "0\n1 withheld\n1 denied"),
            ("ap\nap-2", "up", True, "1\n1 denied"),
            ("eu\neu-1, eu-2", "up", True, "1\n1 denied")])
        browser.open(f"{self.us.admin_url}/#/functions/af")
        browser.await_text("withheld, because the link is blocked")
        self.assertEqual(browser.complaints(), [])
