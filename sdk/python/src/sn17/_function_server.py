"""Serves Python functions to `sn17 miner` on the loopback interface."""

import base64
import hmac
import inspect
import json
import os
import queue
import secrets
import select
import socket
import threading
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from ._requests import logger

Generated = bytes | str | os.PathLike[str]

KEY_VARIABLE = "SN17_FUNCTION_KEY"
_KEY_HEADER = "x-function-key"
_PLACEHOLDERS = {"text": "{prompt}", "picture": "{image_base64}"}
_IDLE_SECS = 0.2


@dataclass
class _Call:
    kind: str
    prompt: str
    seed: int
    connection: socket.socket
    file: "Future[bytes]" = field(default_factory=Future)


class FunctionServer(ThreadingHTTPServer):
    """Threads accept requests, so health checks pass during a generation. The functions run in `run_next_call`."""

    def __init__(self, functions: dict[str, Callable[..., Generated]]) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.functions = functions
        self.key = secrets.token_hex(16)
        self.calls: queue.SimpleQueue[_Call] = queue.SimpleQueue()
        self._running: _Call | None = None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()

    def preset(self) -> dict[str, Any]:
        """Describes this server to the miner."""
        steps = {
            kind: [{"request": f"POST /{kind}", "json": {"prompt": _PLACEHOLDERS[kind], "seed": "{seed}"}}]
            for kind in self.functions
        }
        return {
            "about": "A Python function",
            "url": f"http://127.0.0.1:{self.server_port}",
            "key": {"variable": KEY_VARIABLE, "header": _KEY_HEADER},
            "job": {"check": {"request": "GET /"}, **steps},
        }

    def run_next_call(self) -> None:
        """Returns after one call, or after a short wait without a call."""
        try:
            call = self.calls.get(timeout=_IDLE_SECS)
        except queue.Empty:
            return
        if _is_closed(call.connection):
            call.file.set_exception(TimeoutError("the miner no longer waits"))
            return
        self._running = call
        try:
            call.file.set_result(_generate(self.functions[call.kind], call))
        except Exception as error:
            logger.exception("the generator function failed")
            call.file.set_exception(error)
        finally:
            self._running = None

    def is_stuck(self) -> bool:
        """Whether the function still runs a call that the miner has abandoned."""
        call = self._running
        try:
            return call is not None and not call.file.done() and _is_closed(call.connection)
        except ValueError:
            # The call has just ended, and its connection has been closed.
            return False


def _is_closed(connection: socket.socket) -> bool:
    # The request has been read, so the connection becomes readable only when the miner closes it.
    poll = select.poll()
    poll.register(connection, select.POLLIN)
    return bool(poll.poll(0))


def _generate(function: Callable[..., Generated], call: _Call) -> bytes:
    prompt = base64.b64decode(call.prompt) if call.kind == "picture" else call.prompt
    takes_seed = "seed" in inspect.signature(function).parameters
    generated: object = function(prompt, seed=call.seed) if takes_seed else function(prompt)
    if isinstance(generated, str | os.PathLike):
        return Path(generated).read_bytes()
    if isinstance(generated, bytes | bytearray | memoryview):
        return bytes(generated)
    raise TypeError(f"the function returned {type(generated).__name__}: return a file's bytes or its path")


class _Handler(BaseHTTPRequestHandler):
    server: FunctionServer

    def do_GET(self) -> None:
        if self.server.is_stuck():
            problem = "the function has not returned from a call that timed out: if it hangs, restart the program"
            self._respond(503, json.dumps({"error": problem}).encode())
        else:
            self._respond(200, b"{}")

    def do_POST(self) -> None:
        if not hmac.compare_digest(self.headers.get(_KEY_HEADER, "").encode(), self.server.key.encode()):
            self._respond(403, b"{}")
            return
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        call = _Call(self.path.removeprefix("/"), body["prompt"], body["seed"], self.connection)
        self.server.calls.put(call)
        if error := call.file.exception():
            # Clients may see this text, so the exception's own message stays in the miner's log.
            self._respond(500, json.dumps({"error": f"the function raised {type(error).__name__}"}).encode())
        else:
            self._respond(200, call.file.result(), "application/octet-stream")

    def _respond(self, status: int, body: bytes, media_type: str = "application/json") -> None:
        try:
            self.send_response(status)
            self.send_header("content-type", media_type)
            self.send_header("content-length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
        except ConnectionError:
            logger.warning('the miner stopped waiting for the function: raise the limit with args=["--timeout", SECS]')

    def log_message(self, format: str, *args: Any) -> None:
        """The miner logs each task already."""
