# SPDX-License-Identifier: Apache-2.0
"""docs/node/getting-started.md, typed: its commands, its files, and what it says that they print."""
import re

from tutorial import FILE, PROMPT, TutorialTest


class GettingStartedTest(TutorialTest):
    PAGE = "node/getting-started.md"
    HOSTS = ("us", "eu", "ap")

    def here(self, text, host):
        if text.startswith("mpregctl init"):
            text += f" --address {host.address}"
        return super().here(text, host)

    def test_every_command_and_file(self):
        for index, (heading, before, lines) in enumerate(self.blocks):
            file = FILE.match(before)
            if PROMPT.fullmatch(lines[0]):
                self.type(lines)
                if heading == "4. Call":
                    self.assertEqual(self.commands, 8)
                if heading.startswith("When a call"):
                    self.run_inline()
            elif file:
                self.hosts[file[1]].write(file[2], "\n".join(lines) + "\n")
            else:
                self.assertEqual(index, 0, f"neither commands nor a file: {lines}")
        self.assertGreater(self.commands, 30)

    def run_inline(self):
        """The commands in the table."""
        commands = re.findall(r"^\|[^|]*\| `(mpregctl [^`]+)` *[|,]", self.page, re.MULTILINE)
        self.assertGreater(len(commands), 4)
        for command in commands:
            if "policy`" not in command:
                self.do(self.hosts["eu"], command, [])
