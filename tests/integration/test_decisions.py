# SPDX-License-Identifier: Apache-2.0
"""An operator's decisions hold: random commands, edits, reloads and restarts of a real bridge, beside a model of docs/reference/state.md.

The model has one rule for reading the files, so a reload must end where a restart would. DECISION_SEEDS="7 8" runs other seeds.
"""
import dataclasses
import json
import os
import random
import shutil
import signal

from partners import PartnersCase
from world import await_that, free_port

FUNCTIONS = ("math.add", "math.square", "text.upper")
NAMES = ("a", "b", "c")
PARTNER = "ap"  # it comes and goes by `mpregctl peer`
STEPS = 100
SETTINGS = {"hold_down": ("0s", "1s"), "keepalive": ("1s", "2s"), "stale_time": ("1m", "2m"), "memory_max": ("128MiB", "1GiB"),
            "dial_timeout": ("1s", "5s"), "resume_window": ("0s", "30s"), "state_max": ("64MiB", "256MiB")}


@dataclasses.dataclass(frozen=True)
class Policy:
    exports: frozenset
    comment: int = 0

    def text(self, link):
        rules = [{"id": name, "match": {"function": name}, "action": "accept"} for name in sorted(self.exports)]
        return json.dumps({"policy": link, "links": link, "export": {"rules": rules}}) + f"\n# {self.comment}\n"


class Model:
    """A link is (name, federation). A version maps each configured link to its policy."""

    def __init__(self, files):
        self.files, self.versions, self.number = files, {1: files}, 1
        self.pending = None
        self.disabled, self.drained = set(), set()

    def newest(self):
        return self.versions[self.number]

    def in_use(self):
        return self.pending or self.newest()

    def commit(self, version):
        before = self.newest()
        self.versions = {number: {link: old.get(link, version[link]) for link in version}
                         for number, old in self.versions.items()}
        self.number += any(link not in before or before[link].exports != version[link].exports for link in version)
        self.versions[self.number] = version
        self.versions.pop(self.number - 10, None)

    def read(self, files):
        def follow(version):
            self.disabled |= {link for link in version if link not in files and version[link] != self.files[link]}
            return {link: version[link] if self.files.get(link) == files[link] else files[link] for link in files}
        self.pending = self.pending and follow(self.pending)
        self.commit(follow(self.newest()))
        self.files = files
        self.drained &= set(files)

    def rollback_target(self):
        older = sorted(self.versions, reverse=True)[1:]
        return next((number for number in older if self.versions[number] != self.newest()), older[0] if older else None)

    def view(self):
        def state(link):
            return "disabled" if link in self.disabled else "drained" if link in self.drained else "down"
        return {"links": {link: (state(link), set(policy.exports)) for link, policy in self.in_use().items()},
                "versions": sorted(self.versions), "pending": self.pending is not None,
                "differs": {link[0] for link, policy in self.in_use().items() if policy != self.files[link]}}


class Decisions(PartnersCase):
    def setUp(self):
        super().setUp()
        node = self.world.node("us-node", "us", free_port(), [], [(name, "") for name in FUNCTIONS])
        node.start().await_fact("node.ready")
        self.us = self.hub(starts=False, state_dir="state", peers_dir="peers", restart_grace="0s",
                           cluster={"cluster_id": "us", "listen": f"ws://127.0.0.1:{free_port()}", "seeds": node.url})
        self.ap = self.bridge("ap-1", None, starts=False, peers_dir="ap-peers")

    def ctl(self, *arguments, codes=(0,)):
        done = self.world.ctl("--admin", self.us.admin_url, "--token-file", self.world.path("token"), *arguments)
        self.assertIn(done.returncode, codes, done.stdout + done.stderr)
        return done.stdout

    def random_policy(self):
        return Policy(frozenset(self.random.sample(FUNCTIONS, self.random.randint(1, 3))), self.random.randrange(2))

    def write_files(self):
        """Returns what the files say."""
        self.us.config["links"] = list(self.links.values())
        self.world.write(f"{self.us.name}.yaml", json.dumps(self.us.config))
        for name in self.links:
            self.world.write(f"{name}.policy", self.policies[name].text(name))
        return {(name, link["federation"]): self.policies[name] for name, link in self.links.items()} | self.partner_files

    def observe(self):
        links = {}
        for link in self.us.get_json("/v1/links")["links"]:
            functions = self.us.get_json(f"/v1/functions?link={link['name']}&side=exported")["functions"]
            seen = (link["state"], {function["source_name"] for function in functions})
            key = (link["name"].split("~")[0], link["federation"])
            links[key] = seen if links.get(key, seen) == seen else "the members differ"
        return {"links": links, "versions": sorted(one["version"] for one in self.us.get_json("/v1/policy/versions")["versions"]),
                "pending": self.us.get_json("/v1/policy")["reload"]["state"] == "confirming",
                "differs": set(self.us.get_json("/v1/status")["state"]["policy_differs"])}

    def check(self):
        """What is closed is closed at once; functions need time to arrive."""
        wanted = self.model.view()
        def probe():
            seen = self.observe()
            for link in seen["links"].keys() & self.model.disabled:
                self.assertNotEqual(seen["links"][link][0], "down", link)
            self.last_seen = seen
            return seen == wanted
        try:
            await_that("the bridge agrees with the model", probe, 10)
        except AssertionError as error:
            self.fail(f"{error}\nsteps: {self.steps[-12:]}\nmodel:  {wanted}\nbridge: {self.last_seen}")

    # ---- Steps

    def edit(self):
        name = self.random.choice(NAMES)
        kind = self.random.choice(("link", "bridge", "bridge", "federation", "key", "order", "policy", "comment", "setting"))
        self.steps.append((kind, name))
        link = self.links.get(name)
        if link is None:
            self.links[name] = self.link(name, federation=name, ca_file="eu-ca.pem", policy=f"{name}.policy")
        elif kind == "link" and len(self.links) > 1:
            del self.links[name]
        elif kind == "bridge":
            link.pop("bridge", None)
            link.pop("max_bridges", None)
            link.update(self.random.choice(({}, {"bridge": "x-1"}, {"bridge": "x-2"}, {"max_bridges": 2}, {"max_bridges": 3})))
        elif kind == "federation":
            link["federation"] = self.random.choice((name, f"{name}2"))
        elif kind == "key":
            link.update([self.random.choice((("frame_max", "2MiB"), ("compression", "off"), ("ca_file", "ap-ca.pem")))])
        elif kind == "order":
            self.links = dict(reversed(self.links.items()))
        elif kind == "policy":
            self.policies[name] = self.random_policy()
        elif kind == "comment":
            self.policies[name] = Policy(self.policies[name].exports, self.random.randrange(1000))
        else:
            key = self.random.choice(sorted(SETTINGS))
            self.us.config[key] = self.random.choice(SETTINGS[key])

    def read_files(self, how):
        for _ in range(self.random.choice((0, 1, 1, 3))):
            self.edit()
        files = self.write_files()
        if how == "reload":
            self.ctl("reload", codes=(0, 2))
        elif how == "HUP":
            count = len(self.us.facts("config.reload_ended"))
            self.us.popen.send_signal(signal.SIGHUP)
            await_that("the reload has ended", lambda: len(self.us.facts("config.reload_ended")) > count)
        else:
            _ = self.us.stop() if how == "TERM" else self.us.kill()
            self.us.start().await_fact("bridge.ready")
            self.model.drained.clear()
        self.assertTrue(self.us.get_json("/v1/policy")["stored"])
        self.model.read(files)

    def peer(self):
        def run(bridge, *arguments):
            done = self.world.ctl("peer", *arguments, "--config", bridge.config_file)
            self.assertIn(done.returncode, (0, 2), done.stdout + done.stderr)
        def card(name):
            return "--authority", self.world.path(f"{name}-ca.pem"), "--out", self.world.path(f"{name}.card")
        if self.partner_files:
            run(self.us, "remove", PARTNER)
            self.partner_files = {}
        else:
            shutil.rmtree(self.world.path("ap-peers"), ignore_errors=True)
            run(self.us, "invite", PARTNER, "--export", "text.*", *card("us"))
            run(self.ap, "accept", self.world.path("us.card"), *card("ap"))
            run(self.us, "accept", self.world.path("ap.card"), "--wait", "0s")
            self.partner_files = {(PARTNER, PARTNER): Policy(frozenset({"text.upper"}), -1)}
        self.model.read(self.write_files())

    def link_verb(self, verb):
        model = self.model
        link = self.random.choice(sorted(model.files))
        self.ctl("link", verb, link[0])
        if verb == "drain":
            model.drained |= {link} - model.disabled
        else:
            model.drained.discard(link)
            model.disabled = model.disabled | {link} if verb == "disable" else model.disabled - {link}

    def apply(self, confirms):
        model = self.model
        link = self.random.choice(sorted(key for key in model.files if key[0] != PARTNER))
        version = model.newest() | {link: self.random_policy()}
        self.ctl("policy", "apply", self.world.write("sent.yaml", version[link].text(link[0])), *(["-c", "1h"] if confirms else []))
        if confirms:
            model.pending = version
        else:
            model.commit(version)

    def rollback(self, by_number):
        model = self.model
        before = model.in_use()
        number = model.rollback_target()
        if model.pending:
            said, model.pending = self.ctl("policy", "rollback"), None
        elif number is None:
            said = self.ctl("policy", "rollback", codes=(1,))
        else:
            number = self.random.choice(sorted(model.versions)[:-1]) if by_number else number
            said = self.ctl("policy", "rollback", *([str(number)] if by_number else []))
            model.commit(model.versions[number])
        for link, policy in model.in_use().items():
            for sign, names in (("+", policy.exports - before[link].exports), ("-", before[link].exports - policy.exports)):
                for name in names:
                    self.assertIn(f"{sign} export.rules[{name}]", said)

    def step(self):
        model = self.model
        steps = ["TERM", "KILL", "disable", "enable", "drain", "rollback"]
        steps += ["confirm"] if model.pending else ["reload"] * 4 + ["apply"] * 3 + ["HUP", "try", "rollback N", "policy reload", "peer"]
        step = self.random.choice(steps)
        self.steps.append(step)
        if step in ("TERM", "KILL", "reload", "HUP"):
            self.read_files(step)
        elif step in ("disable", "enable", "drain"):
            self.link_verb(step)
        elif step in ("apply", "try"):
            self.apply(step == "try")
        elif step.startswith("rollback"):
            self.rollback(step == "rollback N")
        elif step == "peer":
            self.peer()
        else:
            self.ctl("policy", step.split()[-1])
            version, model.pending = model.pending or model.files, None
            model.commit(version)

    def test_a_bridge_follows_the_model(self):
        for seed in os.environ.get("DECISION_SEEDS", "1 2").split():
            with self.subTest(seed=seed):
                self.us.end()
                for folder in ("state", "peers"):
                    shutil.rmtree(self.world.path(folder), ignore_errors=True)
                    os.mkdir(self.world.path(folder))
                self.random, self.steps, self.links, self.partner_files = random.Random(int(seed)), [], {}, {}
                self.policies = {name: self.random_policy() for name in NAMES}
                self.edit()
                self.model = Model(self.write_files())
                self.us.start().await_fact("bridge.ready")
                for _ in range(STEPS):
                    self.check()
                    self.step()
                self.check()


class WithoutStateDir(PartnersCase):
    def test_a_closed_link_admits_no_partner_after_a_reload_that_changes_its_bridge(self):
        hub = self.hub(self.link("eu"))
        partner = self.partner("eu-1")
        def command(verb, bridge=hub, link="eu"):
            self.world.ctl_ok("--admin", bridge.admin_url, "--token-file", self.world.path("token"), "link", verb, link)
        def redial():
            for verb in ("disable", "enable"):
                command(verb, partner, "us")
        for verb, state in (("disable", "disabled"), ("drain", "drained")):
            hub.await_link("eu")
            command(verb)
            hub.await_link("eu", state)
            sessions = len(hub.facts("link.up"))
            for keys in ({"bridge": "eu-1"}, {"max_bridges": 2}, {}):
                hub.config["links"] = [self.link("eu", **keys)]
                self.reload(hub)
                redial()
                self.await_reason(partner, "us", "disabled")
                self.assertEqual({link["state"] for link in hub.get_json("/v1/links")["links"]}, {state})
            self.assertEqual(len(hub.facts("link.up")), sessions)
            command("enable")
            redial()
        hub.await_link("eu")
