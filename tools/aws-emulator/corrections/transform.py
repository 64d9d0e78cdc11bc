"""SAM's transform.

CloudFormation gives it the values of a stack's parameters, and it names a function's version after one of them.
ministack gives it none, so it sees the defaults, and an alias never moves to a version with new variables.
"""

from typing import Any

from ministack.services.cloudformation import changesets, engine, handlers

Template = dict[str, Any]

published_transforms = engine._apply_transforms


def install() -> None:
    changesets._apply_transforms = handlers._apply_transforms = apply_transforms


def apply_transforms(template: Template, provided: object = None, previous: object = None) -> Template:
    """The published transforms, over a template whose defaults are the stack's values."""
    declared = template.get("Parameters")
    if not declared or engine._SAM_TRANSFORM not in engine.declared_transforms(template):
        transformed: Template = published_transforms(template, provided, previous)
        return transformed
    values = engine._transform_parameters(template, provided, previous)
    seen = declared | {name: declared[name] | {"Default": value} for name, value in values.items()}
    transformed = published_transforms(template | {"Parameters": seen}, provided, previous)
    transformed["Parameters"] = declared
    return transformed
