# SPDX-License-Identifier: Apache-2.0
"""node_worker.py FILE - the servers' functions as a worker of mpreg-node. FILE gets a line for each call."""
import json
import sys

import server_functions

for line in sys.stdin:
    call = json.loads(line)
    try:
        answer = {"result": server_functions.run({"executed": sys.argv[1]}, call["function"], *call["args"])}
    except (ValueError, ConnectionError) as error:
        answer = {"error": {"type": type(error).__name__, "message": str(error)}}
    print(json.dumps({"id": call["id"], **answer}), flush=True)
