"""Types of resources that `prod` and the front have, and which ministack's CloudFormation cannot create.

They are checked for their required properties and for their region, and do nothing: no traffic is shifted or routed.
"""

import itertools
import uuid
from functools import partial
from typing import Any

from ministack.core.responses import get_region
from ministack.services.cloudformation import handlers, helpers, provisioners

REQUIRED = {
    "AWS::Budgets::Budget": {"Budget"},
    "AWS::CodeDeploy::Application": set(),
    "AWS::CodeDeploy::DeploymentGroup": {"ApplicationName", "ServiceRoleArn"},
    "AWS::EC2::EIP": set(),
    "AWS::EC2::SecurityGroupEgress": {"GroupId", "IpProtocol"},
}
# Two examples from the regional schemas of cfn-lint 1.58.
LACKING = {"eu-north-1": {"AWS::Budgets::Budget"}, "eu-central-2": {"AWS::Budgets::Budget", "AWS::Lambda::Url"}}

# Reserved for documentation (RFC 5737).
addresses = (f"203.0.113.{number}" for number in itertools.cycle(range(1, 255)))


def install() -> None:
    handlers._ACTION_HANDLERS["DescribeType"] = describe_type
    for kind in REQUIRED:
        provisioners._RESOURCE_HANDLERS[kind] = {
            "create": partial(create, kind),
            "update": partial(update, kind),
            "delete": lambda _physical_id, _old: None,
        }


def is_lacking(kind: str) -> bool:
    return kind in LACKING.get(get_region(), set())


def describe_type(request: dict[str, Any]) -> Any:
    if is_lacking(helpers._p(request, "TypeName")):
        return helpers._error("TypeNotFoundException", "The type cannot be found.", 404)
    return helpers._xml(200, "DescribeTypeResponse", "<DescribeTypeResult><Type>RESOURCE</Type></DescribeTypeResult>")


def create(kind: str, _logical_id: str, wanted: dict[str, Any], stack: str) -> tuple[str, dict[str, str]]:
    return update(kind, next(addresses) if kind == "AWS::EC2::EIP" else str(uuid.uuid4()), {}, wanted, stack)


def update(kind: str, name: str, _old: object, wanted: dict[str, Any], _stack: str) -> tuple[str, dict[str, str]]:
    if is_lacking(kind):
        raise ValueError(f"Unrecognized resource types: [{kind}]")
    if missing := REQUIRED[kind] - wanted.keys():
        raise ValueError(f"{kind} requires {sorted(missing)}")
    return name, {"AllocationId": f"eipalloc-{name.replace('.', '')}"} if kind == "AWS::EC2::EIP" else {"Name": name}
