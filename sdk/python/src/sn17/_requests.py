"""Requests and their retries, without I/O, so that both clients share one implementation."""

import email.utils
import json
import logging
import os
import random
import time
from collections.abc import Generator
from typing import Any, TypeVar

import httpx

from ._errors import ApiError, NetworkError, Sn17Error, WaitTimeoutError

T = TypeVar("T")
Flow = Generator[httpx.Request | float, Any, T]
"""Yields a request and receives its response or its `httpx.RequestError`, or yields the seconds to sleep."""

NO_DEADLINE = float("inf")

logger = logging.getLogger("sn17")

# The first request for a mesh converts the mesh, and sends nothing meanwhile.
_SILENCE_SECS_MAX = 120
_CONNECT_SECS_MAX = 10
# A long poll that ends at the caller's deadline needs this much more time for its response.
_GRACE_SECS = 2
# Cloudflare reports an unreachable origin as 520 to 524.
_RETRIED_STATUSES = {408, 429, 500, 502, 503, 504, 520, 521, 522, 523, 524}
_FIRST_DELAY_SECS = 0.5
_DELAY_SECS_MAX = 30
# A network that has never responded probably has a wrong URL, and status 500 rarely goes away.
_FEW_ATTEMPTS = 3
# A network converts one mesh at a time, so many downloads at once wait for longer than an outage is retried.
_MESH_QUEUE_SECS = 3600
# A shorter key is a placeholder, and may be an ordinary word of a message.
_SECRET_CHARS_MIN = 8


def deadline_after(secs: float | None) -> float:
    return NO_DEADLINE if secs is None else time.monotonic() + secs


def new_request(method: str, url: str, deadline: float = NO_DEADLINE, **arguments: Any) -> httpx.Request:
    secs = min(_SILENCE_SECS_MAX, max(0, deadline - time.monotonic()) + _GRACE_SECS)
    timeout = httpx.Timeout(secs, connect=min(secs, _CONNECT_SECS_MAX))
    return httpx.Request(method, url, extensions={"timeout": timeout.as_dict()}, **arguments)


class _Key:
    """Keeps the API key out of the variables that debuggers and error reports print."""

    __slots__ = ("_text",)

    def __init__(self, text: str) -> None:
        if not (text.isascii() and text.isprintable()):
            raise Sn17Error("the API key has invalid characters: copy the key again")
        self._text = text

    def headers(self) -> httpx.Headers:
        return httpx.Headers({"authorization": f"Bearer {self._text}"})

    def removed_from(self, message: str) -> str:
        """A proxy may quote the request."""
        return message.replace(self._text, "[API key]") if len(self._text) >= _SECRET_CHARS_MIN else message


class Api:
    """Sends the API key only to the network's own URL."""

    def __init__(self, url: str | None, key: str | None, retry_secs: float) -> None:
        self._url = _setting(url, "SN17_URL", "url").rstrip("/")
        self._key = _Key(_setting(key, "SN17_KEY", "key"))
        if not _is_base_url(self._url):
            raise Sn17Error("the network's URL must look like https://HOST[:PORT], without a password or a query")
        self._retry_secs = retry_secs
        self._has_responded = False

    def call(
        self,
        method: str,
        path: str,
        *,
        params: dict[str, Any] | None = None,
        body: dict[str, Any] | None = None,
        idempotency_key: str | None = None,
        deadline: float = NO_DEADLINE,
    ) -> Flow[httpx.Response]:
        """Returns a successful response. Every request of this package is safe to repeat."""
        headers = self._key.headers()
        if idempotency_key:
            headers["idempotency-key"] = idempotency_key
        retry_until = NO_DEADLINE
        queue_until = deadline_after(max(self._retry_secs, _MESH_QUEUE_SECS))
        attempts = 0
        may_have_arrived = False
        while True:
            outcome = yield new_request(method, self._url + path, deadline, params=params, json=body, headers=headers)
            attempts += 1
            self._has_responded |= isinstance(outcome, httpx.Response)
            error = self._error_of(outcome)
            if error is None:
                return outcome  # type: ignore[no-any-return]
            # The time for retries starts at the first failure, which may itself have taken minutes.
            is_queued = self._retry_secs > 0 and _is_mesh_queue_full(error)
            retry_until = NO_DEADLINE if is_queued else min(retry_until, deadline_after(self._retry_secs))
            may_have_arrived |= _may_have_had_an_effect(outcome)
            delay = self._retry_delay(error, attempts)
            resume_with = idempotency_key if may_have_arrived else None
            if delay is None or time.monotonic() + delay > (queue_until if is_queued else retry_until):
                error.idempotency_key = resume_with
                raise error
            if time.monotonic() + delay > deadline:
                timeout = WaitTimeoutError(f"the timeout leaves no time for a retry: {error}")
                timeout.idempotency_key = resume_with
                raise timeout from error
            logger.warning("%s; retrying in %.0f s", error, delay)
            yield delay

    def _error_of(self, outcome: httpx.Response | httpx.RequestError) -> Sn17Error | None:
        if isinstance(outcome, httpx.RequestError):
            host = httpx.URL(self._url).netloc.decode()
            if (reason := self._key.removed_from(str(outcome))) != str(outcome):
                outcome.args, outcome.__cause__ = (reason,), None
            error = NetworkError(f"no response from {host}: {reason or type(outcome).__name__}")
            error.__cause__ = outcome
            return error
        if not outcome.is_success:
            return _api_error(outcome, self._key)
        # A Lambda function URL renames the header, so httpx cannot notice that a streamed response was cut off.
        length = outcome.headers.get("x-amzn-remapped-content-length")
        if length and "content-encoding" not in outcome.headers and length != str(len(outcome.content)):
            return NetworkError("the response was cut off")
        return None

    def _retry_delay(self, error: Sn17Error, attempts: int) -> float | None:
        backoff: float = min(_FIRST_DELAY_SECS * 2 ** min(attempts - 1, 10), _DELAY_SECS_MAX) * random.uniform(1, 1.5)
        if not isinstance(error, ApiError):
            return backoff if self._has_responded or attempts < _FEW_ATTEMPTS else None
        if error.status not in _RETRIED_STATUSES or (error.status == 500 and attempts >= _FEW_ATTEMPTS):
            return None
        return max(backoff, error.retry_after or 0)


def _setting(value: str | None, variable: str, parameter: str) -> str:
    value = (os.environ.get(variable, "") if value is None else value).strip()
    if not value:
        raise Sn17Error(f"set {variable}, or pass `{parameter}`; the network's operator can give you the value")
    return value


def _is_base_url(text: str) -> bool:
    try:
        url = httpx.URL(text)
    except httpx.InvalidURL:
        return False
    return url.scheme in ("http", "https") and bool(url.host) and not (url.userinfo or url.query or url.fragment)


def _may_have_had_an_effect(outcome: httpx.Response | httpx.RequestError) -> bool:
    if isinstance(outcome, httpx.Response):
        return not outcome.is_redirect and not outcome.is_client_error
    return not isinstance(outcome, httpx.ConnectError | httpx.ConnectTimeout)


def json_of(response: httpx.Response) -> dict[str, Any]:
    """The body's JSON object, or an empty object."""
    try:
        body = response.json()
    except ValueError:
        return {}
    return body if isinstance(body, dict) else {}


def _is_mesh_queue_full(error: Sn17Error) -> bool:
    """The problem's type is that of every 503, so only the text tells."""
    return isinstance(error, ApiError) and error.status == 503 and error.detail.startswith("too many meshes")


def _api_error(response: httpx.Response, key: _Key) -> ApiError:
    problem = json.loads(key.removed_from(json.dumps(json_of(response))))
    _, is_ours, code = str(problem.get("type")).partition("/problems/")
    if is_ours:
        detail = str(problem.get("detail"))
    else:
        code = "http-error"
        detail = f"the server responded with status {response.status_code}: {_remedy(response)}"
    error = ApiError(f"{code}: {detail}")
    error.status = response.status_code
    error.code = code
    error.detail = detail
    error.errors = problem.get("errors", []) if is_ours else []
    error.retry_after = _retry_after(response.headers.get("retry-after", ""))
    return error


def _remedy(response: httpx.Response) -> str:
    if response.is_server_error:
        return "the network is unavailable, so try again later"
    return "use the URL that it redirects to" if response.is_redirect else "check the network's URL"


def _retry_after(header: str) -> float | None:
    if header.isdecimal():
        return float(header)
    date = email.utils.parsedate_tz(header)
    return max(0.0, email.utils.mktime_tz(date) - time.time()) if date else None
