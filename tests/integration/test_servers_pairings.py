# SPDX-License-Identifier: Apache-2.0
"""Generated applications and policies, with either federation on MPREG 0.1 or 0.3. Real servers if REFERENCE and REFERENCE_0_3 are set.

PAIRING_SEEDS=FIRST-LAST chooses other seeds.
"""
import itertools
import json
import os
import re
import unittest

import dialect_model
import dialects
from dialect_world import Partners, listed

FIRST, LAST = map(int, os.environ.get("PAIRING_SEEDS", "1-4").split("-"))


class PairingsTest(unittest.TestCase):
    maxDiff = None

    def test_partners_call_the_same_functions_by_the_same_names_and_no_others(self):
        for seed, sup, shop in itertools.product(range(FIRST, LAST + 1), dialects.VERSIONS, dialects.VERSIONS):
            case = dialect_model.generate(seed)
            with self.subTest(seed=seed, sup=sup, shop=shop):
                world = Partners({"sup": (sup, case.functions), "shop": (shop, case.local)}, case.exports, case.imports)
                try:
                    self.check_calls(world, case)
                    if sup == shop == "0.1":
                        self.check_warning(world, case)
                except AssertionError as error:
                    raise AssertionError(f"{error}\n{case}") from None
                finally:
                    world.close()

    def check_calls(self, world, case):
        shop, routes = world.shop, dialect_model.routes(case, world.sup.version)
        offered = {dialects.registered(name, shop.version) for name, _, _ in routes}
        world.await_imports(*offered)
        exported = world.bridges["sup"].get_json("/v1/functions?link=shop&side=exported")["functions"]
        self.assertEqual({item["name"] for item in exported}, {dialect_model.export(case.exports, name, world.sup.version) for name in case.functions} - {None})

        self.assertEqual({name: shop.call(name, name) for name, _, _ in routes}, {name: "sup" for name, _, _ in routes})
        self.assertEqual({shop.call(name) for name in case.local}, {"shop"})
        others = {prefix + name for prefix in ("", "app.", "sup.", "sup.app.") for name in case.functions} | {"sup.echo", "sup.mpreg.system.echo"}
        others = {name for name in others if dialects.registered(name, shop.version) not in offered}
        self.assertEqual({name: answer for name in others if "'code': 1001" not in str(answer := shop.call(name))}, {})
        self.assertEqual(world.executed_calls(world.sup), [(written, [name]) for name, _, written in routes])
        self.assertEqual(listed(shop, world.bridges["shop"]), {name: name for name in offered})

    def check_warning(self, world, case):
        """Before an upgrade, doctor names each function whose verdict or name it would change."""
        report = json.loads(world.ctl("-o", "json", "--config", world.bridges["sup"].config_file, "doctor").stdout)
        warnings = " ".join(check["text"] for check in report["checks"] if check["state"] == "warning")
        self.assertEqual(set(re.findall(r"'([^']+)' is [^,]+, but with MPREG 0.3", warnings)), dialect_model.changed_by_upgrade(case))
