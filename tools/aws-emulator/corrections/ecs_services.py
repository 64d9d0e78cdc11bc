"""ECS services and capacity providers in a template. No container runs.

They are checked as ECS's API reference describes them. ministack's CloudFormation knows no capacity providers, and
would start a service's containers with Docker.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from ministack.core.responses import get_account_id, get_region
from ministack.services import ecs, iam
from ministack.services.cloudformation import provisioners

from . import gpu_instances
from .templates import Made, Properties, wrap

FARGATE_PROVIDERS = {"FARGATE", "FARGATE_SPOT"}
# The memory in MiB that Fargate offers with each amount of CPU, as far as the templates come.
FARGATE_MEMORY = {256: (512, 2048), 512: (1024, 4096), 1024: (2048, 8192), 2048: (4096, 16384), 4096: (8192, 30720)}
STOP_TIMEOUT_SECS_MAX = 120
# "When Amazon ECS scales out from 0 instances, it automatically launches 2 instances."
FIRST_INSTANCES = 2

# By physical id, or for associations by cluster. Names are unique across regions, since they contain the stack's.
providers: dict[str, Properties] = {}
associations: dict[str, set[str]] = {}
services: dict[str, Properties] = {}


def install() -> None:
    iam._IAM_HANDLERS["CreateServiceLinkedRole"] = create_linked_role
    wrap("AWS::ECS::TaskDefinition", make_task_definition)
    register("AWS::ECS::CapacityProvider", put_provider, delete_provider)
    register("AWS::ECS::ClusterCapacityProviderAssociations", put_associations, delete_associations)
    register("AWS::ECS::Service", put_service, partial(forget, services))


def create_linked_role(request: dict[str, Any]) -> Any:
    """AWS reports an existing role of a service, such as that of ECS, as invalid input."""
    response = iam._create_service_linked_role(request)
    if response[0] == 409:
        return iam._error(400, "InvalidInput", "Service role name has been taken in this account.", ns="iam")
    return response


def register(kind: str, put: Callable[[str, Properties], Made], delete: Callable[[str], None]) -> None:
    """Adds a resource type. `put` gets a new name, or the physical id that it has returned before."""
    provisioners._RESOURCE_HANDLERS[kind] = {
        "create": lambda logical_id, wanted, stack: put(provisioners._physical_name(stack, logical_id), wanted),
        "update": lambda physical_id, _old, wanted, _stack: put(physical_id, wanted),
        "delete": lambda physical_id, _old: delete(physical_id),
    }


def forget(resources: dict[str, Properties], physical_id: str) -> None:
    resources.pop(physical_id, None)


def make_task_definition(_arn: str, wanted: Properties, published: Callable[[Properties], Made]) -> Made:
    is_fargate = "FARGATE" in wanted.get("RequiresCompatibilities", [])
    if is_fargate:
        least, most = FARGATE_MEMORY.get(int(wanted["Cpu"]), (0, 0))
        if not least <= int(wanted["Memory"]) <= most or wanted.get("NetworkMode") != "awsvpc":
            raise ValueError("No Fargate configuration exists for the given CPU, memory and network mode")
    for container in wanted["ContainerDefinitions"]:
        if is_fargate and container.get("ResourceRequirements"):
            raise ValueError("Tasks using the Fargate launch type do not support GPU resource requirements")
        if is_fargate and int(container.get("StopTimeout", 0)) > STOP_TIMEOUT_SECS_MAX:
            raise ValueError(f"The stop timeout of a Fargate container is at most {STOP_TIMEOUT_SECS_MAX} seconds")
    return published(wanted)


def put_provider(name: str, wanted: Properties) -> Made:
    provider = wanted["AutoScalingGroupProvider"]
    group = gpu_instances.group_named(provider["AutoScalingGroupArn"])
    if provider.get("ManagedTerminationProtection") == "ENABLED":
        if provider.get("ManagedScaling", {}).get("Status") != "ENABLED":
            raise ValueError("Managed termination protection requires managed scaling")
        is_new = name not in providers or providers[name].get("ManagedTerminationProtection") != "ENABLED"
        has_unprotected = any(not instance["ProtectedFromScaleIn"] for instance in group["Instances"])
        if not group["NewInstancesProtectedFromScaleIn"] or (is_new and has_unprotected):
            raise ValueError("Managed termination protection requires scale-in protection of the group's instances")
    providers[name] = provider
    return name, {}


def delete_provider(name: str) -> None:
    """The group's instances stay protected, as on AWS."""
    if any(name in associated for associated in associations.values()):
        raise ValueError("The capacity provider cannot be deleted because it is associated with a cluster")
    forget(providers, name)


def put_associations(_name: str, wanted: Properties) -> Made:
    cluster, names = wanted["Cluster"], set(wanted["CapacityProviders"])
    if unknown := names - FARGATE_PROVIDERS - providers.keys():
        raise ValueError(f"The capacity providers {sorted(unknown)} do not exist")
    check_strategy(wanted["DefaultCapacityProviderStrategy"], names)
    check_unused(cluster, associations.get(cluster, set()) - names)
    associations[cluster] = names
    return cluster, {}


def delete_associations(cluster: str) -> None:
    check_unused(cluster, associations.get(cluster, set()))
    associations.pop(cluster, None)


def check_unused(cluster: str, names: set[str]) -> None:
    for service in services.values():
        if service.get("Cluster") == cluster and names & providers_of(service.get("CapacityProviderStrategy", [])):
            raise ValueError("The specified capacity provider is in use and cannot be removed")


def providers_of(strategy: list[Properties]) -> set[str]:
    return {item["CapacityProvider"] for item in strategy}


def check_strategy(strategy: list[Properties], associated: set[str]) -> None:
    names = providers_of(strategy)
    if not names <= associated:
        raise ValueError(f"The capacity providers {sorted(names - associated)} are not associated with the cluster")
    if names & FARGATE_PROVIDERS and names - FARGATE_PROVIDERS:
        raise ValueError("A strategy cannot mix Fargate and Auto Scaling group capacity providers")
    if sum(1 for item in strategy if int(item.get("Base", 0)) > 0) > 1:
        raise ValueError("Only one capacity provider of a strategy can have a base")


def put_service(name_or_arn: str, wanted: Properties) -> Made:
    name, cluster = name_or_arn.rsplit("/", 1)[-1], wanted.get("Cluster", "default")
    task = ecs._task_defs.get(wanted["TaskDefinition"].rsplit("/", 1)[-1])
    if task is None:
        raise ValueError("TaskDefinition not found")
    if (task["networkMode"] == "awsvpc") != ("NetworkConfiguration" in wanted):
        raise ValueError("A service has a network configuration if and only if its network mode is awsvpc")
    strategy = wanted.get("CapacityProviderStrategy", [])
    if strategy and "LaunchType" in wanted:
        raise ValueError("Specifying both a launch type and capacity provider strategy is not supported")
    check_strategy(strategy, associations.get(cluster, set()))
    for provider in providers_of(strategy) - FARGATE_PROVIDERS:
        gpu_instances.scale_out(providers[provider]["AutoScalingGroupArn"], FIRST_INSTANCES)
    arn = f"arn:aws:ecs:{get_region()}:{get_account_id()}:service/{cluster}/{name}"
    services[arn] = wanted
    return arn, {"Name": name, "ServiceArn": arn}
