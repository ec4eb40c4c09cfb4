# SPDX-License-Identifier: Apache-2.0
"""The outbox of examples/orders between real MPREG servers on path A: catching up, compared with JetStream, and the delay of live events."""
import importlib
import itertools
import json
import os
import shlex
import statistics
import sys
import time

import keep
import wan
from rig import BUILD, ROOT, Rig, print_table
from subjects import Bridge
from topics import record_lines
from wan_subjects import ADDRESSES, FAR, NEAR

EXAMPLE = ROOT / "examples/orders"
LIVE_COUNT, LIVE_PAUSE_SECONDS = 40, 0.25
sys.path.append(str(EXAMPLE))
outbox, server_functions = map(importlib.import_module, ("outbox", "server_functions"))


class OrdersBridge(Bridge):
    def write_policy(self, _):
        side = "export" if self.federation == "supplier" else "import"
        functions, topics = ({side: {"rules": [{"id": "orders", "match": {kind: "orders.**"}, "action": "accept"}]}} for kind in ("function", "topic"))
        return self.rig.write(f"{self.port}-policy.yaml", {"policy": "bench", "links": self.links, **functions, "topics": topics})


def start_python(rig, *arguments, **options):
    return rig.start(None, "env", f"PYTHONPATH={os.environ['REFERENCE_0_3']}", "LOGURU_LEVEL=ERROR",
                     *shlex.split(os.environ.get("REFERENCE_PYTHON", "python3.14")), *arguments, **options)


def start_site(rig, name, script, argument, links):
    """Returns the server's URL, and the bridge."""
    port = rig.ports()
    start_python(rig, EXAMPLE / script, "127.0.0.1", port, argument, listens=port)
    cluster = {"cluster_id": name, "listen": f"ws://127.0.0.1:{rig.ports()}", "seeds": [f"ws://127.0.0.1:{port}"]}
    return cluster["seeds"][0], OrdersBridge(rig, BUILD, None, name, links, link_host="0.0.0.0", far_host=ADDRESSES[NEAR], cluster=cluster)


def measure(rig):
    """Events a second, and seconds."""
    network, db = keep.network_of(rig, "path A"), outbox.open_database(rig.folder / "supplier.db")
    with outbox.transaction(db):
        for event in itertools.islice(itertools.cycle(map(json.loads, record_lines(keep.RECORD_SIZE).splitlines())), rig.options.backlog):
            outbox.add(db, "acme", event)
    with network.at(NEAR):
        supplier, bridge = start_site(rig, "supplier", "supplier.py", "supplier.db", {"acme": None})
    with network.at(FAR):
        customer, _ = start_site(rig, "acme", "customer_server.py", "acme", {"supplier": bridge.link_port})
        rig.wait_for("the import", lambda: server_functions.call(customer, "mpreg.rpc.list", {"function_name": "orders.events"})["items"])
        reader = start_python(rig, ROOT / "tests/bench/outbox_reader.py", customer, rig.options.backlog, LIVE_COUNT)
    rate = float(reader.stdout.readline())
    with network.at(NEAR):
        for _ in range(LIVE_COUNT):
            time.sleep(LIVE_PAUSE_SECONDS)  # the rate of the orders
            server_functions.call(supplier, "orders.place", str(time.monotonic()), {"item": "nut"}, kwargs={"mpreg_caller": "acme"})
    return rate, float(reader.stdout.readline())


def show(rig):
    options, rounds = rig.options, []
    jetstream = next((start for name, start in keep.subjects(options).items() if name.startswith("JetStream")), None)
    if not (os.environ.get("REFERENCE_0_3") and jetstream and os.geteuid() == 0):
        sys.exit("bench: outbox needs REFERENCE_0_3, --nats and root")
    for _ in range(options.rounds):
        with Rig(options) as own:
            rate, delay = measure(own)
        with Rig(options) as own:
            other = keep.catch_up(jetstream(own, keep.network_of(own, "path A")), "path A")
        rounds.append((rate, other, rate / other, delay * 1000 / wan.PATHS["A"].round_trip_ms))
    rate, other, ratio, round_trips = map(statistics.median, zip(*rounds, strict=True))
    print_table(f"the outbox on path A; {options.backlog:,} events of 1 kB; medians of {options.rounds} rounds",
                ["catching up, events/s", "JetStream", "ratio", "live, round trips"], [[f"{rate:,.0f}", f"{other:,.0f}", f"{ratio:.2f}", f"{round_trips:.2f}"]])
