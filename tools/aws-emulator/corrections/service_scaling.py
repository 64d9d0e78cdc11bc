"""Application Auto Scaling of ECS services in a template, which ministack does not know.

Targets, policies and the metric math of policies and alarms are checked as the API references describe them. Nothing is
scaled, and no expression is evaluated.
"""

import re
from collections.abc import Callable
from functools import partial

from .ecs_services import forget, register, services
from .templates import Made, Properties, wrap

CONFIGURATIONS = {
    "StepScaling": "StepScalingPolicyConfiguration",
    "TargetTrackingScaling": "TargetTrackingScalingPolicyConfiguration",
}
# Functions are written in upper case.
METRIC_ID = re.compile(r"\b[a-z][A-Za-z0-9_]*")
# The limits of an alarm, which a target tracking policy creates too.
METRICS_MAX = 10
EXPRESSIONS_MAX = 10
EXPRESSION_CHARS_MAX = 1024

targets: dict[str, Properties] = {}


def install() -> None:
    register("AWS::ApplicationAutoScaling::ScalableTarget", put_target, partial(forget, targets))
    register("AWS::ApplicationAutoScaling::ScalingPolicy", put_policy, lambda _name: None)
    wrap("AWS::CloudWatch::Alarm", make_alarm)


def put_target(_name: str, wanted: Properties) -> Made:
    resource = wanted["ResourceId"]
    if not any(arn.endswith(f":{resource}") for arn in services):
        raise ValueError(f"ECS service doesn't exist: {resource}")
    if not 0 <= int(wanted["MinCapacity"]) <= int(wanted["MaxCapacity"]):
        raise ValueError("Maximum capacity cannot be less than minimum capacity")
    target = f"{resource}|{wanted['ScalableDimension']}|{wanted['ServiceNamespace']}"
    targets[target] = wanted
    return target, {}


def put_policy(name: str, wanted: Properties) -> Made:
    if wanted["ScalingTargetId"] not in targets:
        raise ValueError("No scalable target registered")
    configuration = wanted[CONFIGURATIONS[wanted["PolicyType"]]]
    if queries := configuration.get("CustomizedMetricSpecification", {}).get("Metrics"):
        check_metric_math(queries)
    return name, {"Arn": name}


def make_alarm(_name: str, wanted: Properties, published: Callable[[Properties], Made]) -> Made:
    if "Metrics" not in wanted:
        return published(wanted)
    if conflicting := wanted.keys() & {"Dimensions", "MetricName", "Namespace", "Period", "Statistic"}:
        raise ValueError(f"An alarm with Metrics cannot have {sorted(conflicting)}")
    check_metric_math(wanted["Metrics"])
    # ministack refuses metric math, so its alarm watches a metric that has no data.
    plain = {name: value for name, value in wanted.items() if name != "Metrics"}
    return published(plain | {"Namespace": "MetricMath", "MetricName": "Unevaluated", "Period": 60, "Statistic": "Sum"})


def check_metric_math(queries: list[Properties]) -> None:
    ids = [query["Id"] for query in queries]
    if len(set(ids)) < len(ids) or not all(METRIC_ID.fullmatch(name) for name in ids):
        raise ValueError(f"The ids {ids} must be unique, and begin with a lower-case letter")
    if sum(1 for query in queries if query.get("ReturnData", True) in (True, "true")) != 1:
        raise ValueError("Exactly one element of the metrics list should return data")
    expressions = [query["Expression"] for query in queries if "Expression" in query]
    if len(expressions) > EXPRESSIONS_MAX or len(queries) - len(expressions) > METRICS_MAX:
        raise ValueError(f"An alarm has at most {METRICS_MAX} metrics and {EXPRESSIONS_MAX} expressions")
    for expression in expressions:
        if len(expression) > EXPRESSION_CHARS_MAX or not set(METRIC_ID.findall(expression)) <= set(ids):
            raise ValueError(f"Error in expression '{expression}'")
