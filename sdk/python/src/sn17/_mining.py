"""Runs `sn17 miner` with a Python function as its generator."""

import contextlib
import functools
import json
import os
import shutil
import signal
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import NoReturn

from ._errors import Sn17Error
from ._function_server import KEY_VARIABLE, FunctionServer, Generated

# The miner stops at once in a competition, and first reports its tasks to an on-demand network.
_STOP_SECS = 30


def mine(
    generate: Callable[..., Generated] | None,
    *,
    from_image: Callable[..., Generated] | None = None,
    join: str | None = None,
    hotkey: str | os.PathLike[str] | None = None,
    validators: Sequence[str] = (),
    args: Sequence[str] = (),
) -> None:
    """Mines until Ctrl+C or `SIGTERM`. The program `sn17` must be on the `PATH`.

    `generate` takes a text prompt, and `from_image` takes the bytes of an image. A function that has a parameter
    named `seed` also gets a seed. Both functions return a PLY, SPZ or GLB file as bytes or as a path. They run in
    the calling thread, one call at a time. The miner skips the kind of task that has no function.

    Pass an invitation link as `join`, or a `hotkey` file and `validators` as `HOTKEY@URL`. `args` are further
    arguments of `sn17 miner`, such as `["--network", "finney"]`.
    """
    functions = {kind: function for kind, function in [("text", generate), ("picture", from_image)] if function}
    if not functions:
        raise Sn17Error("pass a function as `generate` or as `from_image`")
    if isinstance(validators, str) or isinstance(args, str):
        raise Sn17Error("`validators` and `args` take a list of strings")
    with tempfile.TemporaryDirectory() as folder, FunctionServer(functions) as server:
        preset = Path(folder, "python.json")
        preset.write_text(json.dumps(server.preset()))
        # Other users of the machine can read a process's arguments, but not its variables.
        environment = {**os.environ, KEY_VARIABLE: server.key, **({"SN17_JOIN": join} if join else {})}
        miner = subprocess.Popen(_command(preset, hotkey, validators, args), env=environment)
        try:
            with _watchdog(miner, folder), _interrupted_by_sigterm(miner):
                while miner.poll() is None:
                    server.run_next_call()
        except KeyboardInterrupt:
            return
        finally:
            _stop(miner)
    if miner.returncode != 0:
        raise Sn17Error(f"`sn17 miner` exited with code {miner.returncode}; its message above says why")


def _command(
    preset: Path, hotkey: str | os.PathLike[str] | None, validators: Sequence[str], args: Sequence[str]
) -> list[str]:
    program = shutil.which("sn17")
    if program is None:
        raise Sn17Error("the program `sn17` is not on the PATH: run `cargo install --path crates/cli` in a clone")
    command = [program, "miner", "--generator", f"preset:{preset}", *args]
    if hotkey is not None:
        command += ["--hotkey", os.fspath(hotkey)]
    for validator in validators:
        command += ["--validator", validator]
    # Tasks that wait for the function could expire.
    if not any(argument.startswith("--at-once") for argument in args):
        command += ["--at-once", "1"]
    return command


def _stop(miner: "subprocess.Popen[bytes]") -> None:
    miner.terminate()
    try:
        miner.wait(_STOP_SECS)
    except subprocess.TimeoutExpired:
        miner.kill()
        miner.wait()


@contextlib.contextmanager
def _watchdog(miner: "subprocess.Popen[bytes]", folder: str) -> Iterator[None]:
    """Stops the miner if Python is killed, as it is when a model runs out of memory. The pipe then closes."""
    command = ["/bin/sh", "-c", 'read -r _; kill "$1"; rm -r "$2"', "sn17-watchdog", str(miner.pid), folder]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True) as shell:
        try:
            yield
        finally:
            shell.kill()


@contextlib.contextmanager
def _interrupted_by_sigterm(miner: "subprocess.Popen[bytes]") -> Iterator[None]:
    is_main_thread = threading.current_thread() is threading.main_thread()
    if not is_main_thread or signal.getsignal(signal.SIGTERM) is not signal.SIG_DFL:
        yield
        return
    signal.signal(signal.SIGTERM, functools.partial(_interrupt, miner, os.getpid()))
    try:
        yield
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


def _interrupt(miner: "subprocess.Popen[bytes]", own_pid: int, *_: object) -> NoReturn:
    # The function's forked workers inherit this handler.
    if os.getpid() != own_pid:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.raise_signal(signal.SIGTERM)
    # Mining ends even if the function swallows the exception.
    miner.terminate()
    raise KeyboardInterrupt
