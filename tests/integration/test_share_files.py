# SPDX-License-Identifier: Apache-2.0
"""What share and unshare do to policy files. prop_policy_edit.c has the many styles; this has exact texts, refusals and the disk."""
import codecs
import concurrent.futures
import json
import os
import pathlib
import re
import struct

from hosts import HostsCase, absent_node

HEAD = "policy: eu\nlinks: eu\n"
WILD = "export:\n  rules:\n    # Orders\n    - {id: orders, match: {function: 'orders.*'}, action: accept}  # since May\n"
STOCK = "{id: stock-count, match: {function: stock.count}, action: accept}"


class FilesTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.us = self.first_bridge("us", seed=absent_node())
        self.folder = pathlib.Path(self.us.folder)
        self.file = self.folder / "eu.yaml"
        self.add_link("eu")

    def add_link(self, name, policy=None):
        (self.folder / f"peers/{name}.yaml").write_text(f"{{name: {name}, federation: {name}, accept: true, ca_file: ../authority/ca.pem, policy: ../{policy or name}.yaml}}")

    def edit(self, text, command):
        """The new text, which the diff of --dry-run has foretold."""
        self.file.write_text(HEAD + text)
        self.us.shell(f"mpregctl {command} --files-only --dry-run > ../diff && patch --fuzz 0 --output patched eu.yaml ../diff")
        self.assertEqual(self.file.read_text(), HEAD + text)
        self.us.ctl(f"{command} --files-only")
        self.assertEqual(self.file.read_text(), self.us.read("patched"))
        return self.file.read_text().removeprefix(HEAD)

    def refuse(self, text, command, words, code=1):
        self.file.write_text(text if text.startswith("policy") else HEAD + text)
        before = self.us.files()
        self.assertRegex(self.us.ctl(f"{command} --files-only", code), words)
        self.assertEqual(self.us.files(), before)

    def test_only_the_needed_lines_change(self):
        rest = "    - {id: rest, action: reject, reason: private}\n"
        anchored = "x-rules: &mine\n- &rule {id: a, match: {function: a.b}, action: accept}\nexport: {rules: *mine}\nimport: {rules: [*rule]}\n"
        for before, command, after in (
            (WILD + rest, "share eu --export stock.count", f"{WILD}    - {STOCK}\n{rest}"),
            (WILD[:-1], "share eu --export stock.count", f"{WILD}    - {STOCK}"),
            ("export: {rules: []}\n", "share eu --export stock.count", f"export: {{rules: [{STOCK}]}}\n"),
            ("import:\n    rules: []  # none\n", "share eu --import 'a.*' --prefix eu.",
             "import:\n    rules:  # none\n      - id: a\n        match: {function: 'a.{part1}'}\n        set: {function: 'eu.a.{part1}'}\n        action: accept\n"),
            (WILD, "share eu --export-topic '@$.*' --keep 360m --replies",
             WILD + "topics:\n  export:\n    rules:\n      - {id: names, match: {topic: '@@$$.*'}, action: accept, keep: {for: 6h}, replies: true}\n"),
            (WILD, "share eu --export 'orders.*' --cache 5s", WILD.replace("accept}", "accept, cache: {for: 5s}}")),
            (WILD.replace("accept}", "accept, cache: {for: 5s}, compression: off}"), "share eu --export orders.put --cache off",
             WILD.replace("accept}", "accept, cache: {for: 5s}, compression: off}").replace(
                 "    # O", "    - {id: orders-put, match: {function: orders.put}, compression: 'off', action: accept}\n    # O")),
            (WILD, "unshare eu --export orders.delete",
             WILD.replace("    # O", "    - {id: unshared-orders-delete, match: {function: orders.delete}, action: reject}\n    # O")),
            (WILD, "unshare eu --export '**'", WILD.replace("    # O", "    - {id: unshared-names, match: {function: '**'}, action: reject}\n    # O")),
            (WILD.replace("'orders.*'", "[a.b, a.c, b.d]"), "unshare eu --export 'a.*'",
             WILD.replace("'orders.*'", "[a.b, a.c, b.d]").replace("    # O", "    - {id: unshared-a, match: {function: 'a.*'}, action: reject}\n    # O")),
            (WILD.replace("    # O", "    # Paused\n    - {id: unshared-x, match: {function: orders.x}, action: reject}\n    # O"), "share eu --export orders.x", WILD),
            (anchored, "unshare eu --export a.b", anchored.replace("- &", "- {id: unshared-a-b, match: {function: a.b}, action: reject}\n- &")),
        ):
            with self.subTest(command):
                self.assertEqual(self.edit(before, command), after)

    def test_json_stays_json(self):
        for indent in (None, 2):
            self.file.write_text(json.dumps({"policy": "eu", "links": ["eu"], "x-note": "\U0001f642", "export": {"rules": []}}, indent=indent))
            self.us.ctl("share eu --export a.b --export-topic 'a.*' --replies --files-only")
            self.assertEqual(json.loads(self.file.read_text())["topics"]["export"]["rules"], [{"id": "a", "match": {"topic": "a.*"}, "action": "accept", "replies": True}])

    def test_the_file_keeps_its_encoding_link_mode_and_owner(self):
        target = self.folder / "in-git.yaml"
        self.file.symlink_to(target.name)
        for secret in ("token", "us-1.key"):
            (self.folder / secret).unlink()
        owner = (1234, 4321) if os.geteuid() == 0 else (os.geteuid(), os.getegid())
        for mark, encoding, newline in ((codecs.BOM_UTF8, "utf-8", "\r\n"), (codecs.BOM_UTF16_LE, "utf-16-le", "\r\n"), (codecs.BOM_UTF16_BE, "utf-16-be", "\r")):
            before, after = (mark + f"# K\u00f6ln \U0001f642\n{HEAD}{WILD}{more}".replace("\n", newline).encode(encoding) for more in ("", f"    - {STOCK}\n"))
            target.write_bytes(before)
            target.chmod(0o640)
            os.chown(target, *owner)
            expected = {**self.us.files(), **dict.fromkeys(("eu.yaml", target.name), (after, 0o100640, *owner))}
            self.us.ctl("share eu --export stock.count --files-only")
            self.assertEqual((self.us.files(), self.file.is_symlink()), (expected, True))

    def test_commands_at_once_lose_no_edit(self):
        self.file.write_text(HEAD)
        names = [f"job.n{number}" for number in range(6)]
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(lambda name: self.us.ctl(f"share eu --export {name} --files-only"), names))
        self.assertEqual([one["name"] for one in self.us.json("share eu --files-only")["names"]], names)

    def test_no_line_of_an_unwritten_text_passes_for_one_of_the_file(self):
        stopped = WILD.replace("    # O", "    - {id: unshared-orders, match: {function: 'orders.*'}, action: reject}\n    # O")
        self.file.write_text(HEAD + stopped)
        self.assertRegex(self.us.ctl("share eu --export orders.get --export orders.put --files-only"), r"orders.get copies rule 'orders' \(\S*eu.yaml\)")
        self.refuse(stopped.replace("export", "import").replace("'orders.*'}, action: accept", "'**'}, action: accept"),
                    "share eu --import 'orders.*' --prefix eu.", r"rule 'orders' \(\S*eu.yaml\) accepts it under another name")
        self.refuse(WILD + "assert: [never: {export: {function: 'vault.**'}}]", "share eu --export vault.open", "(?s)eu.yaml:8:.*lines are those of the edited text")

    def test_a_new_prefix_is_refused_only_for_a_rule_in_use(self):
        def imports(*rules):
            return "import:\n  rules:\n" + "".join(f"    - {rule}\n" for rule in rules)

        def accept(name, pattern, prefix):
            return f"{{id: {name}, match: {{function: '{pattern}'}}, set: {{function: '{prefix}{pattern}'}}, action: accept}}"

        stop = "{id: unshared-orders, match: {function: 'orders.*'}, action: reject}"
        whole = accept("orders", "orders.{op}", "eu.")
        command = "share eu --import 'orders.*' --prefix x."
        self.refuse(imports(accept("get", "orders.get", "eu."), stop, whole), command, r"rule 'get' \S+ accepts it under another name")
        renamed = accept("get", "orders.get", "x.")
        self.assertEqual(self.edit(imports(renamed, stop, whole), command), imports(renamed, accept("orders", "orders.{op}", "x.")))
        for rule in (whole.replace("eu.orders.", "eu."), "{id: orders, match: {function: [orders.get, orders.put]}, action: accept}"):
            self.refuse(imports(stop, rule), command, r"rule 'orders' \S+ can get a new prefix only if")

    def test_a_refusal_names_its_cause(self):
        rejects = WILD.replace("accept", "reject, reason: ask legal")
        for text, command, words in (
            (rejects, "share eu --export a.b --export orders.get", r"rule 'orders' \(\S*eu.yaml\) rejects it: ask legal"),
            (f"export: {{rules: [{{id: pause, action: reject}}, {STOCK}]}}", "share eu --export a.b", "rule 'pause'"),
            ("assert: [never: {export: {function: 'vault.**'}}]", "share eu --export '*.open'", "does not hold.*vault.open"),
            (WILD + "tests: [{name: t, export: {function: orders.get}, expect: {action: accept}}]", "unshare eu --export orders.get", "(?s)test 't' fails.*link disable"),
            (f"export: {{rules: &both [{STOCK}]}}\nimport: {{rules: *both}}", "share eu --export a.b", "would change more"),
            (f"x-base: &base {{rules: [{STOCK}]}}\nexport: {{<<: *base}}", "share eu --export a.b", "would change more"),
            (WILD.replace("accept", "accept, limits: {rate: 1/s}"), "share eu --export orders.get --cache 1s", "cannot be split"),
            (WILD.replace("export", "import"), "share eu --import orders.get --prefix eu.", "under another name"),
            ("", "share eu --export '**' --cache off", "no rule accepts it now"),
            (WILD.replace("accept", "accept, valid: {until: 2020-01-01}"), "share eu --export 'orders.*' --cache 1s", "no rule accepts it now"),
            ("", "share eu --export-topic mpreg.x", "reserves"),
            ("", "share eu --export-service db", "NAME.NAMESPACE"),
            ("", "share eu --export " + "*." * 20, "wildcards"),
            ("", "share ue --export a.b", "no partner 'ue' .partners: eu"),
        ):
            with self.subTest(command):
                self.refuse(text, command, words)
        for command, words in (("unshare eu", "say what"), ("share eu --transit eu", "not the partner itself"),
                               ("share eu --export a --prefix b.", "needs an import"), ("share eu --export a --keep 1h", "needs a topic"),
                               ("share eu --export a --cache 31d", "0s to 30d"), ("peer update eu --export a", "mpregctl share"),
                               ("silence --link eu --for 1h --comment K\udcf6ln", "--comment is not UTF-8")):
            self.refuse("", command, words, 64)
        self.file.write_text(HEAD + rejects)
        self.assertRegex(self.us.ctl("share eu --export '*.get' --files-only"), "rule 'orders' .* rejects a part of it")

    def test_an_undo_names_no_rejecting_rule_that_holds_nothing_back(self):
        rest = "    - {id: rest, action: reject}\n"
        transit = "    - {id: hub, match: {function: '%s'}, transit: true, action: accept}\n"
        no_ap = "    - {id: no-ap, match: {origin: ap}, action: reject}\n"
        for rules, named in ((rest, []), (no_ap + transit % "stock.*" + rest, []), (no_ap + transit % "orders.*" + rest, ["no-ap"])):
            with self.subTest(rules):
                self.edit(WILD + rules, "unshare eu --export orders.get")
                said = self.us.ctl("share eu --export orders.get --files-only")
                self.assertEqual(re.findall(r"rule '([\w-]+)' \S+ rejects", said), named)
                self.assertEqual("only if it meets" in said, bool(named))

    def test_a_rule_that_rejects_a_part_is_not_said_to_reject_all(self):
        rules = "export:\n  rules:\n    - {id: first, match: %s, action: reject}\n"
        for match in ("{tags: {any: internal}}", "{version: '<2.0.0'}", "{function: orders.delete}"):
            with self.subTest(match):
                self.refuse(rules % match, "share eu --export 'orders.*' --cache off", r"'first' \S+ rejects a part of it; no rule accepts it now")
        self.refuse(rules % "{function: orders.delete}" + "    - {id: second, match: {function: orders.get}, action: reject}\n",
                    "share eu --export 'orders.*' --cache off", r"'first' \S+ rejects a part of it; rule 'second' \S+ rejects a part of it")
        self.refuse(rules % "{function: 'orders.*'}", "share eu --export 'orders.*'", r"'first' \S+ rejects it")

    def test_unshare_refuses_a_name_that_has_our_prefix(self):
        text = self.edit("", "share eu --import-topic 'tick.*' --prefix eu.")
        self.refuse(text, "unshare eu --import-topic 'eu.tick.*'", r"earlier name: --import-topic 'tick\.\*'")
        self.assertIn("Not imported", self.us.ctl("unshare eu --import-topic eu.other --files-only"))

    def test_unshare_refuses_a_local_name_that_a_wide_rule_makes(self):
        for option, pattern, local, earlier in (("--import", "**", "eu.a.b", "a.b"), ("--import-topic", "**", "eu.a.b", "a.b"),
                                                ("--import-service", "*.shop", "eu-db.shop", "db.shop")):
            text = self.edit("", f"share eu {option} '{pattern}' --prefix eu.")
            self.refuse(text, f"unshare eu {option} {local}", f"earlier name: {option} {earlier}")
            self.assertIn(f"{local} can still cross", self.us.ctl(f"unshare eu {option} {local} --force --files-only", 2))

    def test_unshare_marks_a_name_that_it_has_invented(self):
        rule = "    - {id: shop, match: {function: '%s'}, set: {function: '%s'}, action: accept}\n"
        example = r" \(an example, which need not exist\)"
        for source, result, names, words in (("shop.{x}", "orders.{x}", "'orders.*'", rf"names that match orders\.\* can still cross.*--export \S+{example}"),
                                             ("shop.*", "orders.get", "orders.get", rf"orders\.get can still cross.*--export \S+{example}"),
                                             ("shop.get", "orders.get", "orders.get", r"orders\.get can still cross.*--export shop\.get\n")):
            self.file.write_text(HEAD + WILD + rule % (source, result))
            self.assertRegex(self.us.ctl(f"unshare eu --export {names} --files-only", 0 if "*" in names else 2), f"warning: {words}")

    def test_a_wildcard_warns_when_it_ends_an_exception_from_the_cache(self):
        text = self.edit(WILD.replace("accept}", "accept, cache: {for: 5s, purge_on: changed}}"), "share eu --export orders.put --cache off")
        self.assertRegex(self.us.ctl("share eu --export 'orders.*' --cache 9s --files-only"), "turns the cache on for rule 'orders-put'")
        self.assertEqual(self.file.read_text().count("9s"), 2)
        self.assertNotIn("turns the cache on", self.us.ctl("share eu --export orders.put --cache off --files-only"))
        self.assertEqual(self.file.read_text(), HEAD + text.replace("5s", "9s"))
        self.assertNotIn("turns the cache on", self.us.ctl("share eu --export orders.put --cache 9s --files-only"))
        self.assertEqual(self.file.read_text().count("cache:"), 2)
        self.assertEqual(self.edit(self.edit(text, "share eu --export '**' --cache off"), "share eu --export '**' --cache 9s").count("cache:"), 2)

    def test_a_repeated_name_counts_once(self):
        text = WILD.replace("'}", "', tags: {any: public}}, transit: true")
        for names in ("--export orders.get", "--transit ap"):
            self.assertEqual(self.edit(self.edit(text, f"unshare eu {names}"), f"share eu {names} {names}"), text)

    def test_an_option_keeps_the_reach_of_other_kinds(self):
        text = WILD.replace("'}", "', tags: {any: public}}") + "topics: {export: {rules: [{id: a, action: accept, match: {topic: a}}]}}\n"
        command = "share eu --export 'orders.*' --export-topic a --replies"
        self.assertEqual(self.edit(text, command), text.replace("{topic: a}", "{topic: a}, replies: true"))
        self.refuse(self.edit(text, "unshare eu --export 'orders.*'"), command, "unshared-orders")

    def test_a_narrowed_transit_stays_narrow(self):
        self.add_link("ap")
        everything = "import: {rules: [{id: all, action: accept}]}"
        (self.folder / "ap.yaml").write_text(f"policy: ap\nlinks: ap\n{everything}\ntopics: {{{everything}}}\nservices: {{{everything}}}")
        text = WILD.replace("'}", "', origin: ap}, transit: true")
        for names in ("--transit ap", "--export 'orders.*'"):
            self.assertEqual(self.edit(text, f"share eu {names} --cache 5s"), text.replace("accept", "accept, cache: {for: 5s}"))
            self.assertEqual(self.edit(self.edit(text, f"unshare eu {names}"), f"share eu {names}"), text)
        self.refuse(text, "share eu --transit ap --keep 1h", "no rule accepts it now")

    def test_an_unshared_import_can_get_another_prefix_and_keeps_its_limits(self):
        text = WILD.replace("export", "import").replace("accept", "accept, limits: {rate: 1/s}")
        for prefix in ("eu", "eu."):
            text = self.edit(self.edit(text, "unshare eu --import 'orders.*'"), f"share eu --import 'orders.*' --prefix {prefix}")
            self.assertIn(f"limits: {{rate: 1/s}}, set: {{function: '{prefix}orders.{{part1}}'}}", text)

    def test_a_name_inside_an_unshare_returns_with_its_conditions(self):
        for pattern in ("orders.*", "**"):
            text = self.edit(WILD.replace("'}", "', tags: {any: public}}"), f"unshare eu --export '{pattern}'")
            self.assertNotIn("never match", self.us.ctl("policy check eu.yaml"))
            self.assertIn("rules:\n    - {id: orders-get, match: {function: orders.get, tags: {any: public}}", self.edit(text, "share eu --export orders.get"))

    def test_a_name_inside_an_unshare_returns_with_its_rule_for_transit(self):
        text = "export: {rules: [{id: ap, match: {origin: ap}, transit: true, set: {cost: 7}, action: accept}, {id: all, transit: true, action: accept}]}"
        text = self.edit(self.edit(text, "unshare eu --export 'a.*'"), "share eu --export a.b")
        self.assertRegex(text, r"rules: \[\{id: a-b, match: \{function: a.b, origin: ap}, set: \{cost: 7}.*id: a-b-2.*id: unshared-a")

    def test_a_hub_refuses_the_name_that_the_origin_uses(self):
        self.add_link("ap")
        self.file.write_text(HEAD)
        (self.folder / "ap.yaml").write_text("policy: ap\nlinks: ap\n")
        self.us.ctl("share ap --import '**' --import-topic '**' --import-service '*.shop' --prefix ap. --files-only")
        text = self.edit("", "share eu --transit ap")
        for option, name, local in (("--export", "a.b", "ap.a.b"), ("--export-topic", "a.b", "ap.a.b"), ("--export-service", "db.shop", "ap-db.shop")):
            self.refuse(text, f"unshare eu {option} {name}", f"give {option} {local}")
            self.assertNotIn("in transit", self.us.ctl(f"unshare eu {option} {local} --files-only"))
        for before in ("", self.edit(text, "unshare eu --transit ap")):
            self.file.write_text(HEAD + before)
            self.assertRegex(self.us.ctl("share eu --export ap.a.b --files-only"), "(?s)only of our own cluster.*use --transit")
        self.edit(text, "share eu --export a.b")
        self.assertIn("give --export ap.a.b", self.us.ctl("unshare eu --export a.b --files-only"))

    def test_the_transit_of_another_partner_does_not_hide_a_missing_one(self):
        self.file.write_text(HEAD)
        for link in ("ap", "af"):
            self.add_link(link)
            (self.folder / f"{link}.yaml").write_text(f"policy: {link}\nlinks: {link}\n")
            self.us.ctl(f"share {link} --import '**' --import-topic '**' --import-service '*.shop' --prefix {link}. --files-only")
        self.edit("", "share eu --transit ap")
        for names in ("--export {}.a.b", "--export-topic {}.a.b", "--export-service {}-db.shop"):
            self.assertRegex(self.us.ctl(f"share eu {names.format('af')} --files-only"), "at other partners; use --transit")
            self.assertNotIn("use --transit", self.us.ctl(f"share eu {names.format('ap')} --files-only"))

    def action(self, attributes):
        return self.us.json(f"policy explain eu.yaml export function={attributes}")["action"]

    def test_a_copy_follows_definitions_and_variables(self):
        text = "define: {ids: [a, b]}\n" + WILD.replace("'}", "', function_id: '@ids', version: '${V:->=2.0.0}'}")
        for before in (text, self.edit(text, "unshare eu --export '**'")):
            self.us.environment = {"V": ">=1.0.0"}
            self.file.write_text(HEAD + self.edit(before, "share eu --export orders.get" + " --cache 5s" * ("unshared" not in before)).replace("[a, b]", "[a]", 1))
            self.us.environment = {}
            self.assertEqual([self.action(f"orders.get function_id={name} version={major}.0.0") for name, major in ("a2", "b2", "a1")], ["accept", "reject", "reject"])
        for value in ("'orders.*'", "accept"):
            self.refuse(WILD.replace(value, "'${V:-" + value.strip("'") + "}'"), "share eu --export orders.get --cache 5s", "has a variable")

    def test_a_missing_variable_is_named_if_the_edit_needs_it(self):
        config = self.folder / "bridge.yaml"
        text = re.sub(r"(?m)^ *(#.*)?\n", "", config.read_text()) + "links:\n"
        needed = {"bridge", "name", "federation", "admin", "token_file", "links", "peers_dir", "state_dir"}
        for key in re.finditer(r"(?m)^(?=(( *)(\w+):).*\n(?:\2 .*\n)*((?s:.*)))", text):
            with self.subTest(key[3]):
                self.file.write_text(HEAD + WILD)
                config.write_text(f"{text[:key.end(1)]} ${{NOPE}}\n{key[4]}")
                said = self.us.shell("mpregctl unshare eu --export orders.get --yes; echo $?")
                self.assertRegex(said, r"(?s)(NOPE|state_dir has an undefined).*\n1\n$" if key[3] in needed else r"(?s)(NOPE.*\n1|Changed.*\n2)\n$")

    def test_share_works_inside_a_wide_unshare(self):
        plain = f"export:\n  rules:\n    - {{id: a, match: {{function: a.b}}, action: accept}}\n    - {STOCK}\n"
        for before, patterns, crossing, stopped in (
            (plain.replace(STOCK, STOCK + "  # since May"), ["stock.*"], ["stock.count", "stock.list"], "a.b"),
            (WILD.replace("accept", "accept, limits: {rate: 1/s}"), ["orders.get"], ["orders.get"], "orders.put"),
            (WILD, ["orders.get", "orders.g*"], ["orders.get", "orders.give"], "orders.put"),
            (plain, ["stock.*"], ["stock.count", "stock.list"], "a.b"),
        ):
            text = self.edit(before, "unshare eu --export '**'")
            for pattern in patterns:
                text = self.edit(text, f"share eu --export '{pattern}'")
            self.assertEqual([name for name in (*crossing, stopped) if self.action(name) == "accept"], crossing)
            self.assertEqual((text.count("#"), text.count("limits")), (before.count("#"), 2 * before.count("limits")))
        self.assertIn(f"rules:\n    - {STOCK}", text)
        self.us.ctl("policy check eu.yaml")

    def test_an_exception_takes_a_rejecting_rule_along(self):
        text = WILD.replace("    # O", f"    - {STOCK}\n    - {{id: internal, match: {{tags: {{any: internal}}}}, action: reject}}\n    # O")
        self.edit(self.edit(text, "unshare eu --export '**'"), "share eu --export 'orders.*'")
        self.assertEqual([self.action(name) for name in ("orders.get", "orders.get tags=internal", "stock.count")], ["accept", "reject", "reject"])

    def test_an_exception_does_not_overtake_a_rule_that_rejects_by_reference(self):
        for names in ("${HELD:-none}", "@held"):
            rules = f"    - {STOCK}\n    - {{id: held, match: {{function: '{names}'}}, action: reject}}\n    # O"
            text = self.edit("define: {held: [none]}\n" + WILD.replace("    # O", rules), "unshare eu --export '**'")
            self.refuse(text, "share eu --export 'orders.*'", "'held'.* rejects by a variable or a definition")

    def test_an_exception_does_not_revive_an_expired_rule(self):
        text = self.edit(WILD.replace("accept", "accept, valid: {until: 2020-01-01}"), "unshare eu --export '**'")
        self.refuse(text, "share eu --export 'orders.*'", "rejects it")

    def test_an_exception_does_not_double_the_limit_of_a_rule_in_use(self):
        text = self.edit(WILD.replace("accept", "accept, limits: {rate: 5/s}"), "unshare eu --export 'orders.g*'")
        self.refuse(text, "share eu --export orders.get", "cannot be split")

    def test_share_undoes_the_unshare_of_an_expired_rule(self):
        text = WILD.replace("accept", "accept, valid: {until: 2020-01-01}")
        self.assertEqual(self.edit(self.edit(text, "unshare eu --export 'orders.*'"), "share eu --export 'orders.*'"), text)

    def test_an_unshare_outlasts_the_renewal_of_an_expired_rule(self):
        old = "    - {id: trial, match: {function: 'orders.*'}, valid: {until: 2020-01-01}, action: accept}\n"
        text = WILD.replace("    # Orders\n", old)
        edited = self.edit(text, "unshare eu --export orders.get")
        self.assertLess(edited.index("unshared-orders-get"), edited.index("id: trial"))
        self.assertEqual(self.edit(edited, "share eu --export orders.get"), text)

    def test_a_warning_names_the_present_cause(self):
        text = self.edit(WILD, "unshare eu --export orders.get")
        self.assertNotIn("unshared", self.us.ctl("share eu --export 'orders.*' --export orders.get --files-only"))
        self.file.write_text(HEAD + text.replace("reject", "reject, reason: legal"))
        self.assertRegex(self.us.ctl("share eu --export orders.get --files-only --yes"), "stopped by rule 'unshared-orders-get' .*: legal")
        self.edit(WILD.replace("'}", "', version: '>=2.0.0'}"), "unshare eu --export 'orders.*'")
        for _ in range(2):
            self.assertRegex(self.us.ctl("share eu --export orders.get --files-only"), "(?s)only if it meets.*outside the conditions")
        self.assertEqual(self.action("orders.get version=1.0.0"), "reject")
        self.assertIn("more will cross once 'unshared-orders' is undone", self.us.ctl("share eu --export 'orders.**' --files-only --yes"))

    def test_the_last_ten_texts_stay_as_numbered_copies(self):
        target = self.folder.parent / "outside.yaml"
        target.write_text(HEAD)
        self.file.symlink_to(target)
        texts = []
        for number in range(12):
            texts.append(target.read_text())
            self.us.ctl(f"share eu --export job.n{number}", 2)
        self.assertEqual({copy.suffix: copy.read_text() for copy in target.parent.glob("outside.yaml?*")},
                         {f".~{number}~": text for number, text in enumerate(texts[2:], 1)})

    def test_the_file_keeps_its_acl(self):
        anyone = 0xffffffff
        entries = ((0x01, 6, anyone), (0x02, 4, 1234), (0x04, 0, anyone), (0x10, 4, anyone), (0x20, 0, anyone))  # u::rw,u:1234:r,g::-,m::r,o::-
        acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry) for entry in entries)
        self.file.write_text(HEAD)
        os.setxattr(self.file, "system.posix_acl_access", acl)
        self.us.ctl("share eu --export a.b --files-only")
        self.assertEqual(os.getxattr(self.file, "system.posix_acl_access"), acl)

    def test_the_own_federation_is_no_origin_for_transit(self):
        for verb in ("share eu", "peer invite ap"):
            self.refuse("", f"{verb} --transit us", "own federation.*--export", 64)

    def test_unshare_in_an_included_file_gives_no_partner_more(self):
        self.add_link("ap")
        self.file.write_text(HEAD + "include: common.yaml\n")
        (self.folder / "common.yaml").write_text(WILD)
        (self.folder / "ap.yaml").write_text("policy: ap\nlinks: ap\ninclude: common.yaml\nexport: {rules: [{id: rest, match: {function: '*.*'}, action: accept}]}")
        for names in ("orders.delete", "'orders.*'"):
            self.us.ctl(f"unshare eu --export {names} --shared-file --files-only")
            self.assertEqual(self.us.json("policy explain ap.yaml export function=orders.delete")["action"], "reject", names)
        self.assertEqual(self.us.json("policy explain ap.yaml export function=orders.get")["action"], "reject")

    def test_an_exception_in_an_included_file_overtakes_no_rule_of_another_partner(self):
        own = f"include: common.yaml\nexport: {{rules: [{STOCK}]}}\n"
        common, stopped = self.folder / "common.yaml", WILD.replace("    # O", "    - {id: unshared-names, match: {function: '**'}, action: reject}\n    # O")
        common.write_text(stopped)
        self.file.write_text(HEAD + own)
        self.us.ctl("share eu --export stock.count --files-only")

        self.add_link("ap")
        common.write_text(stopped)
        (self.folder / "ap.yaml").write_text("policy: ap\nlinks: ap\ninclude: common.yaml\nexport: {rules: [{id: private, match: {function: 'stock.*'}, action: reject}]}")
        for name in ("stock.count", "stock.new"):
            self.refuse(own, f"share eu --export {name} --shared-file", "common.yaml, above the rules for ap")
        self.us.ctl("share eu --export orders.get --shared-file --files-only")

    def test_a_file_of_other_partners_needs_consent(self):
        self.add_link("ap", policy="eu")
        self.refuse("policy: both\nlinks: [eu, ap]\n", "share eu --export a.b", "eu.yaml also applies to ap; --shared-file")
        self.us.ctl("share eu --export a.b --shared-file --files-only")

        self.add_link("ap")
        include, common = "include: common.yaml\n", self.folder / "common.yaml"
        common.write_text(WILD)
        (self.folder / "ap.yaml").write_text(f"policy: ap\nlinks: ap\n{include}assert: [always: {{export: {{function: orders.get}}}}]")
        self.assertIn("stock.count", self.edit(include, "share eu --export stock.count"))
        self.refuse(include, "unshare eu --export orders.delete", "common.yaml also applies to ap")
        self.refuse(include, "unshare eu --export orders.get --shared-file", "ap.yaml.* does not hold")
        self.us.ctl("unshare eu --export orders.delete --shared-file --files-only")
        self.assertIn("unshared-orders-delete", common.read_text())
