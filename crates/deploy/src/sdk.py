"""AWS's SDK for deployments: one request a line on standard input, one answer a line on standard output, all JSON.

It runs in the environment of the SAM CLI, so both find the same credentials and endpoints. A request names a
`service`, an `operation` and its `input` as boto3 does. Its answer has `output` or `error`; lines with `sent` may come
before that.
"""

import functools
import json
import signal
import sys
import threading
from pathlib import Path
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

printing = threading.Lock()


def say(**line: object) -> None:
    with printing:
        print(json.dumps(line, default=str), flush=True)


@functools.cache
def shared_session() -> boto3.Session:
    return boto3.Session()


@functools.cache
def client(service: str) -> Any:
    # An upload in parts would get a checksum that Rust's SDK cannot check, and warns of at every download.
    config = Config(connect_timeout=10, retries={"mode": "standard"}, request_checksum_calculation="when_required")
    if service == "lambda":
        # A function that calls models may run for five minutes, and a retry would pay for the calls again.
        config = config.merge(Config(read_timeout=310))
    return shared_session().client(service, config=config)


def read_template(path: str) -> object:
    """A template with its short forms of functions, such as `!Ref`, written out."""
    from samcli.yamlhelper import yaml_parse

    return yaml_parse(Path(path).read_text(encoding="utf-8"))


def answer(service: str, operation: str, given: dict[str, Any]) -> object:
    if (service, operation) == ("local", "credentials"):
        return shared_session().get_credentials().get_frozen_credentials()._asdict()
    if service == "local":
        return read_template(**given) if operation == "template" else shared_session().region_name
    if operation == "upload_layer_part":
        given["layerPartBlob"] = bytes.fromhex(given["layerPartBlob"])
    if operation == "invoke":
        invoked = client(service).invoke(**given)
        return invoked | {"Payload": json.loads(invoked["Payload"].read() or "null")}
    if operation == "upload_file":
        return client(service).upload_file(**given, Callback=lambda count: say(sent=count))
    # boto3 adds `download_file` to the operations of S3, and `can_paginate` does not know it.
    if operation != "download_file" and client(service).can_paginate(operation):
        return client(service).get_paginator(operation).paginate(**given).build_full_result()
    return getattr(client(service), operation)(**given)


def main() -> None:
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    for line in sys.stdin:
        request = json.loads(line)
        try:
            say(output=answer(request["service"], request["operation"], request["input"]))
        except ClientError as error:
            told = error.response.get("Error", {})
            say(error={"code": told.get("Code", ""), "message": told.get("Message", "")})
        except Exception as error:
            say(error={"code": type(error).__name__, "message": str(error)})


if __name__ == "__main__":
    main()
