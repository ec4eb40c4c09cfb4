# SPDX-License-Identifier: Apache-2.0
"""The commands and rules of docs/tasks/hub.md pass functions, topics and service records through one hub, and then through two."""
import itertools
import re
import shutil

import pubsub
import task_pages
from hosts import HostsCase, printed_commands
from world import await_that


class HubPage(HostsCase):
    def type_section(self, page, heading):
        """Returns the output of each command."""
        printed = []
        for name, command in printed_commands(page, heading):
            if name == "desk":
                printed.append(self.hosts["us"].shell(f"cd .. && {command}"))
                continue
            if "peer accept" in command:
                file = command.split()[3]
                shutil.copy(self.hosts[file.split("-")[0]].path(file), self.hosts[name].folder)
            printed.append(self.hosts[name].ctl(command.removeprefix("mpregctl ")))
        return printed

    def use_rules(self, name, partner, heading):
        """Replace the sections of a generated policy by those that the page prints under the heading."""
        rules = re.search(r"(?s)```yaml\n(.*?)```", task_pages.sections("tasks/hub.md")[heading])[1]
        host, policy = self.hosts[name], f"peers/{partner}.d/policy.yaml"
        text = host.read(policy)
        for section in re.findall(r"(?m)^(\w+):$", rules):
            text = re.sub(rf"(?m)^{section}:\n(?: .*\n)*", "", text)
        with open(host.path(policy), "w", encoding="utf-8") as file:
            file.write(text + rules)
        host.ctl("reload")

    def await_publication(self, subscriber, label):
        """Publishes until one arrives, since the interest takes time to reach the origin. Returns the messages with that label."""
        numbers = itertools.count()

        def publish_and_look():
            pubsub.publish(self.hosts["us"].node, "orders.new", [label, next(numbers)], {"origin": "forged"})
            return [one for one in subscriber.messages if one["payload"][0] == label]
        return await_that(f"a publication arrives {label}", publish_and_look)

    def test_the_page_works(self):
        self.hosts = {name: self.first_bridge(name).start() for name in ("us", "ap", "hub", "hub2")}
        us, ap, hub, _ = self.hosts.values()
        pubsub.register_service(us.node, "db", "shop")
        printed = self.type_section("tasks/hub.md", "Connect the sites")
        for kind in ("functions", "topics", "services"):
            self.assertIn(f"Exports to ap: all {kind} with the origin us", printed[1])
        ap.node.await_knows("us.math.add")
        self.assertEqual(ap.node.call("us.math.add", 1, 2), 3)
        await_that("ap lists the record", lambda: "us-db" in [one["name"] for one in pubsub.list_services(ap.node)])
        subscriber = self.enterContext(pubsub.Subscriber(ap.node, "us.orders.#"))
        self.assertEqual(self.await_publication(subscriber, "through one hub")[0]["topic"], "us.orders.new")

        *explained, functions, topics, services, proved = self.type_section("tasks/hub.md", "Check it")
        for text in explained:
            self.assertIn("accept by rule", text)
        self.assertIn("topic us.orders.new of us, export over link ap, path [us, hub]\n", explained[1])
        self.assertIn("add --origin", hub.ctl("explain --topic us.orders.new --export ap"))
        self.assertIn("each federation once", hub.ctl("explain --topic a --path us,,eu --export ap", 1))
        self.assertIn("lacks transit: true", us.ctl("explain --service db.shop --origin sa --export hub"))
        self.assertIn("us.math.add", functions)
        self.assertIn("us.orders.new", topics)
        self.assertIn("us-db.shop", services)
        self.assertRegex(proved, r"us +ap +hub +passes +orders\.\S* -> .* -> us\.orders\.")

        stopped, started, _ = self.type_section("tasks/hub.md", "Change what a site gets")
        for kind in ("functions", "topics", "services"):
            self.assertIn(f"No longer exported to ap: all {kind} with the origin us", stopped)
            self.assertIn(f"Now exported to ap: all {kind} with the origin us", started)
        self.assertIn("mpregctl share hub --import 'us.**' --import-topic 'us.**' --import-service 'us-**'\n", started)
        self.use_rules("hub", "ap", "Change what a site gets")
        self.use_rules("ap", "hub", "Tell subscribers the origin")
        self.assertEqual(self.await_publication(subscriber, "with its origin")[0]["headers"]["origin"], "us")

        self.assertNotIn("warning", self.type_section("tasks/hub.md", "Add a second hub")[-1])
        self.assertEqual(hub.stop(), 0)
        self.await_publication(subscriber, "through the second hub")
        received = [tuple(payload) for payload in subscriber.payloads()]
        self.assertEqual(len(received), len(set(received)))
