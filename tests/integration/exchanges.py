# SPDX-License-Identifier: Apache-2.0
"""exchanges.py - record what the admin interfaces answer to http.client and to mpregctl.

Only answers whose header Link names the description are kept. Mocks, other servers and releases before 0.8.0 do not send it.
"""
import contextlib
import http.client
import io
import os
import subprocess
import tempfile
import types
import weakref
from pathlib import Path
from typing import NamedTuple
from unittest import mock

from world import program


class Exchange(NamedTuple):
    method: str
    target: str
    request_body: bytes
    status: int
    media_type: str
    body: bytes


class Recording:
    """The exchanges, without those that differ from an earlier one only in digits: polling yields thousands of them."""

    def __init__(self):
        self.distinct = {}

    def add(self, request, response, body):
        if 'rel="service-desc"' in response.getheader("link", ""):
            media_type = response.headers.get_content_type()
            body = body if media_type == "application/json" else b""
            key = (*request, response.status, media_type, hash(body.translate(None, b"0123456789")))
            self.distinct.setdefault(key, Exchange(*request, response.status, media_type, body))

    def __iter__(self):
        return iter(list(self.distinct.values()))


@contextlib.contextmanager
def of_python(recorded):
    """Records each response that a test reads with one call of read()."""
    send, receive = http.client.HTTPConnection.request, http.client.HTTPConnection.getresponse
    read_body = http.client.HTTPResponse.read
    requests = weakref.WeakKeyDictionary()  # by connection, and then by response

    def request(self, method, url, body=None, *more, **options):
        sent = body.encode() if isinstance(body, str) else body
        requests[self] = (method, url, sent if isinstance(sent, bytes) else b"")
        return send(self, method, url, body, *more, **options)

    def getresponse(self):
        response = receive(self)
        requests[response] = requests.pop(self, None)
        return response

    def read(self, amt=None):
        asked = requests.pop(self, None)
        body = read_body(self, amt)
        if asked and amt is None and body:
            recorded.add(asked, self, body)
        return body

    with mock.patch.multiple(http.client.HTTPConnection, request=request, getresponse=getresponse), \
            mock.patch.object(http.client.HTTPResponse, "read", read):
        yield


def add_file(recorded, content):
    """Parses a file of curl_recorder.c. It is incomplete if a test has killed mpregctl."""
    line, _, rest = content.partition(b"\n")
    sizes = [int(size) for size in line.split()]
    if len(sizes) != 2 or sum(sizes) != len(rest) or b"service-desc" not in rest:
        return
    head, _, sent = rest[:sizes[0]].partition(b"\r\n\r\n")
    method, target = head.decode(errors="replace").split()[:2]
    response = http.client.HTTPResponse(types.SimpleNamespace(makefile=lambda _: io.BytesIO(rest[sizes[0]:])))
    response.begin()
    recorded.add((method, target, sent), response, response.read())


@contextlib.contextmanager
def of_mpregctl(recorded):
    """Preloads the recorder into each mpregctl that a test starts directly, with its own user and limits."""
    start = subprocess.Popen.__init__
    library = program("tests/curl_recorder.so")

    def start_recorded(self, args, *more, **options):
        is_plain = not options.get("user") and not options.get("preexec_fn")
        if isinstance(args, (list, tuple)) and args[0] == program("mpregctl") and is_plain and os.path.exists(library):
            environment = os.environ if options.get("env") is None else options["env"]
            options["env"] = {"LD_PRELOAD": library, "MPREG_EXCHANGES": folder, **environment}
        start(self, args, *more, **options)

    with tempfile.TemporaryDirectory(prefix="mpreg-exchanges.") as folder:
        with mock.patch.object(subprocess.Popen, "__init__", start_recorded):
            yield
        for file in Path(folder).iterdir():
            add_file(recorded, file.read_bytes())


@contextlib.contextmanager
def recording():
    """Yields a Recording, which is complete after the block."""
    recorded = Recording()
    with of_python(recorded), of_mpregctl(recorded):
        yield recorded
