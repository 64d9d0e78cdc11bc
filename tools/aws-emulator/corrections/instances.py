"""Instances of functions with a runtime of their own, within their memory, time and storage.

ministack keeps them warm, but limits neither memory nor storage, leaves their child processes running after a timeout,
reports the memory of other processes, and loses what they log if they fail to start.

Without privileges there are neither control groups nor mounts. So memory is sampled, and `TMPDIR` takes the place of
`/tmp`: an instance that overfills it is ended, where Lambda would fail the write. Processor time is not limited.
"""

import math
import os
import queue
import shutil
import signal
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from types import SimpleNamespace
from typing import IO, Any

import psutil
from ministack.core import lambda_runtime
from ministack.services import lambda_svc

from . import chains
from .log_stream import LogStream
from .process_trees import family

SAMPLE_EVERY_SECS = 0.25
MB = 1 << 20
# All that ministack says of a runtime that has ended by itself.
EXITED = {"errorType": "Runtime.ExitError", "errorMessage": "Runtime exited before returning a response"}

published_dispatch = lambda_svc._execute_function_dispatch

busy: set["Instance"] = set()


def install() -> None:
    lambda_runtime.ProvidedWorker = Instance
    lambda_svc._execute_function_dispatch = dispatch
    threading.Thread(target=watch, daemon=True).start()


def watch() -> None:
    while True:
        time.sleep(SAMPLE_EVERY_SECS)
        for instance in list(busy):
            with instance.sampling:
                if instance in busy:
                    instance.sample()


def dispatch(function: dict[str, Any], config: dict[str, Any], event: object, request_id: str, started: float) -> Any:
    """Runs an invocation that the concurrency allows, on a warm instance if one is free."""
    if not config["Runtime"].startswith("provided"):
        return published_dispatch(function, config, event, request_id, started)
    name = config["FunctionName"]
    trace_header = chains.next_header(name, event)
    if trace_header is None:
        return {"error": True, "body": failure("RecursiveInvocationException", f"{name} is in a recursive loop")}
    lambda_svc._ensure_reaper_thread()
    instance, _ = lambda_runtime.acquire_worker(name, config, function["code_zip"], qualifier=config["Version"])
    try:
        return instance.run(event, request_id, trace_header)
    finally:
        lambda_runtime.release_worker(instance)


def failure(kind: str, message: str) -> dict[str, str]:
    return {"errorType": kind, "errorMessage": message}


def exit_message(status: int) -> str:
    cause = f"signal: {signal.strsignal(-status)}".lower() if status < 0 else f"exit status {status}"
    return f"Runtime exited with error: {cause}"


class Instance(lambda_runtime.ProvidedWorker):  # type: ignore[misc]  # ministack has no types.
    """One execution environment. Its storage stays when its process is started anew, as on Lambda."""

    def __init__(self, name: str, config: dict[str, Any], code: bytes) -> None:
        self.storage = tempfile.mkdtemp(prefix=f"{name}-")
        variables = config.get("Environment", {}).get("Variables", {}) | {"TMPDIR": self.storage}
        super().__init__(name, config | {"Environment": {"Variables": variables}}, code)
        self.log = LogStream(config)
        self.root: psutil.Process | None = None
        self.peak_bytes = 0
        self.sampling = threading.Lock()
        # The limit for which it was ended during this invocation.
        self.exceeded: dict[str, str] | None = None

    def run(self, event: object, request_id: str, trace_header: str) -> dict[str, Any]:
        """The result of an invocation, as ministack's executors give it."""
        self.exceeded = None
        init_ms, started = None, time.monotonic()
        with self.watched():
            try:
                init_ms = self.start()
            except RuntimeError as error:
                result = {"error_payload": failure(getattr(error, "error_type", "Runtime.ExitError"), str(error))}
            else:
                self.log.write(f"START RequestId: {request_id} Version: {self.config['Version']}")
                started = time.monotonic()
                process = self._proc
                result = self.invoke(event, request_id, trace_id=trace_header)
                if result.get("error_payload") == EXITED:
                    result["error_payload"] = failure("Runtime.ExitError", exit_message(process.returncode))
        duration_ms = 1000 * (time.monotonic() - started)
        if self.exceeded:
            self._teardown()
        fault = self.exceeded or result.get("error_payload")
        # A handler's own error leaves the instance as it is, and is no concern of the platform.
        ending = fault if self._proc is None and isinstance(fault, dict) else None
        self.report(request_id, duration_ms, init_ms, ending)
        return {"body": fault or result.get("result"), "error": fault is not None, "log": result.get("log", "")}

    def start(self) -> float | None:
        """Starts the runtime unless it is warm; the milliseconds until it asked for work."""
        if self._proc is not None and self._proc.poll() is None:
            return None
        started, self.peak_bytes = time.monotonic(), 0
        self.log.write(f"INIT_START Runtime Version: {self.config['Runtime']}")
        try:
            self._spawn()
        except lambda_runtime.ProvidedInitTimeout:
            duration_ms = 1000 * (time.monotonic() - started)
            self.log.write(f"INIT_REPORT Init Duration: {duration_ms:.2f} ms\tPhase: init\tStatus: timeout")
            self._spawn(init_timeout=self.config["Timeout"])
        return 1000 * (time.monotonic() - started)

    def report(self, request_id: str, duration_ms: float, init_ms: float | None, ending: dict[str, str] | None) -> None:
        fields = [
            f"REPORT RequestId: {request_id}",
            f"Duration: {duration_ms:.2f} ms",
            f"Billed Duration: {math.ceil(duration_ms + (init_ms or 0))} ms",
            f"Memory Size: {self.config['MemorySize']} MB",
            f"Max Memory Used: {min(math.ceil(self.peak_bytes / MB), self.config['MemorySize'])} MB",
        ]
        if init_ms is not None:
            fields.append(f"Init Duration: {init_ms:.2f} ms")
        if ending:
            self.log.write(f"RequestId: {request_id} Error: {ending.get('errorMessage')}")
            kind = ending.get("errorType")
            fields += ["Status: timeout"] if kind == "Sandbox.Timedout" else ["Status: error", f"Error Type: {kind}"]
        self.log.write(f"END RequestId: {request_id}")
        self.log.write("\t".join(fields))

    @contextmanager
    def watched(self) -> Iterator[None]:
        """Holds it against its limits meanwhile, and once more at the end."""
        busy.add(self)
        try:
            yield
        finally:
            with self.sampling:
                busy.remove(self)
        self.sample()

    def sample(self) -> None:
        root = self.root
        if root is None or self.exceeded:
            return
        self.peak_bytes = max(self.peak_bytes, family.resident_bytes(root))
        storage_mb = int(self.config["EphemeralStorage"]["Size"])
        if self.peak_bytes > self.config["MemorySize"] * MB:
            self.exceeded = failure("Runtime.OutOfMemory", exit_message(-signal.SIGKILL))
            family.kill(root)
        elif stored_bytes(self.storage) > storage_mb * MB:
            self.exceeded = failure("Runtime.ExitError", f"No space left on device: /tmp holds {storage_mb} MB")
            family.kill(root)
            shutil.rmtree(self.storage, ignore_errors=True)
            os.makedirs(self.storage, exist_ok=True)

    def _await_init(self, init_timeout: float | None = None) -> None:
        # ministack forgets the process before it lets this class end the children.
        self.root = psutil.Process(self._proc.pid)
        super()._await_init(init_timeout)

    def _pump_output(self, stream: IO[bytes], lines: "queue.Queue[str]") -> None:
        def logged_line() -> bytes:
            if line := stream.readline():
                self.log.write(line.decode(errors="replace").rstrip("\r\n"))
            return line

        super()._pump_output(SimpleNamespace(readline=logged_line, close=stream.close), lines)

    def _teardown(self) -> None:
        self.kill_processes()
        super()._teardown()

    def _discard_tmpdir(self) -> None:
        self.kill_processes()
        super()._discard_tmpdir()
        shutil.rmtree(self.storage, ignore_errors=True)

    def kill_processes(self) -> None:
        root, self.root = self.root, None
        if root is not None:
            family.kill(root)


def stored_bytes(folder: str) -> int:
    total = 0
    for parent, _, files in os.walk(folder):
        for file in files:
            with suppress(FileNotFoundError):
                total += os.lstat(os.path.join(parent, file)).st_size
    return total
