"""Tests the Python clients. Faults are injected between the client and the real network."""

import os
import time
import zlib
from unittest import TestCase

import httpx
import sn17

raises = TestCase().assertRaises
BUCKET = "http://bucket.invalid/file"


class Relay(httpx.HTTPTransport):
    """Records requests. `change` can replace a request's response, and gets the function that sends the request."""

    def __init__(self, change):
        super().__init__()
        self.change = change
        self.requests = []

    def handle_request(self, request):
        self.requests.append(request)
        return self.change(request, lambda: self.forward(request))

    def forward(self, request):
        response = super().handle_request(request)
        response.read()
        return response

    def client(self, **options):
        return sn17.Client(http=httpx.Client(transport=self), **options)


def lose_response(_, send):
    send()
    raise httpx.ReadError("the connection was reset")


def first(fault):
    faults = [fault]
    return lambda request, send: faults.pop()(request, send) if faults else send()


async def a_lost_response_creates_one_task(network):
    # A second task would exceed the quota.
    relay = Relay(first(lose_response))
    task = relay.client(key=network.new_key(daily=1)).submit("a red ball")
    assert len(relay.requests) == 2
    assert task.cancel().status == "cancelled"


async def the_error_after_a_lost_response_has_the_key_to_resume(network):
    key = network.new_key(daily=1)
    with raises(sn17.NetworkError) as caught:
        Relay(lose_response).client(key=key, retry_secs=0).submit("a red ball")
    sn17.Client(key=key).submit("a red ball", idempotency_key=caught.exception.idempotency_key).cancel()


async def an_interrupted_request_logs_the_key_to_resume(network):
    def interrupt(_, send):
        send()
        raise KeyboardInterrupt

    key = network.new_key(daily=1)
    with TestCase().assertLogs("sn17") as logs, raises(KeyboardInterrupt):
        Relay(interrupt).client(key=key).submit("a red ball")
    sn17.Client(key=key).submit("a red ball", idempotency_key=logs.records[0].args[0]).cancel()


async def a_slow_failure_of_a_proxy_is_retried(_):
    def time_out(*_):
        time.sleep(1.5)
        return httpx.Response(524)

    task = Relay(first(time_out)).client(retry_secs=1).submit("a red ball")
    sn17.Client().task(task.id).cancel()
    with raises(sn17.TaskFailedError):
        task.wait()
    assert task.status == "cancelled"


async def a_retry_waits_for_retry_after(_):
    start = time.monotonic()
    busy = first(lambda *_: httpx.Response(503, headers={"retry-after": "2"}))
    Relay(busy).client().submit("a red ball").cancel()
    assert time.monotonic() - start >= 2


async def a_refusal_has_the_servers_code_and_remedy(network):
    client = sn17.Client(key=network.new_key(daily=1), retry_secs=0)
    with raises(sn17.ApiError) as caught:
        client.submit("a red ball", results=0)
    assert (caught.exception.code, caught.exception.errors[0]["pointer"]) == ("invalid-field", "#/results")
    client.submit("a red ball").cancel()
    with raises(sn17.ApiError) as caught:
        client.submit("a blue ball")
    error = caught.exception
    assert (error.status, error.code, error.idempotency_key) == (429, "quota-exceeded", None)
    assert error.retry_after > 0 and error.detail in str(error)


async def a_redirect_is_not_followed(_):
    relay = Relay(lambda *_: httpx.Response(307, headers={"location": BUCKET}))
    with raises(sn17.ApiError):
        relay.client().task("any")
    assert len(relay.requests) == 1


async def a_timeout_leaves_the_task_open(_):
    async with sn17.AsyncClient() as client:
        with raises(sn17.WaitTimeoutError) as caught:
            await client.generate("a red ball", timeout=1)
        task = await client.task(caught.exception.task_id)
        assert task.status == "queued"
        with raises(sn17.TaskFailedError):
            await (await task.cancel()).wait()


async def a_timeout_ends_the_retries(_):
    with raises(sn17.WaitTimeoutError) as caught:
        Relay(lambda *_: httpx.Response(503)).client().generate("a red ball", timeout=1)
    assert caught.exception.idempotency_key


async def a_failed_task_says_why(_):
    with raises(sn17.TaskFailedError) as caught:
        sn17.Client().generate("a red ball", queue_secs=1)
    assert caught.exception.task["status"] == "failed" and "in time" in str(caught.exception)


async def a_wait_survives_a_dropped_connection(folder):
    relay = Relay(lambda _, send: send())
    task = relay.client().submit("a red ball")
    relay.change = first(lose_response)
    statuses = []
    path = task.wait(on_progress=lambda task: statuses.append(task["status"])).save(folder / "new/ball.glb")
    assert (statuses[0], statuses[-1]) == ("queued", "succeeded")
    assert b"KHR_gaussian_splatting" not in path.read_bytes() and path.read_bytes().startswith(b"glTF")
    assert b"KHR_gaussian_splatting" in task.download("splat.glb")
    path.chmod(0o600)
    (folder / "link.glb").symlink_to(path)
    task.save(folder / "link.glb", file="splat.glb")
    assert b"KHR_gaussian_splatting" in path.read_bytes() and path.stat().st_mode & 0o777 == 0o600
    for wrong_path, words in [(folder / "ball.fbx", "usdz"), (path / "ball.spz", "cannot write")]:
        with raises(sn17.Sn17Error) as caught:
            task.save(wrong_path)
        assert words in str(caught.exception) and caught.exception.task_id == task.id


async def a_signed_url_needs_no_key(_):
    task = sn17.Client().generate("a blue ball")
    url = task.signed_url("stl", expires_in=60, size=25)
    assert os.environ["SN17_KEY"] not in url
    assert httpx.get(url, follow_redirects=True, timeout=60).content == task.download("stl", size=25)
    assert httpx.get(url.replace("size=25", "size=26")).status_code == 403


async def a_link_gets_no_key_and_is_verified(_):
    task = sn17.Client().generate("a green ball")
    file = task.download("spz")
    for stored, direct_requests in [(file, 0), (file[::-1], 1)]:
        relay = Relay(linking(file, stored))
        assert relay.client().task(task.id).download("spz") == file
        [linked] = [request for request in relay.requests if request.url == BUCKET]
        assert os.environ["SN17_KEY"] not in str(linked.headers.raw)
        assert sum("direct" in request.url.params for request in relay.requests) == direct_requests


def linking(file, stored):
    def change(request, send):
        if request.url == BUCKET:
            return httpx.Response(200, content=stored)
        if "link" not in request.url.params:
            return send()
        link = {"url": BUCKET, "bytes": len(file), "crc32": zlib.crc32(file)}
        return httpx.Response(200, json=link, headers={"content-type": "application/vnd.sn17.link+json"})

    return change


WITHOUT_A_MINER = [
    a_lost_response_creates_one_task,
    the_error_after_a_lost_response_has_the_key_to_resume,
    an_interrupted_request_logs_the_key_to_resume,
    a_slow_failure_of_a_proxy_is_retried,
    a_retry_waits_for_retry_after,
    a_refusal_has_the_servers_code_and_remedy,
    a_redirect_is_not_followed,
    a_timeout_leaves_the_task_open,
    a_timeout_ends_the_retries,
    a_failed_task_says_why,
]
WITH_A_MINER = [a_wait_survives_a_dropped_connection, a_signed_url_needs_no_key, a_link_gets_no_key_and_is_verified]
