"""Partial batch failures of a function that reads a DynamoDB stream.

ministack ignores `batchItemFailures` there and moves on, so the records are lost. Lambda retries from the first failed
record. Here the whole batch is retried, which at-least-once delivery allows.
"""

from typing import Any

from ministack.services import lambda_svc


def install() -> None:
    # Looked up only now, as `throttling` replaces the same function.
    earlier_execute = lambda_svc._execute_function

    def execute(function: dict[str, Any], event: object) -> Any:
        result = earlier_execute(function, event)
        match event, result.get("body"):
            case {"Records": [{"eventSource": "aws:dynamodb"}, *_]}, {"batchItemFailures": [_, *_]}:
                return result | {"error": reports_failures(function["config"]["FunctionName"])}
            case _:
                return result

    lambda_svc._execute_function = execute


def reports_failures(name: str) -> bool:
    """Whether an event source of the function has partial batch responses turned on."""
    sources = (source for source in lambda_svc._esms.values() if source["FunctionName"] == name)
    return any("ReportBatchItemFailures" in source.get("FunctionResponseTypes", []) for source in sources)
