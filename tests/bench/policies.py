# SPDX-License-Identifier: Apache-2.0
"""What a hub's policies cost: each partner has a file of its own, and one file changes for each reload."""
import statistics
import time
from pathlib import Path

from rig import BUILD, Rig, print_table, run
from subjects import Bridge

RULES = 100
RELOADS = 12


def write_policy(rig: Rig, link: str, first: str) -> str:
    rules = [{"id": f"r{n}", "match": {"function": f"{'s' if n else first}{n}.*"}, "action": "accept"} for n in range(RULES)]
    return rig.write(f"{link}.policy", {"policy": link, "links": link, "export": {"rules": rules}}).name


def measure(rig: Rig, count: int) -> list[str]:
    links = [f"p{n}" for n in range(count)]
    hub = Bridge(rig, BUILD, 0, "us", dict.fromkeys(links), state_dir=f"state-{count}",
                 policies=[write_policy(rig, link, "s") for link in links])

    def resident_mib() -> str:
        hub.page("/v1/policy")  # it answers when the bridge has stored everything
        return str(int(Path(f"/proc/{hub.process.pid}/status").read_text().split("VmRSS:")[1].split()[0]) // 1024)

    at_start, seconds = resident_mib(), []
    for link in links[:RELOADS]:
        write_policy(rig, link, "t")
        began = time.monotonic()
        run(*(word for word in hub.reload_command() if word != "policy"))
        seconds.append(time.monotonic() - began)
    return [f"{count:,}", at_start, resident_mib(), f"{statistics.median(seconds):.2f}"]


def show(rig: Rig) -> None:
    print_table(f"a hub with state_dir and {RULES} rules for each partner",
                ["partners", "MiB at the start", f"MiB after {RELOADS} reloads", "seconds for a reload"],
                [measure(rig, count) for count in (100, 1000)])
