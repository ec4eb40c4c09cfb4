# SPDX-License-Identifier: Apache-2.0
"""days.py - lets a day pass at once for all programs that a test starts, as if their machines had been suspended."""
import os
import struct
import unittest.mock

from world import programs_folder

DAY_NS = 86400 * 10 ** 9


class Days:
    def __init__(self, test, folder):
        self.path, self.count = os.path.join(folder, "days.clock"), 0
        self.write()
        patch = unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.path.join(programs_folder(), "tests", "ordinary_events.so"), MPREG_CLOCK_FILE=self.path)
        patch.start()
        test.addCleanup(patch.stop)

    def write(self):
        with open(os.open(self.path, os.O_RDWR | os.O_CREAT), "wb") as file:
            file.write(struct.pack("qq", self.count * DAY_NS, self.count * DAY_NS))

    def pass_one(self):
        """Each connection times out, and each alert that is pending fires."""
        self.count += 1
        self.write()
