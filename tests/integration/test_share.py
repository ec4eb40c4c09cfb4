# SPDX-License-Identifier: Apache-2.0
"""mpregctl share and unshare on running bridges, with the commands of the task pages."""
import os
import pty
import subprocess

import pubsub
from hosts import HostsCase, printed_commands
from test_findings import findings, replace
from test_planned_work import silenced
from world import PATIENCE_SECONDS, await_that, free_port, program

POLICY = "peers/us.d/policy.yaml"
FUNCTIONS = ("orders.get", "orders.delete", "stock.count", "price.get")


def listed(host, partner, state):
    return {one["as"] or one["name"] for one in host.json(f"share {partner}")["names"] if one["state"] == state}


class ShareTest(HostsCase):
    def link(self):
        node = self.world.node("eu-node", "eu", free_port(), [], [(name, "") for name in FUNCTIONS]).start()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu", seed=node.url).start()
        self.eu.node = node
        self.pair(self.us, self.eu, "--import 'orders.*' --import-topic 'orders.*' --prefix eu.", "--export 'orders.*' --export-topic 'orders.*'")
        self.us.node.await_knows("eu.orders.delete")
        return self.us, self.eu

    def type(self, page, heading):
        """The first command prints the last one, but for options at its end."""
        commands = printed_commands(page, heading)
        printed = [getattr(self, host).shell(command) for host, command in commands]
        self.assertIn(f"    {commands[-1][1].removesuffix(' --yes').removesuffix(' --cache 10s')}", printed[0])
        return printed

    def await_silenced(self, host, finding):
        await_that(f"{finding} is silenced", lambda: finding in silenced(host))
        self.assertEqual([one["cause"] for one in findings(host) if one["id"] == finding and one["explained_by"] != "silence"], [])

    def test_the_task_pages(self):
        us, eu = self.link()
        self.type("tasks/policy.md", "Share more")
        us.node.await_knows("eu.stock.count")
        self.assertEqual(listed(us, "eu", "imported"), {"eu.orders.get", "eu.orders.delete", "eu.stock.count", "eu.orders.*"})

        us.node.call("eu.orders.delete", 1)
        before = eu.read(POLICY)
        self.assertIn("orders.delete: 1 call\n", self.type("tasks/policy.md", "Stop sharing")[0])
        self.assertEqual(listed(eu, "us", "exported"), {"orders.get", "stock.count", "orders.*"})
        for host in (eu, us):
            self.await_silenced(host, "function-lost")
        eu.ctl("share us --export orders.delete")
        self.assertEqual((eu.read(POLICY), eu.ctl("silence")), (before, "no silence\n"))
        await_that("it is offered again", lambda: listed(us, "eu", "offered") == {"orders.delete"})
        self.assertIn("give the earlier name: --import orders.get", us.ctl("unshare eu --import eu.orders.get", 1))

        self.type("tasks/cache.md", "Set it up")
        us.node.await_knows("price.get")
        self.assertRegex(us.ctl("explain --import eu price.get"), "caching +on: for 10s")
        self.type("tasks/keep-publications.md", "Set it up")
        await_that("the rule keeps", lambda: [one for one in eu.get_json("/v1/topics")["links"][0]["streams"]["backlogs"] if one["state"] != "no_consent"])

        pubsub.register_service(eu.node, "db", "shop")
        command = eu.json("share us --export-service '*.shop'")["partner_command"]
        us.shell(command)
        await_that("the record crosses", lambda: "eu-db.shop" in listed(us, "eu", "imported"))

    def test_another_partner_keeps_its_alerts(self):
        us, eu = self.link()
        ap = self.first_bridge("ap").start()
        self.pair(ap, eu, "--import '**' --import-topic 'orders.*' --prefix eu.", "--export 'orders.*' --export-topic 'orders.*'")
        for host in (us, ap):
            host.node.await_knows("eu.orders.get")
            host.node.call("eu.orders.get", 1)
        self.assertIn("give the earlier name, such as orders.get", ap.ctl("unshare eu --import eu.orders.get --yes", 1))
        eu.ctl("unshare us --export orders.get --yes")
        self.await_silenced(eu, "function-lost")
        with pubsub.Subscriber(us.node, "eu.orders.#") as at_us, pubsub.Subscriber(ap.node, "eu.orders.#") as at_ap:
            await_that("publications arrive", lambda: (pubsub.publish(eu.node, "orders.new", 1), at_us.messages and at_ap.messages)[1])
        self.assertIn("the silence of topic orders.* also holds back its alerts on link ap", eu.ctl("unshare us --export-topic 'orders.*' --dry-run"))
        replace(eu, "peers/ap.d/policy.yaml", "accept", "reject")
        eu.ctl("reload")
        await_that("the loss at ap counts", lambda: [one for one in findings(eu) if (one["id"], one["link"], one["explained_by"]) == ("function-lost", "ap", None)])

    def test_an_unshared_topic_raises_no_alert(self):
        us, eu = self.link()
        eu.ctl("share us --export-topic 'stock.*'")
        subscriber = self.enterContext(pubsub.Subscriber(us.node, "eu.orders.#"))
        await_that("a publication arrives", lambda: (pubsub.publish(eu.node, "orders.new", 1), subscriber.messages)[1])
        for host in (us, eu):
            findings(host)
        self.assertRegex(eu.ctl("unshare us --export-topic 'orders.*' --yes"), r"orders.new: \d+ publication")
        self.await_silenced(eu, "topics-stopped")
        us.ctl("unshare eu --import-topic 'orders.*' --yes")
        self.assertEqual([(one["kind"], one["name"]) for one in us.json("silence")["silences"]], [("topic", "eu.orders.*")])

    def test_without_state_dir_the_last_minutes_count(self):
        us, eu = self.link()
        us.stop()
        replace(us, "bridge.yaml", "\nstate_dir:", "\n# state_dir:")
        us.start().await_far("eu-1")
        await_that("a call passes", lambda: us.shell("mpregctl call eu.orders.get 7 || true") == "7\n")
        eu.ctl("unshare us --export orders.get --yes")
        self.assertIn("In use in the last minutes:\n    eu.orders.get: ", us.ctl("unshare eu --import 'orders.*' --yes"))
        self.assertEqual({one["name"] for one in us.json("silence")["silences"]}, {"eu.orders.get", "eu.orders.delete"})

    def answer(self, text, meanwhile=lambda: None):
        """The exit code of an unshare whose question gets this answer."""
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, slave)
        with subprocess.Popen([program("mpregctl"), "unshare", "us", "--export", "orders.delete"], cwd=self.eu.folder, stdin=slave,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
            while process.stderr.read(1) not in (b"?", b""):
                pass
            meanwhile()
            os.write(master, text)
            return process.wait(PATIENCE_SECONDS)

    def test_a_refusal_changes_nothing(self):
        _, eu = self.link()
        eu.append(POLICY, "guard: {withdraw_max: 50%}\n")

        def refused(command, words):
            def state():
                return {name: file for name, file in eu.files().items() if name.startswith("peers/")}, eu.get_json("/v1/policy")["version"]
            before = state()
            self.assertIn(words, eu.ctl(command, 1))
            self.assertEqual((state(), eu.ctl("silence")), (before, "no silence\n"))
        refused("share us --export stock.count", "other changes that are not in use")
        eu.ctl("reload")
        refused("unshare us --export orders.delete", "add --yes")
        refused("unshare us --export 'orders.*' --yes", "guard")
        refused(f"share us --export stock.count --token-file {self.us.path('token')}", "token")
        eu.ctl("cert renew --force")
        eu.ctl("share us --export stock.count")
        eu.ctl("policy rollback")
        refused("share us --export price.get", "rolled back policy")
        eu.ctl("policy reload")

        self.assertEqual([self.answer(b"\n"), self.answer(b"y\n", lambda: eu.append(POLICY, "# an edit\n"))], [1, 1])
        self.assertNotIn("unshared", eu.read(POLICY))
        self.assertEqual(self.answer(b"y\n"), 0)
        self.assertNotIn("orders.delete", listed(eu, "us", "exported"))
        eu.stop()
        self.assertIn("does not answer", eu.ctl("share us --export price.get", 2))
