import { Api, type ClientOptions, taskPath, unlessAborted } from "./api.js";
import { type TaskRequest, taskBody } from "./arguments.js";
import { namingTask } from "./errors.js";
import { Task, type WaitOptions } from "./task.js";

export interface SubmitOptions {
    /** Calls with the same key return the same task. Defaults to a new key, which covers this call's retries. */
    idempotencyKey?: string;
    signal?: AbortSignal;
}

/** A connection to a network. */
export class Client {
    readonly #api: Api;

    constructor(options: ClientOptions = {}) {
        this.#api = new Api(options);
    }

    /** Submits a task, and waits until the task has succeeded. */
    async generate(request: string | TaskRequest, options: SubmitOptions & WaitOptions = {}): Promise<Task> {
        return (await this.submit(request, options)).wait(options);
    }

    /** Creates a task without waiting. A string is a text prompt. */
    async submit(request: string | TaskRequest, options: SubmitOptions = {}): Promise<Task> {
        const body = await unlessAborted(taskBody(request), options.signal);
        const call = { body, idempotencyKey: options.idempotencyKey || randomKey(), signal: options.signal };
        return new Task(this.#api, await this.#api.task("POST", "/v1/tasks", call));
    }

    /** Fetches an existing task. */
    async task(id: string, { signal }: { signal?: AbortSignal } = {}): Promise<Task> {
        return new Task(this.#api, await namingTask(id, this.#api.task("GET", taskPath(id), { signal })));
    }
}

/** `crypto.randomUUID` is missing in pages that are served over plain HTTP. */
function randomKey(): string {
    return crypto.getRandomValues(new Uint32Array(4)).join("-");
}
