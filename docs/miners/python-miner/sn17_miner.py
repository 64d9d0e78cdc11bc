"""A miner for one sn17 validator, built on bittensor 11. Replace `generate` with your generator."""

import argparse
import base64
import json
import logging
import random
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import bittensor as bt
import httpx

DECLARATION = (
    "I, as a miner on SN17, have obtained all licenses, rights and consents required to use, reproduce, "
    "modify, display, distribute and make available my submitted results to this subnet and its end users"
)
TIMEOUT_SECS = 120
BACKOFF_SECS_MAX = 60

log = logging.getLogger("miner")


@dataclass(frozen=True)
class Task:
    id: str
    type: str  # "text" or "image"
    prompt: str  # The text, or the image file in base64.
    seed: int | None


def generate(task: Task) -> bytes:
    """REPLACE THIS FUNCTION. Returns an SPZ file for the task, or no bytes to skip the task.

    The file must be in the network's variant of SPZ: `sn17 spz convert INPUT result.spz --to network`.
    """
    return Path("result.spz").read_bytes()


@dataclass(frozen=True)
class Miner:
    http: httpx.Client
    wallet: bt.Wallet
    validator: str

    def run(self) -> None:
        while True:
            try:
                # `cooldown_until` is a Unix time, not a duration.
                wait_secs = max(self.work() - time.time(), 1)
            except httpx.HTTPStatusError as error:
                log.error("refused with status %d: %s", error.response.status_code, error.response.text)
                wait_secs = BACKOFF_SECS_MAX
            log.info("next pull in %.0f s", wait_secs)
            time.sleep(wait_secs)

    def work(self) -> float:
        """Pulls once, and submits a result if there is a task. Returns the time of the next pull."""
        reply = self.post("/PullTask", {})
        if pulled := reply["task"]:
            task = Task(pulled["id"], pulled["type"], pulled["prompt"], pulled.get("seed"))
            try:
                splat = generate(task)
            except Exception:
                log.exception("the generator failed; skipping task %s", task.id)
                splat = b""
            reply = self.submit(task, splat)
            message = reply["axon"]["status_message"]
            if message.endswith("verdict pending"):
                log.info("task %s: verdict pending; the miner's page will show the verdict", task.id)
            else:
                log.info("task %s: %s %s", task.id, message, reply["feedback"])
        return float(reply["cooldown_until"])

    def submit(self, task: Task, splat: bytes) -> dict[str, Any]:
        now, hotkey = time.time_ns(), self.wallet.hotkey
        consent = hotkey.sign(f"{DECLARATION}{now}{task.prompt}{self.validator}{hotkey.ss58_address}".encode())
        fields = {
            "task_id": task.id,
            "results": base64.b64encode(splat).decode(),
            "submit_time": now,
            "signature": base64.b64encode(consent).decode(),
        }
        try:
            return self.post("/SubmitResults", fields)
        except httpx.HTTPStatusError as error:
            if error.response.status_code != 413 or not splat:
                raise
            # Without a submission, the next pull would return the same task.
            log.error("the result is too large; skipping task %s: %s", task.id, error.response.text)
            return self.submit(task, b"")

    def post(self, path: str, fields: dict[str, Any]) -> dict[str, Any]:
        """Retries until the validator accepts or refuses the request. Pulls and submissions are safe to repeat."""
        body, backoff_secs = json.dumps(fields).encode(), 5
        while True:
            # A nonce is accepted only once, so each attempt has its own signature.
            headers = bt.http_auth.sign(self.wallet, method="POST", path=path, body=body, receiver_ss58=self.validator)
            headers |= {"content-type": "application/json", "timeout": str(TIMEOUT_SECS)}
            try:
                response = self.http.post(
                    path, content=body, headers=headers, timeout=TIMEOUT_SECS, follow_redirects=True
                )
                if response.status_code not in (408, 429) and not response.is_server_error:
                    return dict(response.raise_for_status().json())
                log.warning("%s failed with status %d: %s", path, response.status_code, response.text)
            except (httpx.RequestError, ValueError) as error:
                log.warning("%s failed: %r", path, error)
            time.sleep(backoff_secs * random.uniform(1, 1.5))
            backoff_secs = min(2 * backoff_secs, BACKOFF_SECS_MAX)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--url", required=True, help="the validator's URL, such as http://127.0.0.1:4443")
    parser.add_argument("--validator", required=True, help="the SS58 address of the validator's hotkey")
    parser.add_argument("--wallet", default="default", help="the name of your wallet")
    parser.add_argument("--hotkey", default="default", help="the name of the hotkey in your wallet")
    parser.add_argument("--wallet-path", default=str(Path.home() / ".bittensor/wallets"), help="the wallets' folder")
    args = parser.parse_args()
    if not args.url.startswith(("http://", "https://")):
        parser.error("--url must begin with http:// or https://")
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    wallet = bt.Wallet(args.wallet, args.hotkey, args.wallet_path)
    log.info("mining as %s", wallet.hotkey.ss58_address)
    with httpx.Client(base_url=args.url) as http:
        Miner(http, wallet, args.validator).run()


if __name__ == "__main__":
    main()
