"""Images that are pushed through ECR's API. ministack checks neither parts, digests nor what a manifest names."""

import base64
import hashlib
import json
from collections import defaultdict
from typing import Any

from ministack.core.responses import error_response_json
from ministack.services import ecr

Request = dict[str, Any]

published_part = ecr._upload_layer_part
published_complete = ecr._complete_layer_upload
published_put = ecr._put_image

uploads: defaultdict[str, bytes] = defaultdict(bytes)
# The sizes of layers, by repository and digest.
layers: dict[tuple[str, str], int] = {}


def install() -> None:
    ecr._upload_layer_part, ecr._complete_layer_upload, ecr._put_image = upload_part, complete, put_image


def upload_part(request: Request) -> Any:
    part, before = base64.b64decode(request["layerPartBlob"]), len(uploads[request["uploadId"]])
    if (request["partFirstByte"], request["partLastByte"]) != (before, before + len(part) - 1):
        return error_response_json("InvalidLayerPartException", "The part does not follow the last one", 400)
    uploads[request["uploadId"]] += part
    return published_part(request)


def complete(request: Request) -> Any:
    layer = uploads.pop(request["uploadId"], b"")
    digest = f"sha256:{hashlib.sha256(layer).hexdigest()}"
    if request["layerDigests"] != [digest]:
        return error_response_json("InvalidLayerException", "The layer has another digest", 400)
    if (request["repositoryName"], digest) in layers:
        return error_response_json("LayerAlreadyExistsException", "The repository has this layer", 400)
    layers[request["repositoryName"], digest] = len(layer)
    return published_complete(request)


def put_image(request: Request) -> Any:
    manifest = json.loads(request["imageManifest"])
    for blob in [manifest["config"], *manifest["layers"]]:
        if layers.get((request["repositoryName"], blob["digest"])) != blob["size"]:
            return error_response_json("LayersNotFoundException", f"{blob['digest']} was not uploaded", 400)
    return published_put(request)
