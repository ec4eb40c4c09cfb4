# SPDX-License-Identifier: Apache-2.0
"""The web page of the admin interface, in a browser, with real bridges behind it."""
import contextlib
import http.server
import os
import re
import threading
import urllib.request

import mpreg
from browser import Browser
from case import SharedTest
from test_link_command import TOKEN, OperatedWorld
from world import PATIENCE_SECONDS, TwoFederations, await_that, free_port

ENTER = "\ue007"
TAB = "\ue004"
NASTY = '<img src=x onerror="document.title=1">'


class NastyWorld(OperatedWorld):
    """us keeps a function back with a reason that is markup."""

    def bridge(self, *arguments, policies=(), **options):
        return super().bridge(*arguments, policies=[self.with_markup(path) for path in policies], **options)

    def with_markup(self, path):
        with open(path, encoding="utf-8") as file:
            text = file.read()
        return self.write(os.path.basename(path), re.sub(r"reason: .*", f"reason: '{NASTY}'", text))


class PageTest(SharedTest):
    @classmethod
    def make_world(cls):
        return NastyWorld()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def show(self, view="", member=None):
        member = member or self.world.us_bridge
        self.browser.open("about:blank")
        self.browser.open(f"{member.admin_url}/#/{view}")

    def tearDown(self):
        self.assertEqual(self.browser.complaints(), [])
        asked = self.browser.run("return performance.getEntriesByType('resource').map((one) => new URL(one.name).host)")
        self.assertLessEqual(len(set(asked)), 1, "the page asks nobody but its program")

    def click(self, text):
        """A button or link by what it says."""
        self.assertTrue(await_that(text, lambda: self.browser.run(
            "const found = [...document.querySelectorAll('button, a')].find((one) => one.innerText === arguments[0]);"
            "found?.click(); return found !== undefined", text)))

    def sign_in(self):
        self.click("Sign in")
        self.browser.run("const form = document.querySelector('header form'); form.elements.token.value = arguments[0];"
                         "form.requestSubmit()", TOKEN)

    def forget(self, gone):
        """Otherwise the page of us-1 would miss this sibling in later tests."""
        own = self.world.us_bridge
        def is_forgotten():
            known = [one["bridge"] for one in own.get_json("/v1/siblings?fresh=1")["bridges"] if one["url"] == gone.url]
            for name in known:
                self.world.ctl_ok("--admin", own.admin_url, "--token-file", self.world.token_file, "status", "--forget", name)
            return not known
        await_that(f"us-1 forgets {gone.name}", is_forgotten)

    def start_another_bridge(self, name, seeds, links, **options):
        self.world.make_certificate("us", name)
        bridge = self.world.bridge(name, "us", free_port(), seeds, links, link_port=free_port(), **options)
        self.addCleanup(self.world.processes.remove, bridge)
        self.addCleanup(self.forget, bridge)
        self.addCleanup(bridge.end)
        self.addCleanup(self.browser.open, "about:blank")  # the page would poll a bridge that has ended
        bridge.start()
        bridge.await_fact("bridge.ready")
        return bridge

    def test_a_bridge_without_its_cluster_needs_attention(self):
        bridge = self.start_another_bridge("lonely-1", [f"ws://127.0.0.1:{free_port()}"], ["{name: ap, federation: ap, accept: true}"])
        self.world.ctl_ok("--admin", bridge.admin_url, "--token-file", self.world.token_file, "link", "disable", "ap")
        self.show(member=bridge)
        self.browser.await_text("Availability")
        self.assertRegex(self.browser.text("main [role=status]"), r"(?s)Needs attention.*No MPREG server or node of the cluster")
        self.click("Findings")
        self.browser.await_text("cluster-lost:lonely-1")

    def test_a_policy_is_compared_applied_and_confirmed(self):
        policy = ("policy: p\nlinks: ap\nexport:\n  rules:\n"
                  "    - {id: a, match: {function: math.add}, set: {function: %s}, action: accept}\n")
        bridge = self.start_another_bridge("us-2", [self.world.us_node_1.url], ["{name: ap, federation: ap, accept: true}"],
                                           policies=[self.world.write("before.yaml", policy % "us.add")])
        self.world.us_node_1.await_connected([bridge])
        await_that("the bridge has the function", lambda: "math.add" in bridge.get("/v1/functions"))
        self.show("policy", bridge)
        self.sign_in()
        self.browser.await_text("Compare other policy files")
        self.browser.choose_file("[type=file]", self.world.write("after.yaml", policy % "us.sum"))
        self.browser.await_text("What after.yaml would change")
        self.click("Apply, and go back after 2 min unless confirmed")
        self.click("Confirm")
        await_that("the change is kept", lambda: bridge.get_json("/v1/policy")["author"] == "web page")
        self.click("History")
        self.browser.await_text("math.add\trenamed to us.sum (rule a)")

    def test_a_failing_function_needs_attention_and_sorts_first(self):
        bridge = self.world.eu_bridge
        self.addCleanup(self.world.await_whole)
        for member in (self.world.us_bridge, bridge):
            self.addCleanup(lambda member=member: (member.stop(), member.start()))  # they forget the failures
        self.addCleanup(self.browser.open, "about:blank")
        for _ in range(30):
            with contextlib.suppress(mpreg.CallError):
                self.world.eu_node_1.call("us.fail.now", "database is down")
        for _ in range(39):
            self.world.eu_node_1.call("us.math.add", 1, 2)
        self.show(member=bridge)
        self.browser.await_text("us.fail.now: 30 of 30 calls over link us", "main .worries")
        self.assertIn("30 errors", self.browser.run("return document.querySelector('.flow .fault[data-party=partner_cluster]').textContent"))
        self.assertEqual(self.browser.run("return document.querySelectorAll('.flow .fault[data-party=path]').length"), 0)
        self.assertRegex(self.browser.text("main tbody tr"), r"(?s)^us.fail.now.*from us.*0 %.*ValueError")
        self.click("us.fail.now")
        self.browser.await_text("Errors of the last hour")
        self.assertRegex(self.browser.text("main"), r"(?s)Function us.fail.now.*Success rate.*ValueError\s+30.*Messages need a token.*Routes of eu-1.*1\.0\.0")
        self.click("Usage")
        self.browser.await_text("us.math.add", "main tbody tr")
        self.browser.await_text("us.fail.now of us is failing, since ", "header")
        self.assertRegex(self.browser.run("return `${document.title} ${document.querySelector('link[rel=icon]').href}`"),
                         r"^\(\d+\) eu-1 .*/page/icon-(warning|failed).svg$")
        self.click("Failures")
        self.browser.await_text("us.fail.now", "main tbody tr")
        self.assertRegex(self.browser.text("main tbody tr"), r"(?s)/s.*100 %.*30 failed.* m?s")

    def test_audit_and_stored_usage(self):
        bridge = self.start_another_bridge("us-3", [], ["{name: ap, federation: ap, accept: true}"], more="state_dir: us-3.state\n")
        self.world.ctl_ok("--admin", bridge.admin_url, "--token-file", self.world.token_file, "link", "disable", "ap")
        self.show("usage", bridge)
        self.sign_in()
        self.click("7 days")
        self.browser.await_text("The record has 1 gap")
        self.click("History")
        self.click("Audit")
        self.browser.await_text("link.disable")

    def test_below_a_path_of_a_proxy_and_with_a_space_in_the_search(self):
        admin_url, asked = self.world.us_bridge.admin_url, []

        class Proxy(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                asked.append(self.path)
                with urllib.request.urlopen(admin_url + self.path.removeprefix("/us"), timeout=PATIENCE_SECONDS) as answer:
                    self.send_response_only(200)
                    self.send_header("Content-Type", answer.headers["content-type"])
                    self.end_headers()
                    self.wfile.write(answer.read())
        proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.server_close)
        self.addCleanup(proxy.shutdown)
        self.addCleanup(self.browser.open, "about:blank")
        self.browser.open(f"http://127.0.0.1:{proxy.server_port}/us/#/functions")
        self.browser.await_text("vault.open")
        self.browser.run("const input = document.querySelector('[name=search]'); input.value = 'a b+c';"
                         "input.dispatchEvent(new Event('change'))")
        await_that("the search", lambda: any("search=a%20b%2Bc" in path for path in asked))
        self.assertEqual([path for path in asked if not path.startswith("/us/")], [])

    def test_a_chart_names_its_only_series(self):
        self.show()
        legend = self.browser.run("""
            return import("/page/chart.js").then(({ chart }) => chart(
                "Functions removed", { from: "2026-01-01T00:00:00Z", step_seconds: 10, slots: 1 },
                [{ name: "link down", values: [2], tone: "one" }], String).querySelector(".legend")?.textContent)""")
        self.assertEqual(legend, "link down")

    def test_links_and_what_needs_attention(self):
        self.show()
        self.browser.await_text("All is well: 1 of 1 link up.")
        self.assertIn("federation us", self.browser.text("header"))
        self.click("eu")
        self.browser.await_text("Calls to the partner")
        self.kill(self.world.eu_bridge)
        self.show()
        self.browser.await_text("Needs attention")
        self.browser.await_text("eu is suspended")
        self.show("cluster")
        await_that("the map marks it", lambda: "eu: down" in self.browser.run("return document.querySelector('.map')?.textContent ?? ''"))

    def test_a_blocked_federation_without_a_link_is_shown(self):
        bridge = self.world.us_bridge
        self.world.ctl_ok("--config", bridge.config_file, "link", "disable", "zz", "--all", "--force")
        self.addCleanup(self.world.ctl_ok, "--config", bridge.config_file, "link", "enable", "zz", "--all")
        self.show()
        self.browser.await_text("Blocked on all bridges, also in transit: zz.")
        # A real gap needs a released bridge (released_blocks.py), so this one is added to the status that the page polls.
        self.browser.run("""const [gap] = arguments, ask = window.fetch;
            window.fetch = async (path, options) => {
              const response = await ask(path, options);
              return path.endsWith("/v1/status") ? Response.json({ ...await response.json(), block_gaps: [gap] }) : response;
            }""", {"bridge": "us-2", "cause": f"{NASTY} has version 0.4.0", "remedy": "upgrade it"})
        self.browser.await_text(f"Blocked, but with gaps in transit: zz. {NASTY} has version 0.4.0; upgrade it.")
        self.assertNotIn("on all bridges", self.browser.text())

    def test_with_many_links_those_with_trouble_come_first(self):
        links = ["{name: fine, federation: fine, accept: true}",
                 *(f"{{name: lost-{i}, federation: lost-{i}, accept: true}}" for i in range(8))]
        hub = self.start_another_bridge("hub-1", [], links)
        self.world.ctl_ok("--admin", hub.admin_url, "--token-file", self.world.token_file, "link", "disable", "fine")
        self.show(member=hub)
        self.browser.await_text("3 more findings")
        self.assertIn("lost-4 is down", self.browser.text("main"))
        rows = self.browser.run("return [...document.querySelectorAll('main table')[0].querySelectorAll('tbody a')].map((a) => a.text)")
        self.assertEqual(rows, [*(f"lost-{i}" for i in range(8)), "fine"])

    def test_texts_of_peers_and_policies_stay_texts(self):
        self.show("functions")
        self.browser.await_text(NASTY)
        self.assertEqual(self.browser.run("return document.querySelectorAll('main img').length"), 0)

    def test_a_function_is_found_and_explained_by_keyboard(self):
        self.show("functions")
        self.browser.await_text("vault.open")
        self.browser.run("const input = document.querySelector('[name=search]'); input.value = 'VAULT';"
                         "input.dispatchEvent(new Event('change'))")
        await_that("only what was searched for", lambda: "math" not in self.browser.text("main table"))
        self.browser.run("document.querySelector('[name=side]').focus()")
        self.browser.press(TAB, ENTER)
        self.browser.await_text("Rules in the order in which they were tried")
        self.assertIn("us-eu.yaml:", self.browser.text("main .explanation"))
        self.browser.press(ENTER)
        await_that("it is closed again, and the focus is where it was",
                   lambda: self.browser.run("return document.querySelector('.explanation') === null"))

    def test_changes_need_the_token(self):
        self.show("link/eu")
        self.browser.await_text("Sign in with the admin token")
        self.assertNotIn("Disable", self.browser.text())
        self.sign_in()
        self.browser.await_text("Disable")
        self.addCleanup(self.world.await_whole)
        self.browser.run("window.confirm = () => true")
        self.click("Disable")
        self.browser.await_text("disabled", "main h2")
        self.click("Enable")
        self.browser.await_text("up", "main h2")
        self.click("Sign out")
        self.browser.await_text("Sign in with the admin token")

    def test_every_view_fits_every_screen(self):
        views = ("links", "function/eu/import/eu.text.upper", "link/eu", "functions", "events", "policy", "cluster", "certificates", "usage", "audit")
        headings = ("Links", "Routes of us-1", "Link eu", "Functions", "Events", "Policy", "Cluster us", "Certificates", "Usage", "Audit")
        for width, height, scheme in ((360, 740, "dark"), (3840, 2160, "light")):
            self.browser.resize(width, height)
            self.browser.prefer(scheme)
            for view, heading in zip(views, headings):
                with self.subTest(view=view, width=width):
                    self.show(view)
                    self.browser.await_text(heading, "main")
                    self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), width)
                    self.assertIsNone(self.browser.run("return document.querySelector('header [role=alert]')"))

    def test_a_node_has_its_own_views(self):
        self.show(member=self.world.us_node_1)
        self.browser.await_text("Cluster us")
        self.browser.await_text("Requests of clients")
        self.assertNotIn("Policy", self.browser.text("nav"))


class QuietTest(SharedTest):
    """The files of the page are for everybody; the headers keep them from asking others."""

    @classmethod
    def make_world(cls):
        return TwoFederations()

    def test_headers_and_types(self):
        for path, kind in (("/", "text/html"), ("/page/main.js", "text/javascript"), ("/page/page.css", "text/css")):
            with urllib.request.urlopen(self.world.us_bridge.admin_url + path, timeout=PATIENCE_SECONDS) as answer:
                self.assertTrue(answer.headers["content-type"].startswith(kind), path)
                self.assertIn("default-src 'none'", answer.headers["content-security-policy"])
                self.assertEqual(answer.headers["x-content-type-options"], "nosniff")
