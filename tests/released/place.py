# SPDX-License-Identifier: Apache-2.0
"""place.py - two federations with all in them that the record speaks of.

us: two nodes and bridge us-1, which may be changed, has a link that is up and goes through a proxy, and one to nobody.
eu: two nodes and bridge eu-1, which nobody may change.
"""
import os
import sys

from fault_proxy import Proxy
from world import Bridge, Federations, Member, free_port

HERE = os.path.dirname(os.path.abspath(__file__))
TOKEN = "no-secret-of-anybody"

US_POLICY = """\
policy: us-eu
federation: us
links: [eu]
guard: {withdraw_max: 20%}
export:
  rules:
    - {id: public, match: {function: "{f**}", tags: {any: [public]}}, set: {function: "us.{f}"}, action: accept}
    - {id: rest, match: {function: "**"}, action: reject, reason: "not for export"}
import:
  rules:
    - {id: rated, match: {function: eu.a.rated}, limits: {rate: 1/h, burst: 1}, action: accept}
    - {id: narrow, match: {function: eu.a.narrow}, limits: {in_flight: 1, args: 64B}, action: accept}
    - {id: quick, match: {function: eu.a.quick}, limits: {timeout: 100ms, result: 1MiB}, action: accept}
    - {id: names-of-eu, match: {function: "eu.**"}, action: accept}
"""

EU_POLICY = """\
policy: eu-us
links: [us]
export:
  rules:
    - {id: odd, match: {function: odd.name}, action: accept}
    - {id: all, match: {function: "{f**}"}, set: {function: "eu.{f}"}, action: accept}
import:
  report: names
  rules:
    - {id: no-data, match: {function: "us.data.*"}, action: reject, reason: "we have our own"}
    - {id: names-of-us, match: {function: ["us.**", "america.**"]}, action: accept}
"""


class Place(Federations):
    def _describe(self):
        self.make_authority()
        self.make_certificate("us", "us-1")
        self.make_certificate("eu", "eu-1")
        self.token_file = self.write("token", TOKEN + "\n")
        os.chmod(self.token_file, 0o600)
        us, eu = [free_port() for _ in range(3)], [free_port() for _ in range(3)]
        link_port, proxy_port = free_port(), free_port()
        self.proxy = Proxy(proxy_port, link_port)
        self.helpers.append(self.proxy)
        self.us_node = self.add_node("us-node", "us", us[1], us[2:], ("a.b", "data.make", "a.hidden"),
                                     "token_file: token, ")
        self.us_node_2 = self.add_node("us-node-2", "us", us[2], us[1:2], ("a.far",))
        self.eu_node = self.add_node("eu-node", "eu", eu[1], eu[2:],
                                     ("a.b", "a.rated", "a.narrow", "a.quick", "a.ping", "a.hangs", "odd.name"))
        self.eu_node_2 = self.add_node("eu-node-2", "eu", eu[2], eu[1:2], ("a.comes",))
        probes = ("{function: eu.a.ping, every: 200ms, timeout: 190ms}, "
                  "{function: eu.a.absent, every: 200ms, timeout: 100ms}, "
                  "{function: eu.a.hangs, args: hang, every: 200ms, timeout: 50ms}")
        alerts = "alerts: {rules: [{name: down, when: link_down, for: 0s}]}\n"
        state = "state_dir: state\n"
        self.us_bridge = self.add_bridge(
            "us-1", "us", us[0], us[1:], US_POLICY, "hold_down: 1h\n" + alerts, "token_file: token, ",
            f'{{name: eu, federation: eu, connect: ["127.0.0.1:{proxy_port}"], probes: [{probes}]}}',
            f'{{name: ap, federation: ap, connect: ["127.0.0.1:{free_port()}"]}}')
        self.eu_bridge = self.add_bridge(
            "eu-1", "eu", eu[0], eu[1:], EU_POLICY, f'link_listen: "127.0.0.1:{link_port}"\n' + state, "",
            "{name: us, federation: us, accept: true}")

    def add_node(self, name, cluster_id, port, seeds, functions, more_admin=""):
        admin_port = free_port()
        worker = f"[{sys.executable}, {os.path.join(HERE, 'worker.py')}]"
        config = (f"node:\n  cluster_id: {cluster_id}\n  listen: ws://127.0.0.1:{port}\n  region: west\n"
                  f"  seeds: [{', '.join(f'ws://127.0.0.1:{seed}' for seed in seeds)}]\nfunctions:\n"
                  + "".join(f"  - {{name: {function}, exec: {worker}, resources: [disk], "
                            f"tags: [{'internal' if function == 'a.hidden' else 'public'}]}}\n"
                            for function in functions)
                  + f'admin: {{{more_admin}listen: "127.0.0.1:{admin_port}"}}\nlog: {{format: json, level: debug}}\n')
        self.processes.append(Member(self, name, "mpreg-node", config, (port, admin_port)))
        return self.processes[-1]

    def add_bridge(self, name, federation, port, seeds, policy, more, more_admin, *links):
        admin_port = free_port()
        self.write(f"{name}-policy.yaml", policy)
        config = (f"bridge: {{name: {name}, federation: {federation}}}\n"
                  f"cluster:\n  cluster_id: {federation}\n  listen: ws://127.0.0.1:{port}\n  region: west\n"
                  f"  seeds: [{', '.join(f'ws://127.0.0.1:{seed}' for seed in seeds)}]\n"
                  f"tls: {{cert_file: {name}.pem, key_file: {name}.key, ca_file: ca.pem}}\n{more}"
                  "links:\n" + "".join(f"  - {link}\n" for link in links)
                  + f"policies: [{name}-policy.yaml]\nkeepalive: 200ms\nretry: {{base: 20ms, cap: 100ms}}\n"
                  "damping: {links: {suppress: 900, reuse: 100}}\n"
                  f'admin: {{{more_admin}listen: "127.0.0.1:{admin_port}"}}\nlog: {{format: json, level: debug}}\n')
        self.processes.append(Bridge(self, name, "mpreg-bridge", config, (port, admin_port)))
        return self.processes[-1]

    def await_whole(self):
        self.us_bridge.await_link("eu")
        self.eu_bridge.await_link("us")
        self.us_node.await_knows("eu.a.b", "eu.a.comes", "a.far")
        self.eu_node.await_knows("us.a.b", "us.a.far")
        self.us_node.await_connected((self.us_node_2, self.us_bridge))
        self.eu_node.await_connected((self.eu_node_2, self.eu_bridge))
