import type { Problem, TaskBody } from "./types.js";

/** The base class. A task may still be running, so resume it instead of paying for a new task. */
export class Sn17Error extends Error {
    override name = "Sn17Error";
    /** The task that the call was about. Pass the id to `Client.task` to resume. */
    declare taskId?: string;
    /** Set if the task may have been created. Repeat the call with this key to get the same task. */
    declare idempotencyKey?: string;
}

/** No usable response arrived, even after retries. */
export class NetworkError extends Sn17Error {
    override name = "NetworkError";
}

/** The caller's signal ended the call, for the reason in `cause`. The task was not cancelled. */
export class AbortedError extends Sn17Error {
    override name = "AbortedError";
}

/** The network refused a request. */
export class ApiError extends Sn17Error {
    override name = "ApiError";

    constructor(
        readonly status: number,
        /** The problem's type, such as `quota-exceeded`. `http-error` if the response did not come from sn17. */
        readonly code: string,
        /** What was wrong, and what to do next. */
        readonly detail: string,
        readonly errors: NonNullable<Problem["errors"]>,
        /** The seconds after which the request may succeed. */
        readonly retryAfter: number | undefined,
    ) {
        super(`${code}: ${detail}`);
    }
}

/** The task ended without a result: `task.status` is `failed` or `cancelled`. */
export class TaskFailedError extends Sn17Error {
    override name = "TaskFailedError";

    constructor(readonly task: TaskBody) {
        super(task.status === "cancelled" ? "the task was cancelled" : `the task failed: ${task.failure}`);
        this.taskId = task.id;
    }
}

/** Adds the task's id to errors, so that the caller can resume. */
export async function namingTask<T>(taskId: string, work: Promise<T>): Promise<T> {
    try {
        return await work;
    } catch (error) {
        if (error instanceof Sn17Error) {
            error.taskId = taskId;
        }
        throw error;
    }
}
