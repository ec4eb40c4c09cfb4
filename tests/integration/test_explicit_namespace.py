# SPDX-License-Identifier: Apache-2.0
"""A node lists, filters and counts a function by the namespace in its summary, as an MPREG server does."""
import contextlib

import mpreg
import ws
from case import SharedTest
from world import await_that, free_port


class ExplicitNamespaceTest(SharedTest):
    def test_a_node_goes_by_the_namespace_of_the_summary(self):
        node, url = self.world.us_node_1, f"ws://127.0.0.1:{free_port()}"
        entry = mpreg.endpoint("job.billed", url, "us")
        entry["rpc_summary"] = {"identity": entry["identity"], "namespace": "billing"}
        with contextlib.closing(ws.connect(node.url)) as member:
            member.send(mpreg.status(url, "us"))
            member.send(mpreg.gossip(url, "us", functions=[entry]))
            await_that("the node knows the function", lambda: node.knows("job.billed"))
            listed = node.call("rpc_list", namespace="billing")["items"]
            self.assertEqual([(item["identity"]["name"], item["namespace"]) for item in listed], [("job.billed", "billing")])
            self.assertEqual(node.call("rpc_list", namespace="job")["items"], [])
            counts = node.call("rpc_report", namespace="billing")["namespace_counts"]
            self.assertEqual(counts, [{"key": "billing", "count": 1}])
            member.send(mpreg.goodbye(url, "us"))
