"""Runs the commands of the manual's section "A miner in Python" against a server that really scores."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
import threading
from dataclasses import dataclass
from pathlib import Path

import bittensor as bt
from runner import Runner
from server import CannotScore, Server

ROOT = Path(__file__).parents[2]
MINER_FOLDER = "docs/miners/python-miner"
# The commands install the miner's packages.
VERDICT_WITHIN_SECS = 600
# The scores of the synthetic models say nothing about an object.
POLICY = {"submissions": {"threshold": 0}}
TETRAHEDRON = "v 0 0 0\nv 1 0 0\nv 0 1 0\nv 0 0 1\nf 1 3 2\nf 1 2 4\nf 1 4 3\nf 2 3 4\n"
# pip's settings and downloads.
SHARED_WITH_HOME = (".cache", ".config", ".pip")


@dataclass(frozen=True)
class Reader:
    """A reader of the page, with a checkout, and a home folder that has the wallet `NAME` with the hotkey `NAME`."""

    checkout: Path
    home: Path
    address: str


def new_checkout(folder: Path, binary: str) -> Path:
    miner_folder = folder / MINER_FOLDER
    shutil.copytree(ROOT / MINER_FOLDER, miner_folder, ignore=shutil.ignore_patterns(".venv", "*.spz"))
    (folder / "object.obj").write_text(TETRAHEDRON)
    command = [binary, "spz", "mesh", str(folder / "object.obj"), str(miner_folder / "YOUR_OBJECT.glb")]
    subprocess.run(command, check=True, capture_output=True)
    return folder


def new_reader(checkout: Path, home: Path) -> Reader:
    home.mkdir()
    for name in SHARED_WITH_HOME:
        if (Path.home() / name).exists():
            (home / name).symlink_to(Path.home() / name)
    wallet = bt.Wallet("NAME", "NAME", str(home / ".bittensor/wallets"))
    wallet.create_new_hotkey(suppress=True)
    return Reader(checkout, home, wallet.hotkey.ss58_address)


def printed_commands(server: Server) -> str:
    """The section's commands. Only the validator's URL and hotkey are filled in."""
    section = (ROOT / "docs/miners/mining.md").read_text().split("\n## A miner in Python\n")[1]
    commands = section.split("```text\n")[1].split("```")[0]
    assert "http://127.0.0.1:4443" in commands, commands
    return commands.replace("http://127.0.0.1:4443", server.url).replace("VALIDATOR_HOTKEY", server.validator)


def kill_group(leader: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(leader, signal.SIGKILL)


def first_verdict(commands: str, reader: Reader, server: Server) -> str:
    """Runs the commands until the miner logs the response to a submission, and returns that line."""
    path = [str(Path(server.binary).absolute().parent), str(Path(sys.executable).parent), os.environ["PATH"]]
    shell = subprocess.Popen(
        ["sh", "-ec", commands],
        cwd=reader.checkout,
        env=os.environ | {"HOME": str(reader.home), "PATH": os.pathsep.join(path)},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    )
    deadline = threading.Timer(VERDICT_WITHIN_SECS, kill_group, [shell.pid])
    deadline.start()
    output = ""
    try:
        for line in shell.stdout or []:
            if " INFO task " in line:
                return line
            output += line
    finally:
        deadline.cancel()
        kill_group(shell.pid)
        shell.communicate()
    raise AssertionError(f"the miner got no verdict:\n{output}")


async def the_pages_commands_get_a_result_accepted(server: Server, reader: Reader) -> None:
    verdict = first_verdict(printed_commands(server), reader, server)
    assert ": Success" in verdict and "'generations_within_the_window': 1" in verdict, verdict


async def standard_spz_is_rejected_with_the_remedy(server: Server, reader: Reader) -> None:
    verdict = first_verdict(printed_commands(server).replace(" --to network", ""), reader, server)
    assert ": Rejected" in verdict and "`sn17 spz convert INPUT result.spz --to network`" in verdict, verdict


TESTS = (the_pages_commands_get_a_result_accepted, standard_spz_is_rejected_with_the_remedy)


def run(runner: Runner, binary: str, folder: Path, validator: str) -> None:
    """Each test has its own miner, which no cooldown delays."""
    checkout = new_checkout(folder / "checkout", binary)
    readers = [new_reader(checkout, folder / test.__name__) for test in TESTS]
    addresses = [reader.address for reader in readers]
    try:
        with Server(binary, folder, validator, addresses, POLICY, simulate=False) as server:
            for test, reader in zip(TESTS, readers, strict=True):
                runner.run(test, server, reader, server=server)
    except CannotScore as reason:
        for test in TESTS:
            runner.ignore(test.__name__, str(reason))
