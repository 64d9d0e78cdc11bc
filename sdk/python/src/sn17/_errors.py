"""The package's exceptions."""

from ._types import TaskBody, WrongField


class Sn17Error(Exception):
    """The base class. A task may still be running, so resume it instead of paying for a new task."""

    task_id: str | None = None
    """The task that the call was about. Pass the id to `Client.task` to resume."""
    idempotency_key: str | None = None
    """Set if the task may have been created. Repeat the call with this key to get the same task."""

    def __str__(self) -> str:
        message = super().__str__()
        if self.task_id:
            return f"{message} (task {self.task_id})"
        if self.idempotency_key:
            return f"{message} (the task may exist: repeat the call with idempotency_key={self.idempotency_key!r})"
        return message


class NetworkError(Sn17Error):
    """No usable response arrived, even after retries."""


class ApiError(Sn17Error):
    """The network refused a request."""

    status: int
    code: str
    """The problem's type, such as `quota-exceeded`. `http-error` if the response did not come from sn17."""
    detail: str
    """What was wrong, and what to do next."""
    errors: list[WrongField]
    retry_after: float | None
    """The seconds after which the request may succeed."""


class TaskFailedError(Sn17Error):
    """The task ended without a result: `task["status"]` is `failed` or `cancelled`."""

    task: TaskBody


class WaitTimeoutError(Sn17Error, TimeoutError):
    """The wait ended first. The task was not cancelled."""
