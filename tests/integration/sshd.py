# SPDX-License-Identifier: Apache-2.0
"""sshd.py - OpenSSH between hosts.py's folders. Each host has a key of its own, with which a login lands in its folder."""
import os
import shutil
import socket
import subprocess

from world import ROOT, await_that, free_port, programs_folder


class Sshd:
    """Listens on loopback until the test ends. `command` is for MPREG_SSH."""

    def __init__(self, test):
        self.world, self.port = test.world, free_port()
        self.command = f"ssh -F {self.world.path('ssh_config')}"
        self.world.write("known_hosts", f"[127.0.0.1]:{self.port} {self.make_key('host_key')}")
        config = self.world.write("sshd_config", f"ListenAddress 127.0.0.1:{self.port}\nHostKey {self.world.path('host_key')}\nPidFile none\n"
                                  f"AuthorizedKeysFile {self.world.path('authorized_keys')}\nAuthenticationMethods publickey\nStrictModes no\n")
        sshd = shutil.which("sshd", path=f"/usr/sbin:{ROOT}/build/tools")
        assert sshd, "sshd is missing; run script/bootstrap --with-all-tests"
        with open(self.world.path("sshd.log"), "wb") as log:
            process = subprocess.Popen([*self.private_accounts(), sshd, "-D", "-e", "-f", config], stdin=subprocess.DEVNULL, stderr=log)
        test.addCleanup(process.wait)
        test.addCleanup(process.terminate)
        await_that("sshd listens", self.listens)

    def private_accounts(self):
        """As root, sshd needs the user and the folder that its package would make. It gets them in a mount namespace."""
        passwd = self.world.write("passwd", "root:*:0:0::/:/bin/sh\nsshd:*:65534:65534::/run/sshd:/bin/false\n")
        script = 'mount --bind "$0" /etc/passwd && mount -t tmpfs none /run && mkdir -m 755 /run/sshd && exec "$@"'
        return ["unshare", "--mount", "sh", "-c", script, passwd] if os.geteuid() == 0 else []

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def make_key(self, name):
        path = self.world.path(name)
        if not os.path.exists(path):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
        with open(f"{path}.pub", encoding="utf-8") as file:
            return file.read()

    def admit(self, *hosts):
        """A login under any other name is refused."""
        self.world.write("authorized_keys", "".join(
            f'restrict,command="cd {host.folder} && PATH={host.programs or programs_folder()}:$PATH && eval \\"$SSH_ORIGINAL_COMMAND\\"" '
            f'{self.make_key(host.name + ".id")}' for host in hosts))
        self.world.write("ssh_config", f"HostName 127.0.0.1\nPort {self.port}\nIdentityFile {self.world.folder}/%n.id\nIdentitiesOnly yes\nIdentityAgent none\n"
                         f"UserKnownHostsFile {self.world.path('known_hosts')}\nBatchMode yes\nKexAlgorithms curve25519-sha256\n")
