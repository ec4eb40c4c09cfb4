# SPDX-License-Identifier: Apache-2.0
"""A scene: one part of a program, whose functions, topics and services have the scene's name as their prefix."""
import hashlib
import itertools
import json

import values
from client import NO_ANSWER, poll

SHOWN_CHARACTERS = 300
BRIDGE_TAG = "mpreg-bridge:"


def abbreviate(text):
    if len(text) <= SHOWN_CHARACTERS:
        return text
    return f"{text[:SHOWN_CHARACTERS]}… ({len(text)} characters, {hashlib.sha256(text.encode()).hexdigest()[:8]})"


class Scene:
    """Subclasses draw their `plan` in `generate`, and record in `play` what clients see. Each layout runs the same code."""

    layouts = ("single", "split", "beside")
    disturbs = False  # if so, the scene runs alone, after those that do not

    def __init__(self, world, plan, observations):
        self.world, self.plan, self.observations = world, plan, observations
        self.name, self.provider, self.consumer = plan["name"], plan["provider"], plan["consumer"]
        self.topic_numbers = itertools.count()

    @staticmethod
    def generate(random):
        """The keys of the plan beyond kind, name, provider and consumer. Shrinking removes entries of its lists and objects."""
        return {}

    def configure(self):
        """Change the world's settings and functions, before any server starts."""

    async def deploy(self):
        """Prepare the running servers. The bridges may start before or after this."""

    async def play(self):
        raise NotImplementedError

    async def play_alone(self):
        """The part that would disturb other scenes. It runs when those that run together have ended."""

    def record(self, label, where, item, **observation):
        options = {key: value for key, value in self.plan.items() if isinstance(value, str | int) and key not in ("name", "provider", "consumer")}
        provider = {f"provider.{field}": choice for field, choice in self.world.program["servers"][self.provider].items()}
        bridges = {key: self.world.program[key] for key in ("bridges", "bridge_urls_first", "deployment") if key in self.world.program}
        traits = values.traits({**item, **options, **provider, **bridges})
        self.observations[f"{label} {self.name}{where}"] = {"label": label, "traits": traits, **observation}

    def observe(self, label, value, where="", item=None):
        """Record a value that must be the same in all layouts. `where` tells the items of a scene apart."""
        text = json.dumps(value, ensure_ascii=False).replace(self.world.host, "HOST")
        self.record(label, where, item or {}, value=abbreviate(text), answered=value != NO_ANSWER)

    def observe_cost(self, label, amount, where="", item=None, margin=0, factor=1):
        """Record an amount that may be smaller with bridges, but not above `factor` times that of one cluster plus `margin`."""
        self.record(label, where, item or {}, value=round(amount, 2), limit=amount * factor + margin, answered=True)

    def observe_listing(self, label, entries, where="", item=None):
        """Record each field of a listing by itself, as the set of its values, so that one difference hides no other."""
        self.observe(f"{label}.found", bool(entries), where, item)
        if not entries:
            return
        self.observe(f"{label}.copies", len(entries), where, item)
        entries = [dict(entry) for entry in entries]
        for entry in entries:
            tags = entry.get("tags", [])
            entry["tags"] = [tag for tag in tags if not tag.startswith(BRIDGE_TAG)]
            entry["bridge_tags"] = [tag for tag in tags if tag.startswith(BRIDGE_TAG)]
            entry.pop("advertised_at", None)
        fields = sorted({field for entry in entries for field in entry})
        self.observe(f"{label}.fields", fields, where, item)
        for field in fields:
            distinct = {json.dumps(entry.get(field), sort_keys=True) for entry in entries}
            self.observe(f"{label}.{field}", [json.loads(text) for text in sorted(distinct)], where, item)

    async def wait_for_function(self, server, name, is_done=bool, **query):
        """The function's entries in that server's listing. A call before it is listed would fail for 30 s."""
        async with self.world.connect(server) as connection:
            return await poll(lambda: connection.items("rpc_list", function_name=name, **query), is_done)

    async def wait_for_topics(self, publisher, subscriber):
        """Wait until earlier subscriptions at the server `subscriber` are known to the server `publisher`. False if they never are.

        Each attempt uses a new topic, since a server remembers for 30 s that a topic had no subscriber.
        """
        prefix = f"ready.{self.name}.{next(self.topic_numbers)}"
        async with self.world.connect(publisher) as sender, self.world.connect(subscriber) as receiver:
            await receiver.subscribe([f"{prefix}.*"])

            async def arrives():
                await sender.publish(f"{prefix}.{next(self.topic_numbers)}")
                return receiver.take_publications()
            return bool(await poll(arrives))
