"""The calls that backups and restores make, as a busy account answers them. ministack never throttles."""

import itertools
import os
from typing import Any

from ministack.core.responses import error_response_json, json_response
from ministack.services import dynamodb, s3

PAGE = 7
THROTTLED_EVERY = 11

published_scan = dynamodb._scan
published_write = dynamodb._batch_write_item
published_list = s3._list_object_versions
calls = itertools.count(1)


def install() -> None:
    if os.environ.get("THROTTLE_BULK_CALLS"):
        dynamodb._scan = lambda request: throttled() or published_scan(request | {"Limit": PAGE})
        dynamodb._batch_write_item = lambda request: throttled() or write_some(request)
        s3._list_object_versions = lambda bucket, query: published_list(bucket, query | {"max-keys": [str(PAGE)]})


def throttled() -> Any:
    if next(calls) % THROTTLED_EVERY:
        return None
    return error_response_json("ThrottlingException", "Rate of requests exceeds the allowed throughput.", 400)


def write_some(request: dict[str, Any]) -> Any:
    tables = request["RequestItems"].items()
    answer = published_write(request | {"RequestItems": {name: rows[:PAGE] for name, rows in tables}})
    left = {name: rows[PAGE:] for name, rows in tables if rows[PAGE:]}
    return json_response({"UnprocessedItems": left}) if answer[0] == 200 else answer
