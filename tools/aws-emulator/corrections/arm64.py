"""Functions for arm64 on another processor. ministack starts every program as it is."""

import os
import threading
from pathlib import Path

from ministack.services import lambda_svc

RUNNER = os.environ.get("LAMBDA_ARM64_RUNNER")
# The field `e_machine` of an ELF file.
MACHINE = slice(18, 20)
ARM64 = (183).to_bytes(2, "little")

published_unpack = lambda_svc._provided_runtime_code_dir
wrapping = threading.Lock()


def install() -> None:
    if RUNNER:
        lambda_svc._provided_runtime_code_dir = unpack


def unpack(archive: bytes) -> str:
    folder: str = published_unpack(archive)
    bootstrap = Path(folder, "bootstrap")
    with wrapping, lambda_svc._provided_code_lock:
        if bootstrap.exists() and bootstrap.read_bytes()[MACHINE] == ARM64:
            bootstrap.rename(bootstrap.with_name("program"))
            bootstrap.write_text(f"#!/bin/sh\nexec {RUNNER} ./program\n")
            bootstrap.chmod(0o755)
    return folder
