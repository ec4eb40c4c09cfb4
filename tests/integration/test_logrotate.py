# SPDX-License-Identifier: Apache-2.0
"""What a real logrotate does to 300 access logs after an upgrade from the rule of 0.7.0."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from world import ROOT

RELEASED = Path(ROOT, "tests/package/logrotate-0.7.0").read_text(encoding="utf-8")
# The rules name fixed paths and a user, which a mount namespace provides.
SCRIPT = """mount --bind "$0/log" /var/log; mount --bind "$0/passwd" /etc/passwd; mount --bind "$0/group" /etc/group
./upgrade-logrotate mpreg-bridge "$0"; /usr/sbin/logrotate --force --state "$0/state" "$0/logrotate.conf"
"""


def own(pattern="mpreg-bridge/access.log"):
    return f"/var/log/{pattern} {{\n rotate 365\n compress\n missingok\n}}\n"


@unittest.skipUnless(os.geteuid() == 0, "only root can mount")
class UpgradeTest(unittest.TestCase):
    def upgrade_and_rotate(self, rules):
        """The names of the rules afterwards, and the number of rotated logs."""
        with tempfile.TemporaryDirectory() as name:
            days = [f"-2025{month:02}{day:02}.gz" for month in range(1, 13) for day in range(1, 26)]
            files = {"logrotate.conf": f"dateext\ninclude {name}/logrotate.d\n", "passwd": "mpreg-bridge:x:0:0::/:\n", "group": "mpreg-bridge:x:0:\n",
                     **{f"logrotate.d/{file}": text for file, text in rules.items()},
                     **{f"log/mpreg-bridge/access.log{day}": "call\n" for day in ("", *days)}}
            for file, text in files.items():
                Path(name, file).parent.mkdir(0o755, parents=True, exist_ok=True)
                Path(name, file).write_text(text)
                Path(name, file).chmod(0o644)
            subprocess.run(["unshare", "--mount", "sh", "-ec", SCRIPT, name], cwd=Path(ROOT, "deploy/logrotate"), stdout=subprocess.DEVNULL, check=True)
            return sorted(os.listdir(f"{name}/logrotate.d")), len(list(Path(name).glob("log/*/access.log-*")))

    def test_rotation_goes_on_and_deletes_nothing(self):
        rules = {"mpreg-bridge": RELEASED, "other": own("mpreg-bridge/other.txt"), "own.disabled": own()}
        self.assertEqual(self.upgrade_and_rotate(rules), (list(rules), 301))

    def test_an_own_rule_is_left_alone_with_the_log(self):
        self.assertEqual(self.upgrade_and_rotate({"own": own()}), (["own"], 301))
        for name, rule in (("own", own()), ("access", own()), ("own", own("mpreg*/*.log"))):
            self.assertEqual(self.upgrade_and_rotate({name: rule, "mpreg-bridge": RELEASED}), ([name], 301))

    def test_an_edited_rule_stays(self):
        self.assertEqual(self.upgrade_and_rotate({"mpreg-bridge": RELEASED.replace("90", "30")}), (["mpreg-bridge"], 30))
