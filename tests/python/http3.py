"""Clients that nobody here wrote, over HTTP/3: aioquic, which the original's validators use, and curl's library.

Environment: `SN17_BIN`, the sn17 program. Run by `.ci/run clients`.
"""

import asyncio
import json
import os
import random
import socket
import ssl
import subprocess
import sys
import tempfile
from pathlib import Path

from aioquic.asyncio.client import connect
from aioquic.asyncio.protocol import QuicConnectionProtocol
from aioquic.h3.connection import H3_ALPN, H3Connection
from aioquic.h3.events import DataReceived, HeadersReceived
from aioquic.quic.configuration import QuicConfiguration
from aioquic.quic.events import QuicEvent
from aioquic.tls import SessionTicket
from curl_cffi import CurlHttpVersion, requests

sys.path.insert(0, str(Path(__file__).parent))

from runner import Runner  # noqa: E402  (the folder above must be known first)
from server import Server, end  # noqa: E402

ANSWER_WITHIN_SECS = 40
# One miner for each task, whose first result is the last one.
POLICY = {"tasks": {"copies": 1, "first_result_secs": 0, "organic_route": "both"}}


class Call(QuicConnectionProtocol):
    """One connection and its requests."""

    def __init__(self, *arguments: object, **options: object) -> None:
        super().__init__(*arguments, **options)
        self.http = H3Connection(self._quic)
        self.authority = "localhost"
        self.status = 0
        self.body = b""
        self.ended = asyncio.get_running_loop().create_future()

    def quic_event_received(self, event: QuicEvent) -> None:
        """Collects the answer."""
        for part in self.http.handle_event(event):
            if isinstance(part, HeadersReceived):
                self.status = int(dict(part.headers)[b":status"])
            elif isinstance(part, DataReceived):
                self.body += part.data
            if isinstance(part, (HeadersReceived, DataReceived)) and part.stream_ended and not self.ended.done():
                self.ended.set_result(None)

    def send(self, method: str, path: str, headers: dict[str, str], body: bytes, is_whole: bool = True) -> None:
        """Sends a request, or its beginning."""
        stream = self._quic.get_next_available_stream_id()
        head = {":method": method, ":scheme": "https", ":authority": self.authority, ":path": path} | headers
        pairs = [(name.encode(), value.encode()) for name, value in head.items()]
        self.http.send_headers(stream, pairs, end_stream=is_whole and not body)
        if body:
            self.http.send_data(stream, body, end_stream=is_whole)
        self.transmit()


class Gateway:
    """A server as clients of HTTP/3 see it."""

    def __init__(self, port: int, key: str, signer: Path) -> None:
        self.port = port
        self.key = key
        self.signer = signer
        self.tickets: list[SessionTicket] = []

    def call(self, port: int | None = None, wait: bool = True):
        """A connection; with a ticket of an earlier one, its first request is early data."""
        configuration = QuicConfiguration(is_client=True, alpn_protocols=H3_ALPN, verify_mode=ssl.CERT_NONE)
        if not wait:
            configuration.session_ticket = self.tickets.pop()
        return connect(
            "127.0.0.1",
            port or self.port,
            configuration=configuration,
            create_protocol=Call,
            session_ticket_handler=self.tickets.append,
            wait_connected=wait,
        )

    async def ask(
        self,
        method: str,
        path: str,
        body: bytes = b"",
        port: int | None = None,
        is_early: bool = False,
        media_type: str = "application/json",
    ) -> tuple[int, bytes]:
        """A request on a connection of its own, as the original's validators make them."""
        headers = {"x-api-key": self.key, "content-type": media_type, "content-length": str(len(body))}
        async with self.call(port, wait=not is_early) as call:
            call.authority = f"localhost:{self.port}"
            call.send(method, path, headers, body)
            await asyncio.wait_for(call.ended, ANSWER_WITHIN_SECS)
            return call.status, call.body

    def proof(self) -> dict[str, str]:
        """A validator's signature of the time."""
        with socket.socket(socket.AF_UNIX) as signer:
            signer.connect(str(self.signer))
            signatures = json.loads(signer.makefile().read())
        # That field is the signature for prompt collectors.
        return {name: value for name, value in signatures.items() if name != "prompts"}

    async def add_task(self, is_early: bool = False) -> str:
        """A task for the miners; gives its id."""
        body = json.dumps({"prompt": "a red wooden robot"}).encode()
        status, answer = await self.ask("POST", "/add_task", body, is_early=is_early)
        assert status == 200, answer
        return json.loads(answer)["id"]


class Lossy(asyncio.DatagramProtocol):
    """Passes packets on between one client and the server, and loses one in twenty on either way."""

    def __init__(self, port: int) -> None:
        self.server = ("127.0.0.1", port)
        self.client: tuple[str, int] | None = None
        self.chance = random.Random(17)

    def connection_made(self, transport: asyncio.DatagramTransport) -> None:
        self.transport = transport

    def datagram_received(self, data: bytes, address: tuple[str, int]) -> None:
        """Passes a packet on, or not."""
        if address != self.server:
            self.client = address
        if self.chance.random() >= 0.05:
            self.transport.sendto(data, self.client if address == self.server else self.server)


async def a_task_is_added_followed_and_fetched(gateway: Gateway, server: Server, miner: list[str]) -> None:
    """The calls that the clients' guide makes with `curl --http3`."""
    task = await gateway.add_task()
    await asyncio.to_thread(subprocess.run, miner, check=True, capture_output=True, timeout=ANSWER_WITHIN_SECS)
    while True:
        status, answer = await gateway.ask("GET", f"/get_status?id={task}")
        assert status == 200, answer
        if json.loads(answer)["status"] != "NoResult":
            break
        await asyncio.sleep(0.2)
    assert json.loads(answer)["status"] == "Success", answer
    status, splat = await gateway.ask("GET", f"/get_result?id={task}")
    assert status == 200 and splat == server.result(gateway.key, task), "as over TCP"


async def requests_may_come_before_the_handshake_is_over(gateway: Gateway, _: Server, __: list[str]) -> None:
    """Resumed sessions, with reads, small and large bodies."""
    await gateway.ask("GET", "/healthz")
    for _ in range(5):
        assert await gateway.ask("GET", "/healthz", is_early=True) == (200, b"ok\n")
        await gateway.add_task(is_early=True)
        status, answer = await gateway.ask("POST", "/add_task", bytes(1_500_000), is_early=True)
        assert status == 400 and b"Invalid JSON" in answer, answer


async def a_validator_takes_a_task_and_returns_it(gateway: Gateway, server: Server, _: list[str]) -> None:
    """The original validator's calls, each as early data where it has a ticket."""
    task = await gateway.add_task()
    request = json.dumps(gateway.proof() | {"requested_task_count": 50}).encode()
    status, answer = await gateway.ask("POST", "/get_tasks", request, is_early=True)
    assert status == 200 and answer.isascii(), answer
    lent = json.loads(answer)
    assert {"id": task, "prompt": "a red wooden robot"} in lent["tasks"], lent
    assert (lent["gateways"][0]["domain"], lent["gateways"][0]["http_port"]) == ("localhost", gateway.port), lent

    splat, mark = random.Random(17).randbytes(3_500_000), "----WebKitFormBoundary17"
    miner = gateway.proof()["validator_hotkey"]
    fields = {"id": task} | gateway.proof() | {"status": "success", "miner_hotkey": miner, "asset": splat, "score": 0.9}
    form = b""
    for name, value in fields.items():
        content = value if isinstance(value, bytes) else str(value).encode()
        form += f'--{mark}\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n'.encode() + content + b"\r\n"
    form += f"--{mark}--\r\n".encode()
    media_type = f"multipart/form-data; boundary={mark}"
    returned = await gateway.ask("POST", "/add_result", form, is_early=True, media_type=media_type)
    assert returned == (200, b"Ok"), returned
    while server.status(gateway.key, task) != "Success":
        await asyncio.sleep(0.2)
    assert server.result(gateway.key, task) == splat


async def lost_packets_cost_time_alone(gateway: Gateway, _: Server, __: list[str]) -> None:
    """An upload and an answer over a bad line."""
    loop = asyncio.get_running_loop()
    lossy = lambda: Lossy(gateway.port)  # noqa: E731  (a factory)
    transport, _ = await loop.create_datagram_endpoint(lossy, local_addr=("127.0.0.1", 0))
    try:
        port = transport.get_extra_info("sockname")[1]
        status, answer = await gateway.ask("POST", "/add_task", bytes(300_000), port=port)
        assert status == 400 and b"Invalid JSON" in answer, answer
    finally:
        transport.close()


async def who_vanishes_harms_nobody(gateway: Gateway, _: Server, __: list[str]) -> None:
    """Clients that leave in the middle of a request."""
    for _ in range(20):
        async with gateway.call() as call:
            headers = {"x-api-key": gateway.key, "content-type": "application/json", "content-length": "100000"}
            call.send("POST", "/add_task", headers, bytes(50_000), is_whole=False)
    assert await gateway.ask("GET", "/healthz") == (200, b"ok\n")


async def curls_library_speaks_it(gateway: Gateway, _: Server, __: list[str]) -> None:
    """What `curl --http3-only` does."""
    url = f"https://127.0.0.1:{gateway.port}/healthz"
    answer = requests.get(url, verify=False, http_version=CurlHttpVersion.V3ONLY, timeout=ANSWER_WITHIN_SECS)
    assert (answer.status_code, answer.text) == (200, "ok\n")


TESTS = [
    a_task_is_added_followed_and_fetched,
    requests_may_come_before_the_handshake_is_over,
    a_validator_takes_a_task_and_returns_it,
    lost_packets_cost_time_alone,
    who_vanishes_harms_nobody,
    curls_library_speaks_it,
]


def main() -> int:
    """Runs everything against one server with scripted verdicts."""
    runner, binary = Runner(), os.environ["SN17_BIN"]
    print(f"\nrunning {len(TESTS)} tests", flush=True)
    with tempfile.TemporaryDirectory(prefix="sn17-http3-") as folder:
        keys = [str(Path(folder) / name) for name in ("miner.json", "validator.json")]
        made = [subprocess.run([binary, "miner", "new-key", key], capture_output=True, text=True) for key in keys]
        miner, validator = (done.stdout.strip() for done in made)
        with Server(binary, Path(folder), validator, [miner], POLICY, simulate=True) as server:
            signer = Path(folder) / "signer"
            signing = subprocess.Popen([binary, "signer", "--hotkey", keys[1], str(signer)], stdout=subprocess.PIPE)
            assert signing.stdout.readline(), "the signer has ended"
            gateway = Gateway(server.port, server.api_key(), signer)
            command = [binary, "miner", "--hotkey", keys[0], "--validator", f"{validator}@127.0.0.1:{server.port}"]
            command += ["--procedural", "--submissions", "1"]
            for test in TESTS:
                runner.run(test, gateway, server, command, server=server)
            end(signing)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
