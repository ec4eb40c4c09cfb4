# SPDX-License-Identifier: Apache-2.0
"""docs/node/getting-started.md and then the task pages, typed: their commands, their files, and what they say that they print."""
from days import Days
from tutorial import TutorialTest


class GettingStarted(TutorialTest):
    PAGE = "node/getting-started.md"
    HOSTS = ("us", "eu", "ap")

    def setUp(self):
        super().setUp()
        self.days = Days(self, self.folder)

    def here(self, text, host):
        if text.startswith("mpregctl init"):
            text += f" --address {host.address}"
        return super().here(text, host)

    def follow_page(self):
        first_call, heading, rest = self.page.partition("## Functions of your own")
        self.follow(first_call)
        self.assertEqual(self.commands, 10)
        self.follow(heading + rest)


class GettingStartedTest(GettingStarted):
    def test_every_command_and_file(self):
        self.follow_page()


class TaskPagesTest(GettingStarted):
    def test_every_command_of_the_task_pages_while_days_pass(self):
        self.follow_page()
        self.follow_task_pages("--cluster local", retired={"eu": "us.example.hello", "us": "example.hello"})
