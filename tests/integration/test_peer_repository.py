# SPDX-License-Identifier: Apache-2.0
"""mpregctl peer --files-only, in a repository that holds no secret."""
import glob
import os

from authority import DAY, Authority
from hosts import HostsCase, absent_node


class PeerRepository(HostsCase):
    def checkout(self, federation):
        host = self.first_bridge(federation, seed=absent_node())
        host.ctl("cert issue --ca authority --name admin --ip 127.0.0.1 --out admin")
        text = host.read("bridge.yaml").replace("admin:\n", "admin:\n  tls: {cert_file: admin.pem, key_file: admin.key}\n"
                                                "  tokens: [{name: metrics, role: read, token_file: metrics.token}]\n")
        self.world.write(f"{host.name}/bridge.yaml", text)
        for path in glob.glob(host.path("**/*.key"), recursive=True) + [host.path("token")]:
            os.remove(path)
        return host

    def test_each_verb_works_without_keys_and_tokens(self):
        us, eu = self.checkout("us"), self.checkout("eu")
        for name in ("token", "eu-1.key"):
            eu.append(name, "ENC[AES256_GCM, data: 0123]\nsops: 3.9\n")
        us.ctl("peer invite eu --files-only --export 'math.*' --out ../invitation")
        eu.ctl("peer accept ../invitation --files-only --out ../reply")
        us.ctl("peer accept ../reply --files-only")
        code = us.json("peer update eu --files-only --address new.example:9443 --authority authority/ca.pem --out ../update")["code"]
        eu.ctl(f"peer accept ../update --files-only --code {code}")
        self.assertIn("new.example", eu.read("peers/us.yaml"))
        self.assertEqual([one["name"] for one in us.json("peer list --files-only")["peers"]], ["eu"])
        us.ctl("peer remove eu --files-only")
        self.assertEqual(us.json("peer list --files-only")["peers"], [])

    def test_other_errors_still_stop_the_command(self):
        us = self.checkout("us")
        self.assertIn("tls.key_file: cannot read", us.ctl("peer invite eu", 1))
        us.append("bridge.yaml", "policies: [absent.yaml]\n")
        said = us.ctl("peer invite eu --files-only", 1)
        self.assertIn("absent.yaml", said)
        self.assertNotRegex(said, "key_file|token_file")

    def test_list_checks_the_configuration_and_other_verbs_name_the_option(self):
        us = self.checkout("us")
        self.assertIn("add --files-only", us.ctl("peer remove eu", 1))
        us.ctl("peer invite eu --files-only --out ../invitation")
        self.checkout("eu").ctl("peer accept ../invitation --files-only --out ../reply")
        us.ctl("peer accept ../reply --files-only")
        us.ctl("peer list --files-only")
        us.append("peers/eu.d/policy.yaml", "exprot: {}\n")
        self.assertIn("exprot", us.ctl("peer list --files-only", 1))
        self.assertNotIn("add --files-only", us.ctl("peer remove eu", 1))

    def test_the_expiry_of_the_folders_certificate_is_a_warning(self):
        us = self.first_bridge("us", seed=absent_node())
        authority = Authority(self.world, "old")
        authority.issue("us-1", out="expired", start=-366 * DAY, end=-DAY)
        for source, target in (("old.pem", "authority/ca.pem"), ("old.key", "authority/ca.key"), ("expired.pem", "us-1.pem"), ("expired.key", "us-1.key")):
            os.replace(self.world.path(source), us.path(target))
        self.assertIn("has expired", us.ctl("peer invite eu", 1))
        self.assertRegex(us.ctl("peer invite eu --files-only --out ../invitation"), "warning: .*us-1.pem has expired")
        self.checkout("eu").ctl("peer accept ../invitation --files-only --out ../reply")
        us.ctl("peer accept ../reply --files-only")
        us.ctl("peer update eu --files-only --authority authority/ca.pem --out ../update")
