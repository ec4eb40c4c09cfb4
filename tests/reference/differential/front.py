# SPDX-License-Identifier: Apache-2.0
"""A front end before a server: a TCP relay that may terminate TLS."""
import asyncio
import contextlib
import os
import ssl
import subprocess


def issue_certificate(host):
    """Make the front ends' certificate, and let this process and its children trust it like that of a public authority."""
    kind = "IP" if host[0].isdigit() else "DNS"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "front.key",
                    "-out", "front.pem", "-days", "2", "-subj", "/CN=front", "-addext", f"subjectAltName={kind}:{host}"], check=True, capture_output=True)
    os.environ["SSL_CERT_FILE"] = os.path.abspath("front.pem")


async def copy(reader, writer):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()


async def listen(host, port, server_port, uses_tls):
    async def relay(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            server_reader, server_writer = await asyncio.open_connection(host, server_port)
            await asyncio.gather(copy(reader, server_writer), copy(server_reader, writer))

    context = None
    if uses_tls:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("front.pem", "front.key")
    return await asyncio.start_server(relay, host, port, ssl=context)
