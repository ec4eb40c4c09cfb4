# SPDX-License-Identifier: Apache-2.0
"""worker.py SOCKET - a worker of mpreg-node that has no functions: it passes lines on to the test, and answers back."""
import os
import socket
import sys
import threading


def copy(source: int, target: int) -> None:
    while True:
        data = os.read(source, 65536)
        if not data:
            os._exit(0)
        while data:
            data = data[os.write(target, data):]


with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as test:
    test.connect(sys.argv[1])
    threading.Thread(target=copy, args=(test.fileno(), 1), daemon=True).start()
    copy(0, test.fileno())
