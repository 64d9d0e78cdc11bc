"""A function that does what its event says, and answers with who it is."""

import json
import os
import subprocess
import sys
import time
from http.client import HTTPConnection
from typing import Any

INVOCATIONS = "/2018-06-01/runtime/invocation"


def main() -> None:
    if last_words := os.environ.get("FAIL_AT_START"):
        sys.exit(last_words)
    while True:
        runtime = HTTPConnection(os.environ["AWS_LAMBDA_RUNTIME_API"])
        runtime.request("GET", f"{INVOCATIONS}/next")
        invocation = runtime.getresponse()
        event = json.load(invocation)
        orders = orders_in(event)
        obey(orders, invocation.headers.get("Lambda-Runtime-Trace-Id", ""))
        answer = {"pid": os.getpid(), "storage": os.environ["TMPDIR"], "files": os.listdir(os.environ["TMPDIR"])}
        if "fail_until" in orders and not os.path.exists(orders["fail_until"]):
            answer["batchItemFailures"] = [{"itemIdentifier": event["Records"][0]["dynamodb"]["SequenceNumber"]}]
        request_id = invocation.headers["Lambda-Runtime-Aws-Request-Id"]
        runtime.request("POST", f"{INVOCATIONS}/{request_id}/response", json.dumps(answer))
        runtime.getresponse().read()


def orders_in(event: Any) -> Any:
    match event:
        case {"Records": [{"body": text} | {"dynamodb": {"Keys": {"orders": {"S": text}}}}]}:
            return json.loads(text)
        case _:
            return event


def obey(orders: dict[str, Any], trace_header: str) -> None:
    if "say" in orders:
        print(orders["say"], flush=True)
    if "exit" in orders:
        sys.exit(orders["exit"])
    if "child_mb" in orders:
        code = f"import time; held = b'x' * ({orders['child_mb']} << 20); print(flush=True); time.sleep(600)"
        child = subprocess.Popen([sys.executable, "-IS", "-c", code], stdout=subprocess.PIPE)
        print(f"child {child.pid}", flush=True)
        assert child.stdout
        child.stdout.readline()
    if "file_mb" in orders:
        with open(os.path.join(os.environ["TMPDIR"], "file"), "wb") as file:
            file.truncate(orders["file_mb"] << 20)
    while "until" in orders and not os.path.exists(orders["until"]):
        time.sleep(0.05)
    if orders.get("hops", 0) > 1:
        send(orders | {"hops": orders["hops"] - 1}, trace_header)


def send(orders: dict[str, Any], trace_header: str) -> None:
    """Sends a message with the trace header, as the SDKs do."""
    sqs = HTTPConnection(os.environ["AWS_ENDPOINT_URL"].removeprefix("http://"))
    headers = {"X-Amz-Target": "AmazonSQS.SendMessage", "X-Amzn-Trace-Id": trace_header}
    sqs.request("POST", "/", json.dumps({"QueueUrl": orders["queue"], "MessageBody": json.dumps(orders)}), headers)
    assert sqs.getresponse().status == 200


if __name__ == "__main__":
    main()
