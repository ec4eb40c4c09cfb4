# SPDX-License-Identifier: Apache-2.0
"""The web page stays open while things change, and then says what mpregctl says."""
import os
import re
import shlex
import signal

from browser import Browser
from hosts import HostsCase
from world import await_that

FUNCTIONS = ("math.add", "text.upper")


class PageCase(HostsCase):
    """us imports both functions of eu, and has called them."""

    @classmethod
    def setUpClass(cls):
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        super().setUp()
        self.us, self.eu = (self.first_bridge(name).start() for name in ("us", "eu"))
        self.pair(self.eu, self.us, "--export 'math.*' --export 'text.*'", "--import 'math.*' --import 'text.*' --prefix eu.")
        for name, arguments in zip(FUNCTIONS, ((1, 2), ("a",))):
            self.us.node.await_knows(f"eu.{name}")
            self.us.node.call(f"eu.{name}", *arguments)
        self.addCleanup(self.leave)

    def leave(self):
        """The browser logs each refused or failed request. Anything else is a fault of the page."""
        self.browser.open("about:blank")
        self.assertEqual([one for one in self.browser.complaints() if "Failed to load resource" not in one], [])

    def show(self, bridge, view):
        self.browser.open("about:blank")
        self.browser.open(f"{bridge.admin_url}/#/{view}")

    def submit(self, selector, **fields):
        await_that(selector, lambda: self.browser.run("""const form = document.querySelector(arguments[0]);
            Object.entries(form ? arguments[1] : {}).forEach(([name, value]) => { form.elements[name].value = value; });
            form?.requestSubmit(); return form !== null""", selector, fields))

    def click(self, text):
        await_that(text, lambda: self.browser.run(
            "const found = [...document.querySelectorAll('button, a')].find((one) => one.innerText === arguments[0]);"
            "found?.click(); return found !== undefined", text))

    def sign_in(self, token):
        if not self.browser.text("header form"):
            self.click("Sign in")
        self.submit("header form", token=token)

    def rows(self, *heads):
        """These columns of the table that has them all."""
        return sorted(self.browser.run("""return [...document.querySelectorAll("main tbody tr")]
            .map((row) => arguments[0].map((head) => row.querySelector(`:scope > [data-head="${head}"]`)?.innerText.trim() ?? null))
            .filter((cells) => !cells.includes(null))""", heads))

    def await_rounds(self):
        """Until the page has refreshed itself."""
        count = "return performance.getEntriesByType('resource').filter((one) => one.name.endsWith('/v1/status')).length"
        self.browser.run("performance.clearResourceTimings()")
        await_that("three rounds", lambda: self.browser.run(count) >= 3)


class Views(PageCase):
    def states(self, bridge):
        """Of each function, by the terminal."""
        return sorted(map(list, re.findall(r"(?m)^\w+ +\w+port +(\S+\.\w+) +(\w+) ", bridge.ctl("usage --recent"))))

    def explained(self, bridge, name):
        """The deciding rule and whether the function was pruned, by the terminal."""
        answer = bridge.json(f"explain {name}")
        return answer["answers"][0]["explanations"][0]["rule"], "pruned" in answer

    def views(self):
        """For each view of the exporter: its address, what to do there, and what the page and the terminal say."""
        eu, browser = self.eu, self.browser
        def functions():
            return [one for one in eu.json("functions")["functions"] if one["name"] in FUNCTIONS]
        def shown_states():
            return [[name.split()[0], state] for name, state in self.rows("Function", "State")]
        def shown_explanation():
            return browser.text(".explanation code"), bool(browser.text(".prune"))
        def prunes():
            return sorted(one["function"] for one in eu.json("events --kind pruned")["events"])
        def shown_prunes():
            return [name for kind, name in self.rows("Kind", "What") if kind == "pruned"]
        def outages():
            link, = eu.json("links --stability --since 1h")["stability"]["links"]
            return sorted(one["function"] for one in link["functions"] for outage in one["outages"] if outage["pruned_at"])
        return [
            ("links", None, shown_states, lambda: self.states(eu)),
            ("calls", None, shown_states, lambda: self.states(eu)),
            ("function/us/export/math.add", None, lambda: browser.text("h2.title .badge"), lambda: dict(self.states(eu))["math.add"]),
            ("functions", None, lambda: [one for one in self.rows("Function", "Side") if one[0] in FUNCTIONS],
             lambda: sorted([one["name"], one["side"]] for one in functions())),
            ("functions", lambda: self.click("math.add"), lambda: shown_explanation()[0], lambda: self.explained(eu, "math.add")[0]),
            ("rules", lambda: self.submit("main form", name="math.add"), shown_explanation, lambda: self.explained(eu, "math.add")),
            ("events", None, shown_prunes, prunes),
            ("link/us", None, lambda: [name for name, reason in self.rows("Of", "Reason") if "pruned" in reason], outages),
        ]

    def test_each_open_view_follows_an_unshare(self):
        for address, prepare, page, terminal in self.views():
            with self.subTest(address):
                await_that("it is shared", lambda: dict(self.states(self.eu)) == dict.fromkeys(FUNCTIONS, "usual"))
                self.show(self.eu, address)
                self.browser.await_text("Federation eu")
                if prepare:
                    prepare()
                await_that("both agree before", lambda page=page, terminal=terminal: page() == terminal())
                before = page()
                self.eu.ctl("unshare us --export math.add --yes")
                try:
                    await_that("both agree on a change", lambda page=page, terminal=terminal, before=before: before != page() == terminal())
                finally:
                    self.eu.ctl("share us --export math.add --yes")

    def test_a_partners_prunes_are_named_and_stay_gone_when_acknowledged(self):
        self.show(self.us, "events")
        self.eu.ctl("unshare us --export math.add --export text.upper --yes")
        await_that("both prunes", lambda: [one for one in self.rows("Kind", "What", "Why") if one[0] == "pruned"] ==
                   [["pruned", name, "policy rejected\ncaused by the partner's bridge"] for name in FUNCTIONS])

        self.show(self.us, "rules")
        self.submit("main form", name="eu.math.add")
        self.browser.await_text("caused by the partner's bridge", ".prune")

        def waiting():
            return [one["id"] for one in self.us.get_json("/v1/alerts")["alerts"] if one["state"] == "firing" and not one["acknowledged_at"]]
        alert = await_that("an alert fires", waiting, seconds=90)[0]
        self.show(self.us, "links")
        self.click("Alert")
        self.browser.await_text(f"mpregctl alerts --acknowledge {alert}")
        self.sign_in(self.us.read("token").strip())
        self.browser.await_text("Sign out")
        await_that("each is acknowledged", lambda: self.browser.run("document.querySelector('main td button')?.click()") or not waiting())
        self.us.ctl("alerts")
        self.assertEqual(self.browser.run("""return fetch("/alerts/acknowledge", { method: "POST", body: JSON.stringify({ alert_id: arguments[0] }) })
            .then((answer) => answer.status)""", alert), 401, "the browser adds no credentials by itself")

        self.show(self.us, "calls")
        self.assertEqual(self.states(self.us), [[f"eu.{name}", "gone"] for name in FUNCTIONS])
        await_that("the page agrees", lambda: self.rows("State") == [["gone"]] * 2)

    def test_an_export_under_a_new_name_is_not_gone(self):
        self.world.write("eu-1/peers/us.d/policy.yaml", """{policy: us, links: us, export: {rules: [
            {id: all, match: {function: math.add}, set: {function: new.math.add}, action: accept}]}}""")
        self.eu.ctl("reload --force")
        self.show(self.eu, "function/us/export/math.add")
        await_that("two names", lambda: [name for name, _ in self.rows("Of", "Availability")] ==
                   ["math.add as new.math.add over us", "math.add over us"])
        self.assertEqual((self.browser.text("h2.title .badge"), dict(self.states(self.eu))["math.add"]), ("usual", "usual"))
        self.assertRegex(self.eu.ctl("links --stability --since 1h --function math.add"), r"export +math\.add as new\.math\.add ")


class Frame(PageCase):
    def is_old(self):
        return self.browser.run("return document.body.classList.contains('stale')")

    def test_a_frozen_bridge_is_marked_while_its_request_still_waits(self):
        self.show(self.us, "links")
        self.browser.await_text("All is well")
        # Without a timeout of requests, only the page's own limit can mark it.
        self.browser.run("AbortSignal.timeout = () => new AbortController().signal")
        self.await_rounds()
        self.us.popen.send_signal(signal.SIGSTOP)
        try:
            await_that("the page is old", self.is_old)
            self.assertNotIn("all is well", self.browser.text().lower())
        finally:
            self.us.popen.send_signal(signal.SIGCONT)
        await_that("the page is fresh", lambda: not self.is_old())

    def test_a_frozen_sibling_ends_its_view_with_a_refusal(self):
        second = self.second_bridge(self.us).start()
        self.show(self.us, "link/eu/us-2")
        self.browser.await_text("Link eu on us-2")
        second.popen.send_signal(signal.SIGSTOP)
        self.addCleanup(second.popen.send_signal, signal.SIGCONT)
        await_that("only the refusal", lambda: self.browser.text("main > [role=alert]:only-child") and not self.is_old())

    def test_a_token_is_checked_at_once_and_an_error_stays(self):
        self.show(self.us, "policy")
        token = self.us.read("token").strip()
        for wrong in ("wrong" * 4, f"“{token}”"):
            self.sign_in(wrong)
            self.browser.await_text("token is wrong", "header .trouble")
            self.assertEqual(self.browser.run("return sessionStorage.length"), 0)
        self.sign_in(token)
        self.browser.await_text("Compare other policy files")
        self.browser.choose_file("[type=file]", self.world.write("bad.yaml", "policy: p\nlinks: eu\nexprot: {}\n"))
        self.browser.await_text("bad.yaml:3", "header .trouble")
        self.await_rounds()
        self.assertIn("bad.yaml:3", self.browser.text("header .trouble"))

    def test_a_token_that_only_reads_gets_commands_in_place_of_buttons(self):
        self.world.write("us-1/reader", "r" * 32)
        os.chmod(self.us.path("reader"), 0o600)
        self.world.write("us-1/bridge.yaml", self.us.read("bridge.yaml").replace(
            "admin: {", "admin: {tokens: [{name: reader, role: read, token_file: reader}], "))
        self.us.ctl("reload")
        self.show(self.us, "findings")
        self.sign_in("r" * 32)
        self.browser.await_text("Sign out (read only)")
        name = "a:<img src=x>'; $(false) \"b:1"
        self.browser.run("""const ask = window.fetch, alerts = [{ id: arguments[0], message: arguments[0], state: "firing" }];
            window.fetch = async (url, options) => url.endsWith("/v1/alerts") ? Response.json({ alerts }) : ask(url, options);""", name)
        command = await_that("the command", lambda: self.browser.text("[data-head=Message] code"))
        self.assertEqual(shlex.split(command), ["mpregctl", "alerts", "--acknowledge", name])
        self.assertIsNone(self.browser.run("return document.querySelector('main :is(img, button)')"))

    def test_an_address_that_names_nothing_shows_no_other_view(self):
        for view in ("link/nosuch", "link/%E0", "functions/nosuch"):
            self.show(self.us, "events")
            self.browser.await_text("Events", "main h2")
            self.browser.run("location.hash = arguments[0]", f"#/{view}")
            await_that("only the refusal", lambda: self.browser.run("return document.querySelector('main > [role=alert]:only-child') !== null"))

    def test_long_texts_get_the_width_of_a_phone(self):
        self.browser.resize(390, 800)
        self.addCleanup(self.browser.resize, 1280, 900)
        self.us.ctl("share eu --import 'orders.*' --yes")
        self.show(self.us, "policy")
        self.browser.await_text("+ import.rules")
        self.assertGreater(self.browser.run("return document.querySelector('[data-head=Changes]').offsetWidth"), 300)

    def test_figures_say_what_they_cover(self):
        self.show(self.us, "links")
        self.browser.await_text("not recorded", ".bars")
        self.assertRegex(self.browser.text("[data-head=Availability]"), r"\d\d:\d\d\s+[\d.]+ %\s+\d\d:\d\d")
        self.assertEqual(self.browser.run('return import("/page/format.js").then(({ duration }) => [59.6, 89, 120, 3599.7].map(duration))'),
                         ["1 min", "1 min 29 s", "2 min", "1 h 0 min"])
        self.browser.run("""const ask = window.fetch;
            window.fetch = async (url, options) => !/events|stability/.test(url) ? ask(url, options) : Response.json(
              { ...await (await ask(url, options)).json(), more: true, gaps: [{ from: "2026-01-01T00:00:00Z", until: "2026-01-02T00:00:00Z" }] });""")
        self.browser.await_text("2026-01-01 00:00:00 to 2026-01-02 00:00:00", ".incomplete")
        self.click("History")
        self.browser.await_text("left out", ".incomplete")
