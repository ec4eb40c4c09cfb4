# SPDX-License-Identifier: Apache-2.0
"""docs/tutorial.md and then the task pages, typed beside MPREG servers: stand-ins, or real ones if REFERENCE is set."""
from pathlib import Path

import pubsub
import task_pages
from servers import Server
from tutorial import Host, TutorialTest, finish, matches
from world import World, await_that

NETWORKS = {"us": "10.1.0", "eu": "10.2.0", "ap": "10.3.0"}
FUNCTIONS = {"us": ["model"], "eu": ["orders.get", "model", "vault.open"], "ap": []}


class ExistingClustersTest(TutorialTest):
    PAGE = "tutorial.md"
    HOSTS = ("us", "eu", "ap")

    def setUp(self) -> None:
        self.world = World()
        self.addCleanup(self.world.close)
        self.servers = {name: Server(self.world, name, f"{name}-prod", FUNCTIONS[name]).start() for name in self.HOSTS}
        for server in self.servers.values():
            await_that(f"{server.name} listens", lambda server=server: server.call("rpc_list", {}), 120)
        self.subscribers = []
        super().setUp()
        self.third_host = self.hosts.pop("ap")  # `all#` of the tutorial means the other two

    def here(self, text: str, host: Host) -> str:
        network = NETWORKS[host.name]
        text = text.replace(f"ws://{network}.1:9001", self.servers[host.name].url).replace(f"{network}.9", host.address)
        return super().here(text, host)

    def do(self, host: Host, command: str, expected: list[str]) -> None:
        if command.startswith("mpregctl subscribe"):  # it prints when a later command has published
            self.subscribers.append((host.begin(command), expected))
            return
        if command.startswith("mpregctl publish"):  # a reader is slower than the gossip, and the server would cache "nowhere"
            await_that("the server knows the bridge's subscription", lambda: any(
                host.address in entry["node_id"] and entry["patterns"] for entry in pubsub.subscriptions(self.servers[host.name])))
        if command.startswith("mpregctl call eu."):  # likewise "not found"
            await_that("the server knows the import", lambda: self.servers[host.name].providers(command.split()[2]))
        super().do(host, command, expected)
        if command.startswith("mpregctl publish"):
            subscriber, lines = self.subscribers.pop()
            done = finish(subscriber)
            self.assertTrue(done.returncode == 0 and matches(lines, done.stdout), done)

    def executed(self, name: str) -> list[str]:
        return Path(self.servers[name].executed_file).read_text(encoding="utf-8").splitlines()

    def test_every_command_and_file(self) -> None:
        self.follow(self.page)
        self.assertEqual(self.subscribers, [])
        self.assertEqual(self.executed("eu"), ["orders.get [17]"])

        self.hosts["ap"] = ap = self.third_host
        ap.apt("install", "./mpreg-bridge_*.deb", "./mpregctl_*.deb")
        self.follow_task_pages("--cluster ap-prod --seed ws://10.3.0.1:9001 --address 10.3.0.9", retired={})
        self.assertEqual(self.executed("eu")[1:], ["orders.get [17]"] * 3)

        self.follow(task_pages.sections("concepts/providers.md")["One name in both clusters"])
        self.assertEqual(self.executed("eu")[4:], ["model []"])
        self.assertEqual(self.executed("us"), ["model []"])
