"""Tests what the Python clients do by themselves, against mock servers."""

import asyncio
import base64
import contextlib
import functools
import io
import json
import multiprocessing
import threading
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import TestCase, mock

import httpx
import numpy
import sn17

case = TestCase()
raises = case.assertRaises
KEY = "0f3a9c1e-marker-of-the-key"
IMAGE = b"\x89PNG of a ball"
ENCODED = base64.b64encode(IMAGE).decode()


class PortReporter(BaseHTTPRequestHandler):
    """Responds with a task whose name tells the request's connection."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = json.dumps({"id": "any", "status": "queued", "name": self.client_address[1]}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))


@contextlib.contextmanager
def port_reporter():
    with ThreadingHTTPServer(("127.0.0.1", 0), PortReporter) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def in_a_fork(function):
    """The function's result, or its error."""

    def run():
        try:
            sender.send(function())
        except sn17.Sn17Error as error:
            sender.send(error)

    receiver, sender = multiprocessing.Pipe(duplex=False)
    process = multiprocessing.get_context("fork").Process(target=run)
    process.start()
    sender.close()
    result = receiver.recv()
    process.join()
    return result


def client_of(respond, **options):
    return sn17.Client(
        "http://network.invalid", KEY, http=httpx.Client(transport=httpx.MockTransport(respond)), **options
    )


def problem(status, detail):
    return httpx.Response(status, json={"type": "/problems/any", "detail": detail})


@contextlib.contextmanager
def simulated_time():
    now = [0.0]
    with (
        mock.patch("time.monotonic", lambda: now[0]),
        mock.patch("time.sleep", lambda secs: now.append(now.pop() + secs)),
    ):
        yield


async def a_forked_process_opens_its_own_connection():
    def port_of(client):
        return client.task("any").data["name"]

    def port_of_child(client):
        with client:
            return port_of(client)

    with port_reporter() as url:
        for http in [None, functools.partial(httpx.Client, trust_env=False)]:
            with sn17.Client(url, KEY, http=http) as client:
                port = port_of(client)
                assert in_a_fork(functools.partial(port_of_child, client)) != port
                assert port_of(client) == port
        with httpx.Client() as http:
            client = sn17.Client(url, KEY, http=http)
            port_of(client)
            assert "pass a function" in str(in_a_fork(lambda: port_of(client)))


async def each_event_loop_opens_and_closes_its_own_connection():
    opened = []

    def open_http():
        opened.append(httpx.AsyncClient())
        return opened[-1]

    with port_reporter() as url:
        for client in [sn17.AsyncClient(url, KEY), sn17.AsyncClient(url, KEY, http=open_http)]:
            async with client:
                port = (await client.task("any")).data["name"]
                for _ in range(2):
                    assert (await asyncio.to_thread(asyncio.run, client.task("any"))).data["name"] != port
                assert (await client.task("any")).data["name"] == port
    assert [http.is_closed for http in opened] == [True] * 3


def body_of(*arguments, **fields):
    bodies = []

    def respond(request):
        bodies.append(json.loads(request.content))
        return httpx.Response(200 if len(bodies) > 1 else 503, json={"id": "any", "status": "queued"})

    with simulated_time(), case.assertLogs("sn17"):
        client_of(respond).submit(*arguments, **fields)
    assert bodies[0] == bodies[1]
    return bodies[0]


async def files_buffers_and_numpy_numbers_are_sent(folder):
    path = folder / "ball.png"
    path.write_bytes(IMAGE)
    written = io.BytesIO()
    written.write(IMAGE)
    with path.open("rb") as file:
        for image in [IMAGE, bytearray(IMAGE), numpy.frombuffer(IMAGE, "u1"), path, str(path), file, file, written]:
            assert body_of(image=image) == {"image": ENCODED}, image
    url = "https://images.invalid/ball.png"
    assert body_of(image=httpx.URL(url)) == {"image": url}
    views = body_of(views={"front": path, "left": IMAGE, "back": url, "right": ENCODED})["views"]
    assert views == {"front": ENCODED, "left": ENCODED, "back": url, "right": ENCODED}
    body = body_of("a ball", seed=numpy.int64(7), options={"scale": numpy.float32(0.5), "pbr": numpy.True_})
    assert body == {"prompt": "a ball", "seed": 7, "options": {"scale": 0.5, "pbr": True}}


async def a_bad_argument_is_named_before_anything_is_sent():
    closed = io.BytesIO(IMAGE)
    closed.close()
    images = [b"", "", io.BytesIO(), io.StringIO("text"), closed, "missing.png", 7, [IMAGE], numpy.ones((4, 4), "u1")]
    for name, value in [
        *(("image", image) for image in images),
        ("views", {"left": b""}),
        ("prompt", Path("ball.png")),
        ("prompt", "half of a pair: \ud83d"),
        ("seed", float("nan")),
        ("tags", {"a set"}),
    ]:
        with case.assertNoLogs("sn17"), raises(sn17.Sn17Error) as caught:
            client_of(case.fail).submit(**{"prompt": "a ball", name: value})
        assert f"`{name}" in str(caught.exception) and not caught.exception.idempotency_key, caught.exception


def task_with(originals, respond):
    """A task that has succeeded. Its polls get the entries of `originals` in turn, and `respond` gets file names."""

    def route(request):
        if "/results/" in request.url.path:
            name = request.url.path.rpartition("/")[2]
            return respond(name) or httpx.Response(200, content=f"{name} {request.url.params.get('height')}")
        original = originals.pop(0) if len(originals) > 1 else originals[0]
        results = [{"hotkey": "m", "pictures": {"front": "/v1/tasks/t/results/1/front.png"}}]
        task = {"id": "t", "status": "succeeded", "ended_at": "today", "results": results}
        return httpx.Response(200, json={**task, "originals": {"m": original} if original else {}})

    return client_of(route).task("t")


async def save_rebuilds_a_mesh_whose_source_is_of_no_use(folder):
    pending, ready = {"ready": False}, {"ready": True}
    for originals, refusal in [
        ([pending], None),
        ([pending, pending, None], None),
        ([ready], problem(404, "this result has no source mesh")),
        ([ready], problem(422, "the source mesh cannot be exported: it is damaged")),
    ]:
        task = task_with(originals, {"original.stl": refusal}.get)
        with simulated_time(), case.assertLogs("sn17") as logs:
            assert task.save(folder / "ball.stl", height=90).read_text() == "mesh.stl 90"
        assert "rebuilt from splats" in logs.output[0]
    with simulated_time(), case.assertNoLogs("sn17"):
        assert task_with([pending, pending, ready], {}.get).download("stl") == b"original.stl None"
    for file, refusal in [("original.stl", problem(404, "no source mesh")), ("stl", problem(422, "the mesh is flat"))]:
        with raises(sn17.ApiError):
            task_with([ready], {"original.stl": refusal}.get).download(file)


async def a_download_waits_an_hour_for_its_turn():
    busy = problem(503, "too many meshes are being made")
    responses = [None, problem(503, "an outage"), *[busy] * 30]
    with simulated_time(), case.assertLogs("sn17"):
        assert task_with([None], lambda _: responses.pop()).download() == b"mesh.glb None"
        with raises(sn17.ApiError):
            task_with([None], lambda _: busy).download()


async def the_key_is_in_no_repr_log_or_error():
    def cut_off(request):
        raise httpx.RemoteProtocolError(f"illegal header line: {request.headers['authorization']}")

    for respond in [cut_off, lambda request: problem(500, f"cannot forward {request.headers['authorization']}")]:
        client = client_of(respond)
        with simulated_time(), case.assertLogs(level="DEBUG") as logs:
            try:
                client.submit("a ball")
            except sn17.Sn17Error as error:
                report = traceback.TracebackException.from_exception(error, capture_locals=True)
                printed = [*report.format(), vars(error), vars(client), vars(client._api), *logs.output]
        assert "[API key]" in logs.output[-1] + logs.output[-2] and KEY not in str(printed), printed


WITHOUT_ARGUMENTS = [
    a_forked_process_opens_its_own_connection,
    each_event_loop_opens_and_closes_its_own_connection,
    a_bad_argument_is_named_before_anything_is_sent,
    a_download_waits_an_hour_for_its_turn,
    the_key_is_in_no_repr_log_or_error,
]
WITH_A_FOLDER = [files_buffers_and_numpy_numbers_are_sent, save_rebuilds_a_mesh_whose_source_is_of_no_use]
