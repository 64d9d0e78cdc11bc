"""SAM's own transform takes every template with every listed value of every parameter, in every stage.

CloudFormation runs it before anything else, and it refuses forms that cfn-lint lets pass.
"""

import copy
import itertools
import logging
import os
import sys
import traceback
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from runner import Runner
from samtranslator.model.exceptions import InvalidDocumentException
from samtranslator.parser.parser import Parser
from samtranslator.translator.translator import Translator
from samtranslator.yaml_helper import yaml_parse

Template = dict[str, Any]


def packaged(file: Path) -> Template:
    """The template as `sam package` leaves it."""
    template: Template = yaml_parse(file.read_text())
    for resource in template["Resources"].values():
        if "CodeUri" in resource.get("Properties", {}):
            resource["Properties"]["CodeUri"] = "s3://artifacts/code.zip"
    return template


def choices(template: Template) -> Iterator[dict[str, str]]:
    parameters = template["Parameters"]
    listed = [(name, str(value)) for name, one in parameters.items() for value in one.get("AllowedValues", [])]
    stages = [choice for choice in listed if choice[0] == "Stage"]
    for stage, choice in itertools.product(stages or listed[:1], listed):
        yield dict([stage, choice])


def transform_all(template: Template) -> None:
    defaults = {name: str(one.get("Default", "given")) for name, one in template["Parameters"].items()}
    for chosen in [{}, *choices(template)]:
        try:
            transformed = Translator({}, Parser()).translate(copy.deepcopy(template), defaults | chosen)
        except InvalidDocumentException as error:
            raise AssertionError(f"{chosen}: {[cause.message for cause in error.causes]}") from None
        kinds = {resource["Type"] for resource in transformed["Resources"].values()}
        assert not any(kind.startswith("AWS::Serverless") for kind in kinds), chosen


def main() -> int:
    # It only names the partition of ARNs; no service is called.
    os.environ["AWS_DEFAULT_REGION"] = "us-east-1"
    logging.disable(logging.WARNING)
    runner = Runner()
    for file in [Path("template.yaml"), *sorted(Path("infra").glob("*/template.yaml"))]:
        try:
            transform_all(packaged(file))
        except Exception:
            runner.fail(str(file), traceback.format_exc())
        else:
            runner.succeed(str(file))
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
