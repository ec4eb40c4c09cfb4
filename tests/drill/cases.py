# SPDX-License-Identifier: Apache-2.0
"""The faults, by the requirements of the tutorial, and the routine work that must raise no alert."""
import dataclasses
import itertools
import os
import time
from collections.abc import Callable

import pubsub
import server_functions
from installation import LINK_PORT, PARTNER, SETUP_SECONDS
from traffic import spawn
from world import ROOT, await_that

CASES = {}
DAY_SECONDS = 86400
RELEASE = "b31f77a"  # from which bridges are upgraded
RELEASED = os.path.join(ROOT, "build-released", RELEASE, "programs")
POLICY = "peers/eu.d/policy.yaml"


@dataclasses.dataclass
class Case:
    name: str
    act: Callable  # takes the installation
    party: str | None = None  # a pattern for the party in the verdict
    cause: str | None = None  # a pattern for doctor's first finding; None: routine work
    side: str = "us"  # whose bridges must name the cause
    is_covered: bool = False  # a second bridge can take over
    may_pass_unnoticed: bool = False  # while traffic is unharmed, since no redundancy is lost
    bridge_counts: tuple = (1, 2)
    member_count: int = 1
    watch_seconds: int = 0  # for a fault that changes its form when its connections time out
    event_count: int = 1  # each may raise an alert
    members: tuple = ("nodes", "servers")
    function: str = "text.upper"  # of tests/integration/worker.py and server_functions.py
    argument: object = "word"  # with which it succeeds
    notice_seconds: int = 0  # for a fault that takes over a minute to tell from chance
    is_warning: bool = False  # doctor only warns, although the drill's traffic is late or lost


def case(name, *arguments, **options):
    def add(act):
        CASES[name] = Case(name, act, *arguments, **options)
    return add


def victim(world, side="us"):
    """The bridge that carries the partner's topics, since a fault there does the most harm."""
    return await_that("a carrier", lambda: next((bridge for bridge in world.bridges[side] if any(
        link["topics"]["carrying"] for link in bridge.get_json("/v1/links")["links"])), None))


def edit_and_reload(world, side, *change):
    for bridge in world.bridges[side]:
        world.edit(bridge, *change)
        world.ask(bridge, "reload", "--force")


def edit_and_restart(world, bridges, *change):
    for bridge in bridges:
        world.edit(bridge, *change)
        world.restart(bridge)


def block_links(world, listeners, how):
    for dialer, listener in itertools.product(world.bridges["eu"], listeners):
        world.block(dialer, listener, how, LINK_PORT)


def force_new_dials(world):
    for bridge in world.bridges["eu"]:
        bridge.kill()
        bridge.start()


# ---- Connections

MEMBER = r"(server|node|member) ws://|No MPREG server or node"


def add_connection_cases(how):
    # A node needs only one of its two connections.
    @case(f"member-to-bridge-{how}", "cluster", MEMBER, is_covered=True, may_pass_unnoticed=how == "refused")
    def _(world):
        world.block(world.members["us"][-1], victim(world), how)

    @case(f"bridge-to-member-{how}", "cluster", MEMBER, is_covered=True, may_pass_unnoticed=how == "refused")
    def _(world):
        world.block(victim(world), world.members["us"][-1], how)

    def cut_off(world, side="us"):
        for source, target in itertools.permutations((victim(world, side), world.members[side][-1])):
            world.block(source, target, how)
    case(f"bridge-and-member-{how}", "cluster", MEMBER, is_covered=True)(cut_off)
    case(f"dialing-bridge-and-member-{how}", "cluster", MEMBER, "eu", is_covered=True)(lambda world: cut_off(world, "eu"))
    case(f"bridge-and-one-of-two-members-{how}", "cluster", MEMBER, is_covered=True, member_count=2)(cut_off)

    @case(f"bridge-and-whole-cluster-{how}", "cluster|bridge", f"{MEMBER}|cannot be asked", is_covered=True, bridge_counts=(2,))
    def _(world):
        bridge = victim(world)
        for other in {*world.members["us"], *world.bridges["us"]} - {bridge}:
            world.block(bridge, other, how)
            world.block(other, bridge, how)

    @case(f"siblings-{how}", "bridge", "cannot be asked", is_covered=True, bridge_counts=(2,))
    def _(world):
        for source, target in itertools.permutations(world.bridges["us"]):
            world.block(source, target, how)

    case(f"one-link-port-{how}", "path", "link eu", is_covered=True)(lambda world: block_links(world, [victim(world)], how))
    case(f"all-link-ports-{how}", "path", "link us", "eu")(lambda world: block_links(world, world.bridges["us"], how))


add_connection_cases("refused")
add_connection_cases("silent")


def add_uncovered_case(name, verb):
    @case(name, "cluster", MEMBER, bridge_counts=(2,), member_count=2, event_count=2)
    def _(world):
        bridge = victim(world)
        for sibling in {*world.bridges["us"]} - {bridge}:
            sibling.ctl(f"link {verb} eu")
        for source, target in itertools.permutations((bridge, world.members["us"][-1])):
            world.block(source, target, "refused")


add_uncovered_case("partner-only-on-deferring-bridge", "disable")
add_uncovered_case("partner-drained-on-other-bridge", "drain")


# ---- Clocks

def add_clock_cases(direction, seconds):
    case(f"bridge-clock-{direction}", "bridge", "clock", is_covered=True)(lambda world: world.set_clock(victim(world), seconds))
    case(f"member-clock-{direction}", "cluster", "clock")(lambda world: world.set_clock(world.members["us"][-1], seconds))

    @case(f"partner-clocks-{direction}", "partner_bridge", "clock")
    def _(world):
        for process in (*world.members["eu"], *world.bridges["eu"]):
            world.set_clock(process, seconds)


add_clock_cases("ahead", 600)
add_clock_cases("behind", -600)


# ---- Names and addresses

@case("name-stops-resolving", "path", "us.example", "eu")
def _(world):
    world.set_names()


@case("name-missing-at-next-dial", "path", "us.example", "eu")
def _(world):
    world.set_names()
    force_new_dials(world)


@case("name-leads-nowhere", "path", "link us.*refused", "eu")
def _(world):
    world.set_names("127.0.0.99")
    force_new_dials(world)


@case("name-leads-to-own-bridge", "bridge", "link us", "eu")
def _(world):
    world.set_names(world.bridges["eu"][0].address)
    force_new_dials(world)


@case("partner-address-wrong", "path", "link us.*refused", "eu")
def _(world):
    edit_and_reload(world, "eu", "peers/us.yaml", f":{LINK_PORT}", ":9444")


@case("seed-wrong", "cluster", f"seed|{MEMBER}", is_covered=True)
def _(world):
    edit_and_restart(world, [victim(world)], "bridge.yaml", world.members["us"][0].url, "ws://127.0.0.1:1")


@case("advertised-address-wrong", "cluster|bridge", f"{MEMBER}|cannot be asked", is_covered=True, may_pass_unnoticed=True)
def _(world):
    edit_and_restart(world, [victim(world)], "bridge.yaml", "  seeds:", "  advertise: 'ws://127.0.0.98:9100'\n  seeds:")


# ---- Processes

case("bridge-frozen", "bridge", "cannot be asked", is_covered=True, bridge_counts=(2,))(lambda world: world.freeze(victim(world)))
case("bridge-killed", "bridge", "cannot be asked", is_covered=True, bridge_counts=(2,))(lambda world: victim(world).kill())
case("partner-bridge-frozen", "path|partner_bridge", "link eu", is_covered=True, may_pass_unnoticed=True)(lambda world: world.freeze(victim(world, "eu")))
case("member-frozen", "cluster", MEMBER, watch_seconds=55)(lambda world: world.freeze(world.members["us"][-1]))
case("member-killed", "cluster", MEMBER)(lambda world: world.members["us"][-1].kill())
case("partner-member-frozen", "partner_cluster", "link eu: the partner's bridge gets no answer from its cluster", watch_seconds=55)(lambda world: world.freeze(world.members["eu"][-1]))
case("partner-member-killed", "partner_cluster", "withdrawn by the partner")(lambda world: world.members["eu"][-1].kill())


# ---- Disks and certificates

@case("disk-full", "bridge", "not stored", is_covered=True)
def _(world):
    bridge = victim(world)
    world.fill_disk(bridge)
    world.ask(bridge, "reload")


@case("certificate-file-damaged", "bridge", r"certificate|\.pem", is_covered=True)
def _(world):
    bridge = victim(world)
    os.truncate(bridge.path(f"{bridge.name}.pem"), 200)


# The jump passes the missed renewal, the last week and the expiry at once.
@case("certificates-expire", "bridge", "expired", event_count=3)
def _(world):
    for process in world.processes:
        world.set_clock(process, 400 * DAY_SECONDS)


@case("partner-authority-wrong", "bridge", "link eu")
def _(world):
    bridge = world.bridges["us"][0]
    edit_and_reload(world, "us", "peers/eu.d/ca.pem", bridge.read("peers/eu.d/ca.pem"), bridge.read("authority/ca.pem"))


# ---- Ids, policies and functions

@case("cluster-id-wrong", "cluster|bridge", "cluster_id|cannot be asked", is_covered=True)
def _(world):
    edit_and_restart(world, [victim(world)], "bridge.yaml", "cluster_id: us", "cluster_id: us-prod")


@case("partner-bridge-name-wrong", "bridge", "link us", "eu")
def _(world):
    edit_and_reload(world, "eu", "peers/us.yaml", "max_bridges: 4", "bridge: us-9")


@case("policy-key-misspelt", "bridge", "policy.yaml.*acti?on")
def _(world):
    edit_and_reload(world, "us", POLICY, "action", "acton")


@case("import-pattern-misspelt", "bridge", "our import policy rejects it")
def _(world):
    edit_and_reload(world, "us", POLICY, "'text.{", "'txet.{")


@case("import-prefix-misspelt", "bridge", "renamed to ue")
def _(world):
    edit_and_reload(world, "us", POLICY, "'eu.text", "'ue.text")


@case("export-pattern-misspelt", "bridge", "our export policy rejects it")
def _(world):
    edit_and_reload(world, "us", POLICY, "'text.*", "'txet.*")


@case("topic-pattern-misspelt", "bridge", "topic")
def _(world):
    edit_and_reload(world, "us", POLICY, "'news.*", "'nwes.*")


@case("topic-prefix-misspelt", "bridge", "no import rule passes the partner's news.* to a subscriber")
def _(world):
    edit_and_reload(world, "us", POLICY, "'eu.news", "'ue.news")


@case("partner-topic-pattern-misspelt", "partner_bridge", "link eu: the partner's bridge")
def _(world):
    edit_and_reload(world, "eu", "peers/us.d/policy.yaml", "'news.*", "'nwes.*")


@case("partner-limits-calls", "partner_bridge", "refused")
def _(world):
    edit_and_reload(world, "eu", "peers/us.d/policy.yaml", "'text.*'}", "'text.*'}\n      limits: {rate: 1/m}")


def limit_publications(world):
    edit_and_reload(world, "eu", "peers/us.d/policy.yaml", "'news.*'}", "'news.*'}\n        limits: {rate: 1/m}")


case("we-limit-publications", "bridge", "publications", "eu")(limit_publications)
case("partner-limits-publications", "partner_bridge", "link eu: the partner's bridge loses publications")(limit_publications)


@case("partner-blocks-us", "partner_bridge", "link eu.*disabled")
def _(world):
    world.bridges["eu"][0].ctl("link disable us --all")


@case("function-raises", "cluster|partner_cluster", r"text.upper.* failed.* with \w+Error")
def _(world):
    for side in PARTNER:
        call_with(world, None, side=side)


# ---- Deployments and functions

def call_with(world, *arguments, side="us"):
    world.traffic.arguments[side] = itertools.cycle(arguments)


def await_calls(world, count):
    """Let the bridges see that many more calls from us."""
    def count_calls():
        return sum(stream == "calls from us" for stream, _ in [*world.traffic.successes])
    wanted = count_calls() + count
    await_that(f"{count} calls succeed", lambda: count_calls() >= wanted, SETUP_SECONDS + count)


def provider(world):
    return world.members["eu"][-1]


@case("partner-deploys-new-version", "partner_cluster", r"text.upper.*==1.0.0")
def _(world):
    world.traffic.options["us"] = {"version_constraint": "==1.0.0"}
    await_calls(world, 10)
    world.deploy(provider(world), version="2.0.0")


@case("partner-changes-resource", "partner_cluster", r"text.upper.*db")
def _(world):
    world.deploy(provider(world), resources=["db"])
    world.traffic.options["us"] = {"locs": ["db"]}
    await_calls(world, 20)
    world.deploy(provider(world), resources=["pg"])


# The third failure comes within three pauses.
@case("quiet-function-fails", "partner_cluster", r"text.upper.* failed.* with \w+Error", notice_seconds=200, watch_seconds=190)
def _(world):
    world.traffic.call_pauses["us"] = 60
    call_with(world, None)


@case("function-slows", "partner_cluster", "provider is slow", function="job.parallel", argument=0, notice_seconds=300, is_warning=True)
def _(world):
    await_calls(world, 60)
    call_with(world, 12)


@case("function-hangs", "partner_cluster", "job.parallel.* timed out", function="job.parallel", argument=0)
def _(world):
    call_with(world, 600)


# The member's connection times out after 40 s, and its export goes with it. That is still the same event.
@case("only-provider-frozen", "cluster", MEMBER, member_count=2, members=("nodes",), watch_seconds=57)
def _(world):
    world.deploy(world.members["us"][-1], "text.reverse")
    await_calls(world, 10)
    world.freeze(world.members["us"][0])


@case("one-bad-replica", "cluster", "job.replica.* (on member ws://|failed)", "eu", function="job.replica", argument="none", member_count=2,
      watch_seconds=45, is_warning=True)
def _(world):
    call_with(world, world.members["eu"][0].name)


@case("function-blocks-its-server", "cluster", MEMBER, "eu", function="job.block", argument=0, members=("servers",), watch_seconds=55)
def _(world):
    world.traffic.arguments["us"] = itertools.chain([600], itertools.repeat(0))


@case("function-dropped-while-bridge-is-down", "partner_cluster", "text.upper", bridge_counts=(1,))
def _(world):
    bridge = world.bridges["us"][0]
    world.stop(bridge)
    world.deploy(provider(world), "text.reverse")
    bridge.start()


@case("second-loss-after-acknowledged-one", "partner_cluster", "withdrawn by the partner", bridge_counts=(1,))
def _(world):
    bridge = world.bridges["us"][0]

    def list_firing():
        return [alert["id"] for alert in bridge.get_json("/v1/alerts")["alerts"] if alert["state"] == "firing"]
    world.deploy(provider(world), "text.reverse")
    bridge.ctl("alerts --acknowledge " + await_that("the loss alerts", list_firing, SETUP_SECONDS)[0])
    world.deploy(provider(world))
    await_calls(world, 10)
    await_that("the alert resolves", lambda: not list_firing(), SETUP_SECONDS)
    world.deploy(provider(world), "text.reverse")


@case("rule-period-ends", "bridge", "our import policy rejects it")
def _(world):
    until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 5))
    edit_and_reload(world, "us", POLICY, "      set:", f"      valid: {{until: '{until}'}}\n      set:")


# A topic is steady after 10 minutes, and quiet after 2 more.
@case("topic-renamed", "partner_cluster", "news.flash", notice_seconds=150, watch_seconds=140, is_warning=True)
def _(world):
    await_calls(world, 1260)
    world.traffic.topics["eu"] = "alerts.flash"


@case("subscriber-stuck", "cluster", "publications|subscriber", members=("servers",), watch_seconds=55)
def _(world):
    world.traffic.stuck = pubsub.Subscriber(world.members["us"][-1], "eu.news.*")  # stored, or its socket would close
    world.traffic.stuck.stop_reading()
    pubsub.flood(provider(world), "news.flash", [["x" * 200_000, 0]] * 150, window=4)


@case("drain-forgotten", "bridge", "link is drained")
def _(world):
    for bridge in world.bridges["us"]:
        bridge.ctl("link drain eu")


@case("member-crashes-again-and-again", "cluster", MEMBER, watch_seconds=55)
def _(world):
    def crash(member):
        while True:
            member.kill()
            time.sleep(8)  # a service manager's delay
            member.start()
            time.sleep(2)  # the life of the process
    spawn(crash, world.members["us"][-1])


@case("member-killed-and-reload-refused", "cluster", f"{MEMBER}|policy.yaml", event_count=2)
def _(world):
    world.members["us"][-1].kill()
    edit_and_reload(world, "us", POLICY, "action", "acton")


@case("new-partner-at-wrong-port", "path", "link ap.*refused", bridge_counts=(1,))
def _(world):
    world.add_member("ap")
    world.add_first_bridge("ap").start()
    world.peer("ap", "us", f"{world.bridges['ap'][0].address}:9444", code=2)


# ---- Routine work

@case("renewal")
def _(world):
    for bridge in world.all_bridges():
        bridge.ctl("cert renew --force")


@case("rolling-restart")
def _(world):
    for side, far in PARTNER.items():
        for bridge in world.bridges[side]:
            world.restart(bridge)
            bridge.await_far(*(other.name for other in world.bridges[far]))
            world.await_import(side)


@case("upgrade")
def _(world):
    for programs in (RELEASED, None):
        for side, far in PARTNER.items():
            for bridge in world.bridges[side]:
                bridge.programs = programs
                world.restart(bridge)
                bridge.await_far(*(other.name for other in world.bridges[far]))
                world.await_import(side)


case("member-restarts", member_count=2)(lambda world: world.restart(world.members["us"][0]))
case("member-added")(lambda world: world.add_member("us"))
case("member-removed")(lambda world: world.add_member("us").stop())
case("bridge-added")(lambda world: world.add_sibling("eu").start())


@case("partner-added")
def _(world):
    world.add_member("ap")
    world.add_first_bridge("ap").start()
    world.peer("us", "ap")
    for sibling in world.bridges["us"][1:]:
        world.carry_files("us", sibling)


@case("bridge-maintained", bridge_counts=(2,))
def _(world):
    bridge = victim(world)
    bridge.ctl(f"silence --bridge {bridge.name} --for 2h")
    world.stop(bridge)
    await_calls(world, 150)
    bridge.start()


@case("ordinary-errors")
def _(world):
    for bridge in world.all_bridges():
        bridge.kill()
    call_with(world, None, *["word"] * 4)
    for bridge in world.all_bridges():
        bridge.start()
    await_calls(world, 200)


@case("five-mistyped-calls")
def _(world):
    for _ in range(5):
        server_functions.call(world.members["us"][-1].url, f"eu.{world.function}", None)


@case("function-retired")
def _(world):
    world.bridges["eu"][0].ctl("silence --function text.upper --for 2h")
    world.bridges["us"][0].ctl("silence --function eu.text.upper --for 2h")
    world.traffic.stop_calls("us")
    if world.has_servers:  # a server would restart, which ends the drill's subscription
        edit_and_reload(world, "eu", "peers/us.d/policy.yaml", "'text.*'", "'text.reverse'")
    else:
        world.deploy(provider(world), "text.reverse")


@case("policy-changed")
def _(world):
    edit_and_reload(world, "us", POLICY, "'text.*'", "['text.*', 'math.*']")
