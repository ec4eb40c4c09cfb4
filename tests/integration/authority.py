# SPDX-License-Identifier: Apache-2.0
"""authority.py - a certificate authority made with `openssl ca`, for names, dates and lists that mpregctl does not issue."""
import base64
import os
import subprocess
import time

DAY = 86400

CONFIG = """
[ca]
default_ca = own
[own]
database = {name}.index
new_certs_dir = .
serial = {name}.serial
rand_serial = yes
certificate = {name}.pem
private_key = {name}.key
default_md = sha256
policy = any
unique_subject = no
copy_extensions = copy
[any]
commonName = optional
"""


def stamp(seconds):
    return time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + seconds))


class Authority:
    """NAME.pem and NAME.key in the world's folder, made unless they exist. Times are seconds from now."""

    def __init__(self, world, name, parent=None, start=-400 * DAY, end=400 * DAY):
        self.world = world
        self.name = name
        self.parent = parent
        world.write(f"{name}.cnf", CONFIG.format(name=name))
        world.write(f"{name}.index", "")
        if not os.path.exists(world.path(f"{name}.pem")):
            (parent or self).sign(name, ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign,cRLSign"], start, end)

    def openssl(self, *arguments):
        done = subprocess.run(["openssl", *arguments], cwd=self.world.folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise AssertionError(f"openssl {' '.join(arguments)}: {done.stderr}")
        return done.stdout

    def run(self, *arguments):
        return self.openssl("ca", "-batch", "-notext", "-config", f"{self.name}.cnf", *arguments)

    def text(self):
        with open(self.world.path(f"{self.name}.pem"), encoding="ascii") as file:
            return file.read()

    def replace(self, name, text):
        os.replace(self.world.write(f"{name}.new", text), self.world.path(name))

    def sign(self, out, extensions, start, end, subject=None, key=None):
        """With `key`, a file, that key is certified. Otherwise a new one is written to OUT.key."""
        keys = ["-key", key] if key else ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{out}.key"]
        self.openssl("req", "-new", *keys, "-subj", subject or f"/CN={out}", "-out", f"{out}.csr", *(f"-addext={one}" for one in extensions))
        text = self.run("-in", f"{out}.csr", "-startdate", stamp(start), "-enddate", stamp(end),
                        *(["-selfsign"] if out == self.name else []))
        self.replace(f"{out}.pem", text + (self.text() if self.parent else ""))

    def issue(self, bridge, out=None, names=None, start=-60, end=365 * DAY):
        """With `names`, it has those and no subject, as certificates of Istio and cert-manager."""
        usual = f"URI:spiffe://mpreg/federation/{bridge.split('-')[0]}/bridge/{bridge}"
        self.sign(out or bridge, [f"subjectAltName=critical,{names or usual}", "extendedKeyUsage=serverAuth,clientAuth"],
                  start, end, names and "/")

    def revoke(self, name):
        self.run("-revoke", f"{name}.pem")

    def make_list(self, start=-60, end=30 * DAY, extensions=None):
        """Writes NAME.crl, and returns its text. extensions: lines of an OpenSSL configuration."""
        self.world.write(f"{self.name}.cnf", CONFIG.format(name=self.name) + f"[list]\n{extensions or ''}\n")
        text = self.run("-gencrl", "-crl_lastupdate", stamp(start), "-crl_nextupdate", stamp(end), *(["-crlexts", "list"] if extensions else []))
        self.replace(f"{self.name}.crl", text)
        return text

    def make_list_of(self, entries):
        """The text of a list with these (serial, reason code) in this order. Unlike `openssl ca`, it takes a serial twice."""
        def der(tag, *parts):
            content = b"".join(parts)
            size = len(content)
            return bytes([tag, size] if size < 128 else [tag, 0x81, size] if size < 256 else [tag, 0x82, *size.to_bytes(2, "big")]) + content

        def date(seconds):
            return der(0x17, stamp(seconds)[2:].encode())

        def entry(serial, reason):
            number = int(serial, 16)
            return der(0x30, der(2, number.to_bytes(number.bit_length() // 8 + 1, "big")), date(-60),
                       der(0x30, der(0x30, der(6, b"\x55\x1d\x15"), der(4, der(10, bytes([reason]))))))
        ecdsa_with_sha256 = der(0x30, der(6, bytes.fromhex("2a8648ce3d040302")))
        issuer = der(0x30, der(0x31, der(0x30, der(6, b"\x55\x04\x03"), der(12, self.name.encode()))))
        body = der(0x30, der(2, b"\x01"), ecdsa_with_sha256, issuer, date(-60), date(30 * DAY), der(0x30, *(entry(*one) for one in entries)))
        signature = subprocess.run(["openssl", "dgst", "-sha256", "-sign", self.world.path(f"{self.name}.key")], input=body, capture_output=True, check=True).stdout
        return f"-----BEGIN X509 CRL-----\n{base64.encodebytes(der(0x30, body, ecdsa_with_sha256, der(3, bytes(1), signature))).decode()}-----END X509 CRL-----\n"
