"""Stacks within a stack.

ministack does not resolve `Fn::Split` and `Fn::Sub` in any conditions, forgets the attributes of the resources that
an update leaves unchanged, and reports a nested stack as deleted although one of its resources could not be deleted.
"""

import re
from contextvars import ContextVar
from typing import Any

from ministack.services import cloudformation
from ministack.services.cloudformation import changesets, engine, handlers, provisioners, stacks

from .templates import Made, Properties

STACK = "AWS::CloudFormation::Stack"

published_conditions = engine._evaluate_conditions
published_update_resource = provisioners._update_resource
published_delete_resource = provisioners._delete_resource
published_delete_stack = provisioners._RESOURCE_HANDLERS[STACK]["delete"]

# The errors of the nested stack that is being deleted.
failures: ContextVar[list[Exception]] = ContextVar("failures")


def install() -> None:
    for module in (changesets, engine, handlers, stacks):
        module._evaluate_conditions = evaluate_conditions
    # Only nested stacks call these two by the name of their module.
    provisioners._update_resource = update_resource
    provisioners._delete_resource = delete_resource
    provisioners._RESOURCE_HANDLERS[STACK]["delete"] = delete_stack


def evaluate_conditions(template: dict[str, Any], parameters: dict[str, Any]) -> Any:
    return published_conditions({"Conditions": resolve_text(template.get("Conditions", {}), parameters)}, parameters)


def resolve_text(part: Any, parameters: dict[str, Any]) -> Any:
    if isinstance(part, list):
        return [resolve_text(item, parameters) for item in part]
    if not isinstance(part, dict):
        return part
    if "Fn::Sub" in part:
        return re.sub(r"\$\{(\w+)\}", lambda name: str(parameters[name[1]]["Value"]), part["Fn::Sub"])
    if "Fn::Split" in part:
        separator, text = resolve_text(part["Fn::Split"], parameters)
        return (parameters[text["Ref"]]["Value"] if isinstance(text, dict) else text).split(separator)
    return {name: resolve_text(value, parameters) for name, value in part.items()}


def update_resource(kind: str, physical_id: str, old: Properties, new: Properties, stack: str, logical_id: str) -> Made:
    attributes = cloudformation._stacks[stack]["_resources"][logical_id]["Attributes"]
    updated: Made = published_update_resource(kind, physical_id, old, new, stack, logical_id, attributes)
    return updated


def delete_resource(*resource: object, **named: object) -> None:
    try:
        published_delete_resource(*resource, **named)
    except Exception as error:
        failures.get([]).append(error)
        raise


def delete_stack(physical_id: str, properties: Properties) -> None:
    errors: list[Exception] = []
    token = failures.set(errors)
    try:
        published_delete_stack(physical_id, properties)
    finally:
        failures.reset(token)
    if errors:
        raise ValueError(f"Embedded stack {physical_id} was not successfully deleted: {errors}")
