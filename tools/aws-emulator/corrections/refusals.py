"""What AWS refuses a deployment, and ministack's CloudFormation lets pass.

- The service control policy of an AWS project denies IAM groups, and all regions but its own. Here the account is a
  project in the regions that projects can have, and one region stands for those that are denied.
- Only one distribution can hold a name, and only if its DNS record points to no other.
- A protected table is not deleted, not even by a rollback.
"""

from collections.abc import Callable
from typing import Any

from ministack.core.responses import get_region
from ministack.services import dynamodb
from ministack.services.cloudformation import handlers, helpers, provisioners

from .templates import Made, Properties, wrap

PROJECT_REGIONS = {"us-east-2", "eu-north-1", "ap-southeast-2"}
DENIED_REGION = "sa-east-1"
# The emulator has no DNS. This name stands for one whose record points to another distribution.
POINTS_ELSEWHERE = "elsewhere.example.org"

names_by_distribution: dict[str, set[str]] = {}


def install() -> None:
    for action in list(handlers._ACTION_HANDLERS):
        deny_region(action)
    wrap("AWS::IAM::Group", make_group)
    wrap("AWS::CloudFront::Distribution", make_distribution)
    before_deletion("AWS::CloudFront::Distribution", lambda name: names_by_distribution.pop(name, None))
    before_deletion("AWS::DynamoDB::Table", check_protection)


def denial(action: str) -> str:
    return f"User is not authorized to perform: {action} with an explicit deny in a service control policy"


def deny_region(action: str) -> None:
    published = handlers._ACTION_HANDLERS[action]

    def handle(request: dict[str, Any]) -> Any:
        if get_region() == DENIED_REGION:
            return helpers._error("AccessDenied", denial(f"cloudformation:{action}"), 403)
        return published(request)

    handlers._ACTION_HANDLERS[action] = handle


def before_deletion(kind: str, step: Callable[[str], object]) -> None:
    published = provisioners._RESOURCE_HANDLERS[kind]["delete"]

    def delete(physical_id: str, properties: Properties) -> None:
        step(physical_id)
        published(physical_id, properties)

    provisioners._RESOURCE_HANDLERS[kind]["delete"] = delete


def make_group(_name: str, wanted: Properties, published: Callable[[Properties], Made]) -> Made:
    if get_region() in PROJECT_REGIONS:
        raise ValueError(denial("iam:CreateGroup"))
    return published(wanted)


def make_distribution(own_id: str, wanted: Properties, published: Callable[[Properties], Made]) -> Made:
    names = set(wanted["DistributionConfig"].get("Aliases") or [])
    if POINTS_ELSEWHERE in names:
        raise ValueError("An alias has a DNS record that points to another CloudFront distribution.")
    if any(names & held for other, held in list(names_by_distribution.items()) if other != own_id):
        raise ValueError("One or more of the CNAMEs you provided are already associated with a different resource.")
    own_id, attributes = published(wanted)
    names_by_distribution[own_id] = names
    return own_id, attributes


def check_protection(name: str) -> None:
    if dynamodb._tables.get(name, {}).get("DeletionProtectionEnabled") in (True, "true"):
        raise ValueError(f"The table {name} cannot be deleted, as it is protected against deletion.")
