# SPDX-License-Identifier: Apache-2.0
"""test_siblings.py - the bridges of a federation are seen and blocked from any one of them, and by nobody else."""
import contextlib
import json
import os
import re
import select
import signal
import socket
import ssl
import threading
import types
import urllib.error
import urllib.request

import mpreg
import ws
from authority import Authority
from browser import Browser
from case import SharedTest
from hosts import HostsCase
from world import Bridge, Federations, await_that, free_port, programs_folder

TOKEN = "no-secret-of-anybody"
RULES = ("export: {rules: [{id: out, match: {function: '{name**}'}, set: {function: 'OWN.{name}'}, action: accept}]}\n"
         "import: {rules: [{id: in, match: {function: FAR.**}, action: accept}]}\n")


class Siblings(Federations):
    """us-1 and us-2 only dial eu-1, and call that link `eu` and `europe`. `root` is the authority of both federations.

    us-2 has its certificate from an intermediate authority. tls.ca_file also has the authority of another partner.
    """

    CLUSTER = "ws"

    def _describe(self):
        self.root, self.partner = Authority(self, "root"), Authority(self, "partner")
        self.write("ca.pem", self.partner.text() + self.root.text())
        self.root.sign("second", ["basicConstraints=critical,CA:TRUE", "subjectAltName=URI:spiffe://mpreg/federation/us/bridge/us-2"],
                       -60, 86400)
        Authority(self, "second", self.root).issue("us-2")
        self.root.issue("us-1")
        self.root.issue("eu-1")
        self.root.issue("member", names="IP:127.0.0.1")
        os.chmod(self.write("token", TOKEN), 0o600)
        self.link_port = free_port()
        self.us_node = self.node("us-node", "us", free_port(), [], [("math.add", "public")],
                                 certificate="member" if self.CLUSTER == "wss" else None)
        self.eu_node = self.node("eu-node", "eu", free_port(), [], [("text.upper", "public")])
        self.write_policy("eu-1", "us")
        self.eu = self.bridge("eu-1", "eu", free_port(), [self.eu_node.url], ["{name: us, federation: us, accept: true, max_bridges: 3}"],
                              self.link_port, ["eu-1.policy.yaml"], token_file="token")
        self.one, self.two = self.sibling("us-1", "eu"), self.sibling("us-2", "europe")

    def write_policy(self, bridge, link, rules=RULES):
        own, far = ("eu", "us") if bridge == "eu-1" else ("us", "eu")
        self.write(f"{bridge}.policy.yaml", f"# For {bridge}.\npolicy: {bridge}\nlinks: {link}\nlink_federations: {{{link}: {far}}}\n" + rules.replace("OWN", own).replace("FAR", far))

    def write_link(self, bridge, link, more=""):
        os.makedirs(self.path(f"{bridge}.peers"), exist_ok=True)
        self.write(f"{bridge}.peers/{link}.yaml", f"{{name: {link}, federation: eu, connect: ['127.0.0.1:{self.link_port}'], "
                                                  f"policy: ../{bridge}.policy.yaml{more}}}\n")

    def sibling(self, name, link):
        ports = free_port(), free_port()
        self.write_policy(name, link)
        self.write_link(name, link)
        tls = ", tls: {cert_file: member.pem, key_file: member.key, ca_file: ca.pem}" if self.CLUSTER == "wss" else ""
        bridge = Bridge(self, name, "mpreg-bridge", (
            f"bridge: {{name: {name}, federation: us}}\n"
            f"cluster: {{cluster_id: us, listen: '{self.CLUSTER}://127.0.0.1:{ports[0]}', seeds: ['{self.us_node.url}']{tls}}}\n"
            f"tls: {{cert_file: {name}.pem, key_file: {name}.key, ca_file: ca.pem}}\n"
            f"peers_dir: {name}.peers\nstate_dir: {name}.state\nlog: {{format: json}}\n"
            f"admin: {{listen: '127.0.0.1:{ports[1]}', tokens: [{{name: anna, token_file: token, role: change}}]}}\n"
            "alerts: {rules: [{name: siblings-differ, when: siblings, for: 1h}, {name: differ, when: siblings, for: 0s}]}\n"), ports, self.CLUSTER)
        self.processes.append(bridge)
        return bridge

    def await_whole(self):
        self.one.await_link("eu")
        self.two.await_link("europe")
        for bridge, other in ((self.one, "us-2"), (self.two, "us-1")):
            await_that(f"{bridge.name} can ask {other}", lambda bridge=bridge, other=other: self.errors(bridge).get(other, 1) is None)

    def errors(self, bridge):
        return {one["bridge"]: one.get("error") for one in bridge.get_json("/v1/siblings?fresh=1")["bridges"][1:]}

    def run(self, bridge, *words):
        return self.ctl(*words, "--config", bridge.config_file, USER="anna")


def check_ledger_is_the_sum(test, world, function):
    """The ledger of us-1 has one row for the calls that both bridges have carried, although their links have different names."""
    def is_the_sum():
        own = [sum(row["calls"] for row in bridge.get_json("/v1/usage/recent")["functions"] if row["function"] == function)
               for bridge in (world.one, world.two)]
        [row] = [row for row in world.one.get_json("/v1/ledger?link=eu")["functions"] if row["function"] == function]
        return all(own) and row["calls"] == row["latency"]["total"]["calls"] == sum(own) and row
    row = await_that("the ledger is the sum", is_the_sum)
    test.assertEqual((row["link"], row["federation"], row["success_ratio"], row["state"]), ("eu", "eu", 1, "usual"))


class SiblingsCase(SharedTest):
    @classmethod
    def make_world(cls):
        return Siblings()

    def ctl(self, code, *words, bridge=None):
        done = self.world.run(bridge or self.world.one, *words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout) if "json" in words else done.stdout

    def disable(self, code, *words):
        self.addCleanup(self.world.await_whole)
        self.addCleanup(await_that, "all bridges are enabled",
                        lambda: self.world.run(self.world.one, "link", "enable", "eu", "--all").returncode == 0)
        return self.ctl(code, "link", "disable", "eu", *words)

    def differences(self):
        return [one["message"] for one in self.world.one.get_json("/v1/siblings?fresh=1")["differences"]]


class VerdictTest(SiblingsCase):
    def test_a_bridge_without_the_calls_shows_the_last_error_of_its_sibling(self):
        world = self.world
        self.ctl(0, "link", "disable", "europe", bridge=world.two)
        world.eu_node.await_knows("us.math.add")

        def has_the_message():
            with contextlib.suppress(mpreg.CallError):
                world.eu_node.call("us.math.add", 1, "word")
            return "TypeError: unsupported operand" in json.loads(world.run(world.two, "status", "-o", "json").stdout)["verdict"]["text"]
        await_that("us-2 has the message", has_the_message, 90)
        [_, one] = world.two.get_json("/v1/siblings")["bridges"]
        for path in ("/v1/status", "/v1/siblings", f"/v1/siblings/{one['address']}/v1/partners"):
            answer = world.two.get(path)
            self.assertIn("TypeError", answer)
            self.assertNotIn("unsupported", answer, "a message needs a token")


class ViewsTest(SiblingsCase):
    def test_each_view_shows_both_bridges(self):
        world = self.world
        world.eu_node.await_knows("us.math.add")
        def both_have_calls():
            world.eu_node.call("us.math.add", 1, 2)
            return {row["bridge"] for row in self.ctl(0, "usage", "--all", "-o", "json")["functions"]} == {"us-1", "us-2"}
        await_that("both bridges have carried calls", both_have_calls)
        check_ledger_is_the_sum(self, world, "math.add")
        self.assertRegex(self.ctl(0, "usage", "--all"), r"us-2 +europe +export +math.add")
        self.assertRegex(self.ctl(0, "links", "--all"), r"^BRIDGE +LINK.*\nus-1 +eu +eu +eu-1 +up .*\nus-2 +europe +eu +eu-1 +up ")
        self.assertRegex(self.ctl(0, "links"), r"^LINK .*\neu [^\n]*\n$")
        self.assertRegex(self.ctl(0, "top", "--all", "-n", "1"), r"(?s)^us-1  ready.*\nus-2  ready.*us-2 +europe +up.*us-2 +math.add")
        self.assertRegex(self.ctl(0, "status", "--all", bridge=world.two), r"(?s)bridge +us-2 of.*bridge +us-1 of")
        self.assertEqual([one["status"]["bridge"] for one in self.ctl(0, "status", "--all", "-o", "json")["bridges"]], ["us-1", "us-2"])

    def test_the_page_shows_both_bridges(self):
        browser = Browser()
        self.addCleanup(browser.close)
        self.disable(0)
        self.differences()
        browser.open(self.world.one.admin_url)
        browser.await_text("Link eu is disabled on this bridge", "main")
        self.assertRegex(browser.run("return document.querySelector('.federation').textContent"),
                         r"2 bridges, 1 partner.*us-1: disabled.*us-2: up.*eu-1.*\d+ call")
        browser.open(self.world.one.admin_url + browser.run("return [...document.querySelectorAll('.flow a')].at(-1).getAttribute('href')"))
        browser.await_text("Link europe on us-2")
        self.assertIn("eu-1", browser.text("main dl"))
        self.assertEqual(browser.complaints(), [])

    def test_link_names_and_comments_are_no_difference(self):
        self.assertEqual(self.differences(), [])
        self.assertNotIn("differs", self.world.run(self.world.one, "doctor").stdout)

    def test_another_policy_or_trust_is_a_warning_and_an_alert(self):
        world = self.world
        def states():
            return {one["rule"]: one["state"] for one in world.one.get_json("/v1/alerts")["alerts"] if one["state"] != "resolved"}
        world.write_policy("us-2", "europe", RULES.replace("FAR.**", "FAR.text.**"))
        world.write_link("us-2", "europe", ", ca_file: ../root.pem")
        self.ctl(0, "reload", bridge=world.two)
        expected = [f"The {what} for partner eu differs between us-1 and us-2" for what in ("policy", "trust")]
        self.assertEqual(self.differences(), expected)
        self.assertIn(expected[0], self.ctl(2, "doctor"))
        self.assertEqual(world.one.metric("mpreg_sibling_differences"), 2)
        await_that("only the rule without a delay fires", lambda: states() == {"differ": "firing", "siblings-differ": "pending"})
        world.write_policy("us-2", "europe")
        world.write_link("us-2", "europe")
        self.ctl(0, "reload", bridge=world.two)
        self.assertEqual(self.differences(), [])
        await_that("the alert ends", lambda: not states())

    def test_a_difference_ends_at_once_although_the_sibling_has_not_asked_again(self):
        world = self.world
        world.write_policy("us-2", "europe", RULES.replace("FAR.**", "FAR.text.**"))
        self.ctl(0, "reload", bridge=world.two)
        self.assertIn("differs", self.ctl(2, "doctor"))
        world.write_policy("us-2", "europe")
        self.ctl(0, "reload", bridge=world.two)
        self.assertNotIn("differs", world.run(world.two, "doctor").stdout)
        self.assertEqual(self.differences(), [])


class BlocksTest(SiblingsCase):
    def test_a_block_of_one_bridge_names_the_other(self):
        self.assertIn("sibling us-2 still allows eu; for all bridges: mpregctl link disable eu --all", self.disable(0))
        self.assertEqual(self.world.two.link("europe")["state"], "up")
        self.assertEqual(self.differences(), [], "maintenance of one bridge must raise no alert")
        await_that("the sibling names it", lambda: "link eu is disabled on us-1" in self.world.run(self.world.two, "doctor").stdout)
        self.assertIn("sibling us-1 has its link to eu disabled\n", self.ctl(0, "link", "disable", "europe", bridge=self.world.two))
        self.assertIn("sibling us-2 still has its link to eu disabled; for all", self.ctl(0, "link", "enable", "eu"))

    def test_a_block_of_all_stops_the_calls_is_audited_and_outlasts_a_crash(self):
        world = self.world
        world.eu_node.await_knows("us.math.add")
        sibling, = self.disable(0, "--all", "-o", "json")["siblings"]
        self.assertEqual((sibling["bridge"], sibling["serves"], sibling["stored"]), ("us-2", False, True))
        with contextlib.suppress(mpreg.CallError):  # a bridge that still offers the function returns its refusal as a value
            world.eu_node.call("us.math.add", 1, 2)
        self.assertEqual(world.executed(world.us_node), [])
        for bridge, link, via in ((world.one, "eu", None), (world.two, "europe", "us-1")):
            record = bridge.get_json("/v1/audit")["records"][-1]
            self.assertEqual((record["action"], record["subject"], record["token"], record["author"].split("@")[0], record.get("via")),
                             ("link.disable", link, "anna", "anna", via))
        self.assertIn("via=us-1", self.ctl(0, "audit", bridge=world.two))
        world.two.kill()
        world.two.start().await_link("europe", "disabled")

    def test_a_removed_partner_is_blocked_on_the_sibling(self):
        world = self.world
        self.assertIn("sibling us-2 still allows eu", self.ctl(0, "peer", "remove", "eu"))
        self.assertEqual(self.differences(), ["Partner eu is served by us-2, but not configured on us-1"])
        self.assertIn("sibling us-2 blocks eu", self.ctl(0, "peer", "remove", "eu", "--all"))
        self.assertEqual((world.two.link("europe")["state"], self.differences()), ("disabled", []))
        self.assertIn("sibling us-2 allows eu", self.ctl(0, "link", "enable", "eu", "--all"))
        self.ctl(1, "link", "disable", "asia", "--all")
        self.ctl(64, "peer", "remove", "eu", "--all", "--files-only")
        world.write_link("us-1", "eu")
        self.ctl(0, "reload")
        world.await_whole()

    def test_a_sibling_that_cannot_store_the_block_is_named(self):
        world = self.world
        world.two.kill()
        world.two.start(env={**os.environ, "LD_PRELOAD": os.path.join(programs_folder(), "tests", "faulty_disk.so"),
                             "MPREG_FAULTY_DISK": os.path.realpath(world.path("us-2.state"))})
        world.await_whole()
        world.write("us-2.state.full", "")
        self.assertIn("sibling us-2 blocks eu, but has not stored the change", self.disable(2, "--all"))
        self.assertEqual(world.two.link("europe")["state"], "disabled")
        os.remove(world.path("us-2.state.full"))


class GroupTest(SiblingsCase):
    def test_a_block_covers_all_members_of_a_group(self):
        eu = self.world.eu
        self.ctl(0, "link", "disable", "us~2", "--all", bridge=eu)
        self.assertEqual([link["state"] for link in eu.get_json("/v1/links")["links"]], ["disabled"] * 2)


class MoveTest(SiblingsCase):
    def test_a_bridge_that_moves_is_no_missing_sibling(self):
        world, one = self.world, self.world.one
        for _ in range(2):
            one.popen.kill()
            one.popen.wait()
            with open(one.config_file) as file:
                config = file.read()
            world.write(os.path.basename(one.config_file), re.sub(r"(listen: 'ws://127.0.0.1:)\d+", rf"\g<1>{free_port()}", config))
            one.start().await_fact("bridge.ready")
            world.await_whole()
            for bridge, other in ((one, "us-2"), (world.two, "us-1")):
                await_that(f"{bridge.name} knows only {other}", lambda bridge=bridge, other=other: (
                    [row["bridge"] for row in bridge.get_json("/v1/siblings?fresh=1")["bridges"][1:]] == [other]))
            # A change of a link's state also stores the bridge's URL.
            self.ctl(0, "link", "disable", "eu", "--all")
            self.ctl(0, "link", "enable", "eu", "--all")


class CloneTest(SiblingsCase):
    def test_a_copy_that_reaches_no_partner_is_reported_until_it_stops(self):
        world, ports = self.world, (free_port(), free_port())
        copy = Bridge(world, "copy", "mpreg-bridge", (
            "bridge: {name: us-1, federation: us}\n"
            f"cluster: {{cluster_id: us, listen: 'ws://127.0.0.1:{ports[0]}', seeds: ['{world.us_node.url}']}}\n"
            "tls: {cert_file: us-1.pem, key_file: us-1.key, ca_file: ca.pem}\n"
            f"links: [{{name: eu, federation: eu, connect: ['127.0.0.1:{free_port()}'], policy: us-1.policy.yaml}}]\n"
            f"log: {{format: json}}\nadmin: {{listen: '127.0.0.1:{ports[1]}'}}\n"), ports, "ws")

        def found(bridge, kind):
            bridge.get_json("/v1/siblings?fresh=1")
            return [one for one in bridge.get_json("/v1/findings?fresh=1")["findings"] if one["id"] == kind]

        self.assertEqual(found(world.one, "bridge-cloned"), [])
        world.processes.append(copy)
        copy.start().await_fact("bridge.ready")
        for bridge in (world.one, copy, world.two):
            cause = await_that(f"{bridge.name} tells", lambda bridge=bridge: found(bridge, "bridge-cloned"))[0]["cause"]
            self.assertIn(world.one.url, cause)
            self.assertIn(copy.url, cause)
        down = await_that("the copy's link is down", lambda: found(world.one, "link-down"))
        self.assertEqual([one["bridge"] for one in down], [copy.url])
        self.assertEqual(len(found(world.one, "bridge-cloned")), 1)
        copy.kill()
        await_that("the finding ends", lambda: not found(world.one, "bridge-cloned"))


class OutageTest(SiblingsCase):
    def test_a_sibling_that_has_stopped_is_not_taken_for_an_old_one(self):
        world = self.world
        self.addCleanup(self.revive, world.two)
        world.two.popen.send_signal(signal.SIGINT)
        world.two.popen.wait()
        world.one.await_fact("node.goodbye")
        await_that("it is named", lambda: "us-2 cannot be asked: connection refused" in self.ctl(2, "links", "--all"))

    def test_a_sibling_that_is_down_is_named_until_it_is_forgotten(self):
        world = self.world
        self.addCleanup(self.revive, world.two)
        for bridge in (world.two, world.one):
            bridge.popen.send_signal(signal.SIGINT)
            bridge.popen.wait()
        world.one.start().await_fact("bridge.ready")
        self.assertIn("us-2 cannot be asked: connection refused", self.ctl(2, "links", "--all"))
        self.assertIn("sibling us-2 cannot be asked, and may still serve eu", self.ctl(2, "link", "disable", "eu", "--all"))
        self.assertEqual(world.one.link("eu")["state"], "disabled")
        self.assertEqual(world.one.metric("mpreg_siblings_unreachable"), 1)
        self.ctl(1, "status", "--forget", "us-3")
        self.ctl(0, "status", "--forget", "us-2")
        self.ctl(0, "link", "enable", "eu", "--all")

    def test_a_stuck_sibling_is_named_and_calls_go_on(self):
        world = self.world
        world.us_node.await_knows("eu.text.upper")
        world.two.popen.send_signal(signal.SIGSTOP)
        self.addCleanup(world.two.popen.send_signal, signal.SIGCONT)
        with socket.create_connection(("127.0.0.1", int(world.one.admin_url.rsplit(":", 1)[1]))) as waiting:
            waiting.sendall(b"GET /v1/siblings?fresh=1 HTTP/1.0\r\n\r\n")
            with ws_member(world) as (url, connection):
                asked = mpreg.request(url, "us", "eu.text.upper", ["a"], request_id="past")
                connection.send(asked)
                self.assertIn('"A"', json.dumps(connection.receive_until(mpreg.is_response_to("past"))))
            self.assertIn(b'"error":"it does not answer in time"', waiting.makefile("rb").read())

    def test_open_requests_survive_a_lost_client_a_reload_and_a_stop(self):
        world = self.world
        self.addCleanup(self.revive, world.one)
        world.two.popen.send_signal(signal.SIGSTOP)
        self.addCleanup(world.two.popen.send_signal, signal.SIGCONT)
        with contextlib.ExitStack() as clients:
            for path in ("/v1/siblings?fresh=1", f"/v1/siblings/{world.two.url.split('//')[1]}/v1/links"):
                for stays in (False, True):
                    client = clients.enter_context(socket.create_connection(("127.0.0.1", int(world.one.admin_url.rsplit(":", 1)[1]))))
                    client.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
                    self.assertIn(b" 200 ", client.recv(4096))
                    if not stays:
                        client.close()
            self.ctl(0, "reload")
            self.assertEqual(world.one.stop(), 0)


class SecureClusterTest(SiblingsCase):
    @classmethod
    def make_world(cls):
        return type("SecureSiblings", (Siblings,), {"CLUSTER": "wss"})()

    def test_a_block_reaches_the_sibling(self):
        self.assertIn("sibling us-2 blocks eu", self.disable(0, "--all"))
        self.assertEqual(self.world.two.link("europe")["state"], "disabled")


class InstallationTest(HostsCase):
    def test_a_renewal_lets_an_older_certificate_file_recognise_its_sibling(self):
        """The service cannot read the folder of the authority, and files of 0.3.0 have the certificate alone."""
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us)
        second = self.second_bridge(us).start()
        us.stop()
        leaf = us.read("us-1.pem").partition("-----END CERTIFICATE-----\n")
        with open(us.path("us-1.pem"), "w", encoding="ascii") as file:
            file.write(leaf[0] + leaf[1])
        os.rename(us.path("authority"), us.path("hidden"))
        us.start()
        def others():
            return json.loads(us.ctl("-o json link enable eu")).get("siblings")
        self.assertIn("our authority must follow our certificate", await_that("the sibling is known", others)[0]["error"])
        us.ctl("cert renew --force --ca hidden")
        await_that("the sibling answers", lambda: "error" not in others()[0])
        self.assertIn("sibling us-1 blocks eu", second.ctl("link disable eu --all"))

    def test_a_sibling_under_the_other_root_is_named(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us)
        second = self.second_bridge(us).start()
        def await_answers(expected):
            for host in (us, second):
                await_that(f"{host.name} has asked its sibling", lambda host=host: expected == [
                    "error" not in one for one in host.get_json("/v1/siblings?fresh=1")["bridges"][1:]])
        await_answers([True])
        us.shell("mpregctl cert ca --out new --name us-2036 && mv authority old && mv new authority && "
                 "mpregctl cert issue --ca authority --federation us --bridge us-1 --out us-1 --force")
        await_answers([False])
        for host, other in ((us, second), (second, us)):
            await_that("the verdict names both", lambda host=host, other=other:
                       f"The fault is in our bridge {other.name} or {host.name}:" in host.get_json("/v1/findings")["verdict"]["text"])
        for host, other in ((us, second), (second, us)):
            self.assertRegex(host.ctl("link disable eu --all", 2),
                             f"sibling {other.name} cannot be asked, and may still serve eu.*\n.*Run this command on that bridge too")
        self.carry(us)
        await_answers([True])
        self.assertIn("sibling us-2 allows eu", us.ctl("link enable eu --all"))


@contextlib.contextmanager
def ws_member(world, port=None, capabilities=(), url=None):
    """A member of the cluster of us-1 without a certificate, at `port` or `url`."""
    url = url or f"ws://127.0.0.1:{port or free_port()}"
    connection = ws.connect(world.one.url)
    connection.send(mpreg.status(url, "us"))
    connection.send(mpreg.gossip(url, "us", nodes=[{**mpreg.describe_node(url, "us"), "capabilities": ["rpc", *capabilities]}]))
    try:
        yield url, connection
    finally:
        connection.send(mpreg.goodbye(url, "us"))
        connection.sock.close()


class TrustCase(SiblingsCase):
    BRIDGE = ("mpreg-bridge", "mpreg-siblings")

    def context(self, side, certificate, protocol="mpreg-sibling/1"):
        context = ssl.SSLContext(side)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_alpn_protocols([protocol])
        if certificate:
            context.load_cert_chain(self.world.path(f"{certificate}.pem"), self.world.path(f"{certificate}.key"))
        return context

    def ask(self, certificate, path="/v1/status", protocol="mpreg-sibling/1", **more):
        """Ask us-1 as a sibling does. None: refused."""
        context = self.context(ssl.PROTOCOL_TLS_CLIENT, certificate, protocol)
        def wrap_socket(sock, **options):
            sock.sendall(b"\x01")
            return context.wrap_socket(sock, **options)
        try:
            connection = ws.connect(self.world.one.url, types.SimpleNamespace(wrap_socket=wrap_socket))
            with connection.sock:
                connection.send({"to": self.world.one.url, "path": path, **more})
                return connection.receive()
        except (OSError, ws.Closed):
            return None


class OwnAuthorityTest(TrustCase):
    def test_a_partner_that_signs_our_root_does_not_become_our_authority(self):
        world = self.world
        world.partner.issue("us-3", "of-partner")
        world.write("ca.pem", world.partner.run("-in", "root.csr", "-days", "1") + world.partner.text() + world.root.text())
        world.one.kill()
        world.one.start().await_fact("bridge.ready")
        self.assertIsNone(self.ask("of-partner"))
        self.assertIsNotNone(self.ask("us-2"))


class ReplicaTest(TrustCase):
    def test_names_are_the_same_in_any_order_and_case(self):
        world = self.world
        world.root.issue("us-1", names="DNS:a.us.example,DNS:b.us.example")
        world.one.kill()
        world.one.start().await_fact("bridge.ready")
        for names, is_sibling in (("DNS:B.us.example,DNS:a.us.example", True), ("DNS:a.us.example", False),
                                  ("DNS:a.us.example,DNS:b.us.example,DNS:c.us.example", False), ("DNS:a.us.example,URI:b.us.example", False)):
            world.root.issue("us-7", names=names)
            self.assertEqual(self.ask("us-7") is not None, is_sibling, names)
        world.one.await_fact("sibling.refused", reason="same alternative names")


class RevocationTest(TrustCase):
    def restart_with(self, lists, shared_trust=False):
        """us-1 gets these lists as tls.crl_file. Its link has its own ca_file, as after mpregctl peer."""
        world = self.world
        with open(world.one.config_file, encoding="utf-8") as file:
            keys = "crl_file: own.crl" + (", ca_file: ca.pem" if shared_trust else "")
            text = re.sub("us-1.key,.*", f"us-1.key, {keys}}}", file.read())
        world.write("us-1.yaml", text)
        world.write("own.crl", lists)
        world.write("own-authority.pem", world.root.text())
        world.write_link("us-1", "eu", ", ca_file: ../ca.pem")
        world.one.kill()
        world.one.start().await_fact("bridge.ready")

    def test_the_lists_count_without_a_shared_ca_file_and_the_last_good_ones_stay(self):
        world = self.world
        world.root.issue("us-4")
        self.restart_with(world.root.make_list())
        self.assertIsNotNone(self.ask("us-4"))
        world.root.revoke("us-4")
        for lists in (world.root.make_list(), "damaged"):
            world.write("own.crl", lists)
            self.assertEqual("tls: revocation list" in world.run(world.one, "reload").stderr, lists == "damaged")
            self.assertIsNone(self.ask("us-4"))
            self.assertIsNotNone(self.ask("us-2"))

    def test_a_start_with_unreadable_lists_refuses_all_siblings_until_the_repair(self):
        world = self.world
        for shared_trust in (False, True):
            self.restart_with("damaged", shared_trust)
            self.assertIsNone(self.ask("us-2"))
            world.one.await_fact("sibling.refused", reason="own.crl")
            await_that("the remedy names the list", lambda: any("repair the revocation list" in one["remedy"] and "cannot be asked" in one["cause"]
                                                                for one in world.one.get_json("/v1/findings")["findings"]))
            world.one.await_link("eu")
            world.write("own.crl", world.root.make_list())
            self.ctl(0, "reload")
            self.assertIsNotNone(self.ask("us-2"))

    def test_an_expired_list_refuses_only_those_that_it_revokes(self):
        world = self.world
        world.root.issue("us-5")
        world.root.revoke("us-5")
        for shared_trust in (False, True):
            self.restart_with(world.root.make_list(-120, -60), shared_trust)
            self.assertIsNone(self.ask("us-5"))
            self.assertIsNotNone(self.ask("us-2"))
            said = world.run(world.one, "cert", "show").stdout
            self.assertIn("revocations", said)
            self.assertNotIn("not in use", said)
            self.assertIn("own.crl has expired", world.run(world.one, "reload").stderr)

    def test_a_list_that_has_not_begun_causes_a_warning(self):
        world = self.world
        self.restart_with(world.root.make_list())
        world.write("own.crl", world.root.make_list(3600))
        self.assertIn("own.crl is not valid before", world.run(world.one, "reload").stderr)
        world.one.await_fact("certificate.refused", reason="is not valid before")
        self.assertIn("is not valid before", " ".join(world.run(world.one, "doctor").stdout.split()))
        self.assertIn("own.crl is not valid before", world.run(world.one, "cert", "show").stdout)

    def test_the_revocation_of_the_common_issuer_counts(self):
        world = self.world
        self.addCleanup(world.root.issue, "us-1")
        issuing = Authority(world, "issuing", world.root)
        issuing.issue("us-1")
        issuing.issue("us-6")
        self.restart_with(world.root.make_list())
        self.assertIsNotNone(self.ask("us-6"))
        world.root.revoke("issuing")
        self.restart_with(world.root.make_list())
        self.assertIsNone(self.ask("us-6"))
        # Now the file has only the leaf, and only the issuer is known.
        world.write("us-1.pem", issuing.run("-in", "us-1.csr", "-days", "1"))
        world.write("own-authority.pem", issuing.text())
        world.one.kill()
        world.one.start().await_fact("bridge.ready")
        self.assertIsNone(self.ask("us-6"))
        world.one.await_fact("sibling.refused", reason="revoked")

    def test_damage_of_the_shared_ca_file_keeps_no_list_out_of_use(self):
        world = self.world
        world.root.issue("us-8")
        self.restart_with(world.root.make_list(), shared_trust=True)
        os.remove(world.path("own-authority.pem"))
        self.addCleanup(world.write, "ca.pem", world.partner.text() + world.root.text())
        world.write("ca.pem", "damaged")
        world.root.revoke("us-8")
        world.write("own.crl", world.root.make_list())
        self.ctl(0, "reload")
        self.assertIsNone(self.ask("us-8"))
        self.assertIsNotNone(self.ask("us-2"))
        # Only the last good authorities have the issuer of a certificate that is renewed meanwhile.
        world.root.issue("us-1")
        self.ctl(0, "reload")
        self.assertIsNotNone(self.ask("us-2"))

    def test_a_delta_list_or_a_wrong_signature_refuses_all_siblings(self):
        damaged = bytearray(ssl.PEM_cert_to_DER_cert(self.world.root.make_list().replace("X509 CRL", "CERTIFICATE")))
        damaged[-3] ^= 1
        for lists in (self.world.root.make_list(extensions="2.5.29.27=critical,ASN1:INTEGER:1"),
                      ssl.DER_cert_to_PEM_cert(bytes(damaged)).replace("CERTIFICATE", "X509 CRL")):
            self.restart_with(lists)
            self.assertIsNone(self.ask("us-2"))

    def test_expired_shared_lists_do_not_keep_a_repaired_ca_file_from_the_siblings(self):
        world = self.world
        self.restart_with(world.root.make_list(-120, -60), shared_trust=True)
        os.remove(world.path("own-authority.pem"))
        self.addCleanup(os.remove, world.write("us-1.peers/ap.yaml", f"{{name: ap, federation: ap, connect: ['127.0.0.1:{free_port()}']}}"))
        self.addCleanup(world.write, "ca.pem", world.partner.text() + world.root.text())
        world.write("ca.pem", "damaged")
        world.one.kill()
        world.one.start().await_fact("bridge.ready")
        self.assertIsNone(self.ask("us-2"))
        world.write("ca.pem", world.partner.text() + world.root.text())
        self.ctl(0, "reload")
        self.assertIsNotNone(self.ask("us-2"))

    def test_a_valid_list_of_another_issuer_hides_no_expired_one(self):
        world = self.world
        self.restart_with(world.partner.make_list() + world.root.make_list(-120, -60))
        self.assertIn("own.crl has expired", world.run(world.one, "reload").stderr)


class TrustTest(TrustCase):
    def strangers(self):
        """Certificates that must not pass for a sibling's."""
        world = self.world
        world.partner.issue("us-3", "of-partner")
        Authority(world, "under-root", world.root).issue("us-3", "of-intermediate")
        world.root.issue("us-3", "expired", start=-120, end=-60)
        return "eu-1", "member", "of-partner", "of-intermediate", "expired"

    def test_only_a_certificate_of_the_federation_may_ask(self):
        self.assertEqual(self.ask("us-2")["bridge"], "us-1")
        for certificate in (None, *self.strangers()):
            with self.subTest(certificate):
                self.assertIsNone(self.ask(certificate))
                self.assertIsNone(self.ask(certificate, "/v1/links/eu/disable", post=True))
        self.assertIsNone(self.ask("us-2", protocol="mpreg-link/1"))
        self.assertEqual(self.world.one.link("eu")["state"], "up")

    def test_only_a_certificate_of_the_federation_is_asked(self):
        heard = []
        def serve(listener, context):
            with contextlib.suppress(OSError):
                while True:
                    with listener.accept()[0] as sock, contextlib.suppress(OSError):
                        if sock.recv(1) == b"\x01":
                            with context.wrap_socket(sock, server_side=True) as session:
                                heard.append(session.recv(100))
        for certificate in self.strangers():
            port = free_port()
            with self.subTest(certificate), socket.create_server(("127.0.0.1", port)) as listener, \
                    ws_member(self.world, port, self.BRIDGE) as (url, _):
                threading.Thread(target=serve, args=(listener, self.context(ssl.PROTOCOL_TLS_SERVER, certificate)), daemon=True).start()
                error = await_that("it is listed", lambda url=url: self.world.errors(self.world.one).get(url))
                self.assertIn("certificate verify failed", error)
                advice = {"eu-1": ["certificate needs a URI"], "member": ["certificate needs a URI"], "expired": [],
                          "of-partner": ["need the same authority"], "of-intermediate": ["other than ours needs a URI"]}
                self.assertEqual(re.findall("certificate needs a URI|need the same authority|other than ours needs a URI", error), advice[certificate], error)
                listener.shutdown(socket.SHUT_RDWR)
        self.assertEqual(heard, [])

    def test_an_answer_is_limited_in_size(self):
        """A bridge waits only 3 s for the answer. So the frame is ready before, and the bridge that is served first counts."""
        size = 2**24 + 1
        frame = b"\x82\x7f" + size.to_bytes(8, "big") + b"x" * size
        port, context = free_port(), self.context(ssl.PROTOCOL_TLS_SERVER, "us-2")
        def serve(listener):
            with contextlib.suppress(OSError):
                while True:
                    with listener.accept()[0] as sock, contextlib.suppress(OSError, ws.Closed, ws.Silent):
                        if sock.recv(1) == b"\x01":
                            with context.wrap_socket(sock, server_side=True) as session:
                                key = re.search(r"Key: (\S+)", ws.read_head(session)[0])[1]
                                session.sendall(b"HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                                                b"Sec-WebSocket-Accept: %s\r\n\r\n" % ws.accept_key(key).encode())
                                session.sendall(frame)
                                ws.Connection(session, masks=False).receive_close()
        with socket.create_server(("127.0.0.1", port)) as listener, ws_member(self.world, port, self.BRIDGE) as (url, _):
            threading.Thread(target=serve, args=(listener,), daemon=True).start()
            await_that("the answer is refused", lambda: any(self.world.errors(bridge).get(url) == "its answer is too large"
                                                            for bridge in (self.world.one, self.world.two)))
            listener.shutdown(socket.SHUT_RDWR)

    def test_a_revoked_sibling_is_refused(self):
        world = self.world
        world.root.issue("us-4")
        self.assertIsNotNone(self.ask("us-4"))
        world.root.revoke("us-4")
        world.root.make_list()
        with open(world.one.config_file, encoding="utf-8") as file:
            world.write("us-1.yaml", file.read().replace("us-1.key,", "us-1.key, crl_file: root.crl,"))
        self.ctl(0, "reload")
        self.assertIsNone(self.ask("us-4"))
        self.assertIsNotNone(self.ask("us-2"))

    def test_a_refused_handshake_is_logged_and_counted(self):
        one, name = self.world.one, "mpreg_sibling_handshakes_refused_total"
        before = one.metric(name)
        self.assertIsNone(self.ask("eu-1"))
        self.assertEqual(one.metric(name), before + 1)
        one.await_fact("sibling.refused")

    def test_a_bridge_that_never_answered_is_forgotten_on_all_siblings(self):
        world = self.world
        with ws_member(world, capabilities=self.BRIDGE) as (url, _):
            await_that("both list it", lambda: url in world.errors(world.one) and url in world.errors(world.two))
        await_that("us-2 follows us-1", lambda: world.run(world.one, "status", "--forget", url) and url not in world.errors(world.two))

    def test_a_member_cannot_take_the_address_of_a_sibling(self):
        world = self.world
        world.two.popen.send_signal(signal.SIGINT)
        world.two.popen.wait()
        await_that("us-2 is forgotten", lambda: world.run(world.one, "status", "--forget", "us-2").returncode == 1)
        with ws_member(world, capabilities=self.BRIDGE, url=world.two.url.replace("ws:", "wss:")) as (url, _):
            await_that("the member is listed first", lambda: url in world.errors(world.one))
            world.two.start()
            world.await_whole()
            self.assertRegex(self.ctl(2, "links", "--all"), r"us-2 +europe")

    def test_a_sibling_gets_only_some_routes(self):
        for path, post in (("/v1/policy/differences", False), ("/v1/policy/rollback", True), ("/v1/audit", False), ("/v1/reload", True), ("/v1/policy/apply", True),
                           ("/v1/siblings", False), ("/alerts/acknowledge", True)):
            self.assertEqual(self.ask("us-2", path, post=post), {"error": "a sibling cannot ask for this page"}, path)

    def test_a_change_through_a_bridge_needs_its_token(self):
        world = self.world
        path = f"/v1/siblings/{world.two.url.split('//')[1]}/v1/links/europe/disable"
        with self.assertRaisesRegex(urllib.error.HTTPError, "401"):
            urllib.request.urlopen(world.one.admin_url + path, b"{}")
        self.assertEqual(world.two.link("europe")["state"], "up")

    def test_a_member_that_relays_reads_nothing_and_cannot_replay(self):
        world, port, recorded = self.world, free_port(), []
        target = ("127.0.0.1", int(world.two.url.rsplit(":", 1)[1]))
        def relay(listener):
            with contextlib.suppress(OSError):
                while True:
                    with listener.accept()[0] as near, socket.create_connection(target) as far:
                        sent = bytearray()
                        while near.recv(1, socket.MSG_PEEK) == b"\x01" if not sent else True:
                            source = select.select([near, far], [], [])[0][0]
                            data = source.recv(65536)
                            if not data:
                                recorded.append(bytes(sent))
                                break
                            sent += data if source is near else b""
                            (far if source is near else near).sendall(data)
        with socket.create_server(("127.0.0.1", port)) as listener, ws_member(world, port, self.BRIDGE) as (url, _):
            threading.Thread(target=relay, args=(listener,), daemon=True).start()
            self.assertEqual(await_that("it is listed", lambda: world.errors(world.one).get(url)), "its URL leads to another bridge")
            sent = await_that("the relay has seen the whole request", lambda: recorded)[0]
            listener.shutdown(socket.SHUT_RDWR)
        self.assertNotIn(b"GET /", sent)
        with socket.create_connection(target, timeout=ws.WAIT_SECONDS) as again, contextlib.suppress(ConnectionResetError):
            again.sendall(sent)
            self.assertNotIn(b"HTTP/1.1", again.makefile("rb").read())  # the read ends because us-2 closes
