# SPDX-License-Identifier: Apache-2.0
"""The web page where ap uses the functions and topics of us through a hub."""
import re

import pubsub
from browser import Browser
from hosts import HostsCase
from world import await_that


class PageOriginsTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.hub, self.ap = (self.first_bridge(name).start() for name in ("us", "hb", "ap"))
        self.pair(self.hub, self.us, "--import 'math.*' --import-topic 'orders.**' --prefix us.", "--export 'math.*' --export-topic 'orders.**'")
        self.pair(self.hub, self.ap, "--transit us", "--import 'us.**' --import-topic 'us.**'")
        self.ap.node.await_knows("us.math.add")
        self.browser = Browser()
        self.addCleanup(self.browser.close)

    def texts(self, selector):
        return self.browser.run("return [...document.querySelectorAll(arguments[0])].map((one) => one.textContent)", selector)

    def count_on_hub(self, column):
        return sum(filter(None, self.hub.get_json("/v1/history?range=hour")["traffic"][column]))

    def test_charts_and_picture(self):
        subscriber = self.enterContext(pubsub.Subscriber(self.ap.node, "us.orders.#"))
        await_that("a publication arrives", lambda: (pubsub.publish(self.us.node, "orders.new", 1), subscriber.messages)[1])
        self.browser.open(self.hub.admin_url)
        self.browser.await_text("Availability")
        self.assertEqual(self.texts(".trend figcaption span"), ["Publications received", "Publications sent", "Backlog"])
        self.assertEqual(self.texts("[data-head=Availability] small, [data-head=Flaps], [data-head=Pruned]"), ["100 %", "0", "0"] * 2)
        self.browser.open(f"{self.hub.admin_url}/#/rules/ap")
        self.browser.await_text("us.orders.new", "[data-key='topics export transit-1']")
        self.browser.open(self.hub.admin_url)

        for _ in range(7):
            self.assertEqual(self.ap.node.call("us.math.add", 1, 2), 3)
        self.browser.await_text("7 calls", ".partners")
        await_that("the bridge counts each call once", lambda: self.texts("[data-party=bridge] small") == ["7 calls"])
        self.browser.open("about:blank")
        self.assertEqual(self.hub.stop(), 0)
        self.hub.start()
        self.assertEqual(self.count_on_hub("transit_ok"), 7)
        self.assertGreater(min(self.count_on_hub("publications_imported"), self.count_on_hub("publications_exported")), 0)
        self.browser.open(self.hub.admin_url)
        self.assertEqual(7, self.browser.run("""return Promise.all([import("/page/traffic.js"), import("/page/overview.js")]).then(async ([{ slotsOf, sumOf }, { load }]) => {
            const { past } = await load([], { links: { total: 2 } });
            return sumOf(slotsOf(past, [...past.series.values()])).calls;
          })"""))

        self.hub.await_far("us-1", "ap-1")
        self.browser.open(self.ap.admin_url)
        self.browser.await_text("reachable", ".behind [data-key=us]")
        self.assertIn("through hb", self.browser.text(".behind"))
        self.us.kill()
        await_that("only the origin is marked", lambda: len(self.texts(".flow .fault")) == len(self.texts(".behind [data-key=us] .fault")) > 0)
        self.ap.ctl("link disable hb")
        await_that("the overview has a count with its reason", lambda: re.match(r"\d+ [a-z]+", self.browser.text("[data-head=Pruned]")))
        self.browser.resize(390, 800)
        self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), 390)
        self.assertEqual([one for one in self.browser.complaints() if "net::ERR_" not in one], [])
