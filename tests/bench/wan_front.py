# SPDX-License-Identifier: Apache-2.0
"""nginx as the HTTPS front end of the far side."""
import os
import shutil
import signal
import subprocess

from rig import Rig, is_bound, run
from subjects import nats_tls

NGINX = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
AUTHORITY = "nats.pem"


class Nginx(subprocess.Popen[bytes]):
    """Ends TLS on `host`, and passes WebSockets on to `upstream`. Clients trust AUTHORITY."""

    def __init__(self, rig: Rig, host: str, upstream: int) -> None:
        port = rig.ports()
        self.url = f"wss://{host}:{port}"
        nats_tls(rig, host)
        folders = "".join(f"{kind}_temp_path nginx-temp;" for kind in ("client_body", "proxy", "fastcgi", "scgi", "uwsgi"))
        config = rig.write("nginx.conf", f"""
            daemon off; pid nginx.pid; worker_shutdown_timeout 1s; events {{}}
            http {{ access_log off; {folders} server {{
                listen {host}:{port} ssl; ssl_certificate {AUTHORITY}; ssl_certificate_key nats.key; ssl_protocols TLSv1.2 TLSv1.3;
                location / {{
                    proxy_pass http://127.0.0.1:{upstream}; proxy_http_version 1.1; proxy_buffer_size 16k; proxy_buffers 8 16k;
                    proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade;
                }}
            }} }}""")
        super().__init__([str(NGINX), "-p", rig.folder, "-e", rig.folder / "log", "-c", config])
        rig.processes.append(self)
        rig.wait_for("nginx", lambda: is_bound(port, "0A"))

    def reload(self) -> None:
        """The old worker closes its connections a second later."""
        self.send_signal(signal.SIGHUP)

    def cut(self) -> None:
        """End all connections without notice. nginx starts a new worker at once."""
        for worker in run("pgrep", "-P", self.pid).split():
            os.kill(int(worker), signal.SIGKILL)

    def kill(self) -> None:
        """End nginx in order, since its worker would outlive SIGKILL."""
        self.terminate()
