"""Installs both packages outside the checkout, and tests them against an on-demand network without miners.

`SN17_BIN` names the program. The network is that of `SN17_AWS_OUTPUTS`, or else a new `sn17 serve`. The packages' own
`sn17.mine` supplies the results.
"""

import contextlib
import http.client
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import httpx

ROOT = Path(__file__).parents[2]
sys.path.insert(0, str(ROOT / "tests/python"))

from live_network import Network, deployed, served, wait_until  # noqa: E402
from runner import Runner  # noqa: E402
from server import end  # noqa: E402

CLIENT_PAGE = "docs/clients/first-program.md"
MINER_PAGE = "docs/miners/python-function.md"
STEP_SECS = 600


def run(*command, cwd=None, **variables):
    done = subprocess.run(
        command, cwd=cwd, env={**os.environ, **variables}, capture_output=True, text=True, timeout=STEP_SECS
    )
    assert done.returncode == 0, f"{command}\n{done.stdout}\n{done.stderr}"
    return done.stdout + done.stderr


def blocks(page, language):
    found = re.findall(rf"^```{language}\n(.*?)^```", (ROOT / page).read_text(), re.DOTALL | re.MULTILINE)
    assert found, f"{page} has no {language} block"
    return found


def pip_install(source, target):
    run(sys.executable, "-m", "pip", "install", "--quiet", "--no-deps", "--target", target, source)


def install(folder):
    pip_install(ROOT / "sdk/python", folder / "python")
    sys.path.insert(0, str(folder / "python"))
    os.environ["PYTHONPATH"] = str(folder / "python")
    run("npm", "pack", "--pack-destination", folder, cwd=ROOT / "sdk/typescript")
    (folder / "package.json").write_text('{"type": "module"}')
    run("npm", "install", "--offline", "--no-audit", *folder.glob("*.tgz"), cwd=folder)
    for script in Path(__file__).parent.glob("*.js"):
        shutil.copy(script, folder)


async def python_installs_from_a_git_url(folder):
    pip_install(f"git+{ROOT.as_uri()}#subdirectory=sdk/python", folder / "from-git")
    printed = run(sys.executable, "-c", "import sn17; print(sn17.__file__)", PYTHONPATH=str(folder / "from-git"))
    assert "from-git" in printed


async def the_miners_tutorial_mines_a_task(folder):
    tutorial = folder / "tutorial"
    tutorial.mkdir()
    (tutorial / "my_miner.py").write_text(blocks(MINER_PAGE, "python")[0])
    commands = "trap 'kill $(jobs -p) 2>/dev/null || true' EXIT\n" + blocks(MINER_PAGE, "text")[0]
    printed = run("env", "-u", "SN17_URL", "bash", "-ec", commands, cwd=tutorial, SN17_LISTEN="127.0.0.1:0")
    assert "Success" in printed, printed


async def the_clients_tutorial_runs_on_its_own_network(folder):
    tutorial = folder / "own-network"
    tutorial.mkdir()
    examples = [example for example in blocks(CLIENT_PAGE, "python") if "image=" not in example]
    (tutorial / "examples.py").write_text("\n".join(examples))
    start = blocks(CLIENT_PAGE, "text")[1].replace("http://127.0.0.1:4443", "$(grep -om1 'http://127[^ ]*' serve.log)")
    commands = f"trap 'kill $(jobs -p); wait' EXIT\n{start}python examples.py"
    run("env", "-u", "SN17_URL", "bash", "-ec", commands, cwd=tutorial, SN17_LISTEN="127.0.0.1:0")
    assert "signature=" in (tutorial / "ball.html").read_text()


async def a_hung_function_fails_its_health_check():
    from sn17._function_server import FunctionServer

    statuses = []

    def hang(_):
        statuses.append(httpx.get(url).status_code)
        caller.close()
        statuses.append(httpx.get(url).status_code)
        return b""

    with FunctionServer({"text": hang}) as server:
        url = server.preset()["url"]
        caller = http.client.HTTPConnection(*server.server_address)
        caller.request("POST", "/text", '{"prompt": "a ball", "seed": 1}', {"x-function-key": server.key})
        while not statuses:
            server.run_next_call()
        assert [*statuses, httpx.get(url).status_code] == [200, 503, 200]


async def typescript_offline(folder):
    run("node", "--test", "offline.test.js", cwd=folder)


async def typescript_without_a_miner(network, folder):
    run("node", "--test", "waiting.test.js", cwd=folder, SN17_LIMITED_KEY=network.new_key(daily=1))


async def typescript_with_a_miner(folder):
    run("node", "--test", "results.test.js", cwd=folder)


async def typescript_in_a_browser(folder):
    run("node", "--test", "browser.test.js", cwd=folder, SN17_PAGE_TESTS=(ROOT / "tests/page").as_uri())


async def the_clients_tutorial_saves_its_files(folder):
    for language, program, script in [("python", sys.executable, "example.py"), ("js", "node", "example.js")]:
        output = folder / f"{language}-examples"
        output.mkdir()
        for example in blocks(CLIENT_PAGE, language):
            (output / script).write_text(example)
            run(program, script, cwd=output)
        assert (output / "robot.glb").read_bytes().startswith(b"glTF")
        assert (output / "ball.stl").exists() and (output / "blue.spz").exists()


@contextlib.contextmanager
def tutorial_miner(network: Network, folder):
    """The tutorial's miner, which takes images too."""
    program = blocks(MINER_PAGE, "python")[0]
    program = program.replace("mine(generate,", "mine(generate, from_image=lambda image, seed: generate('red'),")
    (folder / "miner.py").write_text(program)
    with network.log_file.open("a") as log:
        command = [sys.executable, folder / "miner.py", "--join", network.invitation(), "--no-score"]
        miner = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        wait_until(network.has_miner, network.log_file, miner)
        yield miner
    finally:
        end(miner)


async def a_killed_function_leaves_no_miner(network, miner):
    children = Path(f"/proc/{miner.pid}/task/{miner.pid}/children").read_text().split()
    assert children
    miner.kill()
    wait_until(lambda: not any(map(is_running, children)), network.log_file)


def is_running(pid):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return ") Z " not in Path(f"/proc/{pid}/stat").read_text()
    return False


def main():
    runner = Runner()
    outputs = os.environ.get("SN17_AWS_OUTPUTS")
    programs = [Path(os.environ["SN17_BIN"]).parent, Path(sys.executable).parent, os.environ["PATH"]]
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        install(folder)
        # Only the installed package may be tested, so the tests are imported after the installation.
        import python_client
        import python_offline

        os.environ.update(PATH=os.pathsep.join(map(str, programs)), XDG_CONFIG_HOME=temporary)
        with deployed(Path(outputs), folder) if outputs else served(folder) as network:
            os.environ.update(SN17_URL=network.url, SN17_KEY=network.new_key(daily=0))
            with tutorial_miner(network, folder) as miner:
                for test in [*python_client.WITH_A_MINER, typescript_with_a_miner]:
                    runner.run(test, folder, server=network)
                if not outputs:
                    runner.run(the_clients_tutorial_saves_its_files, folder, server=network)
                    runner.run(typescript_in_a_browser, folder, server=network)
                runner.run(a_killed_function_leaves_no_miner, network, miner, server=network)
            # Tasks now wait, because the network knows a miner that may return.
            for test in python_client.WITHOUT_A_MINER:
                runner.run(test, network, server=network)
            runner.run(typescript_without_a_miner, network, folder, server=network)
        if not outputs:
            for test in python_offline.WITHOUT_ARGUMENTS:
                runner.run(test)
            for test in [*python_offline.WITH_A_FOLDER, typescript_offline]:
                runner.run(test, folder)
            runner.run(the_clients_tutorial_runs_on_its_own_network, folder)
            runner.run(a_hung_function_fails_its_health_check)
            runner.run(the_miners_tutorial_mines_a_task, folder)
            runner.run(python_installs_from_a_git_url, folder)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
