# SPDX-License-Identifier: Apache-2.0
"""The recipes for Caddy, Apache and Squid. `script/test gateways` installs the programs, and sets GATEWAYS to their root folder."""
import os
import re
import subprocess
import unittest
from unittest import mock

from authority import Authority
from front_ends import SECTION, FrontEndCase
from world import await_that, free_port

USR = os.path.join(os.environ.get("GATEWAYS", ""), "usr")


def load_tests(_loader, tests, _pattern):
    return tests if "GATEWAYS" in os.environ else unittest.TestSuite()


class Gateways(FrontEndCase):
    def caddy(self):
        site = self.recipe("Caddy", [("gateway.example {", f"gateway.example:{self.front_port} {{\nbind 127.0.0.1")])
        config = self.world.write("Caddyfile", "{\nadmin off\nauto_https off\nlog {\noutput discard\n}\n}\n" + site)
        with mock.patch.dict(os.environ, XDG_CONFIG_HOME=self.world.folder, XDG_DATA_HOME=self.world.folder):
            return self.serve(f"{USR}/bin/caddy", "run", "--config", config, "--adapter", "caddyfile")

    def apache(self):
        modules = "".join(f"LoadModule {name}_module {USR}/lib/apache2/modules/mod_{name}.so\n"
                          for name in ("mpm_event", "authz_core", "ssl", "proxy", "proxy_http"))
        config = (f"{modules}ServerName localhost\nListen 127.0.0.1:{self.front_port}\nPidFile apache.pid\nErrorLog apache.log\n"
                  + self.recipe("Apache", [(":443", f":{self.front_port}")]))
        return self.serve(f"{USR}/sbin/apache2", "-X", "-d", self.world.folder, "-f", self.world.write("apache.conf", config))

    def squid(self, port, lines):
        """Root's Squid runs as another user, who must reach the files."""
        self.world.write("mime.conf", "")
        # The helper of a killed Squid may still run, and its file cannot be written then.
        subprocess.run(["cp", "--remove-destination", f"{USR}/lib/squid/security_file_certgen", self.world.folder], check=True)
        os.chmod(self.world.folder, 0o755)
        os.chmod(self.world.path("inspection.key"), 0o644)
        recipe = "\n".join(lines).replace("3128", f"127.0.0.1:{port}").replace("/etc/squid", self.world.folder)
        config = f"""{recipe}
            http_access allow localhost
            tls_outgoing_options cafile={self.world.path("gateway-ca.pem")}
            sslcrtd_program {self.world.path("security_file_certgen")}
            sslcrtd_children 1 startup=1
            sslproxy_session_cache_size 0
            mime_table {self.world.path("mime.conf")}
            icon_directory {self.world.folder}
            error_directory {USR}/share/squid-langpack/templates
            unlinkd_program /bin/true
            dns_nameservers 127.0.0.1
            visible_hostname localhost
            pinger_enable off
            max_filedescriptors 256
            pid_filename none
            access_log none
            cache_log /dev/null
            """
        return self.serve(f"{USR}/sbin/squid", "-N", "-f", self.world.write("squid.conf", config), port=port)

    def test_caddy(self):
        self.check_recipe(self.caddy)

    def test_apache(self):
        self.check_recipe(self.apache)

    def test_squid_passes_the_link_only_with_the_last_line(self):
        Authority(self.world, "inspection")
        lines, port = re.search(r"(?s)```squid\n(.*?)```", SECTION)[1].splitlines(), free_port()
        self.listener()
        self.nginx()
        squid = self.squid(port, lines[:-1])
        eu = self.dialer(proxy=f"http://127.0.0.1:{port}", wss_ca_file="inspection.pem")
        await_that("the remedy names the line", lambda: lines[-1].split()[0] in (eu.link("us")["session"]["remedy"] or ""))
        squid.kill()
        squid.wait()
        self.squid(port, lines)
        eu.await_link("us")
