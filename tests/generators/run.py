"""Every preset against its real server or a stand-in, through the program that `SN17_BIN` names.

`SN17_GRADIO_4` names a Python with Gradio 4; this one has Gradio 6, Cog and the makers' clients.
"""

import json
import os
import pty
import shutil
import sys
import tempfile
import traceback
from pathlib import Path

import makers_clients
from rented import KEY, Fal, Meshy, Replicate, Tripo
from runner import Runner
from self_hosted import ComfyUi, Hunyuan3d, Nim, Pictures
from server import last_lines
from user import SN17, arrives_upright, assert_fails, free_port, make_files, page, running, sn17, until

HERE = Path(__file__).resolve().parent
FAL = "fal:tripo3d/triposplat"
# Each with its file, and its paid calls for one object.
RENTED = [
    (Fal, FAL, "splats.ply", 2),
    (Replicate, "replicate:firtoz/trellis", "splats.ply", 1),
    (Meshy, "meshy", "mesh.glb", 1),
    (Tripo, "tripo", "mesh.glb", 1),
]


def read(name: str) -> bytes:
    return Path(name).read_bytes()


def read_preset(name: str) -> str:
    return (HERE.parents[1] / "crates/generator/presets" / f"{name}.json").read_text()


def gradio(python: str) -> None:
    port = free_port()
    url = f"http://127.0.0.1:{port}"
    Path("session-ended").unlink(missing_ok=True)
    command = [python, str(HERE / "gradio_apps.py"), str(port), *map(os.path.abspath, ["splats.ply", "mesh.glb"])]
    with running(command, lambda: page(f"{url}/trellis/config")):
        for name in ["triposplat", "trellis", "trellis-text", "trellis2", "triposr", "hunyuan3d-2mv"]:
            assert arrives_upright(f"{name}:{url}/{name}"), name
        until(Path("session-ended").exists)
        assert_fails(f"triposplat:{url}/crashing", "failed in `generate`", "see its log")
        assert_fails(f"triposplat:{url}/refusing", "no object in the picture")
        assert_fails(f"triposplat:{url}/spent", "GPU quota is used up")
        assert_fails(f"trellis:{url}/trellis-text", "no function `image_to_3d`", "text_to_3d")
        # The preset of release 0.6.0 takes the splats.
        released = read_preset("trellis").replace("extract_glb", "extract_gaussian")
        Path("released.json").write_text(released)
        assert arrives_upright(f"preset:released.json@{url}/trellis")


def real_gradio_4() -> None:
    gradio(os.environ["SN17_GRADIO_4"])


def real_gradio_6() -> None:
    gradio(sys.executable)


def real_cog() -> None:
    port = free_port()
    url, path = f"http://127.0.0.1:{port}", f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    command = [sys.executable, "-m", "cog.server.http", "--host", "127.0.0.1"]
    variables = {"PORT": str(port), "PATH": path, "COG_PREDICT_TYPE_STUB": f"{HERE}/cog_model.py:Predictor"}
    with running(command, lambda: b"READY" in page(f"{url}/health-check"), **variables):
        assert arrives_upright(f"cog:{url}")
        Path("broken").touch()
        assert_fails(f"cog:{url}", "status `failed`", "out of memory")


def a_text_reaches_hunyuan3d_and_nim_as_a_picture() -> None:
    for kind, name, failure in [(Hunyuan3d, "hunyuan3d", "out of memory"), (Nim, "nim", "CONTENT_FILTERED")]:
        with kind(read("mesh.glb")) as server, Pictures(read("picture.png")) as pictures:
            generator = f"{name}:{server.url}"
            assert not arrives_upright(f"{generator} --up -y")
            for path in ["", "/v1/", "/v1/images/generations"]:
                assert arrives_upright(f"{generator} --image-server {pictures.url}{path}")
            assert all(words in pictures.requests[-1].json["prompt"] for words in ["a wooden chair", "whole", "plain"])
            server.failure, pictures.failure = failure, "refused by the safety system"
            assert_fails(generator, failure)
            assert_fails(f"{generator} --image-server {pictures.url}", "the image server", pictures.failure)


def comfyui_runs_the_workflow_of_its_user() -> None:
    load = {"class_type": "LoadImage", "inputs": {"image": "mine.png"}}
    text = {"class_type": "CLIPTextEncode", "inputs": {"text": '"{prompt}", {soft|hard} light'}}
    sampler = {"class_type": "KSampler", "inputs": {"seed": -1}}
    for name, graph in {"exported": [load, sampler], "text": [text], "wrong": [text, load]}.items():
        Path(f"{name}.json").write_text(json.dumps(dict(enumerate(graph))))
    with ComfyUi(read("mesh.glb")) as server:
        assert arrives_upright(f"comfyui:exported.json@{server.url}") and server.graph["1"]["inputs"]["seed"] >= 0
        assert arrives_upright(f"comfyui:text.json@{server.url}")
        assert server.graph["0"]["inputs"]["text"] == '"a wooden chair", {soft|hard} light'
        assert_fails(f"comfyui:wrong.json@{server.url}", "node 1 (LoadImage)", "no file mine.png")
        server.failure = "out of memory"
        assert_fails(f"comfyui:text.json@{server.url}", "KSampler: out of memory")
        server.crashes = True
        assert_fails(f"comfyui:text.json@{server.url}", "has lost the job")


def rented_generators_make_an_object_or_say_why_not() -> None:
    for kind, name, file, calls in RENTED:
        with kind(read(file)) as service:
            generator = f"{name}@{service.url}"
            assert f"{calls} paid call" in sn17(f"miner doctor --generator {generator}", code=1) and not service.jobs
            assert arrives_upright(generator) and len(service.jobs) == calls, name
            assert_fails(f"{generator} --calls-per-day {calls}", "daily limit")
            assert_fails(generator, "401", "check the key in", key="tsk_another-made-up-key")
            service.failure = "the prompt is filtered"
            assert_fails(generator, service.failure)
            service.is_held = True
            assert_fails(f"{generator} --timeout 5", "did not finish within 5 s")
            assert service.jobs[-1].is_cancelled == (kind not in (Meshy, Tripo))
            service.has_credit = False
            assert_fails(generator, "the balance is exhausted", "credit")
            assert len(service.jobs) == calls + 2, name


def the_doctor_asks_on_a_terminal() -> None:
    keyboard, terminal = pty.openpty()
    with Fal(read("splats.ply")) as fal:
        for typed, code, jobs in [(b"\n", 1, 0), (b"y\n", 0, 2)]:
            os.write(keyboard, typed)
            said = sn17(f"miner doctor --generator {FAL}@{fal.url}", code=code, stdin=terminal)
            assert "Continue? [y/N]" in said and len(fal.jobs) == jobs


def a_bench_pays_what_it_has_announced() -> None:
    Path("photos").mkdir()
    shutil.copy("picture.png", "photos")
    with Meshy(read("mesh.glb")) as meshy, Tripo(read("mesh.glb")) as tripo:
        line = f"bench --models synthetic --prompts photos --generator meshy@{meshy.url} --against tripo@{tripo.url}"
        assert "up to 2 paid calls" in sn17(line, code=1) and not meshy.jobs + tripo.jobs
        meshy.is_held = True
        with running([SN17, *line.split(), "--yes"], lambda: meshy.jobs and meshy.jobs[0].polls):
            pass
        meshy.is_held = False
        sn17(f"{line} --yes")
        assert (len(meshy.jobs), len(tripo.jobs)) == (1, 1)
    assert not any(KEY.encode() in file.read_bytes() for file in Path().glob("sn17*/**/*") if file.is_file())


TESTS = [
    *makers_clients.TESTS,
    real_gradio_4,
    real_gradio_6,
    real_cog,
    a_text_reaches_hunyuan3d_and_nim_as_a_picture,
    comfyui_runs_the_workflow_of_its_user,
    rented_generators_make_an_object_or_say_why_not,
    the_doctor_asks_on_a_terminal,
    a_bench_pays_what_it_has_announced,
]


def main() -> int:
    runner = Runner()
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        make_files()
        for test in (test for test in TESTS if all(word in test.__name__ for word in sys.argv[1:])):
            Path("servers.log").write_text("")
            try:
                test()
            except Exception:
                runner.fail(test.__name__, traceback.format_exc() + last_lines(Path("servers.log")))
            else:
                runner.succeed(test.__name__)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
