# SPDX-License-Identifier: Apache-2.0
"""Topics and services in mpregctl, the alerts, the stored usage and the web page."""
import contextlib
import json
import sqlite3

import pubsub
from browser import Browser
from case import SharedTest
from topic_world import RULES, StoringWorld, TopicWorld, books, count, topics
from world import await_that, free_port

OUTCOMES = ("delivered", "lost", "lost_by_result", "uncertain", "released")


class Tools(SharedTest):
    def ctl(self, bridge, *arguments) -> str:
        return self.world.ctl_ok("--admin", bridge.admin_url, *arguments)

    def ask(self, bridge, *arguments):
        return json.loads(self.ctl(bridge, "-o", "json", *arguments))

    def findings(self, bridge, group="topics") -> str:
        done = self.world.ctl("--admin", bridge.admin_url, "-o", "json", "doctor", bridge.config_file)
        return "\n".join(f"{one['state']} {one['text']} > {one['help']}" for one in json.loads(done.stdout)["checks"] if one["group"] == group)

    def subscribe(self, pattern, wanted):
        subscriber = pubsub.Subscriber(self.world.eu[0], pattern)
        self.addCleanup(subscriber.close)
        self.world.await_interest(wanted)
        return subscriber

    def await_obstacle(self, bridge, direction, name):
        await_that(f"{bridge.name} reports {name} on {direction}", lambda: (topics(bridge)[direction]["obstacle"] or {}).get("name") == name)


class OnePairTest(Tools):
    @classmethod
    def make_world(cls):
        return StoringWorld(servers=False)

    def setUp(self):
        self.near, self.far = self.world.pairs[0]

    def publish(self, topic, times=1):
        """Returns when the bridge has judged them."""
        def judged():
            return sum(topics(self.near)["export"]["results"].values())
        before = judged()
        pubsub.flood(self.world.us[0], topic, ["12345678"] * times)
        await_that(f"{topic} is judged", lambda: judged() == before + times)

    def use_rules(self, rules, *bridges):
        def restore():
            self.world.write_policies(RULES)
            self.world.reload(*bridges)
            self.world.await_whole()
        self.addCleanup(restore)
        self.world.write_policies(rules)
        self.world.reload(*bridges)

    def test_topics_shows_links_rules_and_recent_topics(self):
        subscriber = self.subscribe("us.orders.#", "us.orders.#")
        self.publish("orders.secret.card")
        self.publish("orders.Shown", 3)
        subscriber.await_count(3)
        text = self.ctl(self.near, "topics")
        for line in (r"eu +export +- +us\.#, us\.orders\.#|eu +export +- +us\.orders\.#, us\.#", r"eu +import +ws://\S+ .* our cluster has no subscriber",
                     r"eu +export +orders +accept +orders\.", r"orders\.Shown +us\.orders\.Shown +orders +3 +0 +\S+ +passed",
                     r"orders\.secret\.card +- +cards +0 +1 +\S+ +the policy denies the topic"):
            self.assertRegex(text, line)
        self.assertRegex(self.ctl(self.far, "topics", "-l", "us"), r"us +import +orders +accept +us\.orders\.\S+ +1 ")
        found = self.ask(self.near, "topics", "--search", "US.orders.sho")["links"][0]["export"]["topics"]
        self.assertEqual([one["topic"] for one in found], ["orders.Shown"])
        self.assertRegex(self.ctl(self.near, "top", "-n", "1"), r"PUB/s +LOST/s +SERVICES\neu ")

    def test_a_name_gets_its_verdict_without_a_publication(self):
        def verdict(name):
            one = self.ask(self.near, "topics", name)["verdicts"][0]
            return one["direction"], one["rule"], one["as"], one["reason"]
        self.await_obstacle(self.near, "export", "no_interest")
        self.assertEqual(verdict("orders.never"), ("export", "orders", "us.orders.never", "the partner has no subscriber"))
        self.use_rules(RULES.replace('"FAR.**"', '"FAR.news.**"'), self.far)
        self.subscribe("us.orders.#", "us.orders.#")
        self.assertEqual(verdict("orders.never")[3], "")
        self.assertEqual(verdict("news.never")[3], "the partner has no subscriber for it")
        self.assertEqual(verdict("orders.secret.never"), ("export", "cards", None, "the rule rejects it"))
        self.assertRegex(self.ctl(self.near, "topics", "payroll.never"), r"eu +export +reject +default +- +\w+")
        self.assertRegex(self.ctl(self.near, "services", "never.shop"), r"eu +import +accept +shop +eu-never\.shop +-\n")

    def test_wrong_questions(self):
        for bridge, arguments, code, words in ((self.near, ("topics", "-l", "ap"), 1, "there is no link 'ap'"),
                                               (self.near, ("services", "a", "b"), 64, "unexpected argument 'b'"),
                                               (self.near, ("topics", "x" * 5000), 1, "NAME is too long"),
                                               (self.world.us[0], ("topics",), 1, "mpregctl topics: ")):
            with self.subTest(words):
                done = self.world.ctl("--admin", bridge.admin_url, *arguments)
                self.assertEqual((done.returncode, done.stdout), (code, ""))
                self.assertIn(words, done.stderr)

    def test_a_partner_without_rules_is_named(self):
        self.use_rules(RULES[:RULES.index("topics:")], self.far)
        self.await_obstacle(self.near, "import", "partner_has_no_rules")
        self.assertRegex(self.ctl(self.near, "topics"), r"export .* the partner imports no topics\n.*import .* the partner exports no topics")
        self.assertIn("warning link eu: no topic is imported: the partner exports no topics, or its bridge has not joined its cluster > ask", self.findings(self.near))
        self.assertNotIn("warning", self.findings(self.far))

    def test_a_link_that_is_down_is_named(self):
        self.kill(self.far)
        self.await_obstacle(self.near, "export", "link_down")
        self.assertIn("eu: the link is not up", self.ctl(self.near, "services"))

    def test_doctor_reports_that_nobody_carries(self):
        self.kill(self.world.eu[0])
        self.await_obstacle(self.far, "import", "no_carrier")
        self.assertIn("warning link us: no topic is imported: no bridge carries the partner's topics", self.findings(self.far))

    def test_losses_reach_doctor_the_alert_and_the_page(self):
        self.subscribe("us.ticks.#", "us.#")
        self.publish("ticks.fast", 5)
        self.assertEqual(count(self.near, "export", "rate_limited"), 2)
        self.assertRegex(self.ctl(self.near, "topics"), r"eu +export +2 +rate_limited +publish less, or raise limits\.rate")
        self.assertRegex(self.findings(self.near), r"warning link eu has lost publications on export \(2 for this reason since the start\): .* > publish less")
        self.assertRegex(self.findings(self.near), r"; of \d+ accepted in all: \d+ delivered, [1-9]\d* lost, ")
        await_that("the alert fires", lambda: self.near.metric("mpreg_builtin_alerts_firing", rule="publications-lost") == 1)
        self.assertIn("Link eu has lost publications in the last 5m: rate_limited on export", self.near.get("/v1/alerts"))
        self.assertEqual(self.far.metric("mpreg_builtin_alerts_firing", rule="publications-lost"), 0)
        self.assertNotIn("publications", self.findings(self.near, "alerts"))
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(f"{self.near.admin_url}/#/link/eu")
        for text in ("Topics and services", "has lost publications", "the partner wants us.#", "raise limits.rate"):
            browser.await_text(text)
        self.assertEqual(browser.complaints(), [])

    def test_services_shows_records_and_doctor_a_name_conflict(self):
        for node, name, namespace in ((self.world.eu[0], "cache", "local"), (self.world.us[0], "cache", "shop"), (self.world.us[0], "db", "shop")):
            pubsub.register_service(node, name, namespace)
        await_that("the records have arrived", lambda: self.far.link("us")["services"]["import"] == {"passed": 1, "local_name": 1})
        text = self.ctl(self.far, "services")
        self.assertRegex(text, r"us +import +db\.shop +us-db\.shop +us +us +tcp +5432 +192\.0\.2\.7 +shop +passed")
        self.assertRegex(text, r"cache\.shop .* plain +a local service has the same short name")
        self.assertEqual([one["service"] for one in self.ask(self.far, "services", "-S", "us-d")["services"]], ["db.shop"])
        self.assertIn("warning link us: service records held back for a name conflict: 1", self.findings(self.far))
        self.assertRegex(self.ctl(self.near, "policy", "stats", "shop"), r"services\.export +shop +2 +20.*\n.*services\.import +shop +0 +-")

    def test_a_reply_counts_for_no_rule(self):
        with pubsub.Responder(self.world.eu[0], "us.orders.ask"):
            self.world.await_interest("us.orders.#")
            self.assertEqual(pubsub.publish_with_reply(self.world.us[0], "orders.ask", 7)["payload"], 7)
        self.assertEqual({one["direction"] for one in self.ask(self.near, "usage")["topics"]}, {"export"})

    def test_usage_by_rule_adds_up_across_a_reload_and_a_restart(self):
        def used():
            usage = self.ask(self.near, "usage", "--link", "eu")
            self.assertEqual((usage["functions"], usage["links"]), ([], []))
            return [(one["direction"], one["passed"], one["bytes"], one["dropped"]) for one in usage["topics"] if one["rule"] == "news"]
        subscriber = self.subscribe("us.news.#", "us.#")
        self.publish("news.counted", 4)
        (_, _, size, _), = used()
        self.assertGreaterEqual(size, 4 * 10)
        self.world.reload(self.near)
        self.publish("news.counted", 4)
        subscriber.await_count(8)
        self.assertRegex(self.ctl(self.near, "policy", "stats", "news"), r"topics\.export +news +8 +20")
        unused = self.world.ctl("--admin", self.near.admin_url, "policy", "stats", "--never-hit", "1h").stdout
        self.assertRegex(unused, r"topics\.import +gossip +0")
        self.assertNotIn("news", unused)
        self.near.stop()
        with contextlib.closing(sqlite3.connect(self.world.path("us-1-state/state.db"))) as database:
            self.assertEqual(database.execute("SELECT (SELECT count(*) FROM usage), * FROM pragma_user_version").fetchall(), [(0, 1)])
        self.revive(self.near)
        self.world.await_interest("us.#")
        self.publish("news.counted", 12)
        self.assertEqual(used(), [("export", 20, 5 * size, 0)])
        self.assertRegex(self.ctl(self.near, "usage"), r"TOPIC RULE +PUBLICATIONS(.*\n)+eu +export +news +20 +\d+B +0")
        self.assertEqual([self.ask(self.near, "usage", "--link", "ap")[key] for key in ("topics", "streams")], [[], []])
        await_that("all are confirmed", lambda: books(self.near, "news")["waiting"] == 0)
        news = books(self.near, "news")
        stored, = (one for one in self.ask(self.near, "usage")["streams"] if one["rule"] == "news")
        self.assertEqual(stored, {"link": "eu", "rule": "news", **{key: news[key] for key in OUTCOMES}})
        self.assertEqual((news["accepted"], news["delivered"] + news["uncertain"]), (20, 20))
        self.assertRegex(self.ctl(self.near, "usage"), rf"STREAM +DELIVERED(.*\n)+eu +news +{news['delivered']} +0 ")


class FirstSubscriberTest(Tools):
    @classmethod
    def make_world(cls):
        return TopicWorld(servers=False)

    def test_a_subscriber_that_leaves_at_once_is_no_outage(self):
        _, far = self.world.pairs[0]
        subscriber = self.subscribe("us.news.#", "us.#")
        pubsub.publish(self.world.us[0], "news.once", 1)
        subscriber.await_count(1)
        far.get_json("/v1/findings?fresh=1")
        subscriber.close()
        self.await_obstacle(far, "import", "no_interest")
        self.assertEqual([one["cause"] for one in far.get_json("/v1/findings?fresh=1")["findings"] if one["id"].startswith("topics-")], [])


class TwoPairsTest(Tools):
    @classmethod
    def make_world(cls):
        return TopicWorld(pairs=2, servers=False)

    def setUp(self):
        self.carrier = self.world.carrying_pair()[1]
        self.standby = next(far for _, far in self.world.pairs if far is not self.carrier)
        await_that("the sibling answers", lambda: "answers" in self.findings(self.carrier, "siblings"))

    def test_the_carrier_is_named(self):
        self.await_obstacle(self.standby, "import", "not_carrier")
        self.assertIn(f"sibling {self.carrier.url} carries", self.ctl(self.standby, "topics"))
        self.assertRegex(self.ctl(self.carrier, "topics", "--all"), rf"(?s){self.carrier.name} +us +import.*{self.standby.name} +us +import")
        self.assertIn("ok link us carries the topics of us", self.findings(self.carrier))
        self.assertEqual(self.findings(self.standby), "")
        self.assertNotIn("two copies", self.findings(self.carrier, "siblings"))

    def test_doctor_reports_a_sibling_that_cannot_be_reached(self):
        self.kill(self.standby)
        self.assertRegex(self.findings(self.carrier, "siblings"),
                         f"warning {self.standby.name} cannot be asked: .*if it runs, it may carry the topics of us too")


class GroupWorld(TopicWorld):
    """Both bridges of us dial one bridge of eu, whose link has max_bridges."""

    def pair(self, number, more):
        if number == 1:
            self.port = free_port()
            self.make_certificate("eu", "eu-1")
            self.hub = self.bridge("eu-1", "eu", free_port(), [self.eu[0].url], ["{name: us, federation: us, accept: true, max_bridges: 4}"],
                                   link_port=self.port, policies=[self.path("eu-us.yaml")])
        self.make_certificate("us", f"us-{number}")
        return self.bridge(f"us-{number}", "us", free_port(), [self.us[0].url], [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{self.port}"]}}'],
                           policies=[self.path("us-eu.yaml")]), self.hub

    def await_whole(self):
        await_that("two members are up, and one carries", lambda: sorted(
            (link["state"], link["carrying"]) for link in self.hub.get_json("/v1/topics")["links"]) == [("up", False), ("up", True)])


class GroupTest(Tools):
    @classmethod
    def make_world(cls):
        return GroupWorld(pairs=2, servers=False)

    def test_a_link_with_max_bridges_is_shown_once(self):
        hub = self.world.hub
        names = {link["carrying"]: link["name"] for link in self.ask(hub, "topics", "-l", "us")["links"]}
        rows = [line.split()[:3] for line in self.ctl(hub, "topics").splitlines()]
        self.assertEqual([row[0] for row in rows if row[1:] == ["import", "gossip"]], [names[True]])
        self.assertEqual(len(self.ask(hub, "topics", "us.orders.new")["verdicts"]), 2)
        self.assertEqual([link["name"] for link in self.ask(hub, "topics", "-l", "us~2")["links"]], ["us~2"])
        self.assertIn(f"link {names[True]} carries", json.dumps(hub.link(names[False])["topics"]["import"]["obstacle"]))
        pubsub.register_service(self.world.us[0], "db", "shop")
        await_that("both members have the record", lambda: len(hub.get_json("/v1/services")["services"]) == 2)
        self.assertEqual(self.ctl(hub, "services").count("us-db.shop"), 1)

    def test_the_counts_of_a_link_include_a_bridge_that_has_left(self):
        hub = self.world.hub
        subscriber = self.subscribe("us.orders.#", "us.orders.#")
        too_deep = json.loads("[" * 70 + "]" * 70)
        pubsub.flood(self.world.us[0], "orders.new", [too_deep, 1, 2])
        subscriber.await_count(2)
        sender, = (near for near, _ in self.world.pairs if topics(near)["partner"]["carrying"])
        sender.stop()
        self.addCleanup(self.world.await_whole)
        self.addCleanup(sender.start)
        pubsub.publish(self.world.us[0], "orders.new", 3)
        subscriber.await_count(3)
        self.assertRegex(self.ctl(hub, "topics", "--wide"), r"import +ws://\S+ +- +3 +1 ")
