"""What a call needs to be allowed.

With AUTH ministack holds each call against the policies of whoever makes it, but asks for permissions that AWS does not
know, and for encryption that this machine's own connections do without. It does not know the condition
`dynamodb:LeadingKeys`.
"""

import json

from ministack import app
from ministack.core import iam_actions

published_action = iam_actions.extract_iam_action
published_origin = app.pin_request_origin
published_context = iam_actions.dynamodb_service_context


def install() -> None:
    iam_actions.extract_iam_action = iam_action
    app.pin_request_origin = pin_request_origin
    iam_actions.dynamodb_service_context = dynamodb_context


def iam_action(service: str, *request: object) -> str | None:
    """What a role must allow. Who may send, delete or hide a message may do it to several at once (AddPermission in the
    SQS API reference), and no policy can name the batches. Bedrock's Converse has no action of its own either."""
    if service == "bedrock-runtime":
        return "bedrock:InvokeModel"
    action: str | None = published_action(service, *request)
    return action.removesuffix("Batch") if action and service == "sqs" else action


def pin_request_origin(source_ip: str, secure_transport: bool) -> None:
    """Takes the plain connections of this machine for the encrypted ones that the bucket's policy asks for."""
    published_origin(source_ip, True)


def dynamodb_context(body: bytes) -> dict[str, object]:
    """What conditions can ask of a request to DynamoDB, the partition keys too."""
    return {**published_context(body), "dynamodb:LeadingKeys": leading_keys(json.loads(body or b"{}"))}


def leading_keys(request: object) -> list[str]:
    """The partition keys that a request to DynamoDB names, wherever they stand in it."""
    if isinstance(request, list):
        return [key for part in request for key in leading_keys(part)]
    if not isinstance(request, dict):
        return []
    partition = request.get("pk") or request.get(":pk")
    if isinstance(partition, dict):
        return [partition["S"]]
    return leading_keys(list(request.values()))
