"""Whether `/v1` keeps to its own description: schemathesis reads /openapi.json, makes up requests, and checks the answers.

Environment: `SN17_BIN`, the sn17 program. Run by `.ci/run clients`.
"""

import json
import os
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as xml
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

from picture import picture  # noqa: E402  (the folder above must be known first)
from runner import Runner  # noqa: E402
from server import ANSWER_WITHIN_SECS, Server  # noqa: E402

# A task ends with its first result, and the key has no limits.
POLICY = {"tasks": {"copies": 1, "first_result_secs": 0, "new_key_hourly": 0, "new_key_daily": 0}}
RUN_WITHIN_SECS = 600


def main() -> int:
    """Runs everything against one server with scripted verdicts."""
    runner, binary = Runner(), os.environ["SN17_BIN"]
    # Thousands of requests come from one address.
    os.environ["SN17_RATE_LIMITS"] = "none"
    with tempfile.TemporaryDirectory(prefix="sn17-api-") as name:
        folder = Path(name)
        keys = [str(folder / "miner.json"), str(folder / "validator.json")]
        made = [subprocess.run([binary, "miner", "new-key", key], capture_output=True, text=True) for key in keys]
        miner, validator = (done.stdout.strip() for done in made)
        with Server(binary, folder, validator, [miner], POLICY, simulate=True) as server:
            key = server.api_key()
            server.ask_by_picture(key, picture())
            mining = [binary, "miner", "--hotkey", keys[0], "--validator", f"{validator}@127.0.0.1:{server.port}"]
            mining += ["--procedural", "--submissions", "1"]
            subprocess.run(mining, check=True, capture_output=True, timeout=ANSWER_WITHIN_SECS)
            check(runner, server, key, folder)
    return runner.finish()


def check(runner: Runner, server: Server, key: str, folder: Path) -> None:
    """Runs schemathesis; each operation of the description is a test."""
    here, results = Path(__file__).parent, folder / "results.xml"
    description = server.description()
    schemas = description["components"]["schemas"]
    for schema in schemas.values():
        # The server would connect to whatever address is made up.
        for field in ("webhook", "deliver"):
            schema.get("properties", {}).pop(field, None)
    # Each task of a batch has an answer of its own, so the request is a good one whatever they are.
    schemas["BatchBody"]["properties"]["tasks"]["items"] = {}
    make_exact(description)
    (folder / "openapi.json").write_text(json.dumps(description))
    command = [str(Path(sys.executable).with_name("schemathesis")), "--no-color"]
    command += ["--config-file", str(here / "schemathesis.toml"), "run", "openapi.json", "--url", server.url]
    command += ["--header", f"Authorization: Bearer {key}", "--report-junit-path", str(results)]
    command += ["--checks", "all", "--phases", "examples,coverage,fuzzing,stateful"]
    hooks = os.environ | {"SCHEMATHESIS_HOOKS": str(here / "api_hooks.py")}
    # It also keeps notes in its folder.
    options = {"cwd": folder, "env": hooks, "capture_output": True, "text": True, "timeout": RUN_WITHIN_SECS}
    done = subprocess.run(command, **options)
    for operation in xml.parse(results).iter("testcase") if results.is_file() else []:
        name, faults = operation.get("name"), [fault.text or fault.get("message") for fault in operation]
        if faults:
            runner.fail(name, "\n\n".join(faults))
        else:
            runner.succeed(name)
    if done.returncode != 0 and not runner.failures:
        runner.fail("schemathesis", done.stdout + done.stderr)


def make_exact(description: dict) -> None:
    """Puts into the schemas what the description says in other ways, for the sake of generators of clients."""
    schemas, paths = description["components"]["schemas"], description["paths"]
    for name in ("CreateTaskBody", "CreateTaskForm"):
        body, kinds = schemas[name], []
        # Which views and options are valid depends on the network's generators, and this network is a competition.
        for field in ("views", "options", "front", "left", "back", "right"):
            body["properties"].pop(field, None)
        for needed, other in (("prompt", "image"), ("image", "prompt")):
            fields = {field: schema for field, schema in body["properties"].items() if field != other}
            kinds.append(body | {"properties": fields, "required": [needed]})
        schemas[name] = {"oneOf": kinds}
    # Only the parameter's description names these values.
    vote_filter = next(one for one in paths["/v1/tasks"]["get"]["parameters"] if one["name"] == "choice")
    vote_filter["schema"] = {"enum": ["decided", "undecided", "undecided-by-me", "rejected"]}
    choice = schemas["ChoiceRequest"]
    preference = {"verdict": {"enum": ["prefer"]}, "miner": {"type": "string"}}
    no_preference = {"verdict": {"enum": ["equal", "neither"]}, "miner": {"type": "null"}}
    schemas["ChoiceRequest"] = {
        "oneOf": [
            choice | {"properties": choice["properties"] | preference, "required": ["verdict", "miner"]},
            choice | {"properties": choice["properties"] | no_preference},
        ]
    }
    optional = ["/v1/tasks/{id}/share", "/v1/tasks/{id}/again", "/v1/batches/{batch}/cancel", "/v1/batches/{batch}/retry"]
    for path in optional:
        optional_body = paths[path]["post"]["requestBody"]["content"]["application/json"]
        optional_body["schema"] = {"oneOf": [{"type": "null"}, optional_body["schema"]]}
    events = paths["/v1/tasks/{id}/events"]["get"]["responses"]["200"]["content"]["text/event-stream"]
    events["schema"] = events.pop("x-itemSchema")


if __name__ == "__main__":
    sys.exit(main())
