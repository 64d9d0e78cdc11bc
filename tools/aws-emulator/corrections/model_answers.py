"""What the emulator's models answer to sn17's requests. These are simple rules, and say nothing about a real model."""

import json
import random
import struct
import zlib

# No prompt of the built-in grammar has these words, so a test can tell who wrote a prompt.
MATERIALS = ["damask", "rattan", "alabaster", "celadon", "raffia"]
COLOURS = ["red", "blue", "green", "yellow", "orange", "purple", "white", "black"]
OBJECTS = ["teapot", "robot", "chair", "lamp", "table", "vase", "bottle", "rocket", "boat", "mug", "stool", "drum"]
SHAPES = ["tall", "round", "square", "slim", "wide", "twisted", "curved", "tiny", "flat", "ribbed", "dented", "carved"]
PARTS = ["handle", "base", "stripe", "knob", "ring", "badge", "chain", "ribbon", "latch", "crest", "tassel", "dial"]
LIST_PROMPTS = 20
IMAGE_SIDE = 128


def chat(question: str, images: list[bytes]) -> str:
    if len(images) >= 2:
        return verdict(images[-2], images[-1])
    # Not every model takes a schema, so the question says which answer it wants.
    if 'field "prompts"' in question:
        return json.dumps({"prompts": [f"a {phrase(random.choice(OBJECTS))}" for _ in range(LIST_PROMPTS)]})
    name = random.choice(OBJECTS)
    return json.dumps({"category": "things", "object": name, "prompt": f"A {phrase(name)}."})


def phrase(name: str) -> str:
    shape, colour, material = random.choice(SHAPES), random.choice(COLOURS), random.choice(MATERIALS)
    return f"{shape} {colour} {material} {name} with {random.choice(COLOURS)} {random.choice(PARTS)}"


def verdict(first: bytes, second: bytes) -> str:
    """The image that compresses to fewer bytes has less detail, and loses in either order."""
    worst = 0 if len(first) == len(second) else 1 if len(first) < len(second) else 2
    return json.dumps({"issues": f"{len(first)} bytes vs {len(second)} bytes", "worst": worst})


def image() -> bytes:
    """A PNG of a square in a random colour on white."""
    margin, white = IMAGE_SIDE // 4, b"\xff\xff\xff"
    plain = b"\0" + white * IMAGE_SIDE
    coloured = b"\0" + white * margin + random.randbytes(3) * (IMAGE_SIDE - 2 * margin) + white * margin
    rows = plain * margin + coloured * (IMAGE_SIDE - 2 * margin) + plain * margin
    header = struct.pack(">IIBBBBB", IMAGE_SIDE, IMAGE_SIDE, 8, 2, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", header) + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b"")


def chunk(kind: bytes, data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
