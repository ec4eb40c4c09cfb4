# SPDX-License-Identifier: Apache-2.0
"""examples/orders: the outbox by itself, and the whole application on real servers."""
import asyncio
import importlib
import os
import random
import signal
import sqlite3
import subprocess
import sys
import types
import unittest
from unittest import mock

import dialects
from servers import reference_script
from world import ROOT, programs_folder

sys.path.append(os.path.join(ROOT, "examples/orders"))
outbox = importlib.import_module("outbox")


class Crash(BaseException):
    pass


class OutboxTest(unittest.TestCase):
    def setUp(self):
        self.supplier, self.service = outbox.open_database(":memory:"), outbox.open_database(":memory:")
        self.service.execute("CREATE TABLE handled(event)")
        self.error_of, self.calls = lambda event: None, []
        self.reader = outbox.Reader(self.service, "events", self.handle)
        outbox.log.disabled = True

    def handle(self, event):
        self.service.execute("INSERT INTO handled VALUES (?)", [event])
        if error := self.error_of(event):
            raise error

    def add(self, *events, stream="acme"):
        with outbox.transaction(self.supplier):
            for event in events:
                outbox.add(self.supplier, stream, event)

    def fetch(self, size=1000):
        return self.reader.cursor(), outbox.read(self.supplier, "acme", self.reader.cursor(), size)

    def handled(self):
        return [event for event, in self.service.execute("SELECT event FROM handled")]

    def test_crashes_errors_and_repeated_answers_leave_each_event_once_and_in_order(self):
        chance, answers = random.Random(1), []
        events = [f"{number}\n\u2028" for number in range(300)]
        self.error_of = lambda _: chance.choice([Crash, OSError] + [None] * 8)
        for event in events:
            self.add(event)
            self.add("of another customer", stream="cog")
        while self.reader.cursor() < len(events):
            answers.append(self.fetch(chance.randrange(100)))
            try:
                self.reader.apply(*chance.choice(answers[-3:]))
            except Crash:
                self.reader = outbox.Reader(self.service, "events", self.handle)
        self.assertEqual(self.handled(), events)

    def test_an_event_goes_with_the_work_that_is_rolled_back(self):
        with self.assertRaises(TypeError):
            self.add(1, object())
        with self.assertRaises(ValueError):
            outbox.add(self.supplier, "acme", "outside a transaction")
        self.add(2)
        self.assertEqual(self.fetch()[1], {"first": 1, "last": 1, "lines": "2", "marks": " " + outbox.mark(self.supplier, "acme", 1)})

    def test_an_event_that_always_fails_holds_up_the_others_until_it_is_set_aside(self):
        self.add(1, 2, 3)
        self.error_of = {2: OSError}.get
        self.assertEqual(([self.reader.apply(*self.fetch()) for _ in range(3)], self.handled()), ([False] * 3, [1]))
        self.reader.attempts = 5
        self.assertEqual(([self.reader.apply(*self.fetch()) for _ in range(2)], self.handled()), ([False, True], [1, 3]))
        self.assertEqual(self.service.execute("SELECT number, event FROM outbox_failed").fetchall(), [(2, "2")])

    def test_an_async_handler_skips_no_event(self):
        async def handle(event):
            self.handle(event)

        async def async_generator(event):
            yield self.handle(event)

        def generator(event):
            yield self.handle(event)

        self.add(1)
        for handler in handle, async_generator, generator:
            self.reader = outbox.Reader(self.service, "events", handler, attempts=1)
            self.assertRaisesRegex(TypeError, "async", self.reader.apply, *self.fetch())
            self.assertEqual(self.reader.cursor(), 0)

    def test_an_error_that_ends_the_transaction_is_reported_by_its_name(self):
        self.service.execute("CREATE TABLE stock(item NOT NULL ON CONFLICT ROLLBACK)")
        self.add(1, 2)
        self.error_of = lambda event: event == 2 and self.service.execute("INSERT INTO stock VALUES (NULL)")
        self.assertRaises(sqlite3.IntegrityError, self.reader.apply, *self.fetch())
        self.assertEqual((self.reader.cursor(), self.handled()), (0, []))

    def test_a_handler_that_commits_doubles_no_event(self):
        def handle(event):
            with self.service:
                self.handle(event)

        self.add(1, 2)
        self.reader.handle = handle
        self.assertEqual(([self.reader.apply(*self.fetch()) for _ in range(2)], self.handled()), ([False] * 2, []))
        self.reader.handle = self.handle
        self.assertEqual((self.reader.apply(*self.fetch()), self.handled()), (True, [1, 2]))

    def test_a_reader_behind_the_retention_or_ahead_of_the_supplier_stops(self):
        self.add(1, 2, 3)
        self.supplier.execute("UPDATE outbox SET at = 0 WHERE number != 2")
        for seconds, good, lost in (60, 1, 0), (0, 3, 2), (0, 3, 4):
            outbox.trim(self.supplier, "acme", seconds)
            self.reader.seek(good)
            self.assertTrue(self.reader.apply(*self.fetch()))
            self.reader.seek(lost)
            self.assertRaises(outbox.CursorLost, self.reader.apply, *self.fetch())
        self.assertEqual(self.handled(), [2, 3])

    def test_a_reader_stops_if_a_restored_supplier_has_used_the_number_of_its_cursor_again(self):
        for later_count, trims in (3, False), (2, False), (2, True):
            self.setUp()
            self.add("monday")
            self.supplier.backup(backup := outbox.open_database(":memory:"))
            self.add("tuesday", "tuesday")
            self.reader.apply(*self.fetch())
            self.supplier = backup
            self.add(*["tuesday"] * later_count)
            if trims:
                outbox.trim(self.supplier, "acme", -1)
            self.assertRaisesRegex(outbox.CursorLost, "restore", self.reader.apply, *self.fetch())
            self.assertEqual((self.reader.cursor(), len(self.handled())), (3, 3))

    def test_a_reader_goes_on_if_a_restore_has_kept_its_events_or_the_supplier_sends_no_marks(self):
        self.add(1)
        self.reader.apply(*self.fetch())
        self.supplier.backup(backup := outbox.open_database(":memory:"))
        self.add("lost")
        self.supplier = backup
        self.add(2)
        self.reader.apply(*self.fetch())
        self.add(3)
        after, batch = self.fetch()
        del batch["marks"]
        self.assertEqual((self.reader.apply(after, batch), self.handled()), (True, [1, 2, 3]))

    def test_the_error_has_the_cursor_that_was_lost(self):
        self.reader.seek(5)
        with self.assertRaises(outbox.CursorLost) as raised:
            self.reader.apply(*self.fetch())
        self.reader.seek(0)
        self.assertEqual(raised.exception.cursor, 5)

    def test_a_slow_batch_is_committed_in_parts(self):
        self.add(*range(1, 7))
        statements = []
        self.service.set_trace_callback(statements.append)
        with mock.patch.multiple(outbox, COMMIT_SECONDS=0, YIELD_SECONDS=0):
            self.assertTrue(asyncio.run(self.reader.catch_up(self)))
        self.assertEqual((statements.count("COMMIT"), self.handled()), (6, [1, 2, 3, 4, 5, 6]))

    def test_a_stop_takes_effect_after_the_commit_of_the_handled_events(self):
        seen = []
        self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, lambda *_: seen.append(self.service.in_transaction)))
        self.add(1, 2, 3)
        self.error_of = lambda event: event == 2 and signal.raise_signal(signal.SIGTERM)
        self.reader.apply(*self.fetch())
        self.assertEqual((seen, self.reader.cursor(), self.handled()), ([False], 2, [1, 2]))

    def test_the_pause_grows_until_an_event_succeeds_and_a_replay_handles_those_that_were_set_aside(self):
        self.add(1, 2, 3)
        self.error_of, self.reader.attempts = {1: OSError, 2: OSError}.get, 5
        self.assertEqual([(self.reader.apply(*self.fetch()), self.reader.pause)[1] for _ in range(9)], [1, 2, 4, 8, 16, 32, 60, 60, 0])
        self.error_of = {1: OSError}.get
        self.assertEqual((self.reader.replay(), self.handled()), (1, [3, 2]))
        self.error_of = {}.get
        self.assertEqual(([self.reader.replay() for _ in range(2)], self.handled()), ([0, 0], [3, 2, 1]))

    async def call(self, _, after, __):
        """Stands in for the client, with two events in a batch."""
        self.calls.append((after, self.reader.cursor()))
        return outbox.read(self.supplier, "acme", after, 44)

    def test_the_next_batch_is_requested_before_this_one_is_processed(self):
        self.add(*range(1, 7))
        self.assertTrue(asyncio.run(self.reader.catch_up(self)))
        self.assertEqual((self.calls, self.handled()), ([(0, 0), (2, 0), (4, 2)], [1, 2, 3, 4, 5, 6]))

    def test_the_batch_after_a_failed_event_is_not_processed(self):
        self.add(*range(1, 7))
        self.error_of = lambda event: event == 2 and OSError
        self.assertEqual((asyncio.run(self.reader.catch_up(self)), self.handled()), (False, [1]))
        self.error_of = lambda event: None
        self.assertEqual((asyncio.run(self.reader.catch_up(self)), self.handled()), (True, [1, 2, 3, 4, 5, 6]))

    def test_a_reader_that_has_waited_for_another_process_leaves_the_backlog_to_it(self):
        self.add("a", "b")
        answer, begin = self.fetch(), outbox.transaction

        def begin_second(db):
            self.reader.seek(1)
            return begin(db)

        with mock.patch.object(outbox, "transaction", begin_second):
            self.assertFalse(self.reader.apply(*answer))
        self.assertEqual((self.handled(), self.reader.pause), ([], outbox.COMMIT_SECONDS))
        self.assertTrue(self.reader.apply(*answer))
        self.assertEqual(self.handled(), ["b"])

    def test_catching_up_continues_where_another_process_has_stopped(self):
        async def call(*arguments):
            if not self.calls:
                self.reader.apply(*self.fetch(66))
            return await self.call(*arguments)

        self.add(*range(1, 7))
        self.assertTrue(asyncio.run(self.reader.catch_up(types.SimpleNamespace(call=call))))
        self.assertEqual(self.handled(), [1, 2, 3, 4, 5, 6])


@unittest.skipUnless(dialects.checkout("0.3"), "the example needs real servers of 0.3, from REFERENCE_0_3")
class ExampleTest(unittest.TestCase):
    def test_one_command_prints_what_the_manual_shows(self):
        (python, *_), environment = reference_script("", "0.3")
        done = subprocess.run([os.path.join(ROOT, "examples/orders/run")], env={**environment, "PYTHON": python, "PROGRAMS": programs_folder()},
                              capture_output=True, text=True, timeout=400, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        with open(os.path.join(ROOT, "docs/tasks/applications.md"), encoding="utf-8") as page:
            self.assertIn(f"```text\n{done.stdout}```", page.read())
