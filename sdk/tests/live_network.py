"""The on-demand network under test, and its operator's commands."""

import contextlib
import json
import os
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

import httpx
from server import READY_TO_SCORE_WITHIN_SECS, end, last_lines


@dataclass
class Network:
    url: str
    admin_key: str
    log_file: Path

    def new_key(self, daily):
        return self._operate("keys", "add", "--owner", "packages", "--hourly", "0", "--daily", str(daily)).strip()

    def invitation(self):
        return re.search(r"--join '?([^\s']+)", self._operate("miners", "invite", "python"))[1]

    def has_miner(self):
        headers = {"x-api-key": os.environ["SN17_KEY"]}
        generators = httpx.get(f"{self.url}/v1/generators", headers=headers, timeout=60).json()["generators"]
        return any(generator["state"] == "ready" for generator in generators)

    def log(self):
        return last_lines(self.log_file)

    def _operate(self, *words):
        environment = {**os.environ, "SN17_ADMIN_KEY": self.admin_key}
        return subprocess.check_output(["sn17", *words, "--url", self.url], env=environment, text=True, timeout=120)


def wait_until(condition, log_file, process=None):
    deadline = time.monotonic() + READY_TO_SCORE_WITHIN_SECS
    while not condition():
        assert process is None or process.poll() is None, last_lines(log_file)
        assert time.monotonic() < deadline, last_lines(log_file)
        time.sleep(0.5)


@contextlib.contextmanager
def deployed(outputs_file, folder):
    outputs = json.loads(outputs_file.read_text())
    (folder / "network.log").touch()
    yield Network(outputs["url"], outputs["admin_key"], folder / "network.log")


@contextlib.contextmanager
def served(folder):
    data = folder / "data"
    log_file = folder / "network.log"
    (folder / "policy.json").write_text('{"on_demand": {}, "submissions": {"threshold": 0}}')
    options = ["--listen", "127.0.0.1:0", "--policy", "policy.json", "--models", "synthetic"]
    with log_file.open("a") as log:
        server = subprocess.Popen(["sn17", "serve", *options], cwd=folder, stdout=log, stderr=log)
    try:
        wait_until((data / "running.json").exists, log_file, server)
        url = json.loads((data / "running.json").read_text())["url"]
        yield Network(url, (data / "admin-key").read_text().strip(), log_file)
    finally:
        end(server)
