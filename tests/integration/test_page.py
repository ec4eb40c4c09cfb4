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
LEFT = "\ue012"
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

    def tab(self):
        """The title of the browser's tab, and the tone of its icon."""
        title, icon = self.browser.run("return [document.title, decodeURIComponent(document.querySelector('link[rel=icon]').href)]")
        return title, "".join(re.findall(r'^data:.* id="(\w+)"', icon))

    def faulty_parties(self):
        return self.browser.run("return [...document.querySelectorAll('.flow .fault')].map((one) => one.dataset.party)")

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
        self.browser.await_text("No MPREG server or node of the cluster", "main .findings")
        self.assertIn("cluster", self.faulty_parties())
        self.click("Findings")
        self.browser.await_text("cluster-lost:lonely-1")
        self.assertRegex(self.browser.text("[data-key^=cluster-lost]"), r"(?s)^No MPREG.*\.\s+Start the cluster's .*our cluster.*for [\d.]+ (s|min)")
        self.browser.run("document.querySelector('[data-key^=cluster-lost] a').focus()")
        self.browser.press(ENTER)
        self.browser.await_text("A bridge is down or not ready", "article h2")

    def test_a_node_lists_its_workers(self):
        node = self.world.us_node_1
        pid = node.call("worker.pid")
        self.show("cluster", node)
        self.browser.await_text("Open calls")
        self.assertRegex(self.browser.text("main"), rf"worker.py\s+{pid}\s+up\s+0\s+0")

    def test_the_header_and_the_tab_show_a_dead_bridge(self):
        bridge = self.start_another_bridge("us-4", [], ["{name: ap, federation: ap, accept: true}"])
        self.show("events", bridge)
        self.browser.await_text("The fault is", "header .verdict")
        bridge.kill()
        self.browser.await_text("us-4 does not answer", "header .verdict")
        self.assertEqual(self.tab(), ("! us-4", "bad"))
        self.assertNotIn("The fault is", self.browser.text("header"))
        bridge.start()
        await_that("the tab has the verdict again", lambda: self.tab()[0].startswith("("))
        self.browser.open("about:blank")
        self.assertEqual([one for one in self.browser.complaints() if "net::ERR_" not in one], [])

    def test_the_runbook_leaves_no_markup_and_no_broken_link(self):
        self.show("runbook")
        self.browser.await_text("Calls fail", ".runbook nav")
        faults = self.browser.run(r"""return import("/page/runbook.js").then(async ({ load, draw }) => {
            const { path, sections } = await load([]);
            const articles = sections.map((chosen) => draw({ path, sections, chosen }).firstChild);
            const faults = [];
            for (const article of articles) {
              faults.push(...[...article.querySelectorAll(".hint")].map((unserved) => unserved.textContent));
              for (const link of article.querySelectorAll("a")) {
                const [anchor, ...parts] = link.hash.split("/").slice(2);
                const target = draw(await load([anchor, ...parts]));
                const found = target.querySelector(`nav [aria-current][href="${link.hash}"], [data-anchor="${anchor}"]`);
                faults.push(...(anchor === "" || found ? [] : [link.hash]));
              }
              article.querySelectorAll("code, pre").forEach((code) => code.remove());
              faults.push(...article.textContent.match(/.{0,20}(`|\*\*|\]\(|\|).{0,20}/g) ?? []);
            }
            return [sections.length > 10, faults];
          })""")
        self.assertEqual(faults, [True, []])
        self.click("A bridge is down or not ready")
        self.click("renew it")
        self.browser.await_text("mpregctl cert renew --force", "article li pre")

    def test_a_hundred_partners_leave_the_faulty_one_on_top(self):
        self.show()
        self.browser.await_text("Availability")
        self.browser.resize(390, 800)
        first, tiles, folded, height, width = self.browser.run("""return Promise.all([import("/page/picture.js"), import("/page/overview.js"),
              fetch("/v1/status").then((answer) => answer.json())]).then(async ([{ picture }, { load }, status]) => {
            const { links: [link], bridges } = await load([], status);
            const links = Array.from({ length: 100 }, (_, i) => ({ ...link, name: `p${i}`, federation: `p${i}` }));
            const figure = document.body.appendChild(picture(status, bridges, links, [{ id: "x", severity: "failed", party: "partner_cluster", link: "p77" }]));
            return [figure.querySelector(".partners li:first-child .fault strong").textContent, figure.querySelectorAll(".tiles li").length,
              figure.querySelector("summary").textContent, figure.offsetHeight, document.documentElement.scrollWidth];
          })""")
        self.assertEqual((first, tiles, folded), ("Cluster of p77", 96, "96 more partners are well"))
        self.assertLess(height, 800)
        self.assertLessEqual(width, 390)
        self.browser.resize(1280, 900)

    def test_a_function_without_a_route_does_not_look_well(self):
        self.show()
        self.browser.await_text("Availability")
        states = self.browser.run("""return import("/page/ledger.js").then(({ markUnreachable }) => markUnreachable(
            [["well", "eu"], ["lost", "eu"], ["far", "ap"]].map(([name, federation]) => ({ function: name, federation, state: "usual", success_ratio: 1, gone: name === "lost" })),
            [{ name: "eu", federation: "eu", state: "down" }, { name: "eu", federation: "eu", state: "up" }, { name: "ap", federation: "ap", state: "down" }],
          ).map((one) => [one.function, one.state, one.success_ratio]))""")
        self.assertEqual(states, [["lost", "gone", None], ["far", "cut off", None], ["well", "usual", 1]])

    def test_the_table_of_topics_says_when_it_leaves_some_out(self):
        self.show()
        self.browser.await_text("Availability")
        marks = self.browser.run("""return import("/page/topics.js").then(({ topicTable }) => [[8, false], [9, false], [1, true]].map(([length, more]) =>
            topicTable(Array.from({ length }, (_, key) => ({ key: `${key}`, name: "a", link: { name: "eu" }, passed: 1, dropped: 0, seconds_ago: 1 })), more, "")
              .flat().some((part) => part?.classList?.contains("incomplete"))))""")
        self.assertEqual(marks, [False, True, True])

    def test_a_draining_link_shows_no_earlier_fault(self):
        self.show()
        link = self.world.us_bridge.get_json("/v1/links")["links"][0]
        link["session"]["last_reason"] = "an earlier fault"
        for state in ("down", "draining"):
            notes = self.browser.run('return import("/page/parts.js").then((parts) => parts.remarks(arguments[0]))', {**link, "state": state})
            self.assertEqual("an earlier fault" in notes, state == "down")

    def test_a_finding_marks_only_its_topics(self):
        self.show()
        self.browser.await_text("Availability")
        states = self.browser.run("""return import("/page/topics.js").then(({ sampleTopics }) => sampleTopics(
            [{ name: "hub~2", federation: "hub", export: { topics: [] }, import: { losses: [],
              topics: [["a.x", "ap"], ["b.x", "eu"], ["c.x", "eu"], ["a.y.z", "eu"]].map(([topic, origin]) => ({ topic, origin, passed: 1 })) } }],
            [{ id: "topics-stopped", severity: "failed", link: "hub", origin: "eu", topic: "a.#" }, { id: "topic-quiet", link: "hub", subject: "hub:c.x" }],
          ).map((one) => [one.name, one.state]))""")
        self.assertEqual(states, [["a.y.z", "stopped"], ["c.x", "quiet"], ["a.x", None], ["b.x", None]])

    def test_a_fault_behind_a_hub_marks_a_cluster_only_with_evidence(self):
        self.show()
        self.browser.await_text("Availability")
        marked = self.browser.run("""return Promise.all([import("/page/picture.js"), import("/page/overview.js"),
              fetch("/v1/status").then((answer) => answer.json())]).then(async ([{ picture }, { load }, status]) => {
            const { links, bridges } = await load([], status);
            return ["ap", null].map((party_federation) => [...picture(status, bridges, links,
              [{ id: "x", severity: "failed", party: "partner_cluster", link: "eu", origin: "ap", party_federation }], [["ap", "eu"]],
            ).querySelectorAll(".fault :is(strong, .above)")].map((one) => one.textContent));
          })""")
        self.assertEqual(marked, [["Cluster of ap"], ["fault somewhere on this path"]])

    def test_an_origin_is_listed_once_with_all_its_hubs(self):
        self.show()
        self.browser.await_text("Availability")
        origins = self.browser.run("""return import("/page/origins.js").then(({ originsOf }) => originsOf("us",
            [["ap", "h2"], ["ap", "h1"], ["sa", "ap", "h1"], ["h2", "h1"]], [{ link: "h1", origin: "af" }, { link: "h1", origin: "us" }],
            ["h1", "h2"].map((name) => ({ name, federation: name }))).map(Object.values))""")
        self.assertEqual(origins, [["ap", [["h1"], ["h2"]], True], ["sa", [["h1", "ap"]], True], ["af", [["h1"]], False]])

    def test_the_histories_of_siblings_add_up(self):
        self.show()
        self.browser.await_text("Availability")
        series = self.browser.run("""return import("/page/past.js").then(async ({ sharedPast }) => {
            const ask = window.fetch, answer = (from, ok, waiting) => Response.json(
              { from, step_seconds: 10, slots: ok.length, cluster: { seconds: ok.map(() => 10) }, series: { ok, publications_waiting: waiting } });
            window.fetch = async (path, options) => !path.includes("range=test") ? ask(path, options) : path.includes("siblings")
              ? answer("2026-01-01T00:00:00Z", [1, 2, 3], [1, 0, 0]) : answer("2026-01-01T00:00:10Z", [10, null], [1, null]);
            return (await sharedPast([{}, { address: "a" }], { range: "test" }, (one) => [["eu", one.series]])).series.get("eu");
          })""")
        self.assertEqual(series, {"ok": [1, 12, 3], "publications_waiting": [1, 1, 0]})

    def test_a_policy_is_compared_applied_and_confirmed(self):
        policy = ("policy: p\nlinks: ap\nexport:\n  rules:\n"
                  "    - {id: a, match: {function: math.add}, set: {function: %s}, action: accept}\n")
        topics = "topics: {export: {rules: [{id: t, match: {topic: '**'}, action: accept}]}}\n"
        bridge = self.start_another_bridge("us-2", [self.world.us_node_1.url], ["{name: ap, federation: ap, accept: true}"],
                                           policies=[self.world.write("before.yaml", policy % "us.add")])
        self.world.us_node_1.await_connected([bridge])
        await_that("the bridge has the function", lambda: "math.add" in bridge.get("/v1/functions"))
        self.show("policy", bridge)
        self.sign_in()
        self.browser.await_text("Compare other policy files")
        self.browser.choose_file("[type=file]", self.world.write("after.yaml", policy % "us.sum" + topics))
        self.browser.await_text("What after.yaml would change")
        self.assertRegex(self.browser.text(), r"(?s)math\.add\s+1\.0\.0\s+ap.*\+ topics.*only on this bridge")
        self.click("Apply, and go back after 2 min unless confirmed")
        self.browser.await_text("after going back")
        self.click("Confirm")
        await_that("the change is kept", lambda: bridge.get_json("/v1/policy")["author"] == "web page")
        self.browser.await_text("+ export.rules[a].set.function: us.sum")
        self.click("History")
        self.browser.await_text("applied\tweb page")
        self.assertEqual(bridge.get_json("/v1/events?kind=pruned")["events"], [], "ap has never connected, so no caller has lost us.add")
        self.assertIn("math.addrenamed to us.sum (rule a)", self.browser.run("""return import("/page/parts.js").then(({ eventTable }) =>
            eventTable([{ kind: "pruned", function: "math.add", renamed_to: "us.sum", rule: "a" }], "").textContent)"""))

    def test_a_rule_outside_its_period_is_marked(self):
        policy = ("policy: p\nlinks: ap\nexport: {rules: [{id: a, valid: {until: 2020-01-01}, action: accept},"
                  " {id: b, valid: {from: 2200-01-01}, action: accept}]}")
        bridge = self.start_another_bridge("us-periods", [], ["{name: ap, federation: ap, accept: true}"], policies=[self.world.write("periods.yaml", policy)])
        self.show("rules/ap", bridge)
        self.browser.await_text("expired", "[data-key='functions export a']")
        self.browser.await_text("pending", "[data-key='functions export b']")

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
        self.assertEqual(self.faulty_parties(), ["partner_cluster"])
        self.assertRegex(self.browser.text("main tbody tr"), r"(?s)^us.fail.now.*from us.*0 %.*ValueError")
        self.click("us.fail.now")
        self.browser.await_text("Errors of the last hour")
        self.assertRegex(self.browser.text("main"), r"(?s)Function us.fail.now.*usually.*ValueError\s+30.*Messages need a token.*Links that have it on eu-1.*1\.0\.0")
        def failed_in_history():
            found = bridge.get_json("/v1/history?range=hour&federation=us&function=us.fail.now&limit=0")["functions"]
            return [(one["direction"], sum(filter(None, one["series"]["failed"])), any(one["series"]["ok"])) for one in found]
        await_that("the history has the failures", lambda: failed_in_history() == [("import", 30, False)])
        self.assertEqual(bridge.get_json("/v1/history?federation=u&function=us.fail.now")["functions"], [])
        self.browser.await_text("failed calls", ".legend")
        self.browser.run("document.querySelector('.trend .chart').focus()")
        self.browser.press(LEFT)
        self.browser.await_text("at ", ".trend figcaption small")
        self.click("Usage")
        self.browser.await_text("us.math.add", "main tbody tr")
        self.browser.await_text("us.fail.now is failing", "header")
        self.assertRegex(self.browser.text("header .verdict"), r"(?s)since .* UTC.*the cluster of us\.\s+Last error: ValueError")
        self.assertRegex(" ".join(self.tab()), r"^\(\d+\) eu-1 (part|bad)$")
        self.click("Failures")
        self.browser.await_text("us.fail.now", "main tbody tr")
        self.assertRegex(self.browser.text("main tbody tr"), r"(?s)/s.*100 %.*30 failed.* m?s")

    def test_audit_and_stored_usage(self):
        bridge = self.start_another_bridge("us-3", [], ["{name: ap, federation: ap, accept: true}"], more="state_dir: us-3.state\n")
        self.world.ctl_ok("--admin", bridge.admin_url, "--token-file", self.world.token_file, "link", "disable", "ap")
        self.show("usage", bridge)
        self.sign_in()
        self.click("7 days")
        self.browser.await_text("Incomplete: records are missing")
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
        self.browser.await_text("1 of 1 link up.")
        self.assertIn("All is well", self.browser.text("main .verdict"))
        self.assertIn("Federation us", self.browser.text("header"))
        self.assertEqual((self.tab(), self.faulty_parties()), (("us-1", "good"), []))
        self.click("eu")
        self.browser.await_text("Calls to the partner")
        self.kill(self.world.eu_bridge)
        self.show()
        self.browser.await_text("Needs attention")
        self.browser.await_text("eu is suspended")
        self.show("cluster")
        await_that("the map marks it", lambda: "eu: down" in self.browser.run("return document.querySelector('.map')?.textContent ?? ''"))
        self.assertRegex(self.browser.text("main"), "This bridge is (partly )?confined")

    def test_a_blocked_federation_without_a_link_is_shown(self):
        bridge = self.world.us_bridge
        self.world.ctl_ok("--config", bridge.config_file, "link", "disable", "zz", "--all", "--force")
        self.addCleanup(self.world.ctl_ok, "--config", bridge.config_file, "link", "enable", "zz", "--all")
        self.show()
        self.browser.await_text("Blocked on all bridges, also in transit: zz.")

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

    def test_a_policy_shows_its_rules_with_their_names_and_explains_any_name(self):
        self.show()
        self.click("Policy")
        self.browser.await_text("math.add → us.math.add", "[data-key='functions export public-functions']")
        self.assertRegex(self.browser.text(".rules"), r"(?s)public-functions.*tags.any: public.*accept.*us.\{name}.*not-public.*reject.*vault.open.*default")
        self.assertIn(NASTY, self.browser.text(".rules"))
        for kind, name, verdict in (("function", "math.add", "Accepted by rule public-functions as us.math.add"),
                                    ("function", "eu.text.upper", "It gets 100 % of the calls."),
                                    ("function", "eu.not.yet", "Accepted by rule names-of-eu as eu.not.yet"), ("topic", "news", "Rejected by rule default")):
            self.browser.run("const form = document.querySelector('main form'); [form.elements.kind.value, form.elements.name.value] = arguments;"
                             "form.requestSubmit()", kind, name)
            self.browser.await_text(verdict)
            self.assertEqual("Nobody offers" in self.browser.text(), name == "eu.not.yet")
            self.assertEqual("before any rename" in self.browser.text(), kind == "topic")

    def test_flaps_and_damping_are_those_of_all_siblings(self):
        self.show()
        self.click("About stability and pruning")
        self.browser.await_text("mpreg_link_flaps_total")
        self.assertEqual("5 dampedfor 2 min", self.browser.run("""return Promise.all([import("/page/dom.js"), import("/page/stability.js")]).then(([{ h }, { flapsOf }]) =>
            h("p", {}, flapsOf([{ damping: { damped: false } }, { damping: { damped: true, seconds_left: 120 } }], { flaps: 5 })).textContent)"""))

    def test_changes_need_the_token(self):
        self.world.eu_node_1.call("us.math.add", 1, 2)
        self.show("link/eu")
        self.browser.await_text("Sign in with the admin token")
        self.assertNotIn("Disable", self.browser.text())
        self.sign_in()
        self.browser.await_text("Disable")
        self.addCleanup(self.world.await_whole)
        self.browser.run("window.confirm = () => true")
        self.click("Disable")
        self.browser.await_text("disabled", "main h2")
        self.assertEqual({"cut off"}, set(self.browser.run("""return import("/page/calls.js").then(({ load }) => load())
            .then(({ ledger }) => ledger.functions.filter((one) => one.federation === "eu").map((one) => one.state))""")))
        self.click("Enable")
        self.browser.await_text("up", "main h2")
        self.click("Sign out")
        self.browser.await_text("Sign in with the admin token")

    def test_every_view_fits_every_screen(self):
        views = ("links", "function/eu/import/eu.text.upper", "link/eu", "functions", "events", "policy", "cluster", "certificates", "usage", "audit",
                 "findings", "calls", "runbook/calls-fail", "rules")
        headings = ("Links", "Links that have it on us-1", "Link eu", "Functions", "Events", "Policy", "Cluster us", "Certificates", "Usage", "Audit",
                    "alert", "The numbers are", "REFUSED", "Export of functions")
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
        for path, kind in (("/", "text/html"), ("/page/main.js", "text/javascript"), ("/page/page.css", "text/css"),
                           ("/page/docs/runbook/symptoms.md", "text/markdown")):
            with urllib.request.urlopen(self.world.us_bridge.admin_url + path, timeout=PATIENCE_SECONDS) as answer:
                self.assertTrue(answer.headers["content-type"].startswith(kind), path)
                self.assertIn("default-src 'none'", answer.headers["content-security-policy"])
                self.assertEqual(answer.headers["x-content-type-options"], "nosniff")
