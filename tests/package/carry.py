# SPDX-License-Identifier: Apache-2.0
"""carry.py - sets up two federations with the installed services of a machine, and checks that traffic passes between them."""
import re

from machine import Machine

RULES = {"us": "export", "eu": "import"}
PORTS = {"us": 9300, "eu": 9500}


def set_up(machine: Machine, etc: str, own: str, far: str) -> None:
    """The key, the token and the state folder are as `mpregctl init` makes them."""
    folder, port = f"{etc}/{own}", PORTS[own]
    machine.type(f"mpregctl init --federation {own} --out {folder}")
    for name, source in (("bridge.yaml", folder), ("node.yaml", etc)):
        text = machine.tree.read(f"{source}/{name}").replace("cluster_id: local", f"cluster_id: {own}").replace(":9443", f":{port + 43}")
        machine.tree.write(f"{folder}/{name}", re.sub(r":91(\d\d)\b", lambda found: f":{port + int(found[1])}", text))
    dials = f"connect: ['127.0.0.1:{PORTS[far] + 43}']" if own == "us" else "accept: true"
    text = re.sub(r"(?m)^(links|policies|link_listen|leave_time):.*\n", "", machine.tree.read(f"{folder}/bridge.yaml"))
    machine.tree.write(f"{folder}/bridge.yaml", f"""{text}
link_listen: 127.0.0.1:{port + 43}
links: [{{name: {far}, federation: {far}, {dials}, ca_file: {far}-ca.pem}}]
policies: [policy.yaml]
""")
    rename = ", set: {function: us.hello}" if own == "us" else ""
    machine.tree.write(f"{folder}/policy.yaml", f"""policy: carry
links: {far}
{RULES[own]}:
  rules: [{{id: hello, match: {{function: '*.hello'}}{rename}, action: accept}}]
topics:
  {RULES[own]}:
    rules: [{{id: orders, match: {{topic: 'orders.*'}}, keep: {{for: 1h}}, action: accept}}]
""")


def carry_a_call_and_a_kept_publication(machine: Machine, etc: str = "/etc/mpreg") -> None:
    us, eu = (f"mpregctl --config {etc}/{name}/bridge.yaml" for name in PORTS)
    set_up(machine, etc, "us", "eu")
    set_up(machine, etc, "eu", "us")
    machine.type(f"cd {etc} && install -m 644 us/authority/ca.pem eu/us-ca.pem && install -m 644 eu/authority/ca.pem us/eu-ca.pem")
    machine.type("systemctl start mpreg-node@us mpreg-node@eu mpreg-bridge@eu mpreg-bridge@us")
    machine.await_output(f"{eu} call us.hello", '"hello"')
    machine.type(f"{eu} subscribe --take-backlog 'orders.*' >received 2>&1 &")
    machine.await_output(f"{us} publish orders.live 1; cat received", "orders.live")

    # This one is published while the importer is away, and must also survive the exporter's restart.
    machine.type(f"systemctl stop mpreg-bridge@eu && {us} publish orders.kept 2")
    machine.await_output("grep -rl orders.kept /var/lib/mpreg-bridge", "us-1")
    machine.type("systemctl restart mpreg-bridge@us && ! grep orders.kept received && systemctl start mpreg-bridge@eu")
    machine.await_output("cat received", "orders.kept")
