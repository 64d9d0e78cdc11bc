"""Gives each process and each event loop its own connections.

Processes that share a connection read each other's responses, and a connection fails outside its event loop.
A forked process never closes what it has inherited, because that could end the parent's connection.
"""

import asyncio
import os
from collections.abc import AsyncGenerator, Callable
from typing import Generic, TypeVar

import httpx

from ._errors import Sn17Error

Http = TypeVar("Http", httpx.Client, httpx.AsyncClient)


class _Borrowed(Generic[Http]):
    """The caller's own client. It cannot be copied with its settings, so it belongs to its first user."""

    def __init__(self, http: Http) -> None:
        self._http: Http = http
        self._user: object = None

    def used_by(self, user: object) -> Http:
        self._user = self._user or user
        if self._user != user:
            raise Sn17Error(
                "`http` is in use by another process or event loop: pass a function that creates the httpx client"
            )
        return self._http


class Connections:
    def __init__(self, http: httpx.Client | Callable[[], httpx.Client]) -> None:
        self._source = http if callable(http) else _Borrowed(http)
        self._by_process: dict[int, httpx.Client] = {}

    def get(self) -> httpx.Client:
        process = os.getpid()
        if isinstance(self._source, _Borrowed):
            return self._source.used_by(process)
        return self._by_process.get(process) or self._by_process.setdefault(process, self._source())

    def close(self) -> None:
        if http := self._by_process.pop(os.getpid(), None):
            http.close()


_Owner = tuple[int, asyncio.AbstractEventLoop]


class AsyncConnections:
    def __init__(self, http: httpx.AsyncClient | Callable[[], httpx.AsyncClient]) -> None:
        self._source = http if callable(http) else _Borrowed(http)
        self._by_owner: dict[_Owner, tuple[httpx.AsyncClient, AsyncGenerator[None, None]]] = {}

    async def get(self) -> httpx.AsyncClient:
        owner = _owner()
        if isinstance(self._source, _Borrowed):
            return self._source.used_by(owner)
        if owner not in self._by_owner:
            for process, loop in list(self._by_owner):
                if loop.is_closed():
                    self._by_owner.pop((process, loop), None)
            http = self._source()
            closer = _closing_with_the_loop(http, os.getpid())
            self._by_owner[owner] = http, closer
            await anext(closer)
        return self._by_owner[owner][0]

    async def close(self) -> None:
        if entry := self._by_owner.pop(_owner(), None):
            await entry[1].aclose()


def _owner() -> _Owner:
    return os.getpid(), asyncio.get_running_loop()


async def _closing_with_the_loop(http: httpx.AsyncClient, process: int) -> AsyncGenerator[None, None]:
    """`asyncio.run` finalises asynchronous generators before it closes its loop, and offers no other hook."""
    try:
        yield
    finally:
        if os.getpid() == process:
            await http.aclose()
