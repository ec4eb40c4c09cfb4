# SPDX-License-Identifier: Apache-2.0
"""stored_outbox.py - the databases that examples/orders/outbox.py of a release from 0.8.0 on has written, used by today's module.

In stored/COMMIT/outbox, the supplier has five events for acme and has deleted the first. The service has handled two, and set the third aside.
"""
import contextlib
import importlib.util
import os
import shutil
import tempfile
import unittest

from stored import STORED
from world import ROOT

NAMES = ("supplier.db", "service.db")


def load_module(source):
    spec = importlib.util.spec_from_file_location("outbox", os.path.join(source, "examples/orders/outbox.py"))
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    module.log.disabled = True
    return module


@contextlib.contextmanager
def opened(outbox, folder):
    """The supplier's database, and the service's reader."""
    supplier, service = (outbox.open_database(os.path.join(folder, name)) for name in NAMES)
    with contextlib.closing(supplier), contextlib.closing(service):
        service.execute("CREATE TABLE IF NOT EXISTS handled(item TEXT NOT NULL)")
        yield supplier, outbox.Reader(service, "events", lambda event: service.execute("INSERT INTO handled VALUES (?)", [event["item"]]), attempts=1)


def add(outbox, supplier, *items):
    with outbox.transaction(supplier):
        for item in items:
            outbox.add(supplier, "acme", {"item": item})


def fetch(outbox, supplier, reader):
    return reader.apply(reader.cursor(), outbox.read(supplier, "acme", reader.cursor()))


def record(commit, source):
    outbox, folder = load_module(source), STORED / commit / "outbox"
    folder.mkdir()
    with opened(outbox, folder) as (supplier, reader):
        add(outbox, supplier, "first")
        fetch(outbox, supplier, reader)
        outbox.trim(supplier, "acme", 0)
        add(outbox, supplier, "second", None)
        fetch(outbox, supplier, reader)
        add(outbox, supplier, "fourth", "fifth")


class OutboxTest(unittest.TestCase):
    folder = None

    def test_the_reader_goes_on_at_its_cursor_and_the_supplier_at_its_number(self):
        outbox = load_module(ROOT)
        with tempfile.TemporaryDirectory() as copy:
            shutil.copytree(self.folder, copy, dirs_exist_ok=True)
            with opened(outbox, copy) as (supplier, reader):
                add(outbox, supplier, "sixth")
                self.assertTrue(fetch(outbox, supplier, reader))
                self.assertEqual([item for item, in reader.db.execute("SELECT item FROM handled")], ["first", "second", "fourth", "fifth", "sixth"])
                self.assertEqual(reader.db.execute("SELECT number, event FROM outbox_failed").fetchall(), [(3, '{"item": null}')])
                self.assertEqual((reader.cursor(), outbox.read(supplier, "acme", 0)["first"]), (6, 2))

    def test_a_migrated_reader_notices_a_restore(self):
        outbox = load_module(ROOT)
        with tempfile.TemporaryDirectory() as copy, tempfile.TemporaryDirectory() as backup:
            for folder in copy, backup:
                shutil.copytree(self.folder, folder, dirs_exist_ok=True)
            with opened(outbox, copy) as (supplier, reader), opened(outbox, backup) as (restored, _):
                add(outbox, supplier, "sixth")
                fetch(outbox, supplier, reader)
                add(outbox, restored, "another sixth", "seventh")
                self.assertRaises(outbox.CursorLost, fetch, outbox, restored, reader)


def list_tests():
    """The arguments of stored.run_test()."""
    return [(folder, OutboxTest, name) for folder in sorted(STORED.glob("*/outbox")) for name in unittest.defaultTestLoader.getTestCaseNames(OutboxTest)]
