"""The synchronous client."""

import contextlib
import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import httpx

from . import _files, _tasks
from ._arguments import Image
from ._connections import Connections
from ._requests import NO_DEADLINE, Api, Flow, T, deadline_after
from ._tasks import OnProgress
from ._types import Status, TaskBody


class Client:
    """A connection to a network. `url` and `key` default to the variables `SN17_URL` and `SN17_KEY`.

    A failed request is retried for up to `retry_secs`. Each process opens its own connections.

    `http` supplies only a proxy and certificates. Pass a function that creates the httpx client if several processes
    or event loops use this client.
    """

    def __init__(
        self,
        url: str | None = None,
        key: str | None = None,
        *,
        retry_secs: float = 300,
        http: httpx.Client | Callable[[], httpx.Client] | None = None,
    ) -> None:
        self._api = Api(url, key, retry_secs)
        self._connections = Connections(http or httpx.Client)

    def generate(
        self,
        prompt: str | None = None,
        *,
        image: Image | None = None,
        on_progress: OnProgress | None = None,
        timeout: float | None = None,
        idempotency_key: str | None = None,
        **fields: Any,
    ) -> "Task":
        """Submits a task, and waits until the task has succeeded. See `submit` and `Task.wait`."""
        deadline = deadline_after(timeout)
        created = self._run(_tasks.submit(self._api, prompt, image, idempotency_key, fields, deadline))
        return Task(self, created)._wait(on_progress, deadline)

    def submit(
        self,
        prompt: str | None = None,
        *,
        image: Image | None = None,
        idempotency_key: str | None = None,
        **fields: Any,
    ) -> "Task":
        """Creates a task without waiting.

        `image` is bytes, a path, a binary file or a URL. `fields` are further fields of `POST /v1/tasks`, such as
        `seed`.
        """
        return Task(self, self._run(_tasks.submit(self._api, prompt, image, idempotency_key, fields, NO_DEADLINE)))

    def task(self, task_id: str) -> "Task":
        """Fetches an existing task."""
        return Task(self, self._run(_tasks.fetch(self._api, task_id)))

    def close(self) -> None:
        self._connections.close()

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _run(self, flow: Flow[T]) -> T:
        http = self._connections.get()
        outcome = None
        # Closing an interrupted flow lets the flow log how to resume.
        with contextlib.closing(flow):
            while True:
                try:
                    step = flow.send(outcome)
                except StopIteration as stop:
                    return stop.value  # type: ignore[no-any-return]
                outcome = self._perform(http, step)

    def _perform(self, http: httpx.Client, step: httpx.Request | float) -> httpx.Response | httpx.RequestError | None:
        if not isinstance(step, httpx.Request):
            time.sleep(step)
            return None
        try:
            return http.send(step, follow_redirects=False)
        except httpx.RequestError as error:
            return error


class Task:
    """A task. `data` has the fields of `GET /v1/tasks/{id}`, as last fetched."""

    def __init__(self, client: Client, data: TaskBody) -> None:
        self._client = client
        self.data = data

    @property
    def id(self) -> str:
        return self.data["id"]

    @property
    def status(self) -> Status:
        return self.data["status"]

    def wait(self, *, on_progress: OnProgress | None = None, timeout: float | None = None) -> "Task":
        """Waits until the task has succeeded, and calls `on_progress` with the task's fields after each change.

        Raises `TaskFailedError`, or `WaitTimeoutError` after `timeout` seconds. A timeout does not cancel the task.
        """
        return self._wait(on_progress, deadline_after(timeout))

    def _wait(self, on_progress: OnProgress | None, deadline: float) -> "Task":
        self._client._run(_tasks.wait(self._client._api, self, on_progress, deadline))
        return self

    def cancel(self) -> "Task":
        """Cancels the task, unless the task has already ended."""
        self.data = self._client._run(_tasks.cancel(self._client._api, self.id))
        return self

    def download(self, file: str = "glb", *, result: int = 0, **options: Any) -> bytes:
        """Downloads a format such as `glb` (a mesh) or `ply` (a splat), or a file of the API such as `splat.glb`.

        `result` is the rank, where 0 is the best result. `options` are query parameters, such as `triangles`.
        """
        return self._client._run(_files.download(self._client._api, self.data, file, result, options))

    def save(self, path: str | os.PathLike[str], *, file: str | None = None, result: int = 0, **options: Any) -> Path:
        """Downloads to `path`, whose extension selects the format unless `file` is given. See `download`."""
        path = Path(path)
        content = self.download(file or _files.format_of(path), result=result, **options)
        _files.write(path, content, self.id)
        return path

    def signed_url(self, file: str = "glb", *, expires_in: int = 3600, result: int = 0, **options: Any) -> str:
        """Creates a URL that opens one file without the API key, for `expires_in` seconds. See `download`."""
        return self._client._run(_files.signed_url(self._client._api, self.data, file, result, expires_in, options))

    def __repr__(self) -> str:
        return f"Task(id={self.id!r}, status={self.status!r})"
