# SPDX-License-Identifier: Apache-2.0
"""docs/tasks/planned-work.md, typed: silences hold on all siblings, survive a restart, and are audited.

Also the tasks that involve siblings and a partner, whose operator takes a day for each step.
"""
import re
import shutil

import pubsub
from days import Days
from hosts import HostsCase, printed_commands
from test_findings import findings, replace
from world import NotYet, await_that


def alerts(*bridges):
    return [alert["rule"] for bridge in bridges for alert in bridge.get_json("/v1/alerts")["alerts"]]


def silenced(bridge):
    return {one["id"] for one in findings(bridge) if one["explained_by"] == "silence"}


class PlannedWorkTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(self.eu, self.us, "--export 'math.*'", "--import 'math.*' --prefix eu.")
        self.us.node.await_knows("eu.math.add")

    def test_a_silenced_bridge_is_not_missed_by_its_sibling(self):
        second = self.second_bridge(self.us).start()
        self.addCleanup(second.kill)
        second.await_far("eu-1")
        # Exit code 2 is a warning, as for a sibling that answers late on a busy machine.
        for _, command in printed_commands("tasks/planned-work.md", "Take a bridge out for maintenance"):
            self.us.shell(f"{command} || [ $? = 2 ]")
        [silence] = await_that("the sibling has it", lambda: second.json("silence")["silences"])
        self.assertEqual((silence["kind"], silence["name"], silence["comment"]), ("bridge", "us-2", "new kernel"))
        for bridge, via in ((self.us, ""), (second, ".*via=us-1")):
            await_that("the audit has it", lambda bridge=bridge, via=via: re.search(f"silences.add bridge us-2: applied{via}", bridge.ctl("audit")))
        second.kill()
        self.us.kill()
        self.us.start()
        await_that("the stored silence covers the sibling", lambda: "sibling-unreachable" in silenced(self.us))
        self.assertIn("us-2 cannot be asked", self.us.ctl(f"silence --end {silence['id']}", 2))
        self.assertEqual(silenced(self.us), set())
        second.start()
        await_that("the sibling learns of the end", lambda: second.ctl("silence") == "no silence\n")

    def test_a_restarted_bridge_does_not_repeat_that_it_cannot_be_asked(self):
        def missed(bridge):
            return [one["subject"] for one in findings(bridge) if one["id"] == "sibling-unreachable"]

        second = self.second_bridge(self.us).start()
        self.addCleanup(second.kill)
        second.await_far("eu-1")
        await_that("the sibling has asked", lambda: "us-1" in second.ctl("status --all"))
        self.us.kill()
        await_that("the sibling misses it", lambda: missed(second) == ["us-1"])
        self.us.start()
        seen = []

        def is_found_again():
            seen.extend(missed(self.us))
            return not missed(second)
        await_that("the sibling finds it again", is_found_again)
        self.assertNotIn("us-1", seen + missed(self.us))

    def test_a_silence_warns_of_a_name_that_nothing_has(self):
        self.assertEqual(self.us.node.call("eu.math.add", 1, 2), 3)
        for subject, warning in (("--function math.add", "no function named math.add"), ("--bridge us1", "is named us1"),
                                 ("--function eu:export:eu.math.add", "no function named eu:export:eu.math.add")):
            self.assertIn(warning, self.us.shell(f"mpregctl silence {subject} --for 1m"))
        for subject in ("--function eu.math.add", "--function eu:import:eu.math.add", "--bridge us-1"):
            self.assertNotIn(" named ", self.us.shell(f"mpregctl silence {subject} --for 1m"))

    def test_a_retired_function_raises_no_alert_on_either_side(self):
        self.assertEqual(self.us.node.call("eu.math.add", 1, 2), 3)
        for host, command in printed_commands("tasks/planned-work.md", "Retire a function or version"):
            getattr(self, host).shell(command)
        replace(self.eu, "peers/us.d/policy.yaml", "math.*", "text.*")
        self.eu.ctl("reload --force")
        for bridge in (self.us, self.eu):
            await_that("the loss is silenced", lambda bridge=bridge: "function-lost" in silenced(bridge))
            self.assertIn("this is silenced", str([one["cause"] for one in findings(bridge)]))
        self.assertNotIn("function-lost", alerts(self.us, self.eu))


class RetiredTopicTest(HostsCase):
    def test_a_retired_topic_raises_no_alert_on_either_side(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us, "--export-topic 'orders.**'", "--import-topic 'orders.**' --prefix eu.")
        subscriber = self.enterContext(pubsub.Subscriber(us.node, "eu.orders.#"))
        await_that("a publication arrives", lambda: (pubsub.publish(eu.node, "orders.new", 1), subscriber.messages)[1])
        self.assertIn("no topic named orders.new", us.ctl("silence --topic orders.new --for 1m"))
        for host, command in printed_commands("tasks/planned-work.md", "Retire a topic"):
            self.assertNotIn(" named ", {"us": us, "eu": eu}[host].shell(command))
        for bridge in (us, eu):
            self.assertEqual(silenced(bridge), set())
        replace(eu, "peers/us.d/policy.yaml", "orders.**", "stock.**")
        eu.ctl("reload --force")
        await_that("the loss is silenced", lambda: (pubsub.publish(eu.node, "orders.new", 2), silenced(us))[1])
        self.assertEqual([one["cause"] for bridge in (us, eu) for one in findings(bridge) if one["alert"]], [])

        self.assertEqual(us.stop(), 0)
        self.assertIn(("topic", "eu.orders.#"), [(one["kind"], one["name"]) for one in us.start().json("silence")["silences"]])


class SlowPartnerTest(HostsCase):
    """eu dials us by its address."""

    def setUp(self):
        super().setUp()
        self.days = Days(self, self.world.folder)
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(self.us, self.eu, "--export 'math.*'", "--import 'math.*' --prefix us.")
        self.bridges = [self.us, self.eu]

    def await_no_alert(self):
        """An alert that has fired stays listed, so only pending ones can go away."""
        def is_quiet(bridge):
            bridge.get_json("/v1/siblings?fresh=1")
            bridge.get_json("/v1/findings?fresh=1")
            if listed := bridge.get_json("/v1/alerts")["alerts"]:
                raise NotYet(str([(alert["state"], alert["message"]) for alert in listed]))
            return True
        await_that("no bridge has an alert", lambda: all(map(is_quiet, self.bridges)))

    def wait_a_day(self):
        self.await_no_alert()
        self.days.pass_one()
        self.await_no_alert()

    def add_second_bridge(self):
        second = self.second_bridge(self.us)
        self.us.shell(printed_commands("tasks/second-bridge.md", "Set it up")[1][1])
        self.bridges.append(second.start())
        code = self.us.json(f"peer update eu --address {self.us.address}:9443 --address {second.address}:9443 --out ../update")["code"]
        await_that("us-2 has the silence", lambda: second.json("silence")["silences"])
        self.wait_a_day()
        self.eu.ctl(f"peer accept ../update --code {code}")
        self.eu.await_far("us-1", "us-2")
        self.us.shell(f"mpregctl silence --end {self.us.json('silence')['silences'][0]['id']} || [ $? = 2 ]")

    def add_partner(self):
        ap = self.first_bridge("ap").start()
        self.bridges.append(ap)
        ap.ctl("peer invite us --export 'text.*' --out ../invitation")
        self.us.shell("mpregctl peer accept ../invitation --import 'text.*' --prefix ap. --out ../reply || [ $? = 2 ]")
        self.carry(self.us)
        self.wait_a_day()
        ap.ctl("peer accept ../reply")
        ap.await_far("us-1", "us-2")

    def await_accepted(self, command):
        """The second update is refused until all links use the new authority."""
        await_that(command, lambda: "not yet" not in self.us.shell(f"{command} || echo not yet"))

    def replace_authority(self):
        """It is that of eu, so the page's names are swapped, and the partner has a sibling."""
        code, hosts = "", {"us": self.eu, "eu": self.us}
        for name, command in printed_commands("tasks/certificates.md", "Replace the authority"):
            command = re.sub(r"\b(us|eu)\b", lambda found: hosts[found[1]].name[:2], command)
            if "accept" in command:
                shutil.copy(self.eu.path("eu-to-us.update"), self.us.folder)
                self.wait_a_day()
                self.await_accepted(command.replace("CODE", code))
                self.carry(self.us)
            elif "cert show" not in command:
                code = "".join(re.findall(r"Code of the update: (.*)", hosts[name].shell(command))) or code

    def test_no_step_raises_an_alert(self):
        for task in (self.add_second_bridge, self.add_partner, self.replace_authority):
            task()
            self.await_no_alert()
