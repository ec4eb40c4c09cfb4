# SPDX-License-Identifier: Apache-2.0
"""What a real logrotate does to 300 access logs after an upgrade from the rule of 0.7.0."""
import subprocess
import tempfile
import unittest
from pathlib import Path

from world import ROOT

LOGS = "/var/log/mpreg-bridge"
RELEASED = Path(ROOT, "tests/package/logrotate-0.7.0").read_text(encoding="utf-8")
OWN = f"{LOGS}/access.log {{\n rotate 365\n compress\n}}\n"


class UpgradeTest(unittest.TestCase):
    def upgrade_and_rotate(self, rules):
        """The names of the rules afterwards, and the number of rotated logs."""
        with tempfile.TemporaryDirectory() as name:
            etc = Path(name)
            folder = etc / "logrotate.d"
            folder.mkdir()
            for file, text in rules.items():
                (folder / file).write_text(text)
            subprocess.run(["./upgrade-logrotate", "mpreg-bridge", etc], cwd=Path(ROOT, "deploy/logrotate"), capture_output=True, check=True)
            (etc / "logrotate.conf").write_text(f"dateext\ninclude {folder}\n")
            for file in (*folder.iterdir(), etc / "logrotate.conf"):
                file.write_text(file.read_text().replace(LOGS, name).replace("su mpreg-bridge mpreg-bridge", ""))
                file.chmod(0o644)
            for suffix in ("", *(f"-2025{month:02}{day:02}.gz" for month in range(1, 13) for day in range(1, 26))):
                (etc / f"access.log{suffix}").write_text("call\n")
            subprocess.run(["/usr/sbin/logrotate", "--force", "--state", etc / "state", etc / "logrotate.conf"], check=True)
            return sorted(file.name for file in folder.iterdir()), len(list(etc.glob("access.log-*")))

    def test_rotation_goes_on_and_deletes_nothing(self):
        self.assertEqual(self.upgrade_and_rotate({"mpreg-bridge": RELEASED, "own.disabled": OWN}), (["mpreg-bridge", "own.disabled"], 301))

    def test_an_own_rule_is_left_alone_with_the_log(self):
        for rules in ({"own": OWN}, {"own": OWN, "mpreg-bridge": RELEASED}):
            self.assertEqual(self.upgrade_and_rotate(rules), (["own"], 301))

    def test_an_edited_rule_stays(self):
        self.assertEqual(self.upgrade_and_rotate({"mpreg-bridge": RELEASED.replace("90", "30")}), (["mpreg-bridge"], 30))
