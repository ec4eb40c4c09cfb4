# SPDX-License-Identifier: Apache-2.0
"""The installation that the manual recommends: us uses eu directly, and ap through a hub.

A host is an address with the processes on it: a bridge and, except at a hub, a server and its clients.
"""
import contextlib
import itertools
import json
import os
import pathlib
import re
import select
import signal
import socket
import subprocess
import sys
import time

import dialects
import flows
import outbox_flow
import pubsub
from authority import Authority
from balancer import Balancer
from hosts import Host
from installation import LINK_PORT, SETUP_SECONDS, Network, run
from rows import SITES
from servers import REFERENCE, ROUTE_SECONDS
from world import ROOT, Process, await_that

SERVER = "tests/reference/real_server.py" if REFERENCE else "tests/integration/serial_server.py"
SERVER_PORT = 9001


def await_slowly(what, probe):
    """Many rows start at once, so a probe must not take the CPU from what it waits for."""
    return await_that(what, lambda: time.sleep(0.5) or probe(), SETUP_SECONDS)


def address_of(site, number):
    return f"127.0.{(*SITES, 'hub', 'spare').index(site) + 1}.{number}"


def list_bridge_addresses(site):
    """Also those of a third bridge, and of bridges that have moved."""
    return [address_of(site, host) for host in (1, 2, 3, 5, 6)]


class Fork:
    """A child of launcher.py, with the methods of Popen that Process needs."""

    def __init__(self, request):
        self.connection = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.connection.connect(os.environ["DRILL_LAUNCHER"])
        self.connection.send(json.dumps(request).encode())
        self.pid = int(self.connection.recv(32))
        self.handle = os.pidfd_open(self.pid)

    def poll(self, seconds=0):
        return 0 if select.select([self.handle], [], [], seconds)[0] else None

    def wait(self, seconds):
        if self.poll(seconds) is None:
            raise subprocess.TimeoutExpired(str(self.pid), seconds)

    def send_signal(self, number):
        signal.pidfd_send_signal(self.handle, number)

    def terminate(self):
        self.send_signal(signal.SIGTERM)


class Script(Process):
    def start(self):
        self.popen = Fork({"command": [os.path.join(ROOT, self.program_name), self.config_file], "log": self.log_file, "group": self.group,
                           "nice": os.nice(0), "network": f"/proc/{os.getpid()}/ns/net", "clock": self.world.path(f"{self.name}.clock")})
        return self


class Sites(Network):
    def __init__(self, row):
        super().__init__()
        self.row, self.epoch = row, time.monotonic()
        self.sites = ("us", *row.origins)
        self.hubs = () if "ap" not in row.origins else ("hub", "spare") if "two-hubs" in row.options else ("hub",)
        self.links = [("us", "eu")] * ("eu" in row.origins) + [*itertools.product(self.hubs, ("us", "ap"))]  # the second site dials the first
        self.notes_file = self.write("notes", "")
        self.balancers = {}  # by link
        self.table_numbers = itertools.count()

    def now(self):
        return round(time.monotonic() - self.epoch, 3)

    def find(self, role=None, site=None, host=0):
        return [process for process in self.processes
                if hasattr(process, "role") and role in (None, process.role) and site in (None, process.site) and host in (0, process.host)]

    def partners(self, site):
        return [far for link in self.links if site in link for far in link if far != site]

    def bridge_hosts(self, site):
        """A single bridge stands where the row's event happens, so that the event stays the same."""
        if "one-bridge" not in self.row.options:
            return (1, 2)
        return (next((event.host for event in self.row.events if event.site == site and event.host), 1),)

    def start(self):
        """The setup has a low priority, so that it does not starve the rows that run."""
        usual = os.nice(0)
        os.nice(int(os.environ.get("DRILL_SETUP_NICENESS", "0")))
        super().start()
        self.set_up()
        for pid in (os.getpid(), *(process.popen.pid for process in self.find())):
            for thread in os.listdir(f"/proc/{pid}/task"):
                with contextlib.suppress(ProcessLookupError):
                    os.setpriority(os.PRIO_PROCESS, int(thread), usual)

    def set_up(self):
        for site, host in itertools.product(self.sites, (1, 2)):
            self.add_server(site, host)
        if "balancer" in self.row.options:
            self.add_balancers()
        for origin in self.row.origins if "outbox" in self.row.options else ():
            outbox_flow.read_all(self.folder, origin)  # creates the databases before two processes can race for that
        firsts = [self.add_first_bridge(site) for site in (*self.hubs, *self.sites)]
        for link in self.links:
            self.peer(*link)
        for bridge in firsts:
            self.write_policies(bridge)
        siblings = [self.add_sibling(first.site, host) for first in firsts for host in self.bridge_hosts(first.site)[1:]]
        await_slowly("the servers answer", lambda: all(pubsub.call(server, "dns_list", {}) for server in self.find("server")))
        for host in (1, 2):
            self.add_client("subscriber", "us", host)
        # The first bridges become the carriers, so the number in an event's name says whether it hits one. A hub's bridge needs its seed.
        early = [bridge for bridge in siblings if bridge.site == "hub"]
        carriers = [bridge for bridge in firsts if bridge.site != "spare"]
        with self.firewall([f"ip daddr {bridge.address} tcp dport {LINK_PORT}" for bridge in early], "reject with tcp reset"):
            for bridge in early + carriers:
                bridge.start()
            await_slowly("the first bridges carry the topics", lambda: all(map(self.is_carrier, carriers)))
        for bridge in firsts + siblings:
            if not bridge.popen:
                bridge.start()
        self.await_whole()

    def start_traffic(self):
        for host in (1, 2):
            self.add_client("caller", "us", host)
            for origin in self.row.origins:
                self.add_client("publisher", origin, host)

    def close(self):
        self.kill(self.find())
        super().close()

    def is_carrier(self, bridge):
        carried = {link["federation"] for link in bridge.get_json("/v1/topics")["links"] if link["carrying"] or link["partner"]["carrying"]}
        return carried == {*self.partners(bridge.site)} - {"spare"}

    def await_whole(self):
        """A server caches "not found" and "no subscriber", so traffic begins only when each lists its bridges."""
        for bridge in self.find("bridge"):
            far = sorted(other.name for site in self.partners(bridge.site) for other in self.find("bridge", site))
            await_slowly(f"{bridge.name} is linked to {far}", lambda bridge=bridge, far=far: bridge.links_up() == far)
        for server in self.find("server"):
            await_slowly(f"{server.name} lists its bridges", lambda server=server: self.lists_bridges(server))

    def lists_bridges(self, server):
        urls = {bridge.url for bridge in self.find("bridge", server.site)}
        if server.site != "us":
            return urls <= {entry["node_id"] for entry in pubsub.subscriptions(server) if f"{server.site}.{flows.LIVE}" in entry["patterns"]}
        listed = {(item["node_id"], item["identity"]["name"]) for item in pubsub.all_pages(server, "rpc_list", {})}
        return listed >= {(url, f"{origin}.{name}") for url in urls for origin in self.row.origins for name in flows.list_functions(self.row)}

    # ---- Processes

    def place(self, process, role, site, host):
        if process not in self.processes:
            self.processes.append(process)
        process.site, process.host, process.address = site, host, address_of(site, host)
        self.enrol(process).role = role
        return process

    def add_server(self, site, host):
        name, address, executed = f"{site}-server-{host}", address_of(site, host), self.path(f"{site}.executed")
        url = f"ws://{address}:{SERVER_PORT}"
        seeds = [f"ws://{address_of(site, other)}:{SERVER_PORT}" for other in (1, 2) if other != host]
        functions = [{"name": f"{site}.{function}", "version": "1.0.0", "resources": []} for function in flows.list_functions(self.row) if site != "us"]
        if "nodes" in self.row.options:
            worker = [sys.executable, os.path.join(ROOT, "tests/drill/node_worker.py"), executed]
            server = Process(self, name, "mpreg-node", json.dumps({
                "node": {"cluster_id": site, "listen": url, "seeds": seeds}, "admin": {"listen": f"{address}:9080"},
                "functions": [{**function, "exec": worker} for function in functions]}))
        else:
            server = Script(self, name, SERVER, json.dumps({
                "name": name, "cluster_id": site, "host": address, "port": SERVER_PORT, "seeds": seeds, "executed": executed, "says_goodbye": True,
                "dial_seconds": 2, "route_seconds": ROUTE_SECONDS, "advertised_urls": [], "holds_snapshots": False, "functions": functions}))
        server.url, server.version = url, dialects.VERSION
        return self.place(server, "server", site, host).start()

    def add_client(self, role, site, host, like=None):
        """like: the host whose subscriber's topics it takes, if not its own."""
        name = f"{site}-{role}-{len(self.find(role, site)) + 1}"
        topics = [f"{origin}.{topic}" for origin in self.row.origins for topic, hosts in flows.READERS.items() if (like or host) in hosts]
        return self.place(Script(self, name, "tests/drill/clients.py", json.dumps({
            "name": name, "role": role, "site": site, "url": self.find("server", site, host)[0].url, "topics": topics, "origins": self.row.origins,
            "is_quiet": "quiet" in self.row.options, "has_outbox": "outbox" in self.row.options, "service": like or host,
            "host": host, "rate": flows.publication_rate(self.row, site), "epoch": self.epoch, "notes": self.notes_file})), role, site, host).start()

    def add_balancers(self):
        """Each link has its own, so that the firewall can still cut one link of a hub."""
        Authority(self, "gateway-ca").issue("gateway", names="DNS:*.gateway.example")
        self.write("gateway-with-key.pem", "".join(pathlib.Path(self.path(f"gateway.{part}")).read_text(encoding="ascii") for part in ("pem", "key")))
        os.environ["SSL_CERT_FILE"] = self.path("gateway-ca.pem")
        for number, (site, far) in enumerate(self.links, 100):
            balancer = Balancer(self, f"{site}-for-{far}.gateway.example", address_of(site, number), list_bridge_addresses(site))
            self.balancers[site, far] = self.place(balancer, "balancer", site, number).start()
            balancer.site = "outside"  # so that no event of the site hits it

    def add_bridge(self, site, host):
        bridge = self.place(Host(self, f"{site}-{host}"), "bridge", site, host)
        self.mount_disk(bridge, 64)
        self.publish_address(bridge)
        return bridge

    def add_first_bridge(self, site):
        bridge = self.add_bridge(site, self.bridge_hosts(site)[0])
        bridge.ctl(f"init --federation {site} --bridge {bridge.name} --out . --address {bridge.address} --seed ws://{bridge.address}:{SERVER_PORT} --force")
        return self.write_seeds(bridge)

    def add_sibling(self, site, host):
        bridge = self.add_bridge(site, host)
        self.find("bridge", site)[0].shell(f"mpregctl backup --sibling {bridge.name} - | ssh {bridge.name} mpregctl restore - --config bridge.yaml "
                                           f"--address {bridge.address} --seed ws://{address_of(site, 1)}:{SERVER_PORT} --force")
        return self.write_seeds(bridge)

    def write_seeds(self, bridge):
        """A hub has no servers, so its bridges are each other's seeds."""
        seeds = [server.url for server in self.find("server", bridge.site)] or [
            f"ws://{address_of(bridge.site, host)}:9100" for host in self.bridge_hosts(bridge.site) if host != bridge.host]
        self.edit(bridge, "bridge.yaml", re.search(r"(?m)^ +seeds: .*", bridge.read("bridge.yaml"))[0], f"  seeds: {seeds}")
        return bridge

    def peer(self, site, far):
        """`accept` exits with 2, since no bridge runs yet."""
        host, guest = self.find("bridge", site)[0], self.find("bridge", far)[0]
        address = f"wss://{self.balancers[site, far].name}:{LINK_PORT}/" if self.balancers else f"{site}.example:{LINK_PORT}"
        host.ctl(f"peer invite {far} --address {address} --out ../{site}-{far}.invitation")
        guest.ctl(f"peer accept ../{site}-{far}.invitation --out ../{site}-{far}.reply", 2)
        host.ctl(f"peer accept ../{site}-{far}.reply", 2)
        # A link with a free place keeps making handshakes to find more bridges, which doubles the CPU time of these quiet ones.
        if not self.balancers and not any(event.hits_bridges and event.site == site and event.what in ("add", "move") for event in self.row.events):
            self.edit(guest, f"peers/{site}.yaml", "max_bridges: 4", f"max_bridges: {len(self.bridge_hosts(site))}")

    def write_policies(self, bridge, edit=None):
        for far in self.partners(bridge.site):
            self.write(f"{bridge.name}/peers/{far}.d/policy.yaml", json.dumps(flows.make_policy(self.row, bridge.site, far, edit), indent=1))

    def publish_address(self, bridge):
        bridge.url, bridge.admin_url = f"ws://{bridge.address}:9100", f"http://{bridge.address}:9180"
        self.write("hosts", "127.0.0.1 localhost\n" + "".join(f"{other.address} {other.site}.example\n" for other in self.find("bridge"))
                   + "".join(f"{balancer.address} {balancer.name}\n" for balancer in self.balancers.values()))

    # ---- Faults

    def set_links(self, bridges, verb):
        for bridge in bridges:
            for far in self.partners(bridge.site):
                code, answer = self.ask(bridge, "link", verb, far)
                assert code in (0, 2), f"{bridge.name}: link {verb} {far}: exit {code}: {answer}"

    def replace_address(self, process, old, new):
        """In its configuration, which a client reads at each dial."""
        path = pathlib.Path(process.config_file)
        os.replace(self.write(f"{process.name}.new", path.read_text(encoding="utf-8").replace(old, new)), path)

    def kill(self, processes):
        running = [process for process in processes if process.is_running()]
        for process in running:
            process.popen.send_signal(signal.SIGKILL)
        for process in running:
            process.popen.wait(SETUP_SECONDS)
        self.end_handovers(processes)

    def end_handovers(self, processes):
        """The process that holds a stopped bridge's connections does not outlive its host."""
        for process in processes:
            for pid in process.children_left() if process.role == "bridge" and process.popen and process.popen.poll() == 0 else ():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)

    @contextlib.contextmanager
    def firewall(self, selectors, verdict="drop"):
        table = f"ip cut{next(self.table_numbers)}"
        run("nft", f"add table {table}; add chain {table} in {{ type filter hook input priority 0; }}; "
            + "".join(f"add rule {table} in meta l4proto tcp {selector} {verdict}; " for selector in selectors))
        yield
        run("nft", f"delete table {table}")
