# SPDX-License-Identifier: Apache-2.0
"""The relay that partitions siblings in test_blocks.py finds the process of a connection."""
import os
import socket
import unittest

from hosts import free_address
from sibling_relay import socket_name
from world import free_port


class SocketNameTest(unittest.TestCase):
    def open(self, endpoint):
        self.addCleanup(endpoint.close)
        return endpoint

    def test_connections_with_equal_ports_are_told_apart(self):
        """Linux gives one source port to several connections if their destination addresses differ."""
        source, port, clients = ("127.0.0.1", free_port()), free_port(), []
        for destination in ((free_address(), port), (free_address(), port)):
            self.open(socket.create_server(destination))
            client = self.open(socket.socket())
            client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            client.bind(source)
            client.connect(destination)
            clients.append(client)
        self.assertEqual([socket_name(source, client.getpeername()) for client in clients],
                         [os.readlink(f"/proc/self/fd/{client.fileno()}") for client in clients])
