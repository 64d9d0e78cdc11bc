"""Holds the engine against what Lambda documents. Prints in the form of a Rust test program."""

import sys
import traceback
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http.client import HTTPConnection
from typing import Any

import psutil
from botocore.exceptions import ClientError
from engine import Engine, Function, Refused, started, until
from runner import Runner

NEW_ACCOUNT = {"LAMBDA_ACCOUNT_CONCURRENCY": "10", "LAMBDA_ACCOUNT_MEMORY_MB": "3008"}
# Of which three can be reserved.
SMALL_ACCOUNT = {"LAMBDA_ACCOUNT_CONCURRENCY": "103"}


def a_chain_through_sqs_is_stopped_after_16_invocations(engine: Engine) -> None:
    function = engine.deploy(source={})
    function.send(hops=20)
    until("an invocation is dropped", lambda: function.metric("RecursiveInvocationsDropped"))
    assert len(function.lines("START")) == 16


def a_chain_that_is_allowed_goes_on(engine: Engine) -> None:
    function = engine.deploy(source={}, RecursiveLoop="Allow")
    function.send(hops=20)
    until("the chain has ended", lambda: len(function.lines("REPORT")) == 20)


def an_instance_stays_warm_and_reports_its_use(engine: Engine) -> None:
    function = engine.deploy(MemorySize=256)
    first, second = function.invoke(file_mb=1), function.invoke(child_mb=140, say="hello")
    assert first["pid"] == second["pid"] and second["files"] == ["file"], (first, second)
    cold, warm = reports(function)
    assert "Init Duration" in cold and "Init Duration" not in warm and "Status" not in warm, (cold, warm)
    assert int(cold["Max Memory Used"].split()[0]) < 140, cold
    until("the child counts", lambda: function.invoke() and int(reports(function)[-1]["Max Memory Used"][:-3]) > 140)
    logged = engine.logs.filter_log_events(logGroupName=f"/aws/lambda/{function.name}")["events"]
    assert [event["message"] for event in logged] == function.lines("") and function.lines("hello")


def memory_counts_with_that_of_child_processes(engine: Engine) -> None:
    function = engine.deploy(MemorySize=128)
    assert function.invoke(child_mb=140, until="/never").get("errorType") == "Runtime.OutOfMemory"
    assert reports(function)[0]["Error Type"] == "Runtime.OutOfMemory"
    until("the child has ended", lambda: has_no_child(function))
    assert "pid" in function.invoke(), "the next invocation starts anew"


def a_timeout_ends_child_processes_too(engine: Engine) -> None:
    function = engine.deploy(Timeout=2)
    # On a busy machine the time may be over before there is a child.
    until("a child was started", lambda: function.invoke(child_mb=1, until="/never") and function.lines("child"))
    assert reports(function)[-1]["Status"] == "timeout"
    assert function.lines("RequestId")[-1].endswith("Task timed out after 2.00 seconds")
    until("the child has ended", lambda: has_no_child(function))


def storage_is_limited_and_private_to_an_instance(engine: Engine) -> None:
    function = engine.deploy(EphemeralStorage={"Size": 600})
    assert function.invoke(file_mb=600)["files"] == ["file"]
    with busy(function, 1):
        assert function.invoke()["files"] == []
    assert "No space left" in function.invoke(file_mb=601)["errorMessage"]


def the_last_words_of_a_failed_start_are_logged(engine: Engine) -> None:
    function = engine.deploy(Environment={"Variables": {"FAIL_AT_START": "no table"}})
    assert function.invoke()["errorType"] == "Runtime.ExitError"
    assert function.lines("no table") and reports(function)[0]["Status"] == "error"


def a_runtime_that_ends_is_reported_with_its_status(engine: Engine) -> None:
    assert engine.deploy().invoke(exit=3)["errorMessage"] == "Runtime exited with error: exit status 3"


def a_full_account_throttles_and_queues_try_again(engine: Engine) -> None:
    assert engine.functions.get_account_settings()["AccountLimit"]["ConcurrentExecutions"] == 10
    function = engine.deploy(source={})
    url = engine.functions.create_function_url_config(FunctionName=function.name, Qualifier="live", AuthType="NONE")
    with busy(engine.deploy(), 10):
        assert is_throttled(function)
        connection = HTTPConnection(engine.endpoint.removeprefix("http://"))
        connection.request("GET", f"/_aws/lambda-url/{url['FunctionUrl'].split('//')[1].split('.')[0]}/")
        assert connection.getresponse().status == 429
        throttles = function.metric("Throttles")
        function.send(say="got through")
        until("the batch is throttled", lambda: function.metric("Throttles") > throttles)
    # Long before the queue would show the message again.
    until("the batch is tried again", lambda: function.lines("got through"))


def a_source_has_no_more_executions_than_it_may(engine: Engine) -> None:
    # As text, which is how a parameter gives it.
    function = engine.deploy(source={"ScalingConfig": {"MaximumConcurrency": "2"}})
    go_on = engine.folder / function.name
    for _ in range(4):
        function.send(until=str(go_on))
    until("two run", lambda: len(function.lines("START")) >= 2)
    assert function.messages() == (2, 2)
    go_on.touch()
    until("all have run", lambda: len(function.lines("REPORT")) == 4)
    assert len(function.lines("INIT_START")) == 2


def a_new_account_refuses_reservations_and_much_memory(engine: Engine) -> None:
    engine.deploy(MemorySize=3008)
    assert "less than or equal to 3008" in refusal(engine, MemorySize=3009)
    assert "minimum value of [10]" in refusal(engine, ReservedConcurrentExecutions=1)


def a_template_beyond_the_limits_is_refused(engine: Engine) -> None:
    engine.deploy(source={}, Timeout=600)
    assert "600 seconds is less than Function timeout" in refusal(engine, source={}, Timeout=601)
    assert "MaximumConcurrency" in refusal(engine, source={"ScalingConfig": {"MaximumConcurrency": 1}})
    assert "less than or equal to 900" in refusal(engine, Timeout=901)
    assert "less than or equal to 10240" in refusal(engine, EphemeralStorage={"Size": 10241})
    assert "4KB" in refusal(engine, Environment={"Variables": {"LONG": "x" * 4096}})
    assert "Unzipped size" in refusal(engine, Code=engine.upload(padding_mb=250))
    assert "NoSuchKey" in refusal(engine, Code=engine.code | {"S3Key": "absent"})


def a_stream_retries_a_record_that_is_reported_as_failed(engine: Engine) -> None:
    function = engine.deploy()
    recovered = engine.folder / function.name
    function.read_stream(FunctionResponseTypes=["ReportBatchItemFailures"])
    function.write(say="record 1", fail_until=str(recovered))
    function.write(say="record 2")
    until("it has run twice", lambda: len(function.lines("record")) >= 2)
    assert set(function.lines("record")) == {"record 1"}
    recovered.touch()
    until("the stream moves on", lambda: function.lines("record 2"))


def a_stream_ignores_failed_records_by_default(engine: Engine) -> None:
    function = engine.deploy()
    function.read_stream()
    function.write(say="record 1", fail_until="/never")
    function.write(say="record 2")
    until("it has run twice", lambda: len(function.lines("record")) >= 2)
    assert function.lines("record") == ["record 1", "record 2"]


def a_reservation_limits_its_function_and_leaves_100(engine: Engine) -> None:
    function = engine.deploy(ReservedConcurrentExecutions="1")
    with busy(function, 1):
        assert is_throttled(function)
    assert "minimum value of [100]" in refusal(engine, ReservedConcurrentExecutions=3)
    engine.deploy(ReservedConcurrentExecutions=2)
    assert engine.functions.get_account_settings()["AccountLimit"]["UnreservedConcurrentExecutions"] == 100


TESTS = [
    (
        NEW_ACCOUNT,
        [
            a_chain_through_sqs_is_stopped_after_16_invocations,
            a_chain_that_is_allowed_goes_on,
            an_instance_stays_warm_and_reports_its_use,
            memory_counts_with_that_of_child_processes,
            a_timeout_ends_child_processes_too,
            storage_is_limited_and_private_to_an_instance,
            the_last_words_of_a_failed_start_are_logged,
            a_runtime_that_ends_is_reported_with_its_status,
            a_full_account_throttles_and_queues_try_again,
            a_source_has_no_more_executions_than_it_may,
            a_stream_retries_a_record_that_is_reported_as_failed,
            a_stream_ignores_failed_records_by_default,
            a_new_account_refuses_reservations_and_much_memory,
            a_template_beyond_the_limits_is_refused,
        ],
    ),
    (SMALL_ACCOUNT, [a_reservation_limits_its_function_and_leaves_100]),
]


@contextmanager
def busy(function: Function, executions: int) -> Iterator[None]:
    """Keeps so many executions of a function running meanwhile."""
    go_on, before = function.engine.folder / function.name, len(function.lines("START"))
    with ThreadPoolExecutor(executions) as callers:
        answers = [callers.submit(function.invoke, until=str(go_on)) for _ in range(executions)]
        try:
            until("all run", lambda: len(function.lines("START")) == before + executions)
            yield
        finally:
            go_on.touch()
    assert all("pid" in answer.result() for answer in answers)


def is_throttled(function: Function) -> bool:
    try:
        function.invoke()
    except ClientError as error:
        return bool(error.response["Error"]["Code"] == "TooManyRequestsException")
    return False


def refusal(engine: Engine, **stack: Any) -> str:
    try:
        engine.deploy(**stack)
    except Refused as refused:
        return str(refused)
    raise AssertionError(f"{stack} is accepted")


def reports(function: Function) -> list[dict[str, str]]:
    return [dict(field.split(": ") for field in line.split("\t")) for line in function.lines("REPORT")]


def has_no_child(function: Function) -> bool:
    try:
        child = psutil.Process(int(function.lines("child")[-1].split()[1]))
        return bool(child.status() == psutil.STATUS_ZOMBIE)
    except psutil.NoSuchProcess:
        return True


def main() -> int:
    runner = Runner()
    for account, tests in TESTS:
        with started(account) as engine:
            for test in tests:
                try:
                    test(engine)
                except Exception:
                    runner.fail(test.__name__, f"{traceback.format_exc()}\nengine:\n{engine.log()}")
                else:
                    runner.succeed(test.__name__)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())
