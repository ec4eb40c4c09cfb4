# SPDX-License-Identifier: Apache-2.0
"""What flows from the origins eu and ap to us, and the policies that let it pass."""
RATE = 0.5  # of each function or topic and client, per second
WRITE, READ, EVENTS = "shop.book", "shop.price", "shop.events"  # of tests/integration/server_functions.py
LIVE = "news.flash"
READERS = {LIVE: (1, 2), "stock.moved": (1, 2), "orders.new": (1,), "orders.paid": (2,)}  # each topic's subscribers, by host
CALL_SECONDS = 10
QUIET_SECONDS = 30  # between two writes in a /quiet row


def list_functions(row):
    return [WRITE, READ] + [EVENTS] * ("outbox" in row.options)


def is_kept(row, origin, topic):
    return topic != LIVE and row.keeps(origin)


def is_quiet(row, name):
    return name == WRITE and "quiet" in row.options


def publication_rate(row, origin):
    """Of one topic and publisher, per second."""
    return 25 if "fast" in row.options and origin == "eu" else RATE


def asks_for_unknown_item(number):
    return number % 24 == 1


def has_reached_provider(call):
    """Whether the provider has answered this write, also if with the exception that the event server-edit causes."""
    return not call["error"] or "the database is down" in call["error"]


def rule_id(name):
    return name.replace(".*", "").replace(".", "-")


def make_policy(row, site, far, edit=None):
    """The policy of a site for one link. The edit "edit" removes the reads and the live topic, and "add" adds unused rules."""
    origin = "eu" if "eu" in (site, far) else "ap"
    direction = "export" if site == origin or far == "us" else "import"
    common = {"action": "accept", **({"transit": True} if direction == "export" and site != origin else {})}

    def function_rule(name):
        cache = {"cache": {"for": "10s", "stale": "1h"}} if name == READ and "plain" not in row.options else {}
        return {"id": rule_id(name), "match": {"function": f"{origin}.{name}"}, "limits": {"rate": "100/s", "timeout": f"{CALL_SECONDS}s"},
                **cache, **common}

    def topic_rule(name):
        steady = round(2 * publication_rate(row, origin)) * (2 if name == "orders.*" else 1)
        is_tight = "tight" in row.options
        keep = {"for": "6h", **({"size": "16MiB"} if direction == "export" else {"rate": f"{2 * steady}/s"} if is_tight else {})}
        return {"id": rule_id(name), "match": {"topic": f"{origin}.{name}"}, **({"keep": keep} if is_kept(row, origin, name) else {}),
                "limits": {"rate": f"{4 * steady}/s", **({} if is_tight else {"burst": 600 * steady})}, **common}

    def edited(names):
        return [name for name in names if edit != "edit" or name not in (READ, LIVE)] + ["unused.name"] * (edit == "add")

    # The page on `keep` has one import rule for all orders. The other links have one for each topic.
    topics = (LIVE, "stock.moved", "orders.*") if far == "eu" else READERS
    return {"policy": far, "links": far,
            direction: {"rules": [function_rule(name) for name in edited(list_functions(row))]},
            "topics": {direction: {"rules": [topic_rule(name) for name in edited(topics)]}},
            "services": {direction: {"rules": [{"id": "records", "match": {"service": f"*.{origin}"}, **common}]}}}
