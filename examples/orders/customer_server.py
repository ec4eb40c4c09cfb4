# SPDX-License-Identifier: Apache-2.0
"""customer_server.py HOST PORT CLUSTER_ID - a customer's MPREG server. It has no functions of its own."""
import asyncio
import sys

from mpreg.server import MPREGServer, MPREGSettings

host, port, cluster_id = sys.argv[1:]
asyncio.run(MPREGServer(MPREGSettings(host=host, port=int(port), cluster_id=cluster_id, monitoring_enabled=False, log_level="ERROR")).server())
