"""Tests the miner in `docs/miners/python-miner`. Takes the same environment variables as `run.py`."""

import contextlib
import json
import os
import sys
import tempfile
import time
from pathlib import Path
from unittest import TestCase, mock

import bittensor as bt
import httpx
from bittensor.sp_core import Keypair

sys.path.insert(0, str(Path(__file__).parents[2] / "docs/miners/python-miner"))

import mining_page
import sn17_miner
from deployment import Deployment
from runner import Runner
from server import Server

VALIDATOR = Keypair.create_from_seed(bytes([200]) * 32).ss58_address


@contextlib.contextmanager
def until_sleep(number: int):
    """Skips the miner's sleeps, and interrupts the miner at this one. Yields the mock of `sleep`."""
    sleep = mock.Mock(side_effect=[None] * (number - 1) + [KeyboardInterrupt])
    with mock.patch("sn17_miner.time", mock.Mock(wraps=time, sleep=sleep)), contextlib.suppress(KeyboardInterrupt):
        yield sleep


def run_program(server: Server | Deployment, folder: str) -> tuple[str, float]:
    """Runs the miner until it first sleeps. Returns its log and the seconds of that sleep."""
    arguments = ["miner", "--url", server.miners_url, "--validator", server.validator, "--wallet-path", folder]
    with (
        mock.patch("sys.argv", arguments),
        mock.patch("logging.basicConfig"),
        mock.patch("sn17_miner.generate", return_value=b"a splat" * 20_000),
        TestCase().assertLogs("miner") as logs,
        until_sleep(1) as sleep,
    ):
        sn17_miner.main()
    return "\n".join(logs.output), sleep.call_args.args[0]


async def example_miner_submits_a_result(server: Server | Deployment, folder: str) -> None:
    log, _ = run_program(server, folder)
    assert ": Success" in log and "empty result" not in log, log


async def example_miner_obeys_its_cooldown_after_a_restart(server: Server, folder: str) -> None:
    log, wait_secs = run_program(server, folder)
    assert "task" not in log and 150 < wait_secs <= 300, log


async def example_miner_survives_failures(wallet: bt.Wallet) -> None:
    task = {"task": {"id": "1", "type": "text", "prompt": "a chair"}}
    verdict = {"axon": {"status_message": "Success"}, "feedback": {}, "cooldown_until": time.time() + 1000}
    respond = mock.Mock(
        side_effect=[
            httpx.Response(403),
            httpx.Response(200, json=task),
            httpx.ConnectError("the validator is down"),
            httpx.Response(503),
            httpx.Response(200, text="a proxy's maintenance page"),
            httpx.Response(413),
            httpx.Response(200, json=verdict),
            httpx.Response(200, json=task),
            httpx.Response(200, json=verdict),
        ]
    )
    with (
        httpx.Client(base_url="http://validator.invalid", transport=httpx.MockTransport(respond)) as http,
        mock.patch("sn17_miner.generate", side_effect=[b"abc", RuntimeError("out of memory")]),
        TestCase().assertLogs("miner"),
        until_sleep(6) as sleep,
    ):
        sn17_miner.Miner(http, wallet, VALIDATOR).run()
    requests = [call.args[0] for call in respond.call_args_list]
    results = [json.loads(request.content).get("results") for request in requests]
    assert results == [None, None, *["YWJj"] * 4, "", None, ""], results
    assert len({request.headers["x-bittensor-nonce"] for request in requests}) == len(requests)
    assert 800 < sleep.call_args.args[0] <= 1000


def main(folder: str) -> int:
    wallet = bt.Wallet(path=folder)
    wallet.create_new_hotkey(suppress=True)
    address, outputs, runner = wallet.hotkey.ss58_address, os.environ.get("SN17_AWS_OUTPUTS"), Runner()
    if outputs:
        worker, redirector = os.environ["SN17_SCRIPTED_WORKER"], os.environ.get("SN17_REDIRECTOR")
        server = Deployment(Path(outputs), worker, redirector, Path(folder), [address])
    else:
        server = Server(os.environ["SN17_BIN"], Path(folder), VALIDATOR, [address], {}, simulate=True)
    print(f"\nrunning {1 if outputs else 3 + len(mining_page.TESTS)} tests", flush=True)
    with server:
        server.script_verdict(hotkey=address, score=0.9)
        runner.run(example_miner_submits_a_result, server, folder, server=server)
        if not outputs:
            runner.run(example_miner_obeys_its_cooldown_after_a_restart, server, folder, server=server)
            runner.run(example_miner_survives_failures, wallet)
    if not outputs:
        mining_page.run(runner, os.environ["SN17_BIN"], Path(folder) / "page", VALIDATOR)
    return runner.finish()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="sn17-python-") as temporary:
        sys.exit(main(temporary))
