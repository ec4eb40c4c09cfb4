# SPDX-License-Identifier: Apache-2.0
"""mpregctl doctor: a path that TCP limits, and a webhook that fails."""
import http.server
import json
import threading

from partners import PartnersCase
from world import await_that, free_port


class DoctorNetwork(PartnersCase):
    def test_it_names_what_limits_a_path_and_the_setting(self):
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
        counters = pages["/v1/links"]["links"][0]["socket"]
        healthy = {"congestion_control": "cubic", "segments_sent": 10000, "retransmissions": 1, "busy_seconds": 10,
                   "send_buffer_limited_seconds": 0.1, "receive_window_limited_seconds": 0.1}
        self.assertLessEqual(healthy.keys(), counters.keys())
        for changes, setting in (({}, "^$"), ({"retransmissions": 100}, "tcp_allowed_congestion_control"),
                                 ({"retransmissions": 100, "congestion_control": "bbr"}, "^$"),
                                 ({"send_buffer_limited_seconds": 6}, "tcp_wmem"), ({"receive_window_limited_seconds": 6}, "tcp_rmem")):
            counters.update(healthy, **changes)
            said = json.loads(self.world.ctl("--admin", f"127.0.0.1:{server.server_port}", "-o", "json", "doctor", hub.config_file).stdout)
            self.assertRegex("".join(one["help"] for one in said["checks"] if (one["group"], one["state"]) == ("network", "warning")), setting)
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
