"""The changes that a change set lists.

CloudFormation lists a resource as added or removed when its condition changes. ministack compares all resources of the
two templates, including those that neither stack has.
"""

from typing import Any

from ministack.services.cloudformation import changesets, engine

Template = dict[str, Any]

published_resolve = changesets._resolve_props_for_diff


def install() -> None:
    changesets._resolve_props_for_diff = resolve


def resolve(template: Template, parameters: dict[str, Any], *stack: str) -> Template:
    """The resources that a stack with this template and these parameters has."""
    if not template:
        return {}
    conditions = engine._evaluate_conditions(template, parameters)
    resources = published_resolve(template, parameters, *stack)["Resources"]
    return {"Resources": {name: one for name, one in resources.items() if conditions.get(one.get("Condition"), True)}}
