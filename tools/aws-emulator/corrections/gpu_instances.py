"""What the workers' Auto Scaling group needs of EC2, and what AWS refuses of such a group.

- AWS publishes the machine image for ECS with GPUs as a public parameter.
- A region offers only some instance types, and a group may name no others.
- CloudFormation cannot delete a group that has protected instances. AWS times out; here the deletion fails at once.
"""

from collections.abc import Callable
from typing import Any

from ministack.core.responses import get_region
from ministack.services import autoscaling, ec2, ssm

from .refusals import before_deletion
from .templates import Made, Properties, wrap

ECS_GPU_IMAGE = "/aws/service/ecs/optimized-ami/amazon-linux-2023/gpu/recommended/image_id"
# Examples from the regional schemas of cfn-lint 1.64. Other regions have all families.
FAMILIES = ("g4dn", "g5", "g6", "g6e")
FAMILIES_BY_REGION = {"us-west-1": ("g4dn",), "ap-southeast-1": ("g4dn",), "eu-west-1": ("g4dn", "g5")}
SIZES = ("xlarge", "2xlarge", "4xlarge", "8xlarge", "12xlarge", "16xlarge")
# From the API reference of EC2 Auto Scaling.
INSTANCE_TYPES_MAX = 40
INSTANCES_PER_CALL_MAX = 50


def install() -> None:
    ssm._PUBLIC_AMI_PARAMETERS[ECS_GPU_IMAGE] = "ami-0ec5a12023a1b2c3d"
    ec2._ACTION_MAP["DescribeInstanceTypeOfferings"] = describe_offerings
    autoscaling._ACTION_MAP["SetInstanceProtection"] = set_instance_protection
    wrap("AWS::AutoScaling::AutoScalingGroup", make_group)
    before_deletion("AWS::AutoScaling::AutoScalingGroup", check_unprotected)


def offered_types() -> list[str]:
    return [f"{family}.{size}" for family in FAMILIES_BY_REGION.get(get_region(), FAMILIES) for size in SIZES]


def describe_offerings(_request: dict[str, Any]) -> Any:
    location = f"<locationType>region</locationType><location>{get_region()}</location>"
    items = "".join(f"<item><instanceType>{name}</instanceType>{location}</item>" for name in offered_types())
    offerings = f"<instanceTypeOfferingSet>{items}</instanceTypeOfferingSet>"
    return ec2._xml(200, "DescribeInstanceTypeOfferingsResponse", offerings)


def make_group(_name: str, wanted: Properties, published: Callable[[Properties], Made]) -> Made:
    overrides = wanted.get("MixedInstancesPolicy", {}).get("LaunchTemplate", {}).get("Overrides", [])
    types = [override["InstanceType"] for override in overrides]
    for instance_type in types:
        if instance_type not in offered_types():
            raise ValueError(f"The specified instance type {instance_type} is not valid")
    if len(set(types)) < len(types) or len(types) > INSTANCE_TYPES_MAX:
        raise ValueError(f"A group takes at most {INSTANCE_TYPES_MAX} instance types, and no duplicates")
    if int(wanted["MinSize"]) > int(wanted["MaxSize"]):
        raise ValueError("Max bound must be greater than or equal to min bound")
    return published(wanted)


def group_named(name: str) -> dict[str, Any]:
    group: dict[str, Any] | None = autoscaling._asgs.get(name)
    if group is None:
        raise ValueError(f"The Auto Scaling group {name} does not exist")
    return group


def scale_out(name: str, instances: int) -> None:
    """Records that the group has launched instances. Nothing runs."""
    group = group_named(name)
    group["DesiredCapacity"] = max(len(group["Instances"]), min(instances, group["MaxSize"]))
    autoscaling._reconcile_instances(group)


def set_instance_protection(request: dict[str, Any]) -> Any:
    group = autoscaling._asgs.get(autoscaling._p(request, "AutoScalingGroupName"), {})
    instances = {instance["InstanceId"]: instance for instance in group.get("Instances", [])}
    ids = autoscaling._parse_member_list(request, "InstanceIds")
    if not 1 <= len(ids) <= INSTANCES_PER_CALL_MAX or not instances.keys() >= set(ids):
        return autoscaling._error("ValidationError", f"The instances {ids} are not 1 to 50 instances of the group")
    for instance_id in ids:
        instances[instance_id]["ProtectedFromScaleIn"] = autoscaling._p(request, "ProtectedFromScaleIn") == "true"
    return autoscaling._xml(200, "SetInstanceProtectionResponse", "<SetInstanceProtectionResult/>")


def check_unprotected(name: str) -> None:
    if any(instance["ProtectedFromScaleIn"] for instance in autoscaling._asgs.get(name, {}).get("Instances", [])):
        raise ValueError("Group did not stabilize: all remaining instances are protected from scale-in")
