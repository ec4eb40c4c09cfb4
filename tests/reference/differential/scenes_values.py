# SPDX-License-Identifier: Apache-2.0
"""Scenes that send ordinary, large and odd values through a deployment that does not change."""
import asyncio
import contextlib
import re

import client
import values
from client import NO_ANSWER, poll
from mpreg.client.pubsub_client import MPREGPubSubExtendedClient
from mpreg.core.model import PubSubMessage, PubSubSubscription
from mpreg.core.topic_exchange import TopicExchange
from scene import Scene

DNS_NAME = re.compile(r"[\w-]{1,63}(\.[\w-]{1,63})*", re.ASCII)


def is_complete_description(answer):
    """If the provider is busy for 5 s, rpc_describe lists its function without a spec, and names the provider in `errors`."""
    return isinstance(answer, dict) and bool(answer.get("items")) and not answer.get("errors")


class Functions(Scene):
    """The provider registers functions, before or after its start. The consumer lists, describes and calls them."""

    def __init__(self, world, plan, observations):
        super().__init__(world, plan, observations)
        self.large_calls = []

    @staticmethod
    def generate(random):
        return {"at_start": random.random() < 0.5,
                "functions": [{"function": values.draw(random, values.FUNCTION),
                               "calls": [values.draw(random, values.CALL) for _ in range(4)]} for _ in range(4)]}

    def definition(self, number):
        options = values.resolve(values.FUNCTION, self.plan["functions"][number]["function"])
        prefix = f"{'private.' if options.pop('private', False) else ''}{self.name}.f{number}."
        options["name"] = prefix + options.get("name", "get")
        if "function_id" in options:
            options["function_id"] = prefix + options["function_id"]
        return options

    def definitions(self):
        return [self.definition(number) for number in range(len(self.plan["functions"]))]

    def configure(self):
        if self.plan["at_start"]:
            self.world.functions[self.provider] += self.definitions()

    async def deploy(self):
        if not self.plan["at_start"]:
            self.observe("function.register", await self.world.register(self.provider, self.definitions()))

    async def play(self):
        await asyncio.gather(*(self.use(number, entry, self.large_calls) for number, entry in enumerate(self.plan["functions"])
                               if "private" not in entry["function"]))

    async def play_alone(self):
        """A message above 1 MiB can close the connection between two servers, which loses their open calls and publications."""
        async with self.world.connect(self.consumer) as connection:
            for number, index in sorted(self.large_calls):
                await self.call(connection, number, index)

    async def use(self, number, entry, large_calls):
        definition, item, where = self.definition(number), entry["function"], f".f{number}"
        name = definition["name"]
        # A bridge offers a function first, and adds its description when it has fetched that.
        listed = await self.wait_for_function(self.consumer, name, lambda entries: entries and all("summary" in entry for entry in entries))
        self.observe_listing("function.list", listed, where, item)
        if not listed:
            return
        async with self.world.connect(self.consumer) as connection:
            for field in ("namespace", "capabilities", "tags", "resources", "scope"):
                if field in definition:
                    found = await connection.items("rpc_list", function_name=name, **{field: definition[field]})
                    self.observe(f"function.filter.{field}", bool(found), where, item)
            described = await poll(lambda: connection.call("rpc_describe", {"function_name": name}), is_complete_description)
            if is_complete_description(described):
                spec = described["items"][0].get("spec")
                self.observe_listing("function.spec", [spec] if spec else [], where, item)
            else:
                self.observe("function.spec.found", NO_ANSWER, where, item)
            for index, call in enumerate(entry["calls"]):
                if any(choice in values.COSTLY for choice in call.values()):
                    large_calls.append((number, index))
                else:
                    await self.call(connection, number, index)

    async def call(self, connection, number, index):
        entry = self.plan["functions"][number]
        call = entry["calls"][index]
        result = await connection.request(self.commands(self.definition(number), call))
        self.observe("function.call", result, f".f{number}.call{index}", {**entry["function"], **{f"call.{field}": call[field] for field in call}})

    def commands(self, definition, call):
        chosen = values.resolve(values.CALL, call)
        fitting = {"function_id": definition.get("function_id", definition["name"]), "locs": definition.get("resources", []),
                   "target_cluster": self.world.cluster(self.provider)}
        command = {"name": "_first", "fun": definition["name"], "args": [chosen.get("argument", 1)],
                   "kwargs": {key: chosen[key] for key in ("keyword", "result", "raises", "seconds") if key in chosen}}
        for key in ("version_constraint", "function_id", "locs", "target_cluster", "routing_topic"):
            if key in chosen:
                command[key] = fitting[key] if chosen[key] is True else chosen[key]
        if "chain" in chosen:
            return [command, {"name": "_second", "fun": definition["name"], "args": ["_first"]}]
        return [command]


class Topics(Scene):
    """The provider publishes, and the consumer subscribes."""

    @staticmethod
    def generate(random):
        return {"subscriptions": [values.draw(random, values.SUBSCRIPTION, (1, 2)) for _ in range(random.choice((1, 1, 2)))],
                "publications": [{}] + [values.draw(random, values.PUBLICATION, (1, 1, 2)) for _ in range(8)]}

    def subscription(self, number, item):
        fields = values.resolve(values.SUBSCRIPTION, item)
        patterns = [pattern.replace("@", self.name) for pattern in fields.pop("patterns", ["@.#"])] + fields.pop("extra", [])
        if "subscription_id" in fields:
            fields["subscription_id"] = f"{self.name}.{number}.{fields['subscription_id']}"  # ids are cluster-wide
        return client.subscription(patterns, **fields)

    def publication(self, number, item):
        fields = values.resolve(values.PUBLICATION, item)
        return client.publication(**{**fields, "topic": f"{self.name}.p{number}.{fields.get('topic', 'plain')}"})

    async def play(self):
        subscriptions = [self.subscription(number, item) for number, item in enumerate(self.plan["subscriptions"])]
        messages = [self.publication(number, item) for number, item in enumerate(self.plan["publications"])]
        async with contextlib.AsyncExitStack() as stack:
            receivers = [await stack.enter_async_context(self.world.connect(self.consumer)) for _ in subscriptions]
            for receiver, subscription in zip(receivers, subscriptions, strict=True):
                await receiver.send("pubsub-subscribe", subscription=subscription)
            self.observe("topic.reachable", await self.wait_for_topics(self.provider, self.consumer))
            async with self.world.connect(self.provider) as sender:
                for number, message in enumerate(messages):
                    accepted = await sender.submit("pubsub-publish", message=message)
                    self.observe("topic.accepted", accepted, f".p{number}", self.plan["publications"][number])
            await asyncio.gather(*(self.receive(number, receivers[number], subscription, messages) for number, subscription in enumerate(subscriptions)))

    async def receive(self, number, receiver, subscription, messages):
        # MPREG's own matcher says what to wait for. The verdict comes from the comparison alone.
        exchange = TopicExchange("ws://matcher", "matcher")
        exchange.add_subscription(PubSubSubscription(**subscription))
        awaited = {message["topic"] for message in messages if exchange.publish_message(PubSubMessage(**message))}
        received = []

        async def topics():
            received.extend(message for message in receiver.take_publications() if message.topic.startswith(f"{self.name}."))
            return {message.topic for message in received}
        await poll(topics, awaited.issubset)
        await self.wait_for_topics(self.provider, self.consumer)  # gives duplicates time to arrive
        await topics()
        chosen = {f"subscription.{field}": choice for field, choice in self.plan["subscriptions"][number].items()}
        for index, sent in enumerate(messages):
            copies = [message.model_dump() for message in received if message.topic == sent["topic"]]
            where, item = f".subscription{number}.p{index}", {**self.plan["publications"][index], **chosen}
            self.observe("topic.received", bool(copies), where, item)
            if copies:
                self.observe_cost("topic.copies", len(copies), where, item)
                for field, value in PubSubMessage(**sent).model_dump().items():
                    self.observe(f"topic.{field}", "as sent" if repr(copies[0][field]) == repr(value) else copies[0][field], where, item)


class Replies(Scene):
    """The consumer asks with publish_with_reply, and a subscriber at the provider answers."""

    @staticmethod
    def generate(random):
        return {"requests": [values.draw(random, {"payload": values.JSON}, (0, 1)) for _ in range(2)]}

    async def play(self):
        asker = MPREGPubSubExtendedClient(self.world.url(self.consumer), full_log=False)
        responder = MPREGPubSubExtendedClient(self.world.url(self.provider), full_log=False)
        async with asker, responder, asyncio.TaskGroup() as replies:
            async def reply(message):
                # In one cluster a reply is lost if it overtakes the asker's subscription.
                await self.wait_for_topics(self.provider, self.consumer)
                await responder.publish(message.headers.get("reply_to", "nowhere"), message.payload)

            await responder.subscribe([f"{self.name}.ask"], lambda message: replies.create_task(reply(message)))
            await self.wait_for_topics(self.consumer, self.provider)
            for number, item in enumerate(self.plan["requests"]):
                payload = values.resolve({"payload": values.JSON}, item).get("payload", 1)
                answer = await asker.publish_with_reply(f"{self.name}.ask", payload, timeout=client.PATIENCE_SECONDS)
                self.observe("topic.reply", [answer.reply_payload] if answer.success else NO_ANSWER, f".request{number}", item)


class Services(Scene):
    """The provider registers service records. The consumer lists and resolves them, also after their removal."""

    @staticmethod
    def generate(random):
        return {"services": [values.draw(random, values.SERVICE) for _ in range(4)]}

    def definition(self, number):
        fields = values.resolve(values.SERVICE, self.plan["services"][number])
        return {"protocol": "tcp", "port": 5432, "targets": ["192.0.2.7"], **fields,
                "name": f"{self.name}r{number}{fields.get('name', '')}", "namespace": self.name + fields.get("namespace", "")}

    async def deploy(self):
        for number, item in enumerate(self.plan["services"]):
            answer = await self.world.call(self.provider, "dns_register", self.definition(number))
            self.observe("service.register", "registration_id" in answer, f".r{number}", item)

    async def play(self):
        await asyncio.gather(*(self.use(self.definition(number), f".r{number}", item) for number, item in enumerate(self.plan["services"])))

    async def use(self, record, where, item):
        async with self.world.connect(self.consumer) as connection:
            def listing():
                return connection.items("dns_list", name=record["name"])
            listed = await poll(listing)
            self.observe_listing("service.list", listed, where, item)
            if not listed:
                return
            await self.observe_dns(f"{record['name']}.{record['namespace']}", where, item)
            await self.world.call(self.provider, "dns_unregister", record)
            self.observe_cost("service.outlives_removal", bool(await poll(listing, lambda entries: not entries)), where, item)

    async def observe_dns(self, name, where, item):
        if not DNS_NAME.fullmatch(name):
            return
        for kind, prefix in (("A", ""), ("AAAA", ""), ("SRV", "_svc._tcp."), ("TXT", "")):
            answers = await self.world.resolve(self.consumer, f"{prefix}{name}.mpreg", kind)
            if answers == NO_ANSWER:
                self.observe(f"service.dns.{kind}", NO_ANSWER, where, item)
                continue
            # The listing covers the TXT records that name the provider and the tags.
            texts = {answer.rdata for answer in answers if not answer.rdata.startswith(('"node_id=', '"cluster_id=', '"tags='))}
            self.observe(f"service.dns.{kind}", sorted(texts), where, item)
            if kind == "A":
                self.observe("service.dns.ttl", sorted({answer.ttl for answer in answers}), where, item)


class Replicas(Scene):
    """Two servers of the provider's side register one service, each with its own target, tag, weight and priority."""

    @staticmethod
    def generate(random):
        return {"second_weight": random.choice((90, 10)), "second_priority": random.choice((0, 0, 1))}

    async def play(self):
        servers = [name for name in self.world.program["servers"] if name[:2] == self.provider[:2]]
        shares = [{"weight": 90}, {"weight": self.plan["second_weight"], "priority": self.plan["second_priority"]}]
        for number, server in enumerate(servers):
            await self.world.call(server, "dns_register", {"name": self.name, "namespace": "shop", "protocol": "tcp", "port": 80,
                                                           "targets": [f"host{number}.internal"], "tags": [f"tag{number}"], **shares[number]})

        async def records():
            answers = await self.world.resolve(self.consumer, f"_svc._tcp.{self.name}.shop.mpreg", "SRV")
            return [] if answers == NO_ANSWER else sorted({answer.rdata for answer in answers})
        self.observe("service.replicas", await poll(records, lambda found: len(found) == len(servers)))
        tagged = await self.world.items(self.consumer, "dns_list", name=self.name, tags=["tag0"])
        self.observe("service.tagged_targets", sorted({target for item in tagged for target in item["targets"]}))
