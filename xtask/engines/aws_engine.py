"""ministack, which stands in for AWS, made to answer as AWS does where version 1.5.33 does not.

- It reads what a function's runtime answers as text and breaks off where it is none, such as a streamed splat. Lambda
  passes bytes on.
- Where a streamed answer that may have a body has none, clients of Lambda wait for its end until they give up. Here they
  are told at once.
- With AUTH it holds each call against the policies of whoever makes it, but asks for permissions that AWS does not know,
  and for encryption that this machine's own connections do without. It does not know the condition `dynamodb:LeadingKeys`.
- It ignores `ExcludePunctuation` when it generates a secret. One that begins and ends with a quote loses both in an edge.
"""

import json
import string

from ministack import app
from ministack.core import iam_actions
from ministack.core.lambda_runtime import ProvidedWorker
from ministack.services import lambda_svc
from ministack.services.cloudformation import provisioners

WITHOUT_BODY = (204, 304)


class Answer(bytes):
    """What a runtime answers: JSON or any other bytes."""

    def decode(self, encoding: str = "utf-8", errors: str = "strict") -> str | bytes:
        """Text for a parser of JSON; for whoever would replace what is no text, the bytes themselves."""
        if errors == "replace":
            return bytes(self)
        try:
            return super().decode(encoding, errors)
        except UnicodeDecodeError as error:
            raise json.JSONDecodeError(str(error), "", 0) from error


published = ProvidedWorker._build_handler_class


def build_handler_class(worker: ProvidedWorker, *arguments: object) -> type:
    """The published class of the runtime's interface, but for what it reads."""
    handler = published(worker, *arguments)
    read_body = handler._read_body
    handler._read_body = lambda connection: Answer(read_body(connection))
    return handler


ProvidedWorker._build_handler_class = build_handler_class

published_answer = lambda_svc._function_url_stream_response


def streamed_answer(result: dict, cors_headers: dict) -> tuple[int, dict, bytes]:
    """The published answer of a streaming function URL, or that of a gateway that has waited for its end."""
    status, headers, body = published_answer(result, cors_headers)
    # An answer to HEAD tells how long the body is that it leaves out.
    length = next((value for name, value in headers.items() if name.lower() == "content-length"), "0")
    if body or length != "0" or status in WITHOUT_BODY:
        return status, headers, body
    return 504, {"Content-Type": "text/plain"}, b"a streamed answer without a body never ends"


lambda_svc._function_url_stream_response = streamed_answer

published_action = iam_actions.extract_iam_action


def iam_action(service: str, *request: object) -> str | None:
    """What a role must allow. Who may send, delete or hide a message may do it to several at once (AddPermission in the
    SQS API reference), and no policy can name the batches."""
    action = published_action(service, *request)
    return action.removesuffix("Batch") if action and service == "sqs" else action


iam_actions.extract_iam_action = iam_action

published_origin = app.pin_request_origin


def pin_request_origin(source_ip: str, secure_transport: bool) -> None:
    """Takes the plain connections of this machine for the encrypted ones that the bucket's policy asks for."""
    published_origin(source_ip, True)


app.pin_request_origin = pin_request_origin

published_context = iam_actions.dynamodb_service_context


def leading_keys(request: object) -> list[str]:
    """The partition keys that a request to DynamoDB names, wherever they stand in it."""
    if isinstance(request, list):
        return [key for part in request for key in leading_keys(part)]
    if not isinstance(request, dict):
        return []
    partition = request.get("pk")
    if isinstance(partition, dict):
        return [partition["S"]]
    return leading_keys(list(request.values()))


def dynamodb_context(body: bytes) -> dict:
    """What conditions can ask of a request to DynamoDB, the partition keys too."""
    return published_context(body) | {"dynamodb:LeadingKeys": leading_keys(json.loads(body or b"{}"))}


iam_actions.dynamodb_service_context = dynamodb_context

published_secret = provisioners._sm_secret_string


def secret_string(properties: dict) -> str:
    """The published value of a template's secret, without punctuation if the template says so."""
    wanted = properties.get("GenerateSecretString") or {}
    if str(wanted.get("ExcludePunctuation")).lower() == "true":
        excluded = wanted.get("ExcludeCharacters", "") + string.punctuation
        properties = properties | {"GenerateSecretString": wanted | {"ExcludeCharacters": excluded}}
    return published_secret(properties)


provisioners._sm_secret_string = secret_string

if __name__ == "__main__":
    app.main()
