# SPDX-License-Identifier: Apache-2.0
"""terminal.py - runs mpregctl on a pseudo-terminal."""
import fcntl
import os
import pty
import struct
import subprocess
import termios

from world import program


class Terminal:
    """mpregctl with a terminal of that size for its output."""

    def __init__(self, member, *arguments, size=(24, 80), **environment):
        self.master, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", *size, 0, 0))
        environment = {**os.environ, "TERM": "xterm", **environment}
        self.popen = subprocess.Popen([program("mpregctl"), "--admin", member.admin_url, *arguments], stdout=slave, stderr=slave,
                                      stdin=subprocess.DEVNULL, env=environment)
        os.close(slave)
        os.set_blocking(self.master, False)
        self.text = ""

    def read(self):
        """Everything so far."""
        try:
            while data := os.read(self.master, 65536):
                self.text += data.decode()
        except OSError:
            pass  # no output is waiting, or the program has closed the terminal
        return self.text

    def end(self):
        self.popen.wait(30)
        self.read()
        os.close(self.master)
        return self.text.replace("\r\n", "\n")
