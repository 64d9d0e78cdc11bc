"""The log of one instance of a function: a stream in CloudWatch Logs, and lines in the file `LAMBDA_LOG_FILE`.

The file outlives the engine. Each of its lines is the time, the function's name and what was logged, separated by tabs.
"""

import os
import time
import uuid
from datetime import datetime, timezone
from typing import Any

from ministack.services import cloudwatch_logs

FILE = os.open(os.environ.get("LAMBDA_LOG_FILE", os.devnull), os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)


class LogStream:
    def __init__(self, config: dict[str, Any]) -> None:
        self.function = config["FunctionName"]
        group = config.get("LoggingConfig", {}).get("LogGroup") or f"/aws/lambda/{self.function}"
        name = f"{datetime.now(timezone.utc):%Y/%m/%d}/[{config['Version']}]{uuid.uuid4().hex}"
        # A group that is there already is refused, and stays as it is.
        cloudwatch_logs._create_log_group({"logGroupName": group})
        cloudwatch_logs._create_log_stream({"logGroupName": group, "logStreamName": name})
        self.stream = cloudwatch_logs._log_groups[group]["streams"][name]

    def write(self, line: str) -> None:
        now_ms = time.time_ns() // 1_000_000
        event = {"timestamp": now_ms, "message": line, "ingestionTime": now_ms}
        cloudwatch_logs._append_log_events(self.stream, [event])
        written = datetime.now(timezone.utc).isoformat(timespec="milliseconds")
        os.write(FILE, f"{written}\t{self.function}\t{line}\n".encode())
