# SPDX-License-Identifier: Apache-2.0
"""Deployments: how the bridges' host reaches the servers' host.

A world with a deployment runs in a network namespace of its own, which is the servers' host. Its bridges run in a second one,
behind a veth pair. Without a deployment, all share one loopback address.
"""
import os
import pathlib
import subprocess
import time

# us3 and eu3 are spares that histories start, and us0 and eu0 seeds that retire. ap1 is a cluster of MPREG's own federation.
SERVERS = ("us1", "us2", "us3", "eu1", "eu2", "eu3", "ap1", "us0", "eu0")
SERVER_PORT, DNS_PORT, FRONT_PORT, BALANCER_PORT = 7100, 7200, 7300, 7400
CLUSTERS = ("us", "eu")
HAPROXY = pathlib.Path(__file__).parents[3] / "build/tools/haproxy"


def run(*commands, inside=(), text=None):
    for command in commands:
        subprocess.run([*inside, *command.split()], input=text, text=True, check=True)


def port(name, base=SERVER_PORT):
    return base + SERVERS.index(name)


class Loopback:
    """Servers and bridges on one address in 127.0.0.0/8 that no other world has, so that all worlds can use the same ports."""

    on_bridge_host = ()  # the words before a command that runs there
    uses_tls = False
    retired = ()  # servers that are the bridges' only seeds, and stop once the bridges have joined

    def __init__(self):
        pid = os.getpid()
        self.host = self.bridge_host = f"127.{64 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}"
        self.cluster_of = None  # the world's function from a server's name to its cluster

    def set_up(self):
        """Runs before the world has threads or children."""

    def url(self, name):
        """Where clients and other servers reach the server."""
        return f"ws://{self.host}:{port(name)}"

    def settings(self, name):
        return {"host": self.host}

    def seeds(self, cluster, names):
        """`names` are the servers that an operator would list."""
        return [self.url(name) for name in names]

    def note_running(self, names):
        """These servers run now."""


class TwoHosts(Loopback):
    """The servers listen on their host's address."""

    SERVER_ADDRESSES = ("10.77.0.1/24",)
    BRIDGE_ADDRESS = "10.77.0.9/24"
    NAME = "servers.test"

    def __init__(self):
        super().__init__()
        self.host, self.bridge_host = "10.77.0.1", "10.77.0.9"

    def set_up(self):
        os.unshare(os.CLONE_NEWNET | os.CLONE_NEWNS)
        holder = subprocess.Popen(["unshare", "--net", "sleep", "infinity"]).pid
        while os.readlink(f"/proc/{holder}/ns/net") == os.readlink("/proc/self/ns/net"):
            time.sleep(0.01)
        self.on_bridge_host = ("nsenter", "--target", str(holder), "--net")
        self.write_names({})
        run("mount --make-rprivate /", "mount --bind hosts /etc/hosts", "ip link set lo up", f"ip link add near type veth peer name far netns {holder}",
            *(f"ip addr add {address} dev near {'nodad' * (':' in address)}" for address in self.SERVER_ADDRESSES), "ip link set near up")
        run("ip link set lo up", f"ip addr add {self.BRIDGE_ADDRESS} dev far {'nodad' * (':' in self.BRIDGE_ADDRESS)}", "ip link set far up",
            inside=self.on_bridge_host)

    def write_names(self, addresses):
        """Rewrite /etc/hosts of both hosts. `addresses` has a list for each name."""
        addresses = {"localhost": ["127.0.0.1"], self.NAME: [self.SERVER_ADDRESSES[0].partition("/")[0]], **addresses}
        pathlib.Path("hosts").write_text("".join(f"{address} {name}\n" for name in addresses for address in addresses[name]), encoding="utf-8")

    def drop_from_bridges(self, condition):
        run("nft -f -", text=f"table inet wall {{ chain in {{ type filter hook prerouting priority raw; iifname near {condition} drop; }}; }}")

    def start_haproxy(self, backends):
        """`backends` has the servers' names for each address to listen on."""
        text = "defaults\n mode tcp\n balance roundrobin\n retries 6\n option redispatch 1\n timeout connect 50ms\n timeout client 30s\n timeout server 30s\n"
        for number, (address, names) in enumerate(backends.items()):
            text += f"listen l{number}\n bind {address}\n" + "".join(f" server {name} {self.host}:{port(name)}\n" for name in names)
        pathlib.Path("haproxy.cfg").write_text(text, encoding="utf-8")
        subprocess.Popen([HAPROXY, "-db", "-f", "haproxy.cfg"])


class Balancer(TwoHosts):
    """The only seed is HAProxy, with round robin over the cluster's servers and an idle timeout."""

    def set_up(self):
        super().set_up()
        self.start_haproxy({self.seeds(cluster, ())[0].removeprefix("ws://"): names for cluster in CLUSTERS
                            if (names := [name for name in SERVERS[:6] if self.cluster_of(name) == cluster])})

    def seeds(self, cluster, names):
        return [f"ws://{self.host}:{BALANCER_PORT + CLUSTERS.index(cluster)}"]


class Name(TwoHosts):
    """The only seed is a name with an address for each running server, like a headless Service of Kubernetes."""

    SERVER_ADDRESSES = (*TwoHosts.SERVER_ADDRESSES, *(f"10.77.0.{20 + index}/24" for index in range(len(SERVERS))))

    def address(self, name):
        return f"10.77.0.{20 + SERVERS.index(name)}"

    def set_up(self):
        super().set_up()
        rules = "".join(f"ip daddr {self.address(name)} tcp dport {BALANCER_PORT} dnat to {self.host}:{port(name)}; " for name in SERVERS)
        run("nft -f -", text=f"table ip names {{ chain in {{ type nat hook prerouting priority dstnat; {rules}}}; }}")

    def seeds(self, cluster, names):
        return [f"ws://{cluster}.test:{BALANCER_PORT}"]

    def note_running(self, names):
        self.write_names({f"{cluster}.test": [self.address(name) for name in names if self.cluster_of(name) == cluster] for cluster in CLUSTERS})


class Wildcard(TwoHosts):
    """The servers listen on 0.0.0.0, and name no other address."""

    def settings(self, name):
        return {"host": "0.0.0.0"}


class Advertised(TwoHosts):
    """The servers listen on 0.0.0.0, and name their address in advertised_urls."""

    def settings(self, name):
        return {"host": "0.0.0.0", "advertised_urls": (self.url(name),)}


class Nat(TwoHosts):
    """The servers listen on a private address, to which the bridges' packets are lost. They advertise a published port."""

    SERVER_ADDRESSES = (*TwoHosts.SERVER_ADDRESSES, "10.78.0.1/24")

    def __init__(self):
        super().__init__()
        self.host = "10.78.0.1"

    def published(self, name):
        return f"ws://10.77.0.1:{port(name, FRONT_PORT)}"

    def set_up(self):
        super().set_up()
        run("ip route add default via 10.77.0.1", inside=self.on_bridge_host)
        self.drop_from_bridges(f"ip daddr {self.host}")
        rules = "".join(f"ip daddr 10.77.0.1 tcp dport {port(name, FRONT_PORT)} dnat to {self.host}:{port(name)}; " for name in SERVERS)
        run("nft -f -", text=f"table ip published {{ chain in {{ type nat hook prerouting priority dstnat; {rules}}}; "
                             f"chain out {{ type nat hook output priority -100; {rules}}}; }}")

    def settings(self, name):
        return {"host": self.host, "advertised_urls": (self.published(name),)}

    def seeds(self, cluster, names):
        return [self.published(name) for name in names]


class Tls(TwoHosts):
    """The bridges reach each server only by its TLS front end."""

    uses_tls = True

    def set_up(self):
        super().set_up()
        self.drop_from_bridges(f"tcp dport {SERVER_PORT}-{SERVER_PORT + len(SERVERS)}")

    def settings(self, name):
        return {"host": self.host, "front": "wss"}

    def seeds(self, cluster, names):
        return [f"wss://{self.host}:{port(name, FRONT_PORT)}" for name in names]


class Ipv6(TwoHosts):
    """The hosts have only IPv6. MPREG's servers cannot dial a URL with an IPv6 address, so they go by a name."""

    SERVER_ADDRESSES = ("fd77::1/64",)
    BRIDGE_ADDRESS = "fd77::9/64"

    def __init__(self):
        super().__init__()
        self.host, self.bridge_host = self.NAME, "[fd77::9]"

    def write_names(self, addresses):
        super().write_names({"bridges.test": ["fd77::9"], **addresses})


class Ipv6Wildcard(Ipv6):
    """The servers listen on ::, and advertise a name. Without advertised_urls they cannot call each other."""

    def settings(self, name):
        return {"host": "::", "advertised_urls": (self.url(name),)}


class Retired(TwoHosts):
    """The only seed has stopped for good, and the bridges have crashed since."""

    retired = ("us0", "eu0")

    def seeds(self, cluster, names):
        return [self.url(f"{cluster}0")]


DEPLOYMENTS = {"loopback": Loopback, "balancer": Balancer, "name": Name, "wildcard": Wildcard, "advertised": Advertised, "nat": Nat, "tls": Tls,
               "ipv6": Ipv6, "ipv6-wildcard": Ipv6Wildcard, "retired": Retired}
