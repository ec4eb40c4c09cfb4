# SPDX-License-Identifier: Apache-2.0
"""mpregctl doctor: a webhook that fails. test_admin_alerts.c has the paths that TCP limits."""
from partners import PartnersCase
from world import await_that, free_port


class DoctorNetwork(PartnersCase):
    def test_it_reports_a_failing_webhook(self):
        hub = self.hub(self.link("eu"), alerts={"webhook": {"url": f"http://127.0.0.1:{free_port()}/", "wait": "0s"},
                                                "rules": [{"name": "down", "when": "link_down", "for": "0s"}]})
        await_that("the webhook fails", lambda: hub.get_json("/v1/alerts")["webhook"]["fault"])
        self.assertRegex(self.world.ctl("doctor", hub.config_file).stdout, "failed +alerts do not reach the webhook")
