"""The account's quotas, and how its functions share its concurrency.

ministack sizes the concurrency by this machine's memory, lets functions reserve more than there is, takes nothing
that is reserved from the others, and forgets a reservation when a version or an alias is called.
"""

import os
import threading
from collections import Counter
from typing import Any

from ministack.core.responses import error_response_json
from ministack.services import lambda_svc

# The defaults of an account that has been in use for a while. A new one has 10 and 3,008.
CONCURRENCY = int(os.environ.get("LAMBDA_ACCOUNT_CONCURRENCY", "1000"))
MEMORY_MB_MAX = int(os.environ.get("LAMBDA_ACCOUNT_MEMORY_MB", "10240"))
# What no function can reserve.
UNRESERVED_MIN = min(100, CONCURRENCY)

published_reserve = lambda_svc._put_function_concurrency

running: Counter[str] = Counter()
running_lock = threading.Lock()


def install() -> None:
    # GetAccountSettings tells this one.
    lambda_svc._ACCOUNT_CONCURRENCY_CAP = CONCURRENCY
    lambda_svc._put_function_concurrency = reserve
    lambda_svc._reserved_concurrency = lambda _version, config: reservations().get(config["FunctionName"])
    lambda_svc._acquire_execution_slot = begin_execution
    lambda_svc._release_execution_slot = end_execution


def reservations() -> dict[str, int]:
    """The executions that functions have for themselves, by their names."""
    reserved = ((name, function.get("concurrency")) for name, function in list(lambda_svc._functions.items()))
    return {name: int(executions) for name, executions in reserved if executions is not None}


def refusal_to_reserve(name: str, executions: int) -> str | None:
    if CONCURRENCY - sum((reservations() | {name: executions}).values()) >= UNRESERVED_MIN:
        return None
    return (
        "Specified ReservedConcurrentExecutions for function decreases account's UnreservedConcurrentExecution "
        f"below its minimum value of [{UNRESERVED_MIN}]."
    )


def reserve(name: str, request: dict[str, Any]) -> Any:
    """PutFunctionConcurrency."""
    if refusal := refusal_to_reserve(name, int(request.get("ReservedConcurrentExecutions", 0))):
        return error_response_json("InvalidParameterValueException", refusal, 400)
    return published_reserve(name, request)


def begin_execution(_version: object, config: dict[str, Any]) -> tuple[str | None, str | None]:
    """What `end_execution` is to be given, or else whose limit is reached."""
    name, reserved = config["FunctionName"], reservations()
    with running_lock:
        if name in reserved:
            if running[name] >= reserved[name]:
                return None, "function"
        else:
            shared = sum(executions for other, executions in running.items() if other not in reserved)
            if shared >= CONCURRENCY - sum(reserved.values()):
                return None, "account"
        running[name] += 1
    return name, None


def end_execution(name: str) -> None:
    with running_lock:
        running[name] -= 1
