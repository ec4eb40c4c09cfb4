# SPDX-License-Identifier: Apache-2.0
"""An unshare is state: it holds on all siblings, whatever happens to files and bridges, until a share lifts it."""
import contextlib
import fnmatch
import http.client
import http.server
import os
import random
import shutil
import signal
import threading

import pubsub
from hosts import HostsCase
from mpreg import CallError
from test_findings import replace
from test_share_siblings import POLICY, exported
from world import await_that, free_port

SEEDS = range(int(os.environ.get("UNSHARE_SEEDS", "1")))
STEPS = int(os.environ.get("UNSHARE_STEPS", "30"))
TAGS = {"a.get": "public", "a.put": "public", "a.own": "", "b.get": "", "b.put": ""}
PATTERNS = ("a.get", "b.put", "a.*", "b.*", "*.get", "*.*")
RULES = """policy: eu
links: eu
export:
  rules:
    - {id: a, match: {function: 'a.*', tags: {any: public}}, limits: {rate: %d/s}, action: accept}
    - {id: b, match: {function: 'b.*'}, action: accept}
    - {id: probe, match: {function: probe}, action: accept}
"""
ALLOWED = set(TAGS) - {"a.own"}


def matching(pattern):
    return {name for name in (*TAGS, "c.get", "c.put") if fnmatch.fnmatch(name, pattern)}


@contextlib.contextmanager
def failing_page(host, path, status):
    """The URL of a proxy for the host's admin interface that answers one path with an error."""
    class Proxy(http.server.BaseHTTPRequestHandler):
        def answer(self):
            code, body = status, b'{"error": "not now"}'
            if self.path != path:
                with contextlib.closing(http.client.HTTPConnection(host.address, 9180)) as bridge:
                    bridge.request(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))) or None,
                                   {key: value for key, value in self.headers.items() if key != "Host"})
                    reply = bridge.getresponse()
                    code, body = reply.status, reply.read()
            self.send_response(code)
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = answer

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


class UnsharesCase(HostsCase):
    def setUp(self):
        super().setUp()
        self.node = self.world.node("us-node", "us", free_port(), [], [*TAGS.items(), ("probe", "")]).start()
        self.us, self.eu = self.first_bridge("us", seed=self.node.url), self.first_bridge("eu").start()
        self.us.start()
        self.pair(self.eu, self.us, "--import '**'", "--export probe")
        self.write(self.us, 1000)
        self.us.ctl("reload")

    def write(self, host, rate, name=POLICY):
        self.world.write(f"{host.name}/{name}", RULES % rate)

    def add_sibling(self):
        self.second = self.second_bridge(self.us).start()
        self.await_siblings()
        return self.second

    def await_siblings(self):
        for host in (self.us, self.second):
            await_that("the siblings have met", lambda host=host: ["partners" in one for one in host.get_json("/v1/siblings?fresh=1")["bridges"]] == [True] * 2)

    def reached(self):
        """The functions that run when the partner calls all, often enough to use each bridge."""
        before = len(self.world.executed(self.node))
        for name in [*TAGS] * 2:
            with contextlib.suppress(CallError):
                self.eu.node.call(name, 1)
        return set(self.world.executed(self.node)[before:])

    def check(self, names, *hosts, when=""):
        """No other function runs, from the first call on. Each of `hosts` exports these."""
        def has_settled():
            reached = self.reached()
            assert reached <= names, f"{when}: the partner has run {reached - names}"
            return reached == names and all(exported(host) == names | {"probe"} for host in hosts)
        await_that(f"{when}: exactly {sorted(names)} cross", has_settled)


class OneBridgeTest(UnsharesCase):
    def test_it_holds_whatever_the_files_and_policies(self):
        us = self.us

        def holds(when):
            before = us.read(POLICY)
            self.assertIn("the policy file is not changed", us.ctl("unshare eu --export b.put --yes"), when)
            self.check(ALLOWED - {"b.put"}, us, when=when)
            us.ctl("share eu --export b.put")
            self.check(ALLOWED, us, when=when)
            self.assertEqual(us.read(POLICY), before, when)

        self.write(us, 2000, "other.yaml")
        us.ctl("policy apply other.yaml --confirm-within 1h")
        holds("unconfirmed")
        us.ctl("policy confirm")
        holds("applied")
        us.ctl("policy reload")
        for when, name, more in (("a draft", POLICY, "guard: {withdraw_max: 90%}\n"), ("a broken policy", POLICY, "export: [\n"),
                                 ("a broken link", "peers/eu.yaml", "[\n"), ("a broken configuration", "bridge.yaml", "no_such_key: 1\n")):
            text = us.read(name)
            us.append(name, more)
            holds(when)
            self.world.write(f"us-1/{name}", text)

    def test_both_commands_work_with_read_only_files(self):
        us, folder = self.us, self.us.path("peers/eu.d")
        us.ctl("unshare eu --export 'b.*' --yes")
        before = us.read(POLICY)
        os.chmod(folder, 0o555)
        self.addCleanup(os.chmod, folder, 0o755)
        for command, stopped in (("share eu --export 'b.*'", set()), ("unshare eu --export a.get --yes", {"a.get"})):
            said = us.shell(f"{'setpriv --bounding-set -dac_override' * (os.geteuid() == 0)} mpregctl {command}")
            self.assertIn("cannot be written", said)
            self.assertEqual(us.read(POLICY), before)
            self.check(ALLOWED - stopped, us)

    def test_a_stopped_or_frozen_bridge_reads_it_when_it_runs(self):
        us = self.us
        self.write(us, 2000, "other.yaml")
        us.ctl("policy apply other.yaml")
        us.popen.send_signal(signal.SIGSTOP)
        try:
            us.ctl("unshare eu --export 'b.*' --yes", 2)
        finally:
            us.popen.send_signal(signal.SIGCONT)
        await_that("the record is stored and gone", lambda: not [name for name in os.listdir(us.path("state")) if name.startswith("inbox")])
        self.check({"a.get", "a.put"}, us)
        us.kill()
        us.ctl("share eu --export b.get", 2)
        us.ctl("unshare eu --export a.put --yes", 2)
        us.start()
        self.check({"a.get", "b.get"}, us)

    def test_only_its_rule_remains_without_state_and_files_only_stores_nothing(self):
        us = self.us
        us.ctl("unshare eu --export b.put --yes")
        us.stop()
        shutil.rmtree(us.path("state"))
        us.start()
        self.check(ALLOWED - {"b.put"}, us)
        us.ctl("share eu --export b.put")
        self.check(ALLOWED, us)

        us.ctl("unshare eu --export b.get --yes")
        with_copy = us.read(POLICY)
        us.ctl("share eu --export b.get")
        self.world.write(f"us-1/{POLICY}", with_copy)
        us.ctl("reload")
        self.check(ALLOWED, us, when="the rule of a lifted unshare")
        us.ctl("unshare eu --export b.get --files-only")
        us.ctl("reload")
        self.check(ALLOWED - {"b.get"}, us)
        self.write(us, 1000)
        us.ctl("reload")
        self.check(ALLOWED, us)

    def test_a_script_gets_around_no_condition_without_yes(self):
        us = self.us
        before = us.read(POLICY)
        us.ctl("share eu --export 'a.*'", 1)
        us.ctl("unshare eu --export 'a.*' --yes")
        for options, code in (("", 0), ("", 0), ("--yes", 0), ("--force --yes", 0), ("--add-rule", 1)):
            us.ctl(f"share eu --export 'a.*' {options}", code)
            self.assertEqual(us.read(POLICY), before)
        self.check(ALLOWED, us)
        us.ctl("share eu --export 'a.*' --add-rule --yes")
        self.check(set(TAGS), us)

    def test_it_is_shown_with_its_author_and_time(self):
        us = self.us
        us.ctl("unshare eu --export 'b.*' --yes")
        [shown] = us.json("policy show")["unshares"]
        by = f"unshared by {shown['author']} on us-1 at {shown['at']}"
        self.assertRegex(us.ctl("policy show"), rf"eu +export of functions b\.\* +{shown['author']} +us-1")
        self.assertIn(f"reject by rule '{shown['rule']}': {by}", us.shell("mpregctl explain --export eu b.put || true"))
        rules = [(one["rule"], one["reason"]) for one in us.get_json("/v1/policy/rules?link=eu")["rules"]]
        self.assertEqual(rules[:2], [(shown["rule"], by), ("a", None)])
        self.assertNotIn("overrules", us.ctl("reload"))
        self.write(us, 1000)
        self.assertIn(f"an unshare overrules rule 'b' of link eu: the export of functions b.* was {by}", us.ctl("reload"))
        us.ctl("share eu --export b.get")
        records = [one for one in us.get_json("/v1/audit")["records"] if one["action"] == "unshares.change"]
        self.assertEqual({(one["author"], one["subject"], *one["difference"]) for one in records},
                         {(shown["author"], "eu", text) for text in ("unshared for eu: export of functions b.*", "shared again for eu: export of functions b.get")})

    def test_the_guard_is_asked_beside_an_unconfirmed_policy(self):
        us = self.us
        self.world.write("us-1/other.yaml", us.read(POLICY) + "guard: {withdraw_max: 30%}\n")
        us.ctl("policy apply other.yaml --confirm-within 1h")
        self.check(ALLOWED, us)
        us.ctl("unshare eu --export 'b.*' --yes", 1)
        self.check(ALLOWED, us)
        us.ctl("unshare eu --export 'b.*' --yes --force")
        us.ctl("policy rollback")
        self.check({"a.get", "a.put"}, us)

    def test_an_edited_copy_is_a_rule_of_its_own(self):
        us = self.us
        us.ctl("unshare eu --export b.put --yes")
        with_copy = us.read(POLICY)
        self.assertRegex(with_copy, r"\n    # Copy of a stored unshare.*\n    - .*unshared-b-put")
        [rule] = [one["rule"] for one in us.json("policy show")["unshares"]]
        digests = set()

        def reload(names, stopped):
            self.world.write(f"us-1/{POLICY}", with_copy.replace("function: b.put", f"function: {names}"))
            us.ctl("reload")
            self.check(ALLOWED - stopped, us, when=names)
            digests.update(us.get_json("/v1/siblings?fresh=1")["bridges"][0]["partners"]["eu"]["policy"])

        reload("[b.put, b.get]", {"b.put", "b.get"})
        self.assertEqual([one["rule"] for one in us.get_json("/v1/policy/rules?link=eu")["rules"]].count(rule), 2)
        self.assertIn(f"reject by rule '{rule}'", us.shell("mpregctl explain --export eu b.get || true"))
        reload("b.put", {"b.put"})
        us.ctl("share eu --export b.put")
        self.assertEqual(us.read(POLICY), RULES % 1000)
        reload("b.put", set())
        reload("b.get", {"b.get"})
        reload("b.put, tags: {none: public}", {"b.put"})
        self.assertEqual(len(digests), 4)

    def test_no_test_or_assert_rests_on_a_copy(self):
        us = self.us
        us.ctl("unshare eu --export 'b.*' --yes")
        with_copy = us.read(POLICY)
        for verb, check in (("prove", "assert: [never: {export: {function: b.put}}]\n"),
                            ("test", "tests: [{name: closed, export: {function: b.put}, expect: {action: reject}}]\n")):
            self.world.write(f"us-1/{POLICY}", with_copy + check)
            self.assertRegex(us.ctl("reload", 1), "does not hold|'closed' fails")
            self.assertRegex(us.shell(f"mpregctl policy {verb} {POLICY} && echo PASSED || true"), "^(?!(?s:.*)PASSED)")
        self.assertIn("accept by rule 'b'", us.ctl(f"policy explain {POLICY} export function=b.put"))
        self.world.write(f"us-1/{POLICY}", with_copy + "assert: [always: {export: {function: b.put}}]\n")
        us.ctl("reload")
        us.ctl("unshare eu --export b.put --yes")
        self.assertIn("unshared-b-put", us.read(POLICY))
        self.check({"a.get", "a.put"}, us)

    def test_force_adds_no_rule_and_a_share_without_effect_fails(self):
        us = self.us
        before = us.read(POLICY)
        us.ctl("unshare eu --export '**' --yes --force")
        us.ctl("share eu --export c.get")
        self.assertNotIn("warning", us.ctl("share eu --export '**' --yes --force"))
        self.assertEqual(us.read(POLICY), before)
        self.check(ALLOWED, us)
        us.ctl("share eu --export c.get")
        self.assertIn("c.get", us.read(POLICY))
        self.assertRegex(us.ctl("unshare eu --export c.put --yes"), "^Not exported .*no function has such a name")
        us.ctl("share eu --export c.put")
        self.assertIn("--add-rule", us.ctl("share eu --export c.put", 1))

    def test_a_frozen_bridge_is_left_no_draft(self):
        us = self.us
        us.popen.send_signal(signal.SIGSTOP)
        try:
            us.ctl("unshare eu --export b.put --yes", 2)
        finally:
            us.popen.send_signal(signal.SIGCONT)
        await_that("it is read", lambda: us.json("policy show")["unshares"])
        us.ctl("share eu --export c.get")
        self.check(ALLOWED - {"b.put"}, us)

    def test_a_command_that_cannot_read_the_unshares_says_so(self):
        us = self.us
        us.ctl("unshare eu --export b.put --yes")
        with failing_page(us, "/v1/unshares", 500) as admin:
            for command in ("unshare eu --export b.get --yes", "share eu --export b.put"):
                self.assertIn("unshares are unknown", us.ctl(f"{command} --admin {admin} --token-file token", 2))
        self.check({"a.get", "a.put"}, us)
        with failing_page(us, "/v1/unshares", 404) as admin:
            us.ctl(f"share eu --export b.get --admin {admin} --token-file token")
        us.stop()
        os.chmod(us.path("state"), 0o500)
        self.addCleanup(os.chmod, us.path("state"), 0o700)
        limited = "setpriv --bounding-set -dac_override" * (os.geteuid() == 0)
        self.assertIn("unshares are unknown", us.shell(f"{limited} mpregctl unshare eu --export a.get --yes", 2))

    def test_a_backup_has_the_unshares_that_wait_for_a_stopped_bridge(self):
        us = self.us
        us.stop()
        us.ctl("unshare eu --export b.put --yes", 2)
        self.write(us, 1000)
        us.ctl("backup ../backup")
        shutil.rmtree(us.path("state"))
        us.ctl("restore ../backup --force")
        us.start()
        self.check(ALLOWED - {"b.put"}, us)

    def test_a_refused_restore_leaves_nothing_for_the_next_start(self):
        us = self.us
        us.append("bridge.yaml", "memory_max: ${MEMORY:-1GiB}\n")
        us.ctl("unshare eu --export b.put --yes")
        us.ctl("backup ../backup")
        us.stop()
        us.environment = {"MEMORY": "much"}
        us.ctl("restore ../backup --force", 1)
        self.assertEqual([name for name in os.listdir(us.path("state")) if name.startswith("inbox")], [])

    def test_peering_again_names_the_unshares_that_stay(self):
        us, eu = self.us, self.eu
        us.ctl("unshare eu --export 'b.*' --yes")
        us.ctl("peer remove eu")
        eu.ctl("peer remove us")
        stays = "export of functions b.* stays unshared for eu"
        self.assertIn(stays, us.ctl("peer invite eu --export 'b.*' --out ../again"))
        eu.shell("mpregctl peer accept ../again --import '**' --out ../answer")
        self.assertIn(stays, us.ctl("peer accept ../answer"))

    def test_a_hub_names_the_unshare_that_still_stops_a_transit(self):
        eu = self.eu
        self.pair(self.first_bridge("ap").start(), eu, "--import '**' --prefix eu.")
        eu.node.await_knows("b.get")
        self.world.write("eu-1/peers/ap.d/policy.yaml",
                         "{policy: ap, links: ap, export: {rules: [{id: on, match: {origin: us}, transit: true, action: accept}]}}")
        eu.ctl("reload")
        for stopped, shared in (("--export 'b.*'", "--transit us"), ("--transit us", "--export b.get")):
            eu.ctl(f"unshare ap {stopped} --yes")
            said = eu.ctl(f"share ap {shared}")
            self.assertIn("unless still unshared", said)
            self.assertIn(f"until you share {stopped}", said)
            self.assertNotIn("warning", eu.ctl(f"share ap {stopped}"))

    def test_a_hub_refuses_to_export_an_import_without_transit(self):
        eu = self.eu
        self.pair(self.first_bridge("ap").start(), eu, "--import '**' --prefix eu.")
        eu.node.await_knows("b.get")
        before = eu.read("peers/ap.d/policy.yaml")
        self.assertIn("use --transit us", eu.ctl("share ap --export b.get", 1))
        self.assertEqual(eu.read("peers/ap.d/policy.yaml"), before)
        self.assertRegex(eu.ctl("share ap --export '*.*'"), "(?s)only of our own cluster.*use --transit us")


class TwoBridgesTest(UnsharesCase):
    def test_new_and_absent_siblings_learn_it(self):
        us = self.us
        us.ctl("unshare eu --export b.put --yes")
        self.write(us, 1000)
        us.ctl("reload")
        second = self.add_sibling()
        self.check(ALLOWED - {"b.put"}, us, second)
        second.kill()
        self.assertIn("mpregctl unshare eu --yes --export b.get", us.ctl("unshare eu --export b.get --yes", 2))
        second.start()
        self.check({"a.get", "a.put"}, us, second)
        self.await_siblings()
        self.assertEqual(us.get_json("/v1/siblings?fresh=1")["differences"], [])
        self.assertNotIn("differs", second.ctl("share eu --export b.get"))
        self.assertIn("unshared-b-get", us.read(POLICY))
        self.check(ALLOWED - {"b.put"}, us, second)

    def test_a_new_sibling_has_it_before_it_meets_another(self):
        us = self.us
        us.ctl("unshare eu --export b.put --yes")
        self.write(us, 1000)
        us.ctl("reload")
        second = self.second_bridge(us)
        us.stop()
        self.check(ALLOWED - {"b.put"}, second.start())

    def test_a_sibling_stops_topics_services_and_imports_too(self):
        us, eu = self.us, self.eu
        us.ctl("share eu --export-topic 'news.*' --export-service '*.shop' --import math.add")
        eu.ctl("share us --import-topic 'news.*' --import-service '*.shop' --export math.add")
        second = self.add_sibling()
        subscriber = self.enterContext(pubsub.Subscriber(eu.node, "news.*"))
        pubsub.register_service(self.node, "db", "shop", ttl_seconds=3600)

        def await_topic(topic):
            number = len(subscriber.messages)
            await_that(f"{topic} arrives", lambda: (pubsub.publish(self.node, topic, topic), topic in subscriber.payloads()[number:])[1])

        def await_others(cross):
            await_that(f"the others cross: {cross}", lambda: (bool(pubsub.list_services(eu.node)), self.node.knows("math.add")) == (cross, cross))

        await_topic("news.open")
        await_others(True)
        options = "--export-topic news.secret --export-service db.shop --import math.add"
        self.assertEqual([(one["bridge"], one["result"]) for one in second.json(f"unshare eu {options} --yes")["siblings"]], [("us-1", "done")])
        second.kill()
        await_topic("news.open")
        pubsub.publish(self.node, "news.secret", "news.secret")
        await_topic("news.last")
        self.assertNotIn("news.secret", subscriber.payloads())
        await_others(False)
        us.ctl(f"share eu {options}")
        await_topic("news.secret")
        await_others(True)

    def disturb(self, draw, host, backups):
        """One of the commands and events that must neither end an unshare nor begin one."""
        def restart(meanwhile=lambda: None):
            host.kill()
            meanwhile()
            host.start()
            self.await_siblings()

        def run(command):
            host.shell(f"mpregctl {command} || true")

        def restore():
            run(f"restore {draw.choice(backups[host.name])} --force")

        def back_up():
            name = f"../{host.name}.{len(backups[host.name])}"
            host.ctl(f"backup {name}")
            backups[host.name].append(name)

        def apply():
            self.write(host, draw.randrange(1000, 9999), "other.yaml")
            run("policy apply other.yaml" + draw.choice(("", " --confirm-within 1h")))

        name, action = draw.choice((
            ("an older file", lambda: (self.write(host, 1000), run("reload"))), ("a draft", lambda: replace(host, POLICY, "/s", "0/s")),
            ("reload", lambda: run("reload")), ("policy reload", lambda: run("policy reload")), ("apply", apply),
            ("confirm", lambda: run("policy confirm")), ("rollback", lambda: run("policy rollback")), ("sync", lambda: run("sync --force")),
            ("cache", lambda: run("share eu --export 'b.*' --cache off")), ("peer", lambda: run("peer accept ../invitation --export '**'")),
            ("backup", back_up), ("restart", restart), ("restore", lambda: restart(restore))))
        action()
        return name

    def test_drawn_commands_change_what_crosses_only_as_the_model_says(self):
        hosts = (self.us, self.add_sibling())
        backups = {host.name: [f"../{host.name}.0"] for host in hosts}
        for host in hosts:
            host.ctl(f"backup {backups[host.name][0]}")
        model = {}  # pattern: the names that its unshare still stops
        for seed in SEEDS:
            draw, steps = random.Random(seed), []
            for _ in range(STEPS):
                host, kind, pattern = draw.choice(hosts), draw.random(), draw.choice(PATTERNS)
                including = [one for one in model if matching(pattern) <= matching(one)]
                if kind < 0.25:
                    steps.append(f"{host.name}: unshare {pattern}")
                    host.ctl(f"unshare eu --export '{pattern}' --yes")
                    model[pattern] = matching(pattern)
                elif kind < 0.55 and any(model[one] & matching(pattern) for one in including):
                    steps.append(f"{host.name}: share {pattern}")
                    for _ in range(draw.randrange(1, 3)):
                        host.ctl(f"share eu --export '{pattern}' --yes")
                    model = {one: names - matching(pattern) if one in including else names for one, names in model.items() if one != pattern}
                else:
                    steps.append(f"{host.name}: {self.disturb(draw, host, backups)}")
                self.check(ALLOWED.difference(*model.values()), *hosts, when=f"seed {seed}, {steps}")
