# SPDX-License-Identifier: Apache-2.0
"""log_events.py - all log events from info on and their fields, read from the source.

live.py sees only the events that its steps provoke; many others need a full disk or a stepping clock.
"""
import pathlib
import re

from record import Items

STATEMENT = re.compile(r"\bLOG_(?:ERROR|WARN|INFO|AT)\((.*?)\);\n", re.DOTALL)
FIELD = re.compile(r'\bLOG_[A-Z0-9]+\(\s*"(\w+)"')
EVENT = re.compile(r'(?<!#include )"([a-z_]+(?:\.[a-z_]+)+)"')


def named_by_other_files(before, texts):
    """The events in the calls of the function whose definition is the last one in `before`."""
    helper = re.findall(r"(?m)^(\w+)\(", before)[-1:]
    return [event for name in helper for text in texts for call in re.findall(rf"\b{name}\([^;{{]*;", text) for event in EVENT.findall(call)]


def observe(source):
    items = Items()
    texts = [path.read_text(encoding="utf-8") for path in pathlib.Path(source, "src").rglob("*.[ch]")]
    for text in texts:
        for statement in STATEMENT.findall(text):
            # Without a literal name, the statement is in a helper whose callers give the name.
            events = EVENT.findall(FIELD.split(statement)[0])
            if not events:
                events = EVENT.findall(STATEMENT.sub("", re.sub(r"(?s)LOG_DEBUG\(.*?\);\n", "", text)))
                events += named_by_other_files(text[:text.index(statement)], texts)
            for event in events:
                items.see(f"log event {event}", "logged")
                for field in FIELD.findall(statement):
                    items.see(f"log event {event}, field {field}", "logged")
    return items
