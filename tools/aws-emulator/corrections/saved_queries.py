"""Queries for Logs Insights that a template saves.

ministack's CloudFormation does not know their type. Here they are checked as `PutQueryDefinition` documents it, and not
kept: nothing runs them.
"""

import re
import uuid
from typing import Any

from ministack.services.cloudformation import provisioners

NAME_CHARS_MAX = 255
QUERY_CHARS_MAX = 10_000
LOG_GROUP = re.compile(r"[.\-_/#A-Za-z0-9]{1,512}")


def install() -> None:
    provisioners._RESOURCE_HANDLERS["AWS::Logs::QueryDefinition"] = {
        "create": lambda _logical_id, wanted, _stack: checked(str(uuid.uuid4()), wanted),
        "update": lambda physical_id, _old, wanted, _stack: checked(physical_id, wanted),
        "delete": lambda _physical_id, _old: None,
    }


def checked(physical_id: str, wanted: dict[str, Any]) -> tuple[str, dict[str, str]]:
    for name, most in (("Name", NAME_CHARS_MAX), ("QueryString", QUERY_CHARS_MAX)):
        if not 1 <= len(wanted[name]) <= most:
            raise ValueError(f"'{name}' failed to satisfy constraint: Member must have a length of 1 to {most}")
    for group in wanted.get("LogGroupNames", []):
        if not LOG_GROUP.fullmatch(group):
            raise ValueError(f"Value '{group}' at 'logGroupNames' failed to satisfy constraint: {LOG_GROUP.pattern}")
    return physical_id, {"QueryDefinitionId": physical_id}
