"""Times a list through sn17 beside a script that calls the same service directly.

The service is a mock of Meshy on loopback, which runs ten jobs at once and rejects an eleventh with status 429. Each
side has its own mock, with the same delays, and both sides run at the same time. The script fails if sn17 exceeds its
budget, pays twice or saves too few files. Memory is read from /proc, so the script needs Linux.
"""

import argparse
import json
import os
import random
import re
import struct
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

JOBS_MAX = 10
POLL_SECS = 1.0
SAMPLE_SECS = 0.2
# The most that sn17 may take, as a multiple of the direct script's time.
RATIO_MAX = 1.2
# Assumed response times of a real service. An instant mock hides requests that wait for each other.
START_DELAY_SECS = 1.0
POLL_DELAY_SECS = 0.2
DOWNLOAD_DELAY_SECS = 3.0


class Service(ThreadingHTTPServer):
    # With the default of five, ten simultaneous connections would wait for TCP's retransmission.
    request_queue_size = 4 * JOBS_MAX

    def __init__(self, port: int, mesh: bytes, secs: float, spread: float) -> None:
        super().__init__(("127.0.0.1", port), Routes)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.mesh, self.secs, self.spread = mesh, secs, spread
        self.job_ends: list[float] = []
        self.most_jobs = 0
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def start_job(self) -> int | None:
        """Returns the job's number, or None if too many jobs are running."""
        with self.lock:
            running = sum(end > time.monotonic() for end in self.job_ends)
            if running >= JOBS_MAX:
                return None
            number = len(self.job_ends)
            # Both sides get the same sequence of durations.
            factor = random.Random(number).uniform(1 - self.spread, 1 + self.spread)
            self.job_ends.append(time.monotonic() + self.secs * factor)
            self.most_jobs = max(self.most_jobs, running + 1)
            return number


class Routes(BaseHTTPRequestHandler):
    server: Service

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["content-length"]))
        number = self.server.start_job()
        if number is None:
            self.respond({"message": "NoMoreConcurrentTasks"}, 429)
        else:
            time.sleep(START_DELAY_SECS)
            self.respond({"id": f"job-{number}"})

    def do_GET(self) -> None:
        job = re.search(r"/job-(\d+)$", self.path)
        if job is not None:
            time.sleep(POLL_DELAY_SECS)
            self.respond_to_poll(int(job[1]))
        elif self.path.endswith(".glb"):
            time.sleep(DOWNLOAD_DELAY_SECS)
            self.respond(self.server.mesh)
        else:
            self.respond({"balance": 1000})

    def respond_to_poll(self, job: int) -> None:
        if time.monotonic() < self.server.job_ends[job]:
            self.respond({"status": "IN_PROGRESS"})
        else:
            self.respond({"status": "SUCCEEDED", "output": {"model_urls": {"glb": f"{self.server.url}/object.glb"}}})

    def respond(self, content: object, status: int = 200) -> None:
        body = content if isinstance(content, bytes) else json.dumps(content).encode()
        self.send_response(status)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def thin_mesh() -> bytes:
    """A GLB file of a thin tetrahedron, which takes almost no time to convert and render."""
    corners = struct.pack("<12f", 0, 0, 0, 1 / 64, 0, 0, 0, 1, 0, 0, 0, 1 / 64)
    triangles = struct.pack("<12H", 0, 2, 1, 0, 1, 3, 0, 3, 2, 1, 2, 3)
    buffer = corners + triangles
    bounds = {"min": [0, 0, 0], "max": [1 / 64, 1, 1 / 64]}
    scene = {
        "asset": {"version": "2.0"},
        "scene": 0,
        "scenes": [{"nodes": [0]}],
        "nodes": [{"mesh": 0}],
        "meshes": [{"primitives": [{"attributes": {"POSITION": 0}, "indices": 1}]}],
        "buffers": [{"byteLength": len(buffer)}],
        "bufferViews": [
            {"buffer": 0, "byteLength": len(corners)},
            {"buffer": 0, "byteOffset": len(corners), "byteLength": len(triangles)},
        ],
        "accessors": [
            {"bufferView": 0, "componentType": 5126, "count": 4, "type": "VEC3", **bounds},
            {"bufferView": 1, "componentType": 5123, "count": 12, "type": "SCALAR"},
        ],
    }
    text = json.dumps(scene).encode()
    text += b" " * (-len(text) % 4)
    chunks = struct.pack("<I4s", len(text), b"JSON") + text + struct.pack("<I4s", len(buffer), b"BIN") + buffer
    return struct.pack("<4s2I", b"glTF", 2, 12 + len(chunks)) + chunks


def fetch(url: str, body: bytes | None = None) -> bytes:
    with urllib.request.urlopen(url, body, timeout=60) as response:
        content: bytes = response.read()
    return content


def call_directly(service: Service, rows: int, concurrency: int, folder: Path) -> float:
    """Returns the seconds that all rows take."""

    def generate(row: int) -> None:
        job = json.loads(fetch(f"{service.url}/openapi/v2/text-to-3d", b"{}"))["id"]
        while (state := json.loads(fetch(f"{service.url}/openapi/v2/tasks/{job}")))["status"] != "SUCCEEDED":
            time.sleep(POLL_SECS)
        (folder / f"direct-{row}.glb").write_bytes(fetch(state["output"]["model_urls"]["glb"]))

    started = time.monotonic()
    with ThreadPoolExecutor(concurrency) as pool:
        list(pool.map(generate, range(rows)))
    return time.monotonic() - started


def peak_megabytes(pid: int) -> dict[int, int]:
    """The peak resident memory of a process and of each of its descendants."""
    try:
        peak = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())
        children = " ".join(file.read_text() for file in Path(f"/proc/{pid}/task").glob("*/children"))
    except OSError:
        return {}
    peaks = {pid: int(peak[1]) // 1000} if peak else {}
    for child in children.split():
        peaks |= peak_megabytes(int(child))
    return peaks


def run_make(command: list[str], folder: Path, environment: dict[str, str]) -> tuple[float, int, int]:
    """Returns the seconds, the peak memory of the command, and that of its largest child process."""
    started = time.monotonic()
    peaks: dict[int, int] = {}
    with subprocess.Popen(command, cwd=folder, env=environment, stdout=subprocess.DEVNULL) as make:
        while make.poll() is None:
            peaks |= peak_megabytes(make.pid)
            time.sleep(SAMPLE_SECS)
    if make.returncode != 0:
        print(f"sn17 make exited with code {make.returncode}")
    return time.monotonic() - started, peaks.pop(make.pid, 0), max(peaks.values(), default=0)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sn17", type=Path, help="the sn17 program")
    parser.add_argument("mesh", type=Path, nargs="?", help="the GLB file that every job returns")
    parser.add_argument("--simulate", action="store_true", help="simulate the scores; the mesh is then optional")
    parser.add_argument("--prompt", default="a prop", help="a prompt that describes the mesh")
    parser.add_argument("--rows", type=int, default=200)
    parser.add_argument("--secs", type=float, default=60, help="the mean duration of a job")
    parser.add_argument("--spread", type=float, default=0.25, help="the share by which durations vary")
    parser.add_argument("--concurrency", type=int, default=JOBS_MAX)
    parser.add_argument("--port", type=int, help="use the network in SN17_URL, whose generator calls this port")
    args = parser.parse_args()
    if args.mesh is None and not args.simulate:
        parser.error("real scores need a mesh: name a GLB file, or pass --simulate")
    if args.simulate and args.port is not None:
        parser.error("--simulate does not apply to the network in SN17_URL")
    return args


def main() -> None:
    args = parse_arguments()
    mesh = args.mesh.read_bytes() if args.mesh else thin_mesh()
    direct, service = (Service(port, mesh, args.secs, args.spread) for port in (0, args.port or 0))
    with tempfile.TemporaryDirectory() as name, ThreadPoolExecutor(1) as pool:
        folder = Path(name)
        lines = [f"prop{row},{args.prompt} {row}\n" for row in range(args.rows)]
        (folder / "props.csv").write_text("name,prompt\n" + "".join(lines))
        command = [str(args.sn17.resolve()), "make", "props.csv", "--yes", "--out", "props"]
        if args.port is None:
            command += ["--generator", f"meshy@{service.url}", "--data", "network"]
            command += ["--calls-per-day", str(2 * args.rows), "--concurrency", str(args.concurrency)]
        environment = {**os.environ, "MESHY_API_KEY": "made-up", "XDG_CONFIG_HOME": str(folder / "config")}
        if args.simulate:
            environment["SN17_SIMULATE"] = "true"
        direct_secs = pool.submit(call_directly, direct, args.rows, args.concurrency, folder)
        secs, own_peak, child_peak = run_make(command, folder, environment)
        files = len([file for file in (folder / "props").glob("*.glb") if ".rejected" not in file.name])
        print(f"direct: {direct_secs.result():.0f} s, {len(direct.job_ends)} paid calls")
        print(f"sn17: {secs:.0f} s, {len(service.job_ends)} paid calls, {files} files")
        ratio = secs / direct_secs.result()
        print(f"ratio: {ratio:.2f} (budget: {RATIO_MAX}), with up to {service.most_jobs} jobs at once")
        print(f"peak memory: {own_peak} MB in sn17, {child_peak} MB in its largest child process")
    if not files == len(service.job_ends) == args.rows:
        sys.exit("failed: each row must have one paid call and one file")
    if ratio > RATIO_MAX:
        sys.exit("failed: sn17 is over its budget")


if __name__ == "__main__":
    main()
