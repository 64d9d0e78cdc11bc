"""Bedrock's Converse and InvokeModel, as strict as their documentation.

ministack verifies the signature, but accepts any model and body, and knows no inference profiles. Here a request must
match botocore's model of the API, name a model that the region offers, and be allowed for the model and its profile.
`model_answers` stands in for the models themselves.
"""

import base64
import binascii
import json
import re
from dataclasses import dataclass
from functools import cache
from typing import Any

import botocore.session
from botocore.validate import ParamValidator
from ministack.core import iam_evaluator
from ministack.core.responses import get_account_id, get_region
from ministack.services import bedrock_runtime

from . import model_answers

Response = tuple[int, dict[str, str], bytes]

ACTION = "bedrock:InvokeModel"
PROFILE = re.compile(r"(us|eu|apac|global)\.(.+)")
IMAGE_BYTES_MAX = 3_750_000
IMAGES_MAX = 20
SIGNATURES = {"png": b"\x89PNG", "jpeg": b"\xff\xd8\xff", "gif": b"GIF8", "webp": b"RIFF"}
IMAGE_FIELDS = {"prompt", "negative_prompt", "aspect_ratio", "seed", "output_format"}


class RefusalError(Exception):
    def __init__(self, status: int, kind: str, message: str) -> None:
        self.status, self.kind, self.message = status, kind, message


def invalid(message: str) -> RefusalError:
    return RefusalError(400, "ValidationException", message)


@dataclass(frozen=True)
class Model:
    takes_images: bool = False
    takes_schema: bool = True
    draws: bool = False
    needs_profile: bool = False
    only_region: str | None = None
    refusal: tuple[int, str, str] | None = None


MODELS = {
    "mistral.mistral-large-3-675b-instruct": Model(takes_images=True),
    "amazon.nova-lite-v1:0": Model(takes_images=True, takes_schema=False),
    "amazon.nova-2-lite-v1:0": Model(takes_images=True, takes_schema=False, needs_profile=True),
    "qwen.qwen3-32b-v1:0": Model(),
    "nvidia.nemotron-nano-3-30b": Model(),
    "stability.stable-image-core-v1:1": Model(draws=True, only_region="us-west-2"),
    # The emulated account has not subscribed to the first of these models, and has used up its quota for the second.
    "stability.sd3-5-large-v1:0": Model(
        draws=True,
        only_region="us-west-2",
        refusal=(
            403,
            "AccessDeniedException",
            "Model access is denied due to IAM user or service role is not authorized to perform the required AWS "
            "Marketplace actions (aws-marketplace:ViewSubscriptions, aws-marketplace:Subscribe)",
        ),
    ),
    "openai.gpt-oss-20b-1:0": Model(
        refusal=(429, "ThrottlingException", "Too many tokens per day, please wait before trying again.")
    ),
}

published_enforce = iam_evaluator.enforce


def install() -> None:
    iam_evaluator.enforce = enforce
    bedrock_runtime._converse = converse
    bedrock_runtime._invoke_model = invoke_model


def enforce(key: str, action: str, service: str, region: str, *more: Any, **named: Any) -> Any:
    """A call through an inference profile needs the permissions for both the profile and its model."""
    profile = PROFILE.fullmatch(named.get("resource_arn", "").rpartition("foundation-model/")[2])
    if action != ACTION or profile is None:
        return published_enforce(key, action, service, region, *more, **named)
    profile_arn = f"arn:aws:bedrock:{region}:{get_account_id()}:inference-profile/{profile[0]}"
    model_arn = f"arn:aws:bedrock:{region}::foundation-model/{profile[2]}"
    context = {"bedrock:InferenceProfileArn": profile_arn}
    denied = published_enforce(key, action, service, region, profile_arn)
    return denied or published_enforce(key, action, service, region, model_arn, context)


def converse(model_id: str, _headers: object, body: bytes) -> Response:
    try:
        request = json.loads(body)
        images = check_conversation(find_model(model_id), model_id, request)
    except RefusalError as refusal:
        return refused(refusal)
    question = " ".join(block.get("text", "") for message in request["messages"] for block in message["content"])
    answer = model_answers.chat(question, images)
    tokens_in, tokens_out = len(question) // 4 + 1444 * len(images), len(answer) // 4
    return answered(
        {
            "output": {"message": {"role": "assistant", "content": [{"text": answer}]}},
            "stopReason": "end_turn",
            "usage": {"inputTokens": tokens_in, "outputTokens": tokens_out, "totalTokens": tokens_in + tokens_out},
            "metrics": {"latencyMs": 1},
        }
    )


def invoke_model(model_id: str, _headers: object, body: bytes) -> Response:
    try:
        request = json.loads(body)
        is_valid = request.keys() <= IMAGE_FIELDS and 0 < len(request.get("prompt", "")) <= 10_000
        if not find_model(model_id).draws or not is_valid or request.get("output_format") not in ("png", "jpeg", None):
            raise invalid("Malformed input request, please reformat your input and try again.")
    except RefusalError as refusal:
        return refused(refusal)
    image = base64.b64encode(model_answers.image()).decode()
    return answered({"seeds": [1], "finish_reasons": [None], "images": [image]})


def find_model(model_id: str) -> Model:
    profile = PROFILE.fullmatch(model_id)
    model = MODELS.get(profile[2] if profile else model_id)
    if model is None or model.only_region not in (None, get_region()):
        raise invalid("The provided model identifier is invalid.")
    if model.needs_profile and not profile:
        raise invalid(f"Invocation of model ID {model_id} with on-demand throughput isn\u2019t supported.")
    if model.refusal:
        raise RefusalError(*model.refusal)
    return model


@cache
def converse_shape() -> Any:
    return botocore.session.get_session().get_service_model("bedrock-runtime").operation_model("Converse").input_shape


def check_conversation(model: Model, model_id: str, request: dict[str, Any]) -> list[bytes]:
    """Returns the images."""
    report = ParamValidator().validate(request | {"modelId": model_id}, converse_shape())
    if report.has_errors() or model.draws:
        raise invalid(report.generate_report() or "This action doesn't support the model that you provided.")
    if not all(0 <= request.get("inferenceConfig", {}).get(name, 0) <= 1 for name in ("temperature", "topP")):
        raise invalid("Member must have value less than or equal to 1")
    if "outputConfig" in request and not model.takes_schema:
        raise invalid("This model doesn't support the outputConfig field. Remove outputConfig and try again.")
    blocks = [block["image"] for message in request["messages"] for block in message["content"] if "image" in block]
    if blocks and not model.takes_images:
        raise invalid("This model doesn't support the image content block that you provided.")
    if len(blocks) > IMAGES_MAX:
        raise invalid("Too many images.")
    return [decoded_image(block) for block in blocks]


def decoded_image(block: dict[str, Any]) -> bytes:
    try:
        image = base64.b64decode(block["source"]["bytes"], validate=True)
    except binascii.Error:
        image = b""
    if len(image) > IMAGE_BYTES_MAX or not image.startswith(SIGNATURES.get(block["format"], b"?")):
        raise invalid("The provided image is too large, or does not match the specified image format.")
    return image


def answered(body: object) -> Response:
    return 200, {"Content-Type": "application/json"}, json.dumps(body).encode()


def refused(refusal: RefusalError) -> Response:
    headers = {
        "Content-Type": "application/json",
        "x-amzn-ErrorType": f"{refusal.kind}:http://internal.amazon.com/coral/com.amazon.bedrock/",
    }
    return refusal.status, headers, json.dumps({"message": refusal.message}).encode()
