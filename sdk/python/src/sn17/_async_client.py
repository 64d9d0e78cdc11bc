"""The client for asyncio."""

import asyncio
import contextlib
import inspect
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import httpx

from . import _files, _tasks
from ._arguments import Image
from ._connections import AsyncConnections
from ._errors import Sn17Error
from ._requests import NO_DEADLINE, Api, Flow, T, deadline_after
from ._tasks import OnProgress
from ._types import Status, TaskBody


class AsyncClient:
    """`Client` for asyncio, with the same methods. Cancelling a coroutine does not cancel the network's task."""

    def __init__(
        self,
        url: str | None = None,
        key: str | None = None,
        *,
        retry_secs: float = 300,
        http: httpx.AsyncClient | Callable[[], httpx.AsyncClient] | None = None,
    ) -> None:
        self._api = Api(url, key, retry_secs)
        self._connections = AsyncConnections(http or httpx.AsyncClient)

    async def generate(
        self,
        prompt: str | None = None,
        *,
        image: Image | None = None,
        on_progress: OnProgress | None = None,
        timeout: float | None = None,
        idempotency_key: str | None = None,
        **fields: Any,
    ) -> "AsyncTask":
        _refuse_coroutine(on_progress)
        deadline = deadline_after(timeout)
        created = await self._run(_tasks.submit(self._api, prompt, image, idempotency_key, fields, deadline))
        return await AsyncTask(self, created)._wait(on_progress, deadline)

    async def submit(
        self,
        prompt: str | None = None,
        *,
        image: Image | None = None,
        idempotency_key: str | None = None,
        **fields: Any,
    ) -> "AsyncTask":
        return AsyncTask(
            self, await self._run(_tasks.submit(self._api, prompt, image, idempotency_key, fields, NO_DEADLINE))
        )

    async def task(self, task_id: str) -> "AsyncTask":
        return AsyncTask(self, await self._run(_tasks.fetch(self._api, task_id)))

    async def close(self) -> None:
        await self._connections.close()

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def _run(self, flow: Flow[T]) -> T:
        http = await self._connections.get()
        outcome = None
        # Closing an interrupted flow lets the flow log how to resume.
        with contextlib.closing(flow):
            while True:
                try:
                    step = flow.send(outcome)
                except StopIteration as stop:
                    return stop.value  # type: ignore[no-any-return]
                outcome = await self._perform(http, step)

    async def _perform(
        self, http: httpx.AsyncClient, step: httpx.Request | float
    ) -> httpx.Response | httpx.RequestError | None:
        if not isinstance(step, httpx.Request):
            await asyncio.sleep(step)
            return None
        try:
            return await http.send(step, follow_redirects=False)
        except httpx.RequestError as error:
            return error


class AsyncTask:
    """`Task` for asyncio, with the same methods."""

    def __init__(self, client: AsyncClient, data: TaskBody) -> None:
        self._client = client
        self.data = data

    @property
    def id(self) -> str:
        return self.data["id"]

    @property
    def status(self) -> Status:
        return self.data["status"]

    async def wait(self, *, on_progress: OnProgress | None = None, timeout: float | None = None) -> "AsyncTask":
        _refuse_coroutine(on_progress)
        return await self._wait(on_progress, deadline_after(timeout))

    async def _wait(self, on_progress: OnProgress | None, deadline: float) -> "AsyncTask":
        await self._client._run(_tasks.wait(self._client._api, self, on_progress, deadline))
        return self

    async def cancel(self) -> "AsyncTask":
        self.data = await self._client._run(_tasks.cancel(self._client._api, self.id))
        return self

    async def download(self, file: str = "glb", *, result: int = 0, **options: Any) -> bytes:
        return await self._client._run(_files.download(self._client._api, self.data, file, result, options))

    async def save(
        self, path: str | os.PathLike[str], *, file: str | None = None, result: int = 0, **options: Any
    ) -> Path:
        path = Path(path)
        content = await self.download(file or _files.format_of(path), result=result, **options)
        await asyncio.to_thread(_files.write, path, content, self.id)
        return path

    async def signed_url(self, file: str = "glb", *, expires_in: int = 3600, result: int = 0, **options: Any) -> str:
        flow = _files.signed_url(self._client._api, self.data, file, result, expires_in, options)
        return await self._client._run(flow)

    def __repr__(self) -> str:
        return f"AsyncTask(id={self.id!r}, status={self.status!r})"


def _refuse_coroutine(on_progress: OnProgress | None) -> None:
    if inspect.iscoroutinefunction(on_progress):
        raise Sn17Error("`on_progress` is not awaited: pass a plain function, which can call `asyncio.create_task`")
