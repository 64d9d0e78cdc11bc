"""ministack, which stands in for AWS, made to answer as AWS does where version 1.5.33 does not.

Each module of `corrections` says what it changes, and `tests` holds Lambda's limits against the result. Besides
ministack's own variables it reads:

- `LAMBDA_ACCOUNT_CONCURRENCY`: executions that the account has at once;
- `LAMBDA_ACCOUNT_MEMORY_MB`: the most memory that a function may have;
- `LAMBDA_ARM64_RUNNER`: the shell's words that run a program for arm64, such as qemu-user's;
- `LAMBDA_LOG_FILE`: a file that gets what all functions log;
- `THROTTLE_BULK_CALLS`: throttle scans and batches, and answer in small pages.
"""

from ministack import app

from corrections import (
    account,
    arm64,
    bedrock,
    bulk_calls,
    chains,
    change_sets,
    cloud_control,
    ecs_services,
    generated_secrets,
    gpu_instances,
    groups,
    image_layers,
    inert_resources,
    instances,
    large_bodies,
    nested_stacks,
    permissions,
    refusals,
    saved_queries,
    service_scaling,
    stream_failures,
    streaming,
    templates,
    throttling,
    transform,
    whole_checksums,
)

if __name__ == "__main__":
    for correction in (
        account,
        arm64,
        bedrock,
        bulk_calls,
        chains,
        change_sets,
        cloud_control,
        ecs_services,
        generated_secrets,
        gpu_instances,
        groups,
        image_layers,
        inert_resources,
        instances,
        large_bodies,
        nested_stacks,
        permissions,
        refusals,
        saved_queries,
        service_scaling,
        streaming,
        templates,
        throttling,
        stream_failures,
        transform,
        whole_checksums,
    ):
        correction.install()
    app.main()
