# SPDX-License-Identifier: Apache-2.0
"""A block belongs to the federation: three siblings beside a model of who knows which decision, and the cases of the manual.

BLOCK_SEEDS="7 8" runs other seeds of the model.
"""
import concurrent.futures
import contextlib
import copy
import dataclasses
import itertools
import json
import os
import random
import re
import shutil
import signal
import struct
import threading

import mpreg
from fault_proxy import Proxy
from hosts import HostsCase, absent_node, free_address
from sibling_relay import Relay, only_siblings_with, until_request
from world import PATIENCE_SECONDS, NotYet, await_that, free_port, programs_folder

PARTNERS = ("eu", "ap")
STEPS = 40
CLUSTER_PORT, RELAY_PORT = 9100, 9101
ADMIN_PORT, ADMIN_RELAY_PORT = 9180, 9181
NOT_CONFIRMED = "no bridge has confirmed a block, so eu may still be served"


def blocked_partners(host):
    return {block["federation"] for block in host.get_json("/v1/status")["blocked_partners"]}


def link_states(host):
    return {link["name"]: link["state"] for link in host.get_json("/v1/links?view=partners")["links"]}


def has_served(host, partner):
    """Since its last start."""
    return re.search(rf"link\.up .*link={partner}\b", host.text()) is not None


def has_served_knowingly(host, partner):
    """On an overloaded machine a sibling may answer too late. The bridge then says so, and may serve."""
    return has_served(host, partner) and "blocks.unconfirmed" not in host.text()


class BlocksCase(HostsCase):
    """The bridges of us dial their partners. Their cluster ports are behind relays, so that `cuts` can separate them."""

    def setUp(self):
        super().setUp()
        self.cuts = set()
        self.us = self.first_bridge("us")
        self.siblings = [self.us]
        self.world.write("us-1/bridge.yaml", self.us.read("bridge.yaml").replace("leave_time: 35s", "leave_time: 0s").replace(
            "  seeds:", f"  advertise: 'ws://{self.us.address}:{RELAY_PORT}'\n  seeds:"))
        self.add_relay(self.us)

    def add_relay(self, host):
        def allowed_pids():
            return [other.popen.pid for other in self.siblings if other.popen and frozenset((host, other)) not in self.cuts]
        self.world.helpers.append(Relay(host.address, RELAY_PORT, CLUSTER_PORT, only_siblings_with(allowed_pids)))

    def add_partner(self, name):
        partner = self.first_bridge(name).start()
        self.pair(partner, self.us, "--import 'math.*' --prefix us.", "--export 'math.*'")
        return partner

    def add_sibling(self):
        host = self.new_host(f"us-{len(self.siblings) + 1}")
        self.us.shell(f"mpregctl backup --sibling {host.name} - | ssh {host.name} mpregctl restore - --address {host.address} --force")
        self.siblings.append(host)
        self.add_relay(host)
        return host

    def lose_state(self, host):
        shutil.rmtree(host.path("state"), ignore_errors=True)


@dataclasses.dataclass
class Knowledge:
    """Of one bridge. A block is (partner, number)."""

    blocks: set = dataclasses.field(default_factory=set)
    ended: set = dataclasses.field(default_factory=set)

    def blocked(self):
        return {partner for partner, _ in self.blocks - self.ended}

    def learn(self, other):
        self.blocks |= other.blocks
        self.ended |= other.ended


class ThreeSiblings(BlocksCase):
    def running(self):
        return [host for host in self.siblings if host.is_running()]

    def neighbours(self, host):
        return [other for other in self.running() if other is not host and frozenset((host, other)) not in self.cuts]

    def ctl(self, host, command):
        """Exit code 2 is common here: a sibling is cut off or stopped."""
        return host.shell(f"{command} || [ $? = 2 ]")

    def check(self):
        for _ in self.siblings:
            for host in self.running():
                for other in self.neighbours(host):
                    self.knows[host].learn(self.knows[other])
        def agrees(host):
            host.get_json("/v1/siblings?fresh=1")
            blocked, states = self.knows[host].blocked(), link_states(host)
            closed = {name for name, state in states.items() if state == "disabled"}
            if blocked_partners(host) != blocked or closed != blocked & states.keys():
                raise NotYet(f"{host.name} has {blocked_partners(host)} and {states}; the model has {blocked}")
            return True
        def has_asked_all(host):
            answered = {row["bridge"] for row in host.get_json("/v1/siblings?fresh=1")["bridges"] if "error" not in row}
            return {other.name for other in self.neighbours(host)} <= answered
        # Decisions that change no state must arrive too. A second pass brings them to a bridge that is two hops away.
        for host in self.running() * 2:
            await_that(f"{host.name} has asked its neighbours after {self.steps}", lambda host=host: has_asked_all(host))
        for host in self.running():
            await_that(f"{host.name} follows the model after {self.steps}", lambda host=host: agrees(host))
            self.assertTrue(host.get_json("/v1/policy")["stored"])
            for name in self.knows[host].blocked():
                await_that(f"{name} has no session with {host.name}", lambda name=name, host=host: host.name not in self.partners[name].links_up())

    def start(self, host):
        """A bridge never serves a partner whose block a reachable sibling knows, not even for a moment."""
        self.set_clock(host, 0)
        host.start()
        known = copy.deepcopy(self.knows[host])
        for other in self.neighbours(host):
            known.learn(self.knows[other])
        self.check()
        silent = "".join(re.findall(r"blocks\.unconfirmed silent=(.*) advice", host.text()))
        was_late = "cluster" in silent or any(other.name in silent or other.address in silent for other in self.neighbours(host))
        for name in known.blocked() & self.knows[host].blocked():
            self.assertFalse(has_served(host, name) and not was_late, f"{host.name} has served {name} after {self.steps}")

    def halt(self, host):
        if host.is_running():
            host.kill()

    def set_clock(self, host, seconds):
        path = self.world.path(f"{host.name}.clock")
        with open(os.open(path, os.O_RDWR | os.O_CREAT), "wb") as file:
            file.write(struct.pack("q", seconds * 10 ** 9))
        host.environment = {"LD_PRELOAD": os.path.join(programs_folder(), "tests", "ordinary_events.so"), "MPREG_CLOCK_FILE": path}

    # ---- Steps. Each gets a running bridge and a partner; one that does not apply does nothing.

    def note_block(self, host, partner):
        known = self.knows[host]
        known.ended |= {block for block in known.blocks if block[0] == partner}
        known.blocks.add((partner, next(self.numbers)))

    def step_block(self, host, partner):
        if partner in link_states(host):
            self.ctl(host, f"mpregctl link disable {partner} --all")
            self.note_block(host, partner)

    def step_enable(self, host, partner):
        known = self.knows[host]
        if partner in link_states(host).keys() | known.blocked():
            self.ctl(host, f"mpregctl link enable {partner} --all")
            known.ended |= {block for block in known.blocks if block[0] == partner}

    def step_remove_or_add(self, host, partner):
        if partner in link_states(host):
            self.ctl(host, f"mpregctl peer remove {partner} --all")
            self.note_block(host, partner)
        elif self.us.is_running() and partner not in link_states(self.us):
            far = self.partners[partner]
            far.ctl("peer remove us")
            far.ctl("peer invite us --import 'math.*' --prefix us. --out ../invitation")
            self.us.ctl("peer accept ../invitation --export 'math.*' --out ../reply")
            self.ctl(far, "mpregctl peer accept ../reply --wait 0s")

    def step_carry(self, host, _):
        if host is not self.us:
            self.ctl(self.us, f"mpregctl backup --sibling {host.name} - | ssh {host.name} mpregctl restore - --force")

    def step_scale_up(self, *_):
        stopped = [host for host in self.siblings if not host.is_running()]
        if len(self.siblings) < 3:
            stopped = [self.add_sibling()]
            self.knows[stopped[0]] = copy.deepcopy(self.knows[self.us])
        if stopped:
            self.start(stopped[0])

    def step_stop(self, host, _):
        if len(self.running()) > 1:
            self.halt(host)

    def step_lose_state(self, host, _):
        self.halt(host)
        self.lose_state(host)
        self.knows[host] = Knowledge()
        self.start(host)

    def step_restore(self, host, _):
        """The first time it only makes the backup."""
        if host not in self.backups:
            self.ctl(host, f"mpregctl backup ../{host.name}.backup --force")
            self.backups[host] = copy.deepcopy(self.knows[host])
            return
        self.halt(host)
        self.ctl(host, f"mpregctl restore ../{host.name}.backup --address {host.address} --force")
        self.knows[host] = copy.deepcopy(self.backups[host])
        self.start(host)

    def step_move(self, host, _):
        self.halt(host)
        host.address = free_address()
        host.admin_url = f"http://{host.address}:9180"
        self.ctl(host, f"mpregctl backup ../moving --force && mpregctl restore ../moving --address {host.address} --force")
        self.add_relay(host)
        self.start(host)

    def step_partition(self, host, _):
        others = [other for other in self.siblings if other is not host]
        self.cuts = {frozenset((host, other)) for other in self.random.sample(others, min(len(others), self.random.choice((1, 2, 2))))}

    def step_heal(self, *_):
        self.cuts = set()

    def step_clock(self, host, _):
        self.set_clock(host, self.random.choice((0, 90, 3600)))

    def follow(self, seed):
        self.random, self.steps, self.numbers = random.Random(seed), [], itertools.count()
        self.knows, self.backups = {self.us: Knowledge()}, {}
        self.start(self.us)
        self.partners = {name: self.add_partner(name) for name in PARTNERS}
        kinds = ["block", "enable"] * 3 + ["partition", "scale_up", "restore"] * 2 + [
            "heal", "remove_or_add", "carry", "stop", "lose_state", "move", "clock"]
        for kind in ["block", "scale_up", "scale_up"] + [self.random.choice(kinds) for _ in range(STEPS)] + ["heal"]:
            host, partner = self.random.choice(self.running()), self.random.choice(PARTNERS)
            self.steps.append(f"{kind} {host.name} {partner}")
            getattr(self, f"step_{kind}")(host, partner)
            self.check()

    def test_siblings_follow_the_model(self):
        for number, seed in enumerate(os.environ.get("BLOCK_SEEDS", "1").split()):
            if number > 0:
                self.doCleanups()
                self.setUp()
            with self.subTest(seed=seed):
                self.follow(int(seed))


class Blocks(BlocksCase):
    def setUp(self):
        super().setUp()
        self.us.start()
        self.eu = self.add_partner("eu")

    def start_second(self):
        second = self.add_sibling().start()
        self.eu.await_far("us-1", "us-2")
        await_that("us-1 has met us-2", lambda: self.us.shell("mpregctl status --all >/dev/null; echo $?") == "0\n")
        return second

    def test_a_block_wins_over_later_decisions_that_did_not_know_it(self):
        second = self.start_second()
        for verb in ("disable", "enable") * 2:
            self.us.ctl(f"link {verb} eu --all")
        self.cuts = {frozenset(self.siblings)}
        second.kill()
        self.lose_state(second)
        second.start().await_link("eu")
        await_that("the log says so", lambda: "blocks.unconfirmed silent=" in second.text())
        self.assertIn("It learns of this from its siblings", second.ctl("link disable eu --all", 2))
        for verb in ("disable", "enable"):
            self.us.ctl(f"link {verb} eu --all", 2)
        self.cuts = set()
        self.us.await_link("eu", "disabled")
        self.assertRegex(self.us.ctl("status"), r"blocked +eu, on all bridges; decided on us-2")
        self.assertRegex(self.us.ctl("audit"), r"partner.block eu: applied .*via=us-2")
        self.us.ctl("link enable eu --all")
        self.assertEqual(blocked_partners(second), set())

    def test_only_enable_all_ends_a_block_and_a_sibling_that_missed_it_keeps_its_own_disable(self):
        second = self.start_second()
        second.ctl("link disable eu")
        self.us.ctl("link disable eu --all")
        self.assertIn("mpregctl link enable NAME --all", self.us.ctl("link enable eu", 1))
        self.assertRegex(self.us.ctl("links"), r"eu .*disabled \(--all\)")
        self.assertRegex(self.us.shell("mpregctl doctor || true"), r"partner eu is blocked on all bridges\s.*link enable eu --all")
        self.assertEqual(self.us.metric("mpreg_partner_blocked", link="eu"), 1)
        second.kill()
        self.us.ctl("link enable eu --all", 2)
        second.start()
        await_that("us-2 has learned it", lambda: not blocked_partners(second))
        self.assertEqual((second.link("eu")["state"], second.link("eu")["blocked_by"]), ("disabled", None))
        second.ctl("link enable eu")
        second.await_link("eu")

    def test_a_sibling_that_was_down_serves_again_after_the_block_has_ended(self):
        second = self.start_second()
        self.us.ctl("link disable eu --all")
        second.kill()
        self.us.ctl("link enable eu --all", 2)
        second.start().await_link("eu")

    def test_a_block_covers_a_link_that_a_sibling_gets_later(self):
        second = self.start_second()
        self.add_partner("ap")
        self.assertIn("sibling us-2 blocks ap", self.us.ctl("link disable ap --all"))
        self.carry(self.us)
        second.await_link("ap", "disabled")
        self.assertFalse(has_served(second, "ap"))
        self.assertTrue(has_served(second, "eu"))

    def test_the_end_of_a_block_is_reported_for_a_sibling_without_a_link(self):
        self.start_second()
        self.us.ctl("link disable zz --all --force")
        self.assertIn("sibling us-2 does not block zz any more", self.us.ctl("link enable zz --all"))

    def test_a_removed_partner_stays_blocked_when_it_is_added_again(self):
        self.us.ctl("peer remove eu --all")
        self.eu.ctl("peer remove us")
        self.eu.ctl("peer invite us --out ../invitation")
        self.assertIn("eu is still blocked on all bridges. To end that: mpregctl link enable eu --all",
                      self.us.ctl("peer accept ../invitation --out ../reply"))
        self.eu.ctl("peer accept ../reply --wait 0s", 2)
        self.us.ctl("link enable eu --all")
        self.us.await_link("eu")

    def test_the_advice_for_a_closed_link_fits_what_has_closed_it(self):
        self.us.ctl("link disable eu --all")
        self.assertIn("nothing crosses before mpregctl link enable eu --all", self.us.ctl("share eu --export first.one"))
        self.us.ctl("link enable eu --all")
        self.world.write("us-1/peers/eu.yaml", self.us.read("peers/eu.yaml") + "enabled: false\n")
        self.us.ctl("reload")
        self.assertIn("has enabled: false in its file", self.us.ctl("share eu --export second.one"))
        self.us.ctl("peer remove eu")
        self.eu.ctl("peer remove us")
        self.us.ctl("peer invite eu --dial --out ../invitation")
        self.eu.ctl("peer accept ../invitation --out ../reply")
        said = self.us.ctl("peer accept ../reply", 2)
        self.assertIn("Link eu is disabled.\n", said)
        self.assertIn("Link eu stays disabled by enabled: false in its file", said)
        self.assertNotIn("link enable", said)

    def test_a_new_sibling_waits_for_those_in_its_folder_when_its_seed_knows_none(self):
        second = self.add_sibling()
        self.us.ctl("link disable eu --all", 2)
        lone = self.world.node("lone-node", "us", free_port(), []).start()
        lone.await_fact("node.ready")
        self.world.write("us-2/bridge.yaml", second.read("bridge.yaml").replace(self.us.node.url, lone.url))
        second.start().await_link("eu")
        await_that("the log has caught up", lambda: "link.up" in second.text())
        self.assertRegex(second.text(), r"(?s)blocks\.unconfirmed silent=us-1.*link\.up")
        self.assertIn("may be incomplete: no answer since the start from us-1", second.ctl("status"))

    def test_restore_keeps_the_block_of_a_removed_partner(self):
        self.us.ctl("backup ../before")
        self.us.ctl("peer remove eu --all")
        self.us.kill()
        self.assertIn("Disabled links: eu\nLinks that are enabled again: none\n", self.us.ctl("restore ../before --force"))

    def test_an_unknown_name_blocks_nothing_while_a_sibling_is_down(self):
        self.start_second().kill()
        self.assertIn("nothing was changed", self.us.ctl("link disable euu --all", 2))
        self.assertEqual(blocked_partners(self.us), set())

    def block_until(self, request):
        """The output of a block whose bridge stops answering at this request."""
        self.world.helpers.append(Relay(self.us.address, ADMIN_RELAY_PORT, ADMIN_PORT, until_request(request)))
        return self.us.ctl(f"link disable eu --all --admin {self.us.address}:{ADMIN_RELAY_PORT} --token-file token", 1)

    def test_a_command_that_fails_before_its_block_says_so(self):
        self.assertIn(NOT_CONFIRMED, self.block_until(b"POST /v1/partners/"))
        self.assertEqual(blocked_partners(self.us), set())

    def test_a_command_that_fails_after_the_first_block_says_what_is_in_effect(self):
        said = self.block_until(b"GET /v1/siblings")
        self.assertIn("eu is blocked on this bridge, but its siblings were not asked", said)
        self.assertNotIn(NOT_CONFIRMED, said)
        self.assertEqual(blocked_partners(self.us), {"eu"})

    def test_a_command_that_fails_at_its_last_request_says_that_the_change_is_made(self):
        self.start_second()
        said = self.block_until(b"POST /v1/siblings/")
        self.assertIn("this bridge has made the change", said)
        self.assertIn("sibling us-2 cannot be asked", said)
        self.assertEqual(blocked_partners(self.us), {"eu"})

    def test_a_block_on_a_dead_bridge_points_to_a_sibling(self):
        second = self.start_second()
        self.us.kill()
        for command, code in (("link disable", 1), ("peer remove", 2)):
            self.assertIn(f"{NOT_CONFIRMED}; if this bridge is down, run mpregctl link disable eu --all on a sibling",
                          self.us.ctl(f"{command} eu --all", code))
        self.assertNotIn(NOT_CONFIRMED, second.ctl("link enable eu --all", 2) + second.ctl("link disable eu --all", 2))
        self.eu.await_far()

    def rename_link_to_europe(self):
        for name, key in (("peers/eu.yaml", "name"), ("peers/eu.d/policy.yaml", "links?")):
            self.world.write(f"us-1/{name}", re.sub(fr"({key}: \[?)eu\b", r"\1europe", self.us.read(name)))
        self.us.ctl("reload")

    def test_a_repeated_removal_blocks_the_federation_and_not_the_links_name(self):
        self.rename_link_to_europe()
        self.us.ctl("peer remove europe")
        self.us.ctl("peer remove europe --all")
        self.assertEqual(blocked_partners(self.us), {"eu"})

    def test_a_repeated_removal_needs_only_the_removed_link(self):
        """0.4.0 notes nothing else about a removal."""
        self.rename_link_to_europe()
        self.us.ctl("peer remove europe")
        self.us.shell("rm -f peers/europe.d/exchange.json")
        self.us.ctl("peer remove europe --all")
        self.assertEqual(blocked_partners(self.us), {"eu"})

    def test_an_invitation_that_cannot_be_removed_is_not_reported_as_withdrawn(self):
        self.us.ctl("peer invite ap --out ../second-invitation")
        os.chmod(self.us.path("peers/ap.d"), 0o555)
        self.addCleanup(os.chmod, self.us.path("peers/ap.d"), 0o755)
        as_owner = "setpriv --bounding-set=-dac_override --inh-caps=-dac_override" if os.geteuid() == 0 else ""
        self.assertIn("the invitation is still open", json.loads(self.us.shell(f"{as_owner} mpregctl peer remove ap -o json", 1))["error"])
        self.assertRegex(self.us.ctl("peer list"), r"ap +invited")

    def test_a_withdrawn_invitation_does_not_block_the_partner_of_an_earlier_link(self):
        self.rename_link_to_europe()
        self.us.ctl("peer remove europe")
        self.us.ctl("peer invite europe --out ../second-invitation")
        for _ in range(2):
            self.us.ctl("peer remove europe --all")
            self.assertEqual(blocked_partners(self.us), {"europe"})

    def test_a_withdrawn_invitation_does_not_block_the_partner_of_a_siblings_link(self):
        self.rename_link_to_europe()
        second = self.start_second()
        self.us.ctl("peer remove europe")
        self.us.ctl("peer invite europe --out ../second-invitation")
        for _ in range(2):
            self.us.ctl("peer remove europe --all")
            self.assertEqual(blocked_partners(second), {"europe"})
        self.assertEqual(second.link("europe")["state"], "up")

    def test_advice_names_the_federation_where_siblings_have_other_link_names(self):
        self.start_second()
        self.rename_link_to_europe()
        self.assertIn("for all bridges: mpregctl link disable europe --all", self.us.ctl("link disable europe"))
        self.assertIn("for all bridges: mpregctl link disable eu --all", self.us.ctl("peer remove europe"))
        self.world.write("wrong-token", "0" * 64)
        self.assertIn("at once: mpregctl link disable eu --all", self.us.ctl("peer remove europe --token-file ../wrong-token", 1))
        self.us.kill()
        self.assertIn("mpregctl link disable eu --all on a sibling", self.us.ctl("peer remove europe --all", 2))

    def test_a_refused_block_says_that_the_partner_may_still_be_served(self):
        self.rename_link_to_europe()
        self.world.write("wrong-token", "0" * 64)
        for command in ("link disable eu", "link disable europe", "peer remove europe"):
            self.assertIn(NOT_CONFIRMED, self.us.ctl(f"{command} --all --token-file ../wrong-token", 1))
        self.assertEqual(blocked_partners(self.us), set())

    def test_the_json_of_a_block_has_no_findings_from_before_it(self):
        self.start_second()
        output = self.us.json("link disable eu --all")
        self.assertIs(output["shares_blocks"], True)
        self.assertEqual([(sibling["serves"], sibling.keys() & {"findings", "carries"}) for sibling in output["siblings"]], [(False, set())])

    def test_a_bridge_that_leaves_is_named_and_makes_nothing_stale(self):
        second = self.start_second()
        await_that("eu imports from both", lambda: all(link["functions"]["imported"] for link in self.eu.get_json("/v1/links")["links"]))
        second.stop()
        self.eu.await_far("us-1")
        self.assertEqual(self.eu.get_json("/v1/links?view=partners")["links"][0]["table"]["stale"], 0)
        self.assertIn("(bridge us-2)", self.eu.get("/v1/events?kind=link"))

    def test_a_file_can_declare_a_block(self):
        enabled = self.us.read("peers/eu.yaml")
        self.us.append("peers/eu.yaml", "enabled: false\n")
        self.us.ctl("reload")
        self.eu.await_far()
        self.assertIn("enabled: false", self.us.ctl("link enable eu", 1))
        self.assertIn("disabled by enabled: false", self.us.ctl("link enable eu --all", 2))
        self.us.kill()
        self.assertEqual((self.us.start().link("eu")["state"], self.us.link("eu")["blocked_by"]), ("disabled", "files"))
        self.world.write("us-1/peers/eu.yaml", enabled)
        self.us.ctl("reload")
        self.us.await_link("eu")

    def test_a_restart_beside_a_frozen_sibling_fails_no_call(self):
        second = self.start_second()
        second.ctl("link disable eu")
        self.eu.node.await_knows("us.math.add")
        second.popen.send_signal(signal.SIGSTOP)
        self.addCleanup(second.popen.send_signal, signal.SIGCONT)
        results, stop = [], threading.Event()
        def call():
            while not stop.is_set():
                try:
                    results.append(self.eu.node.call("us.math.add", 1, 2))
                except (OSError, mpreg.CallError) as error:
                    results.append(repr(error))
        caller = threading.Thread(target=call)
        caller.start()
        self.addCleanup(caller.join)
        self.addCleanup(stop.set)
        self.assertEqual(self.us.stop(), 0)
        self.us.start().await_link("eu")
        count = len(results)
        await_that("further calls have ended", lambda: len(results) > count + 3)
        self.assertRegex(self.us.text(), r"blocks\.unconfirmed silent=us-2")
        self.assertEqual({str(result) for result in results}, {"3"})

    def assert_forgetting_confirms_the_blocks(self):
        self.us.stop()
        self.us.start().await_link("eu")
        self.assertRegex(self.us.ctl("status"), r"may be incomplete: .* us-2")
        self.assertNotIn("may be incomplete", self.us.ctl("status --forget us-2"))
        self.assertIsNone(self.us.get_json("/v1/status")["blocks_unconfirmed_by"])

    def test_a_forgotten_sibling_that_was_never_met_is_not_awaited(self):
        self.add_sibling()
        self.assert_forgetting_confirms_the_blocks()

    def test_a_forgotten_sibling_that_has_left_is_not_awaited(self):
        self.start_second().stop()
        self.assert_forgetting_confirms_the_blocks()

    def test_an_only_bridge_misses_no_sibling(self):
        """test_admin_blocks.c shows on a simulated clock that it does not wait."""
        for seed in (self.us.node.url, absent_node()):
            self.us.kill()
            self.world.write("us-1/bridge.yaml", self.us.read("bridge.yaml").replace(self.us.node.url, seed))
            self.us.start().await_link("eu")
            self.assertNotIn("blocks.unconfirmed", self.us.text())


class BlocksWithoutEffect(HostsCase):
    def setUp(self):
        super().setUp()
        self.us = self.first_bridge("us").start()
        self.eu_node = self.world.node("eu-node", "eu", free_port(), [], [("gate.pass", "")]).start()
        self.pair(self.first_bridge("eu", seed=self.eu_node.url).start(), self.us, "--export 'gate.*'", "--import 'gate.*'")

    def test_a_name_that_would_block_nothing_is_refused(self):
        self.assertIn("'EU' differs from 'eu' only in case", self.us.ctl("link disable EU --all --force", 1))
        self.assertIn("own federation", self.us.ctl("link disable us --all --force", 1))
        self.assertEqual(blocked_partners(self.us), set())

    def test_a_block_that_no_bridge_stores_has_a_warning(self):
        self.assertNotIn("warning", self.us.ctl("link disable eu --all"))
        self.us.kill()
        self.world.write("us-1/bridge.yaml", self.us.read("bridge.yaml").replace("state_dir: state", ""))
        self.assertIn("no bridge that answers has a state_dir, so the block of eu ends", self.us.start().ctl("link disable eu --all"))

    def test_a_removal_that_ends_the_block_of_a_file_has_a_warning(self):
        self.us.append("peers/eu.yaml", "enabled: false\n")
        self.us.ctl("reload")
        self.assertRegex(self.us.ctl("peer remove eu"), "warning: the block of eu by enabled: false ends .* mpregctl peer remove eu --all")
        self.assertNotIn("warning", self.us.ctl("peer remove eu --all"))
        self.assertEqual(blocked_partners(self.us), {"eu"})

    def test_a_removal_that_keeps_the_block_has_no_warning(self):
        self.us.append("peers/eu.yaml", "enabled: false\n")
        self.us.ctl("link disable eu --all")
        self.assertNotIn("warning", self.us.ctl("peer remove eu"))

    def test_a_stopping_bridge_does_not_blame_its_partner_and_passes_a_block_on(self):
        """The block ends the only call that keeps the process alive."""
        self.us.node.await_knows("gate.pass")
        self.addCleanup(self.world.open_gate, "gate")
        with self.us.node.client() as client:
            client.begin_call("gate.pass", self.world.path("gate"), "")
            await_that("the call runs", lambda: self.world.executed(self.eu_node))
            second = self.second_bridge(self.us).start()
            second.await_link("eu")
            await_that("us-1 has met us-2", lambda: self.us.shell("mpregctl status --all >/dev/null; echo $?") == "0\n")
            self.us.popen.terminate()
            self.us.await_link("eu", "draining")
            remedy, = (finding["remedy"] for finding in self.us.get_json("/v1/findings?fresh=1")["findings"] if finding["id"] == "link-down")
            self.assertIn("this bridge is stopping", remedy)
            self.assertIn("sibling us-2 blocks eu", self.us.ctl("link disable eu --all"))
        self.assertEqual(self.us.popen.wait(PATIENCE_SECONDS), 0)
        second.await_link("eu", "disabled")
        second.kill()
        self.assertEqual(blocked_partners(self.us.start()), {"eu"})


class ThroughHub(HostsCase):
    def test_a_blocked_partner_does_not_return_through_a_hub(self):
        us, eu, ap = (self.first_bridge(name).start() for name in ("us", "eu", "ap"))
        self.pair(eu, us)
        for host, far in ((us, "eu"), (eu, "us")):
            self.pair(ap, host, f"--transit {far} --import '**' --prefix {host.name[:2]}.", f"--export 'math.*' --import '{far}.**'")
        def await_open():
            for host, far in ((us, "eu"), (eu, "us")):
                await_that(f"{host.name} calls {far}", lambda host=host, far=far: host.node.knows(f"{far}.math.add")
                           and host.node.call(f"{far}.math.add", 1, 2) == 3)
        def assert_closed():
            us.node.await_forgets("eu.math.add")
            self.assertIn("its path has a blocked partner", us.ctl("functions --link ap"))
            for kind in ("topic", "service"):
                self.assertIn("path has a blocked", us.ctl(f"explain --{kind} a.b --origin eu --import ap"))
                self.assertNotIn("blocked", us.ctl(f"explain --{kind} a.b --import ap"))
            executed = self.world.executed(us.node)
            self.assertIn("from or through a blocked partner", eu.shell("mpregctl call us.math.add 1 2 || true"))
            self.assertEqual(self.world.executed(us.node), executed)
        await_open()
        us.ctl("link disable eu --all")
        assert_closed()
        us.ctl("link enable eu --all")
        await_open()
        us.append("peers/eu.yaml", "enabled: false\n")
        us.ctl("reload")
        assert_closed()

    def test_a_federation_on_an_announced_path_is_blocked_by_its_name(self):
        us, eu, hub = (self.first_bridge(name).start() for name in ("us", "eu", "hb"))
        for host, far in ((us, "eu"), (eu, "us")):
            self.pair(hub, host, f"--transit {far} --import '**' --prefix {host.name[:2]}.", f"--export 'math.*' --import '{far}.**'")
        us.node.await_knows("eu.math.add")
        eu.node.await_knows("us.math.add")
        self.assertIn("'Eu' differs from 'eu' only in case", us.ctl("link disable Eu --all --force", 1))
        said = us.ctl("link disable eu --all")
        self.assertIn("federation eu is blocked, also behind hubs", said)
        self.assertNotIn("warning", said)
        us.node.await_forgets("eu.math.add")
        self.assertIn("from or through a blocked partner", eu.shell("mpregctl call us.math.add 1 2 || true"))
        us.kill()
        self.assertEqual(blocked_partners(us.start()), {"eu"})
        us.ctl("link enable eu --all")
        us.node.await_knows("eu.math.add")


class TwoRoutesCase(HostsCase):
    """The hub hb spreads the calls of us over aa and zz. us has no link to either."""

    def setUp(self):
        super().setUp()
        self.us, self.hub, aa, self.zz = (self.first_bridge(name).start() for name in ("us", "hb", "aa", "zz"))
        # A hub spreads calls only over links in the same band of round trips. Load can move a link out of any band but the last.
        port = free_port()
        self.addCleanup(Proxy(port, 9443, self.hub.address, delay_ms=105).close)
        for provider in (aa, self.zz):
            self.pair(self.hub, provider, f"--address 127.0.0.1:{port} --import 'math.*' --prefix far.", "--export 'math.*'")
        self.pair(self.hub, self.us, "", "--import 'far.**'")
        self.world.write("hb-1/peers/us.d/policy.yaml", json.dumps({"policy": "us", "links": ["us"], "export": {"rules": [
            {"id": "far", "match": {"function": "far.**"}, "transit": True, "action": "accept"}]}}))
        self.hub.ctl("reload")

    def count_calls_at_zz(self, calls):
        before = len(self.world.executed(self.zz.node))
        for _ in range(calls):
            with contextlib.suppress(mpreg.CallError):
                self.us.node.call("far.math.add", 1, 2)
        return len(self.world.executed(self.zz.node)) - before

    def await_spread(self):
        # The hub spreads calls once it has measured the round trips of both links.
        def are_in_one_band():
            links = [link for link in self.hub.get_json("/v1/links")["links"] if link["name"] in ("aa", "zz")]
            return [link["health"]["rtt_band"] for link in links] == [">=200ms"] * 2
        await_that("aa and zz are in one band", are_in_one_band)
        await_that("a call of us runs at zz", lambda: self.count_calls_at_zz(2))

    def assert_zz_is_avoided(self):
        await_that("a call succeeds", lambda: "3\n" == self.us.shell("mpregctl call far.math.add 1 2 || true"))
        before = len(self.world.executed(self.zz.node))
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            self.assertEqual(list(pool.map(lambda _: self.us.node.call("far.math.add", 1, 2), range(30))), [3] * 30)
        self.assertEqual(len(self.world.executed(self.zz.node)), before)


class TwoRoutes(TwoRoutesCase):
    def test_a_hub_avoids_a_federation_that_its_caller_has_blocked(self):
        self.await_spread()
        await_that("the hub announces both origins", lambda: sorted(self.us.get_json("/v1/paths")["paths"]) == [["aa", "hb"], ["zz", "hb"]])
        self.assertIn("which a hub does not announce, add --force", self.us.ctl("link disable typo --all", 1))
        self.assertIn("--force needs --all", self.us.ctl("link disable zz --force", 64))
        self.assertEqual(self.us.json("link disable zz --all")["open_in_transit"], [])
        self.assertEqual(self.us.get_json("/v1/status")["block_gaps"], [])
        self.assert_zz_is_avoided()
        self.assertIn("federation zz is not blocked", self.us.ctl("link enable zz --all"))
        self.await_spread()


class PacedPartner(HostsCase):
    def test_a_block_does_not_keep_calls_from_a_partner_that_turns_to_transit(self):
        us, hub, ap = (self.first_bridge(name) for name in ("us", "hb", "ap"))
        hub.append("bridge.yaml", "advertisement_interval: 5m\n")
        for host in us, hub, ap:
            host.start()
        self.pair(hub, ap, "--import 'math.*'", "--export 'math.*'")
        self.pair(hub, us, "", "--import 'math.*' --prefix far.")
        self.world.write("hb-1/peers/us.d/policy.yaml", json.dumps({"policy": "us", "links": ["us"], "export": {"rules": [
            {"id": "transit", "match": {"function": "math.*"}, "transit": True, "action": "accept"},
            {"id": "own", "match": {"function": "math.*"}, "action": "accept"}]}}))
        hub.ctl("reload")
        us.node.await_knows("far.math.add")
        us.ctl("link disable qq --all --force")
        hub.node.stop()

        def runs_at_ap():
            with contextlib.suppress(mpreg.CallError):
                us.node.call("far.math.add", 1, 2)
            return self.world.executed(ap.node)
        await_that("a call runs at ap", runs_at_ap)


class AcceptingSibling(BlocksCase):
    def test_a_new_replica_accepts_no_dial_of_a_blocked_partner(self):
        eu = self.first_bridge("eu").start()
        self.pair(self.us.start(), eu)
        second = self.add_sibling()
        code = self.us.json(f"peer update eu --address {self.us.address}:9443 --address {second.address}:9443 --out ../update")["code"]
        eu.shell(f"mpregctl peer accept ../update --code {code} || [ $? = 2 ]")
        self.us.ctl("link disable eu --all", 2)
        self.lose_state(second)
        second.start()
        def has_refused():
            for verb in ("disable", "enable"):
                eu.ctl(f"link {verb} us")
            return second.metric("mpreg_link_handshakes_total", result="opened") > 0
        await_that("eu has dialed us-2", has_refused)
        self.assertEqual(second.link("eu")["state"], "disabled")
        self.assertFalse(has_served_knowingly(second, "eu"))
