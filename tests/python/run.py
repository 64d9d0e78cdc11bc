"""Unmodified miners of the bittensor SDK against our server: runs the scenarios, in the form of a Rust test program.

Environment: `SN17_BIN`, the sn17 program, or `SN17_AWS_OUTPUTS`, the description of deployed functions, and
`SN17_SCRIPTED_WORKER`, the program that settles what is handed in there, with `SN17_REDIRECTOR`, the sn17 program again,
where miners are to be redirected to them; `SN17_FIXTURES`, the folder of sample files (optional: what needs it is reported
as ignored). Run by `.ci/run clients`, once for each version of the SDK.
"""

import os
import sys
import tempfile
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

import scenarios  # noqa: E402  (the folder above must be known first)
from deployment import Deployment  # noqa: E402
from network import Network, addresses, process  # noqa: E402
from runner import Runner  # noqa: E402
from server import CannotScore, Server  # noqa: E402


def main() -> int:
    """Runs everything that the environment has a server for."""
    given = os.environ.get("SN17_FIXTURES")
    fixtures = Path(given) if given else None
    outputs = os.environ.get("SN17_AWS_OUTPUTS")
    runner = Runner()
    if outputs is None:
        run_embedded(runner, os.environ["SN17_BIN"], fixtures)
    else:
        worker, redirector = os.environ["SN17_SCRIPTED_WORKER"], os.environ.get("SN17_REDIRECTOR")
        run_deployed(runner, Path(outputs), worker, redirector, fixtures)
    return runner.finish()


def run_embedded(runner: Runner, binary: str, fixtures: Path | None) -> None:
    """What needs no server, the protocol against a simulation, a real splat against real scoring."""
    everything = [scenarios.OFFLINE, scenarios.SIMULATED, scenarios.ON_DEMAND, scenarios.SCORED]
    print(f"\nrunning {sum(map(len, everything))} tests", flush=True)
    for test in scenarios.OFFLINE:
        runner.run(test, fixtures)
    with tempfile.TemporaryDirectory(prefix="sn17-python-") as folder:
        server = process(binary, Path(folder), simulate=True)
        run_with_server(runner, scenarios.SIMULATED, server, Path(folder), fixtures)
    with tempfile.TemporaryDirectory(prefix="sn17-python-") as folder:
        server = process(binary, Path(folder), simulate=True, policy={"on_demand": {"hold_secs": 1}})
        run_with_server(runner, scenarios.ON_DEMAND, server, Path(folder), fixtures)
    with tempfile.TemporaryDirectory(prefix="sn17-python-") as folder:
        server = process(binary, Path(folder), simulate=False)
        run_with_server(runner, scenarios.SCORED, server, Path(folder), fixtures)


def run_deployed(
    runner: Runner, outputs: Path, worker: str, redirector: str | None, fixtures: Path | None
) -> None:
    """The protocol against a deployment, with scripted verdicts."""
    print(f"\nrunning {len(scenarios.SIMULATED)} tests", flush=True)
    with tempfile.TemporaryDirectory(prefix="sn17-python-") as folder:
        server = Deployment(outputs, worker, redirector, Path(folder), addresses())
        run_with_server(runner, scenarios.SIMULATED, server, Path(folder), fixtures)


def run_with_server(
    runner: Runner, tests: list, server: Server | Deployment, folder: Path, fixtures: Path | None
) -> None:
    """Runs scenarios that share a server."""
    try:
        with Network(server, folder, fixtures) as network:
            for test in tests:
                runner.run(test, network, server=server)
    except CannotScore as reason:
        for test in tests:
            runner.ignore(test.__name__, str(reason))
    except Exception:
        for test in tests:
            runner.fail(test.__name__, traceback.format_exc())


if __name__ == "__main__":
    sys.exit(main())
