"""The views of a scene by gsplat, whose rasteriser the original network uses, or by the same steps in PyTorch where
gsplat is missing or does not build.

Reads lines of JSON: first the cameras and the scenes' files, answered with what draws; then numbers of scenes, each
answered with the milliseconds from the file's content in memory to 8-bit pixels in memory, and with these pixels.
"""

import json
import sys
import time

try:
    import numpy as np
    import torch
except ImportError as error:
    sys.exit(str(error))

TILE = 16
# Splats of a tile that are blended in one step of PyTorch.
STEP = 32


def gsplat_views(scene, cameras):
    """One call, as the original makes it."""
    from gsplat import rasterization

    means, covariances, opacities, colors = scene
    poses = torch.eye(4).repeat(len(cameras), 1, 1)
    lenses = torch.eye(3).repeat(len(cameras), 1, 1)
    for number, camera in enumerate(cameras):
        poses[number, :3] = torch.tensor(camera["world_to_camera"])
        lenses[number, 0, 0] = lenses[number, 1, 1] = camera["focal_px"]
        lenses[number, 0, 2] = lenses[number, 1, 2] = camera["principal_px"]
    size, device = cameras[0]["size_px"], means.device
    pictures, _, _ = rasterization(
        means, None, None, opacities, colors, poses.to(device), lenses.to(device), size, size,
        near_plane=cameras[0]["near"], far_plane=cameras[0]["far"], covars=covariances,
        backgrounds=torch.ones(len(cameras), 3, device=device),
    )
    return pictures


def torch_views(scene, cameras):
    """gsplat's steps and constants (version 1.5.3), one view after the other."""
    return torch.stack([torch_view(*scene, camera) for camera in cameras])


def torch_view(means, covariances, opacities, colors, camera):
    size, focal, principal = camera["size_px"], camera["focal_px"], camera["principal_px"]
    pose = torch.tensor(camera["world_to_camera"], device=means.device)
    turn = pose[:, :3]
    at = means @ turn.T + pose[:, 3]
    seen = (at[:, 2] > camera["near"]) & (at[:, 2] < camera["far"]) & (opacities >= 1 / 255)
    order = seen.nonzero()[:, 0]
    order = order[torch.argsort(at[order, 2], stable=True)]
    at, opacities, colors = at[order], opacities[order], colors[order]

    # The projection is taken as linear around the centre of a splat, which counts as no farther outside than this.
    x, y, z = at.unbind(1)
    margin = 0.3 * 0.5 * size / focal
    low, high = -(principal / focal + margin), (size - principal) / focal + margin
    slope = torch.zeros(len(at), 2, 3, device=at.device)
    slope[:, 0, 0] = slope[:, 1, 1] = focal / z
    slope[:, 0, 2] = -focal * (x / z).clamp(low, high) / z
    slope[:, 1, 2] = -focal * (y / z).clamp(low, high) / z
    slope = slope @ turn
    flat = slope @ covariances[order] @ slope.transpose(1, 2) + 0.3 * torch.eye(2, device=at.device)
    inverse = torch.linalg.inv(flat)
    center = at[:, :2] * (focal / z)[:, None] + principal
    reach = (2 * torch.log(255 * opacities)).sqrt().clamp(max=3.33)[:, None]
    radius = (reach * torch.diagonal(flat, dim1=1, dim2=2).sqrt()).ceil()

    # Every pair of a splat and a tile that it reaches, by tiles, and by depth within each.
    across = -(-size // TILE)
    first = ((center - radius) / TILE).floor().clamp(0, across).long()
    count = ((center + radius) / TILE).ceil().clamp(0, across).long() - first
    pairs = count.prod(1)
    splat = torch.repeat_interleave(torch.arange(len(at), device=at.device), pairs)
    place = torch.arange(len(splat), device=at.device) - (pairs.cumsum(0) - pairs)[splat]
    column, row = first[splat, 0] + place % count[splat, 0], first[splat, 1] + place // count[splat, 0]
    tile, by_tile = torch.sort(row * across + column, stable=True)
    splat = splat[by_tile]
    length = torch.bincount(tile, minlength=across * across)
    start = length.cumsum(0) - length

    inside = torch.arange(TILE, device=at.device) + 0.5
    corner = torch.arange(across, device=at.device) * TILE
    pixel_y = (corner[:, None, None, None] + inside[:, None]).expand(across, across, TILE, TILE)
    pixel_x = (corner[:, None, None] + inside).expand(across, across, TILE, TILE)
    pixels = torch.stack([pixel_x, pixel_y], -1).reshape(across * across, 1, TILE * TILE, 2)
    picture = torch.zeros(across * across, TILE * TILE, 3, device=at.device)
    light = torch.ones(across * across, TILE * TILE, device=at.device)
    is_open = torch.ones_like(light, dtype=torch.bool)
    for step in range(0, int(length.max()), STEP):
        tiles = ((length > step) & is_open.any(1)).nonzero()[:, 0]
        if len(tiles) == 0:
            break
        number = step + torch.arange(STEP, device=at.device)
        is_there = number < length[tiles, None]
        listed = splat[(start[tiles, None] + number).clamp(max=len(splat) - 1)]
        offset = pixels[tiles] - center[listed][:, :, None]
        form = inverse[listed][:, :, None]
        sigma = 0.5 * (form[..., 0, 0] * offset[..., 0] ** 2 + form[..., 1, 1] * offset[..., 1] ** 2)
        sigma = sigma + form[..., 0, 1] * offset[..., 0] * offset[..., 1]
        alpha = (opacities[listed][:, :, None] * torch.exp(-sigma)).clamp(max=0.999)
        alpha = alpha * ((alpha >= 1 / 255) & (sigma >= 0) & is_there[:, :, None])
        behind = light[tiles, None] * torch.cumprod(1 - alpha, 1)
        # The splat that would leave no light is not drawn, nor is any behind it.
        is_drawn = (behind > 1e-4) & is_open[tiles, None]
        before = torch.cat([light[tiles, None], behind[:, :-1]], 1)
        picture[tiles] += torch.einsum("tsp,tsc->tpc", alpha * before * is_drawn, colors[listed])
        light[tiles] = torch.minimum(light[tiles], torch.where(is_drawn, behind, 1.0).amin(1))
        is_open[tiles] &= is_drawn[:, -1]
    picture = (picture + light[:, :, None]).view(across, across, TILE, TILE, 3).transpose(1, 2)
    return picture.reshape(across * TILE, across * TILE, 3)[:size, :size]


def load(path):
    """Mean (3), covariance (6: the upper triangle), opacity and colour (3) of each Gaussian."""
    values = torch.from_numpy(np.fromfile(path, dtype="<f4").reshape(-1, 13))
    covariances = values[:, [3, 4, 5, 4, 6, 7, 5, 7, 8]].reshape(-1, 3, 3)
    return values[:, :3].contiguous(), covariances, values[:, 9].contiguous(), values[:, 10:].contiguous()


def run(views, scene, cameras, device):
    scene = [tensor.to(device) for tensor in scene]
    return (views(scene, cameras).clamp(0, 1) * 255).to(torch.uint8).cpu().numpy()


def choose(cameras, scene, device):
    """The way to draw, and its name."""
    name = torch.cuda.get_device_name() if device == "cuda" else "the processor"
    try:
        import gsplat

        run(gsplat_views, scene, cameras, device)
        return gsplat_views, f"gsplat {gsplat.__version__} on {name}"
    except Exception as error:  # It is compiled on first use, and whatever goes wrong there comes in any form.
        print(f"gsplat does not draw: {error!r}", file=sys.stderr)
        return torch_views, f"the same steps in PyTorch {torch.__version__} on {name}, since gsplat does not run there"


def main():
    device = "cuda" if torch.cuda.is_available() else "cpu"
    request = json.loads(sys.stdin.readline())
    scenes = [load(path) for path in request["scenes"]]
    views, name = choose(request["cameras"], scenes[0], device)
    print(json.dumps(name), flush=True)
    for line in sys.stdin:
        begun = time.perf_counter()
        pixels = run(views, scenes[int(line)], request["cameras"], device)
        print(1000 * (time.perf_counter() - begun), flush=True)
        sys.stdout.buffer.write(pixels.tobytes())
        sys.stdout.buffer.flush()


with torch.inference_mode():
    main()
