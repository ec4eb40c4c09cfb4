# SPDX-License-Identifier: Apache-2.0
"""docs/tutorial.md, typed beside MPREG servers: stand-ins, or real ones if REFERENCE is set."""
from pathlib import Path

import pubsub
from servers import Server
from tutorial import FILE, PROMPT, Host, TutorialTest, finish, matches
from world import World, await_that

NETWORKS = {"us": "10.1.0", "eu": "10.2.0"}
FUNCTIONS = {"us": ["model"], "eu": ["orders.get", "model", "vault.open"]}


class ExistingClustersTest(TutorialTest):
    PAGE = "tutorial.md"
    HOSTS = ("us", "eu")

    def setUp(self) -> None:
        self.world = World()
        self.addCleanup(self.world.close)
        self.servers = {name: Server(self.world, name, f"{name}-prod", FUNCTIONS[name]).start() for name in self.HOSTS}
        for server in self.servers.values():
            await_that(f"{server.name} listens", lambda server=server: server.call("rpc_list", {}), 120)
        self.subscribers = []
        super().setUp()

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
        super().do(host, command, expected)
        if command.startswith("mpregctl publish"):
            subscriber, lines = self.subscribers.pop()
            done = finish(subscriber)
            self.assertTrue(done.returncode == 0 and matches(lines, done.stdout), done)

    def executed(self, name: str) -> list[str]:
        return Path(self.servers[name].executed_file).read_text(encoding="utf-8").splitlines()

    def test_every_command_and_file(self) -> None:
        for _, before, lines in self.blocks[1:]:  # the first is the picture
            if file := FILE.match(before):
                self.hosts[file[1]].write(file[2], "\n".join(lines) + "\n")
            else:
                self.assertRegex(lines[0], PROMPT)
                self.type(lines)
        self.assertEqual(self.subscribers, [])
        self.assertEqual(self.executed("eu"), ["orders.get [17]", "model []"])
        self.assertEqual(self.executed("us"), ["model []"])
