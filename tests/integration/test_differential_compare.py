# SPDX-License-Identifier: Apache-2.0
"""The verdicts of the differential test, and its table in the manual. The test itself needs the reference, which CI lacks."""
import importlib.util
import pathlib
import unittest

SPEC = importlib.util.spec_from_file_location("differential_compare", pathlib.Path(__file__).parents[1] / "reference/differential/compare.py")
compare = importlib.util.module_from_spec(SPEC)
SPEC.loader.exec_module(compare)


def result(value, label="function.call", traits=(), **more):
    return {"observations": {f"{label} s0": {"label": label, "traits": traits, "value": value, "answered": True, **more}}}


def layouts_that_differ(**results):
    return [difference.layout for difference in compare.differences(results)]


class DifferentialCompareTest(unittest.TestCase):
    def test_only_the_layout_with_another_value_differs(self):
        self.assertEqual(layouts_that_differ(single=result("1"), split=result("1.0"), beside=result("1")), ["split"])

    def test_a_cost_differs_only_above_its_limit(self):
        self.assertEqual(layouts_that_differ(single=result(5, limit=15), split=result(0), beside=result(15)), [])
        self.assertEqual(layouts_that_differ(single=result(5, limit=15), split=result(16)), ["split"])

    def test_what_gets_no_answer_in_one_cluster_is_not_compared(self):
        results = {"single": result('"no answer"', answered=False), "split": result("1")}
        self.assertEqual((layouts_that_differ(**results), compare.count_comparisons(results)), ([], 0))

    def test_failing_alike_is_no_agreement(self):
        scene, world = result('"raises KeyError()"', "scene.play"), {"observations": {}, "error": "us1 starts"}
        self.assertEqual(layouts_that_differ(single=scene, split=scene), ["single"])
        self.assertEqual(layouts_that_differ(single=world, split=world), ["single", "split"])

    def test_the_manual_lists_only_what_it_names(self):
        selectors = compare.read_selectors(compare.PAGE.read_text(encoding="utf-8"))
        for layout, label, traits, is_listed in (
                ("split", "function.list.node_id", [], True),
                ("beside", "function.list.node_id", [], False),
                ("split", "function.call", ["call.target_cluster=provider"], True),
                ("split", "function.call", ["call.target_cluster=unknown"], False),
                ("split", "topic.received", ["topic=over-512-bytes"], True),
                ("split", "topic.received", ["subscription.extra=over-512-bytes"], False),
                ("beside", "cluster.map.other_members", [], False),
                ("beside", "cluster.map.cluster_id", [], False),
                ("split", "history.seconds_of_failed_calls", ["kind=Failback", "bridges=1"], False),
                ("split", "world", [], False)):
            with self.subTest(layout=layout, label=label, traits=traits):
                difference = compare.Difference(layout, f"{label} s0", label, tuple(traits), "1", "2")
                self.assertEqual(any(compare.selects(selector, difference) for selector in selectors), is_listed)
