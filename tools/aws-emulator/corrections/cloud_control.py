"""Cloud Control's `GetResource` also finds the resources of stacks, as on AWS.

It returns the properties with which a resource was last deployed. Tests read through it what ministack cannot describe.
"""

import json
from typing import Any

from ministack.core.responses import json_response
from ministack.services import cloudcontrol, cloudformation

published_get = cloudcontrol._get_resource


def install() -> None:
    cloudcontrol._get_resource = get_resource


def get_resource(request: dict[str, Any]) -> Any:
    kind, identifier = request.get("TypeName"), request.get("Identifier")
    for stack in list(cloudformation._stacks.values()):
        for resource in stack.get("_resources", {}).values():
            if (resource["ResourceType"], resource["PhysicalResourceId"]) == (kind, identifier):
                description = {"Identifier": identifier, "Properties": json.dumps(resource["Properties"])}
                return json_response({"TypeName": kind, "ResourceDescription": description})
    return published_get(request)
