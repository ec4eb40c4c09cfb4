# SPDX-License-Identifier: Apache-2.0
"""What calls are sent through. In pairs, the caller and the near process share core 0; the far process and the callee core 1."""
import json
import urllib.request

from rig import BUILD, ENDS, ROOT, YARDSTICK, run

CALL_SIZE = 931
CALLERS_MAX = 64


def loadgen(rig, port, connections, depth, *more):
    return [YARDSTICK / "loadgen", "--port", port, "--conns", connections, "--depth", depth, "--warm", 0,
            "--secs", rig.options.seconds, *more]


def build_yardstick():
    run("make", "-s", "-C", ROOT / "tests/bench/yardstick", f"OUT={YARDSTICK}")


class Bridge:
    """`links` maps a far federation to the port to dial, or to None. `settings` are further keys of bridge.yaml."""

    def __init__(self, rig, programs, core, federation, links, link_host="127.0.0.1", far_host="127.0.0.1", link=None,
                 prefix=None, cache=None, cluster_id=None, wrapper=(), **settings):
        self.actions = {"action": "accept", **({"cache": cache} if cache else {})}
        self.prefix, self.exported_tags = prefix or federation, ["public"]
        self.rig, self.federation, self.links = rig, federation, list(links)
        self.port, self.link_port, self.admin_port = rig.ports(), rig.ports(), rig.ports()
        self.callers = rig.ports(CALLERS_MAX + 1)
        rig.certificate(federation)
        config = rig.write(f"{self.port}.yaml", {
            "bridge": {"name": f"{federation}-1", "federation": federation},
            "cluster": {"cluster_id": cluster_id or federation, "listen": f"ws://127.0.0.1:{self.port}", "seeds": []},
            "tls": {"cert_file": f"{federation}-1.pem", "key_file": f"{federation}-1.key", "ca_file": "ca/ca.pem"},
            "link_listen": f"{link_host}:{self.link_port}",
            "links": [{"name": far, "federation": far,
                       **({"connect": [f"{far_host}:{port}"]} if port else {"accept": True}), **(link or {})}
                      for far, port in links.items()],
            "policies": [self.write_policy({}).name],
            "admin": {"listen": f"127.0.0.1:{self.admin_port}", "token_file": "token"},
            "log": {"level": "warn"}, **settings})
        self.process = rig.start(core, *wrapper, programs / "mpreg-bridge", "--config", config, listens=self.admin_port)

    def write_policy(self, more_of_import):
        public = {"id": "public", "match": {"function": "{name**}", "tags": {"any": self.exported_tags}},
                  "set": {"function": self.prefix + ".{name}"}, **self.actions}
        return self.rig.write(f"{self.port}-policy.yaml", {
            "policy": "bench", "links": self.links, "export": {"rules": [public]},
            "import": {**more_of_import, "rules": [{"id": "far", "match": {"function": "**"}, **self.actions}]}})

    def limit_imports(self, limits):
        self.write_policy({"limits": limits})
        run(*self.reload_command())

    def reload_command(self):
        return [BUILD / "mpregctl", "--admin", f"http://127.0.0.1:{self.admin_port}", "policy", "reload",
                "--token-file", self.rig.folder / "token"]

    def page(self, path):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{self.admin_port}{path}") as answer:
            return json.load(answer)

    def serve(self, function, *result_size):
        return self.rig.start(1, ENDS / "bench_bridge", "serve", self.rig.ports(), self.port, self.federation, function,
                              *result_size)

    def load(self, functions, *shape, first_caller=0):
        """The command of the callers. `shape`: connections, depth, seconds and perhaps an interval in ms."""
        return [ENDS / "bench_bridge", "load", self.callers + first_caller, self.port, self.federation, functions, *shape]


class BridgePair:
    def __init__(self, rig, programs, more_links=(), **settings):
        self.rig = rig
        self.far = Bridge(rig, programs, 1, "eu", {"us": None}, **settings)
        self.near = Bridge(rig, programs, 0, "us", {"eu": self.far.link_port, **dict.fromkeys(more_links)}, **settings)
        self.watched = {"near": self.near.process, "far": self.far.process, "callee": self.far.serve("bench.echo")}

    def measure(self, connections, depth, core=0, seconds=None):
        command = self.near.load("eu.bench.echo", connections, depth, seconds or self.rig.options.seconds)
        return self.rig.measure(core, command, self.watched)


class Hub:
    """One bridge with a core of its own; callers and far bridges share the other one."""

    def __init__(self, rig, programs, link_count, busy_count):
        federations = [f"f{i}" for i in range(link_count)]
        for federation in federations:
            rig.certificate(federation)
        self.rig = rig
        self.functions = ",".join(f"{name}.echo" for name in federations[-busy_count:])
        self.hub = Bridge(rig, programs, 0, "hub", dict.fromkeys(federations), link_handshakes={"burst": 2000})
        rig.start(1, ENDS / "bench_spokes", self.hub.link_port, rig.folder, link_count)
        rig.wait_for("all links", lambda: all(link["state"] == "up" for link in self.hub.page("/v1/links")["links"]))

    def measure(self, connections, depth):
        command = self.hub.load(self.functions, connections, depth, self.rig.options.seconds)
        return self.rig.measure(1, command, {"hub": self.hub.process})


class RelayPair:
    """The yardstick: moves the same number of bytes over one mTLS link, and reads nothing."""

    def __init__(self, rig):
        build_yardstick()
        self.rig, self.port = rig, rig.ports()
        echo, link, certificates = rig.ports(), rig.ports(), YARDSTICK / "certs"
        self.watched = {
            "callee": rig.start(1, YARDSTICK / "epecho", echo, "lp", listens=echo),
            "far": rig.start(1, YARDSTICK / "muxrelay", "out", link, echo, certificates, "bridgeB", listens=link),
            "near": rig.start(0, YARDSTICK / "muxrelay", "in", self.port, link, certificates, "bridgeA", listens=self.port)}

    def measure(self, connections, depth):
        command = loadgen(self.rig, self.port, connections, depth, "--proto", "lp", "--payload", YARDSTICK / "envelope.json")
        return self.rig.measure(0, command, self.watched)


def nats_tls(rig, address):
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=nats",
        "-addext", f"subjectAltName=IP:{address}", "-keyout", rig.folder / "nats.key", "-out", rig.folder / "nats.pem")
    return 'cert_file: "nats.pem", key_file: "nats.key", ca_file: "nats.pem"'


class NatsPair:
    """A server and its leaf node, with mTLS between them."""

    def __init__(self, rig, server):
        self.rig, self.port = rig, rig.ports()
        far, leaf = rig.ports(), rig.ports()
        self.far_port = far
        tls = nats_tls(rig, "127.0.0.1")
        rig.write("far.conf", f'listen: "127.0.0.1:{far}"\n'
                              f'leafnodes {{ listen: "127.0.0.1:{leaf}", tls {{ {tls}, verify: true }} }}\n')
        rig.write("near.conf", f'listen: "127.0.0.1:{self.port}"\n'
                               f'leafnodes {{ remotes: [{{ url: "tls://127.0.0.1:{leaf}", tls {{ {tls} }} }}] }}\n')
        self.watched = {"far": rig.start(1, server, "-c", "far.conf", listens=far),
                        "near": rig.start(0, server, "-c", "near.conf", listens=self.port),
                        "callee": rig.start(1, ENDS / "bench_nats", "serve", far)}

    def measure(self, connections, depth):
        command = [ENDS / "bench_nats", "load", self.port, connections, depth, self.rig.options.seconds]
        return self.rig.measure(0, command, self.watched)


class Echo:
    """mpreg-node, or a bare WebSocket echo if `programs` is None. Server and client have a core each."""

    def __init__(self, rig, programs):
        build_yardstick()
        self.rig, self.port = rig, rig.ports()
        config = {"node": {"cluster_id": "bench", "listen": f"ws://127.0.0.1:{self.port}"}, "log": {"level": "warn"}}
        command = ([YARDSTICK / "epecho", self.port, "ws"] if programs is None else
                   [programs / "mpreg-node", "--config", rig.write(f"{self.port}.yaml", config)])
        self.watched = {"server": rig.start(0, *command, listens=self.port)}

    def measure(self, connections, depth):
        head = '{"role":"rpc","cmds":[{"name":"a","fun":"echo","args":["'
        tail = '"],"kwargs":{},"locs":[]}],"u":"@@@@@@@@@@@@@@@@"}'
        request = self.rig.write("request.json", head.ljust(CALL_SIZE - len(tail), "x") + tail)
        command = loadgen(self.rig, self.port, connections, depth, "--payload", request, "--find", '"u":"')
        return self.rig.measure(1, command, self.watched)
