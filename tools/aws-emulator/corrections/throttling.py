"""Batches from SQS for a function that is throttled.

ministack leaves them until the queue shows them again, which uses up one of their attempts. Lambda tries again, more
and more slowly, while the function can still end before the messages become visible.
"""

import time
from typing import Any

from ministack.services import lambda_svc, sqs

PAUSE_SECS_FIRST = 0.25
PAUSE_SECS_MAX = 4.0

published_execute = lambda_svc._execute_function


def install() -> None:
    lambda_svc._execute_function = execute


def execute(function: dict[str, Any], event: object) -> Any:
    received = time.monotonic()
    pause_secs = PAUSE_SECS_FIRST
    while (result := published_execute(function, event)).get("throttle"):
        spare_secs = visibility_secs(event) - function["config"]["Timeout"]
        if time.monotonic() + pause_secs > received + spare_secs:
            break
        time.sleep(pause_secs)
        pause_secs = min(2 * pause_secs, PAUSE_SECS_MAX)
    return result


def visibility_secs(event: object) -> int:
    """How long the messages of an event stay hidden; 0 if it does not come from a queue."""
    match event:
        case {"Records": [{"eventSource": "aws:sqs", "eventSourceARN": str(arn)}, *_]}:
            queue = sqs._queue_by_arn(arn)
            return int(queue["attributes"]["VisibilityTimeout"]) if queue else 0
        case _:
            return 0
