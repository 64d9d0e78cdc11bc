"""Chooses, downloads and signs for the files of results."""

import contextlib
import os
import shutil
import time
import uuid
import zlib
from pathlib import Path
from typing import Any
from urllib.parse import quote

import httpx

from ._arguments import json_value
from ._errors import ApiError, NetworkError, Sn17Error
from ._requests import Api, Flow, json_of, logger, new_request
from ._tasks import fetch, logging_interruption, naming_task, succeeded, task_path
from ._types import TaskBody

_MESH_FORMATS = ["glb", "obj", "stl", "3mf", "usdz", "zip"]
_OTHER_FORMATS = {
    "spz": "splat.v2.spz",
    "ply": "splat.ply",
    "sog": "splat.sog",
    "splat": "splat.splat",
    "png": "grid.png",
    "webp": "turntable.webp",
}
_LINK_MEDIA_TYPE = "application/vnd.sn17.link+json"
_SOURCE_MESH_WAIT_SECS = 300
_SOURCE_MESH_POLL_SECS = 2.0
_REBUILT = "the mesh of task %s is rebuilt from splats: %s"


def download(api: Api, task: TaskBody, file: str, result: int, options: dict[str, Any]) -> Flow[bytes]:
    with naming_task(task["id"]), logging_interruption("the download from task %s was interrupted", task["id"]):
        path = yield from _path_of(api, task, file, result)
        try:
            return (yield from _content(api, path, _query_of(options)))
        except ApiError as error:
            if not (path.endswith(f"/original.{file}") and _is_cured_by_a_rebuild(error)):
                raise
            logger.warning(_REBUILT, task["id"], error.detail)
        rebuilt = f"{path.rpartition('/')[0]}/mesh.{file}"
        return (yield from _content(api, rebuilt, _query_of(options)))


def _is_cured_by_a_rebuild(error: ApiError) -> bool:
    """Whether the source mesh is gone or cannot be exported. A rebuild cannot give a flat object a height."""
    return error.status == 404 or (error.status == 422 and not error.errors and "is flat" not in error.detail)


def signed_url(api: Api, task: TaskBody, file: str, result: int, expires_in: int, options: dict[str, Any]) -> Flow[str]:
    with naming_task(task["id"]):
        expires_in = json_value("expires_in", expires_in)
        path = yield from _path_of(api, task, file, result)
        body = {"file": str(httpx.URL(path, params=_query_of(options))), "expires_in": expires_in}
        url = json_of((yield from api.call("POST", "/v1/signed-urls", body=body))).get("url")
        if not isinstance(url, str):
            raise NetworkError("the response has no signed URL: check the network's URL")
        return url


def _path_of(api: Api, task: TaskBody, file: str, result: int) -> Flow[str]:
    """`file` is a format such as `glb`, or a file name of the API such as `splat.glb`."""
    if "." not in file and file not in _MESH_FORMATS and file not in _OTHER_FORMATS:
        raise Sn17Error(f"`{file}` is not a format: use {', '.join([*_MESH_FORMATS, *_OTHER_FORMATS])}")
    if not task.get("ended_at"):
        task = yield from fetch(api, task["id"])
    if not task.get("ended_at"):
        raise Sn17Error(f"the task is still {task['status']}: call `wait` first")
    results = succeeded(task)["results"]
    if not 0 <= result < len(results):
        raise Sn17Error(f"`result` must be from 0 to {len(results) - 1}")
    if file in _MESH_FORMATS:
        has_source = yield from _has_source_mesh(api, task, results[result]["hotkey"])
        file = f"original.{file}" if has_source else f"mesh.{file}"
    number = results[result]["pictures"]["front"].split("/")[-2]
    return f"{task_path(task['id'])}/results/{number}/{quote(_OTHER_FORMATS.get(file, file), safe='')}"


def _query_of(options: dict[str, Any]) -> dict[str, Any]:
    return {name: int(value) if isinstance(value, bool) else value for name, value in options.items()}


def format_of(path: Path) -> str:
    return path.suffix.removeprefix(".").lower()


def write(path: Path, content: bytes, task_id: str) -> None:
    """Replaces the file in one step, so that a failure leaves an earlier file whole. A pipe is written directly."""
    target = Path(os.path.realpath(path))
    partial = target.parent / f".{uuid.uuid4().hex}.partial"
    try:
        if path.exists() and not path.is_file():
            path.write_bytes(content)
            return
        target.parent.mkdir(parents=True, exist_ok=True)
        partial.write_bytes(content)
        if target.exists():
            shutil.copymode(target, partial)
        os.replace(partial, target)
    except OSError as error:
        with naming_task(task_id):
            raise Sn17Error(f"cannot write {path}: {error.strerror}") from error
    finally:
        with contextlib.suppress(OSError):
            partial.unlink()


def _has_source_mesh(api: Api, task: TaskBody, hotkey: str) -> Flow[bool]:
    """A generator's own mesh arrives after its result. It may be rejected, or never arrive."""
    deadline = time.monotonic() + _SOURCE_MESH_WAIT_SECS
    original = announced = task.get("originals", {}).get(hotkey)
    while original and not original["ready"] and time.monotonic() < deadline:
        yield _SOURCE_MESH_POLL_SECS
        original = (yield from fetch(api, task["id"])).get("originals", {}).get(hotkey)
    is_ready = original is not None and original["ready"]
    if announced and not is_ready:
        logger.warning(_REBUILT, task["id"], "the source mesh has not arrived")
    return is_ready


def _content(api: Api, path: str, query: dict[str, Any]) -> Flow[bytes]:
    response = yield from api.call("GET", path, params={**query, "link": 1})
    for warning in response.headers.get_list("x-sn17-warning"):
        logger.warning("%s", warning)
    if not response.headers.get("content-type", "").startswith(_LINK_MEDIA_TYPE):
        return response.content
    link = json_of(response)
    # The link leads to another host, so this request has no API key.
    linked = yield new_request("GET", link["url"])
    if isinstance(linked, httpx.Response) and linked.is_success and _matches(linked.content, link):
        return linked.content
    return (yield from api.call("GET", path, params={**query, "direct": 1})).content


def _matches(content: bytes, link: dict[str, Any]) -> bool:
    return len(content) == link["bytes"] and link.get("crc32") in (None, zlib.crc32(content))
