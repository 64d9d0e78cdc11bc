"""Prints `lpips_values.json`: the distances that the authors' package `lpips` computes for the test images.

    pip install lpips==0.1.4
    python lpips_values.py VGG > lpips_values.json

VGG is `model.safetensors` from `timm/vgg16.tv_in1k`, or `vgg16-convolutions.bin` from sn17's cache.
"""

import json
import sys
from pathlib import Path

import lpips
import torch

VIEW_PX = 518
SIDE_PX = 32
# `tests/it/open/lpips.rs` draws the same images. Number 0 is blank.
IMAGES = [1, 2, 2, 3, 4, 5, 0]


def image(number: int) -> torch.Tensor:
    """A patterned disc on white, as floats of 0 to 1 [3, height, width]."""
    channel, y, x = torch.meshgrid(torch.arange(3), torch.arange(VIEW_PX), torch.arange(VIEW_PX), indexing="ij")
    is_inside = (x - 200 - 15 * number) ** 2 + (y - 250) ** 2 < (40 * number) ** 2
    square = (x // (9 * number + 1) + y // 23) % 2
    colour = (x * (channel + number) // 5 + y * (3 - channel) // 4 + 90 * square) % 256
    return torch.where(is_inside, colour, 255) / 255


def convolutions(path: Path) -> dict[str, torch.Tensor]:
    """The weights by their names in torchvision's `vgg16().features`. The file may be partial."""
    data = bytearray(path.read_bytes())
    start = 8 + int.from_bytes(data[:8], "little")
    weights = {}
    for name, entry in json.loads(data[8:start]).items():
        if name.startswith("features."):
            first, end = entry["data_offsets"]
            floats = torch.frombuffer(data[start + first : start + end], dtype=torch.float32)
            weights[name.removeprefix("features.")] = floats.reshape(entry["shape"])
    return weights


def main() -> None:
    # `pnet_rand` only keeps torchvision from downloading the backbone, whose weights are all replaced.
    metric = lpips.LPIPS(net="vgg", version="0.1", pnet_rand=True, verbose=False)
    weights = convolutions(Path(sys.argv[1]))
    metric.net.load_state_dict({name: weights[name.split(".", 1)[1]] for name in metric.net.state_dict()})
    views = torch.stack([image(number) for number in IMAGES])
    small = torch.nn.functional.interpolate(views, size=SIDE_PX, mode="bicubic", antialias=True).clamp(0, 1)
    with torch.no_grad():
        distances = metric(small, small.roll(-1, 0), normalize=True).flatten().tolist()
    print(json.dumps({"images": IMAGES, "distances_to_next": [round(distance, 6) for distance in distances]}))


if __name__ == "__main__":
    main()
