"""Converts the caller's arguments to a request's fields, or refuses them before anything is sent."""

import base64
import contextlib
import inspect
import io
import json
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Protocol

import httpx

from ._errors import Sn17Error


class Readable(Protocol):
    def read(self) -> bytes: ...


Image = bytes | bytearray | memoryview | str | os.PathLike[str] | httpx.URL | Readable

_URL_STARTS = ("https://", "http://", "data:")


def task_fields(prompt: str | None, image: Image | None, fields: dict[str, Any]) -> dict[str, Any]:
    body = dict(fields)
    if prompt is not None:
        if not isinstance(prompt, str):
            raise Sn17Error(f"`prompt` must be a string, not {type(prompt).__name__}: pass an image as `image`")
        body["prompt"] = prompt
    if image is not None:
        body["image"] = _encoded("image", image)
    if isinstance(views := body.get("views"), Mapping):
        # As in the API, a string in `views` is base64 or a URL.
        body["views"] = {
            view: value if isinstance(value, str) and value else _encoded(f"views[{view!r}]", value)
            for view, value in views.items()
        }
    return {name: json_value(name, value) for name, value in body.items()}


def json_value(name: str, value: object) -> Any:
    """The value as plain JSON data. NumPy's numbers and arrays become Python's."""
    try:
        return json.loads(json.dumps(value, default=_plain, allow_nan=False, ensure_ascii=False).encode())
    except (TypeError, ValueError) as error:
        raise Sn17Error(f"`{name}` cannot be sent as JSON: {error}") from None


def _plain(value: Any) -> Any:
    if not hasattr(value, "tolist"):
        raise TypeError(f"convert the {type(value).__name__} to a string, a number, a list or a dict")
    return value.tolist()


def _encoded(name: str, image: object) -> str:
    if isinstance(image, httpx.URL) or (isinstance(image, str) and image.startswith(_URL_STARTS)):
        return str(image)
    content = _content(name, image)
    if not content:
        raise Sn17Error(f"`{name}` is empty, or is a stream that was already read")
    return base64.b64encode(content).decode()


def _content(name: str, image: Any) -> bytes:
    try:
        if isinstance(image, str | os.PathLike):
            return Path(image).read_bytes() if image else b""
        if isinstance(image, io.TextIOBase):
            raise Sn17Error(f"`{name}` is a file in text mode: open it with 'rb'")
        if hasattr(image, "read") and not inspect.iscoroutinefunction(image.read):
            # A buffer that was just written is at its end, and so is the file of a repeated call.
            with contextlib.suppress(AttributeError, OSError):
                image.seek(0)
            image = image.read()
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or error
        raise Sn17Error(f"cannot read `{name}` from {str(image)[:200]!r}: {reason}") from None
    with contextlib.suppress(TypeError, ValueError), memoryview(image) as buffer:
        # An array of pixels is a buffer too, but has several bytes in each row.
        if buffer.nbytes == len(buffer):
            return buffer.tobytes()
    raise Sn17Error(
        f"`{name}` must be an image file's bytes, a path, a binary file or a URL, not {type(image).__name__}: "
        "save a decoded image to an `io.BytesIO` as PNG or JPEG first"
    )
