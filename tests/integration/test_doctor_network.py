# SPDX-License-Identifier: Apache-2.0
"""mpregctl doctor: a bridge before 0.5.0, and a webhook that fails. test_admin_alerts.c has the paths that TCP limits."""
import http.server
import json
import threading

from partners import PartnersCase
from world import await_that, free_port


class DoctorNetwork(PartnersCase):
    def test_it_checks_a_bridge_without_findings_itself(self):
        """The pages are those of a real bridge; it has no findings, as in 0.4.0, and its counters are replaced."""
        hub = self.hub(self.link("eu"))
        self.partner("eu-1")
        hub.await_link("eu")
        pages = {path: hub.get_json(path) for path in ("/v1/status", "/v1/links")}

        class Pages(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response_only(404 if self.path.startswith("/v1/findings") else 200)
                self.end_headers()
                self.wfile.write(json.dumps(pages.get(self.path, {})).encode())

        server = http.server.HTTPServer(("127.0.0.1", free_port()), Pages)
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        pages["/v1/links"]["links"][0]["session"].update(stalls=2, remedy="set links[].mss")
        pages["/v1/links"]["links"][0]["probes"] = [{"function": "ping", "failing": True, "result": "timeout"}]
        pages["/v1/alerts"] = {"webhook": {"enabled": True, "fault": "refused"}}
        said = json.loads(self.world.ctl("--admin", f"127.0.0.1:{server.server_port}", "-o", "json", "doctor", hub.config_file).stdout)
        self.assertEqual([(one["state"], one["help"]) for one in said["checks"] if "MTU" in one["text"]], [("failed", "set links[].mss")])
        for subject in ("the probe ping", "the webhook"):
            self.assertEqual([one["state"] for one in said["checks"] if subject in one["text"]], ["failed"])

    def test_it_reports_a_failing_webhook(self):
        hub = self.hub(self.link("eu"), alerts={"webhook": {"url": f"http://127.0.0.1:{free_port()}/", "wait": "0s"},
                                                "rules": [{"name": "down", "when": "link_down", "for": "0s"}]})
        await_that("the webhook fails", lambda: hub.get_json("/v1/alerts")["webhook"]["fault"])
        self.assertRegex(self.world.ctl("doctor", hub.config_file).stdout, "failed +alerts do not reach the webhook")
