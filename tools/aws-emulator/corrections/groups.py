"""Groups of IAM in a template, as `infra/edge` had up to 0.5.0. ministack knows groups, but not in CloudFormation."""

import json
from typing import Any

from ministack.services import iam
from ministack.services.cloudformation import provisioners

Properties = dict[str, Any]
# A resource's physical id and its attributes.
Made = tuple[str, dict[str, str]]


def install() -> None:
    provisioners._RESOURCE_HANDLERS["AWS::IAM::Group"] = {"create": create, "update": update, "delete": delete}


def create(logical_id: str, wanted: Properties, stack: str) -> Made:
    name = wanted.get("GroupName") or provisioners._physical_name(stack, logical_id)
    succeed(iam._create_group({"GroupName": name}))
    return update(name, {}, wanted, stack)


def update(name: str, _old: Properties, wanted: Properties, _stack: str) -> Made:
    iam._group_inline_policies.pop(name, None)
    for policy in wanted.get("Policies", []):
        document = json.dumps(policy["PolicyDocument"])
        succeed(iam._put_group_policy(policy | {"GroupName": name, "PolicyDocument": document}))
    return name, {"Arn": iam._groups[name]["Arn"]}


def delete(name: str, _properties: Properties) -> None:
    iam._delete_group({"GroupName": name})


def succeed(answer: tuple[int, object, bytes]) -> None:
    status, _, body = answer
    if status >= 400:
        raise ValueError(body)
