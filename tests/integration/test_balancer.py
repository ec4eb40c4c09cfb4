# SPDX-License-Identifier: Apache-2.0
"""Several bridges of `us` behind one balanced address."""
import socket

from fault_proxy import Proxy
from front_ends import FrontEndCase
from world import PATIENCE_SECONDS, await_that, free_port


class BalancerCase(FrontEndCase):
    def node(self):
        node = self.world.node(f"node-{len(self.world.processes)}", "us", free_port(), [])
        node.start().await_fact("node.ready")
        return node

    @staticmethod
    def member_of(node):
        return {"cluster": {"cluster_id": "us", "listen": f"ws://127.0.0.1:{free_port()}", "seeds": node.url}, "keepalive": "300ms"}

    def round_robin(self):
        """The balancer has no health checks, so each silent handshake at a bridge is a dial."""
        servers = "".join(f"server 127.0.0.1:{port} max_fails=0;" for port in (self.port, self.second_port))
        self.nginx(("server {", f"upstream any {{ {servers} }} server {{"), locations="location = /any { proxy_pass http://any; }")

    def tcp_balancer(self):
        """Returns the address of a balancer without health checks, which passes TLS on unopened."""
        self.haproxy(("mode http", "mode tcp"), ("ssl crt", "#"), (" check inter 1s", ""), title="HAProxy with one address")
        return f"localhost:{self.front_port}"

    @staticmethod
    def await_rounds(dialer):
        """Wait for ten more chances to dial. The dialer counts those that it skips too."""
        def count():
            return dialer.get_json("/v1/links?view=partners")["links"][0]["session"]["dials"]
        before = count()
        await_that("ten rounds of dials", lambda: count() >= before + 10)

    def await_end_of_search(self, dialer, *bridges):
        def count():
            return sum(bridge.metric("mpreg_link_handshakes_total", result="silent") for bridge in bridges)

        def is_quiet():
            before = count()
            self.await_rounds(dialer)
            return count() == before
        await_that("the dialer stops dialing", is_quiet)


class Search(BalancerCase):
    def test_a_later_sibling_is_found_and_ends_the_search(self):
        self.round_robin()
        self.check_search(self.dialer(connect=self.url("any"), max_bridges=4))

    def test_a_tcp_balancer_is_searched_too(self):
        self.check_search(self.partner("eu-1", connect=self.tcp_balancer(), max_bridges=4))

    def test_two_addresses_that_have_led_to_one_bridge_are_searched(self):
        port = free_port()
        self.world.helpers.append(Proxy(port, self.front_port))
        self.check_search(self.partner("eu-1", connect=[self.tcp_balancer(), f"127.0.0.1:{port}"], max_bridges=4))

    def test_a_raised_max_bridges_begins_the_search(self):
        node = self.node()
        self.listener(**self.member_of(node))
        self.second_listener(**self.member_of(node))
        self.round_robin()
        eu = self.dialer(connect=self.url("any"))
        eu.await_link("us")
        eu.config["links"][0]["max_bridges"] = 2
        self.reload(eu)
        self.await_bridges(eu, "us-1", "us-2")

    def check_search(self, eu):
        node = self.node()
        first = self.listener(**self.member_of(node))
        self.await_bridges(eu, "us-1")
        self.await_end_of_search(eu, first)
        second = self.second_listener(**self.member_of(node))
        self.await_bridges(eu, "us-1", "us-2")
        self.await_end_of_search(eu, first, second)
        second.kill()
        self.await_bridges(eu, "us-1")
        second.start()
        self.await_bridges(eu, "us-1", "us-2")

    def test_doctor_names_a_bridge_that_the_address_does_not_lead_to(self):
        node = self.node()
        self.listener(**self.member_of(node))
        self.second_listener(**self.member_of(node))
        self.nginx()
        for start in (self.dialer, self.partner):
            eu = start("eu-1", max_bridges=4)
            await_that("the note", lambda eu=eu: "reaches 1 of the partner's 2" in " ".join(self.world.ctl("doctor", eu.config_file).stdout.split()))
            eu.kill()

    def test_a_partner_that_reports_no_count_is_searched_on(self):
        self.listener()
        self.round_robin()
        eu = self.dialer(connect=self.url("any"), max_bridges=4)
        self.await_bridges(eu, "us-1")
        self.await_rounds(eu)
        self.second_listener()
        self.await_bridges(eu, "us-1", "us-2")


class Readiness(BalancerCase):
    def check(self, path=b"/ready"):
        with socket.create_connection(("127.0.0.1", self.port), PATIENCE_SECONDS) as peer:
            peer.sendall(b"GET %s HTTP/1.0\r\n\r\n" % path)
            return int(peer.recv(4096)[9:12])

    def test_a_bridge_without_its_cluster_fails_the_check_and_another_is_dialed(self):
        node = self.node()
        first = self.listener(**self.member_of(node))
        await_that("the check passes without any link", lambda: self.check() == 200)
        self.assertFalse(first.is_ready())
        self.haproxy(title="HAProxy with one address")
        eu = self.dialer(connect=self.url("any"), max_bridges=4)
        self.await_bridges(eu, "us-1")
        self.await_rounds(eu)
        self.second_listener(**self.member_of(self.node()))  # us-1 does not know of it
        node.kill()
        await_that("the check fails", lambda: self.check() == 503)
        self.assertEqual(self.check(b"/"), 200)
        self.await_bridges(eu, "us-1", "us-2")
        node.start()
        await_that("the check passes again", lambda: self.check() == 200)


class Cuts(BalancerCase):
    def test_a_link_for_one_bridge_resumes_with_it_while_that_runs(self):
        node, port = self.node(), free_port()
        bridges = {"us-1": self.listener(**self.member_of(node)), "us-2": self.second_listener(**self.member_of(node))}
        self.round_robin()
        way = Proxy(port, self.front_port)
        self.world.helpers.append(way)
        eu = self.dialer(connect=self.url("any", port))
        eu.await_link("us")
        held = bridges.pop(eu.link("us")["far_bridge"])
        for count in (2, 3, 4):
            way.cut()
            await_that("the next connection", lambda count=count: len(eu.facts("link.greeted")) == count)
            self.assertEqual(eu.link("us")["session"]["count"], 1)
        await_that("doctor names max_bridges", lambda: "max_bridges: 2" in " ".join(self.world.ctl("doctor", eu.config_file).stdout.split()))
        held.kill()
        self.await_bridges(eu, *bridges)

    def test_it_also_resumes_through_a_tcp_balancer(self):
        node, port = self.node(), free_port()
        self.listener(**self.member_of(node))
        self.second_listener(**self.member_of(node))
        self.haproxy(("mode http", "mode tcp"), ("ssl crt", "#"), title="HAProxy with one address")
        way = Proxy(port, self.front_port)
        self.world.helpers.append(way)
        eu = self.partner("eu-1", connect=f"127.0.0.1:{port}")
        await_that("the partner reports its bridges", lambda: eu.link("us")["partner_bridges"] == 2)
        way.cut()
        eu.await_fact("link.resumed")
        self.assertEqual(eu.link("us")["session"]["count"], 1)


class Crashes(BalancerCase):
    def test_the_session_of_a_crashed_bridge_ends_before_the_resume_window(self):
        node = self.node()
        first = self.listener(**self.member_of(node))
        self.second_listener(**self.member_of(node))
        self.round_robin()
        link = self.link("us", accept=None, connect=self.url("any"), wss_ca_file="gateway-ca.pem", max_bridges=4)
        eu = self.bridge("eu-1", [link], resume_window="10m", stale_time="10m")
        await_that("both report two bridges", lambda: [one["partner_bridges"] for one in eu.get_json("/v1/links")["links"]].count(2) == 2)
        first.kill()
        eu.await_fact("link.session_over")
        self.await_bridges(eu, "us-2")

    def test_a_link_is_as_old_as_its_oldest_session(self):
        bridges = self.listener(), self.second_listener()
        self.nginx()
        eu = self.dialer(connect=[self.url(), self.url("us-2")], max_bridges=2)
        self.await_bridges(eu, "us-1", "us-2")
        for bridge, other in zip(bridges, ("us-2", "us-1")):
            bridge.kill()
            self.await_bridges(eu, other)
            bridge.start()
            self.await_bridges(eu, "us-1", "us-2")
            link = eu.get_json("/v1/links?view=partners")["links"][0]
            self.assertEqual(link["session"]["uptime_seconds"], max(one["session"]["uptime_seconds"] for one in link["bridges"]))
