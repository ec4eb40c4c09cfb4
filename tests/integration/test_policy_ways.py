# SPDX-License-Identifier: Apache-2.0
"""`mpregctl policy prove` follows topics and services over several federations, and compares the ways of topics."""
import json

from case import PolicyCase

ALL = "{id: all, action: accept}"
PASS = "{id: pass, transit: true, action: accept}"
KEEP = "{id: kept, keep: {for: 1h}, action: accept}"
KEEP_PASS = "{id: pass, transit: true, keep: {for: 1h}, action: accept}"
OUT = "{id: out, match: {topic: ['orders.**', 'prices.**', 'news.*']}, action: accept}"

# The rules of each (federation, partner, direction): us reaches ap through h1 and through h2.
DIAMOND = {("us", "h1", "export"): OUT, ("h1", "us", "import"): ALL, ("h1", "ap", "export"): PASS, ("ap", "h1", "import"): ALL,
           ("us", "h2", "export"): OUT, ("h2", "us", "import"): ALL, ("h2", "ap", "export"): PASS, ("ap", "h2", "import"): ALL}
DIRECT = {("us", "ap", "export"): OUT, ("ap", "us", "import"): ALL}
ONLY_ORDERS = "{id: pass, match: {topic: 'orders.**'}, transit: true, action: accept}"

# The changes to DIAMOND, each finding as (finding, start of the topic, way, other way), and words of the first one.
FINDINGS = (
    ({}, [], ""),
    (DIRECT, [], ""),
    ({("h2", "ap", "export"): ONLY_ORDERS}, [("does_not_arrive", "prices", ["h1"], ["h2"]), ("does_not_arrive", "news", ["h1"], ["h2"])],
     "export rule 'default' of h2 rejects it. Either path may be in use"),
    ({("h1", "ap", "export"): "{id: held, match: {topic: 'orders.eu.*'}, action: reject}, " + PASS},
     [("does_not_arrive", "orders", ["h2"], ["h1"])], "topic orders.eu."),
    ({("us", "h2", "export"): ONLY_ORDERS, ("us", "h1", "export"): ONLY_ORDERS, ("h2", "us", "import"): "{id: typo, match: {topic: 'order.**'}, action: accept}"},
     [("does_not_arrive", "orders", ["h1"], ["h2"])], "import rule 'default' of h2"),
    ({**DIRECT, ("ap", "us", "import"): "{id: some, match: {topic: ['orders.**', 'news.**']}, action: accept}"},
     [("does_not_arrive", "prices", ["h1"], []), ("does_not_arrive", "prices", ["h2"], [])], "used first, so the topic does not arrive"),
    ({**DIRECT, ("ap", "h2", "import"): "{id: some, match: {topic: ['orders.**', 'news.**']}, action: accept}"},
     [("does_not_arrive", "prices", [], ["h2"])], "after a failure"),
    ({("h2", "ap", "export"): "{id: eu, match: {topic: 'news.{t}'}, set: {topic: 'us.news.{t}'}, transit: true, action: accept}, " + PASS},
     [("renamed", "news", ["h1"], ["h2"])], "but through h2 as us.news."),
    ({("h2", "us", "import"): "{id: in, match: {topic: '{t**}'}, set: {topic: 'x.{t}'}, action: accept}",
      ("ap", "h2", "import"): "{id: in, match: {topic: 'x.{t**}'}, set: {topic: '{t}'}, action: accept}"}, [], ""),
    ({("us", "h1", "export"): ONLY_ORDERS, ("h1", "us", "import"): "{id: in, match: {topic: 'orders.{t**}'}, set: {topic: 'a.{t}'}, action: accept}",
      ("us", "h2", "export"): "{id: out, match: {topic: 'orders.{t**}'}, set: {topic: 'mpreg.{t}'}, action: accept}"},
     [("does_not_arrive", "orders", ["h1"], ["h2"])], "export rule 'reserved' of us"),
    ({("h2", "ap", "export"): ALL}, [], ""),
    ({**DIRECT, ("us", "h2", "export"): KEEP, ("h2", "us", "import"): KEEP, ("h2", "ap", "export"): KEEP_PASS, ("ap", "h2", "import"): KEEP},
     [("keep_unused", None, ["h2"], []), ("does_not_arrive", "x", ["h2"], [])], "the direct link is used first and has no keep"),
    ({("us", "ap", "export"): OUT, ("ap", "us", "import"): KEEP},
     [("keep_partial", "orders", [], None), ("pinned", None, [], ["h1"]), ("pinned", None, [], ["h2"])], "missing in export rule 'out' of us."),
    ({("ap", "h2", "import"): "{id: own, match: {origin: h2}, keep: {for: 1h}, action: accept}"}, [], ""),
    ({("us", "h2", "export"): KEEP, ("h2", "us", "import"): KEEP, ("h2", "ap", "export"): KEEP_PASS, ("ap", "h2", "import"): KEEP},
     [("pinned", None, ["h2"], ["h1"])], "topics come only through h2. They do not come through h1"),
    ({("us", "h1", "export"): ONLY_ORDERS, ("h1", "ap", "export"): KEEP_PASS, ("ap", "h1", "import"): KEEP},
     [("keep_partial", "orders", ["h1"], None), ("pinned", None, ["h1"], ["h2"]),
      ("does_not_arrive", "prices", ["h2"], ["h1"]), ("does_not_arrive", "news", ["h2"], ["h1"])],
     "missing in export rule 'pass' of us, import rule 'all' of h1."),
)


class WaysTest(PolicyCase):
    def files(self, rules, section="topics", more=""):
        return [self.write(f"policy: p\nfederation: {own}\nlinks: {far}\n{section}: {{{direction}: {{rules: [{text}]}}}}\n"
                           + (more if own == "us" else ""), f"{own}-{far}.yaml") for (own, far, direction), text in rules.items()]

    def lines(self, code, files):
        return [json.loads(line) for line in self.ctl(code, "prove", "-o", "json", *files).stdout.splitlines()]

    def test_findings_of_two_ways(self):
        for changes, expected, words in FINDINGS:
            with self.subTest(changes):
                found = [line for line in self.lines(0, self.files(DIAMOND | changes)) if "finding" in line]
                self.assertEqual([(one["finding"], one["topic"] and one["topic"].split(".")[0], one["way"], one["other_way"])
                                  for one in found], expected)
                self.assertIn(words, found[0]["text"] if found else "")

    def test_keep_for_two_partners_with_one_origin_is_refused(self):
        files = self.files(DIAMOND | {("ap", "h1", "import"): KEEP, ("ap", "h2", "import"): KEEP})
        self.assertRegex(self.ctl(1, "prove", *files).stdout, "(?m)^refused: from us to ap, .*through h1.*through h2.*twice")

    def test_a_name_is_followed_through_renames_and_never_becomes_a_barred_one(self):
        for noun, last, name in (("topic", "a.{t}", "a.db"), ("topic", "mpreg.{t}", None), ("service", "{t}.c", "db.c"), ("service", "{t}", None)):
            files = self.files({
                ("us", "h1", "export"): f"{{id: out, match: {{{noun}: db.shop}}, action: accept}}",
                ("h1", "us", "import"): f"{{id: in, match: {{{noun}: '{{t**}}'}}, set: {{{noun}: 'us-{{t}}'}}, action: accept}}",
                ("h1", "ap", "export"): "{id: pass, match: {origin: us}, transit: true, action: accept}",
                ("ap", "h1", "import"): f"{{id: in, match: {{{noun}: 'us-{{t}}.shop'}}, set: {{{noun}: '{last}'}}, action: accept}}",
            }, f"{noun}s", "assert: [only: h1]\n")
            with self.subTest(noun, last=last):
                only, *ways = self.lines(0 if name is None else 1, files)
                (way,) = [one for one in ways if (one.get("section"), one["from"], one["to"]) == (f"{noun}s", "us", "ap")]
                self.assertIs(way["passes"], name is not None)
                self.assertEqual([step[noun] for step in way["steps"]], ["db.shop", "us-db.shop", "us-db.shop", name] if name else [])
                self.assertEqual(only["counterexample"], name and f"export {noun}=db.shop")
                self.assertIn("exports to 'h1' is passed on to 'ap': 'db.shop'", self.ctl(2, "check", *files).stdout)
