"""An engine for tests, and functions in it that run `bootstrap.py`."""

import io
import json
import os
import signal
import socket
import subprocess
import sys
import time
import uuid
import zipfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import boto3
from botocore.config import Config

HERE = Path(__file__).parent
# On a machine that is busy.
WITHIN_SECS = 120
BUCKET = "code"


class Refused(Exception):
    """A stack was not made."""


def until(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + WITHIN_SECS
    while not holds():
        assert time.monotonic() < deadline, f"waited in vain until {what}"
        time.sleep(0.05)


@contextmanager
def started(variables: dict[str, str]) -> Iterator["Engine"]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with TemporaryDirectory() as folder, open(Path(folder, "engine.log"), "wb") as log:
        Path(folder, "functions.log").touch()
        own = {
            "BIND_HOST": "127.0.0.1",
            "GATEWAY_PORT": str(port),
            "AWS_ENDPOINT_URL": f"http://127.0.0.1:{port}",
            "AWS_EC2_METADATA_DISABLED": "true",
            "LOG_LEVEL": "WARNING",
            "LAMBDA_LOG_FILE": f"{folder}/functions.log",
            "TMPDIR": folder,
        }
        command = [sys.executable, str(HERE.parent / "aws_engine.py")]
        process = subprocess.Popen(command, env=own | variables, stdout=log, stderr=log, start_new_session=True)
        try:
            until("the engine listens", lambda: process.poll() is not None or is_listening(port))
            assert process.poll() is None, Path(log.name).read_text()
            yield Engine(own["AWS_ENDPOINT_URL"], Path(folder))
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def is_listening(port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) == 0


class Engine:
    def __init__(self, endpoint: str, folder: Path) -> None:
        self.endpoint, self.folder = endpoint, folder
        session = boto3.Session("test", "test", region_name="us-east-1")
        config = Config(retries={"total_max_attempts": 1}, proxies={}, read_timeout=WITHIN_SECS)
        self.functions, self.stacks, self.sqs, self.s3, self.logs, self.metrics, self.tables = (
            session.client(service, endpoint_url=endpoint, config=config)
            for service in ("lambda", "cloudformation", "sqs", "s3", "logs", "cloudwatch", "dynamodb")
        )
        self.s3.create_bucket(Bucket=BUCKET)
        self.code = self.upload(padding_mb=0)

    def log(self) -> str:
        return (self.folder / "engine.log").read_text()

    def upload(self, padding_mb: int) -> dict[str, str]:
        """The `Code` of a function whose archive unzips to so much more than its program."""
        archive, key = io.BytesIO(), uuid.uuid4().hex
        with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as files:
            files.writestr("bootstrap", f'#!/bin/sh\nexec "{sys.executable}" -IS "{HERE / "bootstrap.py"}"\n')
            files.writestr("padding", bytes(padding_mb << 20))
        self.s3.put_object(Bucket=BUCKET, Key=key, Body=archive.getvalue())
        return {"S3Bucket": BUCKET, "S3Key": key}

    def deploy(self, source: dict[str, Any] | None = None, **properties: object) -> "Function":
        """Makes a stack with a function behind an alias, and a queue that triggers it if `source` is given."""
        name = f"f{uuid.uuid4().hex}"
        usual = {"FunctionName": name, "Runtime": "provided.al2023", "Code": self.code, "Timeout": WITHIN_SECS}
        version = {"Fn::GetAtt": ["Version", "Version"]}
        resources = {
            "Function": ("Lambda::Function", usual | properties),
            "Version": ("Lambda::Version", {"FunctionName": {"Ref": "Function"}}),
            "Alias": ("Lambda::Alias", {"FunctionName": name, "FunctionVersion": version, "Name": "live"}),
        }
        if source is not None:
            trigger = {"FunctionName": {"Ref": "Alias"}, "EventSourceArn": {"Fn::GetAtt": ["Queue", "Arn"]}}
            resources["Queue"] = ("SQS::Queue", {"QueueName": name, "VisibilityTimeout": 600})
            resources["Source"] = ("Lambda::EventSourceMapping", trigger | {"BatchSize": 1} | source)
        template = {key: {"Type": f"AWS::{kind}", "Properties": wanted} for key, (kind, wanted) in resources.items()}
        self.stacks.create_stack(StackName=name, TemplateBody=json.dumps({"Resources": template}))

        def status() -> str:
            return str(self.stacks.describe_stacks(StackName=name)["Stacks"][0]["StackStatus"])

        until("the stack is made", lambda: not status().endswith("IN_PROGRESS"))
        if status() != "CREATE_COMPLETE":
            events = self.stacks.describe_stack_events(StackName=name)["StackEvents"]
            raise Refused(" ".join(event.get("ResourceStatusReason", "") for event in events))
        return Function(self, name)


@dataclass
class Function:
    engine: Engine
    name: str

    def invoke(self, **orders: object) -> Any:
        answer = self.engine.functions.invoke(FunctionName=self.name, Qualifier="live", Payload=json.dumps(orders))
        return json.load(answer["Payload"])

    def send(self, **orders: object) -> None:
        queue = self.engine.sqs.get_queue_url(QueueName=self.name)["QueueUrl"]
        self.engine.sqs.send_message(QueueUrl=queue, MessageBody=json.dumps(orders | {"queue": queue}))

    def read_stream(self, **source: object) -> None:
        """Makes a table whose stream triggers the function."""
        table = self.engine.tables.create_table(
            TableName=self.name,
            KeySchema=[{"AttributeName": "orders", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "orders", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
        )
        stream = table["TableDescription"]["LatestStreamArn"]
        self.engine.functions.create_event_source_mapping(
            FunctionName=f"{self.name}:live",
            EventSourceArn=stream,
            StartingPosition="TRIM_HORIZON",
            BatchSize=1,
            **source,
        )

    def write(self, **orders: object) -> None:
        self.engine.tables.put_item(TableName=self.name, Item={"orders": {"S": json.dumps(orders)}})

    def messages(self) -> tuple[int, int]:
        """How many wait in its queue, and how many are hidden."""
        queue = self.engine.sqs.get_queue_url(QueueName=self.name)["QueueUrl"]
        counts = self.engine.sqs.get_queue_attributes(QueueUrl=queue, AttributeNames=["All"])["Attributes"]
        return int(counts["ApproximateNumberOfMessages"]), int(counts["ApproximateNumberOfMessagesNotVisible"])

    def lines(self, beginning: str) -> list[str]:
        """Those of its lines in the engine's file that begin so."""
        written = (self.engine.folder / "functions.log").read_text().split("\n")[:-1]
        columns = (line.split("\t", 2) for line in written)
        return [line for _, name, line in columns if name == self.name and line.startswith(beginning)]

    def metric(self, name: str) -> float:
        points = self.engine.metrics.get_metric_statistics(
            Namespace="AWS/Lambda",
            MetricName=name,
            Dimensions=[{"Name": "FunctionName", "Value": self.name}],
            StartTime=time.time() - 3600,
            EndTime=time.time() + 3600,
            Period=3600,
            Statistics=["Sum"],
        )
        return float(sum(point["Sum"] for point in points["Datapoints"]))
