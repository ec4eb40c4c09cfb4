# SPDX-License-Identifier: Apache-2.0
"""The tools of mpregctl policy, for the sections topics and services."""
import json
import shlex
from typing import Any

from case import PolicyCase

HEAD = "policy: p\nlinks: eu\n"

POLICY = HEAD + """topics:
  export:
    rules:
      - {id: cards, match: {topic: "orders.secret.**"}, action: reject}
      - {id: orders, match: {topic: "orders.{t**}"}, set: {topic: "us.orders.{t}"}, limits: {size: 1KiB}, action: accept}
  import:
    rules:
      - {id: strip, match: {topic: "eu.{t**}"}, set: {topic: "{t}"}, action: accept}
      - {id: own, match: {topic: echo}, action: accept}
services:
  import:
    rules: [{id: db, match: {service: "{n}.shop"}, set: {service: "us-{n}.shop"}, action: accept}]
"""


def rules(section: str, *texts: str) -> str:
    return f"{HEAD}{section}: {{export: {{rules: [{', '.join(texts)}]}}}}\n"


def rule(section: str, keys: str, action: str = "accept") -> str:
    return rules(section, f"{{id: a, {keys}, action: {action}}}")


ERRORS = (
    (rule("topics", "match: {topic: 'a.#'}"), "no wildcard in a policy; write **"),
    (rule("topics", "set: {topic: 'a.#'}"), "no wildcard in a policy; write **"),
    (rule("services", "match: {service: [a.b, '#']}"), "no wildcard in a policy; write **"),
    (rule("topics", "transit: true").replace("export", "import"), "imported topics are never from the own cluster"),
    (rule("services", "transit: true", "reject"), "applies to services in transit anyway"),
    (rule("topics", "origin_header: from"), "origin_header is not allowed on export"),
    (rule("topics", "origin_header: reply_to").replace("export", "import"), "names the topic for replies"),
    (rule("services", "origin_header: from").replace("export", "import"), "unknown key 'origin_header'"),
    (rule("topics", "retry: {on: link_down}"), "use keep"),
    (rule("topics", "keep: {size: 1GiB}"), "'for'"),
    (rule("topics", "keep: {for: 30s}"), "1m"),
    (rule("topics", "keep: {for: 1h, rate: 1/s}"), "the importing side sets the pace"),
    (rule("topics", "keep: {for: 1h}", "reject"), "keep is not allowed in a rejecting rule"),
    (rule("topics", "cache: {for: 1h}"), "unknown key 'cache'"),
    (HEAD + "export: {rules: [{id: a, cache: {stale: 1h}, action: accept}]}\n", "'for'"),
    (HEAD + "export: {rules: [{id: a, cache: {for: 1s, size: 1MiB}, action: accept}]}\n", "cache.size is not allowed on export"),
    (HEAD + "export: {rules: [{id: a, cache: {for: 1s, purge_on: 'a.*'}, action: accept}]}\n", "write the name of one topic"),
    (HEAD + "import: {rules: [{id: a, cache: {for: 1s, purge_on: a}, action: accept}]}\n", "cache.purge_on is not allowed on import"),
    (HEAD + "import: {rules: [{id: a, cache: {for: 1s}, action: reject}]}\n", "cache is not allowed in a rejecting rule"),
    (rule("services", "keep: {for: 1h}"), "unknown key 'keep'"),
    (rule("topics", "match: {tags: {any: a}}"), "unknown key 'tags' in the match of a topic rule"),
    (rule("services", "match: {topic: a}"), "unknown key 'topic' in the match of a service rule"),
    (rule("topics", "limits: {in_flight: 1}"), "unknown key 'in_flight' in the limits of a topic rule"),
    (rule("topics", "limits: {burst: 1}"), "burst needs a rate"),
    (rule("topics", "limits: {size: 0B}"), "reject the topic"),
    (rule("services", "limits: {rate: 1/s}"), "only the record of a service crosses"),
    (rule("services", "replies: true"), "unknown key 'replies'"),
    (rule("topics", "replies: true", "reject"), "replies is not allowed in a rejecting rule"),
    (rule("topics", "set: {topic: '{t}'}"), "no match.topic that captures 't'"),
    (rules("topics", "{id: reserved, action: reject}"), "rule id 'reserved' is reserved"),
    (HEAD + "export: {rules: [{id: a, match: {topic: a}, action: accept}]}", "stand in topics.export"),
    (POLICY + "tests: [{name: t, export: {topic: a, tags: b}, expect: {action: reject}}]", "'tags' does not apply to a topic"),
    (POLICY + "tests: [{name: t, export: {topic: a}, expect: {function: a}}]", "'function' does not apply to a topic"),
    (POLICY + "tests: [{name: t, export: {function: a}, expect: {replies: true}}]", "'replies' does not apply to a function"),
    (POLICY + "tests: [{name: t, export: {topic: a}, expect: {rule: db}}]", "topics.export has no rule 'db'"),
    (POLICY + "assert: [never: {export: {function: a, as: {topic: b}}}]", "'function' does not apply to a topic"),
    (POLICY + "assert: [never: {export: {topic: '**', except: 'a.#'}}]", "no wildcard in a policy; write **"),
)

WARNINGS = (
    (rules("topics", "{id: a, match: {topic: 'x.**'}, action: accept}", "{id: b, match: {topic: 'x.*.z'}, action: accept}"),
     "rule 'a' before it matches all that it does"),
    (rules("services", "{id: a, transit: true, action: accept}", "{id: b, match: {service: a.b}, action: reject}"), "matches everything"),
    (rule("topics", "match: {topic: '**'}"), "this rule accepts everything of the own cluster that no rule"),
    (rule("topics", "transit: true"), "this rule accepts everything that no rule"),
    (rule("topics", "match: {topic: a, path: {includes: [x, y]}}"), "to accept topics in transit, add transit: true"),
    (rule("services", "match: {path: {includes: x, excludes: x}}, transit: true"), "match.path contradict each other"),
    (rules("topics", "{id: a, match: {topic: a, origin: [x, y]}, transit: true, action: accept}", "{id: b, match: {topic: a, origin: x}, transit: true, action: accept}"),
     "rule 'a' before it matches all that it does"),
    (rules("topics", "{id: a, match: {topic: 'a.**'}, transit: true, action: accept}", "{id: b, match: {topic: a.b, origin: x}, action: reject}"), "holds nothing back"),
    (rule("topics", "match: {topic: 'a.{t}'}"), "the capture 't' is not used"),
    (rule("topics", "match: {topic: 'a.>'}", "reject"), "the '>' in 'a.>' matches only itself"),
    (rule("topics", "match: {topic: 'a.*'}, set: {topic: b}"), "several topics get one name"),
    (rule("services", "match: {service: 'a.*'}, set: {service: a.b}"), "several services get one name"),
    (rule("topics", "match: {topic: 'mpreg.**'}"), "'mpreg.**' is reserved"),
    (rule("topics", "match: {topic: a}, set: {topic: mpreg}"), "'mpreg' is reserved"),
)

# Each assert, and the rule that decides its counterexample; None: it holds.
ASSERTS = (
    ("never: {export: {topic: 'orders.secret.**'}}", None),
    ("never: {export: {topic: 'orders.**'}}", "orders"),
    ("never: {export: {as: {topic: '**', except: 'us.**'}}}", None),
    ("never: {import: {as: {topic: 'mpreg.**'}}}", None),
    ("never: {import: {topic: 'e*'}}", "own"),
    ("never: {export: {service: '**'}}", None),
    ("never: {import: {as: {service: 'db.**'}}}", None),
    ("always: {export: {topic: 'orders.**', except: 'orders.secret.**'}}", None),
    ("always: {export: {topic: 'orders.**'}}", "cards"),
    ("always: {export: {topic: 'mpreg.**'}}", "reserved"),
    ("always: {import: {topic: 'eu.*.*'}}", "reserved"),
    ("always: {import: {service: '*.shop'}}", None),
    ("always: {export: {service: '*.shop'}}", "default"),
    ("only: eu", None),
    ("only: ap", "orders"),
)


class SectionsTest(PolicyCase):
    def explained(self, path: str, *question: str) -> Any:
        return json.loads(self.ctl(0, "explain", "-o", "json", path, *question).stdout)

    def test_each_mistake_is_one_error(self) -> None:
        for text, words in ERRORS:
            with self.subTest(words):
                (line,) = self.ctl(1, "check", self.write(text)).stdout.splitlines()
                self.assertIn(words, line)

    def test_warnings(self) -> None:
        for text, words in WARNINGS:
            with self.subTest(words):
                self.assertIn(words, self.ctl(2, "check", self.write(text)).stdout)
        self.ctl(0, "check", self.write(rule("topics", "match: {topic: 'a.*'}, set: {topic: b}, merge: true")))

    def test_included_rules_come_first_and_take_definitions(self) -> None:
        shared = self.write("topics: {export: {rules: [{id: never, match: {topic: '@held'}, action: reject}]}}\n"
                            "services: {import: {rules: [{id: never, match: {service: '@held'}, action: reject}]}}", "shared.yaml")
        path = self.write(POLICY + "include: shared.yaml\ndefine: {held: [orders.x, db.shop]}\n")
        for question in (("export", "topic=orders.x"), ("import", "service=db.shop")):
            self.assertEqual([(step["rule"], step["file"]) for step in self.explained(path, *question)["trace"]], [("never", shared)])

    def test_tests_and_their_coverage(self) -> None:
        path = self.write(POLICY + """tests:
  - {name: a, export: {topic: orders.new}, expect: {topic: us.orders.old, replies: true}}
  - {name: b, import: {topic: eu.mpreg}, expect: {action: reject, rule: reserved}}
  - {name: c, import: {service: db.shop}, expect: {rule: db, service: us-db.shop}}
  - {name: d, export: {function: orders.new}, expect: {rule: default}}
""")
        answer = json.loads(self.ctl(1, "test", "-o", "json", path).stdout)
        self.assertEqual((answer["passed"], answer["coverage"]), (3, 40))
        self.assertEqual(answer["failures"][0]["mismatches"], [
            {"what": "topic", "expected": "us.orders.old", "got": "us.orders.new"}, {"what": "replies", "expected": "true", "got": "false"}])
        self.assertEqual([(one["section"], one["rule"]) for one in answer["uncovered"]],
                         [("topics", "cards"), ("topics", "strip"), ("topics", "own")])
        self.assertIn("no test hits topics.export rule 'cards'", self.ctl(1, "test", path).stdout)

    def test_explain_agrees_with_each_counterexample(self) -> None:
        for text, decides in ASSERTS:
            with self.subTest(text):
                path = self.write(f"{POLICY}assert:\n  - {text}\n")
                proof = json.loads(self.ctl(0 if decides is None else 1, "prove", "-o", "json", path).stdout)
                if decides is not None:
                    self.assertIn(f"by rule '{decides}'", proof["why"])
                    self.assertEqual(self.explained(path, *shlex.split(proof["counterexample"]))["rule"], decides)

    def test_an_export_of_another_origin_needs_transit(self) -> None:
        path = self.write("""policy: p
federation: us
links: eu
export: {rules: [{id: own, match: {function: 'a.*'}, action: accept}, {id: pass, match: {function: a.c}, transit: true, action: accept}]}
tests:
  - {name: origin, export: {function: a.b, origin: ap}, expect: {action: reject}}
  - {name: path, export: {function: a.b, path: [ap]}, expect: {action: reject}}
  - {name: transit, export: {function: a.c, origin: ap}, expect: {rule: pass}}
  - {name: own, export: {function: a.b, origin: us}, expect: {rule: own}}
""")
        self.ctl(0, "test", path)
        self.assertEqual(self.explained(path, "export", "function=a.c", "origin=ap")["rule"], "pass")

    def test_the_tools_follow_origin_and_path(self) -> None:
        policy = rules("topics", "{id: own, match: {topic: 'a.*'}, action: accept}", "{id: not-x, match: {path: {includes: x}}, action: reject}",
                       "{id: pass, match: {topic: 'a.*', origin: ap}, transit: true, action: accept}")
        path = self.write(policy + """tests: [{name: t, export: {topic: a.b, path: [ap, us]}, expect: {rule: pass}}]
assert:
  - always: {export: {topic: 'a.*'}}
  - never: {export: {topic: '**', origin: sa, path: {includes: ap}}}
  - always: {export: {topic: 'a.*', origin: ap}}
""")
        self.ctl(0, "check", path)
        self.ctl(0, "test", self.write(self.ctl(0, "fmt", path).stdout, "formatted.yaml"))
        proofs = [json.loads(line) for line in self.ctl(1, "prove", "-o", "json", path).stdout.splitlines()]
        self.assertEqual([proof["holds"] for proof in proofs], [True, True, False])
        self.assertEqual(self.explained(path, *shlex.split(proofs[2]["counterexample"]))["rule"], "not-x")
        self.assertIn("Rule 'own' lacks transit: true", self.ctl(0, "explain", path, "export", "topic=a.b", "path=sa,us").stdout)

    def test_explain(self) -> None:
        path = self.write(POLICY)
        answer = self.explained(path, "export", "topic=orders.new")
        self.assertEqual((answer["advertisement"], answer["limits"]["size_bytes"]), ({"topic": "us.orders.new", "replies": False}, 1024))
        self.assertEqual([step["failed_on"] for step in answer["trace"]], ["topic", None])
        self.assertIn("accept by rule 'db'\n  service      us-db.shop\n", self.ctl(0, "explain", path, "import", "service=db.shop").stdout)
        for wrong in ("tags=a", "function=a", "service=a.b"):
            self.assertIn("only origin=, path= and at= go with", self.ctl(64, "explain", path, "export", "topic=a", wrong).stderr)

    def test_fmt_keeps_the_verdicts(self) -> None:
        formatted = self.ctl(0, "fmt", self.write(POLICY)).stdout
        path = self.write(formatted)
        self.assertEqual(self.ctl(0, "fmt", path).stdout, formatted)
        self.assertEqual(self.explained(path, "import", "topic=eu.news")["advertisement"], {"topic": "news", "replies": True})
