# SPDX-License-Identifier: Apache-2.0
"""The CPU time of each verb, admin route and view of the page, at a usual size and at ten times that. README.md has the method."""
import http.client
import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from interface_rows import LEFT_OUT, NODE_REQUESTS, REQUESTS, VERBS, VIEWS
from interface_site import Site, Size
from rig import BUILD, ROOT, Rig, print_table

RATIO_MAX, HOLD_MAX_MS, RELOAD_HOLD_MAX_MS = 15, 20, 100
RELOADS = re.compile(r"mpregctl (reload|(un)?share \S+ --|policy (reload|apply|rollback|shadow|diff))")
NOISE_MS = 2  # a ratio takes a smaller time as this
REST_SECONDS = 3

# The usual sizes that grow tenfold together, and the states that one site then passes through.
GROWTHS: list[tuple[dict[str, int], dict[str, Callable[[Site], None] | None]]] = [
    ({"functions": 1000}, {"functions": None, "used functions": Site.use_all, "lost functions": Site.lose_imports}),
    ({"rules": 1000}, {"rules": None}),
    ({"rules": 1000, "functions": 1000}, {"rules and functions": None}),
    ({"versions": 100}, {"versions": None}),
    ({"partners": 100}, {"partners": None}),
]


class Step(NamedTuple):
    title: str  # empty: it is not timed
    run: Callable[[], float | None]  # returns the CPU time of mpregctl
    daemon: str = "bridge"


class Cost(NamedTuple):
    daemon_ms: float
    client_ms: float
    hold_ms: float


def fetch(site: Site, daemon: str, path: str) -> tuple[int, bytes]:
    connection = http.client.HTTPConnection("127.0.0.1", site.node_admin_port if daemon == "node" else site.bridge.admin_port)
    connection.request("GET", path.format(**site.values), headers={"Authorization": f"Bearer {(site.rig.folder / 'token').read_text()}"})
    with connection.getresponse() as answer:
        result = answer.status, answer.read()
    connection.close()
    return result


def get(site: Site, daemon: str, *paths: str) -> None:
    for path in paths:
        status, body = fetch(site, daemon, path)
        if status not in (200, 503):
            sys.exit(f"bench: the {daemon} answers {path} with {status}; see interface_rows.py: {body[:300]!r}")


def command(site: Site, line: str) -> float:
    config = [] if "{node}" in line or "{url}" in line and "trace" not in line else ["--config", f"{site.bridge.port}.yaml"]
    with open(site.rig.folder / "said", "w+") as said:
        process = subprocess.Popen([BUILD / "mpregctl", *config, *line.format(**site.values).split()], cwd=site.rig.folder,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=said)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        said.seek(0)
        # A verb that only finds fault with the site, such as doctor, says so on standard output.
        if process.returncode not in (0, 2) and (error := said.read()):
            sys.exit(f"bench: mpregctl {line} has failed: {error[:400]}")
    site.meters["bridge"].await_rest()
    return (usage.ru_utime + usage.ru_stime) * 1000


def list_verbs(*group: str) -> Iterator[str]:
    """mpregctl names its verbs when it gets an unknown one."""
    said = subprocess.run([BUILD / "mpregctl", *group, "no-such-verb", "--help"], capture_output=True, text=True, check=False).stderr
    if (allowed := re.search(r"unknown verb .*\(allowed: (.*)\)", said)) and group != ("help",):
        for verb in allowed[1].split(", "):
            yield from list_verbs(*group, verb)
    else:
        yield " ".join(group)


def list_requests(site: Site, daemon: str) -> list[str]:
    """A route that neither list has gets a plain GET, which ends the benchmark if it is refused."""
    listed = NODE_REQUESTS if daemon == "node" else REQUESTS
    routes = json.loads(fetch(site, daemon, "/no-such-page")[1])["pages"]
    routes += re.findall(r'"path": ?"([^"]+)"', fetch(site, daemon, "/endpoints")[1].decode())
    left_out = {name for names in LEFT_OUT.values() for name in names}
    plain = [route for route in dict.fromkeys(routes) if route not in left_out and not any(
        re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", route) + r"(\?.*)?", path) for path in listed)]
    return [route.replace("{", "{{").replace("}", "}}") for route in plain] + listed


def check_lists() -> None:
    known = [step for script in VERBS for step in script if isinstance(step, str)] + [name for names in LEFT_OUT.values() for name in names]
    views = re.findall(r'(?m)^  (\w+): \{ tab: "', (ROOT / "src/admin/page/main.js").read_text())
    lacking = [verb for verb in list_verbs() if not any(f"{line} ".startswith(f"{verb} ") for line in known)] + sorted(set(views) ^ set(VIEWS))
    if lacking:
        sys.exit(f"bench: interface_rows.py must time these verbs and views, or leave them out with a reason: {', '.join(lacking)}")


def list_scripts(site: Site) -> Iterator[list[Step]]:
    for daemon in site.meters:
        for path in list_requests(site, daemon):
            yield [Step(f"{daemon} {path}", partial(get, site, daemon, path), daemon)]
    for view, paths in VIEWS.items():
        yield [Step(f"view {view}", partial(get, site, "bridge", "/v1/status", *paths.split()))]
    for script in VERBS:
        yield [Step(f"mpregctl {step}", partial(command, site, step), "node" if "node" in step else "bridge") if isinstance(step, str) else
               Step("", partial(step, site)) for step in script]


def measure(site: Site, step: Step, rest: dict[str, float]) -> Cost:
    """`rest` has each daemon's CPU time for a second without requests, which is subtracted."""
    meter = site.meters[step.daemon]
    meter.take_hold_ms()
    began, used_ms = time.monotonic(), meter.cpu_ms()
    client_ms = step.run() or 0
    get(site, step.daemon, "/healthz")  # the turn that has answered is then over
    used_ms = meter.cpu_ms() - used_ms - rest.get(step.daemon, 0) * (time.monotonic() - began)
    hold_ms = meter.take_hold_ms()
    return Cost(max(used_ms, hold_ms), client_ms, hold_ms)


def measure_state(site: Site, state: str) -> dict[str, Cost]:
    """Each figure is the least of its rounds, since other work only adds to it."""
    time.sleep(REST_SECONDS)  # keeps the work after the change of state out of the measurement
    costs = {f"{daemon} at rest, {REST_SECONDS} s": measure(site, Step("", partial(time.sleep, REST_SECONDS), daemon), {}) for daemon in site.meters}
    rest = {daemon: cost.daemon_ms / REST_SECONDS for daemon, cost in zip(site.meters, costs.values())}
    for script in list_scripts(site):
        if any(re.search(site.rig.options.rows, step.title) for step in script if step.title):
            rounds = [[measure(site, step, rest) for step in script] for _ in range(site.rig.options.rounds)]
            costs |= {step.title: Cost(*map(min, zip(*figures))) for step, figures in zip(script, zip(*rounds)) if step.title}
    return costs


def measure_size(rig: Rig, size: Size, states: dict[str, Callable[[Site], None] | None]) -> dict[str, dict[str, Cost]]:
    wanted = [state for state in states if re.search(rig.options.subjects, state)]
    costs: dict[str, dict[str, Cost]] = {}
    if wanted:
        with Rig(rig.options) as own:
            site = Site(own, size)
            for state, enter in states.items():
                if enter and len(costs) < len(wanted):
                    enter(site)
                if state in wanted:
                    costs[state] = measure_state(site, state)
    return costs


def describe(title: str, usual: Cost, large: Cost) -> list[str]:
    ratio = max(large.daemon_ms / max(usual.daemon_ms, NOISE_MS), large.client_ms / max(usual.client_ms, NOISE_MS))
    misses = {"ratio": ratio > RATIO_MAX, "hold": large.hold_ms > (RELOAD_HOLD_MAX_MS if RELOADS.match(title) else HOLD_MAX_MS)}
    return [title, *(f"{figure:.1f}" for figure in (usual.daemon_ms, large.daemon_ms, usual.client_ms, large.client_ms, ratio, large.hold_ms)),
            ", ".join(goal for goal, is_missed in misses.items() if is_missed)]


def show(rig: Rig) -> None:
    check_lists()
    for sizes, states in GROWTHS:
        usual, large = (measure_size(rig, Size(**{name: count * factor for name, count in sizes.items()}), states) for factor in (1, 10))
        count = max(sizes.values())
        for state, costs in large.items():
            print_table(f"{count:,} and {10 * count:,} {state}; ms of CPU time, the least of {rig.options.rounds} rounds; seed {rig.options.seed}",
                        ["row", "daemon", "tenfold", "mpregctl", "tenfold", "ratio", "longest hold", "misses"],
                        [describe(title, usual[state][title], cost) for title, cost in costs.items()])
