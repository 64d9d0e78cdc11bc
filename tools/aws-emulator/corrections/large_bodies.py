"""Large answers, such as a model from S3.

ministack hands a body to its server in one piece, which is copied several times while nothing else is answered. On a
busy machine a client takes that pause for a dead connection.
"""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

from ministack import app

Message = dict[str, Any]
Send = Callable[[Message], Awaitable[None]]

PIECE_BYTES = 1 << 20

published_send_response = app._send_response


def install() -> None:
    app._send_response = send_response


async def send_response(send: Send, *answer: object, **options: object) -> None:
    async def send_in_pieces(message: Message) -> None:
        body, start = message.get("body", b""), 0
        while len(body) - start > PIECE_BYTES:
            await send(message | {"body": body[start : start + PIECE_BYTES], "more_body": True})
            start += PIECE_BYTES
            # Lets other requests be answered, also if the client takes all that it is sent.
            await asyncio.sleep(0)
        await send(message | {"body": body[start:]} if start else message)

    await published_send_response(send_in_pieces, *answer, **options)
