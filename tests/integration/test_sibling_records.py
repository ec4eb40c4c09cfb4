# SPDX-License-Identifier: Apache-2.0
"""`policy suggest` and `policy diff --since` judge the calls of all siblings."""
from pathlib import Path

from test_share_siblings import SiblingsCase


class RecordedCalls(SiblingsCase):
    def test_a_sibling_without_calls_sees_those_of_the_other(self):
        self.eu.node.await_knows("us.math.add")
        self.assertEqual(self.eu.node.call("us.math.add", 1, 2), 3)
        second, = self.add_siblings("us-2")
        Path(second.path("none.yaml")).write_text("{policy: eu, links: eu}\n")
        suggestion = second.json("policy suggest --link eu")
        self.assertEqual(suggestion["unused_exports"], [])
        self.assertIn("math.add", suggestion["policy"])

        for _ in range(6):
            self.assertEqual(self.eu.node.call("us.math.add", 1, 2), 3)
        usage = second.json("policy diff none.yaml --since 1h", 2)["usage"]
        self.assertEqual((usage["calls"], [row["calls"] for row in usage["refused"]]), (7, [7]))

        self.us.stop()
        self.assertIn("# incomplete: the calls of sibling us-1 are unknown", second.ctl("policy suggest --link eu"))
