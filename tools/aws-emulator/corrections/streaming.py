"""Answers of functions that are streamed.

ministack reads what a runtime answers as text and breaks off where it is none, such as a streamed splat. Lambda passes
bytes on. And where a streamed answer that may have a body has none, clients of Lambda wait for its end until they give
up. Here they are told at once.
"""

import json
from typing import Any

from ministack.core.lambda_runtime import ProvidedWorker
from ministack.services import lambda_svc

WITHOUT_BODY = (204, 304)

published_handler_class = ProvidedWorker._build_handler_class
published_answer = lambda_svc._function_url_stream_response


def install() -> None:
    ProvidedWorker._build_handler_class = handler_class
    lambda_svc._function_url_stream_response = streamed_answer


class Answer(bytes):
    """What a runtime answers: JSON or any other bytes."""

    def decode(self, encoding: str = "utf-8", errors: str = "strict") -> Any:
        """Text for a parser of JSON; for whoever would replace what is no text, the bytes themselves."""
        if errors == "replace":
            return bytes(self)
        try:
            return super().decode(encoding, errors)
        except UnicodeDecodeError as error:
            raise json.JSONDecodeError(str(error), "", 0) from error


def handler_class(worker: ProvidedWorker, *arguments: object) -> Any:
    """The published class of the runtime's interface, but for what it reads."""
    handler = published_handler_class(worker, *arguments)
    read_body = handler._read_body
    handler._read_body = lambda connection: Answer(read_body(connection))
    return handler


def streamed_answer(result: dict[str, Any], cors_headers: dict[str, str]) -> tuple[int, dict[str, str], bytes]:
    """The published answer of a streaming function URL, or that of a gateway that has waited for its end."""
    status, headers, body = published_answer(result, cors_headers)
    # An answer to HEAD tells how long the body is that it leaves out.
    length = next((value for name, value in headers.items() if name.lower() == "content-length"), "0")
    if body or length != "0" or status in WITHOUT_BODY:
        return status, headers, body
    return 504, {"Content-Type": "text/plain"}, b"a streamed answer without a body never ends"
