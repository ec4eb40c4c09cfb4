# SPDX-License-Identifier: Apache-2.0
"""Certificates with which a bridge starts, but that cannot work; and which authority and name a partner is asked to trust."""
import json
import os
import re
import shutil

from authority import DAY, Authority
from hosts import Host, absent_node
from test_certificate_files import AUTHORITY, LEAF, CompanyCase, certificates
from world import await_that


class InitCase(CompanyCase):
    def company_bridge(self):
        """Made by `init` under the root. `leaf` is its signed certificate, which is in use together with the issuer's."""
        host = Host(self.world, f"us.{next(self.numbers)}")
        host.init = f"init --federation us --out . --address {host.address} --seed {absent_node()}"
        host.ctl(f"{host.init} --authority ../root.pem")
        host.provisional, host.leaf = host.read("us-1.pem"), self.signed(host, self.issuer)
        self.use(host, host.leaf + self.texts["I"])
        return host

    def signed(self, host, authority, extensions=None, *options):
        """For the request of `init`, or for one with other extensions."""
        if extensions is not None:
            self.root.openssl("req", "-new", "-key", host.path("us-1.key"), "-subj", "/CN=us-1", "-out", host.path("other.csr"),
                              *(f"-addext={one}" for one in extensions))
        return self.sign(authority, f"{host.name}/{'us-1' if extensions is None else 'other'}", -DAY, 90 * DAY, *options)

    def use(self, host, text):
        self.world.write(f"{host.name}/us-1.pem", text)


class Verdict(InitCase):
    def test_each_verb_names_the_same_cause(self):
        host = self.company_bridge()
        self.root.sign("servers", [*AUTHORITY, "extendedKeyUsage=serverAuth"], -DAY, 300 * DAY)
        servers, issuer = Authority(self.world, "servers"), self.texts["I"]
        cases = {"CN=issuer has expired": host.leaf + self.texts["i"],
                 "is provisional": host.provisional,
                 "CN=issuer": host.leaf,
                 "CN=partners": self.signed(host, self.partners),
                 "CN=servers": self.signed(host, servers) + servers.text(),
                 "keyUsage digitalSignature": self.signed(host, self.issuer, [*LEAF, "keyUsage=keyEncipherment"]) + issuer,
                 "one URI for this bridge of federation us": self.signed(host, self.issuer, [LEAF[0].replace("/us/", "/ap/"), LEAF[1]]) + issuer,
                 "other bridges would refuse it": self.signed(host, self.issuer, LEAF[1:]) + issuer,
                 "SHA-256": self.signed(host, self.issuer, LEAF, "-md", "sha1") + issuer}
        for cause, text in cases.items():
            with self.subTest(cause=cause):
                self.use(host, text)
                said = {"--check": self.check(host, 2), "doctor": self.faults(host), "backup": host.ctl("backup saved --force", 2),
                        "restore": host.ctl("restore saved", 2), "invite": host.ctl("peer invite sa --files-only", 1),
                        "renew": host.ctl("cert renew", 1)}
                for verb, words in said.items():
                    self.assertIn(cause, words, verb)

    def test_an_expired_issuer_of_a_link_or_port_is_named_and_the_bridge_still_starts(self):
        good = self.issue("P-256")
        host = self.bridge("P-256", good["L"] + good["i"])
        self.world.write(f"{host.name}/own-authority.pem", good["R"])
        said = self.check(host, 2)
        for place in ("shared", "link", "cluster", "admin"):
            self.assertIn(f"{place}.pem cannot be verified: CN=issuer has expired", said)
        host.start().end()

    def test_a_port_may_trust_an_issuer_without_its_root_until_that_expires(self):
        good = self.issue("P-256")
        host = self.bridge("P-256", good["L"] + good["I"])
        for letters, has_expired in (("I", False), ("iI", False), ("i", True)):
            self.world.write(f"{host.name}/own-authority.pem", "".join(good[letter] for letter in letters))
            self.assertEqual("warning: cluster.tls" in self.check(host, 0), has_expired, letters)
        self.world.write(f"{host.name}/own-authority.pem", good["R"] + good["i"])
        self.put(host, "cluster", "P-256", good["L"])
        self.assertRegex(self.check(host, 0), "warning: cluster.tls: .*CN=issuer has expired.*own-authority.pem")
        self.put(host, "cluster", "P-256", good["L"] + good["I"])
        for letters in ("r", "rI"):
            self.world.write(f"{host.name}/own-authority.pem", "".join(good[letter] for letter in letters) + self.partners.text())
            self.assertRegex(self.check(host, 0), "warning: cluster.tls: .*CN=root has expired.*own-authority.pem")

    def test_a_root_that_ends_before_our_certificate_is_named_until_it_is_extended(self):
        ending = Authority(self.world, "ending", end=2 * DAY)
        host = self.company_bridge()
        leaf = self.signed(host, ending)
        self.world.write(f"{host.name}/own-authority.pem", ending.text())
        self.use(host, leaf + ending.text())
        bridge = host.start()

        def found():
            return [one for one in bridge.get_json("/v1/findings")["findings"] if one["id"] == "certificate-expiring"]
        await_that("the root is found", found)
        self.assertIn("The authority CN=ending expires", found()[0]["cause"])
        self.assertIn("#replace-the-authority", found()[0]["remedy"])
        self.assertIn("authority CN=ending expires", host.ctl("cert show", 2))
        self.use(host, leaf + self.sign(ending, "ending", -DAY, 400 * DAY, "-selfsign"))
        await_that("the extended root is in use", lambda: not found())
        bridge.end()

    def test_a_file_that_init_has_not_named_may_have_another_root(self):
        """The chart checks a configuration with a throwaway tls.crt."""
        host = self.company_bridge()
        self.world.write(f"{host.name}/tls.crt", self.signed(host, self.partners))
        self.world.write(f"{host.name}/bridge.yaml", host.read("bridge.yaml").replace("us-1.pem", "tls.crt"))
        self.check(host, 0)

    def test_an_expired_root_is_named(self):
        host = self.company_bridge()
        self.world.write(f"{host.name}/own-authority.pem", self.texts["r"])
        self.assertIn("no valid authority in own-authority.pem, but ends at CN=root", self.check(host, 2))

    def test_a_successor_that_cannot_work_causes_a_warning(self):
        host = self.company_bridge()
        for authority, warns in ((self.issuer, False), (self.partners, True)):
            self.use(host, host.leaf + self.texts["I"] + self.sign(authority, f"{host.name}/us-1", 9 * DAY, 99 * DAY))
            self.assertEqual("warning: the successor that begins on" in self.check(host, 0), warns)
        self.assertIn("has a successor already", host.ctl("cert renew --force", 2))

    def test_a_part_of_a_file_that_is_not_read_is_named(self):
        host = self.company_bridge()
        self.use(host, f"{host.leaf}issuing_ca  {self.texts['I']}")
        self.assertRegex(self.check(host, 2), "us-1.pem has data that is not read")
        self.assertIn("us-1.pem has data that is not read", host.ctl("cert show us-1.pem", 2))
        good = self.issue("P-256")
        host = self.bridge("P-256", good["L"] + good["I"])
        host.append("partners.pem", "".join(f"# {line}\n" for line in good["R"].splitlines()))
        self.assertNotIn("-----BEGIN", self.check(host, 0))
        host.append("partners.pem", f"ca  {good['R']}")
        self.assertRegex(self.check(host, 0), "link 'eu': .*partners.pem has data that is not read")

    def test_a_pipe_as_the_authority_is_named(self):
        host = self.company_bridge()
        for command in (f"{host.init} --force", "peer invite sa --dial --files-only"):
            self.assertIn("--authority needs a regular file", host.shell(f"mpregctl {command} --authority <(cat ../root.pem)", 1))

    def test_a_port_that_is_not_valid_yet_or_cannot_sign_causes_a_warning(self):
        good = self.issue("P-256")
        self.request("P-256", [*LEAF, "keyUsage=nonRepudiation"])
        for text, words in ((good["N"], "is not valid before"), (self.sign(self.issuer, "P-256", -DAY, 9 * DAY), "keyUsage digitalSignature")):
            host = self.bridge("P-256", good["L"] + good["I"])
            for place in ("cluster", "admin"):
                self.put(host, place, "P-256", text + good["I"])
            self.assertRegex(self.check(host, 0), f"warning: cluster.tls: .*{words}.*\nwarning: admin.tls: .*{words}")

    def test_a_duplicate_is_listed_once(self):
        listed = self.eu.json(f"cert show {self.world.write('twice.pem', self.texts['R'] * 2)}")["certificates"]
        self.assertEqual([one["subject"] for one in listed], ["CN=root"])

    def test_a_root_with_a_weak_key_is_named(self):
        self.root.openssl("req", "-x509", "-newkey", "rsa:1024", "-nodes", "-subj", "/CN=weak", "-keyout", "weak.key", "-out", "weak.pem")
        host, weak = self.company_bridge(), Authority(self.world, "weak")
        self.world.write(f"{host.name}/own-authority.pem", weak.text())
        self.use(host, self.signed(host, weak))
        self.assertIn("CN=weak is refused (CA certificate key too weak)", self.check(host, 2))
        strong = Authority(self.world, "strong", weak)
        self.use(host, self.signed(host, strong) + strong.text())
        self.eu.ctl("peer invite us --files-only --out ../invitation")
        host.ctl(f"peer accept ../invitation --files-only --out ../reply --authority {self.world.path('strong.pem')}")
        self.eu.ctl("peer remove us --files-only")
        self.assertIn("CN=weak is refused", host.ctl("peer invite sa --dial --files-only", 1))
        self.check(host, 0)
        good = self.issue("P-256")
        self.assertIn("key is too short", self.bridge("P-256", good["L"] + good["I"]).ctl("peer update eu --files-only --authority ../weak.pem", 1))

    def test_the_advice_for_a_request_keeps_a_key_that_is_in_the_certificates_file(self):
        host = self.company_bridge()
        self.assertIn("replace this file with the result and its issuing authority", host.ctl("cert renew --force", 2))
        host.append("us-1.pem", host.read("us-1.key"))
        self.world.write(f"{host.name}/bridge.yaml", host.read("bridge.yaml").replace("us-1.key", "us-1.pem"))
        os.remove(host.path("us-1.key"))
        self.assertIn("replace only the certificates", host.shell(f"cd .. && mpregctl --config {host.name}/bridge.yaml cert renew --force", 2))
        self.use(host, self.signed(host, self.issuer) + self.texts["I"] + re.search(r"(?s)-----BEGIN PRIVATE KEY.*", host.read("us-1.pem"))[0])
        self.check(host, 0)

    def test_a_key_that_does_not_fit_the_local_authority_is_named(self):
        host = Host(self.world, "ap-local")
        host.ctl(f"init --federation ap --out . --address {host.address} --seed {absent_node()}")
        shutil.copy(host.path("ap-1.key"), host.path("authority/ca.key"))
        for words in (self.faults(host), host.ctl("backup saved", 2)):
            self.assertIn("ca.key does not belong to authority", words)

    def test_a_signed_certificate_wins_over_the_provisional_one(self):
        host = self.company_bridge()
        self.use(host, host.provisional + host.leaf + self.texts["I"])
        self.assertEqual(self.pinned(host), self.texts["R"])

    def test_a_request_corrects_names_and_usages(self):
        host = self.company_bridge()
        for extensions in ([], ["subjectAltName=URI:spiffe://mpreg/federation/ap/bridge/ap-1", "extendedKeyUsage=serverAuth"]):
            self.use(host, self.signed(host, self.issuer, extensions) + self.texts["I"])
            self.assertEqual("corrects the usages, and corrects the name" in host.ctl("cert renew --force", 2), extensions != [])
            self.use(host, self.signed(host, self.issuer) + self.texts["I"])
            self.check(host, 0)

    def test_init_keeps_a_working_certificate_and_refuses_what_is_no_authority(self):
        host = self.company_bridge()
        before = {name: host.read(name) for name in ("us-1.pem", "us-1.key", "own-authority.pem")}
        for options in ("", "--authority ../root.pem"):
            self.assertIn("stay as they are", host.ctl(f"{host.init} --force {options}"))
            self.assertEqual({name: host.read(name) for name in before}, before)
            self.assertFalse(os.path.exists(host.path("authority")))
        for text in (host.leaf, self.texts["r"]):
            self.assertIn("is not the certificate of an authority", host.ctl(f"{host.init} --force --authority {self.world.write('given.pem', text)}", 1))
        self.assertIn("Let your authority sign", host.ctl(f"{host.init} --force --authority ../partners.pem"))

    def test_cert_issue_names_an_expired_authority_and_changes_nothing_for_a_wrong_name(self):
        host = self.company_bridge()
        os.mkdir(host.path("ca"))
        self.put(host, "ca/ca", "issuer", self.texts["i"])
        command = f"cert issue --ca {host.path('ca')} --federation eu --bridge us-9 --out {host.path('us-1')} --force"
        self.assertIn("ca.pem has expired", self.eu.ctl(command, 1))
        self.put(host, "ca/ca", "issuer", self.texts["I"])
        before = host.read("us-1.pem"), host.read("us-1.key"), sorted(os.listdir(host.folder))
        self.assertIn("names federation eu", self.eu.ctl(command, 1))
        self.assertEqual((host.read("us-1.pem"), host.read("us-1.key"), sorted(os.listdir(host.folder))), before)

    def test_cert_issue_leaves_working_files_wherever_the_key_is(self):
        host = Host(self.world, "ap-keys")
        host.ctl(f"init --federation ap --out . --address {host.address} --seed {absent_node()}")
        command, config = "cert issue --ca authority --federation ap --bridge ap-1 --out ap-1 --force", host.read("bridge.yaml")
        for key_file, code in (("elsewhere.key", 1), ("ap-1.pem", 0)):
            host.shell(f"cat ap-1.key > key.copy && cat key.copy >> {key_file} && chmod 600 {key_file}")
            self.world.write(f"{host.name}/bridge.yaml", config.replace("ap-1.key", key_file))
            before = host.read("ap-1.pem")
            host.ctl(command, code)
            self.check(host, 0)
            self.assertEqual(host.read("ap-1.pem") == before, code == 1)
        self.assertEqual(os.stat(host.path("ap-1.pem")).st_mode & 0o007, 0)
        host.shell("mv ap-1.pem signed.pem")
        self.world.write(f"{host.name}/bridge.yaml", config.replace("ap-1.pem", "signed.pem"))
        host.ctl(command, 1)
        self.check(host, 0)


class Trust(InitCase):
    def test_of_two_roots_the_one_that_ends_last_is_pinned_and_shown(self):
        host = self.company_bridge()
        retiring = Authority(self.world, "retiring", end=20 * DAY)
        self.use(host, host.leaf + self.texts["I"] + self.sign(retiring, "root", -DAY, 20 * DAY))
        both = self.world.write("both.pem", self.texts["R"] + retiring.text())
        self.assertEqual(self.pinned(host, f"--authority {both}"), self.texts["R"])
        self.assertRegex(host.ctl("peer invite sa --dial --files-only"),
                         r"Authority of us: CN=root, valid until 2\S+\nIdentity of us: spiffe://mpreg/federation/us/bridge/us-1\n")

    def test_a_repeated_invitation_keeps_its_authority(self):
        host = self.company_bridge()
        self.pinned(host, f"--authority {self.world.write('issuer-alone.pem', self.texts['I'])}")
        self.assertEqual(self.pinned(host, "--export 'b.*'"), self.texts["I"])

    def test_a_certificate_without_the_identity_that_a_partner_has_got_causes_a_warning(self):
        def use_names(names):
            self.use(host, self.signed(host, self.issuer, [f"subjectAltName={names}", LEAF[1]]) + self.texts["I"])
        uri = "URI:spiffe://mpreg/federation/us/bridge/us-1"
        for sent, same, other in ((uri, f"DNS:us.example,{uri}", "DNS:us.example"), ("DNS:us.example", "DNS:b.example,DNS:US.example", "DNS:b.example")):
            with self.subTest(sent):
                host = self.company_bridge()
                use_names(sent)
                self.eu.ctl("peer invite us --files-only --out ../invitation")
                host.ctl("peer accept ../invitation --files-only --out ../reply")
                self.eu.ctl("peer remove us --files-only")
                use_names(same)
                self.assertNotIn("identity", self.check(host, 0))
                use_names(other)
                self.assertIn(f"link 'eu': the partner expects the identity {sent[4:]}, which", self.check(host, 0))
                self.assertIn(f"The request keeps the names, and lacks {sent[4:]}", host.ctl("cert renew --force", 2))
                # A corrected request has that identity.
                self.use(host, self.signed(host, self.issuer, []) + self.texts["I"])
                self.assertIn(f"The request corrects the name to {sent[4:]}", host.ctl("cert renew --force", 2))
                self.use(host, self.signed(host, self.issuer) + self.texts["I"])
                self.assertNotIn("identity", self.check(host, 0))

    def test_a_successor_is_judged_as_the_partner_will_judge_it(self):
        host = self.company_bridge()
        self.eu.ctl("peer invite us --files-only --out ../invitation")
        host.ctl(f"peer accept ../invitation --files-only --out ../reply --authority {self.world.write('narrow.pem', self.texts['I'])}")
        self.eu.ctl("peer remove us --files-only")
        other = Authority(self.world, "next-issuer", self.root)
        for authority, names, words in ((self.issuer, LEAF[0], None), (other, LEAF[0], "leads to no valid authority"),
                                        (other, "subjectAltName=DNS:x.example", "leads to no valid authority"),
                                        (self.issuer, "subjectAltName=DNS:x.example", "expects the identity")):
            self.signed(host, authority, [names, LEAF[1]])
            self.use(host, host.leaf + self.texts["I"] + self.sign(authority, f"{host.name}/other", 9 * DAY, 99 * DAY) + other.text())
            said = self.check(host, 0)
            self.assertEqual("successor" in said, words is not None, said)
            self.assertIn(words or "", said)

    def test_a_sibling_is_advised_to_get_its_own_name(self):
        host = self.company_bridge()
        self.eu.ctl("peer invite us --files-only --out ../invitation")
        host.ctl("peer accept ../invitation --files-only --out ../reply")
        self.eu.ctl("peer remove us --files-only")
        self.world.write(f"{host.name}/bridge.yaml", re.sub(r"name: ['\"]?us-1['\"]?", "name: us-2", host.read("bridge.yaml")))
        own = "spiffe://mpreg/federation/us/bridge/us-2"
        self.assertIn(f"corrects the name to {own}", host.ctl("cert renew --force", 2))
        self.use(host, self.signed(host, self.issuer, ["subjectAltName=DNS:us.example", LEAF[1]]) + self.texts["I"])
        self.assertIn(f"expects the identity {own}", self.check(host, 0))
        self.assertIn(f"lacks {own}", host.ctl("cert renew --force", 2))

    def test_a_certificate_outside_the_trust_of_one_partner_causes_a_warning(self):
        def update(authority, options=""):
            return host.json(f"peer update eu --files-only --out ../update {options or f'--authority ../{authority.name}-alone.pem'}")["code"]

        def warns(authority, with_issuer=True):
            self.use(host, self.signed(host, authority) + (certificates(authority.text())[0] if with_issuer else ""))
            return f"us-1.pem, issued by CN={authority.name}, leads to no valid authority" in self.check(host, 0)
        host = self.company_bridge()
        issuers = [self.issuer, *(Authority(self.world, name, self.root) for name in ("second", "third", "fourth"))]
        for one in issuers:
            self.world.write(f"{one.name}-alone.pem", certificates(one.text())[0])
        self.eu.ctl("peer invite us --files-only --out ../invitation")
        host.ctl("peer accept ../invitation --files-only --out ../reply")
        self.eu.ctl("peer remove us --files-only")
        self.world.write(f"{host.name}/own-authority.pem", self.issuer.text())
        self.assertEqual([warns(self.issuer, with_issuer=False), warns(issuers[1]), warns(self.issuer)], [True, False, False])
        update(self.issuer)
        self.assertEqual([warns(one) for one in reversed(issuers)], [True, True, True, False])
        # These updates keep the first issuer. A repeated one is the same, and the partner does not get the list of kept authorities.
        self.assertEqual(update(issuers[1]), update(issuers[1]))
        update(issuers[2])
        update(None, "--address 127.0.0.1:9")
        self.assertNotIn("kept_authorities", host.read("../update"))
        self.assertEqual([warns(one) for one in issuers], [False, False, False, True])
        # An earlier release has not noted what its update keeps.
        stored = json.loads(host.read("peers/eu.d/update.json"))
        del stored["kept_authorities"]
        self.world.write(f"{host.name}/peers/eu.d/update.json", json.dumps(stored))
        self.assertFalse(warns(self.issuer))

    def test_an_issuer_does_not_outlast_the_root_that_the_partner_has_got_with_it(self):
        host = self.company_bridge()
        self.eu.ctl("peer invite us --files-only --out ../invitation")
        host.ctl("peer accept ../invitation --files-only --out ../reply")
        self.eu.ctl("peer remove us --files-only")
        record = json.loads(host.read("peers/eu.d/exchange.json"))
        future = self.sign(self.root, "root", DAY, 90 * DAY, "-selfsign")
        for root, warns in ((self.texts["R"], False), (self.texts["r"], True), (future, False)):
            record["own"]["authority"] = self.texts["I"] + root
            self.world.write(f"{host.name}/peers/eu.d/exchange.json", json.dumps(record))
            self.assertEqual("leads to no valid authority" in self.check(host, 0), warns)
            self.assertEqual("leads to no valid authority" in " ".join(host.shell("mpregctl doctor || true").split()), warns)

    def test_a_corrected_request_has_the_partners_identity_once_and_in_its_form(self):
        foreign = "URI:spiffe://mpreg/federation/ap/bridge/ap-1"
        for sent, wrong in (("URI:spiffe://corp/federation/us/bridge/us-1", foreign), ("DNS:us.example", f"DNS:us.example,{foreign}")):
            with self.subTest(sent):
                host = self.company_bridge()
                self.use(host, self.signed(host, self.issuer, [f"subjectAltName={sent}", LEAF[1]]) + self.texts["I"])
                self.eu.ctl("peer invite us --files-only --out ../invitation")
                host.ctl("peer accept ../invitation --files-only --out ../reply")
                self.eu.ctl("peer remove us --files-only")
                self.use(host, self.signed(host, self.issuer, [f"subjectAltName={wrong}", LEAF[1]]) + self.texts["I"])
                host.ctl("cert renew --force", 2)
                self.assertRegex(self.root.openssl("req", "-in", host.path("us-1.csr"), "-noout", "-text"), f"Alternative Name:.*\n +{sent}\n")

    def test_the_first_name_is_the_identity_also_if_it_is_a_wildcard(self):
        host = self.company_bridge()
        self.use(host, self.signed(host, self.issuer, ["subjectAltName=DNS:*.us.example,DNS:us.example", LEAF[1]]) + self.texts["I"])
        self.assertIn("Identity of us: *.us.example\n", host.ctl("peer invite sa --dial --files-only"))

    def test_an_invitation_warns_of_a_certificate_that_names_two_federations(self):
        host = self.company_bridge()
        self.assertNotIn("several federations", host.ctl("peer invite eu --files-only --out ../invitation"))
        for order in (("ap", "us"), ("us", "ap")):
            names = ",".join(f"URI:spiffe://mpreg/federation/{name}/bridge/{name}-1" for name in order)
            self.use(host, self.signed(host, self.issuer, [f"subjectAltName={names}", LEAF[1]]) + self.texts["I"])
            said = host.ctl("peer invite eu --files-only --out ../invitation")
            self.assertIn("if the link stays down, eu must have", said)
            self.assertIn("Identity of us: spiffe://mpreg/federation/us/bridge/us-1\n", said)

    def test_the_identity_is_not_a_uri_of_another_federation_by_the_bridges_own_pattern(self):
        host = self.company_bridge()
        self.world.write(f"{host.name}/bridge.yaml", host.read("bridge.yaml").replace("\ntls: {", "\ntls: {identity: 'spiffe://corp/{federation}/*', "))
        self.use(host, self.signed(host, self.issuer, ["subjectAltName=URI:spiffe://corp/ap/ap-1,URI:spiffe://corp/us/us-1", LEAF[1]]) + self.texts["I"])
        said = host.ctl("peer invite eu --files-only --out ../invitation")
        self.assertIn("Identity of us: spiffe://corp/us/us-1\n", said)
        self.assertIn("several federations", said)
        self.world.write(f"{host.name}/bridge.yaml", host.read("bridge.yaml").replace("corp/{federation}/*", "corp/federation/prod-{federation}/bridge/*"))
        own = "spiffe://corp/federation/prod-us/bridge/us-1"
        for names in (f"URI:spiffe://corp/federation/prod-ap/bridge/ap-1,URI:{own}", f"DNS:bridges.corp.example,URI:{own}",
                      f"URI:{own},URI:spiffe://corp/federation/us/bridge/old"):
            self.use(host, self.signed(host, self.issuer, [f"subjectAltName={names}", LEAF[1]]) + self.texts["I"])
            self.assertIn(f"Identity of us: {own}\n", host.ctl("peer invite eu --files-only --out ../invitation"))

    def test_a_root_is_announced_alone_and_is_known_afterwards(self):
        host = self.company_bridge()
        host.ctl("peer invite eu --files-only --out ../invitation")
        self.eu.ctl("peer accept ../invitation --files-only --out ../reply")
        self.eu.ctl("peer remove us --files-only")
        self.assertIn("Authority of eu: CN=eu", host.ctl("peer accept ../reply --files-only"))
        self.world.write(f"{host.name}/own-authority.pem", Authority(self.world, "former").text())
        self.check(host, 0)
        both = self.world.write("both.pem", self.texts["R"] + self.partners.text())
        self.assertIn("has 2 roots", host.ctl(f"peer update eu --files-only --authority {both}", 1))
        self.assertIn("Authority of us: CN=partners", host.ctl("peer update eu --files-only --authority ../partners.pem"))
        self.use(host, self.signed(host, self.partners))
        self.check(host, 0)
        self.assertEqual(self.pinned(host), self.partners.text())
        host.ctl("backup --sibling us-2 saved")

    def test_a_partners_root_that_has_signed_ours_does_not_reach_the_next_partner(self):
        host = self.company_bridge()
        self.eu.ctl("peer invite us --files-only --out ../invitation")
        host.ctl("peer accept ../invitation --files-only --out ../reply")
        self.eu.ctl("peer remove us --files-only")
        self.world.write(f"{host.name}/own-authority.pem", Authority(self.world, "former").text())
        crossed = self.sign(self.partners, "root", -DAY, 300 * DAY)
        self.world.write(f"{host.name}/peers/eu.d/ca.pem", self.partners.text())
        host.ctl(f"peer update eu --files-only --authority {self.world.write('for-eu.pem', crossed + self.partners.text())}")
        self.assertIn("may be a partner's own", host.ctl("peer invite sa --dial --files-only", 1))
        self.world.write(f"{host.name}/peers/eu.d/ca.pem", self.eu.read("authority/ca.pem"))
        self.assertEqual(self.pinned(host), crossed)
        host.ctl("peer remove sa --files-only")
        self.world.write(f"{host.name}/peers/eu.d/ca.pem", self.partners.text())
        self.use(host, host.leaf + self.texts["I"] + crossed)
        host.ctl("peer update eu --files-only --authority ../partners.pem")
        for command in ("peer invite sa --dial --files-only", "backup --sibling us-2 saved"):
            self.assertIn("may be a partner's own, since eu has that authority in its link's ca_file", host.ctl(command, 1))
        narrow = certificates(Authority(self.world, "eu-issuer", self.partners).text())[0]
        for text, words in ((narrow, "has that authority in its link's ca_file"), ("damaged\n", "has a ca_file that cannot be read")):
            self.world.write(f"{host.name}/peers/eu.d/ca.pem", text)
            self.assertIn(f"since eu {words}", host.ctl("peer invite sa --dial --files-only", 1))
        # Once eu has another authority, a second partner shows that the root is not meant for all.
        self.world.write(f"{host.name}/peers/eu.d/ca.pem", self.eu.read("authority/ca.pem"))
        ap = Host(self.world, f"ap.{next(self.numbers)}")
        ap.ctl("init --federation ap --out .")
        ap.ctl("peer invite us --files-only --out ../invitation")
        host.ctl("peer accept ../invitation --files-only --out ../reply --authority ../root.pem")
        self.assertIn("since ap has not got it", host.ctl("peer invite sa --dial --files-only", 1))
        host.ctl("peer remove ap --files-only")
        # Above an issuer that the bridge's file lacks, an update could have anyone's root.
        self.use(host, host.leaf + self.signed(host, self.issuer))
        host.ctl(f"peer update eu --files-only --authority {self.world.write('ours.pem', self.texts['I'] + self.texts['R'])}")
        self.assertEqual(self.pinned(host), self.texts["I"])

    def test_siblings_of_two_issuing_authorities_name_both(self):
        first, second = self.company_bridge(), Host(self.world, "us-2")
        first.ctl("backup --sibling us-2 ../bundle")
        second.ctl(f"restore ../bundle --config bridge.yaml --address {second.address} --seed {first.url}", 2)
        other = Authority(self.world, "other-issuer", self.root)
        self.world.write("us-2/us-2.pem", self.sign(other, "us-2/us-2", -DAY, 90 * DAY) + other.text())
        for host in (first, second):
            self.addCleanup(host.start().end)
        await_that("both issuers are named", lambda: "its issuer is CN=other-issuer, and ours is CN=issuer" in first.ctl("links --all", 2))
        self.assertNotIn("start it", first.ctl("links --all", 2))
        await_that("the sibling logs the cause", lambda: "siblings need the same issuing authority, fitting names and valid dates; mpregctl doctor on the other bridge" in second.text())
        self.assertIn("its issuer is CN=other-issuer", " ".join(first.shell("mpregctl doctor || true").split()))


class Ports(InitCase):
    def test_mpregctl_reads_its_files_as_the_bridge_does(self):
        texts = self.issue("P-256")
        host = self.bridge("P-256", texts["R"] + texts["I"] + texts["L"])
        host.config["admin"]["tls"] = {**host.config["admin"]["tls"], "ca_file": "own-authority.pem"}
        self.world.write(f"{host.name}/bridge.yaml", json.dumps(host.config))
        self.addCleanup(host.start().end)
        host.ctl("links --admin-ca own-authority.pem --admin-cert admin.pem --admin-key admin.key")
        self.assertIn("does not belong", host.ctl("links --admin-cert admin.pem --admin-key ../partners.key", 1))
        said = host.ctl("doctor", 1)
        self.assertRegex(said, r"cannot be asked: .*HTTP 403.*--admin-cert")
        self.world.write(f"{host.name}/admin.pem", "damaged")
        self.assertIn("that file is admin.tls.cert_file", host.ctl("links", 1))
        self.assertNotIn("already in use", said)
        self.assertNotRegex(said, "start it|before the bridge runs")

    def test_restore_names_a_cluster_certificate_without_the_new_address(self):
        texts = self.issue("P-256")
        host = self.bridge("P-256", texts["L"] + texts["I"])
        host.ctl("backup saved")
        self.assertRegex(host.ctl(f"restore saved --force --address {host.address}", 2), f"Cannot work: cluster.tls: .* not issued for {host.address}")
        self.assertIn(f"is not issued for {host.address}", host.ctl("doctor", 1))

    def test_restore_replaces_a_symbolic_link_and_leaves_its_target(self):
        host = self.company_bridge()
        host.ctl("backup saved")
        os.remove(host.path("us-1.pem"))
        os.symlink(self.world.write("live.pem", host.provisional), host.path("us-1.pem"))
        self.assertIn("symbolic link", host.ctl("restore saved --force"))
        self.assertEqual(certificates(host.read("us-1.pem")), [host.leaf, self.texts["I"]])
        self.assertEqual(host.read("../live.pem"), host.provisional)
        self.assertTrue(os.path.islink(host.path("us-1.pem.~1~")))

    def test_a_new_sibling_needs_its_own_certificate_for_a_link(self):
        texts = self.issue("P-256")
        host = self.bridge("P-256", texts["L"] + texts["I"])
        self.assertRegex(host.ctl("backup --sibling us-2 saved", 2), "link ap: .*us-2 needs a certificate of its own")
