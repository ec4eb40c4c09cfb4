# SPDX-License-Identifier: Apache-2.0
"""Rules with `cache`, between nodes and between MPREG servers, real ones if REFERENCE is set. eu calls what us exports."""
import json
import re
import unittest
from contextlib import closing

import mpreg
import pubsub
import task_pages
from browser import Browser
from topic_world import StoringWorld
from world import await_that

RULES = """\
export:
  rules:
    - {id: prices, match: {function: "job.{op}"}, set: {function: "OWN.{op}"}, action: accept,
       cache: {for: 1h, stale: 2h, purge_on: prices.changed}}
import: {rules: [{id: far, match: {function: "FAR.*"}, cache: {for: 30m, stale: 1h}, action: accept}]}
"""


class CacheWorld(StoringWorld):
    def bridge(self, name, *arguments, more="", **options):
        return super().bridge(name, *arguments, more=f"{more}access_log: {{file: {name}.access}}\n", **options)

    def await_whole(self):
        for members, bridge, far in zip((self.us, self.eu), self.pairs[0], ("eu", "us")):
            bridge.await_fact("bridge.ready")
            bridge.await_connected([*members, bridge])
            if hasattr(members[0], "await_offers"):
                members[0].await_offers(bridge, f"{far}.same")
            else:
                members[0].await_knows(f"{far}.same")
            await_that("the member knows the subscription", lambda member=members[0], bridge=bridge: any(
                entry["node_id"] == bridge.url and entry["patterns"] for entry in pubsub.subscriptions(member)))


class CacheTest(unittest.TestCase):
    def begin(self, servers, rules=RULES):
        self.world = CacheWorld(servers=servers, rules=rules, more="leave_time: 0s\n")
        self.addCleanup(self.world.close)
        self.owner, self.caller = self.world.pairs[0]
        # Each handshake purges the rules with purge_on.
        await_that("the owner and its member have dialed each other", lambda: all(
            node["dialed"] and node["inbound"] for node in self.owner.get_json("/v1/status")["cluster"]["nodes"]))

    def ctl(self, bridge, *arguments):
        result = self.world.ctl("--admin", bridge.admin_url, "--token-file", self.world.token_file, *arguments)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def read(self, value):
        self.assertEqual(self.world.eu[0].call("us.same", value), value)
        return self.world.executed(self.world.us[0]).count("job.same")

    def await_stored(self, count):
        await_that(f"eu has {count} answers", lambda: self.caller.link("us")["cache"]["answers"] == count)

    def purge(self, bridge, link):
        """A busy machine can make the link silent for a moment. The command then says that the purge waits."""
        def probe():
            done = self.world.ctl("--admin", bridge.admin_url, "--token-file", self.world.token_file, "cache", "purge", link)
            return done.returncode == 0 and done.stdout
        return await_that("a purge meets a working link", probe)

    def check_hits_and_purges(self, servers):
        self.begin(servers)
        self.assertEqual([self.read(value) for value in (1, 1, 2, 1, 2)], [1, 1, 2, 2, 2])
        self.assertEqual([self.read({"error": "no"}) for _ in range(2)], [3, 4])
        pubsub.publish(self.world.us[0], "prices.changed", 1)
        self.await_stored(0)
        self.assertEqual([self.read(1), self.read(1)], [5, 5])
        self.assertEqual(self.purge(self.owner, "eu"),
                         "us-1: link eu: stored answers dropped: 0; functions purged at the partner: " + ("3\n" if servers else "1\n"))
        self.await_stored(0)
        self.assertEqual(self.read(1), 6)
        self.assertIn("stored answers dropped: 1;", self.ctl(self.caller, "cache", "purge", "us"))
        self.assertEqual(self.read(1), 7)
        self.owner.kill()
        await_that("the link is not up", lambda: self.caller.link("us")["state"] != "up")
        self.assertEqual(self.read(1), 7)

    def test_hits_and_purges_between_nodes(self):
        self.check_hits_and_purges(servers=False)

    def test_hits_and_purges_between_servers(self):
        self.check_hits_and_purges(servers=True)

    def check_lost_provider(self, servers):
        self.begin(servers, RULES.replace("for: 30m", "for: 0s"))
        self.assertEqual(self.read(1), 1)
        self.world.us[0].kill()
        for bridge in (self.owner, self.caller):
            await_that("the bridge misses the function", lambda bridge=bridge: "is gone after" in bridge.get("/v1/findings"))
        self.assertEqual(self.world.eu[0].call("us.same", 1), 1)

    def test_reads_outlive_their_only_provider(self):
        self.check_lost_provider(servers=False)
        self.assertIn("its provider is gone", self.caller.get("/v1/findings"))

    def read_in_an_outage_with_two_bridges(self):
        """Only one bridge has the answer. Returns the replies to ten reads."""
        self.world = CacheWorld(servers=False, pairs=2, rules=RULES, more="leave_time: 0s\nresume_window: 0s\n")
        self.addCleanup(self.world.close)
        owners, callers = zip(*self.world.pairs)
        for caller in callers:
            caller.await_connected([*self.world.eu, *callers])
            await_that("it has the import", lambda caller=caller: caller.link("us")["state"] == "up" and "us.same" in caller.get("/v1/functions?side=imported"))
        self.assertEqual(self.read(1), 1)
        for owner in owners:
            owner.kill()
        await_that("both links are down", lambda: all(caller.link("us")["state"] != "up" for caller in callers))
        with mpreg.Client(self.world.eu[0].url) as client:
            return [client.next_answer() for _ in [client.begin_call("us.same", 1) for _ in range(10)]]

    def test_either_sibling_gives_the_answer_that_one_has(self):
        self.assertEqual([list(reply["r"].values()) for reply in self.read_in_an_outage_with_two_bridges()], [[1]] * 10)

    def test_a_sibling_passes_a_purge_on(self):
        """Each caller has a link to one owner, so only its sibling can bring the purge of the other."""
        topics = "topics: {export: {rules: [{id: t, match: {topic: OWN.news}, action: accept}]}, import: {rules: [{id: t, match: {topic: FAR.news}, action: accept}]}}\n"
        self.world = CacheWorld(servers=False, pairs=2, rules=RULES + topics, more="leave_time: 0s\n")
        self.addCleanup(self.world.close)
        owners, callers = zip(*self.world.pairs)
        await_that("the first caller has an answer", lambda: self.read(1) and (callers[0].link("us")["cache"] or {}).get("answers"))
        owners[0].kill()
        await_that("its link is down", lambda: callers[0].link("us")["state"] != "up")
        self.assertEqual(callers[0].link("us")["cache"]["answers"], 1)
        await_that("it has ended", lambda: pubsub.publish(self.world.us[0], "prices.changed", 1) and not callers[0].link("us")["cache"]["answers"])

    def test_each_topic_of_a_list_purges(self):
        self.begin(servers=False, rules=RULES.replace("prices.changed", "[prices.changed, stock.changed]"))
        for count, topic in enumerate(("prices.changed", "stock.changed"), 1):
            self.assertEqual(self.read(1), count)
            pubsub.publish(self.world.us[0], topic, 1)
            self.await_stored(0)
        self.assertIn("purge_on prices.changed or stock.changed", self.ctl(self.owner, "explain", "--export", "eu", "job.same"))
        for keys in ("cache: {for: 1s, purge_on: 'a, b'}", "set: {function: 'a, b'}"):
            draft = self.world.write("draft.yaml", f"policy: a\nlinks: b\nexport: {{rules: [{{id: a, match: {{function: c}}, {keys}, action: accept}}]}}\n")
            checked = self.world.ctl("policy", "check", draft)
            self.assertIn("is read as one name", checked.stdout + checked.stderr)

    def test_the_tools_say_why_an_answer_is_not_stored_and_both_ledgers_count_hits(self):
        self.begin(servers=False)
        self.assertEqual([self.read({"error": error}) for error in (False, False, False, "no")], [1, 1, 1, 2])
        self.assertRegex(self.ctl(self.caller, "explain", "--import", "us", "us.same"), r"not stored +error: ")
        self.assertEqual(self.caller.link("us")["cache"]["not_stored"], {"error": 1})
        await_that("usage has the reason", lambda: re.search(r"NOT STORED\nus +us.same .* 1 error", self.ctl(self.caller, "usage")))
        self.assertEqual([bridge.get_json("/v1/ledger")["functions"][0]["calls"] for bridge in (self.caller, self.owner)], [4, 4])

    def test_each_tool_shows_the_cache(self):
        self.begin(servers=False)
        with mpreg.Client(self.world.eu[0].url) as client:
            for _ in [client.begin_call("us.same", 1) for _ in range(50)]:
                self.assertFalse(client.next_answer()["error"])
        self.assertEqual(self.read(1), 1)
        self.assertRegex(self.ctl(self.caller, "trace", "--url", self.world.eu[0].url, "us.same", "1"), r"cache: hit, age \S+, saved \S+")
        figures = self.caller.link("us")["cache"]
        self.assertEqual((figures["hits"] + figures["shared"], figures["misses"]), (51, 1))
        self.assertEqual(self.caller.metric("mpreg_cache_calls_total", result="hit"), figures["hits"])
        self.assertGreater(self.caller.metric("mpreg_cache_saved_seconds_total"), 0)
        [row] = await_that("usage has them", lambda: [one for one in json.loads(self.ctl(self.caller, "usage", "-o", "json"))["cache"]
                                                      if one["hits"] == figures["hits"]])
        self.assertEqual((row["link"], row["function"], row["shared"], row["misses"]), ("us", "us.same", figures["shared"], 1))
        self.assertRegex(self.ctl(self.caller, "usage"), rf"CACHED FUNCTION +HITS.*\nus +us.same +{row['hits']} +0 ")
        with closing(Browser()) as browser:
            browser.open(f"{self.caller.admin_url}/#/link/us")
            browser.await_text(f"{figures['hits']} hits, 0 stale, {figures['shared']} shared, 1 misses")
            browser.await_text("Time saved by the cache")
            browser.await_text("Answers not stored")

        def uses():
            with open(self.world.path("eu-1.access"), encoding="utf-8") as file:
                return [json.loads(line)["cache"] for line in file if line.endswith("\n")]
        await_that("the access log has them", lambda: uses().count("hit") == figures["hits"] and uses().count("miss") == 1)

        self.assertRegex(self.ctl(self.caller, "explain", "--import", "us", "us.same"), r"caching +on: for 30m, stale 1h")
        self.assertRegex(self.ctl(self.owner, "explain", "--export", "eu", "job.same"), r"cache +for 1h, stale 2h, purge_on prices.changed")
        without = "policy: eu-us\nlinks: us\n" + RULES.replace("cache: {for: 30m, stale: 1h}, ", "").replace("OWN", "eu").replace("FAR", "us")
        self.assertIn("alter", self.world.ctl("--admin", self.caller.admin_url, "--token-file", self.world.token_file, "policy", "diff",
                                              self.world.write("without.yaml", without)).stdout)
        self.world.write("eu-us.yaml", without)
        self.world.reload(self.caller)
        self.assertIn("owner consents, but this rule has no cache", self.ctl(self.caller, "explain", "--import", "us", "us.same"))
        self.assertEqual([self.read(1), self.read(1)], [2, 3])

        self.world.write_policies(RULES.replace(",\n       cache: {for: 1h, stale: 2h, purge_on: prices.changed}", ""))
        self.world.reload(self.caller, self.owner)
        await_that("explain names the owner", lambda: "export rule of the function's owner has no cache"
                   in self.ctl(self.caller, "explain", "--import", "us", "us.same"))
        self.assertEqual([self.read(1), self.read(1)], [4, 5])

    def test_a_purge_that_waits_says_so_and_its_topic_is_no_drop(self):
        self.begin(servers=False, rules=RULES + 'topics: {export: {rules: [{id: news, match: {topic: news}, action: accept}]}}\n')
        self.assertEqual(self.read(1), 1)
        pubsub.publish(self.world.us[0], "prices.changed", 1)
        self.await_stored(0)
        self.assertNotIn("prices.changed", self.ctl(self.owner, "topics"))
        self.caller.kill()
        await_that("the link is not up", lambda: self.owner.link("eu")["state"] != "up")
        result = self.world.ctl("--admin", self.owner.admin_url, "--token-file", self.world.token_file, "cache", "purge", "eu")
        self.assertEqual(result.returncode, 2)
        self.assertIn("The purge waits", result.stdout)

    def test_the_rules_of_the_task_page(self):
        exporting, importing = re.findall(r"(?m)^ +- (\{id: .*)$", task_pages.sections("tasks/cache.md")["Set it up"])
        exporting = exporting.replace('"price.*"}', '"job.{op}"}, set: {function: "OWN.{op}"}')
        self.begin(servers=False, rules=f"export: {{rules: [{exporting}]}}\nimport: {{rules: [{importing.replace('price.*', 'FAR.*')}]}}\n")
        self.assertRegex(self.ctl(self.caller, "explain", "--import", "us", "us.same"), r"caching +on: for 10s, stale 1h")

    def test_the_verdict_names_stale_answers(self):
        self.begin(servers=False, rules=RULES.replace("for: 30m", "for: 0s"))
        self.assertEqual([self.read(1), self.read(1)], [1, 2])
        self.owner.kill()
        await_that("the link is not up", lambda: self.caller.link("us")["state"] != "up")
        self.assertEqual(self.read(1), 2)
        await_that("the verdict says so", lambda: "Stale answers of us are being served, up to " in self.caller.get_json("/v1/findings")["verdict"]["text"])
        self.assertIn("ask the owner to start the provider", self.caller.get("/v1/findings"))

        def age():
            return re.search(r"up to (\S+) old", self.caller.get_json("/v1/findings")["verdict"]["text"])[1]
        first = age()
        await_that("the age follows the answers", lambda: self.read(1) == 2 and age() != first)
        self.owner.start()
        self.caller.await_link("us")
        await_that("the finding ends", lambda: "stale-answers" not in self.caller.get("/v1/findings"))
