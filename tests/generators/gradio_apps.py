"""Real Gradio, with the functions and inputs of the generators' apps around files that are ready.

Arguments: the port, a splat PLY and a GLB. Each app is mounted under its preset's name.
"""

import sys
from pathlib import Path

import gradio as gr
import uvicorn
from fastapi import FastAPI
from PIL.Image import Image

PORT, SPLATS, MESH = sys.argv[1:]
CUTOUT = (64, 64)
sessions: set[str] = set()


def start_session(request: gr.Request) -> None:
    sessions.add(request.session_hash)


def end_session(request: gr.Request) -> None:
    Path("session-ended").write_text(request.session_hash)


def sliders(count: int) -> list[gr.Slider]:
    return [gr.Slider(1, 50, value=12) for _ in range(count)]


def seed() -> gr.Slider:
    return gr.Slider(0, 2**31 - 1, step=1)


def cut_out(image: Image, *_: object) -> Image:
    return image.resize(CUTOUT)


def make(request: gr.Request, prompt: Image | str, *settings: object) -> str:
    assert request.session_hash in sessions and settings[-1] == 12
    assert prompt if isinstance(prompt, str) else prompt.size == CUTOUT
    return "latent"


def trellis(name: str) -> None:
    image, latent = gr.Image(type="pil", format="png"), gr.State()
    inputs = {
        "trellis": [image, gr.Gallery(type="pil"), gr.State(False), seed(), *sliders(5)],
        "trellis-text": [gr.Textbox(), seed(), *sliders(4)],
        "trellis2": [image, seed(), gr.Radio(["512", "1024"]), *sliders(12)],
    }
    image.upload(cut_out, image, image, api_name="preprocess_image")
    gr.Button().click(make, inputs[name], latent, api_name="text_to_3d" if "text" in name else "image_to_3d")
    add_extraction("extract_glb", MESH, [latent, *sliders(2)])
    if name != "trellis2":
        add_extraction("extract_gaussian", SPLATS, [latent])


def add_extraction(function: str, file: str, inputs: list[object]) -> None:
    outputs = [gr.Model3D(), gr.DownloadButton()]
    gr.Button().click(lambda made, *_: {"latent": (file, file)}[made], inputs, outputs, api_name=function)


def triposr(_: str) -> None:
    cutout = gr.Image(type="pil")
    gr.Button().click(cut_out, [gr.Image(type="pil"), gr.Checkbox(), *sliders(1)], cutout, api_name="preprocess")
    gr.Button().click(
        lambda image, _: {CUTOUT: MESH}[image.size], [cutout, *sliders(1)], gr.Model3D(), api_name="generate"
    )


def triposplat(name: str) -> None:
    def generate(image: Image, *settings: object) -> tuple[object, ...]:
        assert name != "crashing" and settings[-1] == "ply"
        if name == "refusing":
            raise gr.Error("no object in the picture")
        if name == "spent":
            raise gr.Error("You have exceeded your free GPU quota (60s requested vs. 3s left). Try again in 2:00:00")
        return image, "<p>a viewer</p>", gr.update(value=SPLATS, interactive=True)

    inputs = [gr.Image(type="pil"), seed(), *sliders(3), gr.Dropdown(["ply", "splat"], value="ply")]
    gr.Button().click(generate, inputs, [gr.Image(), gr.HTML(), gr.DownloadButton()])


def hunyuan3d_2mv(_: str) -> None:
    def generation_all(_caption: str, _image: None, front: Image, *rest: object) -> tuple[object, ...]:
        back, left, right, steps, *_others, randomizes_seed = rest
        assert front and (back, left, right, steps, randomizes_seed) == (None, None, None, 12, False)
        return gr.update(value=SPLATS), gr.update(value=MESH)

    images = [gr.Image(type="pil") for _view in range(5)]
    settings = [*sliders(2), gr.Slider(0, 1e7, step=1), *sliders(1), gr.Checkbox(), *sliders(1), gr.Checkbox(True)]
    gr.Button().click(generation_all, [gr.Textbox(), *images, *settings], [gr.File(), gr.File()])


server = FastAPI()
for build, names in [
    (trellis, "trellis trellis-text trellis2"),
    (triposr, "triposr"),
    (triposplat, "triposplat crashing refusing spent"),
    (hunyuan3d_2mv, "hunyuan3d-2mv"),
]:
    for name in names.split():
        with gr.Blocks(analytics_enabled=False) as app:
            build(name)
            app.load(start_session)
            app.unload(end_session)
        gr.mount_gradio_app(server, app, f"/{name}", show_error=False)
uvicorn.run(server, host="127.0.0.1", port=int(PORT), log_level="warning", timeout_graceful_shutdown=1)
