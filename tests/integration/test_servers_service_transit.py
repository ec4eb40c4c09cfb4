# SPDX-License-Identifier: Apache-2.0
"""Service records pass through hubs: a chain, a ring and two hubs, between real servers if REFERENCE is set."""
import unittest

import pubsub
from browser import Browser
from service_world import ServiceWorld
from world import await_that


class ServiceTransitTest(unittest.TestCase):
    def begin(self, *shape, **more):
        self.world = ServiceWorld(*shape, **more)
        self.addCleanup(self.world.close)
        return self.world

    def test_a_chain_shows_origin_and_path_and_a_restart_of_its_hub_withdraws_nothing(self):
        world = self.begin([("us", "hub"), ("eu", "hub")], hubs=["hub"])
        us, hub, eu = world.members["us"], world.bridges["hub"], world.bridges["eu"]
        for name in ("db", "old"):
            pubsub.register_service(us, name, "shop")
            world.await_listed("eu", name, "us")
        self.assertRegex(world.command("eu", "services"), r"hub +import +db\.shop +db\.shop +us +us, ?hub +tcp")
        self.assertEqual([(one["link"], one["origin"]) for one in hub.get_json("/v1/services?link=eu&limit=1")["services"]], [("eu", "us")])
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(f"{eu.admin_url}/#/link/hub")
        browser.await_text("us → hub")
        self.assertEqual(browser.complaints(), [])

        def advertised_at():
            return [record["advertised_at"] for record in pubsub.list_services(world.members["eu"], name="db")]
        before = advertised_at()
        self.assertEqual(hub.stop(), 0)
        pubsub.unregister_service(us, "old", "shop")
        hub.start()
        world.await_unlisted("eu", "old")
        self.assertEqual(advertised_at(), before, "db has been withdrawn and advertised again")

    def test_a_ring_takes_the_shortest_path_that_works_and_obeys_the_origins_block(self):
        world = self.begin([("ap", "eu"), ("eu", "us"), ("us", "ap")], hubs=["ap", "eu", "us"])
        pubsub.register_service(world.members["us"], "db", "shop")
        world.await_imports("eu", "db", {"us": "passed", "us ap": "other_path"})
        self.assertEqual(world.imports("us", "db"), {})
        world.command("us", "link", "disable", "eu")
        world.await_imports("eu", "db", {"us ap": "passed"})
        world.await_listed("eu", "db", "us")
        world.command("us", "link", "disable", "eu", "--all")
        world.await_unlisted("eu", "db")
        world.await_listed("ap", "db", "us")
        pubsub.unregister_service(world.members["us"], "db", "shop")
        world.await_unlisted("ap", "db")

    def test_two_hubs_do_not_conflict_and_one_stands_in_for_the_other(self):
        world = self.begin([(spoke, hub) for spoke in ("us", "eu") for hub in ("h1", "h2")], hubs=["h1", "h2"], doubled=["us", "eu"])
        us = world.members["us"]
        pubsub.register_service(us, "db", "shop")
        world.await_imports("eu", "db", {"us h1": "passed", "us h2": "other_path"})
        world.await_listed("eu", "db", "us")
        world.bridges["h1"].kill()
        await_that("the other hub supplies it", lambda: world.imports("eu", "db").get("us h2") == "passed")
        pubsub.register_service(us, "db", "shop", targets=["192.0.2.8"])
        world.await_listed("eu", "db", "us", "192.0.2.8")
        pubsub.unregister_service(us, "db", "shop")
        world.await_unlisted("eu", "db")
