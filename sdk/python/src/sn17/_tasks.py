"""Creates tasks, and waits for tasks."""

import contextlib
import re
import time
import uuid
from collections.abc import Callable, Iterator
from typing import Any, Protocol, cast
from urllib.parse import quote

import httpx

from ._arguments import Image, task_fields
from ._errors import NetworkError, Sn17Error, TaskFailedError, WaitTimeoutError
from ._requests import NO_DEADLINE, Api, Flow, json_of, logger
from ._types import TaskBody

OnProgress = Callable[[TaskBody], object]

# Below the idle timeouts of common proxies.
_POLL_SECS_MAX = 25
_PROGRESS_SECS_MIN = 2
# Serverless hosts may respond before the requested wait is over.
_PAUSE_SECS = 1.0


@contextlib.contextmanager
def naming_task(task_id: str) -> Iterator[None]:
    """Adds the task's id to errors, so that the caller can resume."""
    try:
        yield
    except Sn17Error as error:
        error.task_id = task_id
        raise


@contextlib.contextmanager
def logging_interruption(message: str, *arguments: str) -> Iterator[None]:
    """Other exceptions, such as Ctrl+C, cannot carry the id of a task that may cost money."""
    try:
        yield
    except Sn17Error:
        raise
    except BaseException:
        logger.warning(message, *arguments)
        raise


def task_path(task_id: str) -> str:
    return f"/v1/tasks/{quote(task_id, safe='')}"


def submit(
    api: Api,
    prompt: str | None,
    image: Image | None,
    idempotency_key: str | None,
    fields: dict[str, Any],
    deadline: float,
) -> Flow[TaskBody]:
    body = task_fields(prompt, image, fields)
    idempotency_key = str(idempotency_key or uuid.uuid4())
    if not re.fullmatch(r"[!-~]([ -~]*[!-~])?", idempotency_key):
        raise Sn17Error("the idempotency key must be printable ASCII, without a space at either end")
    message = "the request was interrupted, and its task may exist: repeat the request with idempotency_key=%r"
    with logging_interruption(message, idempotency_key):
        call = api.call("POST", "/v1/tasks", body=body, idempotency_key=idempotency_key, deadline=deadline)
        response = yield from call
    try:
        return _task_of(response)
    except NetworkError as error:
        error.idempotency_key = idempotency_key
        raise


def fetch(api: Api, task_id: str, wait_secs: int = 0, deadline: float = NO_DEADLINE) -> Flow[TaskBody]:
    with naming_task(task_id):
        response = yield from api.call("GET", task_path(task_id), params={"wait": wait_secs}, deadline=deadline)
        return _task_of(response)


def cancel(api: Api, task_id: str) -> Flow[TaskBody]:
    with naming_task(task_id):
        return _task_of((yield from api.call("POST", f"{task_path(task_id)}/cancel")))


class HasData(Protocol):
    data: TaskBody


def wait(api: Api, owner: HasData, on_progress: OnProgress | None, deadline: float) -> Flow[None]:
    """Updates `owner.data` until the task has succeeded."""
    with logging_interruption("the wait was interrupted, and task %s was not cancelled", owner.data["id"]):
        yield from _poll(api, owner, on_progress, deadline)
    succeeded(owner.data)


def _poll(api: Api, owner: HasData, on_progress: OnProgress | None, deadline: float) -> Flow[None]:
    task = owner.data
    start = time.monotonic()
    previous = None
    while True:
        if task != previous:
            _report(task, previous, on_progress)
        if task.get("ended_at"):
            return
        previous = task
        asked = time.monotonic()
        if asked >= deadline:
            with naming_task(task["id"]):
                raise WaitTimeoutError(f"the task is still {task['status']} at the timeout: wait again, or cancel")
        # Progress is polled less often as a task grows older, because a queue may take a week.
        poll_secs = max(_PROGRESS_SECS_MIN, (asked - start) / 10) if on_progress else _POLL_SECS_MAX
        task = yield from fetch(api, task["id"], int(min(poll_secs, _POLL_SECS_MAX, deadline - asked)), deadline)
        owner.data = task
        if not task.get("ended_at"):
            yield max(0.0, min(asked + _PAUSE_SECS, deadline) - time.monotonic())


def succeeded(task: TaskBody) -> TaskBody:
    if task["status"] == "succeeded":
        return task
    outcome = "was cancelled" if task["status"] == "cancelled" else f"failed: {task.get('failure')}"
    error = TaskFailedError(f"the task {outcome}")
    error.task = task
    error.task_id = task["id"]
    raise error


def _report(task: TaskBody, previous: TaskBody | None, on_progress: OnProgress | None) -> None:
    obstacle = _obstacle(task)
    if obstacle and not (previous and _obstacle(previous)):
        logger.warning("task %s is waiting: %s", task["id"], obstacle)
    if on_progress:
        on_progress(task)


def _obstacle(task: TaskBody) -> str | None:
    waiting = task.get("waiting")
    return waiting["reason"] if waiting and (waiting["blocked"] or waiting.get("no_miner_online")) else None


def _task_of(response: httpx.Response) -> TaskBody:
    body = json_of(response)
    if "id" not in body or "status" not in body:
        raise NetworkError("the response is not a task: check the network's URL")
    return cast(TaskBody, body)
