"""Chains of invocations through SQS.

Lambda counts in the trace header how often each function has been invoked for one request. The SDKs send that header
with every call, and SQS keeps it with the message. After 16 invocations Lambda stops a function that does not have
`RecursiveLoop: Allow`. ministack counts only where Python or Node.js invokes a function directly.
"""

import re
import secrets
import time
import zlib
from collections import Counter
from contextvars import ContextVar
from typing import Any

from ministack.services import lambda_svc, sqs

# One function's part of `Lineage=a87bd80c:1|68fd508a:5`.
COUNTED = re.compile(r"[=|]([0-9a-f]{8}):([0-9]+)")

published_request = sqs.handle_request
published_attributes = sqs._build_send_sys_attrs

senders_header: ContextVar[str | None] = ContextVar("senders_header", default=None)


def install() -> None:
    sqs.handle_request = handle_request
    sqs._build_send_sys_attrs = system_attributes


async def handle_request(method: str, path: str, headers: dict[str, str], *rest: object) -> Any:
    senders_header.set(headers.get("x-amzn-trace-id"))
    return await published_request(method, path, headers, *rest)


def system_attributes(*message: object) -> dict[str, str]:
    """Those of a new message. One that names a trace header itself keeps it."""
    header = senders_header.get()
    return {**({"AWSTraceHeader": header} if header else {}), **published_attributes(*message)}


def next_header(name: str, event: object) -> str | None:
    """The trace header of an invocation of a function, or none if its chain ends here."""
    records = event.get("Records", []) if isinstance(event, dict) else []
    counts: Counter[str] = Counter()
    for record in records:
        header = record.get("attributes", {}).get("AWSTraceHeader", "")
        # A batch goes on with the longest of its chains.
        counts |= Counter({function: int(count) for function, count in COUNTED.findall(header)})
    own = f"{zlib.crc32(name.encode()):08x}"
    counts[own] += 1
    if lambda_svc._recursive_loop_drop(name, lambda_svc._functions.get(name, {}), counts[own]):
        return None
    lineage = "|".join(f"{function}:{count}" for function, count in counts.items())
    return f"Root=1-{int(time.time()):08x}-{secrets.token_hex(12)};Sampled=0;Lineage={lineage}"
