# SPDX-License-Identifier: Apache-2.0
"""server.py ADDRESS CLUSTER SEED - an unchanged MPREG server on port 9101, with the function example.server."""
import asyncio
import sys

from mpreg.server import MPREGServer, MPREGSettings

address, cluster_id, seed = sys.argv[1:]
server = MPREGServer(MPREGSettings(host=address, port=9101, cluster_id=cluster_id, peers=[seed], monitoring_enabled=False, log_level="ERROR"))
server.register_command("example.server", lambda: "hello", [])
asyncio.run(server.server())
